// End-to-end encryption as the rest of the client sees it: `store.encryption`. The store loads this
// only for an account or a conversation that has encryption.
//
// docs/api/encryption.md has the formats and the rules. The parts here have one job each:
//
//   device     The user's own identities.
//   memory     The pins, and the trust in each conversation.
//   sightings  The identities that were seen, and which of them are replaced.
//   keyring    The key epochs and their keys.
//   steps      What must hold before a message is written.
//   reader     Opens messages.
//   unshown    Keeps messages unread that could not be opened.
//   writer     Encrypts messages.
//   signals    Seals and opens the signals of calls.
//   members    Adds and removes people, and shares keys.
//   defaults   The switch of a new direct conversation.
//   eviction   What follows when the browser empties its storage.
import { ignoreExpected } from "../data/failure.js";
import { DAY_MS } from "../parts/times.js";
import { Defaults } from "./defaults.js";
import { Device, isSupported } from "./device.js";
import { EncryptionError } from "./error.js";
import { Eviction } from "./eviction.js";
import { SECRET_BYTES, safetyNumber } from "./identity.js";
import { Keyring } from "./keyring.js";
import { Members } from "./members.js";
import { Memory } from "./memory.js";
import { isUnreadable } from "./pages.js";
import { phraseOf, secretOf, wordsIn } from "./phrase.js";
import { Refusal, random } from "./primitives.js";
import { Reader } from "./reader.js";
import { Sightings } from "./sightings.js";
import { Signals } from "./signals.js";
import { Steps } from "./steps.js";
import { Unshown } from "./unshown.js";
import { Vault } from "./vault.js";
import { Watcher } from "./watcher.js";
import { Writer } from "./writer.js";

async function secretIn(words) {
  if (!isSupported) throw new EncryptionError("unsupported");
  try {
    return await secretOf(words);
  } catch (error) {
    throw error instanceof Refusal ? new EncryptionError("bad_phrase") : error;
  }
}

export class Encryption {
  store;
  isSupported = isSupported;
  vault;
  device;
  memory;
  sightings;
  keyring;
  steps;
  reader;
  unshown;
  writer;
  signals;
  members;
  defaults;
  eviction;
  watcher;

  constructor(store) {
    const { api, me, stays } = store;
    this.store = store;
    this.vault = new Vault(me.id);
    this.memory = new Memory(this.vault, () => store.changed());
    this.sightings = new Sightings(store, this.memory);
    this.device = new Device(store, this, () => this.watcher.deviceChanged());
    this.keyring = new Keyring(api, this.device, stays ? this.vault : null);
    this.steps = new Steps(store, this, (c) => this.watcher.reviewed(c));
    this.reader = new Reader(store, this, (c) => this.watcher.noteVerified(c));
    this.unshown = new Unshown(store, this);
    this.writer = new Writer(store, this);
    this.signals = new Signals(store, this);
    this.members = new Members(store, this);
    this.defaults = new Defaults(store, this);
    this.eviction = new Eviction(store, this);
    this.watcher = new Watcher(store, this);
  }

  async start() {
    await Promise.all([this.device.load(), this.memory.load()]);
    this.store.encryption = this;
    this.watcher.start();
    this.store.emit("encryption");
    return this;
  }

  // A session has ended. Only the user's own wish erases the secrets: a password reset ends all
  // sessions, and would otherwise destroy the last copy.
  async close({ erasesSecrets }) {
    const { vault } = this;
    if (erasesSecrets) vault.tellTabs("erased", this.store.link.name);
    const steps = [vault.clear(["keyEpochs"]), erasesSecrets && this.device.erase()];
    vault.isClosed = true;
    await Promise.all(steps);
  }

  // ---- the device ----

  // It is "none", "locked", "replaced" or "unlocked".
  get state() {
    return this.device.state;
  }

  refresh() {
    return this.device.refresh();
  }

  async newPhrase() {
    if (!isSupported) throw new EncryptionError("unsupported");
    return phraseOf(random(SECRET_BYTES));
  }

  async phrase() {
    return phraseOf(this.device.current.secret);
  }

  async setUp(words) {
    await this.device.create(await secretIn(words), { replaces: false });
  }

  // It resolves only once the server refuses messages to the earlier keys.
  async replaceKeys(words) {
    await this.device.create(await secretIn(words), { replaces: true }).catch((error) => {
      this.watcher.compareKeys(); // The server may have stored them all the same.
      throw error;
    });
    await this.watcher.renewAll();
  }

  async unlock(text) {
    await this.device.unlock(await secretIn(wordsIn(text)));
  }

  // ---- conversations ----

  // It is "plain", "pending" while the switch of a new conversation is on, "on", or "undone" if the
  // server denies what this device has seen.
  stateOf(c) {
    if (c.encryption) return "on";
    const wasSeenEncrypted = this.watcher.hasSeen(c);
    if (wasSeenEncrypted) return "undone";
    return this.defaults.isOn(c) ? "pending" : "plain";
  }

  offersDefault(c) {
    return this.stateOf(c) !== "undone" && this.defaults.isOffered(c);
  }

  setDefault(c, isOn) {
    if (!isOn) c.draft.keepPrivate();
    this.defaults.set(c, isOn);
    this.watcher.release(c);
  }

  // It never rejects: `questionsOf` and `problemOf` tell what came of it.
  async review(c) {
    await (c.encryption ? this.watcher.review(c) : this.defaults.lookUp(c)).catch(ignoreExpected);
  }

  async lookForKeys(c) {
    if (this.state === "none") await this.device.refresh();
    await this.defaults.lookUp(c);
  }

  withoutIdentity(users) {
    return this.members.withoutIdentity(users);
  }

  async turnOn(c, shownUsers) {
    await this.steps.turnOn(c, shownUsers);
    this.watcher.release(c);
  }

