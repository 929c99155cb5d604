// How a message looks. Each part of it is made anew only when it has changed, so a video plays on
// when a reaction comes.
import { callsOf } from "../calls/screens/load.js";
import { taggedName } from "../data/users.js";
import { addressOf } from "../parts/address.js";
import { avatar, botLabel } from "../parts/controls.js";
import { arrange, classes, el, hueOf, icon, refill } from "../parts/dom.js";
import { dateAndTimeOf, midnightOf, MINUTE_MS, timeOf } from "../parts/times.js";
import { listed, t } from "../parts/words.js";
import { Attachment, kindOf } from "./attachment.js";
import { filesNodes } from "./files.js";
import { erasedText, messageLine } from "./summary.js";
import { isEmojiOnly, placesLook, textLine, textNodes } from "./text.js";
import { threadPart } from "./thread.js";

const RUN_MS = 5 * MINUTE_MS; // messages of one person within this stand together
const FACES = 8;
// This text stands in for a call where only text can be shown. Any other is shown beside the call.
const CALL_TEXT = /^📞 \p{L}{1,10}$/u;
const SIGNS = {
  waiting: ["clock", t("sending")],
  failed: ["alert", t("notSent")],
  sent: ["check", t("sent")],
  delivered: ["twice", t("delivered")],
};

export const beginsRun = (entry, last) =>
  !last?.message ||
  last.from !== entry.from ||
  Math.abs(entry.atMs - last.atMs) > RUN_MS ||
  midnightOf(entry.atMs) !== midnightOf(last.atMs);

export const who = (user) =>
  el(
    "b",
    { class: "who", style: `--h: ${hueOf(user.id)}` },
    el("bdi", {}, user.displayName),
    (user.guest || user.restricted) && el("small", {}, ` ${t("guestTag")}`),
    user.bot && " ",
    botLabel(user),
  );

// An encrypted message gets its content without a new revision.
const contentLook = ({ revision, state, text, replyTo, media } = {}) => [
  revision,
  media?.length,
  state && [state, text, replyTo],
];

const quoteLook = (store, original) =>
  original ? [contentLook(original.message), store.name(original.from)] : String(original);

// What stands in place of a message that is erased or cannot be read.
const placeholderOf = (store, entry) =>
  entry.message.erased
    ? erasedText(store, entry)
    : entry.message.encrypted && store.screens?.placeholderOf(entry.message);

// A part for `arrange`. All of `how` is optional:
//   author, isNamed, isFirst (of a run), hidesTime, isPinned, isSaved, isSelected
//   sign: a key of SIGNS
//   readers: ids of those who have read up to here
//   thread: the look of the line that leads to its thread
//   tag: a word beside the time
//   original: the entry that it answers, null if that can't be read
//   inside, below: more parts, in and under the bubble
export function messagePart(store, entry, how = {}) {
  [entry, how] = store.outbox.changes?.show(entry, how) ?? [entry, how];
  const { message } = entry;
  const { author = store.user(entry.from), original, readers = [], ...rest } = how;
  const placeholder = placeholderOf(store, entry);
  const call = message.call && !placeholder && callsOf(store)?.partOf(entry);
  const marks = [
    ...((entry.seq && !message.erased && store.screens?.marksOf(entry)) || []),
    ...(how.tag ? [how.tag] : []),
  ];
  const look = [
    entry.seq,
    entry.atMs,
    contentLook(message),
    author.displayName,
    author.avatarUrl,
    author.bot,
    rest,
    readers.map((id) => store.user(id)),
    placeholder,
    call?.look,
    marks,
    message.mentions?.map((id) => store.name(id)),
    quoteLook(store, original),
    store.roomPrefix,
    placesLook(store, message.text),
  ];
  // The user's own message keeps its node when the server takes it.
  const key = entry.from === store.me.id && entry.cid ? entry.cid : entry.seq;
  return {
    key,
    look,
    make: () => el("article", { tabIndex: -1 }),
    fill: (node) => fill(node, store, entry, { ...how, author, readers, placeholder, marks, call }),
  };
}

export function messageNode(store, entry, how) {
  const part = messagePart(store, entry, how);
  const node = part.make();
  part.fill(node);
  return node;
}

