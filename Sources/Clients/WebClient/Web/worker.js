// The service worker. It keeps the page's files, so that it opens without a connection, shows what
// pushes bring, and syncs (background/sync.js) while no page does.
//
// The build bundles it into a classic script, which all browsers run as a service worker.
import { BackgroundSync } from "./background/sync.js";
import { Failure, ignoreExpected, markExpected } from "./data/failure.js";
import { DISCONNECTED, LocalDatabase, resultOf } from "./data/shelf.js";

// files.js sets FILES, the server's tag of each file. Browsers renew a worker when that changes.
// decrypting-worker.js has imported it already.
if (!self.FILES) importScripts("files.js");

const SCOPE = registration.scope;
const VERSION =
  [...Object.values(FILES).join()].reduce(
    (hash, c) => Math.imul(hash ^ c.charCodeAt(0), 0x01000193),
    0x811c9dc5,
  ) >>> 0;
const CACHE = `${SCOPE} ${VERSION}`;
// Every page needs encryption/screens/load.js, which loads the others.
const OF_ENCRYPTION = /encryption(?!\/screens\/load)/;
// These serve new accounts, and the settings of a second factor. The demand for a second factor is
// not among them, because nobody can chat past it.
const OF_SETTING_UP = /^(?:empty\.css|people\/(?:empty|first|invited|name|provider|factor\/page))/;
const PUSHED_MAX = 1000;
const DECLARATIVE_MS = 1500;

// Nothing waits for the outcome, so the next sync has to make up for a failure.
const syncOnce = (user) =>
  BackgroundSync.run(user).catch((error) => ignoreExpected(error, ...DISCONNECTED));

// ---- files ----

// During an upgrade, nodes behind one address may serve different versions. Then this fails and is
// tried again later.
async function fetchFile(name) {
  // The browser has what the page has just loaded, and a copy with the right tag needs no request.
  if (name !== "index.html") {
    const cached = await fetch(name, { cache: "force-cache" });
    if (cached.ok && cached.headers.get("ETag")?.includes(FILES[name])) return cached;
  }
  const response = await fetch(name === "index.html" ? SCOPE : name, { cache: "no-cache" });
  if (!response.ok || response.headers.get("ETag")?.includes(FILES[name]) === false)
    throw new Error(`${name} is of another version`);
  return response;
}

// Most devices never need encryption, the operators' pages or another language than the browser's,
// and the emoji are large. Those files are half of all, so they are kept only once they have been
// used. The browser itself keeps the worker's scripts and the icons of an installed page.
function isOptional(name) {
  const language = name.match(/^words\/(?:more\/|calls\/)?(\w+)\.json/)?.[1];
  if (language) return !["en", ...navigator.languages].some((tag) => tag.startsWith(language));
  if (/^(?:emoji\/.*json|(?:words\/)?server\/(?!waiting)|programs\/|icon-)|worker\.js/.test(name))
    return true;
  if (OF_SETTING_UP.test(name)) return true;
  return !self.decryptedBody && OF_ENCRYPTION.test(name);
}

// The other script of this version, or an attempt that broke off, may have kept some files already.
async function keepFiles() {
  const cache = await caches.open(CACHE);
  const kept = new Set((await cache.keys()).map(({ url }) => url));
  for (const name of Object.keys(FILES))
    if (!kept.has(SCOPE + name) && (!isOptional(name) || (await caches.match(name))))
      await cache.put(name, await fetchFile(name));
  await skipWaiting();
}

async function fileFor(request, name) {
  const kept = await caches.match(name, { cacheName: CACHE });
  if (kept || !isOptional(name)) return kept || fetch(request);
  const response = await fetchFile(name);
  const cache = await caches.open(CACHE);
  await cache.put(name, response.clone()).catch(markExpected).catch(ignoreExpected);
  return response;
}

async function dropOldFiles() {
  for (const name of await caches.keys())
    if (name.startsWith(`${SCOPE} `) && name !== CACHE) await caches.delete(name);
  await clients.claim();
}

// Chromium loses a request that still waits for the worker when its page closes, despite
// `keepalive`. Nobody would repeat the last words of a call, so they go past the worker.
const LAST_WORDS = {
  condition: { urlPattern: "*://*:*/*/entries/*/call/*" },
  source: "network",
};

// A browser that knows routes reads these files without waiting for this script.
const keptScripts = () => ({
  condition: {
    or: Object.keys(FILES)
      .filter((name) => name.endsWith(".js") && !isOptional(name))
      .map((pathname) => ({ urlPattern: { baseURL: SCOPE, pathname, search: "" } })),
  },
  source: { cacheName: CACHE },
});

