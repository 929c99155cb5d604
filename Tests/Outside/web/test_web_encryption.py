"""The web client's screens of encryption, as people meet them.

With --screenshots, each screen is pictured light and dark, wide and narrow.
"""

import time
from collections.abc import Callable
from pathlib import Path

import pytest
from chromium import launch
from conftest import Serve, StartNodes
from encrypting import (
    SWITCH,
    add_member,
    answer,
    bar,
    close_details,
    close_dialogs,
    complains,
    default_switch,
    holders,
    is_encrypted,
    learn_phrase,
    message,
    open_conversation,
    open_details,
    open_settings,
    person,
    phrase_field,
    phrase_of,
    replace_keys,
    safety_number,
    says,
    secret_of,
    sees_toast,
    shown_phrase,
    turn_on,
    type_two_words,
    unlock,
    unlocked,
)
from keeping import entries, magpie
from keyholders import new_cid
from media_files import PICTURE
from people import PASSWORD, Site
from playwright.sync_api import Browser, Page, expect
from servers import wait_until
from tabs import (
    NO_SERVER,
    Tabs,
    await_worker,
    confirm,
    enter,
    go_to,
    is_listed,
    press,
    reload,
    row,
    sees,
    switch,
    write,
)

Shoot = Callable[[Page, str], None]
IPHONE = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 Safari/604.1"
LOCKED = "Enter your recovery phrase to read encrypted messages here."


@pytest.fixture
def shoot(request: pytest.FixtureRequest, screenshots: Path) -> Shoot:
    """Takes four pictures of a screen, if pictures are kept."""

    def take(page: Page, name: str) -> None:
        size = page.viewport_size
        if not request.config.getoption("--screenshots") or not size:
            return
        page.evaluate("document.getElementById('toast').togglePopover(false)")
        for shape, width, height in (("wide", 1200, 700), ("narrow", 390, 760)):
            page.set_viewport_size({"width": width, "height": height})
            for scheme in ("dark", "light"):
                page.emulate_media(color_scheme="dark" if scheme == "dark" else "light")
                page.screenshot(path=screenshots / f"encryption-{name}-{shape}-{scheme}.png")
        page.set_viewport_size(size)

    return take


def test_two_people_set_up_and_a_third_browser_reads_everything(
    site: Site, tabs: Tabs, shoot: Shoot
) -> None:
    """From the list's offer to a reply, an edit and a photo, which a phone then unlocks."""
    ann, bob = person(site, "Ann"), person(site, "Bob")
    room = ann.direct(bob)
    bob.say(room, "Shall we talk about the surprise?")
    hers, his = tabs.sign_in(ann), tabs.sign_in(bob)
    phrase = sets_up_from_the_offer(hers, shoot)
    open_conversation(hers, "Bob")
    asks_to_set_up(hers, his, shoot)
    turn_on(hers)
    is_encrypted(his)
    expect(row(his, "Ann").get_by_role("img", name="encrypted")).to_be_visible()
    sees(his, "Ann turned on encryption")

    says(hers, "A picnic on Sunday")
    message(his, "A picnic on Sunday").press("r")
    expect(his.locator("#about")).to_contain_text("A picnic on Sunday")
    says(his, "I bring the cake")
    message(hers, "A picnic on Sunday").press("e")
    expect(hers.locator("#text")).to_have_value("A picnic on Sunday")
    write(hers, "A picnic on Saturday")
    expect(message(his, "A picnic on Saturday")).to_contain_text("edited")
    his.set_input_files("#file", PICTURE)
    expect(his.locator("#tray div.thing")).to_be_visible()
    says(his, "Like this one")
    reads_everything(hers)
    shoot(hers, "conversation")
    message(his, "Shall we talk").press("Enter")
    expect(his.get_by_role("menuitem", name="Erase for everyone")).to_be_visible()
    expect(his.get_by_role("menuitem", name="Edit")).to_have_count(0)

    phone = tabs.sign_in(ann, phone=True)
    expect(row(phone, "Bob")).to_contain_text("Encrypted message")
    open_conversation(phone, "Bob")
    expect(message(phone, "Locked on this device.")).to_have_count(3)
    answer(phone, LOCKED, "Unlock")
    phrase_field(phone).fill(phrase)
    confirm(phone)
    reads_everything(phone)
    expect(bar(phone)).to_be_empty()
    said = ["A picnic on Saturday", "I bring the cake", "Like this one"]
    assert ann.unlock(secret_of(phrase)).texts(room) == said
    assert [one["message"]["text"] for one in entries(ann, room)][-3:] == ["🔒"] * 3


