// Takes the location out of a photo before it is encrypted, since the server no longer can. The
// photo is drawn anew, which leaves all metadata behind.
import { ignoreExpected } from "../../data/failure.js";
import { PIXELS_MAX } from "../../parts/dom.js";
import { sniff } from "./sniff.js";

const QUALITY = 0.92;
// Safari cannot write WebP, and gives a PNG instead.
const REDRAWN_AS = {
  "image/jpeg": "image/jpeg",
  "image/heic": "image/jpeg",
  "image/png": "image/png",
  "image/webp": "image/webp",
  "image/avif": "image/webp",
};
const ENDINGS = { "image/jpeg": "jpg", "image/png": "png", "image/webp": "webp" };
// No camera writes these.
const DRAWINGS = /^image\/(gif|bmp|svg|x-icon|vnd\.microsoft\.icon)/;

// The bitmap is upright already, so the photo needs no note of how the camera was held.
async function redrawn(file, type) {
  const image = await createImageBitmap(file);
  try {
    if (image.width * image.height > PIXELS_MAX) return null;
    const canvas = new OffscreenCanvas(image.width, image.height);
    const context = canvas.getContext("2d");
    if (!context) return null; // The canvas is larger than a phone allows.
    context.drawImage(image, 0, 0);
    return await canvas.convertToBlob({ type, quality: QUALITY });
  } finally {
    image.close();
  }
}

// Takes and answers {file, name, type}. The answer has `mayHaveLocation` for a video, and for a
// photo that this browser cannot redraw or whose motion would be lost.
export async function withoutLocation(original) {
  const { type: found, isAnimated } = await sniff(original.file);
  const isSound = found === "video/mp4" && original.type.startsWith("audio/");
  const type = (!isSound && found) || original.type;
  if (!/^(image|video)\//.test(type) || DRAWINGS.test(type)) return original;
  const file =
    REDRAWN_AS[found] &&
    !isAnimated &&
    (await redrawn(original.file, REDRAWN_AS[found]).catch((error) =>
      ignoreExpected(error, "InvalidStateError", "IndexSizeError", "EncodingError"),
    ));
  if (!file) return { ...original, mayHaveLocation: true };
  const renamed = `${original.name.replace(/\.\w{1,5}$/, "")}.${ENDINGS[file.type]}`;
  return { file, type: file.type, name: file.type === found ? original.name : renamed };
}
