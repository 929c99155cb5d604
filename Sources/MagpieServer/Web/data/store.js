// What the client knows: users, conversations, their loaded entries. Cursors move over contiguous seq only.
import { uuid } from "./api.js";
import { Conversation, entryOf, number } from "./conversation.js";
import { Relations } from "./relations.js";

const PAGE = 50;
const PICTURES_MS = 50 * 60_000; // their addresses last an hour at least
const CLOCK_SLACK_MS = 60_000; // nodes' clocks differ by less
const WAITING = ["offline", "unavailable", "no_quorum", "rate_limited"];

export class Store extends EventTarget {
  constructor(api, me) {
    super();
    this.api = api;
    this.me = me;
    this.account = {}; // the user's rights and settings
    this.registration = {};
    this.relations = new Relations(this);
    this.picturesMs = Date.now();
    this.socket = null;
    this.users = new Map();
    this.usersMs = 0; // the server's time up to which their names are known
    this.presence = new Map();
    this.conversations = new Map();
    this.isListed = false;
    this.feed = 0;
    this.epoch = null;
    this.outboxKey = `magpie.outbox.${me.id}`;
  }

  changed() { this.dispatchEvent(new CustomEvent("change")); }

  // The newest first; groups that one left come last.
  sorted() {
    return [...this.conversations.values()].filter((c) => c.kind).sort((a, b) => a.left - b.left || b.lastAtMs - a.lastAtMs);
  }

  at(id) {
    let conversation = this.conversations.get(id);
    if (!conversation) this.conversations.set(id, (conversation = new Conversation(id, (draft) => this.setMine(conversation, { draft }))));
    return conversation;
  }

  user(id) { return this.users.get(id) || (id === this.me.id ? this.me : { id, displayName: "…" }); }
  name(id) { const u = this.user(id); return u.displayName || u.username; }
  stateOf(id) { return this.presence.get(id)?.state; }
  // The other one of a direct conversation; null in groups and in notes to oneself.
  peer(c) { return (c.kind === "DIRECT" && c.members.find((m) => m.user !== this.me.id)?.user) || null; }
  isNotes(c) { return c.kind === "DIRECT" && !this.peer(c); }
  titleOf(c) { return c.kind === "GROUP" ? c.title || "Group" : this.isNotes(c) ? "Notes to yourself" : this.name(this.peer(c)); }

  // Whose picture stands for a conversation.
  faceOf(c) { return this.peer(c) ? this.user(this.peer(c)) : { id: c.id, displayName: this.titleOf(c), symbol: this.isNotes(c) && "keep" }; }

  // Why the user cannot write there; "" if they can, as far as they may know.
  whyReadOnly(c) {
    if (c.left) return "You are no longer a member of this group.";
    if (c.adminsOnly && !c.isAdmin) return "Only admins can write in this group.";
    if (this.users.get(this.peer(c))?.deleted) return "This account was deleted.";
    return this.relations.blocked.has(this.peer(c)) ? `You have blocked ${this.titleOf(c)}.` : "";
  }

  // On a closed server, the invitations of members work only for people who have an account.
  get mayInviteNewcomers() { return this.account.mayInvite && (this.account.operator || this.registration.mode !== "closed"); }

  // No frame tells of new rights, so they are read again where they count. Offline, the known ones stay.
  async loadAccount() {
    [this.account, this.registration] = await Promise.all([
      this.api.get("v1/me/account").catch(() => this.account), this.api.registration(this.registration),
    ]);
    this.changed();
  }

  // `keepalive` lets a draft leave a page that closes.
  async setMine(c, change) {
    this.takeMine(await this.api.call("PATCH", `v1/conversations/${c.id}/mine`, change, { keepalive: document.hidden }));
  }

  saveDrafts() { for (const c of this.conversations.values()) if (!c.left) c.draft.save(); }

  // A conversation that the user has just begun or joined, and wants to see.
  enter(view) {
    this.at(view.id).describe(view);
    this.dispatchEvent(new CustomEvent("people"));
    this.dispatchEvent(new CustomEvent("entered", { detail: this.at(view.id) }));
  }

