// How the groups of the inbox look, as parts for `arrange`. Arrow keys stop at the class "stop".
import { taggedName } from "../data/users.js";
import { messageLine } from "../message/summary.js";
import { rootlessText } from "../message/thread.js";
import { addressOf, threadAddressOf } from "../parts/address.js";
import { avatar, button, iconButton } from "../parts/controls.js";
import { arrange, classes, el, icon } from "../parts/dom.js";
import { whenOf } from "../parts/times.js";
import { bounded, t } from "../parts/words.js";

// A saved message that no key will ever open is left out. A mention counts all the same.
const isListed = ({ message }, isSaved) =>
  message && !message.erased && !(isSaved && /^(unlisted|unverified)$/.test(message.state));

export const lineOf = (store, { from, message }) =>
  (message.encrypted && store.screens?.placeholderOf(message)) ||
  messageLine(store, message, store.user(from));

// `isUnread` is undefined for a saved message. `about` stands above the `text`.
function linkPart(store, entry, { href, note, isUnread, about, text = lineOf(store, entry) }) {
  const author = store.user(entry.from);
  const when = whenOf(entry.atMs);
  const notes = [
    note,
    ...(store.screens?.marksOf(entry) || []),
    isUnread === false && t("hasRead"),
  ].filter(Boolean);
  return {
    key: "link",
    look: [author, when, notes, about, text],
    make: () => el("a", { href }),
    fill(node) {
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

function rowPart(store, c, entry, isSaved) {
  const unsave = () => store.setMine(c, { unsave: [entry.seq] });
  const isReply = !isSaved && entry.message.replyTo > 0 && t("isReply");
  const first = entry.thread ? c.history.peek(entry.thread) : undefined;
  return nested(entry.seq, () => el("li"), [
    linkPart(store, entry, {
      href: addressOf(c.id, entry.seq),
      note: entry.isHidden ? t("inAThread") : isReply,
      about: first !== undefined && rootLine(store, c, entry.thread, first),
      isUnread: isSaved ? undefined : c.awaits(entry) && !entry.isDone,
    }),
    isSaved && { key: "x", make: () => iconButton({ icon: "x", label: t("unsave"), run: unsave }) },
  ]);
}

// It shows the newest reply, and leads to the first unread one.
function threadPart(store, c, { root, first, reply }) {
  const count = unreadIn(c, root);
  return nested(`thread ${root}`, () => el("li"), [
    linkPart(store, reply, {
      href: threadAddressOf(c.id, root),
      note: count > 0 && t("newReplies", { count: bounded(count) }),
      isUnread: count > 0,
      about: rootLine(store, c, root, first),
      ...(store.relations.blocked.has(reply.from) && { text: "…" }),
    }),
  ]);
}

// The button is made anew with each `look`, so that the focus goes on to what it has brought.
export const morePart = (key, look, label, run) => ({
  key,
  look: [look, label],
  make: () => button({ class: "plain stop" }, run, label),
});

function headPart(store, c, isSaved) {
  const title = store.titleOf(c);
  const count = !isSaved && c.calls;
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
    !isSaved &&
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
  const rows = entries
    .filter((entry) => isListed(entry, isSaved) && (isSaved || !blocked.has(entry.from)))
    .map((entry) => rowPart(store, c, entry, isSaved));
  const threads = group.threads
    .filter(({ root, reply }) => !blocked.has(reply.from) || unreadIn(c, root))
    .map((thread) => threadPart(store, c, thread));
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
