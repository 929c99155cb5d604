"""A call in an encrypted conversation, whose signals the server can neither read nor forge."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from calling import ask, await_media, await_state, calling_browser, ring, steer
from encrypting import holders, open_conversation, unlocked
from encryption_formats import Keys, Route, b64, unb64
from keeping import entries
from people import Site
from playwright.sync_api import Browser, Request, expect
from rooms import Caller
from servers import wait_until
from tabs import Tabs, press, sees

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium with a microphone and a camera."""
    yield from calling_browser()


def test_signals_are_sealed_and_forged_ones_are_ignored(site: Site, tabs: Tabs) -> None:
    """The test reads and writes signals by the manual, with the token of Ben's browser."""
    ada, ben = holders(site, "Ada", "Ben")
    room = ada.direct(ben)
    held = ada.renew(room)
    ben.tell(room, "Call me")
    caller, callee = unlocked(tabs, ada), unlocked(tabs, ben)
    tabs.expected.append("status of 404")  # A signal may be under way when its call ends.
    sent: list[Any] = []

    def note(request: Request) -> None:
        if request.url.endswith("/call/signals"):
            sent.append(request.post_data_json)

    caller.on("request", note)
    for page in (caller, callee):
        steer(page)
    open_conversation(caller, "Ben")
    ring(caller)
    press(callee, "Accept")
    await_media(caller, ben)
    await_media(callee, ada)

    seq = ask(caller, "call.seq")
    assert ben.contents(room)[seq]
    assert entries(ben, room)[-1]["message"]["call"]["rings"]
    own = (seq, ada.id, ask(caller, "call.local.device"))
    descriptions = ""
    for body in sent:
        data, to = unb64(body["data"]), body.get("to")
        assert b"fingerprint" not in data
        assert b"candidate" not in data
        route: Route = (*own, to["user"], to["device"]) if to else own
        descriptions += held.epoch.open_signal(held.key, route, data).get("sdp", "")
    assert "a=fingerprint:" in descriptions

    session = callee.evaluate("JSON.parse(sessionStorage.getItem('magpie.session'))")
    route = (seq, ben.id, session["device"])
    left = {"kind": "left", "stamp": 2**52}
    muted = {"kind": "here", "stamp": 2**51, "joinedMs": 1, "isMuted": True}
    for data in (
        json.dumps(left).encode(),
        held.epoch.seal_signal(held.key, Keys(ben.id), route, left),
        held.epoch.seal_signal(held.key, ada.keys, route, left),
        held.epoch.seal_signal(held.key, ben.keys, (seq - 1, *route[1:]), left),
        # This one is true. Its stamp is lower, so it counts only if none of the others has.
        held.epoch.seal_signal(held.key, ben.keys, route, muted),
    ):
        path = f"/v1/conversations/{room}/entries/{seq}/call/signals"
        Caller(site, session["token"]).change("POST", path, {"data": b64(data)})
    wait_until(lambda: ask(caller, "call.peers[0]?.isMuted"), "the true signal")
    await_media(caller, ben)

    press(callee, "Hang up")
    await_state(caller, "ended")


def test_a_locked_device_says_why_it_cannot_join(site: Site, tabs: Tabs) -> None:
    """It could not seal a signal, so it would wait for the others in vain."""
    ada, ben = holders(site, "Ada", "Ben")
    room = ada.direct(ben)
    held = ada.renew(room)
    ben.tell(room, "Call me")
    page = tabs.sign_in(ben)
    assert ada.post(room, held.send(ada.keys, "Call") | {"call": {"rings": True}}).status == 201
    press(page, "Accept")
    sees(page, "Enter your recovery phrase on this device first.")
    expect(page.locator("#call-bar")).to_have_count(0)
