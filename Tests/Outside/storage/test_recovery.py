"""After a disaster: `magpie restore`, `magpie recover` and `magpie rollback`."""

import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import StartNodes
from keeping import (
    MB,
    Chat,
    await_voters,
    back_up,
    epoch,
    files_in,
    magpie,
    restored,
    s3_secrets,
    upgrade,
)
from nodes import Node, Nodes
from people import Site
from s3_service import S3Service
from servers import wait_until


@pytest.fixture(scope="module", autouse=True)
def upgraded_yesterday(folder: Path) -> Iterator[Node]:
    """A node whose checkpoint lacked ten minutes of a day at its start, and then saw them pass."""
    (folder / "upgraded").mkdir()
    nodes = Nodes(folder / "upgraded", 1, backups="off")
    try:
        nodes.start()
        upgrade(nodes)
        nodes.all[0].kill()
        (nodes.all[0].data / "before-upgrade" / "AGE").write_text(str((24 * 60 - 10) * 60_000))
        nodes.start()
        nodes.leap(11)
        yield nodes.all[0]
    finally:
        nodes.stop()


def test_the_drill(start_nodes: StartNodes, own_folder: Path) -> None:
    """Three busy nodes are backed up and lost. One node comes back from a folder, three from S3."""
    nodes, place, s3 = start_nodes(backups="off"), own_folder / "place", S3Service()
    first, second, third = nodes.all
    chat, secrets = Chat(first.site), s3_secrets(own_folder)
    for node, content in zip(nodes.all, [os.urandom(8 * MB + 1), b"", os.urandom(70_000)]):
        chat.write(node.site, content)
    push_key, old_epoch = chat.ada.get("/v1/push-key"), epoch(chat.ada)

    def check(site: Site) -> None:
        ada = chat.ada.at(site)
        assert ada.get("/v1/push-key") == push_key
        assert epoch(ada) != old_epoch
        wait_until(lambda: ada.hits("mirth") == [chat.first["text"]], "search finds")
        again = chat.send_first(site)
        assert (again["seq"], again["duplicate"]) == (chat.first_seq, True)

    try:
        with chat.busy([node.site for node in nodes.all]):
            wait_until(lambda: len(chat.sent) > 30, "people write")
            before_folder = dict(chat.sent)
            back_up(second, place)
            before_s3 = dict(chat.sent)
            back_up(third, s3.address(), *secrets)
        assert len(before_folder) < len(before_s3) < len(chat.sent), "people went on writing"
        nodes.stop()

        with restored(place, own_folder) as (server, said):
            assert "People are still signed in" in said
            check(server.sites[0])
            chat.check(server.sites[0], before_folder)
        with restored(place, own_folder, "--new-keys") as (server, said):
            assert "Everybody signs in again" in said
            assert chat.ada.at(server.sites[0]).status("GET", "/v1/me") == 401
            assert chat.ada.device(server.sites[0]).listed() == [chat.room]
        shutil.rmtree(place)

        magpie("restore", "--from", s3.address(), "--data", first.data, *secrets)
    finally:
        s3.stop()
    nodes.start()
    check(first.site)
    chat.sent = chat.check(first.site, before_s3)
    await_voters(first)
    for node in (second, third):
        node.await_filled()
    first.kill()
    chat.write(second.site, b"Life goes on")
    check(third.site)
    chat.check(third.site)


