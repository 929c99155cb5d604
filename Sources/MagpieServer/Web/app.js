// The page as a whole: sign in, wire store and socket to the views, addresses, keys.
import { beginDirect, beginGroup } from "./chat/begin.js";
import { List } from "./chat/list.js";
import { Pane } from "./chat/pane.js";
import { Search } from "./chat/search.js";
import { Api } from "./data/api.js";
import { forget, forgetInTab, isOnDevice, keep, saved } from "./data/session.js";
import { Socket } from "./data/socket.js";
import { Store } from "./data/store.js";
import { actionList, avatar, personHead } from "./parts/controls.js";
import { ask, closeDialogs, tell } from "./parts/dialog.js";
import { $, el, refill, showColumn } from "./parts/dom.js";
import { showMenu } from "./parts/menu.js";
import { showPeople } from "./people/friends.js";
import { showGroups } from "./people/groups.js";
import { invite } from "./people/invitations.js";
import { offerInvitation, takeInvitation } from "./people/invited.js";
import { takeProviderAnswer } from "./people/provider.js";
import { showSettings } from "./people/settings.js";
import { Welcome } from "./people/welcome.js";
import { showServer } from "./server/server.js";

const TYPING_MS = 6000;
const REFUSED = "The server answers, but the live connection that messages need is refused. Please tell who runs it:"
  + " the server's log names the reason, or a proxy in front of it does not pass WebSockets on.";
const welcome = new Welcome(new Api(), start);
let api = new Api(); // one for each session, so that its late calls never carry the token of the next
let store, socket, list, pane, search, isPaintDue = false;

// ---- the end of a session, and its renewal ----

function end(message) {
  socket.close();
  pane.leave();
  closeDialogs();
  banner("");
  api.token = null;
  document.title = "Magpie";
  history.replaceState(null, "", location.pathname);
  $("chat").hidden = true;
  welcome.show(message);
}

function signedOut(message) {
  if (api.token) forget(api.token);
  end(message);
}

// For an answer that may come long after the socket has closed: somebody else may have signed in since.
function signedOutLater() {
  const own = store;
  return (message) => { if (store === own) signedOut(message); };
}

// A guest cannot sign in again, whatever ended the session.
function denied(message) { signedOut(store.me.guest ? "Your time as a guest is over. Ask for a new link to come back." : message); }

function switchAccount() {
  forgetInTab();
  end();
}

function askToSignOut() {
  const done = signedOutLater();
  ask("Sign out of this device?", [
    store.me.guest && "Guests have no password, so you will need a new link to come back.",
    actionList([{ icon: "person", label: "Use another account in this tab only", run: switchAccount }]),
  ], async () => {
    try { await api.signOut(); } catch (problem) { if (problem.code !== "unauthenticated") throw problem; }
    done();
  }, "Sign out");
}

// A device stays signed in for as long as its token lives, so every few hours of use bring a new one.
async function renew() {
  const { token, user, keptAtMs = 0 } = saved() || {};
  if (!token || !api.token || user.id !== store.me.id) return;
  api.token = socket.token = token; // another tab may have renewed it
  if (Math.abs(Date.now() - keptAtMs) < 4 * 3_600_000) return; // clocks are set back, too
  try {
    const session = await api.refresh();
    if (token !== api.token) return; // signed out meanwhile
    keep(session, isOnDevice(token));
    api.token = socket.token = session.token;
  } catch { /* tried again in an hour */ }
}
setInterval(renew, 3_600_000);

// ---- a session ----

function start({ token, user, home }) {
  api = new Api();
  api.token = token;
  store = new Store(api, user);
  store.restoreOutbox();
  $("new-direct").hidden = Boolean(user.guest);
  $("chat").hidden = false;
  socket = store.socket = new Socket(token, home, (nowMs) => store.resumeMark(nowMs));
  list = new List(store, open, close);
  pane = new Pane(store, close);
  search = new Search(store, { jump, current: () => pane.current });
  const own = api;
  const on = (type, take) => socket.addEventListener(type, (event) => { if (own.token) take(event.detail); });
  on("ready", ready);
  on("frame", take);
  on("pong", (pong) => store.takePong(pong));
  let isServing = false; // by HTTP, before the socket was tried
  on("offline", async ({ isRefused }) => {
    banner(isRefused && isServing ? REFUSED : "No connection. Trying again…");
    isServing = isRefused && await api.isReady();
  });
  on("stopped", banner);
  on("denied", denied);
  store.addEventListener("change", repaint);
  store.addEventListener("people", watchPeople);
  store.addEventListener("entered", ({ detail }) => { if (own.token) { closeDialogs(); open(detail); } });
  paintMe();
}

function paintMe() {
  const me = store.user(store.me.id);
  refill($("me"), me, () => [avatar(me)]);
  $("me").ariaLabel = `${me.displayName}: settings and more`;
}

function showOwnMenu() {
  const { left: x, bottom: y } = $("me").getBoundingClientRect(), isMember = !store.me.guest;
  showMenu({ x, y: y + 6 }, [
    isMember && { icon: "add", label: "People", run: () => showPeople(store) },
    isMember && { icon: "people", label: "Open groups", run: () => showGroups(store) },
    { icon: "person", label: "Settings", run: () => showSettings(store, signedOutLater()) },
    store.account.operator && { icon: "server", label: "Server", run: () => showServer(store) },
    { icon: "out", label: "Sign out", run: askToSignOut },
  ], el("div", { class: "card-me" }, personHead(store.user(store.me.id))));
}

$("me").onclick = async () => {
  const wasOperator = Boolean(store.account.operator);
  showOwnMenu();
  await store.loadAccount();
  if ($("menu").open && Boolean(store.account.operator) !== wasOperator) showOwnMenu();
};
$("new-direct").onclick = () => beginDirect(store);
$("list-invite").onclick = () => invite(store);
$("requests").onclick = () => showPeople(store);

