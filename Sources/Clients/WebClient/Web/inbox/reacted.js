// The user's own messages to which others have lately reacted. The server folds them by message and
// leaves out blocked people. Nothing here is unread: dot.js has the only sign of what is new.
import { entryOf, number, targetOf } from "../data/entry.js";
import { ignoreExpected, messageOf } from "../data/failure.js";
import { taggedName } from "../data/users.js";
import { addressOf } from "../parts/address.js";
import { avatar } from "../parts/controls.js";
import { el } from "../parts/dom.js";
import { whenOf } from "../parts/times.js";
import { listed, t } from "../parts/words.js";
import { lineOf, nested } from "./rows.js";

const PAUSE_MS = 1000; // A shower of reactions causes one call in this time.

export class Reacted {
  store;
  items = []; // Each is {entry, reactors: [{user, emoji}], more, atMs}.
  isDue = true;
  isResting = false;
  loads = 0; // Only the answer to the last one counts.
  isLoading = false;
  problem = "";

  constructor(store) {
    this.store = store;
    store.link.addEventListener("ready", () => this.outdate());
    store.link.addEventListener("frame", ({ detail }) => this.take(detail));
    store.relations.addEventListener("change", () => this.outdate());
    store.addEventListener("restored", () => this.drop(() => true));
    store.addEventListener("erased", ({ detail: isGone }) => this.drop(isGone));
  }

  get isPending() {
    return this.isLoading || (this.isDue && this.store.link.isReady);
  }

  outdate() {
    this.isDue = true;
  }

  // An answer that is under way may still have them.
  drop(isGone) {
    const kept = this.items.filter(({ entry }) => !isGone(entry));
    if (kept.length === this.items.length && !this.isLoading) return;
    Object.assign(this, { items: kept, loads: this.loads + 1, isLoading: false, isDue: true });
  }

  take({ entry, gap }) {
    if (gap) this.outdate();
    if (!entry?.reaction && !entry?.edit) return;
    const { me, conversations } = this.store;
    const isOwn = entry.from === me.id;
    const author = conversations.get(entry.conversation)?.history.find(targetOf(entry))?.from;
    if (entry.edit ? isOwn : !isOwn && (author ?? me.id) === me.id) this.outdate();
  }

  // Before each painting.
  update() {
    const { api, link } = this.store;
    if (this.isDue && link.isReady && !this.isLoading && !this.isResting)
      this.load(api.get("v1/inbox", { limit: 1, unread: true }));
    this.store.encryption?.open(this.items.map(({ entry }) => entry)).catch(ignoreExpected);
  }

  // `asked` promises the first part of the server's inbox.
  async load(asked) {
    const { store } = this;
    const load = ++this.loads;
    Object.assign(this, { isDue: false, isLoading: true });
    const found = await this.read(asked).catch((problem) => ({ problem: messageOf(problem) }));
    if (load !== this.loads) return;
    Object.assign(this, found, { isLoading: false, isResting: true });
    setTimeout(() => {
      this.isResting = false;
      if (this.isDue) store.changed();
    }, PAUSE_MS);
    store.changed();
  }

  async read(asked) {
    const { store } = this;
    const { reacted = [] } = await asked;
    const items = reacted.map(({ entry, reactors, more, atMs }) => ({
      entry: entryOf(entry),
      reactors,
      more: number(more),
      atMs: number(atMs),
    }));
    const entries = items.map(({ entry }) => entry);
    if (entries.some(({ message }) => message.encrypted))
      await (await store.wantEncryption())?.open(entries);
    await store.users.learnFrom([
      ...entries,
      ...items.flatMap(({ reactors }) => reactors.map(({ user }) => ({ from: user }))),
    ]);
    return { items, problem: "" };
  }

  // The section of the inbox, as a part for `arrange`.
  get part() {
    const rows = this.items.map((item) => rowPart(this.store, item)).filter(Boolean);
    const head = () => el("div", { class: "place" }, el("h3", {}, t("reactionsToYou")));
    return (
      rows.length > 0 &&
      nested("reacted", () => el("div", { class: "reactions-to-me" }), [
        { key: "head", make: head },
        nested("rows", () => el("ul"), rows),
      ])
    );
  }
}

// Somebody may have been blocked, or the group left, since the server answered.
function rowPart(store, { entry, reactors, more, atMs }) {
  const c = store.conversations.get(entry.conversation);
  const heard = reactors.filter(({ user }) => !store.relations.blocked.has(user));
  if (!c || c.left || !heard.length) return undefined;
  const newest = store.user(heard[0].user);
  // The isolates keep a name that is written from right to left beside its own emoji.
  const who = listed([
    ...heard.map(
      ({ user, emoji }) => `${emoji.join("")}\u00a0\u2068${taggedName(store.user(user))}\u2069`,
    ),
    ...(more ? [t("moreReactions", { count: more })] : []),
  ]);
  const notes = [c.isGroup && store.titleOf(c), ...(store.screens?.marksOf(entry) || [])];
  const place = notes.filter(Boolean).join(" · ");
  const [when, text] = [whenOf(atMs), lineOf(store, entry)];
  return nested(`${c.id} ${entry.seq}`, () => el("li"), [
    {
      key: "link",
      look: [newest, who, place, when, text],
      make: () => el("a", { class: "stop", href: addressOf(c.id, entry.seq) }),
      fill: (node) =>
        node.replaceChildren(
          avatar(newest),
          el("span", {}, el("b", {}, who), el("time", {}, when)),
          el("p", { dir: "auto" }, place && el("small", {}, el("bdi", {}, place), " · "), text),
        ),
    },
  ]);
}
