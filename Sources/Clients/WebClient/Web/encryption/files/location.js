// Takes the location out of a photo before it is encrypted, since the server no longer can. The
// photo is drawn anew, which leaves all metadata behind.
import { redrawn, renamed } from "../../data/redraw.js";
import { sniff } from "./sniff.js";

// Safari cannot write WebP, and gives a PNG instead.
const REDRAWN_AS = {
  "image/jpeg": "image/jpeg",
  "image/heic": "image/jpeg",
  "image/png": "image/png",
  "image/webp": "image/webp",
  "image/avif": "image/webp",
};
// No camera writes these.
const DRAWINGS = /^image\/(gif|bmp|svg|x-icon|vnd\.microsoft\.icon)/;

// Takes and answers {file, name, type}. The answer has `mayHaveLocation` for a video, and for a
// photo that this browser cannot redraw or whose motion would be lost.
export async function withoutLocation(original) {
  const { type: found, isAnimated } = await sniff(original.file);
  const isSound = found === "video/mp4" && original.type.startsWith("audio/");
  const type = (!isSound && found) || original.type;
  if (!/^(image|video)\//.test(type) || DRAWINGS.test(type)) return original;
  const file =
    REDRAWN_AS[found] && !isAnimated && (await redrawn(original.file, REDRAWN_AS[found]));
  if (!file) return { ...original, mayHaveLocation: true };
  const name = file.type === found ? original.name : renamed(original.name, file.type);
  return { file, type: file.type, name };
}
