// Who is in which call, by the signals that this tab has heard. The server does not know.
//
//   here      A participant repeats it to all members: {stamp, joinedMs, isMuted, isMicrophoneLost,
//             hasCamera, hasScreen}. `joinedMs` is by the server's clock.
//   left      {stamp, reason}
//   answered  The user has accepted or declined. It goes to the user's own devices.
//   peer      It goes to one device; see peer.js.
//
// Emits "change", and "peer" with {conversation, seq, user, device, signal}.
import { targetOf } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { postEnd, postSignal } from "./requests.js";
import { unseal } from "./sealing.js";

export const HERE_MS = 3000;
const SILENCE_MS = 10_000;
const CALLS_KEPT = 100;
const DECLINE_AGAIN_MS = [1000, 4000];

const keyOf = (...parts) => parts.join(" ");
export const nameOf = ({ user, device }) => keyOf(user, device);

class Roster extends EventTarget {
  store;
  // The last word of each device in each call. A `left` stays, so that no late `here` undoes it.
  heard = new Map();
  answered = new Set();
  over = new Set();

  constructor(store) {
    super();
    this.store = store;
    // After a restore, the same seqs name other calls.
    store.addEventListener("restored", () => {
      for (const calls of [this.answered, this.over]) calls.clear();
    });
    store.addEventListener("signal", ({ detail }) => this.take(detail).catch(ignoreExpected));
    store.link.addEventListener("frame", ({ detail: { entry } }) => {
      if (entry?.callEnded) this.noteEnd(entry.conversation, targetOf(entry));
    });
  }

  // The last words in a conversation's calls, from those who joined first to those who joined last.
  wordsIn(conversation) {
    return [...this.heard.values()]
      .filter((one) => one.conversation === conversation && !this.isOver(conversation, one.seq))
      .sort((a, b) => a.joinedMs - b.joinedMs || (nameOf(a) < nameOf(b) ? -1 : 1));
  }

  devicesIn(conversation, seq) {
    return this.wordsIn(conversation).filter((one) => one.seq === seq && !one.hasLeft);
  }

  inCall(conversation, seq) {
    return [...new Set(this.devicesIn(conversation, seq).map(({ user }) => user))];
  }

  // Whether one of the user's devices has joined or declined.
  isAnswered(conversation, seq) {
    return this.answered.has(keyOf(conversation, seq));
  }

  isOver(conversation, seq) {
    return this.over.has(keyOf(conversation, seq));
  }

  noteAnswer(conversation, seq) {
    this.note(this.answered, keyOf(conversation, seq));
  }
  noteEnd(conversation, seq) {
    this.note(this.over, keyOf(conversation, seq));
  }

  note(calls, key) {
    if (calls.has(key)) return;
    calls.add(key);
    if (calls.size > CALLS_KEPT) calls.delete([...calls][0]);
    this.dispatchEvent(new Event("change"));
  }

  answer(conversation, seq) {
    this.noteAnswer(conversation, seq);
    const sent = postSignal(
      this.store,
      { conversation, seq },
      { kind: "answered" },
      { toSelf: true },
    );
    return sent.catch(ignoreExpected);
  }

  // The end of a declined call names nobody, whereas a caller who gives up names themselves.
  async decline(conversation, seq) {
    const { store } = this;
    // Another device of the user's may have accepted a moment ago.
    const isLast = !store.at(conversation).isGroup && !this.isAnswered(conversation, seq);
    this.noteAnswer(conversation, seq);
    const tell = () => this.answer(conversation, seq);
    // The end of a call stops all ringing by itself.
    if (isLast) return postEnd(store, { conversation, seq }, []).catch(ignoreExpected);
    for (const afterMs of DECLINE_AGAIN_MS) setTimeout(tell, afterMs);
    await tell();
  }

  async take(frame) {
    const { conversation, seq, user, device, toDevice } = frame;
    if (toDevice && toDevice !== this.store.device) return;
    const signal = await unseal(this.store, frame);
    const from = { conversation, seq, user, device };
    const kind = signal?.kind;
    if (kind === "peer" && toDevice)
      this.dispatchEvent(new CustomEvent("peer", { detail: { ...from, signal } }));
    if (kind === "here" || kind === "left") this.takeWord(from, signal);
    if (user === this.store.me.id && (kind === "here" || kind === "answered"))
      this.noteAnswer(conversation, seq);
  }

  takeWord(from, signal) {
    const key = keyOf(from.conversation, from.seq, nameOf(from));
    const old = this.heard.get(key);
    if (!Number.isFinite(signal.stamp) || signal.stamp <= old?.stamp) return;
    clearTimeout(old?.timer);
    this.heard.set(key, {
      ...from,
      stamp: signal.stamp,
      joinedMs: Number(signal.joinedMs) || 0,
      hasLeft: signal.kind === "left",
      reason: signal.reason,
      isMuted: Boolean(signal.isMuted),
      isMicrophoneLost: Boolean(signal.isMicrophoneLost),
      hasCamera: Boolean(signal.hasCamera),
      hasScreen: Boolean(signal.hasScreen),
      timer: setTimeout(() => {
        this.heard.delete(key);
        this.dispatchEvent(new Event("change"));
      }, SILENCE_MS),
    });
    this.dispatchEvent(new Event("change"));
  }
}

const rosters = new WeakMap();

export function rosterOf(store) {
  if (!rosters.has(store)) rosters.set(store, new Roster(store));
  return rosters.get(store);
}
