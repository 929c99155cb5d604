// What can be done apart from a conversation: from the user's own menu, the box and the list. Their
// code is loaded when it is first wanted.
import { ignoreExpected } from "./data/failure.js";
import { loadScreens } from "./encryption/screens/load.js";
import { cover } from "./parts/address.js";
import { attempt, closeDialogs } from "./parts/dialog.js";
import { $ } from "./parts/dom.js";
import { withWords } from "./parts/words.js";

export class Commands {
  constructor(app) {
    const { store } = app;
    Object.assign(this, { app, store });
    Object.assign($("new-direct"), {
      hidden: store.isConfined,
      onclick: () => attempt(() => this.begin()),
    });
    $("list-invite").onclick = () => attempt(() => this.invite());
    $("list-groups").onclick = () => attempt(() => this.groups());
    $("requests").onclick = () => attempt(() => this.people());
    $("inbox").onclick = () => attempt(() => this.showInbox());
    $("search-open").onclick = () => this.find();
    $("search-here").onclick = () => this.find(app.pane.current);
    if (/Mac/.test(navigator.userAgent)) $("search-key").textContent = "⌘ K";
    store.addEventListener("search", ({ detail }) => this.find(detail));
    $("me").onclick = () =>
      attempt(async () => (await withWords(() => import("./people/own.js"))).showOwnMenu(this));
  }

  // The box opens before its code is there, so that no key is lost. Its last words are chosen, to
  // go on with or write over.
  find(where = null) {
    let isEntered = false;
    closeDialogs();
    $("search").showModal();
    cover();
    $("query").select();
    if (!this.box)
      $("query").onkeydown = ({ key }) => {
        isEntered ||= key === "Enter";
      };
    attempt(async () => {
      const { Box } = await withWords(() => import("./find/box.js"));
      this.box ??= new Box(this.store, this);
      this.box.open(where);
      if (isEntered) this.box.enter();
    });
  }

  async begin(name) {
    (await withWords(() => import("./chat/begin.js"))).begin(this.store, name);
  }
  async invite() {
    (await withWords(() => import("./people/invitations.js"))).invite(this.store);
  }
  async groups() {
    (await withWords(() => import("./people/groups.js"))).showGroups(this.store);
  }
  async people() {
    (await withWords(() => import("./people/friends.js"))).showPeople(this.store);
  }
  async notes() {
    await (await withWords(() => import("./people/person.js"))).writeTo(this.store, this.store.me);
  }
  async settings(page) {
    await (await withWords(() => import("./people/settings.js"))).showSettings(this.app, page);
  }
  async setUpEncryption() {
    await (await loadScreens(this.store)).setUp();
  }
  async showInbox() {
    const { Inbox } = await withWords(() => import("./inbox/inbox.js"));
    this.inbox ??= new Inbox(this.store);
    await this.inbox.open();
  }
  async keys() {
    (await withWords(() => import("./people/shortcuts.js"))).showShortcuts();
  }

  // A newcomer, who is in one group at most, is told if there are others to join.
  async paintGroupsHint() {
    const { store } = this;
    if (!store.isListed || store.isConfined) return;
    const count = [...store.conversations.values()].filter((c) => c.isGroup && !c.left).length;
    if (count === this.groupCount) return;
    this.groupCount = count;
    const found =
      count < 2 && (await store.api.get("v1/groups", { limit: 2 }).catch(ignoreExpected));
    if (count === this.groupCount)
      $("list-groups").hidden = !found?.groups?.some((group) => !group.joined);
  }

  // Where no conversation is open. Somebody who has none at all is shown how to begin. That
  // stays while the people whom they invite arrive, until something is written.
  paintBlank() {
    const { store } = this;
    const isFirstRun =
      store.isListed &&
      !store.isConfined &&
      "devices" in store.account &&
      store.sorted().every((c) => this.firstRun && c.peer && !c.head);
    $("choose").hidden = isFirstRun;
    $("first-run").hidden = !isFirstRun;
    if (isFirstRun && $("first-run").offsetParent)
      this.firstRun ??= withWords(() => import("./people/first.js"))
        .then(({ showFirstRun }) => showFirstRun(this))
        .catch(ignoreExpected);
  }
}
