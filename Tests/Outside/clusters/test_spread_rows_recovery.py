"""Backups, recovery and magpie-dump when no node has all conversations."""

import json
import re
import shutil
import subprocess
import uuid

import pytest
from keeping import admin, back_up, magpie, restored, texts
from rooms import Member
from servers import BINARIES, wait_until
from sharding import found, split, spread

pytestmark = pytest.mark.slow


def remote_shards(node):
    return {each["shard"] for each in node.ask("shards") if each["role"] == "remote"}


class Diary:
    """Groups all over a cluster, each with a message from before the spreading and one after."""

    def __init__(self, nodes):
        self.owner = Member(nodes[0].site)
        self.rooms = [self.owner.group() for _ in range(40)]
        self.write(nodes[0], "before")
        spread(nodes)
        self.write(nodes[0], "after")

    def write(self, node, word):
        for room in self.rooms:
            self.owner.at(node.site).say(room, f"{word} {room}")

    def check(self, site):
        owner = self.owner.at(site)
        for room in self.rooms:
            assert sorted(texts(owner, room)) == [f"after {room}", f"before {room}"]

        def finds_all():
            hits = owner.get("/v1/search?q=after&sort=relevance&limit=100")["hits"]
            return len(hits) == len(self.rooms)

        wait_until(finds_all, "a search finds a message in each group")


def dump(*words, status=0):
    command = [BINARIES / "magpie-dump", *words]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def test_a_backup_of_six_nodes_restores_to_one_and_to_six(zones, own_folder):
    diary, place = Diary(found(zones, 6)), own_folder / "place"
    back_up(zones.nodes[3], place)
    for node in zones.nodes:
        node.kill()
        shutil.rmtree(node.data)
    with restored(place, own_folder) as (server, said):
        assert "80 messages" in said and "placement set --learners off" in said
        diary.check(server.sites[0])

    magpie("restore", "--from", place, "--data", zones.nodes[0].data)
    zones.start()
    spread(zones.nodes)
    for node in zones.nodes:
        diary.check(node.site)


def check_tools(node, other, lacking):
    slots = [json.loads(line) for line in dump("db", "slots", node.data, "--json").splitlines()]
    assert {each["shard"] for each in slots if each["isVacant"]} == lacking
    assert {each["of"] for each in slots} == {"accounts", "conversations"}
    assert "only other nodes have shard" in dump("db", "export", node.data, status=2)
    assert dump("db", "positions", node.data).count("on other nodes") == len(lacking)
    compared = dump("db", "verify", node.data, "--against", other.data)
    assert "Not compared" in compared and re.search(r"entries: \d+ keys, 0 differ", compared)
    dump("log", "gaps", node.data)
    assert "needs no repair" in dump("db", "repair", node.data)
    said = dump("db", "repair", node.data, "--from", "tables", "--write", status=2)
    assert "only some shards" in said
    bare = node.data.with_name("only-tables")
    lost = shutil.ignore_patterns("CURRENT", "*.manifest", "MANIFEST-COPY")
    shutil.copytree(node.data / "tree", bare / "tree", ignore=lost)
    assert "only some shards" in dump("db", "repair", bare, "--write", status=2)


def test_survivors_are_put_together_and_one_alone_is_refused(zones):
    diary, nodes = Diary(found(zones, 6)), list(zones.nodes)
    for node in nodes:
        diary.check(node.site)
    first, second, *others = nodes
    lacking = remote_shards(first)
    # Two survivors have the last messages in their tables, and two only in their logs.
    first.stop()
    second.stop()
    for node in others:
        node.kill()
    check_tools(first, second, lacking)

    said = magpie("recover", "--data", first.data, "--yes", status=1)
    [named] = re.findall(r"None of these directories has shards? ([\d, ]+)", said)
    assert {int(shard) for shard in named.split(",")} == lacking
    assert "nothing was changed" in said and "restore a backup" in said

    zones.delist(*nodes[4:])
    directories = [word for node in zones.nodes for word in ("--data", node.data)]
    said = magpie("recover", *directories, "--yes")
    assert "placement set --learners off" in said
    for node in zones.nodes:
        if f"Start node {node.number}," not in said:
            magpie("recover", "--data", node.data, "--join", "--yes")
    zones.start()
    for node in zones.nodes:
        diary.check(node.site)
    diary.write(first, "again")


def test_each_shard_comes_from_the_furthest_survivor_even_if_that_missed_a_split(zones):
    nodes = found(zones, 4, shards=4)
    diary, (ahead, behind, *lost) = Diary(nodes), nodes
    admin(ahead, "plan", "pause")
    diary.check(behind.site)
    behind.stop()
    shards = ahead.ask("shards")
    lacked = {each["shard"]: each["slots"] for each in shards if each["role"] == "remote"}
    parent, child = min(lacked), len(shards)
    wait_until(lambda: len(diary.owner.listed()) == len(diary.rooms), "all shards answer")
    diary.write(ahead, "later")
    split(ahead, parent, sum(lacked[parent]) // 2)
    wait_until(lambda: child in remote_shards(ahead), "the node hears of the split")
    ahead.stop()
    for node in lost:
        node.kill()

    zones.delist(*lost)
    said = magpie("recover", "--data", behind.data, "--data", ahead.data, "--yes")
    [given] = re.findall(rf"From {behind.data}: shards ([\d, ]+)", said)
    assert {int(shard) for shard in given.split(",")} >= {*lacked, child}
    other = behind if f"Start node {ahead.number}," in said else ahead
    magpie("recover", "--data", other.data, "--join", "--yes")
    zones.start()
    for room in diary.rooms:
        slot = uuid.UUID(room).int >> 114
        is_old = any(first <= slot <= last for first, last in lacked.values())
        words = ["after", "before"] if is_old else ["after", "before", "later"]
        assert sorted(texts(diary.owner, room)) == [f"{word} {room}" for word in words]
    assert sorted(diary.owner.listed()) == sorted(diary.rooms)
    diary.write(ahead, "again")


def test_a_rollback_needs_a_whole_checkpoint_and_counts_over_all_directories(zones):
    def take_checkpoint(node):
        node.stop()
        (node.data / "RELEASE").unlink()
        zones.start()

    nodes = found(zones, 4, shards=4)
    whole, partial, *_ = nodes
    take_checkpoint(whole)
    diary = Diary(nodes)
    take_checkpoint(partial)
    diary.check(partial.site)
    for node in nodes:
        node.kill()

    said = magpie("rollback", "--data", partial.data, "--source", "2", "--yes", status=1)
    assert "it lacks shard" in said and "Nothing was changed" in said
    said = magpie("rollback", "--data", whole.data, "--dry-run")
    assert "which only other nodes have" in said and "Their number is unknown" in said
    said = magpie("rollback", "--data", whole.data, "--data", partial.data, "--dry-run")
    assert "80 messages would be lost" in said
