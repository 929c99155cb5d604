"""The upgrade of a cluster of release 0.5.0, node by node and under load.

It needs the program of 69bca017, which `Tools/build-released 69bca017` builds.
"""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest
from conftest import Keep, StartNodes
from everything import Story
from joiners import JoinedNode, Joiners
from keeping import Chat, admin
from logged import kinds, logged_commands
from nodes import Node, Nodes
from provider import CLIENT, SECRET, Provider
from push_service import PushService
from rooms import Member
from servers import BINARIES, wait_until
from swift_user import SwiftUser
from tabs import Tabs, is_listed
from zones import meanwhile, send

BUILDS = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "magpie")
# Tools/build-released names its folders by seven digits.
RELEASED = BUILDS / "69bca01/.build/release/magpie"
# Only old logs and the migrations of old data have these.
OBSOLETE = {
    "createAccount",
    "setLastSeen",
    "retention.choose",
    "people.account.list",
    "people.server.setRetention",
    "people.indexMentions",
    "people.moveMentionCursor",
}
# No node proposes these while one runs 0.5.0.
NEWER = {"addDeviceSecret", "setNodeSettings"}
# It comes after weeks of inner time, which no leap of the clock shortens.
TOO_LATE = {"people.server.expireReportCopies"}
# A split drops its own steps from the log, so the story waits for the new shard instead.
UNLOGGED = kinds("split")


def upgrade(node: Node, nodes: Nodes) -> None:
    """Stops a node gracefully, and starts today's program on its data."""
    assert node.process
    node.process.terminate()
    assert node.process.wait(60) == 0, node.log.read_text()[-2000:]
    node.program = BINARIES / "magpie"
    node.restart()
    for each in nodes.all:
        each.await_acquainted()


@contextmanager
def writing(chat: Chat, one: Node, other: Node) -> Iterator[None]:
    """Meanwhile, messages are sent at two nodes."""
    with meanwhile(lambda: send(chat, one)), meanwhile(lambda: send(chat, other)):
        yield


class Coverage:
    """The kinds of commands that a node's log has not gained since this was made."""

    def __init__(self, node: Node) -> None:
        self._data = node.data
        self._earlier = logged_commands(node.data)
        self._missing = kinds() - OBSOLETE - NEWER - TOO_LATE - UNLOGGED

    def missing(self) -> set[str]:
        """Reads the log again. Call it often, since the log drops old entries."""
        self._missing -= {kind for *_, kind in logged_commands(self._data) - self._earlier}
        return self._missing

    def await_complete(self) -> None:
        """Fails with the names of the kinds that do not come."""
        with suppress(AssertionError):
            wait_until(lambda: not self.missing(), "the last commands")
        assert not self._missing, f"never logged: {sorted(self._missing)}"


def pass_time(nodes: Nodes, story: Story, coverage: Coverage) -> None:
    """Moves the clock until the background jobs have proposed their commands too."""
    nodes.leap(25 * 60)
    for _ in range(30):
        story.ada.get("/v1/me")
        if coverage.missing() <= {"setKey"}:
            return
        # Inner time follows by at most 20 minutes at once, and idle shards look every 5 seconds.
        nodes.leap(20)
        time.sleep(5)


def assert_same_rows(one: Node, other: Node) -> None:
    """Compares two nodes key by key, once their tables are at the same positions."""
    words = ["db", "verify", str(one.data), "--against", str(other.data), "--json"]
    findings: list[Any] = []

    def are_level() -> bool:
        for node in (one, other):
            admin(node, "flush")
        done = subprocess.run([BINARIES / "magpie-dump", *words], capture_output=True, check=False)
        findings[:] = map(json.loads, done.stdout.splitlines())
        # Each directory has a line for each shard.
        places = [(f["shard"], f["index"], f["hash"]) for f in findings if f["kind"] == "shard"]
        return len(places) == 2 * len(set(places)) > 0

    wait_until(are_level, "both nodes have the same entries and hashes", 120)
    keyspaces = [finding for finding in findings if finding["kind"] == "compared"]
    assert sum(each["keys"] for each in keyspaces) > 1_000, findings
    assert [each for each in keyspaces if each["differences"]] == [], findings
    assert {"kind": "positions", "areEqual": False} not in findings


