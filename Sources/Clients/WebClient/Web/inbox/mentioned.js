// The messages that name or answer the user, and the followed threads with new replies. A group
// begins at the read mark that its conversation had when it was first listed, and keeps its threads,
// so reading takes nothing out of it.
import { entryOf, number } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { Gathering } from "./gathering.js";

const FIRST = 30; // The server's inbox has as many of each conversation.
const EARLIER = 10;
const OF_OTHERS = 3; // Of a conversation without unread ones, so many are listed at first.
const PAGE = 200;

// The entries of `later` replace those with the same seqs.
const merged = (earlier, later) =>
  [...new Map([...earlier, ...later].map((entry) => [entry.seq, entry])).values()].sort(
    (a, b) => a.seq - b.seq,
  );

const keptBelow = ({ entries, after }) =>
  entries.filter((entry) => entry.isHidden && entry.seq <= after);

// Another device may have dealt with some.
const withDone = (entries, unread = []) =>
  entries.map((entry) => Object.assign(entry, { isDone: !unread.includes(String(entry.seq)) }));

export class Mentioned extends Gathering {
  step = 40;
  next = {}; // After `steps` steps, the server's inbox goes on at `cursor`.
  onFirstPart = () => {}; // It gets the promise of that part, which has more than mentions.

  has(c) {
    return c.calls + c.threads.count > 0;
  }

  lookOf(c) {
    return `${c.calls} ${c.threads.unread}`;
  }

  // A group lists at most `size` above the seq `after`. `earlier` more are wanted before those.
  // Each of `threads` is {root, first?, reply}: the root's seq, its entry and the newest reply.
  add(c) {
    return Object.assign(super.add(c), { after: c.read, size: FIRST, earlier: 0 });
  }

  // Only asking shows which of these have any that are read.
  get others() {
    return this.store.sorted().filter((c) => !c.left && !c.isNotes && !this.groups.has(c));
  }

  get hasMore() {
    return this.others.length > 0;
  }

  showMore() {
    if (!this.rest.length)
      for (const c of this.others.slice(0, this.step)) this.add(c).earlier = OF_OTHERS;
    super.showMore();
  }

  // The whole group is read again, so its size doubles to keep the work in proportion.
  extend(group, isEarlier) {
    if (isEarlier) group.earlier = Math.max(EARLIER, Math.min(PAGE, group.entries.length));
    else group.size *= 2;
    group.isDue = true;
  }

  // One call brings the groups that begin at their read marks.
  loadTogether(due) {
    const groups = due.filter(
      ({ c, after, size, earlier, isAlone }) =>
        this.has(c) &&
        after === c.read &&
        size === FIRST &&
        !(earlier || isAlone || this.store.marks.isAhead(c)),
    );
    if (groups.length < 2) return;
    const asked = this.ask();
    for (const group of groups) this.load(group, () => this.readFrom(asked, group));
  }

  // Answers the items by conversation; none if the call fails.
  async ask() {
    const { store, step, steps, next } = this;
    const cursor = steps === next.steps + 1 ? next.cursor : undefined;
    const limit = cursor ? step : Math.min(PAGE, steps * step);
    const asked = store.api.get("v1/inbox", { cursor, limit });
    if (!cursor) this.onFirstPart(asked);
    const answer = await asked.catch(ignoreExpected);
    const items = answer?.items || [];
    this.next = { steps, cursor: answer?.cursor };
    const pages = items.flatMap(({ mentions, threads = {} }) => [mentions, threads]);
    await store.users.learnFrom(pages.flatMap(({ entries = [] }) => entries));
    return new Map(items.map((item) => [item.mentions.conversation, item]));
  }

  // A group that the answer lacks is read alone. That also tells why, if its shard is down.
  async readFrom(asked, group) {
    const { c, after } = group;
    const item = async () => (await asked).get(c.id);
    const unreadThreads = async () => (await item())?.threads ?? {};
    const threads = c.threads.unread && (await c.threads.receive(unreadThreads));
    const page = (await item())?.mentions;
    const found = (page?.entries || []).map((raw) => entryOf({ ...raw, conversation: c.id }));
    group.isAlone = !page || (page.moreAfter && !(found.at(-1)?.seq > after));
    if (group.isAlone) return undefined;
    const entries = merged(keptBelow(group), withDone(found, page.unread));
    return {
      entries,
      hasEarlier: Boolean(page.moreBefore),
      hasLater: Boolean(page.moreAfter),
      threads: this.threadsOf(group, threads, entries),
    };
  }

  async read(group) {
    const { c } = group;
    group.isAlone = false;
    if (c.left) return { entries: [], threads: [], hasEarlier: false, hasLater: false };
    const found = await this.readAbove(group);
    const below = await this.readBelow(group);
    const entries = merged(below, found.entries);
    const threads = c.threads.unread && (await c.threads.fetch("threads", {}));
    return { ...found, entries, threads: this.threadsOf(group, threads, entries) };
  }

  // The user may have read the conversation beyond a mention in a thread.
  async readBelow(group) {
    const { c, after } = group;
    if (!c.threads.calls) return keptBelow(group);
    const { entries } = await c.mentions.page({ after: 0, limit: PAGE, unread: true });
    return merged(
      keptBelow(group),
      entries.filter(({ seq }) => seq <= after),
    );
  }

  // `page` has the threads that count, if any does.
  threadsOf(group, page, mentions) {
    if (!page) return group.threads;
    const roots = (page.threads || []).map(({ root }) => number(root));
    return this.withThreads(group, roots, page.entries, mentions);
  }

  // A thread whose unread replies all name the user is listed by those.
  withThreads({ c, threads }, roots, entries, mentions) {
    const byRoot = new Map(threads.map((one) => [one.root, one]));
    for (const root of roots) {
      const { unread, calls } = c.threads.countsIn(root);
      const first = entries.find(({ seq }) => seq === root) ?? c.history.find(root);
      const reply = entries.findLast((e) => e.thread === root && e.message && !e.message.erased);
      const shown = mentions.filter((e) => e.thread === root && c.isUnread(e)).length;
      if (reply && unread > calls + shown && c.threads.follows(root))
        byRoot.set(root, { root, first, reply });
    }
    return [...byRoot.values()];
  }

  async readAbove(group) {
    const { c } = group;
    group.after = Math.min(group.after, c.read); // "Mark all as read" can be undone.
    if (group.earlier) {
      const page = await c.mentions.page({ before: group.after + 1, limit: group.earlier });
      const { entries, moreBefore, moreAfter } = page;
      group.earlier = 0;
      group.size += entries.length;
      if (entries.length) group.after = entries[0].seq - 1;
      if (!moreAfter) return { entries, hasEarlier: moreBefore, hasLater: false };
    }
    const found = { entries: [], hasLater: true };
    while (found.hasLater && found.entries.length < group.size) {
      const { entries, moreBefore, moreAfter, unread } = await c.mentions.page({
        after: found.entries.at(-1)?.seq ?? group.after,
        limit: Math.min(PAGE, group.size - found.entries.length),
      });
      found.hasEarlier ??= Boolean(moreBefore);
      found.hasLater = Boolean(moreAfter) && entries.length > 0;
      found.entries.push(...withDone(entries, unread));
    }
    return found;
  }

  readOffline(group) {
    const { c, entries, after } = group;
    const held = c.history.entries.filter(
      (one) => (one.seq > after || c.awaits(one)) && this.store.callsMe(one),
    );
    const roots = c.threads.forMe.map(({ root }) => root);
    group.threads = this.withThreads(group, roots, c.history.entries, held);
    return merged(entries, held);
  }
}
