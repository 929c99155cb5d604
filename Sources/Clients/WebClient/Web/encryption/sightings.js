// The identities that this device has seen of each person, the user included, so that it notices
// when the server offers one again that its owner has replaced.
//
// The memory has a list of short hashes for each person, the oldest first. An identity that is in
// the list but not its last is *replaced*. It makes no difference whether the user has accepted
// the later ones: an open question is knowledge too.
import { ignoreExpected } from "../data/failure.js";
import { checkIdentity } from "./identity.js";
import { fromBase64, sha256, toBase64 } from "./primitives.js";
import { MEMBERS_MAX } from "./record.js";

const KEPT = 20;
const HASH_BYTES = 12;
const UNKNOWN = "unknown"; // It stands for an identity of which only the existence is known.

const isBeforeLast = (list, hash) => list.includes(hash) && list.at(-1) !== hash;
const endingIn = (list, last) =>
  [...new Set(list.filter((hash) => hash !== last)), last].slice(-KEPT);

// Adds what the device holds besides the list, which 0.4.0 did not keep. The `accepted` identity is
// the latest, unless it has dropped out of a full list.
function including(list, earlier, accepted) {
  const lacking = (hashes) => hashes.filter((hash) => hash && !list.includes(hash));
  const [before, after] = list.length < KEPT ? [earlier, [accepted]] : [[...earlier, accepted], []];
  return [...lacking(before), ...list, ...lacking(after)];
}

// The list after the server has offered an identity. `listed` are those of a conversation's key
// epochs or of the account, the oldest first. They count as earlier than the offered one, unless
// they go on beyond it to one that is news.
function following(list, listed, offered) {
  if (isBeforeLast(list, offered)) return list;
  const isOvertaken = listed.includes(offered) && !list.includes(listed.at(-1));
  return endingIn([...list, ...listed], isOvertaken ? listed.at(-1) : offered);
}

export class Sightings {
  api;
  user;
  memory;
  hashes = new Map(); // identity → its short hash

  constructor({ api, me }, memory) {
    Object.assign(this, { api, user: me.id, memory });
  }

  // It knows only identities that have passed through this object.
  isReplaced(user, identity) {
    return isBeforeLast(this.memory.seenOf(user), this.hashes.get(identity));
  }

  async hashOf(identity) {
    if (identity && !this.hashes.has(identity)) {
      const hash = await sha256(fromBase64(identity));
      this.hashes.set(identity, toBase64(hash.subarray(0, HASH_BYTES)));
    }
    return this.hashes.get(identity);
  }

  hashesOf(identities) {
    return Promise.all(identities.map((identity) => this.hashOf(identity)));
  }

  // Answers {user: identity} for those of the users who have a sound one, and remembers them.
  // `keyEpochs` must have been loaded before, or they could be newer than the answer.
  async lookUp(users, keyEpochs = []) {
    const found = await this.fetch(users);
    const others = Object.keys(found).filter((user) => user !== this.user);
    if (!others.length) return found;
    await this.memory.change(async ({ see }) => {
      for (const user of others) {
        const pin = await this.hashOf(this.memory.pinOf(user)?.identity);
        const all = keyEpochs.flatMap(({ members }) => members[user] ?? []);
        const listed = await this.hashesOf(all.filter((one, index) => one !== all[index - 1]));
        const list = including(this.memory.seenOf(user), [], pin);
        see(user, following(list, listed, await this.hashOf(found[user])));
      }
    });
    return found;
  }

  async fetch(users) {
    const found = {};
    for (let i = 0; i < users.length; i += MEMBERS_MAX) {
      const part = users.slice(i, i + MEMBERS_MAX);
      const { identities = [] } = await this.api.get("v1/identities", { users: part.join() });
      const take = async ({ user, identity }) => {
        await checkIdentity(identity);
        if (part.includes(user)) found[user] = toBase64(fromBase64(identity));
      };
      await Promise.all(identities.map((one) => take(one).catch(ignoreExpected)));
    }
    return found;
  }

  // Remembers the user's identities: those that the account has `listed`, and those whose keys the
  // device has `held`, both the newest first. `state` is the device's.
  async noteOwn(listed, held, state) {
    const [account, own] = await Promise.all([listed, held].map((all) => this.hashesOf(all)));
    await this.memory.change(({ see }) => {
      const seen = this.memory.seenOf(this.user);
      const isLockedOut = state === "replaced" && !seen.length;
      const accepted = state === "unlocked" ? own.shift() : isLockedOut && UNKNOWN;
      const list = including(seen, own.toReversed(), accepted);
      see(this.user, account.length ? following(list, account.toReversed(), account[0]) : list);
    });
  }

  // Makes an identity the latest, even one that was replaced.
  async accept(user, identity) {
    const hash = await this.hashOf(identity);
    await this.memory.change(({ see }) => see(user, endingIn(this.memory.seenOf(user), hash)));
  }
}
