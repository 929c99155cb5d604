// "Test a call": two connections in this page try to reach each other through the server's relay,
// by each way that a call would be offered.
import { iceServersOf } from "../calls/relay.js";
import { Failure, ignoreExpected } from "../data/failure.js";
import { row, rows, tile } from "../parts/controls.js";
import { ask } from "../parts/dialog.js";
import { dots, el } from "../parts/dom.js";
import { t } from "../parts/words.js";

const LIMIT_MS = 10_000;

// Answers whether a message has passed from one connection to the other.
async function passes(server) {
  const configuration = { iceServers: [server], iceTransportPolicy: "relay" };
  const [a, b] = [new RTCPeerConnection(configuration), new RTCPeerConnection(configuration)];
  let timer;
  const outcome = new Promise((resolve) => {
    timer = setTimeout(resolve, LIMIT_MS, false);
    const channel = a.createDataChannel("test");
    channel.onopen = () => channel.send("test");
    b.ondatachannel = (event) => event.channel.addEventListener("message", () => resolve(true));
  });
  const described = exchangeDescriptions(a, b);
  const passTo = (other) => (event) =>
    described
      .then(() => event.candidate && other.addIceCandidate(event.candidate))
      .catch((error) => ignoreExpected(error, "InvalidStateError", "OperationError"));
  a.onicecandidate = passTo(b);
  b.onicecandidate = passTo(a);
  try {
    await described;
    return await outcome;
  } finally {
    clearTimeout(timer);
    a.close();
    b.close();
  }
}

async function exchangeDescriptions(a, b) {
  await a.setLocalDescription();
  await b.setRemoteDescription(a.localDescription);
  await b.setLocalDescription();
  await a.setRemoteDescription(b.localDescription);
}

function wayOf(url, ownPort) {
  const [, scheme, address, port, transport] = url.match(/^(\w+):(.+:(\d+))\?transport=(\w+)$/);
  const protocol = scheme === "turns" ? "TLS" : transport.toUpperCase();
  // The clients' port is open for TCP, or this page would not be here.
  const isShared = protocol !== "UDP" && Number(port) !== ownPort;
  const remedy = isShared ? t("callTestProxy") : t("callTestOpenPort", { port, protocol });
  return { name: `${protocol} · ${address}`, remedy };
}

function wayRow({ name, remedy }, works) {
  const state = el("small", { class: works ? "good" : "bad" });
  state.textContent = works ? t("callTestWorks") : t("callTestFails");
  const words = el("span", {}, el("b", {}, name), state, !works && el("small", {}, remedy));
  return row(tile(works ? "check" : "x"), words);
}

function verdictOf(results) {
  if (results.every(Boolean)) return t("callTestAll");
  return results.some(Boolean) ? t("callTestSome") : t("callTestNone");
}

export async function testCall(api) {
  if (!globalThis.RTCPeerConnection) throw new Failure(t("callTestUnsupported"));
  const relay = await api.call("POST", "admin/test-call");
  const { urls, ...credentials } = iceServersOf(relay).find(({ username }) => username);
  const verdict = el("p", { role: "status" }, dots(), " ", t("callTestRunning"));
  const list = rows();
  const warning = !isSecureContext && el("p", { class: "notice" }, t("callTestInsecure"));
  ask(t("testACall"), [warning, verdict, list]);
  const results = await Promise.all(urls.map((url) => passes({ urls: [url], ...credentials })));
  list.append(...urls.map((url, index) => wayRow(wayOf(url, relay.port), results[index])));
  verdict.textContent = verdictOf(results);
}
