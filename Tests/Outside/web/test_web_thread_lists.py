"""Finding threads again: the list of a conversation, the inbox, and the conversation's row."""

import pytest
from people import Site
from playwright.sync_api import Page, expect
from screens import Screens
from tabs import Tabs, press, reload, row, sees
from teams import Team, frame, mark_read, send_all, texts
from thread_panel import Lunch, in_panel, line

pytestmark = pytest.mark.slow


@pytest.fixture
def lunch(site: Site) -> Lunch:
    return Lunch(site)


def await_order(page: Page, *titles: str) -> None:
    for place, title in enumerate(titles):
        expect(page.locator("#list .row .name").nth(place)).to_have_text(title)


def open_inbox_at_threads(page: Page) -> None:
    page.click("#inbox")
    page.locator(".inbox").get_by_role("button", name="Threads").click()


def test_only_a_reply_that_counts_lifts_a_row(lunch: Lunch, tabs: Tabs) -> None:
    Team(lunch.ada.site, "Other", like=lunch)
    page = tabs.sign_in(lunch.ada)
    await_order(page, "Other", "Team")
    lunch.do("react", target=lunch.answer("Decided"), emoji="👍")
    reload(page)
    await_order(page, "Other", "Team")
    lunch.answer("I have", lunch.question)
    await_order(page, "Team", "Other")


def test_a_conversation_lists_its_threads(lunch: Lunch, tabs: Tabs, screens: Screens) -> None:
    """By their newest reply, in pages, and up to date while the list is open."""
    roots = lunch.chatter(35)
    replies = [frame("send", lunch.room, text=f"On {n}.", thread=r) for n, r in enumerate(roots)]
    mark_read(lunch.ada, lunch.room, send_all(lunch.ben, replies)[-1])
    lunch.answer("Decided")
    page = lunch.open(tabs)
    press(page, "Threads")
    listed, new = page.locator("#details a p"), page.locator("#details a.unread")
    older = [f"On {n}." for n in reversed(range(35))]
    expect(listed).to_have_text(["Decided", *older[:29]])
    expect(new).to_contain_text(["1 new reply"])
    screens.look(page, "list")
    press(page, "Show more")
    expect(listed).to_have_text(["Decided", *older])
    wrong = lunch.answer("Wrong", roots[3])
    expect(listed.first).to_have_text("Wrong")
    lunch.erase(wrong)
    expect(listed.first).to_have_text("On 3.")
    new.press("Enter")
    expect(in_panel(page, "Decided")).to_be_in_viewport()
    page.go_back()
    expect(listed.first).to_have_text("On 3.")
    page.set_viewport_size({"width": 390, "height": 844})
    listed.first.click()
    expect(in_panel(page, "On 3.")).to_be_visible()
    page.go_back()
    expect(listed.first).to_have_text("On 3.")
    page.go_back()
    expect(page.locator("#details")).to_be_hidden()
    expect(page.locator("#entries")).to_be_visible()


def test_the_row_shows_the_draft_of_a_thread(lunch: Lunch, tabs: Tabs) -> None:
    Team(lunch.ada.site, "Other", like=lunch)
    page = lunch.open(tabs)
    line(page, lunch.root).click()
    page.fill("#details #text", "Half a thought")
    row(page, "Other").click()
    expect(row(page, "Team")).to_contain_text("Draft: Half a thought")
    row(page, "Team").click()
    expect(page.locator("#details #text")).to_have_value("Half a thought")


