// The page's side of what the service worker does without it (background/sync.js).
//
// The worker can read neither localStorage nor the page. So the tab with the socket keeps a record
// for it on the shelf, which the end of the session clears:
//
//   token, nodes   How to reach the server.
//   epoch          That of the shelf's copy.
//   sendable       The ids of the items of the outbox that have nothing to encrypt.
//   hasMarks       Marks wait on the shelf; see data/waiting.js.
//   turn           It is new with each write, which ends a sync that is under way.
import { uuid } from "../data/api.js";
import { number } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { nodes, OTHERS } from "../data/nodes.js";
import { hasWords, isPending } from "../data/sender.js";
import { saved } from "../data/session.js";
import { HOUR_MS } from "../parts/times.js";

// Browsers refuse a sync in a frame or without an active worker.
const REFUSALS = ["InvalidAccessError", "InvalidStateError"];

export class Background {
  #store;
  #look;
  #stamp; // The worker's last write that the page has taken over had this one.
  #adopting = Promise.resolve();

  constructor(store) {
    const { link, shelf, me } = store;
    this.#store = store;
    shelf.addEventListener("rollCall", () => link.isHolder && shelf.tellTabs("present"));
    shelf.addEventListener("fetched", () => this.#adoptSoon());
    link.addEventListener("ready", () => {
      this.#look = null;
      this.#brief();
    });
    const wake = () => {
      this.#brief();
      if (!link.isReady) this.#adoptSoon();
    };
    link.addEventListener("offline", wake);
    store.addEventListener("change", () => this.#brief());
    document.addEventListener("visibilitychange", wake);
    this.#brief();
    navigator.serviceWorker.ready
      .then(({ periodicSync }) => periodicSync?.register(me.id, { minInterval: HOUR_MS }))
      .catch((error) => ignoreExpected(error, ...REFUSALS));
  }

  #isSendable(item) {
    if (!isPending(item) || item.change?.isEncrypted) return false;
    return !hasWords(item) || !this.#store.at(item.conversation).isEncrypted;
  }

  async #brief() {
    const { api, epoch, link, marks, me, outbox, shelf } = this.#store;
    if (!link.isHolder || epoch === null) return;
    const sendable = [...outbox.items.values()]
      .filter((item) => this.#isSendable(item))
      .map(({ id }) => id);
    const hasMarks = marks.waiting.size > 0 && (!link.isReady || document.hidden);
    const needsSync = hasMarks || (sendable.length > 0 && (!link.isReady || document.hidden));
    const look = String([api.token, nodes.current, epoch, needsSync, hasMarks, sendable]);
    if (look === this.#look) return;
    this.#look = look;
    // Another tab may have put somebody else's session in this one's place.
    const { stays, token, user } = saved() || {};
    if (!stays || user.id !== me.id) return;
    const urls = [nodes.current, "", ...OTHERS].map((node) => new URL(node || ".", location).href);
    const session = { id: "session", token, nodes: [...new Set(urls)], epoch, sendable };
    await shelf.put("pushed", { ...session, hasMarks, turn: uuid() });
    if (!needsSync) return;
    await outbox.writes;
    const { sync } = await navigator.serviceWorker.ready;
    await sync?.register(me.id).catch((error) => ignoreExpected(error, ...REFUSALS));
  }

  // A frozen page may miss what the worker tells the tabs, so it also looks when it wakes.
  #adoptSoon() {
    this.#adopting = this.#adopting.then(() => this.#adopt()).catch(ignoreExpected);
  }

  // Takes over what the worker has stored since the page read the shelf. The worker has notified.
  async #adopt() {
    const store = this.#store;
    const { shelf, users } = store;
    const { stamp } = (await shelf.get("pushed", "fetched")) || {};
    if (stamp === this.#stamp || store.epoch === null) return;
    this.#stamp = stamp;
    const [views = [], extents = [], named = []] = await Promise.all(
      ["conversations", "extents", "users"].map((name) => shelf.all(name)),
    );
    for (const user of named) if (!users.has(user.id)) users.take(user);
    for (const view of views) {
      const c = view.epoch === store.epoch && store.at(view.id);
      if (!c || number(view.head) <= c.head) continue;
      c.describe(view);
      c.announced = c.head;
    }
    for (const extent of extents) if (extent.fetchedSeq) await this.#adoptHistory(extent);
    await store.outbox.restore();
  }

  // A history that nobody has asked for yet is read when it is wanted.
  async #adoptHistory({ id, have, fetchedSeq }) {
    const store = this.#store;
    const { history } = store.at(id);
    history.shelved ||= have;
    if (!history.restored || fetchedSeq <= history.have) return;
    if (!history.isLoaded) {
      history.restored = null;
      return history.restore();
    }
    const copy = await store.shelf.get("histories", id);
    if (copy?.epoch !== store.epoch || fetchedSeq <= history.have) return;
    history.context = null;
    history.loose.clear();
    history.takeCopy(copy);
  }
}
