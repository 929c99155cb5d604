// The rows of the box.
import { ownActions } from "../chat/mine.js";
import { prefer } from "../data/preferences.js";
import { taggedName } from "../data/users.js";
import { kindOf } from "../message/attachment.js";
import { groupTagOf } from "../message/places.js";
import { messageLine } from "../message/summary.js";
import { wholeLine } from "../message/text.js";
import { threadLabel } from "../message/thread.js";
import { go } from "../parts/address.js";
import { avatar, handleOf } from "../parts/controls.js";
import { el, icon, marked, plain } from "../parts/dom.js";
import { nameHas } from "../parts/spelling.js";
import { whenOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { placesOf, signOutAction } from "../people/own.js";

const EDGE = "\uFFFF"; // of a mark; no character
const SNIPPET_LEAD = /.{0,40}$/su;
const SNIPPET_REST = /^.{0,120}/su;
const OPERATOR = /(^|\s)(-\S|\w+[:\uFF1A]\S)|"/;

function titled(title, note, text = "") {
  const start = text ? title.toLowerCase().indexOf(text.toLowerCase()) : -1;
  return [
    el("b", {}, el("bdi", {}, ...marked(title, start < 0 ? [] : [{ start, length: text.length }]))),
    note && el("small", {}, el("bdi", {}, note)),
  ];
}

// Those whose name begins so come first. Only groups follow a #.
export function conversationHits(store, typed, most) {
  const text = typed.replace(/^#/, "");
  const otherName = (c) => (c.peer ? handleOf(store.user(c.peer)) : groupTagOf(store.titleOf(c)));
  const nameOf = (c) => `${store.titleOf(c)} ${otherName(c)}`;
  const found = store
    .sorted()
    .filter((c) => (c.isGroup || text === typed) && (!text || nameHas(nameOf(c), text)));
  const begins = (c) => !text || plain(nameOf(c)).startsWith(plain(text));
  return [...found.filter(begins), ...found.filter((c) => !begins(c))].slice(0, most).map((c) => {
    const face = store.faceOf(c);
    const note = c.left
      ? t("youLeft")
      : c.isGroup
        ? t("members", { count: c.memberCount })
        : c.peer && handleOf(face);
    return {
      key: c.id,
      kind: "place",
      look: [face, note, text],
      run: () => go(c.id),
      nodes: () => [
        avatar(face, store.stateOf(c.peer)),
        el("span", { class: "cut" }, ...titled(store.titleOf(c), note, text)),
      ],
    };
  });
}

export const personHit = (store, user) => ({
  key: user.id,
  kind: "place",
  look: user,
  run: async () => (await import("../people/person.js")).writeTo(store, user),
  nodes: () => [
    avatar(user),
    el("span", { class: "cut" }, ...titled(user.displayName, handleOf(user))),
  ],
});

// An open group that the user has not joined.
export function groupHit(store, group, text) {
  const { id, title, memberCount = 0 } = group;
  return {
    key: `open-${id}`,
    kind: "place",
    look: [group, text],
    run: async () => (await import("../people/groups.js")).visit(store, group),
    nodes: () => [
      avatar({ id, displayName: title }),
      el("span", { class: "cut" }, ...titled(title, t("members", { count: memberCount }), text)),
    ],
  };
}

// A snippet without the signs of its markup. The marks go through the parser as characters, and so
// keep their places.
function snippetNodes(store, { mentions }, snippet, highlights) {
  const text = marked(snippet.replaceAll(EDGE, " "), highlights)
    .map((part) => (part.textContent ? EDGE + part.textContent + EDGE : part))
    .join("");
  return wholeLine(store, { text, mentions })
    .split(EDGE)
    .map((part, index) => (index % 2 ? el("mark", {}, part) : part));
}

// The server's snippet may begin or end in struck words, or in an address that a program's message
// hides. So this one is cut from the line that the reader sees, around the first found word.
function lineSnippetNodes(store, message, author, words) {
  const line = wholeLine(store, message, author);
  const at = words.map((word) => line.indexOf(word)).find((index) => index >= 0) ?? 0;
  const [lead] = line.slice(0, at).match(SNIPPET_LEAD);
  const [rest] = line.slice(at).match(SNIPPET_REST);
  const text = [
    lead.length < at ? `…${lead.replace(/^\S*\s/, "")}` : lead,
    rest,
    at + rest.length < line.length ? "…" : "",
  ].join("");
  let from = text.lastIndexOf(rest);
  const spans = words.flatMap((word) => {
    const start = text.indexOf(word, from);
    if (start < 0) return [];
    from = start + word.length;
    return { start, length: word.length };
  });
  return marked(text, spans);
}

function foundNodes(store, message, author, snippet, highlights) {
  const media = message?.media || [];
  const file = media.find(({ name }) => name === snippet) || (!snippet && media[0]);
  if (!file && (author.bot ? /\]\(|[~\u2060]/ : /[~\u2060]/).test(message?.text ?? "")) {
    const words = highlights.map(({ start = 0, length }) => snippet.slice(start, start + length));
    return [el("bdi", {}, ...lineSnippetNodes(store, message, author, words))];
  }
  if (!file)
    return [
      el(
        "bdi",
        {},
        ...(snippet ? snippetNodes(store, message || {}, snippet, highlights) : [t("file")]),
      ),
    ];
  if (kindOf(file) === "sound" && file.preview) return [messageLine(store, { media: [file] })];
  return [
    icon(kindOf(file) === "picture" ? "picture" : "file"),
    el("bdi", {}, ...marked(file.name || t("file"), highlights)),
  ];
}

export function messageHit(store, { key, entry, snippet, highlights }) {
  const c = store.at(entry.conversation);
  const author = store.user(entry.from);
  const isMine = entry.from === store.me.id;
  const when = whenOf(entry.atMs);
  const place = c.kind && (isMine || !c.peer) && t("inPlace", { name: store.titleOf(c) });
  const thread = entry.thread > 0 && threadLabel(store, entry);
  const where = [place, thread].filter(Boolean).join(" · ");
  return {
    key,
    kind: "message",
    look: [author, where, when, snippet, highlights],
    run: () => go(c.id, entry.seq),
    nodes: () => [
      avatar(author),
      el(
        "span",
        {},
        ...titled(isMine ? t("you") : taggedName(author), where),
        el(
          "span",
          { class: "found" },
          ...foundNodes(store, entry.message, author, snippet, highlights),
        ),
      ),
      el("time", {}, when),
    ],
  };
}

function actionsOf(commands, text) {
  const { store } = commands;
  const c = commands.app.pane.current;
  const isMember = !store.isConfined;
  const theme = (name, label) =>
    text && { icon: "half", label: `${t("looks")}: ${label}`, run: () => prefer({ theme: name }) };
  return [
    isMember && { icon: "new", label: t("newConversation"), run: () => commands.begin() },
    store.mayInviteNewcomers && {
      icon: "link",
      label: t("invitePeople"),
      run: () => commands.invite(),
    },
    isMember && { icon: "keep", label: t("notesToYourself"), run: () => commands.notes() },
    ...(c && !c.left
      ? ownActions(store, c).map((action) => ({
          ...action,
          label: `${action.label}: ${store.titleOf(c)}`,
        }))
      : []),
    ...placesOf(commands),
    isMember && text && { icon: "add", label: t("friends"), run: () => commands.people() },
    text && signOutAction(commands),
    theme("dark", t("dark")),
    theme("light", t("light")),
    theme("system", t("system")),
    isMember &&
      text &&
      !OPERATOR.test(text) && {
        icon: "people",
        label: t("newGroupNamed", { name: text }),
        run: () => commands.begin(text),
      },
  ];
}

// It sends the words that the box has held back.
export const askingHit = (text) => ({
  key: "ask",
  kind: "act",
  look: text,
  nodes: () => [icon("search"), el("span", { class: "cut" }, t("searchOnServer", { text }))],
});

export function commandHits(commands, text) {
  const words = plain(text).split(/\s+/);
  return actionsOf(commands, text)
    .filter((action) => action && words.every((word) => plain(action.label).includes(word)))
    .slice(0, 6)
    .map((action, index) => ({
      key: `do-${index}`,
      kind: "act",
      look: action.label,
      run: action.run,
      nodes: () => [icon(action.icon), el("span", { class: "cut" }, action.label)],
    }));
}
