"""Founds and grows clusters, splits their shards, and finds conversations in a chosen shard."""

import uuid
from collections import Counter
from collections.abc import Sequence
from typing import Any

from keeping import Chat, admin
from nodes import Node
from people import Site
from rooms import Caller, Member
from servers import wait_until
from spread import await_spread
from zones import ZoneNode, Zones

HALF = 8_192


def enlist(zones: Zones, count: int, **settings: object) -> list[ZoneNode]:
    """New nodes that have not started."""
    for number in range(1, count + 1):
        zones.enlist(number).settings.update(settings)
    return list(zones.nodes)


def found(zones: Zones, count: int, **settings: object) -> list[ZoneNode]:
    """The running nodes of a new cluster, or a single server."""
    for number in range(1, count + 1):
        zones.enlist(number).settings.update(settings)
    if count == 1:
        del zones.nodes[0].settings["cluster"]
    zones.start()
    return list(zones.nodes)


def split(node: Node, shard: int = 1, slot: int = HALF, status: int = 0) -> str:
    return admin(node, "split", "--shard", str(shard), "--slot", str(slot), status=status)


def grow(zones: Zones, *numbers: int) -> None:
    for node in [zones.enlist(number) for number in numbers]:
        node.start()
        admin(zones.nodes[0], "add-node", *node.addresses)
    zones.start()


def await_plan(nodes: Sequence[Node]) -> None:
    """Waits until these nodes, and no others, have sets, and nothing is left to do."""
    seen: dict[str, Any] = {}

    def is_done() -> bool:
        seen.update(nodes[0].read("/admin/plan"))
        holders = Counter(number for share in seen["files"] for number in share["nodes"])
        return not seen["steps"] and sorted(holders) == [node.number for node in nodes]

    try:
        wait_until(is_done, "the files are spread", 400)
    except AssertionError as error:
        error.add_note(str(seen))
        raise


def spread(nodes: Sequence[Node]) -> list[Any]:
    """Turns the learners off, and returns the shards once only their voters hold them."""
    admin(nodes[0], "placement", "set", "--learners", "off")
    operator = Caller(nodes[0].site, (nodes[0].data / "operator-token").read_text().strip())
    return await_spread(operator, [node.site for node in nodes])


def is_in(shard: Any, room: str) -> bool:
    return bool(shard["slots"][0] <= uuid.UUID(room).int >> 114 <= shard["slots"][1])


def chat_in(shard: Any, site: Site) -> Chat:
    while not is_in(shard, (chat := Chat(site)).room):
        pass
    return chat


def group_in(shard: Any, owner: Member, other: Member, title: str) -> str:
    while not is_in(shard, room := owner.group()):
        pass
    owner.configure(room, title=title)
    owner.add(room, other)
    other.await_listed(room)
    return room
