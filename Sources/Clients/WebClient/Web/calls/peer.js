// The connection to one other device in a call.
//
// Only the side with the lower name makes offers. Each has a place for sound, camera and screen, so
// a switch needs no new one. Each further offer restarts ICE and begins a new `round`.
//
// Signals get lost, repeated and overtaken. So each holds its sender's whole state, and is sent
// again until the other side has seen that version:
//
//   id, yourId     The sender's Peer, and the receiver's if known. A higher id replaces a lower one.
//   version        It grows with each change of the next four fields.
//   round, sdp     The offer or the answer. `sdp` is left out once it has been seen.
//   candidates     All of this round so far.
//   staleRound     The answering side asks for a round after this one.
//   seen           The newest version that the sender has of the receiver's state.
//   wantsReply     The sender does not know that its version has been seen.
import { ignoreExpected } from "../data/failure.js";
import { stamp } from "./requests.js";

export const CONNECT_MS = 14_000;
const BATCH_MS = 100;
const RESEND_MS = 1000;
const RESTART_MS = 6000; // A round has so long to find a path.
const HICCUP_MS = 1000; // A path that was lost may come back by itself.
const CANDIDATES_MAX = 50;
const KINDS = ["audio", "video", "screen"];
// Each peer gets a copy of its own, so they share these bits per second.
const UPLOAD = { video: 1_200_000, screen: 1_600_000 };

// The browser rejects what another one has sent, or the connection was closed meanwhile.
const REJECTED = ["OperationError", "InvalidAccessError", "InvalidStateError"];

export class Peer {
  user;
  device;
  state = "connecting"; // or connected, reconnecting, and failed, in which it still tries
  stream = new MediaStream();
  screen = null;
  isMuted = false;
  isMicrophoneLost = false;
  hasCamera = false;
  hasScreen = false;

  connection;
  isOfferer;
  owner;
  id = stamp();
  yourId;
  mine = { version: 1, round: 0, candidates: [], staleRound: 0 };
  relayPlace; // This round has begun with the relay there.
  sdp;
  sdpVersion = 0;
  confirmed = 0; // The other side has seen this version.
  seen = 0;
  remoteRound = 0;
  remoteCandidates = 0;
  sending = { tracks: {}, shares: 1 };
  steps = Promise.resolve();
  timers = {};
  isDue = false; // There is something to send.
  underWay = 0; // So many signals have no answer from the server yet.
  isRoundYoung = false;
  isClosed = false;

  // `owner` has `relayPlace`, `configuration()`, `send(peer, signal)` and `changed()`.
  constructor({ user, device }, isOfferer, owner) {
    Object.assign(this, { user, device, isOfferer, owner });
    const connection = new RTCPeerConnection(owner.configuration());
    this.connection = connection;
    connection.onicecandidate = ({ candidate }) => this.queue(() => this.addOwn(candidate));
    connection.onconnectionstatechange = () => this.followConnection();
    this.awaitConnection();
    if (!isOfferer) this.sendSoon();
    else {
      for (const kind of ["audio", "video", "video"]) connection.addTransceiver(kind);
      this.restart();
    }
  }

  get hasReplied() {
    return this.remoteRound > 0;
  }

  // One step ends before the next begins.
  queue(step) {
    this.steps = this.steps
      .then(() => this.isClosed || step())
      .catch((error) => ignoreExpected(error, ...REJECTED));
  }

  after(name, ms, run) {
    clearTimeout(this.timers[name]);
    if (!this.isClosed) this.timers[name] = setTimeout(run, ms);
  }

  close() {
    this.isClosed = true;
    for (const timer of Object.values(this.timers)) clearTimeout(timer);
    this.connection.close();
  }

  // ---- the path ----

  followConnection() {
    if (this.connection.connectionState === "connected") {
      Object.assign(this, { state: "connected", isRoundYoung: false });
      clearTimeout(this.timers.failure);
      this.queue(() => this.applySending());
    } else if (this.state === "connected") {
      this.state = "reconnecting";
      this.awaitConnection();
      // The path of the round before may end while this round still looks for one.
      if (!this.isRoundYoung) this.restartUnlessConnected(HICCUP_MS);
    }
    this.owner.changed();
  }

  awaitConnection() {
    this.after("failure", CONNECT_MS, () => {
      this.state = "failed";
      this.owner.changed();
    });
  }

  // While an offer waits for its answer, another one would not help.
  restartUnlessConnected(afterMs) {
    this.after("restart", afterMs, () => {
      this.isRoundYoung = false;
      this.restart(() => this.state !== "connected" && this.remoteRound === this.mine.round);
    });
  }

  restart(isNeeded = () => true) {
    this.queue(async () => {
      if (!isNeeded()) return;
      if (this.isOfferer) await this.offer();
      else this.change({ staleRound: this.mine.round });
    });
  }

  // The other side may have caused a round with the new relay already.
  followRelay() {
    const { mine, owner } = this;
    if (mine.round > mine.staleRound) this.restart(() => this.relayPlace !== owner.relayPlace);
  }

  configure() {
    this.relayPlace = this.owner.relayPlace;
    this.connection.setConfiguration(this.owner.configuration());
  }

  async offer() {
    const { connection, mine } = this;
    this.configure();
    await this.describe(
      mine.round + 1,
      await connection.createOffer({ iceRestart: mine.round > 0 }),
    );
  }

