// The list of conversations: rows, their previews, moving through them with the keyboard.
import { avatar } from "../parts/controls.js";
import { tell } from "../parts/dialog.js";
import { $, classes, counted, el, icon, plain } from "../parts/dom.js";
import { onHold, showMenu } from "../parts/menu.js";
import { whenOf } from "../parts/times.js";
import { ownActions } from "./mine.js";
import { preview } from "./summary.js";

const isOnTop = (c) => Boolean(c.mine.pinned) && !c.left;

export class List {
  constructor(store, open, close) {
    this.store = store;
    this.open = open;
    this.close = close;
    this.showsArchive = false; // instead of the others
    this.selected = null; // the open conversation
    this.active = null; // where the arrow keys stand
    this.showsLeft = false; // groups that one left, too
    this.rows = new Map(); // id → {node, look}
    $("list").replaceChildren();
    for (const id of ["requests", "list-empty", "list-invite", "list-archived", "list-left"]) $(id).hidden = true; // of the account before
    $("filter").value = "";
    $("filter").oninput = () => { this.active = null; this.paint(); };
    $("list").onkeydown = (event) => this.key(event);
    $("filter").onkeydown = (event) => this.key(event);
    $("list-left").onclick = () => this.toggleLeft();
    $("list-archived").onclick = () => { this.showsArchive = !this.showsArchive; this.paint(); };
    $("list").onclick = (event) => {
      const row = event.target.closest("li");
      if (row) this.open(store.at(row.dataset.id));
    };
  }

  shown() {
    const wanted = plain($("filter").value.trim());
    const all = this.store.sorted().filter((c) => !c.left || this.showsLeft || c.id === this.selected);
    const isShown = (c) => (wanted ? plain(this.store.titleOf(c)).includes(wanted) : this.showsArchive === Boolean(c.mine.archived && !c.left));
    return all.filter(isShown).sort((a, b) => isOnTop(b) - isOnTop(a));
  }

  async toggleLeft() {
    this.showsLeft = !this.showsLeft;
    if (this.showsLeft) await this.store.loadList(true).catch((error) => tell("The groups that you left cannot be shown", error.message));
    this.paint();
    $("list").querySelector(".left")?.scrollIntoView({ block: "nearest" });
  }

  // A row is made again only when it looks different; hundreds of rows stay cheap.
  paint(selected = this.selected) {
    this.selected = selected;
    const all = this.store.sorted(), archived = all.filter((c) => c.mine.archived && !c.left);
    if (!archived.length) this.showsArchive = false;
    const shown = this.shown(), list = $("list"), kept = new Map();
    for (const c of shown) kept.set(c.id, this.row(c));
    for (const [id, { node }] of this.rows) if (kept.get(id)?.node !== node) node.remove();
    this.rows = kept;
    let index = 0;
    for (const { node } of kept.values()) {
      if (list.children[index] !== node) list.insertBefore(node, list.children[index] || null);
      index += 1;
    }
    const active = this.active ?? this.selected;
    if (kept.has(active)) list.setAttribute("aria-activedescendant", `c-${active}`);
    else list.removeAttribute("aria-activedescendant");
    $("list-empty").hidden = shown.length > 0;
    $("list-empty").textContent = $("filter").value ? "Nothing of that name."
      : this.store.isListed ? "Conversations appear here." : "";
    const asking = this.store.relations.inState("ASKING").length, hasLeft = all.some((c) => c.left);
    $("list-invite").hidden = all.length > 0 || !this.store.isListed || !this.store.mayInviteNewcomers;
    $("requests").hidden = !asking;
    $("requests").lastChild.textContent = counted(asking, "friend request");
    $("list-archived").hidden = !archived.length;
    const news = archived.filter((c) => c.unread && !c.isMuted).length;
    $("list-archived").textContent = this.showsArchive ? "Leave the archive" : `Archive (${archived.length}${news ? `, ${news} unread` : ""})`;
    $("list-left").hidden = this.showsArchive || Boolean(this.store.me.guest);
    $("list-left").textContent = !this.showsLeft ? "Groups you left" : hasLeft ? "Hide the groups you left" : "You have left no group";
    const unread = all.reduce((sum, c) => sum + (c.isMuted ? 0 : c.unread), 0);
    document.title = unread ? `(${unread}) Magpie` : "Magpie";
  }

  row(c) {
    const store = this.store, title = store.titleOf(c);
    const face = store.faceOf(c), state = store.stateOf(face.id), when = whenOf(c.lastAtMs);
    const isSelected = c.id === this.selected, isActive = c.id === this.active, isNew = c.unread || c.mine.markedUnread;
    const writer = c.typing.size && c.kind === "GROUP" ? `${store.name([...c.typing.keys()][0])} is ` : "";
    const draft = !isSelected && !c.typing.size && !c.left && c.draft.text.trim();
    const text = c.typing.size ? `${writer}typing…` : draft || preview(store, c);
    const look = JSON.stringify([face, state, text, draft, c.typing.size, isNew, when, c.left, c.isMuted, isOnTop(c), isSelected, isActive]);
    const known = this.rows.get(c.id);
    if (known?.look === look) return known;
    const count = c.unread > 99 ? "99+" : String(c.unread || "");
    const node = el("li", {
      role: "option", id: `c-${c.id}`, class: classes("row", isActive && "active", c.left && "left", isNew && !c.isMuted && "new"),
      "aria-selected": String(isSelected), "aria-current": String(isSelected), data: { id: c.id },
    }, avatar(face, state),
    el("span", {}, el("b", { class: "name cut", dir: "auto" }, title), el("time", {}, when)),
    el("span", {},
      el("span", { class: classes("last cut", c.typing.size && "typing"), dir: "auto" }, draft && el("b", { class: "draft" }, "Draft: "), text),
      c.isMuted && icon("mute", "muted"), isOnTop(c) && icon("pin", "pinned"),
      isNew && el("span", { class: classes("count", c.isMuted && "quiet"), role: "img", "aria-label": `${c.unread || "marked"} unread` }, count)));
    if (!c.left) onHold(node, (place) => showMenu(place, ownActions(store, c, () => isSelected && this.close()), title));
    return { look, node };
  }

  // ---- keys: arrows choose, Enter opens ----

  key(event) {
    const shown = this.shown(), at = shown.findIndex((c) => c.id === (this.active ?? this.selected));
    const isInFilter = event.target === $("filter");
    let next;
    if (event.key === "ArrowDown") next = at + 1;
    else if (event.key === "ArrowUp") next = Math.max(0, at - 1);
    else if (event.key === "Home" && !isInFilter) next = 0;
    else if (event.key === "End" && !isInFilter) next = shown.length - 1;
    else if (event.key === "Enter" || (event.key === " " && !isInFilter)) {
      const chosen = shown[at] || (isInFilter ? shown[0] : null);
      if (chosen) { this.active = null; this.open(chosen); }
      event.preventDefault();
      return;
    } else return;
    event.preventDefault();
    this.active = shown[Math.min(next, shown.length - 1)]?.id ?? null;
    this.paint();
    this.rows.get(this.active)?.node.scrollIntoView({ block: "nearest" });
  }

  // The neighbour of the open conversation.
  neighbour(by) {
    const shown = this.shown(), at = shown.findIndex((c) => c.id === this.selected);
    return shown[Math.min(shown.length - 1, Math.max(0, at + by))];
  }
}
