"""`magpie backup` and the nightly backup: places, secrets, damage, and trouble meanwhile."""

import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from conftest import StartNodes
from keeping import (
    MB,
    Chat,
    access,
    admin,
    await_log,
    back_up,
    begin,
    files_in,
    finish,
    grep,
    hasten,
    magpie,
    restored,
    s3_secrets,
)
from nodes import Node, Nodes
from places import numbers, warnings
from rooms import Member
from s3_service import S3Service
from servers import wait_until

Running = tuple[Node, Chat]


@pytest.fixture(scope="module")
def running(folder: Path) -> Iterator[Running]:
    """A node with some messages and files, for tests that only add to them."""
    (folder / "backed-up").mkdir()
    nodes = Nodes(folder / "backed-up", 1, backups="off")
    try:
        nodes.start()
        [node] = nodes.all
        chat = Chat(node.site)
        for content in (b"", b"plain words in a file", os.urandom(MB)):
            chat.write(node.site, content)
        yield node, chat
    finally:
        nodes.stop()


@pytest.fixture
def s3() -> Iterator[S3Service]:
    """An empty bucket."""
    service = S3Service()
    yield service
    service.stop()


def check_whole(chat: Chat, place: Path) -> None:
    """By verifying, and by restoring."""
    assert ": whole" in magpie("backup", "verify", place)
    with restored(place, place.parent) as (server, _):
        chat.check(server.sites[0])


def test_later_backups_write_little_and_old_ones_go(running: Running, own_folder: Path) -> None:
    """With them go the objects that only they needed."""
    (node, chat), place = running, own_folder / "place"
    said = back_up(node, place)
    assert "same disk" in said and "not encrypted" in said
    assert "backup" not in warnings(node)
    first, earlier = files_in(place), dict(chat.sent)
    chat.write(node.site)
    written = re.search(r"(\d+) kB new", back_up(node, place))
    assert written and int(written[1]) < 50
    assert sum(len(body) for path, body in files_in(place).items() if path not in first) < 50_000
    with restored(place, own_folder, "--backup", "1") as (server, _):
        assert chat.check(server.sites[0], earlier).keys() == earlier.keys()

    chat.write(node.site, b"new")
    assert "--yes" in back_up(node, place, "--keep", "2", status=1) and numbers(place) == [1, 2]
    back_up(node, place, "--keep", "2", "--yes")
    assert numbers(place) == [2, 3]
    assert any(not path.exists() for path in first if "rows" in path.parts)
    check_whole(chat, place)
    words = ["restore", "--from", str(place), "--data", str(own_folder / "new"), "--backup", "1"]
    assert "no such backup; there are:\n  000002-" in magpie(*words, status=1)


@pytest.mark.parametrize("kind", ["rows", "files"])
@pytest.mark.parametrize("harm", ["damaged", "missing"])
def test_damage_is_found_and_mended(
    running: Running, own_folder: Path, kind: str, harm: str
) -> None:
    """A restore never passes over it in silence."""
    (node, _), place = running, own_folder / "place"
    back_up(node, place)
    victim, content = max(files_in(place / kind).items(), key=lambda file: len(file[1]))
    if harm == "missing":
        victim.unlink()
    else:
        victim.write_bytes(content[:20] + bytes([content[20] ^ 1]) + content[21:])
    said = magpie("backup", "verify", place, status=1)
    assert "NOT WHOLE" in said and f"{victim} is {harm}" in said and "--discard-damaged" in said
    assert f"{victim} is {harm}" in magpie(
        "restore", "--from", place, "--data", own_folder / "new", status=1
    )
    magpie("backup", "verify", place, "--discard-damaged", "--yes", status=1)
    back_up(node, place)
    assert magpie("backup", "verify", place).count(": whole") == 2


def test_nothing_is_written_over(
    running: Running, start_nodes: StartNodes, own_folder: Path
) -> None:
    """Not somebody's files, another server's backups, or a node's data."""
    (node, _), place, other = running, own_folder / "place", own_folder / "letters"
    other.mkdir()
    (other / "letter").write_text("Dear Ada")
    assert "holds other files" in back_up(node, other, status=1)
    assert "holds no backups" in magpie("backup", "verify", other, status=1)
    assert (other / "letter").read_text() == "Dear Ada"

    back_up(node, place)
    [stranger] = start_nodes(1, backups="off").all
    assert "another server" in back_up(stranger, place, "--keep", "1", "--yes", status=1)
    assert numbers(place) == [1]
    magpie("backup", "verify", place)

    chat = Chat(stranger.site)
    assert "in use" in magpie("restore", "--from", place, "--data", stranger.data, status=1)
    stranger.kill()
    said = magpie("restore", "--from", place, "--data", stranger.data, status=1)
    assert "a restore replaces nothing" in said
    stranger.restart()
    chat.check(stranger.site)


