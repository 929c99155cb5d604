// The settings of quiet hours: the pause, the weekly plan, and who gets through.
import { Failure, messageOf } from "../../data/failure.js";
import {
  avatar,
  caption,
  checkbox,
  choice,
  field,
  head,
  iconButton,
  row,
  rows,
  textButton,
} from "../../parts/controls.js";
import { ask, tell, toast } from "../../parts/dialog.js";
import { el, plain, say } from "../../parts/dom.js";
import { focusHeading } from "../../parts/pages.js";
import { loadSheet } from "../../parts/sheet.js";
import { Ticks } from "../../parts/ticks.js";
import { language, t } from "../../parts/words.js";
import { Picker } from "../picker.js";
import { changeAvailability, ownAvailability, pauseAction } from "./own.js";

const DAYS = [1, 2, 3, 4, 5, 6, 7];
const NIGHTS = { days: DAYS, startMinute: 22 * 60, endMinute: 7 * 60 };
const OFFERED_MAX = 30;

const styled = loadSheet("quiet.css");
const weekday = new Intl.DateTimeFormat(language, { weekday: "short" });
const nameOfDay = (day) => weekday.format(new Date(2024, 0, day)); // That year began on a Monday.

function timeField(label, minute) {
  const node = field(label, { type: "time" });
  node.control.valueAsNumber = minute * 60_000;
  return node;
}

// The node's `read()` answers the period.
function periodBox({ days, startMinute = 0, endMinute = 0 }, removed) {
  const boxes = DAYS.map((day) => {
    const box = checkbox(nameOfDay(day));
    box.control.checked = days.includes(day);
    return box;
  });
  const chosen = () => DAYS.filter((day) => boxes[day - 1].control.checked);
  const [start, end] = [timeField(t("quietFrom"), startMinute), timeField(t("quietTo"), endMinute)];
  const remove = () => {
    node.remove();
    removed();
  };
  const node = el(
    "div",
    { class: "period", role: "group", ariaLabel: t("quietHours") },
    el(
      "div",
      { class: "times" },
      start,
      end,
      iconButton({ icon: "bin", label: t("removeHours"), run: remove }),
    ),
    el("div", { class: "days" }, ...boxes),
  );
  const minuteOf = ({ control }) => Math.floor(control.valueAsNumber / 60_000);
  node.read = () => ({ days: chosen(), startMinute: minuteOf(start), endMinute: minuteOf(end) });
  return node;
}

// Each change is saved at once. This device only offers its zone to a plan that has one, so a
// journey does not move the plan.
function planParts(store) {
  const { plan } = ownAvailability(store);
  const here = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  const names = new Set([plan?.zone ?? here, here, ...Intl.supportedValuesOf("timeZone")]);
  const zones = [...names].sort().map((name) => [name, name.replaceAll("_", " ")]);
  const zone = choice(t("timeZone"), zones, plan?.zone ?? here);
  const offer = textButton(t("useZone", { zone: here }), () => {
    zone.control.value = here;
    changed();
    zone.control.focus();
  });
  const removed = () => {
    changed();
    add.focus();
  };
  const list = el(
    "div",
    { class: "form" },
    ...(plan?.periods ?? []).map((one) => periodBox(one, removed)),
  );
  const add = textButton(t("addHours"), () => {
    list.append(periodBox(NIGHTS, removed));
    changed();
    list.lastChild.querySelector("input").focus();
  });
  function paint() {
    zone.hidden = !list.firstChild;
    offer.hidden = zone.hidden || zone.control.value === here;
  }
  const error = el("p", { class: "bad", role: "alert", hidden: true });
  async function save() {
    const periods = [...list.children].map((node) => node.read());
    if (periods.some(({ days }) => !days.length)) throw new Failure(t("chooseADay"));
    if (periods.some((one) => Number.isNaN(one.startMinute + one.endMinute)))
      throw new Failure(t("enterBothTimes"));
    await changeAvailability(store, { plan: { zone: zone.control.value, periods } });
    say(error, "");
    toast(t("saved"));
  }
  function refused(words) {
    if (!error.parentNode.offsetParent) return tell(t("theChangeWasNotKept"), words);
    say(error, `${t("theChangeWasNotKept")}. ${words}`);
    error.scrollIntoView({ block: "nearest" });
  }
  // One call runs at a time, and takes all that has changed meanwhile.
  let saving = Promise.resolve();
  let isDue = false;
  function changed() {
    paint();
    if (isDue) return;
    isDue = true;
    saving = saving
      .then(() => {
        isDue = false;
        return save();
      })
      .catch((problem) => void refused(messageOf(problem)));
  }
  paint();
  const parts = [list, error, add, zone, offer];
  return [t("planNote"), el("div", { class: "form plan", onchange: changed }, ...parts)];
}

