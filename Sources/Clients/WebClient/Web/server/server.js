// The Server page, for operators.
import { sentence } from "../data/api.js";
import { button, caption, row, rows, switchRow, textButton, tile } from "../parts/controls.js";
import { ask, stack } from "../parts/dialog.js";
import { $, el } from "../parts/dom.js";
import { showPages } from "../parts/pages.js";
import { sizeOf, t } from "../parts/words.js";
import { groupHead, openGroups } from "../people/groups.js";
import { invitationsPage } from "../people/invitations.js";
import { botsPage } from "../programs/bots.js";
import { allWebhooksPage } from "../programs/webhooks.js";
import { accountsPage } from "./accounts.js";
import { BackupRow } from "./backup.js";
import { copyNodes } from "./copies.js";
import { loadPlot } from "./load.js";
import { reportsPage } from "./reports.js";
import { requirementPage } from "./requirement.js";
import { reportsBadge } from "./waiting.js";

const MODES = {
  open: t("modeOpen"),
  invite: t("modeInvite"),
  closed: t("modeClosed"),
};

export function showServer(store) {
  showPages(t("server"), [
    { icon: "server", label: t("status"), make: (_, turnTo) => status(store.api, turnTo) },
    { icon: "link", label: t("invitations"), make: () => invitationsPage(store, "admin/invites") },
    { icon: "people", label: t("accounts"), make: () => accountsPage(store) },
    {
      icon: "alert",
      label: t("reports"),
      badge: reportsBadge(store),
      make: () => reportsPage(store),
    },
    { icon: "add", label: t("newcomers"), make: (again) => newcomers(store, again) },
    { icon: "qr", label: t("secondFactor"), make: () => requirementPage(store.api) },
    { icon: "bot", label: t("bots"), make: () => botsPage(store) },
    { icon: "plug", label: t("webhooks"), make: () => allWebhooksPage(store) },
  ]);
}

// The server's warning of open registration names the page that has the switch.
function warningNode(warning, turnTo) {
  const mend = () => turnTo(t("newcomers"));
  return el(
    "p",
    { class: "notice" },
    sentence(warning),
    ...(warning.includes("Newcomers")
      ? [el("br"), button({ class: "plain" }, mend, t("goToNewcomers"))]
      : []),
  );
}

async function status(api, turnTo) {
  const [server, plot] = await Promise.all([api.get("admin/server"), loadPlot(api)]);
  const { version, usedBytes, freeBytes, nodes, nodesReady } = server;
  const notices = stack([]);
  const sideCopies = stack([]);
  const paintWarnings = ({ warnings = [], copies = [] }) => {
    // A side copy asks in its own row, in the reader's language.
    const others = warnings.filter((warning) => !copies.some(({ text }) => text === warning));
    notices.replaceChildren(...others.map((warning) => warningNode(warning, turnTo)));
    sideCopies.replaceChildren(...copyNodes(api, copies, paintWarnings));
  };
  paintWarnings(server);
  const fact = (symbol, label, text) => row(tile(symbol), caption(label, text));
  return [
    notices,
    rows(
      fact(
        "box",
        t("storage"),
        Number(usedBytes)
          ? t("usedAndFree", { used: sizeOf(usedBytes), free: sizeOf(freeBytes || 0) })
          : t("notMeasuredYet"),
      ),
      new BackupRow(api, server, paintWarnings).node,
      nodes > 1 && fact("server", t("nodes"), t("nodesReady", { ready: nodesReady, count: nodes })),
      row(
        tile("ring"),
        caption(t("callTestTitle"), t("callTestNote")),
        textButton(t("testACall"), async () => (await import("./calltest.js")).testCall(api)),
      ),
      fact("check", t("version"), version),
    ),
    sideCopies,
    ...plot,
  ];
}

async function newcomers(store, again) {
  const { api } = store;
  const [settings] = await Promise.all([api.get("admin/settings"), store.loadAccount()]);
  const { membersMayInvite, invitationRequired, defaultGroups = [] } = settings;
  const { mode } = store.registration;
  const set = (change) => api.call("PATCH", "admin/settings", change);
  const add = () =>
    ask(t("chooseAnOpenGroup"), [
      openGroups(api, (group) =>
        row(
          groupHead(group, async () => {
            await set({ addGroup: group.id });
            $("dialog").close();
            again();
          }),
        ),
      ),
    ]);
  const reach = mode === "closed" ? t("reachClosed") : t("reachOpen");
  const lead = el("p", { class: "soft", role: "status" }, MODES[mode]);
  // The switch counts only while the settings file leaves registration open.
  const isByFile = mode === "closed" || (mode === "invite" && !invitationRequired);
  const requireInvitation = async (isOn) => {
    await set({ invitationRequired: isOn });
    await store.loadAccount();
    if (!isOn && store.registration.mode !== "open") return again();
    lead.textContent = MODES[store.registration.mode];
  };
  return [
    lead,
    isByFile && t("modeIsByFile"),
    rows(
      !isByFile &&
        switchRow(
          t("needInvitation"),
          t("needInvitationNote"),
          invitationRequired,
          requireInvitation,
        ),
      switchRow(t("membersMayInvite"), reach, membersMayInvite, (isOn) =>
        set({ membersMayInvite: isOn }),
      ),
    ),
    el("h3", {}, t("groupsForNewAccounts")),
    t("defaultGroupsNote"),
    rows(
      ...defaultGroups.map((group) =>
        row(
          groupHead(group),
          textButton(t("remove"), () => set({ removeGroup: group.id }).then(again)),
        ),
      ),
    ),
    textButton(t("addAGroup"), add),
  ];
}
