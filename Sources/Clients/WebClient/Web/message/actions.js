// What can be done with a message: from its tools, its menu, and with keys. gestures.js loads and
// calls this.
import { isInThread, isOnlyInThread } from "../data/entry.js";
import { preferences } from "../data/preferences.js";
import { isWebhook } from "../data/users.js";
import { goToList, linkTo } from "../parts/address.js";
import { button, iconButton } from "../parts/controls.js";
import { attempt, copy, toast, warn } from "../parts/dialog.js";
import { $, el, isNarrow } from "../parts/dom.js";
import { below, LINE, showBox, showMenu } from "../parts/menu.js";
import { dateAndTimeOf, timeOf } from "../parts/times.js";
import { listed, t } from "../parts/words.js";
import { Attachment } from "./attachment.js";
import { messageNode } from "./message.js";
import { showAbout, showReactors } from "./people.js";
import { isEditable, quoted } from "./summary.js";

const quickEmoji = (tone) => ["❤️", `👍${tone}`, "😂", "😮", "😢", `🙏${tone}`];
const NAMES = 12;

export class Actions {
  // `pane` has the composer, the panel and the selection of the open conversation.
  constructor(store, pane) {
    Object.assign(this, { store, pane });
  }

  key(node, key) {
    const action = this.of(node.entry).find((one) => one?.key === key.toUpperCase());
    if (key === "Enter" || key === "ContextMenu")
      this.showMenu(node, below(node.querySelector(".bubble")));
    else if (action) attempt(action.run);
  }

  // Former members may not ask who has reacted, so they get the message's menu.
  hold(held, place) {
    const node = held.closest(".msg");
    if (held.matches(".react") && !this.pane.current.left)
      showReactors(this.store, node.entry, held.dataset.name);
    else this.showMenu(node, place);
  }

  // A tooltip asks the server nothing, and names the senders as far as the entries are loaded.
  nameReactors(button, { conversation, seq, message }) {
    const { store } = this;
    const emoji = button.dataset.name;
    const { entries } = store.at(conversation).history.view;
    const senders = new Set();
    const { count = 0, mine } = message.reactions?.find((one) => one.emoji === emoji) || {};
    for (const { from, reaction } of entries) {
      if (reaction?.emoji === emoji && Number(reaction.target) === seq && from !== store.me.id)
        senders[reaction.remove ? "delete" : "add"](from);
    }
    const names = [
      ...(mine ? [t("you")] : []),
      ...[...senders].slice(0, NAMES).map((id) => store.name(id)),
    ];
    const rest = count - names.length;
    button.title = names.length
      ? listed(rest > 0 ? [...names, t("others", { count: rest })] : names)
      : "";
  }

  // The tools are made when they are first wanted.
  offerTools(node) {
    const tools = node?.querySelector(".tools:empty");
    const c = this.pane.current;
    if (!tools || !c || node.entry.message.erased) return;
    const tool = (icon, label, run) => {
      const made = iconButton({ icon, label, run: () => run(below(made)) });
      return made;
    };
    tools.append(
      ...[
        !c.left &&
          tool("react", t("react"), (place) =>
            showBox(place, el("div", { class: "menu slim" }, this.quick(node.entry, place))),
          ),
        !this.store.whyReadOnly(c, this.pane.isThread) &&
          tool("reply", t("reply"), () => this.pane.composer.replyTo(node.entry)),
        this.threadAction(node.entry) &&
          tool("thread", t("replyInThread"), this.threadAction(node.entry).run),
        tool("more", t("more"), (place) => this.showMenu(node, place)),
        el("time", { title: dateAndTimeOf(node.entry.atMs) }, timeOf(node.entry.atMs)),
      ].filter(Boolean),
    );
  }

  showMenu(node, at) {
    const { entry } = node;
    const place = { ...at, avoid: node.querySelector(".bubble") };
    const { store } = this;
    const c = this.pane.current;
    const actions = this.of(entry).filter(Boolean);
    const quick = !c.left && !entry.message.erased && this.quick(entry, place);
    if (actions.at(-1) === LINE) actions.pop();
    if (!actions.length) return;
    if (!isNarrow()) {
      for (const one of quick?.children || []) one.role = "menuitem";
      return showMenu(place, [quick, ...actions]);
    }
    const shown = messageNode(store, entry, {
      isFirst: true,
      isNamed: c.isGroup && entry.from !== store.me.id,
      original: c.history.find(entry.message.replyTo),
    });
    shown.inert = true;
    showMenu(
      place,
      actions,
      el("div", { class: c.isGroup ? "lifted" : "lifted two" }, quick, shown),
    );
  }

  quick(entry, place) {
    const another = async () => {
      const { emojiPicker } = await import("../emoji/picker.js");
      const picker = await emojiPicker((emoji) => {
        $("menu").close();
        attempt(() => this.react(entry, emoji));
      });
      picker.classList.replace("pop", "menu");
      showBox(place, picker);
    };
    return el(
      "div",
      { class: "quick", role: "group", ariaLabel: t("react") },
      ...quickEmoji(preferences.skinTone).map((emoji) =>
        button({}, () => this.react(entry, emoji), emoji),
      ),
      iconButton({ icon: "plus", label: t("anotherEmoji"), run: another }),
    );
  }

