// All that one sees and hears of calls. The code that connects browsers loads with the first call.
import { maySound, showMessage } from "../../alerts/notification.js";
import { closeNotifications } from "../../alerts/notifier.js";
import { ignoreExpected } from "../../data/failure.js";
import { go } from "../../parts/address.js";
import { checkbox } from "../../parts/controls.js";
import { ask, openDialogs } from "../../parts/dialog.js";
import { t } from "../../parts/words.js";
import { rosterOf } from "../roster.js";
import { Bar } from "./bar.js";
import "./icons.js";
import { Incoming } from "./incoming.js";
import { attemptInCall, tellEnd } from "./reasons.js";
import { recordNode, recordOf } from "./record.js";
import { restOf, Ringer } from "./ringer.js";
import { styled } from "./style.js";
import { Tone } from "./tone.js";

const RINGING_MEMBERS = 16; // The server lets no larger group ring.
const LISTENING_MS = 4000; // Within this time, everybody in a call has said so.

export class CallScreens {
  #store;
  #roster;
  #ringer;
  #taking;
  #incoming;
  #tone;
  #bar; // It is there during a call.
  #isEntering = false;
  #isKnown = false;
  #ageing = new Set(); // A timer repaints each of these calls when its 45 seconds are over.

  static async start(store) {
    await styled;
    store.calls = new CallScreens(store);
    store.changed();
    return store.calls;
  }

