// Passing messages on to another conversation.
import { avatar, head, row } from "../parts/controls.js";
import { ask, toast } from "../parts/dialog.js";
import { $, plain } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { t } from "../parts/words.js";

const OFFERED = 30;

// The files are not uploaded again: a message may name those that its sender can read.
function bodyOf({ text, media = [] }) {
  return { text, media: media.map(({ blob, name, width, height, thumbnail, preview }) => ({ blob, name, width, height, thumbnail, preview })) };
}

export function forward(store, messages, done) {
  const sendTo = (c) => {
    $("dialog").close();
    for (const message of messages) store.outbox.add(c, bodyOf(message));
    toast(t("forwardedTo", { name: store.titleOf(c) }));
    done?.();
  };
  const listing = new Listing({
    search: t("findAConversation"),
    read: ({ query }) => ({ items: store.sorted().filter((c) => !store.whyReadOnly(c) && plain(store.titleOf(c)).includes(plain(query))).slice(0, OFFERED) }),
    row: (c) => row(head(avatar(store.faceOf(c)), store.titleOf(c), c.isGroup && t("members", { count: c.memberCount }), () => sendTo(c))),
  });
  listing.node.classList.add("finder");
  ask(t("forwardTo"), [listing.node]);
}
