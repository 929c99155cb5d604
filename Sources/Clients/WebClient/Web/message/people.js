// The people behind a message: those whom it names, and those who have reacted to it.
import { styled } from "../emoji/style.js";
import { personHead, row } from "../parts/controls.js";
import { ask } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { t } from "../parts/words.js";
import { showPerson } from "../people/person.js";

export function showAbout(store, c, id) {
  if (id === store.me.id) return;
  const isMember = c.members.some(({ user }) => user === id);
  const safety = isMember && c.encryption && store.screens?.safetyParts(c, id);
  showPerson(store, store.user(id), [], safety);
}

// The server lists people in the order of their ids. Within each part of the list, those who chose
// the emoji `first` lead, and then names decide.
export function showReactors(store, { conversation, seq }, first) {
  const path = `v1/conversations/${conversation}/entries/${seq}/reactions`;
  const order = (a, b) =>
    b.emoji.includes(first) - a.emoji.includes(first) ||
    store.name(a.user).localeCompare(store.name(b.user));
  async function read({ cursor }) {
    const part = await store.api.part(path, "reactors", { cursor });
    await Promise.all([store.users.learn(part.items.map(({ user }) => user)), styled]);
    part.items.sort(order);
    return part;
  }
  const reactorRow = ({ user: id, emoji }) =>
    row(
      personHead(
        store.user(id),
        id !== store.me.id && (() => showAbout(store, store.at(conversation), id)),
      ),
      el("div", { class: "reacted" }, emoji.join(" ")),
    );
  ask(t("whoHasReacted"), [
    new Listing({ read, row: reactorRow, empty: t("nobodyHasReacted") }).node,
  ]);
}
