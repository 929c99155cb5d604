"""Backup places: whose they are, what stays in them, and what the server says about them."""

import json
import os
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest
from conftest import StartNodes
from keeping import (
    ENVIRONMENT,
    MB,
    Chat,
    access,
    admin,
    back_up,
    begin,
    magpie,
    restored,
    s3_secrets,
    texts,
)
from nodes import Node, Nodes
from people import PASSWORD
from places import chatting, far_hour, flip, numbers, pass_night, small_disk, warnings
from rooms import Caller
from s3_service import S3Service
from servers import BINARIES, Server, wait_until

Running = tuple[Node, Chat]


@pytest.fixture(scope="module")
def running(folder: Path) -> Iterator[Running]:
    """A node for tests that only add to it."""
    with chatting(folder / "places") as found:
        yield found


@pytest.fixture
def s3() -> Iterator[S3Service]:
    """An empty bucket."""
    service = S3Service()
    yield service
    service.stop()


def status(node: Node) -> Any:
    """What /status tells an operator."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip()).get("/status")


def test_a_drill_spoils_no_backup(
    running: Running, start_nodes: StartNodes, own_folder: Path
) -> None:
    """By night or by hand. Once it has the place, its erasures count as the real ones."""
    (real, chat), place = running, own_folder / "place"
    back_up(real, place)
    nodes = start_nodes(1, begin=False, backups=str(place), backupHour=far_hour())
    [drill] = nodes.all
    magpie("restore", "--from", place, "--data", drill.data)
    nodes.start()
    chat.ada.at(drill.site).change(
        "DELETE", "/v1/me", {"password": PASSWORD, "eraseMessages": True}
    )
    wait_until(lambda: not texts(chat.ben.at(drill.site), chat.room), "the messages are erased")
    assert "--take-over" in back_up(drill, place, status=1)
    assert "another line of history" in pass_night(nodes)
    assert "--take-over" in warnings(drill) and numbers(place) == [1]

    assert "loses the place" in back_up(drill, place, "--take-over", "--yes")
    assert "--take-over" not in warnings(drill)
    assert "another line of history" in back_up(real, place, status=1)
    with restored(place, own_folder, "--backup", "1") as (server, _):
        assert not texts(chat.ben.at(server.sites[0]), chat.room)
        assert chat.ada.at(server.sites[0]).status("GET", "/v1/me") == 401
    with restored(place, own_folder, "--backup", "1", "--with-erased") as (server, _):
        chat.check(server.sites[0])
        assert chat.ada.at(server.sites[0]).status("GET", "/v1/me") == 200


def test_a_place_in_the_data_directory_follows_it(
    running: Running, start_nodes: StartNodes, own_folder: Path
) -> None:
    """Nobody else writes there, so it needs no handing over."""
    back_up(running[0], own_folder / "place")
    [node] = (nodes := start_nodes(1, begin=False, backups="off")).all
    magpie("restore", "--from", own_folder / "place", "--data", node.data)
    place = (own_folder / "place").rename(node.data / "backups")
    nodes.start()
    back_up(node, place)
    assert numbers(place) == [1, 2]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_what_root_writes_belongs_to_the_owner_of_the_place(
    running: Running, own_folder: Path
) -> None:
    """So does what root has left there before."""
    (node, chat), place, owner = running, own_folder / "place", (4711, 4712)
    place.mkdir()
    os.chown(place, *owner)
    for _ in range(2):
        back_up(node, place)
        assert {(path.stat().st_uid, path.stat().st_gid) for path in place.rglob("*")} == {owner}
        os.chown(place / "FORMAT", 0, 0)
        chat.write(node.site, b"new")


@pytest.mark.slow
def test_backups_by_hand_push_no_day_out(start_nodes: StartNodes, own_folder: Path) -> None:
    """They follow the server's setting, and name what they delete."""
    nodes, place = start_nodes(1, backups="off", backupsKept=8), own_folder / "place"
    [node] = nodes.all
    # Noon, so that no day ends during the test.
    nodes.leap((36 * 60 - int(time.time()) // 60) % (24 * 60))
    for _ in range(2):
        nodes.leap(24 * 60)
        wait_until(
            lambda: (
                int(status(node)["serverTimeMs"]) / 60_000 > time.time() / 60 + nodes.minutes - 60
            ),
            "a new day",
        )
        back_up(node, place)
    for _ in range(8):
        assert "deleted" not in back_up(node, place)
    assert "deleted backup 000003-" in back_up(node, place)
    assert numbers(place) == [1, 2, *range(4, 12)]


def test_backups_that_are_left_behind_are_named(start_nodes: StartNodes, own_folder: Path) -> None:
    """On the Server page and by `erasure verify`, until they are deleted."""
    nodes = start_nodes(1, backupHour=far_hour())
    [node] = nodes.all
    old = node.data / "backups"
    pass_night(nodes)
    assert "Old backups" not in warnings(node)
    for setting in (str(own_folder / "elsewhere"), "off"):
        node.settings["backups"] = setting
        node.restart()
        assert f"Old backups remain in {old}" in admin(node, "server")
        assert (str(old) in warnings(node)) == (setting == "off")
        assert f"may still hold it: {old}" in admin(node, "erasure", "verify", "no such words")
        # As 0.3.0 has left the directory.
        (node.data / "backup-places").unlink()
    magpie("backup", "prune", old, "--keep", "0", "--yes")
    assert str(old) not in warnings(node) + admin(node, "erasure", "verify", "no such words")


@pytest.mark.slow
def test_a_former_bucket_is_named_until_it_is_forgotten(
    start_nodes: StartNodes, s3: S3Service, own_folder: Path
) -> None:
    """While backups to it fail, the page says how old they get."""
    _, passphrase, _, credentials = map(str, s3_secrets(own_folder))
    nodes = start_nodes(
        1,
        backups=s3.address(),
        backupHour=far_hour(),
        backupsKept=1,
        backupPassphraseFile=passphrase,
        backupCredentialsFile=credentials,
    )
    [node] = nodes.all
    assert "is complete" in pass_night(nodes)
    Path(passphrase).unlink()
    nodes.leap(3 * 24 * 60)
    wait_until(lambda: "s3://bucket/chat go back to" in warnings(node), "the page warns")
    node.settings["backups"] = "off"
    node.restart()
    assert "Old backups remain in s3://bucket/chat" in warnings(node)
    assert "knows no place" in magpie("backup", "forget", "s3://other", *access(node), status=1)
    magpie("backup", "forget", "s3://bucket/chat", *access(node))
    assert "s3://" not in warnings(node)


def test_no_place_is_begun_under_a_disk_that_is_away(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """The night fails and says why; a backup by hand begins anew."""
    place = own_folder / "disk" / "magpie"
    with small_disk(own_folder / "disk", "8m"):
        nodes = start_nodes(1, backups=str(place), backupHour=far_hour())
        [node] = nodes.all
        assert "is complete" in pass_night(nodes) and "same disk" not in warnings(node)
    assert "not mounted" in pass_night(nodes) and not place.exists()
    assert "not mounted" in warnings(node) and "same disk" in warnings(node)
    back_up(node, place)
    assert "not mounted" not in warnings(node)


def test_a_full_disk_is_freed(running: Running, own_folder: Path) -> None:
    """By the command that the error names, even with no byte left."""
    (node, chat), disk = running, own_folder / "disk"
    place = disk / "place"
    with small_disk(disk, "2m"):
        seq = chat.write(node.site, os.urandom(MB + MB // 4))
        back_up(node, place)
        chat.erase(node.site, seq)
        back_up(node, place)
        chat.write(node.site, os.urandom(MB))
        assert f"magpie backup prune {place}" in back_up(
            node, place, "--keep", "1", "--yes", status=1
        )
        with pytest.raises(OSError, match="No space"):
            (disk / "filler").write_bytes(bytes(2 * MB))
        assert "deleted backup 000001-" in magpie("backup", "prune", place, "--keep", "1", "--yes")
        back_up(node, place)
        assert magpie("backup", "verify", place).count(": whole") == 2


def test_a_backup_leaves_the_room_that_messages_need(own_folder: Path) -> None:
    """With much memory, that is more than a gigabyte."""
    with small_disk(own_folder / "disk", "1100m"):
        nodes = Nodes(own_folder / "disk", 1, backups="off", memory=2048)
        try:
            nodes.start()
            said = back_up(nodes.all[0], own_folder / "disk" / "place", status=1)
        finally:
            nodes.stop()
    reserve = re.search(r"apart from (\d+) MB", said)
    assert reserve and int(reserve[1]) * 1_000_000 > 1088 * MB, said


@contextmanager
def other_device_number(disk: Path, kind: str) -> Iterator[Path]:
    """A folder on a disk of 1,100 MB, whose files have another device number than the disk's."""
    folder, image = disk / "folder", disk.with_name("image")

    def run(*command: str | Path) -> None:
        if not shutil.which(command[0]) or subprocess.run(command, check=False).returncode:
            pytest.skip(f"this machine has no {kind}")

    with ExitStack() as mounts:
        if kind == "btrfs":
            run("truncate", "--size=1100M", image)
            run("mkfs.btrfs", "--quiet", image)
            run("mount", "--mkdir", image, disk)
            mounts.callback(run, "umount", disk)
            run("btrfs", "subvolume", "create", folder)
        else:
            mounts.enter_context(small_disk(disk, "1100m"))
            layers = {name: disk / name for name in ("lowerdir", "upperdir", "workdir")}
            run("mkdir", folder, *layers.values())
            options = ",".join(f"{name}={path}" for name, path in layers.items())
            run("mount", "-t", "overlay", "-o", options, "overlay", folder)
            mounts.callback(run, "umount", folder)
        assert folder.stat().st_dev != disk.stat().st_dev
        yield folder


@pytest.mark.parametrize("kind", [pytest.param("btrfs", marks=pytest.mark.slow), "overlay"])
def test_another_device_number_is_not_another_disk(own_folder: Path, kind: str) -> None:
    """A subvolume takes its room from the data, and so does the root of a container."""
    with other_device_number(own_folder / "disk", kind) as folder:
        settings = {"backups": str(folder / "place"), "backupHour": far_hour(), "memory": 2048}
        nodes = Nodes(own_folder / "disk", 1, **settings)
        try:
            nodes.start()
            assert "stay free for the server" in back_up(nodes.all[0], folder / "place", status=1)
            assert "same disk" in warnings(nodes.all[0])
        finally:
            nodes.stop()


def test_a_damaged_block_costs_only_its_rows(start_nodes: StartNodes, own_folder: Path) -> None:
    """The backup says which they are, and the last whole one stays beside it."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    chat = Chat(node.site)
    back_up(node, place)
    chat.write(node.site, b"A file")
    for _ in range(40):
        chat.write(node.site, padding=4_000)
    admin(node, "erasure", "purge")

    def table_bytes() -> int:
        return sum(int(level["bytes"]) for level in status(node)["levels"])

    wait_until(lambda: table_bytes() > 80_000, "the rows are in tables")
    chat.write(node.site)
    node.kill()
    for table in node.data.glob("tree/*.sst"):
        if table.stat().st_size > 80_000:
            flip(table, table.stat().st_size // 2)
    node.restart()
    said = back_up(node, place, "--keep", "1", "--yes", status=1)
    assert "it skips messages between seq" in said and f"of conversation {chat.room}" in said
    assert numbers(place) == [1, 2] and "skips rows" in warnings(node)
    assert "it skips messages" in magpie("backup", "verify", place, status=1)

    home = own_folder / "restored"
    magpie("restore", "--from", place, "--data", home / "data", status=1)
    server = Server(home, "--rate-limits", "off", "--backups", "off")
    try:
        found = chat.check(server.sites[0], dict([list(chat.sent.items())[-1]]))
    finally:
        server.stop()
    assert b"A file" in found.values() and 0 < len(chat.sent) - len(found) < 10


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_an_interrupted_backup_to_s3_can_be_run_again(
    start_nodes: StartNodes, s3: S3Service, own_folder: Path, number: int
) -> None:
    """A signal that can be caught gives the lock back; a dead process's lock is taken."""
    [node], secrets = start_nodes(1, backups="off").all, s3_secrets(own_folder)
    Chat(node.site).write(node.site, os.urandom(3 * MB))

    def is_locked() -> bool:
        return any("locks/" in key for key in list(s3.objects))

    # A signal that this process ignores would be ignored by the command too.
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    process = begin("backup", "--out", s3.address(), "--rate", "1", *secrets, *access(node))
    signal.signal(signal.SIGINT, before)
    try:
        wait_until(is_locked, "it has the lock")
        process.send_signal(number)
        process.communicate(timeout=60)
    finally:
        process.kill()
    assert process.returncode != 0 and is_locked() == (number == signal.SIGKILL)
    back_up(node, s3.address(), *secrets)


class SlowS3(S3Service):
    """A bucket in which it takes six minutes to list or read rows and files."""

    def __init__(self, nodes: Nodes) -> None:
        super().__init__()
        self.nodes = nodes
        # For each lock that was written, the minutes until the next one.
        self.lock_minutes: list[int] = []

    def answer(
        self, method: str, path: str, query: dict[str, str], body: bytes
    ) -> tuple[int, bytes]:
        """Sets the nodes' clock ahead, once for all pages of a list."""
        is_read = method == "GET" and "continuation-token" not in query
        if method == "PUT" and "/locks/" in path:
            self.lock_minutes.append(0)
        elif is_read and re.search("/(rows|files)/", query.get("prefix", path)):
            self.nodes.leap(6)
            self.lock_minutes[-1] += 6
        return super().answer(method, path, query, body)


def test_a_backup_renews_its_lock_while_it_only_reads(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Another writer would take a lock that is ten minutes old."""
    nodes, secrets = start_nodes(1, backups="off"), s3_secrets(own_folder)
    [node], s3 = nodes.all, SlowS3(nodes)
    Chat(node.site).write(node.site, b"A file")
    # `env` is there for the same reason as in `Node.start`.
    command = ["env", BINARIES / "magpie", "backup", "--out", s3.address(), *secrets, *access(node)]
    variables = ENVIRONMENT | node.clock_variables() | {"FAKETIME_NO_CACHE": "1"}
    try:
        # The second backup rereads the first.
        for _ in range(2):
            s3.lock_minutes.clear()
            subprocess.run(command, env=variables, check=True, timeout=300)
    finally:
        s3.stop()
    assert max(s3.lock_minutes) < 10 and sum(s3.lock_minutes) > 30, s3.lock_minutes


@pytest.mark.slow
def test_a_bucket_that_keeps_versions_is_warned_of(
    running: Running, s3: S3Service, own_folder: Path
) -> None:
    """Until the operator says that a rule deletes them."""
    node, secrets = running[0], s3_secrets(own_folder)
    assert "versions" not in back_up(node, s3.address(), *secrets)
    s3.is_versioned = True
    assert "lifecycle rule" in back_up(node, s3.address(), "--keep", "1", "--yes", *secrets)
    assert "lifecycle rule" in warnings(node)
    assert "versions" not in back_up(node, s3.address() + "&versions=expire", *secrets)
    assert "lifecycle rule" not in warnings(node)


def test_config_check_finds_what_fails_every_backup(own_folder: Path) -> None:
    """Without asking the place."""
    _, passphrase, _, credentials = map(str, s3_secrets(own_folder))
    file, empty, missing = (own_folder / name for name in ("magpie.json", "empty", "missing"))
    empty.touch()
    good = {"backups": "s3://bucket/chat", "backupPassphraseFile": passphrase}
    for settings, words in [
        (good, "is valid"),
        (good | {"backupCredentialsFile": credentials}, "is valid"),
        ({"backups": "s3://bucket/chat"}, "backupPassphraseFile"),
        (good | {"backupPassphraseFile": str(missing)}, f"{missing}: there is no such file"),
        ({"backupPassphraseFile": str(empty)}, f"{empty} is empty"),
        (good | {"backupCredentialsFile": str(empty)}, "AWS_ACCESS_KEY_ID"),
        (good | {"backups": "s3://bucket/chat?regoin=x"}, "an S3 address is"),
        ({"backups": "sftp://host/chat"}, "neither a directory"),
    ]:
        file.write_text(json.dumps(settings))
        assert words in magpie("config", "check", file, status=int(words != "is valid"))
