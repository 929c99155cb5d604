"""The web client's pages for accounts, friends, groups, own settings and operators."""

import time
from contextlib import closing

import pytest
from conftest import Serve
from people import PASSWORD, Site
from playwright.sync_api import expect
from provider import Provider
from rooms import Caller, Member, new_operator
from screens import Screens
from servers import ROOT, Server, wait_until
from tabs import Tabs, confirm, enter, go_to, handed_out, press, row, sees, switch, write

pytestmark = pytest.mark.slow


def test_profile_and_privacy(site: Site, tabs: Tabs) -> None:
    """What is set on the pages reaches the server."""
    ada = Member(site)
    page = tabs.sign_in(ada)
    go_to(page, "Settings")
    page.set_input_files("#pages [type=file]", ROOT / "docs" / "images" / "web-client.png")
    expect(page.locator("#me img")).to_have_js_property("naturalWidth", 320)
    press(page, "Remove")
    expect(page.locator(".avatar img")).to_have_count(0)
    page.locator("#pages").get_by_label("Your name").fill("<i>Ada</i>")
    press(page, "Save", "Privacy", "Show when I am here")
    page.get_by_label("Who may begin a conversation").select_option("Friends")
    page.get_by_label("Who may add me").select_option("Nobody")
    wanted = {"lastSeenVisibility": "NOBODY", "whoMayWrite": "FRIENDS", "whoMayAdd": "NOBODY"}
    wait_until(lambda: wanted.items() <= ada.get("/v1/me/account").items(), "the settings")
    expect(page.locator("#me")).to_have_accessible_name("<i>Ada</i>: settings and more")


