// The entries of a conversation that the client has. `entries` are the newest ones, without a hole.
//
// They may lack hidden replies and changes, which pages leave out. If a page begins or ends at one,
// an entry with `isSkipped` and no content stands in for it, so that a stretch says what it covers.
import { isPassing } from "./api.js";
import { changed, entryOf, indexOf, isChange, number, placed, targetOf } from "./entry.js";
import { ignoreExpected } from "./failure.js";

const PAGE = 60;
const KEPT = 1000; // on the shelf, and in memory while nobody reads further up
const KEPT_REPLIES = 200; // of those, the hidden replies
const LOOSE = 500;
const RETRY_MS = 2000;

const hasReplies = (entries) => entries.some(({ thread }) => thread);

// The entries of a stretch, with those of the replies that fall into it and that it lacks.
function withReplies(entries, replies) {
  const within = replies.filter(({ seq }) => seq >= entries[0]?.seq && seq <= entries.at(-1).seq);
  const bySeq = new Map(within.map((entry) => [entry.seq, entry]));
  for (const entry of entries)
    if (!entry.isSkipped || !bySeq.has(entry.seq)) bySeq.set(entry.seq, entry);
  return [...bySeq.values()].sort((a, b) => a.seq - b.seq);
}

export class History {
  store;
  conversation;
  entries = [];
  moreBefore = false;
  isLoaded = false;
  isBeingRead = false;
  isBuried = false; // A page with all entries has had more changes than messages.
  shelved = 0; // The copy on the shelf ends at this seq.
  restored; // This promise resolves once that copy has been read.
  context = null; // Older {entries, moreBefore} are shown instead, with a hole up to `entries`.
  ahead = []; // These entries came early, after a hole.
  aside = null; // The open thread has these {root, entries}; see threads/replies.js.
  loose = new Map(); // seq → a quoted or pinned message, or null if the user cannot read it
  replies = new Map(); // seq → the seqs of the known messages that quote it
  running = {}; // kind of request → its promise

  constructor(store, conversation) {
    this.store = store;
    this.conversation = conversation;
  }

  get have() {
    return this.entries.at(-1)?.seq || 0;
  }
  get view() {
    return this.context || this;
  }
  get isBehind() {
    return this.have < this.conversation.head;
  }

  // Every copy of an entry.
  copies(seq) {
    const within = this.stretches.map((entries) => entries[indexOf(entries, seq)]);
    return [...within, this.loose.get(seq)].filter(
      (one) => one && one.seq === seq && !one.isSkipped,
    );
  }

  get stretches() {
    return [this.entries, this.context?.entries || [], this.ahead, this.aside?.entries || []];
  }

  // What has arrived after a seq.
  after(seq) {
    const later = this.entries.slice(indexOf(this.entries, seq + 1));
    return [...later, ...this.ahead.filter((entry) => entry.seq > seq)];
  }

  find(seq) {
    return this.copies(seq)[0];
  }

  // A message that is older than an entry before it was imported, and is no news.
  unread() {
    let newestMs = 0;
    return this.entries.slice(indexOf(this.entries, this.conversation.read + 1)).filter((entry) => {
      newestMs = Math.max(newestMs, entry.atMs);
      return entry.atMs === newestMs && this.conversation.isUnread(entry);
    });
  }

  // The loaded replies of a thread, the oldest first.
  repliesIn(root) {
    const all = this.stretches.flat().filter(({ thread }) => thread === root);
    return [...new Map(all.map((e) => [e.seq, e])).values()].sort((a, b) => a.seq - b.seq);
  }

  // Whether nothing but hidden replies and changes is missing after `seq`.
  holdsAllAfter(seq) {
    return this.isLoaded && !this.isBehind && (!this.moreBefore || this.entries[0]?.seq <= seq + 1);
  }

  // ---- what arrives ----

  take(entry) {
    if (this.isLoaded && entry.seq === this.have + 1) return this.append(entry);
    if (entry.seq <= this.have) return;
    if (!this.ahead.some(({ seq }) => seq === entry.seq))
      this.ahead = [...this.ahead, entry].sort((a, b) => a.seq - b.seq).slice(-PAGE);
    if (entry.erase || entry.expiry) this.apply(entry);
  }

  append(entry) {
    this.entries.push(entry);
    this.ahead = this.ahead.filter(({ seq }) => seq > entry.seq);
    this.apply(entry);
    this.note(entry);
    if (!this.isBeingRead && this.entries.length > 2 * KEPT) this.trim();
  }