  async answer(round, sdp) {
    const { connection } = this;
    this.configure();
    await connection.setRemoteDescription({ type: "offer", sdp });
    for (const transceiver of connection.getTransceivers()) transceiver.direction = "sendrecv";
    await this.describe(round, await connection.createAnswer());
  }

  async describe(round, description) {
    await this.connection.setLocalDescription(description);
    this.change({ round, candidates: [] });
    this.sdp = description.sdp;
    this.sdpVersion = this.mine.version;
  }

  // A candidate of the round before may come late.
  addOwn(found) {
    const { candidates } = this.mine;
    if (!found?.candidate || candidates.length >= CANDIDATES_MAX) return;
    if (this.sdp.includes(`a=ice-ufrag:${found.usernameFragment ?? ""}`))
      this.change({ candidates: [...candidates, found.candidate] });
  }

  // ---- signals ----

  change(fields) {
    this.mine = { ...this.mine, ...fields, version: this.mine.version + 1 };
    this.sendSoon();
  }

  sendSoon() {
    if (!this.isDue) this.after("send", BATCH_MS, () => this.send());
    this.isDue = true;
  }

  // A repeat waits until no signal is under way, so that it does not clog a slow line.
  async send() {
    const { id, yourId, mine, seen, confirmed } = this;
    const wantsReply = confirmed < mine.version;
    const sdp = confirmed < this.sdpVersion ? this.sdp : undefined;
    if (!wantsReply && !this.isDue) return;
    this.isDue = false;
    this.underWay++;
    await this.owner.send(this, { kind: "peer", id, yourId, ...mine, sdp, seen, wantsReply });
    if (--this.underWay === 0 && !this.isDue) this.after("send", RESEND_MS, () => this.send());
  }

  // Whether the other side has begun anew, so that this side must too.
  isReplacedBy({ id }) {
    return id > this.yourId;
  }

  take(signal) {
    const { id, yourId = this.id, version, seen } = signal;
    if (![id, version, seen].every(Number.isFinite) || id < this.yourId) return;
    // The sender still talks to an earlier Peer, and must hear of this one.
    if (yourId !== this.id) return this.sendSoon();
    this.yourId = id;
    this.confirmed = Math.max(this.confirmed, Math.min(seen, this.mine.version));
    this.queue(async () => {
      if (version > this.seen) await this.apply(signal);
      this.seen = Math.max(this.seen, version);
      if (signal.wantsReply) this.sendSoon();
    });
  }

  async apply({ round, sdp, candidates, staleRound }) {
    const { connection, isOfferer } = this;
    if (isOfferer && staleRound === this.mine.round) return this.offer();
    if (isOfferer && round !== this.mine.round) return;
    if (round > this.remoteRound && typeof sdp === "string") {
      if (isOfferer) await connection.setRemoteDescription({ type: "answer", sdp });
      else await this.answer(round, sdp);
      Object.assign(this, { remoteRound: round, remoteCandidates: 0, isRoundYoung: true });
      this.restartUnlessConnected(RESTART_MS);
      this.show(this);
      this.owner.changed();
      await this.applySending();
    }
    if (round !== this.remoteRound || !Array.isArray(candidates)) return;
    for (const candidate of candidates.slice(this.remoteCandidates, CANDIDATES_MAX)) {
      this.remoteCandidates++;
      await connection
        .addIceCandidate({ candidate, sdpMLineIndex: 0 })
        .catch((error) => ignoreExpected(error, ...REJECTED));
    }
  }

  // ---- media ----

  // `shares` is the number of peers.
  setSending(tracks, shares) {
    const { sending } = this;
    if (shares === sending.shares && KINDS.every((kind) => tracks[kind] === sending.tracks[kind]))
      return;
    this.sending = { tracks: { ...tracks }, shares };
    this.queue(() => this.applySending());
  }

  async applySending() {
    const { tracks, shares } = this.sending;
    const transceivers = this.connection.getTransceivers();
    for (const [index, kind] of KINDS.entries()) {
      const sender = transceivers[index]?.sender;
      const track = tracks[kind] ?? null;
      if (!sender || transceivers[index].receiver.track.kind !== (index ? "video" : "audio"))
        return;
      if (sender.track !== track) await sender.replaceTrack(track);
      const parameters = sender.getParameters();
      if (!UPLOAD[kind] || !track || !parameters.encodings?.length) continue;
      parameters.encodings[0].maxBitrate = Math.round(UPLOAD[kind] / shares);
      parameters.encodings[0].scaleResolutionDownBy = kind === "video" && shares > 2 ? 2 : 1;
      await sender.setParameters(parameters).catch((error) => ignoreExpected(error, ...REJECTED));
    }
  }

  // A stream holds a picture only while one is sent. Otherwise its sound would wait for a frame.
  show({ isMuted, isMicrophoneLost, hasCamera, hasScreen }) {
    Object.assign(this, { isMuted, isMicrophoneLost, hasCamera, hasScreen });
    const [audio, video, screen] = this.connection.getTransceivers().map((t) => t.receiver.track);
    const tracks = [audio, hasCamera && video].filter(Boolean);
    if (tracks.length !== this.stream.getTracks().length) this.stream = new MediaStream(tracks);
    this.screen = hasScreen && screen ? (this.screen ?? new MediaStream([screen])) : null;
  }
}
