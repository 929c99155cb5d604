// What operators do with accounts.
import { withQuery } from "../data/api.js";
import { checkbox, field, handout, personHead, row, tag, textButton } from "../parts/controls.js";
import { ask, toast, warn } from "../parts/dialog.js";
import { $, counted } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { momentOf } from "../parts/times.js";
import { showCard } from "../people/person.js";

const stateOf = ({ disabled, operator }) => (disabled ? "Disabled" : operator && "Operator");

export function accountsPage(store) {
  // A changed row is replaced where it stands, so that a long list keeps its place.
  const accountRow = (account) => {
    const changed = (now) => (now ? node.replaceWith(accountRow(now)) : node.remove());
    const node = row(personHead(account.user, () => showAccount(store, account.user.id, changed)), tag(stateOf(account)));
    return node;
  };
  const listing = new Listing({ search: "Find an account", read: (fields) => store.api.part("admin/users", "accounts", fields), row: accountRow });
  return [textButton("Add an account", () => addAccount(store.api, () => listing.load())), listing.node];
}

function showPassword(api, { username, password }) {
  if (!api.token) return; // the operator has signed out meanwhile
  ask(`Password for @${username}`, ["Pass it on now: it is shown only once. They can change it in their settings.", handout("Password", password)]);
}

function addAccount(api, added) {
  const { pattern, title } = $("auth").username;
  const shown = field("Name", { maxLength: 60 });
  const name = field("User name", { required: true, pattern, title, autocapitalize: "none", spellcheck: false });
  ask("Add an account", [shown, name], async () => {
    const made = await api.call("POST", withQuery("admin/users", { name: name.control.value.replace("@", ""), displayName: shown.control.value.trim() }));
    added();
    return () => showPassword(api, made);
  }, "Add");
}

// `changed` gets the account after a change, or null when it was deleted.
export async function showAccount({ api, me }, id, changed) {
  const account = await api.get(`admin/users/${id}`), { user, disabled, operator, provider, guestUntilMs, devices = 0 } = account;
  const path = `admin/users/${user.username || id}`; // the audit log repeats it
  const erases = checkbox("Also erase all their messages"), name = user.displayName;
  const done = (now) => { changed(now); return () => toast("Done"); };
  const post = (verb) => () => api.call("POST", `${path}/${verb}`).then(done);
  const reset = async () => { const made = await api.call("POST", `${path}/reset-password`); return () => showPassword(api, made); };
  const remove = () => api.call("DELETE", withQuery(path, { eraseMessages: erases.control.checked })).then(done);
  const action = (how, icon, label, question, body, submit) => ({ icon, label, isBad: how === warn, run: () => how(question, body, submit, label) });
  const actions = [
    !user.guest && !provider && action(ask, "key", "Reset password", `Give ${name} a new password?`, ["The old one and their invitations stop working, and all their devices are signed out."], reset),
    devices && action(ask, "out", "Sign out", `Sign ${name} out on all devices?`, [user.guest ? "A guest needs a new link to come back." : "They can sign in again."], post("sign-out")),
    !user.guest && !operator && action(ask, "server", "Make operator", `Make ${name} an operator?`, ["They can then reset, disable and delete every account, yours too."], post("make-admin")),
    operator && action(ask, "server", "End operator rights", `End the operator rights of ${name}?`, ["They keep their account."], post("remove-admin")),
    disabled && action(ask, "check", "Enable", `Let ${name} in again?`, ["They can sign in as before."], post("enable")),
    !disabled && action(warn, "block", "Disable", `Disable ${name}?`, ["They are out at once, until you enable the account again. Nothing is erased."], post("disable")),
    action(warn, "bin", "Delete", `Delete ${name}?`, ["This cannot be undone. Their messages stay under “Deleted account”, unless you erase them.", erases], remove),
  ];
  showCard(user, [
    stateOf(account), provider && "Signs in through the organisation", guestUntilMs && `until ${momentOf(guestUntilMs)}`, counted(devices, "device"),
    id === me.id && "Your own account is under Settings",
  ], id === me.id || user.deleted ? [] : actions);
}
