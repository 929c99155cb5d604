"""The Swift library's encryption against real servers, beside the one in Python."""

import filecmp
import os
from pathlib import Path

import pytest
from conftest import Keep, StartNodes
from encrypting import phrase_of, secret_of
from keeping import back_up, download, magpie
from keyholders import Keyholder
from nodes import frozen
from people import PASSWORD
from servers import Server
from swift_user import PIECE, Device, SwiftUser, peak_megabytes


def test_swift_and_python_read_each_other(server: Server, own_folder: Path, keep: Keep) -> None:
    """Messages, replies, edits, files and thumbnails, as events and in pages."""
    ada, ben = Keyholder(server.sites[0]), Keyholder(server.sites[0]).set_up()
    room, program = ada.group(ben), Device(ada, own_folder, keep)
    phrase = program.set_up()
    ada.unlock(secret_of(phrase))
    program.send(room, "plain")
    program.do("encrypt", conversation=room, users=[ben.id])
    media = [ben.attach(b"python's file", "p.txt")]
    first = ben.tell(room, "from Python", media=media)
    heard = program.await_events("message")[0]
    assert ben.retell(room, first, "edited", media=media) == "sent"
    assert program.await_events("edited")[0]["text"] == "edited"
    assert (heard["text"], heard["files"], heard["warnings"]) == ("from Python", ["p.txt"], [])
    assert program.file(room, first) == b"python's file"

    file, small, copy = own_folder / "größe.bin", own_folder / "small", own_folder / "copy"
    file.write_bytes(os.urandom(5 * PIECE + 1))
    small.write_bytes(b"a thumbnail")
    seq = program.send(room, "from Swift", path=str(file), thumbnail=str(small), replyTo=first)
    program.do("edit", conversation=room, seq=seq, text="Swift's edit")
    assert ben.texts(room) == ada.texts(room) == ["edited", "Swift's edit"]
    assert ben.file(room, seq) == program.file(room, seq) == file.read_bytes()
    program.do("save", conversation=room, seq=seq, path=str(file), thumbnail=str(copy))
    assert copy.read_bytes() == b"a thumbnail"
    outer = ben.entry(room, seq)["message"]
    assert "größe" not in str(outer)
    assert download(ben, outer["media"][0]).startswith(b"MAGPIE\0\1")
    read = [(one["text"], one.get("replyTo"), one["warnings"]) for one in program.read(room)]
    assert read == [
        ("plain", None, ["notEncrypted"]),
        ("edited", None, []),
        ("Swift's edit", first, []),
    ]
    assert {path.stat().st_mode & 0o777 for path in (own_folder / "keys").iterdir()} == {0o600}

    second = Device(ada, own_folder / "second", keep)
    assert second.texts(room) == ["plain", "🔒", "🔒"]
    assert second.refusal("send", room, text="locked") == "locked"
    second.do("unlock", text=phrase)
    assert second.texts(room) == program.texts(room)
    keep(plain := SwiftUser(ada, [server.url], own_folder))
    assert [one["text"] for one in plain.do("read", conversation=room)["messages"]][1:] == [
        "🔒"
    ] * 2
    assert (
        plain.outcome(plain.begin("send", conversation=room, text="a"))["code"]
        == "permission_denied"
    )


def test_members_and_keys_change(server: Server, own_folder: Path, keep: Keep) -> None:
    """Adding and removing renew at once, and anything that no member has signed is asked about."""
    ada, ben, carl = (Keyholder(server.sites[0]) for _ in range(3))
    program = Device(ada, own_folder, keep)
    program.set_up()
    room = ada.group(ben.set_up())
    program.do("encrypt", conversation=room)
    program.send(room, "one")
    assert program.refusal("search", room, text="one") == "invalid_argument"
    ada.add(room, ben, "ADMIN")
    program.do("add", conversation=room, user=ben.id)
    assert ada.roles(room)[ben.id] == "ADMIN"
    program.do("add", conversation=room, user=carl.set_up().id)
    assert carl.id in carl.newest(room).epoch.members
    program.send(room, "two")
    program.do("remove", conversation=room, user=carl.id)
    assert carl.id not in ben.newest(room).epoch.members
    program.send(room, "three")
    ada.add(room, carl)
    assert program.refusal("send", room, text="asked") == "needs_approval"
    assert program.do("approve", conversation=room)["users"] == [carl.id]
    program.send(room, "four")
    assert carl.texts(room) == ["two", "four"]

    ben.set_up().renew(room)
    del ben.all_keys[1:]
    assert program.refusal("send", room, text="asked") == "needs_approval"
    assert program.do("approve", conversation=room)["users"] == [ben.id]
    assert program.refusal("share", room, user=ben.id) == "permission_denied"
    program.do("verify", user=ben.id, text=program.do("number", user=ben.id)["text"])
    assert ben.texts(room) == []
    program.do("share", conversation=room, user=ben.id)
    assert ben.texts(room) == ["one", "two", "three", "four"]

    ada.unlock(secret_of(program.do("replaceKeys")["text"]))
    assert ben.newest(room).epoch.members[ada.id] == ada.keys.identity
    assert ada.texts(room) == ["one", "two", "three", "four"]


def test_messages_outlive_the_other_account(server: Server, own_folder: Path, keep: Keep) -> None:
    """Nothing can be written any more, but a new device reads its own without a warning."""
    ada, ben = Keyholder(server.sites[0]).set_up(), Keyholder(server.sites[0]).set_up()
    room = ada.direct(ben)
    ada.renew(room)
    ada.tell(room, "one")
    ben.change("DELETE", "/v1/me", {"password": PASSWORD})
    program = Device(ada, own_folder, keep)
    program.do("unlock", text=phrase_of(ada.keys.secret))
    assert [(one["text"], one["warnings"]) for one in program.read(room)] == [("one", [])]
    assert program.refusal("send", room, text="two") == "conflict"


