// Beginning conversations.
import { actionList, field } from "../parts/controls.js";
import { ask } from "../parts/dialog.js";
import { Finder, Picker } from "../people/finder.js";
import { showGroups } from "../people/groups.js";
import { invite } from "../people/invitations.js";
import { writeTo } from "../people/person.js";

export function beginDirect(store) {
  const finder = new Finder(store, (user) => writeTo(store, user));
  ask("New conversation", [finder.node, actionList([
    { icon: "people", label: "New group", run: () => beginGroup(store) },
    { icon: "search", label: "Open groups", run: () => showGroups(store) },
    { icon: "keep", label: "Notes to yourself", run: () => writeTo(store, store.me) },
    store.mayInviteNewcomers && { icon: "link", label: "Invite somebody who is not here yet", run: () => invite(store) },
  ])], async () => writeTo(store, await finder.named(finder.query)), "Open");
}

export function beginGroup(store) {
  const title = field("Name of the group", { required: true, maxLength: 80 }), picker = new Picker(store);
  ask("New group", [title, picker.node],
    async () => store.enter(await store.api.group(title.control.value.trim(), await picker.ids())), "Make group");
}
