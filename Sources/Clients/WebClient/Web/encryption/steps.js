// Runs the steps of "Before writing" in docs/api/encryption.md against the server. trust.js
// decides; this loads what it needs, remembers the outcome, and renews key epochs.
//
// One tab at a time runs the steps of a conversation. Otherwise one of them could judge a newer
// memory by an older list of members, and drop somebody whom the other has just let in.
import { Problem } from "../data/api.js";
import { ignoreExpected } from "../data/failure.js";
import { EncryptionError } from "./error.js";
import { random, toBase64 } from "./primitives.js";
import { KEY_BYTES, MEMBERS_MAX, makeRecord, wrapKey } from "./record.js";
import { decide, questionsAbout, trusting } from "./trust.js";

const NOTICES = 20;
const TRIES = 6;
const PAUSE_MS = 50;

export const isStale = ({ code }) => code === "stale_key_epoch";

// Repeats `run` while the server calls its key epoch stale. The pauses part members who renew at
// the same moment. After the last try the failure counts as passing, so the outbox comes back.
export async function untilFresh(run) {
  for (let tries = 0; tries < TRIES; tries++) {
    try {
      return await run();
    } catch (error) {
      if (!isStale(error)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, Math.random() * tries * tries * PAUSE_MS));
  }
  throw new Problem(0, { code: "unavailable" });
}

export class Steps {
  store;
  device;
  memory;
  sightings;
  keyring;
  vault;
  changed;
  outcomes = new Map(); // conversation → {questions, problem?}, as the last run left them
  usable = new Map(); // conversation → {look, keyEpoch}: step 6 has allowed writing under it
  stale = new Map(); // conversation → the hash that the server has called stale
  doubts = new Map(); // conversation → how often something has called for the steps again
  doubtsOfAll = 0;

  // `changed` is called with a conversation after each run.
  constructor(store, { device, memory, sightings, keyring, vault }, changed) {
    Object.assign(this, { store, device, memory, sightings, keyring, vault, changed });
  }

  alone(c, work) {
    return this.vault.alone(c.id, work);
  }

  // The steps run again before the next send to the conversation, or without one to any.
  doubt(c) {
    if (c) this.doubts.set(c.id, (this.doubts.get(c.id) || 0) + 1);
    else this.doubtsOfAll += 1;
  }

  // An outcome holds while this stays the same.
  lookOf(c) {
    const members = c.members.map(({ user }) => user);
    return [this.doubtsOfAll, this.doubts.get(c.id), c.encryption?.keyEpoch, members].join();
  }

  markStale(c, keyEpoch) {
    this.stale.set(c.id, keyEpoch.hash);
    this.doubt(c);
  }

  // ---- steps 1 to 5 ----

  async loadMembers(c, keyEpochs) {
    const { store } = this;
    const listed = await store.api.all(`v1/conversations/${c.id}/members`, "members");
    const users = [...new Set([store.me.id, ...listed.map(({ user }) => user)])];
    const isCrowdedDirect = c.kind === "DIRECT" && users.length > 2;
    if (isCrowdedDirect || users.length > MEMBERS_MAX)
      throw new EncryptionError("too_many_members");
    const members = await this.sightings.lookUp(users, keyEpochs);
    // Another device may have replaced the keys, or a restore taken them.
    if (members[store.me.id] !== this.device.current.identity) await this.device.refresh();
    members[store.me.id] = this.device.current.identity;
    const without = users.filter((user) => !members[user]);
    if (without.length) throw await EncryptionError.about(store, "no_identity", without);
    return members;
  }

  // Answers the users whom `members` lists with an identity that they have replaced.
  replacedAmong(members) {
    return Object.keys(members).filter((user) => this.sightings.isReplaced(user, members[user]));
  }

  // Runs `work` for a conversation, and notes the questions or the problem that it ends with.
  async noting(c, work) {
    try {
      const outcome = await work();
      this.outcomes.set(c.id, { questions: outcome.questions });
      await this.store.users.learn(outcome.questions.map(({ user }) => user));
      return outcome;
    } catch (error) {
      if (error instanceof EncryptionError && !error.needsUser)
        this.outcomes.set(c.id, { questions: [], problem: error });
      throw error;
    } finally {
      this.changed(c);
    }
  }

  // The caller holds the conversation's lock. Answers {action, questions, members, keyEpochs}.
  check(c) {
    return this.noting(c, async () => {
      const { memory } = this;
      const { user: me } = this.device.current;
      const keyEpochs = this.keyring.of(c.id);
      const { number = 0, isSurveyed } = memory.trustIn(c.id);
      await keyEpochs.load(isSurveyed ? Math.max(0, number - 1) : 0);
      if (keyEpochs.hasInvalid) throw new EncryptionError("invalid_key_epoch");
      const { list } = keyEpochs;
      if (!list.length) throw await this.explainAbsence(c);
      const members = await this.loadMembers(c, list);
      return memory.change(({ pin, trust }) => {
        pin(me, members[me]);
        const before = memory.trustIn(c.id);
        const replaced = this.replacedAmong(members);
        const outcome = decide(me, { trust: before, pins: memory.pins, replaced }, list, members);
        const news = outcome.notices.filter(({ by, user }) => by !== me && user !== me);
        const notices = [...before.notices, ...news].slice(-NOTICES);
        for (const [user, identity] of Object.entries(outcome.pins)) pin(user, identity);
        trust(c.id, { ...outcome.trust, notices, isPlain: false, isSurveyed: true });
        return { ...outcome, members, keyEpochs, newest: list.at(-1) };
      });
    });
  }

