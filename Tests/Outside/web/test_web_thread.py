"""Threads in the web client: their panel, their counts and their notifications."""

import json
import os
import random
import secrets
from pathlib import Path

import pytest
from conftest import Serve, StartNodes
from cores import Core
from encrypting import message, open_conversation, phrase_of, unlock
from keeping import magpie
from pairs import Pair
from people import Site
from phones import Phone
from playwright.sync_api import Browser, Page, expect
from push_service import PushService
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import NO_SERVER, Tabs, confirm, has_its_files, is_listed, press, reload, row, sees
from teams import FOR_THE_DOT, NOTE_ASKING, mark_read, texts
from thread_panel import Lunch, bodies, follow_link, in_panel, line, say
from week import STORED, Device, Record

pytestmark = pytest.mark.slow

CODE = (
    "```\nkubectl --namespace production logs deployment/checkout --since=10m --all-containers\n```"
)
# What release 0.4.0 keeps of the same entries.
AS_RELEASED = """(user) => new Promise((resolve) => {
  indexedDB.open(`magpie-${user}`).onsuccess = ({ target: { result: database } }) => {
    const transaction = database.transaction(["histories", "conversations"], "readwrite");
    for (const name of transaction.objectStoreNames) {
      const records = transaction.objectStore(name);
      records.getAll().onsuccess = ({ target }) => {
        for (const { threads, floor, doneMentions, ...record } of target.result) {
          record.entries &&= record.entries.map(({ thread, isHidden, ...entry }) =>
            thread ? { ...entry, message: { ...entry.message, thread: `${thread}` } } : entry);
          records.put(record);
        }
      };
    }
    transaction.oncomplete = () => resolve(database.close());
  };
})"""


def choose(page: Page, text: str, action: str) -> None:
    """Uses the menu of a message in the panel."""
    in_panel(page, text).locator(".text").click(button="right")
    press(page, action)


@pytest.fixture
def lunch(site: Site) -> Lunch:
    return Lunch(site)


# ---- writing ----


