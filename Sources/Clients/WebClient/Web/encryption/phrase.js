// A recovery secret as twelve words, by BIP 39.
import { demand, sha256 } from "./primitives.js";
import { WORDS } from "./wordlist.js";

const COUNT = 12;
const WORD_BITS = 11;
const CHECKSUM_BITS = 4;

const digitsOf = (numbers, width) =>
  Array.from(numbers, (one) => one.toString(2).padStart(width, "0")).join("");

// Digits that do not fill a last group are left over.
const numbersOf = (digits, width) =>
  digits.match(new RegExp(`.{${width}}`, "g")).map((group) => Number.parseInt(group, 2));

export async function phraseOf(secret) {
  const checksum = digitsOf(await sha256(secret), 8).slice(0, CHECKSUM_BITS);
  return numbersOf(digitsOf(secret, 8) + checksum, WORD_BITS).map((position) => WORDS[position]);
}

// People paste phrases with capitals, commas, line breaks and the numbers of a list.
export const wordsIn = (text) =>
  text
    .normalize("NFKC")
    .toLowerCase()
    .match(/\p{L}+/gu) || [];

export async function secretOf(words) {
  const positions = words.map((word) => WORDS.indexOf(word));
  demand(positions.length === COUNT && !positions.includes(-1), "malformed");
  const secret = Uint8Array.from(numbersOf(digitsOf(positions, WORD_BITS), 8));
  demand((await phraseOf(secret)).at(-1) === words.at(-1), "checksum");
  return secret;
}
