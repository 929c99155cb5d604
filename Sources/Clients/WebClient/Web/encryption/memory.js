// What a device remembers of others: for each person a pin and the identities that it has seen, and
// its trust in each conversation that it has seen encrypted. It outlives sign-outs and restores, so
// a server cannot make the device forget.
//
// A conversation's record has the fields that trust.js describes, the `notices` of step 3,
// `isPlain` if the user has chosen to write there without encryption, and `isSurveyed` once the
// identities in all its key epochs have been seen.

const NO_TRUST = { people: [], agreed: [], notices: [] };

// The lists of sightings.js lie among the pins, since 0.4.0 could not open a vault with another
// store. They have records of their own, since it would drop a further field of a pin.
const seenId = (user) => `seen ${user}`;

export class Memory {
  vault;
  changed;
  records = { pins: new Map(), trust: new Map() }; // Each has the records of the vault by id.
  unstored = { pins: new Set(), trust: new Set() }; // The vault lacks the last change of these ids.

  constructor(vault, changed) {
    this.vault = vault;
    this.changed = changed;
    vault.addEventListener("memory", () => this.load());
  }

  // It is {identity, isVerified}, or undefined.
  pinOf(user) {
    return this.records.pins.get(user);
  }
  get pins() {
    const pins = [...this.records.pins.values()].filter(({ identity }) => identity);
    return Object.fromEntries(pins.map(({ id, identity }) => [id, identity]));
  }
  seenOf(user) {
    return this.records.pins.get(seenId(user))?.hashes ?? [];
  }
  has(conversation) {
    return this.records.trust.has(conversation);
  }
  trustIn(conversation) {
    return this.records.trust.get(conversation) || NO_TRUST;
  }

  load() {
    return this.change(() => {});
  }

  // Reads what other tabs have written, and lets `work` call `pin`, `see` and `trust`. Answers what
  // `work` answers. If the browser refuses to store, the memory lasts as long as the tab.
  change(work) {
    return this.vault.alone("memory", async () => {
      const { records, unstored } = this;
      for (const name of Object.keys(records)) await this.read(name);
      const add = (name, record) => {
        if (JSON.stringify(record) !== JSON.stringify(records[name].get(record.id)))
          unstored[name].add(record.id);
        records[name].set(record.id, record);
      };
      const result = await work({
        // A pin that changes is no longer verified.
        pin: (id, identity, isVerified = false) => {
          if (isVerified || this.pinOf(id)?.identity !== identity)
            add("pins", { id, identity, isVerified });
        },
        see: (user, hashes) => hashes.length && add("pins", { id: seenId(user), hashes }),
        trust: (id, change) => add("trust", { ...this.trustIn(id), ...change, id }),
      });
      await this.store();
      this.changed();
      return result;
    });
  }

  // Nothing deletes these records, so the browser has evicted any that the vault lacks.
  async read(name) {
    const [records, unstored] = [this.records[name], this.unstored[name]];
    const stored = await this.vault.all(name);
    if (!stored) return;
    const ids = new Set(stored.map(({ id }) => id));
    for (const id of records.keys()) if (!ids.has(id)) unstored.add(id);
    for (const record of stored) if (!unstored.has(record.id)) records.set(record.id, record);
  }

  async store() {
    let hasStored = false;
    for (const [name, ids] of Object.entries(this.unstored)) {
      const changed = [...ids].map((id) => this.records[name].get(id));
      if (!changed.length || !(await this.vault.put(name, ...changed))) continue;
      ids.clear();
      hasStored = true;
    }
    if (hasStored) this.vault.tellTabs("memory");
  }
}
