// Small helpers for the page.

export const $ = (id) => document.getElementById(id);
export const hasKeyboard = !matchMedia("(pointer: coarse)").matches;
export const classes = (...names) => names.filter(Boolean).join(" ");

// An element with properties and children; text is always text, never markup. Falsy children are left out.
export function el(tag, props = {}, ...children) {
  const node = document.createElement(tag);
  for (const [key, value] of Object.entries(props)) {
    if (value === undefined || value === null) continue;
    if (key === "class") node.className = value;
    else if (key === "data") Object.assign(node.dataset, value);
    else if (key in node) node[key] = value;
    else node.setAttribute(key, value);
  }
  node.append(...children.filter(Boolean));
  return node;
}

// One of the icons drawn in index.html.
export function icon(name, label) {
  const space = "http://www.w3.org/2000/svg";
  const svg = document.createElementNS(space, "svg"), use = document.createElementNS(space, "use");
  use.setAttribute("href", `#i-${name}`);
  svg.classList.add("i");
  Object.assign(svg, label ? { role: "img", ariaLabel: label } : { ariaHidden: "true" });
  svg.append(use);
  return svg;
}

// Text with its web addresses as links.
export function linked(text) {
  const parts = text.split(/(https?:\/\/[^\s<>"]*[^\s<>".,:;!?)\]'])/);
  return parts.filter(Boolean).map((part) => (/^https?:\/\/\S/.test(part)
    ? el("a", { href: part, textContent: part, target: "_blank", rel: "noopener noreferrer" }) : part));
}

// Text with stretches of it marked; these are in UTF-16 units, as strings are here.
export function marked(text, spans) {
  const parts = [];
  let at = 0;
  for (const { start = 0, length = 0 } of spans || []) {
    const from = Math.max(at, start), to = Math.min(text.length, start + length);
    if (to <= from) continue;
    parts.push(text.slice(at, from), el("mark", { textContent: text.slice(from, to) }));
    at = to;
  }
  return [...parts, text.slice(at)].filter((part) => part !== "");
}

export const isPicture = (media) => (media.type || "").startsWith("image/");

// A message of up to three emoji and nothing else is shown large.
export const isEmojiOnly = (text) => /^(?:\p{Extended_Pictographic}(?:\uFE0F|\p{Emoji_Modifier}|\u200D\p{Extended_Pictographic})*\s*){1,3}$/u.test(text);

// A text as people type it who leave out capitals and marks: "lodz" for "Łódź".
export const plain = (text) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase()
  .replace(/[łøđħıœæßþð]/g, (c) => ({ ł: "l", ø: "o", đ: "d", ħ: "h", ı: "i", œ: "oe", æ: "ae", ß: "ss", þ: "th", ð: "d" })[c]);

// A colour for a person or a group, the same on every device: FNV-1a over the id, in steps that look different.
export function hueOf(id) {
  let hash = 0x811c9dc5;
  for (const c of id || "") hash = Math.imul(hash ^ c.charCodeAt(0), 0x01000193);
  return ((hash >>> 0) % 18) * 20;
}

export const counted = (count, word) => `${count} ${word}${Number(count) === 1 ? "" : "s"}`;

// Fills a node anew when `look` has changed. The focus stays on the button of the same name.
export function refill(node, look, make) {
  const text = JSON.stringify(look), nameOf = (button) => button.ariaLabel || button.textContent;
  if (node.look === text) return;
  node.look = text;
  const focused = node.contains(document.activeElement) && nameOf(document.activeElement);
  node.replaceChildren(...make().filter(Boolean));
  if (focused) [...node.querySelectorAll("button")].find((button) => nameOf(button) === focused)?.focus({ preventScroll: true });
}

// What a narrow window shows: "side", "talk" or "details".
export function showColumn(name) { $("chat").dataset.pane = name; }
