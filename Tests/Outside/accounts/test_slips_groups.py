"""The commands that destroy something of accounts, invitations and reports, and the export."""

import io
import json
import os
import pty
import secrets
import subprocess
import uuid
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import StartNodes
from halfway import Kill, damaged, interrupt
from keeping import ENVIRONMENT, MB, Word, access, admin, begin, finish, magpie, post, texts
from nodes import Node, Nodes
from people import PASSWORD
from rooms import Caller, Member
from servers import BINARIES, wait_until

COMMANDS = [
    "user sign-out",
    "user disable",
    "user reset-password",
    "user delete",
    "invite revoke",
    "report close",
    "report erase",
]


class Scene:
    """Ben has written to Ada, who has reported it, and he has made an invitation.

    Another message, report and invitation stand by, which no command may touch.
    """

    def __init__(self, node: Node) -> None:
        self.node, self.ada, self.ben = node, Member(node.site), Member(node.site)
        self.operator = Caller(node.site, (node.data / "operator-token").read_text().strip())
        self.operator.manage(self.ben, "make-admin")
        self.invite = self.ben.invite()
        self.room = self.ada.group(self.ben)
        self.ben.await_listed(self.room)
        self.seq = self.ben.say(self.room, "rude words")
        self.ada.say(self.room, "kind words")
        about = {"user": self.ben.id, "reason": "rude", "conversation": self.room, "seq": self.seq}
        self.ada.change("POST", "/v1/reports", about)
        [self.report] = self.reports()
        self.ada.change("POST", "/v1/reports", {"user": Member(node.site).id, "reason": "spam"})
        [self.other_report] = set(self.reports()) - {self.report}
        self.other_invite = self.operator.invite()

    def reports(self) -> list[str]:
        """The open ones by Ada."""
        found = self.operator.every("/admin/reports", "reports")
        return [report["id"] for report in found if report["by"]["id"] == self.ada.id]

    def words(self, command: str) -> list[str]:
        """A command with its right argument."""
        noun, verb = command.split()
        named = {"user": self.ben.name, "invite": self.invite, "report": self.report}[noun]
        return [noun, verb, named, *(["--erase-messages"] if verb == "delete" else [])]

    def lost(self) -> set[str]:
        """What is gone."""
        site = self.node.site
        session = site.sign_in(self.ben.name, PASSWORD)
        written = texts(self.ada, self.room)
        there = {
            "device": self.ben.status("GET", "/v1/me") == 200,
            "password": session.status != 401,
            "invitation": site.call("GET", f"/v1/invites/{self.invite}").status == 200,
            "membership": self.ben.id in self.ada.roles(self.room),
            "message": "rude words" in written,
            "other message": "kind words" in written,
            "report": self.report in self.reports(),
            "other report": self.other_report in self.reports(),
            "other invitation": site.call("GET", f"/v1/invites/{self.other_invite}").status == 200,
        }
        return {name for name, is_there in there.items() if not is_there}

    def write_much(self, count: int) -> list[str]:
        """Messages of Ben that do not compress."""
        written = [secrets.token_hex(200) for _ in range(count)]
        with self.ben.connect() as live:
            for text in written:
                live.write(self.room, text)
        return written


# What each command announces, and what goes.
LOSSES = {
    "user sign-out": (["1 device", "1 invitation"], {"device", "invitation"}),
    "user disable": (["1 device", "1 invitation"], {"device", "invitation"}),
    "user reset-password": (
        ["password", "1 device", "1 invitation"],
        {"device", "password", "invitation"},
    ),
    "user delete": (
        ["1 device", "1 invitation", "1 group", "1 message"],
        {"device", "password", "invitation", "membership", "message"},
    ),
    "invite revoke": (["used by 0 of 1"], {"invitation"}),
    "report close": (["rude"], {"report"}),
    "report erase": (["rude words"], {"message"}),
}
# What a second run says if the first has removed what it names.
GONE_ALREADY = {"invite revoke": "no such invitation", "report close": "no open report"}


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[Node]:
    """For the tests that leave it running."""
    (folder / "slips-groups").mkdir()
    nodes = Nodes(folder / "slips-groups", 1)
    try:
        nodes.start()
        yield nodes.all[0]
    finally:
        nodes.stop()


