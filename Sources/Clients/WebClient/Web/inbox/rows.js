// How the groups of the inbox look, as parts for `arrange`. Arrow keys stop at the class "stop".
import { taggedName } from "../data/users.js";
import { messageLine } from "../message/summary.js";
import { addressOf } from "../parts/address.js";
import { avatar, button, iconButton } from "../parts/controls.js";
import { arrange, classes, el, icon } from "../parts/dom.js";
import { whenOf } from "../parts/times.js";
import { t } from "../parts/words.js";

// A saved message that no key will ever open is left out. A mention counts all the same.
const isListed = ({ message }, isSaved) =>
  message && !message.erased && !(isSaved && /^(unlisted|unverified)$/.test(message.state));

function linkPart(store, entry, isSaved) {
  const { conversation, seq, message } = entry;
  const author = store.user(entry.from);
  const isRead = !isSaved && !store.at(conversation).isUnread(entry);
  const when = whenOf(entry.atMs);
  const placeholder = message.encrypted && store.screens?.placeholderOf(message);
  const notes = [
    !isSaved && message.replyTo > 0 && t("isReply"),
    ...(store.screens?.marksOf(entry) || []),
    isRead && t("hasRead"),
  ].filter(Boolean);
  const named = message.mentions?.map((id) => store.name(id));
  return {
    key: "link",
    look: [author, when, notes, placeholder, message.text, message.media?.length, named],
    make: () => el("a", { href: addressOf(conversation, seq) }),
    fill(node) {
      node.className = classes("stop", !isSaved && !isRead && "unread");
      node.replaceChildren(
        avatar(author),
        el(
          "span",
          {},
          el("b", { class: "cut", dir: "auto" }, taggedName(author)),
          el("small", {}, notes.join(" · ")),
          el("time", {}, when),
        ),
        el("p", { dir: "auto" }, placeholder || messageLine(store, message, author)),
      );
    },
  };
}

// A part whose children are parts too.
const nested = (key, make, parts) => ({
  key,
  look: parts,
  make,
  fill: (node) => arrange(node, parts),
});

function rowPart(store, c, entry, isSaved) {
  const unsave = () => store.setMine(c, { unsave: [entry.seq] });
  return nested(entry.seq, () => el("li"), [
    linkPart(store, entry, isSaved),
    isSaved && { key: "x", make: () => iconButton({ icon: "x", label: t("unsave"), run: unsave }) },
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
              { class: "count at", role: "img", ariaLabel: t("mentionCount", { count }) },
              String(count),
            ),
        ),
    },
    count && { key: "read", look: title, make: () => iconButton(markRead) },
  ]);
}

// `extend(isEarlier)` asks for more of the group.
export function groupPart(store, { c, entries, hasEarlier, hasLater }, isSaved, extend) {
  const rows = entries
    .filter((entry) => isListed(entry, isSaved))
    .map((entry) => rowPart(store, c, entry, isSaved));
  return (
    (rows.length > 0 || (isSaved && hasEarlier)) &&
    nested(c.id, () => el("div"), [
      headPart(store, c, isSaved),
      hasEarlier && morePart("earlier", entries[0]?.seq, t("showEarlier"), () => extend(true)),
      nested("rows", () => el("ul"), rows),
      hasLater && morePart("later", entries.at(-1)?.seq, t("showMore"), () => extend(false)),
    ])
  );
}
