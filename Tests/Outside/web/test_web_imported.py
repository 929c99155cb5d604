"""Imported accounts in the web client: their links, those who have not come yet, and guests."""

from pathlib import Path

import pytest
from conftest import Serve
from imports import chat, company
from keeping import magpie
from playwright.sync_api import expect
from rooms import Caller, Member
from screens import Screens
from tabs import Tabs, claim, confirm, front, go_to, handed_out, press, row, sees

pytestmark = pytest.mark.slow


def test_an_operator_sees_whose_account_a_link_gives_away(
    serve: Serve, tabs: Tabs, screens: Screens, own_folder: Path
) -> None:
    """The list of accounts and the conversation say that the person has not come yet."""
    server = serve()
    site = server.sites[0]
    olga = Member(site)
    Caller(site, server.operator_token).manage(olga, "make-admin")
    options = ["--as", f"Olga={olga.name}", "--url", server.url, "--data", server.data]
    magpie("import", chat(own_folder, 13, "Olga", "Roth"), *options)
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Invitations")
    sees(page, "(@roth)")
    screens.look(page, "invitations")
    expect(front(page)).not_to_contain_text("New accounts")
    front(page).get_by_text("The account of").click()
    sees(page, "with all its conversations and their history")
    screens.look(page, "link")

    go_to(page, "Server", "Accounts")
    expect(page.locator("#pages li", has_text="Roth")).to_contain_text("Not claimed yet")
    press(page, "Roth")
    sees(page, "@roth · Not claimed yet")
    screens.look(page, "account")
    press(page, "Make link")
    confirm(page)
    code = handed_out(page).rpartition("=")[2]
    page.goto(server.url)
    row(page, "Roth").click()
    expect(page.locator("#open-state")).to_have_text("has not signed in yet")
    screens.look(page, "conversation")
    assert Member(site, site.register(invite=code)).name == "roth"
    page.reload()
    expect(page.locator("#open-title")).to_contain_text("Roth")
    expect(page.locator("#open-state")).not_to_contain_text("has not signed in yet")


def test_a_guest_is_offered_nothing_that_is_refused(
    serve: Serve, tabs: Tabs, screens: Screens, own_folder: Path
) -> None:
    """A refused request would fail the test."""
    server = serve()
    export = company(own_folder, "mira", "bob", "agnes")
    magpie("import", export, "--open-public", "--yes", "--url", server.url, "--data", server.data)
    page = claim(tabs, Caller(server.sites[0], server.operator_token), "agnes")
    expect(page.locator("#new-direct")).to_be_hidden()
    row(page, "customer").click()
    press(page, "Details")
    sees(page, "has not signed in yet")
    screens.look(page, "guest")
    page.keyboard.press("Control+k")
    page.fill("#query", "customer")
    expect(page.locator("#hits")).to_contain_text("mira")
    expect(front(page).get_by_text("Open groups")).to_be_hidden()


def test_a_newcomer_is_led_to_the_open_groups(
    serve: Serve, tabs: Tabs, screens: Screens, own_folder: Path
) -> None:
    """Each says what it is for, and the hint goes once it has served."""
    server = serve()
    export = company(own_folder, "mira", "bob", "agnes", general="general")
    magpie("import", export, "--open-public", "--yes", "--url", server.url, "--data", server.data)
    page = tabs.sign_in(Member(server.sites[0]))
    hint = page.get_by_role("button", name="Find groups to join")
    expect(hint).to_be_visible()
    expect(row(page, "general")).to_be_visible()
    screens.look(page, "hint")
    hint.click()
    group = page.locator("#pages li", has_text="All about customer matters")
    expect(group).to_be_visible()
    screens.look(page, "open-groups")
    group.get_by_role("button", name="Join", exact=True).click()
    expect(row(page, "customer")).to_be_visible()
    expect(page.locator("#list-groups")).to_be_hidden()
