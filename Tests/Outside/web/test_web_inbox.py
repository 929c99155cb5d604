"""What is meant for me: counts of mentions, the inbox, saved messages, badges and notifications.

MAGPIE_SEED repeats the random changes.
"""

import os
import random
import re
import secrets
import statistics

import pytest
from conftest import Serve
from cores import Core, unlocked
from encrypting import await_decrypting_worker, message, phrase_of, unlock
from keyholders import Keyholder
from people import Site
from playwright.sync_api import Browser, expect
from push_service import PushService
from screens import Screens
from servers import wait_until
from tabs import Tabs, has_its_files, is_listed, press, reload, row, sees
from teams import FOR_THE_DOT, NOTE_ASKING, Fields, Team, frame, mark_read, send_all, texts
from week import STORED, Device, Record

pytestmark = pytest.mark.slow


@pytest.fixture
def team(site: Site) -> Team:
    return Team(site)


# ---- counts ----


def test_the_button_walks_through_all_mentions_of_a_busy_group(team: Team, tabs: Tabs) -> None:
    """The last is followed by more messages than the page loads."""
    numbers = range(40, 680, 40)
    team.chatter(800, lambda n: n in numbers)
    page = tabs.sign_in(team.ada)
    team.shows(page, 16)
    row(page, "Team").click()
    expect(message(page, "Line 0.")).to_be_in_viewport()
    for number in numbers:
        page.click("#next-call")
        expect(message(page, f"Line {number}.")).to_be_focused()
    expect(page.locator("#next-call")).to_be_hidden()
    page.click("#newest")
    team.shows(page, 0)


def test_a_jump_to_the_end_reads_no_mention_unseen(team: Team, tabs: Tabs) -> None:
    """A notification leads to the newest of several, and an answer to one reads no other."""
    seqs = team.chatter(200, lambda n: n in (5, 90, 198))
    page = tabs.sign_in(team.ada)
    team.shows(page, 3)
    page.evaluate("hash => { location.hash = hash; }", f"{team.room}/{seqs[198]}")
    expect(message(page, "Line 199.")).to_be_in_viewport()
    team.do("send", text="One more")
    expect(message(page, "One more")).to_be_in_viewport()
    team.shows(page, 2)
    page.click("#next-call")
    expect(message(page, "Line 5.")).to_be_focused()
    team.shows(page, 1)
    page.fill("#text", "Done")
    page.press("#text", "Enter")
    team.do("send", text="Thanks")
    expect(message(page, "Thanks")).to_be_in_viewport()
    team.shows(page, 1)
    page.click("#newest")
    team.shows(page, 0)


