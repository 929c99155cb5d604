"""Where encryption begins or ends, nothing plain leaves and no question is hidden or untrue."""

from pathlib import Path

import pytest
from conftest import StartNodes
from cores import Core
from encrypting import (
    SWITCH,
    answer,
    bar,
    close_dialogs,
    complains,
    default_switch,
    holders,
    message,
    open_conversation,
    open_details,
    person,
    phrase_field,
    phrase_of,
    restore,
    says,
    turn_on,
    unlocked,
)
from keeping import back_up, download, entries
from pairs import NOTE_REQUESTS
from people import Site
from phones import Phone
from playwright.sync_api import Browser, Page, expect
from screens import Screens
from servers import wait_until
from tabs import NO_SERVER, Tabs, confirm, write

pytestmark = pytest.mark.slow

UNDONE = "The server no longer shows this conversation as encrypted."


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


def test_a_first_message_waits_while_the_own_keys_cannot_be_looked_up(
    site: Site, tabs: Tabs
) -> None:
    """A node that is unavailable for a moment does not say that there are none."""
    tabs.expected.append("status of 503")
    ann, carl = person(site, "Ann").set_up(), person(site, "Carl")
    room = carl.direct(ann)
    page = Core.of(tabs, carl).page
    wait_until(lambda: page.evaluate("store.mayEncrypt"), "the server's word on encryption")
    carl.set_up()
    refusal = {"code": "unavailable", "detail": "the node is stopping"}
    page.context.route("**/v1/me/identities", lambda route: route.fulfill(status=503, json=refusal))
    open_conversation(page, "Ann")
    page.fill("#text", "A secret")
    with page.expect_response("**/v1/me/identities"):
        page.click("#send")
    wait_until(lambda: page.evaluate("!store.outbox.draining.size"), "the try ends")
    assert entries(ann, room) == []
    page.context.unroute("**/v1/me/identities")
    answer(page, "Enter your recovery phrase", "Unlock")
    assert entries(ann, room) == []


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


