// Plots how busy the nodes and the shards are, and what moves, for the Server page.
import { ignoreExpected } from "../data/failure.js";
import { caption, row, rows } from "../parts/controls.js";
import { el, svg } from "../parts/dom.js";
import { locale, sizeOf, t } from "../parts/words.js";

const SHARDS_MAX = 5;
const STEPS_MAX = 8;
const REFRESH_MS = 5000;
const HIGH_RATIO = 0.7;

const percentOf = (ratio) => ratio.toLocaleString(locale, { style: "percent" });

// A bar is only a picture of the figure in its caption.
function bar(ratio, isHigh = ratio >= HIGH_RATIO) {
  const stretch = (share, colour) =>
    svg("rect", { width: `${share * 100}%`, height: 8, rx: 4, fill: `var(--${colour})` });
  return svg(
    "svg",
    { width: "40%", height: 8, "aria-hidden": true },
    stretch(1, "line"),
    stretch(ratio, isHigh ? "red" : "wing"),
  );
}

function nodeRow({ node, load, overloaded }) {
  const name = t("nodeNumber", { node: String(node) });
  if (load === undefined) return row(caption(name, t("nodeUnreachable")));
  const percent = percentOf(load);
  if (overloaded) return row(caption(name, t("nodeOverloaded", { percent })), bar(load, true));
  return row(caption(name, percent), bar(load));
}

function shardRow({ shard, busyRatio, commandsPerSecond, tableBytes }) {
  const figures = {
    percent: percentOf(busyRatio),
    rate: Math.round(commandsPerSecond * 10) / 10,
    size: sizeOf(Number(tableBytes)),
  };
  return row(caption(t("shardNumber", { shard }), t("shardLoad", figures)), bar(busyRatio));
}

function stepRow({ action, reason, bytes, percent }) {
  const title = action[0].toUpperCase() + action.slice(1);
  const size = bytes > 0 && t("leftToCopy", { size: sizeOf(bytes) });
  const isRunning = percent !== undefined;
  const facts = [isRunning && percentOf(percent / 100), size, reason].filter(Boolean);
  const text = el("span", {}, el("b", {}, title), el("small", {}, facts.join(" · ")));
  return row(text, isRunning && bar(percent / 100, false));
}

// The plot renews itself for as long as it is shown. Without an answer it shows no old figures.
export async function loadPlot(api) {
  const [plot, plan, heading] = [rows(), rows(), el("h3", {}, t("underWay"))];
  const renew = async () => {
    const ask = (path) => api.get(path).catch(ignoreExpected);
    const [load, planned] = await Promise.all([ask("admin/load"), ask("admin/plan")]);
    const steps = planned?.steps ?? [];
    plan.replaceChildren(...steps.slice(0, STEPS_MAX).map(stepRow));
    plan.hidden = heading.hidden = steps.length === 0;
    const items = load
      ? [...load.nodes.map(nodeRow), ...load.shards.slice(0, SHARDS_MAX).map(shardRow)]
      : [row(caption(t("notMeasuredYet")))];
    plot.replaceChildren(...items);
    setTimeout(() => plot.closest("dialog[open]") && renew(), REFRESH_MS);
  };
  await renew();
  return [heading, plan, el("h3", {}, t("recentLoad")), plot];
}
