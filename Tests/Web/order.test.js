// The order of the list's rows: chat/order.js.
import assert from "node:assert/strict";
import { load, test } from "./support/browser.js";
import { Page } from "./support/page.js";
import { Server } from "./support/server.js";

const { inRowOrder } = await load("chat/order.js");

async function withKitchenOnTop() {
  const server = new Server();
  server.write(1);
  server.append({ message: { text: "Soup" }, atMs: 10 }, "kitchen");
  const page = await Page.open(server);
  const top = (selected) => inRowOrder(page.store.sorted(), selected)[0].id;
  const reply = (atMs, more) =>
    page.receive(server.append({ message: { text: "No", thread: 1, ...more }, atMs }));
  return { page, top, reply };
}

test("a reply lifts its row only if the conversation shows it", async () => {
  const { top, reply } = await withKitchenOnTop();
  await reply(20);
  assert.equal(top(), "kitchen");
  await reply(30, { alsoInConversation: true });
  assert.equal(top(), "garden");
});

test("a reply that counts lifts its row until it is read and the row is left", async () => {
  const { page, top, reply } = await withKitchenOnTop();
  await reply(20);
  page.garden.threads.unread = 1;
  assert.equal(top(), "garden");
  page.garden.threads.unread = 0;
  assert.deepEqual(
    [top("garden"), top("kitchen"), top("garden")],
    ["garden", "kitchen", "kitchen"],
  );
});
