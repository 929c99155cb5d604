// Messages from many conversations, in a group for each. The groups are read only while they are
// on the screen: together where one call can do that, and otherwise a few at a time.
//
// A subclass says which messages these are:
//
//   step           So many conversations are added at a time.
//   has(c)         Whether a conversation has any.
//   lookOf(c)      A value that changes when they do.
//   read(group)    Answers {entries, hasEarlier?, hasLater?}, the oldest first.
//   loadTogether   Optional: starts to `load` some of the groups that are due, from one answer.
//   readOffline    The same from what the device has; it answers only the entries.
//   extend         Lets the next `read` of a group bring earlier or later ones.
import { number } from "../data/entry.js";
import { ignoreExpected, messageOf } from "../data/failure.js";

const AT_ONCE = 3;

class Group {
  c;
  entries = [];
  threads = []; // mentioned.js describes them.
  hasEarlier = false;
  hasLater = false;
  head; // The conversation had this head, and this look, when it was last read.
  look;
  isDue = true;
  isStale = false; // The entries may have been edited or erased.
  isLoading = false;
  wasRead = false;
  problem = "";

  constructor(c) {
    this.c = c;
  }

  // All that it shows.
  get shown() {
    const ofThreads = this.threads.flatMap(({ first, reply }) => (first ? [first, reply] : reply));
    return [...this.entries, ...ofThreads];
  }

  outdate() {
    this.isDue = this.isStale = true;
  }
}

export class Gathering {
  store;
  groups = new Map(); // conversation → Group. Their order stays, whatever happens in the list.
  steps = 1;

  constructor(store) {
    this.store = store;
    store.link.addEventListener("ready", () => this.outdate(() => true));
    store.link.addEventListener("frame", ({ detail }) => this.take(detail));
    store.addEventListener("restored", () => this.clear());
    store.addEventListener("erased", ({ detail: isGone }) => {
      this.outdate(({ shown, isLoading }) => isLoading || shown.some(isGone));
      for (const group of this.groups.values()) {
        group.entries = group.entries.filter((entry) => !isGone(entry));
        group.threads = group.threads.filter(
          ({ first, reply }) => !isGone(reply) && !(first && isGone(first)),
        );
      }
    });
  }

  clear() {
    this.groups.clear();
    this.steps = 1;
  }

  outdate(isMeant) {
    for (const group of this.groups.values()) if (isMeant(group)) group.outdate();
  }

  take({ entry, gap }) {
    const group = this.groups.get(this.store.conversations.get((entry || gap)?.conversation));
    const target = number(entry?.edit?.target);
    if (gap || (target && (group?.isLoading || group?.shown.some(({ seq }) => seq === target))))
      group?.outdate();
  }

  // The screen opens, or the user tries again.
  renew() {
    this.outdate(({ c, head, problem }) => problem || head !== c.head);
  }

  get isLoading() {
    return [...this.groups.values()].some(({ isDue, isLoading }) => isDue || isLoading);
  }

  // Whether each group has been read at least once.
  get isWhole() {
    return [...this.groups.values()].every(({ wasRead }) => wasRead);
  }

  get problem() {
    return [...this.groups.values()].find(({ problem }) => problem)?.problem;
  }

  // The conversations that wait for room.
  get rest() {
    return this.store.sorted().filter((c) => this.has(c) && !this.groups.has(c));
  }

  get hasMore() {
    return this.rest.length > 0;
  }

  showMore() {
    this.steps += 1;
  }

  add(c) {
    const group = new Group(c);
    this.groups.set(c, group);
    return group;
  }

  // Before each painting. Each load ends with a change of the store, which brings the next.
  update() {
    const { groups, store } = this;
    const room = Math.max(0, this.steps * this.step - groups.size);
    for (const c of this.rest.slice(0, room)) this.add(c);
    const all = [...groups.values()];
    for (const group of all) group.isDue ||= group.look !== this.lookOf(group.c);
    const due = () => all.filter(({ isDue, isLoading }) => isDue && !isLoading);
    if (store.link.isReady) this.loadTogether?.(due());
    let running = all.filter(({ isLoading }) => isLoading).length;
    for (const group of due()) if (running++ < AT_ONCE) this.load(group);
    // The device may have got further keys.
    store.encryption?.open(all.flatMap(({ shown }) => shown)).catch(ignoreExpected);
  }

  // If `read` answers nothing, the group stays due.
  async load(group, read = (isStale) => this.read(group, isStale)) {
    const { store } = this;
    const { c, isStale } = group;
    const look = this.lookOf(c);
    Object.assign(group, { head: c.head, look, isDue: false, isStale: false, isLoading: true });
    try {
      if (!store.link.isReady) await c.history.restore();
      const found = store.link.isReady
        ? await read(isStale)
        : { entries: this.readOffline(group), hasEarlier: false, hasLater: false };
      if (!found) {
        Object.assign(group, { isDue: true, isLoading: false });
        store.changed();
        return;
      }
      if (found.entries.some(({ message }) => message?.encrypted))
        await (await store.wantEncryption())?.open(found.entries);
      if (store.link.isReady) await store.users.learnFrom(found.entries);
      Object.assign(group, found, { problem: "" });
    } catch (problem) {
      group.problem = messageOf(problem);
      group.isStale ||= isStale;
    }
    Object.assign(group, { isLoading: false, wasRead: true });
    store.changed();
  }
}
