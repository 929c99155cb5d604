// The line below a message that leads to its thread.
import { isInThread } from "../data/entry.js";
import { avatar, button } from "../parts/controls.js";
import { classes, el, icon, refill } from "../parts/dom.js";
import { whenOf } from "../parts/times.js";
import { bounded, t } from "../parts/words.js";
import { firstWords } from "../threads/words.js";
import { messageLine } from "./summary.js";

export const rootlessText = (c, root) =>
  root <= c.expiredSeq ? t("rootHasExpired") : t("rootIsUnreadable");

// The first words of a thread's root, or "" if there are none that the user is to see.
export function threadName(store, root) {
  const { from, message } = root ?? {};
  const isHidden = !message || message.erased || store.relations.blocked.has(from);
  if (isHidden || (message.encrypted && message.state !== "open")) return "";
  return firstWords(messageLine(store, message, store.user(from)));
}

export const inThreadText = (words) =>
  words ? t("inThread", { words: `\u2068${words}\u2069` }) : t("inAThread");

// Says in which thread a reply stands, wherever it is shown outside the panel.
export const threadLabel = (store, { conversation, thread }) =>
  inThreadText(threadName(store, store.at(conversation).history.peek(thread)));

export const repliesText = (c, root, count) =>
  t("replyCount", { count: c.threads.at(root)?.isBounded ? bounded(count) : count });

// What the line says, or nothing if there is no thread. Replies of the outbox count.
export function threadLook(store, c, root) {
  const { replies = 0, writers = [], lastAtMs } = c.threads.at(root) ?? {};
  const { draft, tray } = c.threadDesks.get(root) ?? {};
  const count = replies + store.outbox.of(c).filter(({ body }) => body.thread === root).length;
  const hasDraft = Boolean(draft?.text.trim() || tray?.length) && c.history.aside?.root !== root;
  if (!count && !hasDraft) return undefined;
  return {
    root,
    words: count ? repliesText(c, root, count) : "",
    writers: writers.map((id) => store.user(id)),
    when: replies > 0 && whenOf(lastAtMs),
    isFollowed: c.threads.follows(root),
    hasDraft,
    ...c.threads.countsIn(root),
  };
}

// The same for any message of the conversation. A reply leads to its place in the thread.
export function threadLookOf(store, c, entry) {
  const { seq, thread: root, message } = entry;
  if (!isInThread(entry)) return threadLook(store, c, seq);
  // A quote of the root names the thread already.
  return {
    root,
    seq,
    words: message?.replyTo === root ? t("inAThread") : threadLabel(store, entry),
  };
}

const badge = (kind, ariaLabel, content) =>
  el("span", { class: classes("count", kind), role: "img", ariaLabel }, content);

// Of a thread that the user does not follow, it says only that something is new.
function contentOf({ words, writers = [], when, isFollowed, hasDraft, unread, calls }) {
  return [
    writers.length
      ? el("span", { class: "writers" }, ...writers.map((user) => avatar(user)))
      : icon("thread"),
    words && el("b", {}, words),
    calls > 0 && badge("at", t("mentionCount", { count: bounded(calls) }), icon("at")),
    unread > 0 &&
      (isFollowed
        ? badge("", t("unreadCount", { count: bounded(unread) }), bounded(unread))
        : el("em", {}, t("newTag"))),
    hasDraft && el("b", { class: "draft" }, t("draft")),
    when && el("time", {}, when),
  ];
}

// The button keeps its node, and so the focus.
export function threadPart(store, look) {
  const { root, seq } = look;
  return {
    key: "thread",
    look,
    make: () =>
      button({ class: "to-thread", data: seq ? {} : { thread: root } }, () =>
        store.emit("thread", { root, seq }),
      ),
    fill: (node) => refill(node, look, () => contentOf(look)),
  };
}
