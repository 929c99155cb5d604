// A message of the outbox.
import { sentence } from "../data/api.js";
import { thingPart } from "../compose/tray.js";
import { button } from "../parts/controls.js";
import { copy } from "../parts/dialog.js";
import { arrange, el } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { messagePart } from "./message.js";

export function pendingPart(store, item, isFirst) {
  const { outbox } = store;
  const {
    id: cid,
    conversation,
    order: atMs,
    body: { media = [], ...message },
    error,
  } = item;
  const cancel = () => outbox.cancel(cid);
  const things = outbox
    .uploadsOf(item)
    .map((upload) => thingPart(upload, () => outbox.cancel(cid, upload.id)));
  const waits = !error && store.screens?.whyWaiting(store.at(conversation));
  // Otherwise it leaves before anybody could press a button.
  const isStuck = !store.link.isReady || things.length > 0 || waits;
  const hasWords = item.change ? item.change.fields.text : message.text;
  const after = () =>
    el(
      "div",
      { class: "after" },
      waits && el("span", {}, waits),
      error && el("span", {}, `${item.refused ?? t("notSent")}. ${sentence(error)}`),
      error &&
        (!["permission_denied", "gone"].includes(item.code)
          ? button({}, () => outbox.retry(item), t("tryAgain"))
          : hasWords && button({}, () => copy(message.text), t("copyText"))),
      button({}, cancel, error ? t("discard") : t("cancel")),
    );
  return messagePart(
    store,
    { conversation, cid, from: store.me.id, atMs, message },
    {
      isFirst,
      sign: error ? "failed" : "waiting",
      original: message.replyTo && store.at(conversation).history.peek(message.replyTo),
      inside: [
        things.length > 0 && {
          key: "tray",
          look: things,
          make: () => el("div", { class: "tray" }),
          fill: (tray) => arrange(tray, things),
        },
        media.length > 0 && {
          key: "names",
          make: () => el("p", { class: "text" }, `📎 ${media.map(({ name }) => name).join(", ")}`),
        },
      ],
      below: [(error || isStuck) && { key: "after", look: error || waits, make: after }],
    },
  );
}
