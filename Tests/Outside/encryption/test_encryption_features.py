"""What the server's other features do in an encrypted conversation."""

import io
import json
import os
import zipfile
from pathlib import Path

import pytest
from conftest import StartNodes
from encryption_formats import PIECE_BYTES, b64, encrypt_file, file_digest, unb64
from histories import bring, whatsapp
from keeping import back_up, download, entries, grep, restored
from key_epochs import SENT, STALE, place, trio, unchanged, write_under
from keyholders import IDENTITIES, Keyholder
from people import PASSWORD, Site
from push_service import PushService
from rooms import Caller, react
from servers import wait_until


def test_reactions_pins_marks_and_typing_are_as_before(sites: list[Site]) -> None:
    """Also while the key epoch is stale."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob)
    seq, other = ann.tell(room, "Lunch?"), ann.tell(room, "Or not")
    ann.add(room, carl)
    assert int(bob.get(place(room))["unread"]) == 2
    assert "sent" in react(bob, room, seq, "👍")
    ann.change("PUT", f"{place(room)}/pins/{seq}")
    ann.erase(room, other)
    with ann.connect() as hearing, bob.connect() as live:
        live.ask({"typing": {"conversation": room}})
        assert hearing.hears("typing")["user"] == bob.id
        live.ask({"mark": {"marks": [{"conversation": room, "read": other}]}})
        assert int(hearing.hears("mark")["read"]) == other
    view = bob.get(place(room))
    assert (view["pins"], int(view["unread"])) == ([str(seq)], 0)
    assert ann.entry(room, seq)["message"]["reactions"] == [{"emoji": "👍", "count": 1}]
    assert bob.texts(room) == ["Lunch?"]


def test_search_skips_encrypted_messages_and_says_so(sites: list[Site]) -> None:
    """Earlier plain ones are found."""
    ann, bob, carl = trio(sites)
    room, plain = ann.group(bob), ann.group(bob, carl)
    ann.say(room, "heron before")
    ann.renew(room)
    seq = ann.tell(room, "heron", mentions=[bob.id], media=[ann.attach(b"x", "heron.txt")])
    assert ann.retell(room, seq, "heron, edited") == "sent"
    ann.say(plain, "heron elsewhere")
    bob.await_listed(plain)
    for query in ("heron", "", f"from:{ann.name}"):
        assert bob.hits(query) == ["heron before", "heron elsewhere"], query
    for query in ("🔒", "has:file", "has:mention"):
        assert not bob.hits(query), query

    def is_told(person: Keyholder, scope: str = "") -> bool:
        return bool(person.get(f"/v1/search?q=heron&conversation={scope}")["sealedNotSearched"])

    assert is_told(bob) and is_told(bob, room)
    assert not is_told(bob, plain) and not is_told(carl)


def test_files_and_thumbnails_are_kept_as_they_come(sites: list[Site]) -> None:
    """A thumbnail need not be a picture. An edit keeps the files, and an erasure ends the links."""
    ann, bob, _ = trio(sites)
    room, plain = ann.encrypted_group(bob), os.urandom(PIECE_BYTES + 1)
    media = ann.attach(plain, "bird.jpg", "image/jpeg")
    small = encrypt_file(unb64(media["key"]), b"A small bird")
    media["thumbnail"] = ann.upload(small, "application/octet-stream")["blob"]
    media["thumbnailDigest"] = b64(file_digest(small))
    seq = ann.tell(room, "Look", media=[media])
    assert ann.retell(room, seq, "Look again", media=[media]) == "sent"
    [outer] = bob.entry(room, seq)["message"]["media"]
    assert outer["type"] == "application/octet-stream" and not outer.get("name")
    assert bob.file(room, seq) == plain
    assert download(bob, {"url": outer["thumbnailUrl"]}) == small
    ann.erase(room, seq)
    assert [bob.status("GET", outer[link]) for link in ("url", "thumbnailUrl")] == [404, 404]


def test_messages_and_files_expire_but_keys_do_not(sites: list[Site]) -> None:
    """When only files expire, a message stays: the server cannot know that it has no text."""
    ann, bob, _ = trio(sites)
    brief, without_files = ann.encrypted_group(bob), ann.encrypted_group(bob)
    held = ann.newest(brief)
    ann.tell(brief, "Soon gone")
    seq = ann.tell(without_files, "The text stays", media=[ann.attach(b"x", "a.txt")])
    ann.configure(brief, retention={"text": {"seconds": 1}})
    ann.configure(without_files, retention={"files": {"seconds": 1}})
    wait_until(lambda: not entries(bob, brief), "the message expires", 60)
    wait_until(lambda: "media" not in bob.entry(without_files, seq)["message"], "the file expires")
    assert bob.texts(without_files) == ["The text stays"]
    assert "encrypted" not in json.dumps(bob.get(f"{place(brief)}/entries"))
    assert bob.newest(brief) == held and write_under(held, bob) == SENT


def test_messages_of_a_deleted_account_still_verify(sites: list[Site]) -> None:
    """Unless they were erased with it."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob, carl)
    for person, erases in ((bob, False), (carl, True)):
        person.tell(room, f"From {person.name}")
        person.change("DELETE", "/v1/me", {"password": PASSWORD, "eraseMessages": erases})
        ann.renew(room)
    assert ann.texts(room) == [f"From {bob.name}"]


