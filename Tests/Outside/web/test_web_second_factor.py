"""The second factor in the web client, with zbarimg as the camera and oathtool as the app."""

import re
import subprocess
import time
from pathlib import Path
from urllib.parse import parse_qs, unquote, urlsplit

import pytest
from conftest import Serve
from encrypting import message
from media_files import scan
from pairs import Pair, saved
from people import PASSWORD, Site
from playwright.sync_api import Browser, Page, expect
from rooms import Caller, Member, new_operator
from screens import Screens
from servers import Server
from tabs import Tabs, confirm, enter, go_to, is_listed, press, reload, row, sees, write
from web_sources import words

PATH = "/v1/me/second-factor"
CODE = "[name=code]"
WRONG = "That code is wrong, used or too late."


def code_of(secret: str, *, steps: int = 0) -> str:
    """What the app shows now, or so many steps of 30 seconds later."""
    command = ["oathtool", "--totp", "--base32", f"--now=@{int(time.time()) + 30 * steps}", secret]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def scanned(page: Page, folder: Path) -> str:
    """The URI in the QR code, from a picture of the screen."""
    page.locator(".pairing .qr").scroll_into_view_if_needed()
    page.screenshot(path=folder / "screen.png")
    return scan(folder / "screen.png").strip()


def secret_in(uri: str) -> str:
    """The secret that an app takes from a URI."""
    return parse_qs(urlsplit(uri).query)["secret"][0]


def submit_code(page: Page, code: str) -> None:
    """Types a code and presses Enter."""
    page.fill(CODE, code)
    page.press(CODE, "Enter")


def spare_codes(page: Page) -> list[str]:
    """The ten that the page shows."""
    expect(page.locator(".spare-codes li")).to_have_count(10)
    return page.locator(".spare-codes li").all_inner_texts()


def set_up(page: Page, folder: Path, *, password: str | None = PASSWORD) -> None:
    """Goes through the setup that the page shows."""
    secret = secret_in(scanned(page, folder))
    if password:
        page.fill(".factor [type=password]", password)
    submit_code(page, code_of(secret))
    spare_codes(page)
    page.click(".factor > .go")


def turn_on(member: Member) -> tuple[str, list[str]]:
    """Turns the factor on without a browser; returns its secret and the spare codes."""
    secret = member.get(PATH)["secret"]
    proof = {"password": PASSWORD, "secret": secret, "code": code_of(secret)}
    return secret, member.change("PUT", PATH, proof)["spareCodes"]


def require(server: Server, whom: str) -> None:
    """Makes the operator's choice."""
    operator = Caller(server.sites[0], server.operator_token)
    operator.change("PATCH", "/admin/settings", {"secondFactorRequired": whom})


@pytest.fixture
def own(serve: Serve) -> Server:
    """A server whose requirement the test may change."""
    return serve("--rate-limits", "off")


# ---- by choice ----


def test_a_factor_is_set_up_from_its_qr_code_and_signs_in(
    site: Site, tabs: Tabs, screens: Screens, own_folder: Path
) -> None:
    """With a code that has a space, and with a spare code. Another spare code turns it off."""
    tabs.expected.append("status of 403")
    ada = Member(site)
    page = tabs.sign_in(ada)
    go_to(page, "Settings", "Second factor", "Set up a second factor")
    uri = scanned(page, own_folder)
    secret = secret_in(uri)
    assert (
        unquote(uri) == f"otpauth://totp/Magpie:{ada.name}@127.0.0.1?secret={secret}&issuer=Magpie"
    )
    expect(page.get_by_role("link", name="Open in the app")).to_have_attribute("href", uri)
    assert page.get_by_label("Setup key").input_value().replace(" ", "") == secret
    screens.look(page, "setup")
    page.get_by_label("Your password").fill("not the password")
    submit_code(page, code_of(secret))
    sees(page, "That is not your current password.")
    page.get_by_label("Your password").fill(PASSWORD)
    submit_code(page, code_of(secret, steps=5))
    sees(page, WRONG)
    submit_code(page, code_of(secret))

    spares = spare_codes(page)
    expect(page.get_by_role("heading", name="Your spare codes")).to_be_focused()
    screens.look(page, "spare-codes")
    _, file = saved(page, page.get_by_role("button", name="Download"))
    assert file.decode().split()[-10:] == spares
    press(page, "Copy")
    assert page.evaluate("navigator.clipboard.readText()") == file.decode()
    press(page, "I have saved them")
    sees(page, "10 spare codes are left")
    assert secret not in page.evaluate("JSON.stringify([sessionStorage, localStorage])")

    phone = tabs.open(site.url, phone=True)
    enter(phone, ada.name)
    expect(phone.locator(CODE)).to_be_focused()
    expect(phone.locator(CODE)).to_have_attribute("autocomplete", "one-time-code")
    expect(phone.locator("#auth-error")).to_be_hidden()
    submit_code(phone, code_of(secret, steps=5))
    sees(phone, WRONG)
    screens.look(phone, "code")
    code = code_of(secret, steps=1)
    submit_code(phone, f"{code[:3]} {code[3:]}")
    is_listed(phone)

    laptop = tabs.open(site.url)
    enter(laptop, ada.name)
    press(laptop, "Use a spare code")
    expect(laptop.get_by_label("Spare code")).to_have_attribute("inputmode", "text")
    submit_code(laptop, spares[0])
    is_listed(laptop)
    go_to(laptop, "Settings", "Second factor")
    sees(laptop, "9 spare codes are left")
    screens.look(laptop, "on")
    press(laptop, "Turn off")
    laptop.get_by_label("Your password").fill(PASSWORD)
    submit_code(laptop, spares[0])
    sees(laptop, WRONG)
    screens.look(laptop, "turn-off")
    submit_code(laptop, spares[1])
    sees(laptop, "Set up a second factor")
    assert site.sign_in(ada.name, PASSWORD).status == 201


