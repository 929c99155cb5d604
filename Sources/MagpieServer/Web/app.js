// The page as a whole: sign in, wire store and socket to the views, addresses, keys.
import { Api, homeOf } from "./api.js";
import { $, ask, el, paintAvatar, tell } from "./dom.js";
import { List } from "./list.js";
import { Pane } from "./pane.js";
import { Search } from "./search.js";
import { Socket } from "./socket.js";
import { Store } from "./store.js";

const KEY = "magpie.session", INVITE = "magpie.invite", TYPING_MS = 6000;
const REFUSED = "The server answers, but the live connection that messages need is refused. Please tell who runs it:"
  + " the server's log names the reason, or a proxy in front of it does not pass WebSockets on.";
const api = new Api();
let store, socket, list, pane, search, isRegistering = false, isPaintDue = false;

// ---- signing in: each tab has its own session; "stay signed in" also keeps it on the device ----

const read = (storage) => JSON.parse(storage.getItem(KEY) || "null");

// What this tab has goes first, also when that is "nobody".
function saved() {
  const own = read(sessionStorage);
  return own ? own.token && own : read(localStorage);
}

function keep(answer, stays) {
  const { token, user, expiresAtMs } = answer;
  const session = { token, user, expiresAtMs: Number(expiresAtMs), keptAtMs: Date.now(), home: homeOf(answer) };
  sessionStorage.setItem(KEY, JSON.stringify(session));
  if (stays) localStorage.setItem(KEY, JSON.stringify(session));
  return session;
}

function forget(token) {
  sessionStorage.setItem(KEY, "{}");
  if (read(localStorage)?.token === token) localStorage.removeItem(KEY);
}

// The code of an invitation, from a link …/#invite=CODE. It leaves the address bar, and stays in this tab until used.
function takeInvite() {
  const code = new URLSearchParams(location.hash.slice(1)).get("invite");
  if (!code) return false;
  sessionStorage.setItem(INVITE, code);
  history.replaceState(null, "", location.pathname);
  isRegistering = true;
  return true;
}

const invite = () => sessionStorage.getItem(INVITE);

// The form for a new account is offered to those who may make one.
async function offerRegistration() {
  const mayRegister = Boolean(invite()) || await api.isOpen();
  $("auth-switch").hidden = !mayRegister;
  if (!mayRegister && isRegistering) setMode(false);
}

function showWelcome(message) {
  $("chat").hidden = true;
  $("welcome").hidden = false;
  banner("");
  complain(message);
  setMode(isRegistering);
  offerRegistration();
  $("auth").username.focus();
}

function complain(message) {
  $("auth-error").hidden = !message;
  $("auth-error").textContent = message || "";
}

function setMode(registering) {
  isRegistering = registering;
  document.querySelectorAll(".register-only").forEach((n) => { n.hidden = !registering; });
  $("auth-lead").textContent = !registering ? "Good to see you."
    : invite() ? "You are invited. Take a name, and off you go." : "Take a name, and off you go.";
  $("auth-submit").textContent = registering ? "Make account" : "Sign in";
  $("auth-switch").textContent = registering ? "I have an account" : "New here? Make an account";
  $("auth").password.autocomplete = registering ? "new-password" : "current-password";
}

$("auth-switch").onclick = () => { setMode(!isRegistering); complain(""); };
$("auth").onsubmit = async (event) => {
  event.preventDefault();
  const form = $("auth"), name = form.username.value.trim().toLowerCase();
  $("auth-submit").disabled = true;
  complain("");
  try {
    const answer = isRegistering
      ? await api.register(name, form.password.value, form.displayName.value.trim(), invite())
      : await api.signIn(name, form.password.value);
    if (isRegistering) sessionStorage.removeItem(INVITE);
    form.password.value = "";
    start(keep(answer, form.stay.checked));
  } catch (problem) {
    complain(problem.code === "unauthenticated" ? "User name and password do not match."
      : problem.code === "conflict" ? `The name “${name}” is taken.` : problem.message);
  } finally { $("auth-submit").disabled = false; }
};

function end(message) {
  socket.close();
  api.token = null;
  history.replaceState(null, "", location.pathname);
  showWelcome(message);
}

function denied(message) {
  forget(api.token);
  end(message);
}

$("sign-out").onclick = () => {
  const other = el("button", { type: "button", class: "link", textContent: "Use another account in this tab only", onclick: () => {
    $("dialog").close();
    sessionStorage.setItem(KEY, "{}");
    end();
  } });
  ask("Sign out of this device?", [other], async () => {
    try { await api.signOut(); } catch (problem) { if (problem.code !== "unauthenticated") throw problem; }
    forget(api.token);
    return () => end();
  }, "Sign out");
};

// A device stays signed in for as long as its token lives, so every few hours of use bring a new one.
async function renew() {
  const { token, user, keptAtMs = 0 } = saved() || {};
  if (!token || !api.token || user.id !== store.me.id) return;
  api.token = socket.token = token; // another tab may have renewed it
  if (Math.abs(Date.now() - keptAtMs) < 4 * 3_600_000) return; // clocks are set back, too
  try {
    const session = await api.refresh();
    if (token !== api.token) return; // signed out meanwhile
    keep(session, read(localStorage)?.token === token);
    api.token = socket.token = session.token;
  } catch { /* tried again in an hour */ }
}
setInterval(renew, 3_600_000);

// ---- a session ----

