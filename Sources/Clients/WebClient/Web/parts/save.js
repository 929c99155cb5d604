// Has the browser save what a node serves, or what the page has made.
import { el } from "./dom.js";

const TAKING_MS = 60_000;

// `path` has a query. A link to another origin is followed like any other, whatever its `download`
// says. So the node is asked for an attachment, in a tab that an error may replace.
export function save(node, path, name = "") {
  const link = node ? { href: `${node}${path}&download=1`, target: "_blank" } : { href: path };
  el("a", { ...link, download: name }).click();
}

// No event tells when the browser has taken the bytes.
export function saveBlob(blob, name) {
  const href = URL.createObjectURL(blob);
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), TAKING_MS);
}
