// HTTP calls of the client protocol. Every call answers the parsed body or throws a Problem. All addresses are
// relative to the page, which a proxy may have put below a path of its own.

export class Problem extends Error {
  constructor(status, body) {
    super(body?.detail || body?.title || `the server answered ${status}`);
    this.status = status;
    this.code = body?.code || "internal";
    this.retryAfterMs = Number(body?.retryAfterMs || 0);
  }
}

// One pattern for ids on plain http too, where crypto.randomUUID is missing.
export function uuid() {
  const b = crypto.getRandomValues(new Uint8Array(16));
  b[6] = (b[6] & 0x0f) | 0x40;
  b[8] = (b[8] & 0x3f) | 0x80;
  const h = [...b].map((x) => x.toString(16).padStart(2, "0")).join("");
  return `${h.slice(0, 8)}-${h.slice(8, 12)}-${h.slice(12, 16)}-${h.slice(16, 20)}-${h.slice(20)}`;
}

// An address of the server's, as /media/…, seen from the page.
export const here = (path) => path.replace(/^\/+/, "");

// The socket of the user's home when that is another node of the cluster; null: the page's own server has it.
export function homeOf({ websocketUrl, nodes = [] }) {
  const home = new URL(websocketUrl || "", location.href);
  const isHome = ({ url }) => url && new URL(url, location.href).host === home.host;
  if (home.host === location.host || !nodes.some((node) => !node.self && isHome(node))) return null;
  if (location.protocol === "https:") home.protocol = "wss:";
  return home.href;
}

export class Api {
  constructor() { this.token = null; }

  async call(method, path, body, headers = {}) {
    const init = { method, headers: { ...headers } };
    if (this.token) init.headers.Authorization = `Bearer ${this.token}`;
    if (body instanceof Blob) init.body = body;
    else if (body !== undefined) {
      init.headers["Content-Type"] = "application/json";
      init.body = JSON.stringify(body);
    }
    let response;
    try {
      response = await fetch(path, init);
    } catch {
      throw new Problem(0, { code: "unavailable", detail: "The server cannot be reached." });
    }
    const type = response.headers.get("Content-Type") || "";
    const parsed = type.includes("json") ? await response.json().catch(() => null) : null;
    if (!response.ok) throw new Problem(response.status, parsed);
    return parsed;
  }

  // Whether everybody may make an account. Servers that do not know the question let everybody.
  async isOpen() {
    try { return Boolean((await this.call("GET", "v1/registration"))?.open); } catch { return true; }
  }

  // Whether the server can be reached and serves, apart from sockets.
  async isReady() {
    try { return (await fetch("readyz")).ok; } catch { return false; }
  }

  register(username, password, displayName, invite) {
    return this.call("POST", "v1/accounts", { username, password, ...(displayName && { displayName }), ...(invite && { invite }) });
  }
  signIn(username, password) { return this.call("POST", "v1/sessions", { username, password }); }
  signOut() { return this.call("DELETE", "v1/sessions/current"); }
  refresh() { return this.call("POST", "v1/sessions/current/refresh"); }
  async users(ids) { return (await this.call("GET", `v1/users?ids=${ids.join(",")}`)).users || []; }
  async userNamed(name) {
    const { users } = await this.call("GET", `v1/users?username=${encodeURIComponent(name)}`);
    return users?.[0] || null;
  }
  conversations(left, cursor) {
    const fields = new URLSearchParams({ limit: 100, ...(left && { left }), ...(cursor && { cursor }) });
    return this.call("GET", `v1/conversations?${fields}`);
  }
  conversation(id) { return this.call("GET", `v1/conversations/${id}`); }
  direct(user) { return this.call("POST", "v1/conversations", { kind: "DIRECT", members: [user] }); }
  group(title, members) { return this.call("POST", "v1/conversations", { kind: "GROUP", title, members, cid: uuid() }); }
  openHistory(id, isOpen) { return this.call("PATCH", `v1/conversations/${id}`, { openHistory: isOpen }); }
  leave(id, user) { return this.call("DELETE", `v1/conversations/${id}/members/${user}`); }
  addMember(id, user) { return this.call("PUT", `v1/conversations/${id}/members/${user}`, { role: "MEMBER" }); }
  upload(file) { return this.call("POST", "v1/media", file, { "Content-Type": file.type || "application/octet-stream" }); }
}
