"""The owner of a group decides in the web client who reads its past."""

import pytest
from encrypting import open_conversation, set_up, turn_on
from people import Site
from playwright.sync_api import expect
from screens import Screens
from tabs import Tabs, confirm, press, sees, switch, write
from talks import opened, person, stored

pytestmark = pytest.mark.slow


def test_an_owner_opens_the_past_and_members_see_it_without_a_reload(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Nothing opens before the answer, and members are offered nothing."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(title="Garden")
    ada.say(room, "Before")
    ada.add(room, ben)
    ada.say(room, "After")
    owner, member = opened(tabs, ada, "Garden"), opened(tabs, ben, "Garden")
    for page in (owner, member):
        press(page, "Details")
    sees(member, "Newcomers read only what is said after they join.")
    expect(member.get_by_role("button", name="Open the past")).to_have_count(0)
    owner.get_by_role("button", name="Open the past").scroll_into_view_if_needed()
    screens.look(owner, "details")
    press(owner, "Open the past")
    sees(owner, "can then read every message and file")
    screens.look(owner, "question")
    expect(member.locator("#entries .msg .body")).to_have_text(["After"])
    confirm(owner)
    for page in (owner, member):
        expect(page.locator("#entries .event").last).to_contain_text("Ada opened the past")
        sees(page, "Newcomers can read from the first message.")
    expect(owner.get_by_role("button", name="Open the past")).to_have_count(0)
    expect(member.locator("#entries .msg .body")).to_have_text(["Before", "After"])


def test_an_encrypted_group_does_not_offer_its_past(site: Site, tabs: Tabs) -> None:
    """The offer goes when the encryption begins."""
    ada = person(site, "Ada")
    ada.group(person(site, "Ben").set_up(), title="Secret")
    page = tabs.sign_in(ada)
    set_up(page)
    open_conversation(page, "Secret")
    turn_on(page)
    if not page.locator("#details").is_visible():
        press(page, "Details")
    expect(switch(page, "Only admins")).to_be_visible()
    expect(page.get_by_role("button", name="Open the past")).to_have_count(0)


@pytest.mark.parametrize("choice", ["Open group", "Open history"])
def test_a_new_group_can_be_open_from_its_first_message(
    site: Site, tabs: Tabs, screens: Screens, choice: str
) -> None:
    """Only the first choice lets a stranger in."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    page = tabs.sign_in(ada)
    page.click("#new-direct")
    press(page, "New group")
    page.get_by_label("Name of the group").fill("Garden")
    switch(page, choice).click()
    screens.look(page, f"new-{choice.split()[1]}")
    confirm(page)
    expect(page.locator("#entries .event").last).to_contain_text("read from the first message")
    write(page, "The first")
    [room] = ada.listed()
    stored(ada, room, "The first")
    assert (ben.status("POST", f"/v1/groups/{room}/join") < 300) == (choice == "Open group")
    ada.add(room, ben)
    stored(ben, room, "The first")
