// Making, passing on and revoking invitations. Operators manage everybody's, under another path.
import { choice, field, handout, head, row, textButton, tile } from "../parts/controls.js";
import { ask, warn } from "../parts/dialog.js";
import { counted } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { DAY_MS, HOUR_MS, momentOf } from "../parts/times.js";

const OWN = "v1/invites";
const TIMES = [[HOUR_MS, "1 hour"], ...[1, 7, 30, 90, 365].map((days) => [days * DAY_MS, counted(days, "day")])];

const titleOf = ({ conversation, title, guestUntilMs }) => (conversation ? `${guestUntilMs ? "Guests" : "Members"} for ${title || "a group"}` : "New accounts");
const termsOf = ({ uses, used = 0, expiresMs }) => `${uses ? `${used} of ${uses} used` : `Used ${counted(used, "time")}`}, works until ${momentOf(expiresMs)}`;

function showLink(invitation) { ask("Pass this link on", [`${titleOf(invitation)}. ${termsOf(invitation)}.`, handout("Link", invitation.url)]); }

function effectOf(store, group, isForGuests) {
  if (isForGuests) return "Guests need no password and see only this group. Their visit ends when the time is up.";
  if (!group) return "Whoever opens the link can make an account on this server.";
  return `Whoever opens the link can join this group${store.mayInviteNewcomers ? ", with a new account if they have none" : " if they have an account here"}.`;
}

export function invite(store, { group, isForGuests, path = OWN, made } = {}) {
  const uses = field("For how many people", { type: "number", inputMode: "numeric", min: 1, max: 10_000, value: 1, placeholder: "No limit" });
  const time = choice("For how long", TIMES, (isForGuests ? 1 : 7) * DAY_MS);
  ask(isForGuests ? "Invite a guest" : "Invite people", [effectOf(store, group, isForGuests), uses, time], async () => {
    const expiresMs = time.control.value;
    const terms = { conversation: group?.id, uses: Number(uses.control.value), expiresMs, ...(isForGuests && { guestUntilMs: expiresMs }) };
    const invitation = await store.api.call("POST", path, terms);
    made?.();
    return () => showLink(invitation);
  }, "Make link");
}

export function invitationsPage(store, path = OWN) {
  const revoke = ({ code }) => warn("Revoke this invitation?", ["The link stops working. Those who have used it stay."], async () => {
    await store.api.call("DELETE", `${path}/${code}`);
    await listing.load();
  }, "Revoke");
  const makerOf = ({ by }) => (by && by.id !== store.me.id ? `, by ${by.displayName}` : "");
  const listing = new Listing({
    empty: "No invitation is open.", read: (fields) => store.api.part(path, "invites", fields),
    row: (one) => row(head(tile("link"), titleOf(one), `${termsOf(one)}${makerOf(one)}. Link ends in ${one.code.slice(-4)}`, () => showLink(one)), textButton("Revoke", () => revoke(one))),
  });
  return [
    "Links for a group and for its guests are made in the details of that group.",
    store.mayInviteNewcomers && textButton("Invite people", () => invite(store, { path, made: () => listing.load() }), "go"),
    listing.node,
  ];
}
