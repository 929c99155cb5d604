"""History that comes from other programs, and exports that people can open."""

import io
import json
import re
import select
import socket
import socketserver
import threading
import zipfile
from collections.abc import Callable, Iterator
from pathlib import Path, PurePosixPath
from typing import Any
from urllib.parse import urlsplit

import exports
import pytest
from conftest import StartNodes
from exports import Export
from imports import Links, bring, chat_of_two, company, fresh, links_in, take_over
from keeping import access, admin, download, entries, magpie, post, texts
from nodes import Node, Nodes
from people import PASSWORD
from rooms import Caller, Member
from servers import wait_until

NOTHING_NEW = "New here: 0 messages, 0 files, 0 accounts."


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[Node]:
    """A server whose accounts no other file's tests share."""
    (folder / "imports").mkdir()
    nodes = Nodes(folder / "imports", 1, backups="off")
    try:
        nodes.start()
        yield nodes.all[0]
    finally:
        nodes.stop()


def check(reader: Member, export: Export, links: Links) -> list[Any]:
    """A member of all its conversations finds them as they were. Returns them in its order."""
    wait_until(lambda: len(reader.listed()) == len(export.conversations), "all are listed")
    rooms = [reader.get(f"/v1/conversations/{room}") for room in reader.listed()]

    def name(user: str) -> str:
        return str(reader.get(f"/v1/users/{user}")["displayName"])

    ordered = []
    for wanted in export.conversations:
        [room] = [room for room in rooms if (room["kind"] == "DIRECT") == wanted.is_direct]
        ordered.append(room)
        assert wanted.is_direct or room["title"] == wanted.title
        assert set(map(name, reader.roles(room["id"]))) == wanted.members
        assert room["unread"] == "0"
        found = entries(reader, room["id"])
        seqs = [entry["seq"] for entry in found]

        def as_exported(entry: Any, seqs: list[str], pins: list[str]) -> exports.Message:
            message = entry["message"]
            text, mentions = message.get("text", ""), list(map(name, message.get("mentions", [])))
            for mentioned in mentions:
                assert f"@{links[mentioned]['username']}" in text
                text = text.replace(f"@{links[mentioned]['username']}", f"@{mentioned}")
            return exports.Message(
                name(entry["from"]),
                int(entry["atMs"]),
                text,
                {media["name"]: download(reader, media) for media in message.get("media", [])},
                is_edited="editedAtMs" in message,
                reply_to=seqs.index(message["replyTo"]) if "replyTo" in message else None,
                mentions=mentions,
                reactions={r["emoji"]: [""] * r["count"] for r in message.get("reactions", [])},
                is_pinned=entry["seq"] in pins,
            )

        for message in wanted.messages:
            # Entries count those who reacted, and don't name them.
            message.reactions = {emoji: [""] * len(by) for emoji, by in message.reactions.items()}
        assert [as_exported(e, seqs, room.get("pins", [])) for e in found] == wanted.messages
    return ordered


@pytest.mark.parametrize("write", exports.ALL, ids=lambda write: write.__name__)
def test_an_export_comes_whole_and_once(
    node: Node, own_folder: Path, write: Callable[..., Export]
) -> None:
    """A later one adds only what is new, and not what was erased here."""
    export = write(own_folder / "first")
    said = bring(node, export)
    assert said.startswith(f"{export.program}: ") or f"\n{export.program}: " in said
    left_out = {reason: int(count) for count, reason in re.findall(r"(\d+) × (.*)", said)}
    assert left_out == export.omissions
    links = links_in(said)
    assert links.keys() == set.union(*(chat.members for chat in export.conversations))
    opening = export.conversations[0].messages[0]
    reader = take_over(node.site, links[opening.author])
    rooms = check(reader, export, links)
    word = re.findall(r"[^\W\d_]{4,}", opening.text)[0]
    wait_until(lambda: opening.text in reader.hits(word), f"search finds {word}")

    assert NOTHING_NEW in bring(node, export)
    heads = [reader.get(f"/v1/conversations/{room['id']}")["head"] for room in rooms]
    assert heads == [room["head"] for room in rooms]

    later = write(own_folder / "later", later=True)
    assert "New here: 1 message, 0 files, 0 accounts." in bring(node, later)
    room = check(reader, later, links)[0]["id"]
    reader.erase(room, int(entries(reader, room)[0]["seq"]))
    assert NOTHING_NEW in bring(node, later)
    assert len(texts(reader, room)) == len(later.conversations[0].messages) - 1
    assert opening.text not in texts(reader, room)


