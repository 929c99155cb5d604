// The pages of the panel: details, a thread, the list of threads, the messages that quote one,
// pinned messages, pictures and files.
import { messagePart } from "../message/message.js";
import { threadLookOf } from "../message/thread.js";
import { arrange, el } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { threads } from "../threads/list.js";
import { ThreadPage } from "../threads/page.js";
import { details } from "./details.js";
import { Found, momentPart, notePart, Shared } from "./shared.js";

// Messages, each below a button that leads to its place.
function messagesPart(store, entries) {
  const bare = (entry) => ({ ...entry, message: { ...entry.message, replyTo: 0, reactions: [] } });
  const parts = entries.map(bare).flatMap((entry) => [
    momentPart(entry),
    messagePart(store, entry, {
      isFirst: true,
      isNamed: entry.from !== store.me.id,
      hidesTime: true,
      thread: entry.thread > 0 && threadLookOf(store, store.at(entry.conversation), entry),
    }),
  ]);
  return {
    key: "messages",
    look: parts,
    make: () => el("div", { class: "log" }),
    fill: (node) => arrange(node, parts),
  };
}

const thread = (view) => new ThreadPage(view);

// To the search, every reply in a thread quotes its root.
function quotes({ store, c, seq }) {
  const found = new Found(store, { conversation: c.id, replyTo: seq, limit: 100 });
  return {
    title: t("quotes"),
    paint(node) {
      const seqs = new Set([
        ...found.entries.map((e) => e.seq),
        ...(c.history.replies.get(seq) || []),
      ]);
      const entries = [...seqs]
        .sort((a, b) => a - b)
        .map((one) => c.history.find(one) ?? found.entries.find((entry) => entry.seq === one))
        .filter((entry) => entry?.message && !entry.message.erased && entry.thread !== seq);
      const note = found.note || (!entries.length && !found.cursor && t("noQuotes"));
      arrange(node, [found.morePart(), messagesPart(store, entries), notePart(note)]);
    },
  };
}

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

export const PAGES = { details, thread, threads, quotes, pinned, files };
