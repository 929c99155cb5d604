// Which emoji this device can draw. Only the measures of text are used: browsers that resist
// fingerprinting falsify a canvas's pixels, or ask the user before they tell them.
import { inTone } from "./catalog.js";

// No font has these characters. Firefox draws a wider box for the second.
const UNASSIGNED = ["\u0378", "\u{1FFFD}"];
const JOINED_SHARE = 0.9; // Pieces that a font has joined take less than this share of their room.

const pen = document.createElement("canvas").getContext("2d");
pen.font = `22px ${getComputedStyle(document.body).fontFamily}`;
const shapes = new Map(); // text → {width, outline}

function shapeOf(text) {
  if (!shapes.has(text)) {
    const { width, actualBoundingBoxAscent, actualBoundingBoxDescent } = pen.measureText(text);
    const outline = `${width} ${actualBoundingBoxAscent} ${actualBoundingBoxDescent}`;
    shapes.set(text, { width, outline });
  }
  return shapes.get(text);
}

const isBox = (text) => UNASSIGNED.some((one) => shapeOf(one).outline === shapeOf(text).outline);

// A font that lacks a flag, a skin tone or a family draws it in pieces, side by side.
function breaksAt(sign, index) {
  const [left, right] = [sign.slice(0, index).replace(/\u200D$/, ""), sign.slice(index)];
  return shapeOf(sign).width > JOINED_SHARE * (shapeOf(left).width + shapeOf(right).width);
}

export const canDraw = (sign) =>
  [...sign.matchAll(/\p{Emoji}\uFE0F?/gu)].every(
    ({ 0: part, index }) => !isBox(part) && !(index && breaksAt(sign, index)),
  );

// Some emoji got their tones years after fonts had learned them.
export function drawnInTone(emoji, tone) {
  const form = inTone(emoji, tone);
  return canDraw(form.sign) || !canDraw(emoji.sign) ? form : inTone(emoji, "");
}
