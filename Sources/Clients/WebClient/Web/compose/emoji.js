// Emoji by their :names: in a text.
import { preferences } from "../data/preferences.js";
import { inTone, loadEmoji } from "../emoji/catalog.js";
import { canDraw } from "../emoji/font.js";

const signOf = (emoji) => emoji && inTone(emoji, preferences.skinTone).sign;

// The best offers for a name or its beginning.
export async function findEmoji(typed, count) {
  const catalog = await loadEmoji();
  return catalog
    .find(typed)
    .slice(0, count)
    .map((emoji) => ({
      sign: signOf(emoji),
      name: emoji === catalog.named(typed) ? typed : catalog.codeOf(emoji, typed),
      isDrawn: canDraw(signOf(emoji)),
    }));
}

// Answers a function that puts emoji in place of their :names:, except in code.
export async function speller() {
  const catalog = await loadEmoji();
  return (text) =>
    text.replace(
      /```[\s\S]*?```|`[^`\n]+`|(?<![^\s(]):([\p{L}\p{N}_+-]+):/gu,
      (whole, name) => (name && signOf(catalog.named(name))) || whole,
    );
}
