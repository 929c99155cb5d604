// What the user can do about another person.
import { statusText } from "../chat/presence.js";
import { ignoreExpected } from "../data/failure.js";
import { isWebhook } from "../data/users.js";
import { quoted } from "../message/summary.js";
import { go } from "../parts/address.js";
import { actionList, field, handleOf } from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { $ } from "../parts/dom.js";
import { t, withWords } from "../parts/words.js";

const STANDINGS = {
  FRIENDS: t("friend"),
  ASKED: t("requestSent"),
  ASKING: t("wantsToBeYourFriend"),
};
const ENDINGS = {
  FRIENDS: t("removeFromFriends"),
  ASKED: t("withdrawTheFriendRequest"),
  ASKING: t("declineTheFriendRequest"),
};

export const standingOf = ({ relations }, id) =>
  relations.blocked.has(id) ? t("blocked") : STANDINGS[relations.states.get(id)];
const isReachable = (store, user) =>
  !store.isConfined &&
  !user.guest &&
  !isWebhook(user) &&
  !user.deleted &&
  !store.relations.blocked.has(user.id);

// Opens a conversation that the user has just begun or joined; with `seq`, at that message.
export function enter(store, view, seq) {
  store.describe([view]).catch(ignoreExpected);
  go(view.id, seq);
}

export async function writeTo(store, user) {
  const known = store
    .sorted()
    .find((c) => (user.id === store.me.id ? c.isNotes : c.peer === user.id));
  if (known) return go(known.id);
  if (user !== store.me) store.users.take(user);
  enter(store, await store.api.direct(user.id));
}

export function personActions(store, user) {
  const { relations } = store;
  const state = relations.states.get(user.id);
  const isBlocked = relations.blocked.has(user.id);
  const set = (list, isIn) => () => relations.set(list, user.id, isIn);
  const block = () =>
    warn(
      t("blockQuestion", { name: user.displayName }),
      [t("blockEffect")],
      set("blocks", true),
      t("block"),
    );
  return [
    !state &&
      !user.bot &&
      !user.restricted &&
      isReachable(store, user) && {
        icon: "add",
        label: t("addAsAFriend"),
        run: () => set("friends", true)().then(() => toast(t("friendRequestSent"))),
      },
    state === "ASKING" && {
      icon: "check",
      label: t("acceptTheFriendRequest"),
      run: set("friends", true),
    },
    state && { icon: "x", label: ENDINGS[state], run: set("friends", false) },
    isBlocked && { icon: "block", label: t("unblock"), run: set("blocks", false) },
    !isBlocked &&
      !store.me.guest &&
      !isWebhook(user) &&
      !user.deleted && { icon: "block", label: t("block"), isBad: true, run: block },
    !user.deleted && {
      icon: "alert",
      label: t("report"),
      isBad: true,
      run: () => report(store, user),
    },
  ];
}

// A person with a choice of actions, each of which closes the card.
export function showCard(user, notes, actions, part) {
  const list = actionList(actions);
  if (list) list.addEventListener("click", () => $("dialog").close(), { capture: true });
  ask(user.displayName, [[handleOf(user), ...notes].filter(Boolean).join(" · "), part, list]);
}

// `more` are further actions, and `part` stands above them all.
export function showPerson(store, user, more = [], part) {
  const write = isReachable(store, user) && {
    icon: "new",
    label: t("write"),
    run: () => writeTo(store, user),
  };
  const actions = [write, ...personActions(store, user), ...more].filter(Boolean);
  showCard(
    user,
    [standingOf(store, user.id), statusText(store, user.id)],
    actions.sort((a, b) => Boolean(a.isBad) - Boolean(b.isBad)),
    part,
  );
}

// Reports a person, or with `entry` one of their messages.
export async function report(store, user, entry) {
  const quote =
    entry?.message.encrypted &&
    (await withWords(() => import("../encryption/report.js"), "encryption")).quoting(store, entry);
  const reason = field(t("whatIsWrong"), { required: true, maxLength: 4000, rows: 3 }, "textarea");
  const effect = quote?.effect ?? (entry ? t("reportMessageEffect") : t("reportEffect"));
  const isCopied = quote ? quote.question : entry;
  ask(
    entry ? t("reportThisMessage") : t("reportQuestion", { name: user.displayName }),
    [
      effect,
      entry && t("reportPlace"),
      entry && quoted(store, entry),
      quote?.question,
      isCopied && t("reportCopy"),
      reason,
    ],
    async () => {
      await store.api.call("POST", "v1/reports", {
        user: user.id,
        reason: reason.control.value.trim(),
        text: quote?.text?.(),
        conversation: entry?.conversation,
        seq: entry?.seq,
      });
      return () => toast(t("reportSent"));
    },
    t("report"),
  );
}
