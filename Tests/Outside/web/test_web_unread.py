"""What stays unread and what does not: mentions among chatter, reading offline, blocked people."""

import pytest
from conftest import Serve
from encrypting import message
from people import Site
from phones import Phone
from playwright.sync_api import Browser, Page, expect
from push_service import PushService
from rooms import Member
from servers import wait_until
from tabs import Tabs, has_its_files, is_listed, press, reload, row, sees, write
from teams import Team, frame, mark_read, send_all, texts
from week import STORED, Device, Record

pytestmark = pytest.mark.slow


@pytest.fixture
def team(site: Site) -> Team:
    return Team(site)


def awaits(team: Team, unread: int, mentions: int = 0) -> None:
    """Waits until the server has these counts for Ada."""

    def counts() -> list[int]:
        view = team.ada.get(team.path)
        return [int(view.get(key, 0)) for key in ("unread", "unreadMentions")]

    wait_until(lambda: counts() == [unread, mentions], f"{unread} unread, {mentions} mentions", 15)


def shows_unread(page: Page, count: int) -> None:
    expect(row(page, "Team").get_by_label(f"{count} unread")).to_be_visible()


@pytest.mark.parametrize("is_open", [True, False])
def test_no_chatter_replaces_the_notification_of_a_mention(
    serve: Serve, browser: Browser, is_open: bool
) -> None:
    """Neither in its burst nor later, whether the page or a push tells of it."""
    team = Team(serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0])
    down, lol = ["Team", "Ben: production is down"], ["Team", "Ben: lol"]
    with PushService() as pushes:
        inbox = pushes.inbox(team.ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), team.ada, team.ada.site, inbox=inbox)
        laptop.await_installed()
        laptop.await_stored("conversations", "Team")
        call = frame("send", team.room, text="production is down", mentions=[team.ada.id])
        if is_open:
            seq, _ = send_all(team.ben, [call, frame("send", team.room, text="lunch anyone?")])
            wait_until(lambda: down in laptop.notified(), "the mention's notification", 10)
            team.do("send", text="lol")
            wait_until(lambda: lol in laptop.notified(), "the next notification")
        else:
            laptop.page.close()
            (seq,) = send_all(team.ben, [call])
            laptop.deliver(laptop.await_push("production"))
            team.do("send", text="lol")
            laptop.deliver(laptop.await_push("lol"))
            laptop.new_tab()
        assert sorted(laptop.notifications()) == [lol, down]
        mark_read(team.ada, team.room, seq)
        wait_until(lambda: laptop.notifications() == [lol], "the end of what was read", 10)
        laptop.context.close()


@pytest.mark.parametrize("how", ["reading", "Mark all as read"])
def test_what_is_read_offline_stays_read(team: Team, tabs: Tabs, how: str) -> None:
    """After a reload, and at the server once there is a connection."""
    team.chatter(3)
    page = tabs.sign_in(team.ada)
    has_its_files(page)
    wait_until(lambda: "Line 2." in page.evaluate(STORED, [team.ada.id, "histories"]), "a copy")
    page.context.set_offline(True)
    reload(page)
    shows_unread(page, 3)
    if how == "reading":
        row(page, "Team").click()
        expect(page.locator("#list .count")).to_have_count(0)
        page.keyboard.press("Escape")
    else:
        press(page, how)
    expect(page.locator("#list .count")).to_have_count(0)
    reload(page)
    expect(row(page, "Team")).to_be_visible()
    expect(page.locator("#list .count")).to_have_count(0)
    team.do("send", text="Meanwhile")
    page.context.set_offline(False)
    awaits(team, 1)
    shows_unread(page, 1)


def test_the_worker_sends_what_was_read_offline(team: Team, browser: Browser) -> None:
    """No page needs to live until the network returns."""
    team.chatter(3)
    with Phone(browser, team.ada) as phone:
        phone.await_stored("histories", "Line 2.")
        phone.context.set_offline(True)
        row(phone.page, "Team").click()
        phone.close_and_sync()
        awaits(team, 0)
        assert phone.badge == 0 and "marks/" not in phone.stored("pushed")


