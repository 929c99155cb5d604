// A menu of actions: beside the pointer, or from below on phones.
import { actionButton } from "./controls.js";
import { showModal } from "./dialog.js";
import { $, el } from "./dom.js";

const HOLD_MS = 400, SLIP_PIXELS = 10, MARGIN_PIXELS = 8;

// `heading` is a node, or words that say what the menu is about.
export function showMenu({ x, y }, actions, heading) {
  const dialog = $("menu");
  const items = actions.filter(Boolean).map((action) => Object.assign(actionButton(action), { role: "menuitem" }));
  const top = heading && typeof heading === "string" ? el("p", { class: "note cut", dir: "auto" }, heading) : heading;
  const menu = el("div", { class: "menu", role: "menu" }, top, ...items);
  menu.onkeydown = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) items.at((items.indexOf(document.activeElement) + step) % items.length).focus();
  };
  showModal(dialog, menu);
  menu.style.setProperty("--x", `${Math.min(x, innerWidth - menu.offsetWidth - MARGIN_PIXELS)}px`);
  menu.style.setProperty("--y", `${Math.min(y, innerHeight - menu.offsetHeight - MARGIN_PIXELS)}px`);
}

// Before the action runs, which may want the focus.
$("menu").addEventListener("click", () => $("menu").close(), { capture: true });
$("menu").oncontextmenu = (event) => event.preventDefault();

// A right click or a long press. Links and chosen text keep the browser's own menu under a mouse.
export function onHold(node, show) {
  let timer, start;
  const placeOf = ({ clientX: x, clientY: y }) => ({ x, y });
  node.oncontextmenu = (event) => {
    if (!start && (event.target.closest("a") || String(getSelection()))) return;
    event.preventDefault();
    if (!$("menu").open) show(placeOf(event));
  };
  node.addEventListener("touchstart", ({ touches }) => {
    clearTimeout(timer);
    start = placeOf(touches[0]);
    if (touches.length === 1) timer = setTimeout(() => show(start), HOLD_MS);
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
