"""What earlier web clients got wrong. Each docstring begins with the number of its fault."""

import re
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import Serve
from media_files import has_location, make, picture
from people import Site
from playwright.sync_api import Locator, Page, Request, expect
from servers import wait_until
from tabs import Tabs, enter, press, row, write
from talks import Talk, devtools, message
from week import await_frame

pytestmark = pytest.mark.slow

MINUTE_MS = 60_000


@pytest.fixture
def talk(site: Site, tabs: Tabs) -> Talk:
    """Two new people."""
    return Talk(site, tabs)


def paste(page: Page, text: str) -> None:
    """Puts a text in place of that in the composer, by way of the clipboard."""
    page.evaluate("(text) => navigator.clipboard.writeText(text)", text)
    page.press("#text", "Control+a")
    page.press("#text", "Control+v")


# ---- nothing cancelled is sent, nothing written is lost ----


@pytest.mark.parametrize("is_sent", [False, True], ids=["in the tray", "after Send"])
def test_a_cancelled_photo_is_not_sent(talk: Talk, own_folder: Path, is_sent: bool) -> None:
    """D1: its upload shows progress and stops, and a dialog that is opened next stays open."""
    photo = picture(own_folder / "photo.jpg", "640x480")
    photo.write_bytes(photo.read_bytes() + secrets.token_bytes(10_000_000))
    page = talk.open()
    line = devtools(page)
    speeds = {"offline": False, "latency": 0, "downloadThroughput": -1}
    line.send("Network.enable")
    line.send("Network.emulateNetworkConditions", {**speeds, "uploadThroughput": 200_000})
    page.set_input_files("#file", photo)
    ring = page.get_by_label(re.compile(r"Cancel photo\.jpg, [1-9]\d? % sent"))
    expect(ring).to_be_visible()
    if is_sent:
        page.click("#send")
        expect(page.locator(".msg.wait").locator(ring)).to_be_visible()
    with page.expect_event("requestfailed", lambda request: request.method == "PATCH"):
        (page.get_by_role("button", name="Cancel", exact=True) if is_sent else ring).click()
    line.send("Network.emulateNetworkConditions", {**speeds, "uploadThroughput": -1})
    expect(page.locator(".thing:visible, .msg.wait, .msg.fail")).to_have_count(0)

    page.click("#new-direct")
    expect(page.locator("#dialog")).to_be_visible()
    talk.ben.say(talk.room, "And the photo?")
    expect(message(page, "And the photo?")).to_be_attached()
    expect(page.locator("#dialog")).to_be_visible()
    page.reload()
    write(page, "Never mind")
    expect(page.locator(".msg.wait, .msg.fail")).to_have_count(0)
    assert talk.texts(2) == ["And the photo?", "Never mind"]
    assert not any("media" in one for one in talk.received(2))


def test_a_message_that_was_cancelled_offline_is_never_sent(talk: Talk) -> None:
    """D1: not even to be erased, while those around it leave in their order."""
    page = talk.open()
    page.context.set_offline(True)
    for text in ("Before", "I quit", "After"):
        write(page, text)
    message(page, "I quit").get_by_role("button", name="Cancel").click()
    expect(message(page, "I quit")).to_have_count(0)
    page.context.set_offline(False)
    assert talk.texts(2) == ["Before", "After"]
    page.reload()
    write(page, "Still here")
    assert talk.texts(3) == ["Before", "After", "Still here"]


def test_a_cancelled_message_that_arrives_late_is_erased(talk: Talk) -> None:
    """D1: the old connection delivers it after the new one has looked for it."""
    page = talk.open()
    page.evaluate(
        """() => {
          const { send, close } = WebSocket.prototype;
          let old;
          Object.assign(WebSocket.prototype, {
            send(frame) {
              if (!frame.includes("I quit")) return send.call(this, frame);
              old = this;
              window.deliver = () => send.call(this, frame);
            },
            close() { if (this !== old) close.call(this); },
          });
        }"""
    )
    write(page, "I quit")
    wait_until(lambda: page.evaluate("'deliver' in window"), "the send")
    page.context.set_offline(True)
    message(page, "I quit").get_by_role("button", name="Cancel").click()
    page.context.set_offline(False)
    write(page, "After")
    assert talk.texts(1) == ["After"]
    page.evaluate("deliver()")
    wait_until(lambda: talk.received(2)[1].get("erased"), "its erasure")


