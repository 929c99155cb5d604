// The part of IndexedDB that data/shelf.js uses, in memory. Writes take effect at once.

function answered(result) {
  const request = { result };
  queueMicrotask(() => request.onsuccess?.({ target: request }));
  return request;
}

function objectStore(records, transaction) {
  const keys = (range) =>
    [...records.keys()].filter((id) => !range || (id >= range.lower && id <= range.upper)).sort();
  return {
    transaction,
    get: (id) => answered(structuredClone(records.get(id))),
    getAll: () => answered(keys().map((id) => structuredClone(records.get(id)))),
    getAllKeys: (range) => answered(keys(range)),
    put: (record) => void records.set(record.id, structuredClone(record)),
    delete(key) {
      for (const id of key.lower ? keys(key) : [key]) records.delete(id);
    },
    clear: () => records.clear(),
  };
}

const connect = (stores) => ({
  createObjectStore: (name) => stores.set(name, new Map()),
  close() {},
  transaction() {
    const transaction = { commit() {} };
    transaction.objectStore = (name) => objectStore(stores.get(name), transaction);
    setImmediate(() => transaction.oncomplete());
    return transaction;
  },
});

export const indexedDB = {
  databases: new Map(), // name → store's name → id → record

  open(name) {
    const stores = this.databases.get(name) ?? new Map();
    const request = { result: connect(stores) };
    request.transaction = { abort: () => (request.error = new DOMException("", "AbortError")) };
    queueMicrotask(() => {
      if (!this.databases.has(name)) request.onupgradeneeded();
      if (request.error) return request.onerror();
      this.databases.set(name, stores);
      request.onsuccess();
    });
    return request;
  },
};
