// The search on the device, in one conversation after the other.
import { searchOnDevice } from "../encryption/search/search.js";
import { t } from "../parts/words.js";

const wordsOf = (query = "") => query.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];

// Takes the fields of `store.search`. `sent` is the query that the server got last: what is typed
// before in: is an ordinary search until then, and the note must not deny that.
export async function searchEach(store, conversations, { cursor, ...fields }, sent) {
  const { index = 0, within } = cursor ?? {};
  const conversation = (conversations[index] ?? conversations.at(-1)).id;
  const results = await searchOnDevice(store, { ...fields, conversation, cursor: within });
  const hasLeft = wordsOf(fields.q).some((word) => wordsOf(sent).includes(word));
  const next = index + 1 < conversations.length ? { index: index + 1 } : null;
  return {
    ...results,
    cursor: results.cursor ? { index, within: results.cursor } : next,
    notes: results.notes.map((note) =>
      hasLeft && note === t("searchedOnDevice") ? t("wordsHaveLeft") : note,
    ),
  };
}
