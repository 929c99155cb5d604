// A menu of actions: beside the pointer, or from below on phones.
import { actionButton } from "./controls.js";
import { showModal } from "./dialog.js";
import { $, el } from "./dom.js";

const MARGIN_PIXELS = 8;

export const LINE = "line";

// Just below a node, where its lines begin.
export function below(node) {
  const { left, right, bottom, top } = node.getBoundingClientRect();
  return { x: document.dir === "rtl" ? right : left, y: bottom + 4, top: top - 4 };
}

// Where a box begins that leaves a node free: on the side with more room, or else below or above
// it.
function awayFrom(node, y, width) {
  const { left, right } = node.getBoundingClientRect();
  const x = left > innerWidth - right ? left - width - MARGIN_PIXELS : right + MARGIN_PIXELS;
  return x >= MARGIN_PIXELS && x + width <= innerWidth - MARGIN_PIXELS
    ? { x: document.dir === "rtl" ? x + width : x, y }
    : below(node);
}

// Shows a box at a place, which may name a node to `avoid`. It opens upwards if there is no room
// below. On phones, `lifted` stands above it.
export function showBox(place, box, lifted) {
  showModal($("menu"), ...[lifted, box].filter(Boolean));
  const { offsetWidth: width, offsetHeight: height } = box;
  const within = (at, size, room) =>
    Math.max(MARGIN_PIXELS, Math.min(at, room - size - MARGIN_PIXELS));
  const { x, y, top = y } = place.avoid ? awayFrom(place.avoid, place.y, width) : place;
  box.style.setProperty(
    "--x",
    `${within(document.dir === "rtl" ? x - width : x, width, innerWidth)}px`,
  );
  box.style.setProperty(
    "--y",
    `${within(y + height > innerHeight - MARGIN_PIXELS ? top - height : y, height, innerHeight)}px`,
  );
}

// An item is an action, perhaps with a `key` or a `note`; a node; a LINE; or words that say what
// the menu is about.
export function showMenu(place, items, lifted) {
  const nodeOf = (item) => {
    if (item instanceof Node) return item;
    if (typeof item === "string")
      return item === LINE ? el("hr") : el("p", { class: "note cut", dir: "auto" }, item);
    const node = Object.assign(actionButton(item), {
      role: "menuitem",
      ariaKeyShortcuts: item.key,
    });
    if (item.key || item.note)
      node.append(
        el(item.key ? "kbd" : "span", { ariaHidden: item.key && "true" }, item.key || item.note),
      );
    return node;
  };
  const menu = el("div", { class: "menu", role: "menu" }, ...items.filter(Boolean).map(nodeOf));
  menu.onkeydown = (event) => {
    const rows = [...menu.querySelectorAll(":scope > [role=menuitem]")];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const keyed =
      !event.ctrlKey &&
      !event.metaKey &&
      !event.altKey &&
      rows.find((row) => row.ariaKeyShortcuts === event.key.toUpperCase());
    if (step)
      rows.at(Math.max(-1, rows.indexOf(document.activeElement) + step) % rows.length).focus();
    else if (keyed) keyed.click();
    else return;
    event.preventDefault();
  };
  menu.querySelector(":scope > [role=menuitem]").autofocus = true;
  showBox(place, menu, lifted);
}

// Before the action runs, which may want the focus.
$("menu").addEventListener(
  "click",
  ({ target }) => target.closest(".pick, .emoji") || $("menu").close(),
  { capture: true },
);
$("menu").oncontextmenu = (event) => event.preventDefault();
