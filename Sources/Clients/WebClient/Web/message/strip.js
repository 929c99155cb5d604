// The strip on top of the page for a sound whose message is out of sight. Once shown it stays until
// the sound is over, so that the page does not jump with each scroll.
import { addressOf } from "../parts/address.js";
import { button, iconButton } from "../parts/controls.js";
import { $, el, hasKeyboard, icon, refill, say } from "../parts/dom.js";
import { lengthOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { soundOf } from "./sound.js";

export class Strip {
  #node = el("section", { id: "playing", class: "playing", ariaLabel: t("playing"), hidden: true });
  #link = el("a", { class: "cut" });
  #time = el("small");
  #play;

  constructor(toggle, stop) {
    this.#play = button({ class: "icon" }, toggle);
    const close = iconButton({ icon: "x", label: t("stopPlaying"), run: stop });
    this.#node.append(this.#play, this.#link, this.#time, close);
    $("chat").before(this.#node);
  }

  show() {
    this.#node.hidden = false;
  }

  hide() {
    const hadFocus = this.#node.contains(document.activeElement);
    this.#node.hidden = true;
    this.#link.replaceChildren();
    this.#link.filled = null;
    if (hadFocus && hasKeyboard) ($("text").offsetParent ? $("text") : $("list")).focus();
  }

  paint({ store, entry, media }, isOn, seconds) {
    if (this.#node.hidden) return;
    const c = store.at(entry.conversation);
    const title = soundOf(media).seconds ? t("voiceMessage") : media.name || t("file");
    const origin = [store.name(entry.from), c.isGroup && store.titleOf(c)].filter(Boolean);
    this.#play.ariaLabel = isOn ? t("pause") : t("play");
    refill(this.#play, isOn, () => [icon(isOn ? "pause" : "play")]);
    this.#link.href = addressOf(c.id, entry.seq);
    refill(this.#link, [title, origin], () => [
      el("b", {}, el("bdi", {}, title)),
      ...origin.flatMap((name) => [" · ", el("bdi", {}, name)]),
    ]);
    say(this.#time, lengthOf(seconds));
  }
}
