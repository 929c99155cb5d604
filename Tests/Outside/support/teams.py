"""A group with mentions and threads, for the tests of the inbox and of what is unread."""

import json
import re
from collections.abc import Callable
from typing import Any

from json_socket import JSONSocket
from keyholders import new_cid
from people import Person, Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member
from servers import wait_until

Fields = dict[str, Any]
# The page's calls of the API and its pulls, and how many calls were under way at once.
NOTE_ASKING = """(() => {
  window.asked = [];
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (frame) {
    if (frame.includes('"pull"')) asked.push(frame);
    send.call(this, frame);
  };
  const plainly = fetch;
  window.fetch = (url, init) => {
    if (/v1.(conversations[/]|inbox)/.test(url)) asked.push(String(url));
    return plainly(url, init);
  };
})()"""
# A page asks once for new reactions, a while after it has connected.
FOR_THE_DOT = "v1/inbox?limit=1&unread=true"


def send_all(author: Person, frames: list[Fields]) -> list[int]:
    """Sends, edits or erasures, a hundred at a time; returns their seqs."""
    socket = JSONSocket(author.site.socket_url, None)

    def ask(part: list[Fields]) -> list[Any]:
        socket.send_together([json.dumps({"id": str(n), **one}) for n, one in enumerate(part)])
        answers: dict[int, Any] = {}
        while len(answers) < len(part):
            if "id" in (answer := json.loads(socket.receive(60))):
                assert "error" not in answer, answer
                answers[int(answer["id"])] = answer
        return [answers[n] for n in range(len(part))]

    ask([{"auth": {"token": author.token}}])
    answers = [one for at in range(0, len(frames), 100) for one in ask(frames[at : at + 100])]
    socket.close()
    return [int(answer["sent"]["seq"]) for answer in answers]


def frame(verb: str, room: str, **fields: object) -> Fields:
    return {verb: {"conversation": room, "cid": new_cid(), **fields}}


def mark_read(reader: Member, room: str, seq: int) -> None:
    """On another device."""
    with reader.connect() as live:
        live.ask({"mark": {"marks": [{"conversation": room, "read": seq}]}})
    path = f"/v1/conversations/{room}"
    wait_until(lambda: int(reader.get(path).get("read", 0)) >= seq, "the read mark")


class Team:
    """A group in which Ada has asked something, and Ben writes."""

    def __init__(self, site: Site, title: str = "Team", like: "Team | None" = None) -> None:
        self.ada: Member = like.ada if like else Member(site, site.register(displayName="Ada"))
        self.ben: Member = like.ben if like else Member(site, site.register(displayName="Ben"))
        self.room = self.ben.group(self.ada, title=title)
        self.path = f"/v1/conversations/{self.room}"
        self.ada.await_listed(self.room)
        self.question = self.ada.say(self.room, "Who has the key?")

    def do(self, verb: str, **fields: object) -> int:
        return send_all(self.ben, [frame(verb, self.room, **fields)])[0]

    def mention(self, text: str) -> int:
        return self.do("send", text=text, mentions=[self.ada.id])

    def reply(self, text: str) -> int:
        return self.do("send", text=text, replyTo=self.question)

    def erase(self, seq: int) -> int:
        return self.do("erase", target=seq, forAll=True)

    def chatter(self, count: int, is_mention: Callable[[int], bool] = lambda _: False) -> list[int]:
        """Numbered lines, of which some name Ada."""
        lines = [(f"Line {n}.", [self.ada.id] * is_mention(n)) for n in range(count)]
        frames = [frame("send", self.room, text=text, mentions=ids) for text, ids in lines]
        return send_all(self.ben, frames)

    def mute(self) -> None:
        self.ada.change("PATCH", f"{self.path}/mine", {"mutedUntilMs": 4_000_000_000_000})

    def shows(self, page: Page, count: int) -> None:
        """Waits until the group's row has so many mentions."""
        badge = page.locator(f"#c-{self.room} .count.at")
        if count:
            expect(badge).to_have_accessible_name(re.compile(f"^{count} mention"))
        else:
            expect(badge).to_have_count(0)


def texts(page: Page, kind: str = "") -> Locator:
    """What the inbox lists."""
    return page.locator(f".inbox a{kind} p")