  // Puts the emoji there, or takes the user's own away.
  react({ conversation, seq, message }, emoji) {
    const remove = Boolean(message.reactions?.some((one) => one.emoji === emoji && one.mine));
    return this.store.outbox.change(this.store.at(conversation), "react", {
      target: seq,
      emoji,
      remove,
    });
  }

  erase(c, entry) {
    const { store } = this;
    const isMine = entry.from === store.me.id;
    const effect = isMine ? t("eraseEffect") : t("eraseTheirsEffect");
    warn(
      isMine ? t("eraseQuestion") : t("eraseTheirsQuestion", { name: store.name(entry.from) }),
      [isOnlyInThread(entry) ? t("eraseReplyEffect") : effect, quoted(store, entry)],
      () => store.outbox.change(c, "erase", { target: entry.seq, forAll: true }),
      t("erase"),
    );
  }

  // The server would put an answer to a misplaced reply into a thread that its sender did not mean.
  threadAction(entry) {
    const { store, pane } = this;
    const root = isInThread(entry) ? entry.thread : entry.seq;
    const mayBegin = !pane.isThread && !entry.message.threadMismatch;
    return (
      mayBegin &&
      !store.whyReadOnly(pane.current, true) && {
        icon: "thread",
        label: t("replyInThread"),
        key: "T",
        run: () => store.emit("thread", { root }),
      }
    );
  }

  // The server's marks never move back, so the conversation is marked unread and opens there,
  // or in the thread of a reply.
  async markUnreadFrom(c, seq) {
    await this.store.setMine(c, { markedUnread: true, unreadFrom: seq });
    if (c === this.pane.current) goToList();
  }

  of(entry) {
    const { store, pane } = this;
    const { composer, current: c } = pane;
    const { seq, message } = entry;
    const { text, erased } = message;
    const author = store.user(entry.from);
    const isMine = entry.from === store.me.id;
    const mayWrite = !store.whyReadOnly(c, pane.isThread);
    const isPinned = entry.isPinned ?? c.pins.includes(seq);
    const isSaved = c.mine.saved?.includes(String(seq));
    const mayBar =
      c.open &&
      c.isAdmin &&
      !isMine &&
      !author.deleted &&
      !isWebhook(author) &&
      !c.members.some(({ user }) => user === author.id);
    const barring = mayBar && {
      icon: "leave",
      label: t("barFromTheGroup"),
      isBad: true,
      run: async () => (await import("../chat/members.js")).bar(store, c, author),
    };
    if (erased) return [barring];
    const isReadable = !message.encrypted || message.state === "open";
    const files = Attachment.all(store, entry);
    const mayBeQuoted = c.history.replies.get(seq)?.size > 0 || !c.history.holdsAllAfter(seq);
    return [
      mayWrite && {
        icon: "reply",
        label: t("reply"),
        key: "R",
        run: () => composer.replyTo(entry),
      },
      this.threadAction(entry),
      mayBeQuoted &&
        !pane.isThread && {
          icon: "search",
          label: t("findQuotes"),
          run: () => pane.panel.show("quotes", { seq }),
        },
      isReadable && {
        icon: "forward",
        label: t("forward"),
        key: "F",
        run: async () => (await import("./forward.js")).forward(store, [entry]),
      },
      text && { icon: "copy", label: t("copyText"), key: "C", run: () => copy(text) },
      files.length === 1 && { icon: "load", label: t("download"), run: () => files[0].download() },
      { icon: "link", label: t("copyLink"), run: () => copy(linkTo(c.id, seq), t("linkCopied")) },
      (c.isGroup ? c.isAdmin : mayWrite) && {
        icon: "pin",
        label: isPinned ? t("unpin") : t("pin"),
        run: () => store.outbox.change(c, "pin", { target: seq, remove: isPinned }),
      },
      (isSaved || !c.left) && {
        icon: "keep",
        label: isSaved ? t("unsave") : t("saveMessage"),
        run: async () => {
          await store.setMine(c, { [isSaved ? "unsave" : "save"]: [seq] });
          if (!isSaved) toast(t("savedToInbox"));
        },
      },
      !c.left && {
        icon: "unread",
        label: t("unreadFromHere"),
        run: () => this.markUnreadFrom(c, seq),
      },
      !pane.isThread && {
        icon: "check",
        label: t("select"),
        run: () => pane.selection.toggle(entry),
      },
      c.isGroup &&
        !entry.isHidden &&
        !c.left && {
          icon: "twice",
          label: t("whoHasReadIt"),
          run: async () => (await import("../chat/members.js")).showReaders(store, c, entry),
        },
      message.reactions?.length > 0 &&
        !c.left && {
          icon: "smile",
          label: t("whoHasReacted"),
          run: () => showReactors(store, entry),
        },
      !isMine &&
        c.isGroup && {
          icon: "person",
          label: t("aboutName", { name: author.displayName }),
          run: () => showAbout(store, c, author.id),
        },
      LINE,
      isMine &&
        isEditable(c, message) &&
        !store.whyReadOnly(c, entry.isHidden) && {
          icon: "edit",
          label: t("edit"),
          key: "E",
          run: () => composer.startEditing(entry),
        },
      (isMine || c.isAdmin) &&
        !c.left && {
          icon: "bin",
          label: t("eraseForEveryone"),
          isBad: true,
          run: () => this.erase(c, entry),
        },
      !isMine && {
        icon: "alert",
        label: t("report"),
        isBad: true,
        run: async () => (await import("../people/person.js")).report(store, author, entry),
      },
      barring,
    ];
  }
}
