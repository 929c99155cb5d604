"""Where the search box and the archive of all data meet encrypted conversations."""

import json

import pytest
from pairs import Pair, saved
from people import Site
from playwright.sync_api import Page, expect
from screens import Screens
from tabs import Tabs, go_to, press, sees

pytestmark = pytest.mark.slow

SECRET, PLAIN = "A zinnia in secret", "A zinnia in the open"


@pytest.fixture
def pair(site: Site) -> Pair:
    """Two new people, with a message in each of their groups."""
    pair = Pair(site)
    pair.bob.tell(pair.secret, SECRET)
    pair.bob.say(pair.plain, PLAIN)
    return pair


def settle(page: Page) -> None:
    """Waits until the box has asked about its text, and has the answer."""
    expect(page.locator("#search-state")).not_to_contain_text("Search")


def type_slowly(page: Page, keys: str | list[str]) -> None:
    """Lets the box search after each key."""
    for key in keys:
        (page.keyboard.type if len(key) == 1 else page.keyboard.press)(key)
        settle(page)


def shows(page: Page, *texts: str) -> None:
    """Waits for exactly these hits."""
    settle(page)
    expect(page.locator(".hit.message:not(.old) .found")).to_have_text(list(texts))


def open_box(pair: Pair, tabs: Tabs) -> Page:
    """Ann's main box, once its code has loaded."""
    page = pair.open(tabs, "Open")
    page.click("#search-open")
    expect(page.locator("#search-help")).to_be_visible()
    return page


def leaks(pair: Pair) -> list[str]:
    """The frames and requests that have the beginning of the word."""
    return [sent for sent in pair.left() if "zin" in sent]


def test_in_searches_an_encrypted_conversation_on_the_device(pair: Pair, tabs: Tabs) -> None:
    """In each order and spelling, beside plain conversations too."""
    direct = pair.bob.direct(pair.ann)
    pair.bob.renew(direct)
    pair.bob.tell(direct, "A zinnia for you")
    pair.ann.await_listed(direct)
    page = open_box(pair, tabs)
    for query, texts in {
        "in:Secret zinnia": [SECRET],
        "zinnia in:Secret": [SECRET],
        "zinnia IN:séc": [SECRET],
        "in:#sec zinnia from:bo": [SECRET],
        'in:"secret" zinnia': [SECRET],
        'zinnia in:"Sec': [SECRET],
        '"zinnia"in:\u201eSecret\u201c': [SECRET],
        "in\uff1aSecret zinnia": [SECRET],
        "in: Secret zinnia": [SECRET],
        f"in:{pair.secret.upper()} zinnia": [SECRET],
        f"in:@{pair.bob.name} zinnia": ["A zinnia for you"],
        f"in:{pair.bob.name} zinnia": ["A zinnia for you"],
        "in:bob zinnia": ["A zinnia for you"],
        "in:Open zinnia in:Secret": [PLAIN, SECRET],
        "in:Secret OR in:Open zinnia": [SECRET, PLAIN],
        "in:Secret zinnia from:ann": [],
        "in:Secret -in:Secret zinnia": [],
        "in:Sceret zinnia": [],
    }.items():
        page.fill("#query", query)
        settle(page)
        assert not leaks(pair), query
        shows(page, *texts)
    sees(page, "in: names none of your conversations")

    page.fill("#query", "in:Open zinnia")
    sees(page, "Search on the server")
    assert not leaks(pair)
    page.keyboard.press("Enter")
    shows(page, PLAIN)
    assert leaks(pair)


def test_nothing_leaves_before_enter(pair: Pair, tabs: Tabs, screens: Screens) -> None:
    """The words come first here, so the box cannot know yet that they are private."""
    page = open_box(pair, tabs)
    type_slowly(page, "zinnia in:Secret")
    shows(page, SECRET)
    assert not leaks(pair)
    page.fill("#query", "")
    type_slowly(page, ["z", "i", "n", "n", "i", "a", "Tab", "Tab"])
    sees(page, "Search on the server for “zinnia”")
    screens.look(page, "held search")
    assert not leaks(pair)
    page.click("#hit-ask")
    shows(page, PLAIN)


def test_words_for_in_stay_on_the_device_while_they_are_edited(pair: Pair, tabs: Tabs) -> None:
    """Also when the operator is deleted letter by letter. A new text is an ordinary search."""
    page = open_box(pair, tabs)
    type_slowly(page, "in:Secret zinnia")
    assert not leaks(pair)
    shows(page, SECRET)
    sees(page, "The server does not see your words.")
    type_slowly(page, ["ArrowLeft"] * len(" zinnia") + ["Backspace"] * len("in:Secret"))
    sees(page, "so they stay on this device")
    press(page, "People")
    press(page, "All")
    settle(page)
    assert not leaks(pair)

    page.keyboard.press("Control+a")
    type_slowly(page, [*"zinnia", "Enter"])
    shows(page, PLAIN)
    type_slowly(page, " in:Secret")
    shows(page, SECRET)
    sees(page, "the server has seen the words that you typed before in:")


def test_in_finds_a_plain_group_that_was_left(pair: Pair, tabs: Tabs) -> None:
    """The page must learn of it first, since an unknown name keeps the words on the device."""
    for title in ("Hut", "Lake", "Moor"):
        room = pair.bob.group(pair.ann, title=title)
        pair.bob.say(room, f"Soup at the {title}")
        pair.ann.change("DELETE", f"/v1/conversations/{room}/members/{pair.ann.id}")
    page = open_box(pair, tabs)
    for title in ("Hut", "Lake", "Moor"):
        page.fill("#query", f"in:{title} soup")
        page.click("#hit-ask")
        shows(page, f"Soup at the {title}")


def test_your_data_says_that_the_archive_lacks_encrypted_conversations(
    pair: Pair, tabs: Tabs, screens: Screens
) -> None:
    """It offers the export of each, and the question before a deletion says so again."""
    page = pair.open(tabs)
    go_to(page, "Settings", "Your data")
    expect(page.locator("#pages")).to_contain_text("Encrypted conversations are not in the archive")
    expect(page.locator("#pages li b")).to_have_text(["Secret"])
    screens.look(page, "data")
    press(page, "Export: Secret")
    _, file = saved(page, page.locator("#dialog-ok"))
    assert json.loads(file.splitlines()[-1])["text"] == SECRET
    expect(page.locator("#dialog")).to_be_hidden()
    press(page, "Delete my account")
    sees(page, "first use each one\u2019s “Export”")
    screens.look(page, "deletion")
