"""Webhooks and bots in the web client: their pages, labels, links and commands.

With --screenshots, each screen is pictured light and dark, wide and narrow.
"""

import json
import re
import secrets
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from conftest import Serve
from encrypting import SWITCH, add_member, message, open_conversation, open_details
from keyholders import Keyholder
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Caller, Member, new_operator
from servers import Server, wait_until
from tabs import Tabs, confirm, front, go_to, press, row, sees, switch, write

pytestmark = pytest.mark.slow

Shoot = Callable[[Page, str], None]
ADDRESS = "https://alerts.example.org/silence?" + "matcher=disk&" * 30 + "end"
# The page may notify, is not looked at, and notes what it would show.
NOTIFIED = """() => {
  window.notified = [];
  document.hasFocus = () => false;
  navigator.serviceWorker.getRegistration = async () => undefined;
  window.Notification = class {
    static permission = "granted";
    constructor(title, { body, tag, data }) {
      Object.assign(this, { tag, data });
      notified.push([title, body]);
    }
    close() {}
  };
}"""


@pytest.fixture
def shoot(request: pytest.FixtureRequest, screenshots: Path) -> Shoot:
    """Takes four pictures of a screen, if pictures are kept."""

    def take(page: Page, name: str) -> None:
        size = page.viewport_size
        if not request.config.getoption("--screenshots") or not size:
            return
        for shape, width, height in (("wide", 1200, 700), ("narrow", 390, 760)):
            page.set_viewport_size({"width": width, "height": height})
            for scheme in ("dark", "light"):
                page.emulate_media(color_scheme="dark" if scheme == "dark" else "light")
                page.screenshot(path=screenshots / f"programs-{name}-{shape}-{scheme}.png")
        page.set_viewport_size(size)

    return take


class Bot(Caller):
    """A new bot, which calls /v1 with its token."""

    def __init__(self, server: Server, shown: str, *commands: str) -> None:
        self.name = f"{shown.lower()}.{secrets.token_hex(3)}"
        body = {"username": self.name, "displayName": shown, "commands": commands}
        made = Caller(server.sites[0], server.operator_token).change("POST", "/admin/bots", body)
        super().__init__(server.sites[0], made["token"])
        self.id = made["user"]["id"]

    def join(self, admin: Member, room: str) -> None:
        """Is added to a group."""
        admin.change("PUT", f"/v1/conversations/{room}/members/{self.id}", {"role": "MEMBER"})

    def say(self, room: str, text: str) -> None:
        """Posts a message in Slack's format."""
        body = {"channel": "C" + room.replace("-", "").upper(), "text": text}
        assert self.change("POST", "/api/chat.postMessage", body)["ok"]


class Receiver(HTTPServer):
    """A bot's events URL, which answers with `status`."""

    def __init__(self) -> None:
        self.status = 200
        self.events: list[Any] = []
        receiver = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                receiver.events.append(json.loads(body))
                self.send_response(receiver.status)
                self.send_header("Content-Length", "0")
                self.end_headers()

        super().__init__(("127.0.0.1", 0), Handler)
        self.host = f"127.0.0.1:{self.server_port}"


@pytest.fixture
def receiver() -> Iterator[Receiver]:
    """It ends with the test."""
    with Receiver() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def person(site: Site, shown: str) -> Member:
    """Somebody new."""
    return Member(site, site.register(displayName=shown))


def add_webhook(admin: Member, room: str, name: str) -> Any:
    """A new webhook, with its URL."""
    return admin.change("POST", f"/v1/conversations/{room}/webhooks", {"name": name})


def post(site: Site, url: str, text: str) -> int:
    """The status with which a webhook answers a message in Slack's format."""
    return site.call("POST", urlsplit(url).path, {"text": text}).status


def opened(tabs: Tabs, who: Member, title: str, *, phone: bool = False) -> Page:
    """A new tab with an open conversation."""
    page = tabs.sign_in(who, phone=phone)
    open_conversation(page, title)
    return page


def newest(who: Member, room: str, text: str) -> Any:
    """The newest message with a text, once the server has one."""

    def found() -> list[Any]:
        entries = who.get(f"/v1/conversations/{room}/entries")["entries"]
        return [e["message"] for e in entries if e.get("message", {}).get("text") == text]

    wait_until(lambda: bool(found()), f"the message {text!r}")
    return found()[-1]


