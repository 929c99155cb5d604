// The open conversation: its head, its log, its composer and the panel beside it.
import { loadCalls } from "../calls/screens/load.js";
import { Composer } from "../compose/composer.js";
import { number } from "../data/entry.js";
import { ignoreExpected, messageOf } from "../data/failure.js";
import { taggedName } from "../data/users.js";
import { listenToMessages, listenToNames } from "../message/gestures.js";
import { isShown, messageLine } from "../message/summary.js";
import { threadLabel } from "../message/thread.js";
import { goToList } from "../parts/address.js";
import { avatar } from "../parts/controls.js";
import { attempt, tell } from "../parts/dialog.js";
import { $, hasKeyboard, icon, refill, say, showColumn } from "../parts/dom.js";
import { bounded, listed, t, withWords } from "../parts/words.js";
import { Log } from "./log.js";
import { Panel } from "./panel.js";
import { presenceText, statusText, typingText } from "./presence.js";
import { Selection } from "./selection.js";

const CROWD = 3;

export class Pane {
  store;
  selection;
  panel;
  log;
  composer;
  current = null; // This conversation is open.
  goal; // This {seq, isThread?, isUnreadFrom?} is shown once the history has loaded.
  watched; // The presence of these members has been asked for.

  constructor(store) {
    this.store = store;
    this.selection = new Selection(store);
    this.panel = new Panel(store, this);
    this.log = new Log(store, this.selection);
    this.composer = new Composer(store, () => this.log.toEnd({ hasSent: true }));
    listenToMessages(store, this);
    listenToNames(store, this);
    $("back").onclick = goToList;
    $("ring").onclick = () => attempt(async () => (await loadCalls(store)).offer(this.current));
    $("call").onclick = () =>
      attempt(async () => (await withWords(() => import("./call.js"))).call(store, this.current));
    $("threads").onclick = () => this.panel.show("threads");
    $("next-thread").onclick = () =>
      attempt(async () =>
        (await withWords(() => import("./round.js"))).openUnreadThread(store, this.current),
      );
    $("newest").onclick = () => {
      this.log.toEnd();
      if (hasKeyboard) $("text").focus();
    };
    $("newest").onpointerdown = (event) => event.preventDefault(); // a phone's keyboard stays
    store.link.addEventListener("ready", () => this.current && this.load(this.current));
    // The log changes whenever it scrolls, so screen readers hear of new messages from here.
    store.addEventListener("news", ({ detail: entry }) => {
      const { conversation, from, message } = entry;
      const author = store.user(from);
      const who = taggedName(author) + (entry.thread ? `, ${threadLabel(store, entry)}` : "");
      if (conversation === this.current?.id && this.current.isOnShow(entry))
        $("heard").textContent = `${who}: ${messageLine(store, message, author)}`;
    });
    store.addEventListener("people", () => this.watch());
    store.addEventListener("restored", () => {
      if (!this.current) return;
      this.panel.hide();
      this.selection.clear();
      this.log.open(this.current);
      this.showParts();
    });
    store.addEventListener("erased", () => $("heard").replaceChildren());
    this.showParts();
  }

  // At the first unread message, where the reader has left, or at the newest; with `seq`, at that
  // one, or with `isThread` in the thread that it begins.
  async open(c, seq, isThread) {
    const unreadFrom = c !== this.current && c.mine.markedUnread && number(c.mine.unreadFrom);
    if (c !== this.current) {
      this.leave();
      this.current = c;
      this.log.open(c);
      this.composer.open(c);
      // A link to another message leaves the place that the user has marked.
      const change = { markedUnread: false, ...(unreadFrom && { unreadFrom: 0 }) };
      if (unreadFrom ? !seq || seq === unreadFrom : c.mine.markedUnread)
        this.store.setMine(c, change).catch(ignoreExpected);
    }
    this.showParts();
    this.goal = seq ? { seq, isThread } : unreadFrom && { seq: unreadFrom, isUnreadFrom: true };
    this.log.expect(Boolean(this.goal));
    this.log.resume();
    this.composer.paint(this.selection.isOn);
    this.store.changed();
    if (hasKeyboard && !seq) $("text").focus();
    await this.load(c);
  }

  // Also after each new connection.
  async load(c) {
    this.watched = null;
    this.watch();
    // No frame tells that somebody has claimed their imported account.
    this.store.users.renew(
      c.members.map(({ user }) => user).filter((id) => this.store.user(id).unclaimed),
    );
    await this.store.catchUp(c);
    const { goal } = this;
    if (c !== this.current || !goal) return;
    try {
      const isThere = await this.show(c, goal);
      if (goal === this.goal) this.goal = 0;
      if (!isThere) tell(t("messageIsGone"), t("messageIsGoneWhy"));
    } catch (problem) {
      if (goal === this.goal) this.log.giveUp();
      if (problem.code !== "offline") tell(t("thatDidNotWork"), messageOf(problem));
    }
  }

