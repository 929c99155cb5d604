// What others see of a picture before they load it: its size, a thumbnail, and sixteen colours.

const THUMBNAIL_BYTES = 36_000; // ten of them and the page stay below 500 kB
const TRIES = [[880, 0.7], [880, 0.45], [640, 0.5], [480, 0.5], [320, 0.4]]; // longer side, quality
const PREVIEW_SIDE = 4;

const canvasOf = (width, height) => Object.assign(document.createElement("canvas"), { width, height });

function scaled(image, width, height) {
  const canvas = canvasOf(width, height);
  const context = Object.assign(canvas.getContext("2d"), { fillStyle: "white", imageSmoothingQuality: "high" });
  context.fillRect(0, 0, width, height);
  context.drawImage(image, 0, 0, width, height);
  return canvas;
}

// Safari can't write WebP, and gives a PNG instead.
async function encoded(canvas, quality) {
  const as = (type) => new Promise((resolve) => canvas.toBlob(resolve, type, quality));
  const webp = await as("image/webp");
  return webp?.type === "image/webp" ? webp : as("image/jpeg");
}

async function thumbnailOf(image) {
  let canvas, file;
  for (const [side, quality] of TRIES) {
    const scale = Math.min(1, side / Math.max(image.width, image.height));
    canvas = scaled(image, Math.ceil(image.width * scale), Math.ceil(image.height * scale));
    file = await encoded(canvas, quality);
    if (file.size <= THUMBNAIL_BYTES) break;
  }
  return { canvas, file };
}

function previewOf(canvas) {
  const { data } = scaled(canvas, PREVIEW_SIDE, PREVIEW_SIDE).getContext("2d").getImageData(0, 0, PREVIEW_SIDE, PREVIEW_SIDE);
  return btoa(String.fromCharCode(...data.filter((_, index) => index % 4 < 3)));
}

// Uploads a picture and its thumbnail; answers the item for a message's `media`. A picture that this browser can't read
// goes without a look. Small ones need no thumbnail, and a GIF would lose its motion.
export async function uploadPicture(api, file) {
  const [{ blob }, look] = await Promise.all([api.upload(file), lookOf(file).catch(() => ({}))]);
  const thumbnail = look.thumbnail && (await api.upload(look.thumbnail)).blob;
  return { ...look, blob, thumbnail, name: file.name || "picture" };
}

async function lookOf(file) {
  const image = await createImageBitmap(file), { width, height } = image;
  const small = await thumbnailOf(image).finally(() => image.close());
  const isWorthIt = file.size > THUMBNAIL_BYTES && file.type !== "image/gif";
  return { width, height, preview: previewOf(small.canvas), thumbnail: isWorthIt ? small.file : undefined };
}

// The colours as an address for CSS, which blurs them when it stretches them.
export function previewUrl(preview) {
  const colours = atob(preview), canvas = canvasOf(PREVIEW_SIDE, PREVIEW_SIDE), pixels = new ImageData(PREVIEW_SIDE, PREVIEW_SIDE);
  pixels.data.set(pixels.data.map((_, index) => (index % 4 === 3 ? 255 : colours.charCodeAt(index - (index >> 2)))));
  canvas.getContext("2d").putImageData(pixels, 0, 0);
  return canvas.toDataURL();
}