@pytest.mark.parametrize("number", [60, 120])
def test_dealing_with_a_mention_reads_nothing_else(team: Team, tabs: Tabs, number: int) -> None:
    """It is done once it is seen, on all devices. The conversation opens where it did before."""
    team.chatter(121, lambda n: n == number)
    page, other = tabs.sign_in(team.ada), tabs.sign_in(team.ada)
    team.shows(other, 1)
    page.click("#inbox")
    texts(page).click()
    expect(message(page, f"Line {number}.")).to_be_focused()
    for one in (page, other):
        team.shows(one, 0)
    awaits(team, 121)
    page.keyboard.press("Enter")
    expect(page.locator("#menu")).to_be_visible()  # Until then, "Reply" is one of the tools.
    press(page, "Reply")
    write(page, "On it")
    team.do("send", text="Thanks")
    expect(message(page, "Thanks")).to_be_in_viewport()
    expect(page.locator("#newest-count")).to_have_text("122")
    page.keyboard.press("Escape")
    awaits(team, 122)
    row(page, "Team").click()
    expect(message(page, "Line 0.")).to_be_in_viewport()


def test_unread_from_here_brings_the_place_back(team: Team, tabs: Tabs) -> None:
    """On any device, once."""
    seqs = team.chatter(200)
    mark_read(team.ada, team.room, seqs[-1])
    page = tabs.sign_in(team.ada)
    page.evaluate("hash => { location.hash = hash; }", f"{team.room}/{seqs[50]}")
    message(page, "Line 50.").locator(".bubble").click(button="right")
    expect(page.get_by_role("menuitem", name="Unread from here")).to_be_visible()
    press(page, "Unread from here")
    other = tabs.sign_in(team.ada)
    row(other, "Team").get_by_label("marked unread").click()
    expect(other.locator(".fresh + .msg")).to_contain_text("Line 50.")
    expect(other.locator(".fresh")).to_be_in_viewport()
    expect(page.locator("#list .count")).to_have_count(0)


def test_a_blocked_person_reaches_neither_title_nor_row_nor_inbox(team: Team, tabs: Tabs) -> None:
    """Not by a mention, an answer, an edit or a thread, whether or not a page was open then."""
    ada, cleo = team.ada, Member(team.ada.site)
    team.ben.add(team.room, cleo)
    question = ada.say(team.room, "Anybody?")
    team.mute()
    ada.change("PUT", f"/v1/blocks/{cleo.id}")

    def pester() -> None:
        ways = [{"mentions": [ada.id]}, {"replyTo": question}, {}]
        seqs = send_all(cleo, [frame("send", team.room, text="Hey", **way) for way in ways])
        send_all(cleo, [frame("edit", team.room, target=seqs[-1], text="Hey", mentions=[ada.id])])

    pester()
    page = tabs.sign_in(ada)
    shows_unread(page, 3)
    expect(page).to_have_title("Magpie")
    pester()
    team.mention("From Ben")
    awaits(team, 7, 1)
    send_all(cleo, [frame("send", team.room, text="Hey", thread=question)])
    wait_until(lambda: not ada.get(f"{team.path}/threads").get("threads"), "a thread that is read")
    for _ in range(2):
        expect(page).to_have_title("(1) Magpie")
        team.shows(page, 1)
        page.click("#inbox")
        expect(texts(page)).to_have_text(["From Ben"])
        reload(page)
        is_listed(page)
    row(page, "Team").click()
    sees(page, "Hey")


def test_the_worker_leaves_a_blocked_person_out_too(team: Team, browser: Browser) -> None:
    """Out of the badge, and of what the page shows without a connection."""
    team.mute()
    team.ada.change("PUT", f"/v1/blocks/{team.ben.id}")
    with Phone(browser, team.ada) as phone:
        phone.await_stored("pushed", team.ben.id)
        phone.page.close()
        team.mention("Hey")
        phone.sync_periodically()
        assert phone.badge == 0
        with phone.offline():
            page = phone.new_tab()
            shows_unread(page, 1)
            team.shows(page, 0)
