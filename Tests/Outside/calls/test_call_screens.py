"""What one sees and hears of calls in the web client."""

import json
import uuid
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest
from calling import ask, await_media, calling_browser, sign_in
from conftest import Serve
from people import Site
from playwright.sync_api import Browser, Locator, Page, expect
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, has_its_files, is_listed, press, row, sees, write
from week import NOTE_SHOWING

pytestmark = pytest.mark.slow

# A tone is a looped sound whose context is open.
WATCH = """() => {
  const tones = [], { start } = AudioBufferSourceNode.prototype;
  AudioBufferSourceNode.prototype.start = function () { tones.push(this); start.call(this); };
  globalThis.sounding = () => tones.filter(({ context }) => context.state !== "closed").length;
  globalThis.awake = 0;
  WakeLock.prototype.request = async () => (awake++, { release: async () => awake-- });
}"""
IS_AT_RISK = "!dispatchEvent(new Event('beforeunload', { cancelable: true }))"
SHOWN = """async () => (await registration.getNotifications())
  .map(({ tag, body, requireInteraction }) => [tag, body, requireInteraction]).sort()"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium with fake devices."""
    yield from calling_browser()


def watched(page: Page) -> Page:
    """The tab, which now tells of its tones and wake locks."""
    page.evaluate(WATCH)
    return page


def button(where: Page | Locator, name: str) -> Locator:
    """The button with just this name."""
    return where.get_by_role("button", name=name, exact=True)


def ring(caller: Member, room: str, *, video: bool = False) -> int:
    """The message of a call in which nobody is; returns its seq."""
    body = {"cid": str(uuid.uuid4()), "text": "📞 Call", "call": {"rings": True, "video": video}}
    return int(caller.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])


def give_up(caller: Member, room: str, seq: int) -> None:
    """Ends a call that nobody has answered."""
    path = f"/v1/conversations/{room}/entries/{seq}/call/end"
    caller.change("POST", path, {"participants": [caller.id]})


