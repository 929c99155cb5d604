// The row of the Server page that tells of the last backup, and makes one.
import { ignoreExpected } from "../data/failure.js";
import { row, textButton, tile } from "../parts/controls.js";
import { dots, el } from "../parts/dom.js";
import { momentOf } from "../parts/times.js";
import { t } from "../parts/words.js";

const POLL_MS = 1000;

export class BackupRow {
  api;
  told;
  node;
  time = el("small");
  state = el("small", { role: "status" });
  button;
  server; // This is the last answer of admin/server.

  // `told` gets each new answer, whose warnings name a failure.
  constructor(api, server, told) {
    Object.assign(this, { api, server, told });
    const hasPlace = server.backingUp !== undefined;
    this.button = textButton(t("backUpNow"), () => this.begin());
    this.node = row(
      tile("clock"),
      el("span", {}, el("b", {}, t("lastBackup")), this.time, this.state),
      hasPlace && this.button,
    );
    this.paint(!hasPlace && t("backupsAreOff"));
    if (server.backingUp) this.follow();
  }

  paint(outcome) {
    const { lastBackupMs, backingUp } = this.server;
    this.time.textContent = lastBackupMs ? momentOf(lastBackupMs) : t("none");
    this.state.replaceChildren(...(backingUp ? [dots(), " ", t("backingUp")] : [outcome || ""]));
    this.button.ariaDisabled = String(Boolean(backingUp));
  }

  // A nightly backup since the page was made must not pass for this one.
  async begin() {
    if (this.server.backingUp) return;
    const before = await this.api.get("admin/server");
    await this.api.call("POST", "admin/backups");
    this.server = { ...before, backingUp: true };
    this.paint();
    this.follow();
  }

  // Asks until the backup has ended or the row has left the page. The server goes on either way.
  async follow() {
    const { lastBackupMs } = this.server;
    while (this.server.backingUp) {
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      if (!this.node.isConnected) return;
      this.server = (await this.api.get("admin/server").catch(ignoreExpected)) ?? this.server;
    }
    const isMade = this.server.lastBackupMs !== lastBackupMs;
    this.paint(isMade ? t("backupIsMade") : el("span", { class: "bad" }, t("backupFailed")));
    this.told(this.server);
  }
}
