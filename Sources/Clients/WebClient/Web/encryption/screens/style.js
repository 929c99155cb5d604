// The style sheet of encryption's screens, which the first load leaves out.
import { el } from "../../parts/dom.js";

// Settles when the sheet has come or failed. Without it the screens are plain, but they work.
export const styled = new Promise((settle) => {
  document.head.append(
    el("link", { rel: "stylesheet", href: "encryption.css", onload: settle, onerror: settle }),
  );
});
