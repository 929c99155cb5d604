// In a cluster, keeps the socket on the node that the server names. That changes when nodes fail
// and return, so the server is asked again with each heartbeat, or with some if they are short.
import { ignoreExpected } from "./failure.js";
import { NODES, nodes } from "./nodes.js";

const REST_MS = 45_000;

// Behind a balancer, the page's own address is none of the nodes.
const isBehindBalancer = () => !nodes.current && !NODES.includes("");

export class Homing {
  link;
  api;
  living; // These nodes were ready at the latest answer during this connection, if there was one.
  isAsking = false;
  restedMs = 0;

  constructor(link) {
    this.link = link;
    this.api = link.api;
    link.addEventListener("ready", () => {
      this.living = undefined;
      this.ask();
    });
    link.addEventListener("pong", () => {
      this.restedMs += link.socket?.heartbeat ?? REST_MS;
      if (this.restedMs < REST_MS) return;
      this.restedMs = 0;
      this.ask(({ websocketUrl }) => nodes.goHome(websocketUrl));
    });
    // A balancer answers for a frozen node, and leaves that node's connections open. So if a node
    // has failed while a request waits, all connections are made anew.
    nodes.addEventListener("slow", async () => {
      if (this.isAsking || !isBehindBalancer()) return;
      this.isAsking = true;
      await this.ask(({ hasLoss }) => hasLoss && nodes.moveTo(""));
      this.isAsking = false;
    });
    if (link.isReady) this.ask();
  }

  async ask(then) {
    if (!this.link.isHolder) return;
    const me = await this.api.get("v1/me").catch(ignoreExpected);
    if (!me) return;
    const living = (me.nodes || []).map(({ id }) => id);
    const hasLoss = !this.living?.every((id) => living.includes(id));
    this.living = living;
    then?.({ ...me, hasLoss });
  }
}
