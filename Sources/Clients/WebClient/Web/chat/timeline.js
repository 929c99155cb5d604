// What stands in the log for a stretch of entries: days, the line at the first unread, runs, folds,
// ticks and faces.
import { indexOf, isOnlyInThread } from "../data/entry.js";
import { beginsRun, messagePart } from "../message/message.js";
import { pendingPart } from "../message/pending.js";
import { eventText, isShown } from "../message/summary.js";
import { rootlessText, threadLook, threadLookOf, threadPart } from "../message/thread.js";
import { avatar } from "../parts/controls.js";
import { arrange, dots, el } from "../parts/dom.js";
import { dayOf, midnightOf, MINUTE_MS } from "../parts/times.js";
import { t } from "../parts/words.js";

const FOLDED = 3; // So many changes in a row make a fold.

const textPart = (key, tag, props, text) => ({
  key,
  look: text,
  make: () => el(tag, { dir: "auto", ...props }, text),
});
export const dayPart = ({ seq, atMs }, last) =>
  (!last || midnightOf(last.atMs) !== midnightOf(atMs)) &&
  textPart(`day ${seq}`, "h2", { class: "day" }, dayOf(atMs));
export const freshPart = () =>
  textPart(
    "fresh",
    "div",
    { class: "fresh", role: "separator", ariaLabel: t("newMessages") },
    t("newMessages"),
  );
const minuteOf = ({ atMs }) => Math.floor(atMs / MINUTE_MS);

// Other settings are rare, and may change who can read or for how long.
const isRoutine = ({ membership, pin, settings }) =>
  membership || pin || settings?.encryption?.keyEpoch > 1;

// Hidden replies do not show. If the user cannot read the root of a thread, a line {seq, atMs, root}
// stands for it, in the place of its first reply. A root that has expired since it was loaded may
// have left only its summary, which names the last one.
function standingAmong(c, entries) {
  const roots = new Set();
  const lines = entries.flatMap((entry) => {
    const { seq, atMs, thread: root } = entry;
    if (!isOnlyInThread(entry)) return isShown(entry, c) ? entry : [];
    if (roots.has(root) || entry.message?.erased) return [];
    roots.add(root);
    return c.threads.lacksRoot(root) ? { seq, atMs, root } : [];
  });
  if (!c.expiredSeq) return lines;
  const left = c.threads
    .from(c.history.view.moreBefore ? entries[0].seq : c.expiredSeq + 1)
    .filter(({ root, lastSeq }) => root <= c.expiredSeq && lastSeq <= entries.at(-1)?.seq)
    .filter(
      ({ root, lastSeq }) => !roots.has(root) && lines[indexOf(lines, lastSeq)]?.seq !== lastSeq,
    )
    .map(({ root, lastSeq: seq, lastAtMs: atMs }) => ({ seq, atMs, root }));
  return left.length ? [...lines, ...left].sort((a, b) => a.seq - b.seq) : lines;
}

// The entries that show, with a fold in place of each run of joins, departures and the like. A fold
// is {seq, atMs, changes, isOpen}. It is open if `unfolded` has the seq of one of its changes; then
// it shows the first itself, and the others follow. A closed one has the seq of its last change, so
// that the place of any of them leads to it.
export function linesOf(c, entries, unfolded) {
  const lines = [];
  let changes = [];
  for (const entry of [...standingAmong(c, entries), {}]) {
    if (isRoutine(entry)) {
      changes.push(entry);
      continue;
    }
    if (changes.length >= FOLDED) {
      const isOpen = changes.some(({ seq }) => unfolded.has(seq));
      lines.push({ seq: changes.at(isOpen ? 0 : -1).seq, atMs: changes[0].atMs, changes, isOpen });
      changes = isOpen ? changes.slice(1) : [];
    }
    for (const one of changes.splice(0)) lines.push(one);
    lines.push(entry);
  }
  return lines.slice(0, -1);
}

// People whom one person has added are counted.
function foldText(store, c, changes) {
  const [{ seq, from }] = changes;
  const added = changes.slice(seq === 1 ? 1 : 0);
  const isAdded = (one) =>
    one.from === from && one.membership?.change === "JOINED" && one.membership.user !== from;
  if (!store.users.has(from) || !added.every(isAdded))
    return t("changes", { count: changes.length, last: eventText(store, changes.at(-1), c) });
  const fields = { by: store.name(from), count: added.length };
  return seq === 1 ? t("eventMadeWith", fields) : t("eventAddedMany", fields);
}

// The button keeps its node, and so the focus, when it is pressed.
function foldParts(store, c, fold, toggle) {
  const { seq, changes, isOpen } = fold;
  const text = foldText(store, c, changes);
  return [
    {
      key: `fold ${changes[0].seq}`,
      look: [seq, text],
      make: () => el("button", { class: "event plain", dir: "auto" }),
      fill: (node) => {
        node.dataset.seq = seq;
        node.textContent = text;
        node.ariaExpanded = String(isOpen);
        node.onclick = () => toggle(fold, node);
      },
    },
    isOpen && textPart(seq, "div", { class: "event" }, eventText(store, changes[0], c)),
  ];
}