def test_s3_holds_no_plaintext(running: Running, s3: S3Service, own_folder: Path) -> None:
    """A busy service is waited for. What is wrong with the secrets is named."""
    (node, chat), secrets = running, s3_secrets(own_folder, "sieben Elstern überm Dach")
    passphrase, credentials = secrets[:2], secrets[2:]
    assert "passphrase" in back_up(node, s3.address(), *credentials, status=1)
    assert "AWS_ACCESS_KEY_ID" in back_up(node, s3.address(), *passphrase, status=1)
    assert "NoSuchBucket" in back_up(node, s3.address(bucket="other"), *secrets, status=1)
    assert not s3.objects

    # Compression would cut a random name that begins or ends like another.
    name = Member(node.site, node.site.register(username="zaunkoenig")).name
    s3.busy_for, s3.away_for = 1, 1
    assert "not encrypted" not in back_up(node, s3.address(), *secrets)
    chat.write(node.site)
    back_up(node, s3.address(), "--keep", "1", "--yes", *secrets)
    assert s3.continuations > 0
    assert all(key.startswith("chat/") and "locks/" not in key for key in s3.objects)
    back_up(node, own_folder / "open")
    for plain in ("One for sorrow", "plain words in a file", name):
        assert grep(plain, own_folder / "open"), "without encryption, it would show"
        assert not any(plain.encode() in key.encode() + body for key, body in s3.objects.items())

    # As Notepad saves it, and with the umlaut in two parts.
    (own_folder / "passphrase").write_bytes("\ufeffsieben Elstern u\u0308berm Dach\r\n".encode())
    [line] = re.findall(".*: whole", magpie("backup", "verify", s3.address(), *secrets))
    assert line.startswith("000002-")
    s3_secrets(own_folder, "another")
    words = ["restore", "--from", s3.address(), "--data", str(own_folder / "new")]
    assert "not the passphrase" in magpie(*words, *secrets, status=1)
    assert "passphrase" in magpie(*words, *credentials, status=1)
    assert not (own_folder / "new").exists()
    (own_folder / "credentials").write_text("AWS_ACCESS_KEY_ID=a\nAWS_SECRET_ACCESS_KEY=b\n")
    assert "SignatureDoesNotMatch" in magpie(*words, *secrets, status=1)


def test_an_s3_service_that_is_gone_is_named(
    running: Running, s3: S3Service, own_folder: Path
) -> None:
    """After a few tries."""
    s3.away_for = 1_000
    said = back_up(running[0], s3.address(), *s3_secrets(own_folder), status=1)
    assert f"{s3.endpoint} cannot be reached" in said


def test_a_full_disk_fails_the_backup_and_spoils_no_other(
    running: Running, own_folder: Path
) -> None:
    """The half of a backup gives its room back."""
    (node, chat), place = running, own_folder / "small"
    place.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=3m", "tmpfs", str(place)]
    mounted = subprocess.run(mount, capture_output=True, text=True, check=False)
    if mounted.returncode:
        pytest.skip(f"a small disk cannot be mounted: {mounted.stderr.strip()}")
    try:
        back_up(node, place)
        before = files_in(place / "files").keys()
        for _ in range(3):
            chat.write(node.site, os.urandom(MB))
        said = back_up(node, place, "--keep", "1", "--yes", status=1)
        assert "the backup failed" in said and "is full" in said
        assert numbers(place) == [1] and files_in(place / "files").keys() == before
        magpie("backup", "verify", place)
        subprocess.run(["mount", "-o", "remount,size=16m", place], check=True)
        back_up(node, place)
        check_whole(chat, place)
    finally:
        subprocess.run(["umount", place], check=True)


@contextmanager
def halted(node: Node, place: Path, stage: str) -> Iterator[subprocess.Popen[str]]:
    """A slow backup that stands still in the middle of its "rows" or its "files"."""
    begun, rows_done = node.log.read_text().count("operator: back up"), place / "erasures/000001"
    process = begin("backup", "--out", place, "--rate", "1", *access(node))
    try:
        wait_until(lambda: node.log.read_text().count("operator: back up") > begun, "it begins")
        if stage == "files":
            wait_until(rows_done.exists, "it has the rows")
        process.send_signal(signal.SIGSTOP)
        assert rows_done.exists() == (stage == "files") and not numbers(place)
        yield process
    finally:
        process.kill()
        process.communicate()


