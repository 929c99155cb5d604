// Passing messages on to other conversations.
import { bytesOf } from "../data/draft.js";
import { ask, toast } from "../parts/dialog.js";
import { plain } from "../parts/dom.js";
import { Ticks } from "../parts/ticks.js";
import { listed, t } from "../parts/words.js";
import { quoted } from "./message.js";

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
  const find = (query) => store.sorted().filter((c) => !store.whyReadOnly(c) && plain(store.titleOf(c)).includes(plain(query))).slice(0, OFFERED)
    .map((c) => ({ face: store.faceOf(c), id: c.id, name: store.titleOf(c), note: c.isGroup && t("members", { count: c.memberCount }) }));
  const ticks = new Ticks({ search: t("findAConversation"), find, meant: async (query) => find(query).length > 0 && find(query).slice(0, 1) });
  const what = entries.length === 1 ? quoted(store, entries[0]) : t("selectedCount", { count: entries.length });
  ask(t("forwardTo"), [what, ticks.node], async () => {
    await ticks.ticking;
    const targets = [...ticks.chosen.keys()].map((id) => store.at(id)), bodies = entries.flatMap((entry) => bodiesOf(store, entry));
    if (!targets.length) throw new Error(t("chooseAConversation"));
    for (const c of targets) for (const body of bodies) store.outbox.add(c, body);
    done?.();
    return () => toast(t("forwardedTo", { name: listed(targets.map((c) => store.titleOf(c))) }));
  }, t("forward"));
}