def test_turning_on_shows_the_question_that_it_waits_for(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Bob has left the only encrypted conversation with Ann, and then replaced his keys."""
    ann, bob = holders(site, "Ann", "Bob")
    garden, room = ann.encrypted_group(bob, title="Garden"), ann.direct(bob)
    bob.say(room, "Hello")
    page = unlocked(tabs, ann)
    open_conversation(page, "Garden")
    says(page, "Tulips")
    bob.remove(garden, bob)
    expect(page.locator("#entries")).to_contain_text("Bob left")
    bob.set_up()
    page.click(f"#c-{room}")
    expect(message(page, "Hello")).to_be_visible()
    open_details(page).get_by_role("switch", name=SWITCH).click()
    complains(page, "First answer the question")
    close_dialogs(page)
    expect(bar(page)).to_contain_text("Bob's safety number changed.")
    screens.look(page, "plain-question")
    answer(page, "Bob's safety number changed.")
    turn_on(page)
    says(page, "A secret")
    assert bob.texts(room) == ["A secret"]


def test_encrypting_again_shows_the_question_that_it_waits_for(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, screens: Screens
) -> None:
    """Bob has replaced his keys since the restore that undid the encryption."""
    tabs.expected += [*NO_SERVER, "status of 40"]
    [node] = start_nodes(1, backups="off").all
    ann, bob = holders(node.site, "Ann", "Bob")
    room = ann.group(bob, title="Garden")
    page = unlocked(tabs, ann)
    back_up(node, own_folder / "backup")
    open_conversation(page, "Garden")
    turn_on(page)
    restore(node, own_folder / "backup")
    bob.set_up()
    answer(page, UNDONE, "Encrypt again")
    complains(page, "First answer the question")
    close_dialogs(page)
    expect(bar(page)).to_contain_text("Bob's safety number changed.")
    screens.look(page, "undone-question")
    answer(page, "Bob's safety number changed.")
    answer(page, UNDONE, "Encrypt again")
    confirm(page)
    says(page, "A secret")
    assert bob.texts(room) == ["A secret"]


@pytest.mark.parametrize("is_new_device", [False, True])
def test_a_conversation_stays_encrypted_if_a_later_backup_says_so(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, is_new_device: bool
) -> None:
    """Its keys come along, and what was said before it was encrypted can still be read."""
    tabs.expected += [*NO_SERVER, "status of 40"]
    [node] = start_nodes(1, backups="off").all
    ann, bob = holders(node.site, "Ann", "Bob")
    room = ann.group(bob, title="Garden")
    ann.say(room, "Plain")
    page = unlocked(tabs, bob)
    back_up(node, own_folder / "backup")
    ann.renew(room)
    if not is_new_device:
        open_conversation(page, "Garden")
        says(page, "Lost")
    back_up(node, own_folder / "backup")
    restore(node, own_folder / "backup", "--backup", "1")
    if is_new_device:
        page = unlocked(tabs, bob)
        open_conversation(page, "Garden")
    else:
        expect(message(page, "Lost")).to_have_count(0)
    says(page, "A secret")
    expect(message(page, "Plain")).to_be_visible()
    assert ann.texts(room)[-1] == "A secret"


def test_what_was_written_under_encryption_stays_until_it_is_sent(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, screens: Screens
) -> None:
    """A restore turns Bob's edit into a draft, beside a file in the tray. He is no admin."""
    tabs.expected += [*NO_SERVER, "status of 40"]
    [node] = start_nodes(1, backups="off").all
    ann, bob = holders(node.site, "Ann", "Bob")
    room = ann.group(bob, title="Garden")
    page = unlocked(tabs, bob)
    back_up(node, own_folder / "backup")
    ann.renew(room)
    core = Core(page)
    open_conversation(page, "Garden")
    says(page, "A secret")
    page.set_input_files("#file", {"name": "a.txt", "mimeType": "", "buffer": b"A secret file"})
    core.until("c.tray[0]?.isDone", room)
    message(page, "A secret").press("e")
    expect(page.locator("#text")).to_have_value("A secret")
    restore(node, own_folder / "backup")
    expect(bar(page)).to_contain_text(UNDONE)
    screens.look(page, "no-admin")
    said = bar(page).inner_text()

    page.evaluate(NOTE_REQUESTS)
    answer(page, UNDONE, "Write without encryption")
    expect(bar(page)).to_be_empty()
    core.until("c.draft.save().then(() => !c.draft.isSaving && c.tray[0].isDone)", room)
    assert not has_sent(page, "A secret")
    assert "Ask an admin" in said and "Encrypt again" not in said

    page.on("dialog", lambda question: question.accept())  # The file in the tray would be lost.
    core.reload()
    expect(page.locator("#text")).to_have_value("A secret")
    page.fill("#text", "A secret, changed")
    core.until("store.link.isReady && c.draft.save().then(() => !c.draft.isSaving)", room)
    assert "secret" not in str(bob.get(f"/v1/conversations/{room}"))
    says(page, "For all to see")
    page.fill("#text", "A plain draft")
    wait_until(lambda: "plain draft" in str(bob.get(f"/v1/conversations/{room}")), "a plain draft")


def test_turning_the_switch_off_sends_nothing_by_itself(site: Site, tabs: Tabs) -> None:
    """The draft and the file leave with the message, both plain."""
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.direct(bob)
    page = unlocked(tabs, ann)
    core = Core(page)
    open_conversation(page, "Bob")
    expect(default_switch(page)).to_be_checked()
    page.evaluate(NOTE_REQUESTS)
    page.fill("#text", "A secret")
    page.set_input_files("#file", {"name": "a.txt", "mimeType": "", "buffer": b"A secret file"})
    core.until("c.tray[0]?.isDone", room)
    default_switch(page).click()
    expect(bar(page)).to_contain_text("The server can read it.")
    core.until("c.draft.save().then(() => !c.draft.isSaving && c.tray[0].isDone)", room)
    assert not has_sent(page, "A secret")
    page.click("#send")
    expect(message(page, "A secret")).to_be_visible()
    [entry] = entries(bob, room)
    assert download(bob, entry["message"]["media"][0]) == b"A secret file"


def test_who_comes_back_is_told_the_truth_about_new_members(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Ann has let Carl in while Bob was out. Nobody has let Dora in."""
    tabs.expected += ["status of 404"]  # A request may arrive while Bob is out.
    ann, bob, carl, dora = holders(site, "Ann", "Bob", "Carl", "Dora")
    room = ann.encrypted_group(bob, title="Garden")
    page = unlocked(tabs, bob)
    open_conversation(page, "Garden")
    says(page, "Tulips")
    for change, member in ((ann.remove, bob), (ann.add, carl), (ann.add, bob)):
        change(room, member)
        ann.renew(room)
    expect(bar(page)).to_contain_text("Carl")
    assert "no member has let them in" not in bar(page).inner_text()
    screens.look(page, "back")
    answer(page, "Carl has joined, and this device cannot tell who let them in.")
    ann.add(room, dora)
    answer(page, "Dora is in this conversation, but no member has let them in.")
    says(page, "Roses")
    assert carl.texts(room) == ["Roses"]
