// The signals of calls in an encrypted conversation, with a server that passes on what it likes.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { load, test } from "./support/browser.js";

const { Store } = await load("data/store.js");
const { isDistrusted, seal, unseal } = await load("calls/sealing.js");
const { makeMessage, openMessage } = await load("encryption/message.js");
const { toBase64 } = await load("encryption/primitives.js");

const SEQ = 7;
const OFFER = { kind: "offer", sdp: "a=fingerprint:sha-256 00:11" };

// One group, and as much of a server as encryption asks.
class Group {
  id = randomUUID();
  identities = new Map(); // user → their identities, the newest first
  members = [];
  keyEpochs = [];
  stores = [];

  static async ofThree() {
    const group = new Group();
    const people = [await group.add(), await group.add(), await group.add()];
    await people[0].encryption.turnOn(people[0].at(group.id), group.members);
    await group.announce();
    return [group, ...people];
  }

  async add() {
    const user = randomUUID();
    const ask = async (path, body) => this.answer(user, path.split("/").at(-1), path, body);
    const api = { get: ask, all: ask, call: (_, path, body) => ask(path, { posted: body }) };
    const store = new Store(api, { user: { id: user }, device: randomUUID(), stays: true });
    store.loadList = async () => new Set([this.id]);
    store.users.learn = async () => {};
    this.identities.set(user, []);
    this.members.push(user);
    this.stores.push(store);
    const encryption = await store.loadEncryption();
    await encryption.setUp(await encryption.newPhrase());
    return store;
  }

  answer(user, what, path, { posted, after, users } = {}) {
    const own = this.identities.get(user);
    if (what === "members") return this.members.map((id) => ({ user: id }));
    if (path === "v1/me/identities") return posted ? own.unshift(posted) : { identities: own };
    if (what === "identities") {
      const newest = (id) => ({ user: id, identity: this.identities.get(id)[0].identity });
      return { identities: users.split(",").map(newest) };
    }
    return posted ? this.keyEpochs.push(posted) : { keyEpochs: this.keyEpochs.slice(after) };
  }

  // Every device hears of the members and the newest key epoch.
  async announce() {
    for (const store of this.stores) {
      const c = store.at(this.id);
      c.encryption = { keyEpoch: this.keyEpochs.length };
      store.encryption.steps.doubt(c);
      await store.encryption.review(c);
    }
  }

  frame(from, to, bytes) {
    const sender = { user: from.me.id, device: from.device };
    const call = { conversation: this.id, seq: String(SEQ) };
    return { ...call, ...sender, toDevice: to?.device, data: toBase64(bytes) };
  }

  async signal(from, to, signal = OFFER) {
    const receiver = to && { user: to.me.id, device: to.device };
    return this.frame(from, to, await seal(from, this.id, SEQ, receiver, signal));
  }
}

const plain = (text) => new TextEncoder().encode(text);

test("a sealed signal opens for its receiver, and shows the server nothing", async () => {
  const [group, ada, ben] = await Group.ofThree();
  const frame = await group.signal(ada, ben);
  assert.deepEqual(await unseal(ben, frame), OFFER);
  assert.doesNotMatch(atob(frame.data), /fingerprint|offer/);
});

test("a broadcast of 896 bytes fits 1 KiB, and opens for everybody", async () => {
  const [group, ada, ben, cy] = await Group.ofThree();
  const signal = { a: "x".repeat(896 - '{"a":""}'.length) };
  const frame = await group.signal(ada, undefined, signal);
  assert.ok(atob(frame.data).length <= 1024);
  for (const store of [ada, ben, cy]) assert.deepEqual(await unseal(store, frame), signal);
});

test("a signal opens in no other call, from no other sender and for no other receiver", async () => {
  const [group, ada, ben, cy] = await Group.ofThree();
  const frame = await group.signal(ada, ben);
  for (const change of [
    { seq: String(SEQ + 1) },
    { seq: String(SEQ + 2 ** 32) },
    { user: cy.me.id },
    { device: cy.device },
    { toDevice: undefined },
  ])
    assert.equal(await unseal(ben, { ...frame, ...change }), null, Object.keys(change)[0]);
  assert.equal(await unseal(cy, { ...frame, toDevice: cy.device }), null);
  assert.equal(await unseal(ben, { ...(await group.signal(ada)), toDevice: ben.device }), null);
  ben.device = randomUUID();
  assert.equal(await unseal(ben, { ...frame, toDevice: ben.device }), null);
});

