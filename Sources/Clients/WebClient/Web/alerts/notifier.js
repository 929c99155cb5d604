// Tells of new messages while the page runs: a notification and a sound. With the page closed, push
// does.
//
// A conversation and each of its threads have one notification, which the next replaces. What names
// or answers the user has another, so that no chatter takes its place, and so has a call that rings.
// worker.js does the same.
import { entryOf, targetOf } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { preferences } from "../data/preferences.js";
import { place } from "../parts/address.js";
import { $ } from "../parts/dom.js";
import { isLookedAt } from "../parts/front.js";
import { withWords } from "../parts/words.js";

const GATHER_MS = 150; // Of a burst, the last call is shown, or else the last message.
const CLOSE_MS = 1000; // Notifications of what is read are closed at most once in this time.

const plain = new Map(); // tag → a notification that was shown without the service worker

const conversationOf = (tag) => tag.split("/")[0];

function isInThreadInFront({ id, history }, seq) {
  const root = place().conversation === id && history.aside?.root;
  return root && [seq, history.find(seq)?.thread].includes(root) && isLookedAt($("details"));
}

export const mayNotify = () =>
  globalThis.Notification?.permission === "granted" && preferences.notifies;

export class Notifier {
  constructor(store) {
    Object.assign(this, { store, due: new Map() });
    store.addEventListener("news", ({ detail }) => this.take(detail).catch(ignoreExpected));
    store.link.addEventListener("frame", ({ detail: { entry } }) => {
      if (entry?.reaction) this.takeReaction(entryOf(entry)).catch(ignoreExpected);
    });
    // The title of a reply has the words of its root.
    store.addEventListener("erased", ({ detail }) =>
      closeNotifications(({ tag, data }) =>
        [data?.seq, data?.thread || data?.seq].some((seq) =>
          detail({ conversation: conversationOf(tag), seq }),
        ),
      ),
    );
    store.addEventListener("change", () => {
      this.timer ??= setTimeout(() => this.closeRead(), CLOSE_MS);
    });
    // A push may come after its message was read. The service worker must show it all the same.
    store.addEventListener("pushed", () => setTimeout(() => this.closeRead(true), CLOSE_MS));
  }

  // Only the server knows whether the user follows a thread.
  async take(entry) {
    const { store } = this;
    const c = store.at(entry.conversation);
    if (entry.thread && !store.callsMe(entry))
      await c.threads.learn(entry.thread).catch(ignoreExpected);
    if (!entry.reaction) this.announce(entry).catch(ignoreExpected);
    if (!store.link.isHolder || !mayNotify() || !this.isWanted(entry)) return;
    if (store.user(store.me.id).availability && (await import("./quiet.js")).silences(store, entry))
      return;
    if (!this.due.size) setTimeout(() => this.notify().catch(ignoreExpected), GATHER_MS);
    const kind = entry.reaction ? "reaction" : entry.message?.call?.rings && "ring";
    const key = `${c.id} ${kind || (entry.isHidden ? entry.thread : 0)}`;
    const earlier = this.due.get(key);
    if (!earlier || store.callsMe(entry) || !store.callsMe(earlier)) this.due.set(key, entry);
  }

  // Only those in direct conversations notify. One that is taken back takes its notification along.
  async takeReaction(entry) {
    const { conversation, from, reaction } = entry;
    const c = this.store.at(conversation);
    if (from === this.store.me.id || c.isGroup) return;
    const [key, seq] = [`${conversation} reaction`, targetOf(entry)];
    if (!reaction.remove) {
      if (!isInThreadInFront(c, seq)) return preferences.noReactions || this.take(entry);
      // A thread's mark ends at its last reply. Only that of the conversation holds back the push.
      if (!c.unread && c.history.holdsAllAfter(c.read)) this.store.marks.see(c, entry.seq);
      return;
    }
    if (this.due.has(key) && targetOf(this.due.get(key)) === seq) this.due.delete(key);
    await closeNotifications(
      ({ tag, data }) => tag === `${conversation}/reaction` && data.seq === seq,
    );
  }

  // A sum tells whether any mark has moved.
  closeRead(isDue) {
    let marks = 0;
    for (const { read, calls, threads } of this.store.conversations.values())
      marks += read + threads.read + threads.version - calls - threads.unread;
    if (isDue || marks !== this.marks) closeNotifications((shown) => this.isRead(shown));
    Object.assign(this, { marks, timer: null });
  }

  // The answer about a thread changes the store, which leads here again.
  isRead({ tag, data }) {
    const c = this.store.conversations.get(conversationOf(tag));
    const { seq, thread, isHidden, isCall, reaction } = data ?? {};
    if (!c?.kind || !seq) return false;
    if (reaction) return c.read >= reaction;
    if (thread) c.threads.learnSoon(thread);
    const read = Math.max(isHidden ? 0 : c.read, thread ? c.threads.readIn(thread) : 0);
    const mayCount = isHidden ? c.threads.count : c.callsHere;
    const isDone = c.mentions.done.has(seq) || (isCall && !mayCount && seq <= c.counted);
    return read >= seq || isDone;
  }

  // For screen readers. The pane tells them of the open conversation.
  async announce(entry) {
    const { store } = this;
    const c = await store.known(entry.conversation);
    await store.relations.loading;
    const isMeant = this.isWanted(entry) && (c.peer || entry.isHidden || store.callsMe(entry));
    const isOpen = place().conversation === c.id && c.isOnShow(entry);
    if (!isMeant || !document.hasFocus() || isOpen) return;
    const { Announcer } = await withWords(() => import("./announcer.js"));
    await store.users.learnFrom([entry]);
    if (entry.thread && c.history.peek(entry.thread) === undefined)
      await c.history.fetch(entry.thread).catch(ignoreExpected);
    this.announcer ??= new Announcer(store);
    this.announcer.take(c, entry);
  }

  isWanted(entry) {
    if (this.store.relations.blocked.has(entry.from)) return false;
    const c = this.store.at(entry.conversation);
    if (this.store.callsMe(entry) || (entry.thread && c.threads.follows(entry.thread))) return true;
    return !entry.isHidden && !(c.isMuted || (preferences.onlyMentions && c.isGroup));
  }

  async notify() {
    const { store } = this;
    const entries = [...this.due.values()];
    this.due.clear();
    const { showMessage, showReaction } = await import("./notification.js");
    await store.relations.loading;
    for (const entry of entries) {
      const c = await store.known(entry.conversation);
      const isOpen = place().conversation === c.id && c.isOnShow(entry);
      const isInFront = isOpen && isLookedAt($(entry.isHidden ? "details" : "pane"));
      await store.users.learnFrom([entry]);
      const isNew = entry.reaction ? entry.seq > c.read : c.awaits(entry);
      if (isInFront || !isNew || !this.isWanted(entry)) continue;
      const show = entry.reaction ? showReaction : showMessage;
      const shown = await show(store, c, entry).catch(ignoreExpected);
      if (shown) plain.set(shown.tag, shown);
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