def test_the_count_is_the_servers_after_random_changes(team: Team, tabs: Tabs) -> None:
    """In two tabs, of which one is at times new or away. There is more than a page of mentions."""
    seed = int(os.environ.get("MAGPIE_SEED") or secrets.randbits(32))
    print(f"MAGPIE_SEED={seed}")
    chance = random.Random(seed)
    seqs = team.chatter(330, lambda n: n % 3 > 0)
    first = Core.of(tabs, team.ada)
    has_its_files(first.page)
    other = first.page.context.new_page()
    other.goto(team.ada.site.url)
    second = Core(other)

    def change() -> None:
        target = chance.choice(seqs[-chance.choice([4, len(seqs)]) :])
        match chance.choice(["send", "reply", "edit", "edit", "erase", "read"]):
            case "send":
                seqs.append(team.mention("Ada?") if chance.random() < 0.5 else team.chatter(1)[0])
            case "reply":
                seqs.append(team.reply("Here"))
            case "edit":
                named = [team.ada.id] * chance.randrange(2)
                team.do("edit", target=target, text="Or", mentions=named)
            case "erase":
                team.erase(target)
                seqs.remove(target)
            case _:
                del seqs[: chance.randrange(len(seqs) // 4)]
                mark_read(team.ada, team.room, seqs[0])

    for step in range(40):
        if step % 20 == 10:
            first.page.context.set_offline(True)
            for _ in range(4):
                change()
            first.page.context.set_offline(False)
        elif step % 20 == 19:
            second.reload()
        change()
        view = team.ada.get(team.path)
        wanted = [int(view.get(key, 0)) for key in ("head", "read", "unreadMentions")]
        # The server stops counting at 100. A tab may know of more, and shows "99+" for both.
        counts = "[c.head, c.read, Math.min(c.calls, 100)]"
        for core in (first, second):
            core.until(f"String({counts}) === String(x)", team.room, wanted)


def test_changes_in_a_busy_group_cost_no_request_each(team: Team, tabs: Tabs) -> None:
    """Not even for a member with a mention somewhere among the unread messages."""
    seqs = team.chatter(200, lambda n: n in (5, 100))
    page = tabs.sign_in(team.ada)
    team.shows(page, 2)
    page.evaluate(NOTE_ASKING)
    for seq in seqs[:6]:
        team.do("edit", target=seq + 10, text="Edited")
        left = 200 - (seq - seqs[0]) - 1
        team.erase(seq)
        expect(row(page, "Team").get_by_label(f"{left} unread")).to_be_visible()
    team.shows(page, 1)
    team.chatter(20)
    expect(row(page, "Team").get_by_label("214 unread")).to_be_visible()
    asked = page.evaluate("asked")
    if FOR_THE_DOT in asked:
        asked.remove(FOR_THE_DOT)
    assert [one for one in asked if "pull" not in one] == [
        f"{team.path[1:]}/mentions?limit=200&unread=true&after={team.question}"
    ]
    assert len(asked) <= 3, asked


def test_the_count_is_kept_offline_and_ends_by_expiry_or_leaving(team: Team, tabs: Tabs) -> None:
    """Offline, the inbox has what is on the device, and reading counts down."""
    other = Team(team.ada.site, "Other", team)
    other.mention("Stay")
    team.chatter(50, lambda n: n in (1, 48))
    page = tabs.sign_in(team.ada)
    has_its_files(page)

    def is_stored() -> bool:
        stored = page.evaluate(STORED, [team.ada.id, "histories"])
        return "Line 49." in stored and "Stay" in stored

    wait_until(is_stored, "the copy on the device")
    page.context.set_offline(True)
    reload(page)
    team.shows(page, 2)
    page.click("#inbox")
    expect(texts(page)).to_have_text(["Line 1.", "Line 48.", "Stay"])
    sees(page, "only what is on this device")
    page.keyboard.press("Escape")
    row(page, "Team").click()
    team.shows(page, 1)
    page.keyboard.press("Escape")

    page.context.set_offline(False)
    is_listed(page)
    expect(page).to_have_title("(2) Magpie")
    team.ben.configure(team.room, retention={"text": {"seconds": 1}})
    team.shows(page, 0)
    other.ada.remove(other.room, other.ada)
    expect(page).to_have_title("Magpie")


def test_an_encrypted_reply_counts_and_its_edit_keeps_it_so(site: Site, tabs: Tabs) -> None:
    """Also when the editing device has not loaded the original."""
    ann, bob = Keyholder(site).set_up(), Keyholder(site).set_up()
    room = bob.encrypted_group(ann, title="Secret")
    question, held = bob.tell(room, "Who has the key?"), bob.newest(room)
    send_all(bob, [frame("send", room, **held.send(bob.keys, "Well?")) for _ in range(70)])
    his, hers = tabs.sign_in(bob), unlocked(tabs, ann)
    hers.send(room, "I have", replyTo=question)
    expect(row(his, "Secret").get_by_label("1 mention")).to_be_visible()
    reply = max(bob.contents(room))
    hers.run("c.history.loose.clear()", room)
    assert hers.run("!c.history.find(x)", room, question)
    hers.edit(room, reply, "I had")
    assert bob.entry(room, reply)["message"]["mentions"] == [bob.id]
    his.click("#inbox")
    expect(texts(his)).to_have_count(1)
    his.keyboard.press("Escape")
    unlock(his, phrase_of(bob.keys.secret))
    his.click("#inbox")
    expect(texts(his)).to_have_text(["I had"])
    texts(his).click()
    expect(message(his, "I had")).to_contain_class("calls")


# ---- badges, notifications and screen readers ----


def test_the_title_counts_what_is_for_me_and_screen_readers_hear_of_it(
    team: Team, tabs: Tabs
) -> None:
    """Other news is a dot, and muted chatter is nothing."""
    muted = Team(team.ada.site, "Muted", team)
    muted.mute()
    muted.chatter(3)
    page = tabs.sign_in(team.ada)
    page.clock.install()
    page.evaluate("() => { navigator.setAppBadge = async (n) => { window.badge = n ?? 'dot'; }; }")
    icon, heard = page.locator("#favicon"), page.locator("#announced")
    expect(row(page, "Muted").get_by_label("3 unread")).to_be_visible()
    assert (page.title(), icon.get_attribute("href")) == ("Magpie", "icon.svg")

    team.chatter(5)
    expect(page).to_have_title("• Magpie")
    dot = icon.get_attribute("href")
    assert dot != "icon.svg" and page.evaluate("badge") == "dot"
    muted.reply("I have")
    expect(page).to_have_title("(1) Magpie")
    expect(heard).to_have_text("Ben replied to you in Muted")
    assert icon.get_attribute("href") not in (dot, "icon.svg")

    direct = team.ben.direct(team.ada)
    team.ben.say(direct, "Psst")
    expect(row(page, "Psst")).to_be_visible()
    send_all(team.ben, [frame("send", direct, text="Ada!", mentions=[team.ada.id])])
    team.mention("Ada?")
    expect(page).to_have_title("(4) Magpie")
    assert page.evaluate("badge") == 4
    expect(page.locator("#inbox")).to_have_accessible_name("Inbox 3 mentions")
    assert heard.inner_text() == "Ben replied to you in Muted"
    page.clock.fast_forward(10_000)
    expect(heard).to_have_text("3 new messages for you: Ben and Team")


def test_replies_and_added_names_notify_in_a_muted_group_until_they_are_read(
    serve: Serve, browser: Browser
) -> None:
    """A name that an edit adds notifies once. The notification of a push closes too."""
    site = serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0]
    team = Team(site)
    ada = team.ada
    team.mute()
    team.mention("Long ago")
    old, *_ = team.chatter(100)
    with PushService() as pushes:
        inbox = pushes.inbox(ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), ada, site, inbox=inbox)
        laptop.await_installed()
        expected = []

        def is_notified(text: str) -> None:
            expected.append(["Team", f"Ben: {text}"])
            wait_until(lambda: len(laptop.notified()) >= len(expected), f"a notification: {text}")
            assert laptop.notified() == expected

        def name_ada(seq: int, text: str) -> None:
            team.do("edit", target=seq, text=text, mentions=[ada.id])

        name_ada(old, "Added far back")
        is_notified("Added far back")
        name_ada(old, "Edited again")
        recent = team.chatter(1)[0]
        name_ada(recent, "Added just now")
        is_notified("Added just now")
        reply = team.reply("I have")
        is_notified("I have")
        expect(laptop.page).to_have_title("(4) Magpie")

        mark_read(ada, team.room, recent)
        expect(laptop.page).to_have_title("(1) Magpie")
        assert laptop.notifications() == expected[-1:]
        mark_read(ada, team.room, reply)
        wait_until(lambda: not laptop.notifications(), "the end of what was read elsewhere", 10)

        laptop.await_stored("conversations", "Team")
        laptop.page.close()
        team.reply("Under the mat")
        laptop.deliver(laptop.await_push("Under the mat"))
        page = laptop.new_tab()
        row(page, "Team").click()
        expect(message(page, "Under the mat")).to_contain_class("calls")
        wait_until(lambda: not laptop.notifications(), "the end of what was read here", 10)
        assert not laptop.errors
        laptop.context.close()