function rootlessPart(store, c, { seq, root }) {
  const look = threadLook(store, c, root);
  const parts = [textPart("why", "p", {}, rootlessText(c, root)), look && threadPart(store, look)];
  return {
    key: `root ${seq}`,
    look: parts,
    make: () => el("div", { class: "event rootless", data: { seq } }),
    fill: (node) => arrange(node, parts),
  };
}

// seq → those for whom that is the last message read. Somebody's own message says as much without a
// face.
function readersIn(store, c, messages, reachesEnd) {
  const readers = new Map();
  for (const { user, read } of c.marks.values()) {
    const at = indexOf(messages, read + 1) - 1;
    const entry = messages[at];
    if (
      !entry ||
      user === store.me.id ||
      !c.members.some((member) => member.user === user && !(member.joinedSeq > entry.seq)) ||
      (at === messages.length - 1 && !reachesEnd)
    )
      continue;
    if (!messages.slice(at).some(({ from }) => from === user))
      readers.set(entry.seq, [...(readers.get(entry.seq) || []), user]);
  }
  return readers;
}

// What all other people have reached. Programs have no marks.
function tickOf(store, c, { seq }) {
  const others = c.members.filter(({ user }) => user !== store.me.id && !store.user(user).bot);
  return others.length &&
    c.memberCount <= c.members.length &&
    others.every(({ user }) => c.marks.get(user)?.delivered >= seq)
    ? "delivered"
    : "sent";
}

// `previous` is the entry before the first; `fresh` the seq after which the line stands, or null.
export function logParts(store, c, stretch, how) {
  const { previous, reachesStart, reachesEnd, fresh, chosen, toggle } = how;
  const { history } = c;
  const entries = reachesEnd
    ? [...stretch, ...history.ahead.filter((entry) => isShown(entry, c) && !isOnlyInThread(entry))]
    : stretch;
  const messages = entries.filter(({ message }) => message);
  const readers = readersIn(store, c, messages, reachesEnd);
  const isNew = (entry) =>
    fresh !== null && entry?.message && entry.seq > fresh && entry.from !== store.me.id;
  const firstNew = !isNew(previous) && messages.find(isNew);
  const newestOwn =
    reachesEnd &&
    !c.isNotes &&
    messages.findLast(({ from, message }) => from === store.me.id && !message.erased);
  const parts = entries.flatMap((entry, index) => {
    const { seq, message } = entry;
    const last = entries[index - 1] || previous;
    const next = entries[index + 1];
    const day = dayPart(entry, last);
    if (entry.root) return [day, rootlessPart(store, c, entry)];
    if (entry.changes) return [day, ...foldParts(store, c, entry, toggle)];
    if (!message)
      return [
        day,
        textPart(seq, "div", { class: "event", data: { seq } }, eventText(store, entry, c)),
      ];
    const isFirst = entry === firstNew || beginsRun(entry, last);
    return [
      day,
      entry === firstNew && freshPart(),
      messagePart(store, entry, {
        isFirst,
        isNamed: isFirst && c.isGroup && entry.from !== store.me.id,
        isPinned: c.pins.includes(seq),
        isSaved: c.mine.saved?.includes(String(seq)),
        isSelected: chosen.has(seq),
        hidesTime:
          next?.message &&
          next !== firstNew &&
          !beginsRun(next, entry) &&
          minuteOf(next) === minuteOf(entry),
        sign: entry === newestOwn && tickOf(store, c, entry),
        readers: readers.get(seq),
        thread: threadLookOf(store, c, entry),
        original: message.replyTo && history.peek(message.replyTo),
      }),
    ];
  });
  if (!history.isLoaded && !history.context) {
    parts.unshift(
      textPart(
        "loading",
        "div",
        { class: "event" },
        store.link.isReady ? t("loading") : t("needsConnection"),
      ),
    );
  } else if (reachesStart && c.expiredSeq)
    parts.unshift(textPart("expired", "div", { class: "event" }, t("earlierExpired")));
  return reachesEnd ? [...parts, ...endParts(store, c, entries.at(-1))] : parts;
}

// A refused reply stands here too, since the list says "Not sent". It quotes its root.
function unsentIn(store, c) {
  return store.outbox
    .of(c)
    .filter(({ body, error }) => !body.thread || body.alsoInConversation || error)
    .map(({ body, ...item }) => ({
      ...item,
      body: { ...body, replyTo: body.replyTo || body.thread },
    }));
}

// The dots at the end of the conversation, or of the thread of `root`.
export function typingPart(store, c, root) {
  const [typist] = c.typists(root);
  const writer = typist && store.user(typist);
  return (
    writer && {
      key: "typing",
      look: writer,
      make: () =>
        el(
          "div",
          { class: "msg first typing", ariaHidden: "true" },
          c.isGroup && avatar(writer),
          el("div", { class: "bubble" }, dots()),
        ),
    }
  );
}

function endParts(store, c, last) {
  return [
    ...unsentIn(store, c).map((item, index) =>
      pendingPart(
        store,
        item,
        index === 0 && beginsRun({ from: store.me.id, atMs: item.order }, last),
      ),
    ),
    typingPart(store, c),
  ];
}