function exceptionParts(store) {
  const node = el("div", { class: "form" });
  const named = (kind) => ownAvailability(store).exceptions?.[kind] ?? [];
  async function set(kind, ids) {
    const exceptions = { ...ownAvailability(store).exceptions, [kind]: ids };
    await changeAvailability(store, { exceptions });
    paint();
  }
  function line(kind, id, face, name) {
    const others = () => named(kind).filter((one) => one !== id);
    const run = () => set(kind, others()).then(focusHeading);
    return row(
      head(avatar(face), name),
      iconButton({ icon: "x", label: t("removeName", { name }), run }),
    );
  }
  function conversationLine(id) {
    const c = store.conversations.get(id);
    const [face, name] = c?.kind
      ? [store.faceOf(c), store.titleOf(c)]
      : [{ id }, t("formerConversation")];
    return line("conversations", id, face, name);
  }
  function paint() {
    const people = named("people").map((id) => line("people", id, store.user(id), store.name(id)));
    node.replaceChildren(rows(...people, ...named("conversations").map(conversationLine)));
  }
  function addPeople() {
    const picker = new Picker(store, named("people"), {});
    const submit = async () => {
      await picker.ticking;
      const ids = picker.listing.query ? await picker.ids() : picker.chosen.keys();
      await set("people", [...named("people"), ...ids]);
    };
    ask(t("addPeople"), [picker.node], submit, t("add"));
  }
  function addConversations() {
    const find = async (query) =>
      store
        .sorted()
        .filter((c) => !c.left && !c.isNotes && !named("conversations").includes(c.id))
        .filter((c) => plain(store.titleOf(c)).includes(plain(query ?? "")))
        .slice(0, OFFERED_MAX)
        .map((c) => ({ id: c.id, name: store.titleOf(c), face: store.faceOf(c) }));
    const meant = (query) => find(query).then(([first]) => first && [first]);
    const ticks = new Ticks({ search: t("findAConversation"), find, meant });
    const submit = async () => {
      await ticks.ticking;
      await set("conversations", [...named("conversations"), ...ticks.chosen.keys()]);
    };
    ask(t("addConversations"), [ticks.node], submit, t("add"));
  }
  paint();
  const buttons = [
    !store.isConfined && textButton(t("addPeople"), addPeople),
    textButton(t("addConversations"), addConversations),
  ];
  return [t("exceptionsNote"), node, el("div", { class: "chips" }, ...buttons)];
}

// A new pause must not cost a plan that is half filled in, so the row paints itself.
function pauseRow(store) {
  const node = rows();
  function paint(hasChanged) {
    const { label, note, run } = pauseAction(store, () => paint(true));
    node.replaceChildren(row(caption(t("quietPause"), note), textButton(label, run)));
    if (hasChanged) setTimeout(() => node.querySelector("button").focus());
  }
  paint();
  return node;
}

export async function quietPage(store) {
  await Promise.all([styled, store.users.read([store.me.id])]);
  await store.users.learn(ownAvailability(store).exceptions?.people ?? []);
  return [
    t("quietEffect"),
    pauseRow(store),
    el("h3", {}, t("weeklyPlan")),
    ...planParts(store),
    el("h3", {}, t("alwaysGetThrough")),
    ...exceptionParts(store),
  ];
}
