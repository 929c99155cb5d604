// What the client knows, and what the server's frames do to it.
//
// Four shapes pass from this folder through the whole client:
//
//   c       A Conversation; conversation.js declares its fields. `store.at(id)` makes one for any
//           id, and its `kind` is empty until the server has described it.
//   entry   One step of a conversation's log: {conversation, seq, m, atMs, from, cid?} and one of
//           message, edit, erase, reaction, pin, membership, settings, expiry and callEnded. `m`
//           counts the messages so far. `entryOf` turns the protocol's 64-bit strings into
//           numbers. A message is {text?, media?, mentions?, replyTo, reactions?, revision,
//           editedAtMs, erased?, call?}.
//           If it has `encrypted`, encryption/reader.js describes its `state`. An entry that is
//           a reply in a thread has `thread` and `isHidden`; see `placed` in entry.js.
//   item    A message in the outbox: {id, conversation, epoch, order, body, files, error?, code?,
//           triedAt?, isCancelled?, cancelledAtMs?, change?, targetCid?}. `body` has the fields of
//           a send, `files` the ids of uploads, and `triedAt` the conversation's head at the first
//           try. message/changes.js describes `change`. `targetCid` is the cid of the message that
//           it answers or changes. A reply in a thread also has its root's in `body.threadCid`.
//   user    {id, username, displayName, avatar?, avatarUrl?, guest?, bot?, deleted?}.
//           `store.user(id)` answers a placeholder until the server has told. Programs have `bot`;
//           among them, webhooks have no user name.
//
// The store emits these events:
//
//   change     Anything has changed.
//   news       A message is new and unread, or an edit has made an unread one name the user.
//   erased     Entries are gone; the detail is a test for them.
//   deleted    A conversation is deleted for everybody. It still has its kind and title.
//   presence   Somebody has come or gone.
//   people     There may be new people to watch.
//   encryption The code for encryption has loaded.
//   refused    The server has refused a change of the user's own settings; the detail says why.
//   restored   The server has gone back to a backup.
//   signal     A browser in a call has said something; the detail is the frame. See calls/call.js.
import { t, withWords } from "../parts/words.js";
import { uuid } from "./api.js";
import { Conversation } from "./conversation.js";
import { entryOf, number, SERVER } from "./entry.js";
import { ignoreExpected } from "./failure.js";
import { Keeper } from "./keeper.js";
import { Link } from "./link.js";
import { Marks } from "./marks.js";
import { names } from "./mentions.js";
import { Outbox } from "./outbox.js";
import { Own } from "./own.js";
import { Relations } from "./relations.js";
import { Retries } from "./retries.js";
import { LocalDatabase } from "./shelf.js";
import { Users } from "./users.js";

const CLOCK_SLACK_MS = 60_000; // nodes' clocks differ by less
const SOON_MS = 300;
// Of the conversations with unread messages, this many are loaded before they are opened.
const FOLLOWED = 50;
const FOLLOWED_UNREAD = 60; // The first page of a history holds no more.

export class Store extends EventTarget {
  api;
  me;
  device;
  shelf;
  link;
  retries;
  users;
  relations;
  marks;
  outbox;
  own;
  keeper;
  stays; // The session outlasts the tab.

  encryption; // encryption/encryption.js is here once it has loaded.
  screens; // So is encryption/screens/screens.js, which only views use.
  loadingEncryption;
  hadEncryption; // The user has met encryption on this device.
  mayEncrypt; // The server lets people begin with encryption.

  conversations = new Map(); // id → Conversation
  isListed = false; // The server's list of conversations has been read.
  isPartial = false; // A part of the cluster is down, so lists may lack items.
  newestMs = 0;
  clockAheadMs = 0; // The server's clock is ahead of this device's by so much.
  account = {}; // The user has these rights and settings.
  registration = {}; // It says who may make an account.
  roomPrefix; // The addresses of Jitsi rooms begin with it.
  hasCalls; // The server passes calls on.
  calls; // calls/screens/screens.js is here once it has loaded. Only views use it.
  loadingCalls;

