// What an encrypted message holds: a JSON object, padded with spaces. Any member can write any
// bytes there, so a reader takes only known fields of the right types.
import { demand, isId, Refusal } from "./primitives.js";

const BLOCK_BYTES = 64;
const SPACE = 0x20;
const UINT64_MAX = 2n ** 64n - 1n;

export function encodeContent(content) {
  // Half of a surrogate pair would become an escape that other JSON parsers refuse.
  const mend = (_, value) =>
    typeof value === "string" ? value.replace(/\p{Cs}/gu, "\uFFFD") : value;
  const json = new TextEncoder().encode(JSON.stringify(content, mend));
  const padded = new Uint8Array(Math.ceil(json.length / BLOCK_BYTES) * BLOCK_BYTES).fill(SPACE);
  padded.set(json);
  return padded;
}

// Each of these answers the value, or refuses it.
const checked = (isRight) => (value) => {
  demand(isRight(value), "content");
  return value;
};
const text = checked((value) => typeof value === "string");
const flag = checked((value) => typeof value === "boolean");
const id = (value) => checked(isId)(text(value).toLowerCase());
const uint32 = checked((value) => Number.isInteger(value) && value >= 0 && value < 2 ** 32);
const uint64 = checked((value) => /^\d{1,20}$/.test(text(value)) && BigInt(value) <= UINT64_MAX);
const listOf = (item) => (value) => checked(Array.isArray)(value).map(item);
const objectOf = (fields) => (value) => {
  demand(typeof value === "object" && value !== null && !Array.isArray(value), "content");
  const known = Object.entries(fields).filter(([name]) => value[name] !== undefined);
  return Object.fromEntries(known.map(([name, field]) => [name, field(value[name])]));
};

const file = objectOf({
  blob: id,
  name: text,
  type: text,
  size: uint64,
  key: text,
  digest: text,
  width: uint32,
  height: uint32,
  preview: text,
  thumbnail: id,
  thumbnailDigest: text,
});

const content = objectOf({
  text,
  mentions: listOf(id),
  writtenMs: uint64,
  replyTo: uint64,
  replyToCid: id,
  thread: uint64,
  threadCid: id,
  alsoInConversation: flag,
  media: listOf(file),
});

// The fields of an upload that belong in a content.
export const contentFile = (media) => file({ ...media, size: String(media.size) });

export function parseJSON(bytes) {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes));
  } catch {
    throw new Refusal("content");
  }
}

export const decodeContent = (bytes) => content(parseJSON(bytes));
