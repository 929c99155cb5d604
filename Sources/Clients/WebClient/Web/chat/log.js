// The reader's place in the open conversation, and what counts as read.
//
// Only the entries around the screen are painted, however many are loaded; blank room stands for
// the others. The place is the first entry in sight and how far down it ends. position.js has
// the rules.
import { indexOf } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { leaveMessage, place as addressed } from "../parts/address.js";
import { attempt } from "../parts/dialog.js";
import { $, arrange, say } from "../parts/dom.js";
import { isLookedAt } from "../parts/front.js";
import * as Position from "./position.js";
import { linesOf, logParts } from "./timeline.js";

const AROUND = 8;
const STEP = 4; // entries beyond each edge of the screen, and how many of them one task adds
const AT_ONCE = 6; // new messages that one task lays out
const AT_FIRST = 2; // The first such task also compiles the code and lays out the pane.
const LINE_PIXELS = 38; // of a message of one line
const READ_PIXELS = 60;
const END_PIXELS = 8;
const FOUND_MS = 1500;
const FOLD_MAX = 1000; // Of a longer fold, no more is loaded until it is open.

export class Log {
  store;
  selection;
  box = $("entries");
  c = null;

  // The reader's place.
  position = Position.OPENED;
  top = null; // The box had this scrollTop when the place was set.
  kept = new WeakMap(); // history → {place, read} when the reader left; a restore ends both
  fresh = null; // The line above the unread messages stands after this seq.
  caught = 0; // `catchUnread` has dealt with the messages up to this seq.
  wasRead = false;
  pointedAt = new Set(); // These seqs were touched or jumped to since the keys last moved the focus.
  lastInSight = 0; // The screen ends at this seq.

  // What is painted.
  lines = []; // These entries and folds show, of all that are loaded.
  unfolded = new Set(); // The folds with these seqs in them are open.
  have = 0; // The history ended at this seq then.
  around = 0; // So many entries are painted beyond each edge of the screen.
  reachesStart = false;
  reachesEnd = false;
  hasHole = false;
  isVeiled = false;
  batch = AT_FIRST; // A task lays out so many when more than AT_ONCE are new.
  timer;

  constructor(store, selection) {
    this.store = store;
    this.selection = selection;
    $("next-call").onclick = () => attempt(() => this.toNextMention());
    this.box.onscroll = () => this.scrolled();
    this.box.addEventListener("keydown", (event) => this.walk(event));
    // The observer runs in the task of a frame, which may have laid out its batch already.
    new ResizeObserver(() => (this.isVeiled ? this.paintLater() : this.paint())).observe(this.box);
  }

  open(c) {
    Object.assign(this, {
      c,
      position: Position.OPENED,
      top: null,
      fresh: c.unread ? c.read : null,
      caught: 0,
      wasRead: false,
      have: 0,
    });
    this.pointedAt.clear();
    this.unfolded.clear();
    c.history.isBeingRead = true;
  }

  // What lies at the end is not read on the way to a message. Any earlier move is given up.
  expect(hasGoal) {
    if (hasGoal) this.position = Position.started(this.position, {});
    else if (this.isMoving) this.giveUp();
  }
  giveUp() {
    this.position = Position.failed(this.position);
  }

  // Goes back to where the reader has left. Unread messages come first, and so does a message that
  // is on its way. Whoever has read on elsewhere is done with that place.
  resume() {
    const { history, unread, read } = this.c;
    const kept = this.kept.get(history);
    this.kept.delete(history);
    if (kept?.place && kept.read === read && !unread && !this.isMoving)
      this.moveTo(kept.place).catch(ignoreExpected);
  }

  leave() {
    const { history, read } = this.c;
    this.kept.set(history, { place: this.place, read });
    Object.assign(history, { context: null, isBeingRead: false });
    history.trim();
    this.c = null;
    this.position = Position.OPENED;
    this.box.replaceChildren();
  }

