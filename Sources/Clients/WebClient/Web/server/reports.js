// What people have reported to the operators.
import { entryOf } from "../data/entry.js";
import { copyOf } from "../message/copy.js";
import { messageNode } from "../message/message.js";
import { quoted } from "../message/summary.js";
import { lineOf } from "../message/markup.js";
import { inThreadText } from "../message/thread.js";
import { personHead, textButton } from "../parts/controls.js";
import { toast, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { focusHeading } from "../parts/pages.js";
import { momentOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { showAccount } from "./accounts.js";

// The message as it is now.
function present(store, user, entry) {
  if (entry.message.encrypted) return el("p", { class: "soft" }, t("encryptedMessage"));
  // Only a member could load what a reply quotes.
  const shown = entry.thread ? { ...entry, message: { ...entry.message, replyTo: 0 } } : entry;
  return el(
    "div",
    { class: "log two" },
    messageNode(store, shown, { author: user, isFirst: true }),
  );
}

function placeOf({ group, threadWords = "" }, { thread }) {
  const words = [
    group && t("inPlace", { name: `\u2068${group}\u2069` }),
    thread && inThreadText(lineOf(threadWords)),
  ].filter(Boolean);
  return words.length > 0 && el("small", { class: "place" }, words.join(" · "));
}

// The report's copy, unless the message still says the same.
function kept({ text, quoted: isQuoted }, entry) {
  if (!text || (entry && copyOf(entry.message) === text)) return [];
  return [
    el("small", {}, isQuoted ? t("quotedByReporter") : t("textWhenReported")),
    el("blockquote", { dir: "auto", tabIndex: 0 }, text),
  ];
}

function reportRow(store, report, changed) {
  const { id, by, user, reason, atMs } = report;
  const entry = report.entry && entryOf(report.entry);
  const path = `admin/reports/${id}`;
  const erase = () =>
    warn(
      t("eraseTheirsQuestion", { name: user.displayName }),
      [t("eraseReportedEffect"), quoted(store, entry)],
      async () => {
        await store.api.call("DELETE", `${path}/message`);
        await changed();
        return () => {
          focusHeading();
          toast(t("done"));
        };
      },
      t("erase"),
    );
  const close = async () => {
    await store.api.call("DELETE", path);
    await changed();
    focusHeading();
  };
  return el(
    "li",
    { class: "report" },
    personHead(user),
    el(
      "small",
      {},
      t("reportedBy", { name: `\u2068${by.displayName}\u2069`, when: momentOf(atMs) }),
    ),
    reason && el("small", {}, t("reportersReason")),
    reason && el("p", { class: "notice text", dir: "auto" }, reason),
    entry && placeOf(report, entry),
    entry && present(store, user, entry),
    ...kept(report, entry),
    el(
      "div",
      { class: "chips" },
      entry && !entry.message.erased && textButton(t("eraseMessage"), erase, "bad"),
      !user.deleted && textButton(t("manageAccount"), () => showAccount(store, user.id, changed)),
      textButton(t("closeReport"), close),
    ),
  );
}

export function reportsPage(store) {
  const listing = new Listing({
    empty: t("thereAreNoOpenReports"),
    read: (fields) => {
      store.loadAccount(); // The count then agrees with the list.
      return store.api.part("admin/reports", "reports", fields);
    },
    row: (report) => reportRow(store, report, () => listing.load()),
  });
  return [listing.node];
}
