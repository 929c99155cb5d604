// Messages, and changes to messages, that the server does not have yet. They lie on the shelf until
// it does, and all tabs show them. While no page runs, background/outbox.js sends what it can.
//
// The tab that holds the socket sends the items, by the rules of sender.js. An item that was
// cancelled after a try stays for a day, without its content: it may still arrive.
import { withWords } from "../parts/words.js";
import { isPassing, uuid } from "./api.js";
import { number } from "./entry.js";
import { ignoreExpected } from "./failure.js";
import { isIntact, Sender } from "./sender.js";

const RETRY_MS = 500;
const LONGEST_RETRY_MS = 30_000;
const WATCH_MS = 86_400_000;

export class Outbox extends Sender {
  store;
  shelf;
  uploads = new Map(); // id → Upload
  unshelved = new Set(); // The shelf does not have the items with these ids.
  retries = new Map(); // conversation → {failures, timer}
  watched = new Set(); // The server did not have these cancelled items when this connection asked.
  isRestored = false; // The items of the shelf are here.
  writes = Promise.resolve();
  version; // Each write replaces this object.
  changes; // message/changes.js is here once it has loaded.

  constructor(store) {
    super();
    this.store = store;
    this.shelf = store.shelf;
    store.link.addEventListener("ready", () => this.watched.clear());
    this.shelf.addEventListener("outbox", () => this.restore());
  }

  // The unsent messages of a conversation. A change is among them once it is refused.
  of(c) {
    return [...this.items.values()]
      .filter((item) => item.conversation === c.id && !item.isCancelled)
      .map((item) => (item.change ? item.error && this.changes?.asUnsent(item) : item))
      .filter(Boolean);
  }
  uploadsOf(item) {
    return item.files.map((id) => this.uploads.get(id)).filter(Boolean);
  }
  get count() {
    return [...this.items.values()].filter((item) => !item.isCancelled).length;
  }

  // Whether closing the tab would lose something.
  get isAtRisk() {
    return this.unshelved.size > 0 || [...this.uploads.values()].some((upload) => upload.isAtRisk);
  }

  // ---- the shelf: one access after the other, so that none overtakes ----

  queue(access) {
    this.writes = this.writes.then(access);
    return this.writes;
  }

  write(access) {
    this.version = {};
    this.store.changed();
    return this.queue(async () => {
      await access();
      this.shelf.tellTabs("outbox");
      this.store.marks.waiting.send();
    });
  }

  async restore() {
    const { version } = this;
    const shelved = (await this.queue(() => this.shelf.all("outbox"))) || [...this.items.values()];
    for (const id of shelved.flatMap((item) => item.files)) {
      const { Upload } = await import("./upload.js");
      const record = this.uploads.has(id) || (await this.shelf.get("files", id));
      if (!this.uploads.has(id)) this.uploads.set(id, new Upload(this.store, { id, ...record }));
    }
    if (shelved.some((item) => item.change)) await this.loadChanges().catch(ignoreExpected);
    if (version !== this.version) return this.restore(); // this tab has changed something meanwhile
    const items = [...shelved, ...[...this.unshelved].map((id) => this.items.get(id))];
    this.setItems(items);
    this.isRestored = true;
    this.store.marks.waiting.send();
    const wanted = new Set(items.flatMap((item) => (item.isCancelled ? [] : item.files)));
    for (const id of this.uploads.keys()) if (!wanted.has(id)) this.dropUpload(id);
    this.store.changed();
    for (const id of this.conversations) this.flush(id);
  }

  // Earlier releases kept the outbox in the tab.
  async adoptFormer() {
    const key = `magpie.outbox.${this.store.me.id}`;
    for (const { cid, conversation, text, media } of JSON.parse(sessionStorage.getItem(key)) ||
      []) {
      await this.add(this.store.at(conversation), { text, media }, [], cid);
    }
    sessionStorage.removeItem(key);
  }

  // ---- what the user does ----

  async loadChanges() {
    const { Changes } = await withWords(() => import("../message/changes.js"));
    return (this.changes ??= new Changes(this.store));
  }