  apply(entry) {
    if (entry.expiry) return this.conversation.expire(entry);
    if (entry.settings?.openPast) this.openPast();
    for (const edit of entry.erase
      ? this.entries.filter((one) => one.edit && targetOf(one) === targetOf(entry))
      : [])
      edit.edit = {};
    for (const target of this.copies(targetOf(entry))) {
      if (!target.message) continue;
      if (entry.erase) this.replies.get(target.message.replyTo)?.delete(target.seq);
      target.message = changed(target.message, entry, this.store.me.id);
    }
  }

  // For entries that were loaded apart, and have all changes up to `asOf`.
  replay(asOf) {
    for (const entry of this.after(asOf)) if (targetOf(entry)) this.apply(entry);
  }

  // Replies that a thread has loaded are kept with the others, to be read offline.
  adopt(replies) {
    for (const stretch of new Set([this, this.view]))
      stretch.entries = withReplies(stretch.entries, replies);
  }

  // The user may now read what lies before the beginning.
  openPast() {
    const { entries, conversation: c } = this;
    // Somebody who has left and come back has a hole before that.
    const isReturn = ({ membership }) =>
      membership?.change === "JOINED" && membership.user === this.store.me.id;
    this.entries = entries.slice(Math.max(0, entries.findLastIndex(isReturn)));
    this.moreBefore = this.entries[0].seq > c.expiredSeq + 1;
    this.context = null;
    this.loose.clear();
    c.threads.outdate();
    this.aside?.outdate();
  }

  // Takes away messages up to a seq, or their files, and what edits repeat of them. `revision` is
  // the seq of the expiry.
  dropExpired(upTo, filesOnly, revision = Infinity) {
    const { context, loose } = this;
    for (const entry of [...this.stretches.flat(), ...loose.values()]) {
      const { message, edit, seq } = entry || {};
      if (edit && targetOf(entry) <= upTo && seq < revision)
        entry.edit = { target: edit.target, text: filesOnly ? edit.text : "" };
      if (
        !message ||
        seq > upTo ||
        (filesOnly &&
          (!(message.outerMedia || message.media)?.length || message.revision > revision))
      )
        continue;
      entry.message =
        filesOnly && (message.text || message.encrypted)
          ? { ...message, media: [], outerMedia: [] }
          : { erased: true, revision };
      if (entry.message.erased) this.replies.get(message.replyTo)?.delete(seq);
    }
    for (const stretch of context ? [this, context] : [this])
      Object.assign(stretch, this.unexpired(stretch));
    if (!context?.entries.length) this.context = null;
    this.ahead = this.unexpired({ entries: this.ahead }).entries;
    for (const seq of loose.keys()) if (seq <= this.conversation.expiredSeq) loose.delete(seq);
  }

  // The server keeps tombstones of expired messages. They are neither shown nor paged through. What
  // follows the last one stays: it may tell who let them expire.
  unexpired({ entries, moreBefore }) {
    const { expiredSeq } = this.conversation;
    const last = entries.findLastIndex(({ seq, message }) => message && seq <= expiredSeq);
    return {
      entries: entries.slice(last + 1),
      moreBefore: moreBefore && entries[0]?.seq > expiredSeq,
    };
  }

  note(entry) {
    this.noteReply(entry);
    this.store.noteEntry(this.conversation, entry);
  }

  noteReply({ seq, thread, message: { replyTo } = {} }) {
    if (replyTo && replyTo !== thread)
      this.replies.set(replyTo, (this.replies.get(replyTo) || new Set()).add(seq));
  }

  replace(stretch) {
    Object.assign(this, this.unexpired(stretch), { isLoaded: true, replies: new Map() });
    this.ahead = this.ahead.filter(({ seq }) => seq > this.have);
    for (const entry of this.entries) this.note(entry);
    this.store.changed();
  }

  // The newest entries, as the shelf keeps them. A busy thread must not push the conversation out,
  // so older hidden replies go first. The first of each thread may stand for its root, and stays.
  get tail() {
    const roots = new Set();
    const isFirst = ({ thread }) => !roots.has(thread) && roots.add(thread);
    const since = this.entries.filter(({ isHidden }) => isHidden).at(-KEPT_REPLIES)?.seq ?? 0;
    const entries = this.entries.filter((e) => !e.isHidden || isFirst(e) || e.seq >= since);
    return { entries: entries.slice(-KEPT), moreBefore: this.moreBefore || entries.length > KEPT };
  }
  trim() {
    if (this.entries.length <= KEPT) return;
    this.replace(this.tail);
    if (!this.aside && !this.context) this.conversation.threads.dropBefore(this.entries[0].seq);
  }

