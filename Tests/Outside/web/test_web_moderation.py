"""What admins, owners and operators do in the web client, and how people find their way in."""

import json
import shlex
import subprocess
import uuid

import pytest
from bots import Bot
from conftest import Serve
from pairs import Pair
from people import PASSWORD, Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member, named, new_operator
from screens import Screens
from servers import BINARIES, Server, wait_until
from tabs import (
    Tabs,
    confirm,
    enter,
    go_to,
    has_its_files,
    is_listed,
    press,
    row,
    sees,
    switch,
    write,
)
from talks import message
from week import STORED

pytestmark = pytest.mark.slow

SHELVES = ("conversations", "histories", "extents", "drafts", "outbox", "pushed")


def agree(page: Page, question: str) -> None:
    """Says yes to a question whose safe answer has the focus."""
    expect(page.locator("#dialog")).to_contain_text(question)
    expect(page.locator("#dialog-cancel")).to_be_focused()
    confirm(page)


def menu_of(page: Page, text: str) -> Locator:
    """Opens the menu of a message."""
    message(page, text).locator(".text").click(button="right")
    expect(page.get_by_role("menuitem", name="Copy link")).to_be_visible()
    return page.locator(".menu > [role=menuitem]")


def shelf(page: Page, person: Member) -> str:
    """All that the device keeps of conversations."""
    return "".join(page.evaluate(STORED, [person.id, name]) for name in SHELVES)


def follow(page: Page, room: str, seq: int) -> None:
    """Enters the address of a message."""
    page.evaluate("(hash) => { location.hash = hash; }", f"{room}/{seq}")


# ---- erasing and reports ----


def test_an_admin_erases_the_message_of_another(site: Site, tabs: Tabs, screens: Screens) -> None:
    """A plain member is not offered that."""
    olga, ada, tom = Member(site), Member(site), named(site, "Tom")
    room = olga.group(ada, tom, title="Hut")
    seq = tom.say(room, "Spam")
    page = tabs.sign_in(ada)
    row(page, "Hut").click()
    expect(menu_of(page, "Spam").filter(has_text="Erase")).to_have_count(0)
    page.keyboard.press("Escape")
    olga.add(room, ada, "ADMIN")
    page.click("#open-head")
    sees(page, "Change name, picture and description")
    expect(menu_of(page, "Spam").filter(has_text="Erase")).to_have_count(1)
    press(page, "Erase for everyone")
    screens.look(page, "erase")
    agree(page, "Erase this message of Tom for everyone?")
    sees(page, "You erased a message")
    assert tom.entry(room, seq)["message"]["erased"]


def test_an_operators_erasure_lowers_the_unread_count(serve: Serve, tabs: Tabs) -> None:
    """The page has not loaded the message."""
    server = serve("--rate-limits", "off")
    olga, ada, tom = new_operator(server), Member(server.sites[0]), Member(server.sites[0])
    room = tom.group(ada, title="Hut")
    seqs = [tom.say(room, "Spam") for _ in range(90)]
    report = {"user": tom.id, "reason": "Spam", "conversation": room, "seq": seqs[0]}
    ada.change("POST", "/v1/reports", report)
    page = tabs.sign_in(ada)
    expect(row(page, "Hut").get_by_text("90", exact=True)).to_be_visible()
    [found] = olga.get("/admin/reports")["reports"]
    olga.change("DELETE", f"/admin/reports/{found['id']}/message")
    expect(row(page, "Hut").get_by_text("89", exact=True)).to_be_visible()


def test_reports_are_seen_and_keep_their_text(serve: Serve, tabs: Tabs, screens: Screens) -> None:
    """Faults 7 and 6."""
    server = serve("--rate-limits", "off")
    olga, pair = new_operator(server), Pair(server.sites[0])
    oma, tom = pair.ann, pair.bob
    page = tabs.open(server.url)
    page.clock.install()
    page.reload()
    enter(page, olga.name)
    is_listed(page)

    def report(room: str, seq: int, **more: str) -> None:
        body = {"user": tom.id, "reason": "Rude", "conversation": room, "seq": seq, **more}
        oma.change("POST", "/v1/reports", body)

    seqs = [tom.say(pair.plain, text) for text in ("<b>Erased</b>", "Edited", "Still there")]
    expect(page.locator("#reports-wait")).to_be_attached()
    for seq in seqs:
        report(pair.plain, seq)
    report(pair.secret, tom.tell(pair.secret, "Whisper"), text="Whisper")
    tom.erase(pair.plain, seqs[0])
    tom.edit(pair.plain, seqs[1], "Harmless")
    page.clock.fast_forward(60_000)
    expect(page.locator("#toast")).to_have_text("4 reports are waiting")
    expect(page.locator("#me")).to_have_accessible_description("4 reports are waiting")
    screens.look(page, "count")
    page.reload()
    expect(page.locator("#reports-wait")).to_have_text("4")
    expect(page.locator("#toast")).to_be_empty()

    go_to(page)
    expect(page.get_by_role("menuitem", name="Server")).to_have_text("Server4")
    screens.look(page, "menu")
    press(page, "Server", "Reports")
    reports = page.locator(".report")
    kept = ["<b>Erased</b>", "Edited", "Whisper"]
    expect(reports.locator("blockquote")).to_have_text(kept)
    expect(reports.filter(has_text="Edited").first).to_contain_text("Harmless")
    expect(reports.filter(has_text="cannot be verified").locator("blockquote")).to_have_text(
        "Whisper"
    )
    expect(reports.get_by_role("button", name="Erase message")).to_have_count(3)
    screens.look(page, "reports")
    reports.filter(has_text="Whisper").scroll_into_view_if_needed()
    screens.look(page, "quote")

    reports.filter(has_text="Still there").get_by_role("button", name="Erase message").click()
    agree(page, "The report stays open.")
    expect(reports.locator("blockquote", has_text="Still there")).to_be_visible()
    assert oma.entry(pair.plain, seqs[2])["message"]["erased"]
    press(page, "Close report")
    expect(page.locator("#pages nav .count")).to_have_text("3")


