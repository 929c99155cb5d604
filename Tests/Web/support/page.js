// The page's own store, with a Server in place of its socket.
import { load, settle } from "./browser.js";
import { indexedDB } from "./indexeddb.js";
import { ADA } from "./server.js";

const { Api } = await load("data/api.js");
const { Store } = await load("data/store.js");

export class Page {
  // A second page finds what the first has stored.
  static async open(server, { isOnline = true } = {}) {
    const page = new Page(server);
    page.store.link.start = () => {};
    await page.store.start();
    if (isOnline) await page.connect();
    return page;
  }

  constructor(server) {
    this.server = server;
    this.store = new Store(new Api(), { user: ADA, stays: true });
    this.store.link.socket = server;
  }

  get garden() {
    return this.store.at("garden");
  }

  connect() {
    this.store.link.emit("ready", { epoch: this.server.epoch });
    return settle();
  }

  disconnect() {
    this.store.link.emit("offline", {});
  }

  receive(...entries) {
    for (const entry of entries) this.store.link.emit("frame", { entry });
    return settle();
  }

  async send(text, conversation = "garden", fields = {}) {
    await this.store.outbox.add(this.store.at(conversation), { text, ...fields });
    await settle();
  }
}

// id → record, of one store in Ada's database.
export const stored = (name) => indexedDB.databases.get(`magpie-${ADA.id}`).get(name);
