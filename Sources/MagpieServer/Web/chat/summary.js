// An entry in one line of words.
import { isPicture } from "../parts/dom.js";

export function preview(store, conversation) {
  const entry = conversation.last;
  if (!entry) return "";
  const isNamed = entry.from === store.me.id ? !store.isNotes(conversation) : conversation.kind === "GROUP";
  const who = !isNamed ? "" : entry.from === store.me.id ? "You: " : `${store.name(entry.from)}: `;
  if (entry.message?.erased) return `${who}message erased`;
  if (entry.message?.media?.length) return who + [isPicture(entry.message.media[0]) ? "Picture" : "File", entry.message.text].filter(Boolean).join(": ");
  if (entry.message) return who + (entry.message.text || "");
  if (entry.reaction) return who + (entry.reaction.remove ? "reaction removed" : `reacted with ${entry.reaction.emoji}`);
  if (entry.pin) return who + (entry.pin.remove ? "message unpinned" : "message pinned");
  if (entry.edit) return who + (entry.edit.text || "message edited");
  if (entry.erase) return `${who}message erased`;
  return eventText(store, entry, conversation);
}

function changesOf({ title, open, openHistory, adminsOnly }) {
  const either = (value, yes, no) => value !== undefined && (value ? yes : no);
  return [
    title && `named this “${title}”`,
    either(open, "opened the group: everyone on this server can join, and read from here on", "closed the group to people who are not invited"),
    !open && either(openHistory, "opened the history: whoever joins can read from here on", "closed the history: newcomers read only what is said after they join"),
    either(adminsOnly, "let only admins write", "let all members write"),
  ].filter(Boolean);
}

// What an entry that is no message says, or "" when it shows only in what it changed.
export function eventText(store, entry, conversation) {
  const by = store.name(entry.from);
  if (entry.settings) return changesOf(entry.settings).map((change) => `${by} ${change}`).join(". ");
  if (!entry.membership || conversation.kind === "DIRECT") return "";
  const { user, change, role } = entry.membership, whom = store.name(user);
  switch (change) {
    case "JOINED": return entry.seq === 1 ? `${by} made the group` : user === entry.from ? `${whom} joined` : `${by} added ${whom}`;
    case "LEFT": return `${whom} left`;
    case "REMOVED": return `${by} removed ${whom}`;
    default: return `${by} made ${whom} ${String(role || "").toLowerCase()}`;
  }
}
