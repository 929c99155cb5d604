// The dot on the button "Inbox": somebody has reacted to a message of the user since the inbox was
// last open on this device. The tab with the socket asks the server, and all tabs share the result.
import { number, targetOf } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { $, el } from "../parts/dom.js";
import { t } from "../parts/words.js";

const SOON_MS = 1000;
// Most reactions to messages that the device lacks are for others, and all members hear of them.
const LATER_MS = 30_000;

const keyOf = ({ me }) => `magpie.reacted.${me.id}`;
const newestOf = (reacted) => Math.max(0, ...reacted.map(({ atMs }) => number(atMs)));

// Both times are those of reactions, by the server's clock.
const timesOf = (store) => ({
  newestMs: 0,
  seenMs: 0,
  ...JSON.parse(localStorage.getItem(keyOf(store))),
});

function keep(store, name, ms) {
  const times = timesOf(store);
  if (times[name] === ms) return;
  localStorage.setItem(keyOf(store), JSON.stringify({ ...times, [name]: ms }));
  store.emit("reacted");
}

// The inbox is open, and lists these.
export function seeReactions(store, reacted) {
  const { newestMs, seenMs } = timesOf(store);
  keep(store, "seenMs", Math.max(newestMs, seenMs, newestOf(reacted)));
}

export class ReactionDot {
  #store;
  #node = el("span", { id: "inbox-dot", class: "count", role: "img" });
  #due; // The server is asked at this {ms, timer}.

  constructor(store) {
    this.#store = store;
    this.#node.ariaLabel = t("newReactions");
    $("inbox-count").before(this.#node);
    const check = () => this.#node.hidden || this.#askIn(SOON_MS);
    store.link.addEventListener("ready", () => this.#askIn(SOON_MS));
    store.link.addEventListener("frame", ({ detail }) => this.#take(detail));
    store.relations.addEventListener("change", check);
    store.addEventListener("erased", check);
    store.addEventListener("reacted", () => this.#paint());
    addEventListener("storage", () => this.#paint());
    this.#paint();
    this.#askIn(0);
  }

  #paint() {
    const { newestMs, seenMs } = timesOf(this.#store);
    this.#node.hidden = newestMs <= seenMs;
  }

  // Only a new reaction can bring the dot, and only a removed one can take it away.
  #take({ entry, gap }) {
    const { me, conversations } = this.#store;
    const { hidden } = this.#node;
    if (gap) this.#askIn(LATER_MS);
    if (!entry?.reaction || entry.from === me.id) return;
    if (entry.reaction.remove ? hidden : !hidden) return;
    const author = conversations.get(entry.conversation)?.history.find(targetOf(entry))?.from;
    if (!author || author === me.id) this.#askIn(author ? SOON_MS : LATER_MS);
  }

  #askIn(waitMs) {
    const ms = performance.now() + waitMs;
    if (this.#due?.ms <= ms) return;
    clearTimeout(this.#due?.timer);
    this.#due = { ms, timer: setTimeout(() => this.#ask().catch(ignoreExpected), waitMs) };
  }

  async #ask() {
    const { api, link } = this.#store;
    this.#due = null;
    if (!link.isReady || !link.isHolder) return;
    const { reacted = [] } = await api.get("v1/inbox", { limit: 1, unread: true });
    keep(this.#store, "newestMs", newestOf(reacted));
  }
}
