// Choosing people by the name they are known by.
import { avatar, button, personHead, row } from "../parts/controls.js";
import { el, icon } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";

// Friends, and the people of the newest conversations.
function acquaintances(store) {
  const ids = new Set([...store.relations.inState("FRIENDS"), ...store.sorted().slice(0, 30).flatMap((c) => c.members.map((m) => m.user))]);
  return [...ids].map((id) => store.user(id)).filter((user) => user.username && !user.guest && !store.relations.blocked.has(user.id)).slice(0, 30);
}

// For one person.
export class Finder extends Listing {
  constructor(store, choose, isOffered = () => true) {
    super({
      search: "Name or user name", empty: "Type a name to find somebody.",
      read: async ({ query }) => {
        const users = query ? await store.api.usersLike(query) : acquaintances(store);
        return { items: users.filter((user) => user.id !== store.me.id && isOffered(user.id)) };
      },
      row: (user) => row(personHead(user, () => choose(user))),
    });
    this.api = store.api;
    this.node.classList.add("finder");
  }

  // The person with this user name, or the only one whom the text finds.
  async named(text) {
    const exact = /^\S+$/.test(text) && await this.api.userNamed(text);
    const found = exact ? [exact] : text ? await this.api.usersLike(text) : [];
    if (found.length === 1) return found[0];
    throw new Error(found.length || !text ? "Choose somebody from the list." : `There is no user “${text}”.`);
  }
}

// For several people, apart from those who are `present`.
export class Picker {
  constructor(store, present = []) {
    Object.assign(this, { store, present, chosen: new Set(), tokens: el("div", { class: "chips" }) });
    this.finder = new Finder(store, (user) => this.add(user), (id) => this.isOffered(id));
    this.node = this.finder.node;
    this.node.prepend(this.tokens);
  }

  isOffered(id) { return id !== this.store.me.id && !this.chosen.has(id) && !this.present.includes(id); }

  add(user) {
    if (!this.isOffered(user.id)) return;
    const drop = () => { this.chosen.delete(user.id); token.remove(); this.finder.load(); };
    const token = el("span", { class: "token" }, avatar(user), user.displayName, button({ ariaLabel: `Remove ${user.displayName}` }, drop, icon("x")));
    this.store.takeUser(user);
    this.chosen.add(user.id);
    this.tokens.append(token);
    this.finder.input.value = "";
    this.finder.input.focus();
    this.finder.load();
  }

  // The chosen ones, and those whose user names still stand in the box: a pasted list works.
  async ids() {
    const { query } = this.finder;
    const listed = await Promise.all(query.split(/[\s,@]+/).filter(Boolean).map((name) => this.store.api.userNamed(name)));
    for (const user of listed.every(Boolean) ? listed : [await this.finder.named(query)]) this.add(user);
    return [...this.chosen];
  }
}
