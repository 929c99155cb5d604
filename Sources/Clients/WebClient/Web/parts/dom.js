// Small helpers for the page.

export const PIXELS_MAX = 64_000_000; // A browser takes 4 bytes for each pixel of a picture.

export const $ = (id) => document.getElementById(id);
export const hasKeyboard = !matchMedia("(pointer: coarse)").matches;
export const classes = (...names) => names.filter(Boolean).join(" ");

// An element with properties and children; text is always text, never markup. Falsy children are
// left out.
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

export function svg(tag, attributes = {}, ...children) {
  const node = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
  node.append(...children);
  return node;
}

const POINTING = ["back", "next", "reply", "forward", "leave", "out"];

// One of the icons drawn in index.html.
export const icon = (name, label) =>
  svg(
    "svg",
    {
      class: classes("i", POINTING.includes(name) && "flip"),
      ...(label ? { role: "img", "aria-label": label } : { "aria-hidden": true }),
    },
    svg("use", { href: `#i-${name}` }),
  );

export const dots = () => el("span", { class: "dots" }, el("i"), el("i"), el("i"));

// Gives a node a text, and hides it if there is none. An equal text is left alone, so that screen
// readers say it once.
export function say(node, text) {
  if (node.textContent !== (text || "")) node.textContent = text || "";
  node.hidden = !text;
}

// Text with stretches of it marked; these are in UTF-16 units, as strings are here.
export function marked(text, spans) {
  const parts = [];
  let at = 0;
  for (const { start = 0, length = 0 } of spans || []) {
    const from = Math.max(at, start);
    const to = Math.min(text.length, start + length);
    if (to <= from) continue;
    parts.push(text.slice(at, from), el("mark", { textContent: text.slice(from, to) }));
    at = to;
  }
  return [...parts, text.slice(at)].filter((part) => part !== "");
}

// A text as people type it who leave out capitals and marks: "lodz" for "Łódź".
export const plain = (text) =>
  text
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .replace(
      /[łøđħıœæßþð]/g,
      (c) =>
        ({ ł: "l", ø: "o", đ: "d", ħ: "h", ı: "i", œ: "oe", æ: "ae", ß: "ss", þ: "th", ð: "d" })[c],
    );

// FNV-1a in 32 bits.
export function hashOf(text) {
  let hash = 0x811c9dc5;
  for (const c of text) hash = Math.imul(hash ^ c.codePointAt(0), 0x01000193);
  return hash >>> 0;
}

// A colour for a person or a group, the same on every device, in steps that look different.
export const hueOf = (id) => (hashOf(id || "") % 18) * 20;

// Fills a node anew when `look` has changed. The focus stays on the button of the same name.
export function refill(node, look, make) {
  const text = JSON.stringify(look);
  const nameOf = (button) => button.dataset.name || button.ariaLabel || button.textContent;
  if (node.filled === text) return;
  node.filled = text;
  const focused =
    node !== document.activeElement &&
    node.contains(document.activeElement) &&
    nameOf(document.activeElement);
  node.replaceChildren(...make().filter(Boolean));
  if (focused)
    [...node.querySelectorAll("button")]
      .find((button) => nameOf(button) === focused)
      ?.focus({ preventScroll: true });
}

// Makes `parts` the children of a node, and touches only those that look different. A part is {key,
// look, make, fill?}. When its look changes, `fill` mends its node; without `fill`, the node is
// made anew.
export function arrange(parent, parts) {
  const old = new Map([...parent.children].map((node) => [node.key, node]));
  const nodes = parts.filter(Boolean).map(({ key, look, make, fill }) => {
    const text = JSON.stringify(look ?? null);
    const known = old.get(key);
    if (known?.look === text) return known;
    const node = Object.assign((fill && known) || make(), { key, look: text });
    fill?.(node);
    return node;
  });
  const kept = new Set(nodes);
  for (const node of [...parent.children]) if (!kept.has(node)) node.remove();
  let next = parent.firstElementChild;
  for (const node of nodes) {
    if (node === next) next = next.nextElementSibling;
    else parent.insertBefore(node, next);
  }
}

// What a narrow window shows: "side" or "talk". An open panel takes the place of either.
export function showColumn(name) {
  $("chat").dataset.pane = name;
}
export const isNarrow = () =>
  $("stage").clientWidth <
  44 * Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
