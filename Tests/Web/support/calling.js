// Tabs that call each other through a server that can lose, repeat and delay their signals, with
// stand-ins for the browser's devices and connections.
import { load, pass } from "./browser.js";

const { Problem } = await load("data/api.js");
const { rosterOf } = await load("calls/roster.js");
let lastNumber = 0;

const trackOf = (kind) => ({
  kind,
  stop() {
    this.isStopped = true;
  },
});

globalThis.MediaStream = class {
  constructor(tracks = []) {
    this.getTracks = () => tracks;
  }
};

// Two of them connect once each has the other's newest description, and a candidate that fits it.
class Connection {
  static byName = new Map();
  connectionState = "new";
  transceivers = [];

  constructor(configuration) {
    this.configuration = configuration;
  }
  setConfiguration(configuration) {
    this.configuration = configuration;
  }
  getTransceivers() {
    return this.transceivers;
  }
  addTransceiver(kind) {
    const sender = {
      track: null,
      encodings: [{}],
      replaceTrack: async (track) => Object.assign(sender, { track }),
      getParameters: () => ({ encodings: [{}] }),
      setParameters: async (parameters) => Object.assign(sender, parameters),
    };
    this.transceivers.push({ sender, receiver: { track: trackOf(kind) } });
  }
  async createOffer() {
    return { type: "offer", sdp: `a=ice-ufrag:${++lastNumber}.` };
  }
  async createAnswer() {
    return { type: "answer", sdp: `a=ice-ufrag:${++lastNumber}.` };
  }
  async setLocalDescription({ type, sdp }) {
    Object.assign(this, { local: sdp, hasOffered: type === "offer", used: this.configuration });
    Connection.byName.set(sdp, this);
    for (const afterMs of [1, 2, 300])
      setTimeout(() => this.onicecandidate({ candidate: { candidate: sdp } }), afterMs);
  }
  async setRemoteDescription({ type, sdp }) {
    if (type === "answer" && !this.hasOffered) throw new Error("an answer without an offer");
    Object.assign(this, { remote: sdp, hasOffered: false });
    if (!this.transceivers.length)
      for (const kind of ["audio", "video", "video"]) this.addTransceiver(kind);
  }
  async addIceCandidate({ candidate }) {
    this.candidate = candidate;
    const other = Connection.byName.get(this.remote);
    const fits = (a, b) => a.candidate === b.local && a.remote === b.local && !a.isClosed;
    if (!Connection.hasPath || !fits(this, other) || !fits(other, this)) return;
    for (const one of [this, other]) one.become("connected");
    [this.other, other.other] = [other, this];
  }
  become(state) {
    this.connectionState = state;
    if (!this.isClosed) this.onconnectionstatechange();
  }
  close() {
    this.isClosed = true;
    if (this.other?.other === this) setTimeout(() => this.other.become("disconnected"), 5000);
  }
}
globalThis.RTCPeerConnection = Connection;

export class Exchange {
  tabs = [];
  calls = []; // by seq - 1, each with its `end` once it has one
  signals = []; // all that were posted, as {from, to, ...signal}
  tracks = []; // all that the devices have handed out
  removed = new Set();
  mayRing = true;
  hasCamera = true;
  isRelayOnly = false;
  node = "";
  delaysOf = () => [10]; // Given a signal and a user, it says when the signal arrives at their tabs.

  constructor({ isGroup = true, hasPath = true } = {}) {
    this.isGroup = isGroup;
    Connection.hasPath = hasPath;
    const open = async (wishes) => {
      if (this.question) await this.question;
      if (wishes.video && !this.hasCamera) throw new DOMException("", "NotAllowedError");
      if (this.refusal) throw new DOMException("", this.refusal);
      const tracks = Object.keys(wishes).flatMap((kind) => (wishes[kind] ? trackOf(kind) : []));
      this.tracks.push(...tracks);
      return new MediaStream(tracks);
    };
    navigator.mediaDevices = { getUserMedia: open, getDisplayMedia: () => open({ video: true }) };
  }

  // A tab has its own copy of call.js, which knows only one call.
  async open(user, device = `${user}1`) {
    const link = Object.assign(new EventTarget(), { isReady: true });
    const peer = () => this.tabs.find((tab) => tab.user !== user).user;
    const store = Object.assign(new EventTarget(), {
      me: { id: user },
      device,
      link,
      clockAheadMs: this.tabs.length * 1000,
      at: () => ({ isGroup: this.isGroup, peer: peer() }),
      lookForKeys() {},
      write: async (_c, _verb, { call: asked }, cid) => {
        const call = { ...asked, rings: asked.rings && this.mayRing };
        this.append({ seq: this.calls.push(call), cid, message: { call } });
      },
      api: { callOnce: async (_method, path, body) => this.answer(tab, path, body) },
    });
    const { startCall, joinCall, current } = await load(`calls/call.js?${++lastNumber}`);
    const tab = {
      user,
      device,
      store,
      current,
      roster: rosterOf(store),
      start: (options) => startCall(store, "garden", { rings: true, ...options }),
      join: (seq = 1, options = {}) => joinCall(store, "garden", seq, options),
    };
    this.tabs.push(tab);
    return tab;
  }

  // The calls of so many people, of whom the first has begun it.
  async gather(count, options) {
    const tabs = [];
    for (const user of "abcdef".slice(0, Math.max(2, count))) tabs.push(await this.open(user));
    const calls = [await tabs[0].start(options)];
    for (const tab of tabs.slice(1, count)) calls.push(await tab.join(1, options));
    await pass(1500);
    return calls;
  }

  append(entry) {
    const detail = { entry: { conversation: "garden", ...entry } };
    for (const { store } of this.tabs)
      store.link.dispatchEvent(new CustomEvent("frame", { detail }));
  }

  answer({ user, device, store }, path, body) {
    const [, , conversation, , target, , part] = path.split("/");
    const seq = Number(target);
    const call = this.calls[seq - 1];
    if (!store.link.isReady) throw new Problem(0, { code: "unavailable" });
    if (this.removed.has(user)) throw new Problem(403, { code: "permission_denied" });
    if (part === "end") {
      call.end ??= body;
      return setTimeout(() => this.append({ callEnded: { target } }), 20);
    }
    if (call.end) throw new Problem(404, { code: "not_found", reason: "call_over" });
    if (part === "signals") return this.spread({ conversation, seq, user, device }, body);
    const peers = body.peers.filter((peer) => !this.removed.has(peer.user));
    return { peers, isRelayOnly: this.isRelayOnly, relay: { node: this.node } };
  }

  spread(from, { to, toSelf, data }) {
    const signal = { from: from.user, to: to?.user, ...JSON.parse(atob(data)) };
    const detail = { ...from, toDevice: to?.device, data };
    const only = toSelf ? from.user : to?.user;
    this.signals.push(signal);
    for (const { user, store } of this.tabs) {
      if (!store.link.isReady || this.removed.has(user) || (only && only !== user)) continue;
      for (const afterMs of this.delaysOf(signal, user))
        setTimeout(() => store.dispatchEvent(new CustomEvent("signal", { detail })), afterMs);
    }
  }
}
