// The page for an account that must set up a second factor before it may do anything else.
import { messageOf } from "../../data/failure.js";
import { forget } from "../../data/session.js";
import { button, textButton } from "../../parts/controls.js";
import { closeDialogs, stack } from "../../parts/dialog.js";
import { $, el } from "../../parts/dom.js";
import { t } from "../../parts/words.js";
import { readFactor, setUpNode } from "./setup.js";

// Covers the stage until `done` has run. `note` is said besides the reason.
function demand(api, user, { note, password, signOut, done }) {
  const heading = el("h1", { tabIndex: -1 }, t("setUpFactor"));
  const reason = t("factorIsDemanded", { name: user.username });
  const body = el("div");
  const page = el(
    "main",
    { id: "demand", class: "page" },
    el(
      "div",
      { class: "welcome demand" },
      heading,
      el("p", { class: "soft" }, note ? `${reason} ${note}` : reason),
      body,
      button({ class: "plain" }, signOut, t("signOut")),
    ),
  );
  const end = () => {
    page.remove();
    done();
  };
  async function fill() {
    try {
      const { on, secret } = await readFactor(api);
      if (on) return end();
      body.replaceChildren(await setUpNode(api, user, { secret, password, done: end }));
    } catch (problem) {
      const words = el("p", { role: "alert" }, messageOf(problem));
      body.replaceChildren(stack([words, textButton(t("tryAgain"), fill)]));
    }
  }
  $("chat").after(page);
  heading.focus();
  fill();
  return end;
}

// Resolves once the token that a password has just brought may do everything.
export function demandAtSignIn(api, user, password) {
  const signOut = async () => {
    await api.signOut().catch((problem) => {
      if (problem.code !== "unauthenticated") throw problem;
    });
    forget();
    location.reload();
  };
  $("welcome").hidden = true;
  return new Promise((done) => demand(api, user, { password, signOut, done }));
}

// The session lives on behind the page, since a reload would lose what is only in memory.
export function demandInSession({ store: { api, me, link }, exit }) {
  if ($("demand")) return;
  const setInert = (inert) => {
    $("chat").inert = $("banner").inert = inert;
  };
  // Another tab has set it up, or the requirement has ended. Spare codes stay until they are saved.
  const withdraw = () => $("demand").querySelector(".factor")?.isCommitted || end();
  closeDialogs();
  setInert(true);
  link.addEventListener("ready", withdraw);
  const end = demand(api, me, {
    note: t("writtenIsKept"),
    signOut: () => exit.askToSignOut(),
    done() {
      link.removeEventListener("ready", withdraw);
      setInert(false);
      $("me").focus();
      if (link.isHolder) link.wake();
      else link.claim(true);
    },
  });
}
