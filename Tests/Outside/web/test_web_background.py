"""What the service worker fetches and sends while no page runs."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote

import pytest
from conftest import StartNodes
from encrypting import message, open_conversation
from keeping import back_up, entries, magpie, texts
from pairs import Pair
from people import Site
from phones import Phone
from playwright.sync_api import Browser, expect
from push_service import PushService
from rooms import Member
from servers import Server, wait_until
from tabs import Tabs, confirm, enter, go_to, has_its_files, is_listed, row, scroll_until, write
from week import NO_SERVER, STORED

pytestmark = pytest.mark.slow

COPIED = ("conversations", "histories", "pushed")


@pytest.fixture(scope="module")
def site(folder: Path) -> Iterator[Site]:
    """A server that pushes to this machine."""
    server = Server(folder / "background", "--rate-limits", "off", "--push-host", "127.0.0.1")
    yield Site(server.url)
    server.stop()


def named(site: Site, *names: str) -> list[Member]:
    """New people."""
    return [Member(site, site.register(displayName=name)) for name in names]


def test_one_push_brings_thirty_messages(site: Site, browser: Browser) -> None:
    """And a new group, a name, an edit and a later draft. Nobody sees a trace of the errand."""
    ada, ben, zoe = named(site, "Ada", "Ben", "Zoe")
    room = ada.direct(ben)
    ada.say(room, "Hello")
    typo = ben.say(room, "Helo")
    path = f"/v1/conversations/{room}"
    said = [f"Message {number}" for number in range(1, 31)]
    with PushService() as pushes:
        inbox = pushes.inbox(ada.get("/v1/push-key")["publicKey"])
        with Phone(browser, ada, inbox) as phone:
            page = phone.visit("Ben", "Helo")
            wait_until(lambda: not int(ada.get(path)["unread"]), "Ada's mark")
            with phone.offline():
                page.fill("#text", "An old draft")
                phone.await_stored("drafts", "An old draft")
                page.close()
            ada.change("PATCH", f"{path}/mine", {"draft": "A later draft"})
            choir = zoe.group(ada, title="Choir")
            zoe.say(choir, "Who sings?")
            calling = {"text": "You, Ada?", "mentions": [ada.id]}
            zoe.change("POST", f"/v1/conversations/{choir}/entries", calling)
            ben.edit(room, typo, "Hello, Ada")
            for text in said:
                ben.say(room, text)

            push = phone.await_push("Message 30")
            wait_until(lambda: ben.presence(ada)["state"] == "OFFLINE", "Ada has gone")
            seen = ben.presence(ada)
            phone.watch()
            phone.deliver(push)
            assert all(request.startswith("GET") for request in phone.await_errand())
            assert phone.badge == 31
            assert int(ada.get(path)["unread"]) == 30
            assert ben.presence(ada) == seen

            with phone.offline():
                page = phone.new_tab()
                expect(row(page, "Choir")).to_contain_text("Zoe: You, Ada?")
                expect(row(page, "Ben").locator(".count")).to_have_text("30")
                open_conversation(page, "Choir")
                expect(page.locator(".msg .body")).to_have_text(["Who sings?", "You, Ada?"])
                open_conversation(page, "Ben")
                shown = scroll_until(page, "Hello", up=True)
                shown += scroll_until(page, "Message 30", up=False)
                assert list(dict.fromkeys(shown)) == ["Hello", "Hello, Ada", *said]
            expect(page.locator("#text")).to_have_value("A later draft")


def test_a_sync_sends_the_outbox_in_order(site: Site, browser: Browser) -> None:
    """What follows a file waits for the page. A repeat by the page doubles nothing."""
    ada, ben = named(site, "Ada", "Ben")
    garden, kitchen = (ben.group(ada, title=title) for title in ("Garden", "Kitchen"))
    question, own = ben.say(garden, "Tulips?"), ada.say(garden, "Mabye")
    with Phone(browser, ada) as phone:
        page = phone.visit("Garden", "Mabye")
        phone.context.set_offline(True)
        phone.choose("Tulips?", "👍")
        phone.choose("Mabye", "Edit")
        write(page, "Maybe")
        phone.choose("Tulips?", "Reply")
        for text in ("Red ones", "Never mind", "And white"):
            write(page, text)
        phone.waiting().filter(has_text="Never mind").get_by_text("Cancel").tap()
        open_conversation(page, "Kitchen")
        write(page, "Before")
        page.set_input_files("#file", {"name": "a.txt", "mimeType": "text/plain", "buffer": b"A"})
        expect(page.locator("#tray")).to_contain_text("a.txt")
        for text in ("With a file", "After"):
            write(page, text)
        phone.await_stored("outbox", "After")
        phone.await_sendable(7)
        outbox = phone.stored("outbox")

        phone.close_and_sync()
        assert texts(ben, garden) == ["Tulips?", "Maybe", "Red ones", "And white"]
        assert texts(ben, kitchen) == ["Before"]
        log = ben.get(f"/v1/conversations/{garden}/entries?after={own}")["entries"]
        assert (log[0]["reaction"]["emoji"], log[1]["edit"]["text"]) == ("👍", "Maybe")
        assert int(log[2]["message"]["replyTo"]) == question
        with phone.offline():
            page = phone.new_tab()
            open_conversation(page, "Garden")
            expect(page.locator(".msg[data-seq] .body")).to_have_text(texts(ben, garden))
            expect(page.locator(".msg.wait, .react.waits")).to_have_count(0)
            page.close()

        # It is as if no answer had come, and nothing had been fetched.
        put_back = """([user, items]) => new Promise((resolve) => {
          indexedDB.open(`magpie-${user}`).onsuccess = ({ target: { result: database } }) => {
            const writing = database.transaction(["outbox", "histories"], "readwrite");
            for (const item of JSON.parse(items)) writing.objectStore("outbox").put(item);
            writing.objectStore("histories").clear();
            writing.oncomplete = () => resolve();
            database.close();
          };
        })"""
        phone.worker.evaluate(put_back, [ada.id, outbox])
        phone.new_tab()
        wait_until(lambda: phone.stored("outbox") == "[]", "an empty outbox")
        assert texts(ben, kitchen) == ["Before", "With a file", "After"]
        assert ben.get(f"/v1/conversations/{garden}")["head"] == log[-1]["seq"]


def test_a_waiting_edit_does_not_replace_a_later_one(site: Site, browser: Browser) -> None:
    """Neither the worker nor the page sends it, until the user says so."""
    ada, ben = named(site, "Ada", "Ben")
    garden = ben.group(ada, title="Garden")
    own = ada.say(garden, "Mabye")
    with Phone(browser, ada) as phone:
        page = phone.visit("Garden", "Mabye")
        phone.context.set_offline(True)
        phone.choose("Mabye", "Edit")
        write(page, "Maybe")
        phone.await_sendable(1)
        ada.edit(garden, own, "Certainly")
        phone.close_and_sync()
        page = phone.new_tab()
        open_conversation(page, "Garden")
        failed = page.locator(".msg.fail")
        expect(failed).to_contain_text("edited on another device")
        assert texts(ben, garden) == ["Certainly"]
        failed.get_by_role("button", name="Try again").tap()
        wait_until(lambda: texts(ben, garden) == ["Maybe"], "the edit")


def test_nothing_plain_leaves_for_an_encrypted_conversation(site: Site, browser: Browser) -> None:
    """Nor for one that was plain when the page closed. Their news are read offline."""
    pair = Pair(site)
    bob = pair.bob
    first = bob.tell(pair.secret, "Quince")
    own = pair.ann.tell(pair.secret, "Medler")
    with Phone(browser, pair.ann) as phone:
        page = pair.use(phone.page)
        phone.await_stored("histories", bob.entry(pair.secret, own)["cid"])
        phone.context.set_offline(True)
        phone.choose("Quince", "👍")
        phone.choose("Medler", "Edit")
        write(page, "Medlar")
        expect(message(page, "Medlar")).to_contain_text("Your edit waits to be sent")
        write(page, "Zinnia")
        open_conversation(page, "Open")
        write(page, "Dahlia")
        phone.await_stored("outbox", "Dahlia")
        phone.await_sendable(2)
        bob.renew(pair.plain)
        bob.tell(pair.secret, "Sloe")
        assert bob.retell(pair.secret, first, "Quinces") == "sent"

        asked = phone.close_and_sync()
        # The reaction is a PUT in an envelope.
        [envelope] = [request for request in asked if not request.startswith(("GET", "PUT"))]
        reaction = f"PUT /{pair.secret}/entries/{first}/reactions/{quote('👍')}\n"
        assert envelope == f"POST {site.url}/v1/conversations/- {reaction}"
        assert not [word for word in ("Medlar", "Zinnia", "Dahlia") if word in "".join(asked)]
        assert bob.entry(pair.secret, first)["message"]["reactions"][0]["emoji"] == "👍"
        assert "Sloe" not in phone.stored(*COPIED)
        with phone.offline():
            page = pair.page = phone.new_tab()
            open_conversation(page, "Secret")
            shown = ["Quinces", "Medlar", "Sloe", "Zinnia"]
            expect(page.locator(".msg .body")).to_have_text(shown)
        wait_until(lambda: bob.texts(pair.secret) == shown, "the edit and the message")
        wait_until(lambda: bob.texts(pair.plain) == ["Dahlia"], "the other message")
        assert not pair.has_sent("Dahlia") and not pair.has_sent("Medlar")


def test_what_is_gone_leaves_the_shelf(site: Site, browser: Browser) -> None:
    """So do the token and all messages, once the device is signed out from elsewhere."""
    ada, ben = named(site, "Ada", "Ben")
    titles = ("Erased", "Expired", "Deleted", "Left")
    rooms = [ben.group(ada, title=title) for title in titles]
    erased, expired, deleted, left = rooms
    seqs = [ben.say(room, f"Secret {title}") for room, title in zip(rooms, titles, strict=True)]
    with Phone(browser, ada) as phone:
        for title in titles:
            phone.visit(title, f"Secret {title}")
        phone.page.close()
        ben.edit(erased, seqs[0], "Secret, edited")
        later = ben.say(erased, "Secret that no page has seen")
        ben.say(erased, "Harmless")
        phone.sync_periodically()
        assert "no page has seen" in phone.stored("histories")

        for seq in (seqs[0], later):
            ben.erase(erased, seq)
        ben.configure(expired, retention={"text": {"seconds": 1}})
        ben.change("DELETE", f"/v1/conversations/{deleted}")
        ben.remove(left, ada)
        wait_until(lambda: not entries(ben, expired), "the expiry")
        phone.sync_periodically()
        assert "Secret" not in phone.stored(*COPIED)
        assert phone.badge == "dot"
        with phone.offline():
            page = phone.new_tab()
            open_conversation(page, "Erased")
            expect(page.locator(".msg.gone")).to_have_count(2)
            expect(page.locator(".msg .body")).to_have_text(["Harmless"])
            expect(row(page, "Deleted").or_(row(page, "Left"))).to_have_count(0)
            page.close()

        for device in ada.get("/v1/devices")["devices"]:
            if device["id"] != ada.session["device"]:
                ada.change("DELETE", f"/v1/devices/{device['id']}")
        assert len(phone.sync_periodically()) == 1
        assert "token" not in phone.stored("pushed")
        assert "Harmless" not in phone.stored(*COPIED)
        phone.excuse("status of 401")


def test_what_is_meant_for_the_user_comes_first_within_the_budget(
    site: Site, browser: Browser
) -> None:
    """The next errand fetches the rest, and the one after it only the list."""
    ada, ben = named(site, "Ada", "Ben")
    with Phone(browser, ada) as phone:
        phone.page.close()
        ben.say(ben.direct(ada), "Direct")
        calling = {"text": "Calling", "mentions": [ada.id]}
        ben.change("POST", f"/v1/conversations/{ben.group(ada)}/entries", calling)
        for _ in range(98):
            ben.say(ben.group(ada), "Chatter")
        assert len(phone.sync_periodically()) == 100
        stored = phone.stored("histories")
        assert "Direct" in stored and "Calling" in stored and stored.count("Chatter") < 98
        assert phone.badge == 2
        phone.sync_periodically()
        assert phone.stored("histories").count("Chatter") == 98
        assert all("/v1/conversations?" in request for request in phone.sync_periodically())


def test_the_worker_stands_in_only_for_a_frozen_page(site: Site, browser: Browser) -> None:
    """That page shows the news when it wakes, without a connection and without a reload."""
    ada, ben = named(site, "Ada", "Ben")
    room = ben.direct(ada)
    ben.say(room, "Hello")
    with Phone(browser, ada) as phone:
        page = phone.visit("Ben", "Hello")
        phone.watch()
        sync = """(tag) => new Promise((waitUntil) =>
          dispatchEvent(Object.assign(new Event("periodicsync"), { tag, waitUntil })))"""
        phone.worker.evaluate(sync, ada.id)
        assert phone.worker.evaluate("[asked, badges]") == [[], []]

        tab = phone.context.new_cdp_session(page)
        tab.send("Network.enable")
        speeds = {"latency": 0, "downloadThroughput": -1, "uploadThroughput": -1}
        tab.send("Network.emulateNetworkConditions", {"offline": True, **speeds})
        wait_until(lambda: not page.evaluate("navigator.onLine"), "a page without a network")
        pauses: list[Any] = []
        tab.on("Debugger.paused", lambda pause: pauses.append(pause))
        tab.send("Debugger.enable")
        tab.send("Runtime.evaluate", {"expression": "setTimeout(() => { debugger; })"})
        wait_until(lambda: phone.worker.evaluate("true") and bool(pauses), "a frozen page")
        for text in ("One", "Two"):
            ben.say(room, text)
        phone.sync_periodically()
        assert "Two" in phone.stored("histories")
        tab.send("Debugger.resume")
        expect(page.locator(".msg .body")).to_have_text(["Hello", "One", "Two"])
        assert not phone.sockets()


def test_a_history_that_the_worker_begins_leads_back_to_older_messages(
    site: Site, browser: Browser
) -> None:
    """The group is new to this device, and most of it was read on another."""
    ada, ben = named(site, "Ada", "Ben")
    ben.say(ada.direct(ben), "Hello")
    with PushService() as pushes:
        inbox = pushes.inbox(ada.get("/v1/push-key")["publicKey"])
        with Phone(browser, ada, inbox) as phone:
            phone.visit("Ben", "Hello").close()
            choir = ada.group(ben, title="Choir")
            for number in range(40):
                ada.say(choir, f"Verse {number}")
            ben.say(choir, "The chorus")
            push = phone.await_push("Ben: The chorus")
            phone.watch()
            phone.deliver(push)
            phone.await_errand()
            page = phone.new_tab()
            open_conversation(page, "Choir")
            assert "Verse 0" in scroll_until(page, "Verse 0", up=True)


def test_the_worker_has_a_token_only_while_a_session_stays(site: Site, tabs: Tabs) -> None:
    """Signing out takes it away, and a session for one tab leaves none."""
    (ada,) = named(site, "Ada")
    room = ada.group(title="Garden")
    page = tabs.sign_in(ada)
    has_its_files(page)

    def has_token() -> bool:
        return "token" in page.evaluate(STORED, [ada.id, "pushed"])

    wait_until(has_token, "the worker's session")
    go_to(page, "Sign out")
    confirm(page)
    page.uncheck("[name=stay]")
    assert not has_token()
    enter(page, ada.name)
    is_listed(page)
    open_conversation(page, "Garden")
    write(page, "From a library")
    wait_until(lambda: texts(ada, room) == ["From a library"], "the message")
    assert not has_token()


def test_a_restore_mixes_no_histories(
    start_nodes: StartNodes, browser: Browser, own_folder: Path
) -> None:
    """A change goes to no other message that has got the same seq, by the worker or by the page."""
    node = start_nodes(1).all[0]
    ada, ben = named(node.site, "Ada", "Ben")
    room = ben.group(ada, title="Garden")
    kept = ben.say(room, "In the backup")
    with Phone(browser, ada) as phone:
        back_up(node, own_folder / "backup")
        lost = ben.say(room, "Lost")
        phone.visit("Garden", "Lost")
        phone.context.set_offline(True)
        phone.choose("Lost", "👍")
        phone.choose("In the backup", "😂")
        phone.await_sendable(2)
        node.kill()
        magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
        node.data = own_folder / "restored"
        node.settings["data"] = str(node.data)
        node.restart()
        assert ben.say(room, "With the same seq") == lost
        ben.say(room, "And one more")

        assert all(request.startswith("GET") for request in phone.close_and_sync())
        with phone.offline():
            page = phone.new_tab()
            open_conversation(page, "Garden")
            expect(page.locator(".msg .body")).to_have_text(texts(ben, room))
            expect(page.locator(".react")).to_have_text(["😂1"])
        expect(page.locator(".msg.fail")).to_contain_text(
            "Reaction not sent. The server was restored"
        )
        wait_until(lambda: "reactions" in ben.entry(room, kept)["message"], "the other reaction")
        assert "reactions" not in ben.entry(room, lost)["message"]
        phone.excuse(NO_SERVER)
