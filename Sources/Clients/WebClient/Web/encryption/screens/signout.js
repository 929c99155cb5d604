// What signing out means for the keys: on this device, and on another.
import { textButton } from "../../parts/controls.js";
import { ask } from "../../parts/dialog.js";
import { $, el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { showPhraseButton } from "./phrase.js";
import { replaceKeys } from "./setup.js";

export const signOutParts = (store) =>
  store.encryption.state === "unlocked"
    ? [el("p", { class: "notice" }, t("youWillNeedPhrase")), showPhraseButton(store)]
    : [];

// Either answer signs the devices out at once. They keep their keys, which only new keys make
// useless.
export function askWhetherLost(store, devices, signOut) {
  const count = devices.length;
  const name = devices[0].name || t("unnamedDevice");
  const onlySignOut = textButton(t("onlySignOut"), async () => {
    await signOut();
    if (onlySignOut.isConnected) $("dialog").close();
  });
  ask(
    count > 1 ? t("signOutDevicesQuestion", { count }) : t("signOutDeviceQuestion", { name }),
    [t("wasItLost", { count })],
    async () => {
      await signOut();
      await replaceKeys(store);
    },
    t("replaceKeys"),
    "no",
  );
  $("dialog-ok").before(onlySignOut);
  onlySignOut.parentNode.classList.add("three");
}
