// Open groups: finding one, reading in it, joining it.
import { entryOf } from "../data/entry.js";
import { inThreadText, threadName } from "../message/thread.js";
import { beginsRun, messageNode } from "../message/message.js";
import { avatar, head, row, tag, textButton } from "../parts/controls.js";
import { ask, closeDialogs, tell } from "../parts/dialog.js";
import { $, el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { showPage } from "../parts/pages.js";
import { dayOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { enter } from "./person.js";

const titleOf = (group) => group.title || t("group");
const join = async (store, group, seq) =>
  enter(store, await store.api.call("POST", `v1/groups/${group.id}/join`), seq);

export const groupHead = (group, run) =>
  head(
    avatar({ id: group.id, displayName: titleOf(group) }),
    titleOf(group),
    el(
      "span",
      {},
      t("members", { count: group.memberCount || 0 }),
      group.description && el("small", { dir: "auto" }, group.description),
    ),
    run,
  );

export const openGroups = (api, makeRow) =>
  new Listing({
    search: t("findAGroup"),
    empty: t("noOpenGroups"),
    read: (fields) => api.part("v1/groups", "groups", fields),
    row: makeRow,
  }).node;

export function showGroups(store) {
  closeDialogs();
  showPage(t("openGroups"), [
    openGroups(store.api, (group) =>
      row(
        groupHead(group, () => (group.joined ? join : visit)(store, group)),
        group.joined ? tag(t("joined")) : textButton(t("join"), () => join(store, group)),
      ),
    ),
  ]);
}

// For a link to a conversation, or to a message of it, that the user cannot read as a member.
export async function followLink(store, c, seq) {
  const refuse = (why) => tell(t("cannotOpen"), why);
  if (c.isDeleted) return refuse(t("deletedWhy"));
  if (!c.left) return refuse(t("noConnectionNow"));
  const group =
    !store.isConfined &&
    (await store.api.get(`v1/groups/${c.id}`).catch((problem) => {
      if (problem.code !== "not_found") throw problem;
    }));
  if (!group) return refuse(t("cannotOpenWhy"));
  await (group.joined ? join : visit)(store, group, seq);
}

// The message with the seq `linked` names its author.
function excerpt(store, entries, linked) {
  const messages = entries.filter((entry) => entry.message).map(entryOf);
  return el(
    "div",
    { class: "log" },
    ...messages.flatMap((entry, index) => {
      const last = messages[index - 1];
      const isNewDay = !last || dayOf(last.atMs) !== dayOf(entry.atMs);
      const isFirst = beginsRun(entry, last) || entry.seq === linked;
      const { message, thread } = entry;
      const original = messages.find(({ seq }) => seq === message.replyTo);
      // A reply quotes its root only if that is there to be shown.
      const shown = thread && !original ? { ...entry, message: { ...message, replyTo: 0 } } : entry;
      return [
        isNewDay && el("p", { class: "event" }, dayOf(entry.atMs)),
        messageNode(store, shown, {
          isFirst,
          isNamed: isFirst,
          original,
          tag:
            thread &&
            inThreadText(
              threadName(
                store,
                messages.find(({ seq }) => seq === thread),
              ),
            ),
        }),
      ];
    }),
  );
}

// The preview of a group that one can join: its newest messages, or those around `seq`.
export async function visit(store, group, seq) {
  const entries = [];
  const shown = el("div", { tabIndex: 0 }); // The keys scroll the preview from there.
  const linked = () => shown.querySelector(`[data-seq="${seq}"]`);
  const earlier = textButton(t("earlierMessages"), load);
  async function load() {
    const { entries: older = [], moreBefore } = await store.api.get(
      `v1/groups/${group.id}/entries`,
      entries.length ? { before: entries[0].seq } : { around: seq },
    );
    await store.users.learnFrom(older);
    entries.unshift(...older);
    const box = shown.parentNode;
    const height = box?.scrollHeight;
    earlier.hidden = !moreBefore;
    shown.replaceChildren(
      moreBefore || entries.some((entry) => entry.message)
        ? excerpt(store, entries, seq)
        : el("p", { class: "note" }, t("nothingSaidYet")),
    );
    linked()?.classList.add("found");
    linked()?.setAttribute("aria-current", "true");
    box?.scrollBy(0, box.scrollHeight - height);
  }
  await load();
  ask(titleOf(group), [earlier, shown], () => join(store, group, seq), t("join"));
  $("dialog-body").scrollTop = $("dialog-body").scrollHeight;
  linked()?.scrollIntoView({ block: "center" });
}