@pytest.mark.slow
def test_another_name_is_not_asked_for_the_code(site: Site, tabs: Tabs) -> None:
    """Nor is a newcomer."""
    tabs.expected.append("status of 403")
    ada, ben = Member(site), Member(site)
    turn_on(ada)
    page = tabs.open(site.url)
    enter(page, ada.name)
    expect(page.locator(CODE)).to_be_visible()
    page.click("#auth-switch")
    expect(page.locator(CODE)).to_have_count(0)
    page.click("#auth-switch")
    enter(page, ada.name)
    expect(page.locator(CODE)).to_be_visible()
    enter(page, ben.name)
    is_listed(page)


@pytest.mark.slow
def test_a_guest_is_offered_no_factor(site: Site, server: Server, tabs: Tabs) -> None:
    """A guest has no password."""
    olga = new_operator(server)
    link = olga.invite(conversation=olga.group(), guestUntilMs=3_600_000)
    page = tabs.open(f"{site.url}/#invite={link}")
    page.fill("[name=displayName]", "Gus")
    page.click("#auth-submit")
    is_listed(page)
    go_to(page, "Settings")
    expect(page.locator("#pages nav")).to_contain_text("Your data")
    expect(page.locator("#pages nav")).not_to_contain_text("Second factor")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("language", "when"),
    [
        ("en", r"in \d+ seconds?"),
        ("de", r"in \d+ Sekunden?"),
        ("fr", r"dans \d+\ssecondes?"),
        ("es", r"dentro de \d+ segundos?"),
    ],
    ids=["en", "de", "fr", "es"],
)
def test_setup_wrong_code_and_pause_in_each_language(
    browser: Browser, own: Server, screens: Screens, own_folder: Path, language: str, when: str
) -> None:
    """On a small phone, where nothing may stick out."""
    ada, texts = Member(own.sites[0]), words(language)
    require(own, "all")
    is_inside = "(node) => node.scrollWidth <= node.clientWidth"
    with browser.new_context(locale=language, viewport={"width": 320, "height": 640}) as context:
        page = context.new_page()
        page.goto(own.url)
        enter(page, ada.name)
        secret = secret_in(scanned(page, own_folder))
        sees(page, texts["scanFactor"])
        assert page.locator(".demand").evaluate(is_inside)
        screens.look(page, f"demand-{language}")
        submit_code(page, code_of(secret))
        sees(page, texts["spareCodesNote"])
        assert page.locator(".demand").evaluate(is_inside)
    with browser.new_context(locale=language) as context:
        page = context.new_page()
        page.goto(own.url)
        enter(page, ada.name)
        expect(page.get_by_label(texts["codeFromApp"])).to_be_focused()
        for _ in range(5):
            submit_code(page, code_of(secret, steps=5))
            expect(page.locator("#auth-error:visible")).to_have_text(texts["wrongCode"])
        submit_code(page, code_of(secret, steps=1))
        paused = re.compile(texts["codesArePaused"].replace("{when}", when))
        expect(page.locator("#auth-error")).to_have_text(paused)


# ---- by requirement ----


@pytest.mark.slow
def test_an_invited_newcomer_sets_it_up_and_then_arrives(
    own: Server, tabs: Tabs, own_folder: Path
) -> None:
    """The password is not asked for twice, and the link still makes friends."""
    olga = new_operator(own)
    turn_on(olga)
    require(own, "all")
    page = tabs.open(f"{own.url}/#invite={olga.invite(uses=1)}")
    expect(page.locator("[name=displayName]")).to_be_visible()
    enter(page, "newcomer")
    sees(page, "This server requires one for @newcomer.")
    set_up(page, own_folder, password=None)
    expect(page.locator("#open-title")).to_have_text(olga.name)
    write(page, "Hello")
    expect(message(page, "Hello")).to_be_visible()


