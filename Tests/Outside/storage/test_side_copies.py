"""Each way in which a side copy arises, and how an erased message leaves it.

Once its time has passed, `erasure verify` finds no trace, or the Server page names it and asks.
"""

import json
import os
import secrets
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from conftest import StartNodes
from keeping import Chat, Word, admin, back_up, grep, hasten, magpie, s3_secrets
from mishaps import stop
from nodes import Node, Nodes
from places import far_hour, flip, numbers, pass_night, warnings
from rooms import Caller
from s3_service import S3Service
from servers import BINARIES, wait_until

DAY_MS = 86_400_000


def operator(node: Node) -> Caller:
    """Somebody with the operator's token."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())


def copies(node: Node) -> dict[str, Any]:
    """The side copies on the Server page, by name."""
    return {each["name"]: each for each in operator(node).get("/admin/server").get("copies", [])}


class Regret:
    """A message in the tables of all nodes, which is erased after the copy was made."""

    def __init__(self, nodes: Nodes) -> None:
        self.nodes, self.node = nodes, nodes.all[-1]
        self.chat = Chat(self.node.site)
        self.seq = self.chat.write(self.node.site)
        self.text = list(self.chat.sent)[-1]
        for node in nodes.all:
            admin(node, "flush")

    def erase(self) -> None:
        """Erases it."""
        self.chat.erase(self.node.site, self.seq)

    def traces(self) -> list[str]:
        """The files of all nodes that hold the text or could not be searched."""
        said = self.node.admin("erasure", "verify", self.text, "--json").stdout
        answers = [json.loads(line) for line in said.splitlines()]
        assert len(answers) == len(self.nodes.all), said
        return [path for each in answers for path in each["found"] + each["failures"]]

    def purge(self, but: str | None = None) -> None:
        """Waits until the text is nowhere, or only in one side copy."""

        def is_purged() -> bool:
            admin(self.node, "erasure", "purge")
            return all(but and path.startswith(but) for path in self.traces())

        wait_until(is_purged, f"the text is gone from all but {but}", 90)

    def await_end(self, name: str, days: int) -> None:
        """A folder has the text, outlasts a leap of the clock, and goes when its days are over."""
        node, folder = self.node, self.node.data / name
        self.erase()
        self.purge(but=name)
        assert name in admin(node, "server") and name not in warnings(node)
        self.nodes.leap(10 * 24 * 60)
        wait_until((folder / "AGE").exists, "the folder grows older")
        assert int((folder / "AGE").read_text()) < DAY_MS / 24

        node.kill()
        (folder / "AGE").write_text(str(days * DAY_MS - 600_000))
        node.restart()
        hasten(self.nodes, lambda: not folder.exists(), "the folder goes")
        assert not self.traces() and not copies(node)

    def answer(self, name: str) -> None:
        """The Server page asks about a copy, which goes only with the operator's consent."""
        node = self.node
        assert name in warnings(node) and copies(node)[name]["end"] == "onRequest"
        assert "--yes" in admin(node, "erasure", "delete-copy", name, status=1)
        assert name in admin(node, "erasure", "copies")
        admin(node, "erasure", "delete-copy", name, "--node", str(node.number), "--yes")
        assert name not in copies(node)


def dump(*words: Word) -> str:
    """What `magpie-dump` says."""
    command = [BINARIES / "magpie-dump", *words]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def repair(node: Node) -> None:
    """Repairs a stopped node."""
    said = dump("db", "repair", node.data, "--write", "--doubtful", "drop")
    assert "repaired:" in said or "written:" in said, said


def table_of(node: Node, keyspace: str) -> Path:
    """The newest table of a keyspace."""
    tables = sorted(node.data.glob("tree/*.sst"), reverse=True)
    return next(table for table in tables if f"of the keyspace {keyspace}" in dump(table))


def damage_lists(regret: Regret) -> Path:
    """Stops the node, and flips a bit in a table whose rows the log no longer has."""
    node = regret.node
    stop(node)
    table = table_of(node, "feeds")
    node.restart()
    regret.chat.write(node.site)
    stop(node)
    flip(table)
    return table


@pytest.mark.slow
def test_a_node_that_was_off_purges_at_its_start(start_nodes: StartNodes) -> None:
    """The six hours do not begin again, even after a crash with the erasure only in the log."""
    regret = Regret(nodes := start_nodes(1, backups="off"))
    regret.erase()
    for hours in (4, 3):
        assert any(path.startswith("tree/") for path in regret.traces())
        regret.node.kill()
        nodes.leap(hours * 60)
        regret.node.restart()
    wait_until(lambda: not regret.traces(), "the node purges", 60)