  // A new connection resumes from these.
  epoch = null;
  position = "";
  pendingPosition;
  usersMs = 0;

  stale = new Set(); // These conversations are read again when the timer `soon` fires.
  soon;
  isFollowing = false;
  isFollowDue = false;

  constructor(api, session) {
    super();
    this.api = api;
    this.me = session.user;
    this.device = session.device;
    this.stays = session.stays;
    this.hadEncryption = `magpie.encryption.${this.me.id}` in localStorage;
    this.shelf = new LocalDatabase(this.me.id);
    this.link = new Link(api, session, (nowMs) => this.resumeMark(nowMs));
    this.retries = new Retries(this.link);
    this.users = new Users(this);
    this.relations = new Relations(this);
    this.marks = new Marks(this);
    this.outbox = new Outbox(this);
    this.own = new Own(this);
    this.keeper = new Keeper(this, session.stays);
    api.onPartial = () => this.awaitWhole();
    this.link.addEventListener("ready", ({ detail }) => this.takeReady(detail));
    this.link.addEventListener("frame", ({ detail }) => this.take(detail));
    this.link.addEventListener("pong", ({ detail }) => this.takePong(detail));
  }

  async start() {
    if (this.hadEncryption) await this.wantEncryption();
    await this.keeper.restore();
    await this.marks.restore();
    await this.outbox.adoptFormer();
    await this.outbox.restore();
    this.link.start();
  }

