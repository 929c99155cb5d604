"""The web client's list can be worked through, and a conversation opens at the right place."""

import re
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from pairs import Pair
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, go_to, has_its_files, press, sees, switch
from talks import message
from week import await_frame

pytestmark = pytest.mark.slow

FOREVER: dict[str, Any] = {"mutedUntilMs": str(2**50)}


class Desk:
    """Ada, who uses the page, and her conversations with Ben, by their titles."""

    def __init__(self, site: Site, tabs: Tabs) -> None:
        self.site, self.tabs = site, tabs
        self.ada, self.ben = Member(site), Member(site, site.register(displayName="Ben"))
        self.rooms: dict[str, str] = {}

    def add(self, title: str, unread: int = 0, **mine: object) -> None:
        """A group, or the direct conversation "Ben", with her own settings."""
        ada, ben = self.ada, self.ben
        self.rooms[title] = ben.direct(ada) if title == "Ben" else ben.group(ada, title=title)
        if mine:
            self.set(title, **mine)
        self.say(title, *(f"{title} {number}" for number in range(unread)))

    def set(self, title: str, **mine: object) -> None:
        """Changes her own settings, as another device does."""
        self.ada.change("PATCH", f"/v1/conversations/{self.rooms[title]}/mine", mine)

    def say(self, title: str, *texts: str) -> list[int]:
        """Ben writes; returns the seqs."""
        return [self.ben.say(self.rooms[title], text) for text in texts]

    def mention(self, title: str) -> None:
        """Ben calls her."""
        body = {"cid": str(uuid.uuid4()), "text": "Your turn", "mentions": [self.ada.id]}
        self.ben.change("POST", f"/v1/conversations/{self.rooms[title]}/entries", body)

    def read(self, title: str) -> None:
        """She reads all of it on another device."""
        marks = {"read": self.view(title)["head"]}
        self.ada.change("PUT", f"/v1/conversations/{self.rooms[title]}/marks", marks)

    def view(self, title: str) -> Any:
        """The conversation as the server shows it to her."""
        return self.ada.get(f"/v1/conversations/{self.rooms[title]}")

    def unread(self) -> dict[str, int]:
        """The server's counts."""
        return {title: int(self.view(title).get("unread", 0)) for title in self.rooms}

    def open(self, *, phone: bool = False) -> Page:
        """A device of hers."""
        return self.tabs.sign_in(self.ada, phone=phone)


@pytest.fixture
def desk(site: Site, tabs: Tabs) -> Desk:
    """Two new people."""
    return Desk(site, tabs)


def row(page: Page, title: str) -> Locator:
    """A conversation in the list, by its whole title."""
    name = page.locator(".name").get_by_text(title, exact=True)
    return page.locator("#list .row", has=name)


def heading(page: Page, name: str) -> Locator:
    """A section's heading, as a screen reader finds it."""
    return page.get_by_role("option", name=f"Section {name},")


def lists(page: Page, *names: str) -> None:
    """Waits until the list has exactly these conversations and headings."""
    expect(page.locator("#list .name, #list .heading b")).to_have_text(list(names))


def opens(page: Page, key: str, title: str) -> None:
    """A key leads to a conversation."""
    page.keyboard.press(key)
    expect(page.locator("#open-title")).to_have_text(title)


# ---- what the list shows ----


def test_the_filter_shows_what_is_unread_and_what_is_open(desk: Desk, screens: Screens) -> None:
    """Reading takes a conversation out only once the reader leaves it."""
    desk.add("Quiet")
    desk.add("Marked", markedUnread=True)
    desk.add("Loud", 2)
    page = desk.open()
    press(page, "Unread")
    expect(page.get_by_role("button", name="Unread", pressed=True)).to_be_visible()
    lists(page, "Loud", "Marked")
    row(page, "Loud").click()
    expect(row(page, "Loud").locator(".count")).to_have_count(0)
    lists(page, "Loud", "Marked")
    opens(page, "Alt+ArrowDown", "Marked")
    lists(page, "Marked")
    expect(page.locator("#side").get_by_role("status")).to_have_text("Nothing is unread.")
    screens.look(page, "filter")
    desk.say("Quiet", "News")
    lists(page, "Quiet", "Marked")
    expect(page.locator("#list-empty")).to_be_hidden()
    desk.say("Quiet", "More news")
    expect(row(page, "Quiet").get_by_label("2 unread")).to_be_visible()
    press(page, "Unread")
    lists(page, "Quiet", "Loud", "Marked")


