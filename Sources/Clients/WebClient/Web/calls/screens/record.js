// What the message of a call says, in the conversation and in the list.
import { number } from "../../data/entry.js";
import { button } from "../../parts/controls.js";
import { classes, el, icon } from "../../parts/dom.js";
import { lengthOf } from "../../parts/times.js";
import { listed, t } from "../../parts/words.js";

// `now` tells of a call without an end: who is heard in it (`people`), whether it has only just
// begun (`isYoung`), whether the user has answered it (`isAnswered`), and whether the page has
// listened long enough to know all that (`isKnown`). `isGroup` tells of its conversation.
export function recordOf(store, { from, message: { call } }, now) {
  const me = store.me.id;
  const names = (ids) => listed(ids.map((id) => store.name(id)));
  const title = call.video ? t("videoCall") : t("voiceCall");
  // Nothing records who has declined the call of a group.
  const missed = { title: now.isGroup ? t("callWithoutYou") : t("missedCall"), isMissed: true };
  if (call.end) {
    const { lengthMs, participants = [] } = call.end;
    if (!participants.length && !now.isGroup) return { title, note: t("callDeclined") };
    const hasTalked = participants.length > 1;
    const note = hasTalked
      ? `${lengthOf(number(lengthMs) / 1000)} · ${names(participants)}`
      : from === me && (call.rings ? t("noAnswer") : t("nobodyJoined"));
    const isMissed = from !== me && !participants.includes(me);
    return { title, note, ...(isMissed && missed) };
  }
  const { people, isYoung, isAnswered, isKnown } = now;
  const note = people.length > 0 && t("inTheCall", { names: names(people) });
  // A caller is still heard for a moment after the ring has run out.
  const isDeserted = people.length ? call.rings && people.every((id) => id === from) : isKnown;
  const isMissed = isDeserted && !isYoung && !isAnswered && from !== me;
  return { title, note, isOn: isYoung || people.length > 0, ...(isMissed && missed) };
}

// `join` is missing where the user cannot.
export const recordNode = ({ title, note, isMissed }, isVideo, join) =>
  el(
    "div",
    { class: classes("call-record", isMissed && "missed") },
    el("span", { class: "sheet" }, icon(isMissed ? "hang-up" : isVideo ? "call" : "ring")),
    el("span", {}, el("b", {}, title), note && el("small", { dir: "auto" }, note)),
    join && button({ class: "btn" }, join, t("joinCall")),
  );
