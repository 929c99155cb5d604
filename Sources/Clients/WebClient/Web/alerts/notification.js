// A notification and its sound.
import { targetOf } from "../data/entry.js";
import { ignoreExpected, markExpected } from "../data/failure.js";
import { preferences } from "../data/preferences.js";
import { taggedName } from "../data/users.js";
import { messageLine } from "../message/summary.js";
import { threadName } from "../message/thread.js";
import { go, linkTo } from "../parts/address.js";

const QUIET_MS = 2000; // between sounds

let soundedAt = -Infinity;

// A notification has no room for the mark "Sent with other keys".
const isVouchedFor = ({ encryption }, entry) =>
  !entry.message.encrypted ||
  (entry.message.state === "open" && !encryption.marksOf(entry).includes("otherKeys"));

const lineOf = (store, entry) =>
  isVouchedFor(store, entry) ? messageLine(store, entry.message, store.user(entry.from)) : "🔒";

// Shows nothing unless the message is the user's own, in a direct conversation.
export async function showReaction(store, c, entry) {
  const seq = targetOf(entry);
  const own = c.peer && (c.history.find(seq) ?? (await c.history.fetch(seq)));
  if (own?.from !== store.me.id || !own.message || own.message.erased) return undefined;
  return show(
    taggedName(store.user(entry.from)) + (await threadOf(store, c, own)),
    `${entry.reaction.emoji} → ${lineOf(store, own)}`,
    { conversation: c.id, seq, thread: own.thread, reaction: entry.seq },
    sound() || !preferences.sounds,
  );
}

// The title of a reply ends as that of its push does.
async function threadOf(store, { history }, { thread }) {
  if (!thread) return "";
  if (history.peek(thread) === undefined) await history.fetch(thread).catch(ignoreExpected);
  const root = history.peek(thread);
  const isLocked = root?.message && !isVouchedFor(store, root);
  return ` › ${isLocked ? "🔒" : threadName(store, root) || "…"}`;
}

export async function showMessage(store, c, entry) {
  const thread = await threadOf(store, c, entry);
  const author = store.user(entry.from);
  const calls = entry.message.call && (await store.loadingCalls?.catch(ignoreExpected));
  const isRing = Boolean(await calls?.rings(entry));
  const text = calls ? calls.lineOf(entry) : lineOf(store, entry);
  const hasSounded = isRing ? maySound() : sound();
  return show(
    (c.peer ? taggedName(author) : store.titleOf(c)) + thread,
    c.isGroup ? `${taggedName(author)}: ${text}` : text,
    { ...entry, isCall: store.callsMe(entry), isRing },
    hasSounded || !preferences.sounds,
  );
}

// It has the tag that worker.js gives a push for the same message, so one replaces the other.
// Answers the notification unless the service worker has it.
export async function show(title, body, subject, silent) {
  const { conversation, seq, thread, isHidden, isCall, isRing, reaction } = subject;
  const options = {
    body,
    silent,
    tag: isRing
      ? `${conversation}/ring`
      : [conversation, isHidden && thread, isCall && "call", reaction && "reaction"]
          .filter(Boolean)
          .join("/"),
    requireInteraction: isRing,
    renotify: true,
    icon: "icon-192.png",
    data: { seq, thread, isHidden, isCall, reaction, address: linkTo(conversation, seq) },
  };
  const registration = await navigator.serviceWorker?.getRegistration();
  if (registration?.active)
    return registration.showNotification(title, options).catch(markExpected);
  try {
    const onclick = () => {
      focus();
      go(conversation, seq);
    };
    return Object.assign(new Notification(title, options), { onclick });
  } catch (error) {
    markExpected(error); // Chrome on Android throws a TypeError: only workers may notify there.
  }
}

// Browsers let a page make sounds only after a click or a key. Until then the notification has the
// system's.
export const maySound = () =>
  preferences.sounds && navigator.userActivation?.hasBeenActive !== false;

function sound() {
  if (!maySound()) return false;
  if (performance.now() - soundedAt > QUIET_MS) {
    soundedAt = performance.now();
    chime();
  }
  return true;
}

export function chime() {
  const context = new AudioContext();
  [784, 1175].forEach((frequency, index) => {
    const tone = new OscillatorNode(context, { frequency });
    const volume = new GainNode(context);
    const start = context.currentTime + index * 0.09;
    volume.gain.setValueAtTime(0.12, start).exponentialRampToValueAtTime(0.001, start + 0.4);
    tone.connect(volume).connect(context.destination);
    tone.start(start);
    tone.stop(start + 0.4);
  });
  setTimeout(() => context.close(), 1000);
}
