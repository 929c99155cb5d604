"""Nothing encrypted is lost without a word: not by signing out, a lost phrase or eviction."""

import pytest
from cores import Core
from encrypting import (
    answer,
    bar,
    holders,
    kept,
    learn_phrase,
    leave,
    message,
    open_conversation,
    open_details,
    open_settings,
    phrase_field,
    phrase_of,
    replace_keys,
    says,
    unlock,
    unlocked,
)
from keyholders import Keyholder
from pairs import Pair
from people import Site
from phones import Phone
from playwright.sync_api import Browser, Page, expect
from screens import Screens
from servers import wait_until
from tabs import Tabs, confirm, go_to, press, reload, sees

pytestmark = pytest.mark.slow

LOCKED = "Locked. Ask a member to share earlier messages."
UNSAVED = "This device has earlier keys that your recovery phrase does not open."


def test_signing_out_warns_of_keys_that_the_phrase_does_not_open(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Ann has chosen "I lost it" on her phone, although her laptop still has the keys."""
    [ann] = holders(site, "Ann")
    room = ann.encrypted_group(title="Diary")
    ann.tell(room, "Buy milk")
    laptop = unlocked(tabs, ann)
    phrase = replace_keys(tabs.sign_in(ann), lost=True)

    go_to(laptop, "Sign out")
    sees(laptop, "This device has earlier keys, and signing out erases them.")
    screens.look(laptop, "locked")
    unlock(laptop, phrase)
    go_to(laptop, "Sign out")
    sees(laptop, UNSAVED)
    screens.look(laptop, "unsaved")
    press(laptop, "Replace keys")
    confirm(laptop)
    phrase = learn_phrase(laptop)
    go_to(laptop, "Sign out")
    sees(laptop, "You will need your recovery phrase")
    expect(laptop.locator("#dialog")).not_to_contain_text("earlier keys")

    new = tabs.sign_in(ann)
    unlock(new, phrase)
    open_conversation(new, "Diary")
    expect(message(new, "Buy milk")).to_be_visible()


def test_an_unlocked_device_takes_a_phrase_that_turns_up(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """It goes on writing with the new keys."""
    [ann] = holders(site, "Ann")
    room = ann.encrypted_group(title="Diary")
    ann.tell(room, "Buy milk")
    page = tabs.sign_in(ann)
    replace_keys(page, lost=True)
    open_conversation(page, "Diary")
    expect(message(page, LOCKED)).to_be_visible()
    open_settings(page)
    press(page, "Enter an earlier phrase")
    screens.look(page, "earlier-phrase")
    phrase_field(page).fill(phrase_of(ann.keys.secret))
    confirm(page)
    sees(page, UNSAVED)
    screens.look(page, "settings")
    open_conversation(page, "Diary")
    expect(message(page, "Buy milk")).to_be_visible()
    says(page, "Buy bread")
    assert ann.texts(room) == ["Buy milk"]


def read_mark(person: Keyholder, room: str) -> int:
    """What the server has."""
    return int(person.get(f"/v1/conversations/{room}").get("read", 0))


@pytest.mark.parametrize("later", [1, 150])
def test_a_locked_message_stays_unread_until_the_user_says_so(
    site: Site, tabs: Tabs, screens: Screens, later: int
) -> None:
    """Readable messages follow it. With many of them, a jump to the end never loads it."""
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.encrypted_group(bob, title="Garden")
    locked = ann.tell(room, "Tulips")
    page = tabs.sign_in(bob)
    replace_keys(page, lost=True)
    held = ann.newest(room)
    for number in range(later):
        last = int(ann.post(room, held.send(ann.keys, f"Rose {number}")).json()["seq"])
    reload(page)
    core = Core(page)
    page.goto(f"{site.url.rstrip('/')}/#{room}/{last}")
    expect(message(page, f"Rose {later - 1}")).to_be_in_viewport()
    if later > 1:
        page.evaluate("document.getElementById('newest').click()")
    core.until("c.read >= x || document.querySelector('#guard .slim')", room, locked)
    assert core.run("c.read", room) < locked
    screens.look(page, "unread")
    assert read_mark(bob, room) < locked
    answer(page, "Messages that cannot be shown here stay unread.", "Mark read")
    wait_until(lambda: read_mark(bob, room) == last, "the mark that Bob has asked for")


def test_a_jump_over_readable_messages_marks_them_read(site: Site, tabs: Tabs) -> None:
    """They are more than one page holds."""
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.encrypted_group(bob, title="Garden")
    held = ann.newest(room)
    for number in range(300):
        last = int(ann.post(room, held.send(ann.keys, f"Rose {number}")).json()["seq"])
    page = unlocked(tabs, bob)
    open_conversation(page, "Garden")
    expect(message(page, "Rose 0")).to_be_visible()
    page.click("#newest")
    wait_until(lambda: read_mark(bob, room) == last, "the mark at the end")


def evict(page: Page, site: Site) -> None:
    """Empties the origin's IndexedDB, as a browser does that is short of room."""
    origin = {"origin": site.url, "storageTypes": "indexeddb"}
    page.context.new_cdp_session(page).send("Storage.clearDataForOrigin", origin)


def with_bob_verified(site: Site, tabs: Tabs) -> tuple[Keyholder, Keyholder, str, Page]:
    """Ann, Bob, their encrypted conversation, and her page, which shows it."""
    ann, bob = holders(site, "Ann", "Bob")
    room = ann.direct(bob)
    ann.renew(room)
    page = unlocked(tabs, ann)
    open_conversation(page, "Bob")
    says(page, "Tulips")
    open_details(page)
    press(page, "Compare safety numbers")
    confirm(page)
    sees(page, "Verified on this device")
    return ann, bob, room, page


def test_an_open_page_stores_again_what_the_browser_has_evicted(site: Site, tabs: Tabs) -> None:
    """After a reload it is unlocked, knows whom Ann has verified, and notices other keys."""
    ann, bob, room, page = with_bob_verified(site, tabs)
    evict(page, site)
    says(page, "Roses")
    Core(page).run("e.refresh().then(() => e.memory.load())")
    assert kept(page, ann) == {"secrets", "keyEpochs", "pins", "trust"}
    reload(page)
    expect(message(page, "Roses")).to_be_visible()
    expect(open_details(page)).to_contain_text("Verified on this device")
    expect(bar(page)).to_be_empty()
    bob.set_up().renew(room)
    expect(bar(page)).to_contain_text("Bob's safety number changed.")


def test_a_page_that_opens_after_an_eviction_says_so(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """The notice stays until Ann closes it."""
    ann, _, _, page = with_bob_verified(site, tabs)
    leave(page)
    evict(page, site)
    page.goto(site.url)
    open_conversation(page, "Bob")
    expect(bar(page)).to_contain_text("your verifications are gone")
    screens.look(page, "evicted")
    unlock(page, phrase_of(ann.keys.secret))
    reload(page)
    open_conversation(page, "Bob")
    answer(page, "your verifications are gone", "Close")
    expect(bar(page)).to_be_empty()


def test_a_device_with_keys_asks_the_browser_to_keep_them(site: Site, tabs: Tabs) -> None:
    """A locked device has nothing to ask for."""
    [ann] = holders(site, "Ann")
    page = tabs.sign_in(ann)
    page.evaluate("() => { window.asked = 0; navigator.storage.persist = async () => ++asked; }")
    sees(page, "Encrypted messages are locked here")
    assert page.evaluate("asked") == 0
    unlock(page, phrase_of(ann.keys.secret))
    assert page.evaluate("asked") == 1


def test_signing_out_counts_the_drafts_that_only_this_device_has(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """The server has that of the plain group."""
    pair = Pair(site)
    page = pair.open(tabs, "Open")
    page.fill("#text", "Dahlia")
    open_conversation(page, "Secret")
    page.fill("#text", "Zinnia")
    path = f"/v1/conversations/{pair.plain}"
    wait_until(lambda: "Dahlia" in str(pair.ann.get(path)), "the plain draft on the server")
    go_to(page, "Sign out")
    expect(page.locator("#dialog")).to_contain_text("1 draft is only on this device")
    screens.look(page, "drafts")


def test_offline_a_message_under_new_keys_says_what_it_needs(
    site: Site, browser: Browser, screens: Screens
) -> None:
    """The service worker has fetched the message, but not its key epoch."""
    pair = Pair(site)
    first = pair.bob.tell(pair.secret, "Quince")
    with Phone(browser, pair.ann) as phone:
        pair.use(phone.page)
        phone.await_stored("histories", pair.bob.entry(pair.secret, first)["cid"])
        phone.page.close()
        pair.bob.renew(pair.secret)
        pair.bob.tell(pair.secret, "Sloe")
        phone.sync_periodically()
        with phone.offline():
            page = phone.new_tab()
            open_conversation(page, "Secret")
            shown = page.locator(".msg .text")
            expect(shown).to_contain_text(["Quince", "This message needs a connection to open."])
            screens.look(page, "offline")
        expect(shown).to_contain_text(["Quince", "Sloe"])
