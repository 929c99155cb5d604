"""What disks and people do to the files of a node, one story each."""

import os
import re
import shutil
import subprocess
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from conftest import StartNodes
from keeping import Chat, admin, await_log, back_up, magpie, texts
from logged import logged_commands
from mishaps import Lived, copy, hashes, starts, stop
from nodes import Node
from places import flip
from rooms import Member
from servers import BINARIES, wait_until

as_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture(scope="module")
def one(folder: Path) -> Iterator[Lived]:
    made = Lived(Path(tempfile.mkdtemp(prefix="sick", dir=folder)), 1)
    yield made
    made.nodes.stop()


@pytest.fixture(scope="module")
def three(folder: Path) -> Iterator[Lived]:
    made = Lived(Path(tempfile.mkdtemp(prefix="sick", dir=folder)), 3)
    yield made
    made.nodes.stop()


def test_a_bad_sector_costs_one_block(one: Lived, own_folder: Path) -> None:
    node = one.reset()
    one.strike(one.tables("entries")[0], "unreadable")
    one.variables["BAD_BYTE"] = "12000"
    assert starts(node)
    assert one.chat.ben.status("GET", f"/v1/conversations/{one.chat.room}/entries?after=0") == 500
    await_log(node, "Input/output error). The table is in quarantine")
    assert "it skips" in back_up(node, own_folder / "place", status=1)
    admin(node, "erasure", "purge")
    stop(node)
    one.follow(node.log.read_text())
    assert starts(node)
    assert 0 < len(one.chat.sent) - len(one.chat.check(node.site, {})) <= 5


def test_a_repair_that_drops_doubtful_rows_revives_nothing(one: Lived) -> None:
    node = one.reset()
    one.tables("entries")[-1].unlink()
    before = hashes(node.data)
    advice = one.dump("db", "repair", node.data, "--write").stdout
    assert hashes(node.data) == before
    one.follow(advice, "drop")
    assert starts(node)
    one.check_nothing_revived()
    assert texts(one.chat.ben, one.chat.room)[-13:] == list(one.chat.sent)[-13:]


def test_an_erasure_in_the_log_does_not_miss_its_message(one: Lived) -> None:
    """The edit of a lost message is refused, so the next messages would get other numbers."""
    node, ada, room = one.reset(), one.chat.ada, one.chat.room
    assert starts(node)
    ada.edit(room, int(one.chat.first_seq), "Three for a girl")
    secret = ada.say(room, "never to be told")
    ada.say(room, "Five for silver")
    ada.erase(room, secret)
    node.kill()
    one.tables("entries")[0].unlink()
    one.follow(one.dump("db", "repair", node.data).stdout, "drop")
    assert starts(node)
    left = texts(one.chat.ben, room)
    assert left and "never to be told" not in left


def test_a_table_whose_rows_are_in_the_log_is_made_again(one: Lived) -> None:
    node = one.reset()
    assert starts(node)
    stop(node)
    one.tables("entries")[-1].unlink()
    assert starts(node)
    assert "nothing is lost" in node.log.read_text()
    one.chat.check(node.site)


@pytest.mark.parametrize("harm", ["manifest", "log"])
def test_check_and_repair_agree_with_the_start_on_released_data(one: Lived, harm: str) -> None:
    node = one.reset()
    for name in ("LOG-END", "SUPERBLOCK-COPY", "tree/MANIFEST-COPY"):
        (node.data / name).unlink(missing_ok=True)
    (node.data / "RELEASE").write_text("0.4.0\n")
    if harm == "log":
        shutil.rmtree(node.data / "log")
    else:
        max(node.data.glob("tree/*.manifest")).unlink()
    before = hashes(node.data)
    assert [one.dump("db", verb, node.data).returncode for verb in ("check", "repair")] == [1, 1]
    assert not starts(node) and hashes(node.data) == before
    assert ("magpie recover" in node.log.read_text()) == (harm == "log")
    one.follow(node.log.read_text())
    assert starts(node), node.log.read_text()
    assert len(one.chat.signed_in(node.site).check(node.site, {})) == len(one.chat.sent) - 13 * (
        harm == "log"
    )