  // What auth sends so that the server streams what is missing. The newest 200 loaded conversations.
  resumeMark(nowMs) {
    if (this.epoch === null) {
      this.usersMs = nowMs; // names are read from here on
      return null;
    }
    const have = {};
    for (const c of this.sorted().filter((c) => c.have).slice(0, 200)) have[c.id] = String(c.have);
    // A time that is still to come was told by a wrong clock.
    const usersMs = this.usersMs <= nowMs ? this.usersMs : 0;
    return { epoch: this.epoch, feed: String(this.feed), have, usersMs: String(usersMs) };
  }

  takePong({ feed, serverTimeMs }) {
    this.feed = Math.max(this.feed, number(feed));
    this.usersMs = number(serverTimeMs);
  }

  // ---- what conversations there are, and who is in them ----

  async loadAll() {
    await this.loadList();
    this.isListed = true;
    this.dispatchEvent(new CustomEvent("people"));
  }

  // The conversations that one belongs to, or the groups that one left.
  async loadList(left = false) {
    for (const view of await this.api.all("v1/conversations", "conversations", { left })) this.at(view.id).describe(view);
    await this.learnUsers(this.conversations.values());
    this.changed();
  }

  // For news of conversations that are not loaded: one reading for many of them.
  loadAllSoon() {
    if (this.soon) return;
    this.soon = setTimeout(() => { this.soon = null; this.loadAll().catch(() => {}); }, 300);
  }

  // One that is in no list, as a group that one left, is asked for.
  async known(id) { return this.at(id).kind ? this.at(id) : this.learn(id); }

  async learn(id) {
    const conversation = this.at(id);
    try {
      conversation.describe(await this.api.conversation(id));
      await this.learnUsers([conversation]);
      this.dispatchEvent(new CustomEvent("people"));
    } catch (error) {
      if (error.status === 404) conversation.left = true;
    }
    this.changed();
    return conversation;
  }

  async learnUsers(conversations) {
    const wanted = new Set([this.me.id]);
    for (const c of conversations) {
      for (const { user } of c.members) wanted.add(user);
      for (const e of [...(c.last ? [c.last] : []), ...c.entries, ...c.view.entries]) {
        wanted.add(e.from);
        if (e.membership) wanted.add(e.membership.user);
      }
    }
    await this.learnNames(wanted);
  }

  // Changed names are told only to those who share a conversation, so they are read again after a return.
  renewNames(conversation, joiner) {
    const ids = joiner === this.me.id ? [...conversation.entries.map((e) => e.from), ...conversation.members.map((m) => m.user)] : [joiner];
    this.renewUsers([...new Set(ids)].filter((id) => this.users.has(id)));
  }

  renewPictures() {
    if (!this.socket.isReady || Math.abs(Date.now() - this.picturesMs) < PICTURES_MS) return;
    this.picturesMs = Date.now();
    this.renewUsers([...this.users.values()].filter((user) => user.avatarUrl).map((user) => user.id));
  }

  // What is known stays in sight until the answer replaces it.
  renewUsers(ids) { this.readUsers(ids).then(() => this.changed(), () => {}); }

  learnNames(wanted) { return this.readUsers([...wanted].filter((id) => id && !this.users.has(id))); }

  async readUsers(wanted) {
    for (let i = 0; i < wanted.length; i += 50) {
      const ids = wanted.slice(i, i + 50);
      for (const user of await this.api.users(ids)) this.users.set(user.id, user);
      for (const id of ids) if (!this.users.has(id)) this.users.set(id, { id, username: "", displayName: "Somebody" });
    }
  }

  // ---- what the socket brings ----

  takeReady(ready) {
    const epoch = String(ready.epoch || "0");
    if (this.epoch !== null && this.epoch !== epoch) {
      this.feed = 0;
      this.users.clear();
      for (const c of this.conversations.values()) c.forgetEntries();
    }
    this.epoch = epoch;
    this.pendingFeed = number(ready.feed);
    this.takeChanged(ready);
  }

  takeChanged(frame) {
    for (const changed of frame.changed || []) {
      const conversation = this.at(changed.conversation);
      conversation.apply(changed);
      if (!conversation.kind && this.isListed) this.loadAllSoon();
    }
    if (frame.complete) this.feed = Math.max(this.feed, this.pendingFeed);
    this.changed();
  }

