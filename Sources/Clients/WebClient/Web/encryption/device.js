// The user's own identities on this device, and how they compare with the account's.
//
// `own` holds them, the newest first, as {identity, scalars, earlier, secret, backup}. One that the
// server has not confirmed yet also has `follows`: the identity that it is to replace, or "".
import { ignoreExpected } from "../data/failure.js";
import { EncryptionError } from "./error.js";
import { EARLIER_MAX, keysOf, makeBackup, newIdentity, openBackup } from "./identity.js";
import { areEqual, fromBase64, toBase64 } from "./primitives.js";
import { Secrets } from "./secrets.js";

const PATH = "v1/me/identities";
const OWN_MAX = 40;

export const isSupported = Boolean(globalThis.crypto.subtle);

// After any other failure, the server may have done what was asked.
const isRefusal = ({ status }) => status >= 400 && status < 500;

const identitiesIn = (all) => all.map(({ identity }) => identity);
const named = (listed, identity) => listed.find((one) => one.identity === identity);

export class Device {
  api;
  user;
  vault;
  secrets;
  sightings;
  changed;

  // These three are stored.
  own = [];
  state = "none"; // It is "none", "locked", "replaced" or "unlocked".
  owesRenewals = false; // Some key epochs may still list an earlier identity of the user's.

  keys = []; // These are the keys of `own`, as identity.js describes them.
  isErased = false;
  isSetBack = false; // The account's newest identity is one that this device has seen replaced.

  constructor({ api, me, stays }, { vault, sightings }, changed) {
    Object.assign(this, { api, user: me.id, vault, sightings, changed });
    this.secrets = new Secrets(vault, stays);
    vault.addEventListener("device", () => this.load());
  }

  get isUnlocked() {
    return this.state === "unlocked";
  }

  // Those of `own` that the server has confirmed.
  get held() {
    return this.own.filter(({ follows }) => follows === undefined);
  }

  // The keys to sign with, and their recovery secret.
  get current() {
    if (!this.isUnlocked) throw new EncryptionError("locked");
    const index = this.own.findIndex(({ follows }) => follows === undefined);
    return { ...this.keys[index], secret: this.own[index].secret };
  }

  load() {
    return this.change(() => {});
  }

  // Runs `work` on what is stored, while no other tab does.
  change(work) {
    return this.vault.alone("device", async () => {
      const stored = await this.secrets.read();
      // The browser may have evicted them, and another tab may have begun without them since.
      const isEvicted = !stored?.own.length && this.held.length > 0;
      const { own, state, owesRenewals } = isEvicted ? this : (stored ?? this);
      await this.become({ own, state, owesRenewals });
      if (isEvicted) await this.write();
      return work();
    });
  }

  // `keys` and `state` change in one step, since a message may be written at any moment.
  async become(change) {
    const known = (one) => this.keys.find(({ identity }) => identity === one.identity);
    const own = (change.own ?? this.own).slice(0, OWN_MAX);
    const keys = await Promise.all(own.map((one) => known(one) ?? keysOf(this.user, one)));
    Object.assign(this, change, { own, keys });
    this.changed();
  }

  async save(change) {
    const look = () => JSON.stringify([this.own, this.state, this.owesRenewals]);
    const before = look();
    await this.become(change);
    if (look() !== before) await this.write();
  }

  async write() {
    if (this.isErased) return;
    const { own, state, owesRenewals } = this;
    await this.secrets.write({ own, state, owesRenewals });
    this.vault.tellTabs("device");
  }

  async erase() {
    this.isErased = true;
    await this.secrets.erase();
  }

  // ---- the account's identities ----

  // Answers them, the newest first, once the device has taken note of them.
  async fetch() {
    const { identities: listed = [] } = await this.api.get(PATH);
    if (!isSupported) return listed;
    await this.learnEarlier(listed);
    await this.sightings.noteOwn(identitiesIn(listed), identitiesIn(this.held), this.state);
    return listed;
  }

  isReplaced({ identity }) {
    return this.sightings.isReplaced(this.user, identity);
  }

  // Answers an element for `own`, if one of the secrets opens that key backup.
  async open(secrets, { identity, backup }) {
    for (const secret of secrets) {
      try {
        const opened = await openBackup(secret, this.user, identity, fromBase64(backup));
        return { ...opened, secret, backup };
      } catch (error) {
        ignoreExpected(error);
      }
    }
  }

  holds(identity) {
    return this.own.some((one) => one.identity === identity);
  }

  get allSecrets() {
    const all = this.own.flatMap(({ secret, earlier }) => [secret, ...earlier]);
    return all.filter((secret, index) => all.findIndex((one) => areEqual(one, secret)) === index);
  }

