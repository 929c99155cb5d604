"""What people do in conversations, each call at the node of their choice."""

import copy
import time
import uuid
from typing import Any, Self
from urllib.parse import quote, urlencode

from people import PASSWORD, Answer, LiveSocket, Person, Site
from servers import Server, wait_until

HOUR_MS = 3_600_000


class Caller:
    """Whoever has a token: a user or the operator."""

    invites = "/admin/invites"

    def __init__(self, site: Site, token: str) -> None:
        self.site, self.token = site, token

    def at(self, site: Site) -> Self:
        """The same person, at another node."""
        other = copy.copy(self)
        other.site = site
        return other

    def call(
        self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None
    ) -> Answer:
        """A request in their name, repeated as the server asks while it elects a leader."""
        end = time.monotonic() + 30
        while True:
            answer = self.site.call(method, path, body, token=self.token, headers=headers)
            if answer.status != 503 or time.monotonic() > end:
                return answer
            time.sleep(int(answer.json()["retryAfterMs"]) / 1000)

    def get(self, path: str) -> Any:
        """What an address shows them."""
        answer = self.call("GET", path)
        assert answer.status == 200, (path, answer)
        return answer.json()

    def change(self, method: str, path: str, body: object = None) -> Any:
        """A change that is taken."""
        answer = self.call(method, path, body)
        assert answer.status in (200, 201, 204), (method, path, body, answer)
        return answer.json() if answer.body else None

    def status(self, method: str, path: str, body: object = None) -> int:
        """The status with which a request is answered."""
        return self.call(method, path, body).status

    def every(self, path: str, field: str, limit: int = 200) -> list[Any]:
        """A whole list, page by page."""
        items, cursor = [], ""
        while True:
            page = self.get(f"{path}?limit={limit}{cursor}")
            assert len(page.get(field, [])) <= limit
            items += page.get(field, [])
            if "cursor" not in page:
                return items
            cursor = f"&cursor={page['cursor']}"

    def invite(self, **terms: object) -> str:
        """The code of a new invitation."""
        return str(self.change("POST", self.invites, terms)["code"])

    def guest(self, site: Site, room: str) -> "Member":
        """A guest whom they invite to a group for an hour."""
        return Member(site, site.admit_guest(self.invite(conversation=room, guestUntilMs=HOUR_MS)))

    def manage(self, person: Person, action: str) -> Any:
        """Does something to an account, as an operator."""
        return self.change("POST", f"/admin/users/{person.name}/{action}")


