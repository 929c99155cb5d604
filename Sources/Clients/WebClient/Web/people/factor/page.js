// The page of the settings for the second factor.
import { caption, row, rows, textButton, tile } from "../../parts/controls.js";
import { warn } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { focusHeading } from "../../parts/pages.js";
import { t } from "../../parts/words.js";
import { passwordField } from "../data.js";
import { codeField, refusalOf, spareCodeSwitch } from "./code.js";
import { PATH, readFactor, setUpNode } from "./setup.js";

function askToTurnOff(api, isRequired, done) {
  const password = passwordField(t("yourPassword"), "current-password");
  const code = codeField();
  warn(
    t("factorOffQuestion"),
    [
      t("factorOffEffect"),
      isRequired && el("p", { class: "notice" }, t("factorStaysRequired")),
      password,
      code,
      spareCodeSwitch(code),
    ],
    async () => {
      await api
        .call("DELETE", PATH, { password: password.control.value, code: code.control.value })
        .catch((problem) => {
          throw refusalOf(problem, code);
        });
      return done;
    },
    t("turnFactorOff"),
  );
}

export async function factorPage({ api, me }, again) {
  const { on, required, spareCodesLeft: count = 0, secret } = await readFactor(api);
  const done = () => again().then(focusHeading);
  if (on)
    return [
      t("factorNote"),
      rows(row(tile("check"), caption(t("factorIsOn"), t("spareCodesLeft", { count })))),
      t("renewFactorNote"),
      textButton(t("turnFactorOff"), () => askToTurnOff(api, required, done)),
    ];
  const setUp = async () => {
    begin.parentNode.replaceChildren(await setUpNode(api, me, { secret, done }));
    focusHeading();
  };
  const begin = textButton(t("setUpFactor"), setUp, "go");
  return [t("factorNote"), begin];
}
