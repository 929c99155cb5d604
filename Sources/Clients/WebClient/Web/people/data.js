// The user's data: taking a copy of it, and deleting the account.
import { withQuery } from "../data/api.js";
import { Failure } from "../data/failure.js";
import { nodes } from "../data/nodes.js";
import { checkbox, field, textButton } from "../parts/controls.js";
import { toast, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { save } from "../parts/save.js";
import { sizeOf, t } from "../parts/words.js";

// For a call that the user's password must prove.
export function blamePassword(problem) {
  throw problem.code === "permission_denied" ? new Failure(t("notYourPassword")) : problem;
}

export const hasPassword = (store) => !store.me.guest && !store.account.provider;
export const passwordField = (label, autocomplete) =>
  field(label, { type: "password", required: true, minLength: 8, maxLength: 256, autocomplete });

// Everything, or one conversation. The browser streams it to the disk; a link can't carry the
// token, so it has a ticket, which only the node that issued it knows.
export async function download(api, conversation) {
  const node = await nodes.source();
  const { ticket } = await api.call("POST", "v1/tickets", undefined, { node });
  save(node, withQuery("v1/export", { ticket, conversation }));
  toast(t("downloadBegins"));
}

// Nodes before 0.4.0 do not tell it.
export function usageOf({ usage }) {
  if (!usage) return null;
  const used = sizeOf(Number(usage.usedBytes));
  return usage.quotaBytes
    ? t("filesTakeOfQuota", { used, quota: sizeOf(Number(usage.quotaBytes)) })
    : t("filesTake", { used });
}

export const dataPage = (store, exit) => [
  usageOf(store.account),
  t("downloadNote"),
  textButton(t("downloadMyData"), () => download(store.api), "go"),
  el("h3", {}, t("deleteAccount")),
  ...deletion(store, exit),
];

function deletion(store, exit) {
  if (store.account.operator) {
    return [t("operatorsStay")];
  }
  const confirm = () => {
    const proof = hasPassword(store) && passwordField(t("yourPassword"), "current-password");
    const erases = checkbox(t("alsoEraseAllMyMessages"));
    const remove = () =>
      store.api
        .call("DELETE", "v1/me", {
          password: proof.control?.value,
          eraseMessages: erases.control.checked,
        })
        .catch(blamePassword);
    warn(
      t("deleteYourAccount"),
      [t("thisCannotBeUndone"), proof, erases],
      () => exit.after(remove, t("yourAccountWasDeleted")),
      t("delete"),
    );
  };
  return [t("deletionNote"), textButton(t("deleteMyAccount"), confirm, "no")];
}