def test_a_notification_closes_once_it_is_read_elsewhere(serve: Serve, browser: Browser) -> None:
    """Chromium ends it by itself before long, so the wait is short."""
    site = serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0]
    team = Team(site)
    with PushService() as pushes:
        inbox = pushes.inbox(team.ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), team.ada, site, inbox=inbox)
        laptop.await_installed()
        seq = team.do("send", text="Lunch?")
        wait_until(lambda: bool(laptop.notified()), "the page shows a notification")
        wait_until(lambda: laptop.notifications() == [["Team", "Ben: Lunch?"]], "the notification")
        mark_read(team.ada, team.room, seq)
        wait_until(lambda: not laptop.notifications(), "the end of the notification", 10)
        laptop.context.close()


# ---- the inbox ----


def test_the_inbox_keeps_what_is_read_and_follows_changes(
    team: Team, tabs: Tabs, screens: Screens
) -> None:
    """It pages, and offers what was read before."""
    quiet, busy = (Team(team.ada.site, title, team) for title in ("Quiet", "Busy"))
    mark_read(team.ada, quiet.room, quiet.mention("Long ago"))
    busy.chatter(35, lambda _: True)
    lines = [f"Line {n}." for n in range(35)]
    mark_read(team.ada, team.room, team.mention("Earlier"))
    first, second, _ = team.mention("First"), team.mention("Second"), team.reply("Third")
    page = tabs.sign_in(team.ada, phone=True)
    screens.look(page, "list")
    page.tap("#inbox")
    expect(texts(page, ".unread")).to_have_text(["First", "Second", "Third", *lines[:30]])
    press(page, "Show more")
    expect(page.locator(".inbox a", has_text="Line 30.")).to_be_focused()
    press(page, "Mark read: Busy")
    expect(texts(page, ".unread")).to_have_count(3)

    texts(page).get_by_text("Third").tap()
    expect(message(page, "Third")).to_be_in_viewport()
    expect(page).to_have_title("Magpie")
    team.do("edit", target=first, text="First, edited", mentions=[team.ada.id])
    expect(message(page, "First, edited")).to_be_visible()
    page.tap("#back")
    page.tap("#inbox")
    expect(texts(page)).to_have_text(["First, edited", "Second", "Third", *lines])
    expect(page.locator(".inbox a", has_text="Third")).to_contain_text("Reply · Read")
    team.erase(second)
    team.do("edit", target=first, text="For nobody")
    team.mention(f"@{team.ada.name} could you bring the *lantern* and `list.txt`? " * 4)
    expect(texts(page, ".unread")).to_contain_text(["@Ada could you bring the lantern"])
    press(page, "Show earlier ones")
    expect(page.locator(".inbox a", has_text="Earlier")).to_be_focused()
    screens.look(page, "mentions")
    press(page, "Show those that you have read")
    expect(texts(page)).to_have_text(["Earlier", "Third", re.compile("@Ada"), *lines, "Long ago"])


