// A window of pages with their names at the side. On phones, the names are a screen of their own.
import { messageOf } from "../data/failure.js";
import { iconButton, textButton } from "./controls.js";
import { showModal, stack } from "./dialog.js";
import { $, el, icon, isNarrow } from "./dom.js";
import { t } from "./words.js";

// A page is {icon, label, make, isFirst?, badge?}. `make(again, turnTo)` answers its parts;
// `again` makes the page anew, and `turnTo` shows the page with a label.
export function showPages(title, offered) {
  const dialog = $("pages");
  const pages = offered.filter(Boolean);
  const isSingle = pages.length === 1;
  const first = pages.find((page) => page.isFirst);
  const close = () => dialog.close();
  const back = (run) => iconButton({ icon: "back", label: t("back"), run }, "leave");
  const heading = el("h2", { tabIndex: -1, autofocus: true });
  const body = el("div");
  const toNames = () => box.classList.add("at-start");
  let current;

  async function paint(page) {
    const again = () => paint(page);
    let parts;
    try {
      parts = await page.make(again, (label) =>
        links[pages.findIndex((one) => one.label === label)].click(),
      );
    } catch (problem) {
      parts = [messageOf(problem), textButton(t("tryAgain"), again)];
    }
    if (page === current) body.replaceChildren(stack(parts));
  }

  function turnTo(page) {
    current = page;
    heading.textContent = page.label;
    links.forEach((link, index) => {
      link.ariaCurrent = pages[index] === page ? "page" : null;
    });
    body.replaceChildren();
    paint(page);
  }

  const links = pages.map((page) =>
    el(
      "a",
      {
        href: "#",
        onclick: (event) => {
          event.preventDefault();
          box.classList.remove("at-start");
          if (page !== current) turnTo(page);
          heading.focus();
        },
      },
      icon(page.icon),
      el("span", {}, page.label),
      page.badge,
    ),
  );
  const box = el(
    "div",
    { class: `dialog settings ${isSingle ? "single" : first ? "" : "at-start"}` },
    el("nav", {}, el("header", {}, back(close), el("h2", {}, title)), ...links),
    el(
      "section",
      {},
      el(
        "header",
        {},
        back(isSingle ? close : toNames),
        heading,
        iconButton({ icon: "x", label: t("close"), run: close }, "close"),
      ),
      body,
    ),
  );
  dialog.ariaLabel = title;
  dialog.wayBack = () => !isSingle && isNarrow() && !box.matches(".at-start") && toNames;
  // Android's back button asks an open dialog to close, and leaves the history alone.
  dialog.oncancel = (event) => {
    if (event.target !== dialog || !dialog.wayBack()) return;
    event.preventDefault();
    toNames();
  };
  turnTo(first || pages[0]);
  showModal(dialog, box);
}

// For when what had the focus has left the page.
export const focusHeading = () => $("pages").querySelector("section h2")?.focus();

export function showPage(label, parts) {
  showPages(label, [{ icon: "info", label, make: () => parts }]);
}
