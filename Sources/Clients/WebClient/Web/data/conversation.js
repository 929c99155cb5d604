// One conversation as the client knows it.
import { Desk } from "./desk.js";
import { Draft } from "./draft.js";
import { entryOf, number, SERVER } from "./entry.js";
import { History } from "./history.js";
import { Mentions } from "./mentions.js";
import { Newest } from "./newest.js";
import { Threads } from "./threads.js";

const TYPING_MS = 6000;
const SETTINGS = {
  title: "",
  description: "",
  avatar: "",
  avatarUrl: "",
  openHistory: false,
  openPast: false,
  open: false,
  adminsOnly: false,
  membersReply: false,
};

export class Conversation {
  store;
  id;

  // The server's view of the conversation has these, and the fields of SETTINGS.
  kind = ""; // It is "DIRECT" or "GROUP", once it is known.
  members = []; // A large group lists only its first {user, role, joinedSeq}.
  memberCount = 0;
  role = "";
  left = false;
  isDeleted = false; // It is gone for everybody, and has no `kind` any more.
  activeAtMs = 0;
  shownAtMs = 0; // It is the same without hidden replies.
  retention = {};
  retentionMax = {};
  encryption; // It is {keyEpoch}, the newest number, if the server calls it encrypted.

  // These count by seq, so `reset` sets them.
  head; // The newest entry has this seq.
  m; // So many messages have been written.
  last;
  newest;
  pins;
  history;
  floor; // The user's present membership reads from this seq on.
  unread; // It leaves out hidden replies, as `mentions` do, and those that count in a thread.
  mentions;
  threads;
  delivered;
  read;
  told; // The server has this {delivered, read} of the user's.
  marks; // user → {user, delivered, read}
  storedMine; // The user's own settings and draft are here, as the server has them.
  counted; // `unread` has missed nothing up to this seq.
  announced; // Messages up to this seq are no news.
  expiredSeq; // Messages up to this seq are gone.
  filesExpiredSeq; // Files up to this seq are gone.

  // These exist only in the client.
  #typing = new Map(); // user → {thread, timer}, and the timer ends their typing
  writers = new Set();
  draft;
  formerDraft;
  tray = []; // These uploads wait in the composer.
  edit = null; // It is {entry, text} while the user edits a message.
  threadDesks = new Map(); // root → Desk

  constructor(store, id) {
    Object.assign(this, SETTINGS);
    this.store = store;
    this.id = id;
    this.draft = new Draft(store, this);
    this.reset();
  }

  // Forgets all that counts by seq.
  reset() {
    Object.assign(this, {
      head: 0,
      m: 0,
      floor: 0,
      unread: 0,
      delivered: 0,
      read: 0,
      told: { delivered: 0, read: 0 },
      marks: new Map(),
      last: null,
      newest: new Newest(this.store, this),
      pins: [],
      storedMine: {},
      counted: 0,
      announced: 0,
      expiredSeq: 0,
      filesExpiredSeq: 0,
      history: new History(this.store, this),
      mentions: new Mentions(this.store, this),
      threads: new Threads(this.store, this),
    });
  }

  // Only messages lift a conversation here; the server tells when the user joined or left. An
  // import of older messages does not move it down.
  get lastAtMs() {
    return Math.max(this.last?.message ? this.last.atMs : 0, this.activeAtMs);
  }
  // The same without hidden replies, of which the row in the list shows nothing.
  get rowAtMs() {
    return Math.min(this.lastAtMs, Math.max(this.shownAtMs, this.newest.held?.atMs ?? 0));
  }
  get isGroup() {
    return this.kind === "GROUP";
  }
  get isAdmin() {
    return this.isGroup && !this.left && this.role !== "MEMBER";
  }

  // Whether nothing plain may leave for it. A device that has known encryption takes no chances
  // while that code is missing.
  get isEncrypted() {
    const { encryption, hadEncryption } = this.store;
    return encryption ? encryption.stateOf(this) !== "plain" : hadEncryption;
  }

  // The user's own settings, with the changes that the server does not have yet.
  get mine() {
    return this.store.own.of(this);
  }

  get isMuted() {
    return number(this.mine.mutedUntilMs) > Date.now();
  }

  get isArchived() {
    return Boolean(this.mine.archived) && !this.left;
  }
  get isNew() {
    return Boolean(this.unread || this.threads.count || this.mine.markedUnread) && !this.left;
  }

  // Whether something unread is meant for the user: a mention, a reply in a followed thread, or a
  // direct message unless muted.
  get isForMe() {
    return (
      this.calls + this.threads.count > 0 || (this.unread > 0 && !this.isGroup && !this.isMuted)
    );
  }

  // The other one of a direct conversation; null in groups and in notes to oneself.
  get peer() {
    return (
      (this.kind === "DIRECT" && this.members.find((m) => m.user !== this.store.me.id)?.user) ||
      null
    );
  }
  get isNotes() {
    return this.kind === "DIRECT" && !this.peer;
  }

