"""Shards split, with the commands of docs/operate/growing.md, and clients notice nothing."""

import json
import os
import secrets
import shutil
import subprocess
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from bots import Bot, EventServer
from keeping import Chat, admin, back_up, magpie, texts, upgrade
from keyholders import Keyholder
from places import flip
from push_service import PushService
from rooms import Member
from servers import BINARIES, wait_until
from sharding import HALF, found, split

# The keyspace of the shards' own tables.
META = 9


def is_upper(identifier):
    return uuid.UUID(identifier).int >> 114 >= HALF


def upper_chat(site):
    """A chat whose conversation a split at HALF gives to the child."""
    while not is_upper((chat := Chat(site)).room):
        pass
    chat.write(site, b"A file")
    return chat


def run(program, *words, status=0):
    done = subprocess.run([BINARIES / program, *words], capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


def load(nodes, *options):
    """Fails if a message is refused, lost or repeated."""
    urls = ",".join(node.site.url for node in nodes)
    plan = ["--url", urls, "--json", "--encoding=proto", "--conversations=400", "--members=2"]
    result = json.loads(run("magpie-load", "chat", *plan, *options))
    assert not any(result[key] for key in ("refused", "unanswered", "undelivered", "doubled"))
    return result


@pytest.mark.parametrize("count", [1, pytest.param(3, marks=pytest.mark.slow)])
def test_positions_cids_search_push_and_bots_carry_over(zones, count):
    nodes = found(zones, count, botHosts=["127.0.0.1"], pushHosts=["127.0.0.1"])
    node, site = nodes[0], nodes[0].site
    chat = upper_chat(site)
    with PushService() as pushes, EventServer() as events:
        chat.ada.add(chat.room, Bot(node.operator, eventsUrl=events.url))
        away = Member(site)
        chat.ada.add(chat.room, away)
        inbox = pushes.subscribe(away)
        with chat.ben.connect() as live:
            known = {name: live.ready[name] for name in ("epoch", "position")}
            seq = chat.ada.say(chat.room, "Before sorrow")
            assert f"shard 2 begins at slot {HALF}" in split(node)
            wait_until(lambda: "Before sorrow" in inbox.bodies, "the push that was waiting")
            chat.ada.say(chat.room, "After sorrow")
            wait_until(lambda: "After sorrow" in live.told(), "the open socket hears of it")
        wait_until(lambda: "After sorrow" in inbox.bodies, "the child pushes")
        for text in ("Before sorrow", "After sorrow"):
            events.await_text(text)
            chat.sent[text] = None
    node.restart()
    for each in nodes:
        ben = chat.ben.at(each.site)
        assert chat.send_first(each.site)["seq"] == chat.first_seq
        chat.check(each.site)
        assert ben.hits("sorrow") == ["After sorrow", "Before sorrow", chat.first["text"]]
        with ben.resume(**known, have={chat.room: str(seq)}) as live:
            assert live.ready["complete"]
            assert live.hears("entry")["message"]["text"] == "After sorrow"

    assert "owns the slots 0 to 8191" in split(node, slot=9_000, status=1)
    assert "no shard 3" in split(node, shard=3, status=1)
    wait_until(lambda: node.ask("shards"), "the first report")
    assert admin(node, "shards", "--slots").split()[2:] == ["0-8191", "1", "8192-16383", "2"]
    node.stop()
    assert "shard 2 owns the slots 8192 to 16383" in run("magpie-dump", "db", "slots", node.data)
    assert "After sorrow" in run("magpie-dump", "db", "export", node.data, "--user", away.name)
    run("magpie-dump", "db", "check", node.data)


@pytest.mark.slow
def test_key_epochs_carry_over(zones):
    [node] = found(zones, 1)
    ann, bob = (Keyholder(node.site).set_up() for _ in range(2))
    while not is_upper(room := ann.encrypted_group(bob)):
        pass
    ann.tell(room, "Before")
    first = ann.newest(room)
    split(node)
    assert bob.renew(room).epoch.number == 2
    assert ann.post(room, first.send(ann.keys, "Late")).json()["code"] == "stale_key_epoch"
    ann.tell(room, "After")
    assert bob.texts(room) == ["Before", "After"]


@pytest.mark.slow
def test_messages_expire_in_the_child(start_nodes):
    nodes = start_nodes(1, shards=1)
    node = nodes.all[0]
    chat = upper_chat(node.site)
    chat.ada.configure(chat.room, retention={"text": {"seconds": 60}})
    chat.ada.say(chat.room, "For a minute")
    split(node)
    assert "For a minute" in texts(chat.ben, chat.room)
    nodes.leap(2)
    wait_until(lambda: "For a minute" not in texts(chat.ben, chat.room), "it expires", 90)


@pytest.mark.slow
def test_going_back_undoes_a_split_and_no_erasure(start_nodes):
    nodes = start_nodes(1, shards=1, backups="off")
    node = nodes.all[0]
    chat = upper_chat(node.site)
    regretted = chat.write(node.site)
    upgrade(nodes)
    split(node)
    chat.erase(node.site, regretted)
    chat.ada.say(chat.room, "Lost")
    node.kill()
    assert "1 message would be lost" in magpie("rollback", "--data", node.data, "--yes")
    node.restart()
    chat.check(node.site)
    assert "shard 2 begins" in split(node)
    chat.check(node.site)


@pytest.mark.slow
def test_a_lost_manifest_is_repaired_after_a_split(zones):
    [node] = found(zones, 1)
    chat = upper_chat(node.site)
    split(node)
    chat.write(node.site)
    node.stop()
    (node.data / "tree/CURRENT").unlink()
    assert "shard 2: applied" in run("magpie-dump", "db", "repair", node.data, "--write")
    node.restart()
    chat.write(node.site)
    chat.check(node.site)


def kill_after_split(node):
    """A chat in the child, the manifest, and the offset of the cut that first names the child."""
    chat = upper_chat(node.site)
    split(node)
    chat.write(node.site)
    chat.check(node.site)
    node.kill()
    for line in run("magpie-dump", "manifest", "dump", node.data, "--json").splitlines():
        row = json.loads(line)
        if row["kind"] == "edit":
            offset = row["offset"]
        elif row["kind"] == "shard" and row["shard"] == 2:
            break
    [manifest] = node.data.glob("tree/*.manifest")
    return chat, manifest, offset


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 3])
def test_a_manifest_that_ends_before_it_names_a_child_is_noticed(zones, count):
    node = found(zones, count)[-1]
    chat, manifest, offset = kill_after_split(node)
    os.truncate(manifest, offset)
    assert "a position of group 2" in run("magpie-dump", "log", "gaps", node.data, status=1)
    if count == 1:
        for _ in range(2):
            node.start()
            assert node.process.wait(60) != 0
        assert "db repair" in node.log.read_text()
    else:
        node.restart()
        assert "rebuilt from its peers" in node.log.read_text()
        chat.check(node.site)


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 3])
def test_damage_to_the_cut_that_names_a_child_loses_nothing(zones, count):
    node = found(zones, count)[-1]
    chat, manifest, offset = kill_after_split(node)
    flip(manifest, offset)
    if count == 1:
        node.start()
        assert node.process.wait(60) != 0
        (node.data / "tree/MANIFEST-COPY").unlink()
        repair = ["magpie-dump", "db", "repair", node.data]
        plan = run(*repair, status=1)
        assert "shard 2: position lost" in plan
        # If a merge followed the cut, the repair reports that merge's inputs as missing.
        status = int("a merge whose record is lost" in plan)
        options = ["--positions-from-log", "--write", "--doubtful", "keep"]
        assert "fromLog" in run(*repair, *options, status=status)
    node.restart()
    assert f"corrupt {manifest} at offset {offset}" in node.log.read_text()
    chat.write(node.site)
    chat.check(node.site)


