"""The web client's panel of replies: its box, and the menu on its messages."""

import re
import uuid
from typing import Any

import pytest
from pairs import Pair
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, press, row

pytestmark = pytest.mark.slow


def in_panel(page: Page, text: str) -> Locator:
    """A message of the panel, by its own words."""
    return page.locator("#details .msg", has=page.locator(".text", has_text=text))


def choose(page: Page, text: str, action: str) -> None:
    """Uses the menu of a message in the panel."""
    in_panel(page, text).locator(".text").click(button="right")
    press(page, action)


def say(page: Page, text: str) -> None:
    """Types wherever the focus is, and sends."""
    page.keyboard.type(text)
    page.keyboard.press("Enter")


class Lunch:
    """Ben has asked in a group and answered himself, and `others` messages follow."""

    def __init__(self, site: Site, tabs: Tabs, others: int = 0) -> None:
        self.ada, self.ben = Member(site), Member(site, site.register(displayName="Ben"))
        self.room = self.ben.group(self.ada, title="Team")
        self.root = self.ben.say(self.room, "Soup?")
        self.ben.say(self.room, "Aside")
        self.reply = self.answer(self.root, "Or bread?")
        for number in range(others):
            self.ada.say(self.room, f"Line {number}")
        if others:
            last = self.answer(self.root, "Anybody?")
            with self.ada.connect() as live:
                live.ask({"mark": {"marks": [{"conversation": self.room, "read": last}]}})
            path = f"/v1/conversations/{self.room}"
            wait_until(lambda: not int(self.ada.get(path).get("unread", 0)), "Ada's mark")
        self.page = tabs.sign_in(self.ada)
        row(self.page, "Team").click()

    def answer(self, seq: int, text: str) -> int:
        """Ben replies."""
        body = {"cid": str(uuid.uuid4()), "text": text, "replyTo": str(seq)}
        return int(self.ben.change("POST", f"/v1/conversations/{self.room}/entries", body)["seq"])

    def message(self, text: str) -> Any:
        """The message that begins so, once the server has it."""

        def found() -> list[Any]:
            entries = self.ben.get(f"/v1/conversations/{self.room}/entries?limit=200")["entries"]
            messages = [entry.get("message", {}) for entry in entries]
            return [one for one in messages if one.get("text", "").startswith(text)]

        wait_until(lambda: bool(found()), f"the message {text!r}")
        return found()[0]

    def answered_by(self, text: str) -> int:
        """The seq that a message answers, or 0."""
        return int(self.message(text).get("replyTo", 0))


