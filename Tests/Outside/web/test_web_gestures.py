"""What a pointer or a finger can do with a message, its names and its reactions."""

import re
from datetime import datetime

import pytest
from pairs import Pair
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member, react
from screens import Screens
from tabs import Tabs, press, row
from talks import Talk, devtools, message

pytestmark = pytest.mark.slow


class Finger:
    """It touches a phone's screen."""

    def __init__(self, page: Page) -> None:
        self._page, self._screen = page, devtools(page)
        self._x = self._y = 0.0

    def _send(self, kind: str) -> None:
        points = [] if kind == "touchEnd" else [{"x": self._x, "y": self._y}]
        self._screen.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})

    def down(self, target: Locator, x: float | None = None) -> None:
        """In the middle of something, or at `x` on its line."""
        box = target.bounding_box()
        assert box
        self._x, self._y = x or box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
        self._send("touchStart")

    def move(self, right: float, down: float = 0) -> None:
        """In four steps."""
        for _ in range(4):
            self._x, self._y = self._x + right / 4, self._y + down / 4
            self._send("touchMove")

    def up(self) -> None:
        """The page has taken all of the gesture when this returns."""
        self._send("touchEnd")
        self._page.evaluate("new Promise(requestAnimationFrame)")

    def swipe(self, target: Locator, right: float, down: float = 0, x: float | None = None) -> None:
        """A whole gesture."""
        self.down(target, x)
        self.move(right, down)
        self.up()


def test_a_long_press_on_a_reaction_lists_who_reacted(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """16. It adds no reaction, not even if the finger leaves before the list's code has come."""
    talk = Talk(site, tabs)
    seq = talk.ben.say(talk.room, "Lunch?")
    for one, emoji in ((talk.ben, "👍"), (talk.ben, "🎉"), (talk.ada, "❤️")):
        react(one, talk.room, seq, emoji)
    page = talk.open(phone=True)
    page.evaluate("""() => {
        const real = fetch;
        const lifted = new Promise((resolve) => addEventListener("touchend", resolve));
        fetch = async (url, init) => (/words/.test(url) && await lifted, real(url, init));
        navigator.vibrate = () => { window.hasBuzzed = true; };
    }""")
    finger = Finger(page)
    finger.down(page.locator(".react", has_text="👍"))
    page.wait_for_function("() => window.hasBuzzed", timeout=5000)
    finger.up()
    expect(page.locator("#dialog .reacted")).to_have_text(["👍 🎉", "❤️"])
    expect(page.locator("#dialog li").first).to_contain_text("Ben")
    screens.look(page, "reactors")
    press(page, "Close")
    page.locator(".react", has_text="🎉").tap()
    expect(page.locator(".react")).to_have_text(["👍1", "🎉2", "❤️1"])


def test_the_menu_lists_many_who_reacted_part_by_part(site: Site, tabs: Tabs) -> None:
    """16. The server gives 50 at a time. A former member may not ask."""
    ada, crowd = Member(site), [Member(site) for _ in range(52)]
    room = crowd[0].group(ada, *crowd[1:], title="Crowd")
    seq = ada.say(room, "Who comes?")
    for one in crowd:
        react(one, room, seq, "🙋")
    page = tabs.sign_in(ada)
    row(page, "Crowd").click()
    message(page, "Who comes?").press("Enter")
    press(page, "Who has reacted")
    expect(page.locator("#dialog li")).to_have_count(50)
    press(page, "Show more")
    expect(page.locator("#dialog li")).to_have_count(52)
    handles = page.locator("#dialog li small").all_text_contents()
    assert sorted(handles) == sorted(f"@{one.name}" for one in crowd)
    press(page, "Close")

    ada.remove(room, ada)
    expect(page.locator("#read-only")).to_be_visible()
    page.locator(".react").click(button="right")
    expect(page.get_by_role("menuitem", name="Copy text")).to_be_visible()
    expect(page.get_by_role("menuitem", name="Who has reacted")).to_have_count(0)


def test_names_and_faces_open_their_person_and_times_tell_the_date(site: Site, tabs: Tabs) -> None:
    """The keyboard has the menu for it. An encrypted group also offers the safety numbers."""
    pair, eve = Pair(site), Member(site, site.register(displayName="Eve"))
    pair.bob.add(pair.plain, eve)
    with pair.bob.connect() as live:
        live.attempt("send", conversation=pair.plain, text=f"Ask @{eve.name}", mentions=[eve.id])
    seq = pair.bob.tell(pair.secret, "Hush")
    react(pair.bob, pair.secret, seq, "🤫")
    page = pair.open(tabs, "Open")
    for part, name in ((".who", "Bob"), (".msg > .avatar", "Bob"), (".name-of", "Eve")):
        page.locator(f"#entries {part}").click()
        expect(page.locator("#dialog-title")).to_have_text(name)
        press(page, "Close")

    row(page, "Secret").click()
    sent = datetime.fromtimestamp(int(pair.bob.entry(pair.secret, seq)["atMs"]) / 1000)
    expect(message(page, "Hush").locator(".bubble time")).to_have_attribute(
        "title", re.compile(rf"{sent:%A, %B %-d, %Y} at {sent:%-I:%M}\s{sent:%p}")
    )
    for way in (["About Bob"], ["Who has reacted", "Bob"]):
        message(page, "Hush").press("Enter")
        press(page, *way)
        expect(page.locator("#dialog")).to_contain_text("Compare safety numbers")
        press(page, "Close")


def test_a_swipe_answers_and_leaves_other_gestures_alone(site: Site, tabs: Tabs) -> None:
    """Those are scrolling, the long press, wide code, and the browser's ways back."""
    talk = Talk(site, tabs)
    talk.fill(20, "Line", is_read=False)
    talk.ben.say(talk.room, f"```\n{'wide ' * 60}\n```")
    talk.ben.say(talk.room, "Lunch?")
    page = talk.open(phone=True)
    page.locator("#entries").press("End")
    finger, lunch, about = Finger(page), message(page, "Lunch?"), page.locator("#about")
    lunch.tap()
    page.evaluate("import('./message/swipe.js').then(() => {})")

    finger.down(lunch)
    finger.move(-80)
    expect(lunch).to_have_css("translate", "-72px")
    finger.up()
    expect(about).to_contain_text("Lunch?")
    expect(page.locator("#text")).to_be_focused()
    expect(lunch).to_have_css("translate", "none")
    press(page, "Do not reply to this")

    finger.swipe(lunch, -40)
    finger.swipe(lunch, 100)
    finger.swipe(lunch, -100, x=372)
    finger.down(lunch)
    finger.move(-80)
    finger.move(60)
    finger.up()
    finger.down(lunch.locator(".bubble"))
    expect(page.locator("#menu")).to_be_visible()
    finger.move(-60)
    finger.up()
    page.keyboard.press("Escape")
    finger.swipe(page.locator("pre"), -100)
    assert page.locator("pre").evaluate("(code) => code.scrollLeft") > 0
    expect(about).to_be_hidden()

    page.evaluate("document.dir = 'rtl'")
    finger.swipe(lunch, -100)
    expect(about).to_be_hidden()
    finger.swipe(lunch, 100)
    expect(about).to_contain_text("Lunch?")
    press(page, "Do not reply to this")

    top = page.evaluate("entries.scrollTop")
    finger.swipe(message(page, "Line 15"), 70, 160)
    assert page.evaluate("entries.scrollTop") < top
    expect(about).to_be_hidden()
