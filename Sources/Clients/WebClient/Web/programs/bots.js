// What operators do with bots.
import {
  caption,
  field,
  handout,
  personHead,
  row,
  rows,
  tag,
  textButton,
} from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { t } from "../parts/words.js";
import { showCard } from "../people/person.js";
import { showAccount, userNameField } from "../server/accounts.js";

const VERBATIM = { dir: "ltr", autocapitalize: "none", spellcheck: false };

const pathOf = ({ user }) => `admin/bots/${user.username}`;

export function botsPage(store) {
  const reload = () => listing.load();
  // A changed row is filled where it stands, so that a long list keeps its place.
  const botRow = (bot) => {
    const node = row();
    const fill = (now) =>
      node.replaceChildren(
        personHead(now.user, () => showBot(store, now, { fill, focus, reload })),
        tag(now.eventsUrl ? t("byEventsUrl") : t("bySocket")),
      );
    const focus = () => node.firstChild.focus();
    fill(bot);
    return node;
  };
  const listing = new Listing({
    empty: t("noBots"),
    read: (fields) => store.api.part("admin/bots", "bots", fields),
    row: botRow,
  });
  return [
    t("botsNote"),
    textButton(t("addABot"), () => addBot(store.api, reload), "go"),
    listing.node,
  ];
}

function showSecrets({ user, token, appToken, signingSecret }) {
  const secret = (label, text) =>
    text && el("div", { role: "group", ariaLabel: label }, handout(label, text));
  ask(t("secretsFor", { name: user.username }), [
    t("secretsOnce", { url: new URL("api/", location).href }),
    secret(t("botToken"), token),
    secret(t("appToken"), appToken),
    secret(t("signingSecret"), signingSecret),
  ]);
}

// The fields for what can change about a bot. `read` answers their values.
function settingsOf({ user, eventsUrl, commands = [] }) {
  const shown = field(t("name"), { value: user?.displayName, maxLength: 60 });
  const url = field(t("eventsUrl"), { ...VERBATIM, type: "url", value: eventsUrl });
  const typed = field(t("commands"), {
    ...VERBATIM,
    value: commands.join(" "),
    placeholder: "/deploy /status",
  });
  const read = () => {
    const words = typed.control.value.split(/[\s,]+/).filter(Boolean);
    return {
      displayName: shown.control.value.trim(),
      eventsUrl: url.control.value.trim(),
      commands: [...new Set(words.map((word) => word.replace(/^\/?/, "/")))],
    };
  };
  return { shown, rest: [url, el("small", {}, t("eventsUrlNote")), typed], read };
}

function addBot(api, added) {
  const name = userNameField();
  const { shown, rest, read } = settingsOf({});
  ask(
    t("addABot"),
    [shown, name, ...rest],
    async () => {
      const { displayName, eventsUrl, commands } = read();
      const bot = await api.call("POST", "admin/bots", {
        username: name.control.value.trim().replace("@", ""),
        displayName: displayName || undefined,
        eventsUrl: eventsUrl || undefined,
        commands,
      });
      added();
      return () => showSecrets(bot);
    },
    t("add"),
  );
}

// The bodies of the calls that make a bot as `wanted`. A call adds one command and removes one.
// They go in pairs, so that a command stays if the server refuses the one that replaces it.
function changesOf({ user, eventsUrl = "", commands = [] }, wanted) {
  const added = wanted.commands.filter((command) => !commands.includes(command));
  const removed = commands.filter((command) => !wanted.commands.includes(command));
  const changes = Array.from({ length: Math.max(added.length, removed.length) }, (_, index) => ({
    addCommand: added[index],
    removeCommand: removed[index],
  }));
  if (wanted.displayName !== user.displayName) changes.unshift({ displayName: wanted.displayName });
  if (wanted.eventsUrl !== eventsUrl) changes.unshift({ eventsUrl: wanted.eventsUrl });
  return changes;
}

function changeBot(api, bot, { fill, focus }) {
  const { shown, rest, read } = settingsOf(bot);
  let stored = bot; // After a refusal, the next try begins where this one ended.
  shown.control.required = true;
  ask(
    t("changeBot", { name: bot.user.username }),
    [shown, ...rest],
    async () => {
      for (const change of changesOf(stored, read())) {
        stored = await api.call("PATCH", pathOf(bot), change);
        fill(stored);
      }
      return () => {
        focus();
        toast(t("saved"));
      };
    },
    t("save"),
  );
}

// `place` is the bot's row: `fill` shows the bot there anew, and `reload` the whole list.
function showBot(store, bot, place) {
  const { api } = store;
  const { user, eventsUrl, commands = [] } = bot;
  const named = { name: user.displayName };
  const test = async () => {
    await api.call("POST", `${pathOf(bot)}/test`);
    return () => toast(t("botAnswered", named));
  };
  const renew = async () => {
    const renewed = await api.call("POST", `${pathOf(bot)}/new-token`);
    return () => showSecrets(renewed);
  };
  showCard(
    user,
    [!eventsUrl && t("bySocket")],
    [
      { icon: "edit", label: t("change"), run: () => changeBot(api, bot, place) },
      eventsUrl && {
        icon: "send",
        label: t("sendATest"),
        run: () =>
          ask(
            t("testBotQuestion", named),
            [t("testBotEffect", { url: eventsUrl })],
            test,
            t("send"),
          ),
      },
      {
        icon: "person",
        label: t("manageAccount"),
        run: () => showAccount(store, user.id, place.reload),
      },
      {
        icon: "key",
        label: t("newToken"),
        isBad: true,
        run: () => warn(t("newTokenQuestion", named), [t("newTokenEffect")], renew, t("newToken")),
      },
    ],
    rows(
      eventsUrl && row(caption(t("eventsUrl"), eventsUrl)),
      commands.length > 0 && row(caption(t("commands"), commands.join(" "))),
    ),
  );
}