def test_all_that_is_written_in_the_panel_stays_in_the_thread(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """With mentions and files, offline, and after a reply to one of the replies."""
    lunch = Lunch(site, tabs)
    page = lunch.page
    press(page, "1 reply")
    expect(page.locator("#details").get_by_role("textbox", name="Write a reply")).to_be_focused()
    say(page, "First")
    page.keyboard.type("Second @Be")
    expect(page.locator("#details #offers")).to_contain_text("Ben")
    page.keyboard.press("Tab")
    page.set_input_files("#file", {"name": "menu.txt", "mimeType": "text/plain", "buffer": b"Peas"})
    expect(page.locator("#details #tray")).to_contain_text("menu.txt")
    page.keyboard.press("Enter")
    second = lunch.message("Second")
    assert (second["mentions"], second["media"][0]["name"]) == ([lunch.ben.id], "menu.txt")

    choose(page, "Or bread?", "Reply")
    screens.look(page, "panel")
    say(page, "Third")
    expect(in_panel(page, "Third").locator(".quote")).to_contain_text("Or bread?")
    assert lunch.answered_by("Third") == lunch.reply
    page.context.set_offline(True)
    expect(page.locator("#banner")).to_be_visible()
    say(page, "Fourth")
    expect(in_panel(page, "Fourth")).to_have_class(re.compile("wait"))
    page.context.set_offline(False)
    assert {lunch.answered_by(text) for text in ("First", "Second", "Fourth")} == {lunch.root}

    # The conversation gets the box back by its stand-in, and by a reply outside the thread.
    page.locator("#write").get_by_role("button", name="Message", exact=True).click()
    say(page, "Elsewhere")
    assert lunch.answered_by("Elsewhere") == 0
    press(page, "Write a reply")
    expect(page.locator("#details #text")).to_be_focused()
    page.locator("#entries .msg", has_text="Aside").press("r")
    expect(page.locator("#write #text")).to_be_focused()
    expect(page.locator("#about")).to_contain_text("Aside")

    # Half a reply is still one without the panel, and the next message is none.
    press(page, "Write a reply")
    page.keyboard.type("Half")
    page.keyboard.press("Escape")
    expect(page.locator("#write #about")).to_contain_text("Soup?")
    page.press("#text", "End")
    say(page, " a thought")
    say(page, "Done")
    assert [lunch.answered_by(text) for text in ("Half a thought", "Done")] == [lunch.root, 0]


def test_the_messages_of_the_panel_have_their_menu(site: Site, tabs: Tabs) -> None:
    """By pointer and by keys, also those that only the search has found."""
    lunch = Lunch(site, tabs, others=65)
    page = lunch.page
    expect(page.locator("#entries .msg").last).to_contain_text("Anybody?")
    page.fill("#text", "A draft")
    page.locator("#entries .msg", has_text="Anybody?").press("Enter")
    press(page, "All replies")
    expect(page.locator("#details .body")).to_have_text(["Soup?", "Or bread?", "Anybody?"])
    expect(page.locator("#write #text")).to_have_value("A draft")
    page.fill("#text", "")

    in_panel(page, "Or bread?").hover()
    in_panel(page, "Or bread?").get_by_label("More").click()
    press(page, "❤️")
    expect(in_panel(page, "Or bread?").locator(".react")).to_have_text("❤️1")

    page.locator("#details .log").focus()
    for key in ("ArrowDown", "r"):
        page.keyboard.press(key)
    expect(page.locator("#details #text")).to_be_focused()
    say(page, "Yes")
    assert lunch.answered_by("Yes") == lunch.root
    lunch.ada.say(lunch.room, "Later, and no reply")
    expect(page.locator("#entries")).to_contain_text("Later, and no reply")
    page.keyboard.press("ArrowUp")
    expect(page.locator("#details #text")).to_have_value("Yes")
    say(page, ", please")
    choose(page, "Yes, please", "Erase for everyone")
    confirm(page)
    expect(page.locator("#details .msg")).to_have_count(3)


def test_an_encrypted_thread_on_a_phone(site: Site, tabs: Tabs) -> None:
    """Only the members learn what is answered. The box is back when the panel is left."""
    pair = Pair(site)
    bob, room = pair.bob, pair.secret
    root = bob.tell(room, "Soup?")
    bob.tell(room, "Aside")
    bob.tell(room, "Or bread?", replyTo=str(root), replyToCid=bob.entry(room, root)["cid"])
    page = pair.open(tabs, phone=True)
    press(page, "1 reply")
    for text in ("First", "Second"):
        page.locator("#details #text").fill(text)
        page.tap("#details #send")
    last = pair.await_message(room, 5)
    assert "replyTo" not in last["message"]
    replies = [one["text"] for one in bob.contents(room).values() if one and "replyTo" in one]
    assert sorted(replies) == ["First", "Or bread?", "Second"]
    expect(page.locator("#details .body")).to_have_text(["Soup?", "Or bread?", "First", "Second"])
    expect(page.locator("#details #guard")).to_be_attached()

    page.locator("#details .day").first.tap()
    expect(page.locator("#write #text")).to_be_visible()
    expect(page.locator("#write #guard")).to_be_attached()
    expect(page.locator("#about")).to_be_hidden()
