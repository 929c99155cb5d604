// This tab's call, from its beginning to its end.
//
// `startCall` and `joinCall` throw a Failure whose `reason` is one of insecure, unsupported,
// microphoneDenied, noMicrophone, microphoneBusy, offline, full, ended, refused and busy (this tab
// is in another call).
// Where encryption would hold back a message, they throw its error.
// The switches and `useDevice` throw the three of the microphone, cameraDenied, noCamera or
// cameraBusy.
//
// A call ends for one of these reasons:
//
//   hungUp      The user has left, or has joined in another tab.
//   ended       The others have left.
//   declined, unanswered, full, offline
//   refused     The user may no longer be in it.
//   noPath      The browsers have found no way to each other.
//   noReply     The other browser has not taken part in connecting.
import { uuid } from "../data/api.js";
import { number } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { t } from "../parts/words.js";
import { Capture, failure } from "./capture.js";
import { Mesh, PARTICIPANTS_MAX } from "./mesh.js";
import { CONNECT_MS } from "./peer.js";
import { postEnd, postSeat, postSignal, prepareSignal, stamp } from "./requests.js";
import { HERE_MS, nameOf, rosterOf } from "./roster.js";
import { checkSealing } from "./sealing.js";

const RING_MS = 45_000;
const WAIT_MS = 600_000; // for somebody to join a call that does not ring
const RECONNECT_MS = 30_000;
const SEAT_MS = 2000;
const URGENT_SEAT_MS = 500; // while a peer is lost, perhaps with the relay's node
const SEAT_PEERS_MAX = 8;
const BATCH_MS = 50;

let active;
let isBeginning = false;

export const current = () => active;

// `conversation` is an id. If a call is going on there, the user joins it.
export function startCall(store, conversation, { video = false, rings = false } = {}) {
  if (active?.conversation === conversation) return Promise.resolve(active);
  return begin(store, conversation, video, async (call) => {
    const [open] = call.otherCalls();
    const isJoined = open && (await call.join(open.seq).then(() => true, ignoreExpected));
    if (!isJoined) await call.ring({ rings, video });
  });
}

// A user who accepts while their own call rings there is in the right call, or soon will be.
export function joinCall(store, conversation, seq, { video = false } = {}) {
  const isSame = active?.seq === seq || active?.state === "ringing";
  if (active?.conversation === conversation && isSame) return Promise.resolve(active);
  return begin(store, conversation, video, (call) => call.join(seq), seq);
}

// `answeredSeq` stops ringing on the user's devices before the browser asks for the microphone.
async function begin(store, conversation, hasVideo, enter, answeredSeq) {
  if (!isSecureContext) throw failure("insecure");
  if (!globalThis.RTCPeerConnection || !navigator.mediaDevices) throw failure("unsupported");
  if (active || isBeginning) throw failure("busy");
  if (!store.link.isReady) throw failure("offline");
  const call = new Call(store, conversation);
  if (answeredSeq) call.roster.answer(conversation, answeredSeq);
  isBeginning = true;
  try {
    await call.capture.open(hasVideo);
    await checkSealing(store, conversation);
    await enter(call);
  } catch (error) {
    call.capture.close();
    throw reasonOf(error) ? failure(reasonOf(error), error) : error;
  } finally {
    isBeginning = false;
  }
  active = call;
  call.run();
  return call;
}

// Other refusals keep their own words.
function reasonOf(problem) {
  if (problem.reason === "call_over") return "ended";
  if ([401, 403, 404].includes(problem.status)) return "refused";
  if (["offline", "unavailable", "no_quorum"].includes(problem.code)) return "offline";
}

// Emits "change".
export class Call extends EventTarget {
  store;
  conversation;
  seq;
  state; // ringing, connecting, connected, reconnecting or ended
  reason;
  rings = false; // The user has begun it, and the server lets it ring.
  startedMs; // It first connected at this time, by Date.now().

