// The unsent text of a conversation, which follows the user from device to device.

const PAUSE_MS = 1500; // without a key, before it is saved
const WRITING_MS = 15_000; // for this long after a key, no other device replaces the text

export class Draft {
  constructor(send) {
    Object.assign(this, { send, text: "", stored: "", isUnsaved: false, isSaving: false, isInDoubt: false, typedAt: -Infinity });
  }

  type(text) {
    Object.assign(this, { text, isUnsaved: true, typedAt: text ? performance.now() : -Infinity });
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.save(), PAUSE_MS);
  }

  clear() {
    this.type("");
    this.save();
  }

  // What the server has now.
  take(stored) {
    const isWriting = this.isUnsaved || this.isSaving || performance.now() - this.typedAt < WRITING_MS;
    if (stored !== this.stored && !isWriting) this.text = stored;
    this.stored = stored;
  }

  // One request at a time, so that an older text never overtakes a newer one.
  async save() {
    if (this.isSaving) return;
    this.isSaving = true;
    try {
      while (this.isUnsaved) {
        this.isUnsaved = false;
        if (this.text !== this.stored || this.isInDoubt) await this.send(this.text);
        this.isInDoubt = false;
      }
    } catch {
      this.isUnsaved = true; // the next key or connection tries again
      this.isInDoubt = true; // perhaps only the answer was lost
    } finally { this.isSaving = false; }
  }
}
