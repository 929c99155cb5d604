// One box for people, conversations, messages and things to do. Arrows choose, Enter takes, Tab
// changes the kind.
import { ignoreExpected } from "../data/failure.js";
import { textButton } from "../parts/controls.js";
import { attempt } from "../parts/dialog.js";
import { $, arrange, classes, el, refill, say } from "../parts/dom.js";
import { nameHas } from "../parts/spelling.js";
import { t } from "../parts/words.js";
import {
  askingHit,
  commandHits,
  conversationHits,
  groupHit,
  messageHit,
  personHit,
} from "./hits.js";
import { Query } from "./query.js";
import { mayHaveEncrypted, Scope } from "./scope.js";

const KINDS = {
  all: t("all"),
  people: t("people"),
  messages: t("messages"),
  image: t("pictures"),
  file: t("files"),
  link: t("links"),
  mention: t("mentions"),
};
// Operators with examples; a made-up one would find nothing, so it is asked only once it is written
// over.
const OPERATORS = [
  ["from:", "name", true],
  ["in:", "group", true],
  ["on:", "today"],
  ["on:", "18.12.2026"],
  ["before:", "2026-12"],
  ["during:", "december"],
  ["has:", "photo"],
  ['"', 'exact words"', true],
  ["-", "without", true],
];
const PAUSE_MS = 150;

export class Box {
  constructor(store, commands) {
    Object.assign(this, {
      store,
      commands,
      kind: "all",
      where: null,
      sort: "newest",
      hits: [],
      active: null,
      people: [],
      groups: [], // These are open, and the user is not in them.
      isFinding: false, // The server has yet to answer with people and groups.
      isPrivate: false, // The text is or was meant for an encrypted conversation.
      isHeld: false, // The text may yet get an in: that names one, so it waits for the user's word.
      isOffline: false, // There was no connection when the text last changed.
      released: "", // The user has let the server have this text.
      query: new Query(store),
    });
    $("search-close").onclick = () => $("search").close();
    $("search").onclick = ({ target }) => target === $("search") && $("search").close();
    $("query").onbeforeinput = ({ target: { selectionStart, selectionEnd, value }, inputType }) => {
      const isAllReplaced = selectionEnd - selectionStart === value.length;
      if (isAllReplaced && inputType.startsWith("insert")) this.isPrivate = false;
    };
    $("query").oninput = () => this.changed(PAUSE_MS);
    $("query").onkeydown = (event) => this.key(event);
    $("search-in").onclick = () => {
      this.moveTo(null);
      this.changed();
    };
    for (const choice of $("order").children)
      choice.onclick = () => {
        this.sort = choice.dataset.sort;
        this.changed();
      };
    $("hits").onclick = ({ target }) => this.take(target.closest(".hit")?.key);
    $("found").onscroll = ({ target: box }) => {
      if (box.scrollHeight - box.scrollTop - box.clientHeight < 300) this.query.more();
    };
    $("search-more").onclick = () => (this.query.isReading ? this.query.stop() : this.query.more());
    $("search").addEventListener("close", () => $("search").open || this.query.stop());
    $("search-again").onclick = () => this.query.again();
    const showGroups = async () => (await import("../people/groups.js")).showGroups(store);
    this.reach = el(
      "p",
      { id: "search-reach", class: "note" },
      t("onlyYoursAreSearched"),
      !store.isConfined && textButton(t("openGroups"), showGroups),
    );
    $("hits").after(this.reach);
    $("search-help").append(t("also"), ...OPERATORS.map((operator) => this.operator(...operator)));
  }

  // `where` is the conversation to search in, or null.
  open(where) {
    if (where !== this.where || (where && this.kind === "people") || !$("query").value)
      this.kind = "all";
    this.moveTo(where);
    this.changed(); // what was found before may have been changed or erased
  }

  // Words that were meant for an encrypted conversation must not reach the server's search.
  moveTo(where) {
    if (this.where?.isEncrypted && !where?.isEncrypted) $("query").value = "";
    this.where = where;
  }