  get place() {
    return this.position.place;
  }
  get isMoving() {
    return Position.isMoving(this.position);
  }
  get isInSight() {
    return Boolean(this.c && this.box.offsetParent);
  }
  get toBottom() {
    return this.box.scrollHeight - this.box.scrollTop - this.box.clientHeight;
  }
  get nodes() {
    return [...this.box.querySelectorAll(":scope > [data-seq]")];
  }
  nodeFrom(seq) {
    return this.nodes.find((node) => Number(node.dataset.seq) >= seq);
  }

  // ---- moving ----

  toEnd({ hasSent } = {}) {
    const { c } = this;
    const counts = { hasUnread: c.unread > 0, hasMentions: c.callsHere > 0 };
    this.position = Position.wentToEnd(this.position, { hasSent, ...counts });
    this.top = null;
    leaveMessage();
    c.history.context = null;
    if (!c.history.isBehind && !this.position.isHolding) this.store.marks.see(c, c.history.have);
    this.caught = c.head;
    this.store.changed();
  }

  // Goes to a place, or with `wantsMessage` to the first message from there on. Answers the first
  // node from there on, unless the reader has gone elsewhere meanwhile.
  async moveTo(place, wantsMessage) {
    const { history } = this.c;
    const move = {};
    const isWanted = () => this.position.move === move;
    const goal = () =>
      wantsMessage
        ? history.view.entries.find((e) => e.message && !e.isHidden && e.seq >= place.seq)
        : place;
    this.position = Position.started(this.position, move);
    try {
      await history.loadAround(place.seq, isWanted);
      while (isWanted() && history.context && !goal()) await history.loadNewer();
    } catch (error) {
      this.position = Position.failed(this.position, move);
      throw error;
    }
    if (!isWanted()) return null;
    const { seq } = goal() || place;
    this.position = Position.arrived(this.position, move, { ...place, seq });
    this.top = null;
    this.paint();
    return this.nodeFrom(seq);
  }

  jumpTo(seq) {
    this.caught = this.c.head; // A message near the end must not give way to the first unread one.
    this.position = Position.jumped(this.position);
    return this.moveTo({ seq, share: 0.4 });
  }

  // The user has marked this place. What is really unread may begin earlier.
  async showUnreadFrom(seq) {
    const { c } = this;
    const first = c.unread ? Math.min(seq, c.read + 1) : seq;
    Object.assign(this, { fresh: first - 1, caught: c.head });
    await this.moveTo({ seq: first, share: 0.25 }, true);
    return true;
  }

  // Answers whether the message is there.
  async show(seq) {
    const node = await this.jumpTo(seq);
    if (node === null || !this.isInSight) return true;
    if (Number(node?.dataset.seq) !== seq) return false;
    this.pointedAt.add(seq);
    node.focus({ preventScroll: true });
    node.classList.add("found");
    setTimeout(() => node.classList.remove("found"), FOUND_MS);
    return true;
  }

  async toNextMention() {
    const { c } = this;
    const seq = await c.mentions.next(this.lastInSight);
    if (seq && c === this.c) await this.show(seq);
  }

  // Opens or closes a fold, whose line stays where it is.
  toggle({ changes, isOpen }, { offsetTop, offsetHeight }) {
    for (const { seq } of changes) this.unfolded[isOpen ? "delete" : "add"](seq);
    const bottom = offsetTop + offsetHeight - this.box.scrollTop;
    this.position = Position.scrolled(this.position, { seq: changes[0].seq, bottom });
    this.top = null;
    this.paint();
  }

