"""What `magpie-dump` shows of a stopped node's people and conversations."""

import base64
import json
import subprocess

from conftest import Serve
from guarded import Guarded
from rooms import Caller, Member
from servers import BINARIES


def test_names_and_titles_are_text(serve: Serve) -> None:
    """In rows and in the report of space; and the export takes the option that its help names."""
    server = serve()
    site = server.sites[0]
    ada = Member(site, site.register(displayName="Ada Quill", device="kitchen tablet"))
    room = ada.group(title="Hut weekend")
    ada.configure(room, description="Bring boots")
    ada.change("PATCH", f"/v1/conversations/{room}/mine", {"draft": "unsent\x1b[2J"})
    server.process.terminate()
    server.process.wait(60)

    def dump(*words: str) -> str:
        command = [str(BINARIES / "magpie-dump"), *words, str(server.data)]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    rows = dump("sst", "scan", "--text").splitlines()
    for kind, text in [
        ("profile", '"Ada Quill"'),
        ("device", '"kitchen tablet"'),
        ("group profile", '"Bring boots"'),
        ("own settings", r'"unsent\u001b[2J"'),
    ]:
        assert any(row.startswith(f"  {kind} ") and text in row for row in rows), kind
    assert f'{room} ("Hut weekend"): ' in dump("db", "space", "--by", "conversation", "--text")
    assert f"{ada.id} (@{ada.name}): " in dump("sst", "space", "--by", "user", "--text")
    assert "Hut weekend" not in dump("db", "space", "--by", "conversation")
    assert json.loads(dump("db", "export", "--json").splitlines()[0])["type"] == "conversation"


def test_find_takes_what_people_know_a_group_by(serve: Serve) -> None:
    """A title or the start of an id is enough, unless it fits several groups."""
    server = serve()
    ada = Member(server.sites[0], server.sites[0].register())
    hut, *sheds = (ada.group(title=title) for title in ("Hut", "Shed", "Shed"))
    server.process.terminate()
    server.process.wait(60)

    def find(key: str) -> subprocess.CompletedProcess[str]:
        command = [str(BINARIES / "magpie-dump"), "db", "find", key, str(server.data), "--json"]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    for key in ("Hut/1", f"{hut}/1", hut[:8]):
        rows = map(json.loads, find(key).stdout.splitlines())
        entries = [row["fields"] for row in rows if row.get("rowKind") == "entry"]
        assert {(entry["user"], entry["change"]) for entry in entries} == {(ada.id, "joined")}, key
    refused = find("Shed")
    assert refused.returncode == 2
    assert all(shed in refused.stderr for shed in sheds)


def test_secrets_need_hex_and_terminal_codes_are_escaped(serve: Serve) -> None:
    """No command prints a second factor's secret or an invitation's code, in any spelling."""
    server = serve()
    ada = Guarded(server.sites[0]).turn_on()
    room = ada.group(title="Hut")
    ada.say(room, "lantern \x9b2J \u202e")
    code = Caller(ada.site, server.operator_token).invite(conversation=room)
    secret = base64.b32decode(ada.secret).hex()
    server.process.terminate()
    server.process.wait(60)

    def dump(*words: str) -> str:
        command = [str(BINARIES / "magpie-dump"), *words, str(server.data)]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout

    hidden = [secret, code, code.replace("-", "")[:16]]
    assert all(one in dump("sst", "scan", "--hex") for one in hidden[::2])
    commands = [f"sst {one}" for one in ("scan", "raw", "layout", "props", f"find @{ada.name}")]
    commands += [f"db find @{ada.name}", "db lsm", "manifest dump", "log dump --payload"]
    leaks = []
    for command in commands:
        for options in (["--json"], ["--json", "--text"]):
            output = dump(*command.split(), *options)
            words = [] if "--text" in options else ["lantern", b"lantern".hex()]
            leaks += [
                (command, one) for one in [*hidden, *words, "\x9b", "\u202e"] if one in output
            ]
    exported = dump("db", "export")
    assert (leaks, r"lantern \u009b2J \u202e" in exported) == ([], True)