  roster;
  capture = new Capture();
  mesh = new Mesh(this);
  joinedMs;
  ringMs = 0; // Only the caller waits for an answer.
  told; // The others were last told these flags.
  greeted = new Set(); // The stays of others that this device has answered.
  farewell; // It posts a `left` that is sealed already, since a closing page cannot wait for that.
  isAsking = false;
  isSeatDue = false;
  timers = {};
  listening = new AbortController();

  constructor(store, conversation) {
    super();
    Object.assign(this, { store, conversation, roster: rosterOf(store) });
  }

  get local() {
    const { store, state, capture } = this;
    const { stream, screen, flags } = capture;
    return { user: store.me.id, device: store.device, state, stream, screen, ...flags };
  }
  get peers() {
    return this.mesh.all;
  }

  setMicrophone(isOn) {
    return this.capture.setMicrophone(isOn);
  }
  setCamera(isOn) {
    return this.capture.setCamera(isOn);
  }
  setScreen(isOn) {
    return this.capture.setScreen(isOn);
  }
  // `kind` is "audioinput" or "videoinput".
  useDevice(kind, id) {
    return this.capture.useDevice(kind.replace("input", ""), id);
  }
  hangUp() {
    this.end("hungUp");
  }
  // The browser's RTCStatsReport for each of `peers`.
  stats() {
    return Promise.all(this.peers.map(({ connection }) => connection.getStats()));
  }

  // ---- the beginning ----

  // The message bypasses the outbox, because a call that is made later is of no use.
  async ring(call) {
    const { store } = this;
    const c = store.at(this.conversation);
    const cid = uuid();
    const note = ({ detail: { entry } }) => {
      if (entry?.cid !== cid) return;
      this.seq = number(entry.seq);
      this.rings = Boolean(entry.message?.call?.rings);
    };
    await store.lookForKeys(c);
    this.seq = undefined;
    store.link.addEventListener("frame", note);
    await store
      .write(c, "send", { text: `📞 ${t("call")}`, call }, cid)
      .finally(() => store.link.removeEventListener("frame", note));
    if (!this.seq) throw failure("ended");
    this.ringMs = this.rings ? RING_MS : WAIT_MS;
  }

  async join(seq) {
    this.seq = seq;
    if (this.others.length >= PARTICIPANTS_MAX) throw failure("full");
    this.mesh.takeSeat(await postSeat(this.store, this, this.others), []);
  }

  run() {
    const { store, roster, mesh } = this;
    const on = (target, type, listener) =>
      target.addEventListener(type, listener, { signal: this.listening.signal });
    on(roster, "change", () => this.update());
    on(roster, "peer", ({ detail }) => this.isAbout(detail) && mesh.take(detail));
    on(store.link, "ready", () => this.renew());
    on(store.link, "denied", () => this.end("refused"));
    on(globalThis, "online", () => mesh.restart());
    on(globalThis, "pagehide", () => this.end("hungUp", { isClosing: true }));
    this.capture.onChange = () => this.update();
    this.enter();
  }

  enter() {
    this.joinedMs = this.serverMs;
    this.renew();
    this.roster.noteAnswer(this.conversation, this.seq);
    this.update();
  }

  // ---- who is there ----

  get serverMs() {
    return Date.now() + this.store.clockAheadMs;
  }

  isAbout({ conversation, seq }) {
    return conversation === this.conversation && seq === this.seq;
  }

  isOther(one) {
    return one.device !== this.store.device;
  }

  get others() {
    return this.roster.devicesIn(this.conversation, this.seq).filter((one) => this.isOther(one));
  }

