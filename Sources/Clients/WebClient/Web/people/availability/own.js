// The user's status and pause, which hold on all their devices.
import { button, choice, field } from "../../parts/controls.js";
import { ask, toast } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { DAY_MS, HOUR_MS, MINUTE_MS, spanOf } from "../../parts/times.js";
import { t } from "../../parts/words.js";
import { nowOf, statusOf, untilOf } from "./shown.js";

const SUGGESTED = ["📅", "🍽️", "🚌", "🏠", "🤒", "🌴"];
const PERIODS_MAX = 28;
const EXCEPTIONS_MAX = 200;

export const ownAvailability = (store) => store.user(store.me.id).availability ?? {};

// The server's own sentences are in English, and begin with the name of a field.
const refusalOf = (name, { plan }) =>
  ({
    "status.text": t("badStatusText"),
    "status.emoji": t("badStatusEmoji"),
    "plan.zone": t("badZone"),
    "plan.periods":
      plan?.periods.length > PERIODS_MAX
        ? t("tooManyHours", { count: PERIODS_MAX })
        : t("alwaysQuiet"),
    exceptions: t("tooManyExceptions", { count: EXCEPTIONS_MAX }),
  })[name];

// The parts that a change leaves out stay as they are.
export async function changeAvailability(store, change) {
  const availability = await store.api
    .call("PATCH", "v1/me/availability", change)
    .catch((problem) => {
      problem.message = refusalOf(problem.field, change) ?? problem.message;
      throw problem;
    });
  store.users.take({ ...store.user(store.me.id), availability });
}

const after = (store, ms) => Math.round(nowOf(store) + ms);

function tomorrowAt(hour) {
  const date = new Date();
  date.setDate(date.getDate() + 1);
  return date.setHours(hour, 0, 0, 0);
}

export function pauseAction(store, done = () => {}) {
  const untilMs = Number(ownAvailability(store).pausedUntilMs);
  const set = async (pausedUntilMs) => {
    await changeAvailability(store, { pausedUntilMs });
    const when = pausedUntilMs && untilOf(pausedUntilMs);
    toast(when ? t("pausedUntil", { when }) : t("pauseIsOver"));
    done();
  };
  if (untilMs > nowOf(store)) {
    const note = t("lastsUntil", { when: untilOf(untilMs) });
    return { icon: "bell", label: t("endPause"), note, run: () => set(0) };
  }
  const run = () => {
    const time = choice(
      t("forHowLong"),
      [
        [30 * MINUTE_MS, spanOf(30, "minute")],
        [HOUR_MS, spanOf(1, "hour")],
        [4 * HOUR_MS, spanOf(4, "hour")],
        ["morning", t("untilTomorrowMorning")],
        [7 * DAY_MS, spanOf(1, "week")],
      ],
      HOUR_MS,
    );
    const submit = () => {
      const { value } = time.control;
      return set(value === "morning" ? tomorrowAt(8) : after(store, Number(value)));
    };
    ask(t("pauseNotifications"), [t("quietEffect"), time], submit, t("pause"));
  };
  return { icon: "mute", label: t("pauseNotifications"), run };
}

function editStatus(store) {
  const old = statusOf(store, store.me.id) ?? {};
  const text = field(t("statusText"), { value: old.text ?? "" });
  const emoji = field(t("emoji"), { value: old.emoji ?? "" });
  const suggest = (sign) =>
    button({ class: "chip" }, () => Object.assign(emoji.control, { value: sign }), sign);
  const end = choice(
    t("forHowLong"),
    [
      old.untilMs && ["same", t("lastsUntil", { when: untilOf(Number(old.untilMs)) })],
      ["", t("untilIRemoveIt")],
      [HOUR_MS, spanOf(1, "hour")],
      [4 * HOUR_MS, spanOf(4, "hour")],
      ["today", t("restOfToday")],
      [7 * DAY_MS, spanOf(1, "week")],
    ].filter(Boolean),
    old.untilMs ? "same" : "",
  );
  const save = () => {
    const { value } = end.control;
    const named = { same: old.untilMs, today: tomorrowAt(0), "": 0 };
    const untilMs = named[value] ?? after(store, Number(value));
    const status = { text: text.control.value.trim(), emoji: emoji.control.value.trim(), untilMs };
    return changeAvailability(store, { status });
  };
  const remove = async () => {
    await changeAvailability(store, { status: {} });
    text.closest("dialog")?.close();
  };
  ask(
    t("yourStatus"),
    [
      text,
      emoji,
      el(
        "div",
        { class: "chips", role: "group", ariaLabel: t("suggestions") },
        ...SUGGESTED.map(suggest),
      ),
      end,
      t("statusNote"),
      (old.text || old.emoji) && button({ class: "btn" }, remove, t("removeStatus")),
    ],
    save,
    t("save"),
  );
}

export const statusAction = (store) => ({
  icon: "smile",
  label: t("yourStatus"),
  note: statusOf(store, store.me.id)?.emoji,
  run: () => editStatus(store),
});