def actions(page: Page) -> Locator:
    """What the open card offers."""
    return page.locator("#dialog .act")


def copied(page: Page, label: str) -> str:
    """A secret that the dialog shows, by way of its Copy button."""
    group = front(page).get_by_role("group", name=label)
    group.get_by_role("button", name="Copy").click()
    shown = group.get_by_role("textbox").input_value()
    assert page.evaluate("navigator.clipboard.readText()") == shown
    return shown


# ---- the webhooks of a group ----


@pytest.mark.parametrize("phone", [False, True], ids=["desktop", "phone"])
def test_an_admin_adds_tests_and_revokes_a_webhook(
    site: Site, tabs: Tabs, shoot: Shoot, phone: bool
) -> None:
    """The URL is shown once, and works until the question is answered with yes."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Operations")
    ada.add(room, ben, "ADMIN")
    page = opened(tabs, ben, "Operations", phone=phone)
    open_details(page)
    press(page, "Webhooks")
    sees(page, "There are no webhooks.")
    press(page, "Add a webhook")
    front(page).get_by_label("Name").fill("<b>Alerts</b>")
    page.keyboard.press("Enter")
    url = front(page).get_by_label("Webhook URL").input_value()
    press(page, "Send a test")
    expect(front(page).get_by_role("status")).to_have_text("The test message is in the group.")
    newest(ada, room, "This is a test. The webhook works.")
    if not phone:
        shoot(page, "url")
    press(page, "Copy")
    assert page.evaluate("navigator.clipboard.readText()") == url
    press(page, "Close")
    expect(page.locator("#pages li")).to_contain_text(re.compile("<b>Alerts</b>Added by .Ben."))
    assert url.split("/")[-1] not in page.content()
    if not phone:
        shoot(page, "webhooks")

    press(page, "Revoke <b>Alerts</b>", "Cancel")
    assert post(site, url, "Still here") == 200
    press(page, "Revoke <b>Alerts</b>")
    confirm(page)
    sees(page, "There are no webhooks.")
    expect(page.locator("#pages section h2")).to_be_focused()
    assert post(site, url, "Gone") == 404


def test_refusals_leave_the_dialogs_of_webhooks_open(site: Site, tabs: Tabs) -> None:
    """A failed test does not take the URL away, and the 21st webhook gets the server's reason."""
    ada = person(site, "Ada")
    room = ada.group(title="Operations")
    path = f"/v1/conversations/{room}/webhooks"
    page = opened(tabs, ada, "Operations")
    tabs.expected += ["404", "409"]
    open_details(page)
    press(page, "Webhooks", "Add a webhook")
    front(page).get_by_label("Name").fill("Alerts")
    confirm(page)
    ada.change("DELETE", f"{path}/{ada.get(path)['webhooks'][0]['id']}")
    press(page, "Send a test")
    sees(page, "This webhook was revoked.")
    expect(front(page).get_by_label("Webhook URL")).to_have_value(re.compile("/hooks/"))

    for number in range(20):
        add_webhook(ada, room, f"Hook {number}")
    press(page, "Close", "Add a webhook")
    front(page).get_by_label("Name").fill("One more")
    page.click("#dialog-ok")
    reason = ada.call("POST", path, {"name": "One more"}).json()["detail"]
    expect(page.locator("#dialog-error")).to_contain_text(reason[1:])


