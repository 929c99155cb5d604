// The panel's page with a message and its replies, which can be answered and acted on there.
import { ThreadBox } from "../compose/thread.js";
import { listenToMessages } from "../message/gestures.js";
import { messagePart } from "../message/message.js";
import { pendingPart } from "../message/pending.js";
import { $, arrange, el, hasKeyboard } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { Found, momentPart, notePart } from "./shared.js";

const END_PIXELS = 8;

export class Replies {
  title = t("replies");
  #store;
  #c;
  #seq;
  #found;
  #box;
  #log = el("div", { class: "log thread", role: "group", ariaLabel: t("messages"), tabIndex: 0 });
  #pointedAt = new Set();
  #held = new WeakSet(); // The history has been given these entries of the search.
  #hasSent = false;

  constructor({ store, pane, c, seq }) {
    this.#store = store;
    this.#c = c;
    this.#seq = seq;
    this.#found = new Found(store, { conversation: c.id, replyTo: seq, limit: 100 });
    this.#box = new ThreadBox(pane, () => {
      this.#hasSent = true;
    });
    // Actions on these messages find the thread's box in place of the composer.
    const view = { composer: this.#box, log: { pointedAt: this.#pointedAt }, isThread: true };
    listenToMessages(store, Object.assign(Object.create(pane), view), this.#log);
    this.#log.addEventListener("keydown", (event) => this.#walk(event));
  }

  // The server finds those that are not loaded; what is loaded is more up to date.
  get #entries() {
    const { history } = this.#c;
    const found = new Map(this.#found.entries.map((entry) => [entry.seq, entry]));
    for (const entry of found.values()) {
      if (!this.#held.has(entry) && !history.find(entry.seq)) history.hold(entry.seq, entry);
      this.#held.add(entry);
    }
    return [...history.thread(this.#seq, [...found.keys()])]
      .sort((a, b) => a - b)
      .map((seq) => history.find(seq) || found.get(seq))
      .filter((entry) => entry?.message && !entry.message.erased);
  }

  paint(node) {
    const c = this.#c;
    const seq = this.#seq;
    const original = c.history.peek(seq);
    const replies = this.#entries;
    const entries = original?.message ? [original, ...replies] : replies;
    const seqs = new Set([seq, ...replies.map((entry) => entry.seq)]);
    const waiting = this.#store.outbox.of(c).filter(({ body }) => seqs.has(body.replyTo));
    const isAtEnd = node.scrollHeight - node.scrollTop - node.clientHeight < END_PIXELS;
    // Where the first message cannot be answered, the oldest reply carries the thread on. An
    // encrypted reply names its original by the cid.
    const first = entries.find(({ cid }) => cid || !c.isEncrypted);
    this.#box.paint(original === undefined ? seq : first?.seq, seqs);
    arrange(node, [
      this.#found.morePart(),
      { key: "messages", make: () => this.#log },
      notePart(!c.history.holdsAllAfter(seq) && this.#found.note) ||
        notePart(t("replyCount", { count: replies.length })),
    ]);
    arrange(this.#log, [
      ...entries.flatMap((entry) => [momentPart(entry), this.#messagePart(entry)]),
      ...waiting.map((item) =>
        pendingPart(this.#store, { ...item, body: this.#unquoted(item.body) }, true),
      ),
    ]);
    if (isAtEnd || this.#hasSent) node.scrollTop = node.scrollHeight;
    this.#hasSent = false;
  }

  // The first message stands above, so only answers to replies show a quote.
  #unquoted(message) {
    return message.replyTo === this.#seq ? { ...message, replyTo: 0 } : message;
  }

  #messagePart(entry) {
    const store = this.#store;
    const message = this.#unquoted(entry.message);
    const part = messagePart(
      store,
      { ...entry, message },
      {
        isFirst: true,
        isNamed: entry.from !== store.me.id,
        isPinned: this.#c.pins.includes(entry.seq),
        hidesTime: true,
        original: message.replyTo && this.#c.history.peek(message.replyTo),
      },
    );
    const fill = (node) => {
      part.fill(node);
      node.entry = store.outbox.changes?.applyTo(entry) ?? entry;
    };
    return { ...part, fill };
  }

  #walk(event) {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!step || event.altKey || event.target.matches("pre, video")) return;
    const messages = [...this.#log.querySelectorAll(".msg[data-seq]")];
    const at = messages.indexOf(event.target.closest(".msg"));
    event.preventDefault();
    this.#pointedAt.clear();
    (at < 0 ? messages.at(Math.min(0, step)) : messages[at + step])?.focus();
  }

  // The panel gives this the focus when it opens. A phone's keyboard stays closed.
  get start() {
    return hasKeyboard && $("details").contains($("text")) && $("text");
  }

  close() {
    this.#box.close();
  }
}
