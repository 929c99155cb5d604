"""What belongs to a thread says so, or stays there: its replies, its typing and its writers."""

import pytest
from conftest import Serve
from people import Site
from playwright.sync_api import Browser, expect
from push_service import PushService
from rooms import new_operator
from screens import Screens
from servers import wait_until
from tabs import Tabs, go_to, press, row, sees
from thread_panel import Lunch, in_panel, line, say
from week import Device, Record

pytestmark = pytest.mark.slow

LONG = "Which environment shall we use for the demonstration on Friday?"
NAME = "Which environment shall we use for the d…"


def test_hits_pins_and_the_heading_name_the_thread(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    lunch = Lunch(site)
    root = lunch.do("send", text=LONG)
    lunch.do("pin", target=lunch.answer("Staging", root))
    lunch.answer("Staging it is", root, alsoInConversation=True)
    page = lunch.open(tabs)
    page.click("#search-open")
    page.fill("#query", "staging")
    expect(page.locator("#hits .hit", has_text=NAME)).to_have_count(2)
    screens.look(page, "hits")
    page.locator("#hits .hit", has_text=NAME, has_not_text="it is").click()
    expect(page.locator("#details-title")).to_contain_text(NAME)
    screens.look(page, "heading")
    page.click("#people")
    press(page, "Pinned")
    expect(page.locator("#details .msg")).to_contain_text(NAME)
    lunch.erase(root)
    expect(page.locator("#details .msg")).to_contain_text("In a thread")
    expect(page.locator("#entries")).not_to_contain_text("Which environment")


def test_a_notification_names_the_thread(serve: Serve, browser: Browser) -> None:
    lunch = Lunch(site := serve("--push-host", "127.0.0.1").sites[0])
    with PushService() as pushes:
        inbox = pushes.inbox(lunch.ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), lunch.ada, site, inbox=inbox)
        laptop.await_installed()
        lunch.answer("No!", lunch.question)
        wait_until(lambda: bool(laptop.notified()), "the notification")
        assert laptop.notified() == [["Team › Who has the key?", "Ben: No!"]]
        laptop.context.close()


def test_a_report_names_the_group_and_the_thread(
    serve: Serve, tabs: Tabs, screens: Screens
) -> None:
    server = serve()
    lunch, operator = Lunch(server.sites[0]), new_operator(server)
    root = lunch.do("send", text=LONG)
    report = {"user": lunch.ben.id, "conversation": lunch.room, "seq": lunch.answer("Rude", root)}
    lunch.ada.change("POST", "/v1/reports", report)
    page = tabs.sign_in(operator)
    go_to(page)
    press(page, "Server", "Reports")
    expect(page.locator(".report")).to_contain_text("Team")
    expect(page.locator(".report")).to_contain_text(NAME)
    screens.look(page, "report")
    lunch.erase(root)
    assert "threadWords" not in operator.every("/admin/reports", "reports")[0]


def test_typing_in_a_thread_shows_only_there(site: Site, tabs: Tabs) -> None:
    lunch = Lunch(site)
    page, his = lunch.open(tabs), tabs.sign_in(lunch.ben)
    row(his, "Team").click()
    for one in (page, his):
        line(one, lunch.root).click()
        expect(in_panel(one, "Or bread?")).to_be_visible()
    his.locator("#details #text").fill("Or")
    expect(page.locator("#details .typing")).to_be_visible()
    assert page.locator(".typing").count() == 1
    his.click("#pane .stand-in")
    his.locator("#pane #text").fill("Else")
    expect(page.locator("#entries .typing")).to_be_visible()
    assert page.locator("#details .typing").count() == 0


def test_members_reply_under_announcements(site: Site, tabs: Tabs, screens: Screens) -> None:
    lunch = Lunch(site)
    lunch.ben.configure(lunch.room, adminsOnly=True)
    page = lunch.open(tabs)
    line(page, lunch.root).click()
    expect(in_panel(page, "Or bread?")).to_be_visible()
    expect(page.locator("#text")).to_be_hidden()

    his = tabs.sign_in(lunch.ben)
    row(his, "Team").click()
    his.click("#people")
    his.get_by_role("switch", name="Members reply in threads").click()
    sees(page, "Only admins write here. You can reply in threads.")
    screens.look(his, "switch")
    page.click("#details .stand-in")
    say(page, "Is it vegan?")
    assert lunch.thread_of("Is it vegan?") == lunch.root
    expect(page.get_by_text("Also in the conversation")).to_be_hidden()
    expect(page.locator("#pane .stand-in")).to_be_hidden()
    screens.look(page, "reply")
    page.click("#details-close")
    expect(page.locator("#text")).to_be_hidden()
