// Tells screen readers of direct messages and mentions outside the open conversation. It says who
// and where, not what, and sums up all that comes during the pause after it has spoken.
import { taggedName } from "../data/users.js";
import { inThreadText, threadName } from "../message/thread.js";
import { place } from "../parts/address.js";
import { $ } from "../parts/dom.js";
import { listed, t } from "../parts/words.js";

const PAUSE_MS = 10_000;
const PLACES = 3; // More conversations than these are only counted.

export class Announcer {
  store;
  due = new Map(); // conversation → {count, entry}, with the last entry
  isPausing = false;

  constructor(store) {
    this.store = store;
  }

  take(c, entry) {
    this.due.set(c, { count: (this.due.get(c)?.count ?? 0) + 1, entry });
    if (!this.isPausing) this.speak();
  }

  speak() {
    const due = [...this.due].filter(
      ([c, { entry }]) => c.awaits(entry) && !(c.id === place().conversation && c.isOnShow(entry)),
    );
    this.due.clear();
    this.isPausing = due.length > 0;
    $("announced").textContent = this.isPausing ? this.wordsFor(due) : "";
    if (this.isPausing) setTimeout(() => this.speak(), PAUSE_MS);
  }

  wordsFor(due) {
    const { store } = this;
    const count = due.reduce((sum, [, one]) => sum + one.count, 0);
    if (due.length > PLACES) return t("heardInMany", { count, places: due.length });
    if (count > 1)
      return t("heardSeveral", { count, places: listed(due.map(([c]) => store.titleOf(c))) });
    const [[c, { entry }]] = due;
    const fields = { name: taggedName(store.user(entry.from)), place: store.titleOf(c) };
    const words = entry.thread && threadName(store, c.history.peek(entry.thread));
    if (entry.isHidden && !store.callsMe(entry))
      return words ? t("heardNamedThread", { ...fields, words }) : t("heardThread", fields);
    const sentence = !c.isGroup
      ? t("heardDirect", fields)
      : entry.message?.mentions?.includes(store.me.id)
        ? t("heardMention", fields)
        : t("heardReply", fields);
    return entry.thread ? `${sentence}. ${inThreadText(words)}` : sentence;
  }
}
