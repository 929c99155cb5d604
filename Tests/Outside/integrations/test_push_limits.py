"""Pushes stay within what the push services of real browsers take."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from people import Site
from push_service import PushService, Reply
from pushes import LOOPBACK, metric, settle
from rooms import Member
from servers import Server


@pytest.fixture(scope="module")
def site(folder: Path) -> Iterator[Site]:
    server = Server(folder / "limited-pusher", *LOOPBACK, "--rate-limits", "off")
    yield server.sites[0]
    server.stop()


def test_pushes_have_no_topic(site: Site) -> None:
    """FCM delays pushes that have one."""
    with PushService() as service:
        bob = Member(site)
        inbox = service.subscribe(bob)
        bob.change("POST", "/v1/push-subscriptions/test")
        assert "Topic" not in inbox.next().headers


def test_every_push_fits_firefox_on_android(site: Site) -> None:
    with PushService() as service:
        ann, bob = Member(site), Member(site)
        inbox = service.subscribe(bob, page="https://chat.example.org/" + "p" * 480)
        inbox.body_bytes_max = 2800
        texts = ["a" * count for count in (700, 900, 1300, 1750, 2700, 9000)]
        texts += ["я" * 610, "字" * 405, '"\n' * 900 + "."]
        for text in texts:
            ann.say(ann.group(bob, title="t" * 200), text)
        photos = [(ann.upload(b"%d" % n, "image/png")["blob"], "photo.png") for n in range(8)]
        ann.say(ann.group(bob), "", *photos)
        settle(site, service)
        assert len(inbox.pushes) == len(inbox.requests) == len(texts) + 1


def test_a_push_that_is_too_large_comes_again_in_short(site: Site) -> None:
    with PushService() as service:
        ann, bob = Member(site), Member(site)
        narrow, closed = service.subscribe(bob), service.subscribe(bob.device(site))
        narrow.body_bytes_max = 1000
        closed.replies += [Reply(413)] * 3
        refused = metric(site, 'push_requests_total{outcome="refused"}')
        room = ann.direct(bob)
        ann.say(room, "я" * 900)
        settle(site, service)
        assert narrow.bodies == ["я" * 126 + "…"]
        assert narrow.pushes[0].notification["tag"] == room
        assert len(closed.requests) == 2
        assert metric(site, 'push_requests_total{outcome="refused"}') == refused + 1


@pytest.mark.slow
def test_a_push_that_windows_throttles_comes_again(site: Site) -> None:
    with PushService() as service:
        ann, bob = Member(site), Member(site)
        throttled, refusing = service.subscribe(bob), service.subscribe(bob.device(site))
        throttled.replies.append(Reply(406, retry_after=2))
        refusing.replies.append(Reply(406))
        ann.say(ann.direct(bob), "hello")
        assert throttled.next(20).at - throttled.requests[0].at >= 2
        assert len(refusing.requests) == 1
