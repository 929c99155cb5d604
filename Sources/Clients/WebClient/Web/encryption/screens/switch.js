// Turning encryption on in a conversation.
import { linkTo, SETUP } from "../../parts/address.js";
import { rows, switchRow } from "../../parts/controls.js";
import { ask, tell } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { listed, t } from "../../parts/words.js";
import { consult } from "./consult.js";
import { whenReady } from "./ready.js";

const MEMBERS_MAX = 100;

export function namesOf(store, users) {
  const names = users.map((user) => store.name(user)).sort((a, b) => a.localeCompare(b));
  return { names: listed(names), name: names[0], count: names.length };
}

async function membersOf(store, c) {
  const members = await store.api.all(`v1/conversations/${c.id}/members`, "members");
  const users = members.map(({ user }) => user);
  await store.users.learn(users);
  return users;
}

function offerToAsk(store, c, users) {
  const names = namesOf(store, users);
  const guests = users.filter((user) => store.user(user).guest);
  if (guests.length)
    return tell(t("cannotEncryptYet"), t("removeGuestsFirst", namesOf(store, guests)));
  const programs = users.filter((user) => store.user(user).bot);
  if (programs.length)
    return tell(t("cannotEncryptYet"), t("removeProgramsFirst", namesOf(store, programs)));
  // After a restore, the message would wait for the very encryption that it asks for.
  if (store.encryption.stateOf(c) === "undone")
    return tell(t("cannotEncryptYet"), t("encryptionNoIdentity", names));
  const mentions = c.isGroup ? users : [];
  const text = [
    ...mentions.map((user) => `@${store.user(user).username}`),
    t("askMessage", { link: linkTo(c.id, SETUP) }),
  ].join(" ");
  ask(
    t("cannotEncryptYet"),
    [el("p", {}, t("encryptionNoIdentity", names)), t("askEffect")],
    () => store.outbox.add(c, { text, mentions }),
    users.length > 1 ? t("askThem") : t("askName", names),
  );
}

// The question names every member, and the first key epoch lists exactly those.
async function confirm(store, c) {
  const users = await membersOf(store, c);
  const missing = await store.encryption.withoutIdentity(users);
  if (missing.length) return offerToAsk(store, c, missing);
  consult(
    t("encryptQuestion"),
    [el("p", {}, t("encryptEffect", namesOf(store, users))), t("genuineMagpie")],
    () => store.encryption.turnOn(c, users),
    t("encrypt"),
  );
}

export async function askToTurnOn(store, c) {
  if (c.memberCount > MEMBERS_MAX) tell(t("cannotEncryptYet"), t("encryptionTooManyMembers"));
  else if (c.open || c.openHistory) tell(t("cannotEncryptYet"), t("closeGroupFirst"));
  else await whenReady(store, () => confirm(store, c));
}

// The switch of a new direct conversation, which counts when the first message is sent.
export function defaultSwitch(store, c) {
  const { encryption } = store;
  const isOn = encryption.stateOf(c) === "pending";
  const users = c.members.map(({ user }) => user);
  const note = isOn ? t("defaultIsOn", namesOf(store, users)) : t("defaultIsOff");
  return rows(
    switchRow(t("encryptThis"), note, isOn, (wanted) => encryption.setDefault(c, wanted)),
  );
}
