"""A thread in the web client's panel."""

from typing import Any

from people import Site
from playwright.sync_api import Locator, Page
from servers import wait_until
from tabs import Tabs, row
from teams import Team, frame, send_all


def in_panel(page: Page, text: str) -> Locator:
    """A message of the panel, by its own words."""
    return page.locator("#details .msg", has=page.locator(".text", has_text=text))


def bodies(page: Page, place: str = "#details") -> Locator:
    return page.locator(f"{place} .msg .body")


def line(page: Page, root: int) -> Locator:
    """What leads from the conversation to a thread."""
    return page.locator(f'#entries [data-thread="{root}"]')


def say(page: Page, text: str) -> None:
    """Types wherever the focus is, and sends."""
    page.keyboard.type(text)
    page.keyboard.press("Enter")


def follow_link(page: Page, room: str, seq: int) -> None:
    page.evaluate("hash => { location.hash = hash; }", f"{room}/{seq}")


class Lunch(Team):
    """Ben has also asked something, and has answered himself in its thread."""

    def __init__(self, site: Site) -> None:
        super().__init__(site)
        self.root = self.do("send", text="Soup?")
        self.do("send", text="Aside")
        self.first = self.answer("Or bread?")

    def answer(self, text: str, root: int = 0, **fields: object) -> int:
        return self.do("send", text=text, thread=root or self.root, **fields)

    def answers(self, count: int, root: int = 0) -> list[int]:
        """Numbered replies."""
        fields = [{"text": f"Reply {n}.", "thread": root or self.root} for n in range(count)]
        return send_all(self.ben, [frame("send", self.room, **one) for one in fields])

    def open(self, tabs: Tabs) -> Page:
        page = tabs.sign_in(self.ada)
        row(page, "Team").click()
        return page

    def message(self, text: str) -> Any:
        """The message that begins so, once the server has it."""

        def found() -> list[Any]:
            entries = self.ben.get(f"{self.path}/entries?limit=200")["entries"]
            messages = [entry.get("message", {}) for entry in entries]
            return [one for one in messages if one.get("text", "").startswith(text)]

        wait_until(lambda: bool(found()), f"the message {text!r}")
        return found()[0]

    def thread_of(self, text: str) -> int:
        return int(self.message(text).get("thread", 0))

    def summary(self, root: int = 0) -> Any:
        """The thread as the server has it for Ada."""
        return self.ada.get(f"{self.path}/threads/{root or self.root}?limit=1")["threads"][0]

    def awaits(self, count: int, root: int = 0) -> None:
        """Waits until the server counts so many replies as unread for Ada."""
        wait_until(lambda: int(self.summary(root).get("unread", 0)) == count, f"{count} unread")
