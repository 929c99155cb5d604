// The pages of the panel: details, the replies to a message, pinned messages, pictures and files.
import { messagePart } from "../message/message.js";
import { arrange, el } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { details } from "./details.js";
import { Replies } from "./replies.js";
import { momentPart, notePart, Shared } from "./shared.js";

// Messages, each below a button that leads to its place.
function messagesPart(store, entries) {
  const parts = entries.flatMap((entry) => [
    momentPart(entry),
    messagePart(
      store,
      { ...entry, message: { ...entry.message, replyTo: 0, reactions: [] } },
      { isFirst: true, isNamed: entry.from !== store.me.id, hidesTime: true },
    ),
  ]);
  return {
    key: "messages",
    look: parts,
    make: () => el("div", { class: "log" }),
    fill: (node) => arrange(node, parts),
  };
}

const replies = (view) => new Replies(view);

function pinned({ store, c }) {
  return {
    title: t("pinned"),
    paint(node) {
      const entries = c.pins
        .map((seq) => c.history.peek(seq))
        .filter((entry) => entry?.message)
        .reverse();
      arrange(node, [messagesPart(store, entries), notePart(!c.pins.length && t("nothingPinned"))]);
    },
  };
}

function files({ store, c }) {
  const shared = new Shared(store, c);
  return {
    title: t("picturesAndFiles"),
    paint(node) {
      const note = shared.note || (!shared.count && t("nothingShared"));
      arrange(node, [...shared.parts, notePart(note)]);
    },
  };
}

export const PAGES = { details, replies, pinned, files };
