// Brings the shelf's copy (data/keeper.js) up to date: the list, the entries and people's names.
//
// It marks nothing as read. Each answer is stored as it comes, so the next sync goes on where the
// budget has ended.
//
// No HTTP answer names the epoch. Instead, the server must still have the entry in which a copy
// ends. If it has not, it was restored, and that copy begins anew. Records keep the epoch that the
// page knew, so the page drops them all when it connects.
import { SERVER } from "../data/entry.js";
import { resultOf } from "../data/shelf.js";
import { Copy } from "./copy.js";

const LIST_PARTS = 5; // of 100 conversations
const NEWEST_MAX = 1000; // Of a conversation's new entries, so many are fetched.
const CONTEXT = 20; // A new copy begins so many entries before the first unread one.
const NAMES_PART = 50;

export const isMutedNow = ({ mine }) => Number(mine?.mutedUntilMs) > Date.now();

// The counts without hidden replies, and those of threads.
export const countsOf = (view) => {
  const { unread, unreadMentions, unreadReplies, unreadReplyMentions } = view.threads ?? view;
  const replies = Math.max(unreadReplies ?? 0, unreadReplyMentions ?? 0);
  return { unread: Number(unread ?? 0), mentions: Number(unreadMentions ?? 0), replies };
};

// Entries that the server made have no cid, and a corrected clock changes times.
const isSameEntry = (a, b) =>
  Number(a?.seq) === Number(b?.seq) &&
  (Number(a.atMs) === Number(b.atMs) || (Boolean(a.cid) && a.cid === b.cid));

export class News {
  #sync;
  #api;
  #epoch;
  #outbox;
  #views; // id → the shelf's view of the conversation
  #extents; // id → the seq at which its copy ends
  #due; // These conversations are fetched even without unread messages.
  #blocked; // The user had blocked these people when the page last ran.
  #named; // The shelf has these users, or the server was asked for them.

  constructor(sync, outbox) {
    this.#sync = sync;
    this.#api = sync.api;
    this.#epoch = sync.session.epoch;
    this.#outbox = outbox;
  }