def test_one_file_of_several_is_cancelled(talk: Talk, own_folder: Path) -> None:
    """D1: the others and the caption go."""
    large, small = own_folder / "a", own_folder / "b"
    large.write_bytes(secrets.token_bytes(7_000_000))
    small.write_text("Milk")
    page = talk.open()
    line = devtools(page)
    speeds = {"offline": False, "latency": 0, "downloadThroughput": -1}
    line.send("Network.enable")
    line.send("Network.emulateNetworkConditions", {**speeds, "uploadThroughput": 100_000})
    page.set_input_files("#file", [large, small])
    expect(page.locator("#tray .thing.doc")).to_have_count(2)
    write(page, "The list")
    page.locator("#entries").get_by_label("Cancel a,").click()
    [sent] = talk.received(1)
    assert (sent["text"], [file["name"] for file in sent["media"]]) == ("The list", ["b"])


def test_a_draft_of_a_closed_page_gives_way_to_a_later_one(talk: Talk) -> None:
    """D2: the page did not hear that its own was saved."""
    page, mine = talk.open(), f"/v1/conversations/{talk.room}/mine"

    def saved() -> str:
        return str(talk.ada.get(mine.removesuffix("/mine")).get("mine", {}).get("draft"))

    address = page.url
    page.evaluate(
        "() => { const real = fetch; fetch = (...call) => new Promise(() => real(...call)); }"
    )
    page.fill("#text", "On the laptop")
    wait_until(lambda: saved() == "On the laptop", "the first draft")
    page.goto("about:blank")
    talk.ada.change("PATCH", mine, {"draft": "On the phone"})
    page.goto(address)
    expect(page.locator("#text")).to_have_value("On the phone")
    assert saved() == "On the phone"


def test_a_draft_that_never_arrived_outlives_a_pin_elsewhere(talk: Talk) -> None:
    """D2: the page closed while its request was on the way."""
    page = talk.open()
    address = page.url
    page.evaluate("() => { fetch = (path) => new Promise(() => { window.lost = String(path); }); }")
    page.fill("#text", "On the laptop")
    wait_until(lambda: page.evaluate("window.lost?.endsWith('/mine')"), "the request")
    page.goto("about:blank")
    path = f"/v1/conversations/{talk.room}"
    talk.ada.change("PATCH", f"{path}/mine", {"pinned": True})
    page.goto(address)
    wait_until(lambda: talk.ada.get(path)["mine"].get("draft") == "On the laptop", "the draft")
    expect(page.locator("#text")).to_have_value("On the laptop")


def test_late_news_of_another_tab_brings_no_sent_draft_back(talk: Talk) -> None:
    """D2: one tab says that it has saved the text while the other sends it."""
    slow = talk.open()
    other = slow.context.new_page()
    other.goto(slow.url)
    slow.fill("#text", "Half")
    expect(other.locator("#text")).to_have_value("Half")
    slow.evaluate("""() => {
        const post = BroadcastChannel.prototype.postMessage;
        BroadcastChannel.prototype.postMessage = function (news) {
            if (news.type !== "draft") post.call(this, news);
            else if (news.detail.text === "Half a" && !news.detail.isUnsaved)
                window.tell ??= () => post.call(this, news);
        };
    }""")
    slow.fill("#text", "Half a")
    wait_until(lambda: slow.evaluate("Boolean(window.tell)"), "a saved draft")
    write(other, "Half a thought")
    assert talk.texts(1) == ["Half a thought"]
    other.fill("#text", "The next")
    other.evaluate(
        """(user) => {
            window.line = new BroadcastChannel(`magpie-${user}`);
            line.onmessage = ({ data }) => { window.hasHeard ||= data.detail?.text === "Half a"; };
        }""",
        talk.ada.id,
    )
    slow.evaluate("tell()")
    wait_until(lambda: other.evaluate("window.hasHeard"), "the late news")
    other.evaluate("new Promise(requestAnimationFrame)")
    assert other.input_value("#text") == "The next"