def test_a_wrong_argument_changes_nothing(node: Node) -> None:
    """Neither does a dry run."""
    scene = Scene(node)
    for command in COMMANDS:
        noun, verb, named, *options = scene.words(command)
        wrong = named[:-1] if noun == "user" else str(uuid.uuid4())
        assert "no " in admin(node, noun, verb, wrong, *options, "--yes", status=1)
        admin(node, noun, verb, named, *options, "--dry-run")
    assert scene.lost() == set()


@pytest.mark.parametrize("command", COMMANDS)
def test_after_a_kill_at_the_question_only_what_is_announced_goes(node: Node, command: str) -> None:
    """Nothing goes before the answer."""
    scene = Scene(node)
    keyboard, terminal = pty.openpty()
    words: list[Word] = [BINARIES / "magpie", "admin", *scene.words(command), *access(node)]
    with subprocess.Popen(words, stdin=terminal, stderr=subprocess.PIPE, env=ENVIRONMENT) as first:
        assert first.stderr
        asked = b""
        while b"?" not in asked and (piece := os.read(first.stderr.fileno(), 1_000)):
            asked += piece
        first.kill()
    os.close(keyboard)
    os.close(terminal)
    announced, gone = LOSSES[command]
    assert [part for part in announced if part not in asked.decode()] == [], asked
    assert scene.lost() == set()
    admin(node, *scene.words(command), "--yes")
    assert scene.lost() == gone


@pytest.mark.slow
@pytest.mark.parametrize("kill", Kill, ids=lambda kill: kill.name.lower())
@pytest.mark.parametrize("command", COMMANDS)
def test_a_second_run_finishes_after_a_kill_halfway(node: Node, command: str, kill: Kill) -> None:
    """The change is made whole or not at all, and the second run takes nothing more."""
    scene = Scene(node)
    announced, gone = LOSSES[command]
    said = interrupt(node, kill, *scene.words(command))
    assert [part for part in announced if part not in said] == [], said
    is_done = kill is not Kill.COMMAND_BEFORE_REQUEST
    assert scene.lost() == (gone if is_done else set())
    if is_done and command in GONE_ALREADY:
        assert GONE_ALREADY[command] in admin(node, *scene.words(command), "--yes", status=1)
    else:
        said = admin(node, *scene.words(command), "--yes")
    assert scene.lost() == gone
    if command == "user reset-password":
        # Nobody saw the password of the first run.
        assert node.site.sign_in(scene.ben.name, said.split()[-1]).status == 201


@pytest.mark.parametrize("command", COMMANDS)
def test_without_yes_a_script_withdraws_access_and_erases_nothing(node: Node, command: str) -> None:
    """An answer in a pipe does not count."""
    scene = Scene(node)
    erases = command in ("user delete", "report close", "report erase")
    admin(node, *scene.words(command), status=int(erases), typed="yes\n")
    assert scene.lost() == (set() if erases else LOSSES[command][1])


def test_a_script_hears_of_exempt_conversations(node: Node) -> None:
    """Although it is not asked."""
    scene = Scene(node)
    scene.operator.change("PUT", f"/admin/retention/exempt/{scene.room}")
    other = scene.ben.group()
    post(scene.ben, other, "with a file", b"bytes")
    scene.ben.erase(other, scene.ben.say(other, "erased already"))
    scene.ben.await_listed(other)
    assert "exempt" in admin(node, *scene.words("report erase"), "--dry-run")
    assert "exempt" not in admin(node, "user", "delete", scene.ben.name, "--dry-run")
    said = admin(node, *scene.words("user delete"), "--yes")
    assert "2 groups" in said and "2 messages with 1 file" in said
    [line] = [line for line in said.splitlines() if "exempt" in line]
    assert scene.room in line and "1 message" in line
    assert "message" in scene.lost()