def test_all_that_is_written_in_the_panel_stays_in_the_thread(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    """With mentions, files and quotes, and offline. Only what is asked for leaves it."""
    lunch.answer(CODE)
    page = lunch.open(tabs)
    expect(bodies(page, "#entries")).to_have_text(["Who has the key?", "Soup?", "Aside"])
    press(page, "2 replies")
    expect(page.locator("#details").get_by_role("textbox", name="Write a reply")).to_be_focused()
    say(page, "First")
    page.keyboard.type("Second @Be")
    expect(page.locator("#details #offers")).to_contain_text("Ben")
    page.keyboard.press("Tab")
    page.set_input_files("#file", {"name": "menu.txt", "mimeType": "text/plain", "buffer": b"Peas"})
    expect(page.locator("#details #tray")).to_contain_text("menu.txt")
    page.keyboard.press("Enter")
    second = lunch.message("Second")
    assert (second["mentions"], second["media"][0]["name"]) == ([lunch.ben.id], "menu.txt")

    choose(page, "Or bread?", "Reply")
    say(page, "Third")
    expect(in_panel(page, "Third").locator(".quote")).to_contain_text("Or bread?")
    assert int(lunch.message("Third")["replyTo"]) == lunch.first
    page.get_by_label("Also in the conversation").check()
    page.fill("#text", "For all")
    page.press("#text", "Enter")
    expect(page.locator("#entries .msg").last).to_contain_text("In a thread")
    expect(page.locator("#details .day")).to_have_count(1)
    assert page.locator("#details pre").evaluate("(pre) => pre.scrollWidth <= pre.clientWidth")
    screens.look(page, "panel")

    page.context.set_offline(True)
    expect(page.locator("#banner")).to_be_visible()
    page.locator("#details .log").focus()
    page.keyboard.press("End")
    say(page, "Fourth")
    expect(in_panel(page, "Fourth")).to_contain_class("wait")
    page.context.set_offline(False)
    written = ("First", "Second", "Third", "For all", "Fourth")
    assert {lunch.thread_of(text) for text in written} == {lunch.root}
    expect(line(page, lunch.root)).to_contain_text("7 replies")
    expect(bodies(page, "#entries")).to_have_text(["Who has the key?", "Soup?", "Aside", "For all"])

    # A quote in the conversation begins no thread.
    page.locator("#entries .msg", has_text="Aside").press("r")
    expect(page.locator("#write #text")).to_be_focused()
    say(page, "Quoted")
    assert lunch.thread_of("Quoted") == 0 and "replyTo" in lunch.message("Quoted")


def test_each_thread_has_its_own_draft(lunch: Lunch, tabs: Tabs) -> None:
    """Also after a reload. The conversation's draft and files stay where they are."""
    page = lunch.open(tabs)
    page.fill("#text", "For everybody")
    page.set_input_files("#file", {"name": "menu.txt", "mimeType": "text/plain", "buffer": b"Peas"})
    press(page, "1 reply")
    expect(page.locator("#details #text")).to_have_value("")
    expect(page.locator("#tray")).to_be_hidden()
    page.keyboard.type("About soup")
    page.locator("#entries .msg", has_text="Aside").press("t")
    sees(page, "No replies yet")
    page.keyboard.type("About that")
    page.locator("#write").get_by_role("button", name="For everybody").click()
    expect(page.locator("#write #tray")).to_contain_text("menu.txt")
    page.keyboard.press("Enter")
    assert lunch.thread_of("For everybody") == 0
    expect(page.locator(".msg.wait")).to_have_count(0)

    reload(page)
    expect(page.locator("#details #text")).to_have_value("About that")
    expect(page.locator("#details #text")).to_be_focused()
    page.keyboard.press("Escape")
    reload(page)
    expect(page.locator("#entries .to-thread", has_text="Draft")).to_have_count(2)
    expect(page.locator("#details")).to_be_hidden()
    line(page, lunch.root).click()
    expect(page.locator("#details #text")).to_have_value("About soup")
    page.keyboard.press("Enter")
    assert lunch.thread_of("About soup") == lunch.root
    page.keyboard.press("Escape")
    expect(line(page, lunch.root)).to_be_focused()
    expect(page.locator("#entries .to-thread", has_text="Draft")).to_have_count(1)


def test_the_messages_of_the_panel_have_their_menu(lunch: Lunch, tabs: Tabs) -> None:
    """By pointer and by keys. An erased root keeps its replies."""
    page = lunch.open(tabs)
    press(page, "1 reply")
    in_panel(page, "Or bread?").hover()
    in_panel(page, "Or bread?").get_by_label("More").click()
    press(page, "❤️")
    expect(in_panel(page, "Or bread?").locator(".react")).to_have_text("❤️1")

    page.locator("#details .log").focus()
    for key in ("ArrowDown", "r"):
        page.keyboard.press(key)
    expect(page.locator("#details #text")).to_be_focused()
    say(page, "Yes")
    assert "replyToUser" not in lunch.message("Yes")
    lunch.ada.say(lunch.room, "Later, and no reply")
    expect(page.locator("#entries")).to_contain_text("Later, and no reply")
    page.keyboard.press("ArrowUp")
    expect(page.locator("#details #text")).to_have_value("Yes")
    say(page, ", please")
    in_panel(page, "Yes, please").locator(".text").click(button="right")
    expect(page.get_by_role("menuitem", name="Copy text")).to_be_visible()
    press(page, "Erase for everyone")
    sees(page, "the thread no longer shows that it was there")
    confirm(page)
    lunch.erase(lunch.root)
    expect(page.locator("#details .msg")).to_contain_text(["Ben erased a message", "Or bread?"])
    expect(line(page, lunch.root)).to_contain_text("1 reply")


def test_an_encrypted_thread_on_a_phone(site: Site, tabs: Tabs) -> None:
    """Its replies are read and count like others. The box is back when the panel is left."""
    pair = Pair(site)
    bob, room = pair.bob, pair.secret
    root = bob.tell(room, "Soup?")
    bob.tell(room, "Aside")
    page = pair.open(tabs, phone=True)
    message(page, "Soup?").press("t")
    for text in ("First", "Second"):
        page.locator("#details #text").fill(text)
        page.tap("#details #send")
    last = pair.await_message(room, 4)["message"]
    assert int(last["thread"]) == root and "replyTo" not in last
    expect(bodies(page)).to_have_text(["Soup?", "First", "Second"])
    expect(page.locator("#details .quote")).to_have_count(0)
    expect(page.locator("#details #guard")).to_be_attached()
    expect(page.locator("#details-title").get_by_text("Secret")).to_be_visible()

    page.tap("#details-back")
    expect(page.locator("#write #guard")).to_be_attached()
    expect(bodies(page, "#entries")).to_have_text(["Soup?", "Aside"])
    his = tabs.sign_in(bob)
    expect(row(his, "Secret").get_by_label("2 new replies in threads")).to_be_visible()
    row(his, "Secret").click()
    press(his, "2 replies")
    expect(his.locator("#details .msg")).to_have_count(3)
    expect(his).to_have_title("(2) Magpie")  # A locked device reads nothing.
    unlock(his, phrase_of(bob.keys.secret))
    open_conversation(his, "Secret")
    press(his, "2 replies")
    expect(bodies(his)).to_have_text(["Soup?", "First", "Second"])
    expect(his).to_have_title("Magpie")


# ---- counts ----


def test_whoever_writes_in_a_thread_hears_of_the_answer(
    serve: Serve, browser: Browser, screens: Screens
) -> None:
    """In a muted group too: in the title, the row, the inbox and a notification, until it is read."""
    lunch = Lunch(serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0])
    lunch.mute()
    with PushService() as pushes:
        inbox = pushes.inbox(lunch.ada.get("/v1/push-key")["publicKey"])
        laptop = Device(browser, Record(), lunch.ada, lunch.ada.site, inbox=inbox)
        laptop.await_installed()
        page = laptop.page
        row(page, "Team").click()
        expect(line(page, lunch.root)).to_contain_text("new")
        expect(page).to_have_title("Magpie")
        line(page, lunch.root).click()
        expect(page.locator("#details #text")).to_be_focused()
        say(page, "which pod?")
        expect(page.get_by_role("button", name="Following")).to_be_visible()
        lunch.message("which pod?")
        page.keyboard.press("Escape")

        lunch.answer("pod 7")
        expect(page).to_have_title("(1) Magpie")
        expect(row(page, "Team").get_by_label("1 new reply in threads")).to_be_visible()
        expect(line(page, lunch.root).get_by_label("1 unread")).to_be_visible()
        told = [["Team › Soup?", "Ben: pod 7"]]
        wait_until(lambda: laptop.notified() == told, "the notification")
        screens.look(page, "line")

        # Reading the conversation reads no thread.
        last = lunch.do("send", text="Meanwhile")
        wait_until(lambda: int(lunch.ada.get(lunch.path)["read"]) == last, "the mark")
        reload(page)
        is_listed(page)
        expect(page).to_have_title("(1) Magpie")
        assert laptop.notifications() == told
        page.click("#inbox")
        expect(texts(page, ".unread")).to_have_text(["pod 7"])
        screens.look(page, "inbox")
        texts(page).click()
        expect(in_panel(page, "pod 7")).to_be_in_viewport()
        expect(page).to_have_title("Magpie")
        wait_until(lambda: not laptop.notifications(), "the end of the notification", 10)

        press(page, "Following")
        wait_until(lambda: not lunch.summary().get("following"), "the end of following")
        page.keyboard.press("Escape")
        lunch.answer("never mind")
        expect(line(page, lunch.root).locator("em")).to_have_text("new")
        assert (page.title(), laptop.notified(), laptop.errors) == ("Magpie", [], [])
        laptop.context.close()