def test_messages_and_drafts_outlive_their_tab(talk: Talk) -> None:
    """D2: what was written offline is there in the next tab, and a draft in all tabs."""
    page = talk.open()
    context, address = page.context, page.url
    context.set_offline(True)
    write(page, "From the tunnel")
    page.fill("#text", "Half a")
    may_close = "dispatchEvent(new Event('beforeunload', { cancelable: true }))"
    wait_until(lambda: page.evaluate(may_close), "a tab that closes without a warning")
    page.close()
    context.set_offline(False)
    assert talk.texts(0) == []

    page = context.new_page()
    page.goto(address)
    expect(page.locator("#text")).to_have_value("Half a")
    assert talk.texts(1) == ["From the tunnel"]
    page.fill("#text", "Half a thought")
    page.reload()
    expect(page.locator("#text")).to_have_value("Half a thought")
    other = context.new_page()
    other.goto(address)
    expect(other.locator("#text")).to_have_value("Half a thought")
    other.click("#send")
    expect(page.locator("#text")).to_have_value("")
    assert talk.texts(2) == ["From the tunnel", "Half a thought"]


def test_a_photo_arrives_without_its_position(talk: Talk, own_folder: Path) -> None:
    """D3: neither the file nor its thumbnail says where it was taken."""
    photo = make(own_folder / "big-endian.jpg")
    assert has_location(photo)
    page = talk.open()
    page.set_input_files("#file", photo)
    page.click("#send")
    [media] = talk.received(1)[0]["media"]
    for address in ("url", "thumbnailUrl"):
        answer = talk.site.call("GET", media[address])
        assert answer.status == 200
        (own_folder / address).write_bytes(answer.body)
        assert not has_location(own_folder / address)


# ---- writing ----


def test_the_limit_is_counted_in_bytes_and_longer_text_goes_as_a_file(talk: Talk) -> None:
    """D4: nothing is cut, and the page says so before Send."""
    page, longest, essay = talk.open(), "я" * 8192, "word " * 5000
    limit = page.locator("#limit")
    expect(limit).to_be_hidden()
    for text in ("я" * 9000, longest + "a", essay):
        paste(page, text)
        expect(page.locator("#text")).to_have_value(text)
        expect(limit).to_contain_text("Too long")
        page.press("#text", "Enter")
        expect(page.locator("#text")).to_have_value(text)
    press(page, "Send as a file")
    expect(limit).to_be_hidden()
    paste(page, longest)
    expect(limit).to_have_text("16,384 bytes of 16,384 bytes")
    page.press("#text", "Enter")
    assert talk.texts(2) == ["", longest]
    assert talk.site.call("GET", talk.received(2)[0]["media"][0]["url"]).body == essay.encode()


def test_keys_of_an_input_method_or_of_a_letter_are_left_alone(talk: Talk) -> None:
    """D5: in the composer, in the search box and in a dialog."""
    page = talk.open()
    keys = devtools(page)

    def strike(key: str, number: int, **more: object) -> None:
        event = {"key": key, "code": key, "windowsVirtualKeyCode": number, **more}
        keys.send("Input.dispatchKeyEvent", {"type": "keyDown", **event})
        keys.send("Input.dispatchKeyEvent", {"type": "keyUp", **event})

    def compose_in(field: Locator, dialogs: int) -> None:
        field.fill("Ben")
        strike("Enter", 229, text="\r")  # Safari: the composition is over already
        strike("Escape", 229)
        keys.send("Input.imeSetComposition", {"text": "に", "selectionStart": 1, "selectionEnd": 1})
        strike("Escape", 27)
        keys.send("Input.insertText", {"text": "日本"})
        strike("˜", 78, code="KeyN", text="˜", modifiers=1)  # Option+N
        expect(field).to_have_value("Ben日本˜")
        expect(field).to_be_focused()
        expect(page.locator("dialog[open]")).to_have_count(dialogs)

    compose_in(page.locator("#text"), dialogs=0)
    strike("Enter", 13, text="\r")
    assert talk.texts(1) == ["Ben日本˜"]
    page.click("#search-open")
    compose_in(page.locator("#query"), dialogs=1)
    strike("Escape", 27)
    page.click("#new-direct")
    compose_in(page.get_by_label("Name or user name"), dialogs=1)


