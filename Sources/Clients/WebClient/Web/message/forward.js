// Passing messages on to other conversations.
import { uuid } from "../data/api.js";
import { bytesOf } from "../data/draft.js";
import { Failure, ignoreExpected } from "../data/failure.js";
import { taggedName } from "../data/users.js";
import { handleOf } from "../parts/controls.js";
import { ask, toast } from "../parts/dialog.js";
import { $ } from "../parts/dom.js";
import { Ticks } from "../parts/ticks.js";
import { nameHas } from "../parts/spelling.js";
import { listed, t, withWords } from "../parts/words.js";
import { acquaintances } from "../people/picker.js";
import { stretchesOf } from "./markup.js";
import { quoted } from "./summary.js";

const OFFERED = 30;

const forwarding = () => withWords(() => import("../encryption/forwarding.js"), "encryption");

// Code blocks stay as they are.
const asQuote = (text) =>
  stretchesOf(text)
    .map((stretch, index) =>
      index % 2
        ? stretch
        : stretch.replace(index ? /(?<=\n)[ \t]*(?=\S)/g : /^[ \t]*(?=\S)/gm, "> "),
    )
    .join("```");

// The messages to send for one. Other people's words go as a quote under their name; if that is too
// long, after it. The last one takes the files.
function textsOf(store, { from, message: { text = "" } }) {
  if (from === store.me.id) return [text];
  const source = t("forwardedFrom", { name: taggedName(store.user(from)) });
  const whole = text ? `${source}:\n${asQuote(text)}` : source;
  return bytesOf(whole) <= store.link.limits.textBytes ? [whole] : [source, text];
}

// Plain files are not uploaded again: a message may name those that its sender can read. The item
// notes their `source`, in case its conversation turns out to be encrypted.
function addNaming(store, c, text, { conversation, seq, message: { media: files = [] } }) {
  const id = uuid();
  const media = files.map(({ blob, name, width, height, thumbnail, preview }) => ({
    blob,
    name,
    width,
    height,
    thumbnail,
    preview,
  }));
  store.outbox.add(c, { text, media }, [], id);
  if (media.length) store.outbox.amend(id, { source: { conversation, seq } });
}

// Nothing is sent unless all files could be fetched, and the dialog is still open then.
async function send(store, entries, chosen, done) {
  const dialog = $("dialog").firstChild;
  const needsCopies = (c, { message }) => c.isEncrypted || message.encrypted;
  const copies = new Map();
  for (const entry of entries)
    if (entry.message.media?.length && chosen.some((c) => needsCopies(c, entry)))
      copies.set(entry, await (await forwarding()).copiesOf(store, entry));
  if (!dialog.isConnected) return;
  for (const c of chosen)
    for (const entry of entries) {
      const [last, first] = textsOf(store, entry).reverse();
      const uploads = needsCopies(c, entry) && copies.get(entry)?.();
      if (first) store.outbox.add(c, { text: first });
      if (uploads) store.outbox.add(c, { text: last }, uploads);
      else addNaming(store, c, last, entry);
    }
  done?.();
  return () => toast(t("forwardedTo", { name: listed(chosen.map((c) => store.titleOf(c))) }));
}

// Conversations, then people with whom there is none yet. The user stands for their own notes.
async function targets(store, query) {
  const all = store.sorted();
  const fits = (name) => nameHas(name, query);
  const known = all
    .filter((c) => !store.whyReadOnly(c) && fits(store.titleOf(c)))
    .slice(0, OFFERED)
    .map((c) => ({
      id: c.id,
      name: store.titleOf(c),
      face: store.faceOf(c),
      note: c.isGroup && t("members", { count: c.memberCount }),
    }));
  if (store.isConfined || !store.link.isReady) return known;
  const found = query
    ? ((await store.api.usersLike(query).catch(ignoreExpected)) ?? [])
    : acquaintances(store);
  const people = found
    .filter(({ id, guest }) => id !== store.me.id && !guest && !all.some((c) => c.peer === id))
    .map((user) => ({ id: user.id, name: user.displayName, face: user, note: handleOf(user) }));
  const notes = !all.some((c) => c.isNotes) &&
    fits(t("notesToYourself")) && {
      id: store.me.id,
      name: t("notesToYourself"),
      face: { id: store.me.id, symbol: "keep" },
    };
  return [...known, ...people, notes].filter(Boolean);
}

async function conversationOf(store, id) {
  if (store.conversations.has(id)) return store.at(id);
  const view = await store.api.direct(id);
  await store.describe([view]);
  return store.at(view.id);
}

// A new direct conversation counts as encrypted only until the server has said whether the other
// person has keys, so it is asked first.
async function plainAmong({ encryption }, chosen) {
  const isPending = (c) => encryption.stateOf(c) === "pending";
  await Promise.all(chosen.filter(isPending).map((c) => encryption.review(c)));
  return chosen.filter((c) => (isPending(c) ? !encryption.offersDefault(c) : !c.isEncrypted));
}

export function forward(store, entries, done) {
  const find = (query) => targets(store, query);
  const meant = (query) => find(query).then(([first]) => first && [first]);
  const ticks = new Ticks({ search: t("findAConversation"), find, meant });
  const what =
    entries.length === 1
      ? quoted(store, entries[0])
      : t("selectedCount", { count: entries.length });
  ask(
    t("forwardTo"),
    [what, ticks.node],
    async () => {
      await ticks.ticking;
      const { query } = ticks.listing;
      const typed = query ? await find(query) : []; // a name that still stands in the box
      if (typed.length === 1) ticks.tick(typed);
      else if (query || !ticks.chosen.size) throw new Failure(t("chooseAConversation"));
      const chosen = await Promise.all(
        [...ticks.chosen.keys()].map((id) => conversationOf(store, id)),
      );
      const isSecret = entries.some(({ message }) => message.encrypted);
      const exposing = isSecret ? await plainAmong(store, chosen) : [];
      const { askBeforePlain } = exposing.length ? await forwarding() : {};
      if (!ticks.node.isConnected) return; // cancelled meanwhile
      const sendAll = () => send(store, entries, chosen, done);
      return askBeforePlain ? () => askBeforePlain(store, exposing, sendAll) : sendAll();
    },
    t("forward"),
  );
}
