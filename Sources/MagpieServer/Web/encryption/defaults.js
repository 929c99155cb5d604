// A new direct conversation is encrypted by its first message if both people have set up
// encryption, unless the user turns its switch off.
import { identitiesOf } from "./steps.js";

export class Defaults {
  store;
  device;
  isReady = new Map(); // conversation → whether the other person had an identity when last asked
  declined = new Set(); // The user has turned the switch of these conversations off.

  constructor(store, device) {
    this.store = store;
    this.device = device;
  }

  isNew(c) {
    const isSetUp = this.device.state !== "none";
    if (c.kind !== "DIRECT" || c.encryption || !isSetUp) return false;
    // A switch that the user has seen on stays on, even if a plain message arrives meanwhile.
    const wasSeenOn = this.isReady.get(c.id) && !this.declined.has(c.id);
    return wasSeenOn || (!c.m && this.store.mayEncrypt !== false);
  }

  isOffered(c) {
    return this.isNew(c) && this.isReady.get(c.id) === true;
  }

  // Until the server has answered it counts as on, so that no early draft leaves the device.
  isOn(c) {
    return this.isNew(c) && this.isReady.get(c.id) !== false && !this.declined.has(c.id);
  }

  set(c, isOn) {
    if (isOn) this.declined.delete(c.id);
    else this.declined.add(c.id);
  }

  async lookUp(c) {
    if (!this.isNew(c) || this.isReady.get(c.id)) return;
    const identities = c.peer && (await identitiesOf(this.store.api, [c.peer]));
    this.isReady.set(c.id, !c.peer || Boolean(identities[c.peer]));
    this.store.changed();
  }
}
