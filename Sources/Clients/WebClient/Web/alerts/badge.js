// What waits for the user: in the title, on the tab's icon, and on the icon of the installed page.
// Direct messages, mentions, answers and the replies in followed threads are counted. Other news is
// a dot, unless it is muted.
import { COUNTED } from "../data/entry.js";
import { ignoreExpected } from "../data/failure.js";
import { $, el, say } from "../parts/dom.js";
import { bounded, listed, t } from "../parts/words.js";

const SIDE = 64;
const DOT = -1;
const bird = el("img", { src: "icon.svg", onload: () => paintIcon() });
let shown = null; // It is a count or DOT.
let shownText;

export function paintBadge(store) {
  let count = 0;
  let calls = 0;
  let replies = 0; // Those that name the user are among the calls.
  let hasNews = false;
  let textOf = String;
  for (const c of store.conversations.values()) {
    if (!c.kind) continue;
    calls += c.calls;
    replies += Math.max(0, c.callsApart + c.threads.count - c.calls);
    count += (c.isGroup || c.isMuted ? c.callsApart : c.unread) + c.threads.count;
    if (Math.max(c.calls, c.threads.count) >= COUNTED) textOf = bounded;
    hasNews ||= c.unread > 0 && !c.isMuted;
  }
  say($("inbox-count"), calls + replies && textOf(calls + replies));
  $("inbox-count").ariaLabel = listed(
    [
      calls && t("mentionCount", { count: textOf(calls) }),
      replies && t("threadCount", { count: textOf(replies) }),
    ].filter(Boolean),
  );
  if (hasNews) count ||= DOT;
  if (count === shown && textOf(count) === shownText) return;
  const isSameIcon = Math.min(count, shown) > 99;
  shown = count;
  shownText = textOf(count);
  document.title = count > 0 ? `(${shownText}) Magpie` : count ? "• Magpie" : "Magpie";
  navigator.setAppBadge?.(count === DOT ? undefined : count).catch(ignoreExpected);
  if (!isSameIcon) paintIcon();
}

function paintIcon() {
  if (!shown) return $("favicon").setAttribute("href", "icon.svg");
  const canvas = el("canvas", { width: SIDE, height: SIDE });
  const pen = canvas.getContext("2d", { willReadFrequently: true });
  if (bird.naturalWidth) pen.drawImage(bird, 0, 0, SIDE, SIDE);
  const radius = shown === DOT ? 13 : 23;
  pen.fillStyle = "#d42638";
  pen.arc(SIDE - radius, SIDE - radius, radius, 0, 2 * Math.PI);
  pen.fill();
  Object.assign(pen, {
    fillStyle: "white",
    font: `bold ${shown >= COUNTED ? 22 : shown > 9 ? 30 : 38}px sans-serif`,
    textAlign: "center",
    textBaseline: "middle",
  });
  if (shown > 0) pen.fillText(bounded(shown), 41, 43);
  $("favicon").href = canvas.toDataURL();
}
