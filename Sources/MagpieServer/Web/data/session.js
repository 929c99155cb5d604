// Each tab has its own session; "stay signed in" also keeps it on the device.
import { homeOf } from "./api.js";

const KEY = "magpie.session";
const read = (storage) => JSON.parse(storage.getItem(KEY) || "null");

// What this tab has goes first, also when that is "nobody".
export function saved() {
  const own = read(sessionStorage);
  return own ? own.token && own : read(localStorage);
}

export function keep(answer, stays) {
  const { token, user, expiresAtMs } = answer;
  const session = { token, user, expiresAtMs: Number(expiresAtMs), keptAtMs: Date.now(), home: homeOf(answer) };
  sessionStorage.setItem(KEY, JSON.stringify(session));
  if (stays) localStorage.setItem(KEY, JSON.stringify(session));
  return session;
}

export const isOnDevice = (token) => read(localStorage)?.token === token;
export function forgetInTab() { sessionStorage.setItem(KEY, "{}"); }

export function forget(token) {
  forgetInTab();
  if (isOnDevice(token)) localStorage.removeItem(KEY);
}

// What the list of devices calls this one, as "Firefox on Android".
export function deviceName() {
  const first = (names) => Object.entries(names).find(([, sign]) => sign.test(navigator.userAgent))?.[0];
  const browser = first({ Edge: /Edg/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ }) || "Browser";
  const system = first({ iPhone: /iPhone/, iPad: /iPad/, Android: /Android/, Windows: /Windows/, Mac: /Mac/, ChromeOS: /CrOS/, Linux: /Linux/ });
  return system ? `${browser} on ${system}` : browser;
}
