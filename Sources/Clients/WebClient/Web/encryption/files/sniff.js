// What the first bytes of a file say that it is. Its name and its stated type may say anything.

const HEAD_BYTES = 4096;
// The first pattern that fits decides. Each character stands for one byte.
const SIGNATURES = [
  [/^\xFF\xD8\xFF/, "image/jpeg"],
  [/^\x89PNG\r\n/, "image/png"],
  [/^RIFF.{4}WEBP/s, "image/webp"],
  [/^GIF8[79]a/, "image/gif"],
  [/^(II\*\0|MM\0\*)/, "image/tiff"],
  [/^.{4}ftypavi[fs]/s, "image/avif"],
  [/^.{4}ftyp(hei[cmsx]|hev[cx]|m[is]f1)/s, "image/heic"],
  [/^.{4}ftypM4[AB] /s, "audio/mp4"],
  [/^.{4}ftyp/s, "video/mp4"],
];
const ANIMATIONS = /^(\x89PNG((?!IDAT).)*acTL|RIFF.{4}WEBPVP8X.*ANIM|.{4}ftypavis)/s;

// Answers {type?, isAnimated}.
export async function sniff(file) {
  const bytes = new Uint8Array(await file.slice(0, HEAD_BYTES).arrayBuffer());
  const head = String.fromCharCode(...bytes);
  const type = SIGNATURES.find(([pattern]) => pattern.test(head))?.[1];
  return { type, isAnimated: ANIMATIONS.test(head) };
}