def test_what_is_meant_for_me_comes_out_of_the_archive(desk: Desk) -> None:
    """It stands above all others until it is read, and other news stays in the archive."""
    desk.add("Ben", archived=True)
    desk.add("Muted", archived=True, **FOREVER)
    desk.add("Chatter", archived=True)
    desk.add("Pinned", pinned=True)
    page = desk.open()
    lists(page, "Pinned")
    desk.say("Chatter", "Nothing much")
    desk.say("Ben", "Are you there?")
    desk.mention("Muted")
    desk.say("Pinned", "The latest")
    lists(page, "Muted", "Ben", "Pinned")
    expect(row(page, "Ben").get_by_label("archived")).to_be_visible()
    row(page, "Ben").click()
    expect(row(page, "Ben").locator(".count")).to_have_count(0)
    lists(page, "Muted", "Ben", "Pinned")
    row(page, "Pinned").click()
    lists(page, "Muted", "Pinned")


@pytest.mark.parametrize("phone", [False, True], ids=["pointer", "finger"])
def test_the_order_holds_while_the_user_aims(desk: Desk, phone: bool) -> None:
    """Earlier, a click opened and read whatever had just come to the top."""
    desk.add("Other")
    desk.add("Top")
    page = desk.open(phone=phone)
    lists(page, "Top", "Other")
    page.clock.install()
    page.clock.pause_at(page.evaluate("Date.now() / 1000 + 1"))
    box = row(page, "Top").bounding_box()
    assert box
    x, y = box["x"] + 100, box["y"] + 20
    touch = page.context.new_cdp_session(page)
    if phone:
        for kind, down in (("touchStart", 0), ("touchMove", 30)):
            points = [{"x": x, "y": y + down}]
            touch.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})
    else:
        page.mouse.move(x, y, steps=3)
    desk.say("Other", "News")

    def has_news() -> bool:
        page.clock.run_for(20)
        return row(page, "Other").get_by_label("1 unread").is_visible()

    wait_until(has_news, "the count")
    page.clock.run_for(5000 if phone else 0)
    lists(page, "Top", "Other")
    if phone:
        touch.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
    else:
        page.mouse.click(x, y)
    page.clock.resume()
    lists(page, "Other", "Top")
    expect(page.locator("#open-title")).to_have_text("" if phone else "Top")
    assert desk.unread()["Other"] == 1


def test_own_settings_show_at_once_and_wait_offline(desk: Desk) -> None:
    """They outlast the page. Earlier, each said that the server could not be reached."""
    for title in ("Pin", "Mute", "Archive", "Mark unread"):
        desk.add(f"To {title}")
    desk.add("Marked", markedUnread=True)
    seq = desk.ada.say(desk.rooms["Marked"], "Keep this")
    page = desk.open()
    has_its_files(page)
    page.context.set_offline(True)
    for title in ("Pin", "Mute", "Archive", "Mark unread"):
        row(page, f"To {title}").click(button="right")
        press(page, title)
        if title == "Mute":
            confirm(page)
    row(page, "Marked").click()

    def shows_them() -> None:
        lists(page, "To Pin", "Marked", "To Mark unread", "To Mute")
        expect(row(page, "To Mute").get_by_label("muted")).to_be_visible()
        expect(row(page, "To Mark unread").get_by_label("marked unread")).to_be_visible()
        expect(row(page, "Marked").locator(".count")).to_have_count(0)

    shows_them()
    page.context.set_offline(False)
    expect(message(page, "Keep this")).to_be_visible()
    page.context.set_offline(True)
    message(page, "Keep this").locator(".bubble").click(button="right")
    press(page, "Save")
    row(page, "To Pin").click(button="right")
    press(page, "Unpin")
    row(page, "To Pin").click(button="right")
    press(page, "Pin")
    expect(message(page, "Keep this").get_by_label("saved")).to_be_visible()
    page.goto("about:blank")
    page.context.set_offline(False)
    page.goto(desk.site.url)
    waiting = "() => Object.keys(localStorage).some((key) => key.startsWith('magpie.own'))"
    wait_until(lambda: not page.evaluate(waiting), "the last change")
    shows_them()
    mine = {title: desk.view(title)["mine"] for title in desk.rooms}
    assert mine["To Pin"]["pinned"] and mine["To Archive"]["archived"]
    assert mine["To Mark unread"]["markedUnread"] and int(mine["To Mute"]["mutedUntilMs"])
    assert mine["Marked"]["saved"] == [str(seq)] and not mine["Marked"].get("markedUnread")


