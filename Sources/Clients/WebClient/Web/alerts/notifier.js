// Tells of new messages while the page runs: a notification and a sound. With the page closed, push
// does.
import { ignoreExpected } from "../data/failure.js";
import { preferences } from "../data/preferences.js";
import { place } from "../parts/address.js";
import { $, isLookedAt } from "../parts/dom.js";
import { withWords } from "../parts/words.js";

const GATHER_MS = 150; // of a burst, the last message is shown
const CLOSE_MS = 1000; // Notifications of what is read are closed at most once in this time.

const plain = new Map(); // tag → a notification that was shown without the service worker

export const mayNotify = () =>
  globalThis.Notification?.permission === "granted" && preferences.notifies;

export class Notifier {
  constructor(store) {
    Object.assign(this, { store, due: new Map() });
    store.addEventListener("news", ({ detail: entry }) => {
      this.announce(entry).catch(ignoreExpected);
      if (!store.link.isHolder || !mayNotify() || !this.isWanted(entry)) return;
      if (!this.due.size) setTimeout(() => this.notify().catch(ignoreExpected), GATHER_MS);
      this.due.set(entry.conversation, entry);
    });
    store.addEventListener("erased", ({ detail }) =>
      closeNotifications(({ tag, data }) => detail({ conversation: tag, seq: data?.seq })),
    );
    store.addEventListener("change", () => {
      this.timer ??= setTimeout(() => this.closeRead(), CLOSE_MS);
    });
    // A push may come after its message was read. The service worker must show it all the same.
    store.addEventListener("pushed", () => setTimeout(() => this.closeRead(true), CLOSE_MS));
  }

  // The sum of the read marks tells whether any has moved.
  closeRead(isDue) {
    const { conversations } = this.store;
    const marks = [...conversations.values()].reduce((sum, c) => sum + c.read, 0);
    if (isDue || marks !== this.marks)
      closeNotifications(({ tag, data }) => conversations.get(tag)?.read >= data?.seq);
    Object.assign(this, { marks, timer: null });
  }

  // For screen readers. The pane tells them of the open conversation.
  async announce(entry) {
    const { store } = this;
    const c = await store.known(entry.conversation);
    await store.relations.loading;
    const isMeant = this.isWanted(entry) && (c.peer || store.callsMe(entry));
    if (!isMeant || !document.hasFocus() || place().conversation === c.id) return;
    const { Announcer } = await withWords(() => import("./announcer.js"));
    await store.users.learnFrom([entry]);
    this.announcer ??= new Announcer(store);
    this.announcer.take(c, entry);
  }

  isWanted(entry) {
    if (this.store.relations.blocked.has(entry.from)) return false;
    const c = this.store.at(entry.conversation);
    return this.store.callsMe(entry) || !(c.isMuted || (preferences.onlyMentions && c.isGroup));
  }

  async notify() {
    const { store } = this;
    const entries = [...this.due.values()];
    this.due.clear();
    const { showMessage } = await import("./notification.js");
    await store.relations.loading;
    for (const entry of entries) {
      const c = await store.known(entry.conversation);
      const isInFront = isLookedAt() && place().conversation === c.id && $("entries").offsetParent;
      await store.users.learnFrom([entry]);
      if (isInFront || !c.isUnread(entry) || !this.isWanted(entry)) continue;
      const shown = await showMessage(store, c, entry).catch(ignoreExpected);
      if (shown) plain.set(c.id, shown);
    }
  }
}

// For text that must leave the device, and for what has been read. No push is ever sent to
// withdraw one.
export async function closeNotifications(isMeant = () => true) {
  const registration = await navigator.serviceWorker?.getRegistration();
  for (const shown of [...plain.values(), ...((await registration?.getNotifications?.()) || [])])
    if (isMeant(shown)) shown.close();
}
