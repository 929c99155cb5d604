// Unlocking a device with the recovery phrase.
import { button, textButton } from "../../parts/controls.js";
import { ask, toast } from "../../parts/dialog.js";
import { t } from "../../parts/words.js";
import { PhraseField } from "./field.js";
import { askToReplaceKeys } from "./setup.js";

const isReplaced = ({ encryption }) => encryption.state === "replaced";

export function whyLocked(store) {
  if (store.encryption.device.isSetBack) return t("lockedByRestore");
  return isReplaced(store) ? t("lockedByNewerKeys") : t("lockedDevice");
}

// The way out for somebody who does not have the phrase.
const withoutPhrase = (store, kind, then) =>
  button(
    { class: kind },
    () => askToReplaceKeys(store, then),
    isReplaced(store) ? t("replaceKeys") : t("iLostIt"),
  );

// `then` runs once the device is unlocked.
export function askToUnlock(store, then) {
  const phrase = new PhraseField(store.me, withoutPhrase(store, "plain", then));
  ask(
    t("unlockThisDevice"),
    [whyLocked(store), phrase.node],
    async () => {
      await store.encryption.unlock(phrase.read());
      return () => {
        toast(t("deviceIsUnlocked"));
        then?.();
      };
    },
    t("unlock"),
  );
}

// For an unlocked device, whose user has found a phrase that they had lost.
export function askForEarlierPhrase(store, then) {
  const phrase = new PhraseField(store.me);
  ask(
    t("enterEarlierPhrase"),
    [t("earlierPhraseNote"), phrase.node],
    async () => {
      await store.encryption.unlock(phrase.read());
      return () => {
        toast(t("earlierPhraseIsTaken"));
        then();
      };
    },
    t("unlock"),
  );
}

export const unlockButtons = (store, then) => [
  textButton(t("unlock"), () => askToUnlock(store, then), "go"),
  withoutPhrase(store, "btn", then),
];
