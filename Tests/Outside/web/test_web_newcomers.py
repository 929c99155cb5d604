"""What people meet first in the web client: invitations, the first page, and small habits."""

import io
import uuid
import wave

import pytest
from conftest import Serve
from media_files import PICTURE
from people import PASSWORD, Site
from playwright.sync_api import Locator, Page, Route, expect
from rooms import Member, named, new_operator
from screens import Screens
from servers import Server, wait_until
from tabs import Tabs, confirm, enter, go_to, press, row, sees, write
from talks import message

pytestmark = pytest.mark.slow


def edges(node: Locator) -> tuple[float, float, float, float]:
    """Left, top, right and bottom."""
    box = node.bounding_box()
    assert box
    return box["x"], box["y"], box["x"] + box["width"], box["y"] + box["height"]


def fits(page: Page, selector: str) -> bool:
    """Whether nothing that matches is cut off at its side."""
    script = "(all) => all.every((one) => one.scrollWidth <= one.clientWidth + 1)"
    return bool(page.locator(selector).evaluate_all(script))


# ---- coming in ----


def test_an_invitation_shows_the_group_and_whether_a_name_is_free(
    server: Server, tabs: Tabs
) -> None:
    """Its picture, some of its people, and what it is about."""
    tabs.expected.append("status of 409")
    olga = new_operator(server)
    others = [Member(olga.site) for _ in range(4)]
    room = olga.group(*others, title="Hut")
    for other in others:
        other.say(room, "Hello")
    olga.configure(room, avatar=olga.upload(PICTURE.read_bytes())["blob"], description="Soup.")
    page = tabs.open(f"{server.url}/#invite={olga.invite(conversation=room)}")
    expect(page.locator("#auth-lead")).to_have_text("5 people talk here. Soup.")
    expect(page.locator(".heads .avatar")).to_have_count(4)
    expect(page.locator(".cover img")).not_to_have_js_property("naturalWidth", 0)
    for name, verdict in (
        (olga.name, "is taken"),
        ("no spaces", "3 to 32 letters"),
        (f"{olga.name}.2", "This name is free"),
    ):
        page.fill("[name=username]", name)
        expect(page.locator("#auth-name")).to_contain_text(verdict)
    expect(page.locator("#auth-submit")).to_have_text("Join Hut")
    enter(page, f"{olga.name}.2")
    expect(page.locator("#open-title")).to_have_text("Hut")


def test_a_late_suggestion_does_not_land_in_what_is_typed(site: Site, tabs: Tabs) -> None:
    """On a slow line the code that suggests arrives when the newcomer is in the next field."""
    page = tabs.open(f"{site.url}/#signup")
    held: list[Route] = []
    page.route("**/name.js*", lambda route: held.append(route))
    page.fill("[name=displayName]", "Ben Okri")
    page.focus("[name=username]")
    wait_until(lambda: page.evaluate("true") and bool(held), "the request for the module")
    held[0].continue_()
    page.evaluate("async (url) => { await import(url); }", held[0].request.url)
    page.keyboard.type("ben")
    expect(page.locator("[name=username]")).to_have_value("ben")


def test_a_user_name_is_suggested(site: Site, tabs: Tabs) -> None:
    """Until the newcomer has typed their own."""
    page = tabs.open(f"{site.url}/#signup")
    page.fill("[name=displayName]", "Zoë O’Neill-Weiß")
    expect(page.locator("[name=username]")).to_have_value("zoe.oneill.weiss")
    expect(page.locator("#auth-name")).to_have_text("This name is free")
    page.fill("[name=username]", "zo zo")
    page.fill("[name=displayName]", "Zoë")
    expect(page.locator("#auth-name")).to_contain_text("3 to 32 letters")
    expect(page.locator("[name=username]")).to_have_value("zo zo")