@pytest.mark.slow
def test_the_demand_outlives_a_reload_and_can_be_left(
    own: Server, tabs: Tabs, own_folder: Path
) -> None:
    """The secret stays the one that the app has, until the user signs out."""
    ada = Member(own.sites[0])
    require(own, "all")
    page = tabs.open(own.url)
    secrets = set()
    for is_reloaded in (False, True):
        enter(page, ada.name)
        uri = scanned(page, own_folder)
        secrets.add(secret_in(uri))
        if is_reloaded:
            reload(page)
            assert scanned(page, own_folder) == uri
        press(page, "Sign out")
        if is_reloaded:
            confirm(page)
        expect(page.locator("#welcome")).to_be_visible()
    assert len(secrets) == 2
    require(own, "nobody")
    assert len(ada.get("/v1/devices")["devices"]) == 1

    require(own, "all")
    enter(page, ada.name)
    expect(page.locator(".pairing")).to_be_visible()
    reload(page)
    set_up(page, own_folder)
    is_listed(page)
    expect(page.locator("#demand")).to_have_count(0)


@pytest.mark.slow
@pytest.mark.parametrize("is_reloaded", [False, True], ids=["open", "reloaded"])
def test_an_open_page_keeps_its_outbox_drafts_and_keys(
    own: Server, tabs: Tabs, screens: Screens, own_folder: Path, is_reloaded: bool
) -> None:
    """It asks the server for nothing while it waits."""
    tabs.expected.append("status of 403")
    pair = Pair(own.sites[0])
    turn_on(pair.bob)
    pair.bob.tell(pair.secret, "Before")
    page = pair.open(tabs)
    expect(message(page, "Before")).to_be_visible()
    page.context.set_offline(True)
    write(page, "Unsent")
    page.fill("#text", "A draft")
    require(own, "all")
    pair.bob.tell(pair.secret, "Meanwhile")
    page.clock.install()
    page.context.set_offline(False)
    expect(page.locator(".pairing")).to_be_visible()
    if is_reloaded:
        reload(page)
        expect(page.locator(".pairing")).to_be_visible()
    screens.look(page, "demand-in-session")

    page.evaluate("left.length = 0")
    sockets: list[object] = []
    page.on("websocket", lambda socket: sockets.append(socket))
    page.clock.run_for("05:00")
    page.locator("#demand h1").press("x")
    page.keyboard.press("Control+k")
    expect(page.locator("#search")).to_be_hidden()
    assert (pair.left(), sockets) == ([], [])

    set_up(page, own_folder)
    for text in ("Before", "Meanwhile", "Unsent"):
        expect(message(page, text)).to_be_visible()
    expect(page.locator("#text")).to_have_value("A draft")


@pytest.mark.slow
def test_all_tabs_follow_the_requirement(own: Server, tabs: Tabs, own_folder: Path) -> None:
    """One that has ended lets them go on, and so does a setup in either tab."""
    tabs.expected.append("status of 403")
    ada = Member(own.sites[0])
    ada.group(title="Garden")
    first = tabs.sign_in(ada)
    second = first.context.new_page()
    second.goto(own.url)
    is_listed(second)

    def expect_demands(count: int) -> None:
        for page in (first, second):
            expect(page.locator("#demand .pairing")).to_have_count(count)

    require(own, "all")
    expect_demands(1)
    require(own, "nobody")
    second.evaluate("dispatchEvent(new Event('focus'))")
    expect_demands(0)
    require(own, "all")
    expect_demands(1)

    secret = secret_in(scanned(first, own_folder))
    first.fill(".factor [type=password]", PASSWORD)
    submit_code(first, code_of(secret))
    spares = spare_codes(first)
    second.evaluate("dispatchEvent(new Event('focus'))")
    expect(second.locator("#demand")).to_have_count(0)
    assert spare_codes(first) == spares
    press(first, "I have saved them")
    row(first, "Garden").click()
    write(first, "Tulips")
    expect(row(second, "Tulips")).to_be_visible()


# ---- operators ----


@pytest.mark.slow
def test_an_operator_requires_it_and_removes_one(
    own: Server, tabs: Tabs, screens: Screens, own_folder: Path
) -> None:
    """The requirement meets the operator first."""
    tabs.expected.append("status of 403")
    olga = new_operator(own)
    ada = Member(olga.site, olga.site.register(displayName="Ada"))
    turn_on(ada)
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Accounts")
    marked = page.locator("#pages li", has_text="Second factor")
    expect(marked.locator("b")).to_have_text(["Ada"])
    screens.look(page, "accounts")
    press(page, "Ada", "Remove second factor")
    sees(page, "Remove the second factor of Ada?")
    screens.look(page, "remove")
    assert olga.site.sign_in(ada.name, PASSWORD).status == 403
    confirm(page)
    expect(marked).to_have_count(0)
    assert olga.site.sign_in(ada.name, PASSWORD).status == 201

    press(page, "Second factor")
    whom = page.get_by_label("Who must have a second factor")
    expect(whom).to_have_value("nobody")
    whom.select_option(label="Operators")
    sees(page, "This applies at once, also to you.")
    screens.look(page, "requirement")
    assert "secondFactorRequired" not in olga.get("/admin/settings")
    press(page, "Save")
    expect(page.locator("#demand h1")).to_be_focused()
    set_up(page, own_folder)
    go_to(page, "Settings", "Second factor", "Turn off")
    sees(page, "you must set up a new one at once")
    go_to(page, "Server", "Second factor")
    expect(whom).to_have_value("operators")
