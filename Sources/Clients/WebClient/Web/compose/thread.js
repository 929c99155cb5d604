// Lends the composer to the panel of a thread, where it writes on that thread's desk.
//
// There is one composer, so files, recordings, mentions and the questions of encryption work in
// both places. A button stands in the other place, shows its draft, and fetches the composer.
import { button, checkbox } from "../parts/controls.js";
import { $, el, hasKeyboard, say } from "../parts/dom.js";
import { t } from "../parts/words.js";

export class ThreadBox {
  root;
  desk;
  #pane;
  #c;
  #sent;
  #inPanel = button({ class: "box stand-in cut" }, () => this.focus());
  #inPane = button({ class: "box stand-in cut" }, () => {
    this.leave();
    $("text").focus();
  });
  #also = checkbox(t("alsoInConversation"));
  #why = el("p", { class: "note" });
  #footer;

  // `down` is the button above the box. `sent` runs when a reply has gone to the outbox.
  constructor(pane, root, down, sent) {
    this.#pane = pane;
    this.#c = pane.current;
    this.#sent = sent;
    this.root = root;
    this.desk = this.#c.deskOf(root);
    this.#footer = el("footer", { class: "write" }, down, this.#why, this.#inPanel, this.#also);
    // Enter sends after a tick too. Whoever has come to the tick box by keyboard stays there.
    const { control } = this.#also;
    control.onchange = () => hasKeyboard && !control.matches(":focus-visible") && this.focus();
    control.onkeydown = (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault();
      this.focus();
      pane.composer.submit();
    };
  }

  get #isLent() {
    return this.#pane.composer.thread === this;
  }

  get #mayWrite() {
    return !this.#pane.store.whyReadOnly(this.#c, true);
  }

  get #mayWriteOutside() {
    return !this.#pane.store.whyReadOnly(this.#c);
  }

  // The loaded messages of the thread.
  get entries() {
    const { history } = this.#c;
    return [history.find(this.root), ...history.repliesIn(this.root)].filter(Boolean);
  }

  // What a send needs to become a reply.
  get fields() {
    const threadCid = this.#c.history.find(this.root)?.cid;
    const alsoInConversation = this.#also.control.checked && this.#mayWriteOutside;
    return { thread: this.root, threadCid, alsoInConversation };
  }

  sent() {
    this.#also.control.checked = false;
    this.#sent();
  }

  // At first the composer comes by itself.
  paint() {
    if (!this.#footer.isConnected) {
      $("details").append(this.#footer);
      if (this.#mayWrite) this.#enter();
    }
    say(this.#inPane, this.#c.draft.text.trim().slice(0, 200) || t("message"));
    say(this.#inPanel, this.desk.draft.text.trim().slice(0, 200) || t("writeAReply"));
    say(this.#why, this.#pane.store.whyReadOnly(this.#c, true));
    this.#inPanel.hidden = this.#isLent || !this.#mayWrite;
    this.#inPane.hidden = this.#also.hidden = !this.#mayWriteOutside;
    this.#also.control.disabled = Boolean(this.desk.edit);
  }

  // The composer calls this before it paints.
  check() {
    const { panel, selection } = this.#pane;
    if (!this.#mayWrite || !panel.isOpen || selection.isOn) this.leave();
    else if ($("guard") && !this.#footer.contains($("guard"))) this.#footer.prepend($("guard"));
  }

  // Every reply answers the root, so that needs no quote.
  replyTo({ seq }) {
    this.focus();
    this.#pane.composer.replyTo({ seq: seq === this.root ? 0 : seq }, this);
  }

  startEditing(entry) {
    this.focus();
    this.#pane.composer.startEditing(entry, this);
  }

  focus() {
    if (!this.#mayWrite) return;
    this.#pane.selection.clear();
    this.#enter();
    $("text").focus();
  }

  close() {
    this.leave();
    this.#footer.remove();
  }

  #enter() {
    if (this.#isLent) return;
    this.#move(this, () => {
      $("composer").before(this.#inPane);
      this.#inPanel.after($("composer"));
    });
  }

  leave() {
    if (!this.#isLent) return;
    this.#move(null, () => {
      this.#inPane.replaceWith($("composer"));
      if ($("guard")) $("read-only").before($("guard"));
    });
  }

  #move(thread, move) {
    const { composer, store } = this.#pane;
    const focused = $("composer").contains(document.activeElement) && document.activeElement;
    move();
    this.#inPanel.hidden = Boolean(thread);
    $("text").placeholder = thread ? t("writeAReply") : t("message");
    composer.turnTo(thread);
    if (focused) focused.focus();
    store.changed();
  }
}
