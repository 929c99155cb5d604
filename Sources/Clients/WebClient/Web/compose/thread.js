// Lends the composer to the panel of replies, where all that it sends answers the thread.
//
// There is one composer and one draft, so files, recordings, mentions and the questions of
// encryption work in both places. A button stands in the other place, and fetches the composer.
import { button } from "../parts/controls.js";
import { $, el } from "../parts/dom.js";
import { t } from "../parts/words.js";

export class ThreadBox {
  seq; // New messages answer this one. It is undefined if none can be answered.
  #seqs = new Set();
  #pane;
  #c;
  #inPanel = this.#standIn(t("replyInThread"), () => this.replyTo({ seq: this.seq }));
  #inPane = this.#standIn(t("message"), () => this.#leaveAndFocus());
  #footer = el("footer", { class: "write" }, this.#inPanel);

  // `sent` runs when a message has gone to the outbox.
  constructor(pane, sent) {
    this.#pane = pane;
    this.#c = pane.current;
    this.sent = sent;
  }

  #standIn(words, run) {
    return button({ class: "box stand-in" }, run, words);
  }

  get #isLent() {
    return this.#pane.composer.thread === this;
  }

  // The seq of the message that is being edited or answered, or 0.
  get #target() {
    return this.#c.edit?.entry.seq ?? this.#c.draft.replyTo;
  }

  get #isEmpty() {
    return !this.#c.draft.text && !this.#c.tray.length && !this.#pane.composer.recording;
  }

  get #mayWrite() {
    return Boolean(this.seq) && !this.#pane.store.whyReadOnly(this.#c);
  }

  has(seq) {
    return this.#seqs.has(seq);
  }

  // `seqs` are the messages of the thread. At first the composer comes by itself, unless something
  // else is being written.
  paint(seq, seqs) {
    this.seq = seq;
    this.#seqs = seqs;
    this.#footer.hidden = !this.#mayWrite;
    if (this.#footer.isConnected) return;
    $("details").append(this.#footer);
    if (this.#target ? this.has(this.#target) : this.#isEmpty) this.#enter();
  }

  // The composer calls this before it paints. It goes back for anything outside the thread.
  check() {
    const { panel, selection } = this.#pane;
    const isOutside = this.#target && !this.has(this.#target);
    if (isOutside || !this.#mayWrite || !panel.isOpen || selection.isOn) this.#leave();
    else if ($("guard") && !this.#footer.contains($("guard"))) this.#footer.prepend($("guard"));
  }

  replyTo(entry) {
    this.#pane.composer.replyTo(entry);
    this.#enterAndFocus();
  }

  startEditing(entry) {
    this.#pane.composer.startEditing(entry);
    this.#enterAndFocus();
  }

  close() {
    this.#leave();
    this.#footer.remove();
  }

  #enterAndFocus() {
    this.#pane.selection.clear();
    this.#enter();
    $("text").focus();
  }

  #leaveAndFocus() {
    this.#leave();
    $("text").focus();
  }

  #enter() {
    if (this.#isLent) return;
    this.#move(this, () => {
      $("composer").before(this.#inPane);
      this.#footer.append($("composer"));
    });
  }

  // What is half written stays a reply, and the composer says so.
  #leave() {
    if (!this.#isLent) return;
    const { draft, history } = this.#c;
    if (this.#isEmpty && draft.replyTo === this.seq) draft.answer(0);
    else if (!this.#isEmpty && !draft.replyTo && history.find(this.seq)) draft.answer(this.seq);
    this.#move(null, () => {
      this.#inPane.replaceWith($("composer"));
      if ($("guard")) $("read-only").before($("guard"));
    });
  }

  #move(thread, move) {
    const { composer } = this.#pane;
    const focused = $("composer").contains(document.activeElement) && document.activeElement;
    composer.thread = thread;
    move();
    this.#inPanel.hidden = Boolean(thread);
    $("text").placeholder = thread ? t("replyInThread") : t("message");
    if (focused) focused.focus();
    if (!composer.c) return;
    composer.grow();
    composer.paint();
  }
}