def test_cells_from_a_spreadsheet_are_pasted_as_text(talk: Talk) -> None:
    """D6: a picture is offered only when the clipboard has nothing else."""
    page = talk.open()
    copy = """async (text) => {
      const canvas = new OffscreenCanvas(40, 20);
      canvas.getContext("2d").fillRect(0, 0, 20, 20);
      const texts = text && { "text/plain": new Blob([text], { type: "text/plain" }) };
      await navigator.clipboard.write([new ClipboardItem({ ...texts, "image/png": await canvas.convertToBlob() })]);
    }"""
    page.evaluate(copy, "Socks\t4\nSoup\t2")
    page.press("#text", "Control+v")
    expect(page.locator("#text")).to_have_value("Socks\t4\nSoup\t2")
    page.click("#send")
    page.evaluate(copy, "")
    page.press("#text", "Control+v")
    expect(page.locator("#tray img")).to_have_count(1)
    page.click("#send")
    sent = [(one.get("text", ""), len(one.get("media", []))) for one in talk.received(2)]
    assert sent == [("Socks\t4\nSoup\t2", 0), ("", 1)]


def test_all_dropped_files_are_offered_for_sending(talk: Talk, own_folder: Path) -> None:
    """D7: a PDF on the list, then three pictures on the conversation."""
    document = own_folder / "rules.pdf"
    document.write_bytes(b"%PDF-1.4\n%%EOF\n")
    pictures = [picture(own_folder / f"{name}.png", "64x48") for name in "abc"]
    page = talk.open()
    mouse = devtools(page)
    for x, files in ((100, [document]), (700, pictures)):
        data = {"items": [], "files": [str(file) for file in files], "dragOperationsMask": 1}
        for step in ("dragEnter", "dragOver", "drop"):
            mouse.send("Input.dispatchDragEvent", {"type": step, "x": x, "y": 400, "data": data})
        expect(page.get_by_label(f"Remove {files[-1].name}")).to_be_visible()
    expect(page.locator("#drop")).to_be_hidden()
    assert talk.texts(0) == []
    page.click("#send")
    names = [media["name"] for media in talk.received(1)[0]["media"]]
    assert names == ["rules.pdf", "a.png", "b.png", "c.png"]
    assert page.context.pages == [page]


def test_addresses_are_linked_whole(talk: Talk) -> None:
    """D11: with their own brackets, with a capital, and without a scheme."""
    bird = "https://en.example.org/wiki/Magpie_(bird)"
    talk.ben.say(talk.room, f"{bird} (or {bird}), Https://example.org and www.example.org.")
    links = talk.open().locator(".msg .text a")
    expect(links).to_have_text([bird, bird, "Https://example.org", "www.example.org"])
    targets = links.evaluate_all("(links) => links.map((link) => link.href)")
    assert targets == [bird, bird, "https://example.org/", "https://www.example.org/"]


def test_pasted_code_keeps_the_indentation_of_its_first_line(talk: Talk) -> None:
    """D12: on the server and on the screen."""
    page, code = talk.open(), "    if hungry:\n\t\teat()\n    sleep()"
    paste(page, code + "\n")
    page.press("#text", "Enter")
    assert talk.texts(1) == [code]
    assert page.locator(".msg[data-seq] .body", has_text="hungry").inner_text() == code


# ---- the reader's place ----


def expect_uncovered(page: Page, text: str) -> None:
    """Waits until a message is wholly on the screen, above the composer."""
    bubble = message(page, text).locator(".bubble")
    expect(bubble).to_be_in_viewport(ratio=0.99)
    is_above = """(node) => node.getBoundingClientRect().bottom
      <= document.getElementById("composer").getBoundingClientRect().top"""
    wait_until(lambda: bubble.evaluate(is_above), f"{text!r} above the composer")


