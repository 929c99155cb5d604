// Operators cannot read an encrypted message, so a report of one may quote it in its reason.
import { bytesOf } from "../data/draft.js";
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

// What `report` needs for such a message: its words, the question, and the reason with the quote.
export function quoting(store, { message }) {
  const names = (message.media || []).map(({ name }) => `📎 ${name}`);
  const text = [message.text, ...names].filter(Boolean).join("\n").toWellFormed();
  const question = !isUnreadable(message) && text && checkbox(t("reportQuote"));
  if (question) question.control.checked = true;
  return {
    effect: t("reportEncryptedEffect"),
    question,
    reasonOf(reason) {
      if (!question?.control?.checked) return reason;
      const quote = text.replace(/^/gm, "> ");
      return shortened(
        `${reason}\n\n${t("reportQuoteHeading")}\n${quote}`,
        Number(store.link.limits.textBytes),
      );
    },
  };
}
