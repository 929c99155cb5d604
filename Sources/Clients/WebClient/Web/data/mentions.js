// The unread messages of one conversation that name or answer the user, apart from hidden
// replies, which threads.js counts. One that the user has seen is done, though it stays unread.
//
// The server tells how many there are, up to a bound, and entries keep that number exact. An edit,
// an erasure or a read mark can do so only if the seqs are known. They are asked for when the first
// such change falls among those that the server has only counted, and are known from then on.
import { COUNTED, entryOf, number } from "./entry.js";
import { ignoreExpected } from "./failure.js";

const PAGE = 200;
const DONE = 200;

// Whether a message or an edit names a user. Of an encrypted one, the server counts the outer list.
export const names = (content, user) =>
  Boolean((content?.outerMentions ?? content?.mentions)?.includes(user));

export class Mentions {
  store;
  c;
  known = new Map(); // seq → whether it is a reply to the user, which no edit changes
  // So many more lie above the seq `from` and up to the seq `upTo`, where none is known.
  hidden = 0;
  isBounded = false; // The server has stopped counting, so `hidden` may be too low.
  from = 0;
  upTo = 0;
  waiting = []; // These edits and erasures are about that stretch.
  revised = 0; // A count from before this seq is out of date.
  done = new Set(); // The user has lately seen those with these seqs on this device.

  constructor(store, c) {
    this.store = store;
    this.c = c;
  }

  get count() {
    return Math.max(this.known.size + this.hidden, this.isBounded && this.hidden ? COUNTED : 0);
  }

  // The server's count at a head and a read mark.
  take(count, head, read) {
    const { c } = this;
    const hasMissed = head > c.counted;
    const isOld = head < this.revised || read < c.read;
    const isDoubtful = isOld && count + this.count > 0;
    if (!isOld) this.from = Math.max(this.from, read);
    this.prune();
    if (isOld && !hasMissed) {
      // The worker counts by the server's mark, which may lack what was read offline.
      if (this.hidden > 0 && read < c.read) this.learn();
      return;
    }
    const later = [...this.known].filter(([seq]) => seq > head);
    this.isBounded = count >= COUNTED;
    const least = this.isBounded ? Math.sign(this.hidden) : -Infinity;
    const hidden = Math.max(count + later.length - this.known.size, least);
    this.revised = Math.max(this.revised, head);
    if (!hasMissed && Math.sign(hidden) === Math.sign(this.hidden)) {
      this.hidden = hidden;
      return;
    }
    Object.assign(this, {
      known: new Map(later),
      hidden: count,
      from: count || isDoubtful ? c.read : head,
      upTo: head,
      waiting: this.waiting.filter(({ seq }) => seq > head),
    });
    if (isDoubtful) this.learn();
  }

  // An entry beyond the head.
  advance(entry) {
    if (entry.expiry) this.revised = entry.seq;
    else if (!entry.message) this.revise(entry);
    else if (this.c.isUnread(entry) && this.store.callsMe(entry)) this.add(entry);
  }

  // An old reply does not say whom it answers.
  add({ seq, thread, message: { replyTo, replyToUser, encrypted } }) {
    const { id } = this.store.me;
    const answered = replyToUser ?? (replyTo !== thread && id);
    this.known.set(seq, !encrypted && replyTo > 0 && answered === id);
  }

  // Answers whether that is news.
  finish(seq) {
    const { done } = this;
    if (done.has(seq)) return false;
    if (done.size >= DONE) done.delete(done.keys().next().value);
    done.add(seq);
    return true;
  }

  // The message no longer counts.
  forget(seq) {
    if (!this.known.delete(seq) && this.mayHide(seq)) this.learn();
  }

  mayCount(seq) {
    return this.known.has(seq) || this.mayHide(seq);
  }
  mayHide(seq) {
    return this.hidden > 0 && seq > this.from && seq <= this.upTo;
  }

