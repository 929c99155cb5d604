// Which calls ring, what stops them, and which are missed: ringer.js and record.js in calls/screens.
import assert from "node:assert/strict";
import { load, pass, settle, test } from "./support/browser.js";
import { Page } from "./support/page.js";
import { ADA, Server } from "./support/server.js";

const { Ringer } = await load("calls/screens/ringer.js");
globalThis.matchMedia = () => ({ matches: false });
await (await load("parts/words.js")).withWords(() => {}, "calls");
const { recordOf } = await load("calls/screens/record.js");
const { rosterOf } = await load("calls/roster.js");
const { entryOf } = await load("data/entry.js");

const HOUR_MS = 3_600_000;

// Ada's page. Her device's clock is an hour behind the server's.
async function open({ connectedForMs = HOUR_MS, isLoaded = true } = {}) {
  const server = new Server();
  server.write(1);
  const page = await Page.open(server, { isOnline: false });
  const { store } = page;
  const serverMs = () => Date.now() + HOUR_MS;
  const serverTimeMs = serverMs() - connectedForMs;
  store.link.emit("ready", { epoch: "1", serverTimeMs, clockAheadMs: HOUR_MS });
  await settle();
  if (!isLoaded) {
    page.garden.history.load = async () => {};
    Object.assign(page.garden.history, { isLoaded: false, entries: [] });
  }
  const ringer = new Ringer(store, rosterOf(store));
  const append = async (fields) => {
    const entry = server.append(fields);
    await page.receive(entry);
    return entryOf(entry);
  };
  const write = ({ agoMs = 0, call = { rings: true }, ...fields } = {}) =>
    append({ atMs: serverMs() - agoMs, message: { text: "📞 Call", call }, ...fields });
  const call = async (fields) => {
    const entry = await write(fields);
    await ringer.take(entry);
    return entry;
  };
  const ringing = () => ringer.ringing.map(({ seq }) => seq);
  return { page, store, ringer, append, write, call, ringing, serverMs };
}

test("a call rings until 45 seconds after its time on the server's clock", async () => {
  const { call, ringing } = await open();
  await call({ agoMs: 20_000 });
  await pass(20_000);
  assert.deepEqual(ringing(), [2]);
  await pass(5000);
  assert.deepEqual(ringing(), []);
});

test("a time that is still to come makes no longer ring", async () => {
  const { call, ringing } = await open();
  await call({ agoMs: -HOUR_MS });
  assert.deepEqual(ringing(), [2]);
  await pass(45_000);
  assert.deepEqual(ringing(), []);
});

for (const [name, fields] of Object.entries({
  "an old call": { agoMs: 45_000 },
  "the user's own call": { from: ADA.id },
  "a call without `rings`": { call: { video: true } },
}))
  test(`${name} does not ring`, async () => {
    const { call, ringing } = await open();
    await call(fields);
    assert.deepEqual(ringing(), []);
  });

test("a call that a resume brings does not ring, and the next one does", async () => {
  const { call, ringing } = await open({ connectedForMs: 0 });
  await call({ agoMs: 10_000 });
  await call();
  assert.deepEqual(ringing(), [3]);
});

test("a call that arrives twice rings once", async () => {
  const { call, ringer, ringing } = await open();
  const entry = await call();
  ringer.stop(entry);
  await ringer.take({ ...entry });
  assert.deepEqual(ringing(), []);
});

const pause = ({ store, serverMs }, exceptions) =>
  store.users.known.set(ADA.id, {
    ...ADA,
    availability: { pausedUntilMs: serverMs() + HOUR_MS, exceptions },
  });

const STOPS = {
  "a block": ({ store }) => store.relations.blocked.add("ben"),
  muting: ({ page, serverMs }) => page.garden.takeMine({ revision: 1, mutedUntilMs: serverMs() }),
  "a pause": pause,
  "an answer on another device": ({ store }) => rosterOf(store).noteAnswer("garden", 2),
  "its end": ({ append }) => append({ callEnded: { target: "2", participants: ["ben"] } }),
  "its erasure": ({ append }) => append({ erase: { target: "2" } }),
  "its expiry": ({ append }) => append({ expiry: { upTo: "2" } }),
};
for (const [name, stop] of Object.entries(STOPS))
  for (const isLoaded of [true, false]) {
    const history = isLoaded ? "" : ", without a history";

    test(`${name} stops the ring at once${history}`, async () => {
      const ada = await open({ isLoaded });
      await ada.call();
      assert.deepEqual(ada.ringing(), [2]);
      await stop(ada);
      ada.store.changed();
      assert.deepEqual(ada.ringing(), []);
    });

    test(`${name} while the code loads prevents the ring${history}`, async () => {
      const ada = await open({ isLoaded });
      const entry = await ada.write();
      await stop(ada);
      await ada.ringer.take(entry);
      assert.deepEqual(ada.ringing(), []);
    });
  }

test("somebody who always gets through rings during a pause", async () => {
  const ada = await open();
  pause(ada, { people: ["ben"] });
  await ada.call();
  assert.deepEqual(ada.ringing(), [2]);
});

test("reading the message and the end of another call stop no ring", async () => {
  const { page, store, call, append, ringing } = await open();
  await call();
  await call();
  store.marks.see(page.garden, 3);
  await append({ callEnded: { target: "2" } });
  assert.deepEqual(ringing(), [3]);
});

test("a call is missed once it has ended or rung out without the user", () => {
  const store = { me: ADA, name: (id) => id };
  const isMissed = (call, now, from = "ben") =>
    Boolean(
      recordOf(store, { from, message: { call } }, { people: [], isKnown: true, ...now }).isMissed,
    );
  const rings = true;
  const missed = [
    isMissed({ end: { participants: ["ben"] } }),
    isMissed({ end: { participants: ["ben", "cy"], lengthMs: "5000" } }),
    isMissed({ rings }),
    isMissed({ rings }, { people: ["ben"] }),
  ];
  const others = [
    isMissed({ rings, end: {} }),
    isMissed({ end: { participants: ["ben", "ada"] } }),
    isMissed({ rings }, {}, ADA.id),
    isMissed({ rings }, { isYoung: true }),
    isMissed({ rings }, { isAnswered: true }),
    isMissed({ rings }, { isKnown: false }),
    isMissed({ rings }, { people: ["ben", "cy"] }),
    isMissed({}, { people: ["ben"] }),
  ];
  assert.deepEqual([missed, others], [Array(4).fill(true), Array(8).fill(false)]);
});
