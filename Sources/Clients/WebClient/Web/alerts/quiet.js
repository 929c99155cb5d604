// Whether the user's pause or weekly plan holds. The server decides the same for pushes, in
// Availability.swift.

const DAY = 1440;
const WEEK = 7 * DAY;
const WEEKDAYS = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

// The minutes since Monday on the clocks of a zone; NaN if the browser does not know the zone.
function minuteIn(timeZone, ms) {
  const shape = {
    timeZone,
    weekday: "short",
    hour: "numeric",
    minute: "numeric",
    hourCycle: "h23",
  };
  try {
    const parts = new Intl.DateTimeFormat("en-US", shape).formatToParts(ms);
    const { weekday, hour, minute } = Object.fromEntries(parts.map((p) => [p.type, p.value]));
    return WEEKDAYS.indexOf(weekday) * DAY + hour * 60 + Number(minute);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return Number.NaN;
  }
}

// Whether nothing that `from` does in a conversation may sound or notify at a time. `availability`
// is the user's own.
export function isQuiet(availability, { from, conversation }, ms) {
  const { pausedUntilMs, plan, exceptions } = availability ?? {};
  if (exceptions?.people?.includes(from) || exceptions?.conversations?.includes(conversation))
    return false;
  if (Number(pausedUntilMs) > ms) return true;
  if (!plan) return false;
  const minute = minuteIn(plan.zone, ms);
  return plan.periods.some(({ days, startMinute = 0, endMinute = 0 }) => {
    const length = (endMinute - startMinute + DAY) % DAY || DAY;
    return days.some((day) => (minute - (day - 1) * DAY - startMinute + WEEK) % WEEK < length);
  });
}

// What came during a quiet time stays silent, also if the page gets it later.
export function silences(store, entry) {
  const { availability } = store.user(store.me.id);
  return [Date.now() + store.clockAheadMs, entry.atMs].some((ms) =>
    isQuiet(availability, entry, ms),
  );
}