  // The end does not hold if that would push unread messages off the screen. Answers whether it has
  // let go.
  catchUnread() {
    const { c, box } = this;
    if (this.place || !c.unread || this.caught >= c.history.have || c.history.have <= c.read)
      return false;
    if (this.position.isHolding) return false;
    const first = c.history.unread()[0];
    const node = first && c.history.holdsAllAfter(c.read) && this.nodeFrom(first.seq);
    if (node?.entry === first && node?.offsetTop >= box.scrollTop) return false;
    this.caught = c.history.have;
    if (node?.entry !== first || c.unread > 1) this.fresh = c.read;
    this.moveTo({ seq: c.read + 1, share: 0.25 }, true).catch((error) => {
      ignoreExpected(error);
      this.seen();
    });
    return true;
  }

  // Takes the place from the screen, if the reader has scrolled since it was set.
  noteScroll() {
    const { box } = this;
    if (this.top === null || Math.abs(box.scrollTop - this.top) < 1) return;
    // Blank lines may make the end seem near.
    const isJumping = this.isVeiled && this.place?.share > 0;
    if (!isJumping || this.toBottom >= END_PIXELS) this.measure();
  }

  measure() {
    this.top = this.box.scrollTop;
    this.position = Position.scrolled(this.position, this.placeOnScreen());
  }

  placeOnScreen() {
    const { box, nodes, lines: entries } = this;
    const node =
      nodes.find((one) => one.offsetTop + one.offsetHeight > box.scrollTop) || nodes.at(-1);
    if (!node || (!this.hasHole && this.toBottom < END_PIXELS)) return null;
    const seq = Number(node.dataset.seq);
    const top = node.offsetTop - box.scrollTop;
    const bottom = top + node.offsetHeight;
    const isBlank = (bottom <= 0 && !this.reachesEnd) || top >= box.clientHeight;
    const guess =
      isBlank &&
      entries[
        Math.max(
          0,
          Math.min(entries.length - 1, indexOf(entries, seq) - Math.round(top / LINE_PIXELS)),
        )
      ];
    return guess ? { seq: guess.seq, share: 0 } : { seq, bottom };
  }

  scrolled() {
    if (!this.isInSight) return;
    this.noteScroll();
    const { box, nodes } = this;
    const isNearEdge = (margin) =>
      (!this.reachesStart && nodes[margin]?.offsetTop > box.scrollTop) ||
      (!this.reachesEnd && nodes.at(-1 - margin)?.offsetTop < box.scrollTop + box.clientHeight);
    // Back would return to the message in the address, which the reader has left far behind.
    if (!this.isMoving && !box.querySelector(`[data-seq="${addressed().seq}"]`)) leaveMessage();
    if (isNearEdge(0)) this.around = 0; // the reader has outrun the painting
    if (isNearEdge(AROUND >> 1)) this.paint();
    else this.seen();
  }

  // ---- painting ----

  // How many entries to paint beyond the screen. In a new place the screen comes first, and the
  // rest in further tasks.
  widen(entries, at, screen) {
    const near = entries.slice(Math.max(0, at - screen), at + screen);
    const painted = new Set(this.nodes.map((node) => Number(node.dataset.seq)));
    const isKnown =
      near.filter(({ seq }) => painted.has(seq)).length > Math.min(near.length, screen) / 2;
    if (!isKnown) this.around = 0;
    clearTimeout(this.timer);
    if (near.length && this.around < AROUND)
      this.timer = setTimeout(() => {
        this.around += STEP;
        this.paint();
      });
    return this.around;
  }

  // Further new messages are blank lines until a later task. They appear in an order that keeps the
  // place still.
  veil(shown) {
    const added = this.nodes.filter((node) => node.entry && !shown.has(node.key));
    if (!this.place) added.reverse();
    this.isVeiled = added.length > AT_ONCE;
    const count = this.isVeiled && !this.place ? this.batch : AT_ONCE;
    for (const [index, node] of added.entries()) node.classList.toggle("veiled", index >= count);
    if (added.length) this.batch = AT_ONCE;
    if (this.isVeiled) this.paintLater();
  }

