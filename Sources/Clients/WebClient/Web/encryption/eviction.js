// A browser may empty IndexedDB when its disk is full. An open page then stores again what it has
// in memory. A page that opens afterwards can only tell the user, since it takes all keys as new.
import { ignoreExpected } from "../data/failure.js";

export class Eviction {
  store;
  parts;
  key; // localStorage has it from a loss until the user has dismissed the notice.
  hasAsked = false;

  constructor(store, parts) {
    Object.assign(this, { store, parts, key: `magpie.evicted.${store.me.id}` });
    const hadVault = `magpie.encryption.${store.me.id}` in localStorage;
    parts.vault.addEventListener("created", () => {
      if (store.encryption) this.storeAgain();
      else if (hadVault) localStorage.setItem(this.key, "");
    });
    // The shelf goes with the vault, and is written far more often.
    store.shelf.addEventListener("created", () => store.encryption && this.storeAgain());
  }

  storeAgain() {
    const { device, memory, keyring, watcher, vault } = this.parts;
    if (vault.isClosed) return;
    if (device.state !== "none") watcher.remember();
    const keyEpochs = [...keyring.kept.values()].map((one) => one.shelveAgain());
    Promise.all([device.load(), memory.load(), ...keyEpochs]).catch(ignoreExpected);
  }

  // Browsers spare an origin to which they have granted this. Some ask the user first.
  prevent() {
    if (this.hasAsked || !this.store.stays) return;
    this.hasAsked = true;
    navigator.storage?.persist?.().catch(ignoreExpected);
  }

  get isToBeTold() {
    return this.key in localStorage;
  }

  dismiss() {
    localStorage.removeItem(this.key);
    this.store.changed();
  }
}
