// The details of a group: its members, the ways in, and the owners' switches.
import { actionList, personHead, row, rows, switchRow, tag } from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { Picker } from "../people/finder.js";
import { invite } from "../people/invitations.js";
import { showPerson } from "../people/person.js";

const ROLES = { OWNER: "Owner", ADMIN: "Admin" };

export function groupSections(store, c) {
  const isMember = !store.me.guest, section = (...parts) => el("section", { class: "group" }, ...parts);
  return [
    c.isAdmin && isMember && actionList([
      { icon: "add", label: "Add people", run: () => addPeople(store, c) },
      store.account.mayInvite && { icon: "link", label: "Invite with a link", run: () => invite(store, { group: c }) },
      store.mayInviteNewcomers && { icon: "clock", label: "Invite a guest", run: () => invite(store, { group: c, isForGuests: true }) },
    ], "group"),
    section(c.role === "OWNER" && isMember ? switches(store, c) : el("p", { class: "note" }, whoReads(c))),
    section(el("div", { class: "title" }, el("h3", {}, "Members")),
      el("ul", { class: "people" }, ...c.members.map((member) => memberRow(store, c, member))),
      actionList([c.memberCount > c.members.length && { icon: "people", label: "All members", run: () => showMembers(store, c) }])),
    isMember && actionList([{ icon: "leave", label: "Leave this group", isBad: true, run: () => leave(store, c) }], "group"),
  ];
}

function whoReads(c) {
  if (c.open) return "Everyone on this server but guests can find, read and join this group.";
  return c.openHistory ? "Newcomers can read what was said since the history was opened." : "Newcomers read only what is said after they join.";
}

// Whatever lets more people read is asked about first.
function switches(store, c) {
  const setting = (key, label, note, question) => switchRow(label, note, c[key], (isOn) => {
    const set = () => store.api.changeGroup(c.id, { [key]: isOn });
    if (!isOn || !question) return set();
    ask(question, [`${note} This holds for what is said from now on.`], set, "Open");
    return false;
  });
  return rows(
    setting("open", "Open group", "Everyone but guests can find, read and join it.", "Open the group?"),
    !c.open && setting("openHistory", "Open history", "Newcomers can read earlier messages.", "Open the history?"),
    setting("adminsOnly", "Only admins write", "The other members read."));
}

function memberRow(store, c, { user: id, role }) {
  const user = store.user(id), isOwner = c.role === "OWNER", isPlain = role === "MEMBER";
  const remove = () => warn(`Remove ${user.displayName}?`, ["They can return only when an admin adds them."], () => store.api.removeMember(c.id, id), "Remove");
  const show = () => showPerson(store, user, [
    isOwner && !user.guest && { icon: "key", label: isPlain ? "Make admin" : "Make ordinary member", run: () => store.api.putMember(c.id, id, isPlain ? "ADMIN" : "MEMBER") },
    (isOwner || (c.isAdmin && isPlain)) && { icon: "leave", label: "Remove from the group", isBad: true, run: remove },
  ]);
  return row(personHead(user, id !== store.me.id && show, store.stateOf(id)), tag(ROLES[role]));
}

// Whoever left an open group could join it again. Of a large group only the first members are known,
// so this also holds for its later ones, whom the same call removes.
export function mayBar(store, c, user) {
  return c.open && c.isAdmin && user.id !== store.me.id && !user.deleted && !c.members.some((member) => member.user === user.id);
}

export function bar(store, c, user) {
  warn(`Bar ${user.displayName} from the group?`, ["They are out, and can return only when an admin adds them. Their messages stay."], async () => {
    await store.api.removeMember(c.id, user.id);
    return () => toast(`${user.displayName} is barred`);
  }, "Bar");
}

function showMembers(store, c) {
  const read = async (fields) => {
    const part = await store.api.part(`v1/conversations/${c.id}/members`, "members", fields);
    await store.learnNames(part.items.map((member) => member.user));
    return part;
  };
  ask("Members", [new Listing({ read, row: (member) => memberRow(store, c, member) }).node]);
}

async function isMember(store, c, id) {
  const part = await store.api.part(`v1/conversations/${c.id}/members`, "members", { cursor: id, limit: 1 });
  return part.items[0]?.user === id;
}

function addPeople(store, c) {
  const members = c.members.map((member) => member.user), picker = new Picker(store, members);
  ask("Add people", [picker.node], async () => {
    for (const id of await picker.ids()) {
      // The page knows only the first members, and adding an admin again would demote them.
      if (await isMember(store, c, id)) continue;
      await store.api.putMember(c.id, id).catch((problem) => { throw new Error(`${store.name(id)} was not added. ${problem.message}`); });
    }
  }, "Add");
}

function leave(store, c) {
  warn(`Leave “${store.titleOf(c)}”?`, ["You keep what was said until now, under “Groups you left”, and see nothing new."],
    () => store.api.removeMember(c.id, store.me.id), "Leave");
}