def test_an_older_manifest_with_its_copy_costs_no_table(one: Lived) -> None:
    node = one.reset()
    tables = shutil.ignore_patterns("*.sst")
    shutil.copytree(
        one.folder / "older/tree", node.data / "tree", ignore=tables, dirs_exist_ok=True
    )
    assert not starts(node)
    one.follow(node.log.read_text())
    assert starts(node), node.log.read_text()
    one.check_nothing_revived()
    assert texts(one.chat.ben, one.chat.room) == list(one.chat.sent)


@pytest.mark.parametrize("keyspace", ["entries", "conversations"])
def test_a_table_is_lost_with_all_manifests(one: Lived, keyspace: str) -> None:
    node = one.reset()
    manifests = [*node.data.glob("tree/*.manifest"), node.data / "tree/MANIFEST-COPY"]
    for path in [one.tables(keyspace)[-1], *manifests]:
        path.unlink()
    assert "a table is missing" in one.follow(one.dump("db", "check", node.data).stdout)
    assert starts(node)
    one.check_nothing_revived()
    assert texts(one.chat.ben, one.chat.room)[-13:] == list(one.chat.sent)[-13:]


def test_a_repair_announces_each_loss_before_it_writes(one: Lived) -> None:
    node = one.reset()
    for path in [node.data / "tree/CURRENT", *node.data.glob("log/*")]:
        path.unlink()
    assert "Only the manifest was changed" in one.dump("db", "repair", node.data, "--write").stdout
    shutil.rmtree(one.reset().data / "tree")
    assert not starts(node) and "neither a manifest nor tables" in node.log.read_text()
    assert "ALL DATA IS LOST" in one.dump("db", "repair", node.data).stdout


@pytest.mark.parametrize("name", ["log", "blobs"])
def test_a_disk_that_is_not_mounted_is_no_loss(one: Lived, name: str) -> None:
    node = one.reset()
    shutil.rmtree(node.data / name)
    (node.data / name).symlink_to(one.folder / "not-mounted")
    before = hashes(node.data)
    assert not starts(node) and "mount its disk" in node.log.read_text()
    for words in (["check"], ["repair", "--write"]):
        assert "mount its disk" in one.dump("db", *words, node.data).stdout
    assert hashes(node.data) == before


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_a_cleaner_deletes_log_and_tables_of_a_running_node(one: Lived, end: str) -> None:
    node = one.reset()
    assert starts(node)
    volumes = list(node.data.glob("blobs/*.volume")) if end == "stop" else []
    for path in [*node.data.rglob("*.log"), *node.data.glob("tree/*"), *volumes]:
        path.unlink()
    fresh = Chat(node.site)
    if end == "stop":
        stop(node)
    else:
        await_log(node, "CURRENT was deleted while in use")
        fresh.write(node.site)
    assert re.search(r" warning .*\.log was deleted while in use", node.log.read_text())
    node.restart()
    one.chat.check(node.site)
    fresh.check(node.site)


@pytest.mark.slow
def test_a_node_without_its_directory_refuses_messages(one: Lived, own_folder: Path) -> None:
    node, chat = one.reset(), one.chat
    assert starts(node)
    shutil.rmtree(node.data.rename(own_folder / "gone"))
    await_log(node, "the data directory was moved or deleted")
    message = {"cid": str(uuid.uuid4()), "text": "No start would find this"}
    assert chat.ada.status("POST", f"/v1/conversations/{chat.room}/entries", message) == 503
    assert texts(chat.ben, chat.room) == list(chat.sent)


@pytest.mark.slow
def test_logrotate_empties_the_log_of_a_running_node(one: Lived) -> None:
    node = one.reset()
    assert starts(node)
    for path in node.data.rglob("*.log"):
        os.truncate(path, 0)
    fresh = Chat(node.site)
    await_log(node, "was emptied while in use")
    wait_until(lambda: one.dump("db", "check", node.data).returncode == 0, "the log is sound")
    node.restart()
    one.chat.check(node.site)
    fresh.check(node.site)