def test_members_are_not_offered_webhooks(site: Site, tabs: Tabs) -> None:
    """The offer comes with the role."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Operations")
    details = open_details(opened(tabs, ben, "Operations"))
    expect(details.get_by_role("heading", name="Members")).to_be_visible()
    expect(details.get_by_role("button", name="Webhooks")).to_have_count(0)
    ada.add(room, ben, "ADMIN")
    expect(details.get_by_role("button", name="Webhooks")).to_be_visible()


# ---- the Server page ----


def test_an_operator_manages_a_bot(
    serve: Serve, tabs: Tabs, receiver: Receiver, shoot: Shoot
) -> None:
    """From its secrets through changes and tests to a new token."""
    server = serve("--rate-limits", "off", "--bot-host", receiver.host)
    olga, site = new_operator(server), server.sites[0]
    page = tabs.sign_in(olga)
    tabs.expected += ["400", "409"]
    go_to(page, "Server", "Bots")
    sees(page, "There are no bots.")
    press(page, "Add a bot")
    front(page).get_by_label("Name", exact=True).fill("Deployer")
    front(page).get_by_label("User name").fill("deployer")
    front(page).get_by_label("Events URL").fill(f"http://{receiver.host}/events")
    front(page).get_by_label("Commands").fill("/deploy, status /undo")
    shoot(page, "new-bot")
    confirm(page)
    sees(page, f"{site.url}/api/")
    shoot(page, "secrets")
    token = copied(page, "Bot token")
    assert copied(page, "App token").startswith("xapp-")
    assert copied(page, "Signing secret")
    assert Caller(site, token).get("/api/auth.test")["user"] == "deployer"
    press(page, "Close")
    expect(page.locator("#pages li")).to_contain_text("Bot · @deployer")
    assert token not in page.content()
    shoot(page, "bots")

    receiver.status = 500
    press(page, "Deployer")
    shoot(page, "bot")
    press(page, "Send a test", "Send")
    expect(page.locator("#dialog-error")).to_contain_text("500")
    receiver.status = 200
    confirm(page)
    expect(page.locator("#toast")).to_have_text("Deployer has answered")
    assert [event["type"] for event in receiver.events] == ["url_verification"] * 2

    press(page, "Deployer", "Change")
    front(page).get_by_label("Name", exact=True).fill("Shipper")
    front(page).get_by_label("Events URL").fill("")
    front(page).get_by_label("Commands").fill(f"/deploy /ship /{'x' * 2000}")
    page.click("#dialog-ok")
    expect(page.locator("#dialog-error")).to_be_visible()
    front(page).get_by_label("Commands").fill("/deploy /ship")
    confirm(page)
    expect(page.locator("#pages li button")).to_be_focused()
    [bot] = olga.get("/admin/bots")["bots"]
    assert bot["user"]["displayName"] == "Shipper" and not bot.get("eventsUrl")
    assert sorted(bot["commands"]) == ["/deploy", "/ship"]

    page.keyboard.press("Enter")
    expect(actions(page)).to_have_text(["Change", "Manage account", "New token"])
    press(page, "New token")
    confirm(page)
    assert Caller(site, copied(page, "Bot token")).get("/api/auth.test")["ok"]
    assert Caller(site, token).get("/api/auth.test")["error"] == "invalid_auth"

    press(page, "Close", "Accounts")
    expect(page.locator("#pages li", has_text="Shipper")).to_contain_text("Bot · @deployer")
    press(page, "Shipper")
    expect(actions(page)).to_have_text(["Disable", "Delete"])


def test_an_operator_pages_through_all_webhooks(serve: Serve, tabs: Tabs, shoot: Shoot) -> None:
    """Revoking one keeps the pages that were read."""
    server = serve("--rate-limits", "off")
    olga, ada = new_operator(server), person(server.sites[0], "Ada")
    urls: dict[str, str] = {}
    while not olga.get("/admin/webhooks").get("cursor"):
        assert len(urls) < 300
        room = ada.group(title="Operations")
        for name in [f"Hook {len(urls) + number}" for number in range(20)]:
            urls[name] = add_webhook(ada, room, name)["url"]
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Webhooks")
    rows = page.locator("#pages li")
    expect(rows.first).to_contain_text(re.compile(r"In .Operations.\. Added by .Ada."))
    shoot(page, "all-webhooks")
    press(page, "Show more")
    expect(rows).to_have_count(len(urls))
    name = rows.last.locator("b").inner_text()
    press(page, f"Revoke {name}")
    confirm(page)
    expect(rows).to_have_count(len(urls) - 1)
    assert post(server.sites[0], urls[name], "Gone") == 404


# ---- programs among people ----


def test_programs_are_labelled_and_offered_only_what_they_can_do(
    server: Server, site: Site, tabs: Tabs, shoot: Shoot
) -> None:
    """A webhook that has a person's name does not pass for that person."""
    ada, ben, bot = person(site, "Ada"), person(site, "Ben"), Bot(server, "Deployer")
    room = ada.group(ben, title="Operations")
    bot.join(ada, room)
    url = add_webhook(ada, room, "Benny")["url"]
    ben.say(room, "From a person")
    bot.say(room, "From a bot")
    assert post(site, url, "From a webhook") == 200
    page = opened(tabs, ada, "Operations")
    expect(page.locator("#entries .who")).to_have_text(["Ben", "Deployer Bot", "Benny Bot"])
    expect(message(page, "From a webhook")).to_have_accessible_name(re.compile(r"Benny \(Bot\), "))

    page.fill("#text", "@be")
    expect(page.locator("#offers b")).to_have_text(["Ben"])
    for text, called in (
        (f"@benny @{bot.name} @.. hello", {bot.id}),
        ("@everybody hello", {ada.id, ben.id}),
    ):
        write(page, text)
        assert set(newest(ada, room, text)["mentions"]) == called

    members = open_details(page).locator(".people")
    expect(members.locator("li", has_text="Deployer")).to_contain_text(f"Bot · @{bot.name}")
    expect(members.locator("li", has_text="Benny").locator("small")).to_have_text("Bot")
    shoot(page, "members")
    members.get_by_role("button", name="Deployer").click()
    removal = ["Report", "Remove from the group"]
    expect(actions(page)).to_have_text(["Write", "Make admin", "Block", *removal])
    press(page, "Close")
    members.get_by_role("button", name="Benny").click()
    expect(actions(page)).to_have_text(removal)
    assert "undefined" not in page.inner_text("body")
    press(page, "Remove from the group")
    sees(page, "Its URL stops working")
    confirm(page)
    assert post(site, url, "Gone") == 404

    go_to(page, "People")
    page.get_by_label("Find people by name").fill(bot.name)
    press(page, f"Bot · @{bot.name}", "Write")
    expect(page.locator("#open-state")).to_have_text("Bot")
    expect(page.locator("#list [aria-selected=true] .bot")).to_have_text("Bot")
    shoot(page, "direct")


