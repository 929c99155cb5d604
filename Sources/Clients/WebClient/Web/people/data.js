// The user's data: taking a copy of it, and deleting the account.
import { withQuery } from "../data/api.js";
import { Failure, ignoreExpected } from "../data/failure.js";
import { nodes } from "../data/nodes.js";
import { avatar, button, checkbox, field, head, row, rows, textButton } from "../parts/controls.js";
import { toast, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { save } from "../parts/save.js";
import { sizeOf, t, withWords } from "../parts/words.js";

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

// Lists of accounts do not tell it.
export function usageOf({ usage }) {
  if (!usage) return null;
  const used = sizeOf(Number(usage.usedBytes));
  return usage.quotaBytes
    ? t("filesTakeOfQuota", { used, quota: sizeOf(Number(usage.quotaBytes)) })
    : t("filesTake", { used });
}

// The server's archive has nothing of an encrypted conversation, so the device exports each one.
function exportRow(store, c) {
  const name = store.titleOf(c);
  const run = async () =>
    (await withWords(() => import("../encryption/export.js"), "encryption")).exportDecrypted(
      store,
      c,
    );
  return row(
    head(avatar(store.faceOf(c)), name),
    button({ class: "btn", ariaLabel: t("exportNamed", { name }) }, run, t("export")),
  );
}

export async function dataPage(store, exit) {
  // The page knows only some of the groups that the user has left.
  if (store.hadEncryption) await store.loadList(true).catch(ignoreExpected);
  const encrypted = store.sorted().filter((c) => c.encryption || (c.isEncrypted && c.m));
  const hasEncrypted = encrypted.length > 0;
  return [
    usageOf(store.account),
    t("downloadNote"),
    hasEncrypted && el("p", { class: "notice" }, t("archiveLacksEncrypted")),
    textButton(t("downloadMyData"), () => download(store.api), "go"),
    hasEncrypted && el("h3", {}, t("encryptedConversations")),
    hasEncrypted && rows(...encrypted.map((c) => exportRow(store, c))),
    el("h3", {}, t("deleteAccount")),
    ...deletion(store, exit, hasEncrypted),
  ];
}

function deletion(store, exit, hasEncrypted) {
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
      [
        t("thisCannotBeUndone"),
        t("yourWebhooksEnd"),
        hasEncrypted && el("p", { class: "notice" }, t("exportEncryptedFirst")),
        proof,
        erases,
      ],
      () => exit.after(remove, t("yourAccountWasDeleted")),
      t("delete"),
    );
  };
  return [t("deletionNote"), textButton(t("deleteMyAccount"), confirm, "no")];
}
