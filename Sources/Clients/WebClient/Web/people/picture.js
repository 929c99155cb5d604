// Choosing the picture of a person or a group.
import { Failure, ignoreExpected } from "../data/failure.js";
import { textButton } from "../parts/controls.js";
import { attempt } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { t } from "../parts/words.js";

const PIXELS = 320;

// The middle of a picture, small, and without what a camera notes about the place.
async function squared(file) {
  const image = await createImageBitmap(file).catch((error) => {
    ignoreExpected(error, "InvalidStateError");
    throw new Failure(t("notAPicture"));
  });
  const side = Math.min(image.width, image.height);
  const canvas = el("canvas", { width: PIXELS, height: PIXELS });
  const context = Object.assign(canvas.getContext("2d"), {
    fillStyle: "white",
    imageSmoothingQuality: "high",
  });
  context.fillRect(0, 0, PIXELS, PIXELS);
  context.drawImage(
    image,
    (image.width - side) / 2,
    (image.height - side) / 2,
    side,
    side,
    0,
    0,
    PIXELS,
    PIXELS,
  );
  return new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", 0.9));
}

// `take` gets {blob, url}; an empty blob stands for no picture.
export function pictureChoice(store, present, take) {
  const file = el("input", {
    type: "file",
    accept: "image/*",
    hidden: true,
    onchange: () =>
      attempt(async () => {
        const [chosen] = file.files;
        file.value = "";
        const picture = await squared(chosen);
        await take({
          blob: (await store.api.upload(picture)).blob,
          url: URL.createObjectURL(picture),
        });
      }),
  });
  return el(
    "div",
    { class: "chips" },
    file,
    textButton(t("chooseAPicture"), () => file.click()),
    present && textButton(t("remove"), () => take({ blob: "" })),
  );
}
