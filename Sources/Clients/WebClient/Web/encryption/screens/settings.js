// The page "Encryption" of the settings.
import { ignoreExpected } from "../../data/failure.js";
import { caption, row, rows, textButton, tile } from "../../parts/controls.js";
import { el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { showPhraseButton } from "./phrase.js";
import { obstacleOf } from "./ready.js";
import { askToReplaceKeys, setUp } from "./setup.js";
import { askForEarlierPhrase, unlockButtons, whyLocked } from "./unlock.js";

export async function settingsPage(store, again) {
  const { encryption } = store;
  // Without a connection the page shows what the device knows, and so also its phrase.
  if (store.link.isReady) await encryption.refresh().catch(ignoreExpected);
  const obstacle = obstacleOf(store);
  if (obstacle) return [obstacle];
  if (encryption.state === "none")
    return [
      t("encryptionNote"),
      t("genuineMagpie"),
      textButton(t("setUpEncryption"), () => setUp(store, again), "go"),
    ];
  if (encryption.state !== "unlocked")
    return [whyLocked(store), el("div", { class: "chips" }, ...unlockButtons(store, again))];
  return [
    t("encryptionNote"),
    store.mayEncrypt === false && el("p", { class: "notice" }, t("encryptionIsOff")),
    rows(row(tile("lock"), caption(t("deviceIsUnlocked")))),
    el("h3", {}, t("recoveryPhrase")),
    t("phraseIsSecret"),
    showPhraseButton(store),
    t("earlierPhraseNote"),
    textButton(t("enterEarlierPhrase"), () => askForEarlierPhrase(store, again)),
    el("h3", {}, t("yourKeys")),
    encryption.device.hasUnsavedKeys && el("p", { class: "notice" }, t("keysAreUnsaved")),
    t("replaceKeysNote"),
    textButton(t("replaceKeys"), () => askToReplaceKeys(store, again)),
  ];
}
