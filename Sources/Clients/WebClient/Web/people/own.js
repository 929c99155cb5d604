// The menu behind the user's own picture. The box offers its places too.
import { obstacle } from "../alerts/offer.js";
import { prefer, preferences } from "../data/preferences.js";
import { personHead, pick } from "../parts/controls.js";
import { $, el, hasKeyboard } from "../parts/dom.js";
import { below, LINE, showMenu } from "../parts/menu.js";
import { t, withWords } from "../parts/words.js";
import { reportsBadge } from "../server/waiting.js";
import { pauseAction, statusAction } from "./availability/own.js";

export const themePick = (isInMenu) =>
  pick(
    t("looks"),
    [
      ["system", t("system")],
      ["light", t("light")],
      ["dark", t("dark")],
    ],
    preferences.theme,
    (theme) => prefer({ theme }),
    isInMenu,
  );

export const signOutAction = ({ app }) => ({
  icon: "out",
  label: t("signOut"),
  run: () => app.exit.askToSignOut(),
});

export function placesOf(commands) {
  const { store } = commands;
  const isMember = !store.isConfined;
  const { operator, devices } = store.account;
  return [
    statusAction(store),
    pauseAction(store),
    { icon: "person", label: t("profile"), run: () => commands.settings("profile") },
    {
      icon: "bell",
      label: t("notifications"),
      note: obstacle() ? t("off") : t("on"),
      run: () => commands.settings("notifications"),
    },
    !store.me.guest && {
      icon: "laptop",
      label: t("devices"),
      note: devices && String(devices),
      run: () => commands.settings("devices"),
    },
    { icon: "sliders", label: t("settings"), run: () => commands.settings() },
    isMember && { icon: "add", label: t("people"), run: () => commands.people() },
    isMember && {
      icon: "people",
      label: t("openGroups"),
      run: () => commands.groups(),
    },
    hasKeyboard && { icon: "keys", label: t("keyboard"), key: "?", run: () => commands.keys() },
    operator && {
      icon: "server",
      label: t("server"),
      note: reportsBadge(store),
      run: async () =>
        (await withWords(() => import("../server/server.js"), "server")).showServer(store),
    },
  ];
}

// It opens at once, and again if the account turns out to have changed.
export async function showOwnMenu(commands) {
  const { store } = commands;
  const look = () => `${Boolean(store.account.operator)} ${store.account.devices}`;
  const before = look();
  const card = el("div", { class: "card-me" }, personHead(store.user(store.me.id)));
  const show = () =>
    showMenu(below($("me")), [
      card,
      LINE,
      ...placesOf(commands),
      themePick(true),
      LINE,
      signOutAction(commands),
    ]);
  show();
  await store.loadAccount();
  if ($("menu").open && card.isConnected && look() !== before) show();
}
