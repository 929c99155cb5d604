// What encryption keeps on this device. It is a database apart from the shelf, which is emptied
// when a session ends and which earlier releases must still be able to open.
//
//   secrets     One record, of device.js.
//   keyEpochs   {id: conversation, keyEpochs}: the newest ones with their keys, of epochs.js.
//   pins        {id: user, identity, isVerified} and {id, hashes}, of memory.js.
//   trust       One record for each encrypted conversation, of memory.js.
import { LocalDatabase } from "../data/shelf.js";

export class Vault extends LocalDatabase {
  names = ["secrets", "keyEpochs", "pins", "trust"];
  turns = new Map(); // name → the promise of the last work that waits for it

  constructor(user) {
    super(`encryption-${user}`);
  }

  // Runs `work` while no tab runs other work of that name. Plain http has no Web Locks.
  alone(name, work) {
    if (navigator.locks) return navigator.locks.request(`${this.name}-${name}`, work);
    const result = Promise.resolve(this.turns.get(name)).then(work);
    this.turns.set(name, Promise.allSettled([result])); // The caller handles a failure.
    return result;
  }
}
