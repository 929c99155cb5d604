// The style sheet of sections and of the undo below the list, which the first load leaves out.
import { el } from "../parts/dom.js";

// Settles when the sheet has come or failed. Without it they are plain, but they work.
export const styled = new Promise((settle) => {
  document.head.append(
    el("link", { rel: "stylesheet", href: "sorting.css", onload: settle, onerror: settle }),
  );
});
