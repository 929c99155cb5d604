// The only module of calls that belongs to the first load.
import { ignoreExpected } from "../../data/failure.js";
import { withWords } from "../../parts/words.js";

// Answers the screens of calls, which are `store.calls` from then on.
export function loadCalls(store) {
  store.loadingCalls ??= withWords(() => import("./screens.js"), "calls")
    .then(({ CallScreens }) => CallScreens.start(store))
    .catch((error) => {
      store.loadingCalls = null;
      throw error;
    });
  return store.loadingCalls;
}

// For painting. The store changes once they have loaded.
export function callsOf(store) {
  if (!store.loadingCalls) loadCalls(store).catch(ignoreExpected);
  return store.calls;
}
