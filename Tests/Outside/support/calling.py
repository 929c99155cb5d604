"""Calls between browsers with fake devices, and what the browsers' own statistics say of them.

A test module takes its `browser` fixture from `calling_browser`, and its tabs from `sign_in`.
"""

import json
from collections.abc import Iterator
from typing import Any, Literal

from chromium import launch
from people import Person
from playwright.sync_api import Browser, Page, expect, sync_playwright
from servers import wait_until
from tabs import Tabs, enter, is_listed, press

Way = Literal["direct", "udp", "tcp", "tls"]
OPTIONS = (
    "--use-fake-device-for-media-stream=fps=5",
    "--use-fake-ui-for-media-stream",
    "--allow-loopback-in-peer-connection",
    "--autoplay-policy=no-user-gesture-required",
    "--ignore-certificate-errors",
    "--no-proxy-server",
)
# Small pictures spare the processor. Every way but "direct" leaves the browser only that way to the
# relay. A browser that may go directly would also try the relay's made-up addresses on the real
# network, where they may be somebody's, so it is not told of them.
STEER = """(way) => {
  if (!globalThis.RTCPeerConnection || !navigator.mediaDevices) return;
  const devices = navigator.mediaDevices;
  const open = devices.getUserMedia.bind(devices);
  const small = { width: 160, height: 120, frameRate: 5 };
  const plain = { echoCancellation: false, noiseSuppression: false, autoGainControl: false };
  devices.getUserMedia = ({ audio, video }) =>
    open({ audio: audio && { ...audio, ...plain }, video: video && { ...video, ...small } });
  devices.getDisplayMedia = () => open({ video: small });

  const wanted = { udp: /^turn:.*udp$/, tcp: /^turn:.*tcp$/, tls: /^turns:/ }[way];
  const steer = (given) => !wanted ? given : {
    ...given,
    iceTransportPolicy: "relay",
    iceServers: given.iceServers
      .map((server) => ({ ...server, urls: server.urls.filter((url) => wanted.test(url)) }))
      .filter(({ urls }) => urls.length),
  };
  globalThis.connections = [];
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(given) {
      super(steer(given));
      connections.push(this);
    }
    setConfiguration(given) {
      super.setConfiguration(steer(given));
    }
    async addIceCandidate(given) {
      const isRelayOnly = this.getConfiguration().iceTransportPolicy === "relay";
      if (isRelayOnly || !given.candidate.includes(" typ relay")) await super.addIceCandidate(given);
    }
  };
}"""
IN_PAGE = """async (given) => {
  const { withWords } = await import("./parts/words.js");
  const { current, startCall, joinCall } = await withWords(() => import("./calls/call.js"));
  const call = (globalThis.lastCall = current() ?? globalThis.lastCall);
  return %s;
}"""
RECEIVED = """Promise.all((call?.peers ?? []).map(async ({ user, connection }) => {
  const report = await connection.getStats();
  const all = [...report.values()];
  const inbound = (mid) => all.find((one) => one.type === "inbound-rtp" && one.mid === mid) ?? {};
  const chosen = all.find((one) => one.type === "transport")?.selectedCandidatePairId;
  const pair = report.get(chosen) ?? all.find((one) => one.selected);
  const local = report.get(pair?.localCandidateId);
  return [user, {
    audio: inbound("0").packetsReceived ?? 0,
    energy: inbound("0").totalAudioEnergy ?? 0,
    video: inbound("1").framesDecoded ?? 0,
    screen: inbound("2").framesDecoded ?? 0,
    way: local?.candidateType === "relay" ? local.relayProtocol : local && "direct",
    relay: local?.url,
  }];
})).then(Object.fromEntries)"""


def calling_browser() -> Iterator[Browser]:
    """Chromium with a microphone that beeps and a camera, for a fixture to yield from."""
    expect.set_options(timeout=30_000)
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium, *OPTIONS)
        yield browser
        browser.close()


def steer(page: Page, way: Way = "direct") -> None:
    """Decides which way the media of this tab take, also after a reload."""
    script = f"({STEER})({json.dumps(way)})"
    page.add_init_script(script)
    page.evaluate(script)


def sign_in(tabs: Tabs, person: Person, way: Way = "direct", *, phone: bool = False) -> Page:
    """A new tab in which somebody is signed in and ready for calls."""
    tabs.expected.append("status of 404")  # A signal may be under way when its call ends.
    page = tabs.open(person.site.url, phone=phone)
    steer(page, way)
    enter(page, person.name)
    is_listed(page)
    return page


def ring(page: Page, *, video: bool = False) -> None:
    """Begins a call in the open conversation."""
    page.click("#ring")
    page.locator("#dialog").get_by_label("video").set_checked(video)
    page.click("#dialog-ok")


def tried_ways(page: Page) -> dict[str, bool]:
    """Presses "Test a call" on the Server page, and returns which of its ways work."""
    press(page, "Test a call")
    ways = page.locator("#dialog li")
    expect(ways.first).to_be_visible()
    return {way.locator("b").inner_text(): way.locator(".good").count() > 0 for way in ways.all()}


def ask(page: Page, expression: str, given: object = None) -> Any:
    """Evaluates JavaScript in which `call` is the tab's call, or the last that a test has seen."""
    return page.evaluate(IN_PAGE % expression, given)


def await_state(page: Page, state: str, seconds: float = 30) -> None:
    """Waits until the tab's call is in a state."""
    wait_until(lambda: ask(page, "call?.state") == state, f"the call is {state}", seconds)


def received(page: Page) -> dict[str, dict[str, Any]]:
    """By user: the audio packets and the frames that have come, and the way that they take."""
    return dict(ask(page, RECEIVED))


def await_media(page: Page, *others: Person, kind: str = "audio", seconds: float = 30) -> None:
    """Waits until more audio, energy, video or screen has come from each of the others."""
    lowest: dict[str, float] = {}

    def has_grown() -> bool:
        now = {user: counts[kind] for user, counts in received(page).items()}
        # A new connection counts from zero.
        lowest.update({user: min(count, lowest.get(user, count)) for user, count in now.items()})
        return all(now.get(other.id, 0) > lowest.get(other.id, 0) for other in others)

    wait_until(has_grown, f"{kind} from {len(others)} others", seconds)
