// What the service worker sends of what a page has left: background/.
import assert from "node:assert/strict";
import { load, pass, test } from "./support/browser.js";
import { indexedDB } from "./support/indexeddb.js";
import { Page, stored } from "./support/page.js";
import { ADA, Server } from "./support/server.js";

const { BackgroundSync } = await load("background/sync.js");
const NODES = ["https://one.example/", "https://two.example/"];
const waiting = () => [...stored("outbox").values()].map(({ body }) => body.text).sort();

navigator.locks = { request: async (_, run) => run(await null) };
globalThis.clients = { matchAll: async () => [] };
globalThis.registration = { getNotifications: async () => [] };

// A page does `work` offline, and leaves the worker all items but those with the text "page".
async function leave(work) {
  const server = new Server();
  server.write(1);
  const page = await Page.open(server);
  await pass(1000);
  page.disconnect();
  await work(page);
  await pass(1000);
  const items = [...stored("outbox").values()].filter(({ body }) => body.text !== "page");
  const session = { id: "session", token: "token", nodes: NODES, epoch: "1", turn: "first" };
  stored("pushed").set("session", { ...session, sendable: items.map(({ id }) => id) });
  return server;
}

const leaveTexts = (garden, kitchen = []) =>
  leave(async (page) => {
    for (const text of garden) await page.send(text);
    for (const text of kitchen) await page.send(text, "kitchen");
  });

const leaveChange = (change) =>
  leave(({ store, garden }) => store.outbox.add(garden, {}, [], "id", change));

test("a conversation is sent in order, up to an item that needs a page", async () => {
  const server = await leaveTexts([..."abcde", "page", "z"], ["k"]);
  assert.equal(await BackgroundSync.run(ADA.id), false);
  assert.deepEqual([server.texts(), server.texts("kitchen")], [[..."1abcde"], ["k"]]);
  assert.deepEqual(waiting(), ["page", "z"]);
});

test("unfollowing waits for a reply that only a page can send", async () => {
  const server = await leave(async (page) => {
    await page.send("page", "garden", { thread: 1 });
    page.store.marks.change(page.garden, { root: 1, following: false });
  });
  await BackgroundSync.run(ADA.id);
  assert.deepEqual(server.calls, []);
});

test("a long outbox takes a second sync", async () => {
  const server = await leaveTexts([..."abcdefghijklmnopqrstuv"]);
  assert.deepEqual([await BackgroundSync.run(ADA.id), waiting()], [true, ["u", "v"]]);
  assert.deepEqual([await BackgroundSync.run(ADA.id), server.texts().length], [false, 23]);
});

test("no words leave for a conversation that has become encrypted", async () => {
  const server = await leaveTexts(["a"]);
  server.fields = { encryption: { keyEpoch: 1 } };
  await BackgroundSync.run(ADA.id);
  assert.deepEqual([server.calls, waiting()], [[], ["a"]]);
});

test("an item that is cancelled during the sync does not leave", async () => {
  const server = await leaveTexts(["a"]);
  server.intercept = () => {
    for (const item of stored("outbox").values()) item.isCancelled = true;
  };
  await BackgroundSync.run(ADA.id);
  assert.deepEqual(server.calls, []);
});

test("nothing is sent once a page has taken over", async () => {
  const server = await leaveTexts(["a"]);
  server.intercept = () => void (stored("pushed").get("session").turn = "second");
  await assert.rejects(BackgroundSync.run(ADA.id), /taken over/);
  assert.deepEqual(server.calls, []);
});

test("a proxy's answer leads to the next node", async () => {
  const server = await leaveTexts(["a"]);
  server.intercept = (url) => (url.startsWith(NODES[0]) ? [404, "Not here"] : undefined);
  await BackgroundSync.run(ADA.id);
  assert.deepEqual(server.texts(), ["1", "a"]);
});

test("a conversation that is unavailable holds up no other, and fails the sync", async () => {
  const server = await leaveTexts(["a"], ["k"]);
  server.intercept = (url) => (url.endsWith("/garden") ? [503, {}] : undefined);
  await assert.rejects(BackgroundSync.run(ADA.id), { status: 503 });
  assert.deepEqual([server.texts("kitchen"), waiting()], [["k"], ["a"]]);
});

test("the emoji of a reaction stays out of the URL", async () => {
  const server = await leaveChange({ verb: "react", fields: { target: 1, emoji: "👍" } });
  await BackgroundSync.run(ADA.id);
  const envelope = "PUT /garden/entries/1/reactions/%F0%9F%91%8D\n";
  assert.deepEqual(server.calls, [["POST", "/v1/conversations/-", envelope]]);
});

test("an edit replaces neither a later edit nor another message with its seq", async () => {
  const edit = { verb: "edit", fields: { target: 1, text: "Mine" }, editedAtMs: 0 };
  const server = await leaveChange(edit);
  const [entry] = server.logs.garden;
  for (const change of [{ message: { text: "Later", editedAtMs: 5 } }, { cid: "other" }]) {
    server.logs.garden[0] = { ...entry, ...change };
    await BackgroundSync.run(ADA.id);
    assert.deepEqual(server.calls, []);
  }
  server.logs.garden[0] = entry;
  await BackgroundSync.run(ADA.id);
  assert.equal(server.calls.length, 1);
});

test("a mark leaves only while the server has its witness", async () => {
  const server = await leave(({ store, garden }) => store.marks.see(garden, 1));
  for (const [atMs, calls] of [
    [2, 0],
    [1, 1],
    [1, 1],
  ]) {
    server.logs.garden[0].atMs = atMs;
    await BackgroundSync.run(ADA.id);
    assert.equal(server.calls.length, calls);
  }
});

test("once the token is refused, only what the user wrote stays", async () => {
  const server = await leaveTexts(["a"]);
  server.intercept = () => [401, { code: "unauthenticated" }];
  await assert.rejects(BackgroundSync.run(ADA.id));
  assert.deepEqual([stored("pushed").size, stored("histories").size, waiting()], [0, 0, ["a"]]);
});

test("the worker creates no database", async () => {
  await assert.rejects(BackgroundSync.run(ADA.id), { name: "AbortError" });
  assert.equal(indexedDB.databases.size, 0);
});