  // The conversation's other calls that have room, as {seq, size}. The largest and oldest is first.
  otherCalls() {
    const { roster, conversation } = this;
    const seqs = new Set(roster.wordsIn(conversation).map(({ seq }) => seq));
    const sizeOf = (seq) =>
      roster.devicesIn(conversation, seq).filter((one) => this.isOther(one)).length;
    return [...seqs]
      .filter((seq) => seq !== this.seq)
      .map((seq) => ({ seq, size: sizeOf(seq) }))
      .filter(({ size }) => size > 0 && size < PARTICIPANTS_MAX)
      .sort((a, b) => b.size - a.size || a.seq - b.seq);
  }

  after(name, ms, run) {
    clearTimeout(this.timers[name]);
    if (this.state !== "ended") this.timers[name] = setTimeout(run, ms);
  }

  renew() {
    this.announce();
    this.askForSeat();
  }

  announce() {
    const here = { kind: "here", stamp: stamp(), joinedMs: this.joinedMs, ...this.capture.flags };
    this.told = JSON.stringify(this.capture.flags);
    postSignal(this.store, this, here).catch(ignoreExpected);
    this.prepareLeft("hungUp").then(
      (farewell) => Object.assign(this, { farewell }),
      ignoreExpected,
    );
    this.after("here", HERE_MS, () => this.announce());
  }

  // While the server cannot answer, the call goes on with the peers that it has.
  async askForSeat() {
    this.isSeatDue = this.isAsking;
    if (this.isAsking) return;
    const { seq, mesh } = this;
    const named = new Map([...this.peers, ...this.others].map((one) => [nameOf(one), one]));
    const asked = [...named.values()].slice(0, SEAT_PEERS_MAX);
    const isCurrent = () => seq === this.seq && this.state !== "ended";
    this.isAsking = true;
    try {
      const seat = await postSeat(this.store, this, asked);
      if (isCurrent()) mesh.takeSeat(seat, asked);
    } catch (error) {
      ignoreExpected(error);
      const reason = isCurrent() && reasonOf(error);
      if (reason === "ended") this.roster.noteEnd(this.conversation, seq);
      if (reason === "refused") this.end(reason);
    }
    this.isAsking = false;
    const isUrgent = this.peers.some(({ state }) => state === "reconnecting");
    const waitMs = this.isSeatDue ? 0 : isUrgent ? URGENT_SEAT_MS : SEAT_MS;
    this.after("seat", waitMs, () => this.askForSeat());
    this.update();
  }

  // Draws the consequences of any change.
  update() {
    if (this.state === "ended") return;
    if (this.isOver) return this.end(this.state === "ringing" ? "declined" : "ended");
    const { mesh, capture, others } = this;
    const words = this.roster.wordsIn(this.conversation).filter((one) => this.isAbout(one));
    if (words.some((one) => !this.isOther(one) && one.joinedMs > this.joinedMs))
      return this.end("hungUp", { isReplaced: true });
    const isNew = this.serverMs - this.joinedMs < CONNECT_MS;
    const isEarlier = (one) =>
      (one.joinedMs - this.joinedMs || (nameOf(one) < nameOf(this.local) ? -1 : 1)) < 0;
    if (isNew && others.filter(isEarlier).length >= PARTICIPANTS_MAX) return this.end("full");

    const gone = words.filter((one) => one.hasLeft && mesh.peers.has(nameOf(one)));
    for (const one of gone) mesh.drop(one);
    mesh.follow(others, capture.tracks);
    if (!mesh.peers.size && gone.some(({ reason }) => reason === "noPath"))
      return this.end("noPath");
    // Somebody who has only just come may still become a peer.
    const hasNewcomers = this.greet(others) || this.isSeatDue;
    if (!mesh.peers.size && this.startedMs && !hasNewcomers) return this.end("ended");
    if (this.told !== JSON.stringify(capture.flags))
      this.after("here", BATCH_MS, () => this.announce());
    this.followPeers();
    if (this.state === "ringing" && !others.length && this.merge()) return;
    this.dispatchEvent(new Event("change"));
  }

