// As much of a browser as data/ and background/ need, with a clock that only tests move.
import assert from "node:assert/strict";
import { webcrypto } from "node:crypto";
import { readFileSync } from "node:fs";
import { test as nodeTest } from "node:test";
import { indexedDB } from "./indexeddb.js";

const WEB = new URL("../../../Sources/Clients/WebClient/Web/", import.meta.url);
const timers = new Map(); // id → {atMs, run}
const reported = [];
let nowMs = 0;
let lastTimer = 0;

const storage = () => ({ getItem: () => null, setItem() {}, removeItem() {} });
const globals = {
  indexedDB,
  IDBKeyRange: { bound: (lower, upper) => ({ lower, upper }) },
  crypto: webcrypto,
  isSecureContext: true,
  location: new URL("https://chat.example/"),
  navigator: { languages: ["en"], userAgent: "", onLine: true },
  document: {
    documentElement: {},
    querySelector: () => ({ content: "" }),
    querySelectorAll: () => [],
    addEventListener() {},
  },
  localStorage: storage(),
  sessionStorage: storage(),
  addEventListener() {},
  reportError: (error) => reported.push(error),
  BroadcastChannel: class {
    postMessage() {}
    close() {}
  },
  CustomEvent: class extends Event {
    constructor(type, { detail } = {}) {
      super(type);
      this.detail = detail;
    }
  },
  setTimeout(run, afterMs = 0) {
    timers.set(++lastTimer, { atMs: nowMs + afterMs, run });
    return lastTimer;
  },
  clearTimeout: (id) => timers.delete(id),
  fetch: async (path) => ({ ok: true, json: () => JSON.parse(readFileSync(new URL(path, WEB))) }),
};
for (const [name, value] of Object.entries(globals))
  Object.defineProperty(globalThis, name, { value, writable: true, configurable: true });
// Debian 12 has Node.js 18, which lacks these.
Array.prototype.toReversed ??= function () {
  return [...this].reverse();
};
Array.prototype.toSorted ??= function (compare) {
  return [...this].sort(compare);
};

// Imports a module of the client. It must be loaded after the globals and the words.
export const load = (path) => import(new URL(path, WEB));
await (await load("parts/words.js")).loadWords();

// Lets all work finish that waits for no timer. A transaction takes one turn of the event loop.
export async function settle() {
  for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
}

// Moves the clock, and runs the timers that fall due.
export async function pass(ms) {
  const endMs = nowMs + ms;
  for (;;) {
    await settle();
    const [id, timer] = [...timers].sort(([, a], [, b]) => a.atMs - b.atMs)[0] ?? [];
    if (!(timer?.atMs <= endMs)) break;
    timers.delete(id);
    nowMs = timer.atMs;
    timer.run();
  }
  nowMs = endMs;
}

// A test begins on a new device, and fails if the client reports a mistake of its own.
export const test = (name, run) =>
  nodeTest(name, async () => {
    timers.clear();
    indexedDB.databases.clear();
    await run();
    await settle();
    assert.deepEqual(reported.splice(0), []);
  });
