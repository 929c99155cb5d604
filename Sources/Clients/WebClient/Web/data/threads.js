// The threads of one conversation: a summary of each, and how many of their replies wait for the
// user.
//
// The server counts, and live entries keep its numbers up to date. Whatever else may change them
// begins a new round. A summary of an earlier round is asked for again once it is wanted.
import { COUNTED, entryOf, number } from "./entry.js";
import { ignoreExpected } from "./failure.js";
import { names } from "./mentions.js";
import { offline } from "./socket.js";

const WRITERS = 3;
const PAGE = 60;

// A count at the server's bound may be far higher. It stays until the server has counted again.
const less = (count, gone) =>
  count < COUNTED || gone === Infinity ? Math.max(0, count - gone) : count;

// `seen` is how far this device has read, which the server may not know yet.
const summaryOf = (view, round, seen = 0) => ({
  root: number(view.root),
  replies: number(view.replies),
  isBounded: Boolean(view.isBounded), // There may be more replies.
  lastSeq: number(view.lastSeq),
  lastAtMs: number(view.lastAtMs),
  writers: view.writers || [],
  following: Boolean(view.following),
  read: Math.max(number(view.read), seen),
  unread: number(view.unread),
  unreadMentions: number(view.unreadMentions),
  round,
  seen,
});

export class Threads {
  exist = false; // The client has learned of a reply in a thread.
  unread = 0; // So many replies are unread in the threads that the user follows.
  calls = 0; // So many unread hidden replies name or answer the user, in any thread.
  read = 0; // All threads are read up to this seq.
  newestSeq = 0; // The newest reply that has arrived beyond the head has this seq.
  version = 0; // It changes with any summary.
  #store;
  #c;
  #summaries = new Map(); // root → summary
  #round = 0;
  #revision = 0;
  #passed = []; // The seqs of followed replies that were lately read in the conversation.

  constructor(store, c) {
    this.#store = store;
    this.#c = c;
  }

  // Whoever is named follows, except by @everybody, so the two counts mostly overlap.
  get count() {
    return Math.max(this.unread, this.calls);
  }

  // How many replies wait in other threads than one.
  countBesides(root) {
    const countIn = (one) => {
      const { unread, calls } = this.countsIn(one);
      return Math.max(this.follows(one) ? unread : 0, calls);
    };
    if (countIn(root) < COUNTED) return less(this.count, countIn(root));
    return this.forMe.reduce((sum, one) => sum + (one.root === root ? 0 : countIn(one.root)), 0);
  }

  at(root) {
    return this.#summaries.get(root);
  }
  readIn(root) {
    return Math.max(this.read, this.at(root)?.read ?? 0);
  }
  follows(root) {
    return this.at(root)?.following ?? !this.#c.isGroup;
  }

  // Answers {unread, calls} of one thread.
  countsIn(root) {
    const { lastSeq = 0, unread, unreadMentions: calls } = this.at(root) ?? {};
    return lastSeq > this.readIn(root) && !this.#c.left
      ? { unread, calls }
      : { unread: 0, calls: 0 };
  }

  isForMe(root) {
    const { unread, calls } = this.countsIn(root);
    return calls > 0 || (unread > 0 && this.follows(root));
  }

