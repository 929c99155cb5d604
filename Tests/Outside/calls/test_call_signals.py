"""What the server passes on between the devices in a call, and whom it gives a seat there."""

import base64
import os
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from conftest import Keep, Serve, StartNodes
from people import Answer, LiveSocket, Site
from relays import Relay, Upstream
from rooms import Caller, Member
from servers import wait_until

LARGEST = 32 << 10


def peer(person: Member) -> dict[str, str]:
    return {"user": person.id, "device": person.session["device"]}


class Call:
    """A call that somebody has just begun."""

    def __init__(self, caller: Member, room: str) -> None:
        body = {"cid": str(uuid.uuid4()), "text": "Call", "call": {"rings": False}}
        self.room = room
        self.seq = int(caller.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])

    def post(self, person: Member, part: str, body: object) -> Answer:
        path = f"/v1/conversations/{self.room}/entries/{self.seq}/call/{part}"
        return person.call("POST", path, body)

    def attempt(self, person: Member, data: bytes, **whom: object) -> Answer:
        return self.post(person, "signals", {"data": base64.b64encode(data).decode(), **whom})

    def signal(self, person: Member, data: bytes, **whom: object) -> None:
        answer = self.attempt(person, data, **whom)
        assert answer.status == 204, answer

    def seat(self, person: Member, *others: Member) -> Any:
        answer = self.post(person, "seat", {"peers": [peer(other) for other in others]})
        assert answer.status == 200, answer
        return answer.json()

    def await_refusal(self, person: Member, status: int) -> None:
        """A node may allow a seat until it has applied what ends it."""
        wait_until(lambda: self.post(person, "seat", {}).status == status, f"status {status}")
        assert self.attempt(person, b"still here").status == status

    def await_peers(self, person: Member, asked: list[Member], left: list[Member]) -> None:
        expected = [peer(one) for one in left]
        wait_until(lambda: self.seat(person, *asked).get("peers", []) == expected, "the peers")


def heard(live: LiveSocket) -> bytes:
    return base64.b64decode(live.hears("signal")["data"])


def test_signals_reach_those_for_whom_they_are(sites: list[Site]) -> None:
    """Each socket's next signal shows that it has not got those in between."""
    ada, ben, eve = (Member(site) for site in sites)
    phone, tablet, stranger = ada.device(sites[1]), ben.device(sites[2]), Member(sites[1])
    assert ada.get("/v1/me")["calls"]
    call, offer = Call(ada, ada.group(ben, eve)), os.urandom(LARGEST)
    with (
        phone.connect() as at_phone,
        ben.connect() as at_ben,
        tablet.connect() as at_tablet,
        eve.connect() as at_eve,
        stranger.connect() as at_stranger,
    ):
        call.signal(ada, offer, to=peer(ben))
        assert at_ben.hears("signal") == {
            "conversation": call.room,
            "seq": str(call.seq),
            **peer(ada),
            "toDevice": peer(ben)["device"],
            "data": base64.b64encode(offer).decode(),
        }
        call.signal(ada, b"answered", toSelf=True)
        assert heard(at_phone) == b"answered"
        call.signal(ada, b"psst", to=peer(stranger))
        call.signal(ada, b"here")
        for live in (at_phone, at_ben, at_tablet, at_eve):
            assert heard(live) == b"here"
        assert '"signal"' not in at_stranger.told()
    call.await_refusal(stranger, 404)
    entries = ada.get(f"/v1/conversations/{call.room}/entries")["entries"]
    assert int(entries[-1]["seq"]) == call.seq


def test_a_seat_has_credentials_for_one_node(sites: list[Site], operator: Caller) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    call = Call(ada, ada.group(ben))
    seats = [call.seat(ada.at(site), ben) for site in sites]
    assert all(seat["peers"] == [peer(ben)] and not seat["isRelayOnly"] for seat in seats)
    (node,) = {seat["relay"]["node"] for seat in seats}
    assert bool(node) == (sites[0].url != sites[1].url)
    relays = [seats[0]["relay"], call.seat(ben)["relay"], Call(ada, call.room).seat(ada)["relay"]]
    relays.append(operator.change("POST", "/admin/test-call"))
    assert len({relay["credential"] for relay in relays}) == len(relays)
    assert 500 < int(relays[-1]["expiresMs"]) / 1000 - time.time() <= 600
    assert ada.status("POST", "/admin/test-call") == 403


