"""An import keeps what an export plainly says, and reports each loss under its true cause."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import exports
import pytest
from histories import mattermost, new_rooms, slack
from imports import fresh
from keeping import magpie
from nodes import Node, Nodes

pytestmark = pytest.mark.slow
ADDRESS = "https://x.example/my_page?a=1&b=2"
ESCAPED = ADDRESS.replace("&", "&amp;")


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[Node]:
    """A server whose conversations no other file's tests share."""
    (folder / "losses").mkdir()
    nodes = Nodes(folder / "losses", 1, backups="off")
    try:
        nodes.start()
        yield nodes.all[0]
    finally:
        nodes.stop()


def rich(text: str, *pieces: Any) -> Any:
    """A message of Slack in both of its spellings."""
    section = {"type": "rich_text_section", "elements": pieces}
    return {"text": text, "blocks": [{"type": "rich_text", "elements": [section]}]}


def piece(text: str, style: str = "", url: str = "") -> Any:
    """Text or a link."""
    kind = {"type": "link", "url": url} if url else {"type": "text"}
    return kind | {"text": text, "style": {style: True}}


def emoji(name: str, code: str, **more: int) -> Any:
    """An emoji with its code points."""
    return {"type": "emoji", "name": name, "unicode": code, **more}


def workspace(folder: Path, *messages: Any) -> Path:
    """One channel, whose author no other test has."""
    [ada] = fresh("ada")
    return slack(folder / ada, [{"id": ada, "name": ada}], *({"user": ada} | m for m in messages))


CASES = {
    "address": [
        (rich(f"<{ESCAPED}|{ESCAPED}>", piece(ADDRESS, url=ESCAPED)), ADDRESS),
        (
            rich(f"*a* <{ESCAPED}|b>", piece("a", "bold"), piece(" "), piece("b", url=ESCAPED)),
            f"*a* b ({ADDRESS})",
        ),
    ],
    "emoji": [
        (rich("see :thread:", piece("see "), emoji("thread", "1f9f5")), "see 🧵"),
        (rich(":new_hand::skin-tone-2:", emoji("new_hand", "1faf6-1f3fb", skin_tone=2)), "🫶🏻"),
        (
            rich(":odd: :even:", emoji("odd", "1"), piece(" "), emoji("even", "d800")),
            ":odd: :even:",
        ),
    ],
    "cuts": [
        (
            rich(
                "`shop.place_order()`",
                piece("shop.pl", "code", "http://shop.pl"),
                piece("ace_order()", "code"),
            ),
            "`shop.place_order()`",
        ),
        (rich("どちらでもok", piece("どちらでも"), piece("ok")), "どちらでもok"),
    ],
    "number": [
        (
            rich(
                "`<tel:29874731200|29874731.2000>`",
                piece("29874731.2000", "code", "tel:29874731200"),
            ),
            "`29874731.2000`",
        ),
        ({"text": "<tel:5550100|555-0100> <tel:5550100|us>"}, "555-0100 us (tel:5550100)"),
    ],
}


@pytest.mark.parametrize("kind", CASES)
def test_rich_text_arrives_as_it_was_shown(node: Node, own_folder: Path, kind: str) -> None:
    """And no part of it is reported as left out."""
    [room], said = new_rooms(node, workspace(own_folder, *(one for one, _ in CASES[kind])))
    assert room.texts == [text for _, text in CASES[kind]]
    assert "Nothing is left out." in said


def test_a_file_is_found_by_its_id(node: Node, own_folder: Path) -> None:
    """Wherever a tool has put it, and under whatever name."""
    paths = ["attachments/F0-a b.txt", "other/attachments/F1-a_b.txt", "__uploads/F2/a_b.txt"]
    export = workspace(
        own_folder, *({"files": [{"id": f"F{n}", "name": "a b.txt"}]} for n in range(4))
    )
    exports.write(export, dict.fromkeys([*paths, "attachments/F33-a b.txt"], "content"))
    _, said = new_rooms(node, export)
    assert "3 messages, 3 files" in said and "1 × file was not in the export" in said


def test_files_that_slack_withholds_are_reported_so(own_folder: Path) -> None:
    """No tool could have fetched them."""
    files = [{"id": "F3", "mode": "hidden_by_limit"}, {"id": "F4", "mode": "tombstone"}]
    said = magpie("import", workspace(own_folder, {"text": "a", "files": files}), "--dry-run")
    assert "1 × file that Slack hides" in said and "1 × deleted file" in said
    assert "not in the export" not in said


def test_different_messages_with_one_id_are_counted(own_folder: Path) -> None:
    """A mere repetition, as in files that overlap, is no loss."""
    entry = {"id": 1, "type": "message", "date": "2024-03-15T12:00:00", "from_id": "user1"}
    messages = [entry | {"from": "Ada", "text": text} for text in ("one", "two", "one", "three")]
    chat = {"name": "c", "type": "private_group", "id": 1, "messages": messages}
    said = magpie("import", exports.write(own_folder, {"result.json": chat}), "--dry-run")
    assert "2 × message with the identifier of a different one" in said


def test_times_in_seconds_get_a_warning(own_folder: Path) -> None:
    """Mattermost counts milliseconds."""
    path = mattermost(own_folder / "export.jsonl", "t", ["ada"], ("ada", 0, "a"))
    assert "dated 1970" not in magpie("import", path, "--dry-run")
    path.write_text(path.read_text().replace(str(exports.at(0)), str(exports.START)))
    assert "warning: dev: Some of its messages are dated 1970" in magpie(
        "import", path, "--dry-run"
    )
