"""The commands that replace a node's data or keys: with a wrong argument, damage, and a kill."""

import shutil
import subprocess
from collections.abc import Iterator
from itertools import count
from pathlib import Path

import pytest
from halfway import digest, flip, is_killed, largest_table, stop
from keeping import Chat, Word, await_log, await_voters, back_up, magpie, upgrade
from nodes import Node, Nodes
from servers import wait_until


def copy(source: Path, target: Path) -> None:
    """Replaces a folder by another, whose hard links stay links among themselves."""
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)


class Upgraded:
    """Stopped nodes with checkpoints, after which a message was erased and two were written."""

    def __init__(self, folder: Path, size: int) -> None:
        folder.mkdir()
        self.nodes = Nodes(folder, size, backups="off")
        try:
            self.nodes.start()
            site = self.nodes.all[0].site
            self.chat = Chat(site)
            self.chat.write(site, b"A file", padding=4_000)
            regretted = self.chat.write(site)
            self.before = dict(self.chat.sent)
            self.stop()
            upgrade(self.nodes)
            self.chat.erase(site, regretted)
            self.kept = dict(self.chat.sent)
            for _ in range(2):
                self.chat.write(site, padding=4_000)
            self.latest = dict(self.chat.sent)
            self.stop()
        except BaseException:
            self.nodes.stop()
            raise
        for node in self.nodes.all:
            for ballast in node.data.glob("ballast*"):
                ballast.unlink()
            copy(node.data, node.data.with_suffix(".saved"))

    def stop(self) -> None:
        """Stops all nodes when they have everything."""
        for node in self.nodes.all:
            self.chat.check(node.site)
            node.await_filled()
        for node in self.nodes.all:
            stop(node)

    def reset(self) -> list[Node]:
        """The nodes as they were made."""
        for node in self.nodes.all:
            node.kill()
            node.log.write_text("")
            copy(node.data.with_suffix(".saved"), node.data)
        return self.nodes.all

    def check(self, node: Node, wanted: dict[str, bytes | None]) -> None:
        """A node has these messages and no others."""
        self.chat.sent = dict(wanted)
        self.chat.check(node.site)


@pytest.fixture(scope="module")
def single(folder: Path) -> Iterator[Upgraded]:
    """One node."""
    made = Upgraded(folder / "slips-single", 1)
    yield made
    made.nodes.stop()


@pytest.fixture(scope="module")
def three(folder: Path) -> Iterator[Upgraded]:
    """A cluster."""
    made = Upgraded(folder / "slips-three", 3)
    yield made
    made.nodes.stop()


def data(*nodes: Node) -> list[Word]:
    """The options that name their directories."""
    return [word for node in nodes for word in ("--data", node.data)]


def test_rollback_with_a_wrong_argument_changes_nothing(single: Upgraded, three: Upgraded) -> None:
    """A source that is no node, a directory of another server, or none at all."""
    [node], (first, second, _) = single.reset(), three.reset()
    before = [digest(each.data) for each in (node, first, second)]
    said = magpie("rollback", *data(node), "--source", "2", "--yes", status=1)
    assert "--source 2 is no node" in said and "only node 1" in said
    said = magpie("rollback", *data(second), "--source", "4", "--yes", status=1)
    assert "the nodes 1, 2, 3" in said
    assert "one cluster" in magpie("rollback", *data(node, second), "--yes", status=1)
    typo = node.data.with_name("typo")
    magpie("rollback", *data(first), "--data", typo, "--yes", status=1)
    assert "2 messages would be lost" in magpie("rollback", *data(node), "--dry-run")
    assert "nothing was changed" in magpie("rollback", *data(node), status=1)
    assert [digest(each.data) for each in (node, first, second)] == before and not typo.exists()


def test_rollback_with_erased_brings_erased_messages_back(single: Upgraded) -> None:
    """Without the option, it announces that it erases the checkpoint's copy too."""
    [node] = single.reset()
    assert "1 message erased since" in magpie("rollback", *data(node), "--dry-run")
    magpie("rollback", *data(node), "--with-erased", "--yes")
    single.nodes.start()
    single.check(node, single.before)