  // Answers whether the message is there. A hidden reply opens its thread, with the root beside it.
  async show(c, goal) {
    const { seq, isThread, isUnreadFrom } = goal;
    const { store } = this;
    const { history } = c;
    // Pages leave hidden replies out, so only the server can tell of a message that they lack.
    const mayBeReply = c.threads.exist || (store.link.isReady && !history.holdsAllAfter(seq - 1));
    const entry = history.find(seq) ?? (mayBeReply && !isThread ? await history.fetch(seq) : null);
    if (c !== this.current || goal !== this.goal) return true;
    if (!isThread && !(entry?.isHidden && !entry.message?.erased))
      return isUnreadFrom ? this.log.showUnreadFrom(seq) : this.log.show(seq);
    const root = entry?.thread ?? seq;
    await this.panel.show("thread", { root, seq: entry?.thread ? seq : 0, isAddressed: true });
    if (c === this.current) this.log.jumpTo(root).catch(ignoreExpected);
    return true;
  }

  // Again when the members change.
  watch() {
    const c = this.current;
    const users = c?.members.map((member) => member.user);
    if (!c || this.watched === String(users)) return;
    this.watched = String(users);
    this.store.link.tell({ watch: { conversations: [c.id], users } });
  }

  leave() {
    const c = this.current;
    if (!c) return;
    this.composer.leave();
    this.panel.hide();
    this.selection.clear();
    this.log.leave();
    $("heard").replaceChildren();
    this.store.link.tell({ unwatch: { conversations: [c.id] } });
    this.current = null;
    this.showParts();
  }

  showParts() {
    for (const id of ["open", "entries", "write"]) $(id).hidden = !this.current;
    $("pane-empty").hidden = Boolean(this.current);
    $("hello").hidden = true;
    showColumn(this.current ? "talk" : "side");
  }

  paint() {
    const { store, current: c } = this;
    if (!c) return;
    if (!c.kind) return goToList();
    const { history } = c;
    const isEmpty =
      c.peer &&
      !c.expiredSeq &&
      history.isLoaded &&
      !history.isBehind &&
      !history.moreBefore &&
      !history.entries.some((entry) => isShown(entry, c)) &&
      !store.outbox.of(c).length &&
      !store.whyReadOnly(c);
    $("hello").hidden = !isEmpty;
    $("entries").hidden = Boolean(isEmpty);
    if (isEmpty)
      import("./hello.js")
        .then(({ paintHello }) => c === this.current && paintHello(store, c))
        .catch(ignoreExpected);
    this.paintHead(c);
    this.selection.paint();
    this.composer.paint(this.selection.isOn);
    this.panel.paint();
    this.paintNextThread(c);
    this.log.paint();
  }

  // It counts the replies that wait in other threads than the open one.
  paintNextThread({ threads, history: { aside } }) {
    const count = threads.countBesides(aside?.root);
    $("next-thread").hidden = count <= 0;
    $("entries").classList.toggle("with-replies", count > 0);
    say($("next-thread").lastChild, count > 0 && t("newReplies", { count: bounded(count) }));
  }

  paintHead(c) {
    const { store } = this;
    const face = store.faceOf(c);
    const state = store.stateOf(c.peer);
    const isTyping = store.link.isReady && c.typists().length > 0;
    const here =
      c.isGroup && !c.left && store.link.isReady
        ? c.members
            .map(({ user }) => user)
            .filter((id) => id !== store.me.id && store.stateOf(id) === "ONLINE")
        : [];
    const crowd = here.slice(0, CROWD).map((id) => store.user(id));
    const about = c.left
      ? [t("youLeft")]
      : c.isNotes
        ? [t("forYouAlone")]
        : c.peer
          ? [face.bot ? t("bot") : presenceText(store, c.peer), statusText(store, c.peer)]
          : [
              t("members", { count: c.memberCount }),
              c.open ? t("openGroupTag") : c.openHistory && t("openHistoryTag"),
              here.length && t("hereCount", { count: here.length }),
            ];
    refill($("open-avatar"), [face, state], () => [avatar(face, state)]);
    refill($("crowd"), crowd, () => crowd.map((user) => avatar(user)));
    Object.assign($("crowd"), {
      hidden: !crowd.length,
      title: listed(crowd.map((user) => user.displayName)),
    });
    refill($("open-lock"), !c.encryption, () => [c.encryption && icon("lock", t("encrypted"))]);
    say($("open-title"), store.titleOf(c));
    say($("open-state"), isTyping ? typingText(store, c) : about.filter(Boolean).join(", "));
    $("open-state").classList.toggle("typing", isTyping);
    $("threads").hidden = c.left;
    const mayCall = !(c.isNotes || face.bot || store.whyReadOnly(c));
    $("ring").hidden = !(mayCall && store.hasCalls);
    $("call").hidden = !(mayCall && store.roomPrefix);
    $("pane").classList.toggle("two", !c.isGroup);
  }
}