def test_an_own_setting_that_is_refused_goes_back_and_says_so(desk: Desk) -> None:
    """It does not hold up the next one."""
    desk.tabs.expected.append("status of 409")
    desk.add("Team")
    page = desk.open()
    refusal = {"code": "conflict", "detail": "not now"}
    page.route("**/mine", lambda route: route.fulfill(status=409, json=refusal), times=1)
    row(page, "Team").click(button="right")
    press(page, "Pin")
    sees(page, "Not now.")
    press(page, "Close")
    expect(row(page, "Team").get_by_label("pinned")).to_have_count(0)
    row(page, "Team").click(button="right")
    press(page, "Pin")
    wait_until(lambda: bool(desk.view("Team").get("mine", {}).get("pinned")), "the pin")


def test_the_compact_look_shows_twice_as_much(desk: Desk, screens: Screens) -> None:
    """The device remembers it."""
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: desk.add(f"Room {n}", 1), range(24)))
    cleo = Member(desk.site, desk.site.register(displayName="Cleo"))
    desk.add("Team")
    desk.ben.add(desk.rooms["Team"], cleo)
    for number in range(26):
        text = f"Line {number}" + " and more" * (14 if number == 23 else 0)
        (desk.ada if number == 22 else (desk.ben, cleo)[number % 2]).say(desk.rooms["Team"], text)
    desk.read("Team")
    page = desk.open()
    page.set_viewport_size({"width": 1440, "height": 900})
    press(page, "Not now")
    go_to(page, "Settings", "Looks")
    switch(page, "Compact").click()
    screens.look(page, "looks")
    page.reload()
    row(page, "Team").click()
    expect(message(page, "Line 25")).to_be_in_viewport()
    expect(message(page, "Line 6")).to_be_in_viewport(ratio=1)
    expect(page.locator("#list .row").nth(18)).to_be_in_viewport(ratio=1)
    screens.look(page, "compact")


# ---- sections ----


def move(page: Page, title: str, typed: str) -> None:
    """Submits a name in the dialog that moves a conversation."""
    row(page, title).click(button="right")
    press(page, "Move to a section")
    page.get_by_label("New section").fill(typed)
    page.keyboard.press("Enter")


def test_sections_are_made_renamed_and_dissolved_for_all_devices(
    desk: Desk, screens: Screens
) -> None:
    """Names are text, and capitals, accents and spaces make no second section."""
    for title in ("D", "C", "B", "A"):
        desk.add(title, 1)
    desk.add("Old", archived=True, section="<b>cafe")
    here, there = desk.open(), desk.open(phone=True)
    move(here, "B", "   ")
    sees(here, "The section needs a name")
    screens.look(here, "move")
    here.get_by_label("New section").fill("  Work \u202e days ")
    confirm(here)
    lists(there, "Work days", "B", "Other conversations", "A", "C", "D")
    move(here, "C", "wörk  DAYS")
    lists(there, "Work days", "B", "C", "Other conversations", "A", "D")
    assert desk.view("C")["mine"]["section"] == "Work days"
    row(here, "D").click(button="right")
    press(here, "Move to a section", "<b>cafe")
    lists(there, "<b>cafe", "D", "Work days", "B", "C", "Other conversations", "A")

    heading(there, "<b>cafe").locator(".icon").tap()
    press(there, "Rename the section")
    there.get_by_label("Name", exact=True).fill("<b>Café")
    confirm(there)
    lists(here, "<b>Café", "D", "Work days", "B", "C", "Other conversations", "A")
    wait_until(lambda: desk.view("Old")["mine"]["section"] == "<b>Café", "the archived one")
    row(here, "D").click(button="right")
    press(here, "Take out of its section")
    lists(there, "Work days", "B", "C", "Other conversations", "A", "D")

    here.locator("#list").press("Home")
    here.keyboard.press("Shift+F10")
    press(here, "Dissolve the section")
    confirm(here)
    lists(there, "A", "B", "C", "D")


