// The search in one encrypted conversation. The device reads the pages, the newest first, so the
// server learns nothing of the query but how far back it had to go.
import { Matcher } from "../../find/matcher.js";
import { t } from "../../parts/words.js";
import { isUnreadable, openedPage, originOf } from "../pages.js";

const PAGES_A_PART = 3;
const KEPT_PAGES = 50;
const KEPT_MS = 60_000;

// Each key that is typed starts a search, so the pages of the last one stay for a while.
let kept = {};

function pageBefore(store, c, before) {
  const look = [c.id, c.head, store.epoch, store.encryption?.state].join();
  if (kept.look !== look) kept = { look, pages: new Map(), timer: kept.timer };
  const { pages } = kept;
  clearTimeout(kept.timer);
  kept.timer = setTimeout(() => {
    kept = {};
  }, KEPT_MS);
  const page =
    pages.get(before) ??
    openedPage(store, c, { before }).catch((problem) => {
      pages.delete(before);
      throw problem;
    });
  if (pages.size < KEPT_PAGES) pages.set(before, page);
  return page;
}

// Takes the fields of `store.search` and answers as that does, with `isOnDevice`, `notes` and
// `progress` besides. One call reads only a few pages, so it may answer a cursor and no hit.
export async function searchOnDevice(store, fields) {
  const { cursor, limit, replyTo = 0 } = fields;
  const c = store.at(fields.conversation);
  const matcher = new Matcher(store, fields);
  const found = new Set(cursor?.found);
  const hits = [];
  let { before, searched = 0, unreadable = 0 } = cursor ?? {};
  let hasMore = true;
  for (let pages = 0; hasMore && pages < PAGES_A_PART && hits.length < limit; pages++) {
    const { entries, moreBefore } = await pageBefore(store, c, before);
    if (/from:/i.test(fields.q)) await store.users.learnFrom(entries);
    let index = entries.length;
    while (index > 0 && hits.length < limit) {
      const entry = entries[--index];
      const { message, seq } = entry;
      if (!message || message.erased) continue;
      searched++;
      if (isUnreadable(message)) unreadable++;
      else if (!found.has(originOf(entry)) && matcher.matches(entry)) {
        found.add(originOf(entry));
        hits.push({ key: `${c.id}-${seq}`, entry, ...matcher.excerptOf(message) });
      }
    }
    const reached = entries[index]?.seq;
    hasMore = (index > 0 || moreBefore) && reached > replyTo && reached < (before ?? Infinity);
    before = reached;
  }
  return {
    hits,
    cursor: hasMore ? { before, searched, unreadable, found } : null,
    atLeast: hits.length,
    notUnderstood: matcher.notUnderstood,
    isOnDevice: true,
    progress: t("searchedSoFar", { count: searched, all: Math.max(searched, c.m) }),
    notes: [t("searchedOnDevice"), unreadable && t("unreadableNotSearched", { count: unreadable })],
  };
}
