"""Where encryption begins or ends, nothing plain leaves and no question is hidden or untrue."""

import pytest
from cores import Core
from encrypting import (
    answer,
    default_switch,
    message,
    open_conversation,
    phrase_field,
    phrase_of,
)
from keeping import entries
from pairs import NOTE_REQUESTS
from people import Site
from playwright.sync_api import Browser, Page, expect
from servers import wait_until
from tabs import Tabs, confirm, write
from test_web_background import Phone
from test_web_encryption import person, says, unlocked

pytestmark = pytest.mark.slow


def has_sent(page: Page, text: str) -> bool:
    """Whether a text has left the page since NOTE_REQUESTS ran in it."""
    return any(text in one for one in page.evaluate("Promise.all(left)"))


@pytest.mark.parametrize("first", ["message", "draft", "file"])
def test_a_conversation_begins_encrypted_if_the_other_has_set_up_meanwhile(
    site: Site, tabs: Tabs, first: str
) -> None:
    """Ann's page has asked for Bob's keys when she opened it, and there were none."""
    ann, bob = person(site, "Ann").set_up(), person(site, "Bob")
    room = ann.direct(bob)
    page = unlocked(tabs, ann)
    open_conversation(page, "Bob")
    core = Core(page)
    core.run("e.review(c)", room)
    page.evaluate(NOTE_REQUESTS)
    bob.set_up()
    if first == "draft":
        page.fill("#text", "A secret")
        core.run("c.draft.save()", room)
    if first == "file":
        page.set_input_files("#file", {"name": "a.txt", "mimeType": "", "buffer": b"A secret"})
        core.until("c.tray[0]?.isDone", room)
    assert not has_sent(page, "A secret")
    says(page, "A secret")
    assert bob.texts(room) == ["A secret"]
    assert not has_sent(page, "A secret")


def test_a_page_learns_that_its_user_has_set_up_elsewhere(site: Site, tabs: Tabs) -> None:
    """The first message then waits for the phrase."""
    ann, carl = person(site, "Ann").set_up(), person(site, "Carl")
    room = carl.direct(ann)
    page = Core.of(tabs, carl).page
    wait_until(lambda: page.evaluate("store.mayEncrypt"), "the server's word on encryption")
    carl.set_up()
    open_conversation(page, "Ann")
    write(page, "A secret")
    expect(default_switch(page).or_(message(page, "A secret"))).to_be_visible()
    assert entries(ann, room) == []
    answer(page, "Enter your recovery phrase", "Unlock")
    phrase_field(page).fill(phrase_of(carl.keys.secret))
    confirm(page)
    expect(message(page, "A secret")).to_be_visible()
    assert ann.texts(room) == ["A secret"]


def test_the_service_worker_begins_no_conversation_that_could_be_encrypted(
    site: Site, browser: Browser
) -> None:
    """Carl sets up while his phone is offline. Eve has no keys, so her message goes."""
    ann, carl, eve = person(site, "Ann").set_up(), person(site, "Carl"), person(site, "Eve")
    with_ann, with_eve = carl.direct(ann), carl.direct(eve)
    with Phone(browser, carl) as phone:
        phone.await_stored("conversations", with_eve)
        phone.context.set_offline(True)
        for name in ("Ann", "Eve"):
            open_conversation(phone.page, name)
            write(phone.page, "Hello")
        phone.await_sendable(2)
        carl.set_up()
        phone.close_and_sync()
        assert [len(entries(carl, room)) for room in (with_ann, with_eve)] == [0, 1]