  // ---- loading: each kind of request runs once at a time, and throws without a connection ----

  // Painting asks again for what is missing, so a refusal stands for a while.
  once(name, run) {
    const end = () => {
      delete this.running[name];
      this.store.changed();
    };
    this.running[name] ??= run().then(
      (result) => {
        end();
        return result;
      },
      (error) => {
        if (error.code === "offline") end();
        else setTimeout(end, Math.max(error.retryAfterMs || 0, RETRY_MS));
        throw error;
      },
    );
    return this.running[name];
  }

  fieldsFor(anchor) {
    const { expiredSeq } = this.conversation;
    const fields = { limit: PAGE, ...anchor };
    if (fields.after < expiredSeq) fields.after = expiredSeq;
    if (fields.around <= expiredSeq) fields.around = expiredSeq + 1;
    return fields;
  }

  // A page with all entries.
  async pull(anchor) {
    const { conversation: c } = this;
    const pull = { conversation: c.id, ...this.fieldsFor(anchor) };
    const { page } = await this.store.link.request({ pull });
    // Encryption checks and marks a message by these two fields.
    const entries = (page.entries || [])
      .map((raw) => entryOf({ ...raw, conversation: c.id }))
      .filter(({ seq }) => seq > 0);
    this.store.users.learnFrom(entries);
    return this.stretchOf(entries, page);
  }

  // A page without hidden replies and changes, whose roots get their summaries.
  async pullRoots(anchor) {
    const { id: conversation, threads } = this.conversation;
    const { after, ...fields } = this.fieldsFor(anchor);
    const query = { ...fields, after: after?.toString(), replies: "false", changes: "false" };
    const { entries, ...page } = await threads.fetch("entries", query);
    const [first, last] = [page.firstSeq, page.lastSeq].map(number);
    const skipped = (seq) => ({ conversation, seq, atMs: 0, isSkipped: true });
    if (first > 0 && first <= last) {
      if (entries[0]?.seq !== first) entries.unshift(skipped(first));
      if (entries.at(-1).seq < last) entries.push(skipped(last));
    }
    return this.stretchOf(entries, page);
  }

  stretchOf(entries, { moreBefore }) {
    const { conversation: c } = this;
    const expiry = entries.findLast((entry) => entry.expiry && !entry.expiry.filesOnly);
    if (number(expiry?.expiry.upTo) > c.expiredSeq) c.expire(expiry);
    return this.unexpired({ entries, moreBefore: Boolean(moreBefore) });
  }

  // Replies follow their roots. So back from the head the socket will do, until it brings one, or
  // mostly changes.
  async pullBack(anchor) {
    const page = !this.needsRoots() && (await this.pull(anchor));
    return page && !this.needsRoots(page) ? page : this.pullRoots(anchor);
  }

  needsRoots({ entries = [], moreBefore } = {}) {
    if (moreBefore && 2 * entries.filter(isChange).length > entries.length) this.isBuried = true;
    return this.isBuried || this.conversation.threads.exist || hasReplies(entries);
  }

  async restore() {
    this.restored ??= this.store.shelf.get("histories", this.conversation.id).then((copy) => {
      // A release that knows no encryption has missed the edits of encrypted messages.
      const isSound = copy?.entries.every(({ message }) => !message?.encrypted || message.state);
      if (isSound && copy.epoch === this.store.epoch && !this.isLoaded) this.takeCopy(copy);
    });
    await this.restored;
  }

  // The service worker leaves what it has `fetched` as the server sent it.
  takeCopy(copy) {
    const entries = copy.entries.map(placed);
    this.conversation.threads.restore({ ...copy, entries });
    this.replace({ ...copy, entries });
    for (const entry of copy.fetched || []) this.append(entryOf(entry));
    // A copy that the worker has begun has no other entries to tell by.
    if (!copy.entries.length)
      this.moreBefore =
        Boolean(copy.moreBefore) && this.entries[0]?.seq > this.conversation.expiredSeq;
  }

  // Brings the newest entries up to the head; again while new ones arrive meanwhile.
  load() {
    return this.once("load", async () => {
      await this.restore();
      if (!this.isLoaded || this.conversation.head - this.have > KEPT) await this.loadNewest();
      while (this.isBehind) {
        const before = this.have;
        const fresh = (await this.pull({ after: before, limit: 200 })).entries.filter(
          ({ seq }) => seq > this.have,
        );
        if (!fresh.length && this.have === before) break;
        // After a hole we were no member, and have missed what was edited or erased then.
        if (fresh.at(-1)?.seq > this.have + fresh.length) await this.loadNewest();
        else for (const entry of fresh) this.append(entry);
        this.store.changed();
      }
      const last = this.entries.at(-1);
      if (last && !last.isSkipped) this.conversation.setLast(last);
      this.store.marks.recount(this.conversation);
    });
  }

