// What the user sets for a conversation, for themselves and on all their devices.
import { choice } from "../parts/controls.js";
import { ask } from "../parts/dialog.js";
import { DAY_MS, HOUR_MS } from "../parts/times.js";

const MUTES = [[HOUR_MS, "1 hour"], [8 * HOUR_MS, "8 hours"], [7 * DAY_MS, "1 week"], [36_500 * DAY_MS, "Until I unmute it"]];

// `close` closes the conversation, if it is open.
export function ownActions(store, c, close) {
  const set = (change) => store.setMine(c, change), { pinned, archived, markedUnread } = c.mine;
  const putAway = async (change) => { await set(change); close(); };
  const mute = () => {
    const time = choice("For how long", MUTES, MUTES.at(-1)[0]);
    ask(`Mute “${store.titleOf(c)}”?`, ["New messages arrive, but do not call for your attention.", time],
      () => set({ mutedUntilMs: Date.now() + Number(time.control.value) }), "Mute");
  };
  return [
    c.isMuted ? { icon: "bell", label: "Unmute", run: () => set({ mutedUntilMs: 0 }) } : { icon: "mute", label: "Mute", run: mute },
    { icon: "pin", label: pinned ? "Unpin" : "Pin", run: () => set({ pinned: !pinned }) },
    { icon: "box", label: archived ? "Unarchive" : "Archive", run: () => (archived ? set : putAway)({ archived: !archived }) },
    { icon: "unread", label: markedUnread ? "Mark read" : "Mark unread", run: () => (markedUnread ? set : putAway)({ markedUnread: !markedUnread }) },
  ];
}
