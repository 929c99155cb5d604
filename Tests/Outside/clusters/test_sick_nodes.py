"""One sick disk, link or process costs at most that part, and the cluster says which it is."""

import shutil
import subprocess
import uuid
from contextlib import closing

import pytest
from ailments import Disk, Line
from keeping import Chat, admin, await_log
from ports import free_port
from rooms import Member
from servers import wait_until
from sharding import chat_in, enlist, spread
from zones import ZoneNode, meanwhile, send


def is_ready(node):
    return node.site.call("GET", "/readyz").status == 200


def try_to_send(chat, node):
    path = f"/v1/conversations/{chat.room}/entries"
    body = {"cid": str(uuid.uuid4()), "text": "Hello"}
    return node.site.call("POST", path, body, token=chat.ada.token).status


def leaders(node):
    return [shard["leader"] for shard in node.ask("shards")]


@pytest.mark.slow
def test_a_hanging_disk_costs_only_its_node(zones):
    nodes = enlist(zones, 6)
    disks = [Disk(node) for node in nodes]
    zones.start()
    shard = spread(nodes)[0]
    chat, sick = chat_in(shard, nodes[0].site), nodes[shard["leader"] - 1]
    others = [node for node in nodes if node is not sick]
    disks[sick.number - 1].hangs.touch()
    with meanwhile(lambda: send(chat, next(n for n in others if n.number in shard["voters"]))):
        wait_until(lambda: not is_ready(sick), "the node is not ready")
        wait_until(lambda: "disk hangs" in others[0].admin("status").stdout, "the others know why")
        for node in others:
            send(chat, node)
            assert try_to_send(chat, node) == 201
            assert chat.ben.at(node.site).status("GET", "/v1/conversations") == 200
    assert "the disk hangs" in sick.log.read_text()
    assert sick.metric("magpie_disk_hanging") == [1]
    assert f"The disk of node {sick.number}" in admin(others[0], "server")
    assert f"The disk of node {sick.number}" in admin(others[0], "status", "--check", status=1)

    disks[sick.number - 1].hangs.unlink()
    sick.await_ready()
    send(chat, sick)


def test_nodes_stay_ready_while_all_disks_hang(zones):
    nodes = enlist(zones, 3)
    disks = [Disk(node) for node in nodes]
    zones.start()
    chat = Chat(nodes[0].site)
    for disk in disks:
        disk.hangs.touch()
    assert try_to_send(chat, nodes[0]) == 504
    for node in nodes:
        await_log(node, "the disk hangs")
    assert all(map(is_ready, nodes))
    for disk in disks:
        disk.hangs.unlink()
    send(chat, nodes[0])


def test_a_lone_node_sees_that_its_disk_has_recovered(zones):
    [node] = enlist(zones, 1)
    del node.settings["cluster"]
    disk = Disk(node)
    zones.start()
    chat = Chat(node.site)
    disk.hangs.touch()
    try_to_send(chat, node)
    await_log(node, "the disk hangs")
    assert is_ready(node)
    disk.hangs.unlink()
    wait_until(lambda: node.metric("magpie_disk_hanging") == [0], "the disk counts as sound", 15)


def test_leaders_leave_a_broken_link(zones):
    nodes = enlist(zones, 3, shards=4)
    with closing(Line(nodes[0], nodes[1])) as there, closing(Line(nodes[1], nodes[0])) as back:
        zones.start()
        wait_until(lambda: {1, 2} <= set(leaders(nodes[2])), "both ends lead a shard")
        chat = Chat(nodes[0].site)
        there.is_broken = back.is_broken = True
        wait_until(lambda: set(leaders(nodes[2])) == {3}, "the node that reaches all leads")
        for node in nodes:
            send(chat, node)
            assert is_ready(node) and "not ready, clients" not in node.log.read_text()
        wait_until(
            lambda: "Node 1 cannot reach node 2" in nodes[2].admin("status").stdout,
            "the pair is named",
        )
        assert nodes[0].metric("magpie_links_broken") == [1]
        admin(nodes[2], "status", "--check", status=1)

        there.is_broken = back.is_broken = False
        wait_until(lambda: {1, 2} <= set(leaders(nodes[2])), "the leaders return", 60)
        wait_until(lambda: nodes[2].admin("status", "--check").returncode == 0, "all is well")


