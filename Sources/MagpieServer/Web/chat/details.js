// The panel beside the open conversation: own settings, and the other person or the group.
import { actionButton, actionList, avatar, handleOf } from "../parts/controls.js";
import { $, counted, el, refill, showColumn } from "../parts/dom.js";
import { momentOf } from "../parts/times.js";
import { personActions, standingOf } from "../people/person.js";
import { groupSections } from "./group.js";
import { ownActions } from "./mine.js";

export class Details {
  constructor(store, current, closeConversation) {
    Object.assign(this, { store, current, closeConversation });
    for (const id of ["open-head", "people", "details-back", "details-close"]) $(id).onclick = () => this.toggle();
  }

  get isOpen() { return Boolean($("details").offsetParent); }

  toggle() {
    if (this.isOpen) {
      this.hide();
      showColumn("talk");
      return $("people").focus();
    }
    $("details").hidden = false;
    $("people").ariaPressed = "true";
    showColumn("details");
    this.paint();
    ($("details-back").offsetParent ? $("details-back") : $("details-close")).focus();
    this.store.loadAccount();
  }

  hide() {
    $("details").hidden = true;
    $("people").ariaPressed = "false";
    refill($("details-body"), null, () => []);
  }

  paint() {
    if ($("details").hidden) return;
    const { store } = this, c = this.current(), face = store.faceOf(c), peer = store.peer(c), isGroup = c.kind === "GROUP";
    const { pinned, archived, markedUnread } = c.mine, { guestUntilMs, mayInvite } = store.account;
    const notes = [
      ...(peer ? [handleOf(face), standingOf(store, peer)] : []),
      isGroup && (c.left ? store.whyReadOnly(c) : counted(c.memberCount, "member")),
      guestUntilMs && `You are a guest until ${momentOf(guestUntilMs)}.`,
    ].filter(Boolean);
    const look = [
      face, notes, c.isMuted, pinned, archived, markedUnread, c.role, c.open, c.openHistory, c.adminsOnly, mayInvite, store.mayInviteNewcomers,
      c.members.map(({ user, role }) => [store.user(user), store.stateOf(user), role]),
    ];
    refill($("details-body"), look, () => [
      el("div", { class: "face" }, avatar(face, store.stateOf(peer)), el("h3", { dir: "auto" }, store.titleOf(c)), ...notes.map((note) => el("p", { class: "soft" }, note))),
      !c.left && el("div", { class: "does" }, ...ownActions(store, c, this.closeConversation).map((action) => actionButton(action))),
      peer && actionList(personActions(store, face), "group"),
      ...(isGroup && !c.left ? groupSections(store, c) : []),
    ]);
  }
}
