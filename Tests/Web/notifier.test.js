// What notifies, and what takes a notification back: alerts/notifier.js.
import assert from "node:assert/strict";
import { load, pass, settle, test } from "./support/browser.js";
import { Page } from "./support/page.js";
import { ADA, Server } from "./support/server.js";

const DIRECT = "00000000-0000-0000-0000-000000000001";
location.hash = DIRECT;
globalThis.matchMedia = () => ({ matches: false });
// As on a phone, the panel stands in the conversation's place.
Object.assign(document, {
  hasFocus: () => true,
  getElementById: (id) => ({ offsetParent: id === "details", querySelector: () => null }),
});
const { Notifier } = await load("alerts/notifier.js");

test("erasing a root closes the notifications of its replies, and no others", async () => {
  const server = new Server();
  server.write(4);
  const page = await Page.open(server);
  new Notifier(page.store);
  const closed = [];
  const shown = [
    { seq: 2, thread: 0 },
    { seq: 3, thread: 1 },
    { seq: 4, thread: 2 },
  ].map((data) => ({
    tag: `garden/${data.thread}`,
    data,
    close: () => closed.push(data.seq),
  }));
  navigator.serviceWorker = { getRegistration: () => ({ getNotifications: () => shown }) };
  await page.receive(server.append({ erase: { target: 1 } }));
  delete navigator.serviceWorker;
  assert.deepEqual(closed, [3]);
});

// Ada has the thread of her reply open, and Ben reacts after these entries.
async function reactTo(target, ...before) {
  const server = new Server();
  server.logs = { [DIRECT]: [] };
  server.fields = { kind: "DIRECT", peer: "ben", read: 3, unread: 0 };
  for (const thread of [0, 0, 2])
    server.append({ from: ADA.id, message: { text: "Yes?", thread } }, DIRECT);
  const page = await Page.open(server);
  const c = page.store.at(DIRECT);
  await c.history.load();
  await settle();
  c.history.aside = { root: 2, entries: [], take() {} };
  const taken = [];
  new Notifier(page.store).take = async ({ reaction }) => reaction && taken.push(reaction.target);
  const entries = [...before, { reaction: { target, emoji: "👍" } }];
  await page.receive(...entries.map((fields) => server.append(fields, DIRECT)));
  await pass(1000);
  return { taken, read: server.marks.at(-1).read };
}

test("a reaction in the thread on the screen is read, and does not notify", async () => {
  assert.deepEqual(await reactTo(3), { taken: [], read: 4 });
});

test("a reaction behind that thread notifies", async () => {
  assert.deepEqual(await reactTo(1), { taken: [1], read: 3 });
});

test("a reaction in that thread reads no message behind it", async () => {
  assert.deepEqual(await reactTo(3, { message: { text: "Well" } }), { taken: [], read: 3 });
});
