// A user's shelf (data/shelf.js), as the service worker uses it.

const requested = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

self.Shelf = class Shelf {
  #database;
  #channel;
  #turn;

  // Lends the shelf to `work`. One that does not exist is not made.
  static async use(user, work) {
    const request = indexedDB.open(`magpie-${user}`);
    request.onupgradeneeded = () => request.transaction.abort();
    const database = await requested(request);
    const channel = new BroadcastChannel(database.name);
    database.onversionchange = () => database.close();
    try {
      return await work(new Shelf(database, channel));
    } finally {
      database.close();
      channel.close();
    }
  }

  constructor(database, channel) {
    this.#database = database;
    this.#channel = channel;
  }

  tellTabs(type, detail) {
    this.#channel.postMessage({ type, detail });
  }

  // Answers whether a tab says `type` within that time.
  hears(type, withinMs) {
    return new Promise((resolve) => {
      this.#channel.onmessage = ({ data }) => data.type === type && resolve(true);
      setTimeout(resolve, withinMs, false);
    });
  }

  #records(name) {
    return this.#database.transaction(name).objectStore(name);
  }
  get(name, id) {
    return requested(this.#records(name).get(id));
  }
  all(name) {
    return requested(this.#records(name).getAll());
  }
  ids(name) {
    return requested(this.#records(name).getAllKeys());
  }

  // Answers the record of alerts/background.js, if a page has left one.
  async beginTurn() {
    const session = await this.get("pushed", "session");
    this.#turn = session?.turn;
    return session;
  }

  // Runs `work` in one transaction. It gets the stores by name, and a function that makes a promise
  // of a request. It may wait for nothing else.
  //
  // After `beginTurn` it fails if a page has replaced or removed the session since. So nothing is
  // written after a sign-out, or over what a page has stored meanwhile. A lock would not do: a
  // frozen page would keep it.
  async write(work) {
    const names = [...this.#database.objectStoreNames];
    const transaction = this.#database.transaction(names, "readwrite");
    const stores = Object.fromEntries(names.map((name) => [name, transaction.objectStore(name)]));
    const end = new Promise((resolve, reject) => {
      transaction.oncomplete = resolve;
      transaction.onabort = () => reject(transaction.error);
    });
    const run = async () => {
      if (this.#turn && (await requested(stores.pushed.get("session")))?.turn !== this.#turn)
        throw new DOMException("A page has taken over", "AbortError");
      return work(stores, requested);
    };
    return (await Promise.all([run(), end]))[0];
  }
};