def test_a_file_that_a_member_swaps_is_not_saved(
    server: Server, own_folder: Path, keep: Keep
) -> None:
    """It has the right key and size, so only the digest tells."""
    ada, ben = Keyholder(server.sites[0]), Keyholder(server.sites[0]).set_up()
    program = Device(ada, own_folder, keep)
    program.set_up()
    room, inbox = ben.encrypted_group(ada), own_folder / "inbox"
    inbox.mkdir()
    other = ben.attach(b"genuine", "a")["digest"]
    seq = ben.tell(room, "", media=[{**ben.attach(b"swapped", "a"), "digest": other}])
    assert program.refusal("save", room, seq=seq, path=str(inbox / "a")) == "conflict"
    assert list(inbox.iterdir()) == []


def test_the_outbox_encrypts_when_it_sends(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """What waited in it is encrypted for those who are members then, and stands once."""
    node = start_nodes(1).all[0]
    ada, ben, carl = (
        Keyholder(node.site),
        Keyholder(node.site).set_up(),
        Keyholder(node.site).set_up(),
    )
    program = Device(ada, own_folder, keep)
    program.set_up()
    room, plain_room = ben.encrypted_group(ada, carl), ben.group(ada)
    program.send(room, "one")
    with frozen(node):
        program.do("enqueue", conversation=room, text="two")
        program.do("enqueue", conversation=plain_room, text="was plain")
        records = {path: path.read_bytes() for path in (own_folder / "outbox").glob("*.change")}
        program.stop()
        node.kill()
    node.restart()
    ben.remove(room, carl)
    ben.renew(plain_room)

    keep(
        plain := SwiftUser(ada, [node.site.url], own_folder, "--outbox", str(own_folder / "outbox"))
    )
    assert {one["code"] for one in plain.await_events("delivery", 2)} == {"invalid_argument"}
    plain.stop()
    program = Device(ada, own_folder, keep)
    first = sorted((one["text"], one["seq"]) for one in program.await_events("delivery", 2))
    program.stop()
    assert ben.texts(room) == ["one", "two"]
    assert (carl.texts(room), ben.texts(plain_room)) == (["one"], ["was plain"])

    # A kill after the server's answer leaves the records, and now a question holds up new messages.
    for path, record in records.items():
        path.write_bytes(record)
    ben.set_up().renew(room)
    program = Device(ada, own_folder, keep)
    assert sorted((one["text"], one["seq"]) for one in program.await_events("delivery", 2)) == first
    assert program.refusal("send", room, text="three") == "needs_approval"


@pytest.mark.slow
def test_a_restore_that_undoes_encryption(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """The program posts its identity again, and writes no plain text until it is told to."""
    node = start_nodes(1).all[0]
    ada = Keyholder(node.site)
    again, plain = ada.group(), ada.group()
    back_up(node, own_folder / "backup")
    program = Device(ada, own_folder / "ada", keep)
    phrase = program.set_up()
    for room in (again, plain):
        program.do("encrypt", conversation=room)
        program.send(room, "lost")
    node.kill()
    node.data.rename(own_folder / "before")
    magpie("restore", "--from", own_folder / "backup", "--data", node.data)
    program.stop()
    node.restart()
    program = Device(ada, own_folder / "ada", keep)
    for room in (again, plain):
        assert program.refusal("send", room, text="asked") == "needs_approval"
    program.do("encrypt", conversation=again)
    program.do("plain", conversation=plain)
    program.send(again, "encrypted")
    seq = program.send(plain, "plain")
    assert ada.unlock(secret_of(phrase)).texts(again) == ["encrypted"]
    assert ada.entry(plain, seq)["message"]["text"] == "plain"


@pytest.mark.slow
def test_messages_stand_once_through_a_lost_node(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """Two programs write while a member comes and goes, and the writer's node is killed."""
    nodes = start_nodes(3).all
    people = [Keyholder(nodes[0].site) for _ in range(3)]
    urls = [node.site.url for node in nodes]
    ada, ben = (Device(one, own_folder / one.name, keep, *urls) for one in people[:2])
    room, carl = people[0].group(people[1]), people[2].set_up()
    ada.set_up()
    ben.set_up()
    ada.do("encrypt", conversation=room)
    ben.send(room, "first")
    ada.do("add", conversation=room, user=carl.id)
    words = [f"number {number}" for number in range(30)]
    for text in words:
        ben.do("enqueue", conversation=room, text=text)
        if text == words[10]:
            ada.do("remove", conversation=room, user=carl.id)
        if text == words[20]:
            home = ben.node
            next(node for node in nodes if node.site.url == home).kill()
    assert all("seq" in one for one in ben.await_events("delivery", len(words)))
    assert [one["text"] for one in ada.await_events("message", 31)] == ["first", *words]
    assert ada.texts(room) == ben.texts(room) == ["first", *words]


@pytest.mark.slow
def test_a_large_file_does_not_fill_the_memory(
    server: Server, own_folder: Path, keep: Keep
) -> None:
    """It is encrypted and decrypted piece by piece."""
    ada = Keyholder(server.sites[0])
    room, program = ada.group(), Device(ada, own_folder, keep)
    program.set_up()
    program.do("encrypt", conversation=room)
    sent, copy = own_folder / "sent", own_folder / "copy"
    sent.write_bytes(os.urandom(250 * PIECE))
    before = peak_megabytes(program)
    program.do(
        "save", conversation=room, seq=program.send(room, "", path=str(sent)), path=str(copy)
    )
    assert filecmp.cmp(sent, copy, shallow=False)
    assert peak_megabytes(program) - before < 150
    for file in (sent, copy):
        file.unlink()