@pytest.mark.slow
@pytest.mark.skipif(not RELEASED.exists(), reason=f"there is no {RELEASED}")
def test_a_cluster_upgrades_under_every_kind_of_command(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Nodes compare the hashes of all that they write, and stop if those differ."""
    with closing(Provider()) as provider, PushService() as pushes:
        nodes = start_nodes(
            begin=False,
            shards=2,
            backups="off",
            passwordHashing="weak",
            oidcIssuer=provider.url,
            oidcClientId=CLIENT,
            oidcClientSecret=SECRET,
            pushHosts=[f"127.0.0.1:{pushes.port}"],
        )
        first, second, third = nodes.all
        for node in nodes.all:
            node.program = RELEASED
        nodes.start()
        chat = Chat(first.site)
        # A new node proposes the story for two old ones, and then an old node for two new ones.
        for node, teller in ((first, first), (second, third)):
            with writing(chat, *(each for each in nodes.all if each is not node)):
                upgrade(node, nodes)
            coverage = Coverage(third)
            with writing(chat, first, third):
                story = Story(teller, own_folder)
                for chapter in story.chapters(provider, pushes):
                    chapter()
                    coverage.missing()
                pass_time(nodes, story, coverage)
            # The new key signs the writers out, so it comes after them.
            admin(teller, "new-key", "--yes")
            coverage.await_complete()
            chat.ada, chat.ben = chat.ada.device(first.site), chat.ben.device(first.site)
            # An earlier split could drop a background job's command before it is counted.
            with writing(chat, first, third):
                Story(teller, own_folder).split()
        with writing(chat, first, second):
            upgrade(third, nodes)
        for node in nodes.all:
            chat.check(node.site)
        for node in (first, second):
            assert_same_rows(node, third)


@pytest.mark.slow
@pytest.mark.skipif(not RELEASED.exists(), reason=f"there is no {RELEASED}")
def test_a_cluster_upgrades_after_joins_and_its_people_stay_signed_in(
    joiners: Joiners, monkeypatch: pytest.MonkeyPatch
) -> None:
    with monkeypatch.context() as released:
        released.setattr("joiners.BINARIES", RELEASED.parent)
        nodes: list[JoinedNode] = joiners.grow(joiners.server(), 4)
    first, *_, last = nodes
    chat = Chat(first.site)
    for node in nodes:
        node.stop()
        node.restart()
        for each in nodes:
            each.await_acquainted()
            send(chat, each)

    old = chat.ada.token
    chat.ada.token = chat.ada.change("POST", "/v1/sessions/current/refresh")["token"]
    assert first.site.call("GET", "/v1/me", token=old).status == 200
    admin(first, "remove-node", "--node", "4", "--yes")
    assert last.process and last.process.wait(60) == 0
    for node in nodes[:3]:
        assert node.site.call("GET", "/v1/me", token=old).status == 401
        send(chat, node)


@pytest.mark.slow
@pytest.mark.skipif(not RELEASED.exists(), reason=f"there is no {RELEASED}")
def test_a_cluster_upgrades_and_its_clients_exchange_their_tokens(
    start_nodes: StartNodes, tabs: Tabs, keep: Keep, own_folder: Path
) -> None:
    nodes = start_nodes(begin=False, backups="off")
    for node in nodes.all:
        node.program = RELEASED
    nodes.start()
    first, second, third = nodes.all
    page = tabs.sign_in(Member(first.site))
    assert "mgp_" not in page.evaluate("JSON.stringify(localStorage)")
    page.goto("about:blank")
    person = Member(first.site)
    program, room = SwiftUser(person, [first.site.url], own_folder), person.group()
    keep(program)
    program.await_events("connected")
    for node in nodes.all:
        upgrade(node, nodes)
    page.goto(first.site.url)
    wait_until(lambda: "mgp_" in page.evaluate("JSON.stringify(localStorage)"), "the exchange", 90)

    def exchanges() -> int:
        return sum(kind == "addDeviceSecret" for *_, kind in logged_commands(first.data))

    wait_until(lambda: exchanges() == 2, "the program's exchange", 90)
    page.goto("about:blank")
    admin(first, "remove-node", "--node", "3", "--yes")
    assert third.process and third.process.wait(60) == 0
    # The page remembers the address of the removed node.
    tabs.expected += ["ERR_CONNECTION_REFUSED"]
    page.goto(first.site.url)
    is_listed(page)
    page.goto("about:blank")
    assert person.status("GET", "/v1/me") == 401
    connections = len(program.events("connected"))
    for node in (first, second):
        node.restart()
    program.await_events("connected", connections + 1)
    program.do("send", conversation=room, text="still signed in")