  get text() {
    return $("query").value.trim();
  }
  get kinds() {
    return Object.keys(KINDS).filter(
      (kind) => !this.where || (kind !== "people" && kind !== "messages"),
    );
  }
  get wantsPeople() {
    return !this.where && (this.kind === "all" || this.kind === "people");
  }
  // The device searches at once.
  get waitsForUser() {
    return this.isHeld && !this.isOffline && !this.isPrivate && !this.where?.isEncrypted;
  }

  changed(afterMs = 0) {
    const { text, kind } = this;
    const has = ["all", "people", "messages"].includes(kind) ? [] : [kind];
    Object.assign(this, { active: null, isEnterDue: false });
    // An edit may break or remove in: and leave the words. They stay private until all of the text
    // is replaced, or until in: names only plain conversations.
    const scope = new Scope(this.store, text);
    if (scope.isGiven || !text) this.isPrivate = !scope.isPlain;
    if (text !== this.released) this.released = "";
    this.isHeld = text !== this.released && mayHaveEncrypted(this.store);
    this.isOffline = !this.store.link.isReady;
    const { isPrivate, isHeld, sort, where } = this;
    const fields = { q: text, has, sort, conversation: where?.id, isPrivate, isHeld };
    const isAsked = kind !== "people" && !this.waitsForUser && (text || has.length > 0);
    this.query.ask(isAsked && fields, afterMs);
    clearTimeout(this.timer);
    const fits = (name, typed) => typed && nameHas(name, typed);
    this.people = this.people.filter((user) => fits(`${user.displayName} ${user.username}`, text));
    this.groups = this.groups.filter((group) => fits(group.title, text.replace(/^#/, "")));
    this.isFinding =
      Boolean(text) && !isPrivate && !isHeld && this.wantsPeople && !this.store.isConfined;
    if (this.isFinding) this.timer = setTimeout(() => this.findPlaces(text), afterMs);
    $("found").scrollTop = 0;
    $("query").focus();
    this.paint();
  }

  async findPlaces(text) {
    const { api, link } = this.store;
    const query = text.replace(/^[@#]/, "").slice(0, 100);
    const [people = [], open] = link.isReady
      ? await Promise.all([
          text[0] === "#" ? [] : api.usersLike(query).catch(ignoreExpected),
          query && api.part("v1/groups", "groups", { query, limit: 30 }).catch(ignoreExpected),
        ])
      : [];
    if (text !== this.text) return;
    const groups = (open?.items || []).filter(({ joined }) => !joined);
    Object.assign(this, { people, groups, isFinding: false });
    this.paint();
  }

  // Writes the operator behind what is there, its value chosen so that typing replaces it.
  operator(sign, value, isMadeUp) {
    return el("button", {
      type: "button",
      class: "chip",
      dir: "ltr",
      textContent: sign + value,
      onclick: () => {
        const box = $("query");
        const start = this.text ? `${this.text} ${sign}` : sign;
        box.value = start + value;
        box.focus();
        box.setSelectionRange(start.length, box.value.length);
        if (!isMadeUp) this.changed();
      },
    });
  }

  // [heading, hits]. A hit is {key, look, nodes, run, kind?}.
  sections() {
    const { store, text, kind } = this;
    const most = kind === "people" ? 50 : text ? 5 : 8;
    const mayAsk = this.waitsForUser || (this.query.isHeld && !this.query.isStale);
    const peers = new Set([store.me.id, ...store.sorted().map((c) => c.peer)]);
    const strangers = this.people.filter(({ id }) => !peers.has(id)).slice(0, most);
    return [
      [
        text ? t("peopleAndConversations") : t("recent"),
        this.wantsPeople
          ? [
              ...conversationHits(store, text, most),
              ...strangers.map((user) => personHit(store, user)),
            ]
          : [],
      ],
      [
        t("openGroups"),
        this.wantsPeople ? this.groups.slice(0, most).map((one) => groupHit(store, one, text)) : [],
      ],
      [t("search"), mayAsk ? [askingHit(text)] : []],
      [t("messages"), this.query.hits.map((hit) => messageHit(store, hit))],
      [t("do"), kind === "all" && !this.where ? commandHits(this.commands, text) : []],
    ].filter(([, hits]) => hits.length);
  }

  paint() {
    if (!$("search").open) return;
    // The list has arrived, and has no encrypted conversation.
    if (this.isHeld && !mayHaveEncrypted(this.store)) return this.changed();
    const { query } = this;
    const sections = this.sections();
    this.hits = sections.flatMap(([, hits]) => hits);
    const active = this.chosen?.key;
    arrange(
      $("hits"),
      sections.flatMap(([heading, hits]) => [
        { key: heading, make: () => el("h3", { role: "presentation" }, heading) },
        ...hits.map(({ key, look, nodes, kind }) => ({
          key,
          look: [look, key === active, query.isStale],
          make: () => el("div", { role: "option", id: `hit-${key}` }),
          fill: (node) => {
            Object.assign(node, {
              className: classes("hit", kind, kind === "message" && query.isStale && "old"),
              ariaSelected: String(key === active),
            });
            refill(node, look, nodes);
          },
        })),
      ]),
    );
    $("query").ariaExpanded = String(this.hits.length > 0);
    if (active) $("query").setAttribute("aria-activedescendant", `hit-${active}`);
    else $("query").removeAttribute("aria-activedescendant");
    this.paintAround();
    if (this.isEnterDue && !query.isStale && !this.isFinding) this.enter();
  }

  paintAround() {
    const { query, kinds } = this;
    say($("search-in"), this.where && t("inName", { name: this.store.titleOf(this.where) }));
    refill($("kinds"), [kinds, this.kind], () =>
      kinds.map((kind) =>
        el(
          "button",
          {
            type: "button",
            class: "chip",
            ariaPressed: String(kind === this.kind),
            onclick: () => {
              this.kind = kind;
              this.changed();
            },
          },
          KINDS[kind],
        ),
      ),
    );
    for (const choice of $("order").children)
      choice.ariaPressed = String(choice.dataset.sort === this.sort);
    $("order").hidden = query.hits.length < 2 || query.isOnDevice;
    say($("search-state"), query.state);
    const isOver = query.fields && !query.isStale && !query.cursor && !query.error;
    this.reach.hidden = !isOver || query.hits.length > 0 || Boolean(this.where) || this.isPrivate;
    say($("search-notes"), !query.isStale && query.notes.join("\n"));
    say($("search-error"), query.error);
    $("search-failed").hidden = !query.error;
    say($("search-more"), query.isReading ? t("stopSearching") : t("showMore"));
    $("search-more").hidden = !query.cursor || Boolean(query.error) || query.isStale;
    $("search-help").hidden = Boolean(query.fields) || this.kind === "people";
  }

  get chosen() {
    return this.hits.find(({ key }) => key === this.active) || this.hits[0];
  }

  key(event) {
    const { hits, kinds } = this;
    const step = !event.altKey && { ArrowDown: 1, ArrowUp: -1, PageDown: 5, PageUp: -5 }[event.key];
    if (event.key === "Enter") this.enter();
    else if (event.key === "Tab" && !event.shiftKey) {
      // Shift+Tab reaches the buttons
      this.kind = kinds[(kinds.indexOf(this.kind) + 1) % kinds.length];
      this.changed();
    } else if (step && hits.length) {
      const at = Math.max(0, Math.min(hits.length - 1, hits.indexOf(this.chosen) + step));
      this.active = hits[at].key;
      if (hits[at + 1]?.kind !== "message" && hits[at].kind === "message") this.query.more();
      this.paint();
      $(`hit-${this.active}`).scrollIntoView({ block: "nearest" });
    } else return;
    event.preventDefault();
  }

  // If what the server finds may become the first hit, Enter waits for it.
  enter() {
    const isAsking = this.query.isStale || this.isFinding;
    this.isEnterDue = isAsking && !this.active && this.chosen?.kind !== "place";
    if (!this.isEnterDue) this.take(this.chosen?.key);
  }

  take(key) {
    const hit = this.hits.find((one) => one.key === key);
    if (!hit) return;
    if (key === "ask") {
      this.released = this.text;
      return this.changed();
    }
    if (hit.kind !== "message") $("query").value = "";
    $("search").close();
    attempt(hit.run);
  }
}
