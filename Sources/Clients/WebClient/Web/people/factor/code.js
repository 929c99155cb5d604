// The field for a one-time code, and the words for its refusal.
import { Failure } from "../../data/failure.js";
import { button, field } from "../../parts/controls.js";
import { language, t } from "../../parts/words.js";

export const codeField = () =>
  field(t("codeFromApp"), {
    name: "code",
    required: true,
    maxLength: 64,
    pattern: ".*\\S.*",
    autocomplete: "one-time-code",
    inputMode: "numeric",
    autocapitalize: "none",
    spellcheck: false,
    dir: "ltr",
  });

// The field takes either kind of code, but a phone's keyboard for digits has no letters.
export function spareCodeSwitch(label) {
  const { control } = label;
  const node = button(
    { class: "plain" },
    () => {
      const isSpare = control.inputMode === "numeric";
      control.inputMode = isSpare ? "text" : "numeric";
      label.firstChild.data = isSpare ? t("spareCode") : t("codeFromApp");
      node.textContent = isSpare ? t("useAppCode") : t("useSpareCode");
      control.focus();
    },
    t("useSpareCode"),
  );
  return node;
}

// It rounds up, so that a try at that time is not too early: "in 2 minutes".
function endOfPause(ms) {
  const [unit, unitMs] =
    ms > 7_200_000 ? ["hour", 3_600_000] : ms > 60_000 ? ["minute", 60_000] : ["second", 1000];
  return new Intl.RelativeTimeFormat(language).format(Math.ceil(ms / unitMs), unit);
}

// Answers the error to show for a call that a password and the code in `label` had to prove. A
// refused code is selected, so that the next one replaces it.
export function refusalOf(problem, label) {
  if (problem.field === "password") return new Failure(t("notYourPassword"));
  if (problem.field !== "code") return problem;
  label.control.focus();
  label.control.select();
  return new Failure(
    problem.code === "rate_limited"
      ? t("codesArePaused", { when: endOfPause(problem.retryAfterMs) })
      : t("wrongCode"),
  );
}
