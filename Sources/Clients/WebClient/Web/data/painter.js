// A worker that makes the looks of pictures for look.js, one after the other. Scaling a photo would
// freeze the page.

const THUMBNAIL_BYTES = 19_000; // ten of them and the page stay below 500 kB
const TRIES = [
  [880, 0.7],
  [880, 0.45],
  [640, 0.5],
  [560, 0.45],
  [480, 0.45],
  [400, 0.45],
  [320, 0.4],
]; // longer side, quality
const PREVIEW_SIDE = 4;
let queue = Promise.resolve();

function scaled(image, width, height) {
  const canvas = new OffscreenCanvas(width, height);
  const context = Object.assign(canvas.getContext("2d"), {
    fillStyle: "white",
    imageSmoothingQuality: "high",
  });
  context.fillRect(0, 0, width, height);
  context.drawImage(image, 0, 0, width, height);
  return canvas;
}

// Safari can't write WebP, and gives a PNG instead.
async function encoded(canvas, quality) {
  const webp = await canvas.convertToBlob({ type: "image/webp", quality });
  return webp.type === "image/webp" ? webp : canvas.convertToBlob({ type: "image/jpeg", quality });
}

async function lookOf(source) {
  const image = await createImageBitmap(source);
  const { width, height } = image;
  let canvas;
  let small;
  for (const [side, quality] of TRIES) {
    const scale = Math.min(1, side / Math.max(width, height));
    canvas = scaled(image, Math.ceil(width * scale), Math.ceil(height * scale));
    small = await encoded(canvas, quality);
    if (small.size <= THUMBNAIL_BYTES) break;
  }
  image.close();
  const { data } = scaled(canvas, PREVIEW_SIDE, PREVIEW_SIDE)
    .getContext("2d")
    .getImageData(0, 0, PREVIEW_SIDE, PREVIEW_SIDE);
  const preview = btoa(String.fromCharCode(...data.filter((_, index) => index % 4 < 3)));
  // A GIF would lose its motion, and only some browsers show HEIC or TIFF.
  const isSmallEnough =
    source.type === "image/gif" ||
    (source.size <= THUMBNAIL_BYTES && /png|jpeg|webp/.test(source.type));
  return { width, height, preview, small, isSmallEnough };
}

// A picture that the browser cannot decode fails with a DOMException. Other errors go to the
// console: reportError would make look.js give up this worker, with answers still to come.
function ignoreExpected(error) {
  if (!(error instanceof DOMException)) console.error(error);
}

self.onmessage = ({ data }) => {
  queue = queue
    .then(() => lookOf(data))
    .catch(ignoreExpected)
    .then((look = {}) => postMessage(look));
};
