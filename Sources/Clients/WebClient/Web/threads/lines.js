// What stands in the panel of a thread, as parts for `arrange`.
import { dayPart, freshPart, typingPart } from "../chat/timeline.js";
import { beginsRun, messagePart } from "../message/message.js";
import { pendingPart } from "../message/pending.js";
import { repliesText, rootlessText } from "../message/thread.js";
import { button } from "../parts/controls.js";
import { el } from "../parts/dom.js";
import { t } from "../parts/words.js";

const notePart = (key, text, kind = "event") =>
  text && { key, look: text, make: () => el("p", { class: kind }, text) };

const morePart = (key, label, run) => ({
  key,
  make: () => button({ class: "event plain", data: { more: key } }, run, label),
});

// The root stands above, so only an answer to a reply shows a quote.
const unquoted = (message, root) =>
  message.replyTo === root ? { ...message, replyTo: 0 } : message;

function linePart(store, c, root, entry, last) {
  const message = unquoted(entry.message, root);
  const isFirst = beginsRun(entry, last);
  const part = messagePart(
    store,
    { ...entry, message },
    {
      isFirst,
      isNamed: isFirst && entry.from !== store.me.id,
      isPinned: c.pins.includes(entry.seq),
      isSaved: c.mine.saved?.includes(String(entry.seq)),
      tag: entry.thread && !entry.isHidden && t("alsoInConversationTag"),
      original: message.replyTo && c.history.peek(message.replyTo),
    },
  );
  // Actions need the message as it is.
  const fill = (node) => {
    part.fill(node);
    node.entry = store.outbox.changes?.applyTo(entry) ?? entry;
  };
  return { ...part, fill };
}

// The line that says what is missing, if anything is.
function stateOf(store, replies, missing) {
  if (!store.link.isReady)
    return (missing > 0 || replies.moreBefore || replies.moreAfter) && t("repliesNeedConnection");
  return replies.problem || (!replies.isLoaded && missing > 0 && t("loading"));
}

// The line for new messages stands after the seq `fresh`, unless that is null.
export function threadParts(store, c, replies, fresh) {
  const { root, moreBefore, moreAfter } = replies;
  const first = c.history.peek(root);
  const shown = replies.entries.filter(
    ({ seq, message }) => message && !message.erased && seq > c.expiredSeq,
  );
  const count = Math.max(c.threads.at(root)?.replies ?? 0, shown.length);
  const firstNew = fresh !== null && shown.find((e) => e.seq > fresh && e.from !== store.me.id);
  const waiting = moreAfter ? [] : store.outbox.of(c).filter(({ body }) => body.thread === root);
  const mayPage = replies.isLoaded && store.link.isReady;
  return [
    ...(first?.message
      ? [dayPart(first), linePart(store, c, root, first)]
      : [notePart("root", first === undefined ? "…" : rootlessText(c, root))]),
    notePart("count", count ? repliesText(c, root, count) : t("noReplies"), "tally-of-thread"),
    mayPage && moreBefore && morePart("earlier", t("showEarlier"), () => replies.extend(true)),
    ...shown.flatMap((entry, index) => [
      dayPart(entry, shown[index - 1] ?? (first?.message && first)),
      entry === firstNew && (index > 0 || moreBefore) && freshPart(),
      linePart(store, c, root, entry, entry === firstNew ? null : shown[index - 1]),
    ]),
    mayPage && moreAfter && morePart("later", t("showMore"), () => replies.extend(false)),
    notePart("state", stateOf(store, replies, count - shown.length)),
    ...waiting.map((item, index) =>
      pendingPart(store, { ...item, body: unquoted(item.body, root) }, index === 0),
    ),
    !moreAfter && typingPart(store, c, root),
  ];
}
