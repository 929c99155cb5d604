// The search for messages. One question at a time; while one is under way, only what was asked last
// waits.
import { messageOf } from "../data/failure.js";
import { language, t } from "../parts/words.js";
import { Names } from "./names.js";
import { searchMessages } from "./search.js";

const PART = 20;
const LANGUAGES = [...navigator.languages.slice(0, 16), language]
  .filter((tag) => /^[a-z]{2,3}(-|$)/i.test(tag))
  .join();
const DAYS = t("hintDays");
const HINTS = {
  before: DAYS,
  after: DAYS,
  on: DAYS,
  during: DAYS,
  from: t("hintFrom"),
  in: t("hintIn"),
  has: t("hintHas"),
};

// What is said of operators that were searched for as words, and how they are written.
function misunderstood(parts) {
  const hints = new Set(parts.map((part) => HINTS[part.split(/[:\uFF1A]/)[0].toLowerCase()]));
  const fields = { count: parts.length, parts: parts.map((part) => `“${part}”`).join(", ") };
  return parts.length ? [t("misunderstood", fields), ...hints] : [];
}

export class Query {
  constructor(store) {
    Object.assign(this, { store, fields: null, answered: null, isAsking: false, timer: null });
    this.forget();
    store.addEventListener("erased", ({ detail }) => {
      this.hits = this.hits.filter(({ entry }) => !detail(entry));
    });
    store.link.addEventListener("ready", () => {
      if (this.isOffline) this.run();
      else if (this.error) this.again();
    });
  }

  forget() {
    Object.assign(this, { hits: [], cursor: null, atLeast: 0, notes: [], error: "" });
    Object.assign(this, { isOnDevice: false, progress: "", suggestion: "", isHeld: false });
    Object.assign(this, { isOffline: false, names: [] });
  }

  // What is shown answers an older question.
  get isStale() {
    return this.answered !== this.fields;
  }

  // The device reads page after page by itself, until it has the hits that are `wanted`.
  get isReading() {
    return (
      this.isOnDevice &&
      Boolean(this.cursor) &&
      !this.error &&
      !this.isStale &&
      this.hits.length < this.wanted
    );
  }

  stop() {
    this.wanted = 0;
    this.store.changed();
  }

  get state() {
    if (!this.fields || this.error) return "";
    if (this.isStale) return t("searching");
    if (this.isHeld) return "";
    if (this.isReading) return this.progress;
    if (!this.hits.length) return this.cursor ? t("nothingFoundYet") : t("noMessageFound");
    return this.cursor
      ? t("manyMessages", { count: this.atLeast })
      : t("messageCount", { count: this.hits.length });
  }

  // Without fields, nothing is asked.
  ask(fields, afterMs) {
    this.fields = fields || null;
    this.wanted = PART;
    clearTimeout(this.timer);
    this.timer =
      fields &&
      setTimeout(() => {
        this.timer = null;
        this.run();
      }, afterMs);
    if (fields) return;
    this.answered = null;
    this.forget();
  }

  more() {
    if (!this.cursor || this.error || this.isStale) return;
    this.wanted = this.hits.length + PART;
    this.run(this.cursor);
    this.store.changed();
  }
  again() {
    this.run(this.cursor);
  }

  // The first part of what is asked now, or with `cursor` the next part.
  async run(cursor) {
    const { fields } = this;
    if (this.isAsking || !fields) return;
    this.isAsking = true;
    const results = await this.search(fields, cursor).catch((problem) => ({
      error: messageOf(problem),
    }));
    this.isAsking = false;
    if (fields !== this.fields) return this.timer || this.run();
    this.answered = fields;
    if (!cursor) this.forget();
    this.error = results.error || "";
    if (!this.error) this.take(results);
    if (this.isOffline && this.store.link.isReady) this.run();
    else if (this.isReading) this.run(this.cursor);
    this.store.changed();
  }

  // `asked` keeps the query that was answered, which its cursor needs. If the server finds nothing
  // and suggests another query, that is the one.
  async search(fields, cursor) {
    const ask = (q) =>
      searchMessages(this.store, {
        ...fields,
        q,
        cursor,
        limit: PART,
        languages: LANGUAGES,
        utcOffsetMinutes: -new Date().getTimezoneOffset(),
      });
    if (cursor) return ask(this.asked);
    const names = new Names(this.store, fields.q);
    const first = names.query;
    let results = await ask(first);
    if (!results.isOnDevice) await names.complete(results.notUnderstood || []);
    this.asked = names.query;
    if (this.asked !== first) results = await ask(this.asked);
    results.names = names.notes(results.isOnDevice);
    const { suggestion } = results;
    if (!suggestion || fields !== this.fields) return results;
    const instead = await ask(suggestion);
    if (!instead.hits.length) return results;
    this.asked = suggestion;
    return { ...instead, suggestion, names: results.names };
  }

  take(results) {
    const known = new Set(this.hits.map((hit) => hit.key));
    this.hits = [...this.hits, ...results.hits.filter((hit) => !known.has(hit.key))];
    this.cursor = results.cursor;
    this.isOnDevice = Boolean(results.isOnDevice);
    this.isHeld = Boolean(results.isHeld);
    this.progress = results.progress;
    this.atLeast = Math.max(results.atLeast, this.hits.length);
    this.suggestion ||= results.suggestion;
    this.isOffline = Boolean(results.isOffline);
    this.names = results.names ?? this.names;
    this.notes = [
      ...this.names,
      this.suggestion && t("searchSuggested", { query: this.suggestion }),
      ...misunderstood(results.notUnderstood || []),
      results.indexing && t("searchIndexing"),
      results.partial && t("searchPartial"),
      results.sealedNotSearched && t("encryptedNotSearched"),
      ...(results.notes || []),
    ].filter(Boolean);
  }
}
