// The round that one key makes through the unread conversations.
//
// What is meant for the user comes first, then other news; each in the order of their last
// messages. Muted and archived conversations count only with what is meant for the user. One that
// was left half read comes again with a new message, or after all the others.
import { toast } from "../parts/dialog.js";
import { t } from "../parts/words.js";

let visited = new WeakMap(); // conversation → its number of messages when it was left

export function openNextUnread(store, list) {
  const open = store.conversations.get(list.selected);
  if (open) visited.set(open, open.m);
  const due = store
    .sorted()
    .filter((c) => c !== open && !c.left && (c.isForMe || (c.isNew && !c.isMuted && !c.isArchived)))
    .sort((a, b) => b.isForMe - a.isForMe);
  if (!due.length) return toast(open?.unread ? t("nothingElseUnread") : t("nothingUnread"));
  const next = due.find((c) => visited.get(c) !== c.m);
  if (!next) visited = new WeakMap();
  list.open(next || due[0]);
}
