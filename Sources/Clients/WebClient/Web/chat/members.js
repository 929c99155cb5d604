// The members of a group: their roles, adding and removing them, and how far they have read.
import { Failure, messageOf } from "../data/failure.js";
import { isWebhook } from "../data/users.js";
import { avatar, handleOf, head, personHead, row, tag } from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { Listing } from "../parts/listing.js";
import { capital } from "../parts/times.js";
import { t } from "../parts/words.js";
import { Picker } from "../people/picker.js";
import { showPerson } from "../people/person.js";
import { presenceText, statusText } from "./presence.js";

const ROLES = { OWNER: t("owner"), ADMIN: t("admin") };

// The user, the owner, the admins, the rest; each by name.
export function inOrder(store, members) {
  const rank = ({ user, role }) => (user === store.me.id ? 0 : { OWNER: 1, ADMIN: 2 }[role] || 3);
  return members.toSorted(
    (a, b) => rank(a) - rank(b) || store.name(a.user).localeCompare(store.name(b.user)),
  );
}

export function memberRow(store, c, { user: id, role }) {
  const user = store.user(id);
  const isOwner = c.role === "OWNER";
  const isPlain = role === "MEMBER";
  const isMe = id === store.me.id;
  const remove = () =>
    warn(
      t("removeQuestion", { name: user.displayName }),
      [isWebhook(user) ? t("revokeWebhookEffect") : t("removeEffect")],
      async () =>
        c.isEncrypted
          ? (await store.loadEncryption()).removeMember(c, id)
          : store.api.removeMember(c.id, id),
      t("remove"),
    );
  const show = () =>
    showPerson(
      store,
      user,
      [
        isOwner &&
          !user.guest &&
          !(user.restricted && isPlain) &&
          !isWebhook(user) && {
            icon: "key",
            label: isPlain ? t("makeAdmin") : t("makeOrdinaryMember"),
            run: () => store.api.putMember(c.id, id, isPlain ? "ADMIN" : "MEMBER"),
          },
        (isOwner || (c.isAdmin && isPlain)) && {
          icon: "leave",
          label: t("removeFromTheGroup"),
          isBad: true,
          run: remove,
        },
      ],
      c.encryption && store.screens?.safetyParts(c, id),
    );
  const state = isMe ? t("you") : !user.guest && !user.bot && capital(presenceText(store, id));
  const status = statusText(store, id);
  const note = status ? [state || handleOf(user), status].join(" · ") : state;
  return row(
    note
      ? head(avatar(user, store.stateOf(id)), user.displayName, note, !isMe && show)
      : personHead(user, show, store.stateOf(id)),
    tag(ROLES[role]),
  );
}

// Whoever left an open group could join it again. Of a large group only the first members are
// known, so this is also offered for its later ones, whom the same call removes.
export function bar(store, c, { id, displayName: name }) {
  warn(
    t("barQuestion", { name }),
    [t("barEffect")],
    async () => {
      await store.api.removeMember(c.id, id);
      return () => toast(t("isBarred", { name }));
    },
    t("bar"),
  );
}

// A part of the members or of their marks, with their names.
export async function partOf(store, c, list, fields) {
  const part = await store.api.part(`v1/conversations/${c.id}/${list}`, list, fields);
  await store.users.learn(part.items.map(({ user }) => user));
  return part;
}

export function showMembers(store, c) {
  ask(t("membersTitle"), [
    new Listing({
      read: (fields) => partOf(store, c, "members", fields),
      row: (member) => memberRow(store, c, member),
    }).node,
  ]);
}

export function showReaders(store, c, { seq, from }) {
  let members;
  const read = async (fields) => {
    const { items, cursor } = await partOf(store, c, "marks", fields);
    members ??=
      items.length && c.memberCount > c.members.length
        ? await store.api.all(`v1/conversations/${c.id}/members`, "members")
        : c.members;
    // The marks of a new member begin behind all that was said before.
    const skipped = new Set([
      from,
      store.me.id,
      ...members.filter(({ joinedSeq }) => joinedSeq > seq).map(({ user }) => user),
    ]);
    return {
      cursor,
      items: items
        .filter(({ user, delivered }) => !skipped.has(user) && delivered >= seq)
        .sort((a, b) => b.read - a.read),
    };
  };
  const markRow = (mark) =>
    row(
      personHead(store.user(mark.user)),
      tag(mark.read >= seq ? t("hasRead") : capital(t("delivered"))),
    );
  ask(t("whoHasReadIt"), [new Listing({ read, row: markRow, empty: t("nobodyHasIt") }).node]);
}

export async function isMember(store, c, id) {
  const part = await store.api.part(`v1/conversations/${c.id}/members`, "members", {
    cursor: id,
    limit: 1,
  });
  return part.items[0]?.user === id;
}

export async function addMembers(store, c, ids) {
  if (c.encryption && ids.some((id) => store.user(id).bot))
    throw new Failure(t("noBotsInEncrypted"));
  if (c.encryption) return ids.length && (await store.loadEncryption()).addMembers(c, ids);
  for (const id of ids) {
    // The page knows only the first members, and adding an admin again would demote them.
    if (await isMember(store, c, id)) continue;
    await store.api.putMember(c.id, id).catch((problem) => {
      throw new Failure(`${t("wasNotAdded", { name: store.name(id) })} ${messageOf(problem)}`);
    });
  }
}

export function addPeople(store, c) {
  const picker = new Picker(
    store,
    c.members.map((member) => member.user),
    { hidesBots: Boolean(c.encryption) },
  );
  ask(
    t("addPeople"),
    [c.encryption && t("addToEncrypted"), picker.node],
    async () => addMembers(store, c, await picker.ids()),
    t("add"),
  );
}