  emit(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
  changed() {
    this.emit("change");
  }

  at(id) {
    if (!this.conversations.has(id)) this.conversations.set(id, new Conversation(this, id));
    return this.conversations.get(id);
  }

  // The newest first; groups that one left come last.
  sorted() {
    return [...this.conversations.values()]
      .filter((c) => c.kind)
      .sort((a, b) => a.left - b.left || b.lastAtMs - a.lastAtMs);
  }

  user(id) {
    return this.users.get(id);
  }
  name(id) {
    return this.user(id).displayName || this.user(id).username;
  }
  stateOf(id) {
    return this.users.presence.get(id)?.state;
  }
  titleOf(c) {
    return c.isGroup ? c.title || t("group") : c.peer ? this.name(c.peer) : t("notesToYourself");
  }

  // Whether a message names or answers the user. An old reply does not say whom it answers. A
  // reply in a thread names its root in `replyTo` if it quotes nothing.
  callsMe({ conversation, from, thread, message }) {
    const { id } = this.me;
    if (!message || from === id || this.relations.blocked.has(from)) return false;
    const { replyTo, replyToUser } = message;
    const isQuote = replyTo > 0 && replyTo !== thread;
    const answered = replyToUser ?? (isQuote && this.at(conversation).history.find(replyTo)?.from);
    return answered === id || names(message, id);
  }

  // Whose picture stands for a conversation.
  faceOf(c) {
    return c.peer
      ? this.user(c.peer)
      : {
          id: c.id,
          displayName: this.titleOf(c),
          avatarUrl: c.avatarUrl,
          symbol: c.isNotes && "keep",
        };
  }

  // Why the user cannot write there; "" if they can, as far as they may know. `isReply` is for
  // a message that only its thread shows.
  whyReadOnly(c, isReply) {
    if (c.left) return t("noLongerMember");
    if (c.adminsOnly && !c.isAdmin && !(isReply && c.membersReply))
      return c.membersReply ? t("onlyRepliesHere") : t("onlyAdminsCanWrite");
    if (c.peer && this.user(c.peer).deleted) return t("thisAccountWasDeleted");
    return this.relations.blocked.has(c.peer) ? t("youHaveBlocked", { name: this.titleOf(c) }) : "";
  }

  // Guests and restricted accounts find no people and no groups, and begin no conversations.
  get isConfined() {
    return Boolean(this.me.guest || (this.account.user ?? this.me).restricted);
  }

  // On a closed server, the invitations of members work only for people who have an account.
  get mayInviteNewcomers() {
    return this.account.mayInvite && (this.account.operator || this.registration.mode !== "closed");
  }

  // ---- encryption, whose code only those load who meet it ----

  loadEncryption() {
    this.loadingEncryption ??= withWords(() => import("../encryption/encryption.js"), "encryption")
      .then(({ Encryption }) => new Encryption(this).start())
      .catch((error) => {
        this.loadingEncryption = null;
        throw error;
      });
    return this.loadingEncryption;
  }

  wantEncryption() {
    this.hadEncryption = true;
    return this.loadEncryption().catch(ignoreExpected);
  }

  // Before the first words or files of a direct conversation leave: either person may have set up
  // encryption since this page last asked, and no frame tells of that.
  async lookForKeys(c) {
    const isNew = c.kind === "DIRECT" && !c.m && !c.isEncrypted;
    if (!isNew || this.me.guest || this.mayEncrypt === false) return;
    if (!this.encryption && !(await this.hasIdentity())) return;
    this.hadEncryption = true;
    await (await this.loadEncryption()).lookForKeys(c);
  }

  // Before all nodes are upgraded, nobody has keys. Any other failure leaves the question open.
  async hasIdentity() {
    const own = await this.api.callOnce("GET", "v1/me/identities").catch((error) => {
      if (error.reason !== "older_nodes") throw error;
    });
    return own?.identities?.length > 0;
  }

  // ---- asking the server ----

  // No frame tells of new rights, so they are read again where they count. Offline, the known ones
  // stay.
  async loadAccount() {
    if (!this.link.isReady) return;
    await this.retries.run("account", async () => {
      [this.account, this.registration] = await Promise.all([
        this.api.get("v1/me/account"),
        this.api.get("v1/registration"),
      ]);
      this.changed();
    });
  }

  // The change shows at once, and waits for the server.
  async setMine(c, change) {
    this.own.set(c, change);
  }

  saveDrafts() {
    for (const c of this.conversations.values()) c.draft.save();
  }

  // A send, edit, erase, react or pin.
  async write(c, verb, body, cid = uuid()) {
    const hasWords = verb === "send" || verb === "edit";
    if (hasWords && c.isEncrypted) await (await this.loadEncryption()).write(c, verb, body, cid);
    else await this.request(c, verb, body, cid);
  }

  // The entry need not come back on this socket, so it is put in place here. The server puts an
  // answer to a reply into its thread.
  async request(c, verb, { threadCid, ...body }, cid) {
    const { sent } = await this.link.request({ [verb]: { ...body, conversation: c.id, cid } });
    const seq = number(sent.seq);
    const quoted =
      body.replyTo && !body.thread && (c.history.find(body.replyTo) ?? { thread: true });
    const isKnown = !sent.duplicate && !body.media?.length && !body.call && !quoted?.thread;
    const kind = { send: "message", react: "reaction" }[verb] || verb;
    const inThread = body.thread && !body.encrypted && { replyTo: body.replyTo || body.thread };
    const entry = isKnown
      ? { ...sent, from: this.me.id, [kind]: { ...body, ...inThread } }
      : await c.history.fetch(seq);
    if (entry) this.link.echo({ entry });
  }

  // Messages that are as asked; the names of people and conversations may come later.
  async search(fields) {
    const { results } = await this.link.request({ search: fields });
    const hits = (results.hits || []).map(({ entry, snippet = "", highlights = [] }) => ({
      key: `${entry.conversation}-${entry.seq}`,
      entry: entryOf(entry),
      snippet,
      highlights,
    }));
    this.users.learnFrom(hits.map((hit) => hit.entry));
    for (const id of new Set(hits.map((hit) => hit.entry.conversation))) this.known(id);
    return { ...results, hits, cursor: results.cursor || null, atLeast: number(results.atLeast) };
  }

  // ---- what conversations there are, and who is in them ----

  async describe(views) {
    const described = views.map((view) => {
      const c = this.at(view.id);
      c.describe(view);
      if (!this.isListed) c.announced = c.head;
      return c;
    });
    this.newestMs = this.sorted()[0]?.lastAtMs;
    this.changed();
    await this.users.learn([
      this.me.id,
      ...described.flatMap((c) => c.members.map((member) => member.user)),
    ]);
    await this.users.learnFrom(described.flatMap((c) => [c.last, c.newest.held]).filter(Boolean));
    this.emit("people");
  }

  // The conversations that one belongs to, or the groups that one left.
  async loadList(left = false) {
    const views = await this.api.all("v1/conversations", "conversations", { left });
    await this.describe(views);
    return Object.assign(new Set(views.map((view) => view.id)), { isPartial: views.isPartial });
  }

  async loadAll() {
    // Of some conversations, the shelf has only what the user wrote.
    const before = [...this.conversations.values()].filter((c) =>
      c.kind ? !c.left || !c.head : !c.left && (c.draft.text || this.outbox.of(c).length),
    );
    const listed = await this.loadList();
    this.isListed = true;
    // Left or deleted while this device was away, or lost in a restore.
    for (const c of before) if (!listed.isPartial && !listed.has(c.id)) this.learn(c.id);
    for (const c of this.conversations.values()) if (c.kind) this.marks.tellSoon(c);
    this.changed();
    this.follow();
  }

  // One is enough to know whether the list should offer the groups that the user left. Those that
  // this device has may have been deleted.
  async loadLeft() {
    const before = this.sorted().filter((c) => c.left && c.head);
    if (!before.length) {
      const fields = { left: true, limit: 1 };
      return this.describe(
        (await this.api.part("v1/conversations", "conversations", fields)).items,
      );
    }
    const listed = await this.loadList(true);
    for (const c of before) if (!listed.isPartial && !listed.has(c.id)) this.learn(c.id);
  }

  loadAllOrRetry() {
    return this.retries.run("list", () => this.loadAll());
  }

  loadLists() {
    if (!this.me.guest) {
      this.relations.loading = this.retries.run("relations", () => this.relations.load());
      this.retries.run("left", () => this.loadLeft());
    }
    return this.loadAllOrRetry();
  }

  // Asking for one item spares a cluster in trouble. Each partial answer leads here again.
  awaitWhole() {
    this.isPartial = true;
    this.changed();
    this.retries.later("whole", async () => {
      if ((await this.api.part("v1/conversations", "conversations", { limit: 1 })).isPartial)
        return;
      this.isPartial = false;
      await this.loadLists();
    });
  }

  // Brings a conversation's entries up to its head.
  catchUp(c) {
    return this.retries.run(c, () => c.history.load());
  }

  // One that is in no list, as a group that one left, is asked for.
  async known(id) {
    return this.at(id).kind ? this.at(id) : this.learn(id);
  }

  async learn(id) {
    await this.retries.run(id, async () => {
      try {
        await this.describe([await this.api.conversation(id)]);
      } catch (error) {
        if (error.code !== "not_found") throw error;
        const c = this.at(id);
        c.left = true;
        // It began after the backup. It stays in the list only for what the user has not sent.
        if (!c.head && !c.draft.text && !this.outbox.of(c).length) c.kind = "";
      }
      this.changed();
      this.follow();
    });
    return this.at(id);
  }

  // Many conversations, or null for all, take one reading of the list.
  learnSoon(c, afterMs = SOON_MS) {
    this.stale.add(c);
    this.soon ??= setTimeout(() => {
      const stale = [...this.stale];
      this.stale.clear();
      this.soon = null;
      if (!this.link.isReady) return;
      if (stale.length > 3 || stale.includes(null)) this.loadAllOrRetry();
      else for (const { id } of stale) this.learn(id);
    }, afterMs);
  }

  // Keeps histories at the head: those with few unread messages, to be read offline; those with
  // news since the page opened, to tell of it; those that end in an expiry, for their preview; and
  // those that are on this device anyway, so that what was erased leaves it.
  async follow() {
    this.isFollowDue = true;
    if (this.isFollowing) return;
    this.isFollowing = true;
    while (this.isFollowDue && this.isListed && this.link.isReady) {
      this.isFollowDue = false;
      for (const [index, c] of this.sorted().entries()) {
        const { history, unread, head, last } = c;
        const hasNews =
          c.threads.count || (unread && (unread <= FOLLOWED_UNREAD || c.announced < head));
        const isWanted =
          history.isLoaded ||
          (history.shelved && history.shelved < head) ||
          ((hasNews || last?.expiry) && index < FOLLOWED);
        if (isWanted && history.isBehind) await this.catchUp(c);
      }
    }
    this.isFollowing = false;
  }

  // The addresses of pictures run out.
  renewPictures() {
    if (!this.link.isReady) return;
    const { renewedMs } = this.users;
    this.users.renewOld();
    if (renewedMs !== this.users.renewedMs && this.sorted().some((c) => c.avatarUrl))
      this.learnSoon(null);
  }

  // ---- what the socket brings ----

  // What auth sends so that the server streams what is missing. The newest 200 loaded
  // conversations.
  resumeMark(nowMs) {
    if (!this.isListed) return null;
    const have = Object.fromEntries(
      this.sorted()
        .filter((c) => c.history.have)
        .slice(0, 200)
        .map((c) => [c.id, c.history.have]),
    );
    // A time that is still to come was told by a wrong clock.
    return {
      epoch: this.epoch,
      position: this.position,
      have,
      usersMs: this.usersMs <= nowMs ? this.usersMs : 0,
    };
  }

  async takeReady(ready) {
    const epoch = String(ready.epoch || "0");
    if (this.epoch !== null && this.epoch !== epoch) this.forgetEpoch();
    Object.assign(this, {
      epoch,
      pendingPosition: ready.position,
      clockAheadMs: ready.clockAheadMs || 0,
      usersMs: this.usersMs || number(ready.serverTimeMs),
    });
    for (const c of this.conversations.values()) {
      c.threads.outdate();
      for (const desk of c.threadDesks.values())
        if (desk.draft.epoch && desk.draft.epoch !== epoch) desk.handOver(c);
    }
    this.takeChanged(ready);
    this.marks.restore();
    this.outbox.restore();
    this.keeper.takePushed();
    this.users.renewOld();
    this.loadAccount();
    this.retries.run("calls", async () => {
      const { user, jitsiUrl, calls, encryption = false } = await this.api.get("v1/me");
      this.users.take(user);
      this.hasCalls = calls;
      this.roomPrefix = jitsiUrl?.replace(/\/*$/, "/magpie-");
      this.changed();
      const mayHaveKeys = encryption && !this.me.guest;
      if (this.hadEncryption || (mayHaveKeys && (await this.hasIdentity().catch(ignoreExpected))))
        await this.wantEncryption();
      this.mayEncrypt = encryption;
      this.changed();
    });
    await this.loadLists();
    this.saveDrafts();
  }

  // The server was restored from a backup.
  forgetEpoch() {
    Object.assign(this, { position: "", isListed: false });
    this.users.renewedMs = 0;
    this.shelf.clear();
    for (const c of this.conversations.values()) c.forgetEpoch();
    this.emit("erased", () => true);
    this.emit("restored");
  }

  takePong({ position, serverTimeMs }) {
    this.position = position || this.position;
    this.usersMs = number(serverTimeMs);
    this.follow();
  }

  take({ entry, gap, changed, mark, own, user, mine, relation, typing, presence, signal }) {
    if (signal) return this.emit("signal", { ...signal, seq: number(signal.seq) });
    if (entry) this.takeEntry(entry);
    else if (gap) this.takeGap(this.at(gap.conversation), number(gap.head));
    else if (changed) this.takeChanged(changed);
    else if (mark) this.marks.take(mark);
    else if (own) this.marks.takeOwn(own);
    else if (user) this.users.take(user);
    else if (mine) this.takeMine(this.at(mine.conversation), mine);
    else if (relation) this.relations.take(relation);
    else if (presence) this.users.takePresence(presence);
    else if (typing && typing.user !== this.me.id)
      this.at(typing.conversation).startsTyping(typing.user, number(typing.thread));
    this.changed();
  }

  // The list is read after each connection, so unknown conversations need no more than this.
  takeChanged({ changed = [], complete }) {
    for (const one of changed) this.at(one.conversation).apply(one);
    if (complete) this.position = this.pendingPosition;
    this.changed();
  }

  takeMine(c, mine) {
    c.takeMine(mine);
    if (c.threads.takeRevision(mine)) this.learnSoon(c);
  }

  takeGap(c, head) {
    c.head = Math.max(c.head, head);
    c.threads.outdate();
    if (c.history.isLoaded) this.catchUp(c);
    this.learnSoon(c);
  }

  takeEntry(raw) {
    const entry = entryOf(raw);
    const c = this.at(entry.conversation);
    const { history } = c;
    const isOnline = this.link.isReady;
    if (entry.seq > c.head) {
      // After a jump something was missed. After a time far back, the server's clock was corrected.
      if (entry.seq > c.head + 1 || !c.kind) this.learnSoon(c);
      if (this.newestMs > entry.atMs + CLOCK_SLACK_MS) this.learnSoon(null);
      this.newestMs = entry.atMs;
      c.advance(entry);
      c.stopsTyping(entry.from);
      if (entry.message) this.watchWriter(c, entry.from);
      if (entry.from !== this.me.id) this.marks.tellSoon(c);
    }
    history.take(entry);
    this.noteEntry(c, entry);
    const isFollowed = history.isLoaded || history.shelved || c.unread || c.threads.count;
    if (isOnline && c.kind && history.isBehind && isFollowed) this.catchUp(c);
    // Changed names are told only to those who share a conversation, so they are read again after a
    // return.
    if (entry.membership?.change === "JOINED") {
      this.users.renew(
        entry.membership.user === this.me.id
          ? [...history.entries.map((e) => e.from), ...c.members.map((m) => m.user)]
          : [entry.membership.user],
      );
    }
    if (entry.expiry) this.marks.recount(c);
    if (entry.membership || entry.settings || entry.expiry)
      this.learnSoon(c, entry.expiry ? SOON_MS : 0);
    if (entry.erase) {
      this.emit(
        "erased",
        ({ conversation, seq }) => conversation === c.id && seq === number(entry.erase.target),
      );
      // An admin who erases a message may not have written it, and the server never has.
      if (
        number(entry.erase.target) > c.read &&
        !this.marks.recount(c) &&
        [this.me.id, SERVER].includes(entry.from)
      )
        this.learnSoon(c);
    }
    if (isOnline) this.users.learnFrom([entry]);
    this.changed();
  }

  // For every entry, whether it was pushed, pulled or on the shelf.
  noteEntry(c, entry) {
    if (entry.from === this.me.id) this.outbox.settle(entry);
    c.threads.note(entry);
    const loading =
      (entry.message?.encrypted || entry.settings?.encryption) && this.wantEncryption();
    if (!this.isListed || entry.seq <= c.announced || !c.awaits(entry)) return;
    c.announced = entry.seq;
    const announce = () => c.awaits(entry) && this.emit("news", entry);
    if (loading) loading.then((encryption) => encryption?.open([entry])).then(announce);
    else announce();
  }

  // Somebody's first message may make their presence visible, which only a new watch brings.
  watchWriter({ writers }, user) {
    if (writers.has(user) || this.stateOf(user) !== "OFFLINE") return;
    writers.add(user);
    this.link.tell({ watch: { users: [user] } });
    this.users.renew([user]); // Their status may have become visible too.
  }
}
