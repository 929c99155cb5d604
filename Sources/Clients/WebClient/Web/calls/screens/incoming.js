// The calls that ring, above the conversations, which stay usable. They come below this tab's own
// call, so that "Accept" never takes the place of "Hang up".
import { taggedName } from "../../data/users.js";
import { avatar, button, caption } from "../../parts/controls.js";
import { openDialogs } from "../../parts/dialog.js";
import { $, arrange, el, icon } from "../../parts/dom.js";
import { t } from "../../parts/words.js";

export class Incoming {
  #store;
  #answers;
  #node = el("div", { id: "rings", class: "rings" });
  #observer = new MutationObserver(() => this.#place());
  #focused; // The focus goes back there.

  // `answers` has `accept` and `decline`, which take the entry of a call.
  constructor(store, answers) {
    this.#store = store;
    this.#answers = answers;
    addEventListener("keydown", (event) => this.#takeKey(event), { capture: true });
  }

  // The shortcut leads to "Accept" and does not press it, so a slip opens no microphone.
  #takeKey(event) {
    const { key, altKey, shiftKey, ctrlKey, metaKey } = event;
    const isMeant = key === "ArrowUp" && altKey && shiftKey && !ctrlKey && !metaKey;
    if (!isMeant || !this.#node.isConnected) return;
    event.preventDefault();
    event.stopPropagation();
    if (!this.#node.contains(document.activeElement)) this.#focused = document.activeElement;
    this.#node.querySelector(".go").focus();
  }

  paint(entries) {
    const node = this.#node;
    const hadFocus = node.contains(document.activeElement);
    const isFirst = entries.length > 0 && !node.firstChild;
    arrange(
      node,
      entries.map((entry) => this.#part(entry)),
    );
    if (isFirst) this.#appear();
    if (entries.length) return;
    this.#observer.disconnect();
    node.remove();
    if (hadFocus) this.#focused?.focus({ preventScroll: true });
  }

  // No button gets the focus, since a key that was meant for something else would press it. Whoever
  // is in the middle of a text keeps it.
  #appear() {
    this.#place();
    for (const dialog of document.querySelectorAll("dialog"))
      this.#observer.observe(dialog, { childList: true, attributeFilter: ["open"] });
    this.#focused = document.activeElement;
    if (!this.#focused?.value) this.#node.firstChild.focus();
  }

  // Nothing outside an open dialog can be pressed.
  #place() {
    const dialog = openDialogs().at(-1);
    if (this.#node.parentNode === (dialog ?? $("stage"))) return;
    if (dialog) dialog.append(this.#node);
    else $("chat").before(this.#node);
  }

  #part(entry) {
    const store = this.#store;
    const c = store.at(entry.conversation);
    const caller = store.user(entry.from);
    const isVideo = entry.message.call.video;
    const name = taggedName(caller);
    const title = c.isGroup ? t("callerIn", { name, place: store.titleOf(c) }) : name;
    const kind = isVideo ? t("incomingVideoCall") : t("incomingCall");
    const answer = (label, style, symbol, run) =>
      button({ class: `btn ${style}` }, run, icon(symbol), label);
    const hint = () => el("span", { class: "unseen" }, t("keyToAccept"));
    const { accept, decline } = this.#answers;
    const fill = (node) =>
      node.replaceChildren(
        el("div", { class: "head", role: "alert" }, avatar(caller), caption(title, kind), hint()),
        el(
          "div",
          { class: "answers" },
          answer(t("decline"), "no", "hang-up", () => decline(entry)),
          isVideo &&
            answer(t("withoutVideo"), "", "camera-off", () => accept(entry, { video: false })),
          answer(t("accept"), "go", isVideo ? "call" : "ring", () =>
            accept(entry, { video: Boolean(isVideo) }),
          ),
        ),
      );
    return {
      key: `${c.id}/${entry.seq}`,
      look: [title, caller.avatarUrl],
      make: () => el("section", { class: "ringing", ariaLabel: kind, tabIndex: -1 }),
      fill,
    };
  }
}
