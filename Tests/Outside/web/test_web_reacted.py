"""Reactions to one's own messages, in the inbox and in notifications."""

import re

import pytest
from conftest import Serve
from encrypting import message
from pairs import Pair
from people import Site
from playwright.sync_api import Browser, expect
from push_service import PushService
from pushes import LOOPBACK
from rooms import Member, react
from screens import Screens
from servers import wait_until
from tabs import Tabs, go_to, is_listed
from teams import Team, frame, mark_read, send_all
from week import Device, Record

pytestmark = pytest.mark.slow


def test_the_inbox_shows_who_has_reacted_and_counts_nothing(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    team = Team(site)
    ada, ben = team.ada, team.ben
    direct = ada.direct(ben)
    table = ada.say(direct, "Shall I book the <b>table</b>?")
    react(ben, direct, table, "👍")
    page = tabs.sign_in(ada)
    is_listed(page)
    button = page.locator("#inbox")
    expect(button).to_have_accessible_name("Inbox new reactions")
    screens.look(page, "dot")
    page.keyboard.press("Control+j")
    rows = page.locator(".inbox .reactions-to-me a")
    expect(rows.locator("p")).to_have_text(["Shall I book the <b>table</b>?"])
    expect(rows).to_be_focused()
    expect(page.locator("#inbox-dot")).to_be_hidden()
    expect(rows).to_have_css("text-align", "start")

    names = ("Cem", "Dorothea Winterberg", "Eve")
    others = [Member(site, site.register(displayName=name)) for name in names]
    for other in others:
        ben.add(team.room, other)
    cake = ada.say(team.room, "Cake for all?")
    for other, emoji in zip([ben, *others], "👍🎉👍😂", strict=True):
        react(other, team.room, cake, emoji)
    expect(rows.first.locator("b")).to_have_text(re.compile("😂.+Eve.+Doro.+🎉.+Cem.+1 more"))
    expect(rows).to_have_count(2)
    expect(page.locator(".inbox .unread, #inbox-count:visible")).to_have_count(0)
    expect(page).to_have_title("Magpie")
    team.mention("And you, Ada?")
    expect(page.locator(".inbox .unread")).to_have_count(1)
    screens.look(page, "reactions")

    react(ben, direct, table, "👍", remove=True)
    expect(rows).to_have_count(1)
    rows.click()
    expect(message(page, "Cake for all?")).to_be_focused()
    expect(button).to_have_accessible_name("Inbox")
    react(ben, team.room, cake, "🙏")
    expect(button).to_have_accessible_name("Inbox new reactions")
    page.keyboard.press("Control+j")
    expect(rows).to_have_count(1)
    ada.erase(team.room, cake)
    expect(rows).to_have_count(0)


def test_the_inbox_opens_an_encrypted_message_with_a_reaction(site: Site, tabs: Tabs) -> None:
    pair = Pair(site)
    react(pair.bob, pair.secret, pair.ann.tell(pair.secret, "Zinnias?"), "👍")
    page = pair.open(tabs, "Open")
    page.keyboard.press("Control+j")
    expect(page.locator(".inbox .reactions-to-me p")).to_have_text(["Secret · Zinnias?"])


def test_a_direct_reaction_notifies_until_the_switch_is_off(serve: Serve, browser: Browser) -> None:
    site = serve(*LOOPBACK, "--rate-limits", "off").sites[0]
    team = Team(site)
    ada, ben = team.ada, team.ben
    direct = ada.direct(ben)
    his, table = ben.say(direct, "Hello"), ada.say(direct, "Book it?")
    mark_read(ada, direct, table)
    with PushService() as pushes:
        inbox = pushes.inbox(ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), ada, site, inbox=inbox)
        laptop.await_installed()
        react(ben, team.room, team.question, "🎉")
        react(ben, direct, his, "🎉")
        seq = int(react(ben, direct, table, "👍")["sent"]["seq"])
        shown = [["Ben", "👍 → Book it?"]]
        wait_until(lambda: laptop.notifications() == shown, "the notification")
        assert laptop.notified() == shown
        mark_read(ada, direct, seq)
        wait_until(lambda: not laptop.notifications(), "the end of what was read", 10)

        reply = send_all(ada, [frame("send", direct, text="Hi", thread=his)])[0]
        seq = int(react(ben, direct, reply, "👍")["sent"]["seq"])
        wait_until(lambda: ["Ben › Hello", "👍 → Hi"] in laptop.notified(), "the thread's name")
        mark_read(ada, direct, seq)
        wait_until(lambda: not laptop.notifications(), "the end of that too", 10)

        laptop.page.close()
        react(ben, direct, table, "🙏")
        laptop.deliver(laptop.await_push("🙏 → Book it?"))
        page = laptop.new_tab()
        is_listed(page)
        assert laptop.notifications() == [["Ben", "🙏 → Book it?"]]
        before = laptop.notified()
        go_to(page, "Notifications")
        with page.expect_response("**/v1/push-subscriptions") as answer:
            page.get_by_role("switch", name="Reactions").click()
        assert answer.value.request.post_data_json["noReactions"]
        react(ben, direct, table, "😂")
        team.do("send", text="Lunch?")
        wait_until(lambda: ["Team", "Ben: Lunch?"] in laptop.notified(), "a later message")
        assert laptop.notified() == [*before, ["Team", "Ben: Lunch?"]]
        assert not laptop.errors
        laptop.context.close()
