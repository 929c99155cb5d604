// Edits, erasures, reactions and pins, which wait in the outbox like messages.
//
// Such an item has `change`: {verb, fields, isEncrypted, editedAtMs?}. `fields` are those of the
// frame, and `isEncrypted` marks an edit that must never leave plain. `editedAtMs` is that of the
// text which an edit is meant to replace. The item's `body` is empty.
//
// Histories hold only what the server has. A waiting change is laid over its message for painting.
import { Problem } from "../data/api.js";
import { Failure, messageOf } from "../data/failure.js";
import { isOvertaken } from "../data/sender.js";
import { offline } from "../data/socket.js";
import { button } from "../parts/controls.js";
import { tell } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { t } from "../parts/words.js";

// Answers {name, waits, refused}: the change itself, and the words for its two states.
function wordsFor({ verb, fields: { text, emoji, remove } }) {
  if (verb === "edit") return { name: text, waits: t("editWaits"), refused: t("editNotSent") };
  if (verb === "erase")
    return { name: t("eraseForEveryone"), waits: t("erasureWaits"), refused: t("notErased") };
  if (verb === "react") {
    return remove
      ? { name: emoji, waits: t("removalWaits", { emoji }), refused: t("reactionNotRemoved") }
      : { name: emoji, waits: t("reactionWaits", { emoji }), refused: t("reactionNotSent") };
  }
  return remove
    ? { name: t("unpin"), waits: t("unpinWaits"), refused: t("notUnpinned") }
    : { name: t("pin"), waits: t("pinWaits"), refused: t("notPinned") };
}

const hasReacted = (message, emoji) =>
  Boolean(message?.reactions?.some((one) => one.emoji === emoji && one.mine));

function withReaction(message, { emoji, remove }) {
  if (hasReacted(message, emoji) !== remove) return message;
  const all = message.reactions || [];
  const old = all.find((one) => one.emoji === emoji);
  const now = { emoji, count: (old?.count ?? 0) + (remove ? -1 : 1), mine: !remove, waits: true };
  const reactions = old ? all.map((one) => (one === old ? now : one)) : [...all, now];
  return { ...message, reactions: reactions.filter(({ count }) => count > 0) };
}

export class Changes {
  #store;
  #watched = new Set(); // These were made here on this connection, so the user awaits the outcome.

  constructor(store) {
    this.#store = store;
    store.link.addEventListener("offline", () => this.#watched.clear());
  }

  #itemsOf(conversation) {
    return [...this.#store.outbox.items.values()].filter(
      (item) => item.change && item.conversation === conversation && !item.isCancelled,
    );
  }

  // ---- what the user does ----