def test_an_import_on_three_nodes(start_nodes: StartNodes, own_folder: Path) -> None:
    """The other nodes know what has come, and show it when the first is gone."""
    first, second, third = start_nodes(backups="off").all
    export = exports.slack(own_folder)
    links = links_in(bring(first, export))
    reader = take_over(third.site, links["Ada Byron"])
    first.kill()
    check(reader, export, links)
    assert NOTHING_NEW in bring(second, export)


def test_a_former_member_reads_only_up_to_their_last_message(node: Node, own_folder: Path) -> None:
    """And a bot gets neither the group nor a link."""
    day = [
        {"user": "U7", "text": "Goodbye", "ts": "1710500400.1"},
        {"bot_id": "B7", "username": "Pager", "text": "Alarm", "ts": "1710500401.1"},
        {"user": "U8", "text": "Now that she is gone", "ts": "1710500402.1"},
    ]
    files = {
        "users.json": [{"id": "U7", "name": "gone"}, {"id": "U8", "name": "stays"}],
        "groups.json": [{"id": "G7", "name": "board", "members": ["U8"], "creator": "U7"}],
        "board/2024-03-15.json": day,
    }
    links = links_in(bring(node, Export(exports.write(own_folder / "x", files), "Slack", [], {})))
    assert links.keys() == {"gone", "stays"}
    gone, stays = (take_over(node.site, links[name]) for name in ("gone", "stays"))
    wait_until(lambda: bool(stays.listed()), "the group is listed")
    [room] = stays.listed()
    assert stays.roles(room) == {stays.id: "OWNER"}
    assert texts(stays, room) == [message["text"] for message in day]
    assert texts(gone, room) == ["Goodbye"]


def test_an_account_is_taken_over_once(node: Node, own_folder: Path) -> None:
    """Nobody signs in before. An operator can make another link, until then."""
    links = links_in(bring(node, chat_of_two(own_folder, "Una Vale", "Udo Berg")))
    name = links["Una Vale"]["username"]
    assert {node.site.sign_in(name, word).status for word in (PASSWORD, "")} <= {400, 401}
    assert node.site.register(username=name).status == 409
    [spare] = re.findall(r"#invite=(\S+)", admin(node, "user", "invite", name))

    una = take_over(node.site, links["Una Vale"])
    assert una.name == name
    wait_until(lambda: bool(una.listed()), "her conversation is listed")
    assert texts(una.device(node.site), una.listed()[0]) == ["Ping", "Pong"]
    for code in (links["Una Vale"]["code"], spare):
        # Where anybody may sign up, a link that is used up counts as none.
        stranger = Member(node.site, node.site.register(invite=code))
        assert stranger.id != una.id and not stranger.listed()
        again = node.site.register(invite=code, username=name, password="another password")
        assert again.status == 409
    assert node.site.sign_in(name, "another password").status == 401
    assert "#invite" not in admin(node, "user", "invite", name, status=1)

    [code] = re.findall(r"#invite=(\S+)", admin(node, "user", "invite", "udo.berg"))
    assert Member(node.site, node.site.register(invite=code)).name == "udo.berg"


def test_an_author_is_somebody_who_has_an_account(node: Node, own_folder: Path) -> None:
    """A dry run and wrong names change nothing."""
    vera, export = Member(node.site), chat_of_two(own_folder, "Vera Lind", "Veit Moor")
    said = bring(node, export, "--dry-run", "--as", f"Vera Lind={vera.name}")
    assert "2 messages" in said and "Vera Lind" in said and "#invite" not in said
    assert said.count(f", as {vera.name}\n") == 1
    assert "no author is called" in bring(node, export, "--as", f"Vero={vera.name}", status=1)
    assert "no account" in bring(node, export, "--as", "Vera Lind=nobody", status=1)
    assert admin(node, "user", "list", "veit") == "no accounts\n"

    said = bring(node, export, "--as", f"vera lind={vera.name}")
    assert links_in(said).keys() == {"Veit Moor"}
    wait_until(lambda: bool(vera.listed()), "her conversation is listed")
    ping, pong = entries(vera, vera.listed()[0])
    assert ping["from"] == vera.id != pong["from"]
    assert NOTHING_NEW in bring(node, export)
    said = bring(node, export, "--as", f"Veit Moor={vera.name}", status=1)
    assert "was imported as another account" in said


