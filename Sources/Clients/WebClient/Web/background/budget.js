// The calls of one background sync, within its budget.
//
// They go by HTTP. A socket would show the user as online, and move their "last seen".
import { Failure } from "../data/failure.js";
import { request } from "../data/http.js";

const BUDGET = { ms: 20_000, requests: 100, bytes: 2_000_000 };
const PATIENCE_MS = 5000; // for one node, while there are others

// The error for whatever a later sync may get past.
const brokenOff = (reason, status) => Object.assign(new Failure(reason), { status });

// An answer without JSON is a proxy's, and says nothing about the request.
const isConclusive = (answer) => answer?.status === 204 || (answer?.status < 500 && answer.body);

export class BudgetedApi {
  #token;
  #nodes;
  #endMs = performance.now() + BUDGET.ms;
  #requests = 0;
  #bytes = 0;
  isDenied = false; // The token is no longer good.

  constructor({ token, nodes }) {
    this.#token = token;
    this.#nodes = [...nodes];
  }

  get(path) {
    return this.call("GET", path);
  }

  // Answers the body, or null if the server refuses for good. A node that fails is not asked again,
  // and the call is repeated at the next one.
  async call(method, path, body, options) {
    for (;;) {
      const leftMs = Math.floor(this.#endMs - performance.now());
      if (leftMs <= 0 || this.#requests >= BUDGET.requests || this.#bytes >= BUDGET.bytes)
        throw brokenOff("The budget is used up");
      const [node, ...others] = this.#nodes;
      const answer = await request(method, path, body, {
        ...options,
        urlOf: (place) => node + place,
        token: this.#token,
        cache: "no-store",
        signal: AbortSignal.timeout(others.length ? Math.min(leftMs, PATIENCE_MS) : leftMs),
      });
      this.#requests += 1;
      this.#bytes += answer?.bytes ?? 0;
      if (isConclusive(answer)) {
        this.isDenied = answer.status === 401;
        if (this.isDenied || answer.status === 429) throw brokenOff(answer.body.code);
        return answer.ok ? (answer.body ?? {}) : null;
      }
      if (!others.length) throw brokenOff(`${node} is unavailable`, answer?.status);
      this.#nodes = others;
    }
  }
}
