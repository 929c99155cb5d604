// The page as a whole: the first page or a session, whose store is wired to the views here.
import { paintBadge } from "./alerts/badge.js";
import { Notifier } from "./alerts/notifier.js";
import { paintOffer } from "./alerts/offer.js";
import { Push, preloadPage } from "./alerts/push.js";
import { callsOf, loadCalls } from "./calls/screens/load.js";
import { List } from "./chat/list.js";
import { Pane } from "./chat/pane.js";
import { Commands } from "./commands.js";
import { followActivity } from "./data/activity.js";
import { Api } from "./data/api.js";
import { restartStalledPictures } from "./data/downloads.js";
import { entryOf } from "./data/entry.js";
import { ignoreExpected } from "./data/failure.js";
import { isCluster, isReady, nodes, OTHERS } from "./data/nodes.js";
import { invitationCode, keep, saved, takeInvitation } from "./data/session.js";
import { Store } from "./data/store.js";
import { loadScreens } from "./encryption/screens/load.js";
import { listenToKeys } from "./keys.js";
import { follow, keptPlace, leaveMessage, place, stayAt } from "./parts/address.js";
import { avatar } from "./parts/controls.js";
import { attempt, closeDialogs, tell } from "./parts/dialog.js";
import { $, el, hasKeyboard, refill } from "./parts/dom.js";
import { onUncovered, topCover } from "./parts/front.js";
import { HOUR_MS, MINUTE_MS } from "./parts/times.js";
import { t, withWords } from "./parts/words.js";
import { Exit, lastWords } from "./people/exit.js";

const BANNER_MS = 3000;
const DOT_MS = 2000; // The first screen does not wait for the dot of new reactions.
const WATCHED = 100;

class App {
  store;
  list;
  pane;
  push;
  exit;
  commands;
  reports; // For operators, this promise has the count of the reports that wait.
  dot;
  excuse; // The banner shows these words while there is no connection.
  isServing = false; // The server answers by HTTP, although it has refused the socket.
  isRenewing = false;
  bannerTimer = null;
  paintTimer = null;

  constructor(session) {
    const api = Object.assign(new Api(), { token: session.token });
    const store = new Store(api, session);
    const { link } = store;
    this.store = store;
    this.list = new List(store);
    this.pane = new Pane(store);
    this.push = new Push(store, session.stays, () => !this.isAtRisk && !store.calls?.isRinging);
    this.exit = new Exit(store, this.push);
    this.commands = new Commands(this);
    new Notifier(store);
    listenToKeys(this);
    followActivity(link);
    if (isCluster)
      import("./data/homing.js").then(({ Homing }) => new Homing(link)).catch(ignoreExpected);
    store.addEventListener("change", () => this.repaint());
    store.addEventListener("encryption", () => this.showEncryption());
    store.addEventListener("people", () => this.watchPeople());
    store.addEventListener("deleted", ({ detail }) => this.clearAway(detail));
    store.addEventListener("refused", ({ detail }) =>
      tell(t("theChangeWasNotKept"), detail.message),
    );
    store.addEventListener("signal", () => callsOf(store));
    link.addEventListener("frame", ({ detail: { entry } }) => {
      if (entry?.message?.call)
        loadCalls(store)
          .then((calls) => calls.take(entryOf(entry)))
          .catch(ignoreExpected);
    });
    link.addEventListener("ready", () => this.connected());
    link.addEventListener("offline", ({ detail }) => this.disconnected(detail));
    link.addEventListener("stopped", ({ detail }) => this.banner(detail));
    link.addEventListener("needsFactor", () => this.demandFactor());
    addEventListener("hashchange", () => takeInvitation() && this.offerInvitation());
    addEventListener(
      "beforeunload",
      (event) => this.isAtRisk && !this.exit.isOver && event.preventDefault(),
    );
    onUncovered(() => this.repaint());
    addEventListener("focus", () => this.looked());
    document.addEventListener("visibilitychange", () => this.looked());
  }

  async start() {
    await this.store.start();
    $("chat").hidden = false;
    follow(
      (where) => this.show(where),
      () => topCover(this.pane),
    );
    this.show(keptPlace());
    this.tick();
    this.offerShared().catch(ignoreExpected);
  }

