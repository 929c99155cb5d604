// The details of a conversation: own settings, what was shared, and the other person or the group.
import { loadScreens } from "../encryption/screens/load.js";
import { textNodes } from "../message/text.js";
import { go } from "../parts/address.js";
import {
  actionButton,
  actionList,
  avatar,
  button,
  handleOf,
  head,
  row,
  rows,
  switchRow,
} from "../parts/controls.js";
import { arrange, el, icon, refill } from "../parts/dom.js";
import { capital, momentOf } from "../parts/times.js";
import { t, withWords } from "../parts/words.js";
import { download } from "../people/data.js";
import { personActions, standingOf } from "../people/person.js";
import { linkCard } from "../people/invitations.js";
import { endingActions } from "./ending.js";
import { editGroup, groupSections } from "./group.js";
import { addPeople } from "./members.js";
import { ownActions } from "./mine.js";
import { presenceText, statusText } from "./presence.js";
import { mayChangeRetention, retentionSection } from "./retention.js";
import { Shared, tilesPart } from "./shared.js";

const TILES = 4;
const GROUPS = 10;

// A part that keeps the focus when it is made anew.
const section = (key, look, make) => ({
  key,
  look,
  make: () => el("div", { class: "parts" }),
  fill: (node) => refill(node, look, make),
});

function face(store, c) {
  const { peer } = c;
  const user = store.faceOf(c);
  const state = store.stateOf(peer);
  const { guestUntilMs } = store.account;
  const notes = [
    peer && [handleOf(user), capital(presenceText(store, peer))].filter(Boolean).join(". "),
    peer && statusText(store, peer),
    peer && standingOf(store, peer),
    c.isGroup && c.left && store.whyReadOnly(c),
    guestUntilMs && t("guestUntil", { when: momentOf(guestUntilMs) }),
  ].filter(Boolean);
  return section("face", [user, state, notes, c.description, c.isAdmin], () => [
    el(
      "div",
      { class: "face" },
      avatar(user, state),
      el("h3", { dir: "auto" }, store.titleOf(c)),
      c.description && el("div", { class: "soft" }, ...textNodes(store, { text: c.description })),
      ...notes.map((note) => el("p", { class: "soft text", dir: "auto" }, note)),
      c.isAdmin && button({ class: "plain" }, () => editGroup(store, c), t("editGroup")),
    ),
  ]);
}

function does(store, pane, c) {
  const [mute] = c.left ? [] : ownActions(store, c);
  const add = () =>
    Object.assign(actionButton({ icon: "add", label: t("add"), run: () => addPeople(store, c) }), {
      ariaLabel: t("addPeople"),
    });
  return section("does", [c.left, c.isMuted, c.isAdmin], () => [
    el(
      "div",
      { class: "does" },
      mute && actionButton(mute),
      actionButton({ icon: "search", label: t("search"), run: () => store.emit("search", c) }),
      actionButton({ icon: "pin", label: t("pinned"), run: () => pane.panel.show("pinned") }),
      c.isAdmin && !store.isConfined && add(),
    ),
  ]);
}

// The server's export has nothing of encrypted messages.
async function exportConversation(store, c) {
  if (!c.isEncrypted) return download(store.api, c.id);
  (await withWords(() => import("../encryption/export.js"), "encryption")).exportDecrypted(
    store,
    c,
  );
}

// A plain conversation has only the switch, which loads nothing until it is used.
function encryption(store, c) {
  const mayTurnOn =
    store.mayEncrypt &&
    !store.me.guest &&
    !store.whyReadOnly(c) &&
    (c.isAdmin || !c.isGroup) &&
    !c.members.some(({ user }) => store.user(user).bot);
  const turnOn = async () => {
    await (await loadScreens(store)).askToTurnOn(c);
    return false;
  };
  const offer = () => [rows(switchRow(t("encryptThis"), t("encryptThisNote"), false, turnOn))];
  const shown =
    store.screens?.detailsOf(c) || (mayTurnOn && !c.encryption && { look: 0, make: offer });
  return (
    shown &&
    section("encryption", shown.look, () => [
      el("section", { class: "group encryption" }, ...shown.make()),
    ])
  );
}

