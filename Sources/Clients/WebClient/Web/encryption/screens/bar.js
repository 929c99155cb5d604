// The bar above the composer: what the user must know or decide before writing in the open
// conversation. It shows one thing at a time, the most pressing first. It is no dialog, because no
// question holds up reading.
import { button, iconButton, personHead, textButton } from "../../parts/controls.js";
import { warn } from "../../parts/dialog.js";
import { $, classes, el, hasKeyboard, icon, refill } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { obstacleOf, whenReady } from "./ready.js";
import { compare } from "./safety.js";
import { askToTurnOn, defaultSwitch, namesOf } from "./switch.js";
import { unlockButtons, whyLocked } from "./unlock.js";

const card = (kind, sign, texts, ...buttons) =>
  el(
    "section",
    { class: classes("guard", kind), ariaLabel: t("encryption") },
    sign,
    el("div", {}, ...texts.filter(Boolean).map((text) => el("p", { dir: "auto" }, text))),
    buttons.length > 0 && el("div", { class: "answers" }, ...buttons),
  );

export class Bar {
  #store;
  #node = el("div", { id: "guard", ariaLive: "polite" });
  #reviewed; // The core was last asked to look at the conversation in this situation.
  #putOff = null; // The user has said "Not now" to this question.

  constructor(store) {
    this.#store = store;
    $("read-only").before(this.#node);
    // The second half of a double click would answer the next question unread.
    this.#node.addEventListener(
      "click",
      (event) => event.detail > 1 && event.target.closest(".asks") && event.stopPropagation(),
      { capture: true },
    );
  }

  paint(c) {
    this.#review(c);
    const shown = c ? this.#partsOf(c).filter(Boolean) : [];
    const hadFocus = this.#node.contains(document.activeElement);
    refill(this.#node, [c?.id, shown.map(({ look }) => look)], () =>
      shown.map(({ make }) => make()),
    );
    $("toast").classList.toggle("high", Boolean(this.#node.querySelector(".guard")));
    if (hadFocus && hasKeyboard && document.activeElement === document.body) $("text").focus();
  }

  #partsOf(c) {
    const restore = this.#restore(c);
    // Encrypting again may have led to a question.
    if (restore) return [this.#steps(c), restore];
    return [
      this.#eviction(c),
      this.#lock(c) || this.#steps(c) || this.#unread(c),
      this.#default(c),
    ];
  }

  #review(c) {
    const { encryption, link } = this.#store;
    const situation = JSON.stringify([
      c && [c.id, c.encryption, c.memberCount],
      encryption.state,
      link.isReady,
    ]);
    if (situation === this.#reviewed) return;
    this.#reviewed = situation;
    this.#putOff = null;
    if (c && link.isReady) encryption.review(c);
  }

  // Each of the following answers {look, make}, or nothing if it has nothing to say.

  #restore(c) {
    const store = this.#store;
    if (c.left || store.encryption.stateOf(c) !== "undone") return null;
    const writePlain = () => store.encryption.writePlain(c);
    const askFirst = () => {
      const count = store.outbox.of(c).length;
      if (!count) return writePlain();
      const effect = t("waitingGoPlain", { count });
      warn(t("writePlainQuestion"), [effect], writePlain, t("writeWithoutEncryption"));
    };
    const mayEncrypt = !c.isGroup || c.isAdmin;
    return {
      look: ["undone", mayEncrypt],
      make: () =>
        card(
          "asks",
          icon("alert"),
          [t("encryptionUndone"), !mayEncrypt && t("askAdminToEncrypt")],
          mayEncrypt && textButton(t("encryptAgain"), () => askToTurnOn(store, c), "go"),
          textButton(t("writeWithoutEncryption"), askFirst),
        ),
    };
  }

  #eviction(c) {
    const { eviction } = this.#store.encryption;
    if (!c.isEncrypted || !eviction.isToBeTold) return null;
    const close = () => iconButton({ icon: "x", label: t("close"), run: () => eviction.dismiss() });
    const make = () => card("slim asks", icon("alert"), [t("verificationsAreGone")], close());
    return { look: "evicted", make };
  }