@pytest.mark.usefixtures("members_invite")
def test_a_guest_hides_all_addresses(sites: list[Site]) -> None:
    ada = Member(sites[0])
    room = ada.group()
    guest = ada.guest(sites[1], room)
    call = Call(ada, room)
    assert call.seat(ada)["isRelayOnly"]
    assert call.seat(guest)["isRelayOnly"]
    ada.remove(room, guest)
    wait_until(lambda: not call.seat(ada)["isRelayOnly"], "direct paths")


@pytest.mark.parametrize(
    ("how", "status"), [("removed", 404), ("disabled", 401), ("signed out", 401)]
)
def test_a_seat_is_lost(sites: list[Site], operator: Caller, how: str, status: int) -> None:
    ada, ben, eve = (Member(site) for site in sites)
    call = Call(ada, ada.group(ben, eve))
    assert call.seat(eve, ada, ben)["peers"] == [peer(ada), peer(ben)]
    ways: dict[str, Callable[[], object]] = {
        "removed": lambda: ada.remove(call.room, ben),
        "disabled": lambda: operator.manage(ben, "disable"),
        "signed out": lambda: ben.change("DELETE", "/v1/sessions/current"),
    }
    ways[how]()
    call.await_refusal(ben, status)
    call.await_peers(eve, [ada, ben], [ada])


def test_a_block_parts_two_people(sites: list[Site]) -> None:
    """It ends a direct call. In a group, both go on with the others."""
    ada, ben, eve = (Member(site) for site in sites)
    direct, call = Call(ada, ada.direct(ben)), Call(eve, eve.group(ada, ben))
    assert direct.seat(ben, ada)["peers"] == [peer(ada)]
    ada.change("PUT", f"/v1/blocks/{ben.id}")
    for one, other in ((ada, ben), (ben, ada)):
        direct.await_refusal(one, 403)
        call.await_peers(one, [other, eve], [eve])
        with other.connect() as live:
            call.signal(one, b"offer", to=peer(other))
            call.signal(one, b"here")
            call.signal(eve.at(one.site), b"from Eve")
            assert heard(live) == b"from Eve"


