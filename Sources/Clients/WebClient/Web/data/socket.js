// The WebSocket session: auth with resume, heartbeat, answers by id, and reconnect with full
// jitter. Emits "ready"; "frame" for everything that is no answer; "pong"; "offline" when the
// connection is lost, with whether it was refused before the server had said a word; "denied" when
// the token is no longer good; "stopped" when coming back by itself would not help; "needsFactor"
// when the account must first set up a second factor, after which only `wake` connects again.
import { t } from "../parts/words.js";
import { Problem } from "./api.js";
import { bytesOf } from "./draft.js";
import { Failure, ignoreExpected } from "./failure.js";
import { isCluster, nodes, socketAt } from "./nodes.js";

const FIRST_WAIT = 500;
const LONGEST_WAIT = 15000;
const QUICK_TRIES = isCluster ? 4 : 0; // for the other nodes to elect their leaders
const ANSWER_WAIT = 20000;
const READY_WAIT = 15000;
export const offline = () => Object.assign(new Failure(t("noConnectionNow")), { code: "offline" });

export class Socket extends EventTarget {
  api;
  homing;
  resume;
  ws;
  limits;
  answers = new Map(); // id of a request → {resolve, reject, timer}
  nextId = 1;
  failures = 0;
  waitMs = 0; // The server has asked for this pause before the next connection.
  heartbeat;
  timer;
  readyTimer;
  beatTimer;
  isExpected = false; // The node has said that it is ready for this connection.
  isGreeted = false;
  isReady = false;
  isClosed = false;
  needsFactor = false;
  wake;
  unplugged;
  moved;

  // `home` is the address of the socket that the server has named for the user, if any.
  // `resume` answers {epoch, position, have, usersMs} or null; it is told the server's time.
  constructor(api, home, resume) {
    super();
    this.api = api;
    this.homing = nodes.goHome(home);
    this.resume = resume;
    this.wake = () => {
      if (!this.isReady && (this.timer || this.needsFactor)) this.connect();
    };
    this.unplugged = () => {
      if (this.isReady) this.drop();
    };
    this.moved = () => {
      if (!this.ws) return;
      this.isExpected = false;
      this.drop();
      this.connect();
    };
    nodes.addEventListener("moved", this.moved);
    addEventListener("online", this.wake);
    addEventListener("offline", this.unplugged);
    this.connect();
  }

  async connect() {
    clearTimeout(this.timer);
    this.timer = null;
    this.needsFactor = false;
    await this.homing;
    this.isExpected = await nodes.check();
    if (this.isClosed) return;
    const ws = new WebSocket(socketAt(nodes.current), ["magpie.v1.json"]);
    this.ws = ws;
    this.isGreeted = false;
    this.readyTimer = setTimeout(() => this.drop(), READY_WAIT);
    ws.onmessage = (event) => {
      if (ws === this.ws) this.receive(JSON.parse(event.data));
    };
    ws.onclose = (event) => {
      if (ws === this.ws) this.lost(event.code);
    };
    nodes.watch(
      new Promise((resolve) => {
        for (const type of ["message", "close"]) ws.addEventListener(type, resolve, { once: true });
      }),
    );
  }

  receive(frame) {
    nodes.heard();
    if (frame.hello) return this.authenticate(frame.hello);
    if (frame.closing) this.waitMs = Number(frame.closing.waitMs || 0);
    const waiting = frame.id !== undefined && this.answers.get(frame.id);
    if (!waiting) return this.emit("frame", frame);
    this.answers.delete(frame.id);
    clearTimeout(waiting.timer);
    if (frame.error) waiting.reject(new Problem(0, frame.error));
    else waiting.resolve(frame);
  }

