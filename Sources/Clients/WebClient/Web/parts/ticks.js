// Choosing several: a field with those that are chosen, and a list to tick.
import { ignoreExpected } from "../data/failure.js";
import { avatar, button, head, row } from "./controls.js";
import { el, hasKeyboard, icon } from "./dom.js";
import { Listing } from "./listing.js";
import { t } from "./words.js";

export class Ticks {
  // `find(query)` answers choices: {id, name, face, note?, state?}. Enter ticks those of
  // `meant(query)`.
  constructor({ search, empty, hint, find, meant, changed = () => {} }) {
    Object.assign(this, { meant, changed, chosen: new Map() }); // id → its token
    this.listing = new Listing({
      search,
      empty,
      hint,
      read: async ({ query }) => ({ items: await find(query) }),
      row: (choice) => this.row(choice),
    });
    this.node = this.listing.node;
    this.node.classList.add("finder");
    this.listing.input.parentNode.classList.add("tokens");
    this.listing.input.onkeydown = (event) => {
      const { key, target } = event;
      if (key === "Backspace" && !target.value && this.chosen.size)
        this.toggle({ id: [...this.chosen.keys()].at(-1) });
      if (key !== "Enter" || !this.listing.query) return;
      event.preventDefault();
      this.ticking = Promise.all([this.ticking, this.tickMeant()]);
    };
  }

  // The box is free at once for the next name. A text that finds nothing comes back.
  async tickMeant() {
    const {
      listing,
      listing: { input, query },
    } = this;
    input.value = "";
    const found = await this.meant(query).catch(ignoreExpected);
    if (!found) input.value ||= query;
    this.tick(found || [], input.value);
    listing.load();
  }

  tick(choices, typed) {
    for (const choice of choices) if (!this.chosen.has(choice.id)) this.toggle(choice, typed);
  }

  row(choice) {
    const isOn = this.chosen.has(choice.id);
    const node = head(avatar(choice.face, choice.state), choice.name, choice.note, () =>
      this.toggle(choice),
    );
    Object.assign(node, { role: "checkbox", ariaChecked: String(isOn) }).append(
      el("i", { class: "box-tick" }, isOn && icon("check")),
    );
    return Object.assign(row(node), { className: isOn ? "on" : "" });
  }

  toggle(choice, typed = "") {
    const {
      chosen,
      listing,
      listing: { input },
    } = this;
    const { id, name, face } = choice;
    chosen.get(id)?.remove();
    if (!chosen.delete(id)) {
      chosen.set(
        id,
        el(
          "span",
          { class: "token" },
          avatar(face),
          name,
          button({ ariaLabel: t("removeName", { name }) }, () => this.toggle(choice), icon("x")),
        ),
      );
      input.before(chosen.get(id));
    }
    input.value = typed;
    if (hasKeyboard) input.focus();
    listing.load();
    this.changed();
  }
}
