// The way from any state of the device to an unlocked one.
import { attempt, tell } from "../../parts/dialog.js";
import { t } from "../../parts/words.js";
import { setUp } from "./setup.js";
import { askToUnlock } from "./unlock.js";

// Why the user cannot get an unlocked device here; "" if they can.
export function obstacleOf({ encryption, me, mayEncrypt }) {
  if (me.guest) return t("guestsCannotEncrypt");
  if (!encryption.isSupported) return t("encryptionUnsupported");
  return encryption.state === "none" && mayEncrypt === false ? t("encryptionIsOff") : "";
}

// Has the user set up or unlock if need be, and runs `next` unless they give up.
export async function whenReady(store, next) {
  const { encryption } = store;
  if (!obstacleOf(store) && encryption.state !== "unlocked") await encryption.refresh();
  const obstacle = obstacleOf(store);
  const then = next && (() => attempt(next));
  if (obstacle) tell(t("encryption"), obstacle);
  else if (encryption.state === "none") await setUp(store, then);
  else if (encryption.state !== "unlocked") askToUnlock(store, then);
  else if (next) await next();
  else tell(t("encryption"), t("encryptionAlreadySetUp"));
}
