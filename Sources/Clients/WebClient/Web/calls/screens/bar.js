// This tab's call, above the conversations: its state, its switches and its stage.
//
// It takes room and covers nothing. Enlarged, it is a dialog, so parts/front.js knows that nothing
// behind it is read, and Back shrinks it again.
import { ignoreExpected } from "../../data/failure.js";
import { taggedName } from "../../data/users.js";
import { cover, go } from "../../parts/address.js";
import { button } from "../../parts/controls.js";
import { toast } from "../../parts/dialog.js";
import { $, el, icon, refill, say } from "../../parts/dom.js";
import { lengthOf } from "../../parts/times.js";
import { t } from "../../parts/words.js";
import { chooseDevices } from "./devices.js";
import { attemptInCall } from "./reasons.js";
import { Stage } from "./stage.js";

function control(label, run, kind = "icon") {
  return button({ class: kind, ariaLabel: label, title: label }, () => attemptInCall(run));
}

// Whoever closes the browser's question has made no mistake, but the system's refusal looks the same.
const switchScreen = (call) =>
  call.setScreen(!call.local.screen).catch((error) => {
    ignoreExpected(error, "InvalidStateError");
    toast(t("screenNotShared"), "screen");
  });

function dress(node, symbol, isOn) {
  refill(node, symbol, () => [icon(symbol)]);
  if (isOn !== undefined) node.ariaPressed = String(isOn);
}

export class Bar {
  call;
  #store;
  #stage;
  #node;
  #controls;
  #title = el("b", { class: "cut", dir: "auto" });
  #state = el("span", { role: "status" });
  #length = el("span", { role: "timer" });
  #warning = el("p", { class: "warning", role: "alert", hidden: true });
  #dialog = el("dialog", { class: "call-large", ariaLabel: t("ongoingCall") });
  #timer = setInterval(() => this.#paintLength(), 500);
  #wakeLock;
  #onVisible = () => this.#stayAwake();

  constructor(store, call) {
    this.call = call;
    this.#store = store;
    this.#stage = new Stage(store);
    this.#controls = {
      microphone: control(t("microphone"), () => call.setMicrophone(!this.#isHeard)),
      camera: control(t("camera"), () => call.setCamera(!call.local.hasCamera)),
      screen: control(t("shareScreen"), () => switchScreen(call)),
      devices: control(t("devices"), () => chooseDevices(call, this.#stage)),
      size: control(t("enlarge"), () => (this.#dialog.open ? this.#shrink() : this.#enlarge())),
      end: control(t("hangUp"), () => call.hangUp(), "btn no"),
    };
    const { screen, devices, end } = this.#controls;
    screen.hidden = !navigator.mediaDevices?.getDisplayMedia;
    dress(devices, "sliders");
    dress(end, "hang-up");
    const about = el("span", {}, this.#title, el("small", {}, this.#state, this.#length));
    this.#node = el(
      "section",
      { id: "call-bar", class: "call-bar", ariaLabel: t("ongoingCall"), tabIndex: -1 },
      button({ class: "head" }, () => go(call.conversation), about),
      el("div", { class: "switches" }, ...Object.values(this.#controls)),
      this.#warning,
      this.#stage.node,
    );
    this.#dialog.onclose = () => this.#dialog.open || this.#shrink();
    // Of the open dialogs, the last one in the page counts as the topmost.
    $("chat").after(this.#stage.voices, this.#dialog);
    $("banner").after(this.#node);
    document.addEventListener("visibilitychange", this.#onVisible);
    this.#stayAwake();
    this.paint();
    if (document.activeElement === document.body) this.focus();
  }

  focus() {
    this.#node.focus();
  }

  get isRinging() {
    return this.call.rings && this.call.state === "ringing";
  }

  get #isHeard() {
    const { isMuted, isMicrophoneLost } = this.call.local;
    return !isMuted && !isMicrophoneLost;
  }

  paint() {
    const store = this.#store;
    const { conversation, state, rings, local, peers } = this.call;
    const c = store.at(conversation);
    const { microphone, camera, screen, size } = this.#controls;
    const states = {
      ringing: rings ? t("ringing") : t("waitingForOthers"),
      connecting: t("connecting"),
      connected: t("connected"),
      reconnecting: t("reconnecting"),
    };
    const warnings = [
      state === "ringing" && !rings && !c.isGroup && t("doesNotRing", { name: store.titleOf(c) }),
      local.isMicrophoneLost && t("yourMicrophoneStopped"),
      ...peers
        .filter(({ isMicrophoneLost }) => isMicrophoneLost)
        .map(({ user }) => t("microphoneStopped", { name: taggedName(store.user(user)) })),
      local.screen && t("youShareYourScreen"),
    ];
    say(this.#title, store.titleOf(c));
    say(this.#state, states[state]);
    this.#state.className = state === "connected" ? "unseen" : ""; // The running time shows it.
    say(this.#warning, warnings.filter(Boolean).join(" "));
    dress(microphone, this.#isHeard ? "mic" : "mic-off", this.#isHeard);
    dress(camera, local.hasCamera ? "call" : "camera-off", Boolean(local.hasCamera));
    dress(screen, "screen", Boolean(local.screen));
    dress(size, this.#dialog.open ? "shrink" : "enlarge", this.#dialog.open);
    this.#node.dataset.state = state;
    this.#paintLength();
    this.#stage.paint(this.call);
  }

  close() {
    const hadFocus = this.#node.contains(document.activeElement);
    clearInterval(this.#timer);
    document.removeEventListener("visibilitychange", this.#onVisible);
    this.#release();
    this.#dialog.onclose = null;
    this.#dialog.close();
    for (const node of [this.#node, this.#dialog, this.#stage.voices]) node.remove();
    if (hadFocus) ($("entries").offsetParent ? $("entries") : $("list")).focus();
    this.#store.changed();
  }

  #paintLength() {
    const { startedMs, state } = this.call;
    const seconds = Math.max(0, Date.now() - startedMs) / 1000;
    say(this.#length, state === "connected" && startedMs && lengthOf(seconds));
  }

  #enlarge() {
    this.#dialog.append(this.#node);
    this.#dialog.showModal();
    cover();
    this.#controls.size.focus();
    this.paint();
  }

  #shrink() {
    if (this.#node.parentNode !== this.#dialog) return;
    // After Escape, the focus may still be in the closed dialog.
    const focused = document.activeElement;
    const hadFocus =
      this.#dialog.open || focused === document.body || this.#dialog.contains(focused);
    this.#dialog.close();
    $("banner").after(this.#node);
    if (hadFocus) this.#controls.size.focus();
    this.paint();
  }

  // The browser takes the lock away whenever the page is hidden.
  #stayAwake() {
    this.#release();
    if (!document.hidden)
      this.#wakeLock = navigator.wakeLock?.request("screen").catch(ignoreExpected);
  }

  #release() {
    this.#wakeLock?.then((lock) => lock?.release()).catch(ignoreExpected);
    this.#wakeLock = null;
  }
}