def test_the_end_stays_in_view_when_the_room_for_it_shrinks(talk: Talk) -> None:
    """D8: the keyboard opens and the text grows; after Send the text box has the focus still."""
    talk.fill(30, "Old", is_read=True)
    page = talk.open(phone=True)
    expect_uncovered(page, "Old 30")
    page.tap("#text")
    page.set_viewport_size({"width": 390, "height": 480})
    expect_uncovered(page, "Old 30")
    low = page.locator("#text").evaluate("(box) => box.offsetHeight")
    page.keyboard.insert_text("1\n2\n3\n4\n5\n6")
    assert page.locator("#text").evaluate("(box) => box.offsetHeight") > 2 * low
    expect_uncovered(page, "Old 30")
    page.tap("#send")
    expect_uncovered(page, "1 2 3 4 5 6")
    expect(page.locator("#text")).to_be_focused()


def test_a_conversation_opens_at_the_first_unread_message(talk: Talk) -> None:
    """D9: of 27 unread messages, those below the screen stay unread until they were on it."""
    talk.fill(20, "Old", is_read=True)
    talk.fill(27, "New", is_read=False)
    page = talk.open()
    expect(page.get_by_role("separator", name="New messages")).to_be_in_viewport()
    expect(page.locator(".fresh + .msg .body")).to_have_text("New 1")
    expect(message(page, "New 27")).not_to_be_in_viewport()
    seen = page.locator("#entries").evaluate(
        """(log) => [...log.querySelectorAll(".fresh ~ .msg")]
          .filter((node) => node.getBoundingClientRect().bottom <= log.getBoundingClientRect().bottom).length"""
    )
    wait_until(lambda: talk.unread() < 27, "a mark for what is on the screen")
    assert talk.unread() == 27 - seen
    expect(page.locator("#newest-count")).to_have_text(str(27 - seen))
    page.hover("#entries")
    page.mouse.wheel(0, 2000)
    wait_until(lambda: talk.unread() == 0, "a mark for the rest")


def test_skipped_messages_stay_unread(talk: Talk) -> None:
    """D9: a leap into the middle reads nothing, and reading goes on where it had stopped."""
    talk.fill(90, "New", is_read=False)
    page = talk.open()
    wait_until(lambda: talk.unread() < 90, "a mark for what is on the screen")
    unread, count = talk.unread(), page.locator("#newest-count")
    expect(count).to_have_text(str(unread))
    page.hover("#entries")
    page.mouse.wheel(0, 1500)
    expect(message(page, "New 45")).to_be_in_viewport()
    await_frame(page)
    assert count.inner_text() == str(unread)
    page.mouse.wheel(0, -1300)
    wait_until(lambda: 45 < talk.unread() < unread, "a mark for the next ones")


def test_a_button_leads_back_to_the_newest_message(talk: Talk) -> None:
    """D10: also when nothing is unread."""
    talk.fill(60, "Old", is_read=True)
    page = talk.open()
    expect_uncovered(page, "Old 60")
    button = page.get_by_label("Go to the newest messages")
    expect(button).to_be_hidden()
    page.hover("#entries")
    page.mouse.wheel(0, -900)
    expect(message(page, "Old 60")).not_to_be_in_viewport()
    button.click()
    expect_uncovered(page, "Old 60")
    expect(button).to_be_hidden()


def test_unsent_messages_that_fill_the_screen_are_scrolled_through(talk: Talk) -> None:
    """D10: painting leaves the reader among them."""
    talk.fill(40, "Old", is_read=True)
    page = talk.open()
    page.context.set_offline(True)
    for number in range(1, 19):
        write(page, f"Unsent {number}")
    expect(message(page, "Unsent 18")).to_be_in_viewport()
    page.hover("#entries")
    page.mouse.wheel(0, -200)
    expect(message(page, "Unsent 18")).not_to_be_in_viewport()
    page.set_viewport_size({"width": 1200, "height": 690})
    await_frame(page)
    expect(message(page, "Unsent 12")).to_be_in_viewport()
    expect(message(page, "Old 40")).not_to_be_in_viewport()


