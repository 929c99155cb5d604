// What the user can do about another person.
import { quoted } from "../chat/message.js";
import { actionList, field, handleOf } from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { $ } from "../parts/dom.js";

const STANDINGS = { FRIENDS: "Friend", ASKED: "Request sent", ASKING: "Wants to be your friend" };
const ENDINGS = { FRIENDS: "Remove from friends", ASKED: "Withdraw the friend request", ASKING: "Decline the friend request" };

export const standingOf = ({ relations }, id) => (relations.blocked.has(id) ? "Blocked" : STANDINGS[relations.states.get(id)]);
const isReachable = (store, user) => !store.me.guest && !user.guest && !user.deleted && !store.relations.blocked.has(user.id);

export async function writeTo(store, user) {
  if (user !== store.me) store.takeUser(user);
  store.enter(await store.api.direct(user.id));
}

export function personActions(store, user) {
  const { relations } = store, state = relations.states.get(user.id), isBlocked = relations.blocked.has(user.id);
  const set = (list, isIn) => () => relations.set(list, user.id, isIn);
  const block = () => warn(`Block ${user.displayName}?`,
    ["They can no longer write to you, add you to groups or see when you are here. Groups that you share go on."], set("blocks", true), "Block");
  return [
    !state && isReachable(store, user) && { icon: "add", label: "Add as a friend", run: () => set("friends", true)().then(() => toast("Friend request sent")) },
    state === "ASKING" && { icon: "check", label: "Accept the friend request", run: set("friends", true) },
    state && { icon: "x", label: ENDINGS[state], run: set("friends", false) },
    isBlocked && { icon: "block", label: "Unblock", run: set("blocks", false) },
    !isBlocked && !store.me.guest && !user.deleted && { icon: "block", label: "Block", isBad: true, run: block },
    !user.deleted && { icon: "alert", label: "Report", isBad: true, run: () => report(store, user) },
  ];
}

// A person with a choice of actions, each of which closes the card.
export function showCard(user, notes, actions) {
  const list = actionList(actions);
  if (list) list.addEventListener("click", () => $("dialog").close(), { capture: true });
  ask(user.displayName, [[handleOf(user), ...notes].filter(Boolean).join(" · "), list]);
}

export function showPerson(store, user, more = []) {
  const write = isReachable(store, user) && { icon: "new", label: "Write", run: () => writeTo(store, user) };
  const actions = [write, ...personActions(store, user), ...more].filter(Boolean);
  showCard(user, [standingOf(store, user.id)], actions.sort((a, b) => Boolean(a.isBad) - Boolean(b.isBad)));
}

// Reports a person, or with `entry` one of their messages.
export function report(store, user, entry) {
  const reason = field("What is wrong?", { required: true, maxLength: 4000, rows: 3 }, "textarea");
  ask(entry ? "Report this message?" : `Report ${user.displayName}?`, [
    `The operators of this server will see your name${entry ? ", this message" : ""} and your reason.`, entry && quoted(entry), reason,
  ], async () => {
    await store.api.call("POST", "v1/reports", { user: user.id, reason: reason.control.value.trim(), conversation: entry?.conversation, seq: entry?.seq });
    return () => toast("Report sent");
  }, "Report");
}