  // The service worker keeps what another app has shared.
  async offerShared() {
    const cacheName = `shared ${new URL(".", location.href)}`;
    if (!(await globalThis.caches?.has(cacheName))) return;
    const { offerShared } = await withWords(() => import("./compose/sharing.js"));
    await offerShared(this.store, this.pane.composer.tray, cacheName);
  }

  // Whether leaving the page would lose something.
  get isAtRisk() {
    const {
      store,
      pane: { composer },
    } = this;
    return (
      store.outbox.isAtRisk ||
      Boolean(composer.recording || store.calls?.isInCall) ||
      store.sorted().some((c) => c.desks.some(({ tray, edit }) => tray.length || edit))
    );
  }

  // ---- what the address names ----

  async show({ conversation: id, seq, isSetup, isThread, isKept }) {
    const { store, pane } = this;
    const wasOpen = pane.current;
    const c = id && store.at(id);
    if (id || wasOpen) closeDialogs();
    if (c && !c.kind && (store.link.isReady || wasOpen)) await store.learn(id);
    if (place().conversation !== id) return;
    if (c && (c.left ? !c.kind || seq > c.head : !c.kind && wasOpen)) {
      stayAt(pane.current?.id);
      return attempt(async () =>
        (await withWords(() => import("./people/groups.js"))).followLink(store, c, seq),
      );
    }
    if (pane.panel.isOpen && (isKept || !$("pane").offsetParent)) pane.panel.hide();
    if (c?.kind) pane.open(c, seq, isThread);
    else {
      pane.leave();
      if (wasOpen && hasKeyboard) $("list").focus();
    }
    if (isSetup && pane.current) {
      leaveMessage();
      attempt(() => this.commands.setUpEncryption());
    }
    this.repaint();
  }

  clearAway(c) {
    const was = { title: c.kind && this.store.titleOf(c), isOpen: c === this.pane.current };
    withWords(() => import("./chat/deleted.js"))
      .then(({ clearAway }) => clearAway(this.store, c, was))
      .catch(ignoreExpected);
  }

  // Also after each new connection, since the screens may have been wanted without one.
  showEncryption() {
    if (this.store.encryption) loadScreens(this.store).catch(ignoreExpected);
  }

  // ---- the connection ----

  async connected() {
    clearTimeout(this.bannerTimer);
    this.bannerTimer = null;
    this.banner("");
    if (!this.store.link.isHolder) nodes.check(); // The tab with the socket may have moved.
    this.renewToken();
    this.showEncryption();
    setTimeout(() => this.showDot().catch(ignoreExpected), DOT_MS);
    if (place().conversation && !this.pane.current) await this.show(keptPlace());
    await this.offerInvitation();
  }

  async showDot() {
    if (!this.store.link.isReady) return;
    const { ReactionDot } = await import("./inbox/dot.js");
    this.dot ??= new ReactionDot(this.store);
  }

  async offerInvitation() {
    if (invitationCode())
      await (await import("./people/invited.js")).offerInvitation(this.store, this.exit);
  }

  // A socket may be refused although the server answered by HTTP before it was tried.
  async disconnected({ isRefused }) {
    this.excuse = isRefused && this.isServing ? t("socketRefused") : t("noConnection");
    const show = () => this.banner(this.excuse, navigator.onLine ? OTHERS : []);
    if (!$("banner").hidden) show();
    this.bannerTimer ??= setTimeout(show, BANNER_MS);
    this.repaint();
    this.isServing = isRefused && navigator.onLine && (await isReady(nodes.current));
  }

  demandFactor() {
    attempt(async () =>
      (await withWords(() => import("./people/factor/demand.js"))).demandInSession(this),
    );
  }

  banner(text, addresses = []) {
    const link = (href) => el("a", { href, target: "_blank" }, new URL(href).host);
    refill($("banner").lastChild, [text, addresses], () => [
      text,
      addresses.length > 0 && el("span", {}, t("otherAddresses"), ...addresses.map(link)),
    ]);
    $("banner").hidden = !text;
    $("chat").classList.toggle("no-net", Boolean(text));
  }

