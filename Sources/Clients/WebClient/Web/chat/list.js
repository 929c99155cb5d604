// The list of conversations: rows, their previews, moving through them with the keyboard.
import { ignoreExpected } from "../data/failure.js";
import { messageLine } from "../message/summary.js";
import { go } from "../parts/address.js";
import { avatar, botLabel } from "../parts/controls.js";
import { attempt } from "../parts/dialog.js";
import { $, arrange, classes, dots, el, icon, say } from "../parts/dom.js";
import { onHold } from "../parts/hold.js";
import { whenOf } from "../parts/times.js";
import { bounded, t, withWords } from "../parts/words.js";
import { lastLine } from "./last.js";
import { typingText } from "./presence.js";
import { inRowOrder } from "./order.js";
import { Stillness } from "./stillness.js";

const WINDOW = 40; // So many rows are painted at least; space stands for the others.
const STEP = 8; // They change in such steps, and begin one or two of those above the screen.

const isOnTop = (c) => Boolean(c.mine.pinned) && !c.left;

export class List {
  constructor(store) {
    Object.assign(this, {
      store,
      box: $("list").parentNode,
      shown: [], // conversations, and the headings of sections.js
      sections: null, // It is loaded once a conversation names a section.
      stillness: new Stillness($("list"), () => store.changed()),
      first: 0,
      rowPixels: 60,
      showsArchive: false, // instead of the others
      showsLeft: false, // groups that one left, too
      showsUnread: false, // only those, and the open one
      selected: null, // the id of the open conversation
      active: null, // where the arrow keys stand
    });
    $("list").onkeydown = (event) => this.key(event);
    $("list").onclick = ({ target }) => {
      const row = target.closest(".row");
      if (row) go(row.key, this.goalOf(store.at(row.key)));
    };
    onHold($("list"), ".row:not(.left)", (row, place) => this.showMenu(store.at(row.key), place));
    $("list-left").onclick = () => attempt(() => this.toggleLeft());
    $("list-archived").onclick = () => {
      this.showsArchive = !this.showsArchive;
      this.paint();
    };
    $("list-unread").onclick = () => {
      this.showsUnread = !this.showsUnread;
      this.box.scrollTop = 0;
      this.paint();
    };
    $("list-read").onclick = () => attempt(() => this.markAllRead());
    // The rows' height follows the look, the size of text and the window.
    new ResizeObserver(() => this.measure() && store.changed()).observe($("list"));
    this.box.onscroll = () => {
      this.measure();
      let above = this.box.scrollTop;
      this.paintFrom(this.shown.filter((one) => (above -= this.pixelsOf([one])) >= 0).length);
    };
  }

  // Answers whether the rows' height has changed.
  measure() {
    const before = this.rowPixels;
    this.rowPixels = $("list").querySelector(".row")?.offsetHeight || before;
    return this.rowPixels !== before;
  }

  pixelsOf(rows) {
    return rows.reduce((sum, { pixels = this.rowPixels }) => sum + pixels, 0);
  }

  paintFrom(index) {
    const first = Math.max(0, STEP * (Math.floor(index / STEP) - 1));
    if (first === this.first) return;
    this.first = first;
    this.paint();
  }

  showMenu(c, place) {
    attempt(async () =>
      (await withWords(() => import("./mine.js"))).showOwnActions(this.store, c, place),
    );
  }

  // What arrives while the code loads stays unread.
  async markAllRead(among = this.store.sorted()) {
    const { store } = this;
    const ends = among.flatMap((c) => (c.isNew ? { c, head: c.head, m: c.m } : []));
    await (await withWords(() => import("./sweep.js"))).markAllRead(store, ends);
  }

  async openNextUnread() {
    await (await withWords(() => import("./round.js"))).openNextUnread(this.store, this);
  }

  async loadSections() {
    const { Sections, styled } = await withWords(() => import("./sections.js"));
    await styled;
    this.sections ??= new Sections(this.store, (members) => this.markAllRead(members));
    this.store.changed();
  }

  async toggleLeft() {
    if (!this.showsLeft) await this.store.loadList(true);
    this.showsLeft = !this.showsLeft;
    this.paint();
  }

