// The first page: signing in, making an account, or coming in as a guest.
import { Api } from "../data/api.js";
import { Failure, ignoreExpected, messageOf } from "../data/failure.js";
import {
  deviceName,
  forgetInvitation,
  invitationCode,
  keep,
  onDevice,
  takeInvitation,
} from "../data/session.js";
import { addressOf } from "../parts/address.js";
import { onSubmit } from "../parts/dialog.js";
import { $, hasKeyboard, say } from "../parts/dom.js";
import { momentOf } from "../parts/times.js";
import { t, withWords } from "../parts/words.js";

const SIGN_IN = { path: "v1/sessions", fields: ["username", "password"], verb: t("signIn") };
const SIGN_UP = {
  path: "v1/accounts",
  fields: ["displayName", "username", "password"],
  verb: t("makeAccount"),
  offer: t("offerAccount"),
};
const GUEST = {
  path: "v1/guests",
  fields: ["displayName"],
  verb: t("joinAsAGuest"),
  offer: t("offerGuest"),
};

const complain = (message) => say($("auth-error"), message);

export class Welcome {
  constructor(start) {
    Object.assign(this, { api: new Api(), start, form: $("auth"), registration: {} });
    $("auth-home").textContent = t("magpieOn", { host: location.host });
    $("auth-switch").onclick = () => {
      complain();
      this.choose(this.way === SIGN_IN ? this.newcomersWay : SIGN_IN);
    };
    $("auth-provider").onclick = () =>
      import("./provider.js")
        .then(({ goToProvider }) => goToProvider(this.form.stay.checked))
        .catch((problem) => complain(messageOf(problem)));
    this.form.stay.checked = !onDevice(); // that account is not pushed aside unasked
    this.form.username.title = t("userNameRule");
    this.form.oninput = ({ target }) =>
      this.way === SIGN_UP &&
      import("./name.js")
        .then(({ helpWithName }) => helpWithName(this.api, target, this.invitation?.code))
        .catch(ignoreExpected);
    onSubmit(this.form, $("auth-submit"), $("auth-error"), () => this.submit());
    addEventListener("hashchange", () => !$("welcome").hidden && takeInvitation() && this.show());
  }

  begin(message) {
    if (!/^#oidc(-error)?=/.test(location.hash)) return this.show(message);
    import("./provider.js")
      .then(({ takeProviderAnswer }) => takeProviderAnswer(this.api))
      .then(this.start, (problem) => this.show(messageOf(problem)));
  }

  get newcomersWay() {
    return this.invitation?.guestUntilMs ? GUEST : SIGN_UP;
  }

  async show(message) {
    const registration = this.api.registration();
    this.invited = invitationCode() && (await import("./invited.js"));
    const { invitation, objection } = (await this.invited?.readInvitation(this.api)) || {};
    const faces = invitation ? this.invited.facesOf(invitation) : [];
    this.invitation = invitation;
    $("welcome").hidden = false;
    $("auth-face").hidden = !faces.length;
    $("auth-face").replaceChildren(...faces);
    complain(objection || message);
    this.choose(invitation || location.hash === "#signup" ? this.newcomersWay : SIGN_IN);
    this.registration = await registration;
    const { empty, open } = this.registration;
    $("auth-steps").hidden = !empty || Boolean(invitation);
    this.paint();
    if ($("auth-steps").hidden) return;
    if (open) this.choose(SIGN_UP);
    withWords(() => import("./empty.js"))
      .then(({ showSteps }) => showSteps(open))
      .catch(ignoreExpected);
  }

  choose(way) {
    const { form } = this;
    // An imported one, whose user name is fixed.
    const account = way === SIGN_UP && this.invitation?.account;
    this.way = way;
    this.codeStep?.end();
    if (account || form.username.readOnly)
      [form.username.value, form.displayName.value] = [
        account?.username || "",
        account?.displayName || "",
      ];
    form.username.readOnly = Boolean(account);
    for (const name of SIGN_UP.fields)
      form[name].disabled = form[name].parentNode.hidden = !way.fields.includes(name);
    Object.assign($("auth-name"), { hidden: way !== SIGN_UP || Boolean(account), textContent: "" });
    form.displayName.required = way === GUEST;
    form.password.autocomplete = way === SIGN_UP ? "new-password" : "current-password";
    form.username.placeholder = way === SIGN_UP ? t("userNameHint") : "";
    form.password.placeholder = way === SIGN_UP ? t("atLeast8Characters") : "";
    this.paint();
    if (hasKeyboard) form[account ? "password" : way.fields[0]].focus();
  }

  paint() {
    const { way, invitation } = this;
    const { open, provider, empty } = this.registration;
    const isKnown = way === SIGN_IN;
    say(
      $("auth-title"),
      invitation
        ? this.invited.headline(invitation)
        : isKnown && !empty
          ? t("goodToSeeYou")
          : t("welcomeToMagpie"),
    );
    say(
      $("auth-lead"),
      !invitation
        ? open === false && !provider && t("needsInvitation")
        : [
            !isKnown && this.invited.leadOf(invitation),
            way === GUEST && t("guestLead", { when: momentOf(invitation.guestUntilMs) }),
          ]
            .filter(Boolean)
            .join("\n"),
    );
    say($("auth-provider"), provider && way !== GUEST && t("signInWith", { name: provider }));
    say(
      $("auth-submit"),
      way !== SIGN_UP
        ? way.verb
        : invitation?.account
          ? t("openMyHistory")
          : invitation?.title
            ? t("joinGroup", { name: invitation.title })
            : way.verb,
    );
    say(
      $("auth-switch"),
      !isKnown ? t("iHaveAnAccount") : (open || invitation) && this.newcomersWay.offer,
    );
    $("auth-forgotten").hidden = !isKnown || Boolean(empty);
  }

  async askForCode(problem) {
    const { CodeStep } = await withWords(() => import("./factor/step.js"));
    this.codeStep ??= new CodeStep(this.form);
    this.codeStep.ask(problem);
  }

  async submit() {
    const { api, form, way, invitation } = this;
    const isNew = way !== SIGN_IN;
    const body = Object.fromEntries(
      way.fields.map((name) => [
        name,
        name === "password" ? form[name].value : form[name].value.trim(),
      ]),
    );
    body.username = body.username?.replace("@", "");
    const answer = await api
      .call("POST", way.path, {
        ...body,
        device: deviceName(),
        ...(isNew ? { invite: invitation?.code } : { code: this.codeStep?.code }),
      })
      .catch((problem) => {
        if (problem.field === "code") return this.askForCode(problem);
        if (problem.reason === "second_factor_lost") throw new Failure(t("factorIsLost"));
        const words = {
          unauthenticated: t("wrongPassword"),
          conflict: way === SIGN_UP && t("nameIsTaken", { name: body.username }),
        };
        throw new Failure(words[problem.code] || messageOf(problem));
      });
    if (!answer) return;
    const session = keep(answer, form.stay.checked);
    // Somebody who had an account is asked next whether they want to join the group.
    if (isNew || !invitation?.conversation) forgetInvitation();
    api.token = answer.token;
    this.codeStep?.end();
    if (answer.needsSecondFactor) {
      const { demandAtSignIn } = await withWords(() => import("./factor/demand.js"));
      await demandAtSignIn(api, answer.user, body.password);
    }
    const first = isNew && invitation && (await this.invited.arrive(api, invitation));
    if (first) history.replaceState(null, "", addressOf(first));
    form.password.value = form.displayName.value = "";
    $("welcome").hidden = true;
    this.start(session);
  }
}
