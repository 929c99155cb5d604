// The blob: URLs of decrypted files. Each holds its file in the browser until it is revoked, so
// those that were not wanted for the longest time give way to new ones.

export class Addresses {
  #countMax;
  #bytesMax;
  #held = new Map(); // name → {entry, url?, bytes, made}, the last wanted last

  constructor(countMax, bytesMax) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  // The address of the Blob that `load` answers. Callers with the same name share one load, and a
  // failure is not remembered. `entry` is the message that has the file.
  of(name, entry, load) {
    const held = this.#held.get(name) ?? { entry, bytes: 0 };
    this.#held.delete(name);
    this.#held.set(name, held);
    held.made ??= load().then(
      (blob) => {
        Object.assign(held, { url: URL.createObjectURL(blob), bytes: blob.size });
        if (this.#held.get(name) === held) this.#trim(held);
        else URL.revokeObjectURL(held.url); // The message was erased meanwhile.
        return held.url;
      },
      (error) => {
        if (this.#held.get(name) === held) this.#held.delete(name);
        throw error;
      },
    );
    return held.made;
  }

  // Revokes the files of the entries that `isGone` tells.
  forget(isGone) {
    for (const [name, { entry }] of this.#held) if (isGone(entry)) this.#revoke(name);
  }

  // A picture that has loaded stays on the screen without its address.
  #trim(newest) {
    let bytes = [...this.#held.values()].reduce((sum, held) => sum + held.bytes, 0);
    for (const [name, held] of this.#held) {
      if (this.#held.size <= this.#countMax && bytes <= this.#bytesMax) return;
      if (held === newest || !held.url) continue;
      bytes -= held.bytes;
      this.#revoke(name);
    }
  }

  #revoke(name) {
    URL.revokeObjectURL(this.#held.get(name).url);
    this.#held.delete(name);
  }
}
