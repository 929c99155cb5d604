// Does what encryption must do without being asked, when the store changes, the connection comes
// back or the device's keys change.
import { isPassing, unreachable } from "../data/api.js";
import { ignoreExpected } from "../data/failure.js";

// Whoever adds a member renews at once. A question about that member would only flash up.
const RENEWAL_MS = 2000;

export class Watcher {
  store;
  parts;
  isStarted = false;
  isSweepDue = false;
  seen = new Set(); // These conversations were seen encrypted. The memory has them a moment later.
  reviews = new Map(); // conversation → {look, done} of its last review
  waiting = new Set(); // These conversations are reviewed, one after the other.
  isReviewing = false;
  joins = new Map(); // conversation → the timer that ends its wait for a renewal
  heldBack = new Set(); // The last steps of these conversations ended with a question.
  deviceLook;
  renewing;

  constructor(store, parts) {
    this.store = store;
    this.parts = parts;
  }

  start() {
    const { store } = this;
    const { vault, steps, device } = this.parts;
    this.isStarted = true;
    store.addEventListener("change", () => this.sweepSoon());
    store.link.addEventListener("ready", () => this.connected());
    store.link.addEventListener("frame", ({ detail }) => detail.entry && this.take(detail.entry));
    // Another tab may have dropped somebody, or answered a question.
    vault.addEventListener("memory", async () => {
      steps.doubt();
      await this.parts.memory.load();
      for (const id of this.heldBack) this.reviewSoon(store.at(id));
      for (const id of this.seen) if (this.parts.memory.trustIn(id).isPlain) this.seen.delete(id);
      this.release();
    });
    // A tab that was opened from another has a copy of its secrets.
    vault.addEventListener("erased", ({ detail }) => detail === store.link.name && device.erase());
    this.deviceChanged();
    if (store.link.isReady) this.connected();
    this.sweepSoon();
  }

  // ---- what happens ----

  connected() {
    const { steps, keyring, reader } = this.parts;
    steps.doubt();
    keyring.outdate();
    reader.tryAgain();
    this.compareKeys();
  }

  compareKeys() {
    this.store.retries.run("identities", async () => {
      await this.parts.device.refresh();
      await this.renewAll();
    });
  }

  take({ conversation, seq, membership, settings }) {
    const { steps, keyring, reader, members } = this.parts;
    const c = this.store.at(conversation);
    const { encryption } = settings || {};
    if (!c.encryption || !(membership || encryption)) return;
    steps.doubt(c);
    if (encryption?.sharedWith === this.store.me.id) keyring.outdate(c.id);
    if (encryption) reader.tryAgain();
    if (membership?.change === "JOINED") this.awaitRenewal(c);
    // An older entry says nothing about the present key epoch.
    if (Number(seq) === c.head) members.noteEntry(c, membership);
    this.reviewSoon(c);
  }

  deviceChanged() {
    const { device, steps, reader, keyring } = this.parts;
    const look = [
      device.state,
      device.isSetBack,
      device.keys.map(({ identity }) => identity),
    ].join();
    if (!this.isStarted || look === this.deviceLook) return;
    this.deviceLook = look;
    if (device.keys.length || device.state !== "none") this.remember();
    if (device.keys.length) this.parts.eviction.prevent();
    steps.doubt();
    keyring.outdate();
    reader.tryAgain();
    this.release();
  }

  // The user has agreed to a member or an identity, which other conversations may wait for too.
  async answered(c) {
    this.parts.steps.doubt();
    for (const id of this.heldBack) this.reviewSoon(this.store.at(id));
    if (c?.encryption) await this.review(c).catch(ignoreExpected);
    this.release();
    this.renewAll();
  }

  // The steps have run for a conversation.
  reviewed(c) {
    const { questions = [] } = this.parts.steps.outcomes.get(c.id) || {};
    if (questions.length) this.heldBack.add(c.id);
    else if (this.heldBack.delete(c.id)) this.release(c);
    if (c.encryption) this.parts.defaults.forget(c);
    this.store.changed();
  }

  // Lets go what has waited for the user, in one conversation or in all.
  release(c) {
    const { outbox } = this.store;
    const waiting = [...outbox.items.values()].map(({ conversation }) => conversation);
    for (const id of new Set(waiting)) if (!c || id === c.id) outbox.flushLater(id, 1);
    c?.draft.save();
    this.store.changed();
  }

