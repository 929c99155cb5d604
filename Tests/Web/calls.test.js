// The rules of calls: who connects with whom, what heals by itself, and how a call ends.
import assert from "node:assert/strict";
import { load, pass, test } from "./support/browser.js";
import { Exchange } from "./support/calling.js";

const { iceServersOf } = await load("calls/relay.js");
const { changed } = await load("data/entry.js");

const usersOf = (call) => call.peers.map(({ user }) => user).sort();
const sendersOf = (peer) => peer.connection.getTransceivers().map(({ sender }) => sender);

function assertMeshed(calls, message) {
  for (const call of calls) {
    const states = call.peers.map(({ state }) => state);
    assert.deepEqual(states, Array(calls.length - 1).fill("connected"), message);
  }
}

test("No address leaves either browser before the callee has answered", async () => {
  const exchange = new Exchange({ isGroup: false });
  const [call] = await exchange.gather(1);
  await pass(10_000);
  assert.equal(call.state, "ringing");
  assert.deepEqual(exchange.tabs[1].roster.inCall("garden", 1), ["a"]);
  assert.ok(exchange.signals.every(({ from, kind }) => from === "a" && kind === "here"));
  const answer = await exchange.tabs[1].join();
  await pass(1000);
  assertMeshed([call, answer]);
});

test("Hanging up ends a call of two, writes its end and frees the devices", async () => {
  const exchange = new Exchange();
  const [a, b] = await exchange.gather(2, { video: true });
  b.hangUp();
  await pass(100);
  assert.deepEqual([a.reason, b.reason], ["ended", "hungUp"]);
  assert.deepEqual(exchange.calls[0].end.participants.sort(), ["a", "b"]);
  assert.ok(exchange.tracks.every(({ isStopped }) => isStopped));
  const count = exchange.signals.length;
  await pass(60_000);
  assert.equal(exchange.signals.length, count);
});

test("Somebody who is blocked in a group does not end the call for the others", async () => {
  const exchange = new Exchange();
  exchange.delaysOf = ({ from }, user) => (["ab", "ba"].includes(from + user) ? [] : [10]);
  const [a, b, c] = await exchange.gather(3);
  assert.deepEqual(usersOf(b), ["c"]);
  b.hangUp();
  await pass(10_000);
  assert.equal(exchange.calls[0].end, undefined);
  assertMeshed([a, c]);
});

test("The last two of a group write the end even if they leave at the same moment", async () => {
  for (const reason of ["hungUp", "noPath"]) {
    const exchange = new Exchange();
    for (const call of await exchange.gather(2)) call.end(reason);
    await pass(3500);
    assert.deepEqual(exchange.calls[0].end.participants.sort(), ["a", "b"]);
  }
});

test("The end names those who left before the last ones came", async () => {
  const exchange = new Exchange();
  const [a, b, c] = await exchange.gather(3);
  a.hangUp();
  await pass(5000);
  const d = await (await exchange.open("d")).join();
  await pass(1500);
  assertMeshed([b, c, d]);
  for (const call of [d, c, b]) call.hangUp();
  await pass(5000);
  assert.deepEqual(exchange.calls[0].end.participants.sort(), ["a", "b", "c", "d"]);
});

test("Five connect with some dozen signals each, and a sixth is refused", async () => {
  const exchange = new Exchange();
  const five = await exchange.gather(5);
  assertMeshed(five);
  assert.ok(exchange.signals.filter(({ from }) => from === "e").length <= 30);
  const sixth = await exchange.open("f");
  const unaware = await sixth.join();
  await pass(3500);
  assert.equal(unaware.reason, "full");
  await assert.rejects(sixth.join(), { reason: "full" });
  assertMeshed(five);
  assert.equal(exchange.calls[0].end, undefined);
});

test("Signals that are lost, repeated and overtaken still connect and reconnect", async () => {
  for (let seed = 1; seed <= 4; seed++) {
    let state = seed;
    const random = () => {
      state = (state * 48_271) % 2_147_483_647;
      return (state % 1000) / 1000;
    };
    const exchange = new Exchange();
    exchange.delaysOf = () =>
      [0.3, 0.7].filter((loss) => random() > loss).map(() => random() * 900);
    const calls = await exchange.gather(3);
    await pass(12_000);
    assertMeshed(calls, `seed ${seed}`);
    for (const peer of calls[1].peers) peer.connection.become("disconnected");
    await pass(12_000);
    assertMeshed(calls, `seed ${seed}`);
    for (const call of calls) call.hangUp();
  }
});

test("A peer who begins anew is connected anew, even if its farewell was lost", async () => {
  for (const index of [0, 2]) {
    const exchange = new Exchange();
    exchange.delaysOf = ({ kind }) => (kind === "left" ? [] : [10]);
    const calls = await exchange.gather(3);
    calls[index].hangUp();
    calls[index] = await exchange.tabs[index].join();
    await pass(2000);
    assertMeshed(calls);
  }
});

