// Adds the icons that only calls need to those of index.html.
import { svg } from "../../parts/dom.js";

const MICROPHONE = "M9 6.5a3 3 0 0 1 6 0v4.7a3 3 0 0 1-6 0zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v2.5";
const CAMERA =
  "M6 6.5h7a2.5 2.5 0 0 1 2.5 2.5v6a2.5 2.5 0 0 1-2.5 2.5H6A2.5 2.5 0 0 1 3.5 15V9A2.5 2.5 0 0 1 6 6.5zm9.5 4 5-2.7v8.4l-5-2.7";
const STROKE = "M4 4l16 16";
const PATHS = {
  "mic-off": MICROPHONE + STROKE,
  "camera-off": CAMERA + STROKE,
  screen:
    "M5 4.5h14a2 2 0 0 1 2 2v8a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2v-8a2 2 0 0 1 2-2zM8 20h8M12 13.5v-6M9.5 10 12 7.5l2.5 2.5",
  "hang-up": "M3 13c5-5.3 13-5.3 18 0l-1.7 2.8-4-1.5-.3-2.4a10 10 0 0 0-6 0l-.3 2.4-4 1.5z",
  enlarge: "M14 4.5h5.5V10M19.5 4.5 14 10M10 19.5H4.5V14M4.5 19.5 10 14",
  shrink: "M19.5 10H14V4.5M14 10l6-6M4.5 14H10v5.5M10 14l-6 6",
};

document
  .querySelector(".symbols")
  .append(
    ...Object.entries(PATHS).map(([name, d]) =>
      svg("symbol", { id: `i-${name}`, viewBox: "0 0 24 24" }, svg("path", { d })),
    ),
  );
