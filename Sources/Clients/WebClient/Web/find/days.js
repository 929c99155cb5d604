// The values of on:, during:, before: and after: in a search on the device.
import { plain } from "../parts/dom.js";
import { LANGUAGES } from "../parts/words.js";

const YEAR_FIRST = /^(\d{4})(?:-(\d\d?)(?:-(\d\d?))?)?$/;
const DAY_FIRST = /^(\d\d?)\.(\d\d?)\.(\d{4})?$/;
const SHORTEST_NAME = 3;

// [start, end) of a year, a month or a day, by the device's clock. Months count from 1.
function spanOf(year, month, day) {
  const start = new Date(year, (month ?? 1) - 1, day ?? 1);
  if (start.getMonth() !== (month ?? 1) - 1 || start.getDate() !== (day ?? 1)) return null;
  const end = new Date(start);
  if (day) end.setDate(day + 1);
  else end.setMonth(month ?? 12);
  return [start.getTime(), end.getTime()];
}

const dayOf = (date) => spanOf(date.getFullYear(), date.getMonth() + 1, date.getDate());

// A date without a year means the most recent one.
function latest(now, month, day) {
  const span = spanOf(now.getFullYear(), month, day);
  return span?.[0] <= now.getTime() ? span : spanOf(now.getFullYear() - 1, month, day);
}

function named(text, now) {
  const begins = (name) => text.length >= SHORTEST_NAME && plain(name).startsWith(text);
  for (const language of Object.keys(LANGUAGES)) {
    const relative = new Intl.RelativeTimeFormat(language, { numeric: "auto" });
    for (let ago = 0; ago < 7; ago++) {
      const date = new Date(now.getFullYear(), now.getMonth(), now.getDate() - ago);
      const weekday = date.toLocaleString(language, { weekday: "long" });
      if (begins(weekday) || plain(relative.format(-ago, "day")) === text) return dayOf(date);
    }
    for (let month = 1; month <= 12; month++)
      if (begins(new Date(2000, month - 1).toLocaleString(language, { month: "long" })))
        return latest(now, month);
  }
  return null;
}

// [start, end) in milliseconds, or null if the text names no time.
export function timesOf(text, now = new Date()) {
  const numbers = (pattern) =>
    text
      .match(pattern)
      ?.slice(1)
      .map((digits) => digits && Number(digits));
  const yearFirst = numbers(YEAR_FIRST);
  if (yearFirst) return spanOf(...yearFirst);
  const [day, month, year] = numbers(DAY_FIRST) ?? [];
  if (day !== undefined) return year ? spanOf(year, month, day) : latest(now, month, day);
  return named(plain(text), now);
}