def test_a_section_is_muted_and_marked_as_read(desk: Desk, screens: Screens) -> None:
    """Other conversations stay as they are, and so does a longer mute."""
    desk.add("Other", 1)
    desk.add("Quiet", 1, section="Work", **FOREVER)
    desk.add("Busy", 2, section="Work")
    page = desk.open()
    heading(page, "Work").click(button="right")
    screens.look(page, "section")
    press(page, "Mute")
    page.get_by_label("For how long").select_option(index=0)
    confirm(page)
    wait_until(lambda: int(desk.view("Busy")["mine"].get("mutedUntilMs", 0)) > 0, "the mute")
    expect(page.locator("#list").get_by_label("muted")).to_have_count(2)
    assert desk.view("Quiet")["mine"]["mutedUntilMs"] == FOREVER["mutedUntilMs"]
    heading(page, "Work").click(button="right")
    press(page, "Unmute")
    expect(page.locator("#list").get_by_label("muted")).to_have_count(0)
    heading(page, "Work").click(button="right")
    press(page, "Mark read")
    sees(page, "2 conversations are marked as read.")
    page.close()
    wait_until(lambda: desk.unread() == {"Other": 1, "Quiet": 0, "Busy": 0}, "the marks")


def test_a_folded_section_shows_what_is_meant_for_me(desk: Desk, screens: Screens) -> None:
    """The keys fold it, and it stays folded on this device, which keeps no name for that."""
    desk.add("Other")
    for title in ("Ben", "Called", "Busy"):
        desk.add(title, section="Work")
    page = desk.open()
    expect(heading(page, "Work")).to_have_accessible_name("Section Work, unfolded")
    page.locator("#list").press("Home")
    page.keyboard.press("Enter")
    lists(page, "Work", "Other conversations", "Other")
    desk.say("Busy", "Chatter")
    desk.say("Ben", "Hello")
    desk.mention("Called")
    lists(page, "Work", "Called", "Ben", "Other conversations", "Other")
    screens.look(page, "folded")
    expect(heading(page, "Work")).to_have_accessible_name("Section Work, folded and 3 unread")
    row(page, "Ben").click()
    opens(page, "Alt+ArrowDown", "Other")
    page.reload()
    lists(page, "Work", "Called", "Other conversations", "Other")
    assert "work" not in page.evaluate("localStorage['magpie.preferences']").lower()
    heading(page, "Work").click()
    lists(page, "Work", "Called", "Ben", "Busy", "Other conversations", "Other")


def test_a_long_list_with_sections_scrolls_evenly(desk: Desk) -> None:
    """Few rows are painted, none jumps, and a rename outlasts the server's limit on rates."""
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: desk.add(f"Room {n}", section=f"Part {n // 2}"), range(80)))
    page = desk.open()
    expect(heading(page, "Part 0")).to_be_visible()
    most, places, heights = page.locator("#side .rows").evaluate(
        """async (box) => {
          const places = {}, heights = new Set();
          let most = 0;
          for (let top = 10; top < box.scrollHeight; top += 400) {
            box.scrollTop = top;
            await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
            const rows = [...box.querySelectorAll("li")];
            for (const { id, offsetTop } of rows)
              places[id] = [...new Set([...(places[id] || []), offsetTop])];
            heights.add(box.scrollHeight);
            most = Math.max(most, rows.length);
          }
          return [most, Object.values(places), [...heights]];
        }"""
    )
    assert (most, len(places), len(heights)) == (40, 120, 1)
    assert all(len(tops) == 1 for tops in places)

    page.evaluate(
        """() => {
          const real = fetch;
          let count = 0;
          fetch = async (url, init) => String(url).endsWith("/mine") && count++ % 2 === 0
            ? Response.json({ code: "rate_limited", retryAfterMs: "20" }, { status: 429 })
            : real(url, init);
        }"""
    )
    heading(page, "Part 39").click(button="right")
    press(page, "Rename the section")
    page.get_by_label("Name", exact=True).fill("part 38")
    confirm(page)
    wait_until(
        lambda: {desk.view(f"Room {n}")["mine"]["section"] for n in range(76, 80)} == {"Part 38"},
        "the new name",
    )


# ---- Mark all as read ----


def is_delivered(desk: Desk, title: str, seq: int) -> None:
    """Waits until the page has told its marks for a conversation."""
    wait_until(lambda: int(desk.view(title).get("delivered", 0)) >= seq, "the page's marks")


