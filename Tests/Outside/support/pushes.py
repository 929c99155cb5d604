"""Lets a server push to this machine, and waits until it has."""

import re
import uuid

from people import Site
from push_service import PushService
from rooms import Member
from servers import wait_until
from spread import shards_at

LOOPBACK = ("--push-host", "127.0.0.1")


def metric(site: Site, name: str) -> int:
    text = site.call("GET", "/metrics").body.decode()
    found = re.search(rf"^magpie_{re.escape(name)} (\d+)$", text, re.MULTILINE)
    assert found, name
    return int(found[1])


def settle(site: Site, pushes: PushService) -> None:
    """Waits until all that was sent so far is pushed, or passed over."""
    sender, receiver = Member(site), Member(site)
    inbox = pushes.subscribe(receiver)
    sender.say(sender.direct(receiver), "the last")
    inbox.next()
    nodes = sender.get("/v1/me").get("nodes", [])
    sites = [Site(node["url"]) for node in nodes] if len(nodes) > 1 else [site]
    # Each leader pushes in rounds of its own, so with spread rows each needs a last message.
    shards = [
        each for each in shards_at(site) if "slots" in each and each.get("kind") != "accounts"
    ]
    leaders = {each["leader"] for each in shards if each.get("kind")}
    while leaders:
        room = sender.group(receiver)
        slot = uuid.UUID(room).int >> 114
        [leader] = [
            each["leader"] for each in shards if each["slots"][0] <= slot <= each["slots"][1]
        ]
        if leader in leaders:
            leaders.remove(leader)
            sender.say(room, "the last")
            inbox.next()
    wait_until(lambda: all(metric(each, "push_waiting") == 0 for each in sites), "no push waits")
