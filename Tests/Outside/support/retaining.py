"""Groups whose messages expire, and the files that still hold a text."""

import json

from keeping import access, begin, texts
from nodes import Node
from rooms import Member
from servers import wait_until


def retained(owner: Member, *others: Member, **retention: object) -> str:
    """A new group with a retention."""
    body = {"kind": "GROUP", "members": [other.id for other in others], "retention": retention}
    return str(owner.change("POST", "/v1/conversations", body)["id"])


def await_empty(member: Member, room: str) -> None:
    """Waits until all messages have expired. A node looks every ten seconds."""
    wait_until(lambda: not texts(member, room), "the messages expire", 60)


def holders(node: Node, canary: str) -> dict[int, list[str]]:
    """The files in which `magpie admin erasure verify` finds a text, by node."""
    process = begin("admin", "erasure", "verify", canary, "--json", *access(node))
    said = process.communicate(timeout=300)[0]
    lines = [json.loads(line) for line in said.splitlines()]
    assert not any(line["failures"] for line in lines), said
    found = {line["node"]: line["found"] for line in lines if line["found"]}
    assert process.returncode == (1 if found else 0), said
    return found
