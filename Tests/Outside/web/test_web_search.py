"""The web client's search box, and the way from a hit to its place in a conversation."""

import base64
import re

import pytest
from old_clients import await_stored
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member, named, new_operator
from screens import Screens
from servers import ROOT, Server, wait_until
from tabs import Tabs, has_its_files, press, reload, row, scroll_until

pytestmark = pytest.mark.slow

STONES = [f"stone {number}" for number in range(220)]


class Walk:
    """Ada has a short conversation with Ben and a long one in a group."""

    def __init__(self, site: Site) -> None:
        ada, ben = self.ada, self.ben = Member(site), Member(site)
        direct, self.group = ada.direct(ben), ada.group(ben, title="Sunday walk")
        picture = ada.upload((ROOT / "docs" / "images" / "web-client.png").read_bytes())
        ben.say(direct, "Look at this evening", (ben.upload(b"%PDF", "text/plain")["blob"], "a"))
        ada.say(direct, "A quiet morning", (picture["blob"], "b.png"))
        ben.erase(direct, ben.say(direct, "Oops, wrong window"))
        ada.say(direct, "<img src=x onerror=alert(1)><b>bold</b>")
        with ada.connect() as live:
            for text in ("Who brings the map?", *STONES):
                live.write(self.group, text)
        wait_until(lambda: ada.hits(STONES[-1]) == STONES[-1:], "the last message in the index")


@pytest.fixture
def walk(site: Site) -> Walk:
    """Messages to search."""
    return Walk(site)


def look_for(page: Page, text: str) -> None:
    """Opens the box with its key and types."""
    page.keyboard.press("Control+k")
    page.fill("#query", text)


def finds(page: Page, count: int) -> Locator:
    """Waits for the answer to what is in the box, and returns the messages."""
    expect(page.locator("#search-state")).to_have_text(re.compile(r"message"))
    hits = page.locator("#hits .message")
    expect(hits).to_have_count(count)
    return hits


def message(page: Page, text: str) -> Locator:
    """The message with exactly this text."""
    return page.locator("#entries .msg", has=page.get_by_text(text, exact=True))


def test_other_forms_and_suggestions_are_shown(walk: Walk, tabs: Tabs) -> None:
    """The page sends the browser's languages, and says when it shows another query's hits."""
    page = tabs.sign_in(walk.ada)
    look_for(page, "bringing maps")
    expect(finds(page, 1).locator("mark")).to_have_text(["brings", "map"])
    expect(page.locator("#search-notes")).to_be_hidden()
    page.fill("#query", "qiuet morning")
    expect(page.locator("#search-notes")).to_contain_text("messages for “quiet morning”")
    expect(finds(page, 1).locator("mark")).to_have_text(["quiet", "morning"])


def test_words_are_found_marked_and_filtered(walk: Walk, tabs: Tabs) -> None:
    """Erased messages are not found, markup stays text, and what was typed last counts."""
    page = tabs.sign_in(walk.ada)
    look_for(page, "evening")
    hit = finds(page, 1)
    expect(hit.locator("mark")).to_have_text(["evening"])
    expect(hit.locator("b")).to_have_text([walk.ben.name])
    page.fill("#query", "morning")
    press(page, "Links")
    finds(page, 0)
    expect(page.locator("#search-state")).to_have_text("No message found.")
    press(page, "Pictures")
    expect(finds(page, 1)).to_contain_text("A quiet morning")
    press(page, "All")
    page.fill("#query", "wrong window")
    finds(page, 0)
    page.fill("#query", "bold")
    expect(finds(page, 1)).to_contain_text("<b>bold</b>")
    expect(page.locator("#hits .found :is(b, img)")).to_have_count(0)
    page.fill("#query", "no such thing")
    page.fill("#query", "brings map")
    expect(finds(page, 1).locator("mark")).to_have_text(["brings", "map"])


def test_hits_read_as_the_messages_do(site: Site, tabs: Tabs) -> None:
    """Without the signs of their markup, and a voice message without the name of its file."""
    ada = Member(site)
    room = ada.group(title="Garden")
    ada.say(room, "The *red tulips* are `out`")
    voice = {"blob": ada.upload(b"sound", "audio/webm")["blob"], "name": "Voice message.webm"}
    with ada.connect() as live:
        live.write(room, "", [{**voice, "preview": base64.b64encode(b"\0\7" * 24).decode()}])
    ada.say(room, f"{'far ' * 80}$\u2060~100\u2060~80 for ~no~ roses")
    ada.say(room, "The end")
    wait_until(lambda: bool(ada.hits("end")), "the last message in the index")
    page = tabs.sign_in(ada)
    look_for(page, "tulips")
    expect(finds(page, 1).locator(".found")).to_have_text("The red tulips are out")
    expect(page.locator("#hits mark")).to_have_text("tulips")
    page.fill("#query", "roses")
    expect(finds(page, 1).locator(".found")).to_contain_text("far $~100~80 for ~no~ roses")
    expect(page.locator("#hits mark")).to_have_text("roses")
    for text in ("voice", "has:audio"):
        page.fill("#query", text)
        expect(finds(page, 1).locator(".found")).to_have_text("🎤 Voice message, 0:07")
    expect(page.locator("#hits .act")).to_have_count(0)
    for text in ("Friends", "Sign out"):
        page.fill("#query", text)
        expect(page.locator("#hits .act")).to_have_text([text, f"New group “{text}”"])


