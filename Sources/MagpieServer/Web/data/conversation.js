// One conversation as the client knows it.
import { Draft } from "./draft.js";

export const number = (value) => Number(value || 0);

export class Conversation {
  constructor(id, saveDraft) {
    Object.assign(this, {
      id, kind: "", title: "", members: [], memberCount: 0, role: "", openHistory: false, head: 0, m: 0, unread: 0,
      delivered: 0, read: 0, told: { delivered: 0, read: 0 }, marks: new Map(), last: null, beganAtMs: 0,
      entries: [], moreBefore: false, isLoaded: false, isPulling: false, isPullingOlder: false, isPullingNewer: false,
      context: null, // {entries, moreBefore}: older entries that are shown instead, with a hole up to `entries`
      pending: [], isFlushing: false, typing: new Map(), left: false, open: false, adminsOnly: false,
      mine: {}, draft: new Draft(saveDraft), writers: new Set(),
    });
  }

  // The contiguous end of what is loaded; 0 when nothing is.
  get have() { return this.entries.length ? this.entries.at(-1).seq : 0; }

  get lastAtMs() { return this.last ? this.last.atMs : this.beganAtMs; }

  get isAdmin() { return this.kind === "GROUP" && !this.left && this.role !== "MEMBER"; }
  get isMuted() { return number(this.mine.mutedUntilMs) > Date.now(); }

  // What is shown: the newest entries, or those around an older one.
  get view() { return this.context || this; }

  // What the server says. It may be older than what was pushed meanwhile, so nothing goes back,
  // and `told` says which marks the server has from us.
  apply(changed) {
    const head = number(changed.head), read = number(changed.read);
    this.told = { delivered: number(changed.delivered), read };
    if (head >= this.head) {
      this.m = number(changed.m);
      if (read >= this.read) this.unread = number(changed.unread);
    }
    this.head = Math.max(this.head, head);
    this.delivered = Math.max(this.delivered, this.told.delivered);
    this.read = Math.max(this.read, read);
    this.left = Boolean(changed.left);
    if (this.left) this.unread = 0; // who is gone cannot mark it as read
    for (const mark of changed.marks || []) this.mark(mark);
    if (changed.last) this.setLast(entryOf(changed.last));
    if (changed.mine) this.takeMine(changed.mine);
  }

  takeMine(mine) {
    if (number(mine.revision) <= number(this.mine.revision)) return;
    this.mine = mine;
    this.draft.take(mine.draft || "");
  }

  describe(view) {
    this.kind = view.kind;
    this.title = view.title || "";
    this.memberCount = number(view.memberCount);
    this.members = view.members || [];
    this.role = view.role;
    this.openHistory = Boolean(view.openHistory);
    this.open = Boolean(view.open);
    this.adminsOnly = Boolean(view.adminsOnly);
    this.beganAtMs = number(view.lastAtMs);
    this.apply(view);
  }

  mark({ user, delivered, read }) {
    const old = this.marks.get(user) || { delivered: 0, read: 0 };
    this.marks.set(user, {
      delivered: Math.max(old.delivered, number(delivered)), read: Math.max(old.read, number(read)),
    });
  }

  // The server's clock can be set back. What it had dated later than the last entry was said before that.
  setLast(entry) {
    if (this.last && this.last.seq > entry.seq) return;
    if (entry.atMs < this.lastAtMs) for (const e of this.entries) e.atMs = Math.min(e.atMs, entry.atMs);
    this.last = entry;
  }

  isTyping(user, forMs, done) {
    this.stopsTyping(user);
    this.typing.set(user, setTimeout(() => { this.typing.delete(user); done(); }, forMs));
  }

  stopsTyping(user) {
    clearTimeout(this.typing.get(user));
    this.typing.delete(user);
  }

  forgetEntries() {
    Object.assign(this, { entries: [], context: null, isLoaded: false, head: 0, m: 0, read: 0, delivered: 0, last: null, marks: new Map(), mine: {} });
  }
}

// An entry with numbers for its 64-bit fields.
export function entryOf(raw) {
  const entry = { ...raw, seq: number(raw.seq), m: number(raw.m), atMs: number(raw.atMs) };
  if (entry.message) {
    entry.message = { ...entry.message, revision: number(entry.message.revision), editedAtMs: number(entry.message.editedAtMs) };
  }
  return entry;
}
