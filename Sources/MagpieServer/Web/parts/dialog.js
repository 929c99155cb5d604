// Questions and notices, one at a time.
import { $, el, hasKeyboard } from "./dom.js";

const TOAST_MS = 4000;
let toastTimer;

// Parts of a page, one below the other. Texts become paragraphs.
export const stack = (parts, props = {}, tag = "div") => el(tag, { class: "form", ...props },
  ...parts.filter(Boolean).map((part) => (typeof part === "string" ? el("p", { class: "soft" }, part) : part)));

// Shows a box above everything else. It leaves the page with the dialog: it may hold a password.
export function showModal(dialog, box) {
  dialog.close();
  dialog.replaceChildren(box);
  dialog.onclose = () => { if (!dialog.open) box.remove(); };
  dialog.showModal();
}

export function closeDialogs() { for (const dialog of document.querySelectorAll("dialog")) dialog.close(); }

// Runs `submit` for a form, once at a time, and shows in `error` what it throws.
export function onSubmit(form, ok, error, submit) {
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (ok.disabled) return;
    ok.disabled = error.hidden = true;
    try { await submit(); } catch (problem) {
      Object.assign(error, { textContent: problem.message, hidden: false });
    } finally { ok.disabled = false; }
  };
}

// Asks; `submit` may throw, which keeps the dialog open with the message. What `submit` answers, if a
// function, runs when the dialog has closed: the place to move the focus or to ask the next question.
export function ask(title, body, submit, okText, okClass = "go") {
  const dialog = $("dialog"), error = el("p", { id: "dialog-error", class: "bad", role: "alert", hidden: true });
  const cancel = el("button", { type: "button", id: "dialog-cancel", class: "btn", onclick: () => dialog.close() }, submit ? "Cancel" : "Close");
  const ok = el("button", { id: "dialog-ok", class: `btn ${okClass}`, disabled: !submit }, okText);
  const form = el("form", { class: "dialog small" }, el("h2", { id: "dialog-title", dir: "auto" }, title),
    stack(body, { id: "dialog-body" }), error, el("footer", {}, cancel, submit && ok));
  onSubmit(form, ok, error, async () => {
    const then = await submit();
    if (form.isConnected) dialog.close();
    if (typeof then === "function") then();
  });
  const first = hasKeyboard && form.querySelector("input:read-write, textarea:read-write");
  (first || (submit && okClass === "go" ? ok : cancel)).autofocus = true;
  showModal(dialog, form);
}

// Asks before something that hurts.
export function warn(title, body, submit, okText) { ask(title, body, submit, okText, "no"); }

export function tell(title, text) { ask(title, [text]); }

// For what happens without a question.
export async function attempt(run) {
  try { await run(); } catch (problem) { tell("That did not work", problem.message); }
}

export function toast(text) {
  const node = $("toast");
  node.togglePopover(false); // shown anew, it lies above newer dialogs
  node.showPopover();
  node.textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => node.hidePopover(), TOAST_MS);
}

export async function copy(text) {
  if (navigator.clipboard) await navigator.clipboard.writeText(text);
  else { // plain http
    const box = el("textarea", { value: text, readOnly: true });
    ([...document.querySelectorAll("dialog[open]")].at(-1) || document.body).append(box);
    box.select();
    const isCopied = document.execCommand("copy");
    box.remove();
    if (!isCopied) throw new Error("This browser does not let the page copy.");
  }
  toast("Copied");
}
