"""What the server stores of a call, and how it pushes the ring."""

import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from people import Site
from push_service import PushService
from pushes import LOOPBACK, settle
from rooms import HOUR_MS, Member
from servers import Server, wait_until

RING = {"rings": True, "video": True}


@pytest.fixture(scope="module")
def pusher(folder: Path) -> Iterator[Site]:
    server = Server(folder / "ring-pusher", *LOOPBACK)
    yield server.sites[0]
    server.stop()


def place(caller: Member, room: str, call: object = RING) -> int:
    """Sends a call, and returns its seq."""
    body = {"text": "📞 Call", "call": call}
    return int(caller.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])


def end(person: Member, room: str, seq: int, *participants: Member, length_ms: int = 0) -> int:
    """The status with which the end of a call is answered."""
    body = {"lengthMs": length_ms, "participants": [each.id for each in participants]}
    return person.status("POST", f"/v1/conversations/{room}/entries/{seq}/call/end", body)


def shown(reader: Member, room: str, seq: int) -> Any:
    """The call in a message, if it has one."""
    return reader.entry(room, seq)["message"].get("call")


def test_from_the_ring_to_the_erasure(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.direct(ben)
    ben.say(room, "Call me")
    ada.await_listed(room)
    with ada.connect() as caller, ben.connect() as callee:
        frame = {"conversation": room, "cid": str(uuid.uuid4()), "text": "📞 Call", "call": RING}
        seq = int(caller.ask({"send": frame})["sent"]["seq"])
        assert callee.hears("entry")["message"]["call"] == RING
        assert caller.ask({"send": frame})["sent"]["duplicate"]
        assert caller.attempt("send", **frame | {"call": {"rings": True}}) == "conflict"
        assert [end(ada, room, seq, ada, length_ms=7), end(ben, room, seq, ben)] == [204, 204]
        how = {"lengthMs": "7", "participants": [ada.id]}
        assert callee.hears("entry")["callEnded"] == {"target": str(seq), **how}
        assert callee.attempt("endCall", conversation=room, target=seq) == "sent"
    view = ben.at(sites[2]).get(f"/v1/conversations/{room}")
    assert (view["head"], view["unread"]) == (str(seq + 1), "1")
    page = ben.get(f"/v1/conversations/{room}/entries?changes=false")
    assert page["entries"][-1]["message"] == {
        "text": "📞 Call",
        "call": RING | {"end": how},
        "revision": str(seq + 1),
    }
    ada.erase(room, seq)
    assert shown(ben, room, seq) is None
    assert ben.entry(room, seq + 1)["callEnded"] == {"target": str(seq)}
    assert end(ben, room, seq) == 410


def test_what_is_refused_or_ignored(site: Site) -> None:
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    plain = ada.say(room, "Hello")
    seq = place(ada, room, RING | {"end": {"lengthMs": 5}})
    assert shown(ben, room, seq) == {"video": True}, "a stranger does not ring"
    entries = f"/v1/conversations/{room}/entries"
    for target in (plain, seq):
        ada.change("PATCH", f"{entries}/{target}", {"text": "Other", "call": RING})
    assert [shown(ben, room, plain), shown(ben, room, seq)] == [None, {"video": True}]
    for reply in ("replyTo", "thread"):
        assert ada.status("POST", entries, {"text": "x", "call": {}, reply: plain}) == 400
    assert end(ada, room, plain) == 400
    assert end(ada, room, seq, *[ada] * 101) == 400
    assert end(ada, room, seq, length_ms=2**63) == 400
    assert [end(Member(site), room, seq), end(ada, room, 99)] == [404, 404]


def test_rings_have_a_limit_of_their_own(pusher: Site) -> None:
    ada = Member(pusher)
    room = ada.group(Member(pusher))
    body = {"text": "📞 Call", "call": RING}
    statuses = [ada.status("POST", f"/v1/conversations/{room}/entries", body) for _ in range(20)]
    assert statuses[:10] == [201] * 10
    assert 429 in statuses
    assert shown(ada, room, place(ada, room, {})) == {}


def test_a_ring_is_pushed_once_and_before_earlier_messages(pusher: Site) -> None:
    with PushService() as service:
        ada, ben = Member(pusher), Member(pusher)
        inbox = service.subscribe(ben)
        room, calm = ada.group(ben), ada.group(ben)
        with ada.connect() as live:
            send = {"conversation": room, "text": "Pick up"}
            live.post({"send": send | {"cid": str(uuid.uuid4())}})
            sent = live.ask({"send": send | {"cid": str(uuid.uuid4()), "call": RING}})["sent"]
        place(ada, calm, {})
        settle(pusher, service)
        ring, *others = inbox.pushes
        assert ring.notification["tag"] == f"{room}/ring"
        assert ring.notification["data"]["call"] is True
        assert ring.notification["data"]["entry"]["seq"] == sent["seq"]
        assert 30 < int(ring.headers["TTL"]) <= 45
        assert ring.headers["Urgency"] == "high"
        assert {push.notification["tag"]: push.notification["body"] for push in others} == {
            room: "Pick up",
            calm: "📞 Call",
        }
        assert all("call" not in push.notification["data"] for push in others)
        assert [push.headers["TTL"] for push in others] == ["86400"] * 2


def test_blocks_muting_and_quiet_hours_stop_the_ring(pusher: Site) -> None:
    with PushService() as service:
        ada, *callees = (Member(pusher) for _ in range(5))
        _, blocking, muting, quiet = callees
        inboxes = [service.subscribe(callee) for callee in callees]
        room = ada.group(*callees)
        later = int(time.time() * 1000) + HOUR_MS
        blocking.change("PUT", f"/v1/blocks/{ada.id}")
        muting.change("PATCH", f"/v1/conversations/{room}/mine", {"mutedUntilMs": later})
        quiet.change("PATCH", "/v1/me/availability", {"pausedUntilMs": later})
        place(ada, room)
        settle(pusher, service)
        assert [len(inbox.requests) for inbox in inboxes] == [1, 0, 0, 0]


def test_a_ring_is_tried_again_only_while_it_lasts(pusher: Site) -> None:
    with PushService() as service:
        ada, ben = Member(pusher), Member(pusher)
        inbox = service.subscribe(ben)
        rooms = [ada.group(ben) for _ in range(3)]
        service.answering.clear()
        _, ended, erased = (place(ada, room) for room in rooms)
        wait_until(lambda: len(inbox.requests) == 3, "the first tries")
        assert end(ada, rooms[1], ended, ada) == 204
        ada.erase(rooms[2], erased)
        service.answering.set()
        settle(pusher, service)
        assert [push.notification["tag"] for push in inbox.pushes] == [f"{rooms[0]}/ring"]
