// The key epochs of the conversations that were used last.
import { KeyEpochs } from "./epochs.js";

const SIZE_MAX = 100_000; // about 25 MB

export class Keyring {
  api;
  device;
  vault;
  kept = new Map(); // conversation → KeyEpochs, the one used last at the end

  constructor(api, device, vault) {
    Object.assign(this, { api, device, vault });
  }

  of(conversation) {
    const { api, device, vault, kept } = this;
    const keyEpochs = kept.get(conversation) ?? new KeyEpochs(api, device, vault, conversation);
    kept.delete(conversation);
    this.makeRoom();
    kept.set(conversation, keyEpochs);
    return keyEpochs;
  }

  makeRoom() {
    let size = [...this.kept.values()].reduce((sum, one) => sum + one.size, 0);
    for (const [conversation, one] of this.kept) {
      if (size <= SIZE_MAX) break;
      size -= one.size;
      this.kept.delete(conversation);
    }
  }

  // Without a conversation, it outdates all.
  outdate(conversation) {
    for (const [id, one] of this.kept) if (!conversation || id === conversation) one.outdate();
  }
}