def test_a_long_conversation_costs_what_is_on_the_screen(talk: Talk) -> None:
    """D15: 5,000 messages are scrolled through and opened again, and few are ever painted."""
    room = talk.ada.group(title="Diary")
    talk.ada.say(room, "The first day")
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda n: talk.ada.say(room, f"Day {n}"), range(4998)))
    talk.ada.say(room, "The last day")
    page = talk.tabs.sign_in(talk.ada)
    row(page, "Diary").click()
    expect(message(page, "The last day")).to_be_in_viewport()
    log = page.locator("#entries")
    most = log.evaluate(
        """async (log) => {
          let most = 0;
          for (const end = Date.now() + 120_000; !log.textContent.includes("The first day");) {
            if (Date.now() > end) throw new Error("scrolling never reaches the first message");
            log.scrollTop = 0;
            await new Promise(requestAnimationFrame);
            most = Math.max(most, log.children.length);
          }
          return most;
        }"""
    )
    assert most < 150
    page.click("#newest")
    expect(message(page, "The last day")).to_be_in_viewport()
    row(page, "Ben").click()
    expect(message(page, "Hello")).to_have_count(2)
    painted = log.evaluate_handle(
        """(log) => {
          const nodes = [];
          new MutationObserver((changes) => nodes.push(...changes.flatMap((change) => [...change.addedNodes])))
            .observe(log, { childList: true });
          return nodes;
        }"""
    )
    row(page, "Diary").click()
    expect(message(page, "The last day")).to_be_in_viewport()
    assert 0 < painted.evaluate("(nodes) => nodes.length") < 150


# ---- time ----


def open_with_clock(talk: Talk) -> Page:
    """Ada's tab, with a clock that the test moves, in a time zone where it is about noon."""
    page = talk.tabs.open(talk.site.url)
    zone = f"Etc/GMT{time.gmtime().tm_hour - 12:+d}"
    devtools(page).send("Emulation.setTimezoneOverride", {"timezoneId": zone})
    page.clock.install()
    page.reload()  # before signing in: a socket that was closed counts as online for a while
    enter(page, talk.ada.name)
    row(page, "Ben").click()
    return page


def test_times_move_on_in_a_window_that_stays_open(serve: Serve, tabs: Tabs) -> None:
    """D13: when somebody was last seen, the day above messages, and the time in the list."""
    talk = Talk(Site(serve("--presence-ttl", "3").url), tabs)
    talk.ben.connect().close()
    page = open_with_clock(talk)
    state, day = page.locator("#open-state"), page.locator(".day")
    wait_until(lambda: talk.ada.presence(talk.ben)["state"] == "OFFLINE", "Ben offline")
    expect(state).to_have_text(re.compile("last seen (just now|1 minute ago)"))
    expect(day).to_have_text("Today")
    page.clock.fast_forward(20 * MINUTE_MS)
    expect(state).to_have_text(re.compile(r"last seen 2\d minutes ago"))
    page.clock.fast_forward(20 * 60 * MINUTE_MS)
    expect(state).to_contain_text("last seen yesterday at")
    expect(day).to_have_text("Yesterday")
    expect(row(page, "Ben").locator("time")).to_have_text("Yesterday")


def test_away_is_some_minutes_without_a_hand_on_the_page(talk: Talk) -> None:
    """D14: a look at another tab is not away, and a page that nobody touches is."""
    page = open_with_clock(talk)

    def is_seen(state: str) -> bool:
        return bool(talk.ben.presence(talk.ada)["state"] == state)

    # A browser without a window has all its tabs in front.
    hide = """(hidden) => {
      const states = { hidden, visibilityState: hidden ? "hidden" : "visible", hasFocus: () => !hidden };
      for (const [name, value] of Object.entries(states)) Object.defineProperty(document, name, { value, configurable: true });
      dispatchEvent(new Event(hidden ? "blur" : "focus"));
      document.dispatchEvent(new Event("visibilitychange", { bubbles: true }));
    }"""
    wait_until(lambda: is_seen("ONLINE"), "Ada online")
    page.evaluate(hide, True)
    page.clock.fast_forward(MINUTE_MS)
    # This leaves by the same socket, so the server has heard all that the page said before.
    page.fill("#text", "Back in a second")
    page.locator("#composer").evaluate("(form) => form.requestSubmit()")
    talk.received(1)
    assert is_seen("ONLINE")
    page.evaluate(hide, False)
    page.clock.fast_forward(10 * MINUTE_MS)
    wait_until(lambda: is_seen("AWAY"), "Ada away")
    page.mouse.move(600, 300)
    wait_until(lambda: is_seen("ONLINE"), "Ada back")