def test_counts_follow_other_devices_and_one_action_clears_them(lunch: Lunch, tabs: Tabs) -> None:
    """A reply that is also in the conversation counts once. "Mark all as read" can be undone."""
    mark_read(lunch.ada, lunch.room, lunch.first)
    page = tabs.sign_in(lunch.ada)
    replies = row(page, "Team").locator(".count.replies")
    seqs = lunch.answers(3, lunch.question)
    lunch.answer("Ada?", mentions=[lunch.ada.id])
    both = lunch.answer("For all", lunch.question, alsoInConversation=True)
    expect(replies).to_have_text("5")
    expect(row(page, "Team").get_by_label("1 unread")).to_have_count(0)
    lunch.shows(page, 1)
    lunch.erase(seqs[0])
    expect(page).to_have_title("(4) Magpie")

    press(page, "Mark all as read")
    expect(page.locator("#list .count")).to_have_count(0)
    press(page, "Undo")
    expect(page).to_have_title("(4) Magpie")
    lunch.ada.change("PATCH", f"{lunch.path}/threads/{lunch.question}", {"read": both})
    expect(replies).to_have_text("1")
    expect(row(page, "Team").get_by_label("1 unread")).to_have_count(0)

    row(page, "Team").click()
    wait_until(lambda: int(lunch.ada.get(lunch.path)["read"]) > both, "the conversation's mark")
    lunch.shows(page, 1)
    press(page, "Mark all as read")
    expect(page).to_have_title("Magpie")
    reload(page)
    lunch.awaits(0)
    is_listed(page)
    expect(page.locator("#list .count, .to-thread .count")).to_have_count(0)


