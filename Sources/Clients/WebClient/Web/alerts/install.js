// How to add the page to the home screen, in three pictures.
import { el, svg } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { isApple } from "./offer.js";

const bar = (x, y, width, height, kind = "bar") =>
  svg("rect", { x, y, width, height, rx: Math.min(6, height / 2), class: kind });
const sign = (name, x, y) =>
  svg("use", { href: `#i-${name}`, x, y, width: 18, height: 18, class: "sign" });
const ring = (cx, cy) => svg("circle", { cx, cy, r: 14, class: "tap" });

// The browser's bar, with the button that opens its menu.
const browser = (y, name, x) => [
  bar(8, y === 6 ? 40 : 14, 50, 12),
  bar(34, y === 6 ? 58 : 32, 54, 12, "own"),
  bar(8, y === 6 ? 76 : 50, 38, 12),
  bar(8, y + 3, x - 18, 12),
  ring(x + 9, y + 9),
  sign(name, x, y),
];
const menu = (name) => [
  bar(12, 16, 56, 8),
  bar(12, 34, 44, 8),
  bar(4, 51, 88, 28, "tap"),
  bar(12, 61, 48, 8, "own"),
  sign(name, 68, 56),
  bar(12, 90, 50, 8),
];
const homeScreen = () => [
  ...[0, 1, 2, 3, 5, 6, 7].map((i) => bar(9 + (i % 3) * 28, 14 + Math.floor(i / 3) * 30, 22, 22)),
  svg("image", { href: "icon.svg", x: 35, y: 42, width: 26, height: 26 }),
];

export function installSteps() {
  const steps = isApple
    ? [
        [browser(88, "share", 66), t("stepShare")],
        [menu("square"), t("stepAddApple")],
      ]
    : [
        [browser(6, "more", 70), t("stepMenu")],
        [menu("square"), t("stepAddAndroid")],
      ];
  return el(
    "ol",
    { class: "steps" },
    ...[...steps, [homeScreen(), t("stepOpen")]].map(([shapes, words], index) =>
      el(
        "li",
        {},
        svg("svg", { viewBox: "0 0 96 114", "aria-hidden": true }, ...shapes),
        `${index + 1}. ${words}`,
      ),
    ),
  );
}