test("a member cannot signal as another member", async () => {
  const [group, ada, ben, cy] = await Group.ofThree();
  const [to, from] = [ben, ada].map(({ me, device }) => ({ user: me.id, device }));
  const forged = await cy.encryption.signals.seal(
    { conversation: group.id, seq: SEQ, from, to },
    OFFER,
  );
  assert.equal(await unseal(ben, group.frame(ada, ben, forged)), null);
});

test("a message is no signal, and a signal no message", async () => {
  const [group, ada, ben] = await Group.ofThree();
  const keyEpoch = await ada.encryption.steps.prepare(ada.at(group.id));
  const message = await makeMessage(OFFER, keyEpoch, ada.encryption.device.current, group.id);
  assert.equal(await unseal(ben, group.frame(ada, undefined, message)), null);
  const signal = await seal(ada, group.id, SEQ, undefined, { text: "Hello" });
  await assert.rejects(openMessage(signal, keyEpoch, ada.me.id, group.id), { check: "signature" });
});

test("no plain signal comes or goes, even if the server denies the encryption", async () => {
  const [group, ada, ben] = await Group.ofThree();
  const frame = group.frame(ada, ben, plain(JSON.stringify(OFFER)));
  assert.equal(await unseal(ben, frame), null);
  ben.at(group.id).encryption = undefined;
  assert.equal(await unseal(ben, frame), null);
  await assert.rejects(group.signal(ben, ada), { code: "undone" });
});

test("a member whom the server has added is neither heard nor told anything", async () => {
  const [group, ada] = await Group.ofThree();
  const eve = await group.add();
  await eve.encryption.steps.prepare(eve.at(group.id));
  await group.announce();
  const frame = await group.signal(eve, ada);
  assert.equal(await unseal(ada, frame), null);
  await assert.rejects(group.signal(ada, eve), { code: "needs_approval" });
  await ada.encryption.approve(ada.at(group.id), { kind: "member", user: eve.me.id });
  assert.deepEqual(await unseal(ada, frame), OFFER);
});

test("other keys count only once the user has accepted them, and then the old ones do not", async () => {
  const [group, ada, ben] = await Group.ofThree();
  const old = await group.signal(ben, ada);
  await ben.encryption.replaceKeys(await ben.encryption.newPhrase());
  await group.announce();
  const frame = await group.signal(ben, ada);
  assert.equal(await unseal(ada, frame), null);
  assert.equal(await unseal(ada, old), null);
  assert.ok(isDistrusted(ada, group.id, ben.me.id));
  const c = ada.at(group.id);
  await ada.encryption.approve(c, ada.encryption.questionsOf(c)[0]);
  assert.ok(!isDistrusted(ada, group.id, ben.me.id));
  assert.deepEqual(await unseal(ada, frame), OFFER);
  assert.equal(await unseal(ada, old), null);
});

test("a signal outlives a renewal, unless its sender was removed", async () => {
  const [group, ada, ben, cy] = await Group.ofThree();
  const [ofBen, ofCy] = [await group.signal(ben, ada), await group.signal(cy, ada)];
  group.members.pop();
  group.stores.pop();
  await ada.encryption.steps.renewIfPossible(ada.at(group.id));
  await group.announce();
  assert.equal(group.keyEpochs.length, 2);
  assert.deepEqual(await unseal(ada, ofBen), OFFER);
  assert.equal(await unseal(ada, ofCy), null);
  assert.ok(isDistrusted(ada, group.id, cy.me.id) && !isDistrusted(ada, group.id, ben.me.id));
});

test("without encryption a signal is a JSON object, and anything else is ignored", async () => {
  const group = new Group();
  const [ada, ben] = [await group.add(), await group.add()];
  const frame = await group.signal(ada, ben);
  assert.deepEqual(JSON.parse(atob(frame.data)), OFFER);
  assert.deepEqual(await unseal(ben, frame), OFFER);
  for (const data of ["%", undefined, ...["{", "null", "7", "[]"].map(btoa)])
    assert.equal(await unseal(ben, { ...frame, data }), null);
});
