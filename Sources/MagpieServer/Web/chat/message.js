// How a message looks.
import { here, sentence } from "../data/api.js";
import { previewUrl } from "../data/look.js";
import { avatar, button, iconButton, tile } from "../parts/controls.js";
import { $, classes, el, hueOf, icon, isEmojiOnly, isPicture, linked } from "../parts/dom.js";
import { onHold, showMenu } from "../parts/menu.js";
import { timeOf } from "../parts/times.js";

const TICKS = { sent: "check", delivered: "twice", read: "twice" };
const RUN_MS = 5 * 60_000; // messages of one person within this stand together
const PIXELS_MAX = 64_000_000; // a browser takes 4 bytes for each

export const beginsRun = (entry, last) => last?.from !== entry.from || Math.abs(entry.atMs - last.atMs) > RUN_MS;

const textNode = (text, time) => el("p", { class: "text", dir: "auto" }, text && el("span", { class: "body" }, ...linked(text)), time);
const textOf = ({ erased, text = "" }) => (erased ? "This message was erased" : text);

// `state` is a key of TICKS; `renew` answers the files with new addresses.
export function messageNode(entry, { author, isMine, isFirst, isInGroup, state, actions = [], renew }) {
  const { message } = entry, { erased } = message, media = (!erased && message.media) || [], text = textOf(message);
  const isNamed = isInGroup && isFirst && !isMine;
  const time = el("time", { title: new Date(entry.atMs).toLocaleString() },
    message.editedAtMs && !erased && el("i", {}, "edited"), timeOf(entry.atMs), state && icon(TICKS[state], state));
  const bubble = el("div", { class: classes("bubble", media.some(isPicture) && "pictures") },
    isNamed && el("b", { class: "who", style: `--h: ${hueOf(entry.from)}` }, el("bdi", {}, author.displayName), author.guest && el("small", {}, " guest")),
    ...media.map((file, index) => mediaNode(file, async () => (await renew?.())?.[index])),
    textNode(text, time));
  const node = el("article", {
    class: classes("msg", isMine && "mine", isFirst && "first", erased && "gone", !media.length && isEmojiOnly(text) && "large"),
    tabIndex: -1, ariaLabel: `${author.displayName}, ${timeOf(entry.atMs)}`, "data-seq": entry.seq, "data-state": state,
  }, isNamed && avatar(author), bubble);
  if (!actions.length) return node;
  node.append(el("div", { class: "tools" }, ...actions.map((action) => iconButton(action))));
  onHold(node, (place) => showMenu(place, actions, text));
  node.onkeydown = (event) => {
    if (event.key !== "Enter" || event.target !== node) return;
    event.preventDefault();
    const { left: x, bottom: y } = bubble.getBoundingClientRect();
    showMenu({ x, y }, actions);
  };
  return node;
}

function mediaNode(media, renew) {
  const href = here(media.url || ""), pixels = media.width * media.height;
  if (!isPicture(media)) return el("a", { class: "file", href, download: media.name || "" }, tile("file"), el("b", {}, media.name || "File"));
  const isHuge = pixels === 0 || pixels > PIXELS_MAX;
  if (isHuge && !media.thumbnail) {
    const node = button({ class: "file" }, () => node.replaceWith(mediaNode({ ...media, width: undefined }, renew)),
      tile("picture"), `Show large picture${pixels ? ` (${media.width} × ${media.height})` : ""}`);
    return node;
  }
  const img = el("img", { loading: "lazy", alt: media.name || "picture" });
  load(img, media, (file) => file.thumbnailUrl || file.url, renew);
  return pictureNode(img, media, () => {
    // The thumbnail stays in view until the original is there.
    if (!media.thumbnail || isHuge) return;
    const shown = $("viewer").querySelector("img"), original = el("img", { onload: () => { if (shown.src === img.src) shown.src = original.src; } });
    load(original, media, (file) => file.url, renew);
  });
}

// An address that has run out is renewed once.
function load(img, media, addressOf, renew) {
  img.src = here(addressOf(media));
  img.onerror = async () => {
    img.onerror = null;
    const fresh = await renew().catch(() => null);
    if (fresh) img.src = here(addressOf(fresh));
  };
}

// It has its size and its colours before it has loaded, so that nothing moves.
function pictureNode(img, { url, width, height, preview }, enlarged) {
  const link = el("a", { href: url ? here(url) : img.src, title: "Show larger", onclick: (event) => {
    event.preventDefault();
    Object.assign($("viewer").querySelector("img"), { src: img.src, alt: img.alt });
    $("viewer").showModal();
    enlarged?.();
  } }, img);
  if (preview) {
    link.style.background = `url(${previewUrl(preview)}) center / 100% 100%`;
    img.addEventListener("load", () => link.removeAttribute("style"));
  }
  return el("div", { class: "pics one", style: `--shape: ${Math.min(2, Math.max(0.75, width / height || 1.5))}` }, link);
}

// A message of the outbox.
export function pendingNode(store, c, item, isFirst) {
  const again = () => { item.error = undefined; store.changed(); store.flush(c); };
  return el("article", { class: classes("msg mine", isFirst && "first", item.error ? "fail" : "wait") },
    el("div", { class: classes("bubble", item.preview && "pictures") },
      item.media && (item.preview ? pictureNode(el("img", { src: item.preview, alt: "" }), item.media[0]) : "Picture"),
      textNode(item.text, el("time", {}, item.error ? icon("alert") : icon("clock", "sending")))),
    item.error && el("div", { class: "after" }, el("span", {}, `Not sent. ${sentence(item.error)}`),
      button({}, again, "Try again"), button({}, () => store.settle(c, item.cid), "Discard")));
}

export const quoted = ({ message }) => el("blockquote", { dir: "auto" }, textOf(message) || message.media?.[0]?.name || "File");
