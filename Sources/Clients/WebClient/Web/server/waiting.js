// Shows an operator how many reports wait, and announces new ones. No frame tells of them, so the
// account is read again while the page is visible.
import { toast } from "../parts/dialog.js";
import { $, el, say } from "../parts/dom.js";
import { MINUTE_MS } from "../parts/times.js";
import { t } from "../parts/words.js";

const SHOWN_MAX = 99;

const countOf = ({ account }) => Number(account.openReports || 0);

function fill(badge, count) {
  say(badge, count > SHOWN_MAX ? `${SHOWN_MAX}+` : count && String(count));
  badge.ariaLabel = t("reportsWait", { count });
}

// The count for a step on the way to the reports. It stays up to date while it is in the page.
export function reportsBadge(store) {
  const badge = el("span", { class: "count waiting", role: "img" });
  fill(badge, countOf(store));
  return badge;
}

export class WaitingReports {
  store;
  badge;
  key; // Under it, all tabs find the count that the operator was last shown.
  count = null; // The badges have this one.

  constructor(store) {
    this.store = store;
    this.key = `magpie.reports.${store.me.id}`;
    this.badge = Object.assign(reportsBadge(store), { id: "reports-wait" });
    $("me").after(this.badge);
    store.addEventListener("change", () => this.paint());
    document.addEventListener("visibilitychange", () => this.renew());
    setInterval(() => this.renew(), MINUTE_MS);
    this.paint();
  }

  renew() {
    if (!document.hidden && this.store.account.operator) this.store.loadAccount();
  }

  paint() {
    const count = countOf(this.store);
    if (count === this.count || document.hidden) return;
    this.count = count;
    for (const badge of document.querySelectorAll(".count.waiting")) fill(badge, count);
    if (count) $("me").setAttribute("aria-describedby", this.badge.id);
    else $("me").removeAttribute("aria-describedby");
    if (count > Number(localStorage.getItem(this.key))) toast(t("reportsWait", { count }), "alert");
    if (count) localStorage.setItem(this.key, count);
    else localStorage.removeItem(this.key);
  }
}
