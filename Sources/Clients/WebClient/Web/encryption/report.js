// Operators cannot read an encrypted message, so a report of one may quote it. The server keeps
// the quote as the report's copy of the text.
import { bytesOf } from "../data/draft.js";
import { copyOf } from "../message/copy.js";
import { checkbox } from "../parts/controls.js";
import { t } from "../parts/words.js";
import { isUnreadable } from "./pages.js";

const ELLIPSIS = "…";

// A text of at most so many bytes, cut between characters.
function shortened(text, bytesMax) {
  if (bytesOf(text) <= bytesMax) return text;
  const room = new Uint8Array(Math.max(0, bytesMax - bytesOf(ELLIPSIS)));
  return text.slice(0, new TextEncoder().encodeInto(text, room).read) + ELLIPSIS;
}

// What `report` needs for such a message: its words, its question, and the quote if the user
// agrees.
export function quoting(store, { message }) {
  const text = !isUnreadable(message) && copyOf(message).toWellFormed();
  const question = text && checkbox(t("reportQuote"));
  if (question) question.control.checked = true;
  return {
    effect: t("reportEncryptedEffect"),
    question,
    text: () =>
      question?.control?.checked ? shortened(text, Number(store.link.limits.textBytes)) : undefined,
  };
}