# ---- handing over and deleting ----


def test_an_owner_hands_a_group_over(site: Site, tabs: Tabs, screens: Screens) -> None:
    """Not to somebody who has left meanwhile."""
    ada, ben, eve = Member(site), named(site, "Ben"), named(site, "Eve")
    room = ada.group(ben, eve, title="Hut")
    ben.say(room, "Rude")
    page = tabs.sign_in(ada)
    row(page, "Hut").click()
    menu_of(page, "Rude")
    press(page, "Report")
    sees(page, "which only operators see, is kept until the report is closed or 30 days old")
    screens.look(page, "report")
    press(page, "Cancel")

    page.click("#open-head")
    press(page, "Hand the group over")
    expect(page.locator("#dialog .head b")).to_have_text(["Ben", "Eve"])
    screens.look(page, "new-owner")
    eve.remove(room, eve)
    press(page, "Eve", "Hand over")
    sees(page, "Eve has left the group.")
    press(page, "Cancel", "Hand the group over", "Ben")
    screens.look(page, "hand-over")
    agree(page, "Hand “Hut” over to Ben?")
    assert ben.roles(room) == {ada.id: "ADMIN", ben.id: "OWNER"}
    expect(page.get_by_role("button", name="Delete this group")).to_have_count(0)


def test_a_deleted_group_leaves_every_device(site: Site, tabs: Tabs, screens: Screens) -> None:
    """The owner's, a member's two tabs, and one that was offline with unsent words."""
    tabs.expected += ["status of 404", "Push API in incognito"]
    ada, ben = named(site, "Ada"), Member(site)
    room, other = ada.group(ben, title="Hut"), ada.group(ben, title="Choir")
    seq = ada.say(room, "Soup at six")
    owner, first, away = tabs.sign_in(ada), tabs.sign_in(ben), tabs.sign_in(ben, phone=True)
    first.context.grant_permissions(["notifications"])
    second = first.context.new_page()
    second.goto(f"{site.url}/#{other}")
    for page in (owner, first, away):
        row(page, "Hut").click()
        expect(message(page, "Soup at six")).to_be_visible()
    expect(row(second, "Hut")).to_be_visible()
    has_its_files(first)
    first.evaluate(
        """async ([tag, seq]) =>
          (await navigator.serviceWorker.ready).showNotification("Hut", { tag, data: { seq } })""",
        [room, seq + 1],
    )
    shown = "async () => (await (await navigator.serviceWorker.ready).getNotifications()).length"
    wait_until(lambda: first.evaluate(shown) == 1, "the notification")
    wait_until(lambda: "Soup" in shelf(away, ben) and "Soup" in shelf(first, ben), "the copies")
    away.context.set_offline(True)
    write(away, "Unsent words")
    away.fill("#text", "Draft words")
    wait_until(lambda: all(w in shelf(away, ben) for w in ("Unsent", "Draft")), "the words")

    owner.click("#open-head")
    press(owner, "Delete this group")
    screens.look(owner, "delete")
    agree(owner, "for all 2 members")
    expect(owner.locator("#toast")).to_have_text("“Hut” was deleted")
    sees(first, "Ada deleted it for everyone")
    screens.look(first, "deleted")
    away.context.set_offline(False)
    sees(away, "What you had not sent there is gone too.")
    for page in (owner, first, second, away):
        expect(page.locator("#list .name")).to_have_text(["Choir"])
        expect(page.locator("#list-left")).to_be_hidden()
    expect(first.locator("#open")).to_be_hidden()
    expect(second.locator("#open-title")).to_have_text("Choir")
    wait_until(lambda: first.evaluate(shown) == 0, "the end of the notification")
    devices = ((owner, ada), (first, ben), (away, ben))
    wait_until(lambda: all(room not in shelf(*device) for device in devices), "empty shelves")

    follow(second, room, seq)
    sees(second, "It was deleted for everyone")
    expect(second.locator("#open-title")).to_have_text("Choir")