  // The places where something can be half written. Each has {draft, tray, edit}.
  get desks() {
    return [this, ...this.threadDesks.values()];
  }
  deskOf(root) {
    if (!this.threadDesks.has(root)) this.threadDesks.set(root, new Desk(this.store, this, root));
    return this.threadDesks.get(root);
  }
  get uploads() {
    return this.desks.flatMap(({ tray }) => tray);
  }

  // Whether it is unread here. A reply that also stands here is read in either place.
  isUnread(entry) {
    return (
      Boolean(entry.message) &&
      !entry.message.erased &&
      !entry.isHidden &&
      entry.seq > Math.max(this.read, entry.thread ? this.threads.readIn(entry.thread) : 0) &&
      entry.from !== this.store.me.id
    );
  }

  // Whether a message is unread, here or in its thread, and is no mention that is done.
  awaits(entry) {
    const isUnread = this.isUnread(entry) || this.threads.isUnread(entry);
    return isUnread && !this.mentions.done.has(entry.seq);
  }
  // Whether it shows while the conversation is open.
  isOnShow({ isHidden, thread }) {
    return !isHidden || this.history.aside?.root === thread;
  }
  isCall(entry) {
    return this.awaits(entry) && this.store.callsMe(entry);
  }

  // How many of the unread messages name or answer the user, with hidden replies and without.
  get calls() {
    return this.callsHere + this.threads.calls;
  }
  get callsHere() {
    return Math.min(this.unread + this.threads.unread, this.mentions.count);
  }
  // Those of them that are not known to count in a followed thread.
  get callsApart() {
    return Math.min(this.unread, this.mentions.count);
  }

  // What the server says. It may be older than what was pushed meanwhile, so nothing goes back,
  // and `told` says which marks the server has from us.
  apply(changed) {
    if (this.isDeleted) return;
    const head = number(changed.head);
    const read = number(changed.read);
    const { unread, unreadMentions } = changed.threads ?? changed;
    this.told = { delivered: number(changed.delivered), read };
    this.read = Math.max(this.read, read);
    this.mentions.take(number(unreadMentions), head, read);
    if (head >= this.head) {
      this.m = number(changed.m);
      this.counted = head;
      this.newest.take(changed);
      if (read === this.read) this.unread = number(unread);
      this.floor = number(changed.floor);
    }
    this.head = Math.max(this.head, head);
    this.delivered = Math.max(this.delivered, this.told.delivered);
    this.left = Boolean(changed.left);
    if (this.left) this.unread = 0; // who is gone cannot mark it as read
    this.threads.takeCounts(changed.threads, head, read);
    this.threads.takeRevision(changed.mine);
    for (const seq of changed.doneMentions || []) this.mentions.done.add(seq);
    for (const mark of changed.marks || []) this.mark(mark);
    if (changed.last) this.setLast(entryOf({ ...changed.last, conversation: this.id }));
    if (changed.mine) this.takeMine(changed.mine);
    if (!changed.deleted) return;
    this.store.emit("deleted", this);
    Object.assign(this, { isDeleted: true, kind: "" });
    this.expire({ expiry: { upTo: this.head } });
  }

  describe(view) {
    if (view.deleted || this.isDeleted) return this.apply(view);
    for (const [key, absent] of Object.entries(SETTINGS)) this[key] = view[key] ?? absent;
    Object.assign(this, {
      kind: view.kind,
      role: view.role,
      members: view.members || [],
      memberCount: number(view.memberCount),
    });
    Object.assign(this, {
      retention: view.retention || {},
      retentionMax: view.retentionMax || {},
    });
    if (number(view.head) >= this.head) {
      this.pins = (view.pins || []).map(number);
      this.encryption = view.encryption;
    }
    if (view.encryption) this.store.wantEncryption();
    this.shownAtMs = Math.max(
      number(view.shownAtMs ?? view.activeAtMs ?? view.lastAtMs),
      number(view.head) < this.head ? this.shownAtMs : 0,
    );
    this.apply(view);
    this.activeAtMs = Math.max(
      number(view.activeAtMs ?? view.lastAtMs),
      number(view.head) < this.head ? this.activeAtMs : 0,
    );
    if (this.formerDraft) this.keepFormerDraft();
    if (number(view.expiredSeq) > this.expiredSeq)
      this.expire({ expiry: { upTo: view.expiredSeq } });
  }

  // What `describe` takes.
  get view() {
    const fields = [
      ...Object.keys(SETTINGS),
      ..."id kind role members memberCount left head m floor unread delivered read last lastAtMs shownAtMs pins retention retentionMax expiredSeq encryption".split(
        " ",
      ),
    ];
    return {
      ...Object.fromEntries(fields.map((key) => [key, this[key]])),
      mine: this.storedMine,
      lastMessage: (!this.left && this.newest.entry) || undefined,
      marks: [...this.marks.values()],
      unreadMentions: this.callsHere,
      doneMentions: [...this.mentions.done],
      threads: this.threads.exist
        ? {
            unread: this.unread,
            unreadMentions: this.callsHere,
            unreadReplies: this.threads.unread,
            unreadReplyMentions: this.threads.calls,
            read: this.threads.read,
          }
        : undefined,
    };
  }

