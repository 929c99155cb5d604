"""A restore, a rollback or a repair reopens nothing that a later copy knows to be withdrawn.

MAGPIE_SEED repeats a run.
"""

import json
import os
import random
import re
import shutil
import subprocess
from contextlib import closing, contextmanager

import pytest
from guarded import Guarded
from halfway import flip, stop
from keeping import Chat, admin, back_up, magpie, restored, texts, upgrade
from keyholders import Keyholder
from mishaps import copy
from people import PASSWORD
from powers import DAY, Community, operator_at
from provider import Provider
from provider_visits import sign_in
from rooms import Caller, Member
from servers import BINARIES, Server, wait_until

SEED = int(os.environ.get("MAGPIE_SEED", random.randrange(1 << 32)))


def dump(*words):
    done = subprocess.run(
        [BINARIES / "magpie-dump", *words], capture_output=True, text=True, check=False
    )
    assert done.returncode in (0, 1), done
    assert "magpie-dump:" not in done.stderr, done
    return done.stdout


def tables(data, keyspace):
    """From old to new."""
    found, current = [], None
    for line in dump("db", "lsm", data, "--json").splitlines():
        current = json.loads(line).get("keyspace", current)
        found += re.findall(r"[0-9a-f]{16}\.sst", line) if current == keyspace else []
    return [data / "tree" / name for name in sorted(set(found))]


def repair(node, doubtful="drop"):
    said = dump("db", "repair", node.data, "--write", "--doubtful", doubtful)
    assert "repaired:" in said, said
    return said


def restore_by_the_manual(node, *options, place=None):
    """Moves the directory away, and restores from the backups in it unless they are elsewhere."""
    node.kill()
    old = node.data.with_name(node.data.name + ".old")
    shutil.rmtree(old, ignore_errors=True)
    node.data.rename(old)
    said = magpie("restore", "--from", place or old / "backups", "--data", node.data, *options)
    node.restart()
    return said


def stop_with_tables_alone(node):
    """Afterwards the log has none of the rows, so that a repair cannot take them from there."""
    segments = list(node.data.glob("log/*.log"))
    used = [path for path in segments if any(path.read_bytes()[:8])]

    def are_dropped():
        stop(node)
        node.restart()
        return not any(path.exists() for path in used)

    wait_until(are_dropped, "the log is dropped behind the tables")
    stop(node)


