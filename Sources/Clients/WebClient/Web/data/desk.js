// What the user is writing in one thread: its draft, its files and an edit. The server keeps one
// draft for each conversation, so that of a thread stays on the device.

class ThreadDraft {
  text = "";
  replyTo = 0;
  replaced = []; // No other device has a text for it.
  isUnsaved = true;
  epoch; // The root has its seq in this epoch.
  #store;
  #id;
  #editedAt = 0;

  constructor(store, id) {
    this.#store = store;
    this.#id = id;
  }

  type(text) {
    this.text = text;
    this.#shelve();
  }

  answer(seq) {
    this.replyTo = seq;
    this.#shelve();
  }

  // It was sent. It leaves the shelf only after the outbox is there.
  clear() {
    Object.assign(this, { text: "", replyTo: 0 });
    this.#store.outbox.queue(() => this.#shelve());
  }

  #shelve() {
    const { shelf, epoch } = this.#store;
    const { text, replyTo } = this;
    this.epoch = epoch;
    this.#editedAt = Math.max(Date.now(), this.#editedAt + 1);
    // It has no `isUnsaved`, since a thread's draft never goes to the server.
    const record = { id: this.#id, text, replyTo, epoch, editedAt: this.#editedAt };
    if (text || replyTo) shelf.put("drafts", record);
    else shelf.delete("drafts", record.id);
    shelf.tellTabs("draft", record);
  }

  // From the shelf, or from another tab.
  restore({ text, replyTo, epoch, editedAt }) {
    if (editedAt < this.#editedAt) return;
    Object.assign(this, { text, replyTo, epoch });
    this.#editedAt = editedAt;
  }
}

export class Desk {
  draft;
  tray = [];
  edit = null;

  constructor(store, c, root) {
    this.draft = new ThreadDraft(store, `${c.id}/${root}`);
  }

  // After a restore the root's seq may name another message. So the conversation's composer gets
  // the files, and offers the texts.
  handOver(c) {
    for (const text of [this.draft.text, this.edit?.text]) if (text) c.draft.keep(text);
    c.tray.push(...this.tray.splice(0));
    this.edit = null;
    this.draft.clear();
  }
}