  async fetch() {
    const { database } = this.#sync;
    const views = (await database.all("conversations")).filter(
      ({ epoch }) => epoch === this.#epoch,
    );
    const extents = await database.all("extents");
    this.#views = new Map(views.map((view) => [view.id, view]));
    this.#extents = new Map(extents.map(({ id, have, fetchedSeq }) => [id, fetchedSeq ?? have]));
    this.#blocked = new Set((await database.get("pushed", "blocked"))?.users);
    this.#named = new Set([SERVER, undefined, ...(await database.ids("users"))]);
    this.#due = new Set([
      ...this.#outbox.sent.map(({ conversation }) => conversation),
      ...(await database.ids("pushed")).map((key) => key.split("/")[0]),
    ]);
    const unlisted = new Set(views.filter(({ left }) => !left).map(({ id }) => id));
    let part;
    for (let count = 0; count < LIST_PARTS && (!part || part.cursor); count++) {
      const cursor = part ? `&cursor=${encodeURIComponent(part.cursor)}` : "";
      part = await this.#api.get(`v1/conversations?limit=100${cursor}`);
      if (!part) return;
      if (part.partial) unlisted.clear();
      for (const { id } of part.conversations) unlisted.delete(id);
      const listed = [];
      for (const view of part.conversations) listed.push(await this.#withoutBlocked(view));
      await this.#take(listed);
    }
    // The others were left, deleted or lost in a restore, unless the list goes on.
    const oldestMs = part.cursor ? Number(part.conversations.at(-1)?.activeAtMs) : -1;
    for (const id of unlisted) {
      const old = this.#views.get(id);
      if (Number(old.activeAtMs ?? old.lastAtMs) <= oldestMs) continue;
      const view = await this.#api.get(`v1/conversations/${id}`);
      await this.#take([view ?? { ...old, left: true, last: null }]);
    }
  }

  async #take(views) {
    const lost = new Set(views.filter((view) => this.#isLost(view)).map(({ id }) => id));
    const changed = views.filter((view) => lost.has(view.id) || this.#differs(view));
    await this.#learn(
      changed.flatMap(({ kind, members = [], last }) => [
        last?.from,
        last?.membership?.user,
        ...(kind === "DIRECT" ? members.map(({ user }) => user) : []),
      ]),
    );
    await this.#storeViews(changed, lost);
    for (const id of lost) this.#due.add(id);
    for (const view of [...views].sort((a, b) => this.#rankOf(a) - this.#rankOf(b))) {
      if (this.#isWanted(view)) await this.#catchUp(view);
      await this.#outbox.settle(view.id);
    }
  }

  // A page that was frozen meanwhile sees by the stamp that the shelf has changed.
  async #write(work) {
    await this.#sync.write((stores) => {
      stores.pushed.put({ id: "fetched", stamp: Math.random() });
      return work(stores);
    });
    this.#sync.database.tellTabs("fetched");
  }

  // ---- the list ----

  // Mentions by blocked people are done at once, as in inbox/blocked.js.
  async #withoutBlocked(view) {
    const { unreadMentions, unreadReplyMentions } = view.threads ?? view;
    const hasMentions = unreadMentions > 0 || unreadReplyMentions > 0;
    if (!this.#blocked.size || !hasMentions || !this.#differs(view)) return view;
    const path = `v1/conversations/${view.id}`;
    const page = await this.#api.get(`${path}/mentions?unread=true&after=0&limit=200`);
    const theirs = (page?.entries ?? []).filter(({ from }) => this.#blocked.has(from));
    for (const { seq } of theirs) await this.#api.call("PUT", `${path}/mentions/${seq}`);
    return (theirs.length > 0 && (await this.#api.get(path))) || view;
  }

  // Whether the list alone shows that the server has gone back.
  #isLost({ id, head, last, left }) {
    const old = this.#views.get(id);
    if (!old?.last || left) return false;
    const isAtSameSeq = Number(old.last.seq) === Number(last?.seq);
    return Number(head) < Number(old.head) || (isAtSameSeq && !isSameEntry(old.last, last));
  }

  #differs(view) {
    const look = (one) => {
      const counts = Object.values(countsOf(one));
      return String(
        [one.head, one.read, ...counts, one.left, one.mine?.mutedUntilMs].map((n) => +n || 0),
      );
    };
    return !this.#views.has(view.id) || look(view) !== look(this.#views.get(view.id));
  }

  // What was read offline stays read. The draft and its revision stay as the page knows them, so
  // that the page still compares its own draft with a later one.
  #merged(view, old) {
    const record = { ...view, epoch: this.#epoch };
    if (view.left) record.lastMessage = undefined; // Its erasure would not reach the device.
    if (!old) return record;
    const { revision, draft, draftAtMs } = old.mine ?? {};
    record.mine = { ...view.mine, revision, draft, draftAtMs };
    if (Number(old.read) <= Number(view.read) || Number(old.head) > Number(view.head))
      return record;
    const sinceThen = Number(old.unread) + Number(view.m) - Number(old.m);
    const unread = Math.min(countsOf(view).unread, sinceThen);
    const { mentions, replies } = countsOf(view);
    const counts = { unread, unreadMentions: Math.min(mentions, unread + replies) };
    const threads = view.threads && { ...view.threads, ...counts };
    return { ...record, read: old.read, ...counts, threads };
  }

  // Erasures no longer reach those who have left, so their copy goes.
  async #storeViews(views, lost) {
    if (!views.length) return;
    const records = views.map((view) => this.#merged(view, this.#views.get(view.id)));
    const dropped = views.filter(({ id, left }) => left || lost.has(id)).map(({ id }) => id);
    await this.#write(({ conversations, histories, extents, pushed }) => {
      for (const record of records) conversations.put(record);
      for (const id of dropped) {
        histories.delete(id);
        extents.delete(id);
        pushed.delete(IDBKeyRange.bound(`${id}/`, `${id}/~`));
      }
    });
    for (const id of dropped) this.#extents.delete(id);
    for (const { id, left } of views) if (left) await this.#withdraw(id, () => true);
  }

  // ---- entries ----

  // What is meant for the user comes first, and muted conversations last.
  #rankOf(view) {
    const { unread, mentions, replies } = countsOf(view);
    const isDirect = view.kind === "DIRECT" && unread > 0 && !isMutedNow(view);
    if (isDirect || mentions + replies > 0) return 0;
    if (this.#due.has(view.id)) return 1;
    return isMutedNow(view) ? 3 : 2;
  }

  #isWanted(view) {
    if (view.left) return false;
    if (this.#due.has(view.id)) return true;
    if (this.#extents.has(view.id)) return this.#extents.get(view.id) < Number(view.head);
    const { unread, replies } = countsOf(view);
    return unread + replies > 0;
  }

  #pull({ id }, after) {
    return this.#api.get(`v1/conversations/${id}/entries?after=${after}&limit=200`);
  }

  async #catchUp(view) {
    let { copy, page } = (await this.#resume(view)) ?? (await this.#begin(view));
    while (page) {
      const { entries = [], more } = page;
      await this.#storeEntries(view, copy, entries);
      const isBehind = more && copy.have < Number(view.head);
      page = isBehind && (await this.#pull(view, copy.have));
    }
  }

  // Answers the shelf's copy and the page after it, if nothing lies between them. Below `floor` the
  // user was no member, and has missed what was edited or erased then.
  async #resume(view) {
    const record = await this.#sync.database.get("histories", view.id);
    const copy = new Copy(record);
    const { have, last } = copy;
    const isNear = Number(view.head) - have <= NEWEST_MAX && Number(view.floor) <= have + 1;
    if (record?.epoch !== this.#epoch || have <= Number(view.expiredSeq ?? 0) || !isNear) return;
    const page = await this.#pull(view, have - 1);
    const [first, ...entries] = page?.entries ?? [];
    if (isSameEntry(first, last)) return { copy, page: { entries, more: page.more } };
  }

  async #begin(view) {
    const { id, head, read, expiredSeq = 0 } = view;
    const after = Math.max(Number(expiredSeq), Number(head) - NEWEST_MAX, Number(read) - CONTEXT);
    const isBuried = Number(view.lastMessage?.seq) <= after;
    const isFar = (view.threads || isBuried) && Number(head) - Number(read) > NEWEST_MAX - CONTEXT;
    const page = await (isFar ? this.#pullRoots(view) : this.#pull(view, after));
    const moreBefore = Boolean(page?.moreBefore) && after > Number(expiredSeq);
    const threads = page?.threads ?? [];
    return { copy: new Copy({ id, epoch: this.#epoch, moreBefore, threads }), page };
  }

  // The newest entries might all be replies in a thread, or reactions. The copy then has the
  // conversation without them, and ends in the newest entry, by which the next sync resumes.
  async #pullRoots({ id }) {
    const path = `v1/conversations/${id}/entries`;
    const page = await this.#api.get(`${path}?replies=false&changes=false&limit=200`);
    const end = page && (await this.#api.get(`${path}?around=${page.lastSeq}&limit=1`));
    const last = end?.entries?.find(({ seq }) => seq === page.lastSeq);
    const entries = (page?.entries ?? []).filter(({ seq }) => seq !== last?.seq);
    return last && { ...page, entries: [...entries, last], more: false };
  }

  // What a push has brought is dropped once the copy has it, in its present form.
  async #storeEntries({ id, expiredSeq = 0 }, copy, entries) {
    await this.#learn(
      entries.flatMap(({ from, membership, message }) => [
        from,
        membership?.user,
        ...(message?.mentions ?? []).slice(0, NAMES_PART),
      ]),
    );
    const erased = copy.append(entries.map((entry) => ({ ...entry, conversation: id })));
    await this.#write(async ({ histories, extents, pushed }) => {
      histories.put(copy.record);
      extents.put(copy.extent);
      for (const key of await resultOf(pushed.getAllKeys(IDBKeyRange.bound(`${id}/`, `${id}/~`))))
        if (Number(key.split("/")[1]) <= copy.have) pushed.delete(key);
    });
    if (erased.length || entries.some(({ expiry }) => expiry))
      await this.#withdraw(id, (seq) => erased.includes(seq) || seq <= Number(expiredSeq));
  }

  async #withdraw(id, isGone) {
    for (const shown of await registration.getNotifications())
      if (shown.tag.startsWith(id) && isGone(shown.data?.seq)) shown.close();
  }

  async #learn(users) {
    const ids = [...new Set(users)].filter((id) => !this.#named.has(id));
    for (let i = 0; i < ids.length; i += NAMES_PART) {
      const answer = await this.#api.get(`v1/users?ids=${ids.slice(i, i + NAMES_PART)}`);
      await this.#sync.write(({ users }) => {
        for (const user of answer?.users ?? []) users.put(user);
      });
    }
    for (const id of ids) this.#named.add(id);
  }
}
