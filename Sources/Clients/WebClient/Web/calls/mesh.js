// The peers of a call. The roster says who wants to be one, and the seat says who may.
import { ignoreExpected } from "../data/failure.js";
import { Peer } from "./peer.js";
import { iceServersOf } from "./relay.js";
import { postSignal } from "./requests.js";
import { nameOf } from "./roster.js";
import { isDistrusted } from "./sealing.js";

export const PARTICIPANTS_MAX = 5;
const REMEMBERED_MAX = 64;

export class Mesh {
  call;
  peers = new Map(); // name → Peer
  seat;
  // Each peer passes these on, because whoever leaves last may have come late.
  participants = new Set();
  beganMs = Infinity; // by the server's clock

  constructor(call) {
    this.call = call;
  }

  get all() {
    return [...this.peers.values()];
  }

  allows(one) {
    return Boolean(this.seat?.peers?.some((peer) => nameOf(peer) === nameOf(one)));
  }

  // `asked` are those about whom the server was asked.
  takeSeat(seat, asked) {
    const before = this.seat ?? seat;
    this.seat = seat;
    for (const one of asked) if (!this.allows(one)) this.drop(one);
    // A restart would keep the direct path until it has found another.
    if (seat.isRelayOnly && !before.isRelayOnly) for (const peer of this.all) this.add(peer);
    else for (const peer of this.all) peer.followRelay();
  }

  restart() {
    for (const peer of this.all) peer.restart();
  }

  add(one) {
    const isOfferer = nameOf(this.call.local) < nameOf(one);
    const old = this.peers.get(nameOf(one));
    old?.close();
    const peer = new Peer(one, isOfferer, this);
    if (old) peer.show(old);
    this.peers.set(nameOf(one), peer);
    return peer;
  }

  drop(one) {
    this.peers.get(nameOf(one))?.close();
    this.peers.delete(nameOf(one));
  }

  // `present` are the others who are in the call by the roster.
  follow(present, tracks) {
    const isTrusted = ({ user }) => !isDistrusted(this.call.store, this.call.conversation, user);
    const heard = new Map(present.filter(isTrusted).map((one) => [nameOf(one), one]));
    for (const peer of this.all) if (!isTrusted(peer)) this.drop(peer);
    // A silent peer is gone, unless all are silent: then the fault may be on this side.
    if (this.all.some(({ state }) => state === "connected"))
      for (const peer of this.all)
        if (peer.state === "failed" && !heard.has(nameOf(peer))) this.drop(peer);
    for (const [name, one] of heard) {
      const hasRoom = this.peers.size < PARTICIPANTS_MAX - 1;
      if (!this.peers.has(name) && hasRoom && this.allows(one)) this.add(one);
      this.peers.get(name)?.show(one);
    }
    for (const peer of this.all) peer.setSending(tracks, this.peers.size);
  }

  take({ signal, ...from }) {
    let peer = this.peers.get(nameOf(from));
    if (!peer) return;
    if (peer.isReplacedBy(signal)) peer = this.add(from);
    peer.take(signal);
    if (Array.isArray(signal.participants)) this.remember(signal.participants, signal.beganMs);
    this.changed();
  }

  remember(users, beganMs) {
    for (const user of users)
      if (/^[0-9a-f-]{1,36}$/.test(user) && this.participants.size < REMEMBERED_MAX)
        this.participants.add(String(user));
    if (beganMs > 0) this.beganMs = Math.min(this.beganMs, beganMs);
  }

  close() {
    for (const peer of this.all) this.drop(peer);
  }

  // ---- for the peers ----

  get relayPlace() {
    return `${this.seat.relay.node} ${this.seat.relay.port}`;
  }

  configuration() {
    return {
      iceServers: iceServersOf(this.seat.relay),
      iceTransportPolicy: this.seat.isRelayOnly ? "relay" : "all",
      bundlePolicy: "max-bundle",
    };
  }

  send({ user, device }, signal) {
    const { call, participants, beganMs } = this;
    const whole = { ...signal, participants: [...participants], beganMs };
    return postSignal(call.store, call, whole, { to: { user, device } }).catch(ignoreExpected);
  }

  changed() {
    this.call.update();
  }
}
