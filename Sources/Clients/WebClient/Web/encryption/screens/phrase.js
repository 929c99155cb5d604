// A recovery phrase on the screen.
import { textButton } from "../../parts/controls.js";
import { copy, stack } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";

// The words are English in every language, and a browser that translates the page would spoil them.
export const phraseCard = (words) =>
  stack([
    el(
      "ol",
      { class: "phrase", ariaLabel: t("recoveryPhrase"), lang: "en", dir: "ltr", translate: false },
      ...words.map((word) => el("li", {}, word)),
    ),
    textButton(t("copy"), () => copy(words.join(" "))),
  ]);

// A button that gives way to the phrase of an unlocked device.
export function showPhraseButton({ encryption }) {
  const node = textButton(t("showPhrase"), async () => {
    const card = Object.assign(phraseCard(await encryption.phrase()), { tabIndex: -1 });
    node.replaceWith(card);
    card.focus();
  });
  return node;
}
