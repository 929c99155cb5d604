// How long a conversation keeps its messages and their files. A lifetime is {seconds,
// untilReceived}; {} has no end.
import { lifetimeText } from "../message/summary.js";
import { button, caption, choice, row, rows } from "../parts/controls.js";
import { ask, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { capital } from "../parts/times.js";
import { t } from "../parts/words.js";

const DAY_SECONDS = 86_400;
const OFFERED = [
  {},
  ...[365, 30, 7, 1].map((days) => ({ seconds: days * DAY_SECONDS })),
  { seconds: 30 * DAY_SECONDS, untilReceived: true },
];

const endOf = ({ seconds } = {}) => seconds || Infinity;
const keyOf = (lifetime) =>
  JSON.stringify({
    seconds: lifetime?.seconds,
    untilReceived: lifetime?.untilReceived || undefined,
  });
const wordsOf = (lifetime) => capital(lifetimeText(lifetime));

// The lifetime that ends with the first of the two, as the server makes it.
function within(lifetime, limit) {
  const seconds = Math.min(endOf(lifetime), endOf(limit));
  return seconds === Infinity
    ? {}
    : { seconds, untilReceived: lifetime?.untilReceived || limit?.untilReceived };
}

const mayEndSooner = (wanted, now) => keyOf(within(wanted, now)) !== keyOf(now);

function lifetimeChoice(label, now, most, mayShorten) {
  const lifetimes = [...OFFERED.map((lifetime) => within(lifetime, most)), now || {}].filter(
    (lifetime) => mayShorten || !mayEndSooner(lifetime, now),
  );
  return choice(
    label,
    [...new Map(lifetimes.map((lifetime) => [keyOf(lifetime), wordsOf(lifetime)]))],
    keyOf(now),
  );
}

function change(store, c) {
  const { retention: now, retentionMax: most } = c;
  const mayShorten = !store.whyReadOnly(c);
  const text = lifetimeChoice(t("messages"), now.text, most.text, mayShorten);
  const files = lifetimeChoice(t("picturesAndFiles"), now.files, most.files, mayShorten);
  ask(
    t("keepHowLong"),
    [text, files, t("filesGoWithMessage"), (most.text || most.files) && t("operatorLimits")],
    async () => {
      if (text.control.value === keyOf(now.text) && files.control.value === keyOf(now.files))
        return;
      const retention = {
        text: JSON.parse(text.control.value),
        files: JSON.parse(files.control.value),
      };
      const save = async () => {
        await store.describe([await store.api.changeGroup(c.id, { retention })]);
      };
      if (!mayEndSooner(retention.text, now.text) && !mayEndSooner(retention.files, now.files))
        return save();
      return () =>
        warn(
          t("expireQuestion"),
          [lifetimeRows(retention), t("expireEffect")],
          save,
          t("letExpire"),
        );
    },
    t("save"),
  );
}

const lifetimeRows = ({ text, files }) =>
  rows(
    row(caption(t("messages"), wordsOf(text))),
    row(caption(t("picturesAndFiles"), wordsOf(within(files, text)))),
  );

// Somebody who may not write in a direct conversation can still lift its limit.
export function mayChangeRetention(store, c) {
  const { exempt, text, files } = c.retention;
  return !exempt && (c.isGroup ? c.isAdmin : Boolean(text || files) || !store.whyReadOnly(c));
}

export function retentionSection(store, c) {
  const { retention } = c;
  return el(
    "section",
    { class: "group kept" },
    el(
      "div",
      { class: "title" },
      el("h3", {}, t("keptFor")),
      mayChangeRetention(store, c) &&
        button(
          { class: "plain", ariaLabel: t("keepHowLong") },
          () => change(store, c),
          t("change"),
        ),
    ),
    retention.exempt ? el("p", { class: "note" }, t("expiryIsOff")) : lifetimeRows(retention),
  );
}
