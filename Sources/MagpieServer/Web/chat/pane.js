// The open conversation: its head, its entries, paging.
import { avatar } from "../parts/controls.js";
import { copy, tell } from "../parts/dialog.js";
import { $, counted, el, hasKeyboard, refill, showColumn } from "../parts/dom.js";
import { dayOf, lastSeen } from "../parts/times.js";
import { report } from "../people/person.js";
import { Composer } from "./composer.js";
import { Details } from "./details.js";
import { bar, mayBar } from "./group.js";
import { beginsRun, messageNode, pendingNode } from "./message.js";
import { eventText } from "./summary.js";

const FOUND_MS = 2500;

export class Pane {
  constructor(store, close) {
    this.store = store;
    this.current = null;
    this.composer = new Composer(store, () => { this.paint(); this.toEnd(); });
    this.details = new Details(store, () => this.current, close);
    this.nodes = new Map(); // key → {node, look}
    $("back").onclick = () => close();
    $("entries").onscroll = () => this.scrolled();
    $("entries").onkeydown = (event) => this.walk(event);
    $("newest").onclick = () => { this.toEnd(); if (hasKeyboard) $("text").focus(); };
    $("viewer").onclick = () => $("viewer").close();
    this.leave();
  }

  // At the newest message, or at an older one among its neighbours.
  async open(conversation, seq) {
    if (conversation !== this.current) {
      this.leave();
      this.current = conversation;
      this.showParts(true);
      this.composer.open(conversation);
      if (conversation.mine.markedUnread) this.store.setMine(conversation, { markedUnread: false }).catch(() => {});
    }
    this.watch();
    this.paint();
    if (hasKeyboard && !seq) $("text").focus();
    let problem = null;
    const around = seq && this.store.loadAround(conversation, seq).catch((error) => { problem = error; });
    try { await Promise.all([this.store.load(conversation), around]); } catch { /* offline: opened again when back */ }
    if (conversation !== this.current) return;
    this.paint();
    if (problem) return tell("This message cannot be shown", problem.message);
    if (seq) return this.show(seq);
    this.toEnd();
    await this.fill();
  }

  // The connection is there again; who reads old messages stays with them.
  async reopen() {
    const c = this.current;
    if (!c.context) return this.open(c);
    this.watch();
    try { await this.store.load(c); } catch { /* offline again */ }
    this.paint();
  }

  show(seq) {
    const node = this.nodes.get(`e${seq}`)?.node;
    if (!node) return tell("This message is not there any more", "It may have been erased.");
    node.scrollIntoView({ block: "center" });
    node.focus({ preventScroll: true });
    node.classList.add("found");
    setTimeout(() => node.classList.remove("found"), FOUND_MS);
    $("newest").hidden = this.isAtEnd;
    this.scrolled();
  }

  watch() {
    const c = this.current;
    this.store.socket.tell({ watch: { conversations: [c.id], users: c.members.map((m) => m.user).slice(0, 100) } });
  }

  leave() {
    this.composer.leave();
    this.details.hide();
    const c = this.current;
    if (c) {
      c.context = null;
      this.store.socket.tell({ unwatch: { conversations: [c.id], users: [] } });
    }
    this.current = null;
    this.isOld = false; // old messages are painted, not the newest
    this.holdsEnd = false;
    this.nodes.clear();
    $("entries").replaceChildren();
    $("newest").hidden = true;
    this.showParts(false);
  }

  showParts(isOpen) {
    for (const part of $("pane").children) part.hidden = isOpen === (part === $("pane-empty"));
    showColumn(isOpen ? "talk" : "side");
  }

  // ---- place and reading ----

  get toBottom() { const box = $("entries"); return box.scrollHeight - box.scrollTop - box.clientHeight; }
  // The end of old messages, also of such that are still painted, is not the conversation's.
  get isAtEnd() { return !this.current?.context && !this.isOld && this.toBottom < 60; }

  toEnd() {
    const box = $("entries");
    if (this.current?.context) {
      this.current.context = null;
      this.paint();
    }
    box.scrollTop = box.scrollHeight;
    this.holdsEnd = true;
    $("newest").hidden = true;
    this.seen();
  }

