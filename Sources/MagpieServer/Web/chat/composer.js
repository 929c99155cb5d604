// Writing in the open conversation: new messages, pictures, edits and erasures.
import { uuid } from "../data/api.js";
import { uploadPicture } from "../data/look.js";
import { field } from "../parts/controls.js";
import { ask, tell, warn } from "../parts/dialog.js";
import { $, el, hasKeyboard } from "../parts/dom.js";
import { quoted } from "./message.js";

export class Composer {
  constructor(store, sent) {
    Object.assign(this, { store, sent, current: null, editing: null, typedAt: -Infinity });
    $("composer").onsubmit = (event) => { event.preventDefault(); this.submit(); };
    $("text").onkeydown = (event) => this.key(event);
    $("text").oninput = () => this.typed();
    $("attach").onclick = () => $("file").click();
    $("file").onchange = () => { this.offerPicture($("file").files[0]); $("file").value = ""; };
    $("text").onpaste = (event) => this.takeFile(event, event.clipboardData);
    $("pane").ondragover = (event) => event.preventDefault();
    $("pane").ondrop = (event) => this.takeFile(event, event.dataTransfer);
    $("edit-cancel").onclick = () => { this.stopEditing(); $("text").focus(); };
    $("send").onpointerdown = (event) => event.preventDefault(); // a phone's keyboard stays
  }

  open(conversation) {
    this.current = conversation;
    this.paint();
    this.grow();
  }

  leave() {
    this.stopEditing();
    this.current?.draft.save();
    this.current = null;
  }

  paint() {
    const reason = this.store.whyReadOnly(this.current), { text } = this.current.draft;
    $("composer").hidden = Boolean(reason);
    Object.assign($("read-only"), { textContent: reason, hidden: !reason });
    if (!this.editing && $("text").value !== text) this.show(text);
  }

  show(text) {
    $("text").value = text;
    this.grow();
  }

  typed() {
    if (!this.editing) this.current.draft.type($("text").value);
    this.grow();
    this.sayTyping();
  }

  key(event) {
    if (event.isComposing) return;
    if (event.key === "Enter" && !event.shiftKey && hasKeyboard) { event.preventDefault(); this.submit(); }
    if (event.key === "Escape" && this.editing) { event.stopPropagation(); this.stopEditing(); }
    if (event.key === "ArrowUp" && !$("text").value && !event.altKey) {
      const mine = this.current.view.entries.findLast((e) => e.message && !e.message.erased && e.from === this.store.me.id);
      if (mine) { event.preventDefault(); this.startEditing(mine); }
    }
  }

  grow() { const box = $("text"); box.style.height = "auto"; box.style.height = `${box.scrollHeight}px`; }

  sayTyping() {
    const now = performance.now();
    if (!this.current || this.editing || !$("text").value || now - this.typedAt < 3000) return;
    this.typedAt = now;
    this.store.socket.tell({ typing: { conversation: this.current.id } });
  }

  submit() {
    const text = $("text").value.trim(), c = this.current;
    if (!text || !c) return;
    this.typedAt = -Infinity;
    if (this.editing) return this.saveEdit(text);
    c.draft.clear();
    this.store.send(c, { text });
    this.sent();
  }

  startEditing(entry) {
    this.editing = entry;
    $("editing").hidden = false;
    this.show(entry.message.text || "");
    $("text").focus();
  }

  stopEditing() {
    if (!this.editing) return;
    this.editing = null;
    $("editing").hidden = true;
    this.show(this.current.draft.text);
  }

  async saveEdit(text) {
    const { editing } = this, { seq, message } = editing, conversation = this.current.id;
    if (text !== message.text) {
      try {
        await this.change("edit", { conversation, target: String(seq), text });
      } catch (error) { return tell("The change was not kept", error.message); }
    }
    if (this.editing === editing) this.stopEditing();
  }

  erase(entry) {
    const body = { conversation: this.current.id, target: String(entry.seq), forAll: true };
    warn("Erase this message for everyone?", [quoted(entry)],
      async () => { await this.change("erase", body); return () => $("text").focus(); }, "Erase");
  }

  // The sending socket need not get the entry of its own change, so it is put in place here.
  async change(kind, body) {
    const cid = uuid(), { sent } = await this.store.socket.request({ [kind]: { ...body, cid } });
    this.store.takeEntry({ ...sent, conversation: body.conversation, cid, from: this.store.me.id, [kind]: body });
  }

  // ---- pictures ----

  takeFile(event, data) {
    const file = [...data.files].find((f) => f.type.startsWith("image/"));
    if (!file) return;
    event.preventDefault();
    this.offerPicture(file);
  }

  offerPicture(file) {
    const c = this.current, limit = Number(this.store.socket.limits?.mediaBytes || 2 ** 31);
    if (!file || !c || this.store.whyReadOnly(c)) return;
    if (file.size > limit) return tell("Too large", `A picture may have at most ${Math.round(limit / (1 << 20))} MiB.`);
    const preview = URL.createObjectURL(file);
    const caption = field("Caption", { placeholder: "Say something about it", maxLength: 4000 });
    ask("Send a picture", [el("img", { class: "preview", src: preview, alt: file.name }), caption], async () => {
      const picture = await uploadPicture(this.store.api, file);
      this.store.send(c, { text: caption.control.value.trim(), media: [picture], preview });
      setTimeout(() => URL.revokeObjectURL(preview), 60_000);
      return () => { this.sent(); $("text").focus(); };
    }, "Send");
  }
}