  constructor(store) {
    this.#store = store;
    this.#roster = rosterOf(store);
    this.#ringer = new Ringer(store, this.#roster);
    this.#tone = new Tone(store.me.id);
    this.#incoming = new Incoming(store, {
      accept: (entry, options) => this.#accept(entry, options),
      decline: (entry) => this.#decline(entry),
    });
    this.#roster.addEventListener("change", () => store.changed());
    this.#ringer.addEventListener("change", () => this.paint());
    this.#ringer.addEventListener("over", ({ detail }) =>
      this.#withdraw(detail).catch(ignoreExpected),
    );
    setTimeout(() => {
      this.#isKnown = true;
      store.changed();
    }, LISTENING_MS);
  }

  // Leaving the page would end a call.
  get isInCall() {
    return Boolean(this.#bar) || this.#isEntering;
  }

  get isRinging() {
    return this.#ringer.ringing.length > 0;
  }

  // Takes a call's message that the socket has brought.
  take(entry) {
    this.#taking = this.#ringer.take(entry);
    return this.#taking;
  }

  async rings({ conversation, seq }) {
    await this.#taking;
    return this.#ringer.ringing.some((one) => one.conversation === conversation && one.seq === seq);
  }

  paint() {
    const bar = this.#bar;
    if (bar?.call.state === "ended") {
      this.#bar = null;
      bar.close();
      tellEnd(bar.call);
    }
    this.#bar?.paint();
    // Two people who call each other end up in one call, without being asked.
    const isOwn = ({ conversation }) => conversation === this.#bar?.call.conversation;
    const ringing = this.#ringer.ringing.filter((entry) => !isOwn(entry));
    this.#incoming.paint(ringing);
    const isCalled = ringing.length > 0 && maySound();
    const waits = this.#bar && (isCalled || this.#bar.isRinging);
    this.#tone.set(waits ? "wait" : isCalled ? "ring" : undefined);
  }

  // ---- the message of a call ----

  lineOf(entry) {
    return `📞 ${this.#recordOf(entry).title}`;
  }

  // A part for `arrange`.
  partOf(entry) {
    const { conversation, seq, message } = entry;
    const record = this.#recordOf(entry);
    const c = this.#store.at(conversation);
    const isInside = this.#bar?.call.conversation === conversation && this.#bar.call.seq === seq;
    const mayJoin = Boolean(record.isOn && this.#store.hasCalls && c.kind && !c.left && !isInside);
    const join = mayJoin && (() => this.#join(entry, { video: false }));
    const make = () => recordNode(record, message.call.video, join);
    return { key: "call", look: [record, mayJoin], make };
  }

  #recordOf(entry) {
    const store = this.#store;
    const { conversation, seq } = entry;
    const key = `${conversation}/${seq}`;
    const restMs = restOf(store, entry);
    if (restMs > 0 && !this.#ageing.has(key)) {
      this.#ageing.add(key);
      setTimeout(() => this.#ageing.delete(key) && store.changed(), restMs);
    }
    return recordOf(store, entry, {
      people: this.#roster.inCall(conversation, seq),
      isYoung: restMs > 0,
      isAnswered: this.#roster.isAnswered(conversation, seq),
      isKnown: this.#isKnown,
      isGroup: store.at(conversation).isGroup,
    });
  }

  // ---- beginning, answering and joining ----

  // The question behind the button "Call". It leads into the conversation's call, if there is one.
  offer(c) {
    const store = this.#store;
    if (this.#bar?.call.conversation === c.id) return this.#bar.focus();
    const running = this.#roster.wordsIn(c.id).find(({ hasLeft }) => !hasLeft);
    const isRunning = Boolean(running);
    const video = checkbox(t("withVideo"));
    const mayRing = c.isGroup && !isRunning && c.memberCount <= RINGING_MEMBERS;
    const ring = mayRing && checkbox(t("ringTheMembers"));
    const enter = () => {
      const options = { video: video.control.checked };
      if (isRunning) return this.#join(running, options);
      const rings = !c.isGroup || Boolean(ring?.control?.checked);
      return this.#enter(({ startCall }) => startCall(store, c.id, { ...options, rings }));
    };
    ask(
      isRunning ? t("joinTheCallQuestion") : t("callQuestion", { name: store.titleOf(c) }),
      [c.isGroup && !isRunning && t("groupCallNote"), this.#bar && t("endsYourCall"), video, ring],
      () => enter,
      isRunning ? t("joinCall") : t("call"),
    );
  }

  #join({ conversation, seq }, options) {
    return this.#enter(({ joinCall }) => joinCall(this.#store, conversation, seq, options));
  }

  async #enter(begin) {
    if (this.#isEntering) return;
    this.#isEntering = true;
    await attemptInCall(async () => {
      const calling = await import("../call.js");
      this.#bar?.call.hangUp();
      const call = await begin(calling);
      this.paint();
      this.#bar = new Bar(this.#store, call);
      call.addEventListener("change", () => this.paint());
    });
    this.#isEntering = false;
    this.paint();
    this.#store.changed();
  }

  // The ring ends here at once, although the browser may still have to ask for the microphone.
  async #accept(entry, options) {
    this.#ringer.stop(entry);
    if (!openDialogs().length) go(entry.conversation);
    await this.#join(entry, options);
  }

  // A declined call is no news, but the messages before it are.
  async #decline(entry) {
    const c = this.#store.at(entry.conversation);
    this.#ringer.stop(entry);
    if (c.unread === 1 && c.isUnread(entry)) this.#store.marks.see(c, entry.seq);
    await this.#roster.decline(c.id, entry.seq);
  }

  // The notification of a ring goes with it. That of a missed call takes its place.
  async #withdraw({ conversation, seq }) {
    const store = this.#store;
    if (!store.link.isHolder) return;
    let wasShown = false;
    await closeNotifications(({ tag, data }) => {
      const isMeant = tag === `${conversation}/ring` && data.seq === seq;
      wasShown ||= isMeant;
      return isMeant;
    });
    const c = store.at(conversation);
    const isDue = wasShown && !this.#roster.isAnswered(conversation, seq);
    const entry = isDue && (await c.history.fetch(seq));
    if (entry?.message?.call && c.awaits(entry) && this.#recordOf(entry).isMissed)
      await showMessage(store, c, entry);
  }
}