def cut_log(data):
    """Damages a record in the middle of the log."""
    segment = [path for path in sorted(data.glob("log/*.log")) if any(path.read_bytes()[:8])][-1]
    content = segment.read_bytes()
    flip(segment, len(content.rstrip(b"\0")) // 2)


class Story:
    """A server that goes back again and again, each time with the default options."""

    def __init__(self, nodes, folder, chance):
        self.nodes, self.node, self.chance = nodes, nodes.all[0], chance
        self.place, self.folder = folder / "place", folder
        self.community = Community(self.node, chance)

    def live(self, count=25):
        self.community.talk()
        self.community.live(count)
        return self.community.powers(self.node)

    def back_up(self):
        back_up(self.node, self.place, "--take-over", "--yes")
        return max(path.name for path in self.place.glob("backups/*")).split("-")[0]

    def check(self, node, earlier, latest):
        """Nothing is possible that was not, and no message is gone that both states had."""
        now = self.community.powers(node)
        assert not (gained := now - latest), f"{gained} after {self.community.steps}"
        kept = {power[2:] for power in earlier & latest if power[0] == "reads"}
        assert kept <= {power[2:] for power in now if power[0] == "reads"}

    def restore_beside_the_old_data(self):
        earlier = self.live()
        self.back_up()
        latest = self.live()
        restore_by_the_manual(self.node, place=self.place)
        self.check(self.node, earlier, latest)

    def restore_an_older_backup(self):
        self.live()
        number = self.back_up()
        self.live()
        self.back_up()
        if self.chance.random() < 0.5:
            self.roll_back()
        latest = self.live()
        self.back_up()
        self.node.kill()
        shutil.rmtree(self.node.data)
        magpie("restore", "--from", self.place, "--data", self.node.data, "--backup", number)
        self.node.restart()
        self.check(self.node, set(), latest)

    def roll_back(self):
        earlier = self.live()
        upgrade(self.nodes)
        latest = self.live()
        self.node.kill()
        magpie("rollback", "--data", self.node.data, "--yes")
        self.node.restart()
        self.check(self.node, earlier, latest)

    @contextmanager
    def damaged(self, latest):
        """What a repair has lost would leave little to go on with, so the story goes on without."""
        saved = self.folder / "saved"
        copy(self.node.data, saved)
        yield
        repair(self.node)
        self.node.restart()
        self.check(self.node, set(), latest)
        self.node.kill()
        copy(saved, self.node.data)
        self.node.restart()

    def repair_a_table(self):
        self.live()
        admin(self.node, "flush")
        latest = self.live()
        stop_with_tables_alone(self.node)
        with self.damaged(latest):
            keyspace = self.chance.choice(["accounts", "conversations", "entries"])
            flip(tables(self.node.data, keyspace)[-1])

    def repair_the_log(self):
        stop(self.node)
        self.node.restart()
        latest = self.live()
        self.back_up()
        stop_without_flush(self.node)
        with self.damaged(latest):
            cut_log(self.node.data)


def stop_without_flush(node):
    """Kills it once a start would miss every record of its log."""

    def is_noted():
        noted = int.from_bytes((node.data / "LOG-END").read_bytes()[8:16], "little")
        last = [path for path in sorted(node.data.glob("log/*.log")) if any(path.read_bytes()[:8])]
        return noted >= len(last[-1].read_bytes().rstrip(b"\0"))

    wait_until(is_noted, "the log's end is noted")
    node.kill()


@pytest.mark.parametrize("turn", [0, *(pytest.param(n, marks=pytest.mark.slow) for n in (1, 2, 3))])
def test_nothing_that_was_withdrawn_comes_back(start_nodes, own_folder, turn):
    print(f"MAGPIE_SEED={SEED}")
    chance = random.Random(f"{SEED} {turn}")
    story = Story(start_nodes(1, backups="off"), own_folder, chance)
    ways = [
        story.restore_beside_the_old_data,
        story.restore_an_older_backup,
        story.roll_back,
        story.repair_a_table,
        story.repair_the_log,
    ]
    for way in chance.sample(ways, len(ways)):
        story.community.steps.append(way.__name__)
        way()


@pytest.mark.parametrize("way", ["around the place", "beside the new", "named", "damaged"])
def test_a_restore_reads_the_old_data_directory(start_nodes, own_folder, way):
    [node] = start_nodes(1, backups="off").all
    place = node.data / "backups" if way == "around the place" else own_folder / "place"
    chat, eve, cy, ada = Chat(node.site), Member(node.site), Member(node.site), Guarded(node.site)
    chat.ada.add(chat.room, cy)
    regretted = chat.write(node.site)
    back_up(node, place)
    admin(node, "user", "disable", eve.name)
    chat.ada.remove(chat.room, cy)
    chat.erase(node.site, regretted)
    ada.turn_on()
    if way == "damaged":
        stop(node)
        flip(tables(node.data, "dedup")[-1])
    if way in ("around the place", "named"):
        node.kill()
        old = node.data.rename(own_folder / "elsewhere")
        words = ["restore", "--data", node.data, "--from"]
        if way == "named":
            assert "no data directory" in magpie(*words, place, "--old-data", place, status=1)
            magpie(*words, place, "--old-data", old)
        else:
            magpie(*words, old / "backups")
        node.restart()
    else:
        assert "has told what happened after the backup" in restore_by_the_manual(node, place=place)
    assert eve.status("GET", "/v1/me") in (401, 403)
    assert cy.id not in chat.ada.roles(chat.room)
    assert node.site.sign_in(ada.name, PASSWORD).status == 403
    chat.check(node.site)


def test_a_second_restore_reads_the_directory_that_mv_has_nested(start_nodes, own_folder):
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    eve = Member(node.site)
    back_up(node, place)
    restore_by_the_manual(node, place=place)
    admin(node, "user", "disable", eve.name)
    node.kill()
    subprocess.run(["mv", node.data, f"{node.data}.old"], check=True)
    magpie("restore", "--from", place, "--data", node.data)
    node.restart()
    assert node.site.sign_in(eve.name, PASSWORD).status == 403


def test_old_data_that_is_behind_the_backup_changes_nothing(start_nodes, own_folder):
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ann = Member(node.site)
    stop(node)
    copy(node.data, own_folder / "stale")
    node.restart()
    password = operator_at(node).manage(ann, "reset-password")["password"]
    later = ann.device(node.site, password)
    back_up(node, place)
    with restored(place, own_folder, "--old-data", own_folder / "stale") as (server, _):
        assert server.sites[0].sign_in(ann.name, PASSWORD).status == 401
        assert later.at(server.sites[0]).status("GET", "/v1/me") == 200


def test_old_data_that_cannot_be_read_signs_devices_out(start_nodes, own_folder):
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ann = Member(node.site)
    back_up(node, place)
    ann.change("DELETE", "/v1/sessions/current")
    stop(node)
    (node.data / "tree/CURRENT").unlink()
    assert "not all is known" in restore_by_the_manual(node, place=place)
    assert ann.status("GET", "/v1/me") == 401
    ann.device(node.site)


def test_an_older_backup_keeps_later_protections(start_nodes, own_folder):
    """With `--with-erased`, only those that erase less."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    operator, chat = operator_at(node), Chat(node.site)
    ada, ben, other = chat.ada, chat.ben, chat.ada.group()
    ada.configure(chat.room, retention={"text": {"seconds": DAY}})
    ada.befriend(ben)
    ada.change("PATCH", "/v1/me", {"whoMayWrite": "FRIENDS"})
    operator.change("PATCH", "/admin/settings", {"membersMayInvite": True})
    back_up(node, place)
    operator.change("PUT", f"/admin/retention/exempt/{chat.room}")
    operator.change("PATCH", "/admin/settings", {"membersMayInvite": False})
    operator.change(
        "PUT", "/admin/retention?delayMs=0", {"maximum": {"text": {"seconds": 9 * DAY}}}
    )
    ada.change("DELETE", f"/v1/friends/{ben.id}")
    back_up(node, place)
    for options in ([], ["--with-erased"]):
        with restored(place, own_folder, "--backup", "1", *options) as (server, said):
            site = server.sites[0]
            assert ada.at(site).get(f"/v1/conversations/{chat.room}")["retention"] == {
                "exempt": True
            }
            assert ("retention" in ada.at(site).get(f"/v1/conversations/{other}")) == (not options)
            assert ada.at(site).status("POST", "/v1/invites", {}) == 403
            direct = {"kind": "DIRECT", "members": [ada.id]}
            assert ben.at(site).status("POST", "/v1/conversations", direct) == 403
            for words in ("exemptions from retention", "may not invite", "ended friendships"):
                assert words in said


def test_going_back_keeps_edits_bans_and_encryption(start_nodes, own_folder):
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ann, bob, troll = (Keyholder(node.site).set_up() for _ in range(3))
    plaza, garden, left = ann.group(bob), ann.group(bob), ann.group(bob, title="Left")
    ann.configure(plaza, open=True)
    slip = ann.say(plaza, "My password is hunter2")
    back_up(node, place)
    ann.edit(plaza, slip, "Oops")
    troll.change("POST", f"/v1/groups/{plaza}/join")
    ann.remove(plaza, troll)
    ann.renew(garden)
    ann.add(left, Member(node.site), "OWNER")
    ann.remove(left, ann)
    said = restore_by_the_manual(node, place=place)
    assert texts(bob, plaza) == ["Oops"]
    assert troll.status("POST", f"/v1/groups/{plaza}/join") == 403
    assert bob.status("POST", f"/v1/conversations/{garden}/entries", {"text": "Plain"}) == 403
    bob.renew(garden)
    assert bob.roles(left) == {bob.id: "MEMBER"} and re.search(r'add-owner.:\n  "Left"', said)


def test_a_kept_edit_is_not_shown_to_those_who_had_gone(start_nodes, own_folder):
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ann, early, late = (Member(node.site) for _ in range(3))
    room = ann.group(early, late)
    seq = ann.say(room, "For all")
    ann.remove(room, early)
    back_up(node, place)
    ann.remove(room, late)
    ann.edit(room, seq, "For those who stay")
    restore_by_the_manual(node, place=place)
    assert texts(ann, room) == ["For those who stay"]
    assert texts(early, room) == texts(late, room) == []


def test_a_disabled_person_gets_no_new_account_from_the_provider(serve, own_folder):
    place = own_folder / "place"
    with closing(Provider()) as provider:
        options = [*provider.options(), "--backups", "off"]
        server, person = serve(*options), provider.add()
        token = server.data / "operator-token"
        wait_until(token.exists, "the operator's token")
        backup = ["backup", "--out", place, "--url", server.url, "--token-file", token]
        magpie(*backup)
        member = sign_in(server.sites, person)
        Caller(server.sites[0], server.operator_token).manage(member, "disable")
        magpie(*backup)
        magpie("restore", "--from", place, "--backup", "1", "--data", own_folder / "new/data")
        again = Server(own_folder / "new", *options)
        try:
            with pytest.raises(AssertionError, match=r"40[13]|disabled|closed"):
                sign_in(again.sites, person)
        finally:
            again.stop()


@pytest.mark.parametrize("doubtful", ["keep", "drop"])
def test_a_repair_turns_no_second_factor_off(start_nodes, doubtful):
    [node] = start_nodes(1, backups="off").all
    ann = Guarded(node.site)
    stop(node)
    node.restart()
    ann.turn_on()
    stop_with_tables_alone(node)
    flip(tables(node.data, "accounts")[-1])
    said = repair(node, doubtful)
    node.restart()
    password = operator_at(node).manage(ann, "reset-password")["password"]
    refused = node.site.sign_in(ann.name, password)
    assert refused.status == 403 and "ask an operator" in refused.json()["detail"]
    assert "remove-second-factor" in said
    admin(node, "user", "remove-second-factor", ann.name, "--yes")
    assert node.site.sign_in(ann.name, password).status == 201


def test_a_repair_that_drops_an_older_second_factor_locks_the_account(start_nodes):
    [node] = start_nodes(1, backups="off").all
    ann = Guarded(node.site)
    ann.turn_on()
    stop_with_tables_alone(node)
    node.restart()
    # Ids are random, so the rows of these most likely lie on both sides of hers.
    for _ in range(8):
        Member(node.site)
    stop_with_tables_alone(node)
    flip(tables(node.data, "accounts")[-1])
    repair(node)
    node.restart()
    operator = operator_at(node)
    operator.manage(ann, "enable")
    password = operator.manage(ann, "reset-password")["password"]
    assert node.site.sign_in(ann.name, password).status == 403
