// Open groups: finding one, reading in it, joining it.
import { beginsRun, messageNode } from "../chat/message.js";
import { entryOf } from "../data/conversation.js";
import { avatar, head, row, tag, textButton } from "../parts/controls.js";
import { ask, closeDialogs } from "../parts/dialog.js";
import { $, counted, el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { showPage } from "../parts/pages.js";
import { dayOf } from "../parts/times.js";

const titleOf = (group) => group.title || "Group";
const join = async (store, group) => store.enter(await store.api.call("POST", `v1/groups/${group.id}/join`));

export const groupHead = (group, run) => head(avatar({ id: group.id, displayName: titleOf(group) }), titleOf(group), counted(group.memberCount || 0, "member"), run);

export const openGroups = (api, makeRow) => new Listing({
  search: "Find a group", empty: "There are no open groups yet. Owners can open a group in its details.",
  read: (fields) => api.part("v1/groups", "groups", fields), row: makeRow,
}).node;

export function showGroups(store) {
  closeDialogs();
  showPage("Open groups", [openGroups(store.api, (group) => row(
    groupHead(group, () => (group.joined ? join : visit)(store, group)),
    group.joined ? tag("Joined") : textButton("Join", () => join(store, group))))]);
}

function excerpt(store, entries) {
  const messages = entries.filter((entry) => entry.message).map(entryOf);
  return el("div", { class: "log" }, ...messages.flatMap((entry, index) => {
    const last = messages[index - 1], isNewDay = !last || dayOf(last.atMs) !== dayOf(entry.atMs);
    return [
      isNewDay && el("p", { class: "event" }, dayOf(entry.atMs)),
      messageNode(entry, { author: store.user(entry.from), isInGroup: true, isFirst: isNewDay || beginsRun(entry, last) }),
    ];
  }));
}

async function visit(store, group) {
  const entries = [], shown = el("div"), earlier = textButton("Earlier messages", load);
  async function load() {
    const { entries: older = [], moreBefore } = await store.api.get(`v1/groups/${group.id}/entries`, { before: entries[0]?.seq });
    await store.learnNames(new Set(older.map((entry) => entry.from)));
    entries.unshift(...older);
    const box = shown.parentNode, height = box?.scrollHeight;
    earlier.hidden = !moreBefore;
    shown.replaceChildren(moreBefore || entries.some((entry) => entry.message)
      ? excerpt(store, entries) : el("p", { class: "note" }, "Nothing was said since this group was opened."));
    box?.scrollBy(0, box.scrollHeight - height);
  }
  await load();
  ask(titleOf(group), [earlier, shown], () => join(store, group), "Join");
  $("dialog-body").scrollTop = $("dialog-body").scrollHeight;
}
