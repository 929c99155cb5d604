// Decides which messages a search on the device finds. It reads the operators of the server's
// search, but has no index of words: it finds a text anywhere, also inside a word.
import { kindOf } from "../message/attachment.js";
import { plain } from "../parts/dom.js";
import { timesOf } from "./days.js";
import { senderTest } from "./names.js";

const PART = /(-?)(?:(\w+):)?(?:"([^"]*)"?|(\S+))/g;
const BEFORE_CHARACTERS = 40;
const SNIPPET_CHARACTERS = 200;

// The server's tokenizer takes the same signs for apostrophes.
const APOSTROPHES =
  /['`\xb4\u02b9-\u02bf\u0374\u0384\u055a\u05f3\u1fef\u1ffd\u2018\u2019\u201b\u2032-\u2034\u2057\ua78b\ua78c\uff07\uff40]/g;

const fold = (text) => plain(text.replace(APOSTROPHES, "")).replace(/\s/g, " ");
const anyFile = (test) => (message) => message.media?.some((file) => test(kindOf(file)));
const HAS = [
  ["image photo picture pic", anyFile((kind) => kind === "picture")],
  ["video film movie clip", anyFile((kind) => kind === "video")],
  ["audio sound music voice recording", anyFile((kind) => kind === "sound")],
  ["document doc", anyFile((kind) => kind === "file")],
  ["file attachment", anyFile((kind) => kind !== "picture")],
  ["link url", (message) => /https?:\/\/\S/i.test(message.text ?? "")],
  ["mention", (message) => message.mentions?.length > 0],
];

function hasTest(value) {
  const test = HAS.find(([names]) => names.split(" ").includes(value.toLowerCase()))?.[1];
  return test && ((entry) => test(entry.message));
}

function fromTest(store, value) {
  const test = senderTest(store, value);
  return (entry) => test(store.user(entry.from));
}

function timeTest(value, test) {
  const times = timesOf(value);
  return times && (({ atMs }) => test(atMs, ...times));
}

const within = (_, value) => timeTest(value, (atMs, start, end) => atMs >= start && atMs < end);
// Each answers a test for entries, or nothing if the value makes no sense.
const OPERATORS = new Map([
  ["from", fromTest],
  ["has", (_, value) => hasTest(value)],
  ["on", within],
  ["during", within],
  ["before", (_, value) => timeTest(value, (atMs, start) => atMs < start)],
  ["after", (_, value) => timeTest(value, (atMs, _start, end) => atMs >= end)],
]);

// Where the folded `words` are in a text. Folding changes lengths, so it goes by characters.
function placesOf(words, text) {
  const starts = []; // index in the folded text → index in the text
  const ends = []; // A character ends behind its marks, but before an apostrophe.
  let folded = "";
  let at = 0;
  for (const character of text) {
    folded += fold(character);
    while (starts.length < folded.length) starts.push(at);
    at += character.length;
    while (ends.length < folded.length) ends.push(at);
    if (folded && /\p{M}/u.test(character)) ends[folded.length - 1] = at;
  }
  const places = [];
  for (const word of words)
    for (let i = folded.indexOf(word); i >= 0; i = folded.indexOf(word, i + word.length))
      places.push({ start: starts[i], length: ends[i + word.length - 1] - starts[i] });
  return places.sort((a, b) => a.start - b.start);
}

const textsOf = ({ text = "", media = [] }) => [text, ...media.map(({ name = "" }) => name)];

export class Matcher {
  notUnderstood = [];
  #words = []; // These are marked in a hit.
  #groups = []; // A message must pass one test of each group.
  #senders = []; // These tests are one of the groups.

  // Takes the fields of a search.
  constructor(store, { q = "", has = [], replyTo }) {
    let isOr = false;
    for (const part of q.matchAll(PART)) {
      if (part[0] === "OR" && this.#groups.length && !isOr) isOr = true;
      else {
        this.#add(store, part, isOr);
        isOr = false;
      }
    }
    if (this.#senders.length) this.#groups.push(this.#senders);
    for (const kind of has) this.#groups.push([hasTest(kind)]);
    if (replyTo) this.#groups.push([({ message }) => message.replyTo === replyTo]);
  }

  #add(store, [whole, minus, sign = "", phrase, word], isOr) {
    const operator = sign.toLowerCase();
    const value = phrase ?? word;
    let test = OPERATORS.get(operator)?.(store, value);
    if (!test) {
      const typed = sign ? `${sign}:${value}` : value;
      const wanted = fold(typed);
      if (OPERATORS.has(operator)) this.notUnderstood.push(whole.slice(minus.length));
      if (!typed) return;
      if (wanted && !minus) this.#words.push(wanted);
      // Apostrophes alone fold to nothing, which every text has.
      test = wanted
        ? (_, folded) => folded.includes(wanted)
        : ({ message }) => textsOf(message).some((text) => text.includes(typed));
    }
    if (operator === "from" && !minus) this.#senders.push(test);
    else if (isOr) this.#groups.at(-1).push(minus ? (...all) => !test(...all) : test);
    else this.#groups.push([minus ? (...all) => !test(...all) : test]);
  }

  matches(entry) {
    const folded = textsOf(entry.message).map(fold).join("\n");
    return this.#groups.every((tests) => tests.some((test) => test(entry, folded)));
  }

  // {snippet, highlights} of a message that matches: from its text, or else a file's name.
  excerptOf(message) {
    const texts = textsOf(message);
    const text =
      texts.find((one) => this.#words.some((word) => fold(one).includes(word))) ?? texts[0];
    const places = placesOf(this.#words, text);
    if (text !== texts[0]) return { snippet: text, highlights: places };
    const first = places[0]?.start ?? 0;
    const space = text.indexOf(" ", first - BEFORE_CHARACTERS);
    const from = first <= BEFORE_CHARACTERS ? 0 : space >= 0 && space < first ? space + 1 : first;
    const lead = from ? "…" : "";
    return {
      snippet: lead + text.slice(from, from + SNIPPET_CHARACTERS),
      highlights: places
        .filter(({ start }) => start < from + SNIPPET_CHARACTERS)
        .map(({ start, length }) => ({ start: start - from + lead.length, length })),
    };
  }
}
