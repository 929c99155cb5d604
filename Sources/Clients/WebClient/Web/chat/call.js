// Larger meetings take place on the Jitsi server that the operator has named.
import { uuid } from "../data/api.js";
import { ask } from "../parts/dialog.js";
import { t } from "../parts/words.js";

// Whoever knows the name of a room can enter it, so each call has a new one that nobody can guess.
export function call(store, c) {
  const room = store.roomPrefix + uuid();
  ask(
    t("startACall"),
    [t("callEffect", { host: new URL(room).host })],
    () => {
      open(room, "_blank", "noopener,noreferrer");
      return store.outbox.add(c, { text: `📞 ${t("callBegan")} ${room}` });
    },
    t("call"),
  );
}