def test_the_counts_are_the_servers_after_random_changes(lunch: Lunch, tabs: Tabs) -> None:
    """With another device that reads and follows, an older one, and a connection that breaks."""
    seed = int(os.environ.get("MAGPIE_SEED") or secrets.randbits(32))
    print(f"MAGPIE_SEED={seed}")
    chance = random.Random(seed)
    tabs.expected.append("when fetching the script")  # The worker is renewed at each connection.
    ada, core = lunch.ada, Core.of(tabs, lunch.ada)
    roots, seqs = [lunch.root, lunch.question], [lunch.answer("Hm", lunch.question)]

    def change() -> None:
        root, named = chance.choice(roots), [ada.id] * (chance.random() < 0.3)
        path = f"{lunch.path}/threads/{root}"
        match chance.choice(["reply"] * 4 + ["say", "edit", "erase", "read", "follow", "old"]):
            case "reply":
                also = chance.random() < 0.4
                seqs.append(lunch.answer("So", root, mentions=named, alsoInConversation=also))
            case "say":
                roots.append(lunch.do("send", text="And", mentions=named))
            case "edit":
                lunch.do("edit", target=chance.choice(seqs), text="Or", mentions=named)
            case "erase" if len(seqs) > 1:
                lunch.erase(seqs.pop(chance.randrange(len(seqs))))
            case "read":
                ada.change("PATCH", path, {"read": chance.choice(seqs)})
            case "follow":
                ada.change("PATCH", path, {"following": chance.random() < 0.5})
            case _:
                mark_read(ada, lunch.room, chance.choice(seqs))

    for step in range(40):
        core.page.context.set_offline(step % 13 == 12)
        for _ in range(4 if step % 13 == 12 else 1):
            change()
        core.page.context.set_offline(False)
        view = ada.get(lunch.path)
        counts = view.get("threads", view)
        keys = ("unread", "unreadMentions", "unreadReplies", "unreadReplyMentions")
        wanted = [int(view["head"]), *(int(counts.get(key, 0)) for key in keys)]
        has = "[c.head, c.unread, c.callsHere, c.threads.unread, c.threads.calls]"
        core.until(f"String({has}) === String(x)", lunch.room, wanted)


# ---- old and long threads ----


def test_an_old_thread_is_whole_on_a_new_device(lunch: Lunch, tabs: Tabs) -> None:
    """Whatever the page has loaded. Links and pins lead to a reply in its thread."""
    lunch.chatter(300)
    second = lunch.answer("Or both?", replyTo=lunch.first)
    lunch.do("pin", target=second)
    mark_read(lunch.ada, lunch.room, lunch.chatter(300)[-1])
    page = tabs.sign_in(lunch.ada)
    follow_link(page, lunch.room, lunch.root)
    press(page, "2 replies")
    expect(bodies(page)).to_have_text(["Soup?", "Or bread?", "Or both?"])

    other = tabs.sign_in(lunch.ada)
    follow_link(other, lunch.room, lunch.first)
    expect(in_panel(other, "Or bread?")).to_be_focused()
    expect(line(other, lunch.root)).to_be_in_viewport()
    press(other, "Details", "Pinned")
    other.click("#details .day")
    expect(other.locator("#details .thread .msg", has_text="Or both?")).to_be_focused()