  takeEntry(raw) {
    const entry = entryOf(raw), conversation = this.at(entry.conversation);
    const isNew = entry.seq > conversation.head;
    if (isNew) this.advance(conversation, entry);
    // The server's clock was set back: what other conversations say of their times is wrong.
    if (isNew && this.sorted()[0]?.lastAtMs > entry.atMs + CLOCK_SLACK_MS) this.loadAllSoon();
    conversation.stopsTyping(entry.from);
    if (isNew && entry.message) this.noteWriter(conversation, entry.from);
    this.settle(conversation, entry.cid);
    if (conversation.isLoaded) {
      if (entry.seq === conversation.have + 1) this.append(conversation, entry);
      else if (entry.seq > conversation.have + 1) this.pullAfter(conversation);
    }
    if (entry.membership?.change === "JOINED") this.renewNames(conversation, entry.membership.user);
    if (!conversation.kind || entry.membership) this.learn(conversation.id);
    if (entry.erase) {
      this.dispatchEvent(new CustomEvent("erased", { detail: `${entry.conversation}-${entry.erase.target}` }));
      if (number(entry.erase.target) > conversation.read) this.recount(conversation);
    }
    for (const key of ["title", "openHistory", "open", "adminsOnly"]) conversation[key] = entry.settings?.[key] ?? conversation[key];
    if (!this.users.has(entry.from)) this.learnUsers([conversation]).then(() => this.changed(), () => {});
    this.changed();
    return { conversation, entry, isNew };
  }

  // Somebody's first message may make their presence visible, which only a new watch brings.
  noteWriter({ writers }, user) {
    if (writers.has(user) || this.stateOf(user) !== "OFFLINE") return;
    writers.add(user);
    this.socket.tell({ watch: { users: [user] } });
  }

  // A send moves our own marks on the server too, but only if they stood at the head there; a mark of a
  // moment ago may still wait, so they are told again.
  advance(conversation, entry) {
    if (entry.message && entry.from !== this.me.id) conversation.unread += 1;
    else if (entry.message && conversation.unread === 0) conversation.read = conversation.delivered = entry.seq;
    conversation.head = entry.seq;
    conversation.m = Math.max(conversation.m, entry.m);
    conversation.setLast(entry);
  }

  // A streamed edit or erase applies only when it is newer than what is shown.
  append(conversation, entry) {
    conversation.entries.push(entry);
    const change = entry.edit || entry.erase;
    for (const view of change ? [conversation, conversation.context] : []) {
      const target = view?.entries.find((e) => e.seq === number(change.target));
      if (!target?.message || target.message.revision >= entry.seq) continue;
      target.message = entry.edit
        ? { ...target.message, erased: false, text: entry.edit.text, media: entry.edit.media || target.message.media, editedAtMs: entry.atMs, revision: entry.seq }
        : { erased: true, revision: entry.seq };
    }
  }

  takeUser(user) {
    this.users.set(user.id, user);
    this.changed();
  }

  takePresence(presence) {
    this.presence.set(presence.user, presence);
    this.dispatchEvent(new CustomEvent("presence", { detail: presence }));
    this.changed();
  }

  takeMine(mine) {
    this.at(mine.conversation).takeMine(mine);
    this.changed();
  }

  takeGap({ conversation: id, head }) {
    const conversation = this.at(id);
    conversation.head = Math.max(conversation.head, number(head));
    if (conversation.isLoaded) this.pullAfter(conversation);
    this.loadAllSoon();
  }

  takeMark({ conversation: id, user, delivered, read }) {
    const c = this.at(id);
    if (user !== this.me.id) c.mark({ user, delivered, read });
    else if (number(read) > c.read) {
      c.read = number(read);
      c.told.read = Math.max(c.told.read, c.read);
      this.recount(c);
    }
    this.changed();
  }

  // Counts what is unread anew, or asks the server when not all of it is here.
  recount(c) {
    const isUnread = (e) => e.message && !e.message.erased && e.seq > c.read && e.from !== this.me.id;
    if (c.read >= c.head) c.unread = 0;
    else if (c.isLoaded && (c.entries[0]?.seq ?? 0) <= c.read + 1) c.unread = c.entries.filter(isUnread).length;
    else this.loadAllSoon();
  }