  // An archived conversation stands on top of the others while it has something for the user, and
  // while it is open.
  paint(selected = this.selected) {
    const { store } = this;
    const all = inRowOrder(store.sorted(), selected);
    const archived = all.filter((c) => c.isArchived);
    if (!archived.length) this.showsArchive = false;
    if (!this.sections && all.some((c) => c.mine.section))
      this.loadSections().catch(ignoreExpected);
    const { showsArchive } = this;
    const isAbove = (c) => isOnTop(c) || (c.isArchived && !showsArchive);
    const isWanted = (c) =>
      (!c.left || this.showsLeft || store.outbox.of(c).length) &&
      (!c.isArchived || showsArchive || c.isForMe) &&
      (!this.showsUnread || c.isNew);
    const listed = (showsArchive ? archived : all)
      .filter((c) => c.id === selected || isWanted(c))
      .sort((a, b) => b.isArchived - a.isArchived || isOnTop(b) - isOnTop(a));
    const arranged = this.sections?.arrange(listed, isAbove, selected) || listed;
    const shown = this.stillness.holds ? this.inOldOrder(arranged) : arranged;
    Object.assign(this, { selected, shown });
    const count = Math.max(WINDOW, Math.ceil(innerHeight / this.rowPixels) + 2 * STEP);
    const first = Math.min(this.first, Math.max(0, shown.length - count));
    const rows = shown.slice(first, first + count);
    $("list").style.paddingBlock =
      `${this.pixelsOf(shown.slice(0, first))}px ${this.pixelsOf(shown.slice(first + count))}px`;
    arrange(
      $("list"),
      rows.flatMap((c, i) => [
        arranged === listed &&
          i > 0 &&
          isAbove(rows[i - 1]) &&
          !isAbove(c) && { key: "line", make: () => el("li", { role: "presentation" }, el("hr")) },
        c.part?.(c.id === this.active) || this.row(c),
      ]),
    );
    const active = this.active ?? selected;
    if (rows.some((c) => c.id === active))
      $("list").setAttribute("aria-activedescendant", `c-${active}`);
    else $("list").removeAttribute("aria-activedescendant");
    this.paintLinks(all, listed, archived);
  }

  // No row comes or goes either, unless its conversation is deleted.
  inOldOrder(arranged) {
    const now = new Map(arranged.map((one) => [one.id, one]));
    const kept = this.shown.map((one) => now.get(one.id) ?? one).filter((c) => c.kind || c.part);
    return kept.length ? kept : arranged;
  }

  paintLinks(all, listed, archived) {
    const { store } = this;
    const asking = store.relations.inState("ASKING").length;
    const news = archived.filter((c) => c.unread && !c.isMuted).length;
    const empty = this.showsUnread
      ? !listed.some((c) => c.isNew) && t("nothingUnread")
      : !listed.length && t("conversationsAppearHere");
    say($("list-partial"), store.isPartial && t("listIsPartial"));
    say($("list-empty"), store.isListed && !store.isPartial && empty);
    $("list-tools").hidden = !all.length;
    $("list-unread").ariaPressed = String(this.showsUnread);
    $("list-read").hidden = !all.some((c) => c.isNew);
    $("list-invite").hidden = all.length > 0 || !store.isListed || !store.mayInviteNewcomers;
    if (!this.stillness.holds) $("requests").hidden = !asking;
    say($("requests").lastChild, t("friendRequests", { count: asking }));
    const archive = news
      ? t("archiveWithNews", { count: archived.length, news })
      : t("archiveOf", { count: archived.length });
    say(
      $("list-archived"),
      archived.length && (this.showsArchive ? t("leaveTheArchive") : archive),
    );
    say(
      $("list-left"),
      !this.showsArchive &&
        all.some((c) => c.left) &&
        (this.showsLeft ? t("hideTheGroupsYouLeft") : t("groupsYouLeft")),
    );
    $("list").ariaBusy = String(!store.isListed);
  }

  // [class, label, text]: typing, or what was not sent, or a draft, or the last message.
  preview(c) {
    const { store } = this;
    const waiting = store.outbox.of(c);
    const item = waiting.find(({ error }) => error) || waiting.at(-1);
    const itemLine =
      item &&
      messageLine(store, {
        ...item.body,
        media: [...(item.body.media || []), ...store.outbox.uploadsOf(item)],
      });
    if (c.typists().length && store.link.isReady) return ["typing", "", typingText(store, c)];
    if (item?.error) return ["bad", t("notSent"), itemLine];
    if (item && store.screens?.whyWaiting(c)) return ["draft", t("notSent"), itemLine];
    const draft = c.desks.map((desk) => desk.draft.text.trim()).find(Boolean);
    if (c.id !== this.selected && !c.left && draft)
      return ["draft", t("draft"), draft.slice(0, 200)];
    const { from, text } = item ? { from: store.me.id, text: itemLine } : lastLine(store, c);
    return [
      "",
      from === store.me.id
        ? !c.isNotes && t("you")
        : from && c.isGroup && store.name(from).split(" ")[0],
      text,
    ];
  }

  // A row that shows the draft of a thread leads there, unless something is unread.
  goalOf(c) {
    if (c.isNew || c.draft.text.trim() || this.preview(c)[1] !== t("draft")) return undefined;
    const [root] = [...c.threadDesks].find(([, { draft }]) => draft.text.trim()) ?? [];
    return root && `${root}/thread`;
  }