def test_marking_all_as_read_is_undone_by_keyboard(desk: Desk, screens: Screens) -> None:
    """The undo waits while it has the focus, and the server hears nothing of the marks."""
    desk.add("Marked", markedUnread=True)
    desk.add("Muted", 2, **FOREVER)
    desk.mention("Muted")
    desk.add("Ben", 4)
    page = desk.open()
    page.clock.install()
    page.locator("#list").press("Shift+Tab")
    expect(page.get_by_role("button", name="Mark all as read")).to_be_focused()
    page.keyboard.press("Enter")
    undo = page.get_by_role("button", name="Undo")
    expect(undo).to_be_focused()
    expect(undo).to_have_accessible_description("3 conversations are marked as read.")
    expect(page.locator("#list .count")).to_have_count(0)
    expect(page).to_have_title("Magpie")
    screens.look(page, "undo")
    page.clock.fast_forward(11_000)
    is_delivered(desk, "Ben", *desk.say("Ben", "One more"))
    expect(row(page, "Ben").get_by_label("1 unread")).to_be_visible()

    page.context.set_offline(True)
    page.keyboard.press("Enter")
    expect(page.locator("#list")).to_be_focused()
    for title, label in (("Ben", "5 unread"), ("Muted", "3 unread"), ("Muted", "1 mention")):
        expect(row(page, title).get_by_label(label)).to_be_visible()
    page.context.set_offline(False)
    expect(row(page, "Marked").get_by_label("marked unread")).to_be_visible()
    is_delivered(desk, "Ben", *desk.say("Ben", "And another"))
    assert desk.unread() == {"Marked": 0, "Muted": 3, "Ben": 6}


@pytest.mark.parametrize("end", ["time", "hidden", "closed"])
def test_marking_all_as_read_reaches_the_server_when_the_undo_ends(desk: Desk, end: str) -> None:
    """What came after the choice stays unread."""
    desk.add("Archived", 2, archived=True, markedUnread=True)
    desk.add("Team", 3)
    page = desk.open()
    page.clock.install()
    page.clock.pause_at(page.evaluate("Date.now() / 1000 + 1"))
    press(page, "Mark all as read")
    expect(page.get_by_role("button", name="Undo")).to_be_visible()
    desk.say("Team", "Later")
    wait_until(lambda: not desk.view("Archived")["mine"].get("markedUnread"), "the end of the dot")
    assert desk.unread() == {"Archived": 2, "Team": 4}
    if end == "closed":
        page.close()
    elif end == "time":
        page.clock.run_for(10_000)
    else:
        page.evaluate(
            """() => {
              Object.defineProperty(document, "hidden", { value: true });
              document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
            }"""
        )
    wait_until(lambda: desk.unread() == {"Archived": 0, "Team": 1}, "the marks")
    if end != "closed":
        page.clock.resume()
        expect(page.get_by_role("button", name="Undo")).to_be_hidden()
        expect(row(page, "Team").get_by_label("1 unread")).to_be_visible()


def test_a_locked_device_marks_no_encrypted_message_as_read(site: Site, tabs: Tabs) -> None:
    """Messages may be erased once they are read."""
    pair = Pair(site)
    pair.bob.tell(pair.secret, "Psst")
    pair.bob.say(pair.plain, "Hello")
    page = tabs.sign_in(pair.ann)
    press(page, "Mark all as read")
    sees(page, "1 encrypted conversation stays unread")
    expect(row(page, "Secret").get_by_label("1 unread")).to_be_visible()
    page.close()

    def unread(room: str) -> int:
        return int(pair.ann.get(f"/v1/conversations/{room}").get("unread", 0))

    wait_until(lambda: unread(pair.plain) == 0, "the mark")
    assert unread(pair.secret) == 1


# ---- keys ----


def test_a_key_leads_through_all_that_is_unread(desk: Desk) -> None:
    """What is meant for me comes first, and what was left half read holds up nothing."""
    desk.add("Called", 40, archived=True, **FOREVER)
    desk.mention("Called")
    desk.add("Ben", 1)
    desk.add("Marked", markedUnread=True)
    desk.add("Team", 1)
    desk.add("Muted", 1, **FOREVER)
    desk.add("Archived", 1, archived=True)
    page = desk.open()
    for title in ("Ben", "Called", "Team", "Marked", "Called"):
        opens(page, "Alt+Shift+ArrowDown", title)
        expect(page.locator("#entries [data-seq]").first).to_be_visible()
        page.keyboard.type("x")
        if title != "Called":
            expect(row(page, title).locator(".count")).to_have_count(0)
    page.keyboard.press("Alt+Shift+ArrowDown")
    expect(page.locator("#toast")).to_have_text("Nothing else is unread.")
    page.locator("#list").press("?")
    expect(page.locator("#pages li", has_text="Next unread")).to_contain_text("Alt Shift ↓")