@pytest.mark.slow
def test_a_deletion_is_finished_after_a_kill(start_nodes: StartNodes) -> None:
    """The command and the server die while messages are erased."""
    [node] = start_nodes(1).all
    scene = Scene(node)
    scene.write_much(400)
    with scene.ada.connect() as live:
        first = begin("admin", *scene.words("user delete"), "--yes", *access(node))
        live.hears("entry", 60)
        node.kill()
    first.kill()
    assert "401 messages" in first.communicate()[0]
    node.restart()
    admin(node, *scene.words("user delete"), "--yes")
    assert texts(scene.ada, scene.room) == ["kind words"]


@pytest.mark.slow
def test_damage_costs_nothing_that_is_sound(start_nodes: StartNodes, own_folder: Path) -> None:
    """What cannot be counted or read is refused with the reason, and half an export is not kept."""
    [node] = start_nodes(1).all
    scene = Scene(node)
    written = scene.write_much(100)
    earlier, out = own_folder / "earlier.zip", own_folder / "out" / "all.zip"
    out.parent.mkdir()
    magpie("export", "--out", earlier, *access(node))
    sound = earlier.read_bytes()
    with damaged(node) as table:
        said = magpie("export", "--out", out, *access(node), status=1)
        assert "no node answers" not in said and table.name in said and scene.room in said
        assert "export everything broke off" in node.log.read_text()
        assert "exists" in magpie("export", "--out", earlier, *access(node), status=1)
        for command in ("user delete", "report erase", "report close"):
            admin(node, *scene.words(command), "--yes", status=1)
    assert earlier.read_bytes() == sound and not list(out.parent.iterdir())
    assert scene.lost() == set()
    with damaged(node):
        for command in ("invite revoke", "user sign-out", "user reset-password", "user disable"):
            admin(node, *scene.words(command))
    assert scene.lost() == {"device", "password", "invitation"}
    assert texts(scene.ada, scene.room) == ["rude words", "kind words", *written]


def test_a_closed_account_is_exported(node: Node, own_folder: Path) -> None:
    """Disabled or deleted, whole or one conversation; a mistyped name makes no file."""
    scene = Scene(node)
    out = own_folder / "ben.zip"
    magpie("export", "--out", out, "--user", scene.ben.name[:-1], *access(node), status=1)
    assert not list(own_folder.iterdir())
    for verb, options in [("disable", []), ("delete", ["--conversation", scene.room])]:
        admin(node, "user", verb, scene.ben.name, "--yes")
        magpie("export", "--out", out, "--user", scene.ben.name, *options, *access(node))
        with zipfile.ZipFile(io.BytesIO(out.read_bytes())) as archive:
            lines = archive.read(f"{scene.room}/messages.jsonl").splitlines()
        assert [json.loads(line)["text"] for line in lines[-2:]] == ["rude words", "kind words"]
        out.unlink()


def test_an_export_is_finished_after_a_kill(start_nodes: StartNodes, own_folder: Path) -> None:
    """Half an archive never has the name, whether the command dies or the server."""
    [node] = start_nodes(1).all
    ada = Member(node.site)
    room, content = ada.group(), os.urandom(MB)
    blob = ada.upload(content, "application/octet-stream")["blob"]
    for _ in range(20):
        ada.say(room, "many files", *[(blob, f"{number}") for number in range(10)])
    out = own_folder / "out" / "all.zip"
    out.parent.mkdir()

    def begin_export() -> subprocess.Popen[str]:
        export = begin("export", "--out", out, *access(node))
        wait_until(lambda: any(f.stat().st_size for f in out.parent.iterdir()), "the first bytes")
        return export

    export = begin_export()
    node.kill()
    assert "broke off after" in finish(export, 1)
    assert not list(out.parent.iterdir())
    node.restart()
    export = begin_export()
    export.kill()
    export.communicate()
    assert not out.exists()
    magpie("export", "--out", out, *access(node))
    assert list(out.parent.iterdir()) == [out]
    with zipfile.ZipFile(out) as archive:
        assert len(archive.namelist()) == 202 and archive.read(archive.namelist()[-1]) == content
    out.unlink()
