// A new direct conversation is encrypted by its first message if both people have set up
// encryption, unless the user turns its switch off.
//
// Another tab, or the page after a reload, may be the one that sends. So the position of a switch
// lies in localStorage: OFF, or the id of the person for whom it was shown on.

const OFF = "off";

export class Defaults {
  store;
  device;
  sightings;
  isReady = new Map(); // conversation → whether the other person had an identity when last asked

  constructor(store, { device, sightings }) {
    Object.assign(this, { store, device, sightings });
    addEventListener("storage", ({ key }) => key?.startsWith(this.prefix) && store.changed());
  }

  get prefix() {
    return `magpie.switch.${this.store.me.id}.`;
  }

  positionOf(c) {
    return localStorage.getItem(this.prefix + c.id);
  }

  // Whom the user expects to read the conversation, if its switch was shown on.
  readerOf(c) {
    const position = this.positionOf(c);
    return position === OFF ? null : position;
  }

  isNew(c) {
    if (c.encryption) return false;
    // A switch that the user has seen on stays on, even if a plain message arrives meanwhile.
    if (this.readerOf(c)) return true;
    const isSetUp = this.device.state !== "none";
    return c.kind === "DIRECT" && isSetUp && !c.m && this.store.mayEncrypt !== false;
  }

  isOffered(c) {
    return this.isNew(c) && Boolean(this.positionOf(c) || this.isReady.get(c.id));
  }

  // Until the server has answered it counts as on, so that no early draft leaves the device.
  isOn(c) {
    const position = this.positionOf(c);
    return this.isNew(c) && (position ? position !== OFF : this.isReady.get(c.id) !== false);
  }

  set(c, isOn) {
    localStorage.setItem(this.prefix + c.id, isOn ? (c.peer ?? this.store.me.id) : OFF);
  }

  forget(c) {
    localStorage.removeItem(this.prefix + c.id);
  }

  // The conversation has begun plain since an earlier page showed the switch, and nothing that was
  // written under it waits.
  hasLapsed(c) {
    const isWaiting = c.draft.text || c.tray.length || this.store.outbox.of(c).length;
    return c.m > 0 && !this.isReady.get(c.id) && !isWaiting;
  }

  async lookUp(c) {
    const { store } = this;
    if (this.positionOf(c) && this.hasLapsed(c)) {
      this.forget(c);
      store.changed();
    }
    if (!this.isNew(c)) return;
    const { peer } = c;
    const isReady =
      Boolean(this.positionOf(c)) || !peer || Boolean((await this.sightings.lookUp([peer]))[peer]);
    this.isReady.set(c.id, isReady);
    if (isReady && !c.encryption && !this.positionOf(c)) this.set(c, true);
    store.changed();
  }
}
