// What the in: operators of a query name, and so whether its words may go to the server. It reads
// every spelling that the server's QueryParser reads, and the beginnings that names.js completes.
import { groupTagOf } from "../message/places.js";
import { plain } from "../parts/dom.js";
import { wordBegins } from "../parts/spelling.js";

const QUOTES = '"\u201C\u201D\u201E';
const PHRASE = `-?[${QUOTES}][^${QUOTES}]*[${QUOTES}]?`;
const VALUE = `[${QUOTES}](?<quoted>[^${QUOTES}]*)(?<end>[${QUOTES}]?)|(?<bare>[^\\s${QUOTES}]*)`;
const IN = `(?:OR\\s+)?(?<minus>-?)[iI][nN][:\uFF1A]\\s*(?:${VALUE})`;
const PART = new RegExp(`${PHRASE}|${IN}|[^\\s${QUOTES}]+`, "g");

// The server says so before the code of encryption has loaded.
const isEncrypted = (c) => Boolean(c.encryption) || c.isEncrypted;

export const mayHaveEncrypted = (store) =>
  !store.isListed || store.hadEncryption || store.sorted().some(isEncrypted);

function namesOf(store, c) {
  const { username } = store.user(c.peer ?? store.me.id);
  const title = store.titleOf(c);
  if (c.isGroup) return [title, title.replace(/^#/, ""), groupTagOf(title)];
  return username ? [title, username, `@${title}`, `@${username}`] : [title];
}

// `meant` has the conversations that a value names now. Unless a quote has closed it, more letters
// may follow, so `possible` has all that it may come to name. Only groups follow a #.
function resolve(store, value, isClosed) {
  const [, sign, typed] = value.trim().match(/^(#?)(.*)/s);
  const all = typed ? store.sorted().filter((c) => c.isGroup || !sign) : [];
  const exact = all.filter((c) => [c.id, ...namesOf(store, c)].map(plain).includes(plain(typed)));
  const begun = all.filter((c) => namesOf(store, c).some((name) => wordBegins(name, typed)));
  const meant = exact.length ? exact : begun;
  return { meant, possible: isClosed ? meant : [...exact, ...begun] };
}

export const conversationsNamed = (store, value) => resolve(store, value, true).meant;

export class Scope {
  rest; // This is the query without its in: operators.
  conversations; // They name these.
  isGiven; // The query has an in: without a minus.
  isKnown; // Each of those names a conversation.
  isPlain; // None of them can mean an encrypted one.
  #excluded;

  constructor(store, query) {
    const named = [];
    const excluded = [];
    this.rest = query.replace(PART, (whole, ...match) => {
      const { minus, quoted, end, bare } = match.at(-1);
      if (minus === undefined) return whole;
      (minus ? excluded : named).push(resolve(store, quoted ?? bare, Boolean(end)));
      return " ";
    });
    this.#excluded = new Set(excluded.flatMap(({ meant }) => meant));
    this.conversations = [...new Set(named.flatMap(({ meant }) => meant))].filter(
      (c) => !this.#excluded.has(c),
    );
    this.isGiven = named.length > 0;
    this.isKnown = named.every(({ meant }) => meant.length > 0);
    // A name that is unknown may be a mistyped one, or be missing from the list so far.
    this.isPlain =
      (this.isKnown || !mayHaveEncrypted(store)) &&
      !named.some(({ possible }) => possible.some(isEncrypted));
  }

  covers(c) {
    return this.isGiven ? this.conversations.includes(c) : !this.#excluded.has(c);
  }
}