  paintLater() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.paint());
  }

  paint() {
    // Behind another column, nothing can be measured.
    if (!this.isInSight) {
      this.top = null;
      return;
    }
    this.noteScroll();
    this.noteUnread();
    const stretch = this.chooseStretch();
    this.noteReach(stretch);
    this.leaveRoom(stretch);
    this.layOut(stretch);
    this.restorePlace();
    this.loadMissing(stretch);
    if (!this.isMoving && !this.isVeiled && !this.catchUnread()) this.seen();
  }

  // Messages that arrive while nobody looks get the line above them.
  noteUnread() {
    const { c } = this;
    if (c.unread && !isLookedAt($("pane")) && (this.wasRead || this.fresh === null))
      this.fresh = c.read;
    this.wasRead = !c.unread;
    if (!c.unread) this.position = Position.caughtUp(this.position);
  }

  // Chooses the entries of `view` to paint, `before` and `after` the place. `previous` is the one
  // above them. `needsOlder` and `needsNewer` say that the view ran out on that side.
  chooseStretch() {
    const { view } = this.c.history;
    const entries = (this.lines = linesOf(this.c, view.entries, this.unfolded));
    const { share = 0, bottom = 0 } = this.place || {};
    const screen = Math.ceil(this.box.clientHeight / LINE_PIXELS);
    const at = this.place ? indexOf(entries, this.place.seq) : entries.length;
    const around = this.widen(entries, at, screen);

    const wantedAfter = Math.ceil(screen * (1 - share)) + around;
    const after = entries.slice(at, at + wantedAfter);
    const needsNewer = after.length < wantedAfter;

    const above = Math.min(screen, Math.floor(screen * share + bottom / LINE_PIXELS));
    const wantedBefore = around + Math.max(above, screen - after.length);
    const before = entries.slice(Math.max(0, at - wantedBefore - 1), at);
    const needsOlder = before.length <= wantedBefore;
    const previous = needsOlder ? null : before.shift();
    return { view, previous, before, after, needsOlder, needsNewer };
  }

  noteReach({ view, needsOlder, needsNewer }) {
    const { history } = this.c;
    this.have = history.have;
    this.hasHole = Boolean(history.context);
    this.reachesStart = needsOlder && !view.moreBefore;
    this.reachesEnd = needsNewer && !this.hasHole;
    history.isBeingRead = Boolean(this.place || this.isMoving);
  }

  // Each entry that is loaded but not painted gets a blank line.
  leaveRoom({ previous, after, needsOlder, needsNewer }) {
    const entries = this.lines;
    const above = needsOlder ? 0 : indexOf(entries, previous.seq) + 1;
    const below = needsNewer ? 0 : entries.length - 1 - indexOf(entries, after.at(-1).seq);
    this.box.style.setProperty("--above", `${above * LINE_PIXELS}px`);
    this.box.style.setProperty("--below", `${below * LINE_PIXELS}px`);
  }

  // The focus stays in the log even if its message leaves.
  layOut({ previous, before, after }) {
    const { store, c, box, reachesStart, reachesEnd, fresh } = this;
    const hadFocus = box.contains(document.activeElement);
    const shown = new Set(
      [...box.querySelectorAll(":scope > :not(.veiled)")].map(({ key }) => key),
    );
    const { chosen } = this.selection;
    const toggle = (fold, node) => this.toggle(fold, node);
    const how = { previous, reachesStart, reachesEnd, fresh, chosen, toggle };
    arrange(box, logParts(store, c, [...before, ...after], how));
    if (hadFocus && !box.contains(document.activeElement)) box.focus({ preventScroll: true });
    this.veil(shown);
  }

  loadMissing({ view, before, after, needsOlder, needsNewer }) {
    const { history, threads } = this.c;
    if (!this.store.link.isReady) return;
    threads.renewAt([...before, ...after].map(({ seq }) => seq));
    for (const { root } of [...before, ...after]) if (root) threads.learnSoon(root);
    const { changes, isOpen } = this.lines[0] || {};
    if (needsOlder && view.moreBefore && (isOpen || !(changes?.length > FOLD_MAX)))
      history.loadOlder().catch(ignoreExpected);
    if (needsNewer && history.context && history.isLoaded)
      history.loadNewer().catch(ignoreExpected);
  }

  restorePlace() {
    const { box, place } = this;
    const node = place && this.nodeFrom(place.seq);
    let top = box.scrollHeight;
    if (node)
      top =
        node.offsetTop +
        ("share" in place ? -place.share * box.clientHeight : node.offsetHeight - place.bottom);
    if (Math.abs(box.scrollTop - top) >= 1) box.scrollTop = top;
    this.top = box.scrollTop;
    if (place && !this.isVeiled && ("share" in place || this.toBottom < END_PIXELS)) this.measure();
  }

  // Read is what was on the screen of a tab that is looked at. A mention on the screen is done
  // wherever the mark stands.
  seen() {
    const { c, box } = this;
    if (!this.isInSight) return;
    const { nodes } = this;
    const last = nodes.findLast(
      (node) =>
        node.offsetTop + Math.min(node.offsetHeight, READ_PIXELS) <=
        box.scrollTop + box.clientHeight,
    );
    this.lastInSight = Number(last?.dataset.seq);
    const { entries, moreBefore } = c.history.view;
    const top = nodes.find((node) => node.offsetTop + node.offsetHeight > box.scrollTop);
    const next = this.lines.find(({ message, seq }) => message && seq > c.read);
    const hasSkipped =
      (moreBefore && entries[0]?.seq > c.read + 1) || !(next?.seq >= top?.dataset.seq);
    const screen = {
      isAtEnd: this.reachesEnd && last === nodes.at(-1),
      hasSkipped,
      hasUnread: c.unread > 0,
      hasMentionAbove: () => c.mentions.hasBefore(Number(top?.dataset.seq)),
      last: this.lastInSight,
      have: this.have,
    };
    this.position = Position.looked(this.position, screen);
    this.paintButtons();
    if (
      this.isMoving ||
      this.isVeiled ||
      !this.have ||
      !isLookedAt($("pane")) ||
      !c.history.isLoaded
    )
      return;
    const read = Position.readUpTo(this.position, screen);
    if (read) this.store.marks.see(c, read);
    if (c.callsHere && top)
      this.settleMentions(nodes.slice(nodes.indexOf(top), nodes.indexOf(last) + 1));
  }

  settleMentions(nodes) {
    const { c } = this;
    for (const { entry } of nodes.filter((node) => node.entry && c.isCall(node.entry))) {
      this.position = Position.jumped(this.position);
      this.store.marks.settle(c, entry);
    }
  }

  paintButtons() {
    const { c } = this;
    const { place, isHolding } = this.position;
    const isNearEnd = this.reachesEnd && !c.unread && this.toBottom < this.box.clientHeight;
    $("newest").hidden = !isHolding && (!place || isNearEnd);
    say($("newest-count"), c.unread && String(c.unread));
    $("next-call").hidden = !(
      c.callsHere &&
      (isHolding || (place && c.mentions.hasAfter(this.lastInSight)))
    );
  }

  // Arrows walk from message to message; Tab then reaches what can be done with one.
  walk(event) {
    const messages = this.nodes.filter((node) => node.entry?.message);
    const at = messages.indexOf(document.activeElement.closest(".msg"));
    const lastInSight = messages.findLastIndex(
      (node) => node.offsetTop < this.box.scrollTop + this.box.clientHeight,
    );
    const next = {
      ArrowUp: at < 0 ? lastInSight : Math.max(0, at - 1),
      ArrowDown: at < 0 ? Infinity : at + 1,
      End: Infinity,
    }[event.key];
    if (next === undefined || event.altKey || event.target.matches("pre, video")) return;
    event.preventDefault();
    this.pointedAt.clear();
    if (messages[next]) return messages[next].focus();
    if (event.key === "End") this.toEnd();
    $("text").focus();
  }
}
