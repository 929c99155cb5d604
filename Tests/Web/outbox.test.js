// The page's outbox: data/outbox.js and data/sender.js.
import assert from "node:assert/strict";
import { load, pass, settle, test } from "./support/browser.js";
import { Page, stored } from "./support/page.js";
import { Server } from "./support/server.js";

const { Problem } = await load("data/api.js");
const items = () => [...stored("outbox").values()];

async function open() {
  const server = new Server();
  server.write(1);
  const page = await Page.open(server);
  return { server, page, outbox: page.store.outbox };
}

// Sends of this text fail until `isOver` is set. With `arrives`, only their answer is lost.
function fail(server, text, code, { arrives } = {}) {
  const fault = { tries: 0, isOver: false };
  const request = server.request.bind(server);
  server.request = async (frame) => {
    if (fault.isOver || frame.send?.text !== text) return request(frame);
    fault.tries += 1;
    if (arrives) await request(frame);
    throw new Problem(0, { code });
  };
  return fault;
}

test("what is written offline outlives the page, and leaves in order", async () => {
  const { server, page } = await open();
  const texts = [..."abcdefgh"];
  await pass(1000);
  page.disconnect();
  for (const text of texts) await page.send(text);
  assert.deepEqual(server.texts(), ["1"]);
  await Page.open(server);
  assert.deepEqual([server.texts(), items()], [["1", ...texts], []]);
});

test("an item keeps the form that the workers of all releases read", async () => {
  const { server, page } = await open();
  fail(server, "a", "unavailable");
  await page.send("a", "garden", { replyTo: 1 });
  const [{ id, order, ...item }] = JSON.parse(JSON.stringify(items()));
  assert.deepEqual([typeof id, typeof order], ["string", "number"]);
  assert.deepEqual(item, {
    conversation: "garden",
    epoch: "1",
    body: { text: "a", replyTo: 1 },
    files: [],
    targetCid: "cid 1",
    triedAt: 1,
  });
});

test("only the tab that holds the socket sends", async () => {
  const { page } = await open();
  page.store.link.socket = null;
  await page.send("a");
  assert.equal(items()[0].triedAt, undefined);
});

test("a passing failure holds up its own conversation, and no other", async () => {
  const { server, page } = await open();
  const fault = fail(server, "a", "unavailable");
  for (const text of "ab") await page.send(text);
  await page.send("c", "kitchen");
  assert.deepEqual([server.texts(), server.texts("kitchen")], [["1"], ["c"]]);
  fault.isOver = true;
  await pass(1000);
  assert.deepEqual(server.texts(), ["1", "a", "b"]);
});

test("a message waits for the answer to the one before it", async () => {
  const { server, page } = await open();
  const asked = [];
  server.request = ({ send }) => new Promise(() => asked.push(send.text));
  for (const text of "ab") await page.send(text);
  assert.deepEqual(asked, ["a"]);
});

test("the pauses between tries double", async () => {
  const { server, page } = await open();
  const fault = fail(server, "a", "unavailable");
  await page.send("a");
  await pass(500 + 1000 + 2000);
  assert.equal(fault.tries, 4);
});

test("a refused message lets the next pass, and waits for the user", async () => {
  const { server, page, outbox } = await open();
  const fault = fail(server, "a", "too_large");
  for (const text of "ab") await page.send(text);
  fault.isOver = true;
  await pass(60_000);
  assert.deepEqual([server.texts(), items()[0].code], [["1", "b"], "too_large"]);
  await outbox.retry(items()[0]);
  await settle();
  assert.deepEqual(server.texts(), ["1", "b", "a"]);
});

test("a message whose answer was lost is stored once", async () => {
  const { server, page } = await open();
  const fault = fail(server, "a", "unavailable", { arrives: true });
  await page.send("a");
  fault.isOver = true;
  await pass(1000);
  assert.deepEqual([server.texts(), items()], [["1", "a"], []]);
});

test("a message that is cancelled before its first try never leaves", async () => {
  const { server, page, outbox } = await open();
  page.disconnect();
  await page.send("a");
  await outbox.cancel(items()[0].id);
  await page.connect();
  assert.deepEqual([server.logs.garden.length, items()], [1, []]);
});

test("a message that is cancelled after it has arrived is erased", async () => {
  const { server, page, outbox } = await open();
  fail(server, "a", "unavailable", { arrives: true });
  await page.send("a");
  await outbox.cancel(items()[0].id);
  await settle();
  assert.deepEqual([server.logs.garden[2]?.erase.target, items()], [2, []]);
});

test("after a restore a reply quotes nothing", async () => {
  const { server, page } = await open();
  page.disconnect();
  await page.send("a", "garden", { replyTo: 1 });
  server.epoch = "2";
  await page.connect();
  const { text, replyTo } = server.logs.garden[1].message;
  assert.deepEqual([text, replyTo], ["a", undefined]);
});