  // Older copies would miss the changes in between. The newest replies come along, to be told of
  // and to be read offline.
  async loadNewest() {
    const page = await this.pull({});
    const { entries } = page;
    // Both pages end at the same entry, so that no change of a reply falls between them.
    const anchor = entries.length ? { before: entries.at(-1).seq + 1 } : {};
    const roots = this.needsRoots(page) && (await this.pullRoots(anchor));
    if (this.isLoaded) this.context = null;
    this.loose.clear();
    this.replace(roots ? { ...roots, entries: withReplies(roots.entries, entries) } : page);
    if (roots) this.replay(entries.at(-1)?.seq ?? 0);
    this.aside?.outdate();
    this.join();
  }

  loadOlder() {
    return this.once("older", async () => {
      const { view } = this;
      const first = view.entries[0]?.seq;
      const page = await (view === this
        ? this.pullBack({ before: first })
        : this.pullRoots({ before: first }));
      if (view.entries[0]?.seq !== first) return;
      Object.assign(view, {
        entries: [...page.entries, ...view.entries],
        moreBefore: page.moreBefore && page.entries.length > 0,
      });
      for (const entry of page.entries) this.note(entry);
    });
  }

  // Makes an old entry part of the view, among those around it.
  async loadAround(seq, isWanted) {
    const isIn = ({ entries, moreBefore }) =>
      (!moreBefore || entries[0]?.seq <= seq) && entries.at(-1)?.seq >= seq;
    if (isIn(this.view)) return;
    const page = isIn(this) ? null : await this.pullRoots({ around: seq });
    if (!isWanted()) return;
    this.context = page?.entries.length ? page : null;
    this.join();
    this.store.changed(); // Encrypted messages are opened after a change.
  }

  // More below an old entry, until the newest ones follow.
  loadNewer() {
    return this.once("newer", async () => {
      const { context } = this;
      const page = await this.pullRoots({ after: context.entries.at(-1).seq });
      if (this.context !== context) return;
      if (page.entries.length) context.entries = [...context.entries, ...page.entries];
      else this.context = null;
      this.join();
    });
  }

  // Once there is no hole any more, both stretches are one.
  join() {
    const { context, entries } = this;
    const first = entries[0]?.seq;
    if (!context || !this.isLoaded || context.entries.at(-1).seq + 1 < first) return;
    this.context = null;
    if (context.entries[0].seq >= first) return;
    this.replace({
      entries: [...context.entries.filter(({ seq }) => seq < first), ...entries],
      moreBefore: context.moreBefore,
    });
  }

  // Reads one entry as it is now, with new addresses for its files. Answers null if the user cannot
  // read it.
  fetch(seq) {
    return this.once(seq, async () => {
      const entry =
        (await this.pull({ around: seq, limit: 1 })).entries.find((one) => one.seq === seq) || null;
      this.hold(seq, entry);
      await this.store.encryption?.open([entry]);
      const { media, encrypted, state } = entry?.message || {};
      for (const { message } of this.copies(seq))
        if (message?.media && media && message.encrypted === encrypted && message.state === state)
          message.media = media;
      return entry;
    });
  }

  // Later changes then reach an entry that lies outside the loaded ones.
  hold(seq, entry) {
    if (this.loose.size >= LOOSE) this.loose.delete(this.loose.keys().next().value);
    this.loose.set(seq, entry);
  }

  // The entry that has changed a message, if it falls among the loaded ones, which may lack it.
  peekChange(seq) {
    const isAmong = ({ entries }) => entries[0]?.seq < seq && seq <= entries.at(-1).seq;
    return isAmong(this) || isAmong(this.view) ? this.peek(seq) : this.find(seq);
  }

  // An entry for painting: null if the user cannot read it, undefined while it is on its way.
  peek(seq) {
    const entry =
      seq <= this.conversation.expiredSeq ? null : this.find(seq) || this.loose.get(seq);
    if (entry === undefined && this.store.link.isReady && !this.running[seq]) {
      this.fetch(seq).catch((error) => {
        ignoreExpected(error);
        if (!isPassing(error)) this.loose.set(seq, null);
      });
    }
    return entry;
  }
}
