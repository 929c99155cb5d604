"""Files in a cluster: every node has them, mends them, and gives their space back."""

import os
import shutil
import subprocess
import time
from collections.abc import Callable

import pytest
from conftest import StartNodes
from nodes import Node, Nodes
from rooms import Member
from servers import BINARIES, wait_until
from uploads import KIND, MB, load, post

SIZES = [0, 1, 70_000, MB, MB + 1, 5 * MB]


def let_time_pass(nodes: Nodes, condition: Callable[[], bool], what: str) -> None:
    """Ten minutes every six seconds, as idle shards note them, until something is true."""
    leapt = time.monotonic()

    def look() -> bool:
        nonlocal leapt
        if time.monotonic() - leapt > 6:
            nodes.leap(10)
            leapt = time.monotonic()
        return condition()

    wait_until(look, what, 120)


@pytest.mark.slow
def test_a_wiped_node_serves_at_once_and_is_filled(start_nodes: StartNodes) -> None:
    """At the set rate, with progress; afterwards it needs no other node for its files."""
    nodes = start_nodes(mediaRate=2)
    first, _, third = nodes.all
    ada = Member(first.site)
    room = ada.group()
    files = [os.urandom(size) for size in [*SIZES, 12 * MB]]
    seqs = [post(ada, room, content) for content in files]

    third.restart(wiped=True)
    began = time.monotonic()
    assert [load(ada, third, room, seq) for seq in seqs] == files
    wait_until(lambda: third.media()["missingFiles"] > 0, "the node knows what it lacks")
    wait_until(lambda: "this node fetches" in third.admin("status").stdout, "it says so")
    wait_until(lambda: "fetches" in first.admin("media", "status").stdout, "the others know")
    third.await_filled()
    assert time.monotonic() - began > 6, "19 MB came faster than 2 MB a second allow"

    for node in nodes.all:
        node.kill()
    for node in nodes.all[:2]:
        for volume in node.volumes():
            volume.unlink()
    nodes.start()
    assert [load(ada, third, room, seq) for seq in seqs] == files


def test_an_upload_outlives_the_node_that_took_it(start_nodes: StartNodes) -> None:
    """Though the third node was away, and the first is killed right after its answer."""
    first, _, third = start_nodes().all
    ada = Member(first.site)
    room, content = ada.group(), os.urandom(3 * MB)
    third.kill()
    seq = post(ada, room, content)
    first.kill()
    third.restart()
    assert load(ada, third, room, seq) == content


def test_damage_is_mended(start_nodes: StartNodes) -> None:
    """By a reader who meets it, by `magpie admin media verify`, and from a backup."""
    nodes = start_nodes()
    first, second, _ = nodes.all
    ada = Member(first.site)
    room, content = ada.group(), os.urandom(3 * MB)
    seq = post(ada, room, content)

    def spoil(node: Node, offset: int) -> None:
        node.await_filled()
        wait_until(lambda: [v.suffix for v in node.volumes()] == [".volume"], "one volume")
        with node.volumes()[0].open("r+b") as volume:
            volume.seek(offset)
            volume.write(b"damage")

    spoil(first, 2 * MB)
    assert load(ada, first, room, seq) == content
    wait_until(lambda: first.media()["copiedBytes"] == 3 * MB, "the reader's node is mended")

    # No copy is whole, but every page is somewhere.
    for node in nodes.all:
        spoil(node, node.number * 70_000)
    verified = second.admin("media", "verify")
    assert verified.returncode == 0, verified
    assert verified.stdout.count("1 damaged; all mended") == 3, verified
    assert [load(ada, node, room, seq) for node in nodes.all] == [content] * 3

    backup = first.data.with_name("backup")
    wait_until(lambda: len(first.volumes()) == 1, "the damaged volume is gone")
    shutil.copytree(first.data / "blobs", backup)
    for node in nodes.all:
        spoil(node, 3 * MB - 1_000)
    end = {"Range": "bytes=-10"}
    assert ada.call("GET", ada.link(room, seq), headers=end).status == 500

    first.kill()
    restore = [BINARIES / "magpie-dump", "blob", "restore", first.data, "--from", backup]
    subprocess.run(list(map(str, restore)), check=True)
    first.restart()
    assert [load(ada, node, room, seq) for node in nodes.all] == [content] * 3


def test_one_full_disk_stops_neither_files_nor_chat(start_nodes: StartNodes) -> None:
    """The full node refuses uploads, takes messages, and serves from the others."""
    nodes = start_nodes(begin=False, memory=448)
    first, _, third = nodes.all
    third.settings["diskBudget"] = 1_024
    nodes.start()
    ada = Member(first.site)
    room, content = ada.group(), os.urandom(150 * MB)
    seq = post(ada, room, content)
    announced = {"Content-Length": str(len(content))}
    refused = ada.at(third.site).call("POST", "/v1/media", headers=announced)
    assert (refused.status, refused.json()["code"]) == (423, "read_only")
    wait_until(lambda: "Uploads are refused" in third.admin("server").stdout, "it warns")
    assert third.log.read_text().count("uploads are refused") == 1
    assert "Uploads are refused" not in first.admin("server").stdout
    ada.at(third.site).say(room, "Still here")
    assert load(ada, third, room, seq) == content
    assert third.volume_bytes() < MB


@pytest.mark.slow
def test_space_comes_back(start_nodes: StartNodes) -> None:
    """On a node that was away too. What is forwarded, or uploaded by another, stays."""
    nodes = start_nodes(userQuota=12)
    first, _, third = nodes.all
    ada, ben = Member(first.site), Member(first.site)
    room = ada.group(ben)
    small, large, passed_on, equal = (
        b"%s-%s" % (name, os.urandom(size).hex().encode())
        for name, size in [(b"small", 5_000), (b"large", 4 * MB), (b"on", 900), (b"equal", 900)]
    )
    seqs = [post(ada, room, content) for content in (small, large, passed_on, equal)]
    forward = ben.say(room, "", (ada.entry(room, seqs[2])["message"]["media"][0]["blob"], "on"))
    own = post(ben, room, equal)
    picture = ben.upload(b"the face of Ben")["blob"]
    ben.change("PATCH", "/v1/me", {"avatar": picture})
    announced = {"Content-Length": str(len(large))}
    refused = ada.at(third.site).call("POST", "/v1/media", headers=announced)
    assert (refused.status, refused.json()["code"]) == (507, "quota_exceeded")
    wait_until(lambda: third.media()["files"] == 6, "the third node has every file")
    assert third.holds(small[:40]) and third.holds(large[:40])

    third.kill()
    for seq in seqs:
        ada.erase(room, seq)

    def is_gone(node: Node) -> bool:
        return not node.holds(small[:40]) and not node.holds(large[:40])

    let_time_pass(nodes, lambda: all(map(is_gone, nodes.all[:2])), "the bytes leave the disks")
    third.restart()
    wait_until(lambda: is_gone(third), "the bytes leave the node that was away")
    for node in nodes.all:
        assert node.volume_bytes() < MB
        assert load(ben, node, room, forward) == passed_on
        assert load(ben, node, room, own) == equal
        assert ben.at(node.site).call("GET", f"/media/{picture}").body == b"the face of Ben"
    ada.upload(large, KIND)
