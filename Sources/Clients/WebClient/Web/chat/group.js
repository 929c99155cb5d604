// The details of a group: the ways in, webhooks, the owners' switches, its name and picture.
import { actionList, avatar, field, rows, switchRow } from "../parts/controls.js";
import { ask, copy, warn } from "../parts/dialog.js";
import { el, refill } from "../parts/dom.js";
import { showPage } from "../parts/pages.js";
import { t, withWords } from "../parts/words.js";
import { invitationList, invite } from "../people/invitations.js";
import { pictureChoice } from "../people/picture.js";
import { inOrder, memberRow, showMembers } from "./members.js";

// `made` hears of a new invitation, and of one that was revoked.
export function groupSections(store, c, made) {
  const isMember = !store.me.guest;
  const isOwner = c.role === "OWNER" && isMember;
  const section = (...parts) => el("section", { class: "group" }, ...parts);
  // The server knows every link, so none may lead into an encrypted group.
  const hasLinks = c.isAdmin && isMember && !c.isEncrypted;
  return [
    hasLinks &&
      actionList(
        [
          store.account.mayInvite && {
            icon: "link",
            label: t("inviteWithALink"),
            run: () => invite(store, { group: c, made }),
          },
          store.mayInviteNewcomers && {
            icon: "clock",
            label: t("inviteAGuest"),
            run: () => invite(store, { group: c, isForGuests: true }),
          },
          c.role === "OWNER" && {
            icon: "link",
            label: t("linksToThisGroup"),
            run: () =>
              showPage(t("linksToThisGroup"), [
                invitationList(store, { conversation: c.id, revoked: made }).node,
              ]),
          },
        ],
        "group",
      ),
    hasLinks &&
      !store.account.mayInvite &&
      section(
        el("p", { class: "note" }, t("onlyOperatorsInvite")),
        actionList([
          store.registration.open && {
            icon: "copy",
            label: t("copySignUp"),
            run: () => copy(`${location.origin}${location.pathname}#signup`, t("linkCopied")),
          },
        ]),
      ),
    section(
      el("div", { class: "title" }, el("h3", {}, t("membersTitle")), String(c.memberCount)),
      el(
        "ul",
        { class: "people" },
        ...inOrder(store, c.members).map((member) => memberRow(store, c, member)),
      ),
      actionList([
        c.memberCount > c.members.length && {
          icon: "people",
          label: t("allMembers"),
          run: () => showMembers(store, c),
        },
      ]),
      el("p", { class: "note" }, t("whoIsSeenHere")),
    ),
    hasLinks &&
      actionList(
        [
          {
            icon: "plug",
            label: t("webhooks"),
            run: async () =>
              (await withWords(() => import("../programs/webhooks.js"), "server")).showWebhooks(
                store,
                c,
              ),
          },
        ],
        "group",
      ),
    section(
      isOwner && switches(store, c),
      (!isOwner || (c.open && c.openPast)) && el("p", { class: "note" }, whoReads(c)),
      actionList([
        isOwner &&
          !c.openPast &&
          !c.isEncrypted && {
            icon: "clock",
            label: t("openPast"),
            run: () => askToOpenPast(store, c),
          },
      ]),
    ),
  ];
}

function askToOpenPast(store, c) {
  warn(
    t("openPastQuestion", { name: store.titleOf(c) }),
    [c.open ? t("openPastToAll") : t("openPastEffect"), t("openPastStays")],
    async () => store.describe([await store.api.changeGroup(c.id, { openPast: true })]),
    t("openIt"),
  );
}

function whoReads(c) {
  if (c.openPast)
    return c.open ? `${t("readsOpenGroup")} ${t("readsOpenPast")}` : t("readsOpenPast");
  if (c.open) return t("readsOpenGroup");
  return c.openHistory ? t("readsOpenHistory") : t("readsClosed");
}

// Whatever lets more people read is asked about first.
function switches(store, c) {
  const setting = (key, label, note, question) =>
    switchRow(label, note, c[key], (isOn) => {
      const set = () => store.api.changeGroup(c.id, { [key]: isOn });
      if (!isOn || !question) return set();
      ask(question, [`${note} ${t("holdsFromNow")}`], set, t("openIt"));
      return false;
    });
  return rows(
    (c.open || !c.isEncrypted) &&
      setting("open", t("openGroup"), t("openGroupNote"), t("openTheGroup")),
    !c.open &&
      (c.openHistory || !c.isEncrypted) &&
      setting(
        "openHistory",
        t("openHistory"),
        c.openPast ? t("readsOpenPast") : t("openHistoryNote"),
        t("openTheHistory"),
      ),
    setting("adminsOnly", t("onlyAdminsWrite"), t("adminsOnlyNote")),
    c.adminsOnly && setting("membersReply", t("membersReply"), t("membersReplyNote")),
  );
}

export function editGroup(store, c) {
  const title = field(t("nameOfTheGroup"), { value: c.title, required: true, maxLength: 80 });
  const description = field(
    t("description"),
    { value: c.description, maxLength: 500, rows: 3 },
    "textarea",
  );
  const face = el("div", { class: "face" });
  let picture = { blob: c.avatar, url: c.avatarUrl };
  const paint = () =>
    refill(face, picture, () => [
      avatar({ ...store.faceOf(c), avatarUrl: picture.url }),
      pictureChoice(store, picture.blob, (chosen) => {
        picture = chosen;
        paint();
      }),
    ]);
  paint();
  ask(
    t("group"),
    [face, title, description],
    async () => {
      const wanted = {
        title: title.control.value.trim(),
        description: description.control.value.trim(),
        avatar: picture.blob,
      };
      const changes = Object.entries(wanted).filter(([key, value]) => value !== c[key]);
      if (changes.length)
        await store.describe([await store.api.changeGroup(c.id, Object.fromEntries(changes))]);
    },
    t("save"),
  );
}