def acquainted(site: Site) -> tuple[Member, Member, str]:
    """Two people who may ring each other, and their conversation."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ben.say(room, "Call me")
    ada.say(room, "In a minute")
    ben.await_listed(room)
    return ada, ben, room


def test_a_ring_sounds_in_one_tab_and_stops_everywhere(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """When the caller gives up, erases the call, or the callee declines it."""
    ada, ben, room = acquainted(site)
    first, phone = watched(sign_in(tabs, ben)), sign_in(tabs, ben, phone=True)
    second = first.context.new_page()
    second.goto(site.url)
    is_listed(watched(second))
    pages = (first, second, phone)
    loaded = "performance.getEntriesByType('resource').map(({ name }) => name)"
    assert [name for name in phone.evaluate(loaded) if "calls" in name] == [
        f"{site.url}/calls/screens/load.js"
    ]

    def await_rings(count: int) -> None:
        for page in pages:
            expect(button(page, "Accept")).to_have_count(count)
        wait_until(
            lambda: first.evaluate("sounding()") + second.evaluate("sounding()") == count,
            f"{count} tones",
        )

    seq = ring(ada, room, video=True)
    await_rings(1)
    give_up(ada, room, seq)
    await_rings(0)
    expect(row(phone, ada.name)).to_contain_text("Missed call")

    seq = ring(ada, room)
    await_rings(1)
    ada.erase(room, seq)
    await_rings(0)

    row(phone, ada.name).tap()
    seq = ring(ada, room, video=True)
    await_rings(1)
    screens.look(phone, "ringing")
    # A ring can be answered above a dialog, and by keyboard.
    first.click("#new-direct")
    button(first.locator("#dialog"), "Decline").press("Enter")
    await_rings(0)
    assert "end" in ada.entry(room, seq)["message"]["call"]
    expect(first.locator("#dialog")).to_be_visible()


def test_a_group_talks_while_its_members_write_elsewhere(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """From the button to the record of the call, with each switch."""
    ada, ben = Member(site), Member(site)
    garden, kitchen = ada.group(ben, title="Garden"), ada.group(ben, title="Kitchen")
    caller, callee = watched(sign_in(tabs, ada)), sign_in(tabs, ben)
    row(caller, "Garden").click()
    button(caller, "Call").click()
    screens.look(caller, "question")
    confirm(caller)
    bar, other_bar = (page.get_by_role("region", name="Ongoing call") for page in (caller, callee))
    expect(bar).to_contain_text("Waiting for others")
    assert caller.evaluate(f"[awake, sounding(), {IS_AT_RISK}]") == [1, 0, True]

    row(callee, "Garden").click()
    expect(callee.locator(".call-record")).to_contain_text(f"In the call: {ada.name}")
    expect(button(callee, "Accept")).to_have_count(0)
    screens.look(callee, "join")
    button(callee, "Join").click()
    expect(bar).to_contain_text("Connected")
    await_media(caller, ben)
    expect(caller.locator("audio")).to_have_js_property("paused", False)

    row(caller, "Kitchen").click()
    write(caller, "Tea?")
    expect(row(callee, "Kitchen")).to_contain_text("Tea?")
    button(bar, "Microphone").click()
    expect(button(bar, "Microphone")).to_have_attribute("aria-pressed", "false")
    expect(other_bar.get_by_role("img", name="Muted")).to_be_visible()
    screens.look(callee, "voice")
    press(caller, "Devices")
    expect(caller.get_by_role("combobox", name="Microphone")).to_be_visible()
    screens.look(caller, "devices")
    caller.get_by_role("combobox", name="Speaker").select_option(index=1)
    expect(caller.locator("audio")).not_to_have_js_property("sinkId", "")
    press(caller, "Close")

    button(bar, "Camera").click()
    expect(other_bar.locator("video")).not_to_have_js_property("videoWidth", 0)
    screens.look(callee, "video")
    button(bar, "Share screen").click()
    expect(bar).to_contain_text("You are sharing your screen")
    expect(other_bar.locator(".screen video")).not_to_have_js_property("videoWidth", 0)
    button(other_bar, "Large view").click()
    screens.look(callee, "large")
    expect(other_bar.locator(".screen video")).to_have_js_property("paused", False)
    # Nothing behind the large view is read, until Back closes it.
    ada.say(garden, "Behind the stage")
    expect(row(callee, "Garden").locator(".count")).to_have_text("1")
    callee.go_back()
    expect(row(callee, "Garden").locator(".count")).to_have_count(0)
    expect(button(other_bar, "Large view")).to_have_attribute("aria-pressed", "false")

    button(bar, "Hang up").click()
    for ended in (bar, other_bar):
        expect(ended).to_have_count(0)
    assert caller.evaluate(f"[awake, {IS_AT_RISK}]") == [0, False]
    for name in (ada.name, ben.name, " · "):
        expect(callee.locator(".call-record")).to_contain_text(name)
    expect(button(callee, "Join")).to_have_count(0)
    expect(caller.locator(f"#c-{kitchen}")).to_have_attribute("aria-current", "true")
    screens.look(callee, "ended")


def test_an_answer_silences_the_other_devices(site: Site, tabs: Tabs) -> None:
    """Then both sides learn that a microphone has stopped."""
    ada, ben, _ = acquainted(site)
    caller, laptop = watched(sign_in(tabs, ada)), watched(sign_in(tabs, ben))
    phone = sign_in(tabs, ben, phone=True)
    row(caller, ben.name).click()
    button(caller, "Call").click()
    confirm(caller)
    sees(caller, "Ringing")
    for page in (caller, laptop):
        wait_until(partial(page.evaluate, "sounding() === 1"), "a tone")
    button(phone, "Accept").tap()
    expect(caller.locator("#call-bar")).to_contain_text("Connected")
    expect(button(laptop, "Accept")).to_have_count(0, timeout=10_000)
    assert [page.evaluate("sounding()") for page in (caller, laptop)] == [0, 0]

    phone.evaluate("""() => { navigator.mediaDevices.getUserMedia = () =>
      Promise.reject(new DOMException("", "NotFoundError")); }""")
    ask(phone, "call.local.stream.getAudioTracks()[0].dispatchEvent(new Event('ended'))")
    sees(phone, "Your microphone has stopped")
    sees(caller, f"The microphone of {ben.name} has stopped")


def test_a_call_that_does_not_ring_says_so(site: Site, tabs: Tabs) -> None:
    """Once the other has written, it rings, and the keyboard has a short way to it."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ada.say(room, "Hello")
    page = sign_in(tabs, ada)
    row(page, ben.name).click()
    button(page, "Call").click()
    confirm(page)
    sees(page, "This call does not ring")
    button(page, "Large view").click()
    page.keyboard.press("Escape")
    expect(page.locator("dialog #call-bar")).to_have_count(0)
    expect(button(page, "Large view")).to_be_focused()
    button(page, "Hang up").click()
    expect(page.locator(".call-record")).to_contain_text("Nobody joined")

    page.fill("#text", "Half a thou")
    ring(ben, room)
    expect(button(page, "Accept")).to_be_visible()
    expect(page.locator("#text")).to_be_focused()
    page.keyboard.press("Alt+Shift+ArrowUp")
    expect(button(page, "Accept")).to_be_focused()
    page.keyboard.press("Shift+Tab")
    page.keyboard.press("Enter")
    expect(page.locator("#text")).to_be_focused()
    expect(page.locator(".call-record").last).to_contain_text("The call was declined")

    button(page, "Call").click()
    confirm(page)
    sees(page, "Ringing")


