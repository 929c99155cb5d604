// The section about encryption in the details of a conversation.
import { caption, row, rows, tile } from "../../parts/controls.js";
import { t } from "../../parts/words.js";
import { safetyParts } from "./safety.js";
import { defaultSwitch } from "./switch.js";

// Answers {look, make} as `refill` takes them, or nothing for a conversation that is simply plain.
export function detailsOf(store, c) {
  const { encryption } = store;
  const state = encryption.stateOf(c);
  const isNew = encryption.offersDefault(c);
  if (!isNew && (state === "plain" || state === "pending")) return null;
  const peer = c.peer && !store.user(c.peer).deleted && c.peer;
  const note = state === "undone" ? t("encryptionUndone") : t("isEncryptedNote");
  return {
    look: [state, isNew, peer && [store.name(peer), encryption.isVerified(peer)]],
    make: () => [
      isNew ? defaultSwitch(store, c) : rows(row(tile("lock"), caption(t("isEncrypted"), note))),
      peer && state !== "plain" && safetyParts(store, c, peer),
    ],
  };
}
