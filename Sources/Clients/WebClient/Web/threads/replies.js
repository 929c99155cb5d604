// The replies of the open thread that are loaded: one stretch without a hole, which moves with the
// reader and stays short however long the thread is. The history holds it as `aside`, so edits,
// reactions and erasures reach it.
import { COUNTED, indexOf } from "../data/entry.js";
import { messageOf } from "../data/failure.js";

const PAGE = 40;
const KEPT = 160;

export class Replies {
  root;
  entries;
  moreBefore = false;
  moreAfter = false;
  isLoaded = false; // Until then `entries` are those that the device has, perhaps with holes.
  problem = "";
  #store;
  #c;
  #history;
  #due = {}; // The stretch is to be loaded anew, unless this is null.

  constructor(store, c, root) {
    this.#store = store;
    this.#c = c;
    this.#history = c.history;
    this.root = root;
    this.entries = c.history.repliesIn(root);
    c.history.aside = this;
  }

  close() {
    if (this.#history.aside === this) this.#history.aside = null;
  }

  // It may have missed changes, or the reader wants another place.
  outdate() {
    this.#due = {};
  }

  take(entry) {
    const { entries } = this;
    const at = indexOf(entries, entry.seq);
    const isOutside = (this.moreBefore && at === 0) || (this.moreAfter && at === entries.length);
    if (entry.thread === this.root && entries[at]?.seq !== entry.seq && !isOutside)
      entries.splice(at, 0, entry);
  }

  // The loaded replies that count as unread. Those from before the user has followed do not.
  get unread() {
    const c = this.#c;
    const { unread } = c.threads.countsIn(this.root);
    const all = this.entries.filter((entry) => c.threads.mayCount(entry));
    const excess = this.moreAfter || unread >= COUNTED ? 0 : Math.max(0, all.length - unread);
    const counted = new Set(all.slice(excess));
    return this.entries.filter((e) => counted.has(e) || c.isUnread(e) || c.isCall(e));
  }

  // Whether unread replies may lie before those of a stretch, or between those of the device.
  lacksUnread({ entries, moreBefore, isLoaded = true } = this) {
    const { threads } = this.#c;
    const { unread } = threads.countsIn(this.root);
    const mayLack = !isLoaded || (moreBefore && entries[0]?.seq > threads.readIn(this.root));
    const loaded = entries.filter((entry) => threads.mayCount(entry)).length;
    return mayLack && (unread >= COUNTED || unread > loaded);
  }

  // Before each painting. The reader is at the reply `seq`, or with 0 at the end. With `seeksUnread`
  // the stretch is to begin where they have stopped reading.
  update(seq, seeksUnread) {
    this.#trim(seq);
    const due = this.#due;
    if (!due) return;
    this.#run(async () => {
      let page = await this.#fetch(seq ? { around: seq } : {});
      const { threads } = this.#c;
      const isFar = () => seeksUnread && threads.isForMe(this.root) && this.lacksUnread(page);
      if (isFar() && threads.countsIn(this.root).unread < COUNTED)
        page = await this.#fetch({ limit: KEPT });
      if (isFar()) page = await this.#fetch({ around: threads.readIn(this.root) + 1 });
      if (due !== this.#due) return;
      this.#due = null;
      this.#put(page.entries, page, page);
    });
  }

  #trim(seq) {
    const { entries } = this;
    if (entries.length <= KEPT) return;
    const at = seq ? indexOf(entries, seq) : entries.length;
    const start = Math.max(0, Math.min(at - KEPT / 2, entries.length - KEPT));
    this.entries = entries.slice(start, start + KEPT);
    this.moreBefore ||= start > 0;
    this.moreAfter ||= start + KEPT < entries.length;
  }

  extend(isOlder) {
    const edge = () => this.entries.at(isOlder ? 0 : -1)?.seq;
    const seq = edge();
    if (this.#due || !seq) return;
    this.#run(async () => {
      const page = await this.#fetch(isOlder ? { before: seq } : { after: seq });
      if (edge() !== seq || this.#due) return;
      const { entries, moreBefore, moreAfter } = this;
      if (isOlder) this.#put([...page.entries, ...entries], { ...page, moreAfter }, page);
      else this.#put([...entries, ...page.entries], { ...page, moreBefore }, page);
    });
  }

  // Painting asks again after a failure.
  #run(load) {
    if (!this.#store.link.isReady) return;
    this.#history.once(`replies ${this.root}`, load).then(
      () => (this.problem = ""),
      (error) => {
        const isNew = !this.problem;
        this.problem = messageOf(error);
        if (isNew) this.#store.changed();
      },
    );
  }

  #fetch(anchor) {
    return this.#c.threads.fetch(`threads/${this.root}`, { limit: PAGE, ...anchor });
  }

  #put(entries, { moreBefore = false, moreAfter = false }, page) {
    const history = this.#history;
    const unexpired = ({ seq }) => seq > this.#c.expiredSeq;
    Object.assign(this, { entries, moreBefore, moreAfter, isLoaded: true });
    if (!history.find(this.root)) history.hold(this.root, page.root ?? null);
    history.adopt(page.entries.filter(unexpired));
    for (const entry of history.after(page.asOf)) this.take(entry);
    history.replay(page.asOf);
  }
}
