// The user's own marks: data/marks.js and data/waiting.js.
import assert from "node:assert/strict";
import { pass, test } from "./support/browser.js";
import { Page, stored } from "./support/page.js";
import { ADA, Server } from "./support/server.js";

const MARK = ["PUT", "/v1/conversations/garden/marks", '{"read":3,"keepThreads":true}'];
const waiting = () => [...stored("pushed").values()].filter(({ change }) => change);

async function withFiveUnread() {
  const server = new Server();
  server.write(5);
  const page = await Page.open(server);
  await pass(1000);
  server.marks = [];
  return { server, page, c: page.garden, marks: page.store.marks };
}

async function withMarkMadeOffline() {
  const world = await withFiveUnread();
  world.page.disconnect();
  world.marks.see(world.c, 3);
  await pass(200);
  return world;
}

test("seeing messages lowers the count at once, and one mark tells the server", async () => {
  const { server, c, marks } = await withFiveUnread();
  marks.see(c, 2);
  marks.see(c, 3);
  assert.deepEqual([c.read, c.unread, server.marks], [3, 2, []]);
  await pass(1000);
  assert.deepEqual(server.marks, [
    { conversation: "garden", delivered: 5, read: 3, keepThreads: true },
  ]);
});

test("a mark from another device moves the read mark, but never back", async () => {
  const { c, marks } = await withFiveUnread();
  for (const read of ["4", "2"]) marks.take({ conversation: "garden", user: ADA.id, read });
  assert.deepEqual([c.read, c.unread], [4, 1]);
});

test("somebody else's mark reads nothing", async () => {
  const { c, marks } = await withFiveUnread();
  marks.take({ conversation: "garden", user: "ben", read: "4" });
  assert.deepEqual([c.read, c.marks.get("ben").read], [0, 4]);
});

test("own and erased messages are not unread", async () => {
  const { server, page, c, marks } = await withFiveUnread();
  await page.receive(server.append({ erase: { target: 5 } }));
  await page.receive(server.append({ from: ADA.id, message: { text: "Mine" } }));
  marks.see(c, 1);
  assert.equal(c.unread, 3);
});

test("nothing is read in a group that the user has left, or without the keys", async () => {
  const { c, marks } = await withFiveUnread();
  marks.see(Object.assign(c, { left: true }), 3);
  marks.see(Object.assign(c, { left: false, encryption: { keyEpoch: 1 } }), 3);
  assert.equal(c.read, 0);
});

test("delivered does not pass a hole", async () => {
  const { server, page } = await withFiveUnread();
  server.request = () => new Promise(() => {});
  await page.receive(server.write(2)[1]);
  await pass(200);
  assert.deepEqual(server.marks, []);
});

test("a mark that is made offline outlives the page, and is sent once", async () => {
  const { server } = await withMarkMadeOffline();
  const next = await Page.open(server, { isOnline: false });
  assert.deepEqual([next.garden.read, next.garden.unread], [3, 2]);
  await next.connect();
  assert.deepEqual([server.calls, waiting()], [[MARK], []]);
});

test("a waiting mark keeps the form that the workers of all releases read", async () => {
  await withMarkMadeOffline();
  assert.deepEqual(waiting(), [
    {
      id: "marks/garden/marks/false,true",
      change: { conversation: "garden", read: 3 },
      epoch: "1",
      request: { method: "PUT", place: "marks", body: { read: 3, keepThreads: true } },
      witness: { seq: 5, atMs: 5 },
    },
  ]);
});

test("a waiting mark outlasts a failure, but not a refusal", async () => {
  const { server, page } = await withMarkMadeOffline();
  let code = "internal";
  server.intercept = (url) => (url.endsWith("/marks") ? [500, { code }] : undefined);
  await page.connect();
  assert.equal(waiting().length, 1);
  code = "permission_denied";
  await pass(3000);
  assert.deepEqual(waiting(), []);
});

