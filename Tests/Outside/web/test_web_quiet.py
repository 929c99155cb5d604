"""Statuses, pauses and quiet hours in the web client."""

import re
import time
from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from conftest import Serve
from people import Site
from playwright.sync_api import Browser, Page, expect
from push_service import PushService
from rooms import Member, named
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, enter, go_to, is_listed, press, row, sees
from week import Device, Record

pytestmark = pytest.mark.slow

OWN = "/v1/me/availability"
MARKUP = "<img src=x> *away* until Monday, ask Cyra about the release"


def own(person: Member) -> dict[str, dict[str, object]]:
    return dict(person.get("/v1/me")["user"].get("availability", {}))


def test_a_contact_sees_a_status_as_text_and_a_pause(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    ada, ben = named(site, "Ada"), named(site, "Ben")
    ada.say(ada.direct(ben), "hello")
    hers, his = tabs.sign_in(ada), tabs.sign_in(ben)
    row(his, "Ada").click()
    go_to(hers, "Your status")
    text = hers.get_by_label("Text, up to 100 characters")
    text.fill("x" * 101)
    tabs.expected.append("400")
    hers.click("#dialog-ok")
    expect(hers.locator("#dialog-error")).to_have_text(
        "A status has at most 100 characters, and no invisible ones."
    )
    text.fill(MARKUP)
    hers.locator("#dialog").get_by_label("Emoji").fill(":palm_tree:")
    hers.click("#dialog-ok")
    expect(hers.locator("#dialog-error")).to_contain_text("Enter a single emoji")
    press(hers, "🌴")
    screens.look(hers, "status")
    confirm(hers)
    expect(his.locator("#open-state")).to_contain_text(f"🌴 {MARKUP}")
    expect(hers.locator("#me .sign")).to_have_text("🌴")
    his.set_viewport_size({"width": 390, "height": 844})
    face, name = (his.locator(one).bounding_box() for one in ("#open .head .avatar", "#open-title"))
    assert face and name and face["x"] + face["width"] < name["x"]
    go_to(hers, "Pause notifications")
    confirm(hers)
    expect(hers.locator("#me")).to_have_accessible_description(re.compile("Not notified until"))
    expect(his.locator("#quiet")).to_contain_text("Not notified until")
    screens.look(his, "not-notified")
    hers.click("#me")
    screens.look(hers, "paused-menu")
    press(hers, "End the pause")
    expect(his.locator("#quiet")).to_be_hidden()
    # Nothing tells the page of these ends.
    soon = int(time.time() * 1000) + 3_600_000
    his.clock.install()
    ada.change(
        "PATCH", OWN, {"status": {"text": "Lunch", "untilMs": soon - 60_000}, "pausedUntilMs": soon}
    )
    expect(his.locator("#open-state")).to_contain_text("Lunch")
    expect(his.locator("#quiet")).to_be_visible()
    his.clock.fast_forward(3_601_000)
    expect(his.locator("#open-state")).not_to_contain_text("Lunch")
    expect(his.locator("#quiet")).to_be_hidden()


def test_a_device_offers_its_zone_and_never_sets_it_unasked(
    site: Site, browser: Browser, screens: Screens
) -> None:
    ada, mother = named(site, "Ada"), named(site, "Mother")
    ada.say(ada.direct(mother), "hello")
    room = ada.group(mother, title="Alerts")

    def settings_in(zone: str) -> Page:
        page = browser.new_context(timezone_id=zone, reduced_motion="reduce").new_page()
        page.goto(site.url)
        enter(page, ada.name)
        is_listed(page)
        go_to(page, "Settings", "Quiet hours")
        return page

    def is_saved(zone: str, period: dict[str, object]) -> None:
        plan = {"zone": zone, "periods": [period]}
        wait_until(lambda: own(ada).get("plan") == plan, f"the plan {plan}")

    laptop = settings_in("Europe/Berlin")
    press(laptop, "Add hours")
    nights: dict[str, object] = {
        "days": [1, 2, 3, 4, 5, 6, 7],
        "startMinute": 1320,
        "endMinute": 420,
    }
    is_saved("Europe/Berlin", nights)
    for button, name in [("Add people", "Mother"), ("Add conversations", "Alerts")]:
        press(laptop, button)
        laptop.get_by_role("checkbox", name=name).click()
        confirm(laptop)
        expect(laptop.get_by_label(f"Remove {name}")).to_be_visible()
    assert own(ada)["exceptions"] == {"people": [mother.id], "conversations": [room]}
    laptop.context.close()

    phone = settings_in("Asia/Tokyo")
    phone.get_by_role("checkbox", name="Sat").uncheck()
    screens.look(phone, "quiet-hours")
    is_saved("Europe/Berlin", nights | {"days": [1, 2, 3, 4, 5, 7]})
    press(phone, "Use this device’s zone, Asia/Tokyo")
    phone.get_by_role("checkbox", name="Sat").check()
    is_saved("Asia/Tokyo", nights)
    phone.get_by_label("To", exact=True).fill("22:00")
    sees(phone, "These hours cover the whole week.")
    screens.look(phone, "refused-hours")
    phone.get_by_label("To", exact=True).fill("08:00")
    phone.keyboard.press("Escape")
    is_saved("Asia/Tokyo", nights | {"endMinute": 480})
    phone.context.close()


def test_the_page_keeps_silent_by_the_zone_of_the_plan(serve: Serve, browser: Browser) -> None:
    """The plan's zone is half a day from the device's."""
    site = serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0]
    ada, boss, mother = named(site, "Ada"), named(site, "Boss"), named(site, "Mother")
    work, home = ada.direct(boss), ada.direct(mother)
    ada.say(work, "good night")
    ada.say(home, "good night")
    start = datetime.now(ZoneInfo("Pacific/Auckland")) - timedelta(hours=1)
    period = {
        "days": [start.isoweekday()],
        "startMinute": start.hour * 60,
        "endMinute": (start.hour + 4) % 24 * 60,
    }
    plan = {"zone": "Pacific/Auckland", "periods": [period]}
    ada.change("PATCH", OWN, {"plan": plan, "exceptions": {"people": [mother.id]}})
    with PushService() as pushes:
        inbox = pushes.inbox(ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), ada, site, inbox=inbox)
        laptop.await_installed()
        boss.say(work, "urgent")
        expect(row(laptop.page, "Boss")).to_contain_text("urgent")
        mother.say(home, "call me")
        wait_until(lambda: bool(laptop.notified()), "a notification")
        assert laptop.notified() == [["Mother", "call me"]]
        laptop.context.close()
