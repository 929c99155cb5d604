// The node that this tab talks to, and the move to another one when it fails. A node is named by
// its URL with a slash at the end. The address that the page came from is named "".
//
// Emits "moved" after a move, and "slow" when a request takes long although the address is ready.
import { ignoreExpected, markExpected } from "./failure.js";

const PATIENCE_MS = 2000;
const SHUNNED_MS = 300_000;

const urls = document.querySelector("meta[name=nodes]").content.split(" ").filter(Boolean);
export const isCluster = urls.length > 0;
// A page with https may not call plain http.
export const NODES = urls
  .map((url) => url.replace(/\/*$/, "/"))
  .filter((url) => URL.canParse(url) && (location.protocol === "http:" || /^https/.test(url)))
  .map((url) => (new URL(url).href === new URL(".", location.href).href ? "" : url));
export const OTHERS = [...new Set(NODES)].filter(Boolean);

export const socketAt = (node) => new URL(`${node}v1/ws`, location.href).href.replace("http", "ws");

// A yes also shows that the node accepts this page's origin.
export async function isReady(node) {
  const response = await fetch(`${node}readyz`, { signal: AbortSignal.timeout(PATIENCE_MS) })
    .catch(markExpected)
    .catch(ignoreExpected);
  return Boolean(response?.ok);
}

class Nodes extends EventTarget {
  current = "";
  home; // The server names this node for the user.
  shunned; // This node is ready, but has refused a socket.
  pardon; // This timer ends that.
  checking;
  waiting = 0; // So many requests are under way.
  heardMs = 0;
  stay = new AbortController(); // It ends the requests to a node that is left.

  // The current node has shown that it lives.
  heard() {
    this.heardMs = performance.now();
  }

  // Returns the request, and checks the node while that gets no answer. A frozen or unplugged node
  // breaks no connection, so nothing else would tell.
  watch(request) {
    if (!isCluster) return request;
    const timer = setInterval(async () => {
      if (performance.now() - this.heardMs > PATIENCE_MS && (await this.check()))
        this.dispatchEvent(new Event("slow"));
    }, PATIENCE_MS);
    this.waiting++;
    return request.finally(() => {
      clearInterval(timer);
      this.waiting--;
    });
  }

  // Moves if the current node is not ready and another one is. Answers whether one is.
  check() {
    if (isCluster)
      this.checking ??= this.choose().finally(() => {
        this.checking = null;
      });
    return this.checking;
  }

  async choose() {
    const { current, shunned, heardMs } = this;
    // On a slow line the question may wait behind other traffic, which is as good as an answer.
    const lives = (await isReady(current)) || heardMs !== this.heardMs;
    if (lives && current !== shunned) return true;
    const others = [...new Set([this.home ?? "", "", ...OTHERS])]
      .filter((node) => node !== current)
      .sort((a, b) => (a === shunned) - (b === shunned));
    for (const [index, answer] of others.map(isReady).entries()) {
      if (!(await answer)) continue;
      this.moveTo(others[index]);
      return true;
    }
    return lives;
  }

  // A proxy before the current node may pass on everything but WebSockets.
  shun() {
    this.shunned = this.current;
    clearTimeout(this.pardon);
    this.pardon = setTimeout(() => {
      this.shunned = undefined;
    }, SHUNNED_MS);
  }

  // Goes to the node that the server names, if that is ready and no request would be lost.
  async goHome(websocketUrl) {
    const home = NODES.find(
      (node) => websocketUrl && socketAt(node) === new URL(websocketUrl).href,
    );
    const mayGo = () => ![undefined, this.current, this.shunned].includes(home) && !this.waiting;
    this.home = home;
    if (mayGo() && (await isReady(home)) && mayGo()) this.moveTo(home);
  }

  moveTo(node) {
    this.current = node;
    this.stay.abort();
    this.stay = new AbortController();
    this.dispatchEvent(new Event("moved"));
  }

  // Where a download or a new page comes from: the page's own address, as long as that serves.
  async source() {
    if (!isCluster || (await isReady(""))) return "";
    if (!this.current) await this.check();
    return this.current;
  }
}

export const nodes = new Nodes();
