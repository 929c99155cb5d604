// The people whom the client has heard of: their names, pictures and presence.
import { t } from "../parts/words.js";
import { SERVER } from "./entry.js";
import { ignoreExpected } from "./failure.js";

const PICTURES_MS = 50 * 60_000; // their addresses last an hour at least
const PART = 50;

// The account of a webhook only writes, and only in its group.
export const isWebhook = (user) => user.bot && !user.username;

// The name for plain text, where no label can stand beside it.
export const taggedName = ({ displayName, username, bot }) =>
  (displayName || username) + (bot ? ` (${t("bot")})` : "");

export class Users {
  store;
  known = new Map(); // id → user
  presence = new Map(); // id → {state, lastSeenMs}
  renewedMs = 0;
  missed = new Set(); // These could not be read, and are asked for again.

  availabilities; // people/availability/shown.js is here once somebody may have one.

  constructor(store) {
    this.store = store;
  }

  has(id) {
    return this.known.has(id);
  }
  get(id) {
    return (
      this.known.get(id) || (id === this.store.me.id ? this.store.me : { id, displayName: "…" })
    );
  }

  take(user) {
    this.known.set(user.id, user);
    if (user.availability) this.wantAvailabilities();
    this.store.changed();
  }

  wantAvailabilities() {
    if (!this.availabilities)
      import("../people/availability/shown.js")
        .then(({ Availabilities }) => (this.availabilities ??= new Availabilities(this.store)))
        .catch(ignoreExpected);
  }

  takePresence(presence) {
    this.presence.set(presence.user, presence);
    this.store.emit("presence", presence);
    this.store.changed();
  }

  // Reads those who are not known yet.
  learn(ids) {
    return this.read([...new Set(ids)].filter((id) => id && id !== SERVER && !this.has(id)));
  }

  // Whoever these entries name. Offline, they stay without a name until the next connection.
  learnFrom(entries) {
    return this.learn(
      entries.flatMap((e) => [
        e.from,
        e.membership?.user,
        ...(e.message?.mentions || []).slice(0, PART),
      ]),
    );
  }

  // What is known stays in sight until the answer replaces it.
  renew(ids) {
    this.read([...new Set(ids)].filter((id) => this.has(id)));
  }

  // All of them the first time, since they may come from the shelf; later those with a picture.
  renewOld() {
    if (Math.abs(Date.now() - this.renewedMs) < PICTURES_MS) return;
    this.renew(
      [...this.known.values()]
        .filter((user) => !this.renewedMs || user.avatarUrl)
        .map((user) => user.id),
    );
    this.renewedMs = Date.now();
  }

  async read(wanted) {
    if (!wanted.length) return;
    await this.fetch(wanted).catch((error) => {
      ignoreExpected(error);
      for (const id of wanted) this.missed.add(id);
      this.store.retries.later("users", () => this.fetch([...this.missed]));
    });
  }

  async fetch(wanted) {
    for (let i = 0; i < wanted.length; i += PART) {
      const ids = wanted.slice(i, i + PART);
      for (const user of await this.store.api.users(ids)) this.take(user);
      for (const id of ids) {
        this.missed.delete(id);
        if (!this.has(id)) this.take({ id, username: "", displayName: t("somebody") });
      }
    }
  }
}
