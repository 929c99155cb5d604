// The threads that the user follows, by their newest reply. rows.js adds those with a draft or with
// a reply that is marked unread, which the device knows by itself.
import { number } from "../data/entry.js";
import { Gathering } from "./gathering.js";

const PAGE = 200;

// Answers {root, first?, reply} for each of the summaries, from the entries of their page.
const rowsOf = (c, summaries, entries) =>
  summaries.flatMap((summary) => {
    const root = number(summary.root);
    const first = entries.find(({ seq }) => seq === root) ?? c.history.find(root);
    const reply = entries.findLast((e) => e.thread === root && e.message && !e.message.erased);
    return reply ? { root, first, reply } : [];
  });

// Each is {root, text}.
export const draftsIn = (c) =>
  [...c.threadDesks]
    .map(([root, { draft }]) => ({ root, text: draft.text.trim() }))
    .filter(({ text }) => text);

export const markedIn = ({ mine }) => (mine.markedUnread ? number(mine.unreadFrom) : 0);

export class ThreadLists extends Gathering {
  step = 20;
  size = 5; // A group lists so many at first.
  following = true;

  // Only asking shows whether a conversation has any.
  has(c) {
    return !c.left && c.m > 0;
  }

  // What is unfinished comes first, however long its conversation has been quiet.
  get rest() {
    const isUnfinished = (c) => c.threads.count + markedIn(c) + draftsIn(c).length > 0;
    return super.rest.sort((a, b) => isUnfinished(b) - isUnfinished(a));
  }

  lookOf(c) {
    return `${c.threads.newestSeq} ${c.storedMine.marksRevision}`;
  }

  add(c) {
    return Object.assign(super.add(c), { size: this.size });
  }

  // The whole group is read again, so its size doubles to keep the work in proportion.
  extend(group) {
    group.size = 2 * Math.max(group.size, this.step);
    group.isDue = true;
  }

  async read({ c, size }) {
    const { following } = this;
    const threads = [];
    let page = {};
    do {
      const limit = Math.min(PAGE, size - threads.length);
      page = await c.threads.fetch("thread-list", { following, before: page.firstSeq, limit });
      threads.push(...rowsOf(c, page.threads || [], page.entries));
    } while (page.moreBefore && threads.length < size);
    const shown = threads.flatMap(({ first, reply }) => (first ? [first, reply] : reply));
    if (shown.some(({ message }) => message?.encrypted)) await this.store.wantEncryption();
    return { entries: [], threads, hasLater: Boolean(page.moreBefore) };
  }

  readOffline(group) {
    const { c, threads } = group;
    const known = c.threads.from(0).filter((one) => one.following || !this.following);
    const rows = [...threads, ...rowsOf(c, known, c.history.entries)];
    group.threads = [...new Map(rows.map((row) => [row.root, row])).values()].sort(
      (a, b) => b.reply.seq - a.reply.seq,
    );
    return [];
  }
}
