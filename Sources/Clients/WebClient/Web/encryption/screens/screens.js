// What encryption adds to the page. Views ask `store.screens`, which is absent until encryption is
// in use, so that none of this belongs to the first load.
import { button } from "../../parts/controls.js";
import { $, el, icon, refill } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { Bar } from "./bar.js";
import { detailsOf } from "./details.js";
import { eventText, marksOf, placeholderOf, whyWaiting } from "./marks.js";
import { whenReady } from "./ready.js";
import { safetyParts } from "./safety.js";
import { settingsPage } from "./settings.js";
import { askWhetherLost, signOutParts } from "./signout.js";
import { styled } from "./style.js";
import { askToTurnOn } from "./switch.js";
import { askToUnlock } from "./unlock.js";

export class Screens {
  #store;
  #bar;
  #line = el("div", { class: "offer" }); // It stands below the list while the device is locked.

  static async of(store) {
    await styled;
    if (!store.screens) {
      store.screens = new Screens(store);
      store.changed();
    }
    return store.screens;
  }

  constructor(store) {
    this.#store = store;
    this.#bar = new Bar(store);
    $("offer").before(this.#line);
  }

  // `c` is the open conversation, or null.
  paint(c) {
    const store = this.#store;
    const { state, isSupported } = store.encryption;
    const words =
      isSupported && { locked: t("messagesAreLocked"), replaced: t("keysWereReplaced") }[state];
    refill(this.#line, words || "", () => [
      words && button({ class: "silent locked" }, () => askToUnlock(store), icon("lock"), words),
    ]);
    this.#bar.paint(c);
  }

  // ---- words and parts for other views ----

  placeholderOf(message) {
    return placeholderOf(this.#store, message);
  }
  marksOf(entry) {
    return marksOf(this.#store, entry);
  }
  eventText(change, by) {
    return eventText(this.#store, change, by);
  }
  whyWaiting(c) {
    return whyWaiting(this.#store, c);
  }
  detailsOf(c) {
    return detailsOf(this.#store, c);
  }
  safetyParts(c, user) {
    return safetyParts(this.#store, c, user);
  }
  settingsPage(again) {
    return settingsPage(this.#store, again);
  }
  signOutParts() {
    return signOutParts(this.#store);
  }

  // ---- dialogs ----

  setUp() {
    return whenReady(this.#store);
  }
  askToTurnOn(c) {
    return askToTurnOn(this.#store, c);
  }
  askWhetherLost(devices, signOut) {
    askWhetherLost(this.#store, devices, signOut);
  }
}