@pytest.mark.slow
def test_what_a_rebuild_sets_aside_ends(start_nodes: StartNodes) -> None:
    """Three days after the node is whole again."""
    regret = Regret(start_nodes(3, backups="off", shards=1))
    node = regret.node
    stop(node)
    os.truncate(table_of(node, "accounts"), 100)
    node.restart()
    [folder] = node.data.glob("damaged-*")
    wait_until(lambda: copies(node).get(folder.name, {}).get("end") == "inTime", "it is whole")
    assert regret.traces()
    regret.await_end(folder.name, days=3)


@pytest.mark.slow
def test_what_a_repair_without_loss_sets_aside_ends(start_nodes: StartNodes) -> None:
    """The manifest is written anew from its copy."""
    regret = Regret(start_nodes(1, backups="off"))
    stop(regret.node)
    (regret.node.data / "tree/CURRENT").write_text("damaged")
    repair(regret.node)
    regret.node.restart()
    regret.await_end("tree/damaged-repair-1", days=3)


@pytest.mark.slow
def test_the_checkpoint_and_unfinished_work_end(start_nodes: StartNodes) -> None:
    """The one after a day, the other at once."""
    regret = Regret(start_nodes(1, backups="off"))
    node = regret.node
    stop(node)
    (node.data / "RELEASE").write_text("0.1.0\n")
    node.restart()
    stop(node)
    for name in ("before-upgrade.new", "recover.new/new", "rollback.new/scratch"):
        shutil.copytree(node.data / "tree", node.data / name / "tree")
    node.restart()
    regret.await_end("before-upgrade", days=1)


@pytest.mark.slow
def test_what_may_be_the_only_copy_is_asked_about(start_nodes: StartNodes) -> None:
    """So is a folder of an earlier release, or of an earlier line of history, at any age."""
    regret = Regret(nodes := start_nodes(1, backups="off"))
    node, names = regret.node, ["damaged-1f", "damaged-2f", "log/damaged-3f", "before-rollback"]
    stop(node)
    for name in names:
        shutil.copytree(node.data / "tree", node.data / name / "tree")
        (node.data / name / "AGE").write_text(str(100 * DAY_MS))
    (node.data / "damaged-2f/SPARE").write_text("4711")
    (node.data / "before-upgrade.new").mkdir()
    node.restart()
    regret.erase()
    nodes.leap(10 * 24 * 60)
    wait_until(lambda: "before-upgrade.new" not in copies(node), "the node has ended what it may")
    assert "no side copy" in admin(node, "erasure", "delete-copy", "tree", "--yes", status=1)
    assert operator(node).status("DELETE", "/admin/copies?name=damaged-1f/../tree") == 404
    assert operator(node).status("DELETE", "/admin/copies?name=damaged-1f&node=2") == 409
    assert regret.chat.ada.status("DELETE", "/admin/copies?name=damaged-1f") == 403
    for name in names:
        assert any(path.startswith(name) for path in regret.traces())
        regret.answer(name)
    regret.purge()


@pytest.mark.slow
def test_a_damaged_table_is_named_and_its_repair_asks(start_nodes: StartNodes) -> None:
    """What the repair has dropped is only in its folder. Files in use go as usual afterwards."""
    regret = Regret(nodes := start_nodes(1, backups="off"))
    node, chat = regret.node, regret.chat
    earlier, later, unsent = (secrets.token_hex(20).encode() for _ in range(3))
    seqs = [chat.write(node.site, earlier)]
    chat.ada.upload(unsent, "application/octet-stream")
    admin(node, "flush")
    table = damage_lists(regret)
    node.restart()
    chat.ada.status("GET", "/v1/conversations")
    wait_until(lambda: f"tree/{table.name}" in copies(node), "the table is named")
    assert "repaired" in admin(node, "erasure", "delete-copy", f"tree/{table.name}", status=1)

    stop(node)
    repair(node)
    node.restart()
    wait_until(lambda: "blobs/KEEP" in copies(node), "the unused file is named")
    assert copies(node)["blobs/KEEP"]["files"] == 1
    for seq in [*seqs, chat.write(node.site, later)]:
        chat.erase(node.site, seq)
    hasten(nodes, lambda: not node.holds(earlier) and not node.holds(later), "erased files go")
    assert node.holds(unsent)
    regret.answer("blobs/KEEP")

    regret.erase()
    regret.purge(but="damaged-repair-1")
    assert regret.traces()
    regret.answer("damaged-repair-1")
    assert not regret.traces()


