// What signing out means for the keys: on this device, and on another.
import { ignoreExpected } from "../../data/failure.js";
import { textButton } from "../../parts/controls.js";
import { ask, stack } from "../../parts/dialog.js";
import { $, el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { showPhraseButton } from "./phrase.js";
import { askToReplaceKeys, replaceKeys } from "./setup.js";
import { askToUnlock } from "./unlock.js";

const notice = (text) => el("p", { class: "notice" }, text);

function aboutKeys(store) {
  const { isUnlocked, hasUnsavedKeys } = store.encryption.device;
  if (!hasUnsavedKeys)
    return isUnlocked ? [notice(t("youWillNeedPhrase")), showPhraseButton(store)] : [];
  if (!isUnlocked)
    return [notice(t("earlierKeysAreErased")), textButton(t("unlock"), () => askToUnlock(store))];
  const save = textButton(t("replaceKeys"), () => askToReplaceKeys(store));
  return [notice(t("keysAreUnsaved")), save, t("youWillNeedPhrase"), showPhraseButton(store)];
}

// The device may not have heard yet that its keys were replaced, so it asks while the dialog shows.
export function signOutParts(store) {
  const { encryption, link } = store;
  const { state } = encryption;
  const parts = aboutKeys(store);
  if (!parts.length) return [];
  const node = stack(parts);
  const update = () => encryption.state !== state && node.replaceWith(stack(aboutKeys(store)));
  if (link.isReady) encryption.refresh().then(update, ignoreExpected);
  return [node];
}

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