  revise(entry) {
    const { store, c, known } = this;
    const seq = number((entry.erase || entry.edit)?.target);
    const isMuted = entry.from === store.me.id || store.relations.blocked.has(entry.from);
    if (seq <= c.read || (entry.edit && isMuted)) return;
    if (this.done.has(seq) || c.history.find(seq)?.isHidden) return;
    this.revised = Math.max(this.revised, entry.seq);
    if (seq > this.from && seq <= this.upTo) {
      this.waiting.push(entry);
      this.learn();
    } else if (!names(entry.edit, store.me.id)) {
      if (entry.erase || !known.get(seq)) known.delete(seq);
    } else if (!known.has(seq)) {
      known.set(seq, false);
      if (c.threads.exist) store.learnSoon(c); // It may be a reply that was read in its thread.
      c.history
        .fetch(seq)
        .then((edited) => edited && c.awaits(edited) && store.emit("news", edited))
        .catch(ignoreExpected);
    }
  }

  // Takes away what has been read or has expired.
  prune() {
    const { c, known, from } = this;
    const floor = Math.max(c.read, c.expiredSeq);
    for (const seq of known.keys()) if (seq <= floor) known.delete(seq);
    this.from = Math.max(from, floor);
    if (floor >= this.upTo) this.hidden = 0;
    else if (floor > from || this.count > known.size + this.hidden) this.learn();
  }

  // The read mark has moved back over so many.
  rewind(count) {
    const { read, head } = this.c;
    const hidden = this.count + count;
    if (hidden) Object.assign(this, { known: new Map(), hidden, from: read, upTo: head });
  }

  // Whether one may lie above a seq.
  hasAfter(seq) {
    return (this.hidden > 0 && this.upTo > seq) || [...this.known.keys()].some((one) => one > seq);
  }

  // Whether one may lie below a seq. Those that are only counted are asked for.
  hasBefore(seq) {
    if ([...this.known.keys()].some((one) => one < seq)) return true;
    const isOpen = this.hidden > 0 && this.from < seq - 1;
    if (isOpen && this.store.link.isReady) this.learn();
    return isOpen;
  }

  // The seq of the first one above a seq, or else of the very first.
  async next(seq) {
    const sorted = () => [...this.known.keys()].sort((a, b) => a - b);
    const first = () => sorted().find((one) => one > seq);
    while (this.from < this.upTo && !(first() <= this.from)) await this.load();
    return first() ?? sorted()[0];
  }

  // ---- asking the server ----

  // Read ones too, unless `anchor` has `unread`. It has `limit`, and `after` or `before`.
  async page({ after, ...anchor }) {
    const { id } = this.c;
    const fields = { ...anchor, after: after?.toString() };
    const page = await this.store.api.get(`v1/conversations/${id}/mentions`, fields);
    const entries = (page.entries || []).map((raw) => entryOf({ ...raw, conversation: id }));
    return { ...page, entries };
  }

  learn() {
    this.store.retries.run(this, () => this.load());
  }

  // Makes the next ones known. Offline, the history may have them all.
  async load() {
    const { store, c } = this;
    await c.history.once("mentions", async () => {
      let known;
      let page;
      // A new count may be later than the page.
      while (known !== this.known) {
        known = this.known;
        page =
          !store.link.isReady && c.history.holdsAllAfter(c.read)
            ? { entries: c.history.unread().filter((entry) => store.callsMe(entry)) }
            : await this.page({ after: this.from, limit: PAGE, unread: true });
      }
      this.fill(page);
    });
    for (const entry of this.waiting.splice(0)) this.revise(entry);
    store.changed();
  }

  fill({ entries, moreAfter }) {
    const { store, known, from, upTo } = this;
    const found = entries.filter(
      ({ seq, isHidden, from: author }) =>
        seq > from &&
        seq <= upTo &&
        !isHidden &&
        !this.done.has(seq) &&
        !store.relations.blocked.has(author),
    );
    for (const entry of found) this.add(entry);
    // More than were counted: an edit has added the user's name, and `revise` is to tell of it.
    for (const { edit } of found.length > this.hidden ? this.waiting : [])
      if (names(edit, store.me.id) && !known.get(number(edit.target)))
        known.delete(number(edit.target));
    this.from = Math.max(from, moreAfter ? entries.at(-1).seq : upTo);
    this.hidden = this.from < upTo ? Math.max(1, this.hidden - found.length) : 0;
    if (this.hidden) store.learnSoon(this.c);
  }
}
