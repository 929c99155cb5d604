// What the page asks of the server about a call, which is named by {conversation, seq}.
import { nodes } from "../data/nodes.js";
import { seal } from "./sealing.js";

// Whatever is still true after so long is sent again.
const DEADLINE_MS = 10_000;

let lastStamp = 0;
// A number that grows with each use on this device, even from one page to the next.
export function stamp() {
  lastStamp = Math.max(lastStamp + 1, Date.now());
  return lastStamp;
}

const pathOf = ({ conversation, seq }, part) =>
  `v1/conversations/${conversation}/entries/${seq}/call/${part}`;

// `keepalive` lets a request outlast the page.
const post = ({ api }, path, body, keepalive) =>
  nodes.watch(api.callOnce("POST", path, body, { deadlineMs: DEADLINE_MS, keepalive }));

// Without `to` or `toSelf`, a signal goes to all members. It may be lost, repeated or overtaken.
export async function postSignal(store, call, signal, options) {
  await (await prepareSignal(store, call, signal, options))();
}

// Answers a function that posts the signal without waiting for anything.
export async function prepareSignal(store, call, signal, { to, toSelf, keepalive } = {}) {
  const path = pathOf(call, "signals");
  const bytes = await seal(store, call.conversation, call.seq, to, signal);
  const data = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return () => post(store, path, { to, toSelf, data }, keepalive);
}

export const postSeat = (store, call, peers) =>
  post(store, pathOf(call, "seat"), { peers: peers.map(({ user, device }) => ({ user, device })) });

// The first end counts, so the request is safe to repeat. The first try waits for nothing, because
// the page may be closing.
export async function postEnd(store, call, participants, lengthMs = 0) {
  const path = pathOf(call, "end");
  const body = { lengthMs: String(Math.max(0, Math.round(lengthMs))), participants };
  await post(store, path, body, true).catch((error) => {
    if (error.code !== "unavailable" && error.code !== "no_quorum") throw error;
    return store.api.call("POST", path, body);
  });
}
