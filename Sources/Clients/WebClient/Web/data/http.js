// One HTTP request of the client protocol, for the page (api.js) and for the service worker
// (background/budget.js). They choose the node, and decide what to repeat.
import { ignoreExpected, markExpected } from "./failure.js";

// Proxies log URLs, and below these paths they have search words, names, emoji or codes. So the rest
// of such a URL travels in the body, as the protocol describes under "Envelopes".
const ENVELOPED =
  /^(v1\/(?:users(?!\?ids=)|groups(?=\?)|invites|conversations(?=.*\/reactions))|admin\/(?:users|invites|bots|webhooks)|hooks)([/?].*)/;

// Answers {ok, status, body, bytes}, or nothing if no answer came or a good one broke off. `body`
// is null unless it is JSON. `urlOf` makes the URL of a path; other options are those of fetch.
export async function request(method, path, body, { urlOf, token, ...options }) {
  const init = { ...options, method, headers: { ...options.headers } };
  if (token) init.headers.Authorization = `Bearer ${token}`;
  if (body instanceof Blob) init.body = body;
  else if (body !== undefined) {
    init.headers["Content-Type"] = "application/json";
    init.body = JSON.stringify(body);
  }
  const send = (place, fields) =>
    fetch(urlOf(place), fields).catch(markExpected).catch(ignoreExpected);
  const [, root, rest] = path.match(ENVELOPED) ?? [];
  const envelope = root && { method: "POST", body: `${method} ${rest}\n${init.body ?? ""}` };
  let response = envelope && (await send(`${root}/-`, { ...init, ...envelope }));
  // In a cluster that is being upgraded, a node of 0.5.0 knows no envelopes.
  if (!envelope || response?.status === 405) response = await send(path, init);
  if (!response) return;
  const { ok, status, headers } = response;
  const answer = { ok, status, body: null, bytes: 0 };
  if (!headers.get("Content-Type")?.includes("json")) return answer;
  const json = await readJson(response).catch(markExpected).catch(ignoreExpected);
  if (json || !ok) return { ...answer, ...json };
}

async function readJson(response) {
  const buffer = await response.arrayBuffer();
  return { body: JSON.parse(new TextDecoder().decode(buffer)), bytes: buffer.byteLength };
}
