// Writing in the open conversation: new messages, replies and edits.
import { bytesOf } from "../data/draft.js";
import { ignoreExpected, messageOf } from "../data/failure.js";
import { closed, endsInFence, MAY_NAME_EMOJI } from "../message/markup.js";
import { mentionsIn } from "../message/mentions.js";
import { who } from "../message/message.js";
import { isEditable, messageLine } from "../message/summary.js";
import { iconButton, textButton } from "../parts/controls.js";
import { attempt, tell } from "../parts/dialog.js";
import { $, el, hasKeyboard, icon, refill } from "../parts/dom.js";
import { t, withWords } from "../parts/words.js";
import { withUserNames } from "./shown.js";
import { Tray } from "./tray.js";
import { Undo } from "./undo.js";

const TYPING_MS = 3000;
const EMOJI_MS = 2000; // After that, a text leaves with its :codes:.
const NEAR = 0.9; // from this share of the limit on, it is shown

// The first line keeps its indentation.
const tidied = (text) => text.replace(/^\s*\n/, "").trimEnd();

export class Composer {
  constructor(store, sent) {
    Object.assign(this, {
      store,
      sent,
      c: null,
      recording: null,
      thread: null, // It is the ThreadBox while the composer stands in the panel of a thread.
      typedAt: -Infinity,
      tray: new Tray(store),
      box: $("text"),
      undo: new Undo($("text"), () => this.typed()),
    });
    $("composer").onsubmit = (event) => {
      event.preventDefault();
      this.submit();
    };
    this.box.onkeydown = (event) => this.key(event);
    this.box.oninput = (event) => this.typed(event);
    this.box.onblur = () => this.completion?.hide();
    addEventListener("resize", () => this.grow());
    $("emoji").onclick = () =>
      attempt(async () =>
        (await withWords(() => import("../emoji/picker.js"))).toggleEmoji((emoji) =>
          this.insert(emoji),
        ),
      );
    $("record").onclick = () => attempt(() => this.record());
    $("send").onpointerdown = (event) => event.preventDefault(); // a phone's keyboard stays
  }

  // What is being written, as {draft, tray, edit}. The conversation is its own desk.
  get desk() {
    return this.thread?.desk ?? this.c;
  }

  // An edit, {entry, text}, waits on its desk while the user is elsewhere.
  get editing() {
    return this.desk.edit?.entry;
  }
  // The box shows this edit or draft.
  get written() {
    return this.desk.edit || this.desk.draft;
  }
  get text() {
    return this.written.text;
  }

  // The seq of the message that is quoted.
  get answered() {
    return this.desk.draft.replyTo;
  }

  open(c) {
    this.c = c;
    Object.assign(this.tray, { c, desk: this.desk });
    this.show(this.text);
  }

  leave() {
    this.recording?.setAside();
    this.c.draft.save();
    this.completion?.hide();
    $("emoji-box").replaceChildren();
    this.c = this.tray.c = this.tray.desk = null;
  }

  // To the desk of a ThreadBox, or with null back to that of the conversation.
  turnTo(thread) {
    this.recording?.setAside();
    this.completion?.hide();
    this.thread = thread;
    this.typedAt = -Infinity;
    if (!this.c) return;
    this.open(this.c);
    this.paint();
  }

  // ---- painting ----

  paint(isCovered = this.isCovered) {
    const { store, c, box } = this;
    const reason = store.whyReadOnly(c);
    this.isCovered = isCovered;
    this.thread?.check();
    $("composer").hidden = Boolean(store.whyReadOnly(c, this.thread)) || isCovered;
    $("read-only").hidden = !reason;
    const unblock = () =>
      textButton(t("unblock"), () => store.relations.set("blocks", c.peer, false));
    const isBlocked = store.relations.blocked.has(c.peer);
    refill($("read-only"), [c.id, reason, isBlocked], () => [reason, isBlocked && unblock()]);
    if (box.value !== this.text) this.show(this.text);
    this.undo.note(this.written);
    const hasContent = Boolean(this.editing || box.value.trim() || this.desk.tray.length);
    $("record").hidden = hasContent || !navigator.mediaDevices || !globalThis.MediaRecorder;
    $("send").hidden = !$("record").hidden;
    $("attach").disabled = Boolean(this.editing);
    box.ariaLabel = this.thread ? box.placeholder : t("messageTo", { name: store.titleOf(c) });
    this.tray.paint(Boolean(this.editing));
    this.paintAbout();
    this.paintReplaced();
    this.paintLimit();
    if (c.peer) store.users.wantAvailabilities();
    store.users.availabilities?.paintNote(c.peer, box.value);
    this.unheard?.paint();
  }

