// What somebody sees who has no conversation yet: a link that brings others in.
import { button, textButton } from "../parts/controls.js";
import { copy } from "../parts/dialog.js";
import { $, el } from "../parts/dom.js";
import { qrCode } from "../parts/qr.js";
import { t } from "../parts/words.js";
import { invite, termsOf } from "./invitations.js";

const USES = 10;

async function invitationOf(api) {
  const open = (await api.all("v1/invites", "invites")).find(({ conversation }) => !conversation);
  return open || api.call("POST", "v1/invites", { uses: USES });
}

export async function showFirstRun(commands) {
  const { store } = commands, invitation = store.mayInviteNewcomers && await invitationOf(store.api).catch(() => null);
  const way = (label, run) => button({ class: "plain" }, run, label);
  $("first-run").replaceChildren(...[
    $("auth").querySelector(".art").cloneNode(true),
    el("h2", {}, invitation ? t("firstRunInvite") : t("yourPlaceIsReady")),
    invitation && el("p", { class: "soft" }, t("firstRunEffect")),
    invitation && el("div", { class: "invite" }, qrCode(invitation.url, t("qrOfLink")), el("div", {},
      el("span", { class: "field" }, el("span", { class: "cut", dir: "ltr" }, invitation.url)),
      textButton(t("copyLink"), () => copy(invitation.url, t("linkCopied")), "go"),
      el("p", { class: "soft" }, `${termsOf(invitation)}. `, way(t("anotherLink"), () => invite(store))))),
    el("p", { class: "or" }, way(t("writeToSomebody"), () => commands.begin()), way(t("makeAGroup"), () => commands.begin("")),
      way(t("writeANoteToYourself"), () => commands.notes())),
  ].filter(Boolean));
}
