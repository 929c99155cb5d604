// Chooses who searches: the server, or in one encrypted conversation the device.
import { withWords } from "../parts/words.js";

export async function searchMessages(store, fields) {
  if (!fields.conversation || !store.at(fields.conversation).isEncrypted)
    return store.search(fields);
  const { searchOnDevice } = await withWords(
    () => import("../encryption/search/search.js"),
    "encryption",
  );
  return searchOnDevice(store, fields);
}