  // A newcomer need not wait for the next round of signals. Answers whether there is one.
  greet(others) {
    const before = this.greeted;
    this.greeted = new Set(others.map((one) => `${nameOf(one)} ${one.joinedMs}`));
    const hasNewcomers = [...this.greeted].some((stay) => !before.has(stay));
    if (hasNewcomers) this.renew();
    return hasNewcomers;
  }

  followPeers() {
    const connected = this.peers.filter(({ state }) => state === "connected");
    let state = this.ringMs && !this.peers.length ? "ringing" : "connecting";
    if (this.startedMs) state = "reconnecting";
    if (connected.length) {
      state = "connected";
      this.startedMs ??= Date.now();
      this.mesh.remember(
        [this.local, ...connected].map(({ user }) => user),
        this.serverMs,
      );
    }
    if (state === this.state) return;
    this.state = state;
    const limitMs = { ringing: this.ringMs, connecting: CONNECT_MS, reconnecting: RECONNECT_MS };
    if (connected.length) clearTimeout(this.timers.limit);
    else this.after("limit", limitMs[state], () => this.end(this.whyUnconnected));
  }

  // Of two people who call each other, the later one moves. Nobody there has missed their call.
  merge() {
    const { store, conversation, seq } = this;
    const [other] = this.otherCalls();
    if (!other || (other.size === 1 && other.seq > seq)) return false;
    const users = new Set([store.me.id, ...this.roster.inCall(conversation, other.seq)]);
    this.sayLeft("hungUp");
    postEnd(store, this, [...users]).catch(ignoreExpected);
    Object.assign(this, { seq: other.seq, ringMs: 0 });
    this.mesh.seat = undefined;
    this.enter();
    return true;
  }

  // ---- the end ----

  get isOver() {
    return this.roster.isOver(this.conversation, this.seq);
  }

  get whyUnconnected() {
    if (!this.store.link.isReady) return "offline";
    if (this.state === "ringing") return "unanswered";
    if (!this.others.length) return "ended";
    return this.peers.some((peer) => peer.hasReplied) ? "noPath" : "noReply";
  }

  prepareLeft(reason) {
    const left = { kind: "left", stamp: stamp(), reason };
    return prepareSignal(this.store, this, left, { keepalive: true });
  }

  sayLeft(reason, isClosing) {
    const posted = isClosing ? this.farewell?.() : this.prepareLeft(reason).then((post) => post());
    posted?.catch(ignoreExpected);
  }

  end(reason, { isReplaced, isClosing } = {}) {
    if (this.state === "ended") return;
    const remaining = new Set([...this.peers, ...this.others].map(nameOf)).size;
    Object.assign(this, { state: "ended", reason });
    active = undefined;
    this.listening.abort();
    for (const timer of Object.values(this.timers)) clearTimeout(timer);
    this.mesh.close();
    this.capture.close();
    if (!isReplaced && !this.isOver && reason !== "refused") {
      this.sayLeft(reason, isClosing);
      if (reason !== "full") this.writeEnd(remaining);
    }
    this.dispatchEvent(new Event("change"));
  }

  // In a group, whoever remains may be talking to somebody whom a block hides from this user. If
  // the last ones leave at the same moment, each finds the call empty a little later.
  writeEnd(remaining) {
    const { store, mesh, startedMs } = this;
    const isDirect = !store.at(this.conversation).isGroup;
    // Somebody who has found nobody there knows nothing about the call.
    if (!startedMs && !this.ringMs && !(isDirect && remaining)) return;
    const participants = [...new Set([store.me.id, ...mesh.participants])];
    const lengthMs = startedMs ? this.serverMs - mesh.beganMs : 0;
    const write = () => postEnd(store, this, participants, lengthMs).catch(ignoreExpected);
    const isEmpty = () => store.link.isReady && !this.others.length && !active?.isAbout(this);
    if (remaining <= (isDirect ? 1 : 0)) write();
    else if (this.reason !== "offline") setTimeout(() => isEmpty() && write(), HERE_MS);
  }
}
