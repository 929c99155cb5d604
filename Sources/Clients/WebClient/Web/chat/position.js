// The reader's position in a conversation, as a value with pure transitions. log.js measures the
// screen and loads the entries.
//
//   end      At the end, which holds whatever grows or shrinks.
//   place    At a place: {seq, bottom} when measured, {seq, share} when wanted.
//   moving   The entries of another place are loading. Nothing counts as read meanwhile.
//   failed   The last place that was wanted was not reached.
//
// In the last two states the screen stays where it is: at `place`, or at the end if that is null.

export const OPENED = Object.freeze({
  state: "end",
  place: null,
  move: null, // While moving, it tells this move from those that it has replaced.
  hasJumped: false, // The reader has gone to a message, or dealt with a mention among others.
  isHolding: false, // The end is on the screen, but what lies above it stays unread.
});

export const isMoving = ({ state }) => state === "moving";

const restingAt = (position, place) => ({
  ...position,
  state: place ? "place" : "end",
  place,
  move: null,
});

// ---- scrolling and moving ----

export const scrolled = (position, place) =>
  position.state === "end" || position.state === "place"
    ? restingAt(position, place)
    : { ...position, place };

export const started = (position, move) => ({ ...position, state: "moving", move });

// A move that was replaced or given up changes nothing when it ends.
export const arrived = (position, move, place) =>
  position.move === move ? restingAt(position, place) : position;

// Without `move`, whatever was under way is given up.
export const failed = (position, move = position.move) =>
  position.move === move ? { ...position, state: "failed", move: null } : position;

// Whoever answers one message has not read those that they have jumped over.
export function wentToEnd(position, { hasSent, hasUnread, hasMentions }) {
  const hasJumped = position.hasJumped && Boolean(hasSent);
  const isHolding = Boolean(hasSent && hasUnread && (hasMentions || hasJumped));
  return { ...OPENED, hasJumped, isHolding };
}

// ---- reading ----

export const jumped = (position) => ({ ...position, hasJumped: true });

// Nothing is unread, so nothing has been jumped over.
export const caughtUp = (position) => ({ ...position, hasJumped: false });

// The read mark does not pass what the reader has skipped, until they reach the end. It does not do
// so there either after a jump, if that would take a mention out of the count unseen, or if the
// first unread message could not be loaded. `hasMentionAbove` is a function, as it may ask the
// server.
export function looked(position, { isAtEnd, hasSkipped, hasUnread, hasMentionAbove }) {
  const mayHold = isAtEnd && hasSkipped && hasUnread && !isMoving(position);
  const isHolding =
    mayHold && (position.state === "failed" || position.hasJumped || hasMentionAbove());
  return { ...position, isHolding };
}

// The seq up to which a screen counts as read, or 0. The screen ends at the seq `last`, and the
// history at `have`.
export function readUpTo(position, { isAtEnd, hasSkipped, last, have }) {
  if (isMoving(position)) return 0;
  if (isAtEnd && !position.isHolding) return have;
  return last && !hasSkipped ? Math.min(have, last) : 0;
}