addEventListener("install", (event) => {
  for (const route of [LAST_WORDS, keptScripts()])
    event.addRoutes?.(route).catch(markExpected).catch(ignoreExpected);
  event.waitUntil(keepFiles());
});
addEventListener("activate", (event) => event.waitUntil(dropOldFiles()));
addEventListener("fetch", (event) => {
  const { request } = event;
  const name =
    request.url.startsWith(SCOPE) &&
    (request.url.slice(SCOPE.length).split(/[?#]/)[0] || "index.html");
  if (request.method === "GET" && Object.hasOwn(FILES, name))
    event.respondWith(fileFor(request, name));
  else if (request.method === "POST" && name === "share") event.respondWith(takeShare(request));
});

// What another app shares waits on the device for the page (compose/sharing.js). The server gets
// nothing before the user has chosen a conversation, which may be encrypted.
async function takeShare(request) {
  const shared = new Response(await request.formData(), { headers: { "X-At-Ms": Date.now() } });
  await (await caches.open(`shared ${SCOPE}`)).put("share", shared);
  return Response.redirect(SCOPE, 303);
}

// ---- pushes ----

// The entry stays on the user's shelf until a sync or a page has fetched its conversation.
function shelve({ user, entry }, shownTitle) {
  const [title] = entry?.message?.thread ? shownTitle.split(" › ") : [shownTitle];
  return new LocalDatabase(user).borrow((database) =>
    database.transact(["pushed"], "readwrite", async ({ pushed }) => {
      pushed.put({ id: "last", atMs: Date.now() });
      if (entry && (await resultOf(pushed.count())) < PUSHED_MAX)
        pushed.put({ id: `${entry.conversation}/${entry.seq}`, entry, title });
    }),
  );
}

// What a notification is about. The server's tag is CONVERSATION, or CONVERSATION/ROOT for a reply
// that stands only in its thread, or CONVERSATION/ring for a call that rings. A long message does
// not fit into a push. `reaction` is the seq of a reaction to the message.
function subjectOf(tag, { user, entry, mention, reaction, call }) {
  const [conversation, root] = tag.split("/");
  if (reaction) return { conversation, reaction };
  if (call) return { conversation, isRing: true };
  const { mentions = [], replyToUser, thread = root } = entry?.message ?? {};
  const isCall = Boolean(mention) || [replyToUser, ...mentions].includes(user);
  return { conversation, thread: Number(thread ?? 0), isHidden: Boolean(root), isCall };
}

// Every push shows a notification: iPhones end the subscription otherwise. It is quiet if the page
// has told of it, and then keeps the page's text in place of one that it cannot decrypt. What
// names or answers the user has a tag of its own, so that no chatter replaces it.
async function takePush({ title, body, tag: place, navigate, data }) {
  const { conversation, ...subject } = subjectOf(place, data);
  const seq = Number(navigate.match(/#.*\/(\d+)$/)?.[1]);
  const pages = await clients.matchAll({ type: "window" });
  const decrypted = await self.decryptedBody?.({ body, tag: conversation, data });
  const named = await self.decryptedTitle?.({ title, tag: conversation, data });
  const standing = await registration.getNotifications();
  const tag = subject.isCall ? `${place}/call` : place;
  const told = standing.find(
    (one) => one.tag === tag && (one.data?.reaction ?? one.data?.seq) >= (data.reaction ?? seq),
  );
  const isKept = (text) => told && text.endsWith("🔒");
  const shown = registration.showNotification(named ?? (isKept(title) ? told.title : title), {
    body: decrypted ?? (isKept(body) ? told.body : body),
    tag,
    navigate,
    renotify: !told,
    requireInteraction: subject.isRing,
    icon: "icon-192.png",
    data: { seq, ...subject, address: navigate },
  });
  await shelve(data, title).catch((error) => ignoreExpected(error, ...DISCONNECTED));
  for (const page of pages) page.postMessage({ isPushed: true });
  await shown;
}

// A browser that understands declarative notifications hands one over instead of the bytes. Safari
// shows it only when the event is over, so there the event does not wait long for the sync.
addEventListener("push", (event) => {
  const notification = event.notification || event.data.json().notification;
  const { user, test } = notification.data;
  const fetchNews = () => {
    const sync = syncOnce(user);
    if (!event.notification) return sync;
    return Promise.race([sync, new Promise((end) => setTimeout(end, DECLARATIVE_MS))]);
  };
  event.waitUntil(takePush(notification).then(() => test || fetchNews()));
});

// ---- syncs, whose tag is the user's id ----

// The browser repeats a sync that fails.
addEventListener("sync", (event) =>
  event.waitUntil(
    BackgroundSync.run(event.tag).then((isDue) => {
      if (isDue) throw new Failure("The outbox is not sent yet");
    }),
  ),
);
addEventListener("periodicsync", (event) => event.waitUntil(syncOnce(event.tag)));

// ---- notifications ----

addEventListener("notificationclick", (event) => {
  const { address = SCOPE } = event.notification.data || {};
  event.notification.close();
  event.waitUntil(
    clients.matchAll({ type: "window" }).then(([page]) => {
      page?.postMessage({ address });
      return page ? page.focus() : clients.openWindow(address);
    }),
  );
});
