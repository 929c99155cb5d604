// What others see of a picture or a video before they load it: its size, a thumbnail, and sixteen
// colours.
import { scriptAt } from "../parts/script.js";
import { Failure, ignoreExpected } from "./failure.js";

const FRAME_MS = 3000;
const waiting = []; // for the painter, who answers in order
let painter;

// Answers {width, height, preview, small, isSmallEnough}, or nothing for a file that this browser
// can't show.
export async function lookOf(file, type) {
  const source = type.startsWith("image/")
    ? file
    : type.startsWith("video/") &&
      (await frameOf(file).catch((error) => ignoreExpected(error, "InvalidStateError")));
  if (!source) return {};
  startPainter().postMessage(source);
  return new Promise((resolve) => waiting.push(resolve));
}

export function startPainter() {
  painter ??= Object.assign(new Worker(scriptAt("data/painter.js")), {
    onmessage: ({ data }) => waiting.shift()(data),
    onerror: () => {
      painter = null;
      for (const answer of waiting.splice(0)) answer({});
    },
  });
  return painter;
}

async function frameOf(file) {
  const video = Object.assign(document.createElement("video"), {
    muted: true,
    playsInline: true,
    src: URL.createObjectURL(file),
    currentTime: 0.1,
  });
  try {
    await new Promise((resolve, reject) => {
      const fail = () => reject(new Failure("The video shows no frame."));
      Object.assign(video, { onseeked: resolve, onerror: fail });
      setTimeout(fail, FRAME_MS);
    });
    return await createImageBitmap(video);
  } finally {
    const { src } = video;
    video.removeAttribute("src");
    video.load();
    URL.revokeObjectURL(src);
  }
}