  async authenticate(hello) {
    this.isGreeted = true;
    this.heartbeat = Number(hello.heartbeatSeconds || 45) * 1000;
    this.limits = hello.limits;
    const { limits, serverTimeMs } = hello;
    const clockAheadMs = Number(serverTimeMs) - Date.now();
    const resume = this.resume(Number(serverTimeMs));
    try {
      const { ready } = await this.request(
        { auth: { token: this.api.token, ...(resume && { resume }) } },
        true,
      );
      clearTimeout(this.readyTimer);
      this.isReady = true;
      this.failures = 0;
      this.emit("ready", { ...ready, limits, serverTimeMs, clockAheadMs });
      this.beat();
    } catch (error) {
      ignoreExpected(error);
      if (error.code === "needs_factor") this.needsFactor = true;
      if (error.code === "unauthenticated") this.deny(t("pleaseSignInAgain"));
      else if (error.code !== "offline" && this.ws) this.drop();
    }
  }

  // Sends a frame and answers with the frame that repeats its id.
  request(frame, isAuth = false) {
    const answer = new Promise((resolve, reject) => {
      if (!isAuth && !this.isReady) return reject(offline());
      const id = String(this.nextId++);
      const text = JSON.stringify({ id, ...frame });
      // The server would close the socket, and again after each return.
      if (bytesOf(text) > this.limits.frameBytes)
        return reject(new Problem(0, { code: "too_large" }));
      const timer = setTimeout(() => this.drop(), ANSWER_WAIT);
      this.answers.set(id, { resolve, reject, timer });
      this.send(text);
    });
    return nodes.watch(answer);
  }

  // Sends a frame that wants no answer; lost when offline.
  tell(frame) {
    if (this.isReady) this.send(JSON.stringify(frame));
  }

  // A socket that is closing takes no frame. Its close event follows, and ends all requests.
  send(text) {
    if (this.ws.readyState === WebSocket.OPEN) this.ws.send(text);
  }

  beat() {
    clearTimeout(this.beatTimer);
    this.beatTimer = setTimeout(
      async () => {
        if (!this.isReady) return;
        try {
          const { pong } = await this.request({ ping: {} });
          this.emit("pong", pong);
          this.beat();
        } catch (error) {
          ignoreExpected(error);
          if (error.code !== "offline" && this.ws) this.drop();
        }
      },
      this.heartbeat * (0.6 + 0.3 * Math.random()),
    );
  }

  // Gives the connection up at once; a dead peer would never finish a close handshake.
  drop(code) {
    this.ws?.close(code);
    this.lost(1006);
  }

  lost(code) {
    this.ws = null;
    this.isReady = false;
    clearTimeout(this.beatTimer);
    clearTimeout(this.readyTimer);
    const answers = [...this.answers.values()];
    this.answers.clear();
    for (const { reject, timer } of answers) {
      clearTimeout(timer);
      reject(offline());
    }
    if (this.isClosed) return;
    if (this.needsFactor) return this.emit("needsFactor");
    if (code === 4500) return this.deny(t("pleaseSignInAgain"));
    if (code === 4501) return this.deny(t("accountIsDisabled"));
    if (code === 4502) return this.deny(t("deviceWasSignedOut"));
    if (code > 4502) {
      this.close();
      return this.emit("stopped", t("notUnderstood"));
    }
    const ceiling = Math.min(
      LONGEST_WAIT,
      FIRST_WAIT * 2 ** Math.max(0, this.failures++ - QUICK_TRIES),
    );
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.connect(), (this.waitMs || 0) + Math.random() * ceiling);
    this.waitMs = 0;
    if (this.isExpected && !this.isGreeted) nodes.shun();
    this.emit("offline", { isRefused: !this.isGreeted });
  }

  deny(message) {
    this.close();
    this.emit("denied", message);
  }

  close() {
    this.isClosed = true;
    nodes.removeEventListener("moved", this.moved);
    removeEventListener("online", this.wake);
    removeEventListener("offline", this.unplugged);
    clearTimeout(this.timer);
    this.drop(1000);
  }

  emit(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
}
