// The signs that people type for bold, code and lists, and the addresses in a text. Time is linear
// in its length.
//
// A part is a string, or {kind, parts}. Blocks: "line", "quote", "item" (with `sign`) and "pre"
// (with `text`). Within them: "bold", "italic", "struck", "code" (with `text`), "link" (with `text`
// and `href`), "labelled" (a link with `href`, whose parts are no links), "name" (with `text`).

const STYLES = {
  "**": "bold",
  "*": "bold",
  __: "bold",
  _: "italic",
  "~~": "struck",
  "~": "struck",
};
const WORD = /[\p{L}\p{N}]/u;
const LANGUAGE =
  // After a fence.
  /^(?:bash|c|cpp|css|diff|go|html|java|js|json|python|rust|sh|sql|swift|text|ts|xml|yaml)?\r?\n(?=.)/s;
const CLOSERS = { ")": "(", "]": "[", "}": "{" };
const TOKEN = new RegExp(
  [
    /(?<code>`[^`]+`)/,
    /(?<![\p{sc=Latin}\p{N}])(?<web>(?:https?:\/\/|www\.)[^\s<>"“”«»，。、`\u202a-\u202e\u2066-\u2069]+)/u,
    /(?<![\w.+-])(?<mail>[a-z\d][\w.+-]{0,63}@(?:[a-z\d-]{1,63}\.){1,8}[a-z]{2,24})(?![a-z\d])/,
    /(?<![\w+])(?<phone>\+[1-9](?:[ -]?\d){7,14})(?!\d)/,
    /(?<![\p{L}\p{N}])(?<name>@[\p{L}\p{N}_.-]+)/u,
    /(?<sign>\*+|_+|~+|\[)/,
  ]
    .map(({ source }) => source)
    .join("|"),
  "giu",
);

// An address without the punctuation of the sentence around it. Brackets that it opens itself
// belong to it.
function trimmed(address, openSigns) {
  const surplus = Object.fromEntries(
    Object.entries(CLOSERS).map(([closer, opener]) => [
      closer,
      address.split(closer).length - address.split(opener).length,
    ]),
  );
  let end = address.length;
  for (; ; end--) {
    const last = address[end - 1];
    if (
      !(last in surplus
        ? surplus[last]-- > 0
        : ".,:;!?'’…".includes(last) || openSigns.includes(last))
    )
      return address.slice(0, end);
  }
}

function partOf({ code, web, mail, phone, name }, openSigns) {
  if (code) return { kind: "code", text: code.slice(1, -1), length: code.length };
  if (name) return { kind: "name", text: name };
  const text = web ? trimmed(web, openSigns) : mail || phone;
  const href = mail
    ? `mailto:${mail}`
    : phone
      ? `tel:${phone.replace(/[ -]/g, "")}`
      : /^www/i.test(text)
        ? `https://${text}`
        : text;
  return !web || (/^(https?:\/\/|www\.)./i.test(text) && URL.canParse(href))
    ? { kind: "link", text, href }
    : web;
}

// For each "[" and "(" of a line, the place of the bracket that closes it. Parentheses close only
// within what can be one address.
function closersIn(line) {
  const closers = new Map();
  const open = { "[": [], "(": [] };
  for (const { 0: sign, index } of line.matchAll(/[[\]()\s\u202a-\u202e\u2066-\u2069]/g)) {
    if (sign in open) open[sign].push(index);
    else if (sign in CLOSERS) closers.set(open[CLOSERS[sign]].pop(), index);
    else open["("] = [];
  }
  return closers;
}

// The [label](address) that begins at `start`, if there is one. With a broken address all of it is
// text, so that no stretch is examined twice.
function labelledAt(line, start, closers) {
  const middle = closers.get(start);
  const end = line[middle + 1] === "(" && closers.get(middle + 1);
  const href = end ? line.slice(middle + 2, end) : "";
  if (!/^(https?:\/\/|mailto:)./i.test(href)) return null;
  const label = line.slice(start + 1, middle);
  if (!label.trim()) return null;
  return URL.canParse(href)
    ? { kind: "labelled", href, parts: inline(label, true), length: end + 1 - start }
    : line.slice(start, end + 1);
}

// A style begins before a word and ends after one, on the same line: 2*3*4 and snake_case stay as
// they are.
function inline(line, isLabel) {
  const parts = [];
  const open = [];
  const tokens = new RegExp(TOKEN);
  const closers = !isLabel && line.includes("](") && closersIn(line);
  let at = 0;
  for (let match; (match = tokens.exec(line)); tokens.lastIndex = at) {
    const { sign } = match.groups;
    const start = match.index;
    if (start > at) parts.push(line.slice(at, start));
    const part =
      (sign === "[" && closers && labelledAt(line, start, closers)) ||
      sign ||
      partOf(match.groups, open.map((one) => one.sign).join(""));
    at = start + (part.length ?? part.text.length);
    const before = line[start - 1] || " ";
    const after = line[at] || " ";
    const depth = open.findIndex((one) => one.sign === sign);
    if (depth >= 0 && /\S/.test(before) && !WORD.test(after)) {
      const [{ index }] = open.splice(depth);
      parts.push({ kind: STYLES[sign], parts: parts.splice(index).slice(1) });
      continue;
    }
    if (depth < 0 && STYLES[sign] && /\S/.test(after) && !WORD.test(before) && before !== "\\")
      open.push({ sign, index: parts.length });
    parts.push(isLabel && part.href ? part.text : part);
  }
  return at < line.length ? [...parts, line.slice(at)] : parts;
}

function block(line) {
  const [marker, quote, sign] = line.match(/^(?:(> )| {0,6}([-*•]|\d{1,3}[.)]) )(?=\S)/) || [""];
  return {
    kind: quote ? "quote" : sign ? "item" : "line",
    sign,
    parts: inline(line.slice(marker.length)),
  };
}

export function parse(text) {
  const stretches = text.split("```");
  // A fence that nothing closes is text.
  if (stretches.length % 2 === 0) stretches.push(stretches.splice(-2).join("```"));
  return stretches.flatMap((stretch, index) => {
    if (index % 2)
      return { kind: "pre", text: stretch.replace(LANGUAGE, "").replace(/\r?\n$/, "") };
    const lines = stretch.split(/\r?\n/);
    if (index > 0 && !lines[0].trim()) lines.shift();
    if (index < stretches.length - 1 && !lines.at(-1)?.trim()) lines.pop();
    return lines.map(block);
  });
}
