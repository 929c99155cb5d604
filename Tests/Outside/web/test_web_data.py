"""The web client when data expires, leaves the server, comes into it, or goes back to a backup."""

import zipfile
from pathlib import Path

import pytest
from conftest import Serve, StartNodes
from exports import whatsapp
from media_files import PICTURE
from people import PASSWORD, Site
from playwright.sync_api import Page, WebSocket, expect
from rooms import Caller, Member, named
from servers import magpie, wait_until
from tabs import NO_SERVER, Tabs, confirm, go_to, has_its_files, is_listed, press, row, sees, write
from talks import message
from week import STORED

pytestmark = pytest.mark.slow

DAY = 86_400


def stored(page: Page, person: Member) -> str:
    """The conversations and their entries as IndexedDB has them."""
    names = ("histories", "conversations")
    return "".join(page.evaluate(STORED, [person.id, name]) for name in names)


def await_stored(page: Page, person: Member, text: str) -> None:
    """Waits until a text is in IndexedDB."""
    wait_until(lambda: text in stored(page, person), f"{text!r} on the device")


def await_dropped(page: Page, person: Member, text: str) -> None:
    """Waits until it no longer is."""
    wait_until(lambda: text not in stored(page, person), f"{text!r} has left the device")


# ---- retention ----


def test_admins_choose_how_long_things_are_kept(serve: Serve, tabs: Tabs) -> None:
    """Within the operator's limit, and after a warning if it shortens. Members only see it."""
    server = serve()
    operator = Caller(server.sites[0], server.operator_token)
    ada, ben = named(operator.site, "Ada"), Member(operator.site)
    room = ada.group(ben, title="Garden")
    operator.change("PUT", "/admin/retention", {"maximum": {"files": {"seconds": 10 * DAY}}})
    admin, member = tabs.sign_in(ada), tabs.sign_in(ben)
    for page in (admin, member):
        row(page, "Garden").click()
        press(page, "Details")
        expect(page.locator(".kept small")).to_have_text(["No time limit", "10 days"])
    expect(member.locator(".kept button")).to_have_count(0)

    texts, files = (admin.locator("#dialog select").nth(index) for index in range(2))
    press(admin, "Change")
    offered = ["10 days", "1 week", "1 day", "Until everyone has read it (10 days at most)"]
    expect(files.locator("option")).to_have_text(offered)
    texts.select_option("1 week")
    press(admin, "Save")
    sees(admin, "applies to earlier messages too")
    assert "text" not in ada.get(f"/v1/conversations/{room}")["retention"]
    confirm(admin)
    sees(member, "Ada changed how long things are kept. Messages: 1 week. Files: 10 days")
    expect(member.locator(".kept small")).to_have_text(["1 week", "1 week"])

    press(admin, "Change")
    texts.select_option("1 year")
    press(admin, "Save")
    expect(member.locator(".kept small")).to_have_text(["1 year", "10 days"])

    operator.change("PUT", f"/admin/retention/exempt/{room}")
    for place in (".kept", "#entries"):
        expect(admin.locator(place)).to_contain_text("has switched expiry off here")
    expect(admin.locator(".kept button")).to_have_count(0)


def test_expired_messages_leave_the_page_and_the_device(site: Site, tabs: Tabs) -> None:
    """Also a device that was away. The conversation keeps its place, and nothing is unread."""
    ada, ben = Member(site), named(site, "Ben")
    room = ben.group(ada, title="Ben")
    with ben.connect() as live:
        for number in range(150):
            live.write(room, f"Secret {number}")
        live.attempt("edit", conversation=room, target=152, text="Secret, edited")
        live.attempt("pin", conversation=room, target=152)
    wait_until(lambda: bool(ada.hits("edited")), "the edit in the index")
    ada.say(ada.group(title="Newer"), "Hello")
    asked: list[str] = []
    here, away = tabs.sign_in(ada, on_request=lambda one: asked.append(one.url)), tabs.sign_in(ada)
    for page in (here, away):
        row(page, "Ben").click()
        await_stored(page, ada, "Secret")
    away.context.set_offline(True)
    here.keyboard.press("Control+k")
    here.fill("#query", "edited")
    expect(here.locator("#hits .message")).to_have_count(1)

    ben.configure(room, retention={"text": {"seconds": 2}})
    expect(here.locator("#hits .message")).to_have_count(0)
    here.keyboard.press("Escape")
    away.context.set_offline(False)
    for page in (here, away):
        expect(page.locator("#entries > *").first).to_have_text("Earlier messages have expired")
        expect(page.locator("#entries")).to_contain_text("Messages: 2 seconds")
        expect(page.locator(".msg, #list .count")).to_have_count(0)
        expect(page.locator("#list .name")).to_have_text(["Newer", "Ben"])
        assert "Secret" not in page.content()
        await_dropped(page, ada, "Secret")
    press(here, "Details", "Pinned")
    sees(here, "Nothing is pinned")
    assert not [url for url in asked if "00000000-0000" in url]

    ben.configure(room, retention={"text": {}})
    ben.say(room, "A new start")
    frames: list[str | bytes] = []

    def listen(socket: WebSocket) -> None:
        socket.on("framesent", lambda frame: frames.append(frame))

    fresh = tabs.sign_in(ada)
    fresh.on("websocket", listen)
    fresh.reload()
    row(fresh, "Ben").click()
    expect(fresh.locator("#entries > *").first).to_have_text("Earlier messages have expired")
    expect(fresh.locator(".msg .body")).to_have_text(["A new start"])
    assert frames and not [frame for frame in frames if '"before"' in str(frame)]