  // Whether signing out would erase keys that no phrase in use is known to bring back. A backup has
  // the earlier secrets of the device that made it, and after a lost phrase there were none.
  get hasUnsavedKeys() {
    const { held } = this;
    if (!this.isUnlocked) return held.length > 0;
    const saved = new Set([toBase64(held[0].secret)]);
    for (const secret of saved)
      for (const { earlier } of held.filter((one) => toBase64(one.secret) === secret))
        for (const one of earlier) saved.add(toBase64(one));
    return held.some(({ secret }) => !saved.has(toBase64(secret)));
  }

  // What an earlier secret opens goes last, whatever its version: a server must not be able to
  // make an identity that was replaced the newest again.
  async learnEarlier(listed) {
    const { allSecrets } = this;
    const unknown = listed.filter(({ identity }) => !this.holds(identity));
    const opened = await Promise.all(unknown.map((one) => this.open(allSecrets, one)));
    await this.save({ own: [...this.own, ...opened.filter(Boolean)] });
  }

  refresh() {
    return this.change(async () => this.compare(await this.fetch()));
  }

  async compare(listed) {
    const [newest] = listed;
    const [mine] = this.own;
    this.isSetBack = Boolean(newest) && this.isReplaced(newest);
    if (!mine) return this.save({ state: newest ? "locked" : "none" });
    const isMineReplaced = this.isReplaced(mine);
    if (isMineReplaced) return this.confirm("replaced");
    const opensNewest = newest && (await this.open([mine.secret], newest));
    if (opensNewest) return this.confirm();
    const isEarlier = newest?.identity !== mine.identity && this.holds(newest?.identity);
    const isBehind = !newest || isEarlier || this.isSetBack || newest.identity === mine.follows;
    if (isBehind) return this.post(newest);
    if (mine.follows === undefined) return this.save({ state: "replaced" });
    if (named(listed, mine.identity)) return this.confirm("replaced");
    // Another device was faster.
    await this.save({ own: this.own.slice(1) });
    return this.compare(listed);
  }

  confirm(state = "unlocked") {
    const [{ follows, ...mine }, ...others] = this.own;
    return this.save({ own: [mine, ...others], state });
  }

  // Posts the device's newest identity: a new one, or one that a restore has taken from the server.
  async post(newest) {
    const [{ identity, backup, follows }, ...others] = this.own;
    const version = Number(newest?.version ?? 0) + 1;
    await this.save({ owesRenewals: true });
    try {
      await this.api.call("POST", PATH, { version, identity, backup });
    } catch (error) {
      // The call may have been repeated, and only the repeat refused.
      const isVoid =
        isRefusal(error) && follows !== undefined && !named(await this.fetch(), identity);
      if (isVoid) await this.save({ own: others });
      throw error;
    }
    await this.sightings.accept(this.user, identity);
    this.isSetBack = false;
    await this.confirm();
  }

  // ---- what the user does ----

  // Makes an identity for a new recovery secret. A repeat with the same secret goes on with it.
  create(secret, { replaces }) {
    return this.change(async () => {
      const listed = await this.fetch();
      const isRepeat = this.own.length > 0 && areEqual(this.own[0].secret, secret);
      if (!isRepeat) {
        if (listed.length && !replaces) {
          await this.compare(listed);
          throw new EncryptionError("already_set_up");
        }
        const made = { ...(await newIdentity()), earlier: this.allSecrets.slice(0, EARLIER_MAX) };
        const backup = toBase64(await makeBackup(secret, this.user, made));
        const follows = listed[0]?.identity ?? "";
        await this.save({ own: [{ ...made, secret, backup, follows }, ...this.own] });
      }
      try {
        await this.compare(listed);
      } catch (error) {
        // After a refusal the earlier keys, or those of another device, are the newest.
        if (isRefusal(error)) await this.compare(await this.fetch());
        throw error;
      }
      if (!this.isUnlocked) throw new EncryptionError(replaces ? "locked" : "already_set_up");
      // The list shows an identity before all nodes refuse messages to the earlier ones. Only the
      // answer to a POST says that they do, so a repeat asks for it again.
      const { version, identity, backup } = named(listed, this.current.identity) ?? {};
      if (replaces && identity) await this.api.call("POST", PATH, { version, identity, backup });
    });
  }

  unlock(secret) {
    return this.change(async () => {
      const listed = await this.fetch();
      const opened = await Promise.all(listed.map((one) => this.open([secret], one)));
      const found = opened.find(Boolean);
      if (!found) throw new EncryptionError("wrong_phrase");
      const isPresent = found === opened[0] && !this.isReplaced(found);
      if (!this.holds(found.identity))
        await this.save({ own: isPresent ? [found, ...this.own] : [...this.own, found] });
      await this.learnEarlier(listed);
      await this.compare(listed);
      if (!this.isUnlocked) throw new EncryptionError("earlier_phrase");
    });
  }

  noteRenewed(identity) {
    return this.change(
      () => this.own[0]?.identity === identity && this.save({ owesRenewals: false }),
    );
  }
}