  async writePlain(c) {
    c.draft.keepPrivate();
    this.defaults.set(c, false);
    await this.watcher.forgetSeen(c);
    this.watcher.release(c);
  }

  // Each is {kind: "member", "pin" or "replaced", user, identity}. Only `verify` answers the last.
  questionsOf(c) {
    const { questions = [] } = this.steps.outcomes.get(c.id) || {};
    return questions.filter(({ kind, user, identity }) => {
      if (kind === "replaced") return this.sightings.isReplaced(user, identity);
      if (kind === "pin") return this.memory.pinOf(user)?.identity !== identity;
      return !this.memory.trustIn(c.id).people.includes(user) && !this.watcher.awaitsRenewal(c);
    });
  }

  problemOf(c) {
    return this.steps.outcomes.get(c.id)?.problem;
  }

  async approve(c, { kind, user, identity }) {
    if (kind === "pin") await this.memory.change(({ pin }) => pin(user, identity));
    if (kind === "member") await this.steps.alone(c, () => this.steps.agreeTo(c, [user]));
    await this.watcher.answered(c);
  }

  // Each is {by, user, keyEpoch}.
  noticesOf(c) {
    return this.memory.trustIn(c.id).notices;
  }

  async dismissNotices(c) {
    if (this.memory.has(c.id))
      await this.memory.change(({ trust }) => trust(c.id, { notices: [] }));
  }

  addMembers(c, users) {
    return this.members.add(c, users);
  }

  removeMember(c, user) {
    return this.members.remove(c, user);
  }

  share(c, user) {
    return this.members.share(c, user);
  }

  // ---- people ----

  // The number is that of the identity which the server names now, so that people can compare it
  // before they accept it.
  async safetyOf(user) {
    const { store, device, memory } = this;
    const own = { [store.me.id]: device.current.identity };
    const { [user]: identity } = await this.sightings.lookUp([user]);
    if (!identity) throw await EncryptionError.about(store, "no_identity", [user]);
    const pin = memory.pinOf(user);
    const isReplaced = this.sightings.isReplaced(user, identity);
    const isChanged = isReplaced || (Boolean(pin) && pin.identity !== identity);
    const number = await safetyNumber({ [user]: identity, ...own });
    const isVerified = !isChanged && this.isVerified(user);
    return { number, identity, isChanged, isReplaced, isVerified };
  }

  // The identity may have been replaced only while its number was on the screen. It becomes the
  // latest again only if the server still offers it.
  async verify(user, identity) {
    const { sightings } = this;
    if (sightings.isReplaced(user, identity) && (await sightings.lookUp([user]))[user] === identity)
      await sightings.accept(user, identity);
    await this.memory.change(({ pin }) => pin(user, identity, true));
    await this.watcher.answered();
  }

  isVerified(user) {
    return Boolean(this.memory.pinOf(user)?.isVerified);
  }

  // ---- messages ----

  // Whether what the user is about to send must be encrypted. It acts on a switch that is on.
  async mustEncrypt(c) {
    if (this.stateOf(c) === "pending") await this.defaults.lookUp(c);
    const state = this.stateOf(c);
    if (state === "undone") throw new EncryptionError("undone");
    if (state === "pending") await this.steps.turnOn(c, [this.defaults.readerOf(c)]);
    return state !== "plain";
  }

  // A send or an edit with plain fields.
  async write(c, verb, body, cid) {
    if (await this.mustEncrypt(c)) return this.writer[verb](c, body, cid);
    if (body.media?.some(({ key }) => key)) throw new EncryptionError("plain_file");
    return this.store.request(c, verb, body, cid);
  }

  open(entries) {
    return this.reader.open(entries);
  }

  get delaysPaint() {
    return this.reader.delaysPaint;
  }

  // Messages may be erased once they are read, so only what could be shown counts as read.
  mayMarkRead(c) {
    return this.device.isUnlocked && !this.reader.isOpening(c);
  }

  // How far looking at the conversation up to `seq` may move its read mark.
  shownUpTo(c, seq) {
    return Math.min(seq, this.unshown.in(c, seq).upTo);
  }

  // The same for a thread with these loaded replies, whose own mark is at `read`.
  shownAmong(replies, read, seq) {
    const isHolding = ({ seq, from, message }) =>
      seq > read && from !== this.store.me.id && message && isUnreadable(message);
    return Math.min(seq, ...replies.filter(isHolding).map((reply) => reply.seq - 1));
  }

  // Whether a message stays unread because it cannot be shown.
  holdsUnread(c) {
    const { entry } = (c.encryption && c.unread && this.mayMarkRead(c) && this.unshown.in(c)) || {};
    return Boolean(entry) && entry.message.state !== "opening";
  }

  // Answers some of "plain", "otherKeys", "notMember", "late" and "threadMismatch".
  marksOf({ conversation, from, seq, atMs, message }) {
    const { store, memory } = this;
    if (!seq || !message || message.erased) return [];
    if (!message.encrypted)
      return ["on", "undone"].includes(this.stateOf(store.at(conversation))) ? ["plain"] : [];
    if (message.state !== "open") return [];
    const { signer, writtenMs, editedAtMs } = message;
    const { trusted, people } = memory.trustIn(conversation);
    const pinned = memory.pinOf(from)?.identity ?? signer;
    const isPinned = from === store.me.id ? this.device.holds(signer) : signer === pinned;
    const isAmongPeople = !trusted || people.includes(from);
    const isLate = writtenMs > 0 && (editedAtMs || atMs) - writtenMs > DAY_MS;
    return [
      !isPinned && "otherKeys",
      !isAmongPeople && "notMember",
      isLate && "late",
      message.threadMismatch && "threadMismatch",
    ].filter(Boolean);
  }
}