  // An edit, erase, react or pin.
  async change(c, verb, fields) {
    (this.changes ?? (await this.loadChanges())).add(c, verb, fields, uuid());
  }

  // `body` has the fields of a send; the files of `uploads` are added to its media.
  async add(c, body, uploads = [], id = uuid(), change) {
    const order = [...this.items.values()].reduce(
      (most, item) => Math.max(most, item.order + 1),
      Date.now(),
    );
    const item = {
      id,
      conversation: c.id,
      epoch: this.store.epoch,
      order,
      body,
      files: uploads.map((upload) => upload.id),
      change,
      targetCid: c.history.find(change?.fields.target || body.replyTo)?.cid,
      quotedThread: c.history.find(body.replyTo)?.thread, // The server puts the message there.
    };
    this.store.marks.waiting.yieldToReply(c, body.thread || item.quotedThread);
    for (const upload of uploads) this.uploads.set(upload.id, upload);
    this.items.set(id, item);
    this.unshelved.add(id);
    await this.write(async () => {
      await Promise.all(uploads.map((upload) => upload.shelve()));
      if (await this.shelf.put("outbox", item)) this.unshelved.delete(id);
    });
    this.flush(c.id);
  }

  async retry(item) {
    // An upload that no message shows is deleted after a day.
    if (item.code === "not_found")
      await Promise.all(this.uploadsOf(item).map((upload) => upload.forget()));
    await this.amend(item.id, { error: null });
    this.flush(item.conversation);
  }

  // With `file`, only that one, if the message has others and has not left.
  async cancel(id, file) {
    const item = this.items.get(id);
    if (!item) return;
    if (item.change) return this.remove(item);
    const files =
      file && item.triedAt === undefined ? item.files.filter((one) => one !== file) : [];
    const dropped = item.files.filter((one) => !files.includes(one));
    this.items.set(id, { ...item }); // a send under way keeps the item as it was
    this.amend(
      id,
      files.length
        ? { files }
        : { files, body: {}, isCancelled: true, cancelledAtMs: Date.now(), error: null },
    );
    for (const one of dropped) this.dropUpload(one);
    await this.write(() => this.shelf.delete("files", ...dropped));
    this.flush(item.conversation);
  }

  amend(id, change) {
    Object.assign(this.items.get(id) || {}, change);
    return this.write(() => this.shelf.amend("outbox", id, change));
  }

  remove({ id, files }) {
    this.items.delete(id);
    this.unshelved.delete(id);
    this.watched.delete(id);
    for (const file of files) this.dropUpload(file);
    this.write(() =>
      Promise.all([
        this.shelf.delete("outbox", id),
        files.length && this.shelf.delete("files", ...files),
      ]),
    );
  }

  dropUpload(id) {
    this.uploads.get(id)?.cancel();
    this.uploads.delete(id);
  }

  // The server has this entry of the user's.
  settle({ cid }) {
    const item = this.items.get(cid);
    if (item && !item.isCancelled) this.remove(item);
    else if (this.watched.delete(cid) && item) this.flush(item.conversation);
  }

  // ---- sending ----

  async flush(conversation) {
    const { link } = this.store;
    // What is too large for the shelf can be uploaded only by the tab that has it.
    const c = this.store.at(conversation);
    for (const item of link.isReady && !link.isHolder ? this.of(c) : [])
      for (const upload of this.uploadsOf(item))
        if (upload.isAtRisk) upload.finish(c).catch(ignoreExpected);
    await this.drain(conversation);
  }

  next(conversation) {
    const { link } = this.store;
    if (!link.isReady || !link.isHolder) return;
    const isDue = (item) =>
      (!item.change || this.changes) && !this.watched.has(item.id) && !this.letsOthersPass(item);
    return this.changes?.nextToPass(this.store.at(conversation)) ?? super.next(conversation, isDue);
  }

  // A large file does not hold up what is written after it.
  letsOthersPass(item) {
    const large = this.uploadsOf(item).find((upload) => upload.isLarge && !upload.media);
    if (large && !large.isAwaited) {
      large.isAwaited = true;
      this.attempt(item, () =>
        large.finish(this.store.at(item.conversation)).finally(() => {
          large.isAwaited = false;
        }),
      ).then((goesOn) => goesOn && this.flush(item.conversation));
    }
    return Boolean(large);
  }

