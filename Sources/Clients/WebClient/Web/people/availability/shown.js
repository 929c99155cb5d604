// What the page shows of people's statuses and quiet times. No frame tells that one has ended, or
// that quiet hours have begun.
import { $, el, icon, refill, say } from "../../parts/dom.js";
import { DAY_MS, MINUTE_MS, momentOf, timeOf } from "../../parts/times.js";
import { t } from "../../parts/words.js";

// The end of something: "8:00" within a day, or else with its date.
export const untilOf = (ms) => (ms - Date.now() < DAY_MS ? timeOf(ms) : momentOf(ms));

// Ends are by the server's clock, which decides about pushes.
export const nowOf = (store) => Date.now() + store.clockAheadMs;

export function statusOf(store, id) {
  const status = store.user(id).availability?.status;
  return Number(status?.untilMs) <= nowOf(store) ? undefined : status;
}

export class Availabilities {
  #store;
  #note = el(
    "div",
    { id: "quiet", class: "re soft", role: "status", hidden: true },
    icon("mute"),
    el("span"),
  );
  #own = el("span", { class: "sign", ariaHidden: "true" });
  #alarm; // The page is painted at this {ms, timer}.
  #asked = {}; // This {peer, ms} was read last for the message box.

  constructor(store) {
    this.#store = store;
    $("replaced").before(this.#note);
    // Whoever hides their presence hides their status with it.
    store.addEventListener("presence", ({ detail: { user, state, lastSeenMs } }) => {
      if (state === "OFFLINE" && !lastSeenMs && store.user(user).availability)
        store.users.renew([user]);
    });
    store.changed();
  }

  // It is isolated, so that it cannot turn the writing of the words beside it.
  statusText(id) {
    const { emoji = "", text = "", untilMs } = statusOf(this.#store, id) ?? {};
    this.#paintAt(Number(untilMs));
    return (emoji || text) && `\u2068${`${emoji} ${text}`.trim()}\u2069`;
  }

  // On the user's own picture, so that they do not forget it. A pause goes before a status.
  paintOwn() {
    const store = this.#store;
    const { id } = store.me;
    const untilMs = Number(store.user(id).availability?.pausedUntilMs);
    const pause = untilMs > nowOf(store) && t("notNotifiedUntil", { when: untilOf(untilMs) });
    const emoji = !pause && statusOf(store, id)?.emoji;
    const title = [pause, this.statusText(id)].filter(Boolean).join(", ");
    this.#paintAt(untilMs);
    refill(this.#own, [!pause, emoji], () => [emoji || icon(pause ? "mute" : "smile")]);
    $("me").title = title;
    if (!title) this.#own.remove();
    else if (!this.#own.isConnected) $("me").append(this.#own);
  }

  // Above the message box of a direct conversation. The other person is read again when it opens,
  // and each minute while the user writes.
  paintNote(peer, isWriting) {
    const store = this.#store;
    const isOld = isWriting && Math.abs(Date.now() - this.#asked.ms) > MINUTE_MS;
    if (peer !== this.#asked.peer || isOld) {
      this.#asked = { peer, ms: Date.now() };
      store.users.renew([peer]);
    }
    const untilMs = Number(store.user(peer).availability?.quietUntilMs);
    const text = untilMs > nowOf(store) && t("notNotifiedUntil", { when: untilOf(untilMs) });
    this.#paintAt(untilMs);
    this.#note.hidden = !text;
    say(this.#note.lastChild, text);
  }

  #paintAt(ms) {
    const waitMs = ms - nowOf(this.#store);
    if (!(waitMs > 0) || this.#alarm?.ms <= ms) return;
    clearTimeout(this.#alarm?.timer);
    const ring = () => {
      this.#alarm = null;
      this.#store.changed();
    };
    this.#alarm = { ms, timer: setTimeout(ring, Math.min(waitMs, DAY_MS)) };
  }
}