  #lock(c) {
    const store = this.#store;
    const { encryption } = store;
    const { state } = encryption;
    const needsKeys = c.encryption || (c.isEncrypted && encryption.offersDefault(c));
    if (!needsKeys || state === "unlocked") return null;
    const obstacle = obstacleOf(store);
    const make = () => {
      if (obstacle) return card("stops", icon("lock"), [obstacle]);
      if (state !== "none")
        return card(
          state === "replaced" && "asks",
          icon("lock"),
          [whyLocked(store)],
          ...unlockButtons(store),
        );
      const setUp = textButton(t("setUp"), () => whenReady(store), "go");
      return card("", icon("lock"), [t("hasNoKeys")], setUp);
    };
    // Until the server has answered, a new device cannot know that the account has keys.
    return (
      (obstacle || state !== "none" || store.mayEncrypt) && {
        look: [state, obstacle, whyLocked(store)],
        make,
      }
    );
  }

  // What the steps before writing have found.
  #steps(c) {
    const store = this.#store;
    const { encryption } = store;
    if (c.left) return null;
    const mayWrite = !store.whyReadOnly(c, true);
    const questions = encryption.questionsOf(c);
    // Turning encryption on asks about changed keys. Its dialog shows any other obstacle.
    if (["plain", "undone"].includes(encryption.stateOf(c))) {
      const aboutKeys = questions.filter(({ kind }) => kind !== "member");
      return mayWrite && aboutKeys.length > 0 && this.#question(c, aboutKeys);
    }
    const problem = encryption.problemOf(c);
    if (mayWrite && problem)
      return { look: problem.message, make: () => card("fails", icon("alert"), [problem.message]) };
    return mayWrite && questions.length ? this.#question(c, questions) : this.#notices(c);
  }

  #question(c, [question, ...others]) {
    const store = this.#store;
    const { kind, user } = question;
    const key = JSON.stringify([c.id, question]);
    const person = store.user(user);
    const name = store.name(user);
    const putOff = (value) => () => {
      this.#putOff = value;
      store.changed();
    };
    if (this.#putOff === key) {
      const show = () => button({ class: "plain" }, putOff(null), t("showQuestion"));
      return { look: "put off", make: () => card("slim", null, [t("questionIsOpen")], show()) };
    }
    // With its own name, the button does not inherit the focus from that of the question before.
    const approve = () =>
      button(
        { class: "btn", data: { name: key } },
        () => store.encryption.approve(c, question),
        t("continue"),
      );
    const comparing = (style) => textButton(t("compare"), () => compare(store, c, user), style);
    const notNow = () => textButton(t("notNow"), putOff(key));
    const parts = {
      member: () => [
        question.isBehindGap ? t("gapQuestion", { name }) : t("memberQuestion", { name }),
        approve(),
        notNow(),
      ],
      pin: () => [t("pinQuestion", { name }), comparing("go"), approve()],
      replaced: () => [t("replacedQuestion", { name }), comparing()],
    };
    const make = () => {
      const [text, ...answers] = parts[kind]();
      const more = others.length > 0 && t("moreQuestions", { count: others.length });
      return card("asks", personHead(person), [text, more], ...answers);
    };
    return { look: [key, person, others.length], make };
  }

  // One line for each member who has let people in. All lines stay in reach, so that nobody comes
  // in unnamed.
  #notices(c) {
    const store = this.#store;
    const admitted = new Map();
    for (const { by, user } of store.encryption.noticesOf(c))
      admitted.set(by, new Set(admitted.get(by)).add(user));
    const lines = [...admitted].map(([by, users]) =>
      t("letIn", { by: store.name(by), names: namesOf(store, [...users]).names }),
    );
    const run = () => store.encryption.dismissNotices(c);
    const close = () => iconButton({ icon: "x", label: t("close"), run });
    return (
      lines.length > 0 && { look: lines, make: () => card("slim", icon("add"), lines, close()) }
    );
  }

  #unread(c) {
    const { encryption, marks } = this.#store;
    if (!encryption.holdsUnread(c)) return null;
    const markRead = () => button({ class: "plain" }, () => marks.read(c, c.head), t("readAnyway"));
    return { look: "unread", make: () => card("slim", null, [t("unshownStayUnread")], markRead()) };
  }

  #default(c) {
    const store = this.#store;
    const { encryption } = store;
    if (!encryption.offersDefault(c) || store.whyReadOnly(c)) return null;
    const make = () =>
      el("section", { class: "guard new", ariaLabel: t("encryption") }, defaultSwitch(store, c));
    return { look: [encryption.stateOf(c), store.titleOf(c)], make };
  }
}