@as_root
def test_what_root_repairs_belongs_to_the_owner(one: Lived) -> None:
    node = one.reset()
    for path in [node.data / "tree/CURRENT", node.data / "LOCK", *node.data.glob("blobs/*")]:
        path.unlink()
    shutil.rmtree(node.data / "log")
    subprocess.run(["chown", "-R", "4711:4712", node.data], check=True)
    one.dump("blob", "restore", node.data, "--from", node.data.with_suffix(".image"))
    one.follow(one.dump("db", "repair", node.data).stdout)
    assert {(p.stat().st_uid, p.stat().st_gid) for p in node.data.rglob("*")} == {(4711, 4712)}
    assert one.dump("db", "check", node.data).returncode == 0


@as_root
def test_a_read_only_mount_is_named_and_can_be_checked(one: Lived, own_folder: Path) -> None:
    if subprocess.run(
        ["mount", "-o", "bind,ro", one.reset().data, own_folder], check=False
    ).returncode:
        pytest.skip("needs the right to mount")
    try:
        said = magpie("serve", "--data", own_folder, "--listen", "127.0.0.1:0", status=1)
        assert "Read-only file system" in said and "owner" not in said
        assert "needs no repair" in one.dump("db", "repair", own_folder).stdout
        assert one.dump("db", "check", own_folder).returncode == 0
    finally:
        subprocess.run(["umount", own_folder], check=True)


@pytest.mark.slow
def test_a_node_that_comes_back_with_older_data_is_rebuilt(three: Lived) -> None:
    node = three.reset()
    for other in three.nodes.all[:-1]:
        other.await_ready()
    assert starts(node)
    fresh = Chat(node.site)
    stop(node)
    copy(node.data.with_suffix(".image"), node.data)
    assert not starts(node)
    assert "that it had acknowledged" in node.log.read_text()
    assert starts(node)
    fresh.check(node.site)


@pytest.mark.slow
def test_a_log_on_another_disk_is_set_aside_there(three: Lived) -> None:
    node = three.reset()
    with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
        (node.data / "log").symlink_to(shutil.move(node.data / "log", other))
        (node.data / "tree/CURRENT").unlink()
        assert starts(node), node.log.read_text()
        assert any(node.data.glob("log/damaged-*/*.log"))
        three.chat.check(node.site)
        node.kill()


def leave_together(node: Node, *members: Member) -> None:
    """Connects people and closes their sockets, and waits until the log has a last seen time."""

    def batches() -> set[tuple[int, int, str]]:
        return {each for each in logged_commands(node.data) if each[2] == "setLastSeenBatch"}

    before = batches()
    with ExitStack() as sockets:
        for member in reversed(members):
            sockets.enter_context(member.connect())
    wait_until(lambda: batches() - before, "the last seen times are in the log")


@pytest.mark.slow
@pytest.mark.parametrize("is_logged", [False, True], ids=["refused", "already in the log"])
def test_a_damaged_last_seen_time_stops_no_server(start_nodes: StartNodes, is_logged: bool) -> None:
    """One command carries the times of several people, and only Ben's is damaged."""
    [node] = start_nodes(1, backups="off", shards=1).all
    chat = Chat(node.site)
    leave_together(node, chat.ben)
    stop(node)
    node.restart()
    if is_logged:
        leave_together(node, chat.ada, chat.ben)
    node.kill()
    tables = subprocess.check_output([BINARIES / "magpie-dump", "db", "lsm", node.data], text=True)
    flip(node.data / "tree" / re.findall(r"(?s)presence.*?(\w+\.sst)", tables)[0], 10)
    assert starts(node)
    if not is_logged:
        chat.ben.status("GET", f"/v1/presence?users={chat.ben.id}")
        await_log(node, "The table is in quarantine")
        # Whoever comes first in the command, Ada's time is stored.
        leave_together(node, chat.ben, chat.ada)
        leave_together(node, chat.ada, chat.ben)
    chat.write(node.site)
    node.kill()
    assert starts(node)
    chat.check(node.site)