def test_a_reply_is_announced_with_its_thread_and_a_closed_thread_says_why(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    page = lunch.open(tabs)
    line(page, lunch.root).click()
    expect(page.locator("#details #text")).to_be_visible()
    lunch.answer("I have", lunch.question)
    expect(page.locator("#announced")).to_have_text(
        "Ben replied in the thread “Who has the key?” in Team"
    )
    lunch.ben.change("PATCH", lunch.path, {"adminsOnly": True})
    expect(page.locator("#details .write")).to_contain_text("Only admins can write in this group.")
    screens.look(page, "closed")


def test_the_inbox_lists_followed_threads_and_drafts(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    """Also a followed thread that is read, and none that is neither."""
    lunch.answer("Not mine", lunch.do("send", text="Tea?"))
    mark_read(lunch.ada, lunch.room, lunch.answer("I have", lunch.question))
    page = lunch.open(tabs)
    line(page, lunch.root).click()
    page.fill("#details #text", "Half a thought")
    open_inbox_at_threads(page)
    expect(texts(page)).to_have_text(["Half a thought", "I have"])
    expect(page.locator(".inbox .about")).to_have_text(["Soup?", "Who has the key?"])
    screens.look(page, "inbox")
    texts(page).last.click()
    expect(in_panel(page, "I have")).to_be_in_viewport()


def test_a_reply_can_be_marked_unread(lunch: Lunch, tabs: Tabs) -> None:
    """The row leads back to it, and so does the inbox of another device."""
    mark_read(lunch.ada, lunch.room, lunch.answer("Or both?"))
    page = lunch.open(tabs)
    marked = row(page, "Team").get_by_label("marked unread")
    line(page, lunch.root).click()

    def mark() -> None:
        in_panel(page, "Or bread?").locator(".text").click(button="right")
        press(page, "Unread from here")
        expect(marked).to_be_visible()

    mark()
    row(page, "Team").click()
    expect(in_panel(page, "Or bread?")).to_be_focused()
    expect(marked).to_have_count(0)
    mark()
    other = tabs.sign_in(lunch.ada)
    open_inbox_at_threads(other)
    expect(texts(other, ".unread")).to_have_text(["Or bread?"])
    texts(other).click()
    expect(in_panel(other, "Or bread?")).to_be_focused()
    expect(marked).to_have_count(0)


def test_a_count_at_its_bound_is_never_shown_as_exact(lunch: Lunch, tabs: Tabs) -> None:
    lunch.answers(130, lunch.question)
    page = tabs.sign_in(lunch.ada)
    page.click("#inbox")
    sees(page, "99+ new replies")
    expect(page.locator("#inbox-count")).to_have_text("99+")
    expect(page).to_have_title("(99+) Magpie")
    drawn = """async () => new Promise(async (resolve) => {
      CanvasRenderingContext2D.prototype.fillText = resolve;
      const { paintBadge } = await import("./alerts/badge.js");
      const c = { kind: "GROUP", calls: 0, callsApart: 0, isGroup: true, threads: { count: 100 } };
      for (const all of [[], [c]]) paintBadge({ conversations: all });
    })"""
    assert page.evaluate(drawn) == "99+"


def test_the_inbox_shows_a_mention_in_a_thread_once(lunch: Lunch, tabs: Tabs) -> None:
    lunch.answer("I have", lunch.question)
    lunch.answer("Ada?", lunch.question, mentions=[lunch.ada.id])
    page = tabs.sign_in(lunch.ada)
    page.click("#inbox")
    sees(page, "2 new replies")
    expect(texts(page)).to_have_text(["Ada?"])


def test_the_inbox_opens_at_a_mention_that_is_unread(lunch: Lunch, tabs: Tabs) -> None:
    """It passes over one that was on the screen, and waits for one that has come since."""
    other = Team(lunch.ada.site, "Other", like=lunch)
    other.mention("Third")
    for text in ("First", "Second"):
        lunch.mention(text)
    page = tabs.sign_in(lunch.ada)
    focused = page.locator(".inbox a:focus p")
    page.keyboard.press("Control+j")
    expect(focused).to_have_text("First")
    page.keyboard.press("Enter")
    expect(page).to_have_title("(1) Magpie")
    page.keyboard.press("Control+j")
    expect(focused).to_have_text("Third")
    page.keyboard.press("Enter")
    expect(page).to_have_title("Magpie")
    lunch.mention("Fourth")
    expect(page).to_have_title("(1) Magpie")
    page.keyboard.press("Control+j")
    expect(focused).to_have_text("Fourth")
