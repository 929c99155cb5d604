"""The Swift library and a browser exchange random messages, edits and files in both directions.

MAGPIE_SEED repeats a run.
"""

import os
import random
from dataclasses import dataclass
from pathlib import Path

import pytest
from conftest import Keep
from cores import Core
from encrypting import await_decrypting_worker, open_conversation
from playwright.sync_api import expect
from rooms import Member
from servers import Server
from swift_user import PIECE, Device
from tabs import Tabs, write

SEED = int(os.environ.get("MAGPIE_SEED", random.randrange(1 << 32)))
LETTERS = 'abcXYZ019 "\\/{}<&\n\t\x01\u2028üß喜鹊שלום🐦\u0301'
SIDES = ("swift", "web")
ACTIONS = ("send", "reply", "file", "edit")


@dataclass
class Said:
    """A message as both sides must see it."""

    side: str
    text: str
    reply_to: int = 0
    name: str = ""
    content: bytes = b""


class Exchange:
    """A group of a program and a tab, and what they have said in it."""

    def __init__(self, server: Server, tabs: Tabs, folder: Path, keep: Keep) -> None:
        print(f"MAGPIE_SEED={SEED}")
        self.random, self.folder = random.Random(SEED), folder
        self.ada, self.ben = Member(server.sites[0]), Member(server.sites[0])
        self.room = self.ada.group(self.ben, title="Both")
        self.swift, self.web = Device(self.ada, folder, keep), Core.of(tabs, self.ben)
        self.phrases = {"swift": self.swift.set_up(), "web": self.web.set_up()}
        await_decrypting_worker(self.web.page)
        self.swift.do("encrypt", conversation=self.room, users=[self.ben.id])
        open_conversation(self.web.page, "Both")
        self.said: dict[int, Said] = {}

    def act(self, side: str, action: str, size: int = 300) -> None:
        """One side writes something random, and the tab comes to show it."""
        text = f"a{''.join(self.random.choices(LETTERS, k=self.random.randrange(200)))}z"
        own = [seq for seq, said in self.said.items() if said.side == side]
        if action == "edit" and own:
            self._edit(side, self.random.choice(own), text)
        elif action == "file":
            name = f"größe {len(self.said)}.bin"
            self._send(Said(side, "A file", name=name, content=self.random.randbytes(size)))
        elif action == "reply" and self.said:
            self._send(Said(side, text, self.random.choice(list(self.said))))
        else:
            self._send(Said(side, text))
        self.web.reads(self.room, *(said.text for said in self.said.values()))

    def _edit(self, side: str, seq: int, text: str) -> None:
        self.said[seq].text = text
        if side == "swift":
            self.swift.do("edit", conversation=self.room, seq=seq, text=text)
        else:
            self.web.edit(self.room, seq, text)

    def _send(self, said: Said) -> None:
        fields: dict[str, object] = {"replyTo": said.reply_to} if said.reply_to else {}
        if said.name:
            (path := self.folder / said.name).write_bytes(said.content)
            fields["path"] = str(path)
        if said.side == "swift":
            self.said[self.swift.send(self.room, said.text, **fields)] = said
            return
        count = len(self.swift.events("message"))
        if said.name:
            self.web.page.set_input_files("#file", path)
            expect(self.web.page.locator("#tray")).to_contain_text(said.name)
            write(self.web.page, said.text)
        else:
            self.web.send(self.room, said.text, **fields)
        heard = self.swift.await_events("message", count + 1)[-1]
        assert (heard["text"], heard["warnings"]) == (said.text, [])
        self.said[heard["seq"]] = said

    def check(self, swift: Device, web: Core) -> None:
        """Both show all that was said, and each opens the files of the other."""
        wanted = [(n, s.text, s.reply_to, [s.name] * bool(s.name)) for n, s in self.said.items()]
        read = swift.read(self.room)
        assert [(m["seq"], m["text"], m.get("replyTo", 0), m["files"]) for m in read] == wanted
        web.reads(self.room, *(said.text for said in self.said.values()))
        assert [
            (m["seq"], m["text"], m["replyTo"], [file["name"] for file in m["media"]])
            for m in web.messages(self.room)
        ] == wanted
        for seq, said in self.said.items():
            assert self.ada.entry(self.room, seq)["message"]["text"] == "🔒"
            if said.name and said.side == "web":
                assert swift.file(self.room, seq) == said.content
            elif said.name:
                with web.page.expect_download() as download:
                    web.page.locator("#entries .file", has_text=said.name).click()
                assert download.value.path().read_bytes() == said.content


def test_each_reads_what_the_other_writes(
    server: Server, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """Each side sends, replies, sends a file and edits; both see one safety number."""
    exchange = Exchange(server, tabs, own_folder, keep)
    for action in ACTIONS:
        for side in SIDES:
            exchange.act(side, action, PIECE + 1)
    exchange.check(exchange.swift, exchange.web)
    number = exchange.web.run("e.safetyOf(x)", x=exchange.ada.id)["number"]
    assert exchange.swift.do("number", user=exchange.ben.id)["text"] == number


@pytest.mark.slow
def test_each_opens_the_keys_of_the_other(
    server: Server, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """A longer run, in which both replace their keys. Then the two people swap clients."""
    exchange = Exchange(server, tabs, own_folder, keep)
    swift, web, room = exchange.swift, exchange.web, exchange.room
    for step in range(24):
        if step == 8:
            exchange.phrases["swift"] = swift.do("replaceKeys")["text"]
            web.approve(room)
        if step == 16:
            exchange.phrases["web"] = web.replace_keys()
            assert swift.do("approve", conversation=room)["users"] == [exchange.ben.id]
        size = exchange.random.choice([1, 70_000, PIECE, 2 * PIECE + 5])
        exchange.act(exchange.random.choice(SIDES), exchange.random.choice(ACTIONS), size)
    exchange.check(swift, web)

    swift, web = Device(exchange.ben, own_folder / "ben", keep), Core.of(tabs, exchange.ada)
    swift.do("unlock", text=exchange.phrases["web"])
    web.unlock(exchange.phrases["swift"])
    open_conversation(web.page, "Both")
    exchange.check(swift, web)