@pytest.mark.slow
def test_a_cluster_is_recovered_from_one_node(start_nodes: StartNodes) -> None:
    """Only on request. Empty nodes join it, and one of the old cluster does not."""
    nodes = start_nodes(backups="off")
    first, second, third = nodes.all
    chat = Chat(first.site)
    for content in (None, b"", os.urandom(70_000)):
        chat.write(first.site, content)
    chat.check(second.site)
    wait_until(lambda: second.media()["files"] == 2, "the survivor has the files")
    old_epoch = epoch(chat.ada)
    words = ["recover", "--data", str(second.data)]
    assert "in use" in magpie(*words, "--yes", status=1)
    for node in nodes.all:
        node.kill()
    shutil.rmtree(first.data)

    said = magpie(*words, "--dry-run")
    assert "node 2, 4 messages" in said and "What may be missing" in said
    assert "nothing was changed" in magpie(*words, status=1)
    assert "nothing was changed" in magpie(*words, status=1, typed="yes\n"), "a pipe"
    for node in (second, third):
        node.start()
    second.await_ready()
    assert epoch(chat.ada.at(second.site)) == old_epoch, "it is still the old cluster"
    chat.check(second.site)
    for node in (second, third):
        node.kill()
    assert "Start node 2" in magpie(*words, "--yes")

    second.restart()
    chat.check(second.site)
    assert epoch(chat.ada.at(second.site)) != old_epoch
    chat.write(second.site)

    known = len(third.log.read_text())
    third.start()
    wait_until(lambda: "is of cluster" in third.log.read_text()[known:], "it says why", 60)
    assert third.site.call("GET", "/readyz").status == 503
    chat.write(second.site)

    third.kill()
    first.restart()
    third.restart(wiped=True)
    await_voters(second)
    for node in (first, third):
        node.await_filled()
    second.kill()
    chat.write(first.site, b"After the flood")
    chat.check(third.site)


def test_three_nodes_go_back_to_before_an_upgrade(start_nodes: StartNodes) -> None:
    """Later messages are lost, but what was erased since does not come back."""
    nodes = start_nodes(backups="off")
    first, second, third = nodes.all
    chat = Chat(first.site)
    chat.write(first.site, os.urandom(70_000))
    regretted = chat.write(first.site, b"A mistake")
    for node in nodes.all:
        chat.check(node.site)
    wait_until(lambda: all(node.media()["files"] == 2 for node in nodes.all), "all have the files")
    old_epoch = epoch(chat.ada)
    words = ["rollback", *(word for node in nodes.all for word in ("--data", str(node.data)))]
    for node in nodes.all:
        node.kill()
    said = magpie(*words, "--yes", status=1)
    assert "has no checkpoint" in said and "Restore a backup instead" in said

    upgrade(nodes)
    assert all("magpie rollback" in node.log.read_text() for node in nodes.all)
    chat.erase(second.site, regretted)
    earlier = dict(chat.sent)
    for node in nodes.all:
        chat.write(node.site, b"Too new")
    chat.check(first.site)
    assert "in use" in magpie(*words, "--yes", status=1)
    for node in nodes.all:
        node.kill()
    said = magpie(*words, status=1)
    assert "3 messages would be lost" in said and "nothing was changed" in said
    assert "1 message erased since" in said
    assert "erased since" not in magpie(*words, "--with-erased", "--dry-run")
    assert "3 messages would be lost" in magpie(*words, "--yes")
    for node in nodes.all:
        assert not (node.data / "before-upgrade").exists()
        assert sum(map(len, files_in(node.data / "blobs").values())) > 70_000, "its files stay"

    nodes.start()
    chat.sent = earlier
    for node in nodes.all:
        chat.check(node.site)
    assert len({old_epoch, *(epoch(chat.ada.at(node.site)) for node in nodes.all)}) == 2
    # The leader counts a new voter before the others have heard of it.
    for node in nodes.all:
        await_voters(node)
    first.kill()
    chat.write(second.site, b"Once more")
    chat.check(third.site)


def test_the_checkpoint_is_gone_a_day_later(upgraded_yesterday: Node) -> None:
    """It holds what was erased since."""
    checkpoint = upgraded_yesterday.data / "before-upgrade"
    wait_until(lambda: not checkpoint.exists(), "the checkpoint is removed", 130)
    upgraded_yesterday.kill()
    said = magpie("rollback", "--data", upgraded_yesterday.data, "--yes", status=1)
    assert "has no checkpoint" in said