def test_a_thread_of_10000_replies_costs_what_is_on_the_screen(lunch: Lunch, tabs: Tabs) -> None:
    """In its panel and in the conversation, where the replies leave no hole."""
    seqs = lunch.answers(10_000)
    mark_read(lunch.ada, lunch.room, lunch.do("send", text="After all that"))
    page = tabs.sign_in(lunch.ada)
    page.evaluate(NOTE_ASKING)
    row(page, "Team").click()
    said = ["Who has the key?", "Soup?", "Aside", "After all that"]
    expect(bodies(page, "#entries")).to_have_text(said)
    assert len(page.evaluate("asked.splice(0)")) <= 8
    press(page, "10,001 replies")
    expect(in_panel(page, "Reply 9999.")).to_be_in_viewport()
    # Until the page comes, the panel shows the replies that the device has.
    expect(bodies(page)).to_have_count(41)
    assert len([one for one in page.evaluate("asked") if one != FOR_THE_DOT]) == 1

    def has_scrolled_to(text: str, top: int) -> bool:
        page.locator("#details .log").evaluate("(log, top) => log.scrollTo(0, top)", top)
        numbers = [int(one[6:-1]) for one in bodies(page).all_inner_texts()[1:]]
        assert numbers == list(range(numbers[0], numbers[-1] + 1)) and len(numbers) <= 160
        return in_panel(page, text).count() > 0

    wait_until(lambda: has_scrolled_to("Reply 9750.", 0), "earlier replies")
    follow_link(page, lunch.room, seqs[5000])
    expect(in_panel(page, "Reply 5000.")).to_be_focused()
    wait_until(lambda: has_scrolled_to("Reply 5100.", 100_000), "later replies")
    press(page, "Go to the newest replies")
    expect(in_panel(page, "Reply 9999.")).to_be_in_viewport()

    lunch.answers(2500)
    expect(line(page, lunch.root)).to_contain_text("12,501 replies", timeout=60_000)
    expect(bodies(page, "#entries")).to_have_text(said)


def test_a_long_thread_opens_at_its_first_unread_reply(lunch: Lunch, tabs: Tabs) -> None:
    """A jump to its end leaves what was skipped unread, until the button down is pressed."""
    seqs = lunch.answers(150, lunch.question)
    lunch.ada.change("PATCH", f"{lunch.path}/threads/{lunch.question}", {"read": seqs[59]})
    page = tabs.sign_in(lunch.ada)
    follow_link(page, lunch.room, seqs[-1])
    expect(in_panel(page, "Reply 149.")).to_be_focused()
    expect(page.locator("#details .down")).to_have_text("90")
    page.keyboard.press("Escape")
    line(page, lunch.question).click()
    expect(page.locator("#details .fresh + .msg")).to_contain_text("Reply 60.")
    expect(page.locator("#details .fresh")).to_be_in_viewport()
    wait_until(lambda: 60 < int(lunch.summary(lunch.question)["unread"]) < 90, "a screen is read")
    press(page, "Go to the newest replies")
    lunch.awaits(0, lunch.question)


def test_whoever_is_named_late_in_a_thread_has_one_reply_to_read(lunch: Lunch, tabs: Tabs) -> None:
    """What was said before is neither counted nor in the way."""
    lunch.answers(90)
    lunch.answer("Ada?", mentions=[lunch.ada.id])
    page = lunch.open(tabs)
    expect(line(page, lunch.root).get_by_label("1 unread")).to_be_visible()
    line(page, lunch.root).click()
    expect(page.locator("#details .fresh + .msg")).to_contain_text("Ada?")
    lunch.awaits(0)
    expect(page).to_have_title("Magpie")


def test_a_newcomer_reaches_a_thread_whose_root_they_cannot_read(
    lunch: Lunch, tabs: Tabs, screens: Screens
) -> None:
    """A line stands for the root, and they can answer."""
    cleo = Member(lunch.ada.site)
    lunch.ben.add(lunch.room, cleo)
    cleo.await_listed(lunch.room)
    lunch.answers(2)
    page = tabs.sign_in(cleo)
    row(page, "Team").click()
    expect(page.locator(".rootless")).to_contain_text("whose first message you cannot read")
    press(page, "2 replies")
    expect(bodies(page)).to_have_text(["Reply 0.", "Reply 1."])
    say(page, "Count me in")
    assert lunch.thread_of("Count me in") == lunch.root
    screens.look(page, "rootless")


def test_a_thread_outlives_a_root_that_expires_on_the_screen(lunch: Lunch, tabs: Tabs) -> None:
    """None of its replies is loaded. The server cannot be told to expire just one message."""
    mark_read(lunch.ada, lunch.room, lunch.answers(70, lunch.question)[-1])
    core = Core(lunch.open(tabs))
    expect(line(core.page, lunch.root)).to_be_visible()
    core.run("c.expire({ expiry: { upTo: x } }) ?? store.changed()", lunch.room, lunch.root)
    expect(core.page.locator(".rootless", has_text="has expired")).to_have_count(2)
    line(core.page, lunch.root).click()
    expect(bodies(core.page)).to_have_text(["Or bread?"])


