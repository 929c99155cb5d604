// The People page: requests, friends and blocks, or whoever has the name that is typed.
import { avatar, iconButton, personHead, tag, textButton } from "../parts/controls.js";
import { $, el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { showPage } from "../parts/pages.js";
import { t } from "../parts/words.js";
import { showPerson, standingOf } from "./person.js";

export function showPeople(store) {
  const { relations } = store;
  const byName = (ids) =>
    ids.map((id) => store.user(id)).sort((a, b) => a.displayName.localeCompare(b.displayName));
  const related = () =>
    [
      ...["ASKING", "FRIENDS", "ASKED"].map((state) => relations.inState(state)),
      [...relations.blocked],
    ].flatMap(byName);
  const answers = (id) => [
    textButton(t("accept"), () => relations.set("friends", id, true), "go"),
    iconButton({ icon: "x", label: t("decline"), run: () => relations.set("friends", id, false) }),
  ];
  const listing = new Listing({
    search: t("findPeopleByName"),
    empty: t("noPeople"),
    read: async ({ query }) => ({
      items: query
        ? (await store.api.usersLike(query)).filter((user) => user.id !== store.me.id)
        : related(),
    }),
    row: (user) =>
      el(
        "li",
        { id: `person-${user.id}` },
        personHead(user, () => showPerson(store, user), store.stateOf(user.id)),
        ...(relations.states.get(user.id) === "ASKING"
          ? answers(user.id)
          : [tag(standingOf(store, user.id))]),
      ),
  });
  const paintDot = ({ detail: { user, state } }) =>
    $(`person-${user}`)
      ?.querySelector(".avatar")
      .replaceWith(avatar(store.user(user), state));
  const shown = new AbortController();
  const { signal } = shown;
  showPage(t("people"), [listing.node]);
  relations.addEventListener("change", () => listing.load(), { signal });
  store.addEventListener("presence", paintDot, { signal });
  $("pages").addEventListener("close", () => shown.abort(), { signal });
}