def test_somebody_who_is_added_during_a_call_may_join(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group()
    call, erased = Call(ada, room), Call(ada, room)
    ada.add(room, ben)
    assert call.seat(ben, ada)["peers"] == [peer(ada)]
    call.await_peers(ada, [ben], [ben])
    call.signal(ben, b"here")
    entries = ben.get(f"/v1/conversations/{room}/entries")["entries"]
    assert all(int(entry["seq"]) > erased.seq for entry in entries)
    # The end is a change to the message, so it is left to those who may read that.
    assert call.post(ben, "end", {"participants": [ben.id]}).status == 404
    assert call.post(ada, "end", {"participants": [ada.id, ben.id]}).status < 300
    ada.erase(room, erased.seq)
    for over in (call, erased):
        over.await_refusal(ben, 404)


def test_only_a_call_that_goes_on_has_seats(sites: list[Site]) -> None:
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    ended, erased, text, unwritten = (Call(ada, room) for _ in range(4))
    assert ended.seat(ben)
    assert erased.seat(ben)
    assert ended.post(ada, "end", {"participants": [ada.id]}).status < 300
    ada.erase(room, erased.seq)
    text.seq, unwritten.seq = ada.say(room, "No call"), 1_000
    for call in (ended, erased, text, unwritten):
        call.await_refusal(ben, 404)
        assert call.post(ben, "seat", {}).json()["reason"] == "call_over"


def test_sizes_and_rates_are_bounded(serve: Serve) -> None:
    site = serve().sites[0]
    ada, ben = Member(site), Member(site)
    call = Call(ada, ada.group(ben))
    assert call.attempt(ada, bytes(LARGEST + 1), to=peer(ben)).status == 413
    assert call.attempt(ada, bytes(1025)).status == 413
    assert call.attempt(ada, b"", to=peer(ben), toSelf=True).status == 400
    assert call.attempt(ada, b"", to={"user": ben.id}).status == 400
    assert call.post(ada, "seat", {"peers": [peer(ben)] * 9}).status == 400
    # This is more than it takes to connect to four others.
    for size in [12_000] * 8 + [300] * 80:
        call.signal(ada, bytes(size), to=peer(ben))
    assert any(call.attempt(ada, bytes(LARGEST), to=peer(ben)).status == 429 for _ in range(200))
    call.signal(ben, bytes(1024))
    assert ada.say(call.room, "Messages have their own limit")


def test_signals_come_through_a_relay(own_folder: Path, keep: Keep) -> None:
    keep(node := Upstream(own_folder))
    keep(relay := Relay(own_folder, node.url))
    relay.await_link()
    ada, ben = Member(relay.site), Member(relay.site)
    call, offer = Call(ada, ada.direct(ben)), os.urandom(LARGEST)
    assert call.seat(ben, ada)["peers"] == [peer(ada)]
    with ben.connect() as live:
        call.signal(ada, offer, to=peer(ben))
        assert heard(live) == offer
        call.signal(ada, b"here")
        assert heard(live) == b"here"


@pytest.mark.slow
def test_a_flood_closes_no_socket(site: Site) -> None:
    """Ben reads nothing meanwhile. He loses signals, and neither his socket nor a message."""
    ada, ben = Member(site), Member(site)
    call, count = Call(ada, ada.direct(ben)), 500
    with ben.connect() as live:
        for _ in range(count):
            call.signal(ada, os.urandom(LARGEST), to=peer(ben))
        ada.say(call.room, "Still there?")
        assert live.hears("entry")["message"]["text"] == "Still there?"
        assert 0 < live.told().count('"signal"') < count


@pytest.mark.slow
def test_a_large_group_hears_by_watching_or_taking_part(sites: list[Site]) -> None:
    ada, ben, eve = (Member(site) for site in sites)
    idle, blocker = Member(sites[1]), Member(sites[2])
    blocker.change("PUT", f"/v1/blocks/{ada.id}")
    room = ben.group(ada, eve, idle, blocker)
    for _ in range(252):
        ben.add(room, Member(sites[0]))
    call = Call(ada, room)
    assert call.seat(ada)["isRelayOnly"]
    with (
        ben.connect() as watching,
        eve.connect() as taking_part,
        idle.connect() as elsewhere,
        blocker.connect() as blocking,
    ):
        for live in (watching, blocking):
            assert "error" not in live.ask({"watch": {"conversations": [room]}})
        call.signal(eve, b"Eve")
        assert heard(watching) == heard(taking_part) == heard(blocking) == b"Eve"
        call.signal(ada, b"Ada")
        assert heard(watching) == heard(taking_part) == b"Ada"
        assert blocking.told().count('"signal"') == 1
        assert '"signal"' not in elsewhere.told()


def test_calls_can_be_turned_off(serve: Serve) -> None:
    server = serve("--calls", "off")
    ada = Member(server.sites[0])
    path = f"/v1/conversations/{ada.group()}"
    assert "calls" not in ada.get("/v1/me")
    for answer in (
        ada.call("POST", f"{path}/entries", {"text": "Call", "call": {"rings": True}}),
        ada.call("POST", f"{path}/entries/1/call/signals", {}),
        ada.call("POST", f"{path}/entries/1/call/seat", {}),
        Caller(ada.site, server.operator_token).call("POST", "/admin/test-call"),
    ):
        assert (answer.status, answer.json()["reason"]) == (403, "calls_off")


@pytest.mark.slow
def test_a_call_moves_once_when_its_node_dies(start_nodes: StartNodes) -> None:
    """No outage is answered as a refusal, and the call stays when the node comes back."""
    nodes = start_nodes().all
    ada, ben = Member(nodes[0].site), Member(nodes[1].site)
    call = Call(ada, ada.direct(ben))
    path = f"/v1/conversations/{call.room}/entries/{call.seq}/call/seat"

    def named(site: Site) -> str | None:
        answer = site.call("POST", path, {"peers": [peer(ben)]}, token=ada.token)
        if answer.status in (503, 504):
            return None
        assert answer.json().get("peers") == [peer(ben)], answer
        return str(answer.json()["relay"]["node"])

    url = call.seat(ada)["relay"]["node"]
    (first,) = (node for node in nodes if node.site.url == url)
    others = [node for node in nodes if node is not first]
    first.kill()
    choices = [{node.site.url} for node in others]
    wait_until(lambda: {named(node.site) for node in others} in choices, "another node")
    second = call.seat(ada.at(others[0].site))["relay"]["node"]
    first.start()
    first.await_ready()

    def agree() -> bool:
        call.signal(ben.at(others[0].site), b"here")
        return {named(node.site) for node in nodes} == {second}

    wait_until(agree, "the same node everywhere")
    for node in others:
        node.kill()
    answer = first.site.call("POST", path, {"peers": [peer(ben)]}, token=ada.token)
    assert answer.status in (200, 503, 504), answer
