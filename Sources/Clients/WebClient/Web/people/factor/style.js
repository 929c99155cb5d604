// The style sheet of the second factor, which the first load leaves out.
import { el } from "../../parts/dom.js";

// Settles when the sheet has come or failed. Without it the setup is plain, but it works.
export const styled = new Promise((settle) => {
  document.head.append(
    el("link", { rel: "stylesheet", href: "factor.css", onload: settle, onerror: settle }),
  );
});
