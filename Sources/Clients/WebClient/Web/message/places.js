// What a text says of places in Magpie: #group, and links to conversations and messages. Each
// reader sees only the titles in their own list, and the server is not asked.
import { addressOf, linkTo } from "../parts/address.js";
import { el, plain } from "../parts/dom.js";
import { t } from "../parts/words.js";

const TAG = /(?<![\p{L}\p{N}&/\\#])(#[\p{L}\p{N}](?:[\p{L}\p{N}\p{M}_-]*[\p{L}\p{N}\p{M}])?)/u;
const PLACE = /^([\da-f-]{36})(\/\d{1,15}(\/thread)?)?$/;
let table = { version: 0 };
let isFresh = false;

// "Sunday walk" is #sunday-walk.
export const groupTagOf = (title) => (plain(title).match(/[\p{L}\p{N}]+/gu) ?? []).join("-");

// The table is checked once in a task that paints. A tag that two groups have names neither.
export function tableOf(store) {
  if (isFresh) return table;
  isFresh = true;
  queueMicrotask(() => {
    isFresh = false;
  });
  const all = [...store.conversations.values()].filter((c) => c.kind);
  const look = all.map((c) => c.id + c.left + store.titleOf(c)).join();
  if (look === table.look) return table;
  table = { look, version: table.version + 1, groups: new Map() };
  for (const { id, title } of all.filter((c) => c.isGroup && c.title && !c.left)) {
    const tag = groupTagOf(title);
    table.groups.set(tag, !table.groups.has(tag) && id);
  }
  return table;
}

// The parser cuts a text at each sign, as in #dev_ops.
function joined(parts) {
  const all = [];
  for (const part of parts)
    all.push(!part.kind && typeof all.at(-1) === "string" ? all.pop() + part : part);
  return all;
}

// The parts of a line, with a link in place of each #group.
export const withGroupLinks = (store, parts) =>
  joined(parts).flatMap((text) =>
    text.kind
      ? text
      : text.split(TAG).map((part, index) => {
          const id = index % 2 && tableOf(store).groups.get(groupTagOf(part));
          return id ? el("a", { href: addressOf(id), dir: "auto" }, part) : part;
        }),
  );

// The words for a link to a place of this page, or nothing for another link.
export function placeWords(store, href) {
  const start = linkTo("");
  const [, id, seq, thread] =
    (href.startsWith(start) && href.slice(start.length).match(PLACE)) || [];
  if (!id) return undefined;
  const c = store.conversations.get(id);
  if (!c?.kind) return seq ? t("linkToMessage") : t("linkToConversation");
  const name = store.titleOf(c);
  if (!seq) return name;
  return thread ? t("threadInName", { name }) : t("messageInName", { name });
}
