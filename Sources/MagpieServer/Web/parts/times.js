// Times as people say them.

export const HOUR_MS = 3_600_000, DAY_MS = 24 * HOUR_MS;

const clock = new Intl.DateTimeFormat(undefined, { hour: "numeric", minute: "2-digit" });
const day = new Intl.DateTimeFormat(undefined, { weekday: "short", day: "numeric", month: "short" });
const dayAndYear = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short", year: "numeric" });
const isSameDay = (ms, other) => new Date(ms).toDateString() === new Date(other).toDateString();
export const timeOf = (ms) => clock.format(ms);

export function dayOf(ms) {
  const now = Date.now();
  if (isSameDay(ms, now)) return "Today";
  if (isSameDay(ms, now - DAY_MS)) return "Yesterday";
  return (new Date(ms).getFullYear() === new Date(now).getFullYear() ? day : dayAndYear).format(ms);
}

export const whenOf = (ms) => (!ms ? "" : isSameDay(ms, Date.now()) ? timeOf(ms) : dayOf(ms));

// For the middle of a sentence: "today at 9:14".
export const momentOf = (ms) => `${dayOf(Number(ms)).replace(/^(Today|Yesterday)$/, (word) => word.toLowerCase())} at ${timeOf(Number(ms))}`;

export function lastSeen(ms) {
  if (!ms) return "offline";
  const minutes = Math.max(0, Math.floor((Date.now() - ms) / 60000));
  if (minutes < 1) return "last seen just now";
  if (minutes < 60) return `last seen ${minutes} min ago`;
  return `last seen ${momentOf(ms)}`;
}