@pytest.mark.slow
def test_the_directory_from_before_a_restore_is_named(start_nodes: StartNodes) -> None:
    """The manual has it moved to DIR.old, where the server deletes nothing."""
    [node] = start_nodes(1, backups="off").all
    back_up(node, node.data / "backups")
    stop(node)
    old = node.data.rename(node.data.with_suffix(".old"))
    magpie("restore", "--from", old / "backups", "--data", node.data)
    node.restart()
    assert f"rm -r {old}" in warnings(node)
    admin(node, "erasure", "delete-copy", str(old), "--yes", status=1)
    shutil.rmtree(old)
    assert not copies(node)


def back_up_now(node: Node) -> None:
    """Presses the button of the Server page."""
    operator(node).change("POST", "/admin/backups")
    wait_until(lambda: not operator(node).get("/admin/server")["backingUp"], "the backup ends")


def move(regret: Regret, place: object, meanwhile: Callable[[], object] = lambda: None) -> None:
    """Chooses another place for the backups, and erases the message."""
    stop(regret.node)
    meanwhile()
    regret.node.settings["backups"] = str(place)
    regret.node.restart()
    regret.erase()
    regret.purge()


@pytest.mark.slow
def test_a_former_place_ends_with_newer_backups(start_nodes: StartNodes, own_folder: Path) -> None:
    """Its backups count towards `backupsKept`."""
    regret = Regret(nodes := start_nodes(1, backupHour=far_hour(), backupsKept=2))
    node, old = regret.node, regret.node.data / "backups"
    back_up_now(node)
    assert grep(regret.text, old)
    move(regret, own_folder / "new")
    pass_night(nodes)
    assert numbers(old) == [1]
    pass_night(nodes)
    wait_until(lambda: not numbers(old), "the old backup goes")
    assert not grep(regret.text, old) and not grep(regret.text, own_folder / "new")
    assert str(old) not in admin(node, "erasure", "verify", regret.text)


@pytest.mark.slow
def test_a_former_bucket_ends_with_newer_backups(start_nodes: StartNodes, own_folder: Path) -> None:
    """As long as the server's secrets open it."""
    _, passphrase, _, credentials = map(str, s3_secrets(own_folder))
    s3 = S3Service()
    try:
        files = {"backupPassphraseFile": passphrase, "backupCredentialsFile": credentials}
        nodes = start_nodes(1, backups=s3.address(), backupHour=far_hour(), backupsKept=1, **files)
        regret = Regret(nodes)
        back_up_now(regret.node)
        assert any("/rows/" in key for key in s3.objects)
        move(regret, own_folder / "new")
        back_up_now(regret.node)
        wait_until(lambda: "s3://bucket/chat" not in copies(regret.node), "the bucket is emptied")
        assert not any("/rows/" in key for key in s3.objects)
    finally:
        s3.stop()


@pytest.mark.slow
@pytest.mark.parametrize("why", ["off", "earlier release", "unfinished", "by hand", "failing"])
def test_backups_that_nothing_replaces_are_asked_about(
    start_nodes: StartNodes, own_folder: Path, why: str
) -> None:
    """They stay, however many backups go elsewhere."""
    regret = Regret(nodes := start_nodes(1, backupHour=far_hour(), backupsKept=1))
    node, new = regret.node, own_folder / "new"
    old = own_folder / "by-hand" if why == "by hand" else node.data / "backups"
    back_up(node, old)
    changes: dict[str, Callable[[], object]] = {
        "earlier release": (node.data / "backups-made").unlink,
        "unfinished": lambda: [path.unlink() for path in old.glob("*/000001-*Z")],
        "failing": lambda: new.write_text("in the way"),
    }
    move(regret, "off" if why == "off" else new, changes.get(why, lambda: None))
    if why != "off":
        pass_night(nodes)
    nodes.leap(4 * 24 * 60)
    wait_until(lambda: str(old) in warnings(node), "the page asks")
    assert grep(regret.text, old)
    admin(node, "erasure", "delete-copy", str(old), "--yes")
    assert not grep(regret.text, old) and str(old) not in copies(node)


@pytest.mark.slow
def test_a_place_that_has_passed_to_another_server_stays(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Neither newer backups nor the button delete anything there."""
    old, other = own_folder / "old", own_folder / "other"
    regret = Regret(start_nodes(1, backups=str(old), backupHour=far_hour(), backupsKept=1))
    node = regret.node
    back_up_now(node)
    other.mkdir()
    heirs = Nodes(other, 1, backups="off")
    try:
        magpie("restore", "--from", old, "--data", heirs.all[0].data)
        heirs.start()
        back_up(heirs.all[0], old, "--take-over", "--yes")
    finally:
        heirs.stop()
    move(regret, own_folder / "new")
    back_up_now(node)
    assert "another server" in admin(node, "erasure", "delete-copy", str(old), "--yes", status=1)
    assert numbers(old) == [1, 2]
