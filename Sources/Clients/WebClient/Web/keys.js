// The keys of the page as a whole. people/shortcuts.js lists them all.
import { goToList } from "./parts/address.js";
import { attempt } from "./parts/dialog.js";
import { $ } from "./parts/dom.js";
import { fetchBoxFor, isBehindDialog } from "./parts/front.js";

// Enter and Escape belong to an input method while it composes, in every field. Safari ends the
// composition before it sends the key, and marks it only with the code 229.
addEventListener(
  "keydown",
  (event) => {
    if (!event.isComposing && event.keyCode !== 229) return;
    event.stopImmediatePropagation();
    if (event.key === "Enter" || event.key === "Escape") event.preventDefault();
  },
  { capture: true },
);

// Whether a key writes a letter or begins one. Windows reports AltGr as Ctrl and Alt, and a Mac
// writes with Alt alone. The space bar presses buttons and scrolls.
const isText = ({ key, ctrlKey, altKey, metaKey }) =>
  /^(\S|Dead|Process)$/u.test(key) && !metaKey && (altKey || !ctrlKey);

// Whether a field needs Alt with an arrow. On a Mac these keys move the cursor by paragraphs, or
// select with Shift, so they are free only once the cursor stands at that end of the text. Only the
// message box keeps its text when the conversation changes.
const needsArrow = ({ id, value, selectionStart, selectionEnd }, step) =>
  value &&
  (id !== "text" ||
    (/Mac/.test(navigator.userAgent) &&
      (step > 0 ? selectionStart < value.length : selectionEnd > 0)));

export function listenToKeys({ pane, list, commands }) {
  function stepBack() {
    if (pane.selection.isOn) pane.selection.clear();
    else if (pane.composer.stepBack()) $("text").focus();
    else if (pane.panel.isOpen) pane.panel.close();
    else goToList();
  }

  // Text would be lost while the focus is in no field, so the message box takes the focus. Answers
  // whether it has.
  function focusBox() {
    const node = document.activeElement;
    const isInField = node.matches("input:not([type=checkbox]), textarea, select");
    if (isInField || pane.composer.recording || pane.selection.isOn || !fetchBoxFor(node))
      return false;
    $("text").focus();
    return document.activeElement === $("text");
  }

  function turnPage(step) {
    const log = pane.composer.thread ? $("details").querySelector(".log") : $("entries");
    log.scrollBy(0, 0.8 * step * log.clientHeight);
  }

  addEventListener("keydown", (event) => {
    const { key, altKey, shiftKey } = event;
    const isCommand = event.ctrlKey || event.metaKey;
    const isPlain = !isCommand && !altKey && !event.target.closest("input, textarea");
    const step = altKey && !isCommand && { ArrowDown: 1, ArrowUp: -1 }[key];
    if (event.defaultPrevented || isBehindDialog()) return;
    if (step && needsArrow(event.target, step)) return;
    if (step > 0 && shiftKey) attempt(() => list.openNextUnread());
    else if (step && !shiftKey) list.step(step);
    else if (
      (isCommand && !altKey && !shiftKey && key.toLowerCase() === "k") ||
      (isPlain && key === "/")
    )
      commands.find();
    else if (isCommand && !altKey && !shiftKey && key.toLowerCase() === "j") $("inbox").click();
    else if (isPlain && key === "?") attempt(() => commands.keys());
    else if (/^Page/.test(key) && event.target === $("text")) turnPage(key === "PageUp" ? -1 : 1);
    else if (key === "Escape" && pane.current) stepBack();
    else return isText(event) && focusBox(); // The key then lands there.
    event.preventDefault();
  });

  addEventListener("paste", (event) => {
    const text = event.clipboardData.getData("text/plain");
    if (event.defaultPrevented || !text || !focusBox()) return;
    event.preventDefault();
    pane.composer.insert(text);
  });
}
