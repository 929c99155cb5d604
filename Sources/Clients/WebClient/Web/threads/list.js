// The panel's page with all threads of a conversation, by their newest reply.
import { ignoreExpected } from "../data/failure.js";
import { morePart, threadListParts } from "../inbox/rows.js";
import { ThreadLists } from "../inbox/threads.js";
import { notePart } from "../chat/shared.js";
import "../inbox/style.js";
import { $, arrange, el } from "../parts/dom.js";
import { t } from "../parts/words.js";

class AllThreads extends ThreadLists {
  size = 30;
  following = false;

  get rest() {
    return [];
  }
}

let all; // It listens to the store for as long as that lives, so all pages share it.

export function threads({ store, pane, c }) {
  if (all?.store !== store) all = new AllThreads(store);
  const list = el("div", { class: "gathered" });
  const act = (run) => () => {
    run();
    store.changed();
  };
  // The thread opens as a page of the panel instead of by its address, so that Back leads here.
  list.onclick = (event) => {
    const [, number, isThread] = event.target.closest("a")?.hash.split("/") ?? [];
    const seq = Number(number);
    const root = isThread ? seq : seq && c.history.peek(seq)?.thread;
    if (!root || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    pane.panel
      .show("thread", { root, seq: isThread ? 0 : seq })
      .then(() => c === pane.current && pane.log.jumpTo(root))
      .catch(ignoreExpected);
  };
  all.clear();
  const group = all.add(c);
  return {
    title: t("threads"),
    origin: $("threads"),
    close: () => all.clear(),
    paint(node) {
      const { wasRead, problem } = group;
      const stops = () => [...list.querySelectorAll(".stop")];
      const at = stops().indexOf(document.activeElement);
      all.update();
      const parts = threadListParts(
        store,
        group,
        act(() => all.extend(group)),
      );
      const note = store.link.isReady
        ? problem || (wasRead ? !parts.length && t("noThreads") : t("loading"))
        : t("onlyFromThisDevice");
      const again =
        problem &&
        morePart(
          "again",
          0,
          t("tryAgain"),
          act(() => all.renew()),
        );
      arrange(list, [...parts, notePart(note), again]);
      arrange(node, [{ key: "threads", make: () => list }]);
      if (at >= 0 && !list.contains(document.activeElement))
        (stops()[at] ?? stops().at(-1))?.focus();
    },
  };
}