def test_people_and_groups_are_named_as_they_are_shown(site: Site, tabs: Tabs) -> None:
    """Or by the beginning of a word of that."""
    ada, grete = Member(site), Member(site, site.register(displayName="Gretchen Müller"))
    family = ada.group(grete, title="Berg family")
    grete.say(family, "Cake at three")
    grete.say(ada.direct(grete), "Cake for you")
    ada.say(family, "Cake again")
    wait_until(lambda: len(ada.hits("cake")) == 3, "all messages in the index")
    page = tabs.sign_in(ada)
    look_for(page, "")
    for operators, texts in {
        "from:gretch": ["Cake for you", "Cake at three"],
        '-from:"Gretchen Muller"': ["Cake again"],
        "in:berg": ["Cake again", "Cake at three"],
        "in:Gretchen": ["Cake for you"],
    }.items():
        page.fill("#query", f"{operators} cake")
        expect(page.locator("#hits .found")).to_have_text(texts)


def test_the_box_says_whom_it_takes_a_name_for(site: Site, tabs: Tabs, screens: Screens) -> None:
    """Nobody but the user is "me", a # means a group, and Mueller is Müller."""
    ada = named(site, "Ada")
    others = [named(site, name) for name in ("Raj Mehta", "Kim Young", "Eva Müller")]
    room = ada.group(*others, title="Engineering")
    for person, text in zip([*others, ada], ["Raj", "Kim", "Eva", "Ada"], strict=True):
        person.say(room, f"queue {text}")
    ada.say(ada.direct(named(site, "Engin")), "queue elsewhere")
    wait_until(lambda: len(ada.hits("queue")) == 5, "all messages in the index")
    page = tabs.sign_in(ada)
    look_for(page, "")
    own, me = ["queue elsewhere", "queue Ada"], f"Ada (@{ada.name})"
    for operator, texts, meant in (
        *((f"from:{word}", own, me) for word in ("me", "You", "ich", "moi", "tú")),
        ("from:meh", ["queue Raj"], f"Raj Mehta (@{others[0].name})"),
        ("in:#engineering", ["queue Ada", "queue Eva", "queue Kim", "queue Raj"], "Engineering"),
        ("in:#eng", ["queue Ada", "queue Eva", "queue Kim", "queue Raj"], "Engineering"),
        ("from:Mueller", ["queue Eva"], f"Eva Müller (@{others[2].name})"),
    ):
        page.fill("#query", f"{operator} queue")
        expect(page.locator("#hits .found")).to_have_text(texts)
        expect(page.locator("#search-notes")).to_have_text(f"“{operator}” stands for {meant}.")
    screens.look(page, "names")
    page.fill("#query", "#eng")
    expect(page.locator("#hits .place b").first).to_have_text("Engineering")
    expect(page.locator("#hits .place", has_text="@")).to_have_count(0)


def test_the_server_helps_with_names_that_the_page_cannot_give(server: Server, tabs: Tabs) -> None:
    """It finds a stranger by the other spelling, and the messages of a guest."""
    ada = new_operator(server)
    site, surname = ada.site, f"Müller{ada.name}"
    named(site, f"Eva {surname}")
    room = ada.group(title="Visitors")
    visitor = ada.guest(site, room)
    visitor.say(room, "queue of a guest")
    wait_until(lambda: bool(ada.hits("queue")), "the message in the index")
    guest = ada.get(f"/v1/users/{visitor.id}")["displayName"]
    page = tabs.sign_in(ada)
    look_for(page, surname.replace("ü", "ue"))
    expect(page.locator("#hits .place b")).to_have_text([f"Eva {surname}"])
    page.fill("#query", f"from:{surname.replace('ü', 'ue')}")
    expect(page.locator("#search-notes")).to_contain_text(f"stands for Eva {surname}")
    page.fill("#query", f'from:"{guest}" queue')
    expect(page.locator("#hits .found")).to_have_text(["queue of a guest"])


def test_hits_are_ordered_by_time_or_by_fit(site: Site, tabs: Tabs) -> None:
    """The newest come first until the user asks for the best."""
    ada = Member(site)
    notes = ada.direct(ada)
    texts = ["seeds seeds seeds", "We need water, soil, pots and a few seeds too"]
    for text in texts:
        ada.say(notes, text)
    wait_until(lambda: len(ada.hits("seeds")) == 2, "both messages in the index")
    page = tabs.sign_in(ada)
    look_for(page, "seeds")
    expect(page.locator("#hits .found")).to_have_text(texts[::-1])
    press(page, "Best")
    expect(page.locator("#hits .found")).to_have_text(texts)