@pytest.mark.slow
def test_a_backup_that_has_lost_the_table_of_slots_is_restored(zones, own_folder):
    [node] = found(zones, 1)
    chat = upper_chat(node.site)
    split(node)
    back_up(node, own_folder / "place")
    for path in (own_folder / "place").glob("rows/*/*"):
        if path.read_bytes()[0] == META:
            path.unlink()
    node.stop()
    shutil.rmtree(node.data)
    magpie("restore", "--from", own_folder / "place", "--data", node.data, status=1)
    node.restart()
    wait_until(lambda: len(node.ask("shards")) == 2, "one data shard")
    chat = chat.signed_in(node.site)
    assert chat.room in chat.ben.listed()
    chat.write(node.site)
    chat.check(node.site)


@pytest.mark.slow
def test_a_growing_shard_splits_by_itself(zones):
    nodes = found(zones, 3)
    admin(nodes[0], "placement", "set", "--shard-size", "50")
    ada = Member(nodes[0].site)
    sent = {ada.group(): [] for _ in range(200)}

    def write(room):
        # Random text, since tables are compressed.
        sent[room].append(secrets.token_urlsafe(3_000))
        ada.say(room, sent[room][-1])

    megabytes = 0
    with ThreadPoolExecutor(8) as pool:
        while len(nodes[0].ask("shards")) == 2:
            list(pool.map(write, sent))
            megabytes += len(sent) * 0.004
            assert megabytes < 150
    print(f"it split after {megabytes:.0f} MB of text", admin(nodes[0], "shards", "--slots"))
    assert megabytes > 40
    assert all(texts(ada, room) == sent[room] for room in sent)
    assert 5_500 < nodes[0].ask("shards")[2]["slots"][0] < 11_000


@pytest.mark.slow
@pytest.mark.timed
def test_no_client_waits_a_second_while_a_million_messages_split(zones):
    nodes = found(zones, 3, memory=256)
    assert load(nodes, "--rate=6250", "--seconds=160", "--give-up=120")["answered"] == 1_000_000

    def applied():
        return int(nodes[0].ask("shards")[1]["applied"])

    with ThreadPoolExecutor(1) as pool:
        options = ["--tag=meanwhile", "--rate=500", "--pages=50", "--seconds=20"]
        before, running = applied(), pool.submit(load, nodes, *options)
        wait_until(lambda: applied() > before + 1_500, "messages flow")
        begun = time.monotonic()
        admin(nodes[0], "split", "--shard", "1")
        seconds = time.monotonic() - begun
        assert not running.done()
    waits = {kind: running.result()[kind]["maxUs"] / 1e6 for kind in ("sent", "deliver", "page")}
    print(f"the split took {seconds:.1f} s; the longest waits in s: {waits}")
    assert max(waits.values()) < 1
