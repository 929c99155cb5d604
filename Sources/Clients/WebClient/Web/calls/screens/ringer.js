// Which calls ring in this tab. It emits "change", and "over" with the entry of one that has stopped.
//
// A call rings if its message has arrived live, for 45 seconds by the server's clock. What a resume
// or a page of the history brings never rings; its message offers to join.
import { silences } from "../../alerts/quiet.js";
import { number, targetOf } from "../../data/entry.js";

export const RING_MS = 45_000;
// The socket moves to the tab that gets the focus. A call that begins meanwhile still counts as live.
const HANDOVER_MS = 3000;

// How much longer a call may ring.
export const restOf = (store, { atMs }) =>
  Math.min(RING_MS, atMs + RING_MS - Date.now() - store.clockAheadMs);

export class Ringer extends EventTarget {
  #store;
  #roster;
  #rings = new Set(); // of entries
  #newest = new Map(); // conversation → the seq of the last call that was taken

  constructor(store, roster) {
    super();
    this.#store = store;
    this.#roster = roster;
    for (const source of [store, roster]) source.addEventListener("change", () => this.#review());
    store.addEventListener("erased", ({ detail: isGone }) => this.#stopAll(isGone));
    store.addEventListener("restored", () => this.#newest.clear());
  }

  // The oldest first.
  get ringing() {
    return [...this.#rings];
  }

  // Takes a call's message that the socket has brought.
  async take(entry) {
    const store = this.#store;
    const { conversation, seq, atMs, from, message } = entry;
    const isLive = atMs > number(store.link.greeting?.serverTimeMs) - HANDOVER_MS;
    const isNew = seq > (this.#newest.get(conversation) ?? 0);
    if (!message.call.rings || from === store.me.id || !isLive || !isNew) return;
    this.#newest.set(conversation, seq);
    await Promise.all([store.known(conversation), store.relations.loading]);
    const restMs = restOf(store, entry);
    if (restMs <= 0 || !this.#mayRing(entry)) return;
    this.#rings.add(entry);
    setTimeout(() => this.stop(entry), restMs);
    this.dispatchEvent(new Event("change"));
  }

  stop(entry) {
    if (!this.#rings.delete(entry)) return;
    this.dispatchEvent(new CustomEvent("over", { detail: entry }));
    this.dispatchEvent(new Event("change"));
  }

  #stopAll(isMeant) {
    for (const entry of this.ringing.filter(isMeant)) this.stop(entry);
  }

  #review() {
    this.#stopAll((entry) => !this.#mayRing(entry));
  }

  #mayRing(entry) {
    const store = this.#store;
    const c = store.at(entry.conversation);
    const isUnwanted = c.isMuted || store.relations.blocked.has(entry.from);
    if (!c.kind || c.left || isUnwanted || silences(store, entry)) return false;
    return !this.#roster.isAnswered(c.id, entry.seq) && !isOver(c, entry);
  }
}

// A history that is not loaded holds the entries that have arrived, but does not apply them.
function isOver({ history, expiredSeq }, entry) {
  const { seq } = entry;
  const { message } = history.find(seq) ?? entry;
  const ends = (later) => targetOf(later) === seq && (later.callEnded || later.erase);
  return !message?.call || message.call.end || seq <= expiredSeq || history.after(seq).some(ends);
}
