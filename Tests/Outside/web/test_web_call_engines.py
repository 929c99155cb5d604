"""Chromium calls Firefox, directly and by each way through the relay."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from calling import RECEIVED, STEER, Way, await_media, calling_browser, received, ring, sign_in
from conftest import Serve
from encrypting import open_conversation
from engines import ENTER, Firefox
from people import PASSWORD, Site
from playwright.sync_api import Browser
from proxies import Certificate
from rooms import named
from servers import wait_until
from tabs import Tabs, press

pytestmark = pytest.mark.slow

PREFERENCES: dict[str, object] = {
    "media.navigator.streams.fake": True,
    "media.navigator.permission.disabled": True,
    "media.peerconnection.ice.loopback": True,
    "media.peerconnection.ice.obfuscate_host_addresses": False,
    "media.autoplay.default": 0,
}
# Marionette's scripts cannot import the page's modules.
NEWEST = f"""() => {{
  const peers = window.connections.slice(-1).map((connection) => ({{ user: "", connection }}));
  const call = {{ peers }};
  return {RECEIVED};
}}"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium with a microphone and a camera."""
    yield from calling_browser()


@pytest.fixture(scope="module")
def firefox(folder: Path) -> Iterator[Firefox]:
    """Firefox with the same."""
    (folder / "calling-firefox").mkdir()
    firefox = Firefox(folder / "calling-firefox", PREFERENCES)
    yield firefox
    firefox.stop()


@pytest.mark.parametrize("way", ["direct", "udp", "tcp", "tls"])
def test_sound_and_video_arrive_on_both_sides(
    way: Way, serve: Serve, certificate: Certificate, tabs: Tabs, firefox: Firefox
) -> None:
    """The lower id makes the offer, so that is Firefox in two of the four calls."""
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    server = serve("--rate-limits", "off", *(files if way == "tls" else []))
    # Firefox speaks TURN over TLS only to a name.
    site = Site(
        f"https://localhost:{server.port}" if way == "tls" else server.url, certificate.trust
    )
    people = [named(site, "Somebody"), named(site, "Somebody")]
    ada, ben = sorted(people, key=lambda one: one.id, reverse=way in {"udp", "tls"})
    ben.say(ben.direct(ada), "Call me")
    firefox.open(site.url)
    firefox.evaluate(STEER.replace("globalThis", "window"), way)
    firefox.shows("#auth-submit", "Sign in")
    firefox.keys("[name=username]", ben.name)
    firefox.keys("[name=password]", PASSWORD + ENTER)
    firefox.shows("#list[aria-busy=false]")
    page = sign_in(tabs, ada, way)
    open_conversation(page, "Somebody")
    ring(page, video=True)
    firefox.press(".ringing .go")

    def in_firefox() -> dict[str, Any]:
        return dict(firefox.evaluate(NEWEST).get("", {}))

    await_media(page, ben, kind="audio")
    await_media(page, ben, kind="video")
    wait_until(
        lambda: all(in_firefox().get(kind) for kind in ("audio", "video")), "Firefox's media"
    )
    assert received(page)[ben.id]["way"] == way
    assert in_firefox()["way"] == way
    press(page, "Hang up")
    wait_until(lambda: not firefox.run("return !!document.getElementById('call-bar')"), "the end")
    firefox.open("about:blank")