test("Two people who call each other end up in one call, and neither has missed one", async () => {
  const exchange = new Exchange({ isGroup: false });
  const tabs = [await exchange.open("a"), await exchange.open("b")];
  const calls = await Promise.all(tabs.map((tab) => tab.start()));
  await pass(2000);
  assertMeshed(calls);
  assert.deepEqual([calls[0].seq, calls[1].seq, exchange.calls[0].end], [1, 1, undefined]);
  assert.deepEqual(exchange.calls[1].end.participants.sort(), ["a", "b"]);
});

test("A removed member is dropped by the others and ends, within 2 seconds", async () => {
  const exchange = new Exchange();
  const [a, b, c] = await exchange.gather(3);
  const { connection } = a.peers.find(({ user }) => user === "c");
  exchange.removed.add("c");
  await pass(2000);
  assert.deepEqual([usersOf(a), usersOf(b), c.reason], [["b"], ["a"], "refused"]);
  assert.ok(connection.isClosed);
});

test("When a guest joins the group, the direct connections close", async () => {
  const exchange = new Exchange();
  const calls = await exchange.gather(3);
  const direct = calls.flatMap(({ peers }) => peers.map(({ connection }) => connection));
  exchange.isRelayOnly = true;
  await pass(4000);
  assertMeshed(calls);
  assert.ok(direct.every(({ isClosed }) => isClosed));
  for (const { connection } of calls.flatMap(({ peers }) => peers))
    assert.equal(connection.used.iceTransportPolicy, "relay");
});

test("Both sides move to another node's relay, on the same connection", async () => {
  const exchange = new Exchange();
  const calls = await exchange.gather(2);
  const connections = calls.map(({ peers }) => peers[0].connection);
  exchange.node = "https://two.example";
  await pass(3500);
  for (const { used, isClosed, remote, other } of connections) {
    assert.equal(used.iceServers[0].urls[0], "stun:two.example:443");
    assert.ok(!isClosed && remote === other.local);
  }
  assert.equal(calls[0].peers[0].mine.round, 2);
});

test("A slow line gets no repeats of a signal that is still under way", async () => {
  const exchange = new Exchange();
  const { answer } = exchange;
  exchange.answer = async (...request) => {
    await new Promise((resolve) => setTimeout(resolve, 2000));
    return answer.apply(exchange, request);
  };
  const tabs = [await exchange.open("a"), await exchange.open("b")];
  const calls = Promise.all([tabs[0].start(), tabs[1].join()]);
  await pass(16_900);
  assertMeshed(await calls);
  const offers = exchange.signals.filter(({ from, sdp }) => from === "a" && sdp).length;
  assert.ok(offers <= 5, `${offers} offers`);
});

test("A connected call outlasts the server", async () => {
  const exchange = new Exchange();
  const calls = await exchange.gather(3);
  for (const { store } of exchange.tabs) store.link.isReady = false;
  await pass(40_000);
  assertMeshed(calls);
});

test("A peer who vanishes is dropped, and the others go on", async () => {
  const exchange = new Exchange();
  const [a, b, c] = await exchange.gather(3);
  exchange.tabs[2].store.link.isReady = false;
  c.hangUp();
  await pass(20_000);
  assertMeshed([a, b]);
});

test("Connecting ends within 15 seconds, with its reason", async () => {
  const blocked = await new Exchange({ hasPath: false }).gather(2);
  await pass(13_400);
  const reasons = blocked.map(({ reason }) => reason);
  const deaf = new Exchange();
  deaf.delaysOf = ({ kind }) => (kind === "peer" ? [] : [10]);
  const [, unheard] = await deaf.gather(2);
  await pass(13_400);
  assert.deepEqual([...reasons, unheard.reason], ["noPath", "noPath", "noReply"]);
});

test("A ring ends after 45 seconds as a call that only the caller was in", async () => {
  const exchange = new Exchange();
  const [call] = await exchange.gather(1);
  await pass(43_000);
  assert.equal(call.state, "ringing");
  await pass(1000);
  assert.equal(call.reason, "unanswered");
  assert.deepEqual(exchange.calls[0].end, { lengthMs: "0", participants: ["a"] });
});

test("Declining ends a direct call, and in a group only the user's own ringing", async () => {
  for (const isGroup of [false, true]) {
    const exchange = new Exchange({ isGroup });
    const [call] = await exchange.gather(1);
    const phone = await exchange.open("b", "b2");
    await exchange.tabs[1].roster.decline("garden", 1);
    await pass(100);
    assert.equal(call.reason, isGroup ? undefined : "declined");
    assert.equal(phone.roster.isAnswered("garden", 1), isGroup);
    assert.deepEqual(exchange.calls[0].end?.participants, isGroup ? undefined : []);
  }
});