def test_programs_hold_back_no_tick(server: Server, site: Site, tabs: Tabs) -> None:
    """A message is delivered once all people have it."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Operations")
    Bot(server, "Deployer").join(ada, room)
    add_webhook(ada, room, "Alerts")
    seq = ada.say(room, "Good morning")
    page = opened(tabs, ada, "Operations")
    expect(message(page, "Good morning").get_by_label("sent")).to_be_visible()
    with ben.connect() as live:
        live.ask({"mark": {"marks": [{"conversation": room, "delivered": seq}]}})
        expect(message(page, "Good morning").get_by_label("delivered")).to_be_visible()


def test_programs_and_encryption_are_not_offered_together(
    server: Server, site: Site, tabs: Tabs
) -> None:
    """Whoever types a bot's whole name learns why it is not in the list."""
    ada, bot = Keyholder(site).set_up(), Bot(server, "Deployer")
    room = ada.group(title="Plain")
    ada.encrypted_group(title="Secret")
    page = opened(tabs, ada, "Plain")
    open_details(page)
    expect(switch(page, SWITCH)).to_be_visible()
    bot.join(ada, room)
    expect(switch(page, SWITCH)).to_have_count(0)

    open_conversation(page, "Secret")
    details = open_details(page)
    expect(details.get_by_role("heading", name="Members")).to_be_visible()
    expect(details.get_by_role("button", name="Webhooks")).to_have_count(0)
    add_member(page, bot.name)
    expect(page.locator("#dialog-error")).to_have_text("Bots cannot join an encrypted group.")
    expect(front(page).get_by_role("checkbox")).to_have_count(0)


# ---- links ----