  // An entry beyond the head. A send moves our own marks on the server too, but only if they stood
  // at the head there; a mark of a moment ago may still wait, so they are told again.
  advance(entry) {
    const isHere = entry.message && !entry.isHidden;
    this.threads.advance(entry);
    this.mentions.advance(entry);
    if (entry.erase) this.countErasure(entry);
    if (this.isUnread(entry)) this.unread += !this.threads.claims(entry);
    else if (isHere && this.unread + this.threads.unread === 0 && entry.seq === this.counted + 1)
      this.read = this.delivered = entry.seq;
    if (entry.seq === this.counted + 1) this.counted = entry.seq;
    this.head = entry.seq;
    this.m = Math.max(this.m, entry.m);
    this.setLast(entry, true);
    this.newest.advance(entry);
    for (const key of Object.keys(SETTINGS)) this[key] = entry.settings?.[key] ?? this[key];
    this.encryption = entry.settings?.encryption || this.encryption;
    const target = number((entry.pin || entry.erase)?.target);
    if (target) this.pins = this.pins.filter((seq) => seq !== target);
    if (entry.pin && !entry.pin.remove) this.pins = [...this.pins, target].sort((a, b) => a - b);
  }

  // A message that is not loaded is taken for that of whoever erased it, so that nobody else needs
  // to ask the server. What the server erases may be imported and never unread, so the store asks.
  countErasure(entry) {
    const target = number(entry.erase.target);
    const { from, thread } = this.history.find(target) ?? entry;
    if (thread) return; // threads.js asks the server.
    if (target > this.read && this.unread && from !== this.store.me.id && entry.from !== SERVER)
      this.unread -= 1;
  }

  // The same expiry may come more than once, and before the entries that it is about.
  expire({ seq, expiry: { upTo, filesOnly } }) {
    const key = filesOnly ? "filesExpiredSeq" : "expiredSeq";
    const isNew = number(upTo) > this[key];
    this[key] = Math.max(this[key], number(upTo));
    this.pins = this.pins.filter((pin) => pin > this.expiredSeq);
    this.history.dropExpired(number(upTo), filesOnly, seq);
    // No frame tells former members of a deletion, but its entry is an expiry.
    if (isNew && seq && this.left) this.store.learnSoon(this);
    if (isNew)
      this.store.emit(
        "erased",
        (entry) => entry.conversation === this.id && this.hasExpired(entry),
      );
  }

  // For copies outside the history. Of a notification only the seq is known.
  hasExpired({ seq, message }) {
    return (
      seq <= this.expiredSeq ||
      (seq <= this.filesExpiredSeq && (!message || message.media?.length > 0))
    );
  }

  // The server was restored from a backup and will use seqs again, so nothing may name one. What
  // the user wrote stays.
  forgetEpoch() {
    const { draft, edit } = this;
    this.formerDraft = draft.text && { text: draft.text, revision: number(this.mine.revision) };
    this.reset();
    this.isDeleted = false;
    this.edit = null;
    if (edit && !draft.text) draft.type(edit.text);
    if (draft.replyTo) draft.answer(0);
    for (const desk of this.threadDesks.values()) desk.handOver(this);
  }

  // A draft that was saved after the backup is saved again, unless another device has saved a later
  // one since.
  keepFormerDraft() {
    const {
      draft,
      formerDraft: { text, revision },
    } = this;
    this.formerDraft = null;
    if (number(this.mine.revision) < revision && !draft.isUnsaved) draft.type(text);
  }

  takeMine(mine) {
    if (number(mine.revision) <= number(this.mine.revision)) return;
    this.storedMine = mine;
    this.draft.take(mine);
  }

  mark({ user, delivered, read }) {
    const old = this.marks.get(user) || { delivered: 0, read: 0 };
    this.marks.set(user, {
      user,
      delivered: Math.max(old.delivered, number(delivered)),
      read: Math.max(old.read, number(read)),
    });
  }

  // An entry is older than those before it if it was imported, or if the server's clock was set
  // back. Only then do the earlier entries get its time. Imported entries never arrive live, and no
  // import leaves a time in the future.
  setLast(entry, isLive = false) {
    if (this.last && this.last.seq > entry.seq) return;
    this.activeAtMs = this.lastAtMs;
    if (entry.atMs < this.activeAtMs && (isLive || this.activeAtMs > Date.now() + 60_000)) {
      for (const e of this.history.entries) e.atMs = Math.min(e.atMs, entry.atMs);
      this.activeAtMs = entry.atMs;
    }
    if (entry.message && !entry.isHidden) this.shownAtMs = Math.max(this.shownAtMs, entry.atMs);
    this.last = entry;
  }

  // Who types in the thread of a root, or without one in the conversation itself.
  typists(root = 0) {
    return [...this.#typing].flatMap(([user, { thread }]) => (thread === root ? user : []));
  }

  startsTyping(user, thread) {
    clearTimeout(this.#typing.get(user)?.timer);
    this.#typing.set(user, { thread, timer: setTimeout(() => this.stopsTyping(user), TYPING_MS) });
    this.store.changed();
  }

  stopsTyping(user) {
    clearTimeout(this.#typing.get(user)?.timer);
    if (this.#typing.delete(user)) this.store.changed();
  }
}
