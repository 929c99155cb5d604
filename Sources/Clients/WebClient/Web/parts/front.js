// What is in front on the page. That decides what is read, where input goes, and what Back closes.
//
// Dialogs lie above everything; the viewer, the search, the inbox and the large view of a call are
// dialogs too. Below them the panel stands beside the conversation, or in its place
// (chat/frame.css), and a call stands above both. They never hide only a part of it, so whatever is
// laid out can be read.
import { openDialogs } from "./dialog.js";
import { $ } from "./dom.js";

// These lie over the messages of the side that they are in.
const OVERLAYS = "#emoji-box > *, #completion:not([hidden]), #drop:not([hidden])";

export const isBehindDialog = () => openDialogs().length > 0 || $("chat").inert;

const isInFront = (side) => Boolean(side.offsetParent) && !isBehindDialog();

// Whether somebody can be reading the messages of a side, which is #pane or #details.
export const isLookedAt = (side) =>
  !document.hidden && document.hasFocus() && isInFront(side) && !side.querySelector(OVERLAYS);

// Calls `run` when a dialog or an overlay has gone. The logs notice the panel by their size.
export function onUncovered(run) {
  let count = 0;
  const observer = new MutationObserver(() => {
    const before = count;
    count = $("chat").querySelectorAll(OVERLAYS).length;
    if (count < before) run();
  });
  for (const id of ["emoji-box", "completion", "drop"])
    observer.observe($(id), { childList: true, attributeFilter: ["hidden"] });
  addEventListener("close", run, { capture: true });
}

// The side that takes what is typed, pasted or dropped at a node: the node's own, or else the one
// with the message box. A side that is not in front takes nothing.
export function sideFor(node) {
  const sides = [$("pane"), $("details")].filter(
    (side) => isInFront(side) && side.querySelector(".write:not([hidden])"),
  );
  const around = (inner) => sides.find((side) => side.contains(inner));
  return around(node) ?? around($("composer")) ?? sides[0];
}

// Brings the message box to the side for a node, and answers whether there is such a side.
export function fetchBoxFor(node) {
  const side = sideFor(node);
  side?.querySelector(".stand-in:not([hidden])")?.click();
  return Boolean(side);
}

// The function that closes the topmost cover, if one is open. A dialog may have a step of its own.
export function topCover({ panel, composer }) {
  const dialog = openDialogs().at(-1);
  if (dialog) return dialog.wayBack?.() || (() => dialog.close());
  if ($("emoji-box").firstChild) return () => composer.stepBack();
  return panel.isOpen && (() => panel.stepBack());
}
