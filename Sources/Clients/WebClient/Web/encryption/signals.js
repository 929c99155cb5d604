// The signals of calls in an encrypted conversation. They carry the fingerprints of the keys with
// which browsers encrypt the media, so whoever could forge one could listen in.
//
// A route is {conversation, seq, from, to?}, where `from` and `to` are {user, device}.
import { parseJSON } from "./content.js";
import { boxAndSign, hashOf, verifyAndUnbox } from "./message.js";
import { demand, fromBase64, idBytes, join, label, uint32 } from "./primitives.js";
import { untilFresh } from "./steps.js";

const deviceBytes = ({ user, device }) => join(idBytes(user), idBytes(device));

const contextOf = ({ hash }, { conversation, seq, from, to }) =>
  join(
    label("signal"),
    fromBase64(hash),
    idBytes(conversation),
    uint32(seq / 2 ** 32),
    uint32(seq),
    deviceBytes(from),
    to ? deviceBytes(to) : [],
  );

export class Signals {
  store;
  parts;

  constructor(store, parts) {
    Object.assign(this, { store, parts });
  }

  seal(route, signal) {
    const { steps } = this.parts;
    return untilFresh(async () => {
      const keyEpoch = await steps.prepare(this.store.at(route.conversation));
      const keys = steps.keysAmong(keyEpoch.members);
      return boxAndSign(signal, keyEpoch, keys, contextOf(keyEpoch, route));
    });
  }

  distrusts(c, user) {
    const { trusted, people } = this.parts.memory.trustIn(c.id);
    const isInQuestion = this.parts.questionsOf(c).some((question) => question.user === user);
    return Boolean(trusted) && (!people.includes(user) || isInQuestion);
  }

  // A message from other keys or from a stranger is shown with a mark. A call has no place for one,
  // so the sender must be somebody to whom this device would write. The key epoch need not be the
  // newest, because a renewal may overtake a signal.
  async open(route, bytes) {
    const { watcher, reader, keyring, memory, sightings, device } = this.parts;
    const { conversation, from } = route;
    demand(device.isUnlocked, "locked");
    const hash = hashOf(bytes);
    await watcher.review(this.store.at(conversation));
    const keyEpoch = await reader.find(keyring.of(conversation), hash);
    demand(keyEpoch?.key, "epoch");
    const identity = keyEpoch.members[from.user];
    demand(memory.trustIn(conversation).people.includes(from.user), "member");
    demand(identity === memory.pinOf(from.user)?.identity, "pin");
    demand(!sightings.isReplaced(from.user, identity), "replaced");
    return parseJSON(await verifyAndUnbox(bytes, keyEpoch, from.user, contextOf(keyEpoch, route)));
  }
}
