// The invitation that the page was opened with, as …/#invite=CODE.
import { actionList } from "../parts/controls.js";
import { ask, tell } from "../parts/dialog.js";

const KEY = "magpie.invite";
const DEAD = "This invitation no longer works: it has expired, was used up or was revoked. Please ask for a new link.";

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
    if (problem.status !== 404) return { objection: `${problem.message} Load the page again to use your invitation.` };
    forgetInvitation();
    return { objection: DEAD };
  }
}

export const headline = ({ by, conversation, title }) => `${by ? `${by.displayName} invites you` : "You are invited"} to ${conversation ? title || "a group" : "Magpie"}`;

// For somebody who is signed in.
export async function offerInvitation(store, switchAccount) {
  const { invitation, objection } = await readInvitation(store.api), signedIn = `You are signed in as ${store.name(store.me.id)}.`;
  if (objection) tell("The link cannot be used", `${objection} ${signedIn}`);
  if (!invitation) return;
  forgetInvitation();
  const { code, conversation, guestUntilMs } = invitation, known = store.conversations.get(conversation), isIn = known?.kind && !known.left;
  const asNewcomer = () => { sessionStorage.setItem(KEY, code); switchAccount(); };
  const accept = async () => store.enter(await store.api.call("POST", `v1/invites/${code}/accept`));
  const mayAccept = conversation && (isIn || !(store.me.guest || guestUntilMs));
  ask(headline(invitation), [
    mayAccept ? signedIn : `${signedIn} This link is for ${guestUntilMs ? "new guests" : "a new account"}.`,
    actionList([{ icon: "person", label: "Use the link as somebody else in this tab", run: asNewcomer }]),
  ], mayAccept && accept, isIn ? "Open" : "Join");
}
