// What people have reported to the operators.
import { messageNode } from "../chat/message.js";
import { entryOf } from "../data/conversation.js";
import { personHead, textButton } from "../parts/controls.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { momentOf } from "../parts/times.js";
import { showAccount } from "./accounts.js";

export function reportsPage(store) {
  const reload = () => listing.load();
  const listing = new Listing({
    empty: "There are no open reports.", read: (fields) => store.api.part("admin/reports", "reports", fields),
    row: ({ id, by, user, reason, atMs, entry }) => el("li", { class: "report" },
      personHead(user),
      el("small", {}, "Reported by ", el("bdi", {}, by.displayName), `, ${momentOf(atMs)}`),
      reason && el("p", { class: "notice text", dir: "auto" }, reason),
      entry && el("div", { class: "log two" }, messageNode(entryOf(entry), { author: user, isFirst: true })),
      el("div", { class: "chips" },
        !user.deleted && textButton("Manage account", () => showAccount(store, user.id, reload)),
        textButton("Close report", () => store.api.call("DELETE", `admin/reports/${id}`).then(reload)))),
  });
  return [listing.node];
}