def sets_up_from_the_offer(page: Page, shoot: Shoot) -> str:
    """Nothing is set up before two words are right. Returns the phrase."""
    sees(page, "Set up encryption?")
    shoot(page, "offer")
    press(page, "Set up")
    sees(page, "These 12 words are your recovery phrase. Write them down.")
    shoot(page, "setup")
    phrase = shown_phrase(page)
    press(page, "Copy")
    sees_toast(page, "Copied")
    assert page.evaluate("navigator.clipboard.readText()") == phrase
    press(page, "I wrote them down")
    type_two_words(page, "magpies " * 12)
    complains(page, "Please check what you wrote down.")
    shoot(page, "two-words")
    press(page, "Show the words again")
    assert learn_phrase(page) == phrase
    expect(page.locator("#offer .ask-call")).to_have_count(0)
    return phrase


def asks_to_set_up(hers: Page, his: Page, shoot: Shoot) -> None:
    """The switch leads to a message whose link opens the setup."""
    open_details(hers)
    shoot(hers, "switch")
    switch(hers, SWITCH).click()
    sees(hers, "Bob has not set up encryption yet.")
    shoot(hers, "no-keys")
    press(hers, "Ask Bob")
    open_conversation(his, "Ann")
    message(his, "I would like to encrypt").get_by_role("link").click()
    learn_phrase(his)
    assert not his.url.endswith("/encryption")
    switch(hers, SWITCH).click()
    sees(hers, "Only Ann and Bob will be able to read new messages and files.")
    sees(hers, "In a browser, this relies on the server sending you the genuine Magpie.")
    expect(hers.locator("#dialog-cancel")).to_be_focused()
    shoot(hers, "turning-on")
    press(hers, "Cancel")
    expect(switch(hers, SWITCH)).not_to_be_checked()


def reads_everything(page: Page) -> None:
    """The story's messages, of which only the plain ones have a mark."""
    expect(message(page, "A picnic on Saturday")).to_be_visible()
    expect(message(page, "I bring the cake").locator(".quote")).to_contain_text("on Saturday")
    photo = message(page, "Like this one").locator(".pics img")
    wait_until(lambda: photo.evaluate("(img) => img.naturalWidth > 100"), "the photo")
    expect(page.locator("#entries .mark")).to_have_text(["Not encrypted"] * 2)


def test_a_phrase_is_read_as_people_paste_it(site: Site, tabs: Tabs) -> None:
    """With numbers, in columns, under a heading, or cut to four letters a word."""
    words = [
        "legal",
        "winner",
        "thank",
        "year",
        "wave",
        "sausage",
        "worth",
        "useful",
        "legal",
        "winner",
        "thank",
        "yellow",
    ]
    numbered = [f"{number}. {word}" for number, word in enumerate(words, 1)]
    texts = [
        ", ".join(words).upper() + ".",
        "\r\n".join(numbered),
        "\n".join(f"{left}\t{right}" for left, right in zip(numbered, numbered[6:], strict=False)),
        "".join(f"{number}){word.title()}" for number, word in enumerate(words, 1)),
        "My recovery phrase:\n- " + "\n- ".join(words),
        "“" + "\u00a0".join(words) + "”",
        "-".join(word[:4] for word in words),
    ]
    script = """async (texts) =>
      texts.map((await import("./encryption/screens/typed.js")).wordsIn)"""
    read = tabs.open(site.url).evaluate(script, [*texts, "win winn wxyz", " 1. "])
    assert read == [*[words] * len(texts), ["win", "winner", "wxyz"], []]