# ---- pictures ----


def drawn(image: Locator) -> dict[str, float]:
    """Once a picture has loaded: its scale and shape on the screen, and the share that shows."""
    image.scroll_into_view_if_needed()
    wait_until(lambda: image.evaluate("(img) => img.complete && img.naturalWidth > 0"), "a picture")
    measure = """(img) => {
      const box = img.getBoundingClientRect(), frame = img.closest(".pics, figure").getBoundingClientRect();
      const across = box.width / img.naturalWidth, down = box.height / img.naturalHeight;
      const fitting = { cover: Math.max(across, down), contain: Math.min(across, down), "scale-down": Math.min(1, across, down) };
      const scale = fitting[getComputedStyle(img).objectFit];
      const width = img.naturalWidth * (scale ?? across), height = img.naturalHeight * (scale ?? down);
      const share = Math.min(width, box.width, frame.width) * Math.min(height, box.height, frame.height) / (width * height);
      return { scale: scale ?? Math.max(across, down), shape: width / height, share };
    }"""
    return dict(image.evaluate(measure))


def test_pictures_of_any_shape_are_shown_whole_and_sharp(talk: Talk, own_folder: Path) -> None:
    """D16: in the conversation and in the viewer; what the browser cannot show is a link."""
    sizes = {"long.jpg": (600, 4800), "panorama.jpg": (4800, 600), "icon.png": (48, 48)}
    page = talk.open()
    files = [picture(own_folder / name, f"{w}x{h}") for name, (w, h) in sizes.items()]
    for file in [*files, make(own_folder / "a.heic")]:
        page.set_input_files("#file", file)
        page.click("#send")
    talk.received(4)
    for name, (width, height) in sizes.items():
        small = page.locator(".msg[data-seq]").get_by_alt_text(name)
        views = [drawn(small)]
        small.click()
        large = page.locator("#viewer figure img")
        expect(large).to_have_js_property("naturalWidth", width)
        views.append(drawn(large))
        page.keyboard.press("Escape")
        for view in views:
            assert view["share"] > 0.99, (name, views)
            assert view["scale"] <= 1, (name, views)
            assert view["shape"] == pytest.approx(width / height, rel=0.02), (name, views)
    with page.expect_download() as download:
        page.locator("#entries").get_by_role("link", name="a.heic").click()
    assert download.value.suggested_filename == "a.heic"
    assert download.value.path().stat().st_size == (own_folder / "a.heic").stat().st_size


def test_an_album_keeps_the_shapes_of_its_photos(talk: Talk, own_folder: Path) -> None:
    """D16: upright ones lose no heads."""
    sizes = ("600x800", "800x600", "900x1200", "1200x800", "700x700")
    page = talk.open()
    page.set_input_files("#file", [picture(own_folder / f"{size}.jpg", size) for size in sizes])
    expect(page.locator("#tray .thing img")).to_have_count(5)
    page.click("#send")
    for size in sizes:
        assert drawn(page.locator(".msg[data-seq]").get_by_alt_text(size))["share"] > 0.98, size


def test_ten_large_photos_are_loaded_as_thumbnails(talk: Talk, own_folder: Path) -> None:
    """D16: they cost the reader less than half of one of them."""
    photo = picture(own_folder / "photo.jpg", "2000x1500").read_bytes()
    assert len(photo) > 1_000_000
    page = talk.open()
    for number in range(10):
        file = own_folder / f"{number}.jpg"
        file.write_bytes(photo + bytes([number]))
        page.set_input_files("#file", file)
        page.click("#send")
    talk.received(10)
    requests: list[Request] = []
    reader = talk.tabs.sign_in(talk.ben)
    reader.on("request", lambda request: requests.append(request))
    row(reader, talk.ada.name).click()
    for number in range(10):
        drawn(reader.locator("#entries").get_by_alt_text(f"{number}.jpg"))
    loaded = [one.sizes()["responseBodySize"] for one in requests if "/media/" in one.url]
    assert 0 < sum(loaded) < 500_000, loaded
