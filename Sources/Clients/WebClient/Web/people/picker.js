// Choosing people by the name they are known by.
import { Failure } from "../data/failure.js";
import { handleOf } from "../parts/controls.js";
import { Ticks } from "../parts/ticks.js";
import { t } from "../parts/words.js";

// Friends, and the people of the newest conversations.
export function acquaintances(store) {
  const ids = new Set([
    ...store.relations.inState("FRIENDS"),
    ...store
      .sorted()
      .slice(0, 30)
      .flatMap((c) => c.members.map((m) => m.user)),
  ]);
  return [...ids]
    .map((id) => store.user(id))
    .filter((user) => user.username && !user.guest && !store.relations.blocked.has(user.id))
    .slice(0, 30);
}

// The only person whom a text finds.
async function named(store, text) {
  const found = await store.api.usersLike(text);
  if (found.length === 1) return found[0];
  throw new Failure(found.length ? t("chooseSomebody") : t("noSuchUser", { name: text }));
}

// The people of a pasted list of user names; null unless all exist.
async function listed(store, text) {
  const users = await Promise.all(
    text
      .split(/[\s,@]+/)
      .filter(Boolean)
      .map((name) => store.api.userNamed(name)),
  );
  return users.every(Boolean) ? users : null;
}

export class Picker extends Ticks {
  // Those who are `present` are not offered. A hidden bot is still chosen by its whole user name,
  // so that the caller can say why it will not do.
  constructor(store, present, { changed, hidesBots }) {
    const offered = (users) =>
      users
        ?.filter(({ id }) => id !== store.me.id && !present.includes(id))
        .map((user) => {
          store.users.take(user);
          return {
            id: user.id,
            name: user.displayName,
            face: user,
            note: handleOf(user),
            state: store.stateOf(user.id),
          };
        });
    // Whoever has exactly this user name comes first.
    async function find(query) {
      const isMeant = ({ face }) => face.username === query.toLowerCase();
      return offered(query ? await store.api.usersLike(query) : acquaintances(store))
        .filter(({ face }) => !(hidesBots && face.bot))
        .sort((a, b) => isMeant(b) - isMeant(a));
    }
    async function meant(query) {
      const [first] = await find(query);
      return first ? [first] : offered(await listed(store, query));
    }
    super({
      search: t("nameOrUserName"),
      empty: t("typeAName"),
      hint: t("needAnAccount"),
      find,
      meant,
      changed,
    });
    Object.assign(this, { store, offered });
  }

  // The chosen ones, and those whose names still stand in the box.
  async ids() {
    await this.ticking;
    const {
      store,
      listing: { query },
    } = this;
    this.tick(this.offered((await listed(store, query)) || [await named(store, query)]));
    return [...this.chosen.keys()];
  }
}
