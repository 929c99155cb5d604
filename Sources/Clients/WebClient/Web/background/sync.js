// What the service worker does for a user while no page runs: it sends the outbox and the marks that
// wait, fetches the news and sets the badge. alerts/background.js is the page's side of it.
//
// This folder is not served. The build bundles it into the workers' scripts, with the page's modules
// that it imports. Those may use neither the DOM, nor localStorage, nor words.
import { Failure } from "../data/failure.js";
import { COPIED, LocalDatabase, resultOf } from "../data/shelf.js";
import { BudgetedApi } from "./budget.js";
import { countsOf, isMutedNow, News } from "./news.js";
import { HttpOutbox } from "./outbox.js";

const ROLL_CALL_MS = 500;

// The workers of earlier releases take the lock of this name too.
const lockOf = (user) => `magpie-errand-${user}`;

export class BackgroundSync {
  static #waiting = new Map(); // user → the sync that waits for the lock
  #user;
  database;
  session; // the record of alerts/background.js, if a page has left one
  api;

  // A device that comes online gets many pushes at once, so they share the sync that has not begun
  // yet. Answers whether the outbox needs another one.
  static run(user) {
    const waiting = BackgroundSync.#waiting;
    const begin = () => {
      waiting.delete(user);
      return new LocalDatabase(user).borrow((database) =>
        new BackgroundSync(user, database).#run(),
      );
    };
    if (!waiting.has(user)) waiting.set(user, navigator.locks.request(lockOf(user), begin));
    return waiting.get(user);
  }

  constructor(user, database) {
    this.#user = user;
    this.database = database;
  }

  // Runs `work` in one transaction over all stores, or fails if a page has replaced or removed the
  // session. So nothing is written after a sign-out, or over what a page has stored meanwhile. A
  // lock would not do: a frozen page would keep it.
  write(work) {
    return this.database.transact(this.database.names, "readwrite", async (stores) => {
      if ((await resultOf(stores.pushed.get("session")))?.turn !== this.session.turn)
        throw new Failure("A page has taken over");
      return work(stores);
    });
  }

  async #run() {
    const isPageRunning = await this.#isPageRunning();
    const session = (this.session = await this.database.get("pushed", "session"));
    if (isPageRunning) return session?.sendable.length > 0 || Boolean(session?.hasMarks);
    if (!session) {
      await this.#setBadge();
      await registration.periodicSync?.unregister(this.#user);
      return false;
    }
    this.api = new BudgetedApi(session);
    const outbox = new HttpOutbox(this);
    try {
      await outbox.flush();
      await new News(this, outbox).fetch();
      if (outbox.failure) throw outbox.failure;
      return outbox.isCutShort;
    } finally {
      // The session has ended. Only what the user wrote stays, for the page to deal with.
      if (this.api.isDenied)
        await this.write((stores) => {
          for (const name of COPIED) stores[name].clear();
        });
      await this.#setBadge();
    }
  }

  // Phones freeze a page that is out of sight. It is still a client then, but does not answer.
  async #isPageRunning() {
    if (!(await clients.matchAll({ includeUncontrolled: true })).length) return false;
    return new Promise((resolve) => {
      this.database.addEventListener("present", () => resolve(true));
      this.database.tellTabs("rollCall");
      setTimeout(resolve, ROLL_CALL_MS, false);
    });
  }

  async #follows(conversation, thread) {
    const { threads = [] } = (await this.database.get("histories", conversation)) ?? {};
    return threads.some(({ root, following }) => following && Number(root) === Number(thread));
  }

  // It counts as alerts/badge.js does. Pushes stand in for what could not be fetched.
  async #setBadge() {
    const views = new Map(
      (await this.database.all("conversations")).map((view) => [view.id, view]),
    );
    let count = 0;
    let hasNews = false;
    const add = (view, unread, mentions) => {
      if (view.left || !unread) return;
      count += view.kind === "DIRECT" && !isMutedNow(view) ? unread : Math.min(unread, mentions);
      hasNews ||= !isMutedNow(view);
    };
    for (const view of views.values()) {
      const { unread, mentions, replies } = countsOf(view);
      add(view, unread, mentions);
      if (!view.left) count += replies;
    }
    for (const { entry } of await this.database.all("pushed")) {
      const view = views.get(entry?.conversation) ?? { head: 0 };
      const { mentions = [], replyToUser, thread, alsoInConversation } = entry?.message ?? {};
      if (!(Number(entry?.seq) > Number(view.head))) continue;
      const isForMe = thread && (!alsoInConversation || isMutedNow(view));
      if (isForMe || (thread && (await this.#follows(entry.conversation, thread)))) count += 1;
      else add(view, 1, Number([replyToUser, ...mentions].includes(this.#user)));
    }
    await (hasNews && !count ? navigator.setAppBadge?.() : navigator.setAppBadge?.(count));
  }
}
