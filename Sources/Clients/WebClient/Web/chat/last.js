// What a conversation's row says of its content.
import { callsOf } from "../calls/screens/load.js";
import { erasureText, eventText, messageLine } from "../message/summary.js";
import { t } from "../parts/words.js";

// {from, text}; without `from` for what names its own subject. Other entries show only where there
// is no message, since they would hide the one that is unread.
export function lastLine(store, c) {
  const entry = c.newest.entry ?? c.last;
  if (!entry) return { text: "" };
  const { from, message, expiry, erase, seq } = entry;
  if (expiry) return { text: expiry.filesOnly ? t("filesExpired") : t("earlierExpired") };
  if (erase) return { text: erasureText(store, from) };
  if (!message) return { text: eventText(store, entry, c) };
  if (seq <= c.expiredSeq) return { text: t("earlierExpired") };
  const call = message.call && callsOf(store)?.lineOf(entry);
  return { from, text: call || messageLine(store, message, store.user(from)) };
}