def test_saved_messages_are_listed_until_they_are_gone(
    team: Team, tabs: Tabs, screens: Screens
) -> None:
    """A plain member saves on one device and finds them on another, also after leaving."""
    ada = team.ada
    past, brief = (Team(ada.site, title, team) for title in ("Past", "Brief"))
    lines = [f"Line {n}." for n in range(12)]
    ada.change("PATCH", f"{past.path}/mine", {"save": past.chatter(12)})
    ada.remove(past.room, ada)
    ada.change("PATCH", f"{brief.path}/mine", {"save": [brief.question]})
    _, wrong = (team.ben.say(team.room, text) for text in ("The code is 4711", "Or 4712"))
    here, there = tabs.sign_in(ada), tabs.sign_in(ada)
    row(here, "Team").click()
    for text in ("4711", "4712"):
        message(here, text).locator(".bubble").click(button="right")
        press(here, "Save")
        expect(message(here, text).get_by_label("saved")).to_be_visible()
    screens.look(here, "mark")

    there.keyboard.press("Control+j")
    sees(there, "No unread message mentions or answers you.")
    there.keyboard.press("ArrowRight")
    code = "The code is 4711"
    expect(texts(there)).to_have_text([code, "Or 4712", "Who has the key?", *lines[2:]])
    screens.look(there, "saved")
    press(there, "Show earlier ones")
    team.erase(wrong)
    brief.ben.configure(brief.room, retention={"text": {"seconds": 1}})
    expect(texts(there)).to_have_text([code, *lines])
    wait_until(lambda: len(ada.get(team.path)["mine"]["saved"]) == 1, "the erased one is unsaved")
    there.locator(".inbox li", has_text="Line 0.").get_by_label("Unsave").click()
    expect(there.locator(".inbox a", has_text="Line 1.")).to_be_focused()
    there.keyboard.press("Home")
    there.keyboard.press("Enter")
    expect(message(there, code)).to_be_focused()
    there.keyboard.press("Enter")
    press(there, "Unsave")
    expect(here.locator("#entries").get_by_label("saved")).to_have_count(0)


# ---- after a week away ----


