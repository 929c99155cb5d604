// The server takes user names after from: and whole titles after in:. People type what they see, or
// its beginning.
import { ignoreExpected } from "../data/failure.js";
import { plain } from "../parts/dom.js";
import { wordBegins } from "../parts/spelling.js";
import { listed, t } from "../parts/words.js";
import { conversationsNamed } from "./scope.js";

const OPERATOR = /(?<=^|\s)(-?)(from|in)[:\uFF1A](["“”„][^"“”„]*["“”„]?|\S+)/gi;
const MOST = 5;
// The hits call the user "You", so that counts too. Whoever has such a user name needs the @.
const ME = ["me", "you", "ich", "mir", "mich", "du", "moi", "toi", "yo", "mi", "tu"];

const isMe = (value) => ME.includes(plain(value));
const isExactly = ({ id, username }, value) =>
  [id, username].includes(value.replace(/^@/, "").toLowerCase());
const peopleOf = (store) => [store.me, ...store.users.known.values()];

// A test for the people whom a value of from: means.
export function senderTest(store, value) {
  const typed = value.replace(/^@/, "");
  if (isMe(value)) return ({ id }) => id === store.me.id;
  if (typed && peopleOf(store).some((user) => isExactly(user, value)))
    return (user) => isExactly(user, value);
  return (user) => isExactly(user, value) || wordBegins(user.displayName ?? "", typed);
}

// What a value stands for: `name` is for the user, and `value` for the server.
const ofPerson = (user) => ({
  name: user.username ? `${user.displayName} (@${user.username})` : user.displayName,
  value: user.username ? `@${user.username}` : user.id,
});

function ofConversation(store, c) {
  const username = c.peer && store.user(c.peer).username;
  const title = /^[^@"“”„][^"“”„]*$/.test(c.title ?? "") && `"${c.title}"`;
  return { name: store.titleOf(c), value: username ? `@${username}` : title || c.id };
}

// The from: and in: of a query, and the names that take their place.
export class Names {
  #store;
  #query;
  #meant = new Map(); // an operator as it was typed, without its minus → what it stands for

  constructor(store, query) {
    this.#store = store;
    this.#query = query;
    for (const { typed, isFrom, value } of this.#operators)
      if (isFrom && isMe(value)) this.#meant.set(typed, [ofPerson(store.me)]);
  }

  get #operators() {
    return [...this.#query.matchAll(OPERATOR)]
      .map(([whole, minus, operator, value]) => ({
        typed: whole.slice(minus.length),
        isFrom: operator.toLowerCase() === "from",
        value: value.replace(/["“”„]/g, ""),
      }))
      .filter(({ typed, value }) => value.replace(/^@/, "") && !this.#meant.has(typed));
  }

  #known({ isFrom, value }) {
    const store = this.#store;
    if (!isFrom) return conversationsNamed(store, value).map((c) => ofConversation(store, c));
    const people = new Map(peopleOf(store).map((user) => [user.id, user]));
    return [...people.values()].filter(senderTest(store, value)).map(ofPerson);
  }

  async #strangers({ isFrom, value }) {
    const { api, isConfined } = this.#store;
    if (!isFrom || isConfined) return [];
    const found = await api.usersLike(value.replace(/^@/, "").slice(0, 100)).catch(ignoreExpected);
    return (found ?? []).map(ofPerson);
  }

  // Finds names for the `parts` that the server did not understand.
  async complete(parts) {
    for (const operator of this.#operators.filter(({ typed }) => parts.includes(typed))) {
      const known = this.#known(operator);
      const meant = known.length ? known : await this.#strangers(operator);
      if (meant.length) this.#meant.set(operator.typed, meant.slice(0, MOST));
    }
  }

  get query() {
    return this.#query.replace(OPERATOR, (whole, minus, operator) => {
      const meant = this.#meant.get(whole.slice(minus.length));
      return meant?.map(({ value }) => `${minus}${operator}:${value}`).join(" ") ?? whole;
    });
  }

  // A sentence for each operator that stands for other words than its own. The device reads names
  // by itself, so there the query keeps them.
  notes(isOnDevice) {
    const isOwn = ({ name, value }, typed) =>
      [name, value, value.slice(1)].map(plain).includes(plain(typed));
    const read = (isOnDevice ? this.#operators : []).flatMap((operator) => {
      const meant = this.#known(operator);
      return meant.every((one) => isOwn(one, operator.value)) ? [] : [[operator.typed, meant]];
    });
    return [...this.#meant, ...read].map(([typed, meant]) => {
      const names = meant.slice(0, MOST).map(({ name }) => name);
      return t("standsFor", {
        typed,
        names: listed(meant.length > MOST ? [...names, "…"] : names),
      });
    });
  }
}