def test_alt_with_an_arrow_works_while_the_box_has_text(desk: Desk) -> None:
    """On a Mac it first moves the cursor, as far as there is text in that direction."""
    for title in ("C", "B", "A"):
        desk.add(title, 1)
    page = desk.open()
    row(page, "B").click()
    page.keyboard.type("One")
    page.keyboard.press("ArrowLeft")
    opens(page, "Alt+ArrowUp", "A")
    opens(page, "Alt+ArrowDown", "B")
    expect(page.locator("#text")).to_have_value("One")

    page.evaluate("Object.defineProperty(navigator, 'userAgent', { value: 'Macintosh' })")
    address = page.url
    for key, start, end in (("ArrowUp", 3, 3), ("ArrowDown", 1, 1), ("Shift+ArrowDown", 1, 3)):
        page.locator("#text").evaluate(f"(box) => box.setSelectionRange({start}, {end})")
        page.keyboard.press(f"Alt+{key}")
        await_frame(page)
        assert page.url == address, key
    page.locator("#text").evaluate("(box) => box.setSelectionRange(3, 3)")
    opens(page, "Alt+ArrowDown", "C")


# ---- where a conversation opens ----


def top_of(page: Page, text: str) -> float:
    """How far down the window a message stands."""
    return float(message(page, text).evaluate("(node) => node.getBoundingClientRect().top"))


def scroll_up_to(page: Page, text: str) -> float:
    """Scrolls until a message is in the middle of the screen; returns where it stands."""
    page.locator("#entries").evaluate(
        """async (box, text) => {
          const find = () => [...box.querySelectorAll(".body")].find((n) => n.textContent === text);
          const frame = () => new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
          for (const end = Date.now() + 30_000; !find() && Date.now() < end; await frame())
            box.scrollTop -= 400;
          for (let i = 0; i < 5; i++, await frame()) find().scrollIntoView({ block: "center" });
        }""",
        text,
    )
    return top_of(page, text)


def stands_at(page: Page, text: str, top: float) -> None:
    """Waits until a message is where it was."""
    expect(message(page, text)).to_be_in_viewport(timeout=10_000)
    wait_until(lambda: abs(top_of(page, text) - top) < 2, f"{text} at {top}")


def test_the_reading_place_is_kept(desk: Desk) -> None:
    """By the list and by Back, also after a jump; until there is something new to read."""
    desk.add("Other", 1)
    desk.add("Long")
    seqs = desk.say("Long", *(f"Long {number}" for number in range(200)))
    desk.read("Long")
    page = desk.open()

    def look_elsewhere() -> None:
        row(page, "Other").click()
        expect(message(page, "Other 0")).to_be_visible()

    # The messages around this one are dropped on leaving, and must be loaded again.
    page.goto(f"{desk.site.url}/#{desk.rooms['Long']}/{seqs[70]}")
    expect(message(page, "Long 70")).to_be_focused()
    top = scroll_up_to(page, "Long 25")
    look_elsewhere()
    row(page, "Long").click()
    stands_at(page, "Long 25", top)
    page.go_back()
    expect(message(page, "Other 0")).to_be_visible()
    page.go_back()
    stands_at(page, "Long 25", top)

    look_elsewhere()
    desk.say("Long", "News")
    expect(row(page, "Long").get_by_label("1 unread")).to_be_visible()
    row(page, "Long").click()
    expect(page.locator(".fresh + .msg .body")).to_have_text("News")
    expect(message(page, "News")).to_be_in_viewport()
    top = scroll_up_to(page, "Long 150")
    look_elsewhere()
    page.go_back()
    stands_at(page, "Long 150", top)

    look_elsewhere()
    desk.say("Long", "Read on the phone")
    expect(row(page, "Long").get_by_label("1 unread")).to_be_visible()
    desk.read("Long")
    expect(row(page, "Long").locator(".count")).to_have_count(0)
    row(page, "Long").click()
    expect(message(page, "Read on the phone")).to_be_in_viewport()


