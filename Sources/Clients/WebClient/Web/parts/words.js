// Texts in the person's language, from words/LANGUAGE.json. A text may have {fields}, and forms for
// each {count}. Texts that the first screen does not need are in the folders of words/.
import { COUNTED } from "../data/entry.js";
import { CodeMissing, ignoreExpected, markExpected } from "../data/failure.js";
import { preferences } from "../data/preferences.js";
import { pauseMs } from "../data/retries.js";

export const LANGUAGES = { en: "English", de: "Deutsch", fr: "Français", es: "Español" };

const languageOf = (tag) => tag.split("-")[0].toLowerCase();
export const language =
  [preferences.language, ...navigator.languages].map(languageOf).find((one) => one in LANGUAGES) ||
  "en";
// For dates and numbers: the browser's own, unless another language was chosen here.
export const locale =
  preferences.language && languageOf(navigator.language) !== language ? language : undefined;

const DEADLINE_MS = 60_000;
const plurals = new Intl.PluralRules(language);
const numbers = new Intl.NumberFormat(locale);
const loading = new Map(); // folder → the promise of its words
let words;

export function t(key, fields = {}) {
  const forms = words[key];
  const text =
    typeof forms === "string" ? forms : (forms[plurals.select(fields.count)] ?? forms.other);
  return text.replace(/\{(\w+)\}/g, (_, name) =>
    typeof fields[name] === "number" ? numbers.format(fields[name]) : fields[name],
  );
}

// The text of a count that may have stopped at the server's bound.
export const bounded = (count) => (count < COUNTED ? String(count) : `${COUNTED - 1}+`);

export const listed = (names) => new Intl.ListFormat(language).format(names);

export function sizeOf(bytes, isExact) {
  if (isExact)
    return bytes.toLocaleString(locale, { style: "unit", unit: "byte", unitDisplay: "long" });
  const units = ["byte", "kilobyte", "megabyte", "gigabyte", "terabyte"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  const style = {
    style: "unit",
    unit: units[power],
    unitDisplay: power ? "short" : "long",
    maximumSignificantDigits: 3,
  };
  return (bytes / 1000 ** power).toLocaleString(locale, style);
}

// One of the page's own files.
export const fetchJson = async (path) => {
  const response = await fetch(path, { signal: AbortSignal.timeout(DEADLINE_MS) });
  if (!response.ok) throw new CodeMissing(`${path}: ${response.status}`);
  return response.json();
};

async function loadFolder(folder) {
  try {
    Object.assign(words, await fetchJson(`words/${folder}/${language}.json`));
  } catch (cause) {
    loading.delete(folder);
    throw new CodeMissing(t("noConnectionNow"), { cause });
  }
}

// Runs `load`, an import(), once the words of words/more and of the other `folders` are there:
// modules use words while they load. They cannot wait themselves, because Safari fails when several
// modules import one that has an `await` at its top level.
export async function withWords(load, ...folders) {
  await Promise.all(
    ["more", ...folders].map((folder) => {
      if (!loading.has(folder)) loading.set(folder, loadFolder(folder));
      return loading.get(folder);
    }),
  );
  return load();
}

// index.html names its texts in these attributes.
const PLACES = {
  text: ["textContent"],
  label: ["ariaLabel", "title"],
  name: ["ariaLabel"],
  hint: ["placeholder"],
};

export async function loadWords() {
  // Nothing can be shown without them.
  for (let failures = 0; !words; failures++) {
    if (failures) await new Promise((resolve) => setTimeout(resolve, pauseMs(failures)));
    words = await fetchJson(`words/${language}.json`).catch(markExpected).catch(ignoreExpected);
  }
  Object.assign(document.documentElement, { lang: language, dir: words.direction });
  for (const [attribute, properties] of Object.entries(PLACES)) {
    for (const node of document.querySelectorAll(`[data-${attribute}]`)) {
      for (const property of properties) node[property] = t(node.dataset[attribute]);
    }
  }
}
