// HTTP calls of the client protocol. Every call answers the parsed body or throws a Problem. All
// addresses are relative to a node, which a proxy may have put below a path of its own.
import { capital } from "../parts/times.js";
import { language, t } from "../parts/words.js";
import { Failure, ignoreExpected } from "./failure.js";
import { request } from "./http.js";
import { nodes, OTHERS } from "./nodes.js";
import { saved } from "./session.js";
import { isWebhook } from "./users.js";

const PATIENCE_MS = 10_000; // for a cluster that elects a leader
const DEADLINE_MS = 60_000;
const UPLOAD_DEADLINE_MS = 600_000;
const SLACK_MS = 5 * 60_000; // A link to a file is renewed so long before its end.
// Signing out clears the cache, which takes https, and in Firefox version 138.
const CAN_CLEAR_CACHE =
  isSecureContext && !(navigator.userAgent.match(/Firefox\/(\d+)/)?.[1] < 138);

// The server's words as a sentence.
export const sentence = (text) => capital(text).replace(/[^.?!]$/, "$&.");

// A path with those of the fields that have a value.
export function withQuery(path, fields) {
  const query = String(new URLSearchParams(Object.entries(fields).filter(([, value]) => value)));
  return query ? `${path}?${query}` : path;
}

const WORDS = {
  invalid_argument: t("refusedInvalid"),
  unauthenticated: t("pleaseSignInAgain"),
  permission_denied: t("refusedDenied"),
  not_found: t("refusedMissing"),
  conflict: t("refusedConflict"),
  gone: t("thisMessageWasErased"),
  too_large: t("refusedLarge"),
  read_only: t("refusedFull"),
  rate_limited: t("refusedFast"),
  quota_exceeded: t("refusedQuota"),
  unavailable: t("unreachable"),
  internal: t("refusedFailed"),
};

// A node of 0.5.0 sends only its sentence, which begins with the field if there is one.
const RELEASED_SENTENCES = {
  second_factor_required: "second factor:",
  older_nodes: "not every node runs this release",
};
const releasedReason = (detail) =>
  Object.entries(RELEASED_SENTENCES).find(([, start]) => detail?.startsWith(start))?.[0];

// The server explains in English. In other languages its explanation follows our words.
export class Problem extends Failure {
  status; // It is 0 if there was no HTTP answer.
  code;
  reason; // It tells errors of one code apart.
  field; // The part of the request that is at fault, as "password".
  retryAfterMs;

  // Without a body, the answer is a proxy's.
  constructor(status, body) {
    const code =
      body?.code || (status === 413 ? "too_large" : status > 501 ? "unavailable" : "internal");
    const words = WORDS[code] || WORDS.unavailable;
    const detail = body?.detail && sentence(body.detail);
    super(!detail ? words : language === "en" ? detail : `${words} (${detail})`);
    this.status = status;
    this.reason = body?.reason ?? releasedReason(body?.detail);
    this.field = body?.field ?? body?.detail?.match(/^([^ :]+): /)?.[1];
    // This refusal ends once the account has a second factor, so it must not count as final.
    this.code = this.reason === "second_factor_required" ? "needs_factor" : code;
    this.retryAfterMs = Number(body?.retryAfterMs || 0);
  }
}

// The words for a lost connection, with the addresses that people can try instead.
export const withOthers = (words) =>
  OTHERS.length && navigator.onLine ? `${words} ${t("otherAddresses")} ${OTHERS.join(" ")}` : words;

export const unreachable = () =>
  Object.assign(new Problem(0, { code: "unavailable" }), {
    message: withOthers(WORDS.unavailable),
  });

// Whether the same request may succeed later.
export const isPassing = ({ code }) =>
  ["offline", "unavailable", "no_quorum", "rate_limited", "needs_factor"].includes(code);

// One pattern for ids on plain http too, where crypto.randomUUID is missing.
export function uuid() {
  const b = crypto.getRandomValues(new Uint8Array(16));
  b[6] = (b[6] & 0x0f) | 0x40;
  b[8] = (b[8] & 0x3f) | 0x80;
  const h = [...b].map((x) => x.toString(16).padStart(2, "0")).join("");
  return `${h.slice(0, 8)}-${h.slice(8, 12)}-${h.slice(12, 16)}-${h.slice(16, 20)}-${h.slice(20)}`;
}

// An address of the server's, as /media/…, at the node that the page talks to. A file that only the
// browser has is at no node. Files reach the browser's cache only on a device that stays signed in.
export function here(path, node = nodes.current) {
  if (path.startsWith("blob:")) return path;
  const isUncached = /^\/media\/.*\?/.test(path) && !(CAN_CLEAR_CACHE && saved()?.stays);
  return node + path.replace(/^\/+/, "") + (isUncached ? "&cache=0" : "");
}

