// Incoming webhooks: those of a group for its admins, and everybody's for operators.
import { messageOf } from "../data/failure.js";
import { avatar, field, handout, head, row, textButton } from "../parts/controls.js";
import { ask, warn } from "../parts/dialog.js";
import { el } from "../parts/dom.js";
import { Listing } from "../parts/listing.js";
import { focusHeading, showPage } from "../parts/pages.js";
import { momentOf } from "../parts/times.js";
import { t } from "../parts/words.js";

// A webhook answers in Slack's plain words, which `Problem` does not read.
const REFUSALS = { 404: t("webhookIsRevoked"), 429: t("refusedFast") };

// `placeOf` says where a webhook writes, if that is not clear from the page.
function webhookListing(api, path, placeOf) {
  const revoke = ({ id, name }, node) =>
    warn(
      t("revokeWebhookQuestion", { name }),
      [t("revokeWebhookEffect")],
      async () => {
        await api.call("DELETE", `${path}/${id}`);
        node.remove(); // A long list keeps its place.
        if (!listing.list.firstChild) await listing.load();
        return focusHeading;
      },
      t("revoke"),
    );
  const webhookRow = (webhook) => {
    const { id, name, by, createdAtMs } = webhook;
    const when = momentOf(createdAtMs);
    const origin = by
      ? t("addedBy", { name: `\u2068${by.displayName}\u2069`, when })
      : t("addedAt", { when });
    const note = placeOf ? `${placeOf(webhook)}. ${origin}` : origin;
    const node = row(
      head(avatar({ id, displayName: name }), name, note),
      Object.assign(
        textButton(t("revoke"), () => revoke(webhook, node)),
        { ariaLabel: t("revokeName", { name }) },
      ),
    );
    return node;
  };
  const listing = new Listing({
    empty: t("noWebhooks"),
    read: (fields) => api.part(path, "webhooks", fields),
    row: webhookRow,
  });
  return listing;
}

// The server keeps only a hash of the URL, so this is the one time at which it can be tested. A
// failure is told in place, since another dialog would take the URL away.
function showUrl(api, { name, url }) {
  const outcome = el("p", { role: "status" });
  const tell = (textContent, className) => Object.assign(outcome, { textContent, className });
  // The URL may name another address of the server than the ones that the page may call.
  const path = `hooks/${url.split("/").at(-1)}`;
  const test = async () => {
    tell("", "");
    try {
      await api.call("POST", path, { text: t("webhookTestText") });
      tell(t("webhookTestArrived"), "good");
    } catch (problem) {
      const message = messageOf(problem);
      tell(REFUSALS[problem.status] || message, "bad");
    }
  };
  ask(t("urlFor", { name }), [
    t("webhookUrlOnce"),
    handout(t("webhookUrl"), url, textButton(t("sendATest"), test)),
    el("div", {}, outcome),
  ]);
}

function addWebhook(api, path, added) {
  const name = field(t("name"), { required: true, maxLength: 60, pattern: ".*\\S.*" });
  ask(
    t("addAWebhook"),
    [t("webhookNameNote"), name],
    async () => {
      const webhook = await api.call("POST", path, { name: name.control.value.trim() });
      added();
      return () => showUrl(api, webhook);
    },
    t("add"),
  );
}

export function showWebhooks({ api }, c) {
  const path = `v1/conversations/${c.id}/webhooks`;
  const listing = webhookListing(api, path);
  showPage(t("webhooks"), [
    t("webhooksNote"),
    textButton(t("addAWebhook"), () => addWebhook(api, path, () => listing.load()), "go"),
    listing.node,
  ]);
}

export function allWebhooksPage({ api }) {
  const placeOf = ({ title }) => t("inName", { name: `\u2068${title || t("group")}\u2069` });
  return [t("webhooksElsewhere"), webhookListing(api, "admin/webhooks", placeOf).node];
}