def test_with_calls_off_only_the_jitsi_room_is_offered(serve: Serve, tabs: Tabs) -> None:
    """It has a button of its own."""
    ada = Member(serve("--calls", "off", "--jitsi-url", "https://meet.example.org").sites[0])
    ada.group(title="Garden")
    page = sign_in(tabs, ada)
    row(page, "Garden").click()
    button(page, "Jitsi meeting").click()
    sees(page, "The call opens on meet.example.org")
    expect(page.locator("#ring")).to_be_hidden()


def test_each_failure_has_its_remedy(site: Site, tabs: Tabs) -> None:
    """And a call that has failed leaves no message."""
    ada, ben, _ = acquainted(site)
    page = sign_in(tabs, ada)
    row(page, ben.name).click()
    refuse = (
        "navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', '%s'))"
    )
    for script, remedy in (
        (refuse % "NotAllowedError", "Allow it in the browser's settings"),
        (refuse % "NotFoundError", "No microphone was found"),
        (refuse % "NotReadableError", "Close other programs"),
        ("Object.defineProperty(window, 'isSecureContext', { value: false })", "HTTPS"),
    ):
        page.evaluate(f"() => {{ {script} }}")
        button(page, "Call").click()
        confirm(page)
        sees(page, remedy)
        press(page, "Close")
    expect(page.locator(".msg")).to_have_count(2)


def test_the_notification_of_a_ring_stands_apart_until_the_call_is_missed(
    site: Site, tabs: Tabs
) -> None:
    """The page and a push show the same one, which no message replaces."""
    ada, ben, room = acquainted(site)
    tabs.expected.append("does not support the Push API")
    page = sign_in(tabs, ben)
    page.context.grant_permissions(["notifications"])
    has_its_files(page)
    worker = page.context.service_workers[-1]
    page.evaluate("""() => {
      const { showNotification } = ServiceWorkerRegistration.prototype;
      globalThis.notified = [];
      ServiceWorkerRegistration.prototype.showNotification = async function (title, options) {
        await showNotification.call(this, title, options);
        notified.push([options.tag, options.body, options.requireInteraction]);
      };
    }""")

    def await_notified(*shown: object) -> None:
        wait_until(lambda: list(shown) in page.evaluate("notified"), f"the notification {shown}")

    seq = ring(ada, room)
    await_notified(f"{room}/ring", "📞 Voice call", True)
    ada.say(room, "Are you there?")
    await_notified(room, "Are you there?", False)

    session = page.context.new_cdp_session(page)
    found: list[Any] = []
    session.on(
        "ServiceWorker.workerRegistrationUpdated", lambda e: found.extend(e["registrations"])
    )
    session.send("ServiceWorker.enable")
    wait_until(lambda: page.evaluate("true") and bool(found), "a registered service worker")
    notification = {
        "title": ada.name,
        "body": "📞 Call",
        "tag": f"{room}/ring",
        "navigate": f"{site.url}/#{room}/{seq}",
        "data": {"user": ben.id, "call": True},
    }
    worker.evaluate(NOTE_SHOWING)
    target = {"origin": site.url, "registrationId": found[0]["registrationId"]}
    data = json.dumps({"notification": notification})
    session.send("ServiceWorker.deliverPushMessage", {**target, "data": data})
    wait_until(lambda: worker.evaluate("self.hasShown"), "the worker shows the push")
    assert [f"{room}/ring", "📞 Call", True] in worker.evaluate(SHOWN)

    give_up(ada, room, seq)
    await_notified(room, "📞 Missed call", False)
    assert worker.evaluate(SHOWN) == [[room, "📞 Missed call", False]]