async function ready(frame) {
  const own = api;
  banner("");
  store.takeReady(frame);
  store.flushAll();
  store.saveDrafts();
  store.loadAccount();
  if (!store.me.guest) store.relations.load().catch(() => {});
  try { await store.loadAll(); } catch (problem) {
    if (problem.status === 401 && own.token) denied("Please sign in again.");
    return; // lost again: the next ready goes on
  }
  if (!own.token) return;
  for (const conversation of store.conversations.values()) store.sendMarks(conversation, false);
  sayActivity();
  search.ready();
  if (pane.current) await pane.reopen();
  else await route();
  if (own.token) await offerInvitation(store, switchAccount);
}

// The people of the newest direct conversations, and friends: those whose dots are on the screen.
function watchPeople() {
  const peers = store.sorted().map((c) => store.peer(c)).filter(Boolean);
  const users = [...new Set([...peers.slice(0, 100), ...store.relations.inState("FRIENDS").slice(0, 100)])];
  if (users.length) socket.tell({ watch: { conversations: [], users } });
}

function take(frame) {
  if (frame.entry) {
    const { conversation, entry, isNew } = store.takeEntry(frame.entry);
    if (isNew && entry.from !== store.me.id) store.sendMarks(conversation, false);
    if (conversation === pane.current) requestAnimationFrame(() => pane.seen());
  } else if (frame.gap) store.takeGap(frame.gap);
  else if (frame.changed) store.takeChanged(frame.changed);
  else if (frame.mark) store.takeMark(frame.mark);
  else if (frame.user) store.takeUser(frame.user);
  else if (frame.mine) store.takeMine(frame.mine);
  else if (frame.relation) store.relations.take(frame.relation);
  else if (frame.typing) {
    const { conversation, user } = frame.typing;
    if (user === store.me.id) return;
    store.at(conversation).isTyping(user, TYPING_MS, repaint);
    repaint();
  } else if (frame.presence) store.takePresence(frame.presence);
}

// At most once a picture; a hidden tab paints no pictures, but its title should count.
function repaint() {
  if (isPaintDue) return;
  isPaintDue = true;
  const paint = () => {
    isPaintDue = false;
    if (!api.token) return;
    paintMe();
    list.paint(pane.current?.id ?? null);
    pane.paint();
    search.paint();
  };
  if (document.visibilityState === "visible") requestAnimationFrame(paint);
  else setTimeout(paint, 200);
}

// Times grow old, and mutes end.
setInterval(() => { if (api.token) store.renewPictures(); repaint(); }, 60_000);
new ResizeObserver(() => requestAnimationFrame(() => pane?.resized())).observe($("entries"));

function banner(text) {
  Object.assign($("banner"), { textContent: text, hidden: !text });
  $("chat").classList.toggle("no-net", Boolean(text));
}

// ---- the address names the open conversation, so that a reload and the back button do what they should ----

function open(conversation, seq) {
  const address = `#${conversation.id}`;
  if (pane.current || location.hash === address) history.replaceState(history.state, "", address);
  else history.pushState({ isOver: true }, "", address);
  showColumn("talk");
  const opened = pane.open(conversation, seq);
  repaint();
  return opened;
}

// To a message that was found, among its neighbours.
async function jump({ conversation: id, seq }) {
  const own = api, conversation = await store.known(id);
  if (!own.token) return;
  if (conversation.kind) await open(conversation, seq);
  else tell("This conversation cannot be opened", "You can no longer read it, or there is no connection.");
}

function close() {
  pane.leave();
  repaint();
  if (history.state?.isOver) history.back();
  else history.replaceState(null, "", location.pathname);
  (search.isOpen ? $("search-close") : $("list")).focus();
}

async function route() {
  if (!store || $("chat").hidden) return;
  const id = location.hash.slice(1);
  if (id && (await store.known(id)).kind) await open(store.at(id));
  else if (pane.current) { closeDialogs(); pane.leave(); repaint(); }
}
addEventListener("popstate", () => {
  if (!takeInvitation()) route();
  else if (api.token) offerInvitation(store, switchAccount);
  else welcome.show();
});

// ---- keys, sight ----

addEventListener("keydown", (event) => {
  if (!store || $("chat").hidden || document.querySelector("dialog[open]")) return;
  const step = event.altKey && { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const isCommand = (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey;
  const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey && !event.target.closest("input, textarea");
  if (step) { const next = list.neighbour(step); if (next) open(next); }
  else if (event.altKey && event.code === "KeyN" && !store.me.guest) beginDirect(store);
  else if (event.altKey && event.code === "KeyG" && !store.me.guest) beginGroup(store);
  else if ((isCommand && event.key.toLowerCase() === "k") || (isPlain && event.key === "/")) search.open();
  else if (event.key === "Escape" && search.isOpen) search.close();
  else if (event.key === "Escape" && pane.details.isOpen) pane.details.toggle();
  else if (event.key === "Escape" && pane.current) close();
  else return;
  event.preventDefault();
});

function sayActivity() { socket?.tell({ activity: { active: document.visibilityState === "visible" } }); }
function looked() {
  if (!api.token) return;
  store.saveDrafts();
  sayActivity();
  socket.wake();
  pane.seen();
}
addEventListener("focus", looked);
document.addEventListener("visibilitychange", looked);

takeInvitation();
const fromProvider = takeProviderAnswer(api), session = saved();
if (fromProvider) fromProvider.then(start, (problem) => welcome.show(problem.message));
else if (session) { start(session); renew(); }
else welcome.show();
