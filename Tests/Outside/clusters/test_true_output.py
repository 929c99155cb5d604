"""Commands, refusals and the log describe the cluster as it is, and uploads go where room is."""

import os
import re
from contextlib import closing

import pytest
from ailments import Disk, Line
from keeping import Chat, admin, await_log
from ports import free_port
from servers import wait_until
from sharding import await_plan, enlist, found, spread


def states(node):
    """The column "state" of `magpie admin status`, by node."""
    rows = re.findall(r"(?m)^(\d+) +(\D+?) +\d+ +\d+ % ", node.admin("status").stdout)
    return {int(number): state for number, state in rows}


def await_states(node, wanted):
    seen = {}

    def is_shown():
        seen.update(states(node))
        return wanted.items() <= seen.items()

    try:
        wait_until(is_shown, f"status shows {wanted}")
    except AssertionError as error:
        error.add_note(str(seen))
        raise


@pytest.mark.slow
def test_uploads_go_to_shards_with_room_while_two_of_four_disks_are_full(zones):
    nodes = enlist(zones, 4, shards=4)
    disks = [Disk(node) for node in nodes]
    zones.start()
    first, chat = nodes[0], Chat(nodes[0].site)
    admin(first, "placement", "set", "--replicas", "3")
    await_plan(nodes)
    admin(first, "plan", "pause")
    for disk in disks[2:]:
        disk.is_full.touch()
    await_states(first, {3: "disk full", 4: "disk full"})

    # Node 1 keeps the files of shards that can make two copies, and of shards that cannot.
    sets = [set(share["nodes"]) for share in first.plan()["files"]]
    assert {len(each - {3, 4}) for each in sets if 1 in each} == {1, 2}, sets
    for _ in range(40):
        chat.write(first.site, os.urandom(10_000))
    chat.check(nodes[1].site)


@pytest.mark.slow
def test_status_says_that_a_dead_node_is_leaving(zones):
    first, *_, last = nodes = found(zones, 4, shards=4)
    spread(nodes)
    chat = Chat(first.site)
    for _ in range(40):
        chat.write(first.site, os.urandom(1_000_000))
    # The files keep the removal from ending.
    admin(first, "placement", "set", "--move-rate", "1")
    admin(first, "remove-node", "--node", "4", "--yes")
    await_states(first, {4: "leaving"})
    last.kill()
    await_states(first, {1: "ready", 4: "unreachable, leaving"})


@pytest.fixture
def survivor(zones):
    """The only one of three nodes that still runs."""
    first, *others = found(zones, 3)
    for node in others:
        node.kill()
    await_states(first, {2: "unreachable", 3: "unreachable"})
    return first


def test_status_says_ready_from_the_moment_when_it_succeeds(start_nodes):
    node = start_nodes(1).all[0]
    node.kill()
    node.start()
    answers = []
    wait_until(lambda: answers.append(node.admin("status")) or not answers[-1].returncode, "status")
    assert ", ready, " in answers[-1].stdout.splitlines()[0]


def test_status_does_not_say_that_a_node_without_majority_is_starting(survivor):
    await_states(survivor, {1: "cut off"})
    said = survivor.admin("status").stdout
    assert ", not ready" in said.splitlines()[0] and "starting" not in said, said


def test_a_node_without_majority_does_not_claim_to_catch_up(zones):
    first, *others = found(zones, 3)
    chat = Chat(first.site)
    for node in others:
        node.kill()
    await_states(first, {1: "cut off"})
    answer = chat.ben.call("GET", f"/v1/conversations/{chat.room}/entries")
    assert answer.status == 504 and "no majority" in answer.json()["detail"], answer


def test_a_replacement_that_fails_reports_no_success(survivor):
    before = [node["peer"] for node in survivor.ask("nodes")]
    addresses = ["--peer", f"127.0.0.1:{free_port()}"]
    addresses += ["--node-url", f"http://127.0.0.1:{free_port()}"]
    said = admin(survivor, "replace-node", "--node", "3", *addresses, "--yes", status=1)
    assert re.findall(r"(?m)^.* is no longer looked for", said) == [
        "After this, node 3 is no longer looked for"
    ]
    assert "node 3 is at" not in said
    assert [node["peer"] for node in survivor.ask("nodes")] == before


@pytest.mark.slow
def test_a_node_that_catches_up_says_so(zones):
    first, second, late = enlist(zones, 3)
    with closing(Line(first, late)) as one, closing(Line(second, late)) as other:
        zones.start()
        chat = Chat(first.site)
        late.stop()
        for _ in range(600):
            chat.write(first.site, padding=10_000)
        for node in (first, second):
            admin(node, "flush")
            node.restart()
        one.bytes_per_second = other.bytes_per_second = 100_000
        late.start()
        await_log(late, "fetching shard 1")
        answer = chat.ben.at(late.site).call("GET", f"/v1/conversations/{chat.room}/entries")
        assert answer.status == 504 and "still catching up" in answer.json()["detail"], answer
        await_states(first, {1: "ready", 2: "ready", 3: "not ready"})

        one.bytes_per_second = other.bytes_per_second = None
        late.await_ready()
        chat.check(late.site)


@pytest.mark.slow
def test_the_log_names_the_shard_whose_arrival_renews_the_search_index(zones):
    nodes = found(zones, 4)
    shards = spread(nodes)
    shard = next(each for each in shards if each["shard"] != 1)
    node = next(node for node in nodes if node.number not in shard["voters"])
    since = len(node.log.read_text())
    admin(nodes[0], "placement", "set", "--learners", "on")

    def named(news):
        lines = re.findall(rf"search index of (.*): it is {news}", node.log.read_text()[since:])
        return {int(number) for line in lines for number in re.findall(r"\d+", line)}

    wait_until(lambda: shard["shard"] in named("made anew"), "the log names the shard", 60)
    wait_until(lambda: shard["shard"] in named("whole again"), "the log names it again")


@pytest.mark.slow
def test_plan_calls_only_those_nodes_voters_that_vote(zones):
    nodes = found(zones, 6, shards=4)

    def table():
        said = admin(nodes[0], "plan")
        heading, rows = re.search(r"(?m)^(\w+) +should lead shards\n((?:\d.*\n)+)", said).groups()
        return heading, [int(row.split()[0]) for row in rows.splitlines()]

    voters = zones.settle()
    assert len(voters) <= 5 and table() == ("voter", voters)
    admin(nodes[0], "placement", "set", "--replicas", "3")
    await_plan(nodes)
    assert table() == ("node", [1, 2, 3, 4, 5, 6])
