// Choosing an emoji. The picker shows one group at a time, so it never has more than 400 buttons.
import { prefer, preferences } from "../data/preferences.js";
import { cover } from "../parts/address.js";
import { $, el, hasKeyboard, icon } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { loadEmoji, pairsWith } from "./catalog.js";
import { canDraw, drawnInTone } from "./font.js";
import { styled } from "./style.js";

const RECENT = 18;
const FOUND = 120;
const TONES = ["", "🏻", "🏼", "🏽", "🏾", "🏿"];
const GROUPS = {
  faces: { title: t("faces"), sign: "😀" },
  people: { title: t("people"), sign: "👋" },
  nature: { title: t("nature"), sign: "🐻" },
  food: { title: t("food"), sign: "🍎" },
  places: { title: t("places"), sign: "🚗" },
  things: { title: t("things"), sign: "💡" },
  symbols: { title: t("symbols"), sign: "🔣" },
  flags: { title: t("flags"), sign: "🏁" },
};

// Tab stops once in each row of groups and in each grid.
function stopAt(button) {
  for (const one of button.parentNode.children) one.tabIndex = one === button ? 0 : -1;
}

// The button above or below one: that of the next line which is nearest to its column.
function across(buttons, from, step) {
  const edgesOf = (button) => button.getBoundingClientRect();
  const { top, left } = edgesOf(from);
  const at = buttons.indexOf(from);
  const ahead = step > 0 ? buttons.slice(at) : buttons.slice(0, at).reverse();
  const first = ahead.find((button) => edgesOf(button).top !== top);
  const distance = (button) => Math.abs(edgesOf(button).left - left);
  return [...(first?.parentNode.children ?? [])]
    .filter((button) => edgesOf(button).top === edgesOf(first).top)
    .sort((a, b) => distance(a) - distance(b))[0];
}