test("Somebody who has declined can join, and needs no camera for it", async () => {
  const exchange = new Exchange();
  const tab = await exchange.open("c");
  const calls = [await (await exchange.open("a")).start(), await (await exchange.open("b")).join()];
  await tab.roster.decline("garden", 1);
  exchange.hasCamera = false;
  const late = await tab.join(1, { video: true });
  await pass(30_000);
  assertMeshed([...calls, late]);
  await assert.rejects(late.setCamera(true), { reason: "cameraDenied" });
});

test("A call that the server does not let ring waits for the other to join", async () => {
  const exchange = new Exchange({ isGroup: false });
  exchange.mayRing = false;
  const [call] = await exchange.gather(1);
  await pass(50_000);
  assert.deepEqual([call.rings, call.state], [false, "ringing"]);
});

test("The other devices stop ringing while the browser asks for the microphone", async () => {
  const exchange = new Exchange({ isGroup: false });
  await exchange.gather(1);
  const phone = await exchange.open("b", "b2");
  exchange.question = new Promise(() => {});
  exchange.tabs[1].join();
  await pass(100);
  assert.ok(phone.roster.isAnswered("garden", 1));
});

test("An answer on one device counts on the user's others, and on nobody else's", async () => {
  const exchange = new Exchange();
  const [phone, other] = [await exchange.open("b", "b2"), await exchange.open("c")];
  await exchange.gather(2);
  assert.ok(phone.roster.isAnswered("garden", 1) && !other.roster.isAnswered("garden", 1));
});

test("Offline or without a microphone a call fails at once, and writes nothing", async () => {
  const exchange = new Exchange();
  const [tab] = [await exchange.open("a"), await exchange.open("b")];
  const reasons = { NotAllowedError: "microphoneDenied", NotFoundError: "noMicrophone" };
  for (const [refusal, reason] of Object.entries(reasons)) {
    exchange.refusal = refusal;
    await assert.rejects(tab.start({ video: true }), { reason });
  }
  tab.store.link.isReady = false;
  await assert.rejects(tab.start(), { reason: "offline" });
  assert.deepEqual([exchange.calls, tab.current()], [[], undefined]);
});

test("A microphone that stops is told to both sides, and so is its return", async () => {
  const exchange = new Exchange();
  const [a, b] = await exchange.gather(2);
  const lost = () => [a.local.isMicrophoneLost, b.peers[0].isMicrophoneLost];
  exchange.refusal = "NotFoundError";
  exchange.tracks[0].onended();
  await pass(200);
  assert.deepEqual(lost(), [true, true]);
  exchange.refusal = undefined;
  await a.setMicrophone(true);
  await pass(200);
  assert.deepEqual(lost(), [false, false]);
  assert.equal(sendersOf(a.peers[0])[0].track, exchange.tracks.at(-1));
});

test("Switches need no new offer, and a larger call sends each peer less", async () => {
  const exchange = new Exchange();
  const [a, b] = await exchange.gather(2);
  const count = exchange.signals.length;
  await Promise.all([a.setCamera(true), a.setScreen(true), a.setMicrophone(false)]);
  await pass(200);
  const [{ stream, screen, isMuted }] = b.peers;
  assert.ok(stream.getTracks().length === 2 && screen && isMuted && !exchange.tracks[0].enabled);
  assert.ok(exchange.signals.slice(count).every(({ kind }) => kind === "here"));
  const [, camera] = sendersOf(a.peers[0]);
  const { maxBitrate } = camera.encodings[0];
  await (await exchange.open("c")).join();
  await pass(1000);
  assert.equal(camera.encodings[0].maxBitrate, maxBitrate / 2);
});

test("A camera that opens after the end is closed again", async () => {
  const exchange = new Exchange();
  const [a] = await exchange.gather(2);
  const opening = a.setCamera(true);
  a.hangUp();
  await opening;
  await a.setCamera(true);
  await pass(100);
  assert.ok(exchange.tracks.every(({ isStopped }) => isStopped));
});

test("The relay is offered at the call's node, and at the address in use", () => {
  const urlsOf = (relay) =>
    iceServersOf(relay)[1].urls.map((url) => url.replace("?transport=", " "));
  assert.deepEqual(urlsOf({}), ["turn:chat.example:443 udp", "turns:chat.example:443 tcp"]);
  assert.deepEqual(urlsOf({ port: 3478 }), [
    "turn:chat.example:3478 udp",
    "turn:chat.example:3478 tcp",
  ]);
  assert.deepEqual(urlsOf({ node: "http://[::1]:8080" }), [
    "turn:[::1]:8080 udp",
    "turn:[::1]:8080 tcp",
    "turns:chat.example:443 tcp",
  ]);
});

test("The first end of a call stays on its message", () => {
  const end = (message, seq) => changed(message, { seq, callEnded: { lengthMs: String(seq) } });
  assert.equal(end(end({ call: { rings: true }, revision: 0 }, 2), 3).call.end.lengthMs, "2");
});
