// Says whether a user name is free while somebody types it.
import { $, icon } from "../parts/dom.js";
import { t } from "../parts/words.js";

const PAUSE_MS = 400;
let timer, asked;

export function checkName(api, input, invite) {
  const note = $("auth-name"), username = input.value.trim().replace("@", "");
  const tell = (isFree, text) => {
    if (asked !== username) return;
    note.className = isFree ? "" : "bad";
    note.replaceChildren(icon(isFree ? "check" : "alert"), text);
  };
  async function ask() {
    if (!username || note.hidden || $("welcome").hidden || $("auth-submit").disabled) return;
    if (!input.validity.valid) return username.length >= 3 && tell(false, t("userNameRule"));
    try {
      await api.call("POST", "v1/registration/name", { username, invite });
      tell(true, t("nameIsFree"));
    } catch (problem) { // other failures will show when the form is sent
      if (problem.status === 409) tell(false, t("nameIsTaken", { name: username }));
      if (problem.status === 400) tell(false, problem.message);
    }
  }
  asked = username;
  note.replaceChildren();
  clearTimeout(timer);
  timer = setTimeout(ask, PAUSE_MS);
}
