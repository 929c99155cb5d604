"""Zones, standbys and partitioned presence, with the commands of docs/operate/growing.md."""

import json
import os
import secrets
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import pytest
from conftest import Keep
from keeping import Chat, admin, magpie
from people import LiveSocket, Site
from ports import free_ports
from rooms import Member
from servers import BINARIES, Program, await_acquainted, wait_until
from zones import PATIENCE_SECONDS, ZoneNode, Zones, meanwhile, send

PLACEMENT = ["placement", "set", "--survive", "zone", "--leader-region", "eu"]


def check(chat: Chat, nodes: list[ZoneNode]) -> None:
    """The last node takes a new file, and each node serves all messages and files."""
    send(chat, nodes[-1])
    chat.write(nodes[-1].site, os.urandom(70_000))
    for node in nodes:
        chat.check(node.site)


def add_standby(zones: Zones) -> ZoneNode:
    """Node 4, in another region."""
    standby = zones.enlist(4, region="us", zone="us-1", standby=True)
    standby.start()
    labels = ["--region", "us", "--zone", "us-1", "--standby"]
    admin(zones.nodes[0], "add-node", *standby.addresses, *labels)
    zones.start()
    assert zones.settle() == [1, 2, 3]
    return standby


def test_an_impossible_placement_is_refused_with_reason_and_remedy(zones: Zones) -> None:
    """The remedy works, and from then on no change may break the placement."""
    for number, zone in enumerate(["eu-1", "eu-2", "eu-2"], 1):
        zones.enlist(number, region="eu", zone=zone)
    zones.start()
    first = zones.nodes[0]
    said = admin(first, *PLACEMENT, status=1)
    assert "must stand in three" in said and "add a node in another zone" in said
    plan = first.plan()
    assert (plan["policy"]["survive"], plan["survives"]) == ("auto", ["node"])

    admin(first, "label-node", "--node", "3", "--region", "eu", "--zone", "eu-3")
    admin(first, *PLACEMENT)
    for change in (
        ["label-node", "--node", "3", "--zone", "eu-2"],
        ["label-node", "--node", "3", "--standby"],
        ["remove-node", "--node", "3", "--yes"],
    ):
        assert "must stand in three" in admin(first, *change, status=1)
    said = admin(first, "placement", "set", "--leader-region", "us", status=1)
    assert "region us" in said and "label-node" in said
    plan = first.plan()
    assert (plan["voters"], plan["survives"]) == ([1, 2, 3], ["node", "zone"])


@pytest.mark.slow
def test_nodes_are_added_replaced_and_removed(zones: Zones) -> None:
    """Somebody writes meanwhile. In the end the two new machines serve without any founder."""
    first, second, third = zones.found(3)
    admin(first, *PLACEMENT)
    zones.settle()
    chat = Chat(first.site)
    check(chat, zones.nodes)

    with meanwhile(lambda: send(chat, first)):
        fifth = zones.enlist(5, region="eu", zone="eu-2")
        fifth.start()
        assert "--zone" in admin(first, "add-node", *fifth.addresses, status=1)
        admin(first, "add-node", *fifth.addresses, "--region", "eu", "--zone", "eu-2")
        zones.start()
        assert zones.settle() == [1, 2, 3], "a fourth vote would give eu-2 half of them"
    check(chat, zones.nodes)

    with meanwhile(lambda: send(chat, first)):
        assert first.plan("--without-node", "2")["voters"] == [1, 3, 5]
        assert first.plan()["voters"] == [1, 2, 3]
        admin(first, "remove-node", "--node", "2", "--yes")
        wait_until(lambda: len(first.ask("nodes")) == 3, "node 2 has left", PATIENCE_SECONDS)
        second.stop()
        zones.delist(second)
        assert zones.settle() == [1, 3, 5]
    check(chat, zones.nodes)

    with meanwhile(lambda: send(chat, first)):
        third.kill()
        zones.delist(third)
        successor = zones.enlist(3, **third.labels)
        successor.start()
        admin(first, "replace-node", *successor.addresses)
        zones.start()
        assert zones.settle() == [1, 3, 5]
    labels = {node["node"]: (node["region"], node["zone"]) for node in first.ask("nodes")}
    assert labels == {1: ("eu", "eu-1"), 3: ("eu", "eu-3"), 5: ("eu", "eu-2")}
    check(chat, zones.nodes)

    first.kill()
    check(chat, [fifth, successor])


