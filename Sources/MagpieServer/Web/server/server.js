// The Server page, for operators.
import { sentence } from "../data/api.js";
import { caption, row, rows, switchRow, textButton, tile } from "../parts/controls.js";
import { ask } from "../parts/dialog.js";
import { $, el } from "../parts/dom.js";
import { showPages } from "../parts/pages.js";
import { momentOf } from "../parts/times.js";
import { groupHead, openGroups } from "../people/groups.js";
import { invitationsPage } from "../people/invitations.js";
import { accountsPage } from "./accounts.js";
import { reportsPage } from "./reports.js";

const MODES = {
  open: "Registration is open: anyone who reaches this server can make an account.",
  invite: "Registration is by invitation: a new account needs a link.",
  closed: "Registration is closed: only the links of operators let new people in.",
};

export function showServer(store) {
  showPages("Server", [
    { icon: "server", label: "Status", make: () => status(store.api) },
    { icon: "link", label: "Invitations", make: () => invitationsPage(store, "admin/invites") },
    { icon: "people", label: "Accounts", make: () => accountsPage(store) },
    { icon: "alert", label: "Reports", make: () => reportsPage(store) },
    { icon: "add", label: "Newcomers", make: (again) => newcomers(store, again) },
  ]);
}

function sizeOf(bytes = 0) {
  const units = ["bytes", "kB", "MB", "GB", "TB"], power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** power).toLocaleString(undefined, { maximumSignificantDigits: 3 })} ${units[power]}`;
}

async function status(api) {
  const { version, usedBytes, freeBytes, lastBackupMs, nodes, nodesReady, warnings = [] } = await api.get("admin/server");
  const fact = (symbol, label, text) => row(tile(symbol), caption(label, text));
  return [
    ...warnings.map((warning) => el("p", { class: "notice" }, sentence(warning))),
    rows(
      fact("box", "Storage", Number(usedBytes) ? `${sizeOf(usedBytes)} used, ${sizeOf(freeBytes)} free` : "Not measured yet"),
      fact("clock", "Last backup", lastBackupMs ? momentOf(lastBackupMs) : "None"),
      nodes > 1 && fact("server", "Nodes", `${nodesReady} of ${nodes} ready`),
      fact("check", "Version", version)),
  ];
}

async function newcomers({ api, registration: { mode } }, again) {
  const { membersMayInvite, defaultGroups = [] } = await api.get("admin/settings"), set = (change) => api.call("PATCH", "admin/settings", change);
  const add = () => ask("Choose an open group", [openGroups(api, (group) => row(groupHead(group, async () => {
    await set({ addGroup: group.id });
    $("dialog").close();
    again();
  })))]);
  const reach = mode === "closed" ? "Admins of groups can make links for people who have an account." : "Everyone but guests can make links that let new people in.";
  return [
    MODES[mode],
    rows(switchRow("Members may invite", reach, membersMayInvite, (isOn) => set({ membersMayInvite: isOn }))),
    el("h3", {}, "Groups for new accounts"),
    "Every new account joins these open groups.",
    rows(...defaultGroups.map((group) => row(groupHead(group), textButton("Remove", () => set({ removeGroup: group.id }).then(again))))),
    textButton("Add a group", add),
  ];
}
