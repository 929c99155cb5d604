// The only module of encryption's screens that belongs to the first load.
import { withWords } from "../../parts/words.js";

// Answers the screens, which are `store.screens` from then on.
export async function loadScreens(store) {
  const [{ Screens }] = await Promise.all([
    withWords(() => import("./screens.js"), "encryption"),
    store.loadEncryption(),
  ]);
  return Screens.of(store);
}
