// The user's own marks: how far each conversation was delivered and read, and what that leaves
// unread.
import { number } from "./entry.js";

const PAUSE_MS = 150;
const PART = 200;

export class Marks {
  store;
  due = new Set(); // The marks of these conversations are told when the timer fires.
  timer;
  held = new Map(); // conversation → a read mark that is not told while it may be undone

  constructor(store) {
    this.store = store;
  }

  mayRead(c) {
    return !c.left && (!c.encryption || this.store.encryption?.mayMarkRead(c));
  }

  // The conversation was on the screen up to `seq`, though perhaps with locked messages.
  see(c, seq) {
    if (seq <= c.read || !this.mayRead(c)) return;
    this.read(c, c.encryption ? this.store.encryption.shownUpTo(c, seq) : seq);
  }

  // The user has read up to `seq`, or says so.
  read(c, seq) {
    if (seq <= c.read || !this.mayRead(c)) return;
    this.store.link.echo({ mark: { conversation: c.id, user: this.store.me.id, read: seq } });
    this.tellSoon(c);
  }

  // From anybody, also from the user's other devices and tabs.
  take({ conversation, ...mark }) {
    const c = this.store.at(conversation);
    if (mark.user !== this.store.me.id) c.mark(mark);
    else if (number(mark.read) > c.read) {
      c.read = number(mark.read);
      if (!this.recount(c)) this.store.learnSoon(c);
    }
    this.store.changed();
  }

  // Answers whether enough was loaded to count by.
  recount(c) {
    const last = c.history.find(c.read);
    c.mentions.prune();
    if (c.left || c.read >= c.head) c.unread = 0;
    else if (c.history.holdsAllAfter(c.read)) c.unread = c.history.unread().length;
    else if (last) c.unread = Math.min(c.unread, c.m - last.m);
    else return false;
    return true;
  }

  tellSoon(c) {
    this.due.add(c);
    this.timer ??= setTimeout(() => this.tell(), PAUSE_MS);
  }

  // Delivered moves over what is contiguous. Marks that were lost on the way are told after the
  // next connection.
  tell() {
    const { link } = this.store;
    const marks = [];
    for (const c of link.isReady ? this.due : []) {
      c.delivered = Math.max(c.delivered, c.read, c.history.isLoaded ? c.history.have : c.head);
      const { read } = this.held.get(c) === c.read ? c.told : c;
      if (c.left || (c.delivered <= c.told.delivered && read <= c.told.read)) continue;
      c.told = { delivered: c.delivered, read };
      marks.push({ conversation: c.id, ...c.told });
    }
    for (let i = 0; i < marks.length; i += PART)
      link.tell({ mark: { marks: marks.slice(i, i + PART) } });
    this.due.clear();
    clearTimeout(this.timer);
    this.timer = null;
  }
}