function start({ token, user, home }) {
  api.token = token;
  store = new Store(api, user);
  store.restoreOutbox();
  $("welcome").hidden = true;
  $("chat").hidden = false;
  socket = store.socket = new Socket(token, home, (nowMs) => store.resumeMark(nowMs));
  list = new List(store, open);
  pane = new Pane(store, close);
  search = new Search(store, { jump, current: () => pane.current });
  const mine = socket;
  const on = (type, take) => socket.addEventListener(type, (event) => { if (socket === mine) take(event.detail); });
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
  paintMe();
}

function paintMe() {
  const { id, username, displayName } = store.users.get(store.me.id) || store.me;
  paintAvatar($("me-avatar"), id, displayName || username);
  $("me-name").textContent = displayName || username;
  $("me-user").textContent = `@${username}`;
}

async function ready(frame) {
  banner("");
  store.takeReady(frame);
  store.flushAll();
  try { await store.loadAll(); } catch (problem) {
    if (problem.status === 401) denied("Please sign in again.");
    return; // lost again: the next ready goes on
  }
  for (const conversation of store.conversations.values()) store.sendMarks(conversation, false);
  sayActivity();
  search.ready();
  if (pane.current) await pane.reopen();
  else await route();
}

// The people of the newest direct conversations: those whose dots are on the screen.
function watchPeople() {
  const users = store.sorted().map((c) => store.peer(c)).filter(Boolean).slice(0, 100);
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
  else if (frame.typing) {
    const { conversation, user } = frame.typing;
    if (user === store.me.id) return;
    store.at(conversation).isTyping(user, TYPING_MS, repaint);
    repaint();
  } else if (frame.presence) {
    store.presence.set(frame.presence.user, frame.presence);
    repaint();
  }
}

// At most once a picture; a hidden tab paints no pictures, but its title should count.
function repaint() {
  if (isPaintDue) return;
  isPaintDue = true;
  const paint = () => {
    isPaintDue = false;
    paintMe();
    list.paint(pane.current?.id ?? null);
    pane.paint();
    search.paint();
  };
  if (document.visibilityState === "visible") requestAnimationFrame(paint);
  else setTimeout(paint, 200);
}

function banner(text) { $("banner").textContent = text; $("banner").hidden = !text; }

// ---- the address names the open conversation, so that a reload and the back button do what they should ----

function open(conversation, seq) {
  const address = `#${conversation.id}`;
  if (pane.current || location.hash === address) history.replaceState(history.state, "", address);
  else history.pushState({ isOver: true }, "", address);
  search.stepAside();
  const opened = pane.open(conversation, seq);
  repaint();
  return opened;
}

// To a message that was found, among its neighbours.
async function jump({ conversation: id, seq }) {
  const conversation = await store.known(id);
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
  else if (pane.current) { pane.leave(); repaint(); }
}
addEventListener("popstate", () => {
  if (!takeInvite()) route();
  else if (store && !$("chat").hidden) end();
  else showWelcome();
});

// ---- beginning conversations ----

function field(label, props) {
  const input = el("input", { required: true, autocapitalize: "none", autocomplete: "off", spellcheck: false, ...props });
  return { input, node: el("label", {}, label, input) };
}

function begun(view) {
  const conversation = store.at(view.id);
  conversation.describe(view);
  watchPeople();
  return () => open(conversation);
}

$("new-direct").onclick = () => {
  const { input, node } = field("User name", {});
  const notes = el("button", { type: "button", class: "link", textContent: "Notes to yourself", onclick: () => {
    input.value = store.me.username;
    $("dialog-form").requestSubmit();
  } });
  ask("New conversation", [node, notes], async () => begun(await api.direct((await store.find(input.value)).id)), "Open");
};

$("new-group").onclick = () => {
  const title = field("Name of the group", { autocapitalize: "sentences", maxLength: 80, dir: "auto" });
  const people = field("User names, separated by blanks", {});
  ask("New group", [title.node, people.node], async () => {
    const users = [];
    for (const name of people.input.value.split(/[\s,]+/).filter(Boolean)) users.push(await store.find(name));
    return begun(await api.group(title.input.value.trim(), users.map((u) => u.id)));
  }, "Make group");
};

// ---- keys, sight ----

addEventListener("keydown", (event) => {
  if (!store || $("chat").hidden || $("dialog").open || $("viewer").open) return;
  const step = event.altKey && { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const isCommand = (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey;
  const isPlain = !event.ctrlKey && !event.metaKey && !event.altKey && !event.target.closest("input, textarea");
  if (step) { const next = list.neighbour(step); if (next) open(next); }
  else if (event.altKey && event.code === "KeyN") $("new-direct").click();
  else if (event.altKey && event.code === "KeyG") $("new-group").click();
  else if ((isCommand && event.key.toLowerCase() === "k") || (isPlain && event.key === "/")) search.open();
  else if (event.key === "Escape" && search.isOpen) search.close();
  else if (event.key === "Escape" && pane.current) close();
  else return;
  event.preventDefault();
});

function sayActivity() { socket?.tell({ activity: { active: document.visibilityState === "visible" } }); }
function looked() {
  if (!socket) return;
  sayActivity();
  socket.wake();
  pane.seen();
}
addEventListener("focus", looked);
document.addEventListener("visibilitychange", looked);

// Somebody signed in may open an invitation too; loading the page again leads back.
const isInvited = takeInvite(), session = saved();
isRegistering = Boolean(invite());
if (session && !isInvited) { start(session); renew(); }
else showWelcome();
