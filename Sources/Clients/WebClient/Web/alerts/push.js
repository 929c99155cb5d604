// The service worker, and this device's subscription to Web Push.
import { ignoreExpected, markExpected } from "../data/failure.js";
import { prefer, preferences } from "../data/preferences.js";
import { goByLink } from "../parts/address.js";
import { scriptAt } from "../parts/script.js";
import { closeNotifications, mayNotify } from "./notifier.js";

const bytesOf = (base64url) =>
  Uint8Array.from(atob(base64url.replaceAll("-", "+").replaceAll("_", "/")), (c) =>
    c.charCodeAt(0),
  );

export const preloadPage = () => import("../parts/preload.js").catch(ignoreExpected);

export class Push {
  // A session that does not stay gets no pushes: they would go on after its tab has closed.
  // `state` is "unknown", "on", "off", or why it fails: "session", "browser", "server".
  constructor(store, stays, mayReload) {
    Object.assign(this, { store, stays, state: "unknown", renewing: Promise.resolve() });
    store.link.addEventListener("ready", () => this.connected());
    const workers = navigator.serviceWorker;
    if (!workers) return;
    if (workers.controller) this.joinWorker();
    store.addEventListener("encryption", () => this.registered && this.register());
    workers.onmessage = ({ data: { address, isPushed } }) => {
      if (address) goByLink(address);
      if (isPushed)
        store.keeper.takePushed().then(() => {
          store.link.wake();
          store.emit("pushed");
        });
    };
    // A new version has arrived. It takes over when that disturbs nobody. A change to the other
    // script is no new version.
    let script = workers.controller?.scriptURL;
    let isOld = false;
    const reload = () =>
      isOld &&
      (document.hidden || !navigator.userActivation?.hasBeenActive) &&
      mayReload() &&
      location.reload();
    workers.oncontrollerchange = () => {
      isOld ||= script === workers.controller?.scriptURL;
      script = workers.controller?.scriptURL;
      reload();
    };
    document.addEventListener("visibilitychange", reload);
  }

  async connected() {
    if (!navigator.serviceWorker) preloadPage();
    // Both calls fetch the worker's script, and fail as fetch does.
    if (this.registered)
      (await this.registered)?.update().catch(markExpected).catch(ignoreExpected);
    else if (navigator.serviceWorker) this.register();
    if (this.state !== "on" && this.state !== "off") this.renew();
  }

  // Both scripts have one scope, so the subscription outlives a change from one to the other.
  register() {
    const use = (path, type) =>
      navigator.serviceWorker
        .register(scriptAt(path), { type })
        .catch(markExpected)
        .catch(ignoreExpected);
    const before = this.registered;
    this.registered = (async () => {
      await before;
      const registration =
        (this.store.encryption && (await use("decrypting-worker.js", "module"))) ||
        (await use("worker.js"));
      if (registration) this.joinWorker();
      else this.registered = null;
      return registration;
    })();
  }

  // Only a session that stays lets the worker act for it.
  joinWorker() {
    if (this.stays)
      this.background ??= import("./background.js")
        .then(({ Background }) => new Background(this.store))
        .catch(ignoreExpected);
  }

  // Makes the subscription what the preferences say. Browsers end subscriptions without a word, so
  // each start does this.
  renew() {
    this.renewing = this.renewing.then(async () => {
      this.state = await this.subscribe().catch((problem) => {
        ignoreExpected(problem, "InvalidStateError", "NetworkError");
        return !("status" in problem) ? "browser" : problem.status ? "server" : "unknown";
      });
      this.store.changed();
    });
    return this.renewing;
  }

  async subscribe() {
    const { api } = this.store;
    const pushes = (await this.registered) && (await navigator.serviceWorker.ready).pushManager;
    if (!this.stays || !pushes) return !mayNotify() ? "off" : this.stays ? "browser" : "session";
    let subscription =
      globalThis.Notification?.permission === "granted" && (await pushes.getSubscription());
    if (!mayNotify()) {
      if (subscription)
        await Promise.all([
          subscription.unsubscribe(),
          api.call("DELETE", "v1/push-subscriptions"),
        ]);
      return "off";
    }
    const applicationServerKey = bytesOf((await api.get("v1/push-key")).publicKey);
    // What was sent to the account before, or by a server with another key, must end.
    const subscriber = `${this.store.me.id} ${applicationServerKey.slice(-8)}`;
    if (subscription && preferences.subscriber !== subscriber) await subscription.unsubscribe();
    prefer({ subscriber });
    subscription = await pushes.subscribe({ userVisibleOnly: true, applicationServerKey });
    const page = location.origin + location.pathname;
    await api.call("POST", "v1/push-subscriptions", {
      ...subscription.toJSON(),
      page,
      onlyMentions: preferences.onlyMentions,
      noReactions: preferences.noReactions,
    });
    return "on";
  }

  // At the end of a session.
  async end() {
    await closeNotifications();
    if (!preferences.subscriber?.startsWith(this.store.me.id) || !this.stays) return;
    await (
      await (await navigator.serviceWorker?.getRegistration())?.pushManager?.getSubscription()
    )?.unsubscribe();
  }
}