def test_a_closed_page_drops_what_was_deleted(site: Site, tabs: Tabs) -> None:
    """An encrypted group with its draft and its keys, and a group that the user had left."""
    pair = Pair(site)
    ann, bob = pair.ann, pair.bob
    bob.tell(pair.secret, "Whisper")
    ann.remove(pair.plain, ann)
    page = pair.open(tabs)
    sees(page, "Whisper")
    page.fill("#text", "Draft words")

    def kept() -> str:
        return shelf(page, ann) + str(page.evaluate(STORED, [f"encryption-{ann.id}", "keyEpochs"]))

    traces = (pair.secret, pair.plain, "Draft words", '"keyEpochs"')
    wait_until(lambda: all(trace in kept() for trace in traces), "the copies")
    page.goto("about:blank")
    for room in (pair.secret, pair.plain):
        bob.change("DELETE", f"/v1/conversations/{room}")
    page.goto(site.url)
    expect(page.locator("#toast")).to_contain_text("“Secret” was deleted")
    wait_until(lambda: not any(trace in kept() for trace in traces), "an empty shelf")
    expect(page.locator("#list .row")).to_have_count(0)
    expect(page.locator("#list-left")).to_be_hidden()


def test_a_conversation_with_a_deleted_account_is_deleted(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Not before the account is."""
    ada, ben = Member(site), named(site, "Ben")
    room = ada.direct(ben)
    ben.say(room, "Farewell")
    page = tabs.sign_in(ada, phone=True)
    row(page, "Ben").click()
    page.click("#open-head")
    sees(page, "Export")
    expect(page.get_by_role("button", name="Delete this conversation")).to_have_count(0)
    ben.change("DELETE", "/v1/me", {"password": PASSWORD})
    press(page, "Delete this conversation")
    screens.look(page, "delete-direct")
    agree(page, "yours and theirs")
    sees(page, "Conversations appear here.")
    assert ada.get(f"/v1/conversations/{room}")["deleted"]


# ---- open groups ----


def test_a_link_leads_into_an_open_group(site: Site, tabs: Tabs, screens: Screens) -> None:
    """Also for a former member; and a dead link leaves the conversation open."""
    tabs.expected.append("status of 404")
    ada, ben = Member(site), named(site, "Ben")
    direct, room = ada.direct(ben), ben.group(title="Birders")
    ben.configure(room, open=True)
    seq = [ben.say(room, f"Bird {number}") for number in range(70)][9]
    ben.say(direct, f"{site.url}/#{room}/{seq}")
    page = tabs.sign_in(ada)
    row(page, "Ben").click()
    page.locator("#entries .text a").click()
    expect(page.locator("#dialog-title")).to_have_text("Birders")
    expect(page.locator("#dialog [aria-current]")).to_contain_text("Bird 9")
    expect(page.locator("#dialog [aria-current]")).to_be_in_viewport()
    screens.look(page, "preview")
    page.go_back()
    expect(page.locator("#dialog")).to_be_hidden()

    for dead in (ben.group(title="Private"), str(uuid.uuid4())):
        follow(page, dead, 1)
        sees(page, "You are not in it")
        press(page, "Close")
        expect(page.locator("#open-title")).to_have_text("Ben")
        assert page.url.endswith(direct)

    page.locator("#entries .text a").click()
    press(page, "Join")
    expect(message(page, "Bird 9")).to_be_focused()
    ada.remove(room, ada)
    sees(page, "You are no longer a member")
    follow(page, room, ben.say(room, "A hoopoe"))
    press(page, "Join")
    expect(message(page, "A hoopoe")).to_be_focused()


def test_the_box_finds_open_groups(site: Site, tabs: Tabs, screens: Screens) -> None:
    """Enter waits for the server's answer."""
    ada, ben = Member(site), Member(site)
    word = f"w{uuid.uuid4().hex[:8]}"
    ben.group(title=f"{word} closed")
    ben.configure(ben.group(title=f"The {word} club"), open=True)
    page = tabs.sign_in(ada)
    page.keyboard.press("Control+k")
    page.keyboard.type(word)
    expect(page.locator(".hit.place b")).to_have_text([f"The {word} club"])
    screens.look(page, "box")
    page.fill("#query", "")
    page.keyboard.type(f"{word}\n")
    press(page, "Join")
    expect(page.locator("#open-title")).to_have_text(f"The {word} club")


# ---- a new server ----


def run(server: Server, command: str) -> str:
    """What a command of the page prints for the user ada."""
    words = shlex.split(command.replace("NAME", "ada"))[1:]
    where = ["--url", server.url, "--data", str(server.data)]
    return subprocess.check_output([BINARIES / "magpie", *words, *where], text=True)


@pytest.mark.parametrize("mode", ["open", "invite"])
def test_the_first_visitor_is_told_how_to_begin(
    serve: Serve, tabs: Tabs, screens: Screens, mode: str
) -> None:
    """The commands on the page work, and nothing else makes an operator."""
    server = serve("--registration", mode)
    assert server.operator_token
    page = tabs.open(server.url)
    expect(page.locator("#auth-steps")).to_contain_text("Nobody has an account")
    expect(page.locator("#auth-title")).to_have_text("Welcome to Magpie")
    screens.look(page, f"first-{mode}")
    assert page.locator("#auth").evaluate("(form) => form.scrollHeight <= form.clientHeight")
    commands = page.locator("#auth-steps code").all_inner_texts()
    password = PASSWORD if mode == "open" else run(server, f"{commands[0]} --json")
    if mode != "open":
        password = json.loads(password)["password"]
    enter(page, "ada", password)
    expect(page.locator("#first-run code")).to_have_text("magpie admin user make-admin ada")
    screens.look(page, f"last-step-{mode}")
    ada = Member(server.sites[0], server.sites[0].sign_in("ada", password))
    assert not ada.get("/v1/me/account").get("operator")
    run(server, commands[-1])
    go_to(page, "Server")
    expect(page.locator("#first-run code")).to_have_count(0)
    assert "empty" not in ada.get("/v1/registration")


def test_the_server_page_mends_what_it_warns_of(serve: Serve, tabs: Tabs, screens: Screens) -> None:
    """It ends open registration, and makes a backup or says that it could not."""
    server = serve()
    olga = new_operator(server)
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Status")
    backup = page.locator("#pages li", has_text="Last backup")
    (server.data / "backups").write_text("in the way")
    press(page, "Back up now")
    sees(page, "No backup was made.")
    sees(page, "backup failed")
    (server.data / "backups").unlink()
    press(page, "Back up now")
    sees(page, "A backup is being made.")
    sees(page, "The backup is complete.")
    expect(backup).to_contain_text("today at")
    expect(page.get_by_text("backup failed")).to_have_count(0)
    screens.look(page, "status")

    press(page, "Go to Newcomers")
    switch(page, "Newcomers need an invitation").click()
    sees(page, "Registration is by invitation")
    screens.look(page, "newcomers")
    assert olga.site.register().status == 403
    switch(page, "Newcomers need an invitation").click()
    sees(page, "Registration is open")
    assert olga.site.register().status == 201


def test_an_invited_person_needs_no_friend_request(
    server: Server, tabs: Tabs, screens: Screens
) -> None:
    """The inviter's first screen shows who has come, and the next link."""
    olga = new_operator(server)
    host = tabs.sign_in(olga)
    field = host.locator(".invite .field")
    link = field.inner_text()
    page = tabs.open(link)
    sees(page, "begin as friends")
    page.fill("[name=displayName]", "Ben Okri")
    enter(page, f"{olga.name}.2")
    expect(page.locator("#open-title")).to_have_text(olga.name)
    expect(row(host, "Ben Okri")).to_be_visible()
    sees(host, "Ben Okri is here now.")
    expect(field).not_to_have_text(link)
    expect(host.locator("#requests")).to_be_hidden()
    assert [one["state"] for one in olga.get("/v1/friends")["friends"]] == ["FRIENDS"]
    assert len(olga.get("/v1/invites")["invites"]) == 1
    screens.look(host, "arrival")
    press(host, "Write")
    expect(host.locator("#open-title")).to_have_text("Ben Okri")


@pytest.mark.slow
def test_disabling_names_the_secrets_that_end(serve: Serve, tabs: Tabs, screens: Screens) -> None:
    """And the operator can keep them."""
    server = serve()
    olga, ada = new_operator(server), Member(server.sites[0])
    olga.manage(ada, "make-admin")
    bot = Bot(ada, username="robin")
    ada.change("POST", f"/v1/conversations/{ada.group(title='Ops')}/webhooks", {"name": "Alerts"})
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Accounts")
    press(page, f"@{ada.name}", "End operator rights")
    page.get_by_label("Keep them working").check()
    confirm(page)
    assert bot.api("auth.test")["ok"]
    press(page, f"@{ada.name}", "Disable")
    expect(page.locator("#dialog li")).to_have_text(
        ["the token of the bot @robin", "the webhook “Alerts” in “Ops”"]
    )
    screens.look(page, "known-secrets")
    confirm(page)
    assert not bot.api("auth.test")["ok"]
