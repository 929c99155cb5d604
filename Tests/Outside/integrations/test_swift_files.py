"""Uploads and downloads of the Swift library."""

import filecmp
import os
from pathlib import Path

import pytest
from conftest import Keep, StartNodes
from rooms import Member
from servers import Server
from swift_user import SwiftUser, peak_megabytes


@pytest.mark.parametrize("size", [0, 4 << 20, pytest.param(400 << 20, marks=pytest.mark.slow)])
def test_a_file_comes_back_whole_without_filling_the_memory(
    size: int, server: Server, own_folder: Path, keep: Keep
) -> None:
    """The download replaces what was at its path, and leaves nothing else behind."""
    ada = Member(server.sites[0])
    room, sent, copy = ada.group(), own_folder / "größe 1.bin", own_folder / "inbox" / "copy"
    sent.write_bytes(os.urandom(size))
    copy.parent.mkdir()
    copy.write_text("older")
    keep(program := SwiftUser(ada, [server.url], own_folder))
    program.await_events("connected")
    before = peak_megabytes(program)
    seq = program.do("send", conversation=room, path=str(sent))["seq"]
    assert ada.entry(room, seq)["message"]["media"][0]["name"] == sent.name
    program.do("save", conversation=room, seq=seq, path=str(copy))
    assert filecmp.cmp(sent, copy, shallow=False)
    assert list(copy.parent.iterdir()) == [copy]
    assert peak_megabytes(program) - before < 150
    for file in (sent, copy):
        file.unlink()


def test_a_transfer_that_cannot_succeed_says_why(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """The server's refusal arrives although the upload is still being written."""
    node = start_nodes(1, fileLimit=1).all[0]
    ada = Member(node.site)
    room, file, inbox = ada.group(), own_folder / "file", own_folder / "inbox"
    inbox.mkdir()
    keep(program := SwiftUser(ada, [node.site.url], own_folder))

    def refusal(order: str, path: Path, **fields: object) -> str:
        answer = program.outcome(program.begin(order, conversation=room, path=str(path), **fields))
        return f"{answer['code']}: {answer['detail']}"

    assert refusal("send", file).startswith(f"invalid_argument: path: open {file}")
    file.write_bytes(bytes(30 << 20))
    assert refusal("send", file).startswith("too_large")
    file.write_bytes(b"small")
    seq = program.do("send", conversation=room, path=str(file))["seq"]
    assert refusal("save", inbox, seq=seq).startswith("invalid_argument: path: rename")
    assert not list(own_folder.glob(".*"))
