// Who comes into an encrypted conversation, who goes, and who may read what was before.
import { ignoreExpected } from "../data/failure.js";
import { EncryptionError } from "./error.js";
import { toBase64 } from "./primitives.js";
import { MEMBERS_MAX, wrapKey } from "./record.js";

const SHARED_AT_ONCE = 200;

export class Members {
  store;
  device;
  memory;
  sightings;
  keyring;
  steps;
  noted = new WeakMap(); // History → the seq up to which its departures are known

  constructor(store, { device, memory, sightings, keyring, steps }) {
    Object.assign(this, { store, device, memory, sightings, keyring, steps });
  }

  async withoutIdentity(users) {
    const identities = await this.sightings.lookUp(users);
    return users.filter((user) => !identities[user]);
  }

  // The agreement is stored before the call, so that a lost answer leads to no question.
  async add(c, wanted) {
    const { store, steps } = this;
    const without = await this.withoutIdentity(wanted);
    if (without.length) throw await EncryptionError.about(store, "no_identity", without);
    try {
      await steps.alone(c, async () => {
        const { members } = await steps.check(c);
        // Adding an admin again would demote them.
        const users = wanted.filter((user) => !members[user]);
        if (Object.keys(members).length + users.length > MEMBERS_MAX)
          throw new EncryptionError("too_many_members");
        await steps.agreeTo(c, wanted);
        for (const user of users) await store.api.putMember(c.id, user);
      });
    } finally {
      await steps.renewIfPossible(c);
    }
  }

  // The key epochs so far are climbed first, since one of them may list that person and would bring
  // them back among the people. A locked device removes people too.
  async remove(c, user) {
    const { store, steps } = this;
    await steps.alone(c, async () => {
      await steps.check(c).catch(ignoreExpected);
      await steps.drop(c, user);
      await store.api.removeMember(c.id, user);
    });
    await steps.renewIfPossible(c);
  }

  // The membership is one from the time of the newest key epoch.
  noteEntry(c, { user, change } = {}) {
    if ((change === "LEFT" || change === "REMOVED") && user !== this.store.me.id && !c.left)
      this.noteDeparture(c, user, c.encryption.keyEpoch).catch(ignoreExpected);
  }

  // People may have gone while this device was away. Somebody whom the user has let in since stays.
  noteHistory(c) {
    const { history } = c;
    const noted = this.noted.get(history) ?? 0;
    if (history.isBehind || history.have <= noted) return;
    this.noted.set(history, history.have);
    const { agreed } = this.memory.trustIn(c.id);
    const isRenewal = ({ settings }) => settings?.encryption && !settings.encryption.sharedWith;
    const start = history.entries.findLastIndex((entry) => entry.seq <= noted || isRenewal(entry));
    for (const { membership } of history.entries.slice(start + 1))
      if (!agreed.includes(membership?.user)) this.noteEntry(c, membership);
  }

  // An entry has told that somebody went while the key epoch with that number was the newest. The
  // server must not be able to take that back by listing them among the members.
  noteDeparture(c, user, number) {
    const { steps, memory } = this;
    const trusted = () => memory.trustIn(c.id).number ?? 0;
    steps.doubt(c);
    return steps.alone(c, async () => {
      if (trusted() < number) await steps.check(c).catch(ignoreExpected);
      if (trusted() <= number) await steps.drop(c, user);
    });
  }

  // Answers for how many key epochs.
  async share(c, user) {
    const { store } = this;
    const { [user]: identity } = await this.sightings.lookUp([user]);
    const pin = this.memory.pinOf(user);
    const isVerifiedPin = pin?.isVerified && pin.identity === identity;
    if (!isVerifiedPin || this.sightings.isReplaced(user, identity))
      throw await EncryptionError.about(store, "not_verified", [user]);
    if (!this.device.isUnlocked) throw new EncryptionError("locked");
    const keyEpochs = this.keyring.of(c.id);
    await keyEpochs.load();
    const keys = [];
    for (const keyEpoch of keyEpochs.list.filter(({ members }) => members[user])) {
      if (!(await keyEpochs.withKey(keyEpoch)).key) continue;
      const key = toBase64(await wrapKey(keyEpoch, { user, identity }));
      keys.push({ keyEpoch: keyEpoch.number, key });
    }
    for (let i = 0; i < keys.length; i += SHARED_AT_ONCE) {
      const body = { user, keys: keys.slice(i, i + SHARED_AT_ONCE) };
      await store.api.call("POST", `v1/conversations/${c.id}/shared-keys`, body);
    }
    return keys.length;
  }
}
