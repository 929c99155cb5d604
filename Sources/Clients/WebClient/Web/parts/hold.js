// The gesture that asks for a menu.
import { $ } from "./dom.js";

const HOLD_MS = 400;
const SLIP_PIXELS = 10;

// A right click or a long press on something in `node` that matches `selector`. Under a mouse,
// links, players and chosen text keep the browser's own menu.
export function onHold(node, selector, show) {
  let timer;
  let start;
  let isHeld; // The finger that is down has had its answer, which may still be loading.
  const placeOf = ({ clientX: x, clientY: y }) => ({ x, y });
  function answer(held, place) {
    clearTimeout(timer);
    isHeld = true;
    show(held, place);
  }
  node.oncontextmenu = (event) => {
    const held = event.target.closest(selector);
    if (!held || (!start && (event.target.closest(".text a, video") || String(getSelection()))))
      return;
    event.preventDefault();
    if (!$("menu").open) answer(held, placeOf(event));
  };
  node.addEventListener(
    "touchstart",
    ({ touches, target }) => {
      const held = target.closest(selector);
      clearTimeout(timer);
      start = placeOf(touches[0]);
      isHeld = false;
      if (held && touches.length === 1)
        timer = setTimeout(() => {
          navigator.vibrate?.(10);
          answer(held, start);
        }, HOLD_MS);
    },
    { passive: true },
  );
  node.addEventListener(
    "touchmove",
    ({ touches: [{ clientX, clientY }] }) => {
      if (start && Math.hypot(clientX - start.x, clientY - start.y) > SLIP_PIXELS)
        clearTimeout(timer);
    },
    { passive: true },
  );
  for (const type of ["touchend", "touchcancel"]) {
    node.addEventListener(type, (event) => {
      clearTimeout(timer);
      start = null;
      // Lifting the finger is no click.
      if (isHeld && event.cancelable) event.preventDefault();
    });
  }
}