  row(c) {
    const { store } = this;
    const face = store.faceOf(c);
    const state = store.stateOf(face.id);
    // A reply that counts lifts the row, but the time is that of the preview.
    const hasThreads = c.threads.exist || c.last?.isHidden;
    const when = whenOf((hasThreads && c.newest.entry?.atMs) || c.rowAtMs);
    const [kind, label, text] = this.preview(c);
    const isEncrypted = Boolean(c.encryption);
    const isSelected = c.id === this.selected;
    const isActive = c.id === this.active;
    const { isNew, unread, calls, isMuted, isArchived } = c;
    const replies = c.threads.unread;
    const look = [
      face,
      state,
      when,
      isEncrypted,
      kind,
      label,
      text,
      isNew,
      unread,
      calls,
      replies,
      c.mine.markedUnread,
      isArchived,
      c.left,
      isMuted,
      isOnTop(c),
      isSelected,
      isActive,
    ];
    const badge = (more, ariaLabel, ...content) =>
      el("span", { class: classes("count", more), role: "img", ariaLabel }, ...content);
    const fill = (node) => {
      Object.assign(node, {
        className: classes(
          "row",
          isActive && "active",
          c.left && "left",
          isNew && !isMuted && "new",
        ),
        ariaSelected: String(isSelected),
        ariaCurrent: String(isSelected),
      });
      arrange(node, [
        { key: "face", look: [face, state], make: () => avatar(face, state) },
        {
          key: "top",
          look: [face.displayName, face.bot, when, isEncrypted],
          make: () =>
            el(
              "span",
              {},
              isEncrypted && icon("lock", t("encrypted")),
              el("b", { class: "name cut", dir: "auto" }, store.titleOf(c)),
              botLabel(face),
              el("time", {}, when),
            ),
        },
        {
          key: "bottom",
          look: look.slice(4, -2),
          make: () =>
            el(
              "span",
              {},
              el(
                "span",
                { class: classes("last cut", kind === "typing" && kind), dir: "auto" },
                kind === "typing" && dots(),
                label && el("b", { class: kind }, el("bdi", {}, label), ":"),
                " ",
                text,
              ),
              kind === "bad" && el("span", { class: "bad" }, icon("alert")),
              isArchived && icon("box", t("archivedTag")),
              isMuted && icon("mute", t("muted")),
              isOnTop(c) && icon("pin", t("pinnedTag")),
              calls > 0 &&
                badge(
                  "at",
                  t("mentionCount", { count: bounded(calls) }),
                  calls > 1 ? `@${bounded(calls)}` : icon("at"),
                ),
              replies > 0 &&
                badge(
                  "replies",
                  t("threadCount", { count: bounded(replies) }),
                  icon("thread"),
                  bounded(replies),
                ),
              isNew &&
                (unread > 0 || c.mine.markedUnread) &&
                badge(
                  isMuted && "quiet",
                  c.unread ? t("unreadCount", { count: c.unread }) : t("markedUnread"),
                  c.unread ? bounded(c.unread) : "",
                ),
            ),
        },
      ]);
    };
    return {
      key: c.id,
      look,
      fill,
      make: () => el("li", { role: "option", id: `c-${c.id}`, data: { id: c.id } }),
    };
  }

  // ---- keys: arrows choose, Enter opens ----

  key(event) {
    const { shown } = this;
    const at = shown.findIndex((c) => c.id === (this.active ?? this.selected));
    const next =
      !event.altKey &&
      { ArrowDown: at + 1, ArrowUp: Math.max(0, at - 1), Home: 0, End: shown.length - 1 }[
        event.key
      ];
    const one = shown[at];
    const isMenu = event.key === "ContextMenu" || (event.key === "F10" && event.shiftKey);
    if (one && (isMenu || event.key === "Enter" || event.key === " ")) {
      if (one.takes) one.takes(isMenu);
      else if (isMenu) this.showMenu(one);
      else this.open(one, this.goalOf(one));
    } else if (shown[next]) {
      this.active = shown[next].id;
      this.reveal(shown[next]);
    } else return;
    event.preventDefault();
  }

  reveal({ id }) {
    this.paint();
    if (!$(`c-${id}`)) this.paintFrom(this.shown.findIndex((one) => one.id === id));
    $(`c-${id}`)?.scrollIntoView({ block: "nearest" });
  }

  open(c, goal) {
    this.active = null;
    this.selected = c.id;
    go(c.id, goal);
    this.reveal(c);
  }

  // Opens a neighbour of the open conversation.
  step(by) {
    const rows = this.shown.filter((c) => c.kind);
    const next = rows[rows.findIndex((c) => c.id === this.selected) + by];
    if (next) this.open(next);
  }
}