class Picker {
  node;
  #catalog;
  #choose;
  #group = "faces";
  #input = el("input", {
    placeholder: t("searchEmoji"),
    ariaLabel: t("searchEmoji"),
    autofocus: hasKeyboard,
    autocomplete: "off",
    autocapitalize: "none",
    maxLength: 100,
    oninput: () => this.#paint(),
  });
  #groups = el(
    "div",
    { class: "groups", role: "toolbar", ariaLabel: t("emojiGroups") },
    ...Object.keys(GROUPS).map((key) => this.#groupButton(key)),
  );
  #grids = el("div", { class: "grids" });
  #status = el("div", { class: "unseen", role: "status" });

  constructor(catalog, choose) {
    this.#catalog = catalog;
    this.#choose = choose;
    this.node = el(
      "div",
      { class: "pop emoji", role: "dialog", ariaLabel: t("emoji") },
      el(
        "div",
        { class: "asking" },
        el("label", { class: "field" }, icon("search"), this.#input),
        canDraw("✋🏽") && this.#toneChoice(),
      ),
      this.#groups,
      this.#grids,
      this.#status,
    );
    this.node.onkeydown = (event) => this.#walk(event);
    this.node.addEventListener(
      "focusin",
      ({ target }) => target.matches("button") && stopAt(target),
    );
    this.#paint();
  }

  #groupButton(key) {
    const { title, sign } = GROUPS[key];
    const onclick = () => {
      this.#group = key;
      this.#input.value = "";
      this.#paint();
    };
    const tabIndex = key === this.#group ? 0 : -1;
    // A dialog would else focus the search box, and a phone's keyboard would cover the emoji.
    const autofocus = !hasKeyboard && key === this.#group;
    return el(
      "button",
      { type: "button", value: key, title, ariaLabel: title, tabIndex, autofocus, onclick },
      canDraw(sign) ? sign : el("small", {}, title.slice(0, 3)),
    );
  }

  #toneChoice() {
    const onchange = ({ target }) => {
      prefer({ skinTone: target.value });
      this.#paint();
    };
    const option = (tone) =>
      el(
        "option",
        {
          value: tone,
          selected: tone === preferences.skinTone,
          ariaLabel: tone ? this.#catalog.nameOfTone(tone) : t("noSkinTone"),
        },
        `✋${tone}`,
      );
    const title = t("skinTone");
    return el("select", { title, ariaLabel: title, onchange }, ...TONES.map(option));
  }

  #paint() {
    const query = this.#input.value.trim();
    this.#status.textContent = "";
    for (const button of this.#groups.children)
      button.ariaPressed = String(!query && button.value === this.#group);
    const parts = query ? this.#foundParts(query) : this.#groupParts();
    this.#grids.replaceChildren(...parts.filter(Boolean));
    this.#grids.scrollTop = 0;
  }

  #groupParts() {
    const all = this.#catalog.groups.get(this.#group);
    const drawn = all
      .map((emoji) => drawnInTone(emoji, preferences.skinTone))
      .filter(({ sign }) => canDraw(sign));
    const count = all.length - drawn.length;
    const recent = preferences.emoji.flatMap((sign) => this.#catalog.formOf(sign) ?? []);
    return [
      ...(this.#group === "faces" ? this.#section(t("yours"), recent) : []),
      ...this.#section(GROUPS[this.#group].title, drawn),
      count > 0 && el("p", { class: "note" }, t("emojiNotDrawn", { count })),
    ];
  }

  #foundParts(query) {
    const pasted = this.#catalog.formOf(query);
    const found = pasted ? [] : this.#catalog.find(query);
    const { skinTone } = preferences;
    const best = found.slice(0, FOUND);
    const pairs = best.flatMap((emoji) => pairsWith(emoji, skinTone));
    const forms = pasted
      ? [pasted]
      : [...best.map((emoji) => drawnInTone(emoji, skinTone)), ...pairs];
    const nothing = t("nothingFoundFor", { query });
    this.#status.textContent = forms.length ? t("emojiFound", { count: forms.length }) : nothing;
    return [forms.length ? this.#grid(t("emoji"), forms) : el("p", { class: "note" }, nothing)];
  }

  #section(title, forms) {
    return forms.length ? [el("h3", {}, title), this.#grid(title, forms)] : [];
  }

  // An emoji that this device cannot draw shows its name, since other devices may draw it.
  #grid(ariaLabel, forms) {
    const buttons = forms.map((form, index) => {
      const { sign } = form;
      const name = this.#catalog.nameOf(form);
      return el(
        "button",
        {
          type: "button",
          class: canDraw(sign) ? null : "by-name",
          title: name,
          ariaLabel: name,
          tabIndex: index ? -1 : 0,
          onclick: () => this.#pick(sign),
        },
        canDraw(sign) ? sign : name,
      );
    });
    return el("div", { class: "grid", role: "toolbar", ariaLabel }, ...buttons);
  }

  #pick(sign) {
    prefer({ emoji: [...new Set([sign, ...preferences.emoji])].slice(0, RECENT) });
    this.#choose(sign);
  }

  // From the search box, Enter takes the first emoji and the arrow down leads to it.
  #walk(event) {
    const { key, target } = event;
    const first = this.#grids.querySelector("button");
    if (target === this.#input && key === "Enter") first?.click();
    else if (target === this.#input && key === "ArrowDown") first?.focus();
    else if (target.matches("button") && /^(Arrow|Home|End)/.test(key) && !event.altKey)
      this.#neighbour(target, key)?.focus();
    else return;
    event.preventDefault();
  }

  #neighbour(button, key) {
    const buttons = [...this.node.querySelectorAll("button")];
    const ahead = document.dir === "rtl" ? "ArrowLeft" : "ArrowRight";
    if (key === "Home") return button.parentNode.firstChild;
    if (key === "End") return button.parentNode.lastChild;
    if (key === "ArrowUp") return across(buttons, button, -1) ?? this.#input;
    if (key === "ArrowDown") return across(buttons, button, 1);
    return buttons[buttons.indexOf(button) + (key === ahead ? 1 : -1)];
  }
}

// `choose` gets the sign.
export async function emojiPicker(choose) {
  const [catalog] = await Promise.all([loadEmoji(), styled]);
  return new Picker(catalog, choose).node;
}

// Above the composer, until a click goes elsewhere.
export async function toggleEmoji(choose) {
  const box = $("emoji-box");
  if (box.firstChild) return box.replaceChildren();
  box.replaceChildren(await emojiPicker(choose));
  cover();
  if (hasKeyboard) box.querySelector("input").focus();
}

addEventListener(
  "pointerdown",
  ({ target }) => target.closest("#emoji, #emoji-box") || $("emoji-box").replaceChildren(),
);