  // A keyboard or the details took room, or the column came into sight. Who was at the end stays there.
  resized() {
    this.paint();
    if (this.holdsEnd && !this.current?.context) this.toEnd();
  }

  // Read means: open, at the end, and the tab is looked at.
  seen() {
    const isLookedAt = document.visibilityState === "visible" && document.hasFocus() && $("entries").offsetParent;
    if (this.current?.isLoaded && isLookedAt && this.isAtEnd) this.store.sendMarks(this.current, true);
  }

  async scrolled() {
    if (!this.current || !$("entries").offsetParent) return;
    this.holdsEnd = this.isAtEnd;
    if (this.holdsEnd) { $("newest").hidden = true; this.seen(); }
    while ($("entries").scrollTop < 200 && this.current && await this.store.loadOlder(this.current)) this.paint();
    while (this.current?.context && this.toBottom < 200 && await this.store.loadNewer(this.current)) this.paint();
  }

  // Pages of edits and erasures show little; more until the box is full.
  async fill() {
    const c = this.current, box = $("entries");
    while (this.current === c && c.moreBefore && box.offsetParent && box.scrollHeight <= box.clientHeight && await this.store.loadOlder(c)) {
      this.paint();
      this.toEnd();
    }
  }

  // ---- painting: a node is kept while its entry, tick and neighbours look the same ----

  paintHead() {
    const c = this.current, store = this.store;
    const title = store.titleOf(c), peer = store.peer(c), isNotes = store.isNotes(c);
    const presence = peer && store.presence.get(peer);
    const face = store.faceOf(c);
    refill($("open-avatar"), [face, presence?.state], () => [avatar(face, presence?.state)]);
    $("open-title").textContent = title;
    const typing = [...c.typing.keys()].map((id) => store.name(id));
    const state = c.left ? "you are no longer a member"
      : isNotes ? "for you alone"
        : !peer ? `${counted(c.memberCount, "member")}${c.open ? ", open group" : c.openHistory ? ", open history" : ""}`
          : presence?.state === "ONLINE" ? "online" : presence?.state === "AWAY" ? "away" : lastSeen(Number(presence?.lastSeenMs || 0));
    $("open-state").textContent = !typing.length ? state : peer ? "typing…" : `${typing.slice(0, 3).join(", ")} typing…`;
    $("open-state").classList.toggle("typing", typing.length > 0);
    $("pane").classList.toggle("two", c.kind === "DIRECT");
  }

  paint() {
    const c = this.current;
    if (!c) return;
    this.details.paint();
    if (!$("entries").offsetParent) return; // behind another column, where nothing can be measured
    const wasAtEnd = this.isAtEnd, box = $("entries"), stay = wasAtEnd ? null : this.firstInSight();
    this.paintHead();
    this.composer.paint();
    const wanted = this.wantedNodes(c), keep = new Set(wanted);
    for (const child of [...box.children]) if (!keep.has(child)) child.remove();
    wanted.forEach((node, index) => { if (box.children[index] !== node) box.insertBefore(node, box.children[index] || null); });
    for (const [key, { node }] of this.nodes) if (!keep.has(node)) this.nodes.delete(key);
    this.isOld = Boolean(c.context);
    Object.assign($("newest-count"), { textContent: c.unread, hidden: !c.unread });
    if (wasAtEnd) return this.toEnd();
    const anchor = stay && this.nodes.get(stay.key)?.node;
    if (anchor) box.scrollTop += anchor.getBoundingClientRect().top - stay.top;
    if (c.unread || c.context) $("newest").hidden = false;
  }

  firstInSight() {
    const top = $("entries").getBoundingClientRect().top;
    for (const node of $("entries").querySelectorAll(".msg, .event")) {
      const { top: nodeTop, bottom } = node.getBoundingClientRect();
      if (bottom > top) return { key: node.key, top: nodeTop };
    }
    return null;
  }

