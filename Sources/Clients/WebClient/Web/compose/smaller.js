// The tray's choice to send large photos smaller. The device remembers it, so that the next photo
// does not begin to leave at full size.
import { prefer } from "../data/preferences.js";
import { Upload } from "../data/upload.js";
import { checkbox } from "../parts/controls.js";
import { $, el, hasKeyboard, say } from "../parts/dom.js";
import { sizeOf, t } from "../parts/words.js";

const size = el("bdi");
const choice = checkbox(t("sendPhotosSmaller"));
const row = el("div", { id: "smaller", class: "limit" }, choice, size);
$("tray").after(row);

// Each photo begins again in its place, so a message that is sent at once has the chosen size.
function choose(tray, isToShrink) {
  const { store, c, desk } = tray;
  prefer({ shrinksPhotos: isToShrink });
  for (const [index, old] of desk.tray.entries()) {
    if (!old.largePhoto || old.isWantedSmaller === isToShrink) continue;
    desk.tray[index] = new Upload(store, { file: old.largePhoto, isToShrink });
    desk.tray[index].wasEncrypted = old.wasEncrypted;
    old.cancel();
    tray.start(c, desk.tray[index]);
  }
  store.changed();
  // After a click, Enter must still send.
  if (hasKeyboard && !choice.control.matches(":focus-visible")) $("text").focus();
}

export function paintChoice(tray, photos) {
  row.hidden = !photos.length;
  choice.control.checked = photos.every((photo) => photo.isWantedSmaller);
  choice.control.onchange = () => choose(tray, choice.control.checked);
  const bytes = photos.reduce((sum, photo) => sum + photo.size, 0);
  say(size, !photos.some((photo) => photo.isToShrink) && sizeOf(bytes));
}
