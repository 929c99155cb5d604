// The words of a recovery phrase in what people type and paste.
import { WORDS } from "../wordlist.js";

export const LENGTH = 12;
const TELLING_LETTERS = 4; // No two words of the list begin with the same four letters.

export const wordsBeginning = (start) => WORDS.filter((word) => word.startsWith(start));
export const isWord = (word) => WORDS.includes(word);

// Some people write down only the beginning of each word.
function completed(start) {
  const found = start.length >= TELLING_LETTERS ? wordsBeginning(start) : [];
  return found.length === 1 ? found[0] : start;
}

// Case, punctuation and a heading that ends in a colon do not count. Nor do numbers, unless they
// number all twelve words: then they give the order, since a list may have been copied in columns.
export function wordsIn(text) {
  const list = text
    .normalize("NFKC")
    .toLowerCase()
    .replace(/^[^\d:]*(phrase|frase)[^\d:]*:/, "");
  const found = [...list.matchAll(/(?:(\d+)[^\p{L}\d]*)?(\p{L}+)/gu)].map(([, number, word]) => ({
    number: Number(number),
    word: completed(word),
  }));
  const sorted = found.toSorted((a, b) => a.number - b.number);
  const isNumbered = found.length === LENGTH && sorted.every(({ number }, i) => number === i + 1);
  return (isNumbered ? sorted : found).map(({ word }) => word);
}