@pytest.mark.parametrize("harm", ["tree/CURRENT", "table", "SUPERBLOCK", "log"])
def test_rollback_goes_back_from_damaged_data(single: Upgraded, harm: str) -> None:
    """It reads what is left, and signs out the devices of which that cannot tell."""
    [node] = single.reset()
    if harm == "table":
        flip(largest_table(node.data, besides=node.data / "before-upgrade"))
    elif harm == "log":
        shutil.rmtree(node.data / harm)
    else:
        (node.data / harm).unlink()
    said = magpie("rollback", *data(node), "--yes")
    # The superblock has a copy.
    assert "erased" in said and ("unknown" in said) == (harm != "SUPERBLOCK")
    node.restart()
    # Without the log, the tables still tell of the erasure.
    assert (single.chat.ben.status("GET", "/v1/me") == 401) == (harm in ("tree/CURRENT", "log"))
    chat = single.chat.signed_in(node.site)
    chat.sent = dict(single.kept if harm in ("log", "SUPERBLOCK") else single.before)
    chat.check(node.site)


def test_rollback_keeps_sound_data_from_a_damaged_checkpoint(three: Upgraded) -> None:
    """Another node can be the source, and any node can tell what was erased."""
    nodes = first, second, _ = three.reset()
    (first.data / "before-upgrade/tree/CURRENT").unlink()
    (second.data / "tree/CURRENT").unlink()
    before = [digest(node.data) for node in nodes]
    assert "checkpoint of node 1 is not whole" in magpie(
        "rollback", *data(*nodes), "--yes", status=1
    )
    assert [digest(node.data) for node in nodes] == before
    assert "unknown" not in magpie("rollback", *data(*nodes), "--source", "2", "--yes")
    three.nodes.start()
    three.check(first, three.kept)
    wait_until(lambda: not (first.data / "before-rollback").exists(), "the former data goes", 120)


def test_nodes_that_all_named_another_source_lose_nothing(three: Upgraded) -> None:
    """They found no empty cluster, and their former directories can be put back."""
    nodes = first, _, _ = three.reset()
    for node in nodes:
        magpie("rollback", *data(node), "--source", str(node.number % 3 + 1), "--yes")
        node.start()
    await_log(first, "no other node has data to fill it with")
    for node in nodes:
        node.kill()
    former = (first.data / "before-rollback").rename(first.data.with_name("former"))
    shutil.rmtree(first.data)
    former.rename(first.data)
    magpie("rollback", *data(first), "--source", "1", "--yes")
    first.restart()
    three.check(first, three.kept)


def test_rollback_is_finished_after_a_kill(three: Upgraded, own_folder: Path) -> None:
    """At every third step; no node starts on half of it."""
    for step in count(1, 3):
        first, second, _ = three.reset()
        words = ["rollback", *data(first, second), "--yes"]
        if not is_killed(own_folder, step, *words):
            break
        if not (first.data / "SUPERBLOCK").exists():
            said = magpie("serve", "--config", first.data.with_suffix(".json"), status=1)
            assert "rollback was interrupted" in said
        for node in (first, second):
            # Without any of these, earlier releases take the directory for a new one.
            assert any((node.data / name).exists() for name in ("log", "tree", "blobs")), step
        magpie(*words)
        assert "node 1, 3 messages" in magpie("recover", *data(first), "--dry-run"), step
        assert digest(second.data / "before-rollback/tree") == digest(
            second.data.with_suffix(".saved") / "tree"
        )
        assert not (second.data / "tree").exists() and digest(second.data / "blobs")
    assert step > 15


def test_recover_with_a_wrong_argument_changes_nothing(single: Upgraded, three: Upgraded) -> None:
    """The directories of two servers, or one that is none."""
    [node], (_, second, _) = single.reset(), three.reset()
    before = [digest(each.data) for each in (node, second)]
    assert "different servers" in magpie("recover", *data(node, second), "--yes", status=1)
    said = magpie("recover", *data(second), "--data", second.data.parent, "--yes", status=1)
    assert "no data directory" in said
    magpie("recover", *data(second), "--dry-run")
    assert [digest(each.data) for each in (node, second)] == before


def test_recover_prefers_a_sound_directory(three: Upgraded) -> None:
    """And refuses one that is damaged."""
    first, second, third = three.reset()
    flip(largest_table(first.data))
    (second.data / "tree/CURRENT").unlink()
    before = [digest(node.data) for node in (first, second)]
    said = magpie("recover", *data(first), "--yes", status=1)
    assert "damaged" in said and str(largest_table(first.data)) in said
    assert "Start node 3" in magpie("recover", *data(first, second, third), "--yes")
    assert [digest(node.data) for node in (first, second)] == before