  // ---- where encryption was seen ----

  hasSeen({ id }) {
    const { memory } = this.parts;
    return this.seen.has(id) || (memory.has(id) && !memory.trustIn(id).isPlain);
  }

  // From now on the store loads the encryption before anything can be written.
  remember() {
    localStorage.setItem(`magpie.encryption.${this.store.me.id}`, "");
  }

  noteSeen(c) {
    if (this.hasSeen(c)) return;
    this.seen.add(c.id);
    this.remember();
    this.parts.memory.change(({ trust }) => trust(c.id, { isPlain: false }));
  }

  // A message that verifies proves encryption, but does not undo the user's choice against it.
  noteVerified(c) {
    if (!this.parts.memory.has(c.id)) this.noteSeen(c);
  }

  async forgetSeen(c) {
    await this.parts.memory.change(({ trust }) => trust(c.id, { isPlain: true }));
    this.seen.delete(c.id);
  }

  // ---- after each change of the store ----

  // This runs before the page is painted.
  sweepSoon() {
    if (this.isSweepDue) return;
    this.isSweepDue = true;
    queueMicrotask(() => {
      this.isSweepDue = false;
      for (const c of this.store.conversations.values()) this.sweep(c);
    });
  }

  sweep(c) {
    const { reader, memory, members } = this.parts;
    if (c.encryption) this.noteSeen(c);
    if (c.encryption) members.noteHistory(c);
    reader.sweep(c);
    // A new key epoch brings pins and notices, and the service worker needs its key.
    const number = c.encryption?.keyEpoch;
    const isNew = number !== memory.trustIn(c.id).number;
    if (number && isNew && this.reviews.get(c.id)?.number !== number) this.reviewSoon(c);
  }

  // ---- reviews ----

  mayReview(c) {
    const { link, isListed } = this.store;
    return link.isReady && isListed && c.encryption && !c.left && this.parts.device.isUnlocked;
  }

  async review(c) {
    const { steps } = this.parts;
    if (!c.encryption || c.left || !this.parts.device.isUnlocked) return;
    const look = steps.lookOf(c);
    if (this.reviews.get(c.id)?.look !== look) {
      const done = steps.review(c).catch((error) => {
        if (isPassing(error)) this.store.retries.later(`review ${c.id}`, () => this.reviewAgain(c));
        throw error;
      });
      this.reviews.set(c.id, { look, number: c.encryption.keyEpoch, done });
    }
    await this.reviews.get(c.id).done;
  }

  reviewAgain(c) {
    this.parts.steps.doubt(c);
    this.reviewSoon(c);
  }

  async reviewSoon(c) {
    if (!this.mayReview(c)) return;
    this.waiting.add(c);
    if (this.isReviewing) return;
    this.isReviewing = true;
    for (const next of this.waiting) {
      this.waiting.delete(next);
      await this.review(next).catch(ignoreExpected);
    }
    this.isReviewing = false;
  }

  awaitsRenewal(c) {
    return this.joins.has(c.id);
  }

  awaitRenewal(c) {
    if (this.joins.has(c.id)) return;
    const end = () => {
      this.joins.delete(c.id);
      this.store.changed();
    };
    this.joins.set(c.id, setTimeout(end, RENEWAL_MS));
  }

  // ---- after the keys were replaced ----

  // The debt is stored, so what a crash, a lost connection or a question interrupts goes on later.
  renewAll() {
    this.renewing = Promise.resolve(this.renewing).then(() =>
      this.store.retries.run("renewals", () => this.renewOwed()),
    );
    return this.renewing;
  }

  async renewOwed() {
    const { store } = this;
    const { device, steps } = this.parts;
    if (!device.owesRenewals || !device.isUnlocked) return;
    const { identity } = device.current;
    const ids = await store.loadList();
    const listed = [...ids].map((id) => store.at(id));
    const errors = [];
    for (const c of listed.filter(({ encryption, left }) => encryption && !left))
      errors.push(await steps.renewIfPossible(c));
    const passing = errors.find((error) => error && isPassing(error));
    if (passing) throw passing;
    if (ids.isPartial) throw unreachable();
    if (!errors.some((error) => error?.needsUser)) await device.noteRenewed(identity);
  }
}
