// The panel's page with a thread: the reader's place in it, and what counts as read there. The
// rules are those of chat/log.js.
import { ThreadBox } from "../compose/thread.js";
import { listenToMessages } from "../message/gestures.js";
import { threadName } from "../message/thread.js";
import { button } from "../parts/controls.js";
import { tell } from "../parts/dialog.js";
import { $, arrange, el, hasKeyboard, icon, refill, say } from "../parts/dom.js";
import { isLookedAt } from "../parts/front.js";
import { bounded, t } from "../parts/words.js";
import { threadParts } from "./lines.js";
import { Replies } from "./replies.js";

const END_PIXELS = 8;
const READ_PIXELS = 60;
const NEAR_PIXELS = 400; // A further page is loaded when its place comes so near to the screen.
const FOUND_MS = 1500;

const seqOf = (node) => Number(node?.dataset.seq);

export class ThreadPage {
  title = t("thread");
  #store;
  #c;
  #root;
  #replies;
  #box;
  #log = el("div", { class: "log thread", role: "group", ariaLabel: t("messages"), tabIndex: 0 });
  #follow = button({ class: "chip follow" }, () => this.#toggleFollowing());
  #name = el("bdi", { class: "name" });
  #where = el("small", { class: "where cut", dir: "auto" });
  #count = el("span", { class: "count" });
  #down = button(
    { class: "down", title: t("goToTheNewestReplies"), ariaLabel: t("goToTheNewestReplies") },
    () => this.#readAll(),
    icon("down"),
    this.#count,
  );
  #resizing = new ResizeObserver(() => this.#paintLog());
  #pointedAt = new Set();

  #goal; // The page is to open at the reply with this seq, or with 0 at the first unread one.
  #isOpening = true;
  #hasJumped;
  #place = null; // It is {seq, top} in pixels below the edge of the screen, and null at the end.
  #top = null; // The log had this scrollTop when the place was set.
  #fresh = null;

  constructor({ store, pane, c, root, seq = 0 }) {
    this.#store = store;
    this.#c = c;
    this.#root = root;
    this.#goal = seq;
    this.#hasJumped = seq > 0;
    this.#replies = new Replies(store, c, root);
    this.#box = new ThreadBox(pane, root, this.#down, () => this.#toEnd());
    // Actions on these messages find the thread's box in place of the composer.
    const view = { composer: this.#box, log: { pointedAt: this.#pointedAt }, isThread: true };
    listenToMessages(store, Object.assign(Object.create(pane), view), this.#log);
    this.#log.addEventListener("keydown", (event) => this.#walk(event));
    this.#log.onscroll = () => this.#scrolled();
    this.#down.onpointerdown = (event) => event.preventDefault(); // A phone's keyboard stays.
    this.#resizing.observe(this.#log);
  }

  // The panel gives this the focus when it opens. A phone's keyboard stays closed.
  get start() {
    if (this.#hasJumped) return this.#log.querySelector(".found") ?? this.#log;
    return hasKeyboard && $("details").contains($("text")) && $("text");
  }

  // This gets the focus when the panel closes.
  get origin() {
    return $("entries").querySelector(`[data-thread="${this.#root}"]`);
  }

  get root() {
    return this.#root;
  }

  close() {
    this.#resizing.disconnect();
    this.#replies.close();
    this.#box.close();
    this.#follow.remove();
  }

  paint(node) {
    arrange(node, [{ key: "thread", make: () => this.#log }]);
    if (!this.#where.isConnected) $("details-title").append(" ", this.#name, this.#where);
    say(this.#name, threadName(this.#store, this.#c.history.peek(this.#root)));
    say(this.#where, this.#store.titleOf(this.#c));
    this.#paintFollowing();
    this.#box.paint();
    this.#paintLog();
  }

  // ---- following ----

  // In a direct conversation both people follow all threads.
  #paintFollowing() {
    const c = this.#c;
    const isOn = c.threads.follows(this.#root);
    const words = isOn ? t("following") : t("follow");
    if (!this.#follow.isConnected) $("details-title").after(this.#follow);
    this.#follow.hidden = !c.isGroup || c.left || !c.threads.at(this.#root)?.replies;
    this.#follow.ariaPressed = String(isOn);
    refill(this.#follow, words, () => [icon("bell"), words]);
  }

  #toggleFollowing() {
    const root = this.#root;
    this.#store.marks.change(this.#c, { root, following: !this.#c.threads.follows(root) });
  }

  // ---- the place ----

  get #nodes() {
    return [...this.#log.querySelectorAll(":scope > [data-seq]")];
  }
  get #isAtEnd() {
    const { scrollHeight, scrollTop, clientHeight } = this.#log;
    return !this.#replies.moreAfter && scrollHeight - scrollTop - clientHeight < END_PIXELS;
  }

  #paintLog() {
    const log = this.#log;
    const replies = this.#replies;
    if (!log.offsetParent) return;
    const isOpening = this.#isOpening;
    const hadFocus = log.contains(document.activeElement);
    this.#noteScroll();
    replies.update(isOpening ? this.#goal : (this.#place?.seq ?? 0), isOpening && !this.#goal);
    if (replies.isLoaded) this.#c.threads.learnSoon(this.#root);
    const [first] = replies.unread;
    if (first && (isOpening || (this.#fresh === null && !isLookedAt($("details")))))
      this.#fresh = first.seq - 1;
    arrange(log, threadParts(this.#store, this.#c, replies, this.#fresh));
    if (hadFocus && !log.contains(document.activeElement)) log.focus({ preventScroll: true });
    if (isOpening) this.#arrive(first);
    this.#restorePlace();
    this.#seen();
  }

  // Until the server has answered, the page shows what the device has.
  #arrive(first) {
    const { isLoaded } = this.#replies;
    const goal = this.#goal;
    const seq = goal || first?.seq;
    const node = this.#nodes.find((one) => seqOf(one) === seq);
    this.#place = node ? { seq, top: this.#log.clientHeight * (goal ? 0.4 : 0.25) } : null;
    this.#isOpening = !isLoaded && (this.#store.link.isReady || (goal > 0 && !node));
    if (this.#isOpening || !goal) return;
    if (!node) return tell(t("messageIsGone"), t("messageIsGoneWhy"));
    this.#pointedAt.add(seq);
    node.focus({ preventScroll: true });
    node.classList.add("found");
    setTimeout(() => node.classList.remove("found"), FOUND_MS);
  }

  #restorePlace() {
    const log = this.#log;
    const place = this.#place;
    const node = place && this.#nodes.find((one) => seqOf(one) >= place.seq);
    const top = node ? node.offsetTop - place.top : log.scrollHeight;
    if (Math.abs(log.scrollTop - top) >= 1) log.scrollTop = top;
    this.#top = log.scrollTop;
    if (this.#isAtEnd) this.#place = null;
  }

  // Earlier replies come in below the root, so only a reply can hold the place.
  #noteScroll() {
    const { scrollTop } = this.#log;
    if (this.#top === null || Math.abs(scrollTop - this.#top) < 1) return;
    const nodes = this.#nodes;
    const node =
      nodes.find((n) => seqOf(n) !== this.#root && n.offsetTop + n.offsetHeight > scrollTop) ??
      nodes.at(-1);
    this.#top = scrollTop;
    this.#place =
      node && !this.#isAtEnd ? { seq: seqOf(node), top: node.offsetTop - scrollTop } : null;
  }

  #scrolled() {
    if (!this.#log.offsetParent) return;
    this.#noteScroll();
    this.#seen();
  }

  #toEnd() {
    if (this.#replies.moreAfter) this.#replies.outdate();
    this.#isOpening = false;
    this.#place = this.#top = null;
    this.#store.changed();
  }

  // ---- reading ----

  #readAll() {
    this.#hasJumped = false;
    this.#readUpTo(this.#c.threads.at(this.#root)?.lastSeq);
    this.#toEnd();
  }

  // Messages may be erased once they are read, so only what could be shown counts.
  #readUpTo(seq) {
    const { marks, encryption } = this.#store;
    const c = this.#c;
    const root = this.#root;
    const { unread, calls } = c.threads.countsIn(root);
    if (!marks.mayRead(c) || !(unread + calls || this.#replies.unread.length)) return;
    const { entries } = this.#replies;
    const read = c.encryption ? encryption.shownAmong(entries, c.threads.readIn(root), seq) : seq;
    marks.readThread(c, root, read);
  }

  #seen() {
    const c = this.#c;
    const { scrollTop, clientHeight } = this.#log;
    const { entries, isLoaded } = this.#replies;
    const inSight = this.#nodes.filter(
      ({ offsetTop, offsetHeight }) =>
        offsetTop + offsetHeight > scrollTop &&
        offsetTop + Math.min(offsetHeight, READ_PIXELS) <= scrollTop + clientHeight,
    );
    if (!this.#isOpening) this.#loadNear();
    if (!this.#isOpening && isLookedAt($("details")) && inSight.length) {
      const hasSkipped =
        this.#replies.lacksUnread() || this.#replies.unread[0]?.seq < seqOf(inSight[0]);
      const isCareful = this.#hasJumped || !isLoaded || c.threads.countsIn(this.#root).calls > 0;
      const isHeld = c.threads.isForMe(this.#root) && hasSkipped && (isCareful || !this.#isAtEnd);
      if (!isHeld) this.#readUpTo(this.#isAtEnd ? entries.at(-1)?.seq : seqOf(inSight.at(-1)));
      for (const { entry } of inSight) this.#store.marks.settle(c, entry);
    }
    const { unread } = c.threads.countsIn(this.#root);
    this.#down.hidden = this.#isOpening || (this.#isAtEnd && !unread);
    say(this.#count, unread && bounded(unread));
  }

  #loadNear() {
    const { scrollTop, clientHeight } = this.#log;
    for (const { offsetTop, dataset } of this.#log.querySelectorAll(":scope > [data-more]"))
      if (offsetTop > scrollTop - NEAR_PIXELS && offsetTop < scrollTop + clientHeight + NEAR_PIXELS)
        this.#replies.extend(dataset.more === "earlier");
  }

  // Arrows walk from message to message, and on to the box.
  #walk(event) {
    const step = { ArrowUp: -1, ArrowDown: 1, End: Infinity }[event.key];
    if (!step || event.altKey || event.target.matches("pre, video")) return;
    const nodes = this.#nodes;
    const at = nodes.indexOf(event.target.closest(".msg"));
    const next = nodes[at < 0 && step < 0 ? nodes.length - 1 : Math.max(0, at + step)];
    event.preventDefault();
    this.#pointedAt.clear();
    if (next) return next.focus();
    if (event.key === "End") this.#readAll();
    this.#box.focus();
  }
}