def test_an_imported_reaction_is_the_one_that_members_send(node: Node, own_folder: Path) -> None:
    """Telegram leaves out the selector inside a joined emoji."""
    typed, stored = "\u2764\u200d\U0001f525", "\u2764\ufe0f\u200d\U0001f525"
    reaction = {"type": "emoji", "count": 1, "emoji": typed, "recent": [{"from_id": "user82"}]}
    date = {"date": "2024-03-15T11:00:00", "date_unixtime": str(exports.START)}
    said = {"type": "message", **date, "text": "Hot"}
    messages = [
        {**said, "id": 1, "from": "Rita Funke", "from_id": "user81", "reactions": [reaction]},
        {**said, "id": 2, "from": "Rolf Glut", "from_id": "user82"},
    ]
    chat = {"name": "Fire", "type": "private_supergroup", "id": 80, "messages": messages}
    export = Export(exports.write(own_folder / "fire", {"result.json": chat}), "Telegram", [], {})
    rita = take_over(node.site, links_in(bring(node, export))["Rita Funke"])
    [room] = rita.listed()
    seq = entries(rita, room)[0]["seq"]
    with rita.connect() as live:
        assert live.attempt("react", conversation=room, target=seq, emoji=typed) == "sent"
    reactions = rita.entry(room, int(seq))["message"]["reactions"]
    assert reactions == [{"emoji": stored, "count": 2, "mine": True}]


def unpack(content: bytes) -> dict[str, dict[str, list[bytes]]]:
    """The conversations of an archive by their ids: texts, each with its files."""
    found = {}
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        assert archive.testzip() is None
        names = archive.namelist()
        unexplained = set(names) - {"people.jsonl"}
        unexplained -= {name for name in names if name.endswith("/reactions.jsonl")}
        assert len(set(names)) == len(names)
        for name in names:
            parts = name.split("/")
            assert not {"", ".", ".."} & set(parts) and not re.search(r"[\\:\0-\x1f]", name), name
            if parts[1:] != ["messages.jsonl"]:
                continue
            head, *lines = map(json.loads, archive.read(name).splitlines())
            paths = {
                line["text"]: [f"{parts[0]}/{file['path']}" for file in line.get("files", [])]
                for line in lines
                if line["type"] == "message"
            }
            for path in (path for files in paths.values() for path in files):
                assert PurePosixPath(path).parent == PurePosixPath(parts[0], "files")
                unexplained.remove(path)
            unexplained.remove(name)
            found[head["id"]] = {text: list(map(archive.read, paths[text])) for text in paths}
        assert not unexplained
    return found


def fetch(caller: Caller, query: str = "") -> dict[str, dict[str, list[bytes]]]:
    """What somebody exports for themselves."""
    answer = caller.call("GET", f"/v1/export{query}")
    assert (answer.status, answer.headers["Content-Type"]) == (200, "application/zip"), answer
    return unpack(answer.body)


