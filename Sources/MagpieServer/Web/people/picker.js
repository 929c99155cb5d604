// Choosing people by the name they are known by: a field with those who are chosen, and a list to tick.
import { avatar, button, personHead, row } from "../parts/controls.js";
import { el, hasKeyboard, icon } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { t } from "../parts/words.js";

// Friends, and the people of the newest conversations.
function acquaintances(store) {
  const ids = new Set([...store.relations.inState("FRIENDS"), ...store.sorted().slice(0, 30).flatMap((c) => c.members.map((m) => m.user))]);
  return [...ids].map((id) => store.user(id)).filter((user) => user.username && !user.guest && !store.relations.blocked.has(user.id)).slice(0, 30);
}

export class Picker {
  // Those who are `present` are not offered.
  constructor(store, present, changed = () => {}) {
    Object.assign(this, { store, present, changed, chosen: new Map() }); // id → its token
    this.listing = new Listing({
      search: t("nameOrUserName"), empty: t("typeAName"),
      read: async ({ query }) => ({ items: await this.offered(query) }),
      row: (user) => this.row(user),
    });
    this.node = this.listing.node;
    this.node.classList.add("finder");
    this.listing.input.parentNode.classList.add("tokens");
    this.listing.input.onkeydown = (event) => {
      const { key, target } = event;
      if (key === "Backspace" && !target.value && this.chosen.size) this.toggle(store.user([...this.chosen.keys()].at(-1)));
      if (key !== "Enter" || !this.listing.query) return;
      event.preventDefault();
      this.ticking = Promise.all([this.ticking, this.tickFirst()]);
    };
  }

  isOffered(id) { return id !== this.store.me.id && !this.present.includes(id); }

  // Whoever has exactly this user name comes first.
  async offered(query) {
    const found = query ? await this.store.api.usersLike(query) : acquaintances(this.store), isMeant = (user) => user.username === query.toLowerCase();
    return found.filter(({ id }) => this.isOffered(id)).sort((a, b) => isMeant(b) - isMeant(a));
  }

  // The box is free at once for the next name. A text that finds nobody comes back.
  async tickFirst() {
    const { listing, listing: { input, query } } = this;
    input.value = "";
    const found = await this.offered(query).then((users) => (users.length ? users.slice(0, 1) : this.listed(query))).catch(() => null);
    if (!found) input.value ||= query;
    this.tick(found || [], input.value);
    listing.load();
  }

  tick(users, typed) {
    for (const user of users) if (this.isOffered(user.id) && !this.chosen.has(user.id)) this.toggle(user, typed);
  }

  row(user) {
    const isOn = this.chosen.has(user.id), head = personHead(user, () => this.toggle(user), this.store.stateOf(user.id));
    Object.assign(head, { role: "checkbox", ariaChecked: String(isOn) }).append(el("i", { class: "box-tick" }, isOn && icon("check")));
    return Object.assign(row(head), { className: isOn ? "on" : "" });
  }

  toggle(user, typed = "") {
    const { chosen, listing, listing: { input } } = this, name = user.displayName;
    chosen.get(user.id)?.remove();
    if (!chosen.delete(user.id)) {
      this.store.users.take(user);
      chosen.set(user.id, el("span", { class: "token" }, avatar(user), name, button({ ariaLabel: t("removeName", { name }) }, () => this.toggle(user), icon("x"))));
      input.before(chosen.get(user.id));
    }
    input.value = typed;
    if (hasKeyboard) input.focus();
    listing.load();
    this.changed();
  }

  // The only person whom a text finds.
  async named(text) {
    const found = await this.store.api.usersLike(text);
    if (found.length === 1) return found[0];
    throw new Error(found.length ? t("chooseSomebody") : t("noSuchUser", { name: text }));
  }

  // The people of a pasted list of user names; null unless all exist.
  async listed(text) {
    const users = await Promise.all(text.split(/[\s,@]+/).filter(Boolean).map((name) => this.store.api.userNamed(name)));
    return users.every(Boolean) ? users : null;
  }

  // The chosen ones, and those whose names still stand in the box.
  async ids() {
    await this.ticking;
    const { query } = this.listing;
    this.tick(await this.listed(query) || [await this.named(query)]);
    return [...this.chosen.keys()];
  }
}
