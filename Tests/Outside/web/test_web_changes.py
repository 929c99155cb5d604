"""Reactions, edits, erasures and pins wait offline like messages."""

import json

import pytest
from encrypting import message
from people import Site
from playwright.sync_api import Page, expect
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, has_its_files, press, row, write
from talks import Talk
from week import STORED

pytestmark = pytest.mark.slow


@pytest.fixture
def talk(site: Site, tabs: Tabs) -> Talk:
    """Two new people."""
    return Talk(site, tabs)


def choose(page: Page, text: str, action: str) -> None:
    """Chooses from the menu of a message."""
    message(page, text).locator(".bubble").click(button="right")
    press(page, action)


def go_offline(talk: Talk, newest: str) -> Page:
    """Ada's tab, once it has the conversation and has lost the network."""
    page = talk.open()
    has_its_files(page)
    wait_until(lambda: newest in page.evaluate(STORED, [talk.ada.id, "histories"]), "the copy")
    page.context.set_offline(True)
    return page


def test_changes_wait_offline_and_leave_in_order(talk: Talk, screens: Screens) -> None:
    """They outlive a reload. What is taken back or replaced meanwhile never leaves."""
    ada, ben, room = talk.ada, talk.ben, talk.room
    question, own = ben.say(room, "Lunch?"), ada.say(room, "At nooon")
    oops = ada.say(room, "Wrong window")
    page = go_offline(talk, "Wrong window")
    for emoji in ("😂", "👍", "😮"):
        choose(page, "Lunch?", emoji)
        expect(page.locator(".react").last).to_have_text(f"{emoji}1")
    page.locator(".react", has_text="😂").click()
    page.locator(".after", has_text="😮").get_by_role("button", name="Cancel").click()
    for old, new in (("At nooon", "At noo"), ("At noo", "At noon")):
        choose(page, old, "Edit")
        expect(page.locator("#text")).to_have_value(old)
        write(page, new)
    write(page, "See you")
    choose(page, "Wrong window", "Erase for everyone")
    confirm(page)
    choose(page, "Lunch?", "Pin")
    wait_until(lambda: '"pin"' in page.evaluate(STORED, [ada.id, "outbox"]), "the pin on the shelf")

    page.reload()
    expect(page.locator(".react.waits[aria-pressed=true]")).to_have_text(["👍1"])
    expect(page.locator(".after span")).to_have_text(
        [
            "👍 waits to be sent",
            "Waits to be pinned",
            "Your edit waits to be sent",
            "Waits to be erased",
        ]
    )
    expect(page.locator(".msg.wait .body")).to_have_text(["At noon", "Wrong window", "See you"])
    screens.look(page, "waiting")

    # A tab of an earlier release would send each item's body as a message.
    for item in json.loads(page.evaluate(STORED, [ada.id, "outbox"])):
        if "change" in item:
            assert ada.status("POST", f"/v1/conversations/{room}/entries", item["body"]) == 400

    page.context.set_offline(False)
    wait_until(lambda: page.evaluate(STORED, [ada.id, "outbox"]) == "[]", "an empty outbox")
    log = ben.get(f"/v1/conversations/{room}/entries?after={oops}")["entries"]
    kinds = ("reaction", "edit", "message", "erase", "pin")
    targets = [int(entry[kind].get("target", 0)) for entry, kind in zip(log, kinds, strict=True)]
    assert targets == [question, own, 0, oops, question]
    expect(page.locator(".react:not(.waits)")).to_have_text(["👍1"])
    expect(message(page, "At noon")).to_contain_text("edited")
    expect(page.locator(".msg.wait, .after")).to_have_count(0)


def test_a_change_that_is_refused_later_says_so(talk: Talk, screens: Screens) -> None:
    """One that another device has made too is no failure. A refusal at once is a dialog."""
    ada, ben, room = talk.ada, talk.ben, talk.room
    gone, own = ben.say(room, "Soon gone"), ada.say(room, "Mine")
    both = ben.say(room, "For both devices")
    page = go_offline(talk, "For both devices")
    choose(page, "Soon gone", "👍")
    choose(page, "Mine", "Edit")
    write(page, "A long thought")
    choose(page, "For both devices", "👍")
    write(page, "Still sent")
    ben.erase(room, gone)
    ada.erase(room, own)
    with ada.connect() as live:
        for emoji in "👍🌷🌹🌻🌼🌸🌺🌵🌲🌳":
            assert live.attempt("react", conversation=room, target=both, emoji=emoji) == "sent"

    page.context.set_offline(False)
    expect(page.locator(".msg[data-seq]", has_text="Still sent")).to_be_visible()
    failed = page.locator(".msg.fail")
    expect(failed).to_contain_text(["Reaction not sent. ", "Edit not sent. "])
    expect(failed.last.locator(".after")).to_contain_text("erased")
    expect(row(page, "Ben")).to_contain_text("Not sent")
    screens.look(page, "refused")
    failed.last.get_by_role("button", name="Copy text").click()
    assert page.evaluate("navigator.clipboard.readText()") == "A long thought"
    for left in (1, 0):
        failed.first.get_by_role("button", name="Discard").click()
        expect(failed).to_have_count(left)

    choose(page, "For both devices", "😂")
    expect(page.locator("#dialog-title")).to_have_text("Reaction not sent")
    expect(page.locator(".react")).to_have_count(10)
    expect(failed).to_have_count(0)
