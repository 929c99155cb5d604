// The order of the list's rows. A row moves only for what it shows: its newest message, or its
// count of unread replies. Once those are read it goes back, but not while it is open.

const lifts = new WeakMap(); // conversation → {count, atMs} when its count of replies last rose

function placeOf(c, isOpen) {
  const { count } = c.threads;
  const old = lifts.get(c) ?? { count: 0, atMs: 0 };
  const atMs = count > old.count ? c.lastAtMs : count || isOpen ? old.atMs : 0;
  if (atMs || old.atMs) lifts.set(c, { count, atMs });
  return Math.max(c.rowAtMs, atMs);
}

export const inRowOrder = (conversations, selected) =>
  conversations
    .map((c) => ({ c, atMs: placeOf(c, c.id === selected) }))
    .sort((a, b) => a.c.left - b.c.left || b.atMs - a.atMs)
    .map(({ c }) => c);
