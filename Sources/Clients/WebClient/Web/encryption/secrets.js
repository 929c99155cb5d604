// Where a device keeps its secrets: in the vault, or without "Stay signed in" in the tab.
import { fromBase64, toBase64 } from "./primitives.js";

const ID = "own";

const toJson = (_, value) => (value instanceof Uint8Array ? { bytes: toBase64(value) } : value);
const fromJson = (_, value) => (value?.bytes === undefined ? value : fromBase64(value.bytes));

export class Secrets {
  vault;
  stays;
  isVaultRead = false; // The last read has succeeded, so a write destroys nothing unknown.

  constructor(vault, stays) {
    this.vault = vault;
    this.stays = stays;
  }

  // A session that was ended from outside has left its secrets, perhaps in the other place. If both
  // places have some, the later ones include the others.
  async read() {
    const inTab = JSON.parse(sessionStorage.getItem(this.vault.name), fromJson);
    const records = await this.vault.all("secrets");
    const inVault = records?.[0];
    this.isVaultRead = Boolean(records);
    const tabsNewest = inTab?.own[0]?.identity;
    const includesTab = !tabsNewest || inVault?.own.some((one) => one.identity === tabsNewest);
    if (!inTab || (includesTab && inVault?.own.length > inTab.own.length)) return inVault;
    if (this.stays) await this.write(inTab);
    return inTab;
  }

  // If the browser refuses to store, the tab must do.
  async write(record) {
    const mayWrite = this.stays && this.isVaultRead;
    const isInVault = mayWrite && (await this.vault.put("secrets", { ...record, id: ID }));
    if (isInVault) this.eraseInTab();
    else sessionStorage.setItem(this.vault.name, JSON.stringify(record, toJson));
  }

  eraseInTab() {
    sessionStorage.removeItem(this.vault.name);
  }

  async erase() {
    this.eraseInTab();
    await this.vault.delete("secrets", ID);
  }
}
