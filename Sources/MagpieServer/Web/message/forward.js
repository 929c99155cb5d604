// Passing messages on to another conversation.
import { bytesOf } from "../data/draft.js";
import { avatar, head, row } from "../parts/controls.js";
import { ask, toast } from "../parts/dialog.js";
import { $, plain } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { t } from "../parts/words.js";

const OFFERED = 30;

// Code blocks stay as they are.
const asQuote = (text) => text.split("```").map((stretch, index) => (index % 2 ? stretch : stretch.replace(index ? /(?<=\n)[ \t]*(?=\S)/g : /^[ \t]*(?=\S)/gm, "> "))).join("```");

// The messages to send for one. Other people's words go as a quote under their name; if that is too long, after it.
// The files are not uploaded again: a message may name those that its sender can read.
function bodiesOf(store, { from, message: { text = "", media: files = [] } }) {
  const media = files.map(({ blob, name, width, height, thumbnail, preview }) => ({ blob, name, width, height, thumbnail, preview }));
  if (from === store.me.id) return [{ text, media }];
  const source = t("forwardedFrom", { name: store.name(from) }), whole = text ? `${source}:\n${asQuote(text)}` : source;
  return bytesOf(whole) <= store.link.limits.textBytes ? [{ text: whole, media }] : [{ text: source }, { text, media }];
}

export function forward(store, entries, done) {
  const sendTo = (c) => {
    $("dialog").close();
    for (const body of entries.flatMap((entry) => bodiesOf(store, entry))) store.outbox.add(c, body);
    toast(t("forwardedTo", { name: store.titleOf(c) }));
    done?.();
  };
  const found = (query) => store.sorted().filter((c) => !store.whyReadOnly(c) && plain(store.titleOf(c)).includes(plain(query))).slice(0, OFFERED);
  const listing = new Listing({
    search: t("findAConversation"),
    read: ({ query }) => ({ items: found(query) }),
    row: (c) => row(head(avatar(store.faceOf(c)), store.titleOf(c), c.isGroup && t("members", { count: c.memberCount }), () => sendTo(c))),
  });
  listing.input.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    const [first] = found(listing.query);
    event.preventDefault();
    if (first && listing.query) sendTo(first);
    else listing.list.querySelector(".head")?.focus();
  };
  listing.node.classList.add("finder");
  ask(t("forwardTo"), [listing.node]);
}
