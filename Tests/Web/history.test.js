// The entries that the client has of a conversation: data/history.js.
import assert from "node:assert/strict";
import { load, pass, test } from "./support/browser.js";
import { Page, stored } from "./support/page.js";
import { Server } from "./support/server.js";

const seqs = ({ entries }) => entries.map(({ seq }) => seq);
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

async function withMessages(count) {
  const server = new Server();
  server.write(count);
  const page = await Page.open(server);
  await page.garden.history.load();
  return { server, page, history: page.garden.history };
}

test("the newest page comes first, and older ones join it", async () => {
  const { history } = await withMessages(100);
  assert.deepEqual([seqs(history), history.moreBefore], [range(41, 100), true]);
  await history.loadOlder();
  assert.deepEqual([seqs(history), history.moreBefore], [range(1, 100), false]);
});

test("an entry that comes early waits until the hole before it is filled", async () => {
  const { server, page, history } = await withMessages(3);
  page.disconnect();
  await page.receive(server.write(2)[1]);
  assert.deepEqual([seqs(history), history.holdsAllAfter(0)], [range(1, 3), false]);
  await page.connect();
  assert.deepEqual([seqs(history), history.ahead], [range(1, 5), []]);
});

test("an entry that comes twice counts once", async () => {
  const { server, page, history } = await withMessages(1);
  const reaction = server.append({ reaction: { target: 1, emoji: "👍" } });
  await page.receive(reaction, reaction);
  assert.deepEqual([seqs(history), history.ahead], [[1, 2], []]);
  assert.equal(history.find(1).message.reactions[0].count, 1);
});

test("an erasure also takes the text out of edits, even after a hole", async () => {
  const { server, page, history } = await withMessages(1);
  await page.receive(server.append({ edit: { target: 1, text: "Secret" } }));
  assert.equal(history.find(1).message.text, "Secret");
  page.disconnect();
  server.write(1);
  await page.receive(server.append({ erase: { target: 1 } }));
  assert.doesNotMatch(JSON.stringify(history.entries), /Secret/);
});

test("expired messages leave, and nothing is offered before them", async () => {
  const { server, page, history } = await withMessages(100);
  await page.receive(server.append({ expiry: { upTo: 97 } }));
  assert.deepEqual([seqs(history), history.moreBefore], [range(98, 101), false]);
});

test("expired files leave their text, in the page as in the worker's copy", async () => {
  const { server, page, history } = await withMessages(0);
  const media = [{ blob: "picture" }];
  const entries = [
    server.append({ message: { text: "Look", media } }),
    server.append({ message: { media } }),
    server.append({ expiry: { upTo: 2, filesOnly: true } }),
  ];
  const copy = new (await load("background/copy.js")).Copy({});
  copy.append(structuredClone(entries));
  await page.receive(...entries);
  for (const [{ message: withText }, { message: bare }] of [history.entries, copy.record.fetched])
    assert.deepEqual([withText.text, withText.media, bare.erased], ["Look", [], true]);
});

test("an old place stands apart until the pages below it reach the newest entries", async () => {
  const { history } = await withMessages(200);
  await history.loadAround(50, () => true);
  assert.deepEqual([seqs(history.view), seqs(history)], [range(20, 79), range(141, 200)]);
  await history.loadNewer();
  assert.deepEqual(seqs(history.view), range(20, 139));
  await history.loadNewer();
  assert.deepEqual([history.context, seqs(history)], [null, range(20, 200)]);
});

test("a place that is no longer wanted is not shown", async () => {
  const { history } = await withMessages(200);
  await history.loadAround(50, () => false);
  assert.equal(history.context, null);
});

test("a page opens offline with the stored entries and the worker's", async () => {
  const { server } = await withMessages(3);
  await pass(1000);
  stored("histories").get("garden").fetched = [server.append({ edit: { target: 2, text: "Two" } })];
  const { history } = (await Page.open(server, { isOnline: false })).garden;
  await history.restore();
  assert.deepEqual([seqs(history), history.find(2).message.text], [range(1, 4), "Two"]);
});

test("entries that were stored before a restore are not used", async () => {
  const { server } = await withMessages(3);
  await pass(1000);
  stored("histories").get("garden").epoch = "0";
  const { history } = (await Page.open(server, { isOnline: false })).garden;
  await history.restore();
  assert.deepEqual(seqs(history), []);
});

test("a busy thread does not push the conversation out of the stored entries", async () => {
  const { server, page, history } = await withMessages(3);
  const reply = () => server.append({ message: { text: "Reply", thread: 1 } });
  await page.receive(...Array.from({ length: 1100 }, reply));
  assert.deepEqual(seqs(history.tail), [1, 2, 3, 4, ...range(904, 1103)]);
});

test("reactions do not bury the newest messages, nor the older ones", async () => {
  const server = new Server();
  for (const count of [10, 60]) {
    const [{ seq: target }] = server.write(count);
    for (let i = 0; i < 2000; i++) server.append({ reaction: { target, emoji: "👍" } });
  }
  const { history } = (await Page.open(server)).garden;
  const texts = () => history.entries.flatMap(({ message }) => message?.text ?? []);
  await history.load();
  assert.deepEqual([texts(), history.isBehind], [server.texts().slice(10), false]);
  await history.loadOlder();
  assert.deepEqual([texts(), history.moreBefore], [server.texts(), false]);
});
