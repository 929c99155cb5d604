// An entry in one line of words.
import { SERVER } from "../data/entry.js";
import { taggedName } from "../data/users.js";
import { el } from "../parts/dom.js";
import { durationOf, lengthOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { kindOf } from "./attachment.js";
import { soundOf } from "./sound.js";
import { textLine } from "./text.js";

function filesLine(media, text) {
  const [first] = media;
  const kind = kindOf(first);
  const seconds = kind === "sound" && soundOf(first).seconds;
  if (kind === "picture")
    return `🖼️ ${text || t("pictureCount", { count: media.filter((one) => kindOf(one) === kind).length })}`;
  if (kind === "video") return `🎬 ${text || t("video")}`;
  return seconds
    ? `🎤 ${text || t("voiceLine", { length: lengthOf(seconds) })}`
    : `📎 ${text || first.name || t("file")}`;
}

export function messageLine(store, message, author) {
  if (message.erased) return t("thisMessageWasErased");
  if (message.encrypted && !message.text && !message.media?.length) return t("encryptedMessage");
  const line = textLine(store, message, author);
  return message.media?.length ? filesLine(message.media, line) : line;
}

// An edit keeps a message plain or encrypted, so it must be as the conversation is now.
export const isEditable = (c, message) =>
  !message.call && (c.isEncrypted ? message.state === "open" : !message.encrypted);

export const quoted = (store, { from, message }) =>
  el("blockquote", { dir: "auto" }, messageLine(store, message, store.user(from)));

// Who erased a message is known from the entry that did it. Between two people it is the author,
// unless files expire.
export function erasedText(store, { conversation, from, message }) {
  const c = store.at(conversation);
  const cause = c.history.peekChange(message.revision);
  const by = cause?.erase ? cause.from : c.kind === "DIRECT" && !c.retention.files && from;
  return cause?.expiry ? t("filesExpired") : erasureText(store, by);
}

export function erasureText(store, by) {
  if (!store.users.has(by)) return t("thisMessageWasErased");
  return by === store.me.id
    ? t("youErased")
    : t("erasedBy", { name: store.name(by).split(" ")[0] });
}

// Without `seconds` and `untilReceived`, there is no end.
export function lifetimeText({ seconds, untilReceived } = {}) {
  if (untilReceived) return t("untilRead", { time: durationOf(seconds) });
  return seconds ? durationOf(seconds) : t("untilErased");
}

function retentionText({ text, files, exempt }, from, by) {
  const chosen = (lifetime) => (lifetime ? lifetimeText(lifetime) : t("serverDefault"));
  if (from === SERVER) return exempt ? t("expiryIsOff") : t("expiryIsOn");
  return t("eventRetention", { by, text: chosen(text), files: chosen(files) });
}

function changesOf(settings, by) {
  const { title, description, avatar, open, openHistory, openPast, adminsOnly } = settings;
  const either = (value, yes, no) => value !== undefined && (value ? yes : no);
  return [
    title && t("eventTitle", { by, title }),
    description !== undefined && t("eventDescription", { by }),
    avatar !== undefined && t("eventPicture", { by }),
    !(open && openPast) && either(open, t("eventOpened", { by }), t("eventClosed", { by })),
    openPast && (open ? t("eventOpenedWithPast", { by }) : t("eventPastOpened", { by })),
    !open &&
      !openPast &&
      either(openHistory, t("eventHistoryOpened", { by }), t("eventHistoryClosed", { by })),
    either(adminsOnly, t("eventAdminsOnly", { by }), t("eventAllWrite", { by })),
    either(settings.membersReply, t("eventMembersReply", { by }), t("eventNoReplies", { by })),
  ].filter(Boolean);
}

// Edits, erasures and reactions show only in what they changed.
export const isShown = (entry, c) =>
  Boolean(entry.message || entry.settings || entry.pin || (entry.membership && c.isGroup));

export function eventText(store, entry, c) {
  const by = entry.from === SERVER ? t("operator") : taggedName(store.user(entry.from));
  const { settings } = entry;
  if (settings)
    return [
      ...changesOf(settings, by),
      settings.retention && retentionText(settings.retention, entry.from, by),
      settings.encryption && store.screens?.eventText(settings.encryption, by),
    ]
      .filter(Boolean)
      .join(". ");
  if (entry.pin) return entry.pin.remove ? t("eventUnpinned", { by }) : t("eventPinned", { by });
  if (!entry.membership || !c.isGroup) return "";
  const { user, change, role } = entry.membership;
  const names = { by, whom: taggedName(store.user(user)) };
  if (change === "LEFT") return t("eventLeft", names);
  if (change === "REMOVED") return t("eventRemoved", names);
  if (change === "JOINED" && entry.seq === 1) return t("eventMade", names);
  if (change === "JOINED")
    return user === entry.from ? t("eventJoined", names) : t("eventAdded", names);
  if (user === entry.from && role === "ADMIN") return t("eventStepDown", names);
  if (role === "OWNER") return t("eventOwner", names);
  return role === "ADMIN" ? t("eventAdmin", names) : t("eventMember", names);
}
