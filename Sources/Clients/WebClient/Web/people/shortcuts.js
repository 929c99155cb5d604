// The list of all keys.
import { caption, row, rows } from "../parts/controls.js";
import { el } from "../parts/dom.js";
import { showPage } from "../parts/pages.js";
import { t } from "../parts/words.js";

const COMMAND = /Mac/.test(navigator.userAgent) ? "⌘" : "Ctrl";

const keys = (...pairs) =>
  rows(...pairs.map(([words, signs]) => row(caption(words), el("kbd", { dir: "ltr" }, signs))));

export function showShortcuts() {
  showPage(t("keyboard"), [
    keys(
      [t("keyBox"), `${COMMAND} K`],
      [t("keyInbox"), `${COMMAND} J`],
      [t("keyNeighbour"), "Alt ↑ ↓"],
      [t("keyUnread"), "Alt Shift ↓"],
      [t("keyRing"), "Alt Shift ↑"],
      [t("oneStepBack"), "Esc"],
      [t("thisList"), "?"],
    ),
    el("h3", {}, t("whileWriting")),
    keys(
      [t("send"), "Enter"],
      [t("newLine"), "Shift Enter"],
      [t("editYourLastMessage"), "↑"],
      [t("goToTheMessages"), "Shift Tab"],
      [t("mentionSomebody"), "@"],
      [t("emoji"), ":smile:"],
      [t("keyStyles"), "*a* _a_ ~a~ `a`"],
      [t("keyBold"), `${COMMAND} B`],
      [t("keyItalic"), `${COMMAND} I`],
      [t("keyEscape"), "\\*a\\*"],
      [t("keyCodeBlock"), "```"],
      [t("keySendFromCode"), `${COMMAND} Enter`],
    ),
    el("h3", {}, t("onAMessage")),
    keys(
      [t("keyWalk"), "↑ ↓"],
      [t("menu"), "Enter"],
      [t("reply"), "R"],
      [t("replyInThread"), "T"],
      [t("forward"), "F"],
      [t("copyText"), "C"],
      [t("edit"), "E"],
    ),
  ]);
}