@pytest.mark.slow
def test_a_standby_is_promoted_and_becomes_a_cluster_again(zones: Zones) -> None:
    """It never takes over by itself. People stay signed in."""
    voters = zones.found(3)
    admin(voters[0], *PLACEMENT)
    zones.settle()
    chat = Chat(voters[0].site)
    check(chat, voters)
    standby = add_standby(zones)
    check(chat, zones.nodes)
    check(chat, voters)

    def has_everything() -> bool:
        lags = [lag for node in voters for lag in node.metric("magpie_shard_learner_lag_entries")]
        return lags == [0, 0] and standby.metric("magpie_media_missing_files") == [0]

    wait_until(has_everything, "the standby has caught up")
    for node in voters:
        node.kill()
    wait_until(lambda: standby.site.call("GET", "/readyz").status == 503, "it is not ready")
    assert "no majority of the voters 1,2,3" in standby.admin("status").stdout
    assert any("No majority is left" in risk for risk in standby.plan()["risks"])

    standby.stop()
    assert "may be missing" in magpie("recover", "--data", standby.data, "--yes")
    del standby.labels["standby"]
    zones.delist(*voters)
    zones.start()
    check(chat, [standby])

    standby.stop()
    zones.enlist(5, region="us", zone="us-2")
    zones.enlist(6, region="us", zone="us-3")
    zones.start()
    admin(standby, "placement", "set", "--survive", "zone", "--leader-region", "us")
    assert zones.settle() == [4, 5, 6]
    check(chat, zones.nodes)


@pytest.mark.slow
def test_a_former_standby_votes(zones: Zones) -> None:
    """After --no-standby it can take the place of a voter."""
    first, *_ = zones.found(3)
    admin(first, *PLACEMENT)
    add_standby(zones)
    chat = Chat(first.site)
    with meanwhile(lambda: send(chat, first)):
        admin(first, "label-node", "--node", "4", "--no-standby")
        admin(first, "label-node", "--node", "3", "--standby")
        assert zones.settle() == [1, 2, 4]
    assert 4 not in first.plan()["leaders"]
    check(chat, zones.nodes)


@pytest.mark.slow
def test_a_transfer_lasts_until_it_is_unpinned(zones: Zones) -> None:
    """Two shards stay on one node, which the planner would spread, also after all restart."""
    first, *_ = zones.found(3)
    admin(first, *PLACEMENT, "--sustain", "1s", "--cooldown", "1s", "--warmup", "1s")
    zones.settle()
    chosen, other = first.plan()["leaders"]
    assert chosen != other
    for shard in ("0", "1"):
        admin(first, "transfer", "--shard", shard, "--node", str(chosen))
    zones.settle()
    assert first.plan()["leaders"] == [chosen, chosen]
    for node in zones.nodes:
        node.stop()
        zones.start()
    zones.settle()
    assert [shard["leader"] for shard in first.ask("shards")] == [chosen, chosen]
    assert first.plan()["pinned"] == [0, 1]
    admin(first, "placement", "set", "--unpin")
    assert first.plan()["pinned"] == []


@pytest.mark.slow
def test_one_command_starts_six_nodes_in_three_zones(own_folder: Path, keep: Keep) -> None:
    """Five vote, at most two in a zone, and the learner serves like the others."""
    ports = free_ports(6)
    command = [str(BINARIES / "magpie"), "cluster", "--nodes", "6", "--zones", "3"]
    cluster = Program([*command, "--data", str(own_folder), "--port", str(ports[0])], own_folder)
    keep(cluster)
    assert cluster.first_line().startswith("ready")
    sites = [Site(f"http://127.0.0.1:{port}") for port in ports]
    await_acquainted(sites[0])
    access = ["--url", sites[0].url, "--token-file", str(own_folder / "node-1/operator-token")]
    nodes = json.loads(magpie("admin", "nodes", "--json", *access))["nodes"]
    assert Counter(node["zone"] for node in nodes) == {"zone-1": 2, "zone-2": 2, "zone-3": 2}
    plan = json.loads(magpie("admin", "plan", "--json", *access))
    assert len(plan["voters"]) == 5 and "zone" in plan["survives"]
    [learner] = [Site(node["url"]) for node in nodes if node.get("role") == "learner"]
    chat = Chat(learner)
    chat.write(learner, os.urandom(70_000))
    for site in sites:
        chat.check(site)


