// What another app has shared: the user chooses a conversation, and finds it in the composer there.
// Any site can post to the share target, so nothing is sent without the user.
import { go } from "../parts/address.js";
import { avatar, head, row } from "../parts/controls.js";
import { ask, closeDialogs } from "../parts/dialog.js";
import { $, el } from "../parts/dom.js";
import { fetchBoxFor } from "../parts/front.js";
import { Listing } from "../parts/listing.js";
import { nameHas } from "../parts/spelling.js";
import { listed, t } from "../parts/words.js";

const OFFERED = 30;
const FRESH_MS = 600_000; // What nobody has signed in for within this time is dropped.

// Apps put an address into any of the three fields, and some into two.
function textOf(form) {
  const parts = new Set(
    ["title", "text", "url"].map((name) => String(form.get(name) ?? "").trim()),
  );
  const isInOther = (part) => [...parts].some((other) => other !== part && other.includes(part));
  return [...parts].filter((part) => part && !isInOther(part)).join("\n");
}

// The cache stays until the question is answered, since a new version may reload the page.
export async function offerShared(store, tray, cacheName) {
  const shared = await caches.match("share", { cacheName });
  const forget = () => caches.delete(cacheName);
  if (!(Math.abs(Date.now() - shared?.headers.get("X-At-Ms")) < FRESH_MS)) return forget();
  const form = await shared.formData();
  const files = form.getAll("files").filter(({ size }) => size > 0);
  const text = textOf(form);
  if (!text && !files.length) return forget();
  const put = async (c) => {
    closeDialogs();
    if (text) c.draft.type([c.draft.text, text].filter(Boolean).join("\n"));
    go(c.id);
    fetchBoxFor($("pane"));
    await tray.add(files, c, undefined, c);
  };
  const listing = new Listing({
    search: t("findAConversation"),
    empty: t("conversationsAppearHere"),
    read: ({ query }) => ({
      items: store
        .sorted()
        .filter((c) => !store.whyReadOnly(c) && nameHas(store.titleOf(c), query))
        .slice(0, OFFERED),
    }),
    row: (c) => row(head(avatar(store.faceOf(c)), store.titleOf(c), "", () => put(c))),
  });
  const what = files.length ? listed(files.map(({ name }) => name)) : text.slice(0, 200);
  listing.node.classList.add("finder");
  ask(t("shareWith"), [el("blockquote", { class: "cut", dir: "auto" }, what), listing.node]);
  const shown = new AbortController();
  const { signal } = shown;
  store.addEventListener("people", () => listing.load(), { signal });
  $("dialog").addEventListener("close", () => shown.abort(), { signal });
  signal.onabort = forget;
}
