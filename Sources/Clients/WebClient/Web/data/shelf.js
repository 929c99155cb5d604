// A user's local database, the "shelf": what they keep on this device in IndexedDB, and news of it
// between their tabs and the service worker.
//
// A browser may refuse to store. The page must work all the same, so there reads answer nothing and
// writes answer false. The worker has nothing else to go by, so a database that it borrows throws.
import { ignoreExpected } from "./failure.js";

const WRITTEN = ["outbox", "files", "drafts"]; // exists nowhere else
// "pushed" also has the worker's session, the marks that wait and who is blocked. It is cleared
// first, which ends the worker's writes.
export const COPIED = ["pushed", "conversations", "histories", "extents", "users"];

// The DOMExceptions of a lost connection, and of a database that a later release has changed.
export const DISCONNECTED = ["InvalidStateError", "TransactionInactiveError", "VersionError"];

export const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export class LocalDatabase extends EventTarget {
  name;
  names = [...WRITTEN, ...COPIED];
  channel;
  isClosed = false;
  #connection = null; // a promise
  #isBorrowed = false;

  constructor(user) {
    super();
    this.name = `magpie-${user}`;
    this.channel = new BroadcastChannel(this.name);
    this.channel.onmessage = ({ data: { type, detail } }) =>
      this.dispatchEvent(new CustomEvent(type, { detail }));
  }

  tellTabs(type, detail) {
    this.channel.postMessage({ type, detail });
  }

  // Lends the database to `work`, and then disconnects. One that does not exist is not created.
  async borrow(work) {
    this.#isBorrowed = true;
    let connection;
    try {
      connection = await (this.#connection = this.#connect());
      return await work(this);
    } finally {
      connection?.close();
      this.channel.close();
    }
  }

  async #connect() {
    const request = this.#isBorrowed ? indexedDB.open(this.name) : indexedDB.open(this.name, 1);
    request.onupgradeneeded = () => {
      if (this.#isBorrowed) return request.transaction.abort();
      for (const name of this.names) request.result.createObjectStore(name, { keyPath: "id" });
      this.dispatchEvent(new Event("created"));
    };
    const connection = await resultOf(request);
    connection.onversionchange = () => connection.close();
    return connection;
  }

  // Runs `work` in one transaction, and answers its result once that is complete. `work` gets the
  // stores by name, and may wait for nothing but `resultOf` their requests. Failures are thrown.
  async transact(names, mode, work) {
    const transaction = (await (this.#connection ??= this.#connect())).transaction(names, mode);
    const stores = Object.fromEntries(names.map((name) => [name, transaction.objectStore(name)]));
    const end = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    const run = async () => work(stores);
    return (await Promise.all([run(), end]))[0];
  }

  // Answers the {result} of the request that `work` returns. Safari loses connections in the
  // background, so the page tries twice.
  async #run(name, mode, work) {
    if (this.isClosed) return null;
    for (let tries = 0; tries < 2; tries++) {
      try {
        const request = await this.transact([name], mode, (stores) => work(stores[name]));
        return { result: request?.result };
      } catch (error) {
        if (this.#isBorrowed) throw error;
        ignoreExpected(error, ...DISCONNECTED);
        this.#connection = null;
      }
    }
    return null;
  }

  async get(name, id) {
    return (await this.#run(name, "readonly", (records) => records.get(id)))?.result;
  }
  async all(name) {
    return (await this.#run(name, "readonly", (records) => records.getAll()))?.result;
  }
  async ids(name) {
    return (await this.#run(name, "readonly", (records) => records.getAllKeys()))?.result;
  }
  async write(name, work) {
    return Boolean(await this.#run(name, "readwrite", work));
  }

  // The commit lets the records arrive even if the tab closes now.
  put(name, ...added) {
    return this.write(name, (records) => {
      for (const record of added) records.put(record);
      records.transaction.commit();
    });
  }

  delete(name, ...ids) {
    return this.write(name, (records) => {
      for (const id of ids) records.delete(id);
    });
  }

  // Changes a record, if it is still there.
  amend(name, id, change) {
    return this.write(name, (records) => {
      records.get(id).onsuccess = ({ target: { result } }) =>
        result && records.put({ ...result, ...change });
    });
  }

  clear(names = COPIED) {
    return Promise.all(names.map((name) => this.write(name, (records) => records.clear())));
  }

  // At the end of a session. What was written and not sent may stay for the next one.
  async close({ keepsWritten }) {
    const cleared = this.clear(keepsWritten ? COPIED : this.names);
    this.isClosed = true;
    await cleared;
  }
}