function own(store, c) {
  const actions = [
    ...(c.left ? [] : ownActions(store, c).slice(1)),
    { icon: "load", label: t("export"), run: () => exportConversation(store, c) },
  ];
  return section(
    "own",
    actions.map(({ label }) => label),
    () => [actionList(actions, "group")],
  );
}

function shared(pane, { pictures, count }) {
  const title = () =>
    button(
      { class: "title" },
      () => pane.panel.show("files"),
      el("h3", {}, t("picturesAndFiles")),
      count,
      icon("next"),
    );
  const parts = [{ key: "title", look: count, make: title }, tilesPart(pictures.slice(0, TILES))];
  return (
    count && {
      key: "shared",
      look: parts,
      make: () => el("section", { class: "group" }),
      fill: (node) => arrange(node, parts),
    }
  );
}

function person(store, c) {
  const groups = store
    .sorted()
    .filter((one) => one.isGroup && !one.left && one.members.some(({ user }) => user === c.peer));
  const groupRow = (one) =>
    row(
      head(
        avatar(store.faceOf(one)),
        store.titleOf(one),
        t("members", { count: one.memberCount }),
        () => go(one.id),
      ),
    );
  return section(
    "person",
    [
      store.user(c.peer),
      standingOf(store, c.peer),
      groups.map((one) => [store.faceOf(one), one.memberCount]),
    ],
    () => [
      groups.length > 0 &&
        el(
          "section",
          { class: "group" },
          el("div", { class: "title" }, el("h3", {}, t("groupsYouShare")), String(groups.length)),
          el("ul", { class: "people" }, ...groups.slice(0, GROUPS).map(groupRow)),
        ),
      actionList(personActions(store, store.user(c.peer)), "group"),
    ],
  );
}

function group(store, c, invited) {
  const look = [
    c.role,
    c.open,
    c.openHistory,
    c.openPast,
    c.adminsOnly,
    c.membersReply,
    c.isEncrypted,
    c.memberCount,
    store.account.mayInvite,
    store.mayInviteNewcomers,
    store.registration.open,
    c.members.map(({ user, role }) => [
      store.user(user),
      presenceText(store, user),
      statusText(store, user),
      role,
    ]),
  ];
  return section("group", look, () => groupSections(store, c, invited));
}

function ending(store, c) {
  const actions = endingActions(store, c);
  const labels = actions.map(({ label }) => label);
  return labels.length > 0 && section("ending", labels, () => [actionList(actions, "group")]);
}

export function details({ store, pane, c }) {
  const found = new Shared(store, c);
  let invitation;
  async function findInvitation() {
    const all = await store.api.all("v1/invites", "invites");
    invitation = all.find(
      ({ conversation, guestUntilMs }) => conversation === c.id && !guestUntilMs,
    );
    store.changed();
  }
  const invited = () => store.retries.run("invitation", findInvitation);
  if (store.link.isReady) store.learn(c.id); // no entry tells of the operator's rules for retention
  store
    .loadAccount()
    .then(() => c.isAdmin && store.account.mayInvite && store.link.isReady && invited());
  return {
    title: t("details"),
    paint: (node) =>
      arrange(node, [
        face(store, c),
        does(store, pane, c),
        encryption(store, c),
        c.isAdmin &&
          !c.isEncrypted &&
          invitation && { key: "link", look: invitation.url, make: () => linkCard(invitation) },
        shared(pane, found),
        c.isGroup && !c.left && group(store, c, invited),
        !c.left &&
          section("kept", [c.retention, mayChangeRetention(store, c)], () => [
            retentionSection(store, c),
          ]),
        own(store, c),
        c.peer && person(store, c),
        ending(store, c),
      ]),
  };
}