  isTemporary(error) {
    return isPassing(error) || error.needsUser;
  }

  // Answers whether the next item may go now.
  async attempt(item, run = () => (item.isCancelled ? this.takeBack(item) : this.send(item))) {
    const isTakingBack = item.isCancelled;
    try {
      await run();
      this.retries.delete(item.conversation);
    } catch (error) {
      ignoreExpected(error);
      this.watched.delete(item.id);
      if (this.isTemporary(error) || (isTakingBack && error.code === "internal")) {
        this.flushLater(item.conversation, error.retryAfterMs);
        return false;
      }
      if (isTakingBack) this.remove(item);
      else if (this.isWanted(item))
        await this.amend(item.id, { error: error.message, code: error.code });
    }
    return true;
  }

  flushLater(conversation, afterMs) {
    const { failures = 0, timer } = this.retries.get(conversation) || {};
    const waitMs = number(afterMs) || Math.min(LONGEST_RETRY_MS, RETRY_MS * 2 ** failures);
    clearTimeout(timer);
    this.retries.set(conversation, {
      failures: failures + 1,
      timer: setTimeout(() => this.flush(conversation), waitMs),
    });
  }

  isWanted(item) {
    return isIntact(item, this.items.get(item.id));
  }

  // Since it was written the server was restored, so the seqs that it names may belong to other
  // messages.
  isOfLostEpoch({ epoch }) {
    return Boolean(epoch) && epoch !== this.store.epoch;
  }

  // After a restore a reply quotes nothing, and stays in its thread only if the root is still there.
  async lostFields(c, { thread, threadCid }) {
    const isThere = threadCid && (await c.history.fetch(thread))?.cid === threadCid;
    const place = { thread: undefined, threadCid: undefined, alsoInConversation: undefined };
    return { replyTo: undefined, ...(!isThere && place) };
  }

  // If the conversation turns out to be encrypted meanwhile, or plain, the item stays for the next
  // try, and its files are uploaded anew.
  async send(item) {
    if (item.change) return this.changes.send(item);
    const { store } = this;
    const c = store.at(item.conversation);
    await store.lookForKeys(c);
    const { isEncrypted } = c;
    if (isEncrypted && item.body.media?.length) {
      const code = await withWords(() => import("../encryption/forwarding.js"), "encryption");
      await code.uploadAnew(store, item);
    }
    const media = [
      ...(item.body.media || []),
      ...(await Promise.all(item.files.map((id) => this.uploads.get(id).finish(c)))),
    ];
    const lost = this.isOfLostEpoch(item) && (await this.lostFields(c, item.body));
    if (item.triedAt === undefined) await this.amend(item.id, { triedAt: c.head });
    if (!this.isWanted(item) || c.isEncrypted !== isEncrypted) return;
    const body = { ...item.body, media, ...lost };
    try {
      await store.write(c, "send", body, item.id);
      this.settle({ cid: item.id });
    } catch (error) {
      if (error.code === "permission_denied") await store.learn(c.id);
      if (c.isEncrypted === isEncrypted) throw error;
    }
  }

  // A send that was tried may have arrived although its answer has not. Then the message is erased.
  async takeBack(item) {
    const c = this.store.at(item.conversation);
    let isOver = item.triedAt === undefined || Date.now() - item.cancelledAtMs > WATCH_MS;
    this.watched.add(item.id);
    for (
      let after = item.triedAt && this.isOfLostEpoch(item) ? 0 : item.triedAt;
      after !== undefined;
    ) {
      const { entries } = await c.history.pull({ after, limit: 200 });
      const entry = entries.find(({ cid }) => cid === item.id);
      if (entry && !entry.message.erased)
        await this.store.write(c, "erase", { target: entry.seq, forAll: true });
      isOver ||= Boolean(entry);
      after = entry ? undefined : entries.at(-1)?.seq;
    }
    if (isOver) this.remove(item);
  }
}