def test_the_only_voter_keeps_its_damaged_tables(three: Upgraded) -> None:
    """Its peers are empty, so it does what a single node does."""
    _, _, third = three.reset()
    magpie("recover", *data(third), "--yes")
    table = largest_table(third.data)
    flip(table)
    third.start()
    await_log(third, "quarantine")
    third.restart()
    stop(third)
    (third.data / "tree/CURRENT").unlink()
    third.start()
    await_log(third, "No other node is known to have its data")
    assert table.exists() and not list(third.data.glob("damaged-*"))


@pytest.mark.slow
def test_a_recovered_node_is_rebuilt_once_others_vote(three: Upgraded) -> None:
    """Then they have all that it has."""
    first, second, third = three.reset()
    magpie("recover", *data(third), "--yes")
    for node in (first, second):
        shutil.rmtree(node.data)
    three.nodes.start()
    await_voters(third)
    wait_until((third.data / "VOTERS").exists, "it notes that others vote")
    stop(third)
    (third.data / "tree/CURRENT").unlink()
    third.restart()
    three.check(third, three.latest)


def test_recover_is_finished_after_a_kill(three: Upgraded, own_folder: Path) -> None:
    """At every other step."""
    for step in count(1, 2):
        _, second, _ = three.reset()
        if not is_killed(own_folder, step, "recover", *data(second), "--yes"):
            break
        assert "Start node 2" in magpie("recover", *data(second), "--yes")
        assert "node 2, 5 messages" in magpie("recover", *data(second), "--dry-run"), step
    assert step > 5
    second.restart()
    three.check(second, three.latest)


def test_restore_three_ways(single: Upgraded, own_folder: Path) -> None:
    """It replaces only what another restore has left unfinished, and never changes the backups."""
    [node], place = single.reset(), own_folder / "place"
    node.restart()
    back_up(node, place)
    node.kill()
    before, words = digest(node.data), ["restore", "--from", str(place), *data(node)]
    assert "replaces nothing" in magpie(*words, "--yes", status=1)
    (node.data / "RESTORING").touch()
    assert "replaces nothing" in magpie(*words, "--yes", status=1)
    (node.data / "RESTORING").unlink()
    assert digest(node.data) == before
    shutil.rmtree(node.data)
    magpie(*words, "--backup", "2", status=1)
    magpie(*words, "--dry-run")
    assert not node.data.exists()

    backups = digest(place)
    for step in count(1):
        shutil.rmtree(node.data, ignore_errors=True)
        if not is_killed(own_folder, step, *words):
            break
        assert "4 messages" in magpie(*words, "--yes"), step
    assert step > 3 and digest(place) == backups
    node.restart()
    single.check(node, single.latest)


def test_certificates_three_ways(own_folder: Path) -> None:
    """No key is lost: not to another cluster's name, a missing file, or a kill."""
    out = own_folder / "tls"
    words = ["certificates", "--out", str(out), "--nodes", "2", "--cluster"]
    magpie(*words, "chat")
    before = digest(out)
    assert "not of cluster chta" in magpie(*words, "chta", status=1)
    assert "node-2.key" in magpie(*words, "chat", "--dry-run")
    authority = (out / "ca.pem").rename(own_folder / "ca.pem")
    assert "ca.pem is missing" in magpie(*words, "chat", status=1)
    authority.rename(out / "ca.pem")
    assert "--yes" in magpie(*words, "chat", status=1)
    assert digest(out) == before

    copy(out, own_folder / "saved")
    for is_new in (True, False):
        for step in count(1):
            shutil.rmtree(out)
            if not is_new:
                copy(own_folder / "saved", out)
            if not is_killed(own_folder, step, *words, "chat", "--yes"):
                break
            assert is_new or set(before.values()) <= set(digest(out).values())
            magpie(*words, "chat", "--yes")
            verify = ["openssl", "verify", "-CAfile", "ca.pem", "node-1.pem", "node-2.pem"]
            subprocess.run(verify, cwd=out, check=True, capture_output=True)
        assert step > 4
