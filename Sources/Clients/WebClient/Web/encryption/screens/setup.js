// Setting up and replacing keys. Both show a new phrase, and change nothing until the user has
// typed two of its words.
import { Failure } from "../../data/failure.js";
import { button, field } from "../../parts/controls.js";
import { ask, toast, warn } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { WORDS_ONLY } from "./field.js";
import { phraseCard } from "./phrase.js";
import { wordsIn } from "./typed.js";

// One word of each half, so that somebody who stopped writing half way finds out now.
function placesIn({ length }) {
  const half = length / 2;
  return [0, half].map((first) => first + Math.floor(Math.random() * half));
}

// `finish` takes the words, and answers what follows the dialog.
async function teach({ encryption, stays }, title, okText, finish) {
  const words = await encryption.newPhrase();
  const show = () =>
    ask(
      title,
      [t("phraseEffect"), phraseCard(words), !stays && t("keysStayInTab")],
      () => check,
      t("iWroteThemDown"),
    );

  function check() {
    const asked = placesIn(words).map((place) => ({
      word: words[place],
      number: place + 1,
      node: field(t("wordNumber", { number: place + 1 }), { ...WORDS_ONLY, required: true }),
    }));
    ask(
      t("typeTwoWords"),
      [
        t("typeTwoWordsEffect"),
        el("div", { class: "two-words" }, ...asked.map(({ node }) => node)),
        button({ class: "plain" }, show, t("showWordsAgain")),
      ],
      () => {
        const wrong = asked.find(({ word, node }) => String(wordsIn(node.control.value)) !== word);
        if (!wrong) return finish(words);
        wrong.node.control.focus();
        throw new Failure(t("wordDiffers", { number: wrong.number }));
      },
      okText,
    );
  }
  show();
}

const ending = (words, then) => () => {
  toast(words);
  then?.();
};

// `then` runs once the device is unlocked.
export function setUp(store, then) {
  return teach(store, t("yourPhrase"), t("setUp"), async (words) => {
    await store.encryption.setUp(words);
    return ending(t("encryptionIsSetUp"), then);
  });
}

export function replaceKeys(store, then) {
  return teach(store, t("yourNewPhrase"), t("replaceKeys"), async (words) => {
    await store.encryption.replaceKeys(words).catch((error) => {
      // The limit for requests also has this code, but is over within a minute.
      const isForToday = error.code === "rate_limited" && error.retryAfterMs > 60_000;
      if (isForToday) throw new Failure(t("tooManyKeys"));
      const isInDoubt = error.status === 0 || error.status >= 500;
      throw isInDoubt ? new Failure(`${t("keysUnconfirmed")} ${error.message}`) : error;
    });
    return ending(t("keysAreReplaced"), then);
  });
}

export function askToReplaceKeys(store, then) {
  const isLost = store.encryption.state === "locked";
  warn(
    isLost ? t("phraseLostQuestion") : t("replaceKeysQuestion"),
    [isLost && t("phraseLost"), t("replaceKeysEffect")],
    () => replaceKeys(store, then),
    t("replaceKeys"),
  );
}
