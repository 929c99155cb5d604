// What stands in a conversation between two people before anybody has written.
import { avatar, button, handleOf } from "../parts/controls.js";
import { $, el, refill } from "../parts/dom.js";
import { listed, t } from "../parts/words.js";

const GROUPS = 3;

export function paintHello(store, c) {
  const user = store.user(c.peer);
  const name = user.displayName.split(" ")[0];
  const shared = store
    .sorted()
    .filter(
      (one) => one.isGroup && !one.left && one.members.some((member) => member.user === c.peer),
    )
    .slice(0, GROUPS);
  const about = [
    handleOf(user),
    shared.length && t("bothIn", { groups: listed(shared.map((one) => store.titleOf(one))) }),
  ];
  const smallTalk = user.bot ? [] : [t("howWasYourDay"), t("coffeeThisWeek")];
  refill($("hello"), [user, about], () => [
    avatar(user),
    el("h2", { dir: "auto" }, user.displayName),
    el("p", { class: "soft" }, about.filter(Boolean).join(". ")),
    el(
      "div",
      { class: "chips" },
      ...[t("helloName", { name }), ...smallTalk].map((text) =>
        button({ class: "chip" }, () => store.outbox.add(c, { text }), text),
      ),
    ),
  ]);
}
