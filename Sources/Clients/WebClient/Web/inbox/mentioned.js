// The messages that name or answer the user. A group begins at the read mark that its conversation
// had when it was first listed, so reading takes nothing out of it.
import { Gathering } from "./gathering.js";

const FIRST = 30;
const EARLIER = 10;
const OF_OTHERS = 3; // Of a conversation without unread ones, so many are listed at first.
const PAGE = 200;

export class Mentioned extends Gathering {
  step = 40;

  has(c) {
    return c.calls > 0;
  }

  lookOf(c) {
    return c.calls;
  }

  // A group lists at most `size` above the seq `after`. `earlier` more are wanted before those.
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

  async read(group) {
    const { c } = group;
    if (c.left) return { entries: [], hasEarlier: false, hasLater: false };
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
      const { entries, moreBefore, moreAfter } = await c.mentions.page({
        after: found.entries.at(-1)?.seq ?? group.after,
        limit: Math.min(PAGE, group.size - found.entries.length),
      });
      found.hasEarlier ??= Boolean(moreBefore);
      found.hasLater = Boolean(moreAfter) && entries.length > 0;
      found.entries.push(...entries);
    }
    return found;
  }

  readOffline({ c, entries, after }) {
    const held = c.history.entries.filter((one) => one.seq > after && this.store.callsMe(one));
    const bySeq = new Map([...entries, ...held].map((entry) => [entry.seq, entry]));
    return [...bySeq.values()].sort((a, b) => a.seq - b.seq);
  }
}
