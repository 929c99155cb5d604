// The shelf's copy of one history, as the service worker adds to it.
//
// The page's `entries` stay in the page's form. New ones follow in `fetched`, as the server has
// sent them, and the page applies and decrypts them (data/history.js). Only what was erased or has
// expired cannot wait for that.

const ENTRIES_MAX = 1000;

export class Copy {
  #record;

  constructor(record) {
    this.#record = { entries: [], fetched: [], ...record };
  }

  get last() {
    const { entries, fetched } = this.#record;
    return fetched.at(-1) ?? entries.at(-1);
  }
  get have() {
    return Number(this.last?.seq ?? 0);
  }
  get record() {
    return this.#record;
  }

  // The page follows a history whose `have` is below the head, and so takes over what was fetched.
  get extent() {
    const { id, entries } = this.#record;
    return { id, have: entries.at(-1)?.seq ?? 1, fetchedSeq: this.have };
  }

  // Answers the seqs of the messages that these entries erase.
  append(entries) {
    const record = this.#record;
    const erased = new Map(
      entries.filter(({ erase }) => erase).map(({ erase, seq }) => [Number(erase.target), seq]),
    );
    record.fetched.push(...entries);
    for (const entry of [...record.entries, ...record.fetched]) {
      const revision = Number(erased.get(Number(entry.seq)));
      if (entry.message && revision) entry.message = { erased: true, revision };
      if (erased.has(Number(entry.edit?.target))) entry.edit = {};
    }
    for (const entry of entries) if (entry.expiry) this.#expire(entry);
    const excess = record.entries.length + record.fetched.length - ENTRIES_MAX;
    if (excess > 0) {
      this.#dropFirst(excess);
      record.moreBefore = true;
    }
    return [...erased.keys()];
  }

  // These are the rules of `dropExpired` in data/history.js.
  #expire({ seq, expiry: { upTo, filesOnly } }) {
    const all = [...this.#record.entries, ...this.#record.fetched];
    const revision = Number(seq);
    const isHit = (one) => Number(one) <= Number(upTo);
    for (const entry of all) {
      const { message, edit } = entry;
      if (edit && isHit(edit.target) && Number(entry.seq) < revision)
        entry.edit = { target: edit.target, text: filesOnly ? edit.text : "" };
      const hasFiles = (message?.outerMedia || message?.media)?.length > 0;
      if (!filesOnly || !hasFiles || !isHit(entry.seq) || Number(message.revision) > revision)
        continue;
      entry.message =
        message.text || message.encrypted
          ? { ...message, media: [], outerMedia: [], contentMedia: [] }
          : { erased: true, revision };
    }
    const count = filesOnly ? 0 : all.findLastIndex((one) => one.message && isHit(one.seq)) + 1;
    if (!count) return;
    this.#dropFirst(count);
    this.#record.moreBefore = false;
  }

  #dropFirst(count) {
    const { entries, fetched } = this.#record;
    fetched.splice(0, count - entries.splice(0, count).length);
  }
}