def test_expired_files_leave_their_text(site: Site, tabs: Tabs) -> None:
    """And the list still shows the last message, on a new device too."""
    ada = Member(site)
    room = ada.group(title="Garden")
    for text, name in (("", "rose.png"), ("The tulips", "tulip.png")):
        ada.say(room, text, (ada.upload(PICTURE.read_bytes())["blob"], name))
    page = tabs.sign_in(ada)
    row(page, "Garden").click()
    expect(page.locator("#entries .pics")).to_have_count(2)
    await_stored(page, ada, "tulip.png")
    ada.configure(room, retention={"files": {"seconds": 2}})
    ada.say(room, "Lovely")
    expect(page.locator("#entries .pics")).to_have_count(0)
    expect(page.locator(".msg")).to_contain_text(["A file has expired", "The tulips", "Lovely"])
    await_dropped(page, ada, ".png")
    for one in (page, tabs.sign_in(ada)):
        expect(row(one, "Garden").locator(".last")).to_have_text("You: Lovely")


# ---- out and in ----


def test_all_data_or_one_conversation_is_downloaded(site: Site, tabs: Tabs) -> None:
    """As an archive, without leaving the page."""
    ada = Member(site)
    ada.say(ada.group(title="Garden"), "Tulips")
    ada.say(ada.group(title="Choir"), "Altos")
    page = tabs.sign_in(ada)

    def download(name: str) -> bytes:
        with page.expect_download() as event:
            press(page, name)
        assert event.value.suggested_filename.endswith(".zip")
        with zipfile.ZipFile(event.value.path()) as archive:
            return b"".join(archive.read(one) for one in archive.namelist())

    row(page, "Garden").click()
    press(page, "Details")
    one = download("Export")
    assert b"Tulips" in one and b"Altos" not in one
    go_to(page, "Settings", "Your data")
    whole = download("Download my data")
    assert b"Tulips" in whole and b"Altos" in whole


def test_an_imported_account_is_claimed(serve: Serve, tabs: Tabs, own_folder: Path) -> None:
    """Its user name is fixed, and its history is there with the old dates."""
    server = serve()
    magpie("import", whatsapp(own_folder).path, "--yes", "--url", server.url, "--data", server.data)
    operator = Caller(server.sites[0], server.operator_token)
    accounts = operator.get("/admin/users")["accounts"]
    (name,) = (one["user"]["username"] for one in accounts if "Jörg" in one["user"]["displayName"])
    page = tabs.open(operator.change("POST", f"/admin/users/{name}/invite")["url"])
    sees(page, "Your history is here, Jörg Weiß")
    expect(page.locator("[name=username]")).to_have_value(name)
    expect(page.locator("[name=username]")).not_to_be_editable()
    page.get_by_label("Your name").fill("Jörg")
    page.get_by_label("Password").fill(PASSWORD)
    press(page, "Open my history")
    row(page, "Hütte").click()
    sees(page, "Bin dabei")
    expect(page.locator(".msg.mine")).to_contain_text("Wer kommt")
    expect(page.locator(".day", has_text="2024").first).to_be_attached()
    expect(page.locator("#me")).to_have_accessible_name("Jörg: settings and more")


# ---- backups ----


def test_a_page_follows_its_server_back_to_a_backup(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path
) -> None:
    """It forgets what came later, keeps what was not sent, and stays signed in."""
    tabs.expected += [*NO_SERVER, "status of 404"]
    node = start_nodes(1).all[0]
    ada, ben = Member(node.site), Member(node.site)
    Caller(node.site, (node.data / "operator-token").read_text().strip()).manage(ada, "make-admin")
    room = ada.group(ben, title="Garden")
    ben.say(room, "In the backup")
    ada.change("PATCH", f"/v1/conversations/{room}/mine", {"draft": "An old draft"})
    choir = ada.group(title="Choir")
    page, closed = tabs.sign_in(ada), tabs.sign_in(ada)
    magpie("backup", "--url", node.site.url, "--data", node.data, "--out", own_folder / "backup")
    ada.change("PATCH", f"/v1/conversations/{choir}/mine", {"draft": "Saved after the backup"})
    for number in range(3):
        ben.say(room, f"Lost {number}")
    ben.say(ben.group(ada, title="Later"), "Lost with its group")
    go_to(page, "Server")
    expect(page.locator("#pages li", has_text="Last backup")).to_contain_text("today at")
    page.keyboard.press("Escape")
    for one in (page, closed):
        row(one, "Garden").click()
        await_stored(one, ada, "Lost 2")
    closed.goto("about:blank")
    has_its_files(page)

    node.kill()
    expect(page.locator("#banner")).to_be_visible()
    message(page, "Lost 0").press("r")
    expect(page.locator("#about")).to_be_visible()
    write(page, "From the outbox")
    page.fill("#text", "A new draft")
    magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
    node.data = own_folder / "restored"
    node.settings["data"] = str(node.data)
    node.restart()

    expect(page.locator(".msg[data-seq] .body")).to_have_text(["In the backup", "From the outbox"])
    ben.say(room, "With a seq that was used before")
    closed.goto(f"{node.site.url}/#{room}")
    said = ["In the backup", "From the outbox", "With a seq that was used before"]
    for one in (page, closed):
        is_listed(one)
        expect(one.locator(".msg .body")).to_have_text(said)
        expect(one.locator(".quote, #list-left:visible")).to_have_count(0)
        expect(one.locator("#list .name")).to_have_text(["Garden", "Choir"])
        expect(row(one, "Choir")).to_contain_text("Draft: Saved after the backup")
        expect(one.locator("#text")).to_have_value("A new draft")
        await_dropped(one, ada, "Lost")
