// The user's marks that the server does not have yet. They lie on the shelf like unsent messages,
// and background/outbox.js sends them while no page runs.
//
// A change has `conversation`, and is one of these:
//
//   {read}               The conversation is read up to this seq.
//   {read, withThreads}  So are all its threads.
//   {root, read}         One thread is read up to this seq.
//   {root, following}    The user follows a thread, or no longer does.
//   {mention, root?}     The message with this seq no longer counts as a mention.
//
// A record is {id, change, epoch, request, witness}. The witness is an entry that the server had,
// by which the service worker can tell that it has not been restored since.
import { ignoreExpected } from "./failure.js";
import { isFinal } from "./retries.js";
import { isPending } from "./sender.js";

// The shelf's store for what the page and the service worker leave for each other.
const STORE = "pushed";

function requestFor({ read, withThreads, root, following, mention }) {
  if (mention) return { method: "PUT", place: `mentions/${mention}` };
  if (root) return { method: "PATCH", place: `threads/${root}`, body: { read, following } };
  return { method: "PUT", place: "marks", body: { read, keepThreads: !withThreads } };
}

export const sendMark = (api, { change, request: { method, place, body } }, options) =>
  api.call(method, `v1/conversations/${change.conversation}/${place}`, body, options);

// A reply makes its writer follow, so it must not overtake a later change of that. `items` is the
// outbox. See `yieldToReply` for a change that is older than the reply.
export const waitsForReply = ({ change: { conversation, root, following } }, items) =>
  following !== undefined &&
  [...items.values()].some(
    (item) =>
      item.conversation === conversation &&
      (item.body.thread || item.quotedThread) === root &&
      isPending(item),
  );

export class Waiting {
  #store;
  #records = new Map(); // id → record
  #isSending = false;

  constructor(store) {
    this.#store = store;
  }

  get size() {
    return this.#records.size;
  }

  has(c) {
    return [...this.#records.values()].some(({ change }) => change.conversation === c.id);
  }

  // Whether the user is to follow a thread, or undefined if no such change waits.
  following(c, root) {
    return [...this.#records.values()].find(
      ({ change }) => change.conversation === c.id && change.root === root && "following" in change,
    )?.change.following;
  }

  // It replaces an earlier change of the same thing.
  add(change) {
    const { epoch, shelf } = this.#store;
    const { conversation, read, withThreads } = change;
    const { seq, atMs } = this.#store.at(conversation).last ?? {};
    const request = requestFor(change);
    const id = `marks/${conversation}/${request.place}/${[!read, !withThreads]}`;
    const record = { id, change, epoch, request, witness: { seq, atMs } };
    this.#records.set(id, record);
    shelf.put(STORE, record);
  }

  // The user replies in a thread, which undoes an unfollowing that still waits.
  yieldToReply(c, root) {
    if (this.following(c, root) === false) this.#store.marks.change(c, { root, following: true });
  }

  // Takes over what other tabs and earlier pages have left, and answers those changes.
  async restore() {
    const found = ((await this.#store.shelf.all(STORE)) || []).filter(
      ({ id, change }) => change && !this.#records.has(id),
    );
    for (const record of found) this.#records.set(record.id, record);
    return found.filter(({ epoch }) => epoch === this.#store.epoch).map(({ change }) => change);
  }

  async send() {
    const { link, retries, outbox } = this.#store;
    if (this.#isSending) return;
    this.#isSending = true;
    const failed = new Set();
    const isDue = (record) =>
      !failed.has(record) &&
      (outbox.isRestored ? !waitsForReply(record, outbox.items) : !("following" in record.change));
    const next = () => [...this.#records.values()].find(isDue);
    for (let record = next(); record && link.isReady; record = next())
      if (!(await this.#sendOne(record))) failed.add(record);
    this.#isSending = false;
    if (failed.size) retries.later(this, () => this.send());
  }

  // Answers whether the record is done with. After a restore, its seqs would name other messages.
  async #sendOne(record) {
    const store = this.#store;
    const { id, change, epoch } = record;
    try {
      if (epoch === store.epoch) await sendMark(store.api, record, { keepalive: document.hidden });
    } catch (error) {
      ignoreExpected(error);
      if (!isFinal(error)) return false;
    }
    if (this.#records.get(id) !== record) return true;
    this.#records.delete(id);
    store.shelf.delete(STORE, id);
    // The server's counts were of no use while its marks lagged behind.
    store.learnSoon(store.at(change.conversation));
    store.changed();
    return true;
  }
}