  // ---- history ----

  async pull(anchor) { return (await this.socket.request({ pull: anchor })).page; }

  async load(conversation) {
    if (conversation.isLoaded) return this.pullAfter(conversation);
    await this.loadNewest(conversation);
    await this.learnUsers([conversation]);
    if (conversation.have < conversation.head) await this.pullAfter(conversation);
    this.changed();
  }

  async loadNewest(conversation) {
    const page = await this.pull({ conversation: conversation.id, limit: PAGE });
    conversation.entries = (page.entries || []).map(entryOf);
    conversation.moreBefore = Boolean(page.moreBefore);
    conversation.isLoaded = true;
    for (const entry of conversation.entries) this.settle(conversation, entry.cid);
    this.join(conversation);
  }

  async loadOlder(conversation) {
    const { view } = conversation, first = view.entries[0]?.seq;
    if (!view.moreBefore || conversation.isPullingOlder) return false;
    conversation.isPullingOlder = true;
    try {
      const page = await this.pull({ conversation: conversation.id, before: String(first), limit: PAGE });
      if (conversation.view !== view || view.entries[0]?.seq !== first) return false;
      view.entries = [...(page.entries || []).map(entryOf), ...view.entries];
      view.moreBefore = Boolean(page.moreBefore);
      await this.learnUsers([conversation]);
      return true;
    } catch { return false; } finally { conversation.isPullingOlder = false; }
  }

  // Shows an old entry among those around it, unless it is among what is shown.
  async loadAround(conversation, seq) {
    const isIn = ({ entries }) => entries.length && entries[0].seq <= seq && entries.at(-1).seq >= seq;
    if (isIn(conversation.view)) return;
    if (isIn(conversation)) { conversation.context = null; return; }
    const page = await this.pull({ conversation: conversation.id, around: String(seq), limit: PAGE });
    if (!page.entries?.length) return;
    conversation.context = { entries: page.entries.map(entryOf), moreBefore: Boolean(page.moreBefore) };
    this.join(conversation);
    await this.learnUsers([conversation]);
  }

  // More below an old entry, until the newest ones follow.
  async loadNewer(conversation) {
    const { context } = conversation;
    if (!context || !conversation.isLoaded || conversation.isPullingNewer) return false;
    conversation.isPullingNewer = true;
    try {
      const last = context.entries.at(-1)?.seq || 0;
      const page = await this.pull({ conversation: conversation.id, after: String(last), limit: PAGE });
      if (conversation.context !== context || !page.entries?.length) return false;
      context.entries = [...context.entries, ...page.entries.map(entryOf)];
      this.join(conversation);
      await this.learnUsers([conversation]);
      return true;
    } catch { return false; } finally { conversation.isPullingNewer = false; }
  }

  // Once there is no hole any more, both stretches are one.
  join(conversation) {
    const { context, entries } = conversation, first = entries[0]?.seq;
    if (!context || !conversation.isLoaded || (context.entries.at(-1)?.seq || 0) + 1 < first) return;
    conversation.entries = [...context.entries.filter((e) => !(e.seq >= first)), ...entries];
    conversation.moreBefore = context.moreBefore;
    conversation.context = null;
  }

  // Messages that are as asked; the names of people and conversations may come later.
  async search(fields) {
    const { results } = await this.socket.request({ search: fields });
    const hits = (results.hits || []).map(({ entry, snippet = "", highlights = [] }) => ({
      key: `${entry.conversation}-${entry.seq}`, entry: entryOf(entry), snippet, highlights,
    }));
    const rooms = new Set(hits.map((hit) => hit.entry.conversation).filter((id) => !this.at(id).kind));
    Promise.all([this.learnNames(new Set(hits.map((hit) => hit.entry.from))), ...[...rooms].map((id) => this.learn(id))])
      .then(() => this.changed(), () => {});
    return { ...results, hits, cursor: results.cursor || null, atLeast: number(results.atLeast) };
  }