def test_an_export_has_neither_text_nor_files(sites: list[Site], operator: Caller) -> None:
    """That of a member, and that of the operator."""
    ann, bob, _ = trio(sites)
    room = ann.group(bob)
    ann.say(room, "Plain")
    ann.renew(room)
    ann.tell(room, "Secret", media=[ann.attach(b"x", "a.txt")])
    for caller, path in ((bob, "/v1/export"), (operator, "/admin/export")):
        answer = caller.call("GET", f"{path}?conversation={room}")
        with zipfile.ZipFile(io.BytesIO(answer.body)) as archive:
            [name] = archive.namelist()
            lines = [json.loads(line) for line in archive.read(name).splitlines()]
        plain, secret = (line for line in lines if line["type"] == "message")
        assert plain["text"] == "Plain" and "encrypted" not in plain
        assert secret["encrypted"] is True and secret["from"]["id"] == ann.id
        assert not secret.get("text") and not secret.get("files")


def test_an_operator_erases_a_reported_message_unread(sites: list[Site], operator: Caller) -> None:
    """Only the reporter's quote tells what it said."""
    ann, bob, _ = trio(sites)
    room = ann.encrypted_group(bob)
    seq = ann.tell(room, "Rude words")
    bob.change(
        "POST", "/v1/reports", {"user": ann.id, "reason": "Rude", "conversation": room, "seq": seq}
    )
    [report] = (r for r in operator.every("/admin/reports", "reports") if r["by"]["id"] == bob.id)
    assert report["entry"]["message"]["text"] == "🔒"
    operator.change("DELETE", f"/admin/reports/{report['id']}/message")
    operator.change("DELETE", f"/admin/reports/{report['id']}")
    assert not bob.contents(room)


def test_a_refused_draft_does_not_reach_the_disk(start_nodes: StartNodes) -> None:
    """Released clients send drafts as their users type, also in an encrypted conversation."""
    [node] = start_nodes(1, backups="off").all
    ann, bob, carl = trio([node.site] * 3)
    room, plain = ann.encrypted_group(bob), ann.group(bob)
    for person, status in ((bob, 403), (carl, 404)):
        assert person.status("PATCH", f"{place(room)}/mine", {"draft": "A hidden heron"}) == status
    bob.change("PATCH", f"{place(plain)}/mine", {"draft": "An open osprey"})
    assert grep("An open osprey", node.data) and not grep("A hidden heron", node.data)


def test_newcomers_do_not_join_a_default_group_that_is_encrypted(
    start_nodes: StartNodes,
) -> None:
    """It was open when the operator chose it."""
    [node] = start_nodes(1, backups="off").all
    operator = Caller(node.site, (node.data / "operator-token").read_text().strip())
    ann = Keyholder(node.site).set_up()
    room, plain = ann.group(), ann.group()
    for group in (room, plain):
        ann.configure(group, open=True)
        operator.change("PATCH", "/admin/settings", {"addGroup": group})
    ann.configure(room, open=False, openHistory=False)
    held = ann.renew(room)
    with unchanged(ann, room):
        Keyholder(node.site).await_listed(plain)
    assert write_under(held, ann) == SENT


