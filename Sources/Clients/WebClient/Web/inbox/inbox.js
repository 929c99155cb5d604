// The inbox: what is new for the user, saved messages, or their threads, across all conversations.
//
// A jump closes it. It keeps what it has listed, and opens again at the next message, so that its
// key and Enter walk through all of them.
import { pick } from "../parts/controls.js";
import { $, arrange, el, say } from "../parts/dom.js";
import { showPage } from "../parts/pages.js";
import { MINUTE_MS } from "../parts/times.js";
import { t } from "../parts/words.js";
import { seeReactions } from "./dot.js";
import { Mentioned } from "./mentioned.js";
import { Reacted } from "./reacted.js";
import { groupPart, morePart, threadGroupPart } from "./rows.js";
import { Saved } from "./saved.js";
import { styled } from "./style.js";
import { ThreadLists } from "./threads.js";

const WALK_MS = 15 * MINUTE_MS; // After so long without the inbox, it begins anew.

export class Inbox {
  store;
  mentioned;
  reacted;
  saved;
  threads;
  shown; // It is `mentioned`, `saved` or `threads`.
  list = el("div", { class: "gathered" });
  note = el("p", { class: "note", role: "status" });
  foot = el("div", { class: "gathered" });
  kinds;
  jump = null; // The last one was {shown, hash}, unless the inbox has opened since.
  startsAfter = null; // Until the first row has the focus, it is the hash of that jump, or "".
  paintedMs = 0;

  constructor(store) {
    this.store = store;
    this.mentioned = new Mentioned(store);
    this.reacted = new Reacted(store);
    this.mentioned.onFirstPart = (asked) => this.reacted.load(asked);
    this.saved = new Saved(store);
    this.threads = new ThreadLists(store);
    this.list.onclick = ({ target }) => {
      const hash = target.closest("a")?.hash;
      if (hash) this.jump = { shown: this.shown, hash };
    };
  }

  get isOpen() {
    return this.list.isConnected && $("pages").open;
  }

  get stops() {
    return [this.list, this.foot].flatMap((node) => [...node.querySelectorAll(".stop")]);
  }

  async open() {
    await styled;
    const { mentioned, saved, threads } = this;
    if (Math.abs(Date.now() - this.paintedMs) > WALK_MS) {
      mentioned.clear();
      saved.clear();
      threads.clear();
      this.jump = null;
    }
    const { shown = mentioned, hash = "" } = this.jump || {};
    const kinds = [
      [mentioned, t("forYou")],
      [saved, t("savedMessages")],
      [threads, t("threads")],
    ];
    this.kinds = pick(t("inbox"), kinds, shown, (kind) => this.turnTo(kind));
    Object.assign(this, { jump: null, startsAfter: hash });
    showPage(t("inbox"), [this.kinds, this.list, this.note, this.foot]);
    const page = $("pages").querySelector("section");
    page.classList.add("inbox");
    page.onkeydown = (event) => this.walk(event);
    this.turnTo(shown);
  }

  turnTo(shown) {
    if (shown !== this.shown) this.list.replaceChildren();
    this.shown = shown;
    shown.renew();
    this.reacted.outdate();
    this.store.changed();
  }

  paint() {
    if (!this.isOpen) return;
    const { store, shown, list } = this;
    const isSaved = shown === this.saved;
    const isForMe = shown === this.mentioned;
    const focused = document.activeElement;
    // The focus may also be on a button beside or above a stop.
    const at = this.stops.findIndex(
      (stop) =>
        stop === focused ||
        stop.nextSibling === focused ||
        focused.compareDocumentPosition(stop) & Node.DOCUMENT_POSITION_FOLLOWING,
    );
    const extend = (group) => (isEarlier) => {
      shown.extend(group, isEarlier);
      store.changed();
    };
    this.paintedMs = Date.now();
    shown.update();
    if (isForMe) this.reacted.update();
    if (isForMe && !document.hidden) seeReactions(store, this.reacted.items);
    const partOf = (group) =>
      shown === this.threads
        ? threadGroupPart(store, group, extend(group))
        : groupPart(store, group, isSaved, extend(group));
    arrange(list, [...[...shown.groups.values()].map(partOf), isForMe && this.reacted.part]);
    list.ariaBusy = String(shown.isLoading);
    this.paintFoot(isSaved);
    if (!focused.isConnected) this.focusAt(at);
    else if (this.startsAfter !== null && !shown.isLoading) this.focusFirst();
  }

  paintFoot(isSaved) {
    const { store, shown } = this;
    const { hasMore, isWhole, steps } = shown;
    const problem = shown.problem || (shown === this.mentioned && this.reacted.problem);
    const isOnline = store.link.isReady;
    const empty = isSaved
      ? t("nothingSaved")
      : shown === this.threads
        ? t("noFollowedThreads")
        : t("nothingForYou");
    const act = (run) => () => {
      run();
      store.changed();
    };
    say(
      this.note,
      !isOnline
        ? t("onlyFromThisDevice")
        : problem || (!isWhole || !store.isListed ? t("loading") : !this.list.firstChild && empty),
    );
    const more = shown.rest.length ? t("showMore") : t("showReadMentions");
    const again = () => this.turnTo(shown);
    const showMore = act(() => shown.showMore());
    arrange(this.foot, [
      isOnline && problem && morePart("again", 0, t("tryAgain"), again),
      isOnline && hasMore && morePart("more", steps, more, showMore),
    ]);
  }

  // In place of what has left the page.
  focusAt(index) {
    const { stops } = this;
    (stops[index] ?? stops.at(-1) ?? this.kinds.querySelector("[aria-pressed=true]")).focus();
  }

  // The next unread message after the last jump, or else the next stop. The user may have been
  // faster.
  focusFirst() {
    const { stops, startsAfter } = this;
    const at = stops.findIndex(({ hash }) => hash === startsAfter);
    const later = stops.slice(at + 1);
    const isPending = this.shown === this.mentioned && this.reacted.isPending;
    const isUnread = (stop) => stop.matches(".unread");
    const first =
      later.find((stop) => isUnread(stop) || (at >= 0 && stop.key === "later")) ??
      stops.find(isUnread) ??
      (isPending ? null : (later.find((stop) => stop.hash || stop.key === "later") ?? stops[at]));
    if (first || (this.store.isListed && !isPending)) this.startsAfter = null;
    if (document.activeElement.matches("h2")) first?.focus();
  }

  walk(event) {
    const { key, target, altKey, ctrlKey, metaKey } = event;
    if (altKey || ctrlKey || metaKey) return;
    const { stops } = this;
    const beyond = (side) => (stop) => target.compareDocumentPosition(stop) & side;
    const kinds = [...this.kinds.children];
    const chosen = kinds.findIndex(({ ariaPressed }) => ariaPressed === "true");
    const forward = document.dir === "rtl" ? -1 : 1;
    const next = {
      ArrowDown: stops.find(beyond(Node.DOCUMENT_POSITION_FOLLOWING)),
      ArrowUp: stops.findLast(beyond(Node.DOCUMENT_POSITION_PRECEDING)),
      Home: stops[0],
      End: stops.at(-1),
      ArrowLeft: kinds.at((chosen - forward) % kinds.length),
      ArrowRight: kinds.at((chosen + forward) % kinds.length),
    }[key];
    if (!next) return;
    event.preventDefault();
    next.focus();
    if (kinds.includes(next)) next.click();
  }
}
