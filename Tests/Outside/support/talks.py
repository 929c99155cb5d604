"""People who talk in the web client, and their messages on the screen and on the server."""

import secrets
from typing import Any

from keyholders import Keyholder
from people import Site
from playwright.sync_api import CDPSession, Locator, Page, expect
from rooms import Member
from servers import wait_until
from tabs import Tabs, row


class Talk:
    """Ada, who uses the page, and Ben, who has written to her."""

    def __init__(self, site: Site, tabs: Tabs) -> None:
        self.site, self.tabs = site, tabs
        self.ada, self.ben = Member(site), Member(site, site.register(displayName="Ben"))
        self.room = self.ada.direct(self.ben)
        self.ben.say(self.room, "Hello")
        self.ada.say(self.room, "Hello")

    def open(self, *, phone: bool = False) -> Page:
        """Ada's tab, with the conversation open."""
        page = self.tabs.sign_in(self.ada, phone=phone)
        row(page, "Ben").click()
        expect(page.locator(".msg").last).to_be_visible()
        return page

    def fill(self, count: int, word: str, *, is_read: bool) -> None:
        """Ben writes numbered messages."""
        last = [self.ben.say(self.room, f"{word} {n}") for n in range(1, count + 1)][-1]
        if is_read:
            with self.ada.connect() as live:
                live.ask({"mark": {"marks": [{"conversation": self.room, "read": last}]}})
            wait_until(lambda: self.unread() == 0, "Ada's mark")

    def unread(self) -> int:
        """How many messages the server counts as unread for Ada."""
        return int(self.ada.get(f"/v1/conversations/{self.room}").get("unread", 0))

    def received(self, count: int) -> list[Any]:
        """All messages after the greetings as Ben gets them, once there are `count`."""

        def messages() -> list[Any]:
            entries = self.ben.get(f"/v1/conversations/{self.room}/entries?limit=200")["entries"]
            return [entry["message"] for entry in entries if "message" in entry][2:]

        wait_until(lambda: len(messages()) >= count, f"{count} messages for Ben")
        return messages()

    def texts(self, count: int) -> list[str]:
        """Their texts."""
        return [message.get("text", "") for message in self.received(count)]


def devtools(page: Page) -> CDPSession:
    """For what Playwright has no words for."""
    return page.context.new_cdp_session(page)


def message(page: Page, text: str) -> Locator:
    """The message with exactly this text."""
    return page.locator("#entries .msg", has=page.get_by_text(text, exact=True))


def person(site: Site, shown: str) -> Keyholder:
    """A new account with that shown name."""
    name = f"{shown.lower()}.{secrets.token_hex(3)}"
    return Keyholder(site, site.register(username=name, displayName=shown))


def opened(tabs: Tabs, who: Member, title: str, *, phone: bool = False) -> Page:
    """A new tab with a conversation open."""
    page = tabs.sign_in(who, phone=phone)
    row(page, title).click()
    expect(page.locator("#text")).to_be_visible()
    return page


def stored(reader: Member, room: str, text: str) -> Any:
    """The message with this text, once the server has it."""

    def found() -> list[Any]:
        entries = reader.get(f"/v1/conversations/{room}/entries?limit=20")["entries"]
        return [e["message"] for e in entries if e.get("message", {}).get("text") == text]

    wait_until(lambda: bool(found()), f"the message {text!r}")
    return found()[-1]