function fill(node, store, entry, how) {
  const { message, seq } = entry;
  const { erased, text = "", media = [], reactions = [] } = message;
  const { author, readers, isNamed, sign } = how;
  const isMine = entry.from === store.me.id;
  const isLarge = !erased && !how.call && !media.length && !message.replyTo && isEmojiOnly(text);
  node.className = classes(
    "msg",
    isMine && "mine",
    how.isFirst && "first",
    how.placeholder && "gone",
    isLarge && "large",
    store.callsMe(entry) && "calls",
    { waiting: "wait", failed: "fail" }[sign],
    how.isSelected && "chosen",
    node.classList.contains("found") && "found",
  );
  Object.assign(node, { entry, ariaLabel: `${taggedName(author)}, ${timeOf(entry.atMs)}` });
  if (seq) node.dataset.seq = seq;
  arrange(node, [
    isNamed && { key: "face", look: author, make: () => avatar(author) },
    {
      key: "bubble",
      look: Math.random(),
      make: () => el("div"),
      fill: (bubble) => fillBubble(bubble, store, entry, how),
    },
    { key: "tools", look: Boolean(erased), make: () => el("div", { class: "tools" }) },
    reactions.length > 0 && {
      key: "reactions",
      look: reactions,
      make: () => el("div", { class: "reacts" }),
      fill: (row) =>
        refill(row, reactions, () =>
          reactions.map(({ emoji, count, mine, waits }) =>
            el(
              "button",
              {
                type: "button",
                class: classes("react", waits && "waits"),
                ariaPressed: String(Boolean(mine)),
                data: { name: emoji },
              },
              emoji,
              el("b", {}, String(count)),
            ),
          ),
        ),
    },
    how.thread && threadPart(store, how.thread),
    ...(how.below || []),
    readers.length > 0 && {
      key: "read",
      look: readers.map((id) => store.user(id)),
      make: () => readersNode(store, readers),
    },
  ]);
}

function fillBubble(bubble, store, entry, how) {
  const { author, isNamed, original, sign, hidesTime, placeholder, marks, inside = [] } = how;
  const { isPinned, isSaved, call } = how;
  const { message } = entry;
  const { replyTo, media = [] } = message;
  const written = message.text || (message.encrypted && !media.length ? "…" : "");
  const text = call && CALL_TEXT.test(written) ? "" : written;
  const isEdited = message.editedAtMs && !placeholder;
  const shown = media.filter((file) => ["picture", "video"].includes(kindOf(file)));
  bubble.className = classes("bubble", shown.length && "pictures");
  // A small picture is not enlarged.
  bubble.style.setProperty(
    "--wide",
    media.length === 1 && shown[0]?.width && !text && !replyTo ? `${shown[0].width}px` : "",
  );
  const group = (nodes) => el("div", { class: "parts" }, ...nodes);
  arrange(bubble, [
    isNamed && { key: "who", look: author.displayName, make: () => who(author) },
    replyTo > 0 && {
      key: "quote",
      look: quoteLook(store, original),
      make: () => quote(store, entry, original),
    },
    media.length > 0 && { key: "files", make: () => group(filesNodes(store, entry)) },
    ...inside,
    call,
    (text || placeholder) && {
      key: "text",
      look: [
        text,
        placeholder,
        author.bot,
        store.roomPrefix,
        placesLook(store, text),
        message.mentions?.map((id) => store.name(id)),
      ],
      make: () =>
        group(
          placeholder
            ? [el("p", { class: "text" }, placeholder)]
            : textNodes(store, { ...message, text }, author),
        ),
    },
    { key: "foot", make: () => el("div", { class: "foot" }) },
  ]);
  // The time stands at the end of the last line, or in the last foot.
  bubble.time ??= el("time");
  const { time } = bubble;
  const last = bubble.lastChild.previousSibling?.lastChild;
  const home =
    (last?.matches?.(".text") && last) ||
    (last?.matches?.(".file, .voice") && last.querySelector(".foot")) ||
    bubble.lastChild;
  if (time.parentNode !== home) home.append(time);
  if (entry.seq) time.title = dateAndTimeOf(entry.atMs);
  time.hidden = Boolean(hidesTime && !isEdited && !sign && !isPinned && !isSaved && !marks.length);
  refill(time, [entry.seq, entry.atMs, isEdited, sign, isPinned, isSaved, marks], () => [
    ...marks.map((mark) => el("i", { class: "mark" }, mark)),
    isPinned && icon("pin", t("pinnedTag")),
    isSaved && !message.erased && icon("keep", t("savedTag")),
    isEdited && el("i", {}, t("edited")),
    entry.seq && timeOf(entry.atMs),
    sign && icon(...SIGNS[sign]),
  ]);
}

function quote(store, { conversation, message: { replyTo } }, original) {
  if (!original?.message) {
    return el(
      "a",
      { class: "quote", href: addressOf(conversation, replyTo) },
      el("b", { class: "who" }, t("reply")),
      el(
        "span",
        { class: "cut" },
        original === undefined
          ? "…"
          : replyTo <= store.at(conversation).expiredSeq
            ? t("originalExpired")
            : t("cannotReadOriginal"),
      ),
    );
  }
  const author = store.user(original.from);
  const picture = Attachment.all(store, original).find(({ kind }) => kind === "picture");
  return el(
    "a",
    { class: "quote", href: addressOf(conversation, replyTo) },
    picture?.load(el("img", { alt: "", loading: "lazy" })),
    who(author),
    el(
      "span",
      { class: "cut", dir: "auto" },
      (picture && textLine(store, original.message, author)) ||
        messageLine(store, original.message, author),
    ),
  );
}

function readersNode(store, readers) {
  const label = t("readBy", { names: listed(readers.map((id) => store.name(id))) });
  return el(
    "div",
    { class: "read", role: "img", ariaLabel: label, title: label },
    ...readers.slice(0, FACES).map((id) => avatar(store.user(id))),
    readers.length > FACES && el("small", { dir: "ltr" }, `+${readers.length - FACES}`),
  );
}
