"""Threads in encrypted conversations: between clients, and in what a browser does for the server.

test_encryption_lies.py has a server that moves replies.
"""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest
from conftest import Keep, Serve, StartNodes
from cores import Core, unlocked
from encrypting import message, open_conversation, open_details, phrase_of, unlock
from encryption_formats import b64, flipped, unb64
from go_between import COMPLAINTS
from keyholders import Keyholder
from old_clients import PROXY, await_stored, renew_worker, unpack_released_client
from pairs import Pair, saved
from people import Site
from playwright.sync_api import Browser, expect
from ports import free_port
from proxies import Nginx
from push_service import PushService
from rooms import Caller
from screens import Screens
from servers import Server, wait_until
from swift_user import Device as Program
from swift_user import go_offline
from tabs import Tabs, confirm, enter, is_listed, press
from week import Device, Record

pytestmark = pytest.mark.slow

# Text, thread, whether it is also in the conversation, what it answers, and its marks.
Place = tuple[str, int, bool, int, list[str]]

PLACES = """c.history.pull({}).then(({ entries }) => e.open(entries).then(() =>
  entries.filter((one) => one.message).map((one) => {
    const { text, thread, alsoInConversation, replyTo } = one.message;
    return [text, thread, alsoInConversation, replyTo, e.marksOf(one)];
  })))"""


def in_browser(web: Core, room: str) -> list[Place]:
    """Where a browser puts each message."""
    return [tuple(place) for place in web.run(PLACES, room)]


def in_swift(swift: Program, room: str) -> list[Place]:
    """Where a program puts each message."""
    return [
        (m["text"], m.get("thread", 0), m["alsoInConversation"], m.get("replyTo", 0), m["warnings"])
        for m in swift.read(room)
    ]


