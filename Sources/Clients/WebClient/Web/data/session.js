// Each tab has its own session; "stay signed in" also keeps it on the device.
import { t } from "../parts/words.js";
import { LocalDatabase } from "./shelf.js";

const KEY = "magpie.session";
const INVITATION = "magpie.invite";
const read = (storage) => JSON.parse(storage.getItem(KEY) || "null");

// What this tab has goes first, also when that is "nobody".
export function saved() {
  const own = read(sessionStorage);
  const kept = onDevice();
  // Another tab may have renewed the token. Sessions of earlier releases name no device.
  const isSame = !own || (own.device ? own.device === kept?.device : own.token === kept?.token);
  return isSame && kept ? { ...kept, stays: true } : own?.token && { ...own, stays: false };
}

export function keep(answer, stays) {
  const { token, user, device, expiresAtMs } = answer;
  const session = {
    token,
    user,
    device,
    expiresAtMs: Number(expiresAtMs),
    keptAtMs: Date.now(),
    home: answer.websocketUrl,
  };
  sessionStorage.setItem(KEY, JSON.stringify(session));
  if (stays && onDevice() && onDevice().user.id !== user.id)
    new LocalDatabase(onDevice().user.id).close({ keepsWritten: true });
  if (stays) localStorage.setItem(KEY, JSON.stringify(session));
  return { ...session, stays };
}

export const onDevice = () => read(localStorage);
export function forgetInTab() {
  sessionStorage.setItem(KEY, "{}");
}

export function forget() {
  if (saved()?.stays) localStorage.removeItem(KEY);
  forgetInTab();
}

// What the list of devices calls this one, as "Firefox on Android".
export function deviceName() {
  const first = (names) =>
    Object.entries(names).find(([, sign]) => sign.test(navigator.userAgent))?.[0];
  const browser =
    first({ Edge: /Edg/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ }) ||
    "Browser";
  const system = first({
    iPhone: /iPhone/,
    iPad: /iPad/,
    Android: /Android/,
    Windows: /Windows/,
    Mac: /Mac/,
    ChromeOS: /CrOS/,
    Linux: /Linux/,
  });
  return system ? t("browserOnSystem", { browser, system }) : browser;
}

// The code of an invitation, as …/#invite=CODE, leaves the address bar and stays in this tab until
// it is used.
export function takeInvitation() {
  // A link that was copied from a sentence may end in a full stop or a bracket.
  const code = new URLSearchParams(location.hash.slice(1)).get("invite")?.match(/[\w-]+/)?.[0];
  if (!code) return false;
  keepInvitation(code);
  history.replaceState(history.state, "", location.pathname);
  return true;
}

export const invitationCode = () => sessionStorage.getItem(INVITATION);
export function keepInvitation(code) {
  sessionStorage.setItem(INVITATION, code);
}
export function forgetInvitation() {
  sessionStorage.removeItem(INVITATION);
}