export const hasRunOut = (url) => Number(url.match(/[?&]e=(\d+)/)?.[1]) < Date.now() + SLACK_MS;

// For the error of a picture or a video: whether a move to another node may have mended it.
export async function hasMoved({ target, isTrusted }, path) {
  const src = target.getAttribute("src");
  await nodes.check();
  return !isTrusted || src !== here(path);
}

export class Api {
  token = null;
  onPartial; // It is called when a list may lack items, because a part of the cluster is down.

  // After a 503 nothing was done, so the call is repeated. So it is at another node if its own has
  // failed, except for a POST, which may have been done. `options` are those of fetch, `node` and
  // `deadlineMs`.
  async call(method, path, body, options) {
    const endMs = performance.now() + PATIENCE_MS;
    for (;;) {
      await (method === "POST" ? nodes.check() : nodes.checking);
      const { stay } = nodes;
      try {
        return await nodes.watch(this.callOnce(method, path, body, options));
      } catch (problem) {
        if (problem.status === 0 || problem.status > 501) await nodes.check();
        const mayRepeat =
          (problem.status === 503 && problem.retryAfterMs) ||
          (stay !== nodes.stay && isPassing(problem) && method !== "POST");
        if (!mayRepeat || performance.now() + problem.retryAfterMs > endMs) throw problem;
        await new Promise((resolve) => setTimeout(resolve, problem.retryAfterMs));
      }
    }
  }

  async callOnce(method, path, body, { node, deadlineMs = DEADLINE_MS, ...options } = {}) {
    const deadline = AbortSignal.timeout(body instanceof Blob ? UPLOAD_DEADLINE_MS : deadlineMs);
    const answer = await request(method, path, body, {
      ...options,
      urlOf: (place) => here(place, node),
      token: this.token,
      signal: AbortSignal.any([nodes.stay.signal, deadline]),
    });
    if (!answer) throw unreachable();
    if (!answer.ok) throw new Problem(answer.status, answer.body);
    return answer.body;
  }

  get(path, fields = {}) {
    return this.call("GET", withQuery(path, fields));
  }

  // One part of a list, whose items the answer has under `key`.
  async part(path, key, fields) {
    const answer = await this.get(path, fields);
    if (answer.partial) this.onPartial?.();
    return { items: answer[key] || [], cursor: answer.cursor, isPartial: answer.partial };
  }

  // The array has `isPartial` if one of its parts had.
  async all(path, key, fields) {
    const items = [];
    let part;
    do {
      part = await this.part(path, key, { ...fields, limit: 100, cursor: part?.cursor });
      items.push(...part.items);
      if (part.isPartial) items.isPartial = true;
    } while (part.cursor);
    return items;
  }

  // Who may make an account. Servers that do not know the question let everybody.
  registration() {
    return this.get("v1/registration").catch((error) => ignoreExpected(error) ?? { open: true });
  }

  signOut() {
    return this.call("DELETE", "v1/sessions/current");
  }
  refresh() {
    return this.call("POST", "v1/sessions/current/refresh");
  }
  async users(ids) {
    return (await this.call("GET", `v1/users?ids=${ids.join(",")}`)).users || [];
  }
  async userNamed(username) {
    return (await this.get("v1/users", { username })).users?.[0];
  }
  async usersLike(query) {
    const { users = [] } = await this.get("v1/users", { query, limit: 30 });
    return users.filter((user) => !isWebhook(user));
  }
  invitation(code) {
    return this.get(`v1/invites/${encodeURIComponent(code)}`);
  }
  conversation(id) {
    return this.call("GET", `v1/conversations/${id}`);
  }
  direct(user) {
    return this.call("POST", "v1/conversations", { kind: "DIRECT", members: [user] });
  }
  group(title, members) {
    return this.call("POST", "v1/conversations", { kind: "GROUP", title, members, cid: uuid() });
  }
  changeGroup(id, change) {
    return this.call("PATCH", `v1/conversations/${id}`, change);
  }
  removeMember(id, user) {
    return this.call("DELETE", `v1/conversations/${id}/members/${user}`);
  }
  putMember(id, user, role = "MEMBER") {
    return this.call("PUT", `v1/conversations/${id}/members/${user}`, { role });
  }
  upload(file) {
    return this.call("POST", "v1/media", file, {
      headers: { "Content-Type": file.type || "application/octet-stream" },
    });
  }
}
