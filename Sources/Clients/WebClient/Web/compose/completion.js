// What is offered above the composer after an @, a colon or a first slash: people, emoji and the
// commands of bots.
import { ignoreExpected } from "../data/failure.js";
import { taggedName } from "../data/users.js";
import { endsInFence } from "../message/markup.js";
import { EVERYBODY, mayCallEverybody, tagOf } from "../message/mentions.js";
import { avatar, caption, handleOf } from "../parts/controls.js";
import { $, el, plain } from "../parts/dom.js";
import { t } from "../parts/words.js";
import { commandsIn } from "./slash.js";

const OFFERED = 6;
// People try these for @everybody, from other programs and in their own languages.
export const LIKE_EVERYBODY = ["all", "here", "channel", "everyone", "alle", "tous", "todos"];

// An offer is {picture, title, note, text}.
async function people(store, c, typed) {
  const wanted = plain(typed);
  const begins = (name) =>
    plain(name)
      .split(/[\s._-]+/)
      .concat(plain(name))
      .some((word) => word.startsWith(wanted));
  const beyond =
    typed && !c.isEncrypted && c.memberCount > c.members.length
      ? ((await store.api.usersLike(typed).catch(ignoreExpected)) ?? [])
      : [];
  for (const user of beyond) store.users.take(user);
  const users = [...new Set([...c.members.map(({ user }) => user), ...beyond.map(({ id }) => id)])]
    .map((id) => store.user(id))
    .filter(
      (user) =>
        user.id !== store.me.id &&
        !user.deleted &&
        tagOf(user) &&
        (begins(user.displayName) || begins(tagOf(user))),
    );
  return [
    ...users.slice(0, OFFERED).map((user) => ({
      picture: avatar(user, store.stateOf(user.id)),
      title: user.displayName,
      note: handleOf(user),
      text: `@${tagOf(user)} `,
    })),
    mayCallEverybody(c) &&
      ([t("everybody"), EVERYBODY, "all"].some(begins) || LIKE_EVERYBODY.includes(wanted)) && {
        picture: avatar({ symbol: "people" }),
        title: t("everybody"),
        note: t("callsAll", {
          count: c.members.filter(({ user }) => !store.user(user).bot).length,
        }),
        text: `@${EVERYBODY} `,
      },
  ].filter(Boolean);
}

async function emoji(typed) {
  const found = await (await import("./emoji.js")).findEmoji(typed, OFFERED);
  return found.map(({ sign, name, isDrawn }) => ({
    picture: el("i", { class: "sign" }, isDrawn && sign),
    title: `:${name}:`,
    name,
    text: sign,
  }));
}

export class Completion {
  // `insert(text, from)` replaces what was typed.
  constructor(store, insert) {
    Object.assign(this, { store, insert, offers: [], at: 0, spell: (text) => text });
    // The composer keeps the focus.
    $("completion").onpointerdown = (event) => event.preventDefault();
  }

  // `before` is the text up to the cursor.
  async offer(c, before) {
    if (/(?<![^\s(]):[\p{L}\p{N}+]/u.test(before)) this.learnToSpell().catch(ignoreExpected);
    if (!c.edit && /^\/\S*$/.test(before)) return this.offerCommands(c, before.toLowerCase());
    const match = before
      .slice(-80)
      .match(/(?:^|[\s(])(@([\p{L}\p{N}_.-]*)|:([\p{L}+][\p{L}\p{N}_+-]+)(:?))$/u);
    const asked = (this.asked = {});
    if (!match || endsInFence(before)) return this.hide();
    const [, typed, name, word, closed] = match;
    const offers =
      (await (word
        ? emoji(word.toLowerCase()).catch(ignoreExpected)
        : people(this.store, c, name))) ?? [];
    if (asked !== this.asked) return;
    Object.assign(this, { offers, at: 0, from: before.length - typed.length });
    if (!closed) return this.paint();
    const exact = offers.find((offer) => offer.name === word.toLowerCase());
    if (exact) this.choose(exact);
    else this.hide();
  }

  // The emoji are loaded only for a text that may name one.
  async learnToSpell() {
    this.spell = await (await import("./emoji.js")).speller();
  }

  // The server is asked once for each command that is typed, not for each of its letters.
  async offerCommands(c, typed) {
    const asked = (this.asked = {});
    this.commands ??= commandsIn(this.store, c);
    const offers = (await this.commands)
      .filter(({ command }) => command.toLowerCase().startsWith(typed))
      .slice(0, OFFERED)
      .map(({ command, bot }) => ({
        picture: avatar(bot),
        title: command,
        note: taggedName(bot),
        text: `${command} `,
      }));
    if (asked !== this.asked) return;
    Object.assign(this, { offers, at: 0, from: 0 });
    this.paint();
  }

  hide() {
    Object.assign(this, { offers: [], asked: null, commands: null });
    this.paint();
  }

  choose({ text }) {
    this.hide();
    this.insert(text, this.from);
  }

  // Answers whether the key was meant for the offers.
  takes({ key, shiftKey }) {
    const { offers } = this;
    const step = { ArrowDown: 1, ArrowUp: offers.length - 1 }[key];
    if (!offers.length) return false;
    if ((key === "Enter" || key === "Tab") && !shiftKey) this.choose(offers[this.at]);
    else if (step !== undefined) {
      this.at = (this.at + step) % offers.length;
      this.paint();
    } else {
      if (/^(Escape|Arrow|Home|End)/.test(key)) this.hide();
      return key === "Escape";
    }
    return true;
  }

  paint() {
    $("completion").hidden = !this.offers.length;
    $("offers").replaceChildren(
      ...this.offers.map((offer, index) =>
        el(
          "li",
          {
            role: "option",
            id: `offer-${index}`,
            ariaSelected: String(index === this.at),
            onclick: () => this.choose(offer),
          },
          offer.picture,
          caption(offer.title, offer.note),
        ),
      ),
    );
    if (this.offers.length) $("text").setAttribute("aria-activedescendant", `offer-${this.at}`);
    else $("text").removeAttribute("aria-activedescendant");
  }
}
