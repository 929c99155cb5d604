// Addresses and the browser's history: #CONVERSATION, #CONVERSATION/SEQ, or none for the list.
// #CONVERSATION/encryption also opens the setup of encryption, and #CONVERSATION/SEQ/thread the
// thread that this message begins.
//
// The first entry of the history is the list. Each entry also remembers the thread that was open.
// Showing an entry never adds one, so Back always leads out.
//
// A menu, a dialog or a panel that the user opens is a cover, which Back closes. Covers share one
// entry above that of their place. It stays when they are closed in another way, since going back
// takes time and would race with what follows. The next address replaces it unless a thread is
// open, and Back passes over every entry that would change nothing.

const DEPTH_MAX = 20; // browsers forget the oldest entries

export const SETUP = "encryption";

let shown = location.hash;
let depth = 0; // So many steps lead back to the list.
let isCovered = false;
let thread = 0; // The open thread has this root.
let page = { show() {}, topCover() {} };
let way = null; // to the list, while the browser is on it

export const addressOf = (conversation, seq) => `#${conversation}${seq ? `/${seq}` : ""}`;
export const threadAddressOf = (conversation, seq) => addressOf(conversation, `${seq}/thread`);
export const linkTo = (conversation, seq) =>
  new URL(addressOf(conversation, seq), location.href).href;

function placeOf(hash) {
  const [, conversation, seq] = hash.toLowerCase().match(/^#([\da-f-]{36})(?:\/(\d{1,15}))?/) || [];
  const isThread = Boolean(seq) && hash.endsWith("/thread");
  return { conversation, seq: Number(seq || 0), isSetup: hash.endsWith(`/${SETUP}`), isThread };
}

export const place = () => placeOf(shown);

// The place with the thread that was open there, for a reload or a step through the history.
export const keptPlace = () => ({
  ...place(),
  ...(thread && { seq: thread, isThread: true }),
  isKept: true,
});

function save(method = "replaceState", hash = shown, root = thread) {
  history[method]({ depth, isCover: isCovered, thread: root }, "", location.pathname + hash);
}

// Takes over the browser's entry, and answers whether the page has made it.
function load() {
  const { state } = history;
  const isOwn = Number.isInteger(state?.depth);
  shown = location.hash;
  if (isOwn) depth = state.depth;
  isCovered = isOwn && state.isCover;
  thread = (isOwn && state.thread) || 0;
  return isOwn;
}

export function keepThread(root = 0) {
  if (root === thread) return;
  thread = root;
  if (!way) save();
}

function record(hash, isCover) {
  const isReplaced = isCovered && (isCover || !thread);
  // A thread that came with the address moves to the covers' entry.
  if (isCover && !isCovered && depth) save("replaceState", hash, 0);
  if (!isReplaced) depth++;
  isCovered = isCover;
  save(isReplaced ? "replaceState" : "pushState", hash);
}

function write(hash, isCover) {
  if (way) way.next = () => record(hash, isCover);
  else record(hash, isCover);
}

export function cover() {
  write(shown, true);
}

export function go(conversation, seq) {
  const hash = addressOf(conversation, seq);
  if (hash !== shown) write(hash, false);
  shown = hash;
  page.show(place());
}

// The new address leads nowhere, so the page stays at a conversation, or at the list. The entry
// becomes that of a cover.
export function stayAt(conversation) {
  shown = conversation ? addressOf(conversation) : "";
  isCovered = true;
  cover();
}

// The reader has left the message or the setup that the address names.
export function leaveMessage() {
  if (!(place().seq || place().isSetup) || way) return;
  shown = addressOf(place().conversation);
  save();
}

export function goToList() {
  shown = "";
  if (way) way.next = null;
  else if (depth > 0 && depth < DEPTH_MAX) {
    way = {};
    history.go(-depth);
  } else {
    [depth, isCovered, thread] = [0, false, 0];
    save();
  }
  page.show(place());
}

// Follows a link if it leads to a conversation of this page.
export function goByLink(href) {
  const url = new URL(href, location.href);
  const { conversation, seq, isSetup, isThread } = placeOf(url.hash);
  const isOwn =
    Boolean(conversation) && url.origin + url.pathname === location.origin + location.pathname;
  if (isOwn) go(conversation, isSetup ? SETUP : isThread ? `${seq}/thread` : seq);
  return isOwn;
}

// `show` gets a place, and `topCover` answers the function that closes the topmost cover. A page
// that begins in a conversation, as from a notification, gets the list below it.
export function follow(show, topCover) {
  page = { show, topCover };
  if (load()) return;
  depth = 0;
  save("replaceState", "");
  if (place().conversation) record(shown, false);
}

function closeCover() {
  const close = page.topCover();
  if (!close) return history.back();
  close();
  if (page.topCover()) cover();
}

addEventListener("popstate", () => {
  const was = { shown, depth, isCovered, thread, way, ...place() };
  way = null;
  if (!load()) {
    // The browser has made this entry, for an address that was typed or followed.
    if (shown !== was.shown) depth++;
    save();
    return page.show(place());
  }
  if (was.way) {
    [shown, thread] = [was.shown, was.thread];
    save("replaceState", "", 0);
    return was.way.next?.();
  }
  // The address of a cover may have lost its message meanwhile.
  const isBelowCover = was.isCovered && depth === was.depth - 1;
  const isSamePlace = isBelowCover
    ? place().conversation === was.conversation
    : shown === was.shown;
  if (depth >= was.depth || !isSamePlace) page.show(keptPlace());
  else if (!thread) {
    [shown, thread] = [was.shown, was.thread];
    save();
    closeCover();
  } else if (thread === was.thread && !was.isCovered) history.back();
  else page.show(keptPlace());
});

addEventListener("click", (event) => {
  const href = event.target.closest("a[href]")?.href;
  if (href && !event.defaultPrevented && !event.ctrlKey && !event.metaKey && goByLink(href))
    event.preventDefault();
});
