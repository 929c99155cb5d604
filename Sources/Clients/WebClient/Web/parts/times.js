// Times as people say them.
import { language, locale, t } from "./words.js";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;

const format = (options) => new Intl.DateTimeFormat(locale, options);
const clock = format({ hour: "numeric", minute: "2-digit" });
const weekday = format({ weekday: "short" });
const date = format({ day: "numeric", month: "short" });
const day = format({ weekday: "short", day: "numeric", month: "short" });
const dayAndYear = format({ day: "numeric", month: "short", year: "numeric" });
const full = format({ dateStyle: "full", timeStyle: "short" });
const relative = new Intl.RelativeTimeFormat(language, { numeric: "auto" });

export const midnightOf = (ms) => new Date(ms).setHours(0, 0, 0, 0);
const daysSince = (ms) => Math.round((midnightOf(Date.now()) - midnightOf(ms)) / DAY_MS);
const isThisYear = (ms) => new Date(ms).getFullYear() === new Date().getFullYear();
export const capital = (text) => text.replace(/^./, (first) => first.toUpperCase());

export const timeOf = (ms) => clock.format(ms);
export const dateAndTimeOf = (ms) => full.format(ms);

function dayInSentence(ms) {
  const days = daysSince(ms);
  return days === 0 || days === 1
    ? relative.format(-days, "day")
    : (isThisYear(ms) ? day : dayAndYear).format(ms);
}

export const dayOf = (ms) => capital(dayInSentence(ms));

// As short as can be, for lists.
export function whenOf(ms) {
  const days = daysSince(ms);
  if (!ms || days === 0) return ms ? timeOf(ms) : "";
  if (days === 1) return dayOf(ms);
  return (days > 1 && days < 7 ? weekday : isThisYear(ms) ? date : dayAndYear).format(ms);
}

// For the middle of a sentence: "today at 9:14".
export const momentOf = (ms) =>
  t("dayAtTime", { day: dayInSentence(Number(ms)), time: timeOf(Number(ms)) });

export function agoOf(ms) {
  const minutes = Math.floor((Date.now() - ms) / MINUTE_MS);
  return minutes < 1
    ? t("justNow")
    : minutes < 60
      ? relative.format(-minutes, "minute")
      : momentOf(ms);
}

// "1:05"
export const lengthOf = (seconds) =>
  `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;

// "8 hours"
export const spanOf = (count, unit) =>
  count.toLocaleString(language, { style: "unit", unit, unitDisplay: "long" });

// In the largest unit that is exact: "1 week", "30 days".
export function durationOf(seconds) {
  const [unit, size] = Object.entries({
    year: 31_536_000,
    week: 604_800,
    day: 86_400,
    hour: 3600,
    minute: 60,
    second: 1,
  }).find(([, one]) => seconds % one === 0);
  return spanOf(seconds / size, unit);
}
