// The operators' choice of who must have a second factor.
import { choice, form } from "../parts/controls.js";
import { toast } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { t } from "../parts/words.js";

const WHOM = [
  ["nobody", t("nobody")],
  ["operators", t("factorOfOperators")],
  ["all", t("everyone")],
];

// An arrow key changes a choice, and this one disconnects people. So it waits for its button.
export async function requirementPage(api) {
  const { secondFactorRequired = "nobody" } = await api.get("admin/settings");
  const whom = choice(t("whoNeedsFactor"), WHOM, secondFactorRequired);
  const warning = el("p", { class: "notice" }, t("requirementWarning"));
  return [
    form([t("requirementNote"), whom, warning], t("save"), async () => {
      await api.call("PATCH", "admin/settings", { secondFactorRequired: whom.control.value });
      toast(t("saved"));
    }),
  ];
}