  wantedNodes(c) {
    const wanted = [], store = this.store, readOnly = store.whyReadOnly(c);
    let lastDay = "", last = null;
    if (!c.isLoaded && !c.context) wanted.push(this.node("loading", "", () => el("div", { class: "event", textContent: "Loading…" })));
    for (const entry of c.view.entries) {
      const day = dayOf(entry.atMs), text = entry.message ? "" : eventText(store, entry, c);
      if (!entry.message && !text) continue;
      if (day !== lastDay) {
        wanted.push(this.node(`d${entry.seq}`, day, () => el("h2", { class: "day", textContent: day })));
        lastDay = day;
        last = null;
      }
      if (entry.message) {
        const isMine = entry.from === store.me.id, isFirst = beginsRun(entry, last), author = store.user(entry.from);
        const state = isMine && !store.isNotes(c) ? this.stateOf(c, entry) : undefined;
        const look = [entry.message.revision, entry.atMs, state, isFirst, author.displayName, author.avatarUrl, readOnly, mayBar(store, c, author)].join("|");
        wanted.push(this.node(`e${entry.seq}`, look, () => messageNode(entry, {
          author, isMine, isFirst, state, isInGroup: c.kind === "GROUP", actions: this.actionsOf(c, entry), renew: () => this.renewMedia(c, entry),
        })));
      } else {
        wanted.push(this.node(`e${entry.seq}`, text, () => el("div", { class: "event", textContent: text, dir: "auto" })));
      }
      last = entry.message ? entry : null;
    }
    if (c.context) return wanted;
    c.pending.forEach((item, index) => {
      const isFirst = index === 0 && last?.from !== store.me.id;
      wanted.push(this.node(`p${item.cid}`, `${item.error || ""}${isFirst}`, () => pendingNode(store, c, item, isFirst)));
    });
    return wanted;
  }

  node(key, look, make) {
    const known = this.nodes.get(key);
    if (known?.look === look) return known.node;
    const node = make();
    node.key = key;
    this.nodes.set(key, { node, look });
    return node;
  }

  actionsOf(c, entry) {
    const { store, composer } = this, { text, erased } = entry.message, isMine = entry.from === store.me.id;
    const author = store.user(entry.from);
    const barring = mayBar(store, c, author) ? [{ icon: "leave", label: "Bar from the group", isBad: true, run: () => bar(store, c, author) }] : [];
    return erased ? barring : [
      text && { icon: "copy", label: "Copy text", run: () => copy(text) },
      isMine && !store.whyReadOnly(c) && { icon: "edit", label: "Edit", run: () => composer.startEditing(entry) },
      isMine && !c.left && { icon: "bin", label: "Erase", isBad: true, run: () => composer.erase(entry) },
      !isMine && { icon: "alert", label: "Report", isBad: true, run: () => report(store, author, entry) },
      ...barring,
    ].filter(Boolean);
  }

  // What all other members have reached.
  stateOf(c, entry) {
    const others = c.members.map((m) => m.user).filter((u) => u !== this.store.me.id);
    if (!others.length || c.memberCount > c.members.length) return "sent";
    const reached = (key) => others.every((u) => (c.marks.get(u)?.[key] || 0) >= entry.seq);
    return reached("read") ? "read" : reached("delivered") ? "delivered" : "sent";
  }

  // The addresses of pictures run out after some hours; reading the entry again brings good ones.
  async renewMedia(c, entry) {
    const page = await this.store.pull({ conversation: c.id, around: String(entry.seq), limit: 1 });
    const fresh = (page.entries || []).find((e) => Number(e.seq) === entry.seq);
    if (fresh?.message?.media) entry.message.media = fresh.message.media;
    return entry.message.media || [];
  }

  // Arrows walk from message to message; Tab then reaches what can be done with one.
  walk(event) {
    const messages = [...$("entries").querySelectorAll(".msg[data-seq]")];
    const at = messages.indexOf(document.activeElement.closest(".msg"));
    const next = { ArrowUp: at < 0 ? messages.length - 1 : Math.max(0, at - 1), ArrowDown: at + 1, Home: 0, End: messages.length - 1 }[event.key];
    if (next === undefined || event.altKey || (at < 0 && event.key === "ArrowDown")) return;
    event.preventDefault();
    if (messages[next]) messages[next].focus();
    else $("text").focus();
  }
}
