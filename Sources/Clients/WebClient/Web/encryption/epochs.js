// The key epochs of one conversation, as far as they were wanted.
//
// Writing needs those from the trusted one on, and reading those that its messages name, so the
// whole list is loaded only for old messages. The newest ones lie in the vault with their keys:
// with them the page reads at once and offline, and the service worker reads pushes.
import { ignoreExpected } from "../data/failure.js";
import { fromBase64 } from "./primitives.js";
import { openRecord, unwrapKey } from "./record.js";

const SHELVED = 8;
const KEPT = 5000;

export class KeyEpochs {
  api;
  device;
  vault; // It is null if keys must not outlast the tab.
  conversation;
  list = []; // These valid key epochs ascend. Each also has the `wrapped` keys for the user.
  after = Infinity; // The list misses nothing above this number.
  invalidAfter = -1; // The server has given an invalid record when asked from this number on.
  shelved; // This promise has the key epochs of the vault.
  loading = Promise.resolve();

  constructor(api, device, vault, conversation) {
    Object.assign(this, { api, device, vault, conversation });
    this.shelved = Promise.resolve(vault?.get("keyEpochs", conversation)).then(
      (record) => record?.keyEpochs || [],
    );
  }

  get newest() {
    return this.list.at(-1);
  }
  get hasInvalid() {
    return this.invalidAfter >= 0;
  }

  // The number of members in all, as a measure of memory.
  get size() {
    return this.list.length * Object.keys(this.newest?.members || {}).length + SHELVED;
  }

  // Answers the key epoch with that hash, with its key if the device has it. It loads nothing.
  async find(hash) {
    const shelved = (await this.shelved).find((one) => one.hash === hash);
    const listed = this.list.findLast((one) => one.hash === hash);
    return shelved ?? (listed && this.withKey(listed));
  }

  // Each wrapped key is tried once with each identity, however many messages ask.
  async withKey(keyEpoch) {
    const { keys } = this.device;
    const tried = keys.map(({ identity }) => identity).join();
    if (!keyEpoch.key && keyEpoch.unwrapping?.tried !== tried)
      keyEpoch.unwrapping = { tried, done: this.unwrap(keyEpoch, keys) };
    await keyEpoch.unwrapping?.done;
    return keyEpoch;
  }

  async unwrap(keyEpoch, allKeys) {
    for (const keys of allKeys) {
      for (const wrapped of keyEpoch.wrapped) {
        try {
          keyEpoch.key ??= await unwrapKey(fromBase64(wrapped), keyEpoch, keys);
        } catch (error) {
          ignoreExpected(error);
        }
      }
    }
  }

  // Brings the list up to the server's newest key epoch, and down to the one above `after`.
  load(after = 0) {
    const result = this.loading.then(() => this.loadNow(after));
    this.loading = Promise.allSettled([result]); // The caller handles a failure.
    return result;
  }

  // The newest known key epoch is asked for again. If it does not come, the server has gone back.
  async loadNow(wanted) {
    const { newest } = this;
    const isComplete = newest && wanted >= this.after;
    let after = Math.min(isComplete ? newest.number - 1 : wanted, ...this.doubted);
    let loaded = await this.fetch(after);
    const hasNewest = loaded.list.some(({ hash }) => hash === newest?.hash);
    if (after > 0 && !(isComplete ? hasNewest : loaded.list.length)) {
      after = 0;
      loaded = await this.fetch(after);
    }
    const known = new Map(this.list.map((one) => [one.hash, one.key]));
    for (const one of loaded.list) one.key = known.get(one.hash);
    this.list = [...this.list.filter(({ number }) => number <= after), ...loaded.list].slice(-KEPT);
    this.after = Math.min(this.after, after);
    this.invalidAfter = loaded.hasInvalid ? after : -1;
    await this.shelve();
  }

  get doubted() {
    return this.hasInvalid ? [this.invalidAfter] : [];
  }

  // Makes the next load begin anew: keys may have been shared for key epochs that are known.
  outdate() {
    this.loading = this.loading.then(() => {
      this.after = Infinity;
    });
  }

  async fetch(start) {
    const path = `v1/conversations/${this.conversation}/key-epochs`;
    let list = [];
    let hasInvalid = false;
    for (let after = start, more = true; more; ) {
      const page = await this.api.get(path, { after });
      const before = after;
      const opened = await Promise.all((page.keyEpochs || []).map((one) => this.open(one)));
      for (const keyEpoch of opened) {
        if (keyEpoch?.number > after) {
          list.push(keyEpoch);
          after = keyEpoch.number;
        } else hasInvalid = true;
      }
      list = list.slice(-KEPT);
      more = page.more && after > before;
    }
    return { list, hasInvalid };
  }

  async open({ record, keys = [] }) {
    try {
      return { ...(await openRecord(fromBase64(record), this.conversation)), wrapped: keys };
    } catch (error) {
      ignoreExpected(error);
    }
  }

  // The server has taken this key epoch from this device.
  async add(keyEpoch) {
    const result = this.loading.then(() => {
      if (this.newest?.number >= keyEpoch.number) return;
      this.list = [...this.list, { ...keyEpoch, wrapped: [] }].slice(-KEPT);
      this.after = Math.min(this.after, keyEpoch.number - 1);
    });
    this.loading = result;
    await result;
    await this.shelve();
  }

  async shelveAgain() {
    const keyEpochs = await this.shelved;
    if (keyEpochs.length) await this.vault.put("keyEpochs", { id: this.conversation, keyEpochs });
  }

  async shelve() {
    if (!this.vault) return;
    const newest = await Promise.all(this.list.slice(-SHELVED).map((one) => this.withKey(one)));
    const before = await this.shelved;
    const added = newest
      .filter(({ hash, key }) => key && !before.some((one) => one.hash === hash))
      .map(({ hash, number, members, key }) => ({ hash, number, members, key }));
    if (!added.length) return;
    const keyEpochs = [...before.filter(({ number }) => !(number > this.newest.number)), ...added]
      .sort((a, b) => a.number - b.number)
      .slice(-SHELVED);
    this.shelved = Promise.resolve(keyEpochs);
    await this.vault.put("keyEpochs", { id: this.conversation, keyEpochs });
  }
}
