"""Who may see what: a newcomer, a removed member, a stranger and guests ask all there is to ask."""

import json
import re
import uuid
from typing import Any

import pytest
from people import LiveSocket, Person, Site
from rooms import Member
from servers import wait_until


class Curious:
    """Somebody who keeps all that they are told."""

    def __init__(self, person: Person) -> None:
        self.person = person
        self.socket: LiveSocket = self.person.connect()
        self.told = ""

    def call(self, path: str, method: str = "GET", body: object = None) -> Any:
        """Asks over HTTP; a link that an answer holds is followed."""
        answer = self.person.site.call(method, path, body, token=self.person.token)
        self.told += answer.body.decode(errors="replace")
        return answer.json() if answer.status == 200 and answer.body[:1] == b"{" else {}

    def ask(self, frame: dict[str, Any]) -> None:
        """Asks over the socket."""
        self.told += json.dumps(self.socket.ask(frame), ensure_ascii=False)

    def ask_everything(self, room: str, members: list[Person], words: list[str]) -> None:
        """Every question of the protocol that can be about a conversation."""
        place = f"/v1/conversations/{room}"
        self.call(f"/v1/groups/{room}/join", "POST")
        self.call(place, "PATCH", {"open": True})
        self.call(f"{place}/mine", "PATCH", {"pinned": True})
        self.call("/v1/invites", "POST", {"conversation": room})
        self.call("/admin/invites", "POST", {"conversation": room})
        self.call("/admin/settings", "PATCH", {"addGroup": room})
        for member in members:
            report = {"user": member.id, "reason": "x", "conversation": room, "seq": "4"}
            self.call("/v1/reports", "POST", report)
        for path in [
            *(f"/v1/{name}" for name in ("me/account", "friends", "blocks", "invites", "groups")),
            *(f"/admin/{name}" for name in ("server", "settings", "users", "invites", "reports")),
            f"/v1/groups/{room}/entries",
            place,
            f"{place}/members",
            f"{place}/marks",
            "/v1/conversations?limit=200",
            f"{place}/entries?limit=200",
            *(
                f"/v1/{door}/{room}/entries?{way}={seq}"
                for door in ("conversations", "groups")
                for way in ("before", "after", "around")
                for seq in (1, 5, 9, 99)
            ),
        ]:
            self.call(path)
        for word in words:
            self.call(f"/v1/groups?query={word}")
            for query in (word, f'"{word}"', f"in:{word}", f"{word}*"):
                found = self.call(f"/v1/search?q={query}")
                assert word in self.allowed or not found.get("atLeast"), (word, found)
                self.ask({"search": {"q": query}})
        self.call(f"/v1/search?q=&conversation={room}")
        self.call("/v1/search?q=has:file")
        for anchor in ({}, {"before": "9"}, {"after": "0"}, {"around": "4"}):
            self.ask({"pull": {"conversation": room, "limit": 200, **anchor}})
        self.ask({"watch": {"conversations": [room], "users": [m.id for m in members]}})
        message = {"conversation": room, "cid": str(uuid.uuid4()), "text": "x"}
        self.ask({"edit": {**message, "target": "4"}})
        self.ask(
            {
                "erase": {
                    "conversation": room,
                    "cid": str(uuid.uuid4()),
                    "target": "4",
                    "forAll": True,
                }
            }
        )
        self.ask({"ping": {}})
        again = self.person.connect()
        resume = {"epoch": "1", "have": {room: "1"}}
        again.close()
        fresh = LiveSocket(self.person.site, self.person.token, resume)
        self.told += json.dumps(fresh.ask({"ping": {}})) + fresh.all_told
        fresh.close()
        self.told += self.socket.all_told

    allowed: frozenset[str] = frozenset()


def say(person: Person, room: str, word: str, content: bytes | None = None) -> tuple[str, str]:
    """A message, with a file when there is content; its seq and the file's id."""
    media = []
    if content:
        upload = person.site.call("POST", "/v1/media", content, token=person.token)
        media = [{"blob": upload.json()["blob"], "name": f"{word}.txt"}]
    body = {"cid": str(uuid.uuid4()), "text": f"{word} said", "media": media}
    answer = person.site.call("POST", f"/v1/conversations/{room}/entries", body, token=person.token)
    assert answer.status == 201, answer
    return answer.json()["seq"], media[0]["blob"] if media else ""


@pytest.mark.slow
@pytest.mark.usefixtures("members_invite")
def test_canaries(sites: list[Site]) -> None:
    """None of them hears a word that is not for them, whatever they ask."""
    owner = Member(sites[0])
    removed, newcomer, stranger = (Curious(Person(site)) for site in sites)
    guest_elsewhere = Curious(owner.guest(sites[1], owner.group()))
    body = {"kind": "GROUP", "members": [removed.person.id], "title": "robin"}
    room = owner.site.call("POST", "/v1/conversations", body, token=owner.token).json()["id"]
    place = f"/v1/conversations/{room}"

    def edit(seq: str, word: str) -> None:
        ear = owner.connect()
        message = {"conversation": room, "cid": str(uuid.uuid4()), "text": f"{word} edited"}
        assert "sent" in ear.ask({"edit": {**message, "target": seq}})
        ear.close()

    early, early_file = say(owner, room, "wren", b"sparrow in a file")
    other, _ = say(owner, room, "finch")
    owner.site.call("DELETE", f"{place}/members/{removed.person.id}", token=owner.token)
    owner.site.call(
        "PUT", f"{place}/members/{newcomer.person.id}", {"role": "MEMBER"}, token=owner.token
    )
    owner.site.call("PATCH", place, {"title": "heron"}, token=owner.token)
    guest = Curious(owner.guest(sites[2], room))
    owner.invite(conversation=room)
    owner.change("PATCH", f"{place}/mine", {"draft": "osprey"})
    edit(other, "stork")
    _, late_file = say(owner, room, "crane", b"falcon in a file")
    birds = ["robin", "wren", "sparrow", "finch", "heron", "stork", "crane", "falcon", "osprey"]
    before = {"robin", "wren", "sparrow", "finch", "stork", "osprey"}
    wait_until(
        lambda: (
            owner.site.call("GET", "/v1/search?q=crane", token=owner.token).json()["atLeast"] == 1
        ),
        "the search",
    )

    for person, hidden, files in [
        (removed, {"heron", "stork", "crane", "falcon", "osprey"}, [late_file]),
        (newcomer, before, [early_file]),
        (guest, before, [early_file]),
        (guest_elsewhere, set(birds), [early_file, late_file]),
        (stranger, set(birds), [early_file, late_file]),
    ]:
        person.allowed = frozenset(birds) - hidden
        person.ask_everything(room, [owner], birds)
        for blob in files:
            person.call(f"/media/{blob}")
            assert blob not in person.told
            attach = {
                "conversation": room,
                "cid": str(uuid.uuid4()),
                "text": "",
                "media": [{"blob": blob, "name": "x"}],
            }
            assert "error" in person.socket.ask({"send": {**attach, "conversation": room}})
        # What somebody typed comes back to them.
        told = re.sub(r"(q=|in:)\w+", "", person.told)
        heard = {bird for bird in birds if bird in told}
        assert not heard & hidden, heard & hidden
        assert not person.allowed or heard, "the ones who may hear something do"
        person.socket.close()
    assert early != other
