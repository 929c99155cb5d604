// Sends and edits in an encrypted conversation. Each try encrypts anew, under the key epoch that
// the steps allow at that moment.
import { contentFile } from "./content.js";
import { EncryptionError } from "./error.js";
import { MESSAGE_BYTES_MAX, makeMessage } from "./message.js";
import { toBase64 } from "./primitives.js";
import { isOpen, MENTIONS_MAX } from "./reader.js";
import { isStale, untilFresh } from "./steps.js";
import { signedThreadOf } from "./thread.js";

export class Writer {
  store;
  steps;
  reader;

  constructor(store, { steps, reader }) {
    Object.assign(this, { store, steps, reader });
  }

  async entryAt({ history }, seq) {
    const entry = history.find(seq) ?? (await history.fetch(seq));
    if (entry) await this.reader.open([entry]);
    return entry;
  }

  // The server cannot see a reply, and notifies the original's author only if they are mentioned.
  outerMentions(mentions, original) {
    const isOfOther = original && original.from !== this.store.me.id;
    return [...new Set(isOfOther ? [original.from, ...mentions] : mentions)].slice(0, MENTIONS_MAX);
  }

  // What a content says of its thread. One may write in a thread whose root one cannot read.
  async threadOf(c, { thread, threadCid, alsoInConversation }) {
    if (!thread) return {};
    threadCid ||= (await this.entryAt(c, thread))?.cid;
    return signedThreadOf({ thread, threadCid, alsoInConversation });
  }

  // It takes the fields of a plain send, with the root as `thread` and perhaps its `threadCid`.
  async send(c, { text, mentions = [], replyTo, media = [], call, ...place }, cid) {
    if (media.some(({ key }) => !key)) throw new EncryptionError("plain_file");
    const signed = await this.threadOf(c, place);
    const { thread, threadCid, alsoInConversation } = signed;
    const original = replyTo && replyTo !== place.thread && (await this.entryAt(c, replyTo));
    const quote = original?.cid && { replyTo: String(replyTo), replyToCid: original.cid };
    // Clients without threads show a reply with its root as a quote.
    const reply = quote || (threadCid && { replyTo: thread, replyToCid: threadCid });
    const outer = {
      thread,
      alsoInConversation,
      call,
      mentions: this.outerMentions(mentions, quote && original),
      media: media.map(({ blob, thumbnail }) => ({ blob, thumbnail })),
    };
    const content = { text, mentions, ...reply, ...signed, media: media.map(contentFile) };
    await this.write(c, content, cid, (encrypted) =>
      this.store.request(c, "send", { ...outer, encrypted }, cid),
    );
  }

  // An edit has the whole new content, so it repeats the files, the reply and the thread.
  async edit(c, { target, text, mentions = [] }, cid) {
    const entry = await this.entryAt(c, target);
    if (!isOpen(entry)) throw new EncryptionError("plain_message");
    const { replyTo, replyToCid, signedThread, contentMedia: media = [] } = entry.message;
    const reply = replyTo > 0 && { replyTo: String(replyTo), replyToCid };
    const isQuote = reply && reply.replyTo !== signedThread?.thread;
    const original = isQuote && (await this.entryAt(c, replyTo));
    const outer = { target, mentions: this.outerMentions(mentions, original) };
    const content = { text, mentions, ...reply, ...signedThread, media };
    await this.write(c, content, entry.cid, (encrypted) =>
      this.store.request(c, "edit", { ...outer, encrypted }, cid),
    );
  }

  write(c, { text, mentions, media, ...place }, cid, request) {
    const content = {
      ...(text && { text }),
      ...(mentions.length > 0 && { mentions }),
      ...place,
      ...(media.length > 0 && { media }),
      writtenMs: String(Date.now()),
    };
    return untilFresh(async () => {
      const keyEpoch = await this.steps.prepare(c);
      const keys = this.steps.keysAmong(keyEpoch.members);
      const bytes = await makeMessage(content, keyEpoch, keys, cid);
      if (bytes.length > MESSAGE_BYTES_MAX) throw new EncryptionError("too_large");
      try {
        await request(toBase64(bytes));
      } catch (error) {
        if (isStale(error)) this.steps.markStale(c, keyEpoch);
        throw error;
      }
    });
  }
}