def come_and_go(desk: Desk, title: str, times: int) -> None:
    """Ben adds Cleo and removes her again."""
    cleo = Member(desk.site, desk.site.register(displayName="Cleo"))
    for _ in range(times):
        desk.ben.add(desk.rooms[title], cleo)
        desk.ben.remove(desk.rooms[title], cleo)


def test_a_new_group_opens_at_its_first_message(desk: Desk, screens: Screens) -> None:
    """The changes before it fill more than a page of the history, and fold into one line."""
    desk.add("Club")
    come_and_go(desk, "Club", 50)
    desk.say("Club", *(f"Line {number}" for number in range(90)))
    page = desk.open()
    row(page, "Club").click()
    expect(page.get_by_role("separator", name="New messages")).to_be_in_viewport(timeout=10_000)
    expect(page.locator(".fresh + .msg .body")).to_have_text("Line 0")
    expect(message(page, "Line 5")).to_be_in_viewport()
    wait_until(lambda: 60 < desk.unread()["Club"] < 90, "a mark for what is on the screen")

    events = page.locator("#entries .event")
    fold = page.locator("#entries").get_by_role("button", name="changes")
    expect(events).to_have_text([re.compile(r"^10\d changes\. The last: Ben removed Cleo$")])
    screens.look(page, "changes")
    fold.press("Enter")
    expect(fold).to_have_attribute("aria-expanded", "true")
    expect(fold).to_be_in_viewport()
    expect(events.filter(has_text="Ben added Cleo").nth(5)).to_be_in_viewport()
    page.keyboard.press("Enter")
    expect(events).to_have_count(1)
    expect(fold).to_be_focused()
    expect(message(page, "Line 0")).to_be_in_viewport()


def test_a_new_group_says_who_made_it_and_how_many_they_added(desk: Desk) -> None:
    """Earlier, it began with "4 changes"."""
    others = [Member(desk.site) for _ in range(5)]
    room = desk.ben.group(desk.ada, *others[:2], title="Club")
    desk.ben.say(room, "Welcome")
    for other in others[2:]:
        desk.ben.add(room, other)
    page = desk.open()
    row(page, "Club").click()
    expect(page.locator("#entries .event")).to_have_text(
        ["Ben made the group and added 3 people", "Ben added 3 people"]
    )


def test_only_runs_of_routine_changes_are_folded(desk: Desk) -> None:
    """Two changes stay as they are, and so does one that lets more people read."""
    desk.add("Club", 1)
    page = desk.open()
    row(page, "Club").click()
    come_and_go(desk, "Club", 1)
    desk.ben.configure(desk.rooms["Club"], openHistory=True)
    come_and_go(desk, "Club", 2)
    expect(page.locator("#entries .msg ~ .event")).to_have_text(
        [
            "Ben added Cleo",
            "Ben removed Cleo",
            re.compile("^Ben opened the history"),
            "4 changes. The last: Ben removed Cleo",
        ]
    )


def test_the_row_shows_the_newest_message_whatever_follows_it(desk: Desk) -> None:
    """Earlier, a reaction, an edit or an erasure hid the message that was unread."""
    desk.add("Club")
    room, ben = desk.rooms["Club"], desk.ben
    hers = desk.ada.say(room, "Spam")
    old, newest = desk.say("Club", "Old", "Closed tomorrow")
    page = desk.open()
    last = row(page, "Club").locator(".last")
    expect(last).to_have_text("Ben: Closed tomorrow")
    ben.edit(room, newest, "Closed today")
    expect(last).to_have_text("Ben: Closed today")
    with ben.connect() as live:
        assert live.attempt("react", conversation=room, target=old, emoji="👍") == "sent"
    ben.edit(room, old, "Older")
    ben.erase(room, hers)
    ben.configure(room, title="Club house")
    expect(row(page, "Club house").locator(".last")).to_have_text("Ben: Closed today")

    # With nothing unread, a new device loads no history.
    desk.read("Club")
    last = row(desk.open(), "Club house").locator(".last")
    expect(last).to_have_text("Ben: Closed today")
    ben.edit(room, newest, "Open today")
    expect(last).to_have_text("Ben: Open today")
    ben.erase(room, newest)
    expect(last).to_have_text("Ben: Older")