def test_an_export_holds_what_its_reader_may_read(node: Node, own_folder: Path) -> None:
    """Nothing from before they came, after they left, or that was erased."""
    ada, ben, eve = Member(node.site), Member(node.site), Member(node.site)
    room, private = ada.group(title="Hut"), ada.group()
    post(ada, private, "Private")
    post(ada, room, "Before", b"early")
    ada.add(room, ben)
    post(ada, room, "During", b"")
    ada.erase(room, post(ada, room, "Erased", b"gone"))
    ada.edit(room, post(ada, room, "Frist"), 'First\n"line" 茶')
    during = {"During": [b""], 'First\n"line" 茶': []}
    for member, joined in [(ada, private), (ada, room), (ben, room)]:
        member.await_listed(joined)
    assert fetch(ben) == fetch(ben, f"?conversation={room}") == {room: during}
    ada.remove(room, ben)
    post(ada, room, "After", b"late")
    whole = {room: {"Before": [b"early"], **during, "After": [b"late"]}, private: {"Private": []}}

    assert fetch(ada) == whole
    assert (fetch(ben), fetch(eve)) == ({room: during}, {})
    assert eve.status("GET", f"/v1/export?conversation={room}") == 404
    ticket = ben.change("POST", "/v1/tickets")["ticket"]
    assert fetch(Caller(node.site, ""), f"?ticket={ticket}") == {room: during}
    assert {node.site.call("GET", f"/v1/export{q}").status for q in ("", "?ticket=x")} == {401}

    def by_command(name: str, *options: str) -> dict[str, dict[str, list[bytes]]]:
        magpie("export", "--out", own_folder / name, *options, *access(node))
        assert (own_folder / name).stat().st_mode & 0o777 == 0o600
        return unpack((own_folder / name).read_bytes())

    assert by_command("ben.zip", "--user", ben.name) == {room: during}
    assert by_command("hut.zip", "--conversation", room) == {room: whole[room]}
    assert by_command("all.zip").items() >= whole.items()
    wait_until(lambda: "operator: export everything" in node.log.read_text(), "audit")
    assert "exists" in magpie("export", "--out", own_folder / "all.zip", *access(node), status=1)
    assert room in unpack((own_folder / "all.zip").read_bytes())


def test_odd_names_stay_inside_their_folder(node: Node) -> None:
    """Titles and the names of files, also equal ones in one message."""
    ada, wanted = Member(node.site), {}
    for name in ["..", "../../up", "/root", "C:\\a\\..\\b", "a/b. ", "茶" * 80]:
        room = ada.group(title=name)
        ada.say(room, "Two", *((ada.upload(content)["blob"], name) for content in (b"1", b"2")))
        ada.await_listed(room)
        wanted[room] = {"Two": [b"1", b"2"]}
    assert fetch(ada) == wanted


def test_an_operators_account_moves_no_data(node: Node, own_folder: Path) -> None:
    """Backups, exports of others and imports need the server's token."""
    ada = Member(node.site)
    admin(node, "user", "make-admin", ada.name)
    assert ada.status("GET", "/admin/users") == 200
    for method, path in [
        ("POST", "/admin/backup"),
        ("GET", "/admin/export"),
        ("POST", "/admin/import"),
        ("POST", f"/admin/import/files?user={ada.id}"),
        ("POST", "/admin/erasure/search"),
        ("PUT", "/admin/retention"),
    ]:
        assert ada.status(method, path) == 401, path
    (own_folder / "token").write_text(ada.token)
    options = ["--url", node.site.url, "--token-file", str(own_folder / "token")]
    for command in ("backup", "export"):
        assert "token" in magpie(command, "--out", own_folder / "out", *options, status=1)
        assert not (own_folder / "out").exists()


def test_an_import_keeps_its_connection(node: Node, tmp_path: Path) -> None:
    """It passes through a forwarder, which counts the requests of each connection."""
    requests: list[int] = []

    class Forwarder(socketserver.BaseRequestHandler):
        def handle(self):
            number, address = len(requests), urlsplit(node.site.url)
            requests.append(0)
            with socket.create_connection((address.hostname, address.port)) as server:
                others = {self.request: server, server: self.request}
                while data := (source := select.select(others, [], [])[0][0]).recv(1 << 16):
                    requests[number] += data.count(b" HTTP/1.1\r\n")
                    others[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Forwarder) as forwarder:
        threading.Thread(target=forwarder.serve_forever).start()
        try:
            url = f"http://127.0.0.1:{forwarder.server_address[1]}"
            export = company(tmp_path, *fresh("mira", "bob", "agnes"))
            token = node.data / "operator-token"
            said = magpie("import", export, "--yes", "--url", url, "--token-file", token)
        finally:
            forwarder.shutdown()
    assert "New here: 4 messages" in said
    # A refusal ends a connection, and so does a pause of seconds.
    assert sum(requests) > 4 * len(requests), requests