  // The people of the newest direct conversations, and friends: those whose dots are on the screen.
  watchPeople() {
    const { store } = this;
    const peers = store
      .sorted()
      .map((c) => c.peer)
      .filter(Boolean);
    const users = [
      ...new Set([
        ...peers.slice(0, WATCHED),
        ...store.relations.inState("FRIENDS").slice(0, WATCHED),
      ]),
    ];
    if (users.length) store.link.tell({ watch: { users } });
  }

  // A device stays signed in for as long as its token lives, so every few hours of use bring a new
  // one.
  async renewToken() {
    const { api, me, link } = this.store;
    const { token, user, stays, keptAtMs = 0 } = saved() || {};
    if (user?.id !== me.id) return;
    api.token = token; // another tab may have renewed it
    // Clocks are set back, too. A token without a secret would end when a node is removed.
    const isFresh = Math.abs(Date.now() - keptAtMs) < 4 * HOUR_MS && token.startsWith("mgp_");
    if (this.isRenewing || !link.isReady || !link.isHolder || isFresh) return;
    this.isRenewing = true;
    const session = await api.refresh().catch(ignoreExpected);
    if (session && saved()?.token === token) api.token = keep(session, stays).token;
    this.isRenewing = false;
  }

  looked() {
    const { store } = this;
    store.saveDrafts();
    store.marks.tell();
    store.link.wake();
    this.repaint();
  }

  // On each minute: times grow old, mutes end, addresses and tokens run out.
  tick() {
    this.store.renewPictures();
    restartStalledPictures();
    this.renewToken();
    this.repaint();
    setTimeout(() => this.tick(), MINUTE_MS - (Date.now() % MINUTE_MS));
  }

  // ---- painting: at most once a picture; a hidden tab paints no pictures, but its title should
  // count ----

  repaint() {
    if (this.paintTimer) return;
    const paint = () => {
      clearTimeout(this.paintTimer);
      cancelAnimationFrame(frame);
      this.paintTimer = null;
      this.paint();
    };
    const frame = requestAnimationFrame(paint);
    this.paintTimer = setTimeout(paint, 200);
  }

  paint() {
    const { store, pane, commands } = this;
    if (store.encryption?.delaysPaint) return;
    const me = store.user(store.me.id);
    refill($("me"), me, () => [avatar(me)]);
    store.users.availabilities?.paintOwn();
    $("me").ariaLabel = t("ownMenu", { name: me.displayName });
    if (store.account.operator)
      this.reports ??= withWords(() => import("./server/waiting.js"))
        .then(({ WaitingReports }) => new WaitingReports(store))
        .catch((error) => {
          ignoreExpected(error);
          setTimeout(() => (this.reports = null), MINUTE_MS);
        });
    this.list.paint(pane.current?.id ?? null);
    paintOffer(store, this.push, commands);
    paintBadge(store);
    commands.paintBlank();
    commands.paintGroupsHint();
    store.screens?.paint(pane.current);
    store.calls?.paint();
    pane.paint();
    commands.box?.paint();
    commands.inbox?.paint();
  }
}

// iPhones put their keyboard over the page instead of making it smaller.
visualViewport.onresize = () => {
  const isCovered = visualViewport.scale === 1 && visualViewport.height < innerHeight - 1;
  $("stage").style.height = isCovered ? `${visualViewport.height}px` : "";
  if (isCovered) scrollTo(0, 0);
};

// A picture that is still to come from a frozen node would never fail by itself.
nodes.addEventListener("moved", () => {
  for (const img of document.images) if (!img.complete) img.dispatchEvent(new Event("error"));
});
// The page's node may fail before the service worker has all files, or there may be no worker.
if (isCluster && !navigator.serviceWorker?.controller) preloadPage();

const start = (session) => new App(session).start();
takeInvitation();
if (saved() && !/^#oidc/.test(location.hash)) start(saved());
else import("./people/welcome.js").then(({ Welcome }) => new Welcome(start).begin(lastWords()));
