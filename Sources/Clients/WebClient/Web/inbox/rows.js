// How the groups of the inbox look, as parts for `arrange`. Arrow keys stop at the class "stop".
import { taggedName } from "../data/users.js";
import { messageLine } from "../message/summary.js";
import { repliesText, rootlessText } from "../message/thread.js";
import { addressOf, threadAddressOf } from "../parts/address.js";
import { avatar, button, iconButton } from "../parts/controls.js";
import { arrange, classes, el, icon } from "../parts/dom.js";
import { whenOf } from "../parts/times.js";
import { bounded, t } from "../parts/words.js";
import { draftsIn, markedIn } from "./threads.js";

// A saved message that no key will ever open is left out. A mention counts all the same.
const isListed = ({ message }, isSaved) =>
  message && !message.erased && !(isSaved && /^(unlisted|unverified)$/.test(message.state));

export const lineOf = (store, { from, message }) =>
  (message.encrypted && store.screens?.placeholderOf(message)) ||
  messageLine(store, message, store.user(from));

// `isUnread` is undefined for a saved message. `about` stands above the `text`.
function linkPart(store, entry, { href, note, isUnread, about, text = lineOf(store, entry) }) {
  const author = store.user(entry.from);
  const when = entry.atMs ? whenOf(entry.atMs) : "";
  const notes = [
    note,
    ...((entry.message && store.screens?.marksOf(entry)) || []),
    isUnread === false && t("hasRead"),
  ].filter(Boolean);
  return {
    key: "link",
    look: [href, isUnread, author, when, notes, about, text],
    make: () => el("a"),
    fill(node) {
      node.href = href;
      node.className = classes("stop", isUnread && "unread");
      node.replaceChildren(
        avatar(author),
        el(
          "span",
          {},
          el("b", { class: "cut", dir: "auto" }, taggedName(author)),
          el("small", {}, notes.join(" · ")),
          el("time", {}, when),
        ),
        el("p", { dir: "auto" }, text),
      );
      if (about)
        node.prepend(
          el("small", { class: "about" }, icon("thread"), el("bdi", { class: "cut" }, about)),
        );
    },
  };
}

// A part whose children are parts too.
export const nested = (key, make, parts) => ({
  key,
  look: parts,
  make,
  fill: (node) => arrange(node, parts),
});

const rootLine = (store, c, root, first) =>
  first?.message ? lineOf(store, first) : rootlessText(c, root);

// The inbox keeps a thread that the user no longer follows, but nothing is new there.
const unreadIn = ({ threads }, root) => (threads.follows(root) ? threads.countsIn(root).unread : 0);

const newText = (count) => count > 0 && t("newReplies", { count: bounded(count) });

// With `isNewest`, the row also stands for its thread.
function rowPart(store, c, entry, isSaved, isNewest) {
  const count = isNewest ? unreadIn(c, entry.thread) : 0;
  const unsave = () => store.setMine(c, { unsave: [entry.seq] });
  const isReply = !isSaved && entry.message.replyTo > 0 && t("isReply");
  const first = entry.thread ? c.history.peek(entry.thread) : undefined;
  return nested(entry.seq, () => el("li"), [
    linkPart(store, entry, {
      href: addressOf(c.id, entry.seq),
      note: count > 1 ? newText(count) : entry.isHidden ? t("inAThread") : isReply,
      about: first !== undefined && rootLine(store, c, entry.thread, first),
      isUnread: isSaved ? undefined : count > 1 || (c.awaits(entry) && !entry.isDone),
    }),
    isSaved && { key: "x", make: () => iconButton({ icon: "x", label: t("unsave"), run: unsave }) },
  ]);
}

// It shows the newest reply, and leads to the first unread one. `fields` are for linkPart.
const threadPart = (store, c, { root, first, reply }, fields) =>
  nested(`thread ${root}`, () => el("li"), [
    linkPart(store, reply, {
      href: threadAddressOf(c.id, root),
      about: rootLine(store, c, root, first),
      ...(store.relations.blocked.has(reply.from) && { text: "…" }),
      ...fields,
    }),
  ]);