  // The summaries of those that count.
  get forMe() {
    return [...this.#summaries.values()].filter(({ root }) => this.isForMe(root));
  }

  // Whether it is a hidden reply that the user has not read.
  isUnread({ isHidden, thread, seq, from, message }) {
    return (
      Boolean(isHidden && message) &&
      !message.erased &&
      seq > this.readIn(thread) &&
      from !== this.#store.me.id
    );
  }

  // Whether it may count in its thread. One that the conversation shows too does so for a follower.
  mayCount(entry) {
    const { thread } = entry;
    return this.isUnread(entry) || (thread > 0 && this.follows(thread) && this.#c.isUnread(entry));
  }

  // Whether an unread entry beyond the head counts in its thread. Without a connection it is that
  // of a push. A reply that is hidden, or in a muted conversation, is pushed only to followers.
  claims({ thread, isHidden }) {
    const isPushed = !this.#store.link.isReady && (isHidden || this.#c.isMuted);
    return thread > 0 && (this.follows(thread) || isPushed);
  }

  // Whether the user cannot read the first message of a thread.
  lacksRoot(root) {
    const { expiredSeq, floor, history } = this.#c;
    return root <= expiredSeq || (root < floor && !history.peek(root));
  }

  // ---- what the server tells ----

  // The `threads` of a conversation's view. They are absent if no reply counts.
  takeCounts(counts, head, read) {
    const c = this.#c;
    this.exist ||= Boolean(counts);
    if (this.#store.marks.isAhead(c)) return;
    this.read = Math.max(this.read, number(counts?.read));
    const [all, calls] = [counts?.unreadReplies, counts?.unreadReplyMentions].map(number);
    const unread = less(all, this.#passed.filter((seq) => seq > read).length);
    if (c.left) this.unread = this.calls = 0;
    else if (head >= c.head) Object.assign(this, { unread, calls });
    else if (unread !== this.unread || calls !== this.calls) this.#store.learnSoon(c);
  }

  // The user's own settings count the marks of threads and mentions. Answers whether there are new
  // ones.
  takeRevision(mine) {
    if (number(mine?.marksRevision) <= this.#revision) return false;
    this.#revision = number(mine.marksRevision);
    this.outdate();
    return true;
  }

  outdate() {
    this.#round += 1;
    this.version += 1;
  }

  // An entry beyond the head.
  advance(entry) {
    const c = this.#c;
    this.exist ||= Boolean(entry.thread);
    if (!this.exist) return;
    if (entry.thread) this.newestSeq = entry.seq;
    if (entry.seq > c.head + 1) this.outdate();
    if (entry.erase || entry.edit || entry.expiry) this.#revise(entry);
    else if (this.isUnread(entry) || (entry.thread && c.isUnread(entry))) this.#count(entry);
    else if (entry.thread && entry.from === this.#store.me.id && this.count)
      this.#store.learnSoon(c);
  }

  #count(entry) {
    const store = this.#store;
    const { thread: root } = entry;
    if (store.relations.blocked.has(entry.from)) return;
    const isCall = store.callsMe(entry);
    const isCounted = this.claims(entry);
    if (entry.isHidden) this.calls += isCall;
    this.unread += isCounted;
    if (isCall && !isCounted) this.outdate(); // Being named makes the user follow.
    if (store.link.isReady && this.#isStale(root))
      store.retries.run(`${this.#c.id}/${root}`, async () => {
        await this.learn(root);
        if (this.follows(root) !== isCounted) store.learnSoon(this.#c);
      });
  }

  // A message that is not loaded may be a reply.
  #revise({ edit, erase, from }) {
    const store = this.#store;
    const c = this.#c;
    const seq = number((edit || erase)?.target);
    const target = c.history.find(seq);
    const namesMe = from !== store.me.id && names(edit, store.me.id);
    if ((target && !target.thread) || (edit && !namesMe && !this.calls)) return;
    this.outdate();
    if (this.count || c.unread || namesMe) store.learnSoon(c);
    // Above the read mark, mentions.js tells of an unknown message.
    if (namesMe && (target ? target.isHidden && !store.callsMe(target) : seq <= c.read))
      c.history
        .fetch(seq)
        .then((edited) => edited && this.isUnread(edited) && store.emit("news", edited))
        .catch(ignoreExpected);
  }

  // For every entry, however it has come and however often.
  note(entry) {
    const { thread: root, seq, atMs, from, message } = entry;
    if (!root) return;
    this.exist = true;
    this.#c.history.aside?.take(entry);
    const summary = this.at(root) ?? summaryOf({ root, following: this.follows(root) }, -1);
    if (seq <= summary.lastSeq || !message || message.erased) return;
    const writers = [...new Set([from, ...summary.writers])].slice(0, WRITERS);
    Object.assign(summary, { replies: summary.replies + 1, lastSeq: seq, lastAtMs: atMs, writers });
    if (from === this.#store.me.id) this.#follow(summary);
    this.#put(summary);
    if (!this.mayCount(entry) || this.#store.relations.blocked.has(from)) return;
    summary.unread += 1;
    if (entry.isHidden) summary.unreadMentions += this.#store.callsMe(entry);
  }

  #put(summary) {
    this.#summaries.set(summary.root, summary);
    this.version += 1;
  }

  // ---- what the user does, on this device ----

  takeOwn({ root, read, following, mention }) {
    const summary = this.at(root);
    if (!summary) return;
    if (mention) this.#subtract(summary, 0, 1);
    if (read || following === false) this.#readUpTo(summary, read ?? summary.lastSeq);
    if (following) this.#follow(summary);
    else summary.following = following ?? summary.following;
    this.#put(summary);
  }

  // The unread replies are the newest ones. Older ones above the mark may be from before the user
  // has followed.
  #readUpTo(summary, seq) {
    const c = this.#c;
    const { root, lastSeq, unread } = summary;
    const replies = c.history.repliesIn(root);
    const passed = replies.filter((e) => e.seq <= seq && (this.isUnread(e) || c.isUnread(e)));
    const hidden = passed.filter(({ isHidden }) => isHidden);
    const counted = replies.filter((entry) => this.mayCount(entry));
    const later = counted.filter((entry) => entry.seq > seq).length;
    const gone = Math.max(0, Math.min(counted.length, unread) - later);
    if (seq >= lastSeq) this.#subtract(summary, Infinity, Infinity);
    else this.#subtract(summary, gone, hidden.filter((entry) => c.isCall(entry)).length);
    summary.seen = Math.max(summary.seen, seq);
    summary.read = Math.max(summary.read, seq);
    for (const entry of passed) if (!entry.isHidden) c.mentions.forget(entry.seq);
    if (passed.length > hidden.length) this.#store.marks.recount(c);
  }

  // The conversation's mark is about to move to a seq. Answers how many of the replies that the
  // conversation shows above it count in their threads.
  pass(seq) {
    const c = this.#c;
    if (!this.unread) return 0;
    const shown = c.history.unread().filter(({ thread }) => thread);
    let left = 0;
    for (const root of new Set(shown.map(({ thread }) => thread))) {
      const { unread } = this.countsIn(root);
      if (!unread || !this.follows(root)) continue;
      const replies = c.history.repliesIn(root).filter((entry) => this.mayCount(entry));
      const seqs = replies.slice(-unread).flatMap((entry) => (entry.isHidden ? [] : entry.seq));
      const gone = seqs.filter((one) => one <= seq);
      left += seqs.length - gone.length;
      this.#passed = [...this.#passed, ...gone].slice(-PAGE);
      this.#subtract(this.at(root), gone.length, 0);
      this.version += gone.length;
    }
    // What is not loaded, and whether the user follows, only the server knows.
    if (shown.length || !c.history.holdsAllAfter(c.read)) this.#store.learnSoon(c);
    return left;
  }

  // Replies count from then on.
  #follow(summary) {
    if (!summary.following) Object.assign(summary, { following: true, unread: 0 });
  }

  #subtract(summary, unread, calls) {
    const had = this.countsIn(summary.root);
    summary.unread = less(had.unread, unread);
    summary.unreadMentions = less(had.calls, calls);
    if (summary.following) this.unread = less(this.unread, had.unread - summary.unread);
    this.calls = less(this.calls, had.calls - summary.unreadMentions);
  }

  // Answers a function that undoes it.
  readAll(seq) {
    const { read, unread, calls } = this;
    if (seq > read) Object.assign(this, { read: seq, unread: 0, calls: 0 });
    const gone = { unread: unread - this.unread, calls: calls - this.calls };
    return () => {
      this.read = read;
      this.unread += gone.unread;
      this.calls += gone.calls;
    };
  }

  // ---- asking the server ----

  // Gets a page below the conversation's address, and takes its summaries. The answer has `asOf`:
  // its entries have all changes up to that seq.
  fetch(path, fields) {
    const address = `v1/conversations/${this.#c.id}/${path}`;
    return this.receive(() => this.#store.api.get(address, fields));
  }

  // The same for a page that `ask` answers. Its request must not be older than this call.
  async receive(ask) {
    const store = this.#store;
    const c = this.#c;
    const [round, asOf] = [this.#round, c.head];
    const told = store.marks.isAhead(c) ? 0 : c.told.read;
    if (!store.link.isReady) throw offline();
    const page = await ask();
    for (const view of page.threads || []) this.#take(view, round, told);
    for (const entry of c.history.after(asOf)) this.note(entry);
    const own = (raw) => entryOf({ ...raw, conversation: c.id });
    const entries = (page.entries || []).map(own).filter(({ seq }) => seq > 0);
    store.users.learn((page.threads || []).flatMap(({ writers = [] }) => writers));
    store.users.learnFrom(page.root ? [page.root, ...entries] : entries);
    store.changed();
    return { ...page, entries, root: page.root && own(page.root), asOf };
  }

  // The server had the conversation's mark at `told` at least.
  #take(view, round, told) {
    const c = this.#c;
    const old = this.at(number(view.root));
    const summary = summaryOf(view, round, old?.seen);
    if (old?.round > round) return;
    summary.isBounded = summary.replies === COUNTED && (summary.root < c.floor || c.left);
    const isPassed = (seq) => seq > told && c.history.find(seq)?.thread === summary.root;
    if (summary.read > number(view.read) || (old && this.#passed.some(isPassed))) {
      summary.unread = Math.min(summary.unread, old.unread);
      summary.unreadMentions = Math.min(summary.unreadMentions, old.unreadMentions);
    }
    if (old && this.#store.marks.waiting.following(c, summary.root) !== undefined)
      summary.following = old.following;
    this.exist ||= summary.replies > 0;
    this.#put(summary);
    // A reply that also stands in the conversation is read in either place.
    if (c.unread && summary.read > Math.max(c.read, old?.read ?? Infinity))
      this.#store.marks.recount(c);
  }

  #isStale(root) {
    return this.at(root)?.round !== this.#round;
  }

  // Brings one summary up to date.
  async learn(root) {
    while (this.#isStale(root))
      await this.#c.history.once(`thread ${root}`, () =>
        this.#renew(root, `threads/${root}`, { limit: 1 }),
      );
  }

  learnSoon(root) {
    const { link, retries } = this.#store;
    if (link.isReady && this.#isStale(root))
      retries.run(`summary ${this.#c.id}/${root}`, () => this.learn(root));
  }

  // For the seqs of the messages on the screen, which one page brings up to date.
  renewAt(seqs) {
    const root = seqs.find((seq) => this.at(seq) && this.#isStale(seq));
    if (!root || !this.#store.link.isReady) return;
    const fields = { replies: "false", changes: "false", after: String(root - 1), limit: PAGE };
    this.#c.history
      .once("summaries", () => this.#renew(root, "entries", fields))
      .catch(ignoreExpected);
  }

  // A thread ends with its last reply.
  async #renew(root, path, fields) {
    const round = this.#round;
    await this.fetch(path, fields).catch((error) => {
      if (error.code !== "not_found") throw error;
    });
    if (!(this.at(root)?.round >= round)) this.#take({ root }, round);
  }

  // ---- the shelf ----

  // The summaries that entries from a seq on need.
  from(seq) {
    return [...this.#summaries.values()].filter(
      ({ root, lastSeq }) => Math.max(root, lastSeq) >= seq,
    );
  }

  dropBefore(seq) {
    const kept = [...this.from(seq), ...this.forMe];
    this.#summaries = new Map(kept.map((summary) => [summary.root, summary]));
  }

  // Release 0.4.0 kept no summaries, and its marks have read all threads.
  restore({ threads, entries }) {
    const { read, isGroup } = this.#c;
    const roots = entries.map(({ thread }) => thread).filter(Boolean);
    for (const view of threads ?? roots.map((root) => ({ root, read, following: !isGroup }))) {
      const known = this.at(number(view.root));
      if (!(known?.round >= 0)) this.#put(summaryOf(view, -1, known?.seen || view.seen));
      this.exist = true;
    }
  }
}