def test_only_programs_hide_an_address_behind_a_label(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """What a program writes stays text, and its links stay as they are once it is revoked."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Operations")
    webhook = add_webhook(ada, room, "Alerts")
    hostile = "&lt;img src=x onerror=alert(1)&gt; [run](javascript:alert(1))"
    assert post(site, webhook["url"], f"<{ADDRESS}|[FIRING:1] Disk> is full\n{hostile}") == 200
    ada.change("DELETE", f"/v1/conversations/{room}/webhooks/{webhook['id']}")
    ben.say(room, "See [your bank](https://example.org/trap)")
    page = opened(tabs, ada, "Operations")
    alert = message(page, "is full")
    expect(alert.get_by_role("link")).to_have_text(["[FIRING:1] Disk"])
    for attribute in ("href", "title"):
        expect(alert.get_by_role("link")).to_have_attribute(attribute, ADDRESS)
    expect(alert).to_contain_text("<img src=x onerror=alert(1)> [run](javascript:alert(1))")
    expect(alert.locator(".who")).to_have_text("Alerts Bot")
    link = message(page, "See").get_by_role("link")
    expect(link).to_have_text(["your bank (https://example.org/trap)"])
    for place in (message(page, "See"), row(page, "Operations")):
        expect(place).to_contain_text("See your bank (https://example.org/trap)")
    shoot(page, "links")


def test_short_forms_of_a_message_show_its_labels(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """The address is longer than a preview and than the server's snippet."""
    ada = person(site, "Ada")
    room = ada.group(title="Operations")
    url = add_webhook(ada, room, "Alerts")["url"]
    page = opened(tabs, ada, "Operations")
    page.evaluate(NOTIFIED)
    assert post(site, url, f"<{ADDRESS}|Disk> is overflowing, <{ADDRESS}|silence> it") == 200
    line = "Disk is overflowing, silence it"
    expect(row(page, "Operations").locator(".last")).to_have_text(f"Alerts: {line}")
    expect(page.locator("#heard")).to_have_text(f"Alerts (Bot): {line}")
    wait_until(lambda: bool(page.evaluate("notified")), "a notification")
    assert page.evaluate("notified") == [["Operations", f"Alerts (Bot): {line}"]]

    message(page, "overflowing").hover()
    press(page, "Reply")
    expect(page.locator("#about .cut")).to_have_text(line)
    write(page, "On it")
    expect(message(page, "On it").locator(".quote .cut")).to_have_text(line)

    wait_until(lambda: bool(ada.hits("overflowing")), "the index")
    page.keyboard.press("Control+k")
    page.fill("#query", "overflowing")
    hit = page.locator(".hit.message")
    expect(hit.locator(".found")).to_have_text(line)
    expect(hit.locator("mark")).to_have_text("overflowing")
    expect(hit).to_contain_text("Alerts (Bot)")
    shoot(page, "search")


# ---- commands ----


def test_the_composer_completes_commands(
    server: Server, site: Site, tabs: Tabs, shoot: Shoot
) -> None:
    """It asks the server once for each first slash, and only where a bot is."""
    ada = person(site, "Ada")
    room = ada.group(title="Operations")
    ada.group(title="Lunch")
    Bot(server, "Deployer", "/deploy", "/status").join(ada, room)
    Bot(server, "Doctor", "/diagnose").join(ada, room)
    page = opened(tabs, ada, "Lunch")
    asked: list[str] = []
    page.on("request", lambda one: asked.append(one.url) if one.url.endswith("/bots") else None)
    offers = page.locator("#offers").get_by_role("option")
    for title, text in (("Lunch", "/d"), ("Operations", "and /d")):
        open_conversation(page, title)
        page.locator("#text").press_sequentially(text)
        page.keyboard.press("Enter")
        expect(message(page, text)).to_be_visible()

    page.keyboard.type("/")
    expect(offers.locator("b")).to_have_text(["/deploy", "/diagnose", "/status"])
    expect(offers.first).to_contain_text("Deployer (Bot)")
    shoot(page, "commands")
    page.keyboard.type("D")
    expect(offers).to_have_count(2)
    page.keyboard.press("ArrowDown")
    expect(page.locator("#text")).to_have_attribute("aria-activedescendant", "offer-1")
    page.keyboard.press("Enter")
    expect(page.locator("#text")).to_have_value("/diagnose ")
    expect(offers).to_have_count(0)
    assert asked == [f"{site.url}/v1/conversations/{room}/bots"]

    phone = opened(tabs, ada, "Operations", phone=True)
    phone.fill("#text", "/s")
    phone.get_by_role("option", name="/status").tap()
    expect(phone.locator("#text")).to_have_value("/status ")
