"""Pinned messages."""

import uuid

from people import Site
from rooms import Member


def pin(person: Member, room: str, seq: int | str, method: str = "PUT") -> int:
    """The status that the server answers with."""
    return person.call(method, f"/v1/conversations/{room}/pins/{seq}").status


def pins(person: Member, room: str) -> list[int]:
    """The pinned messages that somebody sees."""
    return [int(seq) for seq in person.get(f"/v1/conversations/{room}").get("pins", [])]


def test_direct(sites: list[Site]) -> None:
    """Both pin; it is heard at once and on resume, may be repeated, and goes with the message."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.direct(ben)
    seq = ada.say(room, "Lunch?")
    ada.await_listed(room)
    live = ada.connect()
    assert [pin(ben, room, seq), pin(ben, room, seq)] == [204, 204]
    entry = live.hears("entry")
    assert entry["pin"] == {"target": str(seq)}
    assert "edit" not in entry
    frame = {"conversation": room, "target": str(seq), "cid": str(uuid.uuid4())}
    assert live.ask({"pin": frame})["sent"]["duplicate"] is True
    live.close()
    assert pins(ada.at(sites[2]), room) == [seq]
    assert [pin(ada, room, seq, "DELETE"), pin(ben, room, seq, "DELETE")] == [204, 204]
    assert pins(ben, room) == []
    live = ada.resume(have={room: entry["seq"]})
    assert live.hears("entry")["pin"] == {"target": str(seq), "remove": True}
    live.close()
    assert pin(ben, room, seq) == 204
    ada.erase(room, seq)
    assert pins(ben, room) == []
    assert [pin(ben, room, seq), pin(ben, room, seq, "DELETE")] == [410, 204]


def test_group(sites: list[Site]) -> None:
    """Admins and owners pin, and nobody learns of a message that they may not read."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(Member(sites[2]))
    early = ada.say(room, "Before Ben")
    assert pin(ben, room, early) == 404
    ada.add(room, ben)
    late = ada.say(room, "Welcome")
    assert pin(ada, room, early) == 204
    assert "pin" not in ben.entry(room, late + 1)
    assert [pin(ben, room, late), pin(ben, room, late, "DELETE")] == [403, 403]
    ada.add(room, ben, "ADMIN")
    assert [pin(ben, room, late), pin(ben, room, early)] == [204, 404]
    assert (pins(ada, room), pins(ben, room)) == ([early, late], [late])
    for nothing in ("0", "-1", "x", str(2**64 - 1), str(2**64)):
        assert pin(ada, room, nothing) == 404
    ada.remove(room, ben)
    assert pins(ben, room) == []