def test_the_offer_of_encryption_stands_below_the_list_and_ends_on_all_devices(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Earlier, it pushed a phone's conversations halfway down, and came again on each device."""
    ada, ben = Member(site), Member(site)
    ben.say(ben.direct(ada), "Hello")
    phone = tabs.sign_in(ada, phone=True)
    sees(phone, "Set up encryption?")
    screens.look(phone, "offer")
    box = row(phone, "Hello").bounding_box()
    assert box and box["y"] < 844 * 0.27
    press(phone, "Not now")
    wait_until(lambda: bool(ada.get("/v1/me/account").get("encryptionOffered")), "the answer")
    assert not ada.get("/v1/me/account").get("operator")
    laptop = tabs.sign_in(ada)
    go_to(laptop, "Settings", "Encryption")  # By now the page knows that the server encrypts.
    expect(laptop.locator("#offer .silent")).to_have_count(1)
    expect(laptop.get_by_text("Set up encryption?")).to_have_count(0)


def test_an_owner_revokes_the_link_of_an_admin(server: Server, site: Site, tabs: Tabs) -> None:
    """Also an owner who may not invite."""
    ada, ben = Member(site), Member(site)
    room = ada.group(title="Choir")
    ada.add(room, ben, "ADMIN")
    Caller(site, server.operator_token).manage(ben, "make-admin")
    code = ben.invite(conversation=room)
    page = tabs.sign_in(ada)
    row(page, "Choir").click()
    press(page, "Details", "Links to this group")
    expect(page.locator("#pages li")).to_contain_text([ben.name])
    press(page, "Revoke")
    confirm(page)
    sees(page, "No invitation is open.")
    assert site.call("GET", f"/v1/invites/{code}").status == 404


def test_the_settings_show_the_use_of_the_quota(serve: Serve, tabs: Tabs) -> None:
    """In the units of files."""
    ada = Member(serve("--user-quota", "100").sites[0])
    ada.upload(bytes(12_000), "application/octet-stream")
    page = tabs.sign_in(ada)
    go_to(page, "Settings", "Your data")
    sees(page, "Uploaded files take 12 kB of 105 MB.")


def test_devices_are_signed_out(site: Site, tabs: Tabs) -> None:
    """One from the list, the rest by a new password."""
    ada = Member(site)
    page, lost = tabs.sign_in(ada), tabs.sign_in(ada)
    go_to(page, "Devices")
    notes = page.locator("#pages li small")
    expect(notes).to_contain_text(["In use now", "Signed in today at", "Signed in today at"])
    press(page, "Sign out")
    sees(lost, "This device was signed out")
    expect(page.locator("#pages li")).to_have_count(2)
    press(page, "Password")
    page.get_by_label("Current password").fill("a wrong one")
    page.get_by_label("New password").fill("another sentence")
    tabs.expected.append("403")
    press(page, "Change password")
    sees(page, "That is not your current password.")
    page.get_by_label("Current password").fill(PASSWORD)
    press(page, "Change password")
    expect(page.locator("#toast")).to_contain_text("1 other device signed out")


def test_devices_tell_their_last_use(site: Site, tabs: Tabs) -> None:
    """Three weeks later, by the page's clock."""
    page = tabs.sign_in(Member(site))
    page.clock.set_fixed_time(time.time() + 21 * 86_400)
    go_to(page, "Devices")
    expect(page.locator("#pages li small")).to_contain_text(["In use now", "3 weeks ago, since"])


def test_friends_and_blocks_change_while_one_looks(site: Site, tabs: Tabs) -> None:
    """Requests and answers arrive without a reload, and a block outlasts one."""
    ada, ben = Member(site), Member(site)
    asker, asked = tabs.sign_in(ada), tabs.sign_in(ben, phone=True)
    go_to(asker, "People")
    asker.get_by_label("Find people by name").fill(ben.name[:-2])
    press(asker, ben.name, "Add as a friend")
    standing = asker.locator("#pages li em")
    expect(standing).to_have_text("Request sent")
    press(asked, "1 friend request", "Accept")
    expect(standing).to_have_text("Friend")
    expect(asked.locator("#pages .avatar.here")).to_be_visible()
    press(asked, ada.name, "Block")
    confirm(asked)
    sees(asker, "Nothing found")
    asked.reload()
    go_to(asked, "People", ada.name, "Unblock")
    sees(asked, "people you block appear here")


def test_people_opens_with_friends_and_then_colleagues(site: Site, tabs: Tabs) -> None:
    """Each stands there once, and nobody with whom the user shares nothing."""
    ada, zoe, ben, cleo, _ = (
        Member(site, site.register(displayName=name))
        for name in ("Ada", "Zoe", "Ben", "Cleo", "Dan")
    )
    ada.befriend(zoe)
    ada.group(zoe, cleo, ben)
    ada.group(ben)
    page = tabs.sign_in(ada)
    expect(page.locator("#list .last").first).to_contain_text("Ben")
    go_to(page, "People")
    expect(page.locator("#pages li b")).to_have_text(["Zoe", "Ben", "Cleo"])


def test_an_open_group_in_which_admins_write(site: Site, tabs: Tabs) -> None:
    """A stranger reads before joining, and has a composer only as an admin."""
    ada, ben = Member(site), Member(site)
    title = f"News {ada.name}"
    room = ada.group(title=title)
    ada.say(room, "Among us")
    owner, reader = tabs.sign_in(ada), tabs.sign_in(ben, phone=True)
    row(owner, title).click()
    press(owner, "Details", "Open group")
    confirm(owner)
    expect(switch(owner, "Open group")).to_be_checked()
    press(owner, "Only admins write")
    ada.say(room, "For all")
    go_to(reader, "Open groups")
    reader.get_by_label("Find a group").fill(title)
    press(reader, title)
    expect(reader.locator("#dialog .body")).to_have_text(["For all"])
    confirm(reader)
    sees(reader, "Only admins can write")
    expect(reader.locator("#composer")).to_be_hidden()
    press(owner, ben.name, "Make admin")
    write(reader, "Thank you")
    sees(owner, "Thank you")
    press(owner, ben.name, "Remove from the group")
    confirm(owner)
    sees(reader, "no longer a member of this group")
    press(owner, "Add people")
    owner.get_by_label("Name or user name").fill(ben.name)
    confirm(owner)
    sees(reader, "Only admins can write")


def test_a_link_to_a_group_for_somebody_with_an_account(server: Server, tabs: Tabs) -> None:
    """They sign in and are asked; once the link is revoked, it says so."""
    tabs.expected.append("status of 404")
    olga = new_operator(server)
    olga.group(title="Board")
    owner = tabs.sign_in(olga)
    row(owner, "Board").click()
    press(owner, "Details", "Invite with a link")
    owner.get_by_label("For how many people").clear()
    confirm(owner)
    link = handed_out(owner)
    page = tabs.open(link)
    press(page, "I have an account")
    enter(page, Member(olga.site).name)
    press(page, "Join")
    expect(page.locator("#open-title")).to_have_text("Board")
    go_to(owner, "Settings", "Invitations")
    sees(owner, "Used 1 time")
    press(owner, "Revoke")
    confirm(owner)
    page.goto(link)
    sees(page, "no longer works")


def test_own_settings_reach_the_other_device(site: Site, tabs: Tabs) -> None:
    """Pinned, muted, marked unread and archived."""
    ada, ben = Member(site), Member(site)
    ada.group(title="Old")
    ben.say(ben.group(ada, title="Loud"), "Hey")
    here, there = tabs.sign_in(ada), tabs.sign_in(ada)

    def choose(title: str, *actions: str) -> None:
        row(here, title).click(button="right")
        press(here, *actions)

    names = there.locator("#list .name")
    expect(names).to_have_text(["Loud", "Old"])
    choose("Old", "Pin")
    expect(names).to_have_text(["Old", "Loud"])
    expect(there).to_have_title("• Magpie")
    choose("Loud", "Mute", "Mute")
    expect(there).to_have_title("Magpie")
    choose("Old", "Mark unread")
    expect(there.get_by_label("marked unread")).to_be_visible()
    row(here, "Old").click()
    expect(there.get_by_label("marked unread")).to_be_hidden()
    choose("Loud", "Archive")
    expect(here.locator("#toast")).to_have_text("“Loud” is in the archive")
    expect(names).to_have_text(["Old"])
    there.reload()
    press(there, "Archive (1)")
    expect(names).to_have_text(["Loud"])


def test_a_draft_follows_but_overwrites_no_typing(site: Site, tabs: Tabs) -> None:
    """It goes everywhere once it is sent."""
    ada = Member(site)
    room = ada.group(title="Plans")
    here, there = tabs.sign_in(ada), tabs.sign_in(ada)
    row(here, "Plans").click()
    here.fill("#text", "We could")
    row(there, "Draft: We could").click()
    expect(there.locator("#text")).to_have_value("We could")

    here.context.set_offline(True)
    here.fill("#text", "We could walk")
    ada.change("PATCH", f"/v1/conversations/{room}/mine", {"draft": "Or swim", "pinned": True})
    expect(there.locator("#text")).to_have_value("Or swim")
    here.context.set_offline(False)
    expect(row(here, "Plans").get_by_label("pinned")).to_be_visible()
    for page in (here, there):
        expect(page.locator("#text")).to_have_value("We could walk")
    here.click("#send")
    expect(there.locator("#text")).to_have_value("")


def test_the_server_page(serve: Serve, tabs: Tabs) -> None:
    """Status, rules for newcomers, and the life of an account that the operator adds."""
    tabs.expected.append("status of 40")
    olga = new_operator(serve())
    olga.change("PATCH", f"/v1/conversations/{olga.group(title='Lobby')}", {"open": True})
    page = tabs.sign_in(olga)
    wait_until(lambda: olga.get("/admin/server")["usedBytes"] != "0", "a reading of the disk", 120)
    go_to(page, "Server")
    status = olga.get("/admin/server")
    for text in (status["version"], "B used", *(words[1:] for words in status["warnings"])):
        sees(page, text)
    press(page, "Newcomers", "Members may invite", "Add a group", "Lobby")
    press(page, "Accounts", "Add an account")
    page.locator("#dialog").get_by_label("User name").fill("ben")
    confirm(page)
    password = handed_out(page)
    ben = tabs.open(olga.site.url)
    enter(ben, "ben", password)
    expect(row(ben, "Lobby")).to_be_visible()
    go_to(ben, "Settings", "Invitations", "Invite people")

    def decide(action: str) -> None:
        press(page, "@ben", action)
        confirm(page)

    decide("Make operator")
    go_to(ben, "Server")
    sees(ben, "Storage")
    decide("End operator rights")
    decide("Sign out")
    sees(ben, "This device was signed out")
    decide("Disable")
    enter(ben, "ben", password)
    sees(ben, "This account is closed")
    decide("Enable")
    enter(ben, "ben", password)
    expect(row(ben, "Lobby")).to_be_visible()


def test_accounts_are_paged_and_searched(serve: Serve, tabs: Tabs) -> None:
    """Guests are the quickest way to more accounts than one page holds."""
    olga = new_operator(serve("--rate-limits", "off"))
    terms = {"conversation": olga.group(), "uses": 0, "guestUntilMs": 3_600_000}
    code = olga.change("POST", "/v1/invites", terms)["code"]
    for number in range(55):
        olga.change("POST", "/v1/guests", {"invite": code, "displayName": f"Visitor{number}"})
    page = tabs.sign_in(olga)
    go_to(page, "Server", "Accounts", "Show more")
    expect(page.locator("#pages li")).to_have_count(56)
    page.get_by_label("Find an account").fill("visitor54")
    expect(page.locator("#pages li b")).to_have_text(["Visitor54"])


def test_the_organisations_sign_in(serve: Serve, tabs: Tabs) -> None:
    """A refusal is told; a known person gets an account without a password."""
    tabs.expected.append("status of 404")  # the provider's page has no icon
    with closing(Provider()) as provider:
        provider.add("ada")
        url = serve(*provider.options(), "--registration", "closed").url
        page = tabs.open(f"{url}/#oidc-error=Call%20this%20number", phone=True)
        sees(page, "did not begin in this tab")
        for login, outcome in (
            ("nobody", "#auth-error:not([hidden])"),
            ("ada", "#list[aria-busy=false]"),
        ):
            press(page, "Sign in with Club")
            page.get_by_label("Login").fill(login)
            page.get_by_role("button", name="Continue").click()
            expect(page.locator(outcome)).to_be_attached()
            assert page.url == f"{url}/"
        go_to(page, "Settings")
        pages = [
            "Profile",
            "Notifications",
            "Quiet hours",
            "Looks",
            "Devices",
            "Encryption",
            "Privacy",
            "Your data",
        ]
        expect(page.locator("#pages nav a")).to_have_text(pages)