def test_the_library_and_a_browser_share_a_thread(
    site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """Each replies, quotes and edits. Only a quote mentions somebody to the server."""
    ada, ben = Keyholder(site), Keyholder(site).set_up()
    swift, web = Program(ada, own_folder, keep), unlocked(tabs, ben)
    swift.set_up()
    room = ben.encrypted_group(ada)
    ben.await_listed(room)
    root = swift.send(room, "root")
    web.send(room, "web", thread=root)
    first = swift.await_events("message")[0]["seq"]
    second = swift.send(room, "swift", thread=first, replyTo=first, alsoInConversation=True)
    web.send(room, "web quotes", thread=root, replyTo=second, alsoInConversation=True)
    last = swift.send(room, "swift again", thread=root)
    web.edit(room, first, "web, edited")
    swift.do("edit", conversation=room, seq=second, text="swift, edited")

    wanted: list[Place] = [
        ("root", 0, False, 0, []),
        ("web, edited", root, False, root, []),
        ("swift, edited", root, True, first, []),
        ("web quotes", root, True, second, []),
        ("swift again", root, False, root, []),
    ]
    assert in_swift(swift, room) == wanted
    assert in_browser(web, room) == wanted
    replies = swift.do("read", conversation=room, thread=root)["messages"]
    assert [one["text"] for one in replies] == [place[0] for place in wanted[1:]]
    outer = [ben.entry(room, seq)["message"] for seq in range(first, last + 1)]
    assert [one.get("mentions", []) for one in outer] == [[], [ben.id], [ada.id], []]
    assert {(one["thread"], one.get("replyTo")) for one in outer} == {(str(root), None)}
    cids = {one and one.get("threadCid") for one in ben.contents(room).values()}
    assert cids == {None, ben.entry(room, root)["cid"]}

    ada.erase(room, root)
    web.reads(room, *(place[0] for place in wanted[1:]))
    assert in_swift(swift, room)[1:] == in_browser(web, room)[1:] == wanted[1:]


def test_the_library_and_a_browser_mark_the_same_replies(
    site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """A member has made inside and outside differ in each way. The last needs no cid."""
    ada, ben = Keyholder(site), Keyholder(site).set_up()
    swift = Program(ada, own_folder, keep)
    swift.set_up()
    room = ben.encrypted_group(ada)
    root, other = ben.tell(room, "root"), ben.tell(room, "other")
    held, place = ben.newest(room), {"thread": str(root)}
    for inner, outer in (
        (place, {"thread": str(other)}),
        (place, {"thread": None}),
        ({}, place),
        (place, {"alsoInConversation": True}),
        (place | {"alsoInConversation": True}, {"alsoInConversation": False}),
        (place | {"threadCid": ben.entry(room, other)["cid"]}, {}),
        (place, {}),
    ):
        assert ben.post(room, held.send(ben.keys, "reply", **inner) | outer).status == 201
    marked: Place = ("reply", 0, False, 0, ["threadMismatch"])
    wanted = [*[marked] * 6, ("reply", root, False, 0, [])]
    assert in_swift(swift, room)[2:] == wanted
    web = unlocked(tabs, ben)
    web.run("c.history.load()", room)
    assert in_browser(web, room)[2:] == wanted


def test_a_stored_reply_finds_its_thread_after_a_restart(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """In a plain group and in an encrypted one."""
    node = start_nodes(1).all[0]
    ada = Keyholder(node.site)
    program = Program(ada, own_folder, keep)
    program.set_up()
    plain, secret = ada.group(), ada.group()
    program.do("encrypt", conversation=secret)
    roots = {room: program.send(room, "root") for room in (plain, secret)}
    go_offline(program, node)
    for room, root in roots.items():
        program.do("enqueue", conversation=room, text="waited", thread=root)
    program.stop()
    node.restart()
    program = Program(ada, own_folder, keep)
    program.await_events("delivery", 2)
    for room, root in roots.items():
        assert in_swift(program, room)[-1] == ("waited", root, False, root, [])


def test_a_released_page_quotes_the_root_and_its_copies_are_checked_later(
    server: Server, site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """The page of 0.4.0 keeps what it has opened, with whichever thread the server has named."""
    released, port = own_folder / "released", free_port()
    unpack_released_client(released, "2e0e595")
    settings = PROXY.format(port=port, files=released, outage=own_folder / "no", server=server.url)
    keep(Nginx(own_folder / "nginx", settings, port))
    tabs.expected += COMPLAINTS  # The proxy stops before the tab closes.
    pair, address = Pair(site), f"http://127.0.0.1:{port}/"
    bob, room = pair.bob, pair.secret
    root = bob.tell(room, "Lunch?")
    reply = bob.tell(room, "At noon", **bob.thread_of(room, root), alsoInConversation=True)
    send = bob.newest(room).send(bob.keys, "Moved") | {"thread": str(root)}
    moved = int(bob.post(room, send).json()["seq"])
    old = tabs.open(address)
    enter(old, pair.ann.name)
    is_listed(old)
    unlock(old, phrase_of(pair.ann.keys.secret))
    open_conversation(old, "Secret")
    expect(message(old, "At noon").locator(".quote")).to_contain_text("Lunch?")
    expect(message(old, "Moved")).to_be_visible()
    # That page may have stored the history while it was locked, and does so again only for news.
    bob.tell(room, "Later")
    await_stored(old, pair.ann, "histories", "Moved")

    context = old.context
    old.close()
    shutil.rmtree(released)
    renew_worker(context.new_page(), address, site)
    (page := context.new_page()).goto(address)
    web = Core(page)
    open_conversation(page, "Secret")
    expect(message(page, "Moved")).to_contain_text("Thread not verified")
    places = {one["seq"]: (one.get("thread"), one["marks"]) for one in web.messages(room)}
    assert (places[reply], places[moved]) == ((root, []), (0, ["threadMismatch"]))


def test_a_reply_is_exported_found_forwarded_and_reported(
    serve: Serve, tabs: Tabs, screens: Screens
) -> None:
    """Also one that stands only in its thread. The forwarded copy is in no thread."""
    server = serve()
    pair, operator = Pair(server.sites[0]), Caller(server.sites[0], server.operator_token)
    bob, room = pair.bob, pair.secret
    vault = bob.encrypted_group(pair.ann, title="Vault")
    root = bob.tell(room, "Flowers?")
    bob.tell(room, "Zinnia", **bob.thread_of(room, root))
    bob.tell(room, "Aster", **bob.thread_of(room, root), alsoInConversation=True)
    bob.post(room, bob.newest(room).send(bob.keys, "Moved") | {"thread": str(root)})
    page = pair.open(tabs)
    open_details(page)
    press(page, "Export")
    lines = map(json.loads, saved(page, page.locator("#dialog-ok"))[1].splitlines()[-4:])
    assert [(one["text"], one.get("thread"), one.get("alsoInConversation")) for one in lines] == [
        ("Flowers?", None, None),
        ("Zinnia", root, None),
        ("Aster", root, True),
        ("Moved", None, None),
    ]
    page.click("#search-here")
    page.fill("#query", "zinnia")
    expect(page.locator(".hit.message:not(.old) .found")).to_have_text(["Zinnia"])
    page.click(".hit")
    reply = page.locator("#details .msg .text", has_text="Zinnia")
    expect(reply).to_be_in_viewport()
    screens.look(page, "thread not verified")

    reply.click(button="right")
    press(page, "Forward")
    page.get_by_role("checkbox", name="Vault").click()
    confirm(page)
    assert "thread" not in pair.await_message(vault)["message"]
    [copy] = bob.contents(vault).values()
    assert copy and copy.keys() == {"text", "writtenMs"} and "Zinnia" in copy["text"]
    assert not pair.has_sent("Zinnia")

    reply.click(button="right")
    press(page, "Report")
    page.locator("#dialog textarea").fill("Unkind")
    confirm(page)
    assert [one["text"] for one in operator.get("/admin/reports")["reports"]] == ["Zinnia"]


def test_a_reply_that_cannot_be_shown_holds_the_mark_of_its_thread(site: Site, tabs: Tabs) -> None:
    """Retention could erase it otherwise. The conversation's own mark passes it."""
    pair = Pair(site)
    ann, bob, room = pair.ann, pair.bob, pair.secret
    root = ann.tell(room, "Flowers?")
    place = bob.thread_of(room, root)
    first = bob.tell(room, "Zinnia", **place)
    forged = bob.newest(room).send(bob.keys, "Forged", **place)
    bob.post(room, forged | {"encrypted": b64(flipped(unb64(forged["encrypted"]), 50))})
    bob.tell(room, "Aster", **place)
    last, path = bob.tell(room, "Aside"), f"/v1/conversations/{room}"
    page = pair.open(tabs)
    wait_until(lambda: ann.get(path).get("read") == str(last), "the conversation is read")
    press(page, "3 replies")

    def thread() -> Any:
        return ann.get(f"{path}/threads/{root}")["threads"][0]

    wait_until(lambda: int(thread().get("read", 0)) >= first, "the thread's mark")
    assert (int(thread()["read"]), int(thread()["unread"])) == (first, 2)


def test_the_push_of_a_reply_is_decrypted(serve: Serve, browser: Browser) -> None:
    """Its tag names the thread too."""
    site = serve("--push-host", "127.0.0.1").sites[0]
    pair = Pair(site)
    bob, room = pair.bob, pair.secret
    root = pair.ann.tell(room, "Flowers?")
    with PushService() as pushes:
        inbox = pushes.inbox(pair.ann.get("/v1/push-key")["publicKey"])
        device = Device(browser, Record(), pair.ann, site, inbox=inbox)
        page = pair.use(device.page)
        expect(message(page, "Flowers?")).to_be_visible()
        Core(page).until("e.memory.pinOf(x)", x=bob.id)
        page.close()
        seq = bob.tell(room, "Zinnia", **bob.thread_of(room, root))
        push = device.await_push(f'{room}/{seq}"')
        assert (push.notification["tag"], push.notification["body"]) == (
            f"{room}/{root}",
            "Bob: 🔒",
        )
        assert push.notification["title"] == "Secret › 🔒"
        device.deliver(push, "Bob: Zinnia", "Secret › Flowers?")
        assert not device.errors
        device.context.close()