def test_who_invites_learns_that_somebody_came(server: Server, tabs: Tabs) -> None:
    """By a link for several, before a word is written; a greeting then takes one click."""
    olga = new_operator(server)
    olga.invite(uses=10)
    host = tabs.sign_in(olga)
    sees(host, "0 of 10 used")
    page = tabs.open(host.locator(".invite .field").inner_text())
    sees(page, "gets a friend request from you")
    enter(page, f"{olga.name}.2")
    sees(host, "1 friend request")
    sees(host, "1 of 10 used")
    press(page, "How was your day?")
    expect(row(host, "How was your day?")).to_be_visible()


def test_an_open_server_is_shared_by_its_address(serve: Serve, tabs: Tabs) -> None:
    """For somebody who may not invite."""
    server = serve()
    page = tabs.sign_in(Member(server.sites[0]))
    press(page, "Copy link")
    assert page.evaluate("navigator.clipboard.readText()") == f"{server.url}/"


# ---- groups ----


def test_enter_ticks_people_before_it_makes_the_group(site: Site, tabs: Tabs) -> None:
    """Also for somebody who types without a pause, or a name that nobody has."""
    ada, ben, eve = Member(site), Member(site), Member(site)
    page = tabs.sign_in(ada)
    press(page, "New conversation", "New group")
    page.get_by_label("Name of the group").fill("Choir")
    box = page.get_by_label("Name or user name")
    box.press_sequentially(f"{ben.name[:-2]}\n{eve.name}\nnobody-at-all\n")
    expect(page.locator(".token")).to_have_count(2)
    expect(box).to_have_value("nobody-at-all")
    assert ada.listed() == []
    box.clear()
    box.press("Enter")
    expect(page.locator("#open-state")).to_have_text("3 members")


def test_the_details_of_a_group(site: Site, tabs: Tabs) -> None:
    """Links work, members are in order, and somebody who is added is seen to be here."""
    zoe, ada, ben, yan, eve = (named(site, name) for name in ("Zoe", "Ada", "Ben", "Yan", "Eve"))
    room = zoe.group(ada, ben, yan, title="Choir")
    zoe.add(room, yan, "ADMIN")
    zoe.configure(room, description="Notes at https://example.org/notes")
    page = tabs.sign_in(ben)
    row(page, "Choir").click()
    press(page, "Details")
    expect(page.locator("#details .face a")).to_have_attribute("href", "https://example.org/notes")
    expect(page.locator("#details .head b")).to_have_text(["Ben", "Zoe", "Yan", "Ada"])
    expect(page.locator(".does button")).to_have_text(["Mute", "Search", "Pinned"])
    with eve.connect():
        zoe.add(room, eve)
        sees(page, "5 members")
        eve.say(room, "Hello")  # until then, she shows herself only to friends
        expect(page.locator("#details li", has_text="Eve")).to_contain_text("Here now")
    zoe.add(room, ben, "ADMIN")
    expect(page.locator(".does button").last).to_have_text("Add")
    sees(page, "only operators make invitation links")
    press(page, "Copy the address for signing up")
    newcomer = tabs.open(page.evaluate("navigator.clipboard.readText()"))
    newcomer.fill("[name=displayName]", "Dora")
    enter(newcomer, f"{ben.name}.2")
    sees(newcomer, "Your place is ready")


# ---- messages ----


def test_a_newcomer_has_not_read_what_was_said_before(site: Site, tabs: Tabs) -> None:
    """Although the server's marks of a new member begin behind it."""
    ada, ben, cleo = Member(site), Member(site), named(site, "Cleo")
    room = ada.group(ben, title="Team")
    ada.say(room, "Before")
    ada.add(room, cleo)
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    message(page, "Before").locator(".bubble").click(button="right")
    press(page, "Who has read it")
    expect(page.locator("#dialog")).to_contain_text("It has not reached anybody else yet.")
    expect(page.locator("#entries .read")).to_have_count(0)


def test_pasted_names_of_emoji_are_sent_as_emoji(site: Site, tabs: Tabs) -> None:
    """Code, times and unknown names stay as they are."""
    ada = Member(site)
    ada.group(title="Team")
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    page.fill("#text", ":smi")
    expect(page.locator("#offers")).to_contain_text(":smile:")
    page.fill("#text", ":Smile: at 1:100:2, :nonesuch: `a :smile:` (:smile:) ok")
    page.click("#send")
    expect(page.locator(".msg .body")).to_have_text("😄 at 1:100:2, :nonesuch: a :smile: (😄) ok")


