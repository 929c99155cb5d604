"""What `magpie restore` makes of later backups, of missing rows, and of a cluster that lives."""

import re
import secrets
import shutil
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest
from conftest import Serve, StartNodes
from halfway import digest, flip
from keeping import (
    MB,
    Chat,
    admin,
    await_log,
    back_up,
    hasten,
    magpie,
    operator_of,
    restored,
    texts,
    upgrade,
)
from nodes import Node, Nodes
from people import PASSWORD
from places import small_disk
from provider import Provider
from provider_visits import sign_in
from rooms import Caller, Member
from servers import Server, wait_until


@pytest.mark.slow
def test_a_node_restored_beside_its_cluster_serves_nobody(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Both sides name the directory to empty. Without the others it serves."""
    nodes = start_nodes(backups="off")
    first, second, third = nodes.all
    chat = Chat(first.site)
    back_up(second, own_folder / "place")
    first.kill()
    shutil.rmtree(first.data)
    said = magpie("restore", "--from", own_folder / "place", "--data", first.data)
    first.log.write_text("")
    first.start()
    await_log(first, f"move {first.data} away")
    assert "needs no restore" in said
    assert first.site.call("GET", "/readyz").status == 503
    assert not re.search("^ready ", first.log.read_text(), re.MULTILINE)
    path = f"/v1/conversations/{chat.room}/entries"
    assert first.site.call("POST", path, chat.first, token=chat.ada.token).status == 503
    assert f"move {first.data} away" in admin(first, "server")
    wait_until(lambda: "stop node 1" in admin(second, "server"), "the others say it too")
    assert "cannot be reached" not in admin(second, "server") + admin(first, "server")
    chat.write(second.site)

    third.kill()
    first.await_ready()
    assert texts(chat.ada, chat.room) == [chat.first["text"]]


class Doors:
    """A server on which one of each way in is closed between two moments."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.owner, self.removed, self.robbed, self.banned, self.demoted = (
            Member(node.site) for _ in range(5)
        )
        self.room = self.owner.group(self.removed, self.demoted, title="Club")
        self.owner.add(self.room, self.demoted, "ADMIN")
        self.owner.configure(self.room, open=True)
        self.invitation = operator_of(node).invite()
        self.password = ""

    def close(self) -> None:
        """Closes them."""
        operator = operator_of(self.node)
        self.owner.remove(self.room, self.removed)
        self.owner.add(self.room, self.demoted, "MEMBER")
        self.owner.configure(self.room, open=False)
        self.owner.change("PUT", f"/v1/blocks/{self.removed.id}")
        self.password = admin(self.node, "user", "reset-password", self.robbed.name).split()[-1]
        admin(self.node, "user", "disable", self.banned.name)
        operator.change("DELETE", f"/admin/invites/{self.invitation}")

    def check(self, operator: Caller, *, are_closed: bool) -> None:
        """All are closed, or all open."""
        site = operator.site
        owner = self.owner.at(site)
        closed = [
            self.removed.id not in owner.roles(self.room),
            owner.roles(self.room)[self.demoted.id] == "MEMBER",
            not owner.get(f"/v1/conversations/{self.room}").get("open"),
            bool(owner.every("/v1/blocks", "users")),
            self.robbed.at(site).status("GET", "/v1/me") == 401,
            site.sign_in(self.robbed.name, PASSWORD).status == 401,
            site.sign_in(self.robbed.name, self.password).status < 300,
            site.sign_in(self.banned.name, PASSWORD).status >= 400,
            not operator.every("/admin/invites", "invites"),
        ]
        assert closed == [are_closed] * len(closed)


def test_a_restore_reopens_nothing(start_nodes: StartNodes, own_folder: Path) -> None:
    """Unless it is told to. Either way it lists what later backups have closed."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    doors = Doors(node)
    back_up(node, place)
    doors.close()
    back_up(node, place)
    for options, heading in [([], "Still closed"), (["--reopen"], "Open again")]:
        with restored(place, own_folder, "--backup", "1", *options) as (server, said):
            doors.check(Caller(server.sites[0], server.operator_token), are_closed=not options)
            assert heading in said and f'{doors.removed.name} in "Club"' in said
            assert f"new passwords: {doors.robbed.name}\n" in said

    leaked = operator_of(node)
    admin(node, "new-key")
    wait_until(lambda: operator_of(node).token != leaked.token, "the new token is written")
    back_up(node, place)
    with restored(place, own_folder, "--backup", "1") as (server, said):
        assert leaked.at(server.sites[0]).status("GET", "/admin/users") == 401
        assert operator_of(node).at(server.sites[0]).status("GET", "/admin/users") == 200
        assert "new key" in said and "Everybody signs in again" in said


def test_a_rollback_reopens_nothing(start_nodes: StartNodes) -> None:
    """The data since the upgrade knows what was closed."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    doors = Doors(node)
    upgrade(nodes)
    doors.close()
    node.kill()
    magpie("rollback", "--data", node.data, "--yes")
    node.restart()
    doors.check(operator_of(node), are_closed=True)


