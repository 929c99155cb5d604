// The first page: signing in, making an account, or coming in as a guest.
import { deviceName, keep } from "../data/session.js";
import { onSubmit } from "../parts/dialog.js";
import { $, hasKeyboard } from "../parts/dom.js";
import { momentOf } from "../parts/times.js";
import { forgetInvitation, headline, readInvitation } from "./invited.js";
import { goToProvider } from "./provider.js";

const SIGN_IN = { path: "v1/sessions", fields: ["username", "password"], verb: "Sign in" };
const SIGN_UP = { path: "v1/accounts", fields: ["displayName", "username", "password"], verb: "Make account" };
const GUEST = { path: "v1/guests", fields: ["displayName"], verb: "Join as a guest" };

function complain(message = "") { Object.assign($("auth-error"), { textContent: message, hidden: !message }); }

export class Welcome {
  constructor(api, start) {
    Object.assign(this, { api, start, form: $("auth"), registration: {} });
    $("auth-home").textContent = `Magpie on ${location.host}`;
    $("auth-switch").onclick = () => { complain(); this.choose(this.way === SIGN_IN ? this.newcomersWay : SIGN_IN); };
    $("auth-provider").onclick = () => goToProvider(this.form.stay.checked).catch((problem) => complain(problem.message));
    onSubmit(this.form, $("auth-submit"), $("auth-error"), () => this.submit());
  }

  get newcomersWay() { return this.invitation?.guestUntilMs ? GUEST : SIGN_UP; }

  async show(message) {
    const registration = this.api.registration(), { invitation, objection } = await readInvitation(this.api);
    this.invitation = invitation;
    $("welcome").hidden = false;
    complain(objection || message);
    this.choose(invitation ? this.newcomersWay : SIGN_IN);
    this.registration = await registration;
    this.paint();
  }

  choose(way) {
    const { form } = this;
    if (way === GUEST || this.way === GUEST) form.stay.checked = way === GUEST; // a guest has no other way back
    this.way = way;
    for (const name of SIGN_UP.fields) form[name].disabled = form[name].parentNode.hidden = !way.fields.includes(name);
    form.displayName.required = way === GUEST;
    form.password.autocomplete = way === SIGN_UP ? "new-password" : "current-password";
    form.username.placeholder = way === SIGN_UP ? "For signing in, as in anna.berg" : "";
    form.password.placeholder = way === SIGN_UP ? "At least 8 characters" : "";
    this.paint();
    if (hasKeyboard) form[way.fields[0]].focus();
  }

  paint() {
    const { way, invitation } = this, { open, provider } = this.registration, isKnown = way === SIGN_IN;
    const say = (id, text) => Object.assign($(id), { textContent: text || "", hidden: !text });
    say("auth-title", invitation ? headline(invitation) : isKnown ? "Good to see you" : "Welcome to Magpie");
    say("auth-lead", way === GUEST ? `As a guest you see this one conversation, until ${momentOf(invitation.guestUntilMs)}.`
      : open === false && !invitation && !provider && "New here? You need a link that invites you.");
    say("auth-provider", provider && way !== GUEST && `Sign in with ${provider}`);
    say("auth-submit", way.verb);
    say("auth-switch", !isKnown ? "I have an account" : (open || invitation) && `New here? ${this.newcomersWay === GUEST ? GUEST.verb : "Make an account"}`);
    $("auth-forgotten").hidden = !isKnown;
  }

  async submit() {
    const { form, way, invitation } = this, isNew = way !== SIGN_IN;
    const body = Object.fromEntries(way.fields.map((name) => [name, name === "password" ? form[name].value : form[name].value.trim()]));
    body.username = body.username?.replace("@", "");
    const answer = await this.api.call("POST", way.path, { ...body, device: deviceName(), ...(isNew && { invite: invitation?.code }) }).catch((problem) => {
      const words = { unauthenticated: "User name and password do not match.", conflict: way === SIGN_UP && `The name “${body.username}” is taken.` };
      throw new Error(words[problem.code] || problem.message);
    });
    // Somebody who had an account is asked next whether they want to join the group.
    if (isNew || !invitation?.conversation) forgetInvitation();
    if (isNew && invitation?.conversation) history.replaceState(null, "", `#${invitation.conversation}`);
    form.password.value = form.displayName.value = "";
    $("welcome").hidden = true;
    this.start(keep(answer, form.stay.checked));
  }
}