  paintReplaced() {
    $("replaced").hidden = !this.desk.draft.replaced.length || Boolean(this.editing);
    if (!$("replaced").hidden)
      import("./replaced.js")
        .then(({ offerReplaced }) => offerReplaced(this))
        .catch(ignoreExpected);
  }

  // What is answered or edited.
  paintAbout() {
    const { store, c, editing, answered: replyTo } = this;
    const entry = editing || (replyTo > 0 && c.history.peek(replyTo));
    const author = entry && store.user(entry.from);
    const line = entry?.message ? messageLine(store, entry.message, author) : "…";
    $("about").hidden = !editing && !replyTo;
    refill($("about"), [Boolean(editing), replyTo, line, author], () => [
      icon(editing ? "edit" : "reply"),
      el(
        "span",
        {},
        editing ? el("b", { class: "who" }, t("editingAMessage")) : author && who(author),
        el("span", { class: "cut soft", dir: "auto" }, line),
      ),
      iconButton({
        icon: "x",
        label: editing ? t("stopEditing") : t("stopReplying"),
        run: () => {
          this.stepBack();
          this.box.focus();
        },
      }),
    ]);
  }

  // The server counts bytes, and a letter may have up to four.
  paintLimit() {
    const { value } = this.box;
    const most = Number(this.store.link.limits.textBytes);
    const used = value.length * 3 < most * NEAR ? 0 : bytesOf(tidied(value));
    this.isTooLong = used > most;
    $("limit").hidden = used < most * NEAR;
    $("send").ariaDisabled = String(this.isTooLong);
    if (!$("limit").hidden)
      withWords(() => import("./limit.js"))
        .then(({ showLimit }) => showLimit(this, used, most))
        .catch(ignoreExpected);
  }

  show(text) {
    this.box.value = text;
    this.undo.note(this.written);
    this.grow();
  }

  // While the box is measured its row keeps its height, or the log would scroll.
  grow() {
    const { box } = this;
    const { style } = box.parentNode;
    if (!box.value) return box.style.removeProperty("height");
    style.minHeight = `${box.parentNode.offsetHeight}px`;
    box.style.height = "auto";
    box.style.height = box.scrollHeight ? `${box.scrollHeight}px` : "";
    style.minHeight = "";
  }

  // ---- typing ----

  typed(event) {
    const { c, desk, box } = this;
    const now = performance.now();
    this.undo.note(this.written, event);
    if (desk.edit) desk.edit.text = box.value;
    else desk.draft.type(box.value);
    this.grow();
    this.paint();
    this.complete().catch(ignoreExpected);
    if (MAY_NAME_EMOJI.test(box.value)) this.learnToSpell().catch(ignoreExpected);
    this.checkMentions(box.value);
    if (this.editing || !box.value || now - this.typedAt < TYPING_MS) return;
    this.typedAt = now;
    this.store.link.tell({ typing: { conversation: c.id, thread: this.thread?.root } });
  }

  async complete() {
    if (!this.completion) {
      const { Completion } = await import("./completion.js");
      this.completion ??= new Completion(this.store, (text, from) => this.insert(text, from));
    }
    const { c, box } = this;
    if (c) await this.completion.offer(c, box.value.slice(0, box.selectionStart));
  }

  // `sent` describes a text that has just left.
  checkMentions(text, sent) {
    if (this.unheard) this.unheard.take(text, sent);
    else if (text.includes("@"))
      withWords(() => import("./unheard.js"))
        .then(({ Unheard }) => (this.unheard ??= new Unheard(this)).take(text, sent))
        .catch(ignoreExpected);
  }

  // In place of the chosen text, or of what lies between `from` and the cursor.
  insert(text, from = this.box.selectionStart) {
    this.box.setRangeText(text, from, this.box.selectionEnd, "end");
    if (hasKeyboard || !$("emoji-box").firstChild) this.box.focus();
    this.typed();
  }

