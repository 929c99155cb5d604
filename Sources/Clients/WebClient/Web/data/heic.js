// HEIC, in which phones keep their photos. Of the browsers only Safari can read it.
import { el } from "../parts/dom.js";

let isReadable = false;

// A browser loads a <source> only if it can read its type. The answer is there long before the
// first message is painted.
el(
  "picture",
  {},
  el("source", { type: "image/heic", srcset: "icon.svg" }),
  el("img", {
    onload: () => {
      isReadable = true;
    },
  }),
);

// Some systems know no type for it, and an encrypted message keeps none that could not be shown.
export const isHeic = ({ type, name }) => /^image\/hei[cf]/.test(type) || /\.hei[cf]$/i.test(name);

export const isReadableHeic = (file) => isReadable && isHeic(file);