def friends(nodes: list[ZoneNode], count: int) -> tuple[Member, list[Member]]:
    """A viewer, and friends who are dealt out to the nodes."""
    viewer = Member(nodes[0].site)
    people = [Member(nodes[index % len(nodes)].site) for index in range(count)]
    for person in people:
        viewer.befriend(person)
    return viewer, people


def hear(watcher: LiveSocket, people: list[Member], state: str) -> None:
    """Waits until a socket was told that all these people are in a state."""
    left = {person.id for person in people}
    while left:
        presence = watcher.hears("presence", 60)
        if presence["state"] == state:
            left.discard(presence["user"])


def watch(viewer: Member, node: ZoneNode, people: list[Member]) -> LiveSocket:
    """A socket at a node that has heard that the people are online."""
    watcher = viewer.at(node.site).connect()
    watcher.ask({"watch": {"users": [person.id for person in people]}})
    hear(watcher, people, "ONLINE")
    return watcher


@pytest.mark.slow
def test_six_nodes_share_presence_and_all_hear_changes(zones: Zones) -> None:
    """Each zone has one record of a user, so each node holds about half of them."""
    nodes = zones.found(6)
    zones.settle()
    viewer, watched = friends(nodes, 12)
    people = watched + [Member(nodes[index % 6].site) for index in range(68)]

    def records() -> list[float]:
        return [node.metric("magpie_presence_records")[0] for node in nodes]

    with ExitStack() as stack:
        sockets = [stack.enter_context(person.connect()) for person in people]
        wait_until(lambda: sum(records()) >= 3 * 80, "three nodes hold each record")
        held = records()
        assert [held[zone] + held[zone + 3] for zone in range(3)] == [80] * 3
        # Chance exceeds these bounds in one run of 100,000.
        assert all(20 <= count <= 60 for count in held), held

        watchers = [stack.enter_context(watch(viewer, node, watched)) for node in nodes]
        for is_active, state in ((False, "AWAY"), (True, "ONLINE")):
            for live in sockets[:12]:
                live.ask({"activity": {"active": is_active}})
            for watcher in watchers:
                hear(watcher, watched, state)
        for live in sockets[:12]:
            live.close()
        for watcher in watchers:
            hear(watcher, watched, "OFFLINE")


@pytest.mark.slow
@pytest.mark.parametrize("end", [ZoneNode.stop, ZoneNode.kill], ids=["stopped", "killed"])
def test_no_restart_shows_a_connected_user_as_offline(
    zones: Zones, end: Callable[[ZoneNode], None]
) -> None:
    """Neither to watchers, nor to those who ask meanwhile, nor in the node's own first answer."""
    nodes = zones.found(6)

    def restart(node: ZoneNode) -> None:
        zones.settle()
        others = [other for other in nodes if other is not node]
        viewer, people = friends(others, 10)
        path = "/v1/presence?users=" + ",".join(person.id for person in people)

        def shows_all_online(asked: ZoneNode) -> bool:
            answer = viewer.at(asked.site).call("GET", path)
            if answer.status in (503, 504):
                return False
            states = [presence["state"] for presence in answer.json()["presence"]]
            assert states == ["ONLINE"] * 10, f"node {asked.number}, restart of {node.number}"
            return True

        def ask_another() -> None:
            shows_all_online(secrets.choice(others))

        with ExitStack() as stack:
            sockets = [stack.enter_context(person.connect()) for person in people]
            watchers = [stack.enter_context(watch(viewer, other, people)) for other in others]
            for watcher in watchers:
                watcher.all_told = ""
            with meanwhile(ask_another):
                end(node)
                node.start()
                node.await_ready()
                wait_until(lambda: shows_all_online(node), "the restarted node answers")
                zones.start()
            watchers.append(stack.enter_context(watch(viewer, node, people)))
            for live in sockets:
                live.ask({"activity": {"active": False}})
            for watcher in watchers:
                hear(watcher, people, "AWAY")
                assert "OFFLINE" not in watcher.told()

    for node in nodes:
        restart(node)