// Threads with a reply that is marked unread or with a draft come first, and show that.
export function threadListParts(store, { c, threads, hasLater }, extend) {
  const rows = new Map(); // root → part
  const add = (root, reply, fields) => {
    const first = threads.find((one) => one.root === root)?.first ?? c.history.peek(root);
    const about = first === undefined && { about: t("thread") };
    if (!rows.has(root))
      rows.set(root, threadPart(store, c, { root, first, reply }, { ...about, ...fields }));
  };
  const marked = markedIn(c) && c.history.peek(markedIn(c));
  if (marked?.thread && isListed(marked)) {
    const href = addressOf(c.id, marked.seq);
    add(marked.thread, marked, { href, note: t("markedUnread"), isUnread: true });
  }
  const stateOf = (root) => {
    const { unread } = c.threads.countsIn(root);
    const count = c.threads.at(root)?.replies;
    const note = newText(unread) || (count > 0 && repliesText(c, root, count));
    return { note, isUnread: unread > 0 || undefined };
  };
  for (const { root, text } of draftsIn(c))
    add(root, { from: store.me.id }, { ...stateOf(root), note: t("draft"), text });
  for (const one of threads)
    if (!rows.has(one.root)) rows.set(one.root, threadPart(store, c, one, stateOf(one.root)));
  return [
    rows.size > 0 && nested("threads", () => el("ul"), [...rows.values()]),
    hasLater && morePart("later", threads.length, t("showMore"), extend),
  ].filter(Boolean);
}

export function threadGroupPart(store, group, extend) {
  const { c } = group;
  const parts = c.left ? [] : threadListParts(store, group, extend);
  return parts.length > 0 && nested(c.id, () => el("div"), [headPart(store, c, true), ...parts]);
}

// The button is made anew with each `look`, so that the focus goes on to what it has brought.
export const morePart = (key, look, label, run) => ({
  key,
  look: [look, label],
  make: () => button({ class: "plain stop" }, run, label),
});

function headPart(store, c, isPlain) {
  const title = store.titleOf(c);
  const count = !isPlain && c.calls;
  const markRead = {
    icon: "check",
    label: `${t("markRead")}: ${title}`,
    run: () => store.marks.read(c, c.head),
  };
  return nested("head", () => el("div", { class: "place" }), [
    {
      key: "title",
      look: [title, count, !c.encryption],
      make: () =>
        el(
          "h3",
          {},
          c.encryption && icon("lock", t("encrypted")),
          el("bdi", { class: "cut" }, title),
          count &&
            el(
              "span",
              {
                class: "count at",
                role: "img",
                ariaLabel: t("mentionCount", { count: bounded(count) }),
              },
              bounded(count),
            ),
        ),
    },
    !isPlain &&
      c.calls + c.threads.count > 0 && {
        key: "read",
        look: title,
        make: () => iconButton(markRead),
      },
  ]);
}

// `extend(isEarlier)` asks for more of the group.
export function groupPart(store, group, isSaved, extend) {
  const { c, entries, hasEarlier, hasLater } = group;
  const { blocked } = store.relations;
  const listed = entries.filter(
    (entry) => isListed(entry, isSaved) && (isSaved || !blocked.has(entry.from)),
  );
  const isNewest = ({ seq }) => group.threads.some(({ reply }) => reply.seq === seq);
  const rows = listed.map((entry) => rowPart(store, c, entry, isSaved, isNewest(entry)));
  const threads = group.threads
    .filter(({ root, reply }) => !blocked.has(reply.from) || unreadIn(c, root))
    .filter(({ reply }) => !listed.some(({ seq }) => seq === reply.seq))
    .map((thread) => {
      const count = unreadIn(c, thread.root);
      return threadPart(store, c, thread, { note: newText(count), isUnread: count > 0 });
    });
  return (
    (rows.length + threads.length > 0 || (isSaved && hasEarlier)) &&
    nested(c.id, () => el("div"), [
      headPart(store, c, isSaved),
      hasEarlier && morePart("earlier", entries[0]?.seq, t("showEarlier"), () => extend(true)),
      nested("rows", () => el("ul"), rows),
      hasLater && morePart("later", entries.at(-1)?.seq, t("showMore"), () => extend(false)),
      threads.length > 0 && nested("threads", () => el("ul"), threads),
    ])
  );
}
