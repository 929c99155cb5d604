// Setting up a second factor: the secret for the app, a first code, and then the spare codes.
import { saved } from "../../data/session.js";
import { field, form, textButton } from "../../parts/controls.js";
import { copy, stack } from "../../parts/dialog.js";
import { el } from "../../parts/dom.js";
import { qrCode } from "../../parts/qr.js";
import { saveBlob } from "../../parts/save.js";
import { t } from "../../parts/words.js";
import { passwordField } from "../data.js";
import { codeField, refusalOf } from "./code.js";
import { styled } from "./style.js";

export const PATH = "v1/me/second-factor";
const KEY = "magpie.factor";
const ACCOUNT_CHARACTERS = 120; // A QR code holds 271 bytes.

// A phone may load the page anew while its user is in the authenticator app. So the tab keeps the
// secret that it has shown, for this session and until the factor is on.
function secretToShow(fresh) {
  const { device } = saved() || {};
  const shown = JSON.parse(sessionStorage.getItem(KEY));
  if (shown && shown.device === device) return shown.secret;
  sessionStorage.setItem(KEY, JSON.stringify({ device, secret: fresh }));
  return fresh;
}

// Another tab may have turned the factor on, or the answer may have been lost. A secret that was in
// use must not be offered again.
export async function readFactor(api) {
  const factor = await api.get(PATH);
  if (factor.on) sessionStorage.removeItem(KEY);
  return factor;
}

// Google Authenticator's Key URI format. Its defaults are the server's: SHA-1, 6 digits, 30
// seconds. It allows no colon in the account's name, and an IPv6 address has some.
function keyUri(account, secret) {
  const name = account.replace(/[^\w.@-]+/g, "-").slice(0, ACCOUNT_CHARACTERS);
  return `otpauth://totp/Magpie:${encodeURIComponent(name)}?secret=${secret}&issuer=Magpie`;
}

function pairing(account, secret) {
  const uri = keyUri(account, secret);
  const value = secret.match(/.{1,4}/g).join(" ");
  return el(
    "div",
    { class: "pairing" },
    qrCode(uri, t("qrOfFactor")),
    stack([
      field(t("setupKey"), { value, readOnly: true, dir: "ltr", translate: false }, "textarea"),
      el(
        "div",
        { class: "chips" },
        textButton(t("copySetupKey"), () => copy(secret)),
        el("a", { class: "btn", href: uri }, t("openAuthenticator")),
      ),
    ]),
  );
}

function spareCodeParts(account, codes, done) {
  const text = [t("spareCodesOf", { name: account }), "", ...codes, ""].join("\n");
  const download = () =>
    saveBlob(new Blob([text], { type: "text/plain" }), "magpie-spare-codes.txt");
  return [
    el("h3", { tabIndex: -1 }, t("yourSpareCodes")),
    el("p", { class: "soft" }, t("spareCodesNote")),
    el(
      "ul",
      { class: "spare-codes", dir: "ltr", translate: false },
      ...codes.map((code) => el("li", {}, code)),
    ),
    el(
      "div",
      { class: "chips" },
      textButton(t("copy"), () => copy(text)),
      textButton(t("download"), download),
    ),
    textButton(t("iSavedThem"), done, "go"),
  ];
}

// Answers the node that leads through the setup. `secret` is a fresh one of the server's. Without
// a `password`, the user is asked for it. `done` runs once the user has saved the spare codes. The
// node has `isCommitted` while it asks the server to turn the factor on, and after that succeeded.
export async function setUpNode(api, { username }, { secret: fresh, password, done }) {
  await styled;
  const account = `${username}@${location.hostname}`;
  const secret = secretToShow(fresh);
  const proof = !password && passwordField(t("yourPassword"), "current-password");
  const forManagers = el("input", { hidden: true, autocomplete: "username", value: username });
  const code = codeField();
  const turnOn = async () => {
    node.isCommitted = true;
    const { spareCodes } = await api
      .call("PUT", PATH, {
        password: password || proof.control.value,
        secret,
        code: code.control.value,
      })
      .catch((problem) => {
        node.isCommitted = false;
        throw refusalOf(problem, code);
      });
    sessionStorage.removeItem(KEY);
    node.replaceChildren(...spareCodeParts(account, spareCodes, done));
    node.firstChild.focus();
  };
  const node = stack(
    [
      t("scanFactor"),
      pairing(account, secret),
      form([forManagers, proof, code, t("factorSignsOut")], t("turnOn"), turnOn),
    ],
    { class: "form factor" },
  );
  return node;
}
