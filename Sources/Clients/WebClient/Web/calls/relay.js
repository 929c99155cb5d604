// The ways to the server's relay.
import { nodes } from "../data/nodes.js";

const portOf = (url) => url.port || (url.protocol === "https:" ? 443 : 80);
const overTcp = (url) =>
  `${url.protocol === "https:" ? "turns" : "turn"}:${url.hostname}:${portOf(url)}?transport=tcp`;

// The `iceServers` for the `relay` of a seat. The address in use may be the only one that this
// browser can reach.
export function iceServersOf({ username, credential, node, port }) {
  const inUse = new URL(nodes.current, location.href);
  const url = node ? new URL(node) : inUse;
  const place = `${url.hostname}:${port || portOf(url)}`;
  const urls = [`turn:${place}?transport=udp`, port ? `turn:${place}?transport=tcp` : overTcp(url)];
  if (url.host !== inUse.host) urls.push(overTcp(inUse));
  return [{ urls: [`stun:${place}`] }, { urls, username, credential }];
}