@pytest.mark.slow
def test_the_field_for_the_phrase_helps(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """It completes words, says which is wrong, and has a field for password managers."""
    ann, bob = holders(site, "Ann", "Bob")
    bob.tell(bob.encrypted_group(ann, title="Garden"), "The tulips are out")
    words = phrase_of(ann.keys.secret).split()
    page = tabs.sign_in(ann)
    sees(page, "Encrypted messages are locked here")
    shoot(page, "locked-list")
    open_conversation(page, "Garden")
    write(page, "Which colour?")
    sees(page, "Waits until this device is unlocked.")
    expect(row(page, "Garden")).to_contain_text("Not sent: Which colour?")
    shoot(page, "locked")
    answer(page, LOCKED, "Unlock")
    field = phrase_field(page)
    expect(field).to_be_focused()
    field.press_sequentially("zeb sau")
    shoot(page, "unlock")
    press(page, "sausage")
    expect(field).to_have_value("zebra sausage ")
    field.press_sequentially("magpie ")
    sees(page, "Word 3, “magpie”, cannot be right.")
    shoot(page, "unlock-wrong-word")
    field.fill(" ".join(words[:11]))
    complains(page, "A recovery phrase has 12 words, not 11.")
    field.fill("abandon " * 12)
    complains(page, "These words do not make a recovery phrase.")
    field.fill(phrase_of(bob.keys.secret))
    complains(page, "This phrase does not open the keys of this account.")
    press(page, "Use a password manager")
    expect(field).to_have_attribute("type", "password")
    field.fill("hunter two")
    complains(page, "12 words, not 2")
    press(page, "Type the words")
    field.fill("")
    field.press_sequentially("".join(f"{word}\n" for word in words))
    expect(message(page, "The tulips are out")).to_be_visible()
    expect(message(page, "Which colour?")).to_be_visible()

    await_worker(page)
    go_to(page, "Sign out")
    sees(page, "You will need your recovery phrase to read encrypted messages again.")
    shoot(page, "signing-out")
    press(page, "Show phrase")
    assert shown_phrase(page).split() == words
    page.click("#dialog-ok")
    expect(page.locator("#welcome")).to_be_visible()
    enter(page, ann.name)
    open_conversation(page, "Garden")
    answer(page, LOCKED, "Unlock")
    press(page, "Use a password manager")
    field.fill(" ".join(words))
    confirm(page)
    expect(message(page, "The tulips are out")).to_be_visible()


@pytest.mark.slow
def test_a_stolen_device_leads_to_new_keys(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """Her other device is locked, and he compares safety numbers before his message leaves."""
    tabs.expected.append("status of 409")
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.direct(bob)
    ann.renew(room)
    ann.tell(room, "Before the theft")
    hers, other, his = unlocked(tabs, ann), unlocked(tabs, ann), unlocked(tabs, bob)
    open_conversation(his, "Ann")
    says(his, "Mind your bag")
    site.call(
        "POST", "/v1/sessions", {"username": ann.name, "password": PASSWORD, "device": "Phone"}
    )

    go_to(hers, "Devices")
    hers.locator("#pages li", has_text="Phone").get_by_role("button").click()
    sees(hers, "Sign out “Phone”?")
    sees(hers, "Was it lost or stolen? Then replace your keys.")
    shoot(hers, "device-lost")
    press(hers, "Replace keys")
    phrase = learn_phrase(hers)
    expect(hers.locator("#pages li", has_text="Phone")).to_have_count(0)
    open_settings(hers)
    sees(hers, "This device is unlocked")
    shoot(hers, "settings")
    press(hers, "Show phrase")
    assert shown_phrase(hers) == phrase
    shoot(hers, "settings-phrase")

    reload(other)
    open_conversation(other, "Bob")
    expect(bar(other)).to_contain_text("Your keys were replaced. Enter the new phrase.")
    shoot(other, "replaced")
    unlock(other, phrase)

    expect(bar(his)).to_contain_text("Ann's safety number changed. Ask Ann in person")
    write(his, "Was that you?")
    sees(his, "Waits for your answer.")
    expect(message(his, "Before the theft")).to_be_visible()
    shoot(his, "pin-question")
    answer(his, "safety number changed", "Compare")
    sees(his, "If Ann sees the same 60 digits, nobody is between you.")
    shoot(his, "comparing")
    open_conversation(hers, "Bob")
    open_details(hers)
    press(hers, "Compare safety numbers")
    assert safety_number(hers) == safety_number(his)
    assert len(safety_number(his)) == 60
    close_dialogs(hers)
    press(his, "Mark as verified")
    expect(message(hers, "Was that you?")).to_be_visible()
    expect(bar(his)).to_be_empty()


@pytest.mark.slow
def test_a_lost_phrase_is_made_good_by_sharing(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """Earlier messages stay locked until a member has verified the new keys and shares."""
    tabs.expected.append("status of 409")
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.direct(bob)
    ann.renew(room)
    ann.tell(room, "The key is under the mat")
    hers, his = unlocked(tabs, ann), tabs.sign_in(bob)
    open_conversation(hers, "Bob")
    says(hers, "Next to the door")
    open_conversation(his, "Ann")
    answer(his, LOCKED, "I lost it")
    sees(his, "You can start again with new keys. Earlier messages stay locked until somebody")
    shoot(his, "phrase-lost")
    confirm(his)
    learn_phrase(his)
    expect(message(his, "Locked. Ask a member to share earlier messages.")).to_have_count(2)
    says(his, "I lost my phrase")
    shoot(his, "earlier-locked")

    expect(message(hers, "I lost my phrase")).to_contain_text("Sent with other keys")
    answer(hers, "Bob's safety number changed.")
    expect(message(hers, "I lost my phrase").locator(".mark")).to_have_count(0)
    details = open_details(hers)
    expect(details).to_contain_text("Compare safety numbers")
    expect(details.get_by_role("button", name="Share", exact=True)).to_have_count(0)
    shoot(hers, "details")
    press(hers, "Compare safety numbers", "Mark as verified")
    expect(details).to_contain_text("Let Bob read the earlier messages again?")
    shoot(hers, "details-verified")
    press(hers, "Share")
    expect(message(his, "The key is under the mat")).to_be_visible()
    sees(his, "Ann shared earlier messages with Bob")

    expect(details).to_contain_text("Verified on this device")
    replace_keys(his)
    expect(bar(hers)).to_contain_text("Bob's safety number changed.")
    expect(details).not_to_contain_text("Verified on this device")


@pytest.mark.slow
def test_refused_keys_leave_the_earlier_phrase_in_force(serve: Serve, tabs: Tabs) -> None:
    """The user has just written down another, and must hear that it is void."""
    tabs.expected.append("status of 429")
    [ann] = holders(serve().sites[0], "Ann")
    page = unlocked(tabs, ann.set_up().set_up())
    open_settings(page)
    press(page, "Replace keys")
    confirm(page)
    expect(page.locator("#dialog .phrase")).to_be_visible()
    phrase = shown_phrase(page)
    confirm(page)
    type_two_words(page, phrase)
    page.locator("#dialog").get_by_role("button", name="Replace keys").click()
    sees(page, "These new words open nothing, so keep your earlier phrase.")
    reload(page)
    is_listed(page)
    open_settings(page)
    press(page, "Show phrase")
    assert secret_of(shown_phrase(page)) == ann.keys.secret


@pytest.mark.slow
def test_a_group_is_encrypted_and_changes_its_members(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """Members are told whom another has let in, and asked about whom nobody has."""
    tabs.expected.append("status of 409")
    ann, bob, carl, dora = holders(site, "Ann", "Bob", "Carl", "Dora")
    room = ann.group(bob, title="Garden")
    ann.configure(room, openHistory=True)
    hers, his = unlocked(tabs, ann), unlocked(tabs, bob)
    open_conversation(his, "Garden")
    expect(open_details(his)).to_contain_text("Members")
    expect(switch(his, SWITCH)).to_have_count(0)  # He is no admin.
    close_details(his)
    open_conversation(hers, "Garden")
    open_details(hers).get_by_role("switch", name=SWITCH).click()
    sees(hers, "An encrypted group cannot be open or have an open history.")
    press(hers, "Close")
    switch(hers, "Open history").click()
    sees(hers, "Ann closed the history")
    turn_on(hers)
    says(his, "The tulips are out")
    details = open_details(hers)
    expect(details.get_by_role("switch")).to_have_count(1)  # "Only admins write"
    expect(details).not_to_contain_text("invit", ignore_case=True)
    shoot(hers, "group-details")

    add_member(hers, person(site, "Eve").name)
    expect(hers.locator("#dialog-error")).to_have_text("Eve has not set up encryption yet.")
    shoot(hers, "adding")
    close_dialogs(hers)
    add_member(hers, carl.name)
    expect(bar(his)).to_have_text("Ann let Carl in.")
    shoot(his, "let-in")
    answer(his, "Ann let Carl in.", "Close")
    carl.tell(room, "Thanks for having me")

    ann.add(room, dora)  # as a client does that knows nothing of encryption
    question = "Dora is in this conversation, but no member has let them in."
    expect(bar(his)).to_contain_text(question)
    shoot(his, "member-question")
    answer(his, question, "Not now")
    write(his, "Who is Dora?")
    sees(his, "Waits for your answer.")
    shoot(his, "not-now")
    answer(his, "Your messages wait", "Show it")
    answer(his, question)
    expect(message(his, "Who is Dora?")).to_be_visible()
    assert dora.texts(room) == ["Who is Dora?"]

    details.get_by_role("button", name="Carl").click()
    sees(hers, "Compare safety numbers")
    shoot(hers, "member-card")
    press(hers, "Remove from the group")
    confirm(hers)
    expect(message(his, "Thanks for having me")).to_contain_text("Not a member now")
    wait_until(lambda: carl.id not in bob.newest(room).epoch.members, "a key epoch without Carl")


@pytest.mark.slow
def test_a_new_direct_conversation_is_encrypted_by_default(
    site: Site, tabs: Tabs, shoot: Shoot
) -> None:
    """If both have keys and the switch stays on. So are notes to oneself."""
    ann, bob, carl = holders(site, "Ann", "Bob", "Carl")
    eve = person(site, "Eve")
    rooms = {other.name: ann.direct(other) for other in (bob, carl, eve, ann)}
    page = unlocked(tabs, ann)
    open_conversation(page, "Bob")
    expect(default_switch(page)).to_be_checked()
    page.fill("#text", "A secret draft")
    shoot(page, "default")
    open_conversation(page, "Carl")
    default_switch(page).click()
    expect(bar(page)).to_contain_text("The server can read it.")
    says(page, "For all to see")
    assert entries(carl, rooms[carl.name])[-1]["message"]["text"] == "For all to see"
    expect(bar(page)).to_be_empty()
    assert "secret" not in str(ann.get(f"/v1/conversations/{rooms[bob.name]}"))
    open_conversation(page, "Bob")
    page.click("#send")
    expect(message(page, "A secret draft")).to_be_visible()
    assert bob.texts(rooms[bob.name]) == ["A secret draft"]
    open_conversation(page, "Eve")
    says(page, "Eve has no keys")
    assert entries(eve, rooms[eve.name])[-1]["message"]["text"] == "Eve has no keys"
    open_conversation(page, "Notes to yourself")
    expect(default_switch(page)).to_be_checked()
    says(page, "Buy milk")
    assert ann.texts(rooms[ann.name]) == ["Buy milk"]


@pytest.mark.slow
def test_messages_say_what_is_odd_about_them(site: Site, tabs: Tabs, shoot: Shoot) -> None:
    """The marks and placeholders that the other tests do not meet."""
    ann, bob = holders(site, "Ann", "Bob")
    room = bob.group(ann, title="Garden")
    bob.say(room, "Said before")
    bob.renew(room)
    changed = bob.tell(room, "To be changed")
    written = time.time() - 3 * 86_400
    bob.tell(room, "From the outbox", writtenMs=str(int(written * 1000)))
    bob.post(room, {**bob.newest(room).send(bob.keys, "Under another cid"), "cid": new_cid()})
    bob.tell(room, "Still readable")
    bob.remove(room, ann)
    bob.renew(room)
    bob.retell(room, changed, "Not for Ann")
    bob.add(room, ann)
    bob.renew(room)
    page = unlocked(tabs, ann)
    open_conversation(page, "Garden")
    day = time.strftime("%B %-d", time.localtime(written))
    expect(message(page, "From the outbox")).to_contain_text(f"Written on {day}")
    expect(message(page, "Said before")).to_contain_text("Not encrypted")
    expect(message(page, "This message could not be verified.")).to_be_visible()
    expect(message(page, "Changed while you were not a member.")).to_be_visible()
    expect(message(page, "Still readable").locator(".mark")).to_have_count(0)
    shoot(page, "marks")


@pytest.mark.slow
def test_a_restore_that_undid_encryption_is_asked_about(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, shoot: Shoot
) -> None:
    """Waiting messages leave as the answer says."""
    tabs.expected += [*NO_SERVER, "status of 40"]
    node = start_nodes(1).all[0]
    ann, bob = holders(node.site, "Ann", "Bob")
    garden, choir = ann.group(bob, title="Garden"), ann.group(bob, title="Choir")
    page = unlocked(tabs, ann)
    magpie("backup", "--url", node.site.url, "--data", node.data, "--out", own_folder / "backup")
    for title in ("Garden", "Choir"):
        open_conversation(page, title)
        turn_on(page)
    node.kill()
    magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
    node.data = own_folder / "restored"
    node.settings["data"] = str(node.data)
    node.restart()

    question = "The server no longer shows this conversation as encrypted."
    expect(bar(page)).to_contain_text(question)
    write(page, "No secret")
    sees(page, "Waits for your answer.")
    shoot(page, "restored")
    answer(page, question, "Write without encryption")
    sees(page, "1 message is waiting.")
    confirm(page)
    expect(message(page, "No secret")).to_be_visible()
    assert entries(bob, choir)[-1]["message"]["text"] == "No secret"
    open_conversation(page, "Garden")
    write(page, "A secret")
    answer(page, question, "Encrypt again")
    confirm(page)
    expect(message(page, "A secret")).to_be_visible()
    assert bob.texts(garden) == ["A secret"]


@pytest.mark.slow
def test_the_offer_comes_once_and_on_an_iphone_only_from_the_home_screen(
    site: Site, browser: Browser
) -> None:
    """Safari would erase the keys of any other page."""
    ann, bob = person(site, "Ann"), person(site, "Bob")
    bob.say(bob.direct(ann), "Hello")
    with browser.new_context(user_agent=IPHONE) as context:
        # The offer of notifications would go first.
        context.add_init_script("""localStorage["magpie.preferences"] ??= '{"wasAsked":true}'""")
        page = context.new_page()

        def offers() -> int:
            is_listed(page)
            # Without keys, each visit changes the worker twice, and a load at that moment can hang.
            await_worker(page, "/worker.js")
            open_settings(page)  # By now the page knows that the server encrypts.
            sees(page, "Set up encryption")
            await_worker(page, "/decrypting-worker.js")
            close_dialogs(page)
            return page.get_by_text("Set up encryption?").count()

        page.goto(site.url)
        enter(page, ann.name)
        assert offers() == 0
        context.add_init_script("navigator.standalone = true")
        reload(page)
        assert offers() == 1
        press(page, "Not now")
        reload(page)
        assert offers() == 0


@pytest.mark.slow
def test_plain_http_stays_locked(site: Site, browser: Browser, shoot: Shoot) -> None:
    """It says why, and has no box for words that could never leave."""
    ann, bob = holders(site, "Ann", "Bob")
    bob.tell(bob.encrypted_group(ann, title="Garden"), "The tulips are out")
    options = ["--no-proxy-server", "--host-resolver-rules=MAP *.test 127.0.0.1"]
    named = launch(browser.browser_type, *options)
    with named:
        tabs = Tabs(named)
        page = tabs.open(site.url.replace("127.0.0.1", "magpie.test"))
        tabs.expected.append("Cross-Origin-Opener-Policy")
        enter(page, ann.name)
        open_conversation(page, "Garden")
        expect(message(page, "Locked on this device.")).to_be_visible()
        expect(bar(page)).to_contain_text("only at addresses that begin with https")
        expect(page.locator("#composer")).to_be_hidden()
        shoot(page, "plain-http")
        open_settings(page)
        sees(page, "only at addresses that begin with https")
        tabs.close()


@pytest.mark.slow
def test_a_server_without_encryption_offers_none(serve: Serve, tabs: Tabs) -> None:
    """A link to the setup says why."""
    site = serve("--encryption", "off").sites[0]
    ann, bob = person(site, "Ann"), person(site, "Bob")
    room = bob.direct(ann)
    bob.say(room, f"{site.url}/#{room}/encryption")
    page = tabs.sign_in(ann)
    open_conversation(page, "Bob")
    message(page, "/encryption").get_by_role("link").click()
    sees(page, "Whoever runs this server has switched encryption off.")
    close_dialogs(page)
    expect(open_details(page)).to_contain_text("How long things are kept")
    expect(switch(page, SWITCH)).to_have_count(0)
    expect(page.get_by_text("Set up encryption?")).to_have_count(0)


@pytest.mark.slow
@pytest.mark.parametrize("language", ["de", "es", "fr"])
def test_long_words_fit_a_small_phone(
    site: Site, browser: Browser, screenshots: Path, language: str
) -> None:
    """From the lock through a lost phrase to new keys, by touch."""
    ann, bob = holders(site, "Ann", "Bob")
    bob.tell(bob.encrypted_group(ann, title="Garden"), "The tulips are out")
    overflows = """() => [...document.querySelectorAll("#guard *, #dialog *")]
      .filter((node) => node.getBoundingClientRect().right > innerWidth).map((n) => n.outerHTML)"""
    with browser.new_context(
        locale=language,
        viewport={"width": 320, "height": 640},
        is_mobile=True,
        has_touch=True,
        reduced_motion="reduce",
    ) as context:
        page = context.new_page()
        page.goto(site.url)
        enter(page, ann.name)
        row(page, "Garden").tap()
        taps = [
            "#guard .go",
            ".ways .plain:last-child",
            "#dialog-ok.no",
            "#dialog:has(.phrase) .go",
        ]
        for step, target in enumerate(taps):
            expect(page.locator(target)).to_be_visible()
            assert page.evaluate(overflows) == []
            page.screenshot(path=screenshots / f"encryption-{language}-{step}.png")
            if step == 3:
                phrase = shown_phrase(page)
            page.tap(target)
        type_two_words(page, phrase)
        assert page.evaluate(overflows) == []
        page.screenshot(path=screenshots / f"encryption-{language}-4.png")
        page.tap("#dialog-ok")
        expect(bar(page).locator(".slim")).to_be_visible()  # The locked message stays unread.
        assert page.evaluate(overflows) == []
        page.tap("#guard .plain")
        expect(bar(page)).to_be_empty()
