// Reads a conversation from the server a page at a time, apart from the history on the screen.
import { unreachable } from "../data/api.js";

const PAGE = 200;

// The {entries, moreBefore} at an anchor of `pull`, with their messages opened.
export async function openedPage(store, c, anchor) {
  const [page, encryption] = await Promise.all([
    c.history.pull({ ...anchor, limit: PAGE }),
    store.loadEncryption(),
  ]);
  await encryption.open(page.entries);
  if (page.entries.some(({ message }) => message?.state === "opening")) throw unreachable();
  return page;
}

export const isUnreadable = ({ encrypted, state }) => Boolean(encrypted) && state !== "open";

// A server could repeat an encrypted message. The repeat has the same origin.
export const originOf = ({ from, cid, seq, message }) =>
  message.encrypted ? `${from} ${cid}` : seq;
