// A finger that pulls a message aside answers it.
//
// It pulls towards the start of the line, since browsers go back on a swipe the other way. The
// style sheet leaves only vertical movement to the browser, which cancels the pointer once it
// scrolls.
import { openDialogs } from "../parts/dialog.js";
import { $, icon } from "../parts/dom.js";

const EDGE_PIXELS = 24; // Phones go back on a swipe from either edge.
const SLIP_PIXELS = 12; // A long press has ended by then.
const REPLY_PIXELS = 56;
const MOST_PIXELS = 72;
const RETURN_MS = 120;

// On a magnified page, a finger must be able to move the view sideways.
const noteZoom = () => $("chat").classList.toggle("zoomed", visualViewport.scale > 1.01);
visualViewport.addEventListener("resize", noteZoom);
noteZoom();

class Swipe {
  #node;
  #start;
  #reply;
  #direction = document.dir === "rtl" ? 1 : -1;
  #listening = new AbortController();
  #arrow; // It is there once the movement has turned out to be a swipe.
  #isFarEnough = false;

  constructor(node, start, reply) {
    this.#node = node;
    this.#start = start;
    this.#reply = reply;
    const on = (type, take) =>
      addEventListener(type, (event) => event.pointerId === start.pointerId && take(event), {
        signal: this.#listening.signal,
      });
    on("pointermove", (event) => this.#move(event));
    on("pointerup", () => this.#end(this.#isFarEnough));
    on("pointercancel", () => this.#end(false));
  }

  #move({ clientX, clientY }) {
    const along = (clientX - this.#start.clientX) * this.#direction;
    const aside = Math.abs(clientY - this.#start.clientY);
    if (!this.#arrow) {
      if (Math.hypot(along, aside) <= SLIP_PIXELS) return;
      if (along < 2 * aside || openDialogs().length) return this.#end(false);
      this.#showArrow();
    }
    const pixels = Math.max(0, Math.min(along, MOST_PIXELS));
    const isFarEnough = pixels >= REPLY_PIXELS;
    if (isFarEnough && !this.#isFarEnough) navigator.vibrate?.(10);
    this.#isFarEnough = isFarEnough;
    this.#node.style.translate = `${pixels * this.#direction}px`;
    this.#arrow.style.opacity = pixels / REPLY_PIXELS;
    this.#arrow.style.color = isFarEnough ? "var(--wing)" : "var(--soft)";
  }

  // The arrow stands in the room that the message leaves.
  #showArrow() {
    this.#arrow = icon("reply");
    Object.assign(this.#arrow.style, {
      position: "absolute",
      gridArea: "auto",
      insetInlineEnd: "-2.5rem",
      insetBlock: 0,
      marginBlock: "auto",
    });
    this.#node.append(this.#arrow);
  }

  #end(isReply) {
    const { style } = this.#node;
    this.#listening.abort();
    this.#arrow?.remove();
    if (style.translate && !matchMedia("(prefers-reduced-motion)").matches)
      this.#node.animate({ translate: [style.translate, "0px"] }, RETURN_MS);
    style.translate = "";
    if (isReply) this.#reply();
  }
}

// `start` is the pointerdown on the message `node`. The finger may have left while this file loaded.
export function followSwipe(store, pane, node, start) {
  const { target, pointerId, clientX, isPrimary } = start;
  const c = pane.current;
  const mayReply = () =>
    c === pane.current &&
    !store.whyReadOnly(c, pane.isThread) &&
    !node.entry.message.erased &&
    !pane.selection.isOn;
  if (
    isPrimary &&
    target.hasPointerCapture(pointerId) &&
    Math.min(clientX, innerWidth - clientX) > EDGE_PIXELS &&
    !target.closest("pre, video, .voice, .zoomed") &&
    mayReply()
  )
    new Swipe(node, start, () => mayReply() && pane.composer.replyTo(node.entry));
}