  async explainAbsence(c) {
    await this.store.learn(c.id);
    return new EncryptionError(c.encryption ? "invalid_key_epoch" : "undone");
  }

  // Asks what there is to ask, but renews nothing: that is left to the next one who writes.
  review(c) {
    return this.alone(c, async () => {
      const { notices } = await this.check(c);
      await this.store.users.learn(notices.flatMap(({ by, user }) => [by, user]));
    });
  }

  // ---- steps 6 and 7 ----

  // Answers the key epoch to write under.
  async prepare(c) {
    const { identity, user } = this.device.current;
    const { look, keyEpoch } = this.usable.get(c.id) || {};
    const holds = look === this.lookOf(c) && keyEpoch.members[user] === identity;
    if (holds && !this.replacedAmong(keyEpoch.members).length) return keyEpoch;
    return untilFresh(() => this.alone(c, () => this.writeOrRenew(c)));
  }

  async writeOrRenew(c) {
    const look = this.lookOf(c);
    const { action, members, keyEpochs, newest } = await this.check(c);
    if (action === "ask") throw new EncryptionError("needs_approval");
    const isCalledStale = this.stale.get(c.id) === newest.hash;
    const mayWrite = action === "write" && !isCalledStale && (await keyEpochs.withKey(newest)).key;
    const keyEpoch = mayWrite ? newest : await this.renew(c, newest, members);
    this.usable.set(c.id, { look, keyEpoch });
    return keyEpoch;
  }

  // Answers the keys to sign with. Others check a signature against the listed identity, so the
  // steps begin again if the keys were replaced since `members` were read.
  keysAmong(members) {
    const { current } = this.device;
    if (members[current.user] !== current.identity)
      throw new Problem(0, { code: "stale_key_epoch" });
    return current;
  }

  async renew(c, before, members) {
    const current = this.keysAmong(members);
    const key = random(KEY_BYTES);
    const { keyEpoch, record } = await makeRecord(c.id, before, members, key, current);
    const keys = await Promise.all(
      Object.entries(keyEpoch.members).map(async ([user, identity]) =>
        toBase64(await wrapKey(keyEpoch, { user, identity })),
      ),
    );
    const body = { record: toBase64(record), keys };
    await this.store.api.call("POST", `v1/conversations/${c.id}/key-epochs`, body);
    await this.memory.change(({ trust }) =>
      trust(c.id, { ...trusting(this.memory.trustIn(c.id), keyEpoch), isPlain: false }),
    );
    await this.keyring.of(c.id).add(keyEpoch);
    return keyEpoch;
  }

  // The first key epoch, for the members whom the user has seen. If somebody else was faster, the
  // conversation is encrypted all the same.
  async turnOn(c, shown) {
    await untilFresh(() =>
      this.alone(c, async () => {
        const keyEpochs = this.keyring.of(c.id);
        await keyEpochs.load();
        if (keyEpochs.hasInvalid) throw new EncryptionError("invalid_key_epoch");
        if (keyEpochs.newest) await this.limitTo(c, shown, keyEpochs.newest);
        else await this.renew(c, null, await this.checkFirst(c, shown));
        c.encryption ??= { keyEpoch: keyEpochs.newest?.number ?? 1 };
      }),
    );
    this.changed(c);
  }

  // The key epoch that was faster may be the server's own, so step 5 must ask about all others.
  limitTo(c, shown, newest) {
    this.doubt(c);
    return this.memory.change(({ trust }) => {
      const before = this.memory.trustIn(c.id);
      const now = before.trusted ? before : trusting(before, newest);
      const isShown = (user) => user === this.store.me.id || shown.includes(user);
      trust(c.id, { ...now, people: now.people.filter(isShown), isPlain: false });
    });
  }

  async checkFirst(c, shown) {
    const { memory, store } = this;
    const { members, questions } = await this.noting(c, async () => {
      const members = await this.loadMembers(c);
      const users = Object.keys(members);
      const areShown = users.every((user) => user === store.me.id || shown.includes(user));
      if (!areShown) {
        store.learnSoon(c, 0);
        throw new EncryptionError("members_changed");
      }
      return memory.change(({ pin }) => {
        for (const user of users)
          if (user === store.me.id || !memory.pinOf(user)) pin(user, members[user]);
        const replaced = this.replacedAmong(members);
        return { members, questions: questionsAbout(members, users, memory.pins, replaced) };
      });
    });
    if (questions.length) throw new EncryptionError("needs_approval");
    return members;
  }

  // ---- changes of the people ----

  agreeTo(c, users) {
    return this.memory.change(({ trust }) => {
      const { people, agreed } = this.memory.trustIn(c.id);
      const adding = (ids) => [...new Set([...ids, ...users])];
      trust(c.id, { people: adding(people), agreed: adding(agreed) });
    });
  }

  drop(c, user) {
    this.doubt(c);
    return this.memory.change(({ trust }) => {
      const { people, agreed } = this.memory.trustIn(c.id);
      const without = (ids) => ids.filter((id) => id !== user);
      trust(c.id, { people: without(people), agreed: without(agreed) });
    });
  }

  // A question that the user has to answer, or a lost connection, leaves the renewal to the next
  // send. Answers the error that has stood in the way.
  async renewIfPossible(c) {
    this.doubt(c);
    try {
      await this.prepare(c);
    } catch (error) {
      ignoreExpected(error);
      return error;
    }
  }
}
