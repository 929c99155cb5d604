// Takes what blocked people have written out of the counts of mentions and of followed threads.
//
// The server counts it like anything else, so the page marks it as done there. The store leaves
// live entries of blocked people out of its counts until then.
import { number } from "../data/entry.js";

const PAGE = 200;

export class Blocked {
  #store;
  #checked = new Set(); // The counts of these conversations have nothing of a blocked person.
  #due = new Set(); // These conversations are checked even if nothing counts there.
  #isRunning = false;

  constructor(store) {
    this.#store = store;
    const checkAll = () => {
      this.#checked.clear();
      this.#run();
    };
    store.relations.addEventListener("change", checkAll);
    store.link.addEventListener("frame", ({ detail }) => this.#take(detail));
    store.addEventListener("change", () => this.#run());
    checkAll();
  }

  #isBlocked({ from }) {
    return this.#store.relations.blocked.has(from);
  }

  #take({ entry, gap, changed }) {
    const store = this.#store;
    const content = entry?.message ?? entry?.edit;
    const mayCount = content?.replyTo || content?.thread || content?.mentions?.length;
    if (mayCount && this.#isBlocked(entry) && store.link.isHolder)
      this.#due.add(store.at(entry.conversation));
    if (gap) this.#checked.delete(store.at(gap.conversation));
    for (const one of changed?.changed || []) this.#checked.delete(store.at(one.conversation));
    this.#run();
  }

  #next() {
    const { conversations, link, relations } = this.#store;
    if (!link.isReady || !relations.blocked.size) return undefined;
    return [...conversations.values()].find(
      (c) => this.#due.has(c) || (c.calls + c.threads.count > 0 && !this.#checked.has(c)),
    );
  }

  async #run() {
    if (this.#isRunning) return;
    this.#isRunning = true;
    for (let c = this.#next(); c; c = this.#next()) {
      this.#due.delete(c);
      this.#checked.add(c);
      await this.#check(c);
    }
    this.#isRunning = false;
  }

  #check(c) {
    return this.#store.retries.run(`blocked ${c.id}`, async () => {
      await this.#settleMentions(c);
      if (c.threads.exist) await this.#readThreads(c);
    });
  }

  async #settleMentions(c) {
    for (let after = 0; after !== undefined; ) {
      const { entries, moreAfter } = await c.mentions.page({ after, limit: PAGE, unread: true });
      for (const { seq } of entries.filter((entry) => this.#isBlocked(entry)))
        this.#store.marks.change(c, { mention: seq });
      after = moreAfter ? entries.at(-1)?.seq : undefined;
    }
  }

  // A thread has one mark, so it moves only as far as the first unread reply of somebody else.
  async #readThreads(c) {
    const { threads = [] } = await c.threads.fetch("threads", {});
    for (const { root, writers = [] } of threads) {
      if (!writers.some((from) => this.#isBlocked({ from }))) continue;
      const after = String(c.threads.readIn(number(root)));
      const { entries } = await c.threads.fetch(`threads/${root}`, { after, limit: PAGE });
      const unread = entries.filter((entry) => c.threads.isUnread(entry) || c.isUnread(entry));
      const end = unread.findIndex((entry) => !this.#isBlocked(entry));
      const last = end < 0 ? unread.at(-1) : unread[end - 1];
      if (last) this.#store.marks.readThread(c, number(root), last.seq);
    }
  }
}
