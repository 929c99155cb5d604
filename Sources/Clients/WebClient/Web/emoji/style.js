// The style sheet of the picker and of the list of reactions, which the first load leaves out.
import { el } from "../parts/dom.js";

// Settles when the sheet has come or failed.
export const styled = new Promise((settle) => {
  document.head.append(
    el("link", { rel: "stylesheet", href: "emoji.css", onload: settle, onerror: settle }),
  );
});
