// The service worker's transport for the outbox (data/sender.js), and for the marks that wait
// (data/waiting.js).
//
// A conversation stops at the first item that needs a page. That is an item with a text to encrypt
// or a file to upload, and one that the server refuses: the page tries it again, and puts the
// refusal into words.
import { hasWords, isIntact, isOvertaken, isPending, Sender } from "../data/sender.js";
import { resultOf } from "../data/shelf.js";
import { sendMark, waitsForReply } from "../data/waiting.js";

const ITEMS_MAX = 20; // The rest of the budget is for the news.
const MARKS_MAX = 10;

export class HttpOutbox extends Sender {
  #sync;
  sent = [];
  isCutShort = false; // More could be sent.
  failure; // A conversation was unavailable, so the sync is to be repeated.

  constructor(sync) {
    super();
    this.#sync = sync;
  }

  async flush() {
    this.setItems((await this.#sync.database.all("outbox")).filter(isPending));
    for (const id of this.conversations) await this.#isolate(this.drain(id));
    await this.#sendMarks();
  }

  async attempt(item) {
    this.isCutShort = this.sent.length === ITEMS_MAX;
    const mayGo = !this.isCutShort && this.#sync.session.sendable.includes(item.id);
    if (!mayGo || !(await this.#send(item))) return false;
    this.items.delete(item.id);
    this.sent.push(item);
    return true;
  }

  // After a restore their seqs would name other messages. The page then drops them.
  async #sendMarks() {
    const { database, session } = this.#sync;
    const records = (await database.all("pushed")).filter(
      (record) =>
        record.request && record.epoch === session.epoch && !waitsForReply(record, this.items),
    );
    for (const record of records.slice(0, MARKS_MAX)) await this.#isolate(this.#sendMark(record));
    this.isCutShort ||= records.length > MARKS_MAX;
  }

  async #sendMark(record) {
    const { id, change, witness } = record;
    const entry = await this.#entryAt(change.conversation, witness.seq ?? 1);
    if (Number(entry?.seq) !== witness.seq || Number(entry.atMs) !== witness.atMs) return;
    await sendMark(this.#sync.api, record);
    await this.#sync.write(({ pushed }) => void pushed.delete(id));
  }

  // An item stays until its entry is on the shelf, or the page would show neither.
  async settle(conversation) {
    const sent = this.sent.filter((item) => item.conversation === conversation);
    if (!sent.length) return;
    await this.#sync.write(async ({ outbox, files }) => {
      for (const item of sent) {
        if ((await resultOf(outbox.get(item.id)))?.isCancelled) continue;
        outbox.delete(item.id);
        for (const id of item.files) files.delete(id);
      }
    });
    this.#sync.database.tellTabs("outbox");
  }

  // In a cluster, one conversation may be down while the others work.
  #isolate(sending) {
    return sending.catch((error) => {
      if (error.status !== 503) throw error;
      this.failure = error;
    });
  }

  // The page has judged the conversation by what the device remembers. The server is asked too,
  // since encryption may have begun after that.
  async #send(item) {
    const { api } = this.#sync;
    const path = `v1/conversations/${item.conversation}`;
    const request = await this.#requestFor(item);
    const view = request && (await api.get(path));
    if (!view || (hasWords(item) && (await this.#mayBeEncrypted(view)))) return false;
    if (!(await this.#hasSameTarget(item)) || !(await this.#noteTry(item, view))) return false;
    const { method, place, body } = request;
    const headers = { "Idempotency-Key": item.id };
    return Boolean(await api.call(method, `${path}/${place}`, body, { headers }));
  }

  // The first message of a direct conversation encrypts it if both people have keys by now.
  async #mayBeEncrypted({ encryption, kind, m, members = [] }) {
    if (encryption || kind !== "DIRECT" || Number(m) > 0) return Boolean(encryption);
    const users = members.map(({ user }) => user);
    const answer = await this.#sync.api.get(`v1/identities?users=${users}`);
    return answer?.identities?.length === members.length;
  }

  // A repeat by the page must have the same content.
  async #requestFor({ body, files, change }) {
    if (!change) {
      const records = await Promise.all(files.map((id) => this.#sync.database.get("files", id)));
      const media = [...(body.media || []), ...records.map((record) => record?.media)];
      const isReady = media.every((file) => file && !file.key);
      const fields = { ...body, media, threadCid: undefined };
      return isReady && { method: "POST", place: "entries", body: fields };
    }
    const { target, text, mentions, emoji, remove } = change.fields;
    const entry = `entries/${target}`;
    const method = remove ? "DELETE" : "PUT";
    return {
      edit: { method: "PATCH", place: entry, body: { text, mentions } },
      erase: { method: "DELETE", place: entry },
      react: { method, place: `${entry}/reactions/${encodeURIComponent(emoji)}` },
      pin: { method, place: `pins/${target}` },
    }[change.verb];
  }

  // After a restore a seq may belong to another message, and no HTTP answer names the epoch.
  // Another device may also have edited the message.
  async #hasSameTarget({ conversation, body, change, targetCid }) {
    const find = async (seq, cid) => {
      const entry = cid && (await this.#entryAt(conversation, seq));
      return entry && entry.cid === cid && entry;
    };
    if (body.thread && !(await find(body.thread, body.threadCid))) return false;
    const seq = change?.fields.target || body.replyTo;
    if (!seq) return true;
    const entry = await find(seq, targetCid);
    return Boolean(entry) && !(change && isOvertaken(change, entry.message));
  }

  async #entryAt(conversation, seq) {
    const path = `v1/conversations/${conversation}/entries?around=${seq}&limit=1`;
    return (await this.#sync.api.get(path))?.entries?.find((one) => Number(one.seq) === seq);
  }

  // Answers whether the item is still wanted. If it is cancelled later, the page looks for it from
  // `triedAt` on.
  async #noteTry(item, view) {
    const isWanted = await this.#sync.write(async ({ outbox }) => {
      const now = await resultOf(outbox.get(item.id));
      if (!isIntact(item, now)) return false;
      outbox.put({ ...now, triedAt: now.triedAt ?? Number(view.head) });
      return true;
    });
    this.#sync.database.tellTabs("outbox");
    return isWanted;
  }
}
