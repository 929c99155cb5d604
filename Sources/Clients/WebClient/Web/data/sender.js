// What the page (outbox.js) and the service worker (background/outbox.js) share in sending the
// outbox. store.js describes an item.
//
// The items of a conversation leave one at a time, in the order in which they were written. An
// item's id is its cid, so a repeat by either of the two is harmless.

// It is neither refused nor cancelled.
export const isPending = ({ error, isCancelled }) => !error && !isCancelled;

// Only words need encryption.
export const hasWords = ({ change }) => !change || change.verb === "edit";

// Whether nothing of an item was cancelled, given its record as it is `now`.
export const isIntact = ({ files }, now) =>
  Boolean(now) && !now.isCancelled && now.files.length === files.length;

// Whether another device has edited the message since this edit was written.
export const isOvertaken = ({ editedAtMs, fields }, message) =>
  Number(message?.editedAtMs) > editedAtMs && message.text !== fields.text;

// A subclass brings the transport: `attempt(item)` tries one item, and answers whether the next
// may follow. If so, `next` must not find that item again.
export class Sender {
  items = new Map(); // id → item, the oldest first
  draining = new Set(); // The items of these conversations are being sent.

  setItems(items) {
    this.items = new Map(items.sort((a, b) => a.order - b.order).map((item) => [item.id, item]));
  }

  // The ids of those that have items.
  get conversations() {
    return new Set([...this.items.values()].map((item) => item.conversation));
  }

  // The oldest item that is not refused, and for which `isDue` holds.
  next(conversation, isDue = () => true) {
    return [...this.items.values()].find(
      (item) => item.conversation === conversation && !item.error && isDue(item),
    );
  }

  async drain(conversation) {
    if (this.draining.has(conversation)) return;
    this.draining.add(conversation);
    let item = this.next(conversation);
    while (item && (await this.attempt(item))) item = this.next(conversation);
    this.draining.delete(conversation);
  }
}