def test_the_node_that_heard_more_counts_among_equals(start_nodes: StartNodes) -> None:
    """Disabling an account adds no message, so only the length of the logs shows who missed it."""
    nodes = start_nodes(backups="off")
    first, _, third = nodes.all
    chat = Chat(first.site)
    upgrade(nodes)
    chat.check(third.site)
    third.kill()
    # The outcome is unknown if the change still went to the dead node.
    disable = f"/admin/users/{chat.ben.name}/disable"
    wait_until(lambda: operator_of(first).status("POST", disable) < 300, "the account is disabled")
    for node in nodes.all:
        node.kill()

    ahead, behind = ["--data", str(first.data)], ["--data", str(third.data)]
    for both in (ahead + behind, behind + ahead):
        said = magpie("recover", *both, "--dry-run")
        assert said.count(", 1 message\n") == 2 and f"missing from {first.data}:" in said
    magpie("rollback", *ahead, *behind, "--yes")
    first.restart()
    assert first.site.sign_in(chat.ada.name, PASSWORD).status == 201
    assert first.site.sign_in(chat.ben.name, PASSWORD).status in (401, 403)


def test_with_erased_names_the_last_backup_that_has_them(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Erased messages are counted apart."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    chat = Chat(node.site)
    seqs = [chat.write(node.site) for _ in range(3)]
    for erased in ([], seqs[:1], seqs[1:], []):
        for seq in erased:
            chat.erase(node.site, seq)
        back_up(node, place)
    said = magpie("restore", "--from", place, "--data", own_folder / "new", "--with-erased")
    assert ": 1 message," in said and "3 messages were erased before" in said
    assert re.search(r"000002-\S+ is the last that has 2 .*--backup 2 --with-erased", said)
    assert re.search(r"000001-\S+ is the last that has 1 ", said)


@pytest.mark.slow
def test_a_guest_whose_time_ran_out_keeps_their_name(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """One who was deleted does not."""
    nodes, place = start_nodes(1, backups="off"), own_folder / "place"
    [node] = nodes.all
    host = Member(node.site)
    room = host.group()
    code = operator_of(node).invite(conversation=room, guestUntilMs=600_000, uses=2)
    ended, deleted = (Member(node.site, node.site.admit_guest(code)) for _ in range(2))
    back_up(node, place)
    admin(node, "user", "delete", deleted.id, "--yes")
    hasten(nodes, lambda: bool(host.get(f"/v1/users/{ended.id}").get("deleted")), "the guest ends")
    back_up(node, place)
    with restored(place, own_folder, "--backup", "1") as (server, _):
        shown = [host.at(server.sites[0]).get(f"/v1/users/{g.id}") for g in (ended, deleted)]
        assert [user["displayName"] for user in shown] == ["Visitor", "Deleted account"]
        assert all(user["deleted"] for user in shown)


def test_a_restore_warns_of_refresh_tokens(serve: Serve, own_folder: Path) -> None:
    """Those in the backup may have been used since."""
    place = own_folder / "place"
    with closing(Provider()) as provider:
        server = serve(*provider.options(), "--backups", "off")
        sign_in(server.sites, provider.add())
        token = server.data / "operator-token"
        wait_until(token.exists, "the operator's token")
        magpie("backup", "--out", place, "--url", server.url, "--token-file", token)
    said = magpie("restore", "--from", place, "--data", own_folder / "new")
    assert "takes each refresh token only once" in said


class Damaged:
    """A backup of a group and a direct conversation, to take parts from."""

    def __init__(self, node: Node, place: Path) -> None:
        self.place, self.chat = place, Chat(node.site)
        ada, ben, room = self.chat.ada, self.chat.ben, self.chat.room
        self.removed = Member(node.site)
        ada.add(room, self.removed)
        ada.remove(room, self.removed)
        self.with_file = self.chat.write(node.site, secrets.token_bytes(100))
        self.pair = ada.direct(ben)
        self.edited = ada.say(self.pair, "Hullo")
        ada.edit(self.pair, self.edited, "Hello")
        ben.await_listed(self.pair)
        back_up(node, place)

    @contextmanager
    def without(self, keyspace: int, folder: Path) -> Iterator[tuple[Server, str]]:
        """A server that is restored without the rows of a keyspace, and what the restore said."""
        place = Path(shutil.copytree(self.place, folder / "place"))
        victims = [part for part in place.glob("rows/*/*") if part.read_bytes()[0] == keyspace]
        for victim in victims:
            flip(victim, 1)
        said = magpie("restore", "--from", place, "--data", folder / "data", status=1)
        assert victims and all(f"{victim} is damaged" in said for victim in victims)
        server = Server(folder, "--rate-limits", "off", "--backups", "off")
        try:
            yield server, said
            assert "incident" not in server.log
        finally:
            server.stop()


@pytest.fixture(scope="module")
def damaged(folder: Path) -> Iterator[Damaged]:
    """Its server is gone."""
    (folder / "to-damage").mkdir()
    nodes = Nodes(folder / "to-damage", 1, backups="off")
    try:
        nodes.start()
        made = Damaged(nodes.all[0], folder / "to-damage/place")
    finally:
        nodes.stop()
    yield made


def test_a_restore_with_losses_stays_until_the_next_one_fits(
    damaged: Damaged, own_folder: Path
) -> None:
    """It may be all that can be served. Its marks about voters and damage go with it."""
    harmed, disk = Path(shutil.copytree(damaged.place, own_folder / "place")), own_folder / "disk"
    flip(next(harmed.glob("files/*/*")))
    data = disk / "data"
    again = ["restore", "--from", str(damaged.place), "--data", str(data), "--yes"]
    with small_disk(disk, "80m"):
        assert "can be served" in magpie("restore", "--from", harmed, "--data", data, status=1)
        marks = [data / "VOTERS", data / "REBUILD"]
        for mark in marks:
            mark.touch()
        before = digest(data)
        # A restore needs 64 MB to spare.
        (disk / "filler").write_bytes(bytes(20 * MB))
        assert "MB free" in magpie(*again, status=1)
        assert digest(data) == before
        (disk / "filler").unlink()
        assert "1 file" in magpie(*again)
        assert not any(mark.exists() for mark in marks)


KEYSPACES = {"entries": 1, "conversations": 2, "accounts": 3, "feeds": 4, "media": 6, "meta": 9}


@pytest.mark.parametrize("kind", KEYSPACES)
def test_a_restore_goes_on_without_rows(damaged: Damaged, own_folder: Path, kind: str) -> None:
    """All else comes back, the chat goes on, and nobody gets in who was out."""
    chat = damaged.chat
    with damaged.without(KEYSPACES[kind], own_folder) as (server, said):
        site = server.sites[0]
        ada, ben, removed = (person.at(site) for person in (chat.ada, chat.ben, damaged.removed))
        if kind == "accounts":
            assert ada.name in said and "reset-password" in said
            assert site.register(username=ada.name).status == 409
            operator = Caller(site, server.operator_token)
            ada, ben, removed = (
                person.device(site, operator.manage(person, "reset-password")["password"])
                for person in (ada, ben, removed)
            )
        if kind == "meta":
            assert ada.status("GET", "/v1/me") == 401 and site.register().status == 403
        if kind != "accounts" and "Everybody signs in again" in said:
            ada, ben, removed = (person.device(site) for person in (ada, ben, removed))
        is_lost = kind == "entries"
        assert (f"2 of the messages in a group without a title ({chat.room})" in said) == is_lost
        assert texts(ben, chat.room) == ([] if is_lost else list(chat.sent))
        assert texts(ben, damaged.pair) == ([] if is_lost else ["Hello"])
        assert ada.roles(chat.room) == {ada.id: "OWNER", ben.id: "MEMBER"}
        assert not set(texts(removed, chat.room)) & set(list(chat.sent)[1:])
        for room in (chat.room, damaged.pair):
            ben.await_listed(room)
            ben.say(room, "We go on")
            assert texts(ada, room)[-1] == "We go on"
        if not is_lost:
            assert ben.call("GET", ben.link(chat.room, damaged.with_file)).status == 200
            ada.erase(damaged.pair, damaged.edited)
