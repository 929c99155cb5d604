// A menu of actions: beside the pointer, or from below on phones.
import { actionButton } from "./controls.js";
import { showModal } from "./dialog.js";
import { $, el } from "./dom.js";

const HOLD_MS = 400, SLIP_PIXELS = 10, MARGIN_PIXELS = 8;

export const LINE = "line";

// Just below a node, where its lines begin.
export function below(node) {
  const { left, right, bottom, top } = node.getBoundingClientRect();
  return { x: document.dir === "rtl" ? right : left, y: bottom + 4, top: top - 4 };
}

// Shows a box at a place. It opens upwards if there is no room below. On phones, `lifted` stands above it.
export function showBox({ x, y, top = y }, box, lifted) {
  showModal($("menu"), ...[lifted, box].filter(Boolean));
  const { offsetWidth: width, offsetHeight: height } = box, within = (at, size, room) => Math.max(MARGIN_PIXELS, Math.min(at, room - size - MARGIN_PIXELS));
  box.style.setProperty("--x", `${within(document.dir === "rtl" ? x - width : x, width, innerWidth)}px`);
  box.style.setProperty("--y", `${within(y + height > innerHeight - MARGIN_PIXELS ? top - height : y, height, innerHeight)}px`);
}

// An item is an action, perhaps with a `key` or a `note`; a node; a LINE; or words that say what the menu is about.
export function showMenu(place, items, lifted) {
  const nodeOf = (item) => {
    if (item instanceof Node) return item;
    if (typeof item === "string") return item === LINE ? el("hr") : el("p", { class: "note cut", dir: "auto" }, item);
    const node = Object.assign(actionButton(item), { role: "menuitem", ariaKeyShortcuts: item.key });
    if (item.key || item.note) node.append(el(item.key ? "kbd" : "span", { ariaHidden: item.key && "true" }, item.key || item.note));
    return node;
  };
  const menu = el("div", { class: "menu", role: "menu" }, ...items.filter(Boolean).map(nodeOf));
  menu.onkeydown = (event) => {
    const rows = [...menu.querySelectorAll("[role=menuitem]")], step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const keyed = !event.ctrlKey && !event.metaKey && !event.altKey && rows.find((row) => row.ariaKeyShortcuts === event.key.toUpperCase());
    if (step) rows.at(Math.max(-1, rows.indexOf(document.activeElement) + step) % rows.length).focus();
    else if (keyed) keyed.click();
    else return;
    event.preventDefault();
  };
  menu.querySelector("[role=menuitem]").autofocus = true;
  showBox(place, menu, lifted);
}

// Before the action runs, which may want the focus.
$("menu").addEventListener("click", ({ target }) => target.closest(".pick, .emoji") || $("menu").close(), { capture: true });
$("menu").oncontextmenu = (event) => event.preventDefault();

// A right click or a long press on something in `node` that matches `selector`. Under a mouse, links, players and
// chosen text keep the browser's own menu.
export function onHold(node, selector, show) {
  let timer, start;
  const placeOf = ({ clientX: x, clientY: y }) => ({ x, y });
  node.oncontextmenu = (event) => {
    const held = event.target.closest(selector);
    if (!held || (!start && (event.target.closest(".text a, video") || String(getSelection())))) return;
    event.preventDefault();
    if (!$("menu").open) show(held, placeOf(event));
  };
  node.addEventListener("touchstart", ({ touches, target }) => {
    const held = target.closest(selector);
    clearTimeout(timer);
    start = placeOf(touches[0]);
    if (held && touches.length === 1) timer = setTimeout(() => { navigator.vibrate?.(10); show(held, start); }, HOLD_MS);
  }, { passive: true });
  node.addEventListener("touchmove", ({ touches: [{ clientX, clientY }] }) => {
    if (start && Math.hypot(clientX - start.x, clientY - start.y) > SLIP_PIXELS) clearTimeout(timer);
  }, { passive: true });
  for (const type of ["touchend", "touchcancel"]) {
    node.addEventListener(type, (event) => {
      clearTimeout(timer);
      start = null;
      if ($("menu").open && event.cancelable) event.preventDefault(); // lifting the finger is no click
    });
  }
}
