// The unsent text of a conversation. Each key puts it on the shelf; after a pause it follows the user to other devices.

const PAUSE_MS = 1500; // without a key, before it is saved
const WRITING_MS = 15_000; // for this long after a key, no other device replaces the text

export const bytesOf = (text) => new TextEncoder().encode(text).length;

export class Draft {
  constructor(store, conversation) {
    Object.assign(this, {
      store, conversation, text: "", replyTo: 0, stored: "", isUnsaved: false, isSaving: false, isInDoubt: false, typedAt: -Infinity,
    });
  }

  type(text) {
    Object.assign(this, { text, isUnsaved: true, typedAt: text ? performance.now() : -Infinity });
    this.shelve();
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.save(), PAUSE_MS);
  }

  answer(seq) {
    this.replyTo = seq;
    this.shelve();
  }

  // It was sent. It leaves the shelf only after the outbox is there.
  clear() {
    Object.assign(this, { text: "", replyTo: 0, isUnsaved: true, typedAt: -Infinity });
    this.store.outbox.queue(() => { this.shelve(); this.save(); });
  }

  shelve() {
    const { text, replyTo, isUnsaved } = this, record = { id: this.conversation.id, text, replyTo, isUnsaved };
    this.store.shelf.put("drafts", record);
    this.store.shelf.tellTabs("draft", record);
  }

  // From the shelf, or from another tab.
  restore({ text, replyTo, isUnsaved }) {
    Object.assign(this, { text, replyTo, isUnsaved, isInDoubt: isUnsaved });
    if (!isUnsaved) this.stored = text;
  }

  // What the server has now.
  take(stored) {
    const isWriting = this.isUnsaved || this.isSaving || performance.now() - this.typedAt < WRITING_MS;
    // What the server had in full was sent from another device.
    const wasSent = !stored && this.text === this.stored && !this.isUnsaved && !this.isSaving;
    if (stored !== this.stored && (!isWriting || wasSent)) this.text = stored;
    this.stored = stored;
  }

  // One request at a time, so that an older text never overtakes a newer one. What is too long stays on this device.
  async save() {
    const { store, conversation } = this;
    if (this.isSaving || !this.isUnsaved || !store.link.isReady || conversation.left) return;
    this.isSaving = true;
    try {
      while (this.isUnsaved && bytesOf(this.text) <= store.link.limits.textBytes) {
        this.isUnsaved = false;
        if (this.text !== this.stored || this.isInDoubt) await store.setMine(conversation, { draft: this.text });
        this.isInDoubt = false;
      }
      this.shelve();
    } catch {
      this.isUnsaved = true; // the next key or connection tries again
      this.isInDoubt = true; // perhaps only the answer was lost
    } finally { this.isSaving = false; }
  }
}