def test_arrows_and_enter_choose_a_hit(walk: Walk, tabs: Tabs) -> None:
    """More hits come when the arrows reach the last one."""
    page = tabs.sign_in(walk.ada)
    look_for(page, "stone")
    hits = finds(page, 20)
    expect(page.locator("#search-state")).to_contain_text("+ messages")
    for text in STONES[-2:-27:-1]:
        expect(hits.get_by_text(text, exact=True)).to_be_attached()
        page.press("#query", "ArrowDown")
    expect(hits).to_have_count(40)
    chosen = page.locator("#hits [aria-selected=true]")
    expect(chosen.locator(".found")).to_have_text("stone 194")
    assert page.get_attribute("#query", "aria-activedescendant") == chosen.get_attribute("id")
    page.press("#query", "Enter")
    expect(page.locator("#search")).to_be_hidden()
    expect(page.locator("#open-title")).to_have_text("Sunday walk")
    expect(message(page, "stone 194")).to_be_in_viewport()


def test_a_hit_is_shown_among_its_neighbours(walk: Walk, tabs: Tabs) -> None:
    """A new message does not move the reader, who can scroll to both ends without a hole."""
    page = tabs.sign_in(walk.ada)
    look_for(page, "stone 30")
    finds(page, 1)
    page.press("#query", "Enter")
    expect(message(page, "stone 30")).to_be_focused()
    walk.ben.say(walk.group, "Are we there?")
    expect(page.locator("#newest-count")).to_have_text("1")
    for text in ("stone 29", "stone 30", "stone 31"):
        expect(message(page, text)).to_be_in_viewport()
    expect(message(page, "Are we there?")).to_have_count(0)
    everything = ["Who brings the map?", *STONES, "Are we there?"]
    below = scroll_until(page, everything[-1], up=False)
    assert below == everything[-len(below) :]
    assert scroll_until(page, everything[0], up=True) == everything


def test_a_button_leads_from_a_hit_to_the_newest(walk: Walk, tabs: Tabs) -> None:
    """What came meanwhile is read only then."""
    page = tabs.sign_in(walk.ada)
    look_for(page, "stone 107")
    finds(page, 1).click()
    expect(message(page, "stone 107")).to_be_in_viewport()
    walk.ben.say(walk.group, "Are we there?")
    expect(row(page, "Sunday walk").get_by_label("1 unread")).to_be_visible()
    page.click("#newest")
    expect(message(page, "Are we there?")).to_be_in_viewport()
    place = f"/v1/conversations/{walk.group}"
    wait_until(lambda: not int(walk.ada.get(place).get("unread", 0)), "the message to be read")


def test_a_search_in_one_conversation_can_be_widened(walk: Walk, tabs: Tabs) -> None:
    """A hit from elsewhere opens its own conversation."""
    page = tabs.sign_in(walk.ada)
    row(page, "Sunday walk").click()
    page.click("#search-here")
    page.fill("#query", "map")
    finds(page, 1)
    page.fill("#query", "evening")
    finds(page, 0)
    press(page, "In Sunday walk")
    finds(page, 1).click()
    expect(page.locator("#open-title")).to_have_text(walk.ben.name)
    expect(message(page, "Look at this evening")).to_be_in_viewport()


def test_offline_the_messages_on_the_device_are_searched(
    walk: Walk, tabs: Tabs, screens: Screens
) -> None:
    """The box says so, also after a reload, and asks the server once it can."""
    page = tabs.sign_in(walk.ada)
    for title, text in (("Sunday walk", STONES[-1]), (walk.ben.name, "A quiet morning")):
        row(page, title).click()
        await_stored(page, walk.ada, "histories", text)
    has_its_files(page)
    page.context.set_offline(True)
    reload(page)
    expect(message(page, "A quiet morning")).to_be_visible()
    look_for(page, "")
    for query, texts in {
        "evening": ["Look at this evening"],
        "wrong window": [],
        "in:#sunday from:me 218": ["stone 218"],
        "-in:sunday 218": [],
        "morning OR 217": ["stone 217", "A quiet morning"],
    }.items():
        page.fill("#query", query)
        expect(finds(page, len(texts)).locator(".found")).to_have_text(texts)
    expect(page.locator("#search-notes")).to_contain_text("only the messages on this device")
    screens.look(page, "offline")
    page.fill("#query", "map")
    finds(page, 0)
    page.context.set_offline(False)
    expect(page.locator("#hits .found")).to_have_text(["Who brings the map?"])
    expect(page.locator("#search-notes")).to_be_hidden()


def test_a_search_on_a_phone(walk: Walk, tabs: Tabs) -> None:
    """The box fits the screen, and still has its hits when the user comes back to it."""
    page = tabs.sign_in(walk.ada, phone=True)
    page.click("#search-open")
    page.fill("#query", "evening")
    expect(finds(page, 1)).to_be_in_viewport(ratio=1)
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    finds(page, 1).click()
    expect(message(page, "Look at this evening")).to_be_in_viewport()
    expect(page.locator("#side")).to_be_hidden()
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    page.click("#back")
    expect(page.locator("#pane")).to_be_hidden()
    page.click("#search-open")
    expect(finds(page, 1)).to_contain_text("Look at this evening")
    page.click("#search-close")
    expect(page.locator("#search")).to_be_hidden()