  // It replaces a change of the same thing that has not left. A reaction or a pin that is made and
  // taken back offline never leaves.
  add(c, verb, fields, id) {
    const { link, outbox } = this.#store;
    const { target, emoji, remove } = fields;
    const { message } = c.history.find(target) || {};
    const earlier = this.#itemsOf(c.id).filter(
      ({ change }) =>
        change.verb === verb && change.fields.target === target && change.fields.emoji === emoji,
    );
    const replaced = earlier.filter(({ triedAt, error }) => triedAt === undefined || error);
    for (const item of replaced) outbox.remove(item);
    const isThere = { react: hasReacted(message, emoji), pin: c.pins.includes(target) }[verb];
    const isAlone = replaced.length === earlier.length;
    if (!link.isReady && isThere === !remove && isAlone) return;
    if (link.isReady && link.isHolder) this.#watched.add(id);
    const isEncrypted = verb === "edit" && c.isEncrypted;
    const editedAtMs = verb === "edit" && isAlone ? message?.editedAtMs : undefined;
    outbox.add(c, {}, [], id, { verb, fields, isEncrypted, editedAtMs });
  }

  // ---- sending ----

  // Only words need keys. So the other changes pass whatever waits for the user.
  nextToPass(c) {
    if (!this.#store.screens?.whyWaiting(c)) return;
    return this.#itemsOf(c.id).find(({ change, error }) => !error && change.verb !== "edit");
  }

  // A refusal that comes at once is told in a dialog. Then only an edit stays, for its text.
  async send(item) {
    const { outbox } = this.#store;
    const { id, change } = item;
    try {
      await this.#write(item);
    } catch (error) {
      if (outbox.isTemporary(error) || !this.#watched.delete(id)) throw error;
      tell(wordsFor(change).refused, messageOf(error));
      if (change.verb === "edit") throw error;
    }
    this.#watched.delete(id);
    outbox.remove(item);
  }

  async #write(item) {
    const store = this.#store;
    const { outbox } = store;
    const { verb, fields, isEncrypted } = item.change;
    const c = store.at(item.conversation);
    if (outbox.isOfLostEpoch(item)) {
      const entry = await c.history.fetch(fields.target);
      if (!entry?.cid || entry.cid !== item.targetCid) throw new Failure(t("targetWasLost"));
    }
    if (verb === "edit") {
      await this.#prepareEdit(c, item);
      if (!this.#watched.has(item.id)) await this.#refuseIfOvertaken(c, item);
    }
    if (item.triedAt === undefined) await outbox.amend(item.id, { triedAt: c.head });
    if (!outbox.isWanted(item)) return;
    if (isEncrypted && !c.isEncrypted) throw new Failure(t("editWasEncrypted"));
    try {
      await store.write(c, verb, fields, item.id);
    } catch (error) {
      if (!(await this.#isDone(c, item.change, error))) throw error;
    }
  }

  // While a plain edit has waited, encryption may have begun. An encrypted one repeats parts of its
  // message, which must be open.
  async #prepareEdit(c, { id, change: { fields, isEncrypted } }) {
    const store = this.#store;
    if (!isEncrypted) {
      if (!this.#watched.has(id)) await store.describe([await store.api.conversation(c.id)]);
      return;
    }
    const entry = c.history.find(fields.target) ?? (await c.history.fetch(fields.target));
    if (!entry?.message || entry.message.erased) throw new Problem(0, { code: "gone" });
    await store.encryption?.open([entry]);
    if (store.encryption?.state !== "unlocked" || entry.message.state === "opening")
      throw offline();
  }

  // An edit that has waited replaces that of another device only if the user tries it again.
  async #refuseIfOvertaken(c, { id, change }) {
    const { editedAtMs, ...forced } = change;
    if (isOvertaken(change, (await c.history.fetch(change.fields.target))?.message)) {
      await this.#store.outbox.amend(id, { change: forced });
      throw new Failure(t("editedMeanwhile"));
    }
  }

  // Another device may have done the same meanwhile.
  async #isDone(c, { verb, fields: { target, emoji, remove } }, { code }) {
    if (code === "gone") return verb === "erase" || Boolean(remove);
    if (code !== "conflict" || verb !== "react") return false;
    return hasReacted((await c.history.fetch(target))?.message, emoji) !== remove;
  }

  // ---- painting ----

  #waitingFor({ conversation, seq, cid, message }) {
    if (message.erased) return [];
    return this.#itemsOf(conversation).filter(
      ({ change, error, targetCid = cid }) =>
        !error && change.fields.target === seq && targetCid === cid,
    );
  }

  // Answers the entry as it will be. `isPinned` is absent unless that changes.
  applyTo(entry) {
    const items = this.#waitingFor(entry);
    const shown = items.length ? { ...entry } : entry;
    for (const { change, order } of items) {
      const { verb, fields } = change;
      const { text, mentions, remove } = fields;
      if (verb === "pin") shown.isPinned = !remove;
      if (verb === "react") shown.message = withReaction(shown.message, fields);
      if (verb === "edit") shown.message = { ...shown.message, text, mentions, editedAtMs: order };
    }
    return shown;
  }

  // Takes and answers the last two arguments of `messagePart`. As below a message of the outbox,
  // there are words only while the change cannot leave.
  show(entry, how) {
    const { link, outbox, screens } = this.#store;
    const items = this.#waitingFor(entry);
    if (!items.length) return [entry, how];
    const shown = this.applyTo(entry);
    const reason = screens?.whyWaiting(this.#store.at(entry.conversation));
    const lines = items.map(({ id, change }) => {
      const words = (change.verb === "edit" && reason) || (!link.isReady && wordsFor(change).waits);
      const make = () =>
        el(
          "div",
          { class: "after" },
          el("span", { class: "soft" }, words),
          button({ ariaDescription: words }, () => outbox.cancel(id), t("cancel")),
        );
      return words && { key: id, look: words, make };
    });
    const isRewritten = items.some(({ change: { verb } }) => verb === "edit" || verb === "erase");
    return [
      shown,
      {
        ...how,
        changes: items.map(({ id }) => id),
        isPinned: shown.isPinned ?? how.isPinned,
        sign: isRewritten ? "waiting" : how.sign,
        below: [...(how.below || []), ...lines],
      },
    ];
  }

  // A refused change stands among the unsent messages, since its own may be far up or gone.
  asUnsent(item) {
    const { name: text, refused } = wordsFor(item.change);
    const { target, mentions } = item.change.fields;
    const replyTo = this.#store.outbox.isOfLostEpoch(item) ? 0 : target;
    return { ...item, refused, body: { text, mentions, replyTo } };
  }
}
