// When the page keeps silent. Tests/Outside/integrations/test_quiet.py asks the server the same.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isQuiet } from "../../Sources/Clients/WebClient/Web/alerts/quiet.js";

const NIGHTS = { days: [1, 2, 3, 4, 5, 6, 7], startMinute: 22 * 60, endMinute: 7 * 60 };
const ENTRY = { from: "ben", conversation: "room" };
const inBerlin = (...periods) => ({ plan: { zone: "Europe/Berlin", periods } });
const quietAt = (availability, ...times) =>
  times.map((time) => isQuiet(availability, ENTRY, Date.parse(time)));

test("a night holds from its first minute to its last, also when the clocks change", () => {
  for (const [start, end] of [
    ["2027-01-12T21:00Z", "2027-01-13T06:00Z"],
    ["2027-03-27T21:00Z", "2027-03-28T05:00Z"],
    ["2027-10-30T20:00Z", "2027-10-31T06:00Z"],
  ])
    for (let ms = Date.parse(start) - 3_600_000; ms < Date.parse(end) + 3_600_000; ms += 600_000)
      for (const at of [ms - 1, ms]) {
        const isNight = at >= Date.parse(start) && at < Date.parse(end);
        assert.equal(isQuiet(inBerlin(NIGHTS), ENTRY, at), isNight, new Date(at).toISOString());
      }
});

test("a period belongs to the day on which it begins, also from Sunday to Monday", () => {
  const times = ["2027-01-10T05:00Z", "2027-01-11T05:00Z", "2027-01-11T22:00Z"];
  assert.deepEqual(quietAt(inBerlin({ ...NIGHTS, days: [7] }), ...times), [false, true, false]);
});

test("a whole day comes without its minutes, which are both 0", () => {
  const times = [
    "2027-01-08T22:59Z",
    "2027-01-08T23:00Z",
    "2027-01-09T22:59Z",
    "2027-01-09T23:00Z",
  ];
  assert.deepEqual(quietAt(inBerlin({ days: [6] }), ...times), [false, true, true, false]);
});

test("a pause ends by itself, and those who are named get through", () => {
  const paused = { pausedUntilMs: "1000" };
  assert.deepEqual([isQuiet(paused, ENTRY, 999), isQuiet(paused, ENTRY, 1000)], [true, false]);
  const holds = (exceptions) => isQuiet({ ...paused, exceptions }, ENTRY, 0);
  const named = [{ people: ["ben"] }, { conversations: ["room"] }, { people: ["ada"] }];
  assert.deepEqual(named.map(holds), [false, false, true]);
});

test("a zone that the browser does not know silences nothing", () => {
  const plan = { zone: "Mars/Olympus", periods: [NIGHTS] };
  assert.deepEqual(quietAt({ plan }, "2027-01-12T23:00Z"), [false]);
});