test("a waiting mark is dropped after a restore", async () => {
  const { server, page } = await withMarkMadeOffline();
  server.epoch = "2";
  await page.connect();
  await pass(1000);
  assert.deepEqual([server.calls, page.garden.read], [[], 0]);
});

test("a count at the server's bound stays there when a part of it is read", async () => {
  const server = new Server();
  server.write(3);
  server.fields = { threads: { unread: 3, unreadReplies: 100, unreadReplyMentions: 0, read: 0 } };
  const thread = { root: 1, replies: 30, lastSeq: 3, following: true, unread: 30 };
  server.intercept = (url) => (/threads$/.test(url) ? [200, { threads: [thread] }] : undefined);
  const { garden: c, store } = await Page.open(server);
  await c.threads.fetch("threads", {});
  store.marks.readThread(c, 1, 3);
  assert.deepEqual([c.threads.countsIn(1).unread, c.threads.count], [0, 100]);
});

test("mentions beyond the server's bound are counted as they are reached", async () => {
  const server = new Server();
  for (let i = 0; i < 450; i++) server.append({ message: { text: "Ada", mentions: [ADA.id] } });
  server.fields = { unreadMentions: 100 };
  server.intercept = (url) => {
    if (!/mentions/.test(url)) return;
    const after = Number(new URL(url, location).searchParams.get("after"));
    const entries = server.logs.garden.slice(after, after + 200);
    return [200, { entries, moreAfter: after + 200 < 450 }];
  };
  const { garden: c, store } = await Page.open(server);
  const counts = [];
  for (const read of [10, 190, 440]) {
    store.marks.see(c, read);
    counts.push(Math.min(c.calls, 100));
    server.fields = { read, unread: 450 - read, unreadMentions: Math.min(450 - read, 100) };
    await pass(2000);
  }
  assert.deepEqual([...counts.slice(0, 2), c.calls], [100, 100, 10]);
});

const FOLLOWING = "/v1/conversations/garden/threads/1";

// Offline, the user does `steps` in the thread of message 1. Answers what the server then gets.
async function arriving(...steps) {
  const { server, page, c, marks } = await withFiveUnread();
  const arrived = [];
  const request = server.request.bind(server);
  server.request = async (frame) => {
    if (!frame.send) return request(frame);
    await new Promise((end) => setTimeout(end, 300));
    arrived.push("reply");
    return request(frame);
  };
  server.intercept = (url, { method, body }) => {
    if (method === "PATCH" && url.endsWith(FOLLOWING.slice(1)))
      arrived.push(JSON.parse(body).following ? "follow" : "unfollow");
  };
  page.disconnect();
  for (const step of steps) {
    if (step === "reply") await page.send("Yes", "garden", { thread: 1 });
    else marks.change(c, { root: 1, following: false });
    await pass(200);
  }
  await page.connect();
  for (let turn = 0; turn < 5; turn++) await pass(300);
  return arrived;
}

test("unfollowing does not overtake a reply that waits", async () => {
  assert.deepEqual(await arriving("reply", "unfollow"), ["reply", "unfollow"]);
});

test("a reply undoes an unfollowing that waits", async () => {
  assert.deepEqual(await arriving("unfollow", "reply"), ["reply", "follow"]);
});

test("of the marks that wait, only a thread's own following overrules the server's", async () => {
  const { server, c, marks } = await withFiveUnread();
  const threads = [1, 2, 3].map((root) => ({ root, replies: 1, lastSeq: 5 }));
  let following = false;
  server.intercept = (url, { method }) => {
    if (method === "PATCH") return [503, {}];
    if (/threads$/.test(url)) return [200, { threads: threads.map((t) => ({ ...t, following })) }];
  };
  await c.threads.fetch("threads", {});
  marks.change(c, { root: 1, following: false });
  marks.readThread(c, 2, 5);
  following = true;
  await c.threads.fetch("threads", {});
  assert.deepEqual(
    threads.map(({ root }) => c.threads.follows(root)),
    [false, true, true],
  );
});