def test_an_import_leaves_an_encrypted_conversation_out(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """It says so among what did not come."""
    [node] = start_nodes(1, backups="off").all
    ann, bob, _ = trio([node.site] * 3)
    lines = ["15/03/2024, 10:00 - Ann: One", "15/03/2024, 10:01 - Bob: Two"]
    people = ["--as", f"Ann={ann.name}", "--as", f"Bob={bob.name}"]
    bring(node, whatsapp(own_folder, *lines), *people)
    wait_until(lambda: bool(ann.listed()), "the imported group")
    [group], pair = ann.listed(), ann.direct(bob)
    for room in (group, pair):
        ann.renew(room)
    lines += ["15/03/2024, 10:02 - Bob: Three"]
    for room, name in ((pair, "WhatsApp Chat - Bob"), (group, "WhatsApp Chat - Hikers")):
        with unchanged(ann, room):
            said = bring(node, whatsapp(own_folder, *lines, name=name), *people)
        assert "encrypted" in said, said
        lines += ["15/03/2024, 10:03 - Zoe: A new author"]


def test_a_push_shows_a_lock_and_carries_the_entry(start_nodes: StartNodes) -> None:
    """A mention gets through to somebody who has muted the group."""
    [node] = start_nodes(1, backups="off", pushHosts=["127.0.0.1"]).all
    ann, bob, _ = trio([node.site] * 3)
    pair, group, long = ann.direct(bob), ann.encrypted_group(bob), ann.encrypted_group(bob)
    ann.renew(pair)
    bob.change("PATCH", f"{place(group)}/mine", {"mutedUntilMs": 2**42})
    with PushService() as pushes:
        inbox = pushes.subscribe(bob)
        seqs = {pair: ann.tell(pair, "Hello"), group: ann.tell(group, "@bob", mentions=[bob.id])}
        ann.tell(group, "Muted")
        ann.tell(long, "m" * 3000, media=[ann.attach(b"x", "a.txt")])
        got = {one["tag"]: one for one in (inbox.next().notification for _ in range(3))}
    assert got[pair]["body"] == "🔒"
    assert all(one["body"].endswith("🔒") for one in got.values())
    assert "entry" not in got[long]["data"]
    for room, seq in seqs.items():
        assert got[room]["data"]["entry"] == bob.entry(room, seq)


@pytest.mark.parametrize("count", [1, pytest.param(3, marks=pytest.mark.slow)])
def test_keys_outlive_a_kill_a_lost_disk_and_a_restore(
    start_nodes: StartNodes, own_folder: Path, count: int
) -> None:
    """So does the knowledge that a key epoch is stale."""
    node = start_nodes(count, backups="off").all[-1]
    ann, bob, carl = trio([node.site] * 3)
    room = ann.encrypted_group(bob, carl)
    seq = ann.tell(room, "Kept", media=[ann.attach(b"A file", "a.txt")])
    bob.set_up().all_keys.pop()
    ann.share(room, bob, ann.newest(room))
    held = bob.renew(room)
    ann.remove(room, carl)
    identities, key_epochs = bob.get(IDENTITIES), bob.key_epochs(room)

    def check(reader: Keyholder) -> None:
        assert (reader.get(IDENTITIES), reader.key_epochs(room)) == (identities, key_epochs)
        assert (reader.texts(room), reader.file(room, seq)) == (["Kept"], b"A file")
        assert write_under(held, reader) == STALE

    node.restart(wiped=count > 1)
    check(bob)
    back_up(node, own_folder / "backup")
    later = ann.renew(room)
    with restored(own_folder / "backup", own_folder) as (server, _):
        bob = bob.at(server.sites[0])
        check(bob)
        assert write_under(later, bob) == STALE
        assert write_under(bob.renew(room), bob) == SENT
