// The people who are offered after an @.
import { EVERYBODY, mayCallEverybody, tagOf } from "../message/mentions.js";
import { avatar, handleOf } from "../parts/controls.js";
import { plain } from "../parts/dom.js";
import { spelledOut } from "../parts/spelling.js";
import { t } from "../parts/words.js";
import { LIKE_EVERYBODY } from "./shown.js";

// How well a name fits: 0 if not at all, and 4 for the user name itself.
function fitOf(wanted, tag, name) {
  const whole = plain(name);
  const tails = [tag, whole].flatMap((text) =>
    [...text.matchAll(/(?<![^\s._-])\S/g)].map(({ index }) => text.slice(index)),
  );
  if (plain(tag) === wanted) return 4;
  if (whole === wanted) return 3;
  if (` ${whole} `.includes(` ${wanted} `)) return 2;
  return Number(tails.some((tail) => plain(tail).startsWith(wanted)));
}

// Offers as in completion.js, the best first. The server has found the people `beyond` the listed
// members of a large group.
export function peopleFor(store, c, typed, beyond) {
  const wanted = plain(typed);
  const offers = [...new Set([...c.members.map(({ user }) => user), ...beyond.map(({ id }) => id)])]
    .map((id) => store.user(id))
    .filter((user) => user.id !== store.me.id && !user.deleted && tagOf(user))
    .map((user) => ({
      picture: avatar(user, store.stateOf(user.id)),
      title: user.displayName,
      note: handleOf(user),
      text: `@${tagOf(user)} `,
      fit:
        fitOf(wanted, tagOf(user), user.displayName) ||
        fitOf(spelledOut(typed), tagOf(user), spelledOut(user.displayName)),
    }));
  if (mayCallEverybody(c))
    offers.push({
      picture: avatar({ symbol: "people" }),
      title: t("everybody"),
      note: t("callsAll", { count: c.members.filter(({ user }) => !store.user(user).bot).length }),
      text: `@${EVERYBODY} `,
      fit: LIKE_EVERYBODY.includes(wanted) ? 2 : fitOf(wanted, EVERYBODY, `${t("everybody")} all`),
      isAlwaysOffered: true,
    });
  return offers.filter(({ fit }) => fit).sort((a, b) => b.fit - a.fit);
}
