"""Three people with keys, and what the server answers when they write under a key epoch."""

from collections.abc import Iterator
from contextlib import contextmanager

from keyholders import HeldEpoch, Keyholder
from people import Answer, Site

CONFLICT, STALE = (409, "conflict"), (409, "stale_key_epoch")
DONE, SENT, REPEATED = (204, ""), (201, ""), (200, "")
Trio = tuple[Keyholder, Keyholder, Keyholder]


def outcome(answer: Answer) -> tuple[int, str]:
    """The status, and the code of a refusal."""
    return answer.status, answer.json()["code"] if answer.status >= 400 else ""


def trio(sites: list[Site]) -> Trio:
    """Three people with identities, each at a node of their own."""
    ann, bob, carl = (Keyholder(site).set_up() for site in sites)
    return ann, bob, carl


def place(room: str) -> str:
    """The address of a conversation."""
    return f"/v1/conversations/{room}"


@contextmanager
def unchanged(member: Keyholder, room: str) -> Iterator[None]:
    """Meanwhile, the conversation gets no entry, no member and no key."""

    def state() -> object:
        view = member.get(place(room))
        return view["head"], view.get("encryption"), member.roles(room), member.key_epochs(room)

    before = state()
    yield
    assert state() == before


def write_under(held: HeldEpoch, writer: Keyholder) -> tuple[int, str]:
    """What becomes of a new message under a key epoch."""
    return outcome(writer.post(held.epoch.conversation, held.send(writer.keys, "Hello")))