def test_users_are_sent_past_a_full_disk(zones):
    nodes = enlist(zones, 3)
    disk = Disk(nodes[2])
    zones.start()
    users = [Member(nodes[0].site) for _ in range(20)]

    def is_home():
        return any(str(nodes[2].port) in user.get("/v1/me")["websocketUrl"] for user in users)

    disk.is_full.touch()
    wait_until(lambda: "disk full" in nodes[0].admin("status").stdout, "status shows the disk")
    assert not is_home()
    disk.is_full.unlink()
    wait_until(lambda: "disk full" not in nodes[0].admin("status").stdout, "the disk has room", 60)


@pytest.mark.slow
def test_a_shard_is_copied_over_a_slow_line(zones):
    nodes = enlist(zones, 3)
    with closing(Line(nodes[0], nodes[2])) as first, closing(Line(nodes[1], nodes[2])) as second:
        zones.start()
        chat = Chat(nodes[0].site)
        for _ in range(600):
            chat.write(nodes[0].site, padding=10_000)
        nodes[2].kill()
        shutil.rmtree(nodes[2].data)
        for node in nodes[:2]:
            admin(node, "flush")
            node.restart()
        first.bytes_per_second = second.bytes_per_second = 200_000
        nodes[2].start()
        await_log(nodes[2], "fetching shard 1")
        nodes[2].await_ready()
        assert "does not send" not in nodes[2].log.read_text()
        chat.check(nodes[2].site)


def test_a_node_that_went_back_in_time_stops_and_is_rebuilt(zones):
    nodes = enlist(zones, 3)
    zones.start()
    chat, node = Chat(nodes[0].site), nodes[2]
    node.stop()
    shutil.copytree(node.data, earlier := node.data.with_name("earlier"))
    zones.start()
    for _ in range(20):
        send(chat, node)
    node.stop()
    shutil.rmtree(node.data)
    earlier.rename(node.data)
    node.start()
    try:
        node.process.wait(15)
    except subprocess.TimeoutExpired:
        # Leaders that were elected since do not know what it had confirmed, and fill it.
        pass
    else:
        assert "set back to an older copy" in node.log.read_text()
        node.start()
    node.await_ready()
    chat.check(node.site)


def test_a_clone_is_refused(zones, own_folder):
    nodes = enlist(zones, 3)
    zones.start()
    chat, real = Chat(nodes[0].site), nodes[1]
    real.stop()
    (folder := own_folder / "clone").mkdir()
    clone = ZoneNode(folder, 2)
    shutil.copytree(real.data, clone.data)
    zones.start()
    clone.settings["cluster"] = real.settings["cluster"] | {"peerListen": clone.peer}
    since = len(real.log.read_text())
    clone.start()
    try:
        for node in (clone, nodes[0], nodes[2]):
            await_log(node, "two processes claim node 2")
        for _ in range(10):
            send(chat, real)
        assert "is gone" not in real.log.read_text()[since:]
        assert not is_ready(clone)
    finally:
        clone.kill()


def test_a_cluster_starts_after_all_its_addresses_have_changed(zones):
    nodes = enlist(zones, 3)
    zones.start()
    chat = Chat(nodes[0].site)
    admin(nodes[0], "transfer", "--shard", "1", "--node", "2")
    for node in nodes:
        await_log(node, "map 2 of the cluster")
    # One node has the map in its tables, and the others only in their logs.
    admin(nodes[0], "flush")
    for node in nodes:
        node.kill()
        node.peer = f"127.0.0.1:{free_port()}"
    zones.configure()
    zones.start()
    for node in nodes:
        send(chat, node)
        assert "but the cluster's map at" in node.log.read_text()

    for node in nodes:
        admin(nodes[0], "replace-node", *node.addresses)
    assert [each["peer"] for each in nodes[0].ask("nodes")] == [node.peer for node in nodes]
    chat.check(nodes[2].site)
