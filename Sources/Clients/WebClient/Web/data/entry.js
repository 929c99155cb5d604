// Entries, and what later entries do to a message.

// The sender of entries that no user caused.
export const SERVER = "00000000-0000-0000-0000-000000000000";

// The server's counts of mentions and of unread replies stop here.
export const COUNTED = 100;

export const number = (value) => Number(value || 0);

// The server's words beside `encrypted` count for nothing. encryption/reader.js fills in the real
// ones. The outer mentions still say whom the server counts as named or answered.
const unopened = (message) => ({
  ...message,
  text: "",
  mentions: [],
  replyTo: 0,
  media: [],
  outerMedia: message.outerMedia || message.media,
  outerMentions: message.outerMentions || message.mentions || [],
  state: "opening",
});

// Gives a reply in a thread its place as the server counts it: `thread` is the seq of the root, and
// `isHidden` says that the conversation leaves it out. They outlast erasure and decryption.
export function placed(entry) {
  const thread = number(entry.message?.thread);
  if (!thread || entry.thread) return entry;
  const message = { ...entry.message, thread };
  return { ...entry, message, thread, isHidden: !message.alsoInConversation };
}

// An encrypted reply stands in the conversation if its sender has put it in no such thread.
export const isInThread = (entry) => entry.thread > 0 && !entry.message?.threadMismatch;
export const isOnlyInThread = (entry) => isInThread(entry) && entry.isHidden;

// An entry with numbers for its 64-bit fields.
export function entryOf(raw) {
  const entry = { ...raw, seq: number(raw.seq), m: number(raw.m), atMs: number(raw.atMs) };
  const { message } = raw;
  if (message) {
    entry.message = {
      ...message,
      revision: number(message.revision),
      editedAtMs: number(message.editedAtMs),
      replyTo: number(message.replyTo),
    };
  }
  for (const kind of ["message", "edit"])
    if (entry[kind]?.encrypted) entry[kind] = unopened(entry[kind]);
  return placed(entry);
}

// Where `seq` is, or would be, among ascending entries.
export function indexOf(entries, seq) {
  let low = 0;
  let high = entries.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (entries[middle].seq < seq) low = middle + 1;
    else high = middle;
  }
  return low;
}

// The seq of the message that an entry changes, or 0.
export const targetOf = (entry) =>
  number((entry.reaction || entry.erase || entry.edit || entry.callEnded)?.target);

// Whether an entry shows only in the messages that it has changed.
export const isChange = (entry) => Boolean(targetOf(entry) || entry.expiry);

// The message after a change. `me` is the reader.
export function changed(message, entry, me) {
  const { seq: revision, reaction, edit } = entry;
  if (message.revision >= revision) return message;
  if (entry.erase) return { erased: true, revision };
  if (entry.callEnded) {
    const { lengthMs, participants } = entry.callEnded;
    const call = message.call && { end: { lengthMs, participants }, ...message.call };
    return { ...message, call, revision };
  }
  if (edit?.encrypted && !reaction) {
    // The earlier text stays in sight until the new one is open.
    const { encrypted, state, outerMentions, outerMedia = message.outerMedia } = edit;
    const before = message.encrypted ? message : unopened(message);
    const outer = { encrypted, outerMentions, outerMedia };
    return { ...before, ...outer, erased: false, state, editedAtMs: entry.atMs, revision };
  }
  if (!reaction) {
    if (message.encrypted) return message; // Anybody could have written a plain edit.
    const { text, mentions, media = message.media } = edit;
    return { ...message, erased: false, text, mentions, media, editedAtMs: entry.atMs, revision };
  }
  const all = message.reactions || [];
  const old = all.find(({ emoji }) => emoji === reaction.emoji);
  const now = {
    emoji: reaction.emoji,
    count: number(old?.count) + (reaction.remove ? -1 : 1),
    mine: entry.from === me ? !reaction.remove : old?.mine,
  };
  const reactions = old ? all.map((one) => (one === old ? now : one)) : [...all, now];
  return { ...message, reactions: reactions.filter(({ count }) => count > 0), revision };
}
