// The user's own account, and what is set for this device.
import { notificationsPage } from "../alerts/page.js";
import { nodes } from "../data/nodes.js";
import { prefer, preferences } from "../data/preferences.js";
import { loadScreens } from "../encryption/screens/load.js";
import { avatar, choice, field, form, handleOf, rows, switchRow } from "../parts/controls.js";
import { attempt, tell, toast } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { showPages } from "../parts/pages.js";
import { LANGUAGES, t } from "../parts/words.js";
import { blamePassword, dataPage, hasPassword, passwordField } from "./data.js";
import { devicesPage } from "./devices.js";
import { invitationsPage } from "./invitations.js";
import { themePick } from "./own.js";
import { pictureChoice } from "./picture.js";

const CIRCLES = [
  ["EVERYONE", t("everyone")],
  ["FRIENDS", t("friends")],
  ["NOBODY", t("nobody")],
];

export async function showSettings({ store, push, exit }, first) {
  await store.loadAccount();
  showPages(t("settings"), [
    {
      icon: "person",
      label: t("profile"),
      isFirst: first === "profile",
      make: (again) => profile(store, again),
    },
    {
      icon: "bell",
      label: t("notifications"),
      isFirst: first === "notifications",
      make: (again) => notificationsPage(store, push, again),
    },
    {
      icon: "clock",
      label: t("quietHours"),
      make: async () => (await import("./availability/page.js")).quietPage(store),
    },
    { icon: "half", label: t("looks"), make: looks },
    !store.me.guest && {
      icon: "laptop",
      label: t("devices"),
      isFirst: first === "devices",
      make: (again) => devicesPage(store, again),
    },
    hasPassword(store) && {
      icon: "key",
      label: t("password"),
      make: (again) => password(store, again),
    },
    hasPassword(store) && {
      icon: "qr",
      label: t("secondFactor"),
      make: async (again) => (await import("./factor/page.js")).factorPage(store, again),
    },
    !store.me.guest &&
      (store.mayEncrypt || store.encryption) && {
        icon: "lock",
        label: t("encryption"),
        make: async (again) => (await loadScreens(store)).settingsPage(again),
      },
    { icon: "block", label: t("privacy"), make: () => privacy(store) },
    store.account.mayInvite && {
      icon: "link",
      label: t("invitations"),
      make: () => invitationsPage(store),
    },
    { icon: "box", label: t("yourData"), make: () => dataPage(store, exit) },
  ]);
}

async function change(store, patch) {
  const user = await store.api.call("PATCH", "v1/me", patch);
  const count = Number(user.signedOutDevices || 0);
  store.users.take(user);
  toast(count ? t("savedAndSignedOut", { count }) : t("saved"));
}

function profile(store, again) {
  const me = store.user(store.me.id);
  const name = field(t("yourName"), {
    value: me.displayName,
    required: true,
    maxLength: 60,
    autocomplete: "name",
  });
  const save = (patch) =>
    change(store, { displayName: name.control.value.trim() || undefined, ...patch }).then(again);
  return [
    el(
      "div",
      { class: "face" },
      avatar(me),
      el("p", { class: "soft" }, handleOf(me)),
      pictureChoice(store, me.avatar, ({ blob }) => save({ avatar: blob })),
    ),
    form([name], t("save"), save),
  ];
}

function looks() {
  const language = choice(
    t("language"),
    [["", t("asTheBrowser")], ...Object.entries(LANGUAGES)],
    preferences.language,
  );
  language.onchange = async () => {
    prefer({ language: language.control.value });
    // The page cannot come again from a node that has failed.
    if (navigator.serviceWorker?.controller || !(await nodes.source())) location.reload();
    else tell(t("language"), t("languageLater"));
  };
  const compact = switchRow(
    t("compact"),
    t("compactNote"),
    preferences.density === "compact",
    (isOn) => prefer({ density: isOn ? "compact" : "roomy" }),
  );
  return [themePick(), rows(compact), language, t("looksNote")];
}

async function privacy(store) {
  const account = await store.api.get("v1/me/account");
  const circle = (key, label) => {
    const node = choice(label, CIRCLES, account[key]);
    node.onchange = async () => {
      const { value } = node.control;
      await attempt(async () => {
        await change(store, { [key]: value });
        account[key] = value;
      });
      node.control.value = account[key];
    };
    return node;
  };
  return [
    rows(
      switchRow(
        t("showWhenIAmHere"),
        t("presenceNote"),
        account.lastSeenVisibility !== "NOBODY",
        (isOn) => change(store, { lastSeenVisibility: isOn ? "CONTACTS" : "NOBODY" }),
      ),
    ),
    ...(store.me.guest
      ? []
      : [
          circle("whoMayWrite", t("whoMayWrite")),
          circle("whoMayAdd", t("whoMayAdd")),
          t("privacyNote"),
        ]),
  ];
}

function password(store, again) {
  const old = passwordField(t("currentPassword"), "current-password");
  const next = passwordField(t("newPassword"), "new-password");
  const forManagers = el("input", {
    hidden: true,
    autocomplete: "username",
    value: store.me.username,
  });
  return [
    form([t("passwordNote"), forManagers, old, next], t("changePassword"), () =>
      change(store, { currentPassword: old.control.value, password: next.control.value }).then(
        again,
        blamePassword,
      ),
    ),
  ];
}
