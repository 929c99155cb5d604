// Chooses who searches: the server, or offline and for encrypted conversations the device.
import { t, withWords } from "../parts/words.js";
import { searchOffline } from "./offline.js";
import { Scope } from "./scope.js";

let sent = ""; // The server got this query last.
let hasLeftGroups = false;

const onDevice = () => withWords(() => import("./device.js"), "encryption");
const nothing = (...notes) => ({ hits: [], cursor: null, atLeast: 0, notes });

// The page knows only some of the groups that the user has left.
async function scopeOf(store, query) {
  const scope = new Scope(store, query);
  if (scope.isPlain || scope.isKnown || (hasLeftGroups && store.isListed)) return scope;
  await Promise.all([store.isListed || store.loadAll(), store.loadList(true)]);
  hasLeftGroups = true;
  return new Scope(store, query);
}

// Takes the fields of `store.search`. With `isPrivate`, a query without in: goes nowhere. With
// `isHeld`, none goes to the server, and the answer has `isHeld` if it would have.
export async function searchMessages(store, { isPrivate, isHeld, ...fields }) {
  // A search goes on as it has begun.
  if (fields.cursor ? fields.cursor.entries : !store.link.isReady)
    return searchOffline(store, fields);
  const here = fields.conversation && store.at(fields.conversation);
  if (here?.isEncrypted) return (await onDevice()).searchEach(store, [here], fields, "");
  const scope = await scopeOf(store, fields.q ?? "");
  if (isPrivate && !scope.isGiven) return nothing(t("wordsAreHeld"));
  if (scope.isPlain) {
    if (isHeld) return { ...nothing(), isHeld };
    sent = fields.q ?? "";
    return store.search(fields);
  }
  if (!scope.isKnown) return nothing(t("inIsUnknown"), t("hintIn"));
  if (!scope.conversations.length) return nothing();
  const { searchEach } = await onDevice();
  return searchEach(store, scope.conversations, { ...fields, q: scope.rest }, sent);
}
