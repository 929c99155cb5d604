"""A load on the conversations of one shard is split and moved without a command.

Two cores cannot reach the default threshold, so the test lowers it and the damping times, and
prints them. MAGPIE_STEADY_SECONDS says how long nothing may move afterwards: by default 600.
"""

import os
import time
import uuid
from contextlib import ExitStack
from functools import partial

import pytest
from keeping import Chat, admin
from servers import wait_until
from sharding import await_plan, found, grow
from zones import meanwhile, send

pytestmark = [pytest.mark.slow, pytest.mark.timed]

STEADY_SECONDS = int(os.environ.get("MAGPIE_STEADY_SECONDS", "600"))
# The meters remember 30 seconds.
WINDOW_SECONDS = 35
CHATS = 40


def placement(node):
    return {share["shard"]: share["nodes"] for share in node.operator.get("/admin/plan")["files"]}


def held(node):
    return {shard["shard"]: shard for shard in node.ask("shards") if shard["role"] != "remote"}


def apply_time(node):
    """The share of the time in which a node applies the commands of its own shards."""
    own, shards = held(node), node.operator.get("/admin/load")["shards"]
    return sum(shard["busyRatio"] for shard in shards if shard["shard"] in own)


def busiest_share(nodes):
    times = [apply_time(node) for node in nodes]
    return max(times) / sum(times)


def chats_in(slots, nodes):
    chats = []
    while len(chats) < CHATS:
        chat = Chat(nodes[len(chats) % len(nodes)].site)
        if slots[0] <= uuid.UUID(chat.room).int >> 114 <= slots[1]:
            chats.append(chat)
    return chats


def lower_thresholds(holders):
    """Puts the threshold between the holders' load and what half of the shard would leave."""
    lane = min(node.operator.get("/admin/load")["busyRatio"] for node in holders)
    work = min(apply_time(node) for node in holders)
    assert work > 0.025, "half of the load must exceed the least gain, which is 1 %"
    busy, gain = round(100 * (lane - work / 4)), max(1, round(100 * work / 4))
    options = f"--busy {busy} --gain {gain} --sustain 15s --cooldown 60s --warmup 10s"
    print(f"lanes are {lane:.1%} busy, {work:.1%} with commands; placement set {options}")
    admin(holders[0], "placement", "set", *options.split())


def await_rest(node):
    """Waits until the plan has been empty for as long as the meters remember."""
    begun = empty_since = time.monotonic()
    while time.monotonic() < empty_since + WINDOW_SECONDS:
        if steps := node.operator.get("/admin/plan")["steps"]:
            empty_since = time.monotonic()
            assert empty_since < begun + 600, steps
        time.sleep(1)


def test_a_hot_shard_is_split_and_moved_and_then_rests(zones):
    first = found(zones, 3)[0]
    grow(zones, 4, 5, 6)
    nodes = list(zones.nodes)
    admin(first, "placement", "set", "--learners", "off")
    await_plan(nodes)
    start = placement(first)
    assert sorted(number for each in start.values() for number in each) == [
        1,
        2,
        3,
        4,
        5,
        6,
    ]
    holders = [node for node in nodes if node.number in start[1]]
    chats = chats_in(held(holders[0])[1]["slots"], nodes)

    with ExitStack() as load:
        for index, chat in enumerate(chats):
            load.enter_context(meanwhile(partial(send, chat, nodes[index % len(nodes)])))
        time.sleep(WINDOW_SECONDS)
        before, begun = busiest_share(nodes), time.monotonic()
        assert placement(first) == start
        lower_thresholds(holders)
        wait_until(
            lambda: "shard 1 splits" in admin(first, "hot"),
            "hot tells of the split",
            120,
        )
        wait_until(lambda: len(placement(first)) > len(start), "the shard is split", 300)
        await_rest(first)
        after, settled = busiest_share(nodes), placement(first)
        print(f"the busiest node's share of apply time: {before:.1%}, then {after:.1%}")
        print(
            f"after {time.monotonic() - begun:.0f} s",
            admin(first, "plan"),
            admin(first, "hot"),
        )
        assert after <= before * 2 / 3

        end = time.monotonic() + STEADY_SECONDS
        while time.monotonic() < end:
            assert placement(first) == settled
            time.sleep(1)

    print(f"{sum(len(chat.sent) for chat in chats)} messages; no move in {STEADY_SECONDS} s")
    for index, chat in enumerate(chats):
        chat.check(nodes[(index + 1) % len(nodes)].site)

    admin(first, "placement", "set", "--learners", "on")
    await_plan(nodes)
    wait_until(
        lambda: all(settled.keys() <= held(node).keys() for node in nodes),
        "all have all",
    )