def go_on(process: subprocess.Popen[str]) -> None:
    """A halted backup ends well."""
    process.send_signal(signal.SIGCONT)
    finish(process)


@pytest.mark.slow
def test_a_backup_outlasts_merges_and_crashes(start_nodes: StartNodes, own_folder: Path) -> None:
    """Of the node, in either stage, and of the command itself."""
    [node] = start_nodes(1, backups="off").all
    chat = Chat(node.site)
    for _ in range(150):
        chat.write(node.site, padding=8_000)
    chat.write(node.site, os.urandom(MB + 1))

    def tables() -> set[Path]:
        return set(node.data.glob("tree/*.sst"))

    admin(node, "erasure", "purge")
    wait_until(lambda: bool(tables()), "the rows are in tables")
    with halted(node, own_folder / "merged", "rows") as backup:
        before = tables()
        chat.write(node.site)
        admin(node, "erasure", "purge")
        wait_until(lambda: bool(tables() - before), "tables are written")
        go_on(backup)
    late = chat.sent.popitem()
    check_whole(chat, own_folder / "merged")
    chat.sent.update([late])

    for stage in ("rows", "files"):
        with halted(node, own_folder / stage, stage) as backup:
            node.kill()
            backup.send_signal(signal.SIGCONT)
            node.restart()
            finish(backup)
        check_whole(chat, own_folder / stage)

    place = own_folder / "killed"
    with halted(node, place, "files"):
        assert "in use by a backup" in back_up(node, place, status=1)
    assert "was completed" in magpie("backup", "verify", place, status=1)
    back_up(node, place)
    check_whole(chat, place)


@pytest.mark.slow
def test_a_backup_outlasts_a_file_that_is_reclaimed(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """It begins again, and so has neither the file nor a message that shows it."""
    nodes = start_nodes(1, backups="off")
    [node], place = nodes.all, own_folder / "place"
    chat = Chat(node.site)
    chat.write(node.site, b"This stays.")
    seq = chat.write(node.site, b"This goes." + os.urandom(4 * MB))
    with halted(node, place, "files") as backup:
        chat.erase(node.site, seq)
        hasten(nodes, lambda: not node.holds(b"This goes."), "the file leaves the disk")
        go_on(backup)
    assert not grep("This goes.", place)
    check_whole(chat, place)


def test_a_node_that_lacks_files_backs_them_up(start_nodes: StartNodes, own_folder: Path) -> None:
    """From the other nodes. What no node has is named, and the backup does not pass as whole."""
    nodes = start_nodes(backups="off", mediaRate=1)
    first, _, third = nodes.all
    chat = Chat(first.site)
    for size in (6 * MB, 6 * MB, 100):
        chat.write(first.site, os.urandom(size))
    third.restart(wiped=True)
    wait_until(lambda: third.media()["missingFiles"] > 0, "the node knows what it lacks")
    back_up(third, own_folder / "place")
    check_whole(chat, own_folder / "place")

    for node in nodes.all:
        node.kill()
        for volume in node.volumes():
            volume.unlink()
    nodes.start()
    assert back_up(third, own_folder / "late", status=1).count("no node can read") == 3
    assert "NOT WHOLE" in magpie("backup", "verify", own_folder / "late", status=1)


def test_the_nightly_backup(start_nodes: StartNodes) -> None:
    """One a day, as many as are kept. The overview warns of their disk, and of a failure."""
    nodes = start_nodes(1, backupHour=(time.localtime().tm_hour + 3) % 24, backupsKept=2)
    [node] = nodes.all
    chat, place = Chat(node.site), node.data / "backups"
    assert "same disk" in warnings(node) and not numbers(place)
    for hours, kept in [(4, [1]), (24, [1, 2]), (24, [2, 3])]:
        chat.write(node.site, b"Good night")
        nodes.leap(hours * 60)
        await_log(node, f"backup {kept[-1]:06}-")
        assert numbers(place) == kept
    assert "lastBackupMs" in admin(node, "server", "--json")
    moved = place.rename(node.data.with_name("moved"))
    check_whole(chat, moved)

    place.write_text("in the way")
    nodes.leap(24 * 60)
    await_log(node, "nightly backup failed")
    assert "warning: The nightly backup failed" in admin(node, "server")