class Absence:
    """Ann has 40 conversations with 20,000 unread messages, of which 30 name or answer her."""

    def __init__(self, site: Site) -> None:
        ann, bob = (
            Keyholder(site, site.register(displayName=name)).set_up() for name in ("Ann", "Bob")
        )
        self.ann = ann
        secret, direct = bob.encrypted_group(ann, title="Secret"), bob.direct(ann)
        self.rooms = [secret, direct, *(bob.group(ann, title=f"Group {n}") for n in range(38))]
        chance, held = random.Random(45), bob.newest(secret)
        places = {(0, 3), (0, 250), (1, 7), (2, 0), (2, 1), (2, 499)}
        while len(places) < 30:
            places.add((chance.randrange(2, 40), chance.randrange(500)))
        self.meant: dict[str, list[str]] = {room: [] for room in self.rooms}
        frames = []
        for index, room in enumerate(self.rooms):
            question = ann.tell(room, "Well?") if room == secret else ann.say(room, "Well?")
            reply = {"replyTo": str(question)}
            if room == secret:
                reply["replyToCid"] = ann.entry(room, question)["cid"]
            for number in range(500):
                text, is_meant = f"Line {index}/{number}.", (index, number) in places
                content: Fields = {}
                if is_meant:
                    self.meant[room].append(text)
                    content = {"mentions": [ann.id]} if number % 2 else reply
                if room == secret:
                    outer = {"mentions": [ann.id] * is_meant}
                    frames.append(
                        frame("send", room, **held.send(bob.keys, text, **content) | outer)
                    )
                else:
                    frames.append(frame("send", room, text=text, **content))
        send_all(bob, frames)
        for room in self.rooms[2::3]:
            ann.change("PATCH", f"/v1/conversations/{room}/mine", {"mutedUntilMs": 4 * 10**12})
        self.title = f"({500 + 30 - len(self.meant[direct])}) Magpie"


@pytest.fixture(scope="module")
def absence(site: Site) -> Absence:
    return Absence(site)


@pytest.mark.timed
def test_the_list_is_usable_within_a_second(
    absence: Absence, tabs: Tabs, capsys: pytest.CaptureFixture[str]
) -> None:
    """From opening the only tab until the server's list is painted; the median of five."""
    page = tabs.sign_in(absence.ann)
    await_decrypting_worker(page)
    page.context.add_init_script("""
      new MutationObserver(() => {
        if (document.querySelector("#list[aria-busy=false] .row"))
          requestAnimationFrame(() => setTimeout(() => (window.listed ??= performance.now())));
      }).observe(document, { subtree: true, attributeFilter: ["aria-busy"] });""")
    times = []
    for _ in range(5):
        page.close()
        page = page.context.new_page()
        page.goto(absence.ann.site.url)
        times.append(page.wait_for_function("() => window.listed").json_value())
        expect(page).to_have_title(absence.title)
    with capsys.disabled():
        print(f"\nThe list is usable after {', '.join(f'{ms:.0f}' for ms in times)} ms")
    assert statistics.median(times) <= 1000


def test_the_keyboard_walks_through_30_mentions_among_20000_messages(
    absence: Absence, tabs: Tabs, screens: Screens
) -> None:
    """The counts are exact without any history. This test reads, so it comes last."""
    page = tabs.sign_in(absence.ann)
    unlock(page, phrase_of(absence.ann.keys.secret))
    page.context.add_init_script(NOTE_ASKING)
    reload(page)
    is_listed(page)
    expect(page).to_have_title(absence.title)
    labels = page.locator("#list .row").evaluate_all("""(rows) => Object.fromEntries(rows.map(
      (row) => [row.dataset.id, [...row.querySelectorAll(".count")].map((n) => n.ariaLabel)]))""")
    for room, meant in absence.meant.items():
        mentions = [f"{len(meant)} mention{'s' * (len(meant) > 1)}"] if meant else []
        assert labels[room] == [*mentions, "500 unread"]

    page.keyboard.press("?")
    expect(page.locator("#pages li", has_text="Inbox")).to_contain_text("Ctrl J")
    page.keyboard.press("Escape")
    assert not [one for one in page.evaluate("asked") if "pull" in one or "mentions" in one]
    page.keyboard.press("Control+j")
    order = [text for room in labels for text in absence.meant[room]]
    expect(texts(page, ".unread")).to_have_text(order)
    asked = [one for one in page.evaluate("asked") if re.search("inbox|mentions|threads", one)]
    assert [one for one in asked if one != FOR_THE_DOT] == ["v1/inbox?limit=40"]
    focused = page.locator(".inbox a:focus p")
    expect(focused).to_have_text(order[0])
    screens.look(page, "week")
    for key, index in (("ArrowDown", 1), ("ArrowDown", 2), ("ArrowUp", 1), ("Home", 0)):
        page.keyboard.press(key)
        expect(focused).to_have_text(order[index])
    for text in order:
        expect(focused).to_be_visible()
        # A mention that was on the screen with an earlier one is read, and is passed over.
        if text not in texts(page, ".unread").all_text_contents():
            continue
        expect(focused).to_have_text(text)
        page.keyboard.press("Enter")
        expect(message(page, text)).to_be_focused()
        expect(message(page, text)).to_contain_class("calls")
        page.keyboard.press("Control+j")
    expect(texts(page)).to_have_text(order)
