// The server takes user names after from: and whole titles after in:. People type what they see, or
// its beginning.
import { plain } from "../parts/dom.js";

const OPERATOR = /(?<=^|\s)(-?(from|in):)("[^"]*"|\S+)/gi;
const MOST = 5;

function valuesFor(store, operator, typed) {
  const fits = (name = "") => ` ${plain(name)}`.includes(` ${plain(typed)}`);
  if (operator === "from")
    return [...store.users.known.values()]
      .filter((user) => user.username && fits(user.displayName))
      .map((user) => user.username);
  return store
    .sorted()
    .filter((c) => fits(store.titleOf(c)))
    .flatMap((c) =>
      c.peer
        ? `@${store.user(c.peer).username}`
        : c.title && !c.title.includes('"')
          ? `"${c.title}"`
          : [],
    );
}

// The query with what the page knows in place of the `parts` that the server did not understand.
export function withKnownNames(store, query, parts) {
  return query.replace(OPERATOR, (whole, sign, operator, value) => {
    const typed = value.replace(/^["@]|"$/g, "");
    const isUnknown = typed && parts.some((part) => part.includes(typed));
    const values = isUnknown ? valuesFor(store, operator.toLowerCase(), typed).slice(0, MOST) : [];
    return values.map((one) => sign + one).join(" ") || whole;
  });
}
