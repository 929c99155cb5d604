// The text of a message: as nodes, and in one line.
import { ignoreExpected } from "../data/failure.js";
import { el, icon } from "../parts/dom.js";
import { t, withWords } from "../parts/words.js";
import { bulletOf, lineOf, parse } from "./markup.js";
import { mentioned } from "./mentions.js";

const TAGS = { bold: "b", italic: "em", struck: "s" };
const LINE_START = /^.{200}(?=.)/su;
let places; // This module is loaded for the first text with a #.

// It changes when the places in a text may look different.
export function placesLook(store, text) {
  if (!text?.includes("#")) return 0;
  if (places) return places.tableOf(store).version;
  withWords(() => import("./places.js")).then((loaded) => {
    places = loaded;
    store.changed();
  }, ignoreExpected);
  return 0;
}

const placeWords = (store, href) =>
  placesLook(store, href) ? places.placeWords(store, href) : null;

// A message of up to three emoji and nothing else is shown large.
export const isEmojiOnly = (text) =>
  text.length < 60 &&
  /^(?:(?:\p{Extended_Pictographic}|\p{RI}{2}|[\d#*]\uFE0F?\u20E3)(?:\uFE0F|[\u{E0020}-\u{E007F}]|\p{Emoji_Modifier}|\u200D\p{Extended_Pictographic})*\s*){1,3}$/u.test(
    text,
  );

const isCall = ({ roomPrefix }, { href }) =>
  roomPrefix && href?.startsWith(roomPrefix) && /^[\w-]+$/.test(href.slice(roomPrefix.length));

// People cannot disguise a link, and programs cannot disguise one as another address. No program
// writes an encrypted message, whatever the server says.
const hidesAddress = (part, message, author) => author?.bot && !message.encrypted && !part.isPosing;

const linkOf = ({ href }) => ({ href, target: "_blank", rel: "noopener noreferrer" });

function linkNode(store, part) {
  const link = linkOf(part);
  const place = placeWords(store, part.href);
  if (place) return el("a", { ...link, dir: "auto" }, place);
  return isCall(store, part)
    ? el("a", { ...link, class: "btn" }, icon("call"), t("joinTheCall"))
    : el("a", { ...link, dir: "ltr" }, part.text ?? part.href);
}

// A label that looks like another address is no part of the link.
function labelledNodes(store, part, label, isAddressHidden) {
  if (part.isPosing) return [...label, " (", linkNode(store, part), ")"];
  const place = placeWords(store, part.href);
  const shown = place ? el("bdi", {}, place) : el("bdi", { dir: "ltr" }, part.href);
  const address = isAddressHidden ? [] : [" (", shown, ")"];
  return el("a", { ...linkOf(part), title: part.href }, ...label, ...address);
}

export function textNodes(store, message, author) {
  const hasPlaces = placesLook(store, message.text);
  const nodesOf = (parts, isLabel) =>
    (hasPlaces && !isLabel ? places.withGroupLinks(store, parts) : parts).flatMap((part) => {
      if (!part.kind) return part;
      if (part.kind === "code") return el("code", { dir: "ltr" }, part.text);
      if (part.kind === "link") return linkNode(store, part);
      if (part.kind === "labelled")
        return labelledNodes(
          store,
          part,
          nodesOf(part.parts, true),
          hidesAddress(part, message, author),
        );
      if (part.kind !== "name") return el(TAGS[part.kind], {}, ...nodesOf(part.parts, isLabel));
      const person = mentioned(store, message, part.text);
      return person
        ? [el("bdi", { class: "name-of", "data-user": person.user }, person.shown), person.rest]
        : part.text;
    });
  const nodes = [];
  let paragraph; // lines that follow one another share one
  for (const { kind, sign, depth, parts, text, language } of parse(message.text)) {
    if (kind === "pre")
      nodes.push(el("pre", { tabIndex: 0, data: language ? { language } : {} }, text));
    else if (kind === "line" && paragraph) paragraph.append("\n", ...nodesOf(parts));
    else
      nodes.push(
        // A browser copies a <p> with an empty line behind it.
        el(
          "div",
          {
            role: "paragraph",
            class: `text ${kind}-of-text`,
            dir: "auto",
            style: depth ? `--depth: ${depth}` : null,
          },
          sign &&
            el(
              "span",
              { class: "bullet" },
              el("span", {}, "  ".repeat(depth)),
              `${bulletOf(sign)} `,
            ),
          el("span", { class: "body" }, ...nodesOf(parts)),
        ),
      );
    paragraph = kind === "line" && nodes.at(-1).firstChild;
  }
  return nodes;
}

// All of a text in one line, with the names that the message shows.
export const wholeLine = (store, message, author) =>
  lineOf(message.text ?? "", (part, words) => {
    if (part.kind === "labelled") return hidesAddress(part, message, author) ? words : null;
    if (isCall(store, part)) return "";
    if (part.kind === "link") return placeWords(store, part.href);
    const person = part.kind === "name" && mentioned(store, message, words);
    return person ? person.shown + person.rest : null;
  });

// The beginning of that line. A text that is cut first may lose the end of a style.
export function textLine(store, message, author) {
  const line = wholeLine(store, message, author);
  const [start] = line.match(LINE_START) ?? [];
  return start ? `${start}…` : line;
}