class Member(Person, Caller):
    """Somebody who talks to others."""

    invites = "/v1/invites"

    def device(self, site: Site, password: str = PASSWORD) -> "Member":
        """The same person, signed in once more."""
        return Member(site, site.sign_in(self.name, password))

    def finds(self, query: str) -> list[str]:
        """The ids of the people whom they find."""
        return [user["id"] for user in self.get(f"/v1/users?query={quote(query)}").get("users", [])]

    def hits(self, query: str) -> list[str]:
        """The texts of the messages that they find, sorted."""
        hits = self.get(f"/v1/search?q={quote(query)}").get("hits", [])
        return sorted(hit["entry"]["message"]["text"] for hit in hits)

    def presence(self, other: Person) -> Any:
        """What they see of somebody's presence."""
        return self.get(f"/v1/presence?users={other.id}")["presence"][0]

    def befriend(self, other: "Member") -> None:
        """Asks somebody, who accepts."""
        self.change("PUT", f"/v1/friends/{other.id}")
        other.change("PUT", f"/v1/friends/{self.id}")

    def configure(self, room: str, **settings: object) -> Any:
        """Changes a group for all its members."""
        return self.change("PATCH", f"/v1/conversations/{room}", settings)

    def roles(self, room: str) -> dict[str, str]:
        """The members of a conversation, by id."""
        members = self.every(f"/v1/conversations/{room}/members", "members")
        return {member["user"]: member["role"] for member in members}

    def group(self, *others: Person, title: str = "") -> str:
        """A new group of their own."""
        body = {"kind": "GROUP", "members": [other.id for other in others], "title": title}
        return str(self.change("POST", "/v1/conversations", body)["id"])

    def listed(self, left: str = "false") -> list[str]:
        """Their conversations, in the order of the list."""
        page = self.get(f"/v1/conversations?limit=200&left={left}")
        return [room["id"] for room in page.get("conversations", [])]

    def await_listed(self, room: str) -> None:
        """Waits until a conversation that just began is in their list."""
        wait_until(lambda: room in self.listed(), "a new conversation in the list")

    def add(self, room: str, other: Person, role: str = "MEMBER") -> None:
        """Lets somebody in, or gives them a role."""
        self.change("PUT", f"/v1/conversations/{room}/members/{other.id}", {"role": role})

    def remove(self, room: str, other: Person) -> None:
        """Puts somebody out; themselves, to leave."""
        self.change("DELETE", f"/v1/conversations/{room}/members/{other.id}")

    def upload(self, content: bytes, kind: str = "image/png") -> Any:
        """A file that no message shows yet."""
        answer = self.call("POST", "/v1/media", content, {"Content-Type": kind})
        assert answer.status == 201, answer
        return answer.json()

    def say(self, room: str, text: str, *files: tuple[str, str]) -> int:
        """A message with files, each a blob and its name; returns its seq."""
        media = [{"blob": blob, "name": name} for blob, name in files]
        body = {"cid": str(uuid.uuid4()), "text": text, "media": media}
        return int(self.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])

    def _revise(self, kind: str, room: str, target: int, **content: object) -> None:
        change = {"conversation": room, "target": str(target), "cid": str(uuid.uuid4()), **content}
        live = self.connect()
        answer = live.ask({kind: change})
        live.close()
        assert "sent" in answer, answer

    def edit(self, room: str, target: int, text: str) -> None:
        """Says something else instead, without files."""
        self._revise("edit", room, target, text=text)

    def erase(self, room: str, target: int) -> None:
        """Takes a message back, for all."""
        self._revise("erase", room, target, forAll=True)

    def entry(self, room: str, seq: int) -> Any:
        """An entry as they see it; nothing when they don't."""
        page = self.get(f"/v1/conversations/{room}/entries?around={seq}&limit=3")
        return next((entry for entry in page["entries"] if int(entry["seq"]) == seq), None)

    def link(self, room: str, seq: int) -> str:
        """Where they load the first file of a message."""
        return str(self.entry(room, seq)["message"]["media"][0]["url"])

    def resume(self, **known: object) -> LiveSocket:
        """A live connection that goes on where an earlier one was."""
        return LiveSocket(self.site, self.token, {"epoch": "1", **known})


def react(person: Member, room: str, seq: int, emoji: str, *, remove: bool = False) -> Any:
    """What the server answers to a reaction."""
    live = person.connect()
    change = {"conversation": room, "target": str(seq), "cid": str(uuid.uuid4()), "emoji": emoji}
    answer = live.ask({"react": {**change, "remove": remove}})
    live.close()
    return answer


def search(person: Member, query: str, room: str, **fields: object) -> Any:
    """What the search box of a conversation answers."""
    asked = urlencode({"q": query, "conversation": room, "limit": 100, **fields})
    return person.get(f"/v1/search?{asked}")


def hits(answer: Any) -> list[str]:
    """The texts found, the oldest first."""
    return [hit["entry"]["message"].get("text", "") for hit in reversed(answer.get("hits", []))]


def named(site: Site, name: str) -> Member:
    """A new user who is shown under this name."""
    return Member(site, site.register(displayName=name))


def new_operator(server: Server) -> Member:
    """An account with the rights of an operator."""
    olga = Member(server.sites[0])
    Caller(olga.site, server.operator_token).change("POST", f"/admin/users/{olga.id}/make-admin")
    return olga