def test_a_quote_begins_no_thread_and_can_be_found(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """It stands in the conversation."""
    ada = Member(site)
    room = ada.group(title="Team")
    ada.say(room, "Soup?")
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    message(page, "Soup?").press("r")
    expect(page.locator("#about")).to_contain_text("Soup?")
    write(page, "Bread?")
    write(page, "Aside")
    expect(page.locator(".msg[data-seq]")).to_have_count(3)
    expect(page.locator(".to-thread")).to_have_count(0)
    message(page, "Soup?").first.press("Enter")
    expect(page.get_by_role("menuitem", name="Reply in thread")).to_be_visible()
    screens.look(page, "menu")
    press(page, "Find quotes of it")
    expect(page.locator("#details .body")).to_have_text(["Bread?"])
    screens.look(page, "quotes")


def test_keys_and_a_button_lead_through_unread_messages(site: Site, tabs: Tabs) -> None:
    """PageDown works from the composer, and @ leads to a mention."""
    ada, ben = Member(site), Member(site)
    room = ben.group(ada, title="Team")
    for number in range(90):
        body = {"cid": str(uuid.uuid4()), "text": f"Line {number}."}
        mentions = [ada.id] if number == 60 else []
        ben.change("POST", f"/v1/conversations/{room}/entries", {**body, "mentions": mentions})
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    expect(message(page, "Line 0.")).to_be_in_viewport()
    expect(message(page, "Line 18.")).not_to_be_in_viewport()
    page.locator("#text").press("PageDown")
    expect(message(page, "Line 18.")).to_be_in_viewport()
    press(page, "Go to the next mention")
    expect(message(page, "Line 60.")).to_be_in_viewport()
    expect(page.locator("#next-call")).to_be_hidden()


def test_a_message_is_forwarded_to_somebody_new_and_to_notes(site: Site, tabs: Tabs) -> None:
    """Neither conversation exists yet."""
    ada, ben = Member(site), named(site, "Ben Okri")
    ada.say(ada.group(title="Team"), "Soup")
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    message(page, "Soup").press("f")
    page.get_by_role("checkbox", name="Notes to yourself").click()
    page.get_by_label("Find a conversation").press_sequentially(f"{ben.name}\n\n")
    for title in ("Notes to yourself", "Ben Okri"):
        expect(row(page, title)).to_contain_text("Soup")


def test_forwarded_words_name_their_author(site: Site, tabs: Tabs) -> None:
    """The user's own go as they are. Conversations are ticked first, also by keys."""
    ada, ben = Member(site), named(site, "Ben Okri")
    ada.group(title="Family")
    room = ben.group(ada, title="Team")
    ben.say(room, "*Friday*\nor ```x\ny``` later")
    ada.say(room, "Fine")
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    message(page, "Friday").press("f")
    page.get_by_label("Find a conversation").press_sequentially("fam\n")
    expect(page.locator("#dialog .token")).to_have_count(1)
    page.keyboard.press("Enter")
    expect(page.locator("#toast")).to_have_text("Forwarded to Family")
    toast, composer = edges(page.locator("#toast")), edges(page.locator("#composer"))
    assert abs(toast[0] + toast[2] - composer[0] - composer[2]) < 4
    message(page, "Fine").press("f")
    page.get_by_label("Find a conversation").fill("fam")
    expect(page.locator("#dialog li")).to_have_count(1)
    page.keyboard.press("ArrowDown")
    expect(page.locator("#dialog .head")).to_be_focused()
    page.keyboard.press("Enter")
    page.get_by_role("checkbox", name="Team").click()
    expect(page.locator(".msg")).to_have_count(2)
    page.click("#dialog-ok")
    expect(page.locator("#toast")).to_have_text("Forwarded to Family and Team")
    expect(message(page, "Fine")).to_have_count(2)
    row(page, "Family").click()
    said = ["Forwarded from Ben Okri:", "Friday", "or", "later", "Fine"]
    expect(page.locator(".msg .body")).to_have_text(said)
    expect(page.locator(".quote-of-text .body")).to_have_text(["Friday", "or"])
    expect(page.locator(".msg pre")).to_have_text("x\ny")


def test_a_typed_name_counts_in_forwarding(site: Site, tabs: Tabs) -> None:
    """One that fits several is asked about; it is never passed over."""
    ada = Member(site)
    for title in ("Quince jam", "Quince pie"):
        ada.group(title=title)
    ada.say(ada.group(title="Team"), "Fine")
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    message(page, "Fine").press("f")
    page.get_by_role("checkbox", name="Team").click()
    page.get_by_label("Find a conversation").fill("quince")
    page.click("#dialog-ok")
    expect(page.locator("#dialog-error")).to_have_text("Choose a conversation.")
    page.get_by_label("Find a conversation").fill("quince p")
    page.click("#dialog-ok")
    expect(page.locator("#toast")).to_have_text("Forwarded to Team and Quince pie")


def test_dead_ends_say_how_to_go_on(site: Site, tabs: Tabs) -> None:
    """A blocked person's conversation, and a search for somebody without an account."""
    ada, ben = Member(site), named(site, "Ben Okri")
    ben.say(ben.direct(ada), "Hello")
    page = tabs.sign_in(ada)
    row(page, "Ben Okri").click()
    page.click("#open-title")
    press(page, "Block")
    confirm(page)
    page.locator("#read-only").get_by_role("button", name="Unblock").click()
    expect(page.locator("#composer")).to_be_visible()
    expect(page.locator("#read-only")).to_be_hidden()
    press(page, "New conversation", "New group")
    page.get_by_label("Name or user name").fill("nobody at all")
    sees(page, "Newcomers need an account here first")


def test_unblocking_a_deleted_account(site: Site, tabs: Tabs) -> None:
    """The conversation stays closed, and the button goes."""
    ada, ben = Member(site), Member(site)
    ben.say(ben.direct(ada), "Hello")
    assert ada.status("PUT", f"/v1/blocks/{ben.id}") == 204
    assert ben.status("DELETE", "/v1/me", {"password": PASSWORD}) < 300
    page = tabs.sign_in(ada)
    row(page, "Deleted account").click()
    unblock = page.locator("#read-only").get_by_role("button", name="Unblock")
    unblock.click()
    expect(unblock).to_be_hidden()
    expect(page.locator("#read-only")).to_be_visible()


def test_reactions_name_their_senders_and_menus_leave_the_message_free(
    site: Site, tabs: Tabs
) -> None:
    """Somebody who took theirs back is not named."""
    ada, ben, eve = Member(site), named(site, "Ben"), named(site, "Eve")
    room = ben.group(ada, eve, title="Team")
    seq = ben.say(room, "Shall we release on Friday?")
    ada.say(room, "Yes")
    for one, remove in ((ada, False), (ben, False), (eve, False), (ben, True)):
        with one.connect() as live:
            live.attempt("react", conversation=room, target=seq, emoji="👍", remove=remove)
    page = tabs.sign_in(ada)
    row(page, "Team").click()
    page.locator(".react").hover()
    expect(page.locator(".react")).to_have_attribute("title", "You and Eve")
    for bubble in page.locator("#entries .bubble").all():
        bubble.click(button="right")
        menu, free = edges(page.get_by_role("menu")), edges(bubble)
        assert menu[0] >= free[2] or menu[2] <= free[0]
        page.keyboard.press("Escape")


def test_a_reload_does_not_return_to_a_message_that_was_left(site: Site, tabs: Tabs) -> None:
    """The address names a message only until the reader goes to the newest."""
    ada = Member(site)
    room = ada.group(title="Diary")
    ada.say(room, "First")
    page = tabs.sign_in(ada)
    page.goto(f"{site.url}/#{room}/2")
    sees(page, "First")
    write(page, "Last")
    expect(page).to_have_url(f"{site.url}/#{room}")


def send_tune(member: Member, room: str) -> None:
    sound = io.BytesIO()
    with wave.open(sound, "wb") as file:
        file.setparams((1, 1, 8000, 0, "NONE", ""))
        file.writeframes(b"\x80" * 8000 * 65)
    member.say(room, "", (member.upload(sound.getvalue(), "audio/wav")["blob"], "Tune.wav"))


def test_a_player_stays_when_it_is_tried_offline(site: Site, tabs: Tabs) -> None:
    """Only a file that the browser cannot play becomes a link."""
    ada = Member(site)
    send_tune(ada, ada.group(title="Band"))
    page = tabs.sign_in(ada)
    page.route("**/v1/blobs/**", lambda route: route.abort())
    row(page, "Band").click()
    play = page.locator(".voice").get_by_label("Play")
    expect(play).to_be_visible()
    page.context.set_offline(True)
    expect(page.locator("#banner")).to_be_visible()
    play.click()
    expect(page.locator("#toast")).to_contain_text("connection")
    page.unroute("**/v1/blobs/**")
    page.context.set_offline(False)
    expect(page.locator("#banner")).to_be_hidden()
    play.press("Enter")
    expect(page.locator(".voice").get_by_label("Pause")).to_be_visible()


def test_a_sound_file_shows_its_name_and_length(site: Site, tabs: Tabs) -> None:
    """Before it is played. The viewer of pictures fills the window."""
    ada = Member(site)
    room = ada.group(title="Band")
    send_tune(ada, room)
    ada.say(room, "", (ada.upload(PICTURE.read_bytes())["blob"], "cover.png"))
    page = tabs.sign_in(ada)
    row(page, "Band").click()
    expect(page.locator(".voice .cut")).to_have_text(["Tune.wav", "1:05"])
    page.locator(".pics a").click()
    assert edges(page.locator("#viewer .bar"))[:3] == (0, 0, 1200)


# ---- phones and computers ----


def test_back_goes_one_step_on_a_phone(site: Site, tabs: Tabs) -> None:
    """Out of the emoji, and from a page of the settings to their list."""
    ada = Member(site)
    ada.group(title="Plans")
    page = tabs.sign_in(ada, phone=True)
    row(page, "Plans").click()
    page.click("#emoji")
    expect(page.locator(".emoji")).to_be_visible()
    page.go_back()
    expect(page.locator(".emoji")).to_be_hidden()
    expect(page.locator("#open-title")).to_be_visible()
    go_to(page, "Settings", "Notifications")
    sees(page, "Add Magpie to the Home Screen")
    page.go_back()
    expect(page.locator("#pages nav")).to_be_visible()
    page.go_back()
    expect(page.locator("#pages")).to_be_hidden()


def test_a_computer_is_not_told_of_the_home_screen(site: Site, tabs: Tabs) -> None:
    """It is notified without."""
    page = tabs.sign_in(Member(site))
    go_to(page, "Notifications")
    expect(page.locator("#pages section .form > *").first).to_be_visible()
    expect(page.locator("#pages")).not_to_contain_text("Home Screen")


def test_large_german_text_fits_a_phone(site: Site, tabs: Tabs) -> None:
    """At 200 %, the tiles of the details take two rows, and devices keep their names."""
    ada = Member(site)
    ada.group(title="Garten")
    page = tabs.sign_in(ada, phone=True)
    page.evaluate("""localStorage.setItem("magpie.preferences", '{"language": "de"}')""")
    page.reload()
    page.evaluate("document.documentElement.style.fontSize = '200%'")
    row(page, "Garten").click()
    page.click("#open-head")
    expect(page.locator(".does button")).to_have_count(4)
    assert len({edges(tile)[1] for tile in page.locator(".does button").all()}) == 2
    go_to(page, "Geräte")
    expect(page.locator("#pages li")).to_have_count(2)
    assert fits(page, "#pages section, #pages li b")
    assert all(edges(name)[2] - edges(name)[0] > 300 for name in page.locator("#pages li b").all())
