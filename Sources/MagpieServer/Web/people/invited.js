// The invitation that the page was opened with, as …/#invite=CODE.
import { actionList } from "../parts/controls.js";
import { ask, tell } from "../parts/dialog.js";
import { t } from "../parts/words.js";

const KEY = "magpie.invite";

// The code leaves the address bar, and stays in this tab until it is used.
export function takeInvitation() {
  // A link that was copied from a sentence may end in a full stop or a bracket.
  const code = new URLSearchParams(location.hash.slice(1)).get("invite")?.match(/[\w-]+/)?.[0];
  if (!code) return false;
  sessionStorage.setItem(KEY, code);
  history.replaceState(null, "", location.pathname);
  return true;
}

export function forgetInvitation() { sessionStorage.removeItem(KEY); }

// Answers {invitation}, {objection} or, without a code, neither.
export async function readInvitation(api) {
  const code = sessionStorage.getItem(KEY);
  try {
    return code ? { invitation: await api.invitation(code) } : {};
  } catch (problem) {
    if (problem.status !== 404) return { objection: `${problem.message} ${t("loadAgainForInvitation")}` };
    forgetInvitation();
    return { objection: t("invitationIsDead") };
  }
}

export function headline({ by, conversation, title }) {
  const names = { by: by?.displayName, place: conversation ? title || t("aGroup") : "Magpie" };
  return by ? t("invitesYou", names) : t("youAreInvited", names);
}

// For somebody who is signed in.
export async function offerInvitation(store, exit) {
  const { invitation, objection } = await readInvitation(store.api), signedIn = t("signedInAs", { name: store.name(store.me.id) });
  if (objection) tell(t("theLinkCannotBeUsed"), `${objection} ${signedIn}`);
  if (!invitation) return;
  forgetInvitation();
  const { code, conversation, guestUntilMs } = invitation, isIn = (await store.loadList().catch(() => new Set())).has(conversation);
  const asNewcomer = () => { sessionStorage.setItem(KEY, code); exit.switchAccount(); };
  const accept = async () => (await import("./person.js")).enter(store, await store.api.call("POST", `v1/invites/${code}/accept`));
  const mayAccept = conversation && (isIn || !(store.me.guest || guestUntilMs));
  ask(headline(invitation), [
    mayAccept ? signedIn : `${signedIn} ${guestUntilMs ? t("linkForGuests") : t("linkForAccount")}`,
    actionList([{ icon: "person", label: t("useLinkAsOther"), run: asNewcomer }]),
  ], mayAccept && accept, isIn ? t("openConversation") : t("join"));
}
