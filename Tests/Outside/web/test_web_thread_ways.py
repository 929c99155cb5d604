"""The ways to the unread replies of threads, and to the right place for an answer."""

import pytest
from cores import Core
from people import Site
from phones import Phone
from playwright.sync_api import Browser, expect
from rooms import Member
from screens import Screens
from tabs import Tabs, has_its_files, press, row, sees
from teams import mark_read, texts
from thread_panel import Lunch, bodies, follow_link, in_panel, line, say

pytestmark = pytest.mark.slow


@pytest.fixture
def lunch(site: Site) -> Lunch:
    return Lunch(site)


def test_a_button_and_a_key_lead_to_unread_threads_far_up(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    """The one that has waited longest comes first. The row's time stays that of its preview."""
    lunch.ada.change("PATCH", f"{lunch.path}/threads/{lunch.root}", {"following": True})
    mark_read(lunch.ada, lunch.room, lunch.chatter(80)[-1])
    lunch.answer("Or both?")
    lunch.answer("I have", lunch.question)
    core = Core.of(tabs, lunch.ada)
    page = core.page
    expect(page).to_have_title("(2) Magpie")
    for text in ("Or both?", "I have"):
        page.keyboard.press("Alt+Shift+ArrowDown")
        expect(in_panel(page, text)).to_be_in_viewport()
    expect(page).to_have_title("Magpie")
    page.keyboard.press("Escape")

    lunch.answer("Here", lunch.question)
    lunch.answer("Neither")
    expect(page.locator("#next-thread")).to_have_text("2 new replies")
    screens.look(page, "button")
    for label, text in (("2 new replies", "Here"), ("1 new reply", "Neither")):
        page.locator("#write").get_by_role("button", name=label).click()
        expect(in_panel(page, text)).to_be_in_viewport()
    expect(page.locator("#next-thread")).to_be_hidden()
    core.run("(c.newest.entry.atMs = Date.UTC(2020, 5, 15)) && store.changed()", lunch.room)
    expect(row(page, "Team").locator("time")).to_contain_text("20")
    expect(row(page, "Team").locator("time")).not_to_contain_text(":")
    row(page, "Team").click(button="right")
    press(page, "Mute")
    sees(page, "or are in a thread that you follow")


def test_a_followed_reply_counts_in_its_thread_also_if_the_conversation_shows_it(
    lunch: Lunch, browser: Browser
) -> None:
    """In a muted group, and once with a mention. Reading the conversation offline reads it."""
    lunch.mute()
    mark_read(lunch.ada, lunch.room, lunch.first)
    with Phone(browser, lunch.ada) as phone:
        phone.await_stored("conversations", "Team")
        phone.page.close()
        lunch.answer("Hidden", lunch.question)
        lunch.answer("For all", lunch.question, alsoInConversation=True)
        lunch.answer("Ada!", lunch.question, alsoInConversation=True, mentions=[lunch.ada.id])
        phone.sync_periodically()
        assert phone.badge == 3
        page = phone.new_tab()
        expect(page).to_have_title("(3) Magpie")
        page.tap("#inbox")
        sees(page, "3 new replies")
        page.keyboard.press("Escape")
        phone.context.set_offline(True)
        expect(page.locator("#banner")).to_be_visible()
        row(page, "Team").click()
        expect(page).to_have_title("(1) Magpie")
        expect(line(page, lunch.question).get_by_label("1 unread")).to_be_visible()
        phone.context.set_offline(False)
        lunch.awaits(1, lunch.question)
        expect(page).to_have_title("(1) Magpie")


def test_typing_goes_to_the_side_that_was_clicked_last(lunch: Lunch, tabs: Tabs) -> None:
    """A click on a message is enough."""
    page = lunch.open(tabs)
    press(page, "1 reply")
    expect(page.locator("#details #text")).to_be_focused()
    page.locator("#entries .text", has_text="Aside").click()
    say(page, "Outside")
    in_panel(page, "Or bread?").locator(".text").click()
    say(page, "Inside")
    assert [lunch.thread_of(text) for text in ("Outside", "Inside")] == [0, lunch.root]


def test_an_answer_reads_a_thread_unless_one_has_jumped(lunch: Lunch, tabs: Tabs) -> None:
    """As in a conversation."""
    seqs = lunch.answers(80, lunch.question)
    page = tabs.sign_in(lunch.ada)
    follow_link(page, lunch.room, seqs[-1])
    expect(in_panel(page, "Reply 79.")).to_be_focused()
    say(page, "Seen")
    lunch.message("Seen")
    expect(page.locator(".msg.wait")).to_have_count(0)
    page.keyboard.press("Escape")
    expect(page).to_have_title("(80) Magpie")
    lunch.awaits(80, lunch.question)
    line(page, lunch.question).click()
    expect(in_panel(page, "Reply 0.")).to_be_in_viewport()
    say(page, "All seen")
    lunch.awaits(0, lunch.question)


def test_the_inbox_has_nothing_new_of_a_thread_that_was_unfollowed(
    lunch: Lunch, tabs: Tabs
) -> None:
    """A mention in a thread has the first message above it."""
    lunch.answer("I have", lunch.question)
    lunch.answer("Ada?", mentions=[lunch.ada.id])
    page = tabs.sign_in(lunch.ada)
    has_its_files(page)
    page.click("#inbox")
    expect(page.locator(".inbox .about")).to_have_text(["Soup?", "Who has the key?"])
    page.context.set_offline(True)
    texts(page).get_by_text("I have").click()
    press(page, "Following")
    page.keyboard.press("Escape")
    page.context.set_offline(False)
    lunch.awaits(0, lunch.question)
    lunch.answer("Found it", lunch.question)
    expect(line(page, lunch.question).locator("em")).to_have_text("new")
    page.click("#inbox")
    expect(texts(page, ".unread")).to_have_text(["Ada?"])
    expect(page.locator(".inbox")).not_to_contain_text("new reply")


def test_an_open_thread_gets_its_past(lunch: Lunch, tabs: Tabs) -> None:
    """Its first message and its earlier replies, without a reload."""
    cleo = Member(lunch.ada.site)
    lunch.ben.add(lunch.room, cleo)
    cleo.await_listed(lunch.room)
    lunch.answer("Or both?")
    page = tabs.sign_in(cleo)
    row(page, "Team").click()
    press(page, "1 reply")
    expect(page.locator("#details")).to_contain_text("whose first message you cannot read")
    expect(bodies(page)).to_have_text(["Or both?"])
    lunch.ben.change("PATCH", lunch.path, {"open": True, "openPast": True})
    expect(bodies(page)).to_have_text(["Soup?", "Or bread?", "Or both?"])


def test_a_search_without_hits_leads_to_the_open_groups(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    """Their preview shows no empty quote of a first message that it lacks."""
    title = f"Kitchen {lunch.room}"
    lunch.ben.change("PATCH", lunch.path, {"open": True, "openPast": True, "title": title})
    lunch.chatter(120)
    lunch.answer("Or both?")
    page = tabs.sign_in(Member(lunch.ada.site))
    page.click("#search-open")
    page.fill("#query", "bread")
    sees(page, "Only your own conversations are searched")
    screens.look(page, "search")
    page.locator("#search").get_by_role("button", name="Open groups").click()
    page.locator("#pages input").fill(title)
    page.locator("#pages").get_by_text(title).click()
    expect(page.locator("#dialog-body .msg").last).to_contain_text("In a thread")
    expect(page.locator("#dialog-body .quote")).to_have_count(0)


def test_no_count_falls_below_zero_between_two_gaps(lunch: Lunch, tabs: Tabs) -> None:
    """An import announces its messages by gaps, and the server's counts come later."""
    mark_read(lunch.ada, lunch.room, lunch.first)
    core = Core.of(tabs, lunch.ada)
    as_gaps = """c.history.load().then(() => {
      store.learn = async () => {};
      store.takeEntry = ({ seq }) => store.takeGap(c, Number(seq));
    })"""
    core.run(as_gaps, lunch.room)
    last = lunch.chatter(5)[-1]
    core.until("c.history.have === x", lunch.room, last)
    reads = "(store.takeGap(c, x + 5), store.marks.see(c, x), [c.read, c.unread, c.calls])"
    read, unread, calls = core.run(reads, lunch.room, last)
    assert (read, calls) == (last, 0) and 0 <= unread <= 5