  // Fills the hole between what is loaded and the head; again while new ones arrive meanwhile.
  async pullAfter(conversation) {
    if (conversation.isPulling) return;
    conversation.isPulling = true;
    try {
      while (conversation.have < conversation.head) {
        const page = await this.pull({ conversation: conversation.id, after: String(conversation.have), limit: 200 });
        const fresh = (page.entries || []).map(entryOf).filter((e) => e.seq > conversation.have);
        if (!fresh.length) break;
        if (fresh.at(-1).seq > conversation.have + fresh.length) {
          // We were no member for a while, and missed what was edited or erased then.
          conversation.context = null;
          await this.loadNewest(conversation);
          continue;
        }
        for (const entry of fresh) {
          this.settle(conversation, entry.cid);
          this.append(conversation, entry);
          conversation.setLast(entry);
        }
      }
      await this.learnUsers([conversation]);
    } catch { /* offline: coming back pulls again */ } finally { conversation.isPulling = false; }
    this.changed();
  }

  // ---- sending: the outbox survives a reload of the tab; a retry repeats the cid ----

  send(conversation, content) {
    conversation.pending.push({ cid: uuid(), conversation: conversation.id, ...content });
    this.saveOutbox();
    this.changed();
    this.flush(conversation);
  }

  // One at a time, so that they arrive in the order in which they were written.
  async flush(conversation) {
    if (conversation.isFlushing) return;
    conversation.isFlushing = true;
    let item;
    while ((item = conversation.pending.find((p) => !p.error)) && await this.push(conversation, item));
    conversation.isFlushing = false;
  }

  flushAll() { for (const conversation of this.conversations.values()) this.flush(conversation); }
  // Answers whether the next one may go.
  async push(conversation, item) {
    try {
      const { cid, text = "", media } = item;
      const { sent } = await this.socket.request({ send: { conversation: conversation.id, cid, text, ...(media && { media }) } });
      this.takeSent(conversation, item, sent);
    } catch (error) {
      if (error.code === "offline") return false;
      if (WAITING.includes(error.code)) {
        setTimeout(() => this.flush(conversation), number(error.retryAfterMs) || 1000);
        return false;
      }
      item.error = error.message;
      this.saveOutbox();
    }
    this.changed();
    return true;
  }

  // A new text is in place without asking; a picture needs its address, an old one its neighbours.
  takeSent(conversation, item, sent) {
    const seq = number(sent.seq), { cid, text } = item;
    if (!sent.duplicate && !item.media) {
      this.takeEntry({ ...sent, conversation: conversation.id, cid, from: this.me.id, message: { text } });
    } else {
      conversation.head = Math.max(conversation.head, seq);
      if (!conversation.isLoaded) this.loadAllSoon();
      else if (conversation.have < seq) return this.pullAfter(conversation).then(() => this.settle(conversation, cid));
    }
    this.settle(conversation, cid);
  }

  settle(conversation, cid) {
    const left = conversation.pending.filter((p) => p.cid !== cid);
    if (left.length === conversation.pending.length) return;
    conversation.pending = left;
    this.saveOutbox();
    this.changed();
  }

  saveOutbox() {
    const items = [...this.conversations.values()].flatMap((c) => c.pending).map(({ preview, ...item }) => item);
    sessionStorage.setItem(this.outboxKey, JSON.stringify(items));
  }

  restoreOutbox() {
    const items = JSON.parse(sessionStorage.getItem(this.outboxKey) || "[]");
    for (const item of items) this.at(item.conversation).pending.push(item);
  }

  // ---- marks ----

  // Delivered moves over what is contiguous; read when the user looks at it. Marks that were not
  // told, or were lost on the way, are told with the next ones.
  sendMarks(conversation, isRead) {
    if (!this.socket.isReady || conversation.left) return;
    const top = conversation.isLoaded ? conversation.have : conversation.head;
    const told = conversation.told, mark = { conversation: conversation.id };
    conversation.delivered = Math.max(conversation.delivered, top);
    if (isRead) {
      conversation.read = Math.max(conversation.read, top);
      if (conversation.unread) { conversation.unread = 0; this.changed(); }
    }
    if (conversation.delivered > told.delivered) mark.delivered = String(told.delivered = conversation.delivered);
    if (conversation.read > told.read) mark.read = String(told.read = conversation.read);
    if (mark.delivered || mark.read) this.socket.tell({ mark: { marks: [mark] } });
  }
}
