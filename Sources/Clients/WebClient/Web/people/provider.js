// The organisation's sign-in. The verifier stays in this tab, so nobody else can finish what it
// began.
import { sentence, withQuery } from "../data/api.js";
import { Failure } from "../data/failure.js";
import { nodes } from "../data/nodes.js";
import { deviceName, keep } from "../data/session.js";
import { t } from "../parts/words.js";

const KEY = "magpie.provider";
const base64url = (bytes) =>
  btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");

export async function goToProvider(stays) {
  if (!crypto.subtle) throw new Failure(t("providerNeedsHttps"));
  // The provider sends the browser back to the node that began, so the page must be that node's.
  const node = await nodes.source();
  if (node) return location.assign(node);
  const verifier = base64url(crypto.getRandomValues(new Uint8Array(32)));
  const challenge = base64url(
    new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier))),
  );
  sessionStorage.setItem(KEY, JSON.stringify({ verifier, stays }));
  location.assign(withQuery("v1/oidc/start", { challenge }));
}

// The session, after the provider has sent the browser back.
export function takeProviderAnswer(api) {
  const fields = new URLSearchParams(location.hash.slice(1));
  history.replaceState(null, "", location.pathname);
  return finish(api, fields.get("oidc"), fields.get("oidc-error"));
}

async function finish(api, code, refusal) {
  const begun = JSON.parse(sessionStorage.getItem(KEY));
  sessionStorage.removeItem(KEY);
  // Anybody can write a link, so its words are shown only after a sign-in that began here.
  if (!begun) throw new Failure(t("providerOtherTab"));
  if (!code) throw new Failure(sentence(refusal || t("providerRefused")));
  // The provider takes a code only once, so the call is not repeated.
  return keep(
    await api.callOnce("POST", "v1/oidc/sessions", {
      code,
      verifier: begun.verifier,
      device: deviceName(),
    }),
    begun.stays,
  );
}
