// The search without a connection, in the messages that are on this device.
import { targetOf } from "../data/entry.js";
import { t } from "../parts/words.js";
import { Matcher } from "./matcher.js";
import { Scope } from "./scope.js";

const MESSAGES_A_PART = 2000; // Between two parts, the page paints and takes keys.

// An erasure that came after a hole has not reached what was on the shelf then.
async function messagesOf(c) {
  const { history } = c;
  await history.restore();
  const erased = new Set(history.ahead.filter(({ erase }) => erase).map(targetOf));
  const all = [c.last, ...history.stretches.flat()].filter((entry) => entry?.message);
  return [...new Map(all.map((entry) => [entry.seq, entry])).values()].filter(
    ({ seq }) => seq > c.expiredSeq && !erased.has(seq),
  );
}

async function newestFirst(conversations) {
  const all = await Promise.all(conversations.map(messagesOf));
  return all.flat().sort((a, b) => b.atMs - a.atMs || b.seq - a.seq);
}

const isReadable = ({ erased, encrypted, state }) => !erased && (!encrypted || state === "open");

// Takes the fields of `store.search`, and answers as `searchOnDevice` does, with `isOffline`.
export async function searchOffline(store, { cursor, conversation, limit, ...fields }) {
  const scope = new Scope(store, fields.q ?? "");
  const matcher = new Matcher(store, { ...fields, q: scope.rest });
  const isWanted = (c) => (!conversation || c.id === conversation) && scope.covers(c);
  const entries = cursor?.entries ?? (await newestFirst(store.sorted().filter(isWanted)));
  if (cursor) await new Promise((go) => setTimeout(go));
  const hits = [];
  let index = cursor?.index ?? 0;
  const end = Math.min(entries.length, index + MESSAGES_A_PART);
  while (index < end && hits.length < limit) {
    const entry = entries[index++];
    const { conversation, seq, message } = entry;
    if (isReadable(message) && matcher.matches(entry))
      hits.push({ key: `${conversation}-${seq}`, entry, ...matcher.excerptOf(message) });
  }
  return {
    hits,
    cursor: index < entries.length ? { entries, index } : null,
    atLeast: hits.length,
    notUnderstood: matcher.notUnderstood,
    isOnDevice: true,
    isOffline: true,
    progress: t("searching"),
    notes: [t("searchedOffline"), !scope.isKnown && t("hintIn")],
  };
}
