// What can be done apart from a conversation: from the user's own menu, the box and the list. Their code is loaded
// when it is first wanted.
import { obstacle } from "./alerts/offer.js";
import { prefer, preferences } from "./data/preferences.js";
import { cover } from "./parts/address.js";
import { personHead, pick } from "./parts/controls.js";
import { attempt, closeDialogs } from "./parts/dialog.js";
import { $, el, hasKeyboard } from "./parts/dom.js";
import { below, LINE, showMenu } from "./parts/menu.js";
import { t } from "./parts/words.js";

export const themePick = () => pick(t("looks"), [["system", t("system")], ["light", t("light")], ["dark", t("dark")]], preferences.theme, (theme) => prefer({ theme }));

export class Commands {
  constructor(app) {
    const { store } = app;
    Object.assign(this, { app, store });
    Object.assign($("new-direct"), { hidden: Boolean(store.me.guest), onclick: () => attempt(() => this.begin()) });
    $("list-invite").onclick = () => attempt(() => this.invite());
    $("requests").onclick = () => attempt(() => this.people());
    $("search-open").onclick = () => this.find();
    $("search-here").onclick = () => this.find(app.pane.current);
    if (/Mac/.test(navigator.userAgent)) $("search-key").textContent = "⌘ K";
    store.addEventListener("search", ({ detail }) => this.find(detail));
    $("me").onclick = async () => {
      const wasOperator = Boolean(store.account.operator);
      this.showMenu();
      await store.loadAccount();
      if ($("menu").open && Boolean(store.account.operator) !== wasOperator) this.showMenu();
    };
  }

  // The box opens before its code is there, so that no key is lost. Its last words are chosen, to go on with or write over.
  find(where = null) {
    let isEntered = false;
    closeDialogs();
    $("search").showModal();
    cover();
    $("query").select();
    if (!this.box) $("query").onkeydown = ({ key }) => { isEntered ||= key === "Enter"; };
    attempt(async () => {
      const { Box } = await import("./find/box.js");
      this.box ??= new Box(this.store, this);
      this.box.open(where);
      if (isEntered) this.box.enter();
    });
  }

  async begin(name) { (await import("./chat/begin.js")).begin(this.store, name); }
  async invite() { (await import("./people/invitations.js")).invite(this.store); }
  async people() { (await import("./people/friends.js")).showPeople(this.store); }
  async notes() { await (await import("./people/person.js")).writeTo(this.store, this.store.me); }
  async settings(page) { await (await import("./people/settings.js")).showSettings(this.app, page); }
  async keys() { (await import("./people/shortcuts.js")).showShortcuts(); }

  get places() {
    const { store } = this, isMember = !store.me.guest;
    return [
      isMember && { icon: "add", label: t("people"), run: () => this.people() },
      isMember && { icon: "people", label: t("openGroups"), run: async () => (await import("./people/groups.js")).showGroups(store) },
      { icon: "person", label: t("settings"), run: () => this.settings() },
      { icon: "bell", label: t("notifications"), note: obstacle() ? t("off") : t("on"), run: () => this.settings("notifications") },
      hasKeyboard && { icon: "keys", label: t("keyboard"), key: "?", run: () => this.keys() },
      store.account.operator && { icon: "server", label: t("server"), run: async () => (await import("./server/server.js")).showServer(store) },
    ];
  }

  showMenu() {
    const { store, app } = this;
    showMenu(below($("me")), [
      el("div", { class: "card-me" }, personHead(store.user(store.me.id))), LINE, ...this.places, themePick(), LINE,
      { icon: "out", label: t("signOut"), run: () => app.exit.askToSignOut() },
    ]);
  }

  // Where no conversation is open. Somebody who has none at all is shown how to begin.
  paintBlank() {
    const { store } = this, isFirstRun = store.isListed && !store.me.guest && "devices" in store.account && !store.sorted().length;
    $("choose").hidden = isFirstRun;
    $("first-run").hidden = !isFirstRun;
    if (isFirstRun && $("first-run").offsetParent) this.firstRun ??= import("./people/first.js").then(({ showFirstRun }) => showFirstRun(this), () => {});
  }
}
