"""The web client loses no words and misses no message."""

import re

import pytest
from people import Site
from playwright.sync_api import Page, expect
from rooms import Member
from servers import wait_until
from tabs import Tabs, press, reload, row, write
from talks import Talk, message

pytestmark = pytest.mark.slow

LONG = "A long thought. " * 60


@pytest.fixture
def talk(site: Site, tabs: Tabs) -> Talk:
    """Two new people."""
    tabs.expected += ["ERR_FAILED", "status of 50"]
    return Talk(site, tabs)


def pause(page: Page) -> None:
    """Lets the page believe that a minute has passed since the last key."""
    page.evaluate("() => { const now = Date.now; Date.now = () => now() + 60_000; }")


def fill_earlier(page: Page, text: str) -> None:
    """Writes a draft that is ten seconds old.

    Devices order their drafts by the server's clock, which each knows only to within the delay of
    the server's greeting. On a busy machine, that can exceed the time between two steps of a test.
    """
    page.evaluate("() => { const now = Date.now; Date.now = () => now() - 10_000; }")
    page.fill("#text", text)


def saved(talk: Talk) -> str:
    """Ada's draft at the server."""
    return str(talk.ada.get(f"/v1/conversations/{talk.room}").get("mine", {}).get("draft", ""))


@pytest.mark.parametrize("path", ["conversations", "users"])
@pytest.mark.parametrize("status", [0, 500], ids=["no answer", "a proxy's error"])
def test_what_failed_to_load_is_asked_for_again(talk: Talk, path: str, status: int) -> None:
    """A first message gets its row, with its author's name, while the socket stays up."""
    page = talk.open()
    zoe = Member(talk.site, talk.site.register(displayName="Zoe"))
    page.evaluate(
        """([path, status]) => {
            const real = fetch;
            window.isBroken = true;
            fetch = async (url, init) => {
                if (!isBroken || !String(url).includes(`v1/${path}`)) return real(url, init);
                window.failedAt = performance.now();
                if (status) return new Response("", { status });
                throw new TypeError("Failed to fetch");
            };
        }""",
        [path, status],
    )
    zoe.say(zoe.direct(talk.ada), "Are you there?")
    page.wait_for_function("() => performance.now() - window.failedAt > 1000")
    page.evaluate("isBroken = false")
    expect(row(page, "Zoe")).to_contain_text("Are you there?", timeout=15_000)
    expect(page).to_have_title(re.compile(r"^\(1\)"))


@pytest.mark.parametrize("place", ["own", "word", "other", "beside", "jump"])
def test_typing_after_a_click_goes_to_the_message_box(talk: Talk, place: str) -> None:
    """No letter edits, copies or forwards a message that was not reached by keyboard."""
    talk.ben.say(talk.room, "Who drives?")
    seq = talk.ada.say(talk.room, "Pick-up is at 5")
    page = talk.open()
    page.evaluate("navigator.clipboard.writeText('kept')")
    if place == "beside":
        page.locator("#entries").click(position={"x": 5, "y": 5})
    elif place == "jump":
        page.evaluate("(seq) => { location.hash += `/${seq}`; }", seq)
        expect(message(page, "Pick-up is at 5")).to_be_focused()
    else:
        text = "Who drives?" if place == "other" else "Pick-up is at 5"
        message(page, text).get_by_text(text).click(click_count=2 if place == "word" else 1)
    page.keyboard.type("each car for three")
    page.keyboard.press("Enter")
    assert talk.texts(3) == ["Who drives?", "Pick-up is at 5", "each car for three"]
    assert page.evaluate("navigator.clipboard.readText()") == "kept"

    page.locator("#entries").click(position={"x": 5, "y": 5})
    page.keyboard.press("Control+v")
    expect(page.locator("#text")).to_have_value("kept")


def test_letters_are_commands_again_after_an_arrow_key(talk: Talk) -> None:
    """The click on the same message is forgotten."""
    talk.ada.say(talk.room, "First")
    talk.ada.say(talk.room, "Second")
    page = talk.open()
    message(page, "Second").get_by_text("Second").click()
    for key in ("ArrowUp", "ArrowDown", "e"):
        page.keyboard.press(key)
    expect(page.locator("#about")).to_be_visible()
    expect(page.locator("#text")).to_have_value("Second")


@pytest.mark.parametrize("is_reloaded", [False, True], ids=["open", "reloaded"])
def test_an_older_draft_gives_way_and_can_be_brought_back(talk: Talk, is_reloaded: bool) -> None:
    """The phone was offline while the laptop wrote more."""
    phone, laptop = talk.open(phone=True), talk.open()
    phone.context.set_offline(True)
    fill_earlier(phone, "short")
    pause(phone)
    laptop.fill("#text", LONG)
    wait_until(lambda: saved(talk) == LONG, "the laptop's draft")
    address = phone.url
    if is_reloaded:
        phone.goto("about:blank")
    phone.context.set_offline(False)
    if is_reloaded:
        phone.goto(address)
    expect(phone.locator("#text")).to_have_value(LONG)
    expect(phone.locator("#replaced")).to_contain_text("short")
    assert saved(talk) == laptop.input_value("#text") == LONG

    reload(phone)
    press(phone, "Bring back")
    expect(phone.locator("#text")).to_have_value("short")
    expect(phone.locator("#replaced")).to_contain_text("A long thought.")
    press(phone, "Discard this draft")
    expect(phone.locator("#replaced")).to_be_hidden()


def test_a_later_draft_wins_and_the_earlier_can_be_brought_back(talk: Talk) -> None:
    """Both devices offer it: the phone had never seen it."""
    phone, laptop = talk.open(phone=True), talk.open()
    phone.context.set_offline(True)
    phone.wait_for_function("() => !navigator.onLine")
    fill_earlier(laptop, LONG)
    wait_until(lambda: saved(talk) == LONG, "the laptop's draft")
    pause(laptop)
    phone.fill("#text", "short")
    phone.context.set_offline(False)
    expect(laptop.locator("#text")).to_have_value("short")
    press(laptop, "Bring back")
    expect(laptop.locator("#text")).to_have_value(LONG)


def test_a_message_sent_offline_does_not_clear_an_unseen_draft(talk: Talk) -> None:
    """Sending empties the phone's own draft, which is not the laptop's."""
    phone, laptop = talk.open(phone=True), talk.open()
    phone.context.set_offline(True)
    expect(phone.locator("#banner")).to_be_visible()
    laptop.fill("#text", LONG)
    wait_until(lambda: saved(talk) == LONG, "the laptop's draft")
    write(phone, "On my way")
    phone.context.set_offline(False)
    assert talk.texts(1) == ["On my way"]
    expect(phone.locator("#text")).to_have_value(LONG)
    assert saved(talk) == laptop.input_value("#text") == LONG


def test_a_sent_draft_does_not_stay_on_the_device(talk: Talk) -> None:
    """Erasing the message would not reach it there."""
    page = talk.open()
    page.fill("#text", "A secret")
    wait_until(lambda: saved(talk) == "A secret", "the draft")
    page.click("#send")
    wait_until(lambda: saved(talk) == "", "the end of the draft")
    drafts = """async () => {
        const done = (request) =>
            new Promise((resolve) => { request.onsuccess = () => resolve(request.result); });
        const [{ name }] = await indexedDB.databases();
        const base = await done(indexedDB.open(name));
        return done(base.transaction("drafts").objectStore("drafts").getAll());
    }"""
    assert page.evaluate(drafts)
    wait_until(lambda: "secret" not in str(page.evaluate(drafts)), "a shelf without the text")
