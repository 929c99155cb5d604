// The bar that forwards or copies the chosen messages.
import { Failure } from "../data/failure.js";
import { iconButton } from "../parts/controls.js";
import { copy } from "../parts/dialog.js";
import { $, el, refill } from "../parts/dom.js";
import { timeOf } from "../parts/times.js";
import { t } from "../parts/words.js";

export function paintBar(selection) {
  const { store } = selection;
  const entries = () =>
    [...selection.chosen.values()]
      .filter(({ message }) => message.text || message.media?.length)
      .sort((a, b) => a.seq - b.seq);
  const forwardAll = async () => {
    if (!entries().length) throw new Failure(t("nothingToForward"));
    (await import("../message/forward.js")).forward(store, entries(), () => selection.clear());
  };
  const copyAll = async () => {
    await copy(
      entries()
        .map(
          ({ from, atMs, message }) =>
            `${store.name(from)}, ${timeOf(atMs)}: ${message.text || message.media[0].name}`,
        )
        .join("\n"),
    );
    selection.clear();
  };
  refill($("selection"), selection.chosen.size, () => [
    iconButton({ icon: "x", label: t("cancel"), run: () => selection.clear() }),
    el("b", { role: "status" }, t("selectedCount", { count: selection.chosen.size })),
    iconButton({ icon: "copy", label: t("copyText"), run: copyAll }),
    iconButton({ icon: "forward", label: t("forward"), run: forwardAll }),
  ]);
}