# ---- on the device ----


def test_a_thread_is_read_and_answered_offline(lunch: Lunch, browser: Browser) -> None:
    """Both outlast the page, and the service worker sends them."""
    lunch.answers(2, lunch.question)
    with Phone(browser, lunch.ada) as phone:
        phone.await_stored("histories", "Reply 1.")
        phone.context.set_offline(True)
        page = phone.page
        reload(page)
        expect(page).to_have_title("(2) Magpie")
        page.tap("#inbox")
        texts(page).get_by_text("Reply 1.").tap()
        expect(bodies(page)).to_have_text(["Who has the key?", "Reply 0.", "Reply 1."])
        page.fill("#text", "Thanks")
        page.tap("#send")
        phone.await_stored("outbox", "Thanks")
        reload(page)
        expect(page.locator("#list .row")).to_have_count(1)
        expect(page.locator("#list .count.replies")).to_have_count(0)
        phone.await_sendable(1)
        phone.close_and_sync()
        assert lunch.thread_of("Thanks") == lunch.question
        assert "threads/" in "".join(phone.worker.evaluate("asked"))
        lunch.awaits(0, lunch.question)


def test_the_worker_keeps_the_conversation_behind_many_replies(
    lunch: Lunch, browser: Browser
) -> None:
    """Its badge counts as the page's does."""
    with Phone(browser, lunch.ada) as phone:
        phone.await_stored("histories", "Aside")
        phone.page.close()
        lunch.answers(1100)
        lunch.answers(2, lunch.question)
        phone.sync_periodically()
        assert phone.badge == 2
        with phone.offline():
            page = phone.new_tab()
            expect(page).to_have_title("(2) Magpie")
            row(page, "Team").click()
            expect(line(page, lunch.root)).to_contain_text("1,101 replies")


def test_what_the_last_release_has_stored_shows_its_threads(lunch: Lunch, tabs: Tabs) -> None:
    """It has the replies among its entries, and no summaries."""
    page = lunch.open(tabs)
    has_its_files(page)
    wait_until(lambda: "Or bread?" in page.evaluate(STORED, [lunch.ada.id, "histories"]), "a copy")
    address = page.url
    tabs.expected.append("status of 404")  # The browser looks for an icon of the icon.
    page.goto(f"{lunch.ada.site.url}/icon.svg")
    page.evaluate(AS_RELEASED, lunch.ada.id)
    assert "isHidden" not in json.dumps(page.evaluate(STORED, [lunch.ada.id, "histories"]))
    page.context.set_offline(True)
    page.goto(address)
    expect(bodies(page, "#entries")).to_have_text(["Who has the key?", "Soup?", "Aside"])
    press(page, "1 reply")
    expect(bodies(page)).to_have_text(["Soup?", "Or bread?"])
    lunch.answer("Or both?")
    page.context.set_offline(False)
    expect(bodies(page)).to_have_text(["Soup?", "Or bread?", "Or both?"])
    expect(line(page, lunch.root)).to_contain_text("2 replies")


def test_after_a_restore_a_reply_goes_only_to_its_own_root(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path
) -> None:
    """One whose root was lost goes to the conversation, which also offers a thread's draft."""
    tabs.expected += [*NO_SERVER, "status of 404"]
    node = start_nodes(1).all[0]
    lunch = Lunch(node.site)
    page = lunch.open(tabs)
    magpie("backup", "--url", node.site.url, "--data", node.data, "--out", own_folder / "backup")
    lunch.do("send", text="Lost")
    expect(message(page, "Lost")).to_be_visible()
    has_its_files(page)
    node.kill()
    expect(page.locator("#banner")).to_be_visible()
    for root, text in (("Soup?", "Kept"), ("Lost", "Orphan")):
        page.locator("#entries .msg", has_text=root).press("t")
        expect(in_panel(page, root)).to_be_visible()
        say(page, text)
    page.keyboard.type("Half a thought")
    page.context.set_offline(True)
    magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
    node.data = own_folder / "restored"
    node.settings["data"] = str(node.data)
    node.restart()
    lunch.do("send", text="With the same seq")
    page.context.set_offline(False)
    assert [lunch.thread_of(text) for text in ("Kept", "Orphan")] == [lunch.root, 0]
    expect(page.locator("#replaced")).to_contain_text("Half a thought")
