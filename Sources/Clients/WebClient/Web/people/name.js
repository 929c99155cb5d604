// Suggests a user name, and says whether it is free while somebody types it.
import { ignoreExpected } from "../data/failure.js";
import { $, icon, plain } from "../parts/dom.js";
import { t } from "../parts/words.js";

const PAUSE_MS = 400;
let timer;
let asked;
let suggested = "";

// `typed` is the field that has changed.
export function helpWithName(api, typed, invite) {
  const { displayName, username } = typed.form;
  // This module may arrive late, when the user has gone on to type a user name.
  const isOpen = !username.readOnly && document.activeElement !== username;
  if (typed === displayName && isOpen && ["", suggested].includes(username.value)) {
    username.value = suggested = (
      plain(typed.value)
        .replace(/['’]/g, "")
        .match(/[a-z\d]+/g) || []
    )
      .join(".")
      .slice(0, 32);
  } else if (typed !== username) return;
  // The browser would repeat the rule in a bubble.
  username.oninvalid = (event) => {
    if (!$("auth-name").firstChild) return;
    event.preventDefault();
    username.focus();
  };
  username.onfocus = () => username.value === suggested && username.select();
  checkName(api, username, invite);
}

function checkName(api, input, invite) {
  const note = $("auth-name");
  const username = input.value.trim().replace("@", "");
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
    } catch (problem) {
      ignoreExpected(problem); // Other failures will show when the form is sent.
      if (problem.status === 409) tell(false, t("nameIsTaken", { name: username }));
      if (problem.status === 400) tell(false, problem.message);
    }
  }
  asked = username;
  note.replaceChildren();
  clearTimeout(timer);
  timer = setTimeout(ask, PAUSE_MS);
}
