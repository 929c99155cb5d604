// Who is here, with what status, and who is typing, in words.
import { agoOf } from "../parts/times.js";
import { listed, t } from "../parts/words.js";

const TYPISTS = 3; // The line names at most this many.

export function presenceText(store, id) {
  const { state, lastSeenMs } = (store.link.isReady && store.users.presence.get(id)) || {};
  if (state === "ONLINE" || state === "AWAY") return state === "ONLINE" ? t("hereNow") : t("away");
  if (Number(lastSeenMs)) return t("lastSeen", { when: agoOf(Number(lastSeenMs)) });
  return store.user(id).unclaimed ? t("notSignedInYet") : "";
}

export const statusText = (store, id) => store.users.availabilities?.statusText(id);

export function typingText(store, c) {
  const names = c
    .typists()
    .slice(0, TYPISTS)
    .map((id) => store.name(id));
  return c.peer ? t("typing") : t("areTyping", { names: listed(names), count: names.length });
}
