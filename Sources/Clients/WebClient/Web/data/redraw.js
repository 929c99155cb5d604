// Draws a photo anew, in another format, smaller or without its metadata.
import { PIXELS_MAX } from "../parts/dom.js";
import { ignoreExpected } from "./failure.js";

const QUALITY = 0.92;
const SMALLER = { pixels: 3_000_000, quality: 0.8 };
const DEADLINE_MS = 120_000;
const ENDINGS = { "image/jpeg": "jpg", "image/png": "png", "image/webp": "webp" };

// The bitmap is upright already, so the photo needs no note of how the camera was held.
async function draw(file, type, { pixels = Infinity, quality = QUALITY } = {}) {
  const image = await createImageBitmap(file);
  try {
    const scale = Math.min(1, Math.sqrt(pixels / (image.width * image.height)));
    const [width, height] = [image.width, image.height].map((side) => Math.ceil(side * scale));
    if (width * height > PIXELS_MAX) return null;
    const canvas = new OffscreenCanvas(width, height);
    const context = canvas.getContext("2d");
    if (!context) return null; // The canvas is larger than a phone allows.
    context.imageSmoothingQuality = "high";
    context.drawImage(image, 0, 0, width, height);
    return await canvas.convertToBlob({ type, quality });
  } finally {
    image.close();
  }
}

// Answers a Blob, or nothing if this browser cannot redraw the file in time.
export const redrawn = (file, type, size) =>
  Promise.race([draw(file, type, size), new Promise((end) => setTimeout(end, DEADLINE_MS))]).catch(
    (error) => ignoreExpected(error, "InvalidStateError", "IndexSizeError", "EncodingError"),
  );

export const renamed = (name, type) => `${name.replace(/\.\w{1,5}$/, "")}.${ENDINGS[type]}`;

// The photo as a JPEG of at most so many bytes, or else as it is.
export async function asJpeg(file, bytesMax, size) {
  const jpeg = await redrawn(file, "image/jpeg", size);
  if (!jpeg || jpeg.size > bytesMax) return file;
  return new File([jpeg], renamed(file.name, jpeg.type), { type: jpeg.type });
}

// A photo takes four bytes for each pixel while it is redrawn, so photos take turns.
let turn = Promise.resolve();

export function inTurn(redraw) {
  const result = turn.then(redraw);
  turn = Promise.allSettled([result]); // The caller handles a failure.
  return result;
}

// The photo with fewer pixels and bytes, or else as it is.
export const shrunk = (file) => asJpeg(file, file.size, SMALLER);