  key(event) {
    const { key, shiftKey, altKey } = event;
    const { box } = this;
    const isCommand = event.ctrlKey || event.metaKey;
    if (this.completion?.takes(event) || (key === "Escape" && this.stepBack()))
      event.stopPropagation();
    else if (key === "Enter" && !shiftKey && hasKeyboard) {
      if (!isCommand && endsInFence(box.value.slice(0, box.selectionStart))) return;
      this.submit();
    } else if (key === "ArrowUp" && !box.value && !altKey && !shiftKey) this.editLast();
    else if (/^[bi]$/i.test(key) && isCommand && !altKey && !shiftKey)
      attempt(async () => (await import("./styling.js")).toggleStyle(box, key));
    else return;
    event.preventDefault();
  }

  // Answers whether there was something to leave.
  stepBack() {
    const { desk } = this;
    if ($("emoji-box").firstChild) $("emoji-box").replaceChildren();
    else if (desk.edit) desk.edit = null;
    else if (this.answered) desk.draft.answer(0);
    else return false;
    this.paint();
    return true;
  }

  // Without `thread`, this and `startEditing` fetch the composer back to the conversation.
  replyTo({ seq }, thread) {
    if (!thread) this.thread?.leave();
    this.desk.edit = null;
    this.desk.draft.answer(seq);
    this.paint();
    this.box.focus();
  }

  // ---- sending ----

  async learnToSpell() {
    this.spell = await (await import("./emoji.js")).speller();
  }

  submit(mayWait = true) {
    const { desk, box } = this;
    if (mayWait && !this.spell && MAY_NAME_EMOJI.test(box.value))
      return Promise.race([
        this.learnToSpell().catch(ignoreExpected),
        new Promise((end) => setTimeout(end, EMOJI_MS)),
      ]).then(() => desk === this.desk && this.submit(false));
    const written = withUserNames(this.store, this.c, closed(box.value));
    const text = tidied(this.spell?.(written) ?? written);
    if (this.isTooLong) return;
    if (this.editing) this.saveEdit(text);
    else if (text || desk.tray.length) this.send(text, desk.tray.splice(0));
  }

  send(text, uploads) {
    const { store, c, desk } = this;
    const mentions = mentionsIn(store, c, text);
    const replyTo = desk.draft.replyTo || undefined;
    store.outbox.add(c, { text, replyTo, mentions, ...this.thread?.fields }, uploads);
    desk.draft.clear();
    this.checkMentions(text, { c, mentions });
    this.typedAt = -Infinity;
    this.undo.forget(this.written);
    this.show("");
    this.completion?.hide();
    $("emoji-box").replaceChildren();
    (this.thread ?? this).sent();
  }

  async record() {
    const { c, desk } = this;
    const { Recording } = await import("./recording.js");
    if (this.recording) return;
    const recording = (this.recording = new Recording());
    try {
      const { file, preview, isToBeSent } = await recording.run();
      if (
        file &&
        (await this.tray.add([file], c, preview, desk)) &&
        isToBeSent &&
        desk === this.desk &&
        !desk.edit
      )
        this.submit();
    } finally {
      this.recording = null;
    }
  }

  // ---- editing ----

  editLast() {
    const { thread } = this;
    const entries = thread?.entries ?? this.c.history.view.entries.filter((e) => !e.isHidden);
    const mine = entries.findLast(
      ({ message, from }) => message && !message.erased && from === this.store.me.id,
    );
    if (mine && isEditable(this.c, mine.message)) this.startEditing(mine, thread);
    else (this.thread ? $("details").querySelector(".log") : $("entries")).focus();
  }

  startEditing(entry, thread) {
    if (!thread) this.thread?.leave();
    entry = this.store.outbox.changes?.applyTo(entry) ?? entry;
    this.desk.edit = { entry, text: entry.message.text || "" };
    this.paint();
    this.box.focus();
  }

  async saveEdit(text) {
    const { store, c, desk, editing } = this;
    const { seq, message } = editing;
    const mentions = mentionsIn(store, c, text);
    const edited = { ...message, seq };
    if (this.isSaving || (!text && !message.media?.length)) return;
    this.isSaving = true;
    try {
      if (text !== (message.text || ""))
        await store.outbox.change(c, "edit", { target: seq, text, mentions });
      if (desk.edit?.entry === editing) desk.edit = null;
      this.checkMentions(text, { c, mentions, edited });
      store.changed();
    } catch (problem) {
      tell(t("theChangeWasNotKept"), messageOf(problem));
    }
    this.isSaving = false;
  }
}
