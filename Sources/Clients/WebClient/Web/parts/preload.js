// Loads the rest of the page before it is wanted. Without a service worker's copy, a file that is
// first wanted offline or after the death of the page's node would be missing, and browsers do not
// ask for a module again. Other nodes cannot help: a module from there would bring second copies of
// all that it imports, perhaps of another release.
import "../files.js";
import "../calls/screens/style.js";
import "../chat/style.js";
import "../encryption/screens/style.js";
import "../inbox/style.js";
import "../emoji/style.js";
import "../people/factor/style.js";
import { ignoreExpected } from "../data/failure.js";
import { startPainter } from "../data/look.js";
import { loadEmoji } from "../emoji/catalog.js";
import { el } from "./dom.js";
import { withWords } from "./words.js";

for (const href of Object.keys(self.FILES))
  if (href.endsWith(".js") && !href.endsWith("worker.js"))
    document.head.append(el("link", { rel: "modulepreload", href }));
startPainter();
withWords(loadEmoji, "encryption", "calls", "server").catch(ignoreExpected);
