// The panel beside the open conversation. It shows one of the pages of pages.js, which are loaded
// when first wanted.
import { cover, keepThread, leaveMessage } from "../parts/address.js";
import { attempt } from "../parts/dialog.js";
import { $ } from "../parts/dom.js";
import { withWords } from "../parts/words.js";

export class Panel {
  constructor(store, pane) {
    Object.assign(this, { store, pane, page: null });
    for (const id of ["open-head", "crowd", "people"])
      $(id).onclick = () =>
        this.isOpen && this.name === "details" ? this.close() : this.show("details");
    $("details-back").onclick = () => this.stepBack();
    $("details-close").onclick = () => this.close();
    store.addEventListener("thread", ({ detail }) => this.show("thread", detail));
  }

  get isOpen() {
    return Boolean(this.page);
  }

  // A page is {title, paint(node), start?, origin?, close()?, root?}; `root` is a thread's. `start`
  // is the node that gets the focus, and `origin` the one that gets it back. `fields` are for the
  // page. With `isAddressed`, the page belongs to the address and is no cover.
  show(name, fields) {
    const c = this.pane.current;
    return attempt(async () => {
      const { PAGES } = await withWords(() => import("./pages.js"));
      if (c !== this.pane.current) return;
      const leadsOn = { details: name !== "details", threads: name === "thread" };
      const from = this.isOpen && leadsOn[this.name] && this.name;
      this.hide();
      Object.assign(this, {
        name,
        from,
        page: PAGES[name]({ store: this.store, pane: this.pane, c, ...fields }),
      });
      Object.assign($("details"), { hidden: false, ariaLabel: this.page.title }).classList.toggle(
        "deep",
        Boolean(from),
      );
      $("chat").dataset.panel = name;
      $("details-title").textContent = this.page.title;
      $("people").ariaPressed = String(name === "details");
      if (fields?.isAddressed) leaveMessage();
      else cover();
      keepThread(this.page.root);
      this.paint();
      const exit = $("details-back").offsetParent ? $("details-back") : $("details-close");
      (this.page.start || exit).focus();
    });
  }

  stepBack() {
    if (this.from) this.show(this.from);
    else this.close();
  }

  close() {
    const { page } = this;
    this.hide();
    (page?.origin ?? ($("people").offsetParent ? $("people") : $("open-head"))).focus();
  }

  hide() {
    this.page?.close?.();
    this.page = null;
    keepThread();
    $("details").hidden = true;
    delete $("chat").dataset.panel;
    $("people").ariaPressed = "false";
    $("details-body").replaceChildren();
  }

  paint() {
    this.page?.paint($("details-body"));
  }
}
