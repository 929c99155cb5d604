// A server with two groups, in which Ada uses the client and Ben writes. It answers frames and
// HTTP calls, and pushes nothing: a test decides which entries arrive, and in which order.

export const ADA = { id: "ada", username: "ada" };

export class Server {
  epoch = "1";
  logs = { garden: [], kitchen: [] };
  marks = []; // what the socket has told
  calls = []; // the HTTP calls other than GET, as [method, path, body]
  fields = {}; // further fields of each conversation
  intercept = () => {}; // It sees the URL of each call, and may answer [status, body] instead.

  constructor() {
    globalThis.fetch = async (url, init) => {
      const [status, body] = (await this.intercept(url, init)) ?? this.#call(url, init);
      const type = typeof body === "object" ? "application/json" : "text/html";
      return {
        status,
        ok: status < 300,
        headers: new Map([["Content-Type", type]]),
        arrayBuffer: async () => new TextEncoder().encode(JSON.stringify(body)),
      };
    };
  }

  append(fields, conversation = "garden") {
    const log = this.logs[conversation];
    const seq = log.length + 1;
    const m = (log.at(-1)?.m ?? 0) + Number(Boolean(fields.message));
    log.push({ conversation, seq, m, atMs: seq, from: "ben", cid: `cid ${seq}`, ...fields });
    return structuredClone(log.at(-1));
  }

  // Ben writes so many messages, whose texts are their seqs.
  write(count) {
    const say = () => this.append({ message: { text: String(this.logs.garden.length + 1) } });
    return Array.from({ length: count }, say);
  }

  texts(conversation = "garden") {
    return this.logs[conversation].flatMap(({ message }) => message?.text ?? []);
  }

  view(id) {
    const last = this.logs[id].at(-1);
    const counts = { head: last?.seq ?? 0, m: last?.m ?? 0, read: 0, unread: last?.m ?? 0 };
    return { id, kind: "GROUP", role: "MEMBER", floor: 1, last, ...counts, ...this.fields };
  }

  // ---- the socket ----

  tell({ mark }) {
    this.marks.push(...(mark?.marks ?? []));
  }

  async request({ pull, send, erase }) {
    if (pull) return { page: this.#page(pull.conversation, pull) };
    const { conversation, cid, ...body } = send ?? erase;
    return { sent: this.#store(conversation, cid, send ? { message: body } : { erase: body }) };
  }

  #store(conversation, cid, fields) {
    const old = this.logs[conversation].find((entry) => entry.cid === cid);
    const { seq, m, atMs } = old ?? this.append({ ...fields, cid, from: ADA.id }, conversation);
    return { conversation, cid, seq, m, atMs, duplicate: Boolean(old) };
  }

  #page(conversation, { after, before, around, limit, changes }) {
    const log = this.logs[conversation];
    const end = Number(before ?? log.length + 1) - 1;
    if (changes && !after && !around) {
      const all = log.slice(0, end).filter(({ message }) => message);
      const entries = structuredClone(all.slice(-limit));
      const moreBefore = all.length > entries.length;
      return { entries, moreBefore, firstSeq: moreBefore ? entries[0].seq : 1, lastSeq: end };
    }
    const first = Math.max(0, after ?? (around ? around - 1 - (limit >> 1) : end - limit));
    const entries = structuredClone(log.slice(first, Math.min(end, first + Number(limit))));
    return { entries, moreBefore: first > 0, more: entries.at(-1)?.seq < log.length };
  }

  // ---- HTTP ----

  #call(url, { method, headers, body }) {
    const { pathname, searchParams } = new URL(url, location);
    const [, , topic, id, part] = pathname.split("/");
    const query = Object.fromEntries(searchParams);
    if (method !== "GET") this.calls.push([method, pathname, body]);
    if (topic === "me" && !id) return [200, { user: ADA }];
    if (topic !== "conversations") return [200, {}];
    if (!id) return [200, { conversations: Object.keys(this.logs).map((one) => this.view(one)) }];
    if (method === "GET") return [200, part ? this.#page(id, query) : this.view(id)];
    if (method !== "POST" || part !== "entries") return [204];
    return [201, this.#store(id, headers["Idempotency-Key"], { message: JSON.parse(body) })];
  }
}
