// The field for a recovery phrase. It completes words, and names the first that is wrong.
import { Failure } from "../../data/failure.js";
import { button, field } from "../../parts/controls.js";
import { stack } from "../../parts/dialog.js";
import { el, refill, say } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { isWord, LENGTH, wordsBeginning, wordsIn } from "./typed.js";

const OFFERED = 4;

// A browser's spelling check may send what is typed to its maker.
export const WORDS_ONLY = {
  lang: "en",
  dir: "ltr",
  spellcheck: false,
  autocapitalize: "none",
  autocorrect: false,
  maxLength: 2000,
};

const unknown = (words, index) => t("unknownWord", { number: index + 1, word: words[index] });

export class PhraseField {
  node;
  #typed = field(t("recoveryPhrase"), { ...WORDS_ONLY, rows: 3 }, "textarea");
  // Password managers fill only a field for passwords, which would hide the words from somebody
  // who types them.
  #managed = field(t("recoveryPhrase"), { type: "password", autocomplete: "current-password" });
  #offers = el("div", { class: "chips offered", role: "group", ariaLabel: t("suggestions") });
  #status = el("p", { class: "progress", role: "status" });
  #toggle = button({ class: "plain" }, () => this.#swap(), t("usePasswordManager"));
  #shown = this.#typed;

  // `more` stands beside the button for password managers.
  constructor({ username }, more) {
    // Under a name of its own, the phrase does not take the place of the account's password.
    const forManagers = el(
      "div",
      { hidden: true },
      el("input", { autocomplete: "username", value: `${username} (recovery phrase)` }),
    );
    const ways = el("div", { class: "ways" }, this.#toggle, more);
    this.node = stack([forManagers, this.#typed, this.#status, this.#offers, ways]);
    this.node.oninput = () => this.#paint();
    this.#offers.onpointerdown = (event) => event.preventDefault(); // a phone's keyboard stays
    this.#typed.onkeydown = (event) => this.#key(event);
    this.#typed.onkeyup = this.#typed.onclick = () => this.#paint();
    this.#paint();
  }

  // The twelve words, or a Failure that says what is wrong with them.
  read() {
    const words = wordsIn(this.#shown.control.value);
    const wrong = words.findIndex((word) => !isWord(word));
    if (wrong < 0 && words.length === LENGTH) return words.join(" ");
    this.#shown.control.focus();
    this.#status.textContent = t("wordsSoFar", { count: words.length });
    this.#status.classList.remove("bad");
    // What a password manager has filled in may be a password, which must not appear.
    throw new Failure(
      wrong >= 0 && this.#shown === this.#typed
        ? unknown(words, wrong)
        : words.length === LENGTH
          ? t("phraseInvalid")
          : t("wrongWordCount", { count: words.length }),
    );
  }

  #swap() {
    const isManaged = this.#shown === this.#typed;
    const next = isManaged ? this.#managed : this.#typed;
    this.#shown.replaceWith(next);
    this.#shown = next;
    this.#toggle.textContent = isManaged ? t("typeTheWords") : t("usePasswordManager");
    next.control.focus();
    this.#paint();
  }

  // The letters of the word that is being typed.
  get #begun() {
    const { value, selectionStart: at, selectionEnd } = this.#typed.control;
    const isAtEnd = at === selectionEnd && !/^\p{L}/u.test(value.slice(at));
    const start = this.#shown === this.#typed && isAtEnd && /\p{L}+$/u.exec(value.slice(0, at));
    return start ? start[0].toLowerCase() : "";
  }

  #complete(word) {
    const { control } = this.#typed;
    const end = control.selectionStart;
    control.setRangeText(`${word} `, end - this.#begun.length, end, "end");
    control.focus();
    this.#paint();
  }

  // The space bar completes a word that has no rival. So does Enter, until the phrase is whole.
  #key(event) {
    if (event.key !== " " && event.key !== "Enter") return;
    const begun = this.#begun;
    const found = begun ? wordsBeginning(begun) : [];
    if (found.length === 1) {
      event.preventDefault();
      this.#complete(found[0]);
    }
    if (event.key !== "Enter" || wordsIn(event.target.value).length < LENGTH) return;
    event.preventDefault();
    event.target.form.requestSubmit();
  }

  #paint() {
    const begun = this.#begun;
    const words = wordsIn(this.#shown.control.value);
    const found = begun ? wordsBeginning(begun) : [];
    const offered = String(found) === begun ? [] : found.slice(0, OFFERED);
    const isWrong = (word) => !isWord(word) && !(word === begun && found.length);
    const wrong = this.#shown === this.#typed ? words.findIndex(isWrong) : -1;
    refill(this.#offers, offered, () =>
      offered.map((word) =>
        button({ class: "chip", lang: "en", translate: false }, () => this.#complete(word), word),
      ),
    );
    say(
      this.#status,
      wrong < 0 ? t("wordsSoFar", { count: words.filter(isWord).length }) : unknown(words, wrong),
    );
    this.#status.classList.toggle("bad", wrong >= 0);
  }
}
