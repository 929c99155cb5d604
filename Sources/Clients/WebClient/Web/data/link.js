// One socket for all tabs of a session. It has the methods and events of a Socket.
//
// The tab that had the focus last holds the socket and serves the others. A tab in the background
// would be a bad holder: browsers slow its timers, and phones freeze it. Without Web Locks (plain
// http), each tab has its own.
import { uuid } from "./api.js";
import { Failure, ignoreExpected, messageOf } from "./failure.js";
import { offline, Socket } from "./socket.js";

const EVENTS = ["ready", "frame", "pong", "offline", "denied", "stopped", "needsFactor"];
const ANSWER_MS = 25_000;

export class Link extends EventTarget {
  api;
  home;
  resume;
  name;
  socket = null; // Only the holder has one.
  channel;
  greeting;
  answers = new Map(); // id of a request to the holder → {resolve, reject}
  waiting; // This controller withdraws the claim to the socket.
  isReady = false;
  isTaking = false;
  isClosed = false;
  // Until the server tells.
  limits = { textBytes: 16_384, mediaBytes: 2 ** 31, mediaPerMessage: 20 };

  // `resume` is as for a Socket.
  constructor(api, { user, device, home }, resume) {
    super();
    this.api = api;
    this.home = home;
    this.resume = resume;
    this.name = `magpie-socket-${device || user.id}`;
  }

  get isHolder() {
    return Boolean(this.socket);
  }

  start() {
    if (!navigator.locks) return this.hold();
    this.channel = new BroadcastChannel(this.name);
    this.channel.onmessage = ({ data }) => this.receive(data);
    addEventListener("focus", () => this.isHolder || this.isTaking || this.claim(true));
    this.claim(document.hasFocus());
    this.post({ newcomer: true });
  }

  // Takes the socket from its holder, or waits until that tab closes.
  claim(steal) {
    this.waiting?.abort();
    this.waiting = new AbortController();
    this.isTaking = steal;
    let isGranted = false;
    navigator.locks
      .request(this.name, steal ? { steal } : { signal: this.waiting.signal }, () => {
        isGranted = true;
        this.isTaking = false;
        this.hold();
        return new Promise(() => {});
      })
      .catch((error) => {
        // An AbortError says that another tab or a later claim has taken over.
        ignoreExpected(error);
        if (!isGranted) return;
        this.socket.close();
        this.socket = null;
        this.claim(false);
      });
  }

  hold() {
    if (this.isClosed) return;
    this.spread("offline", {});
    this.socket = new Socket(this.api, this.home, this.resume);
    for (const type of EVENTS)
      this.socket.addEventListener(type, ({ detail }) => this.spread(type, detail));
  }

  close() {
    this.isClosed = true;
    this.isReady = false;
    this.socket?.close();
    if (this.channel) this.channel.onmessage = null;
  }

  wake() {
    this.socket?.wake();
  }

  tell(frame) {
    if (this.socket) this.socket.tell(frame);
    else if (this.isReady) this.post({ tell: frame });
  }

  request(frame) {
    if (this.socket) return this.socket.request(frame);
    if (!this.isReady) return Promise.reject(offline());
    const id = uuid();
    const timer = setTimeout(() => this.answers.get(id).reject(offline()), ANSWER_MS);
    this.post({ request: frame, id });
    return new Promise((resolve, reject) => this.answers.set(id, { resolve, reject })).finally(
      () => {
        clearTimeout(timer);
        this.answers.delete(id);
      },
    );
  }

  // The server tells only other sockets of what this one does. This tells all tabs, as if it had.
  echo(frame) {
    this.spread("frame", frame);
  }

  // ---- between the tabs ----

  post(message) {
    this.channel?.postMessage(message);
  }

  spread(type, detail) {
    this.post({ type, detail });
    this.emit(type, detail);
  }

  emit(type, detail) {
    if (type === "ready")
      Object.assign(this, {
        isReady: true,
        limits: detail.limits,
        greeting: { ...detail, changed: [], complete: false },
      });
    else if (type !== "frame" && type !== "pong") {
      this.isReady = false;
      for (const { reject } of this.answers.values()) reject(offline());
    }
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }

  receive({ type, detail, newcomer, greeting, tell, request, id, answer, error }) {
    if (answer) this.answers.get(id)?.resolve(answer);
    else if (error) this.answers.get(id)?.reject(Object.assign(new Failure(), error));
    else if (!this.socket) {
      if (type) this.emit(type, detail);
      else if (greeting && !this.isReady) this.emit("ready", greeting);
    } else if (type === "frame") this.emit(type, detail);
    else if (newcomer && this.isReady) this.post({ greeting: this.greeting });
    else if (tell) this.socket.tell(tell);
    else if (request) {
      this.socket.request(request).then(
        (frame) => this.post({ id, answer: frame }),
        (problem) =>
          this.post({
            id,
            error: {
              message: messageOf(problem),
              code: problem.code,
              retryAfterMs: problem.retryAfterMs,
            },
          }),
      );
    }
  }
}
