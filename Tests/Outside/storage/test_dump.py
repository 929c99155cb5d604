"""What `magpie-dump` shows of a stopped node's people and conversations."""

import json
import subprocess

from conftest import Serve
from rooms import Member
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
