// The section about encryption in the details of a conversation.
import { caption, row, rows } from "../../parts/controls.js";
import { icon } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { isStillVerified, safetyParts } from "./safety.js";
import { defaultSwitch } from "./switch.js";

// Answers {look, make} as `refill` takes them, or nothing for a conversation that is simply plain.
export function detailsOf(store, c) {
  const { encryption } = store;
  const state = encryption.stateOf(c);
  const isNew = encryption.offersDefault(c);
  if (!isNew && (state === "plain" || state === "pending")) return null;
  const peer = c.peer && !store.user(c.peer).deleted && c.peer;
  const status = () =>
    state === "undone"
      ? row(caption(t("encryption"), t("encryptionUndone")), icon("alert"))
      : row(caption(t("isEncrypted"), t("isEncryptedNote")), icon("lock"));
  return {
    look: [state, isNew, peer && [store.name(peer), isStillVerified(store, c, peer)]],
    make: () => [
      isNew ? defaultSwitch(store, c) : rows(status()),
      peer && state !== "plain" && safetyParts(store, c, peer),
    ],
  };
}
