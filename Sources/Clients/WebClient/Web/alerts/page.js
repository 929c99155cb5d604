// The settings of notifications on this device, with a test.
import { prefer, preferences } from "../data/preferences.js";
import { caption, row, rows, switchRow, textButton } from "../parts/controls.js";
import { el, hasKeyboard } from "../parts/dom.js";
import { momentOf } from "../parts/times.js";
import { t } from "../parts/words.js";
import { installSteps } from "./install.js";
import { chime, show } from "./notification.js";
import { isApple, isInstalled, obstacle, turnOn } from "./offer.js";

const OBSTACLES = {
  http: t("needsHttps"),
  home: t("needsHomeScreen"),
  unable: t("browserCannotNotify"),
  denied: t("notificationsBlocked"),
};
const WITHOUT_PUSH = {
  session: t("pushNeedsStay"),
  browser: t("pushNeedsBrowser"),
  server: t("pushNeedsServer"),
};

function testRow(store, push) {
  const note = el("span", { role: "status" });
  const node = row(caption(t("test"), note), textButton(t("sendATest"), test));
  async function paint() {
    const last = await store.shelf.get("pushed", "last");
    note.textContent = last ? t("lastPush", { when: momentOf(last.atMs) }) : t("noPushYet");
  }
  async function test() {
    await push.renew();
    if (push.state !== "on")
      return show("Magpie", "✓", { conversation: "test" }, !preferences.sounds);
    store.addEventListener("pushed", paint, { once: true });
    note.textContent = t("pushOnItsWay");
    await store.api.call("POST", "v1/push-subscriptions/test").catch(async (problem) => {
      await paint();
      throw problem;
    });
  }
  paint();
  return node;
}

export function notificationsPage(store, push, again) {
  const why = obstacle();
  const notice = OBSTACLES[why] || (!why && WITHOUT_PUSH[push.state]);
  const set = async (change) => {
    prefer(change);
    await push.renew();
  };
  const switches = () =>
    rows(
      switchRow(t("messages"), t("notifyNote"), !why, (isOn) =>
        (isOn ? turnOn(push) : set({ notifies: false })).then(again),
      ),
      !why &&
        switchRow(t("sound"), t("soundNote"), preferences.sounds, (sounds) => {
          prefer({ sounds });
          if (sounds) chime();
        }),
      !why &&
        switchRow(
          t("onlyMentionsInGroups"),
          t("onlyMentionsNote"),
          preferences.onlyMentions,
          (onlyMentions) => set({ onlyMentions }),
        ),
      !why &&
        switchRow(t("reactions"), t("reactionsNote"), !preferences.noReactions, (isOn) =>
          set({ noReactions: !isOn }),
        ),
      !why && testRow(store, push),
    );
  return [
    notice && el("p", { class: "notice" }, notice),
    !OBSTACLES[why] && switches(),
    ...(isInstalled || why === "http" || (hasKeyboard && !isApple)
      ? []
      : [el("h3", {}, t("addMagpieToTheHomeScreen")), installSteps()]),
  ];
}
