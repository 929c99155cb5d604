// Several messages, chosen to be forwarded or copied together.
import { ignoreExpected } from "../data/failure.js";
import { $ } from "../parts/dom.js";
import { withWords } from "../parts/words.js";

export class Selection {
  constructor(store) {
    Object.assign(this, { store, chosen: new Map() });
    $("entries").addEventListener(
      "click",
      (event) => {
        const node = event.target.closest(".msg[data-seq]");
        if (!node || !this.isOn) return;
        event.preventDefault();
        event.stopPropagation();
        this.toggle(node.entry);
      },
      { capture: true },
    );
  }

  get isOn() {
    return this.chosen.size > 0;
  }

  toggle(entry) {
    if (!this.chosen.delete(entry.seq) && !entry.message.erased) this.chosen.set(entry.seq, entry);
    this.store.changed();
  }

  clear() {
    this.chosen.clear();
    this.store.changed();
  }

  paint() {
    $("selection").hidden = !this.isOn;
    if (this.isOn)
      withWords(() => import("./chosen.js"))
        .then(({ paintBar }) => paintBar(this))
        .catch(ignoreExpected);
  }
}
