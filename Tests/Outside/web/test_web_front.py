"""What is in front on the page decides what is read, where input goes, and what Back does."""

import re
import shutil
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest
from conftest import Serve
from media_files import picture
from people import Site
from phones import Phone
from playwright.sync_api import Browser, Locator, expect
from push_service import PushService
from screens import Screens
from seeds import chance
from servers import wait_until
from tabs import Tabs, has_its_files, is_listed, press, row
from talks import devtools
from teams import Team, mark_read
from thread_panel import Lunch, in_panel, line, say

pytestmark = pytest.mark.slow

STEPS = 60
CONVERSATION, THREAD = "#entries", "#details .thread"
# It judges by what a pointer would hit, and knows none of the client's rules. `uncovered` has the
# newest seq that each place has shown with nothing above it.
WATCH = """(() => {
  const $ = (selector) => document.querySelector(selector);
  window.isFree = (selector) => {
    const node = $(selector);
    const { left, top, width, height } = node?.getBoundingClientRect() ?? {};
    const hits = (x, y) => {
      const hit = document.elementFromPoint(left + x * width, top + y * height);
      return node.contains(hit) || Boolean(hit?.closest(".down, #toast"));
    };
    return width > 0 && [0.1, 0.5, 0.9].every((x) => [0.1, 0.5, 0.9].every((y) => hits(x, y)));
  };
  const title = () => ($("#open:not([hidden])") ? $("#open-title").textContent : "");
  window.placeOf = (log) =>
    `${title()}/${log === "#entries" ? 0 : $(`${log} > [data-seq]`)?.dataset.seq}`;
  window.view = () => ({
    conversation: title(),
    address: location.hash,
    panel: $("#details:not([hidden])")?.ariaLabel ?? "",
    thread: $("#details .thread") ? placeOf("#details .thread") : "",
    covers: [...document.querySelectorAll("dialog[open], #emoji-box > *")].map((n) => n.className),
  });

  const waiting = new Set();
  const sockets = new WeakSet();
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (frame) {
    if (!sockets.has(this))
      this.addEventListener("message", ({ data }) => waiting.delete(JSON.parse(data).id));
    sockets.add(this);
    if (frame.includes('"pull"')) waiting.add(JSON.parse(frame).id);
    send.call(this, frame);
  };
  const plainly = fetch;
  window.fetch = (...call) => {
    waiting.add(call);
    return plainly(...call).finally(() => waiting.delete(call));
  };
  window.settle = async () => {
    for (let calm = 0, last; calm < 8; calm++) {
      await new Promise(requestAnimationFrame);
      const now = JSON.stringify([view(), history.state]);
      if (waiting.size || now !== last) calm = 0;
      last = now;
    }
    return view();
  };

  window.uncovered = {};
  (function watch() {
    for (const log of ["#entries", "#details .thread"].filter(isFree))
      for (const { dataset } of $(log).querySelectorAll(":scope > [data-seq]"))
        uncovered[placeOf(log)] = Math.max(uncovered[placeOf(log)] ?? 0, dataset.seq);
    requestAnimationFrame(watch);
  })();
})()"""
THE_LIST = {"conversation": "", "address": "", "panel": "", "thread": "", "covers": []}


class Visit:
    """Ada has read two groups with a thread each. A notification opens a tab in the first."""

    def __init__(self, site: Site, tabs: Tabs, width: int) -> None:
        self.lunch = lunch = Lunch(site)
        other = Team(site, "Other", like=lunch)
        self.teams = {"Team": lunch, "Other": other}
        self.roots = {"Team": lunch.root, "Other": other.question}
        self.replies = {"Team": "bread", "Other": "doormat"}
        lasts = (lunch.first, other.do("send", text="The doormat", thread=other.question))
        for (title, team), last in zip(self.teams.items(), lasts, strict=True):
            mark_read(team.ada, team.room, last)
            team.ada.change("PATCH", f"{team.path}/threads/{self.roots[title]}", {"read": last})
        self.page = page = tabs.sign_in(lunch.ada)
        has_its_files(page)
        page.set_viewport_size({"width": width, "height": 900})
        page.add_init_script(WATCH)
        page.goto("about:blank")
        page.goto(f"{site.url}/#{lunch.room}/{lunch.root}")
        is_listed(page)
        expect(line(page, lunch.root)).to_be_visible()
        self.mouse = devtools(page)

    def view(self) -> Any:
        """What is open, once the page has come to rest."""
        return self.page.evaluate("settle()")

    def is_free(self, selector: str) -> bool:
        return bool(self.page.evaluate("isFree", selector))

    def open_thread(self) -> None:
        self.page.locator("#entries [data-thread]").first.click()
        expect(self.page.locator(f"{THREAD} .msg").first).to_be_visible()

    def find_reply(self, title: str) -> None:
        word = self.replies[title]
        self.page.keyboard.press("Control+k")
        self.page.fill("#query", word)
        self.page.locator("#hits mark", has_text=word).first.click()
        expect(in_panel(self.page, word)).to_be_visible()

    def back(self) -> Any:
        """Each press changes what is open."""
        before = self.view()
        self.page.evaluate("history.back()")
        wait_until(lambda: self.view() != before, f"a step back from {before}")
        return self.view()

    def leave(self, presses: int) -> None:
        """So many presses reach the list, and the next one leaves."""
        views = [self.view()]
        while views[-1] != THE_LIST:
            assert len(views) <= presses, views
            views.append(self.back())
        self.page.evaluate("history.back()")
        self.page.wait_for_url("about:blank")

    def drag(self, log: str, file: Path, *steps: str) -> None:
        box = self.page.locator(log).bounding_box()
        assert box
        at = {"x": box["x"] + box["width"] / 4, "y": box["y"] + box["height"] / 2}
        data = {"items": [], "files": [str(file)], "dragOperationsMask": 1}
        for step in steps:
            self.mouse.send("Input.dispatchDragEvent", {"type": step, "data": data, **at})

    def drop(self, log: str, file: Path) -> None:
        """The sign shows the side beforehand. The file leaves with its name as the text."""
        self.drag(log, file, "dragEnter", "dragOver")
        side = "#pane" if log == CONVERSATION else "#details"
        expect(self.page.locator(f"{side} #drop")).to_be_visible()
        self.drag(log, file, "drop")
        expect(self.page.get_by_label(f"Remove {file.name}")).to_be_visible()
        say(self.page, file.stem)

    def landed(self, text: str, place: str) -> Any:
        """The message with this text, which must be in a place like "Team/0"."""
        title, root = place.split("/")
        message = Lunch.message(self.teams[title], text)
        assert (message["text"], int(message.get("thread", 0))) == (text, int(root))
        expect(self.page.locator(".msg.wait")).to_have_count(0)
        return message


class Walk:
    """Ada does whatever the page offers, and Ben mentions her."""

    def __init__(self, visit: Visit, random: Random, photo: Path) -> None:
        self.visit, self.page, self.random, self.photo = visit, visit.page, random, photo
        self.mentions: list[tuple[str, int]] = []
        self.word = ""
        self.opened = 1  # Back needs at most so many presses to reach the list.

    def step(self, number: int) -> None:
        self.word = f"w{number:03}"
        view = self.visit.view()
        choices = self.ways_out(view) | ({} if view["covers"] else self.ways_on(view))
        name = self.random.choice(sorted(choices))
        print(number, name, "from", view)
        choices[name]()
        self.opened += self.visit.view() != view and not name.startswith("back")
        if self.random.random() < 0.5:
            self.mention()
        self.check_unread()

    def ways_out(self, view: Any) -> dict[str, Callable[[], object]]:
        if view == THE_LIST:
            return {}
        back = self.visit.back
        return {
            "back": back,
            "back too": back,
            "escape": lambda: self.page.keyboard.press("Escape"),
        }

    def ways_on(self, view: Any) -> dict[str, Callable[[], object]]:
        visit, page = self.visit, self.page
        title = self.random.choice(sorted(visit.teams))
        ways: dict[str, Callable[[], object]] = {
            "hit": lambda: visit.find_reply(title),
            "search": lambda: self.opens(lambda: page.keyboard.press("Control+k"), "#search"),
            "inbox": lambda: self.opens(lambda: page.keyboard.press("Control+j"), "#pages"),
        }
        if visit.is_free("#list"):
            ways["row"] = page.locator(f"#c-{visit.teams[title].room}").click
            ways["menu"] = lambda: self.opens(page.locator("#me").click, "#menu")
        for button in ("#back", "#details-back", "#details-close"):
            if visit.is_free(f"{button} svg"):
                ways[button] = page.locator(button).click
        if visit.is_free("#emoji svg"):
            ways["emoji"] = lambda: self.opens(page.locator("#emoji").click, ".emoji")
        if visit.is_free(CONVERSATION):
            if page.locator("#entries [data-thread]").count():
                ways["thread"] = ways["thread too"] = visit.open_thread
            if not view["panel"] or view["thread"]:
                ways["details"] = lambda: self.opens(page.locator("#open-head").click, ".face")
        for log in filter(visit.is_free, (CONVERSATION, THREAD)):
            for put in (self.type, self.paste, self.drop):
                ways[f"{put.__name__} {log}"] = lambda put=put, log=log: self.put(put, log)
            photos = page.locator(f"{log} .pics img")
            if photos.count():
                ways["viewer"] = lambda photos=photos: self.opens(photos.last.click, "#viewer")
        return ways

    def opens(self, run: Callable[[], object], selector: str) -> None:
        run()
        expect(self.page.locator(selector)).to_be_visible()

    def put(self, how: Callable[[str], None], log: str) -> None:
        place = self.page.evaluate("placeOf", log)
        how(log)
        message = self.visit.landed(self.word, place)
        assert len(message.get("media", [])) == (how == self.drop)

    def last_text(self, log: str) -> Locator:
        return self.page.locator(f"{log} .msg:not(:has(.pics)) .body").last

    def type(self, log: str) -> None:
        self.last_text(log).click()
        say(self.page, self.word)

    def paste(self, log: str) -> None:
        self.last_text(log).click()
        self.page.evaluate("(text) => navigator.clipboard.writeText(text)", self.word)
        self.page.keyboard.press("Control+v")
        self.page.keyboard.press("Enter")

    def drop(self, log: str) -> None:
        self.visit.drop(log, Path(shutil.copy(self.photo, self.photo.with_stem(self.word))))

    def mention(self) -> None:
        """Mostly in the open conversation, where it may be covered."""
        titles = sorted(self.visit.teams)
        title = self.visit.view()["conversation"] or self.random.choice(titles)
        team = self.visit.teams[title]
        root = self.random.choice((0, self.visit.roots[title]))
        fields = {"thread": root} if root else {}
        seq = team.do("send", text=f"Look {self.word}", mentions=[team.ada.id], **fields)
        self.mentions.append((f"{title}/{root}", seq))

    def covered(self) -> list[tuple[str, int]]:
        """The mentions that have never been in the open."""
        shown = self.page.evaluate("uncovered")
        return [(place, seq) for place, seq in self.mentions if seq > shown.get(place, 0)]

    def check_unread(self) -> None:
        """The title tells at once what the page has marked, and the server a little later."""

        def counts_them() -> bool:
            self.visit.view()
            count = re.match(r"\((\d+)", self.page.title())
            return (int(count[1]) if count else 0) >= len(self.covered())

        wait_until(counts_them, f"the title to count {self.covered()}")
        for place, seq in dict(reversed(self.covered())).items():
            title, root = place.split("/")
            team = self.visit.teams[title]
            if int(root):
                state = team.ada.get(f"{team.path}/threads/{root}?limit=1")["threads"][0]
            else:
                state = team.ada.get(team.path)
            assert int(state.get("read", 0)) < seq or (place, seq) not in self.covered()


@pytest.mark.parametrize("width", [390, 820, 1440])
def test_a_walk_reads_nothing_covered_loses_no_input_and_finds_out(
    site: Site, tabs: Tabs, own_folder: Path, width: int
) -> None:
    """Through panels, dialogs and the history, while mentions arrive."""
    walk = Walk(Visit(site, tabs, width), chance(width), picture(own_folder / "a.png", "64x48"))
    for number in range(STEPS):
        walk.step(number)
    assert len(walk.covered()) < len(walk.mentions), "the watcher has seen some"
    walk.visit.leave(2 * walk.opened)


def test_a_mention_behind_the_panel_stays_unread(site: Site, tabs: Tabs, screens: Screens) -> None:
    """On a tablet, until the panel is closed."""
    visit = Visit(site, tabs, 820)
    lunch, page = visit.lunch, visit.page
    visit.open_thread()
    lunch.mention("Ada?")
    lunch.answer("Later")
    expect(in_panel(page, "Later")).to_be_visible()
    visit.view()
    lunch.shows(page, 1)
    screens.look(page, "thread")
    page.click("#details-close")
    lunch.shows(page, 0)


def test_a_mention_behind_the_panel_notifies(serve: Serve, browser: Browser) -> None:
    """On a phone that is turned on its side."""
    lunch = Lunch(serve("--push-host", "127.0.0.1", "--rate-limits", "off").sites[0])
    with PushService() as pushes:
        inbox = pushes.inbox(lunch.ada.get("/v1/push-key")["publicKey"])
        with Phone(browser, lunch.ada, inbox) as phone:
            phone.page.set_viewport_size({"width": 844, "height": 390})
            row(phone.page, "Team").click()
            line(phone.page, lunch.root).click()
            expect(in_panel(phone.page, "Or bread?")).to_be_visible()
            lunch.mention("Ada?")
            wait_until(lambda: phone.notified() == [["Team", "Ben: Ada?"]], "the notification")


def test_a_file_goes_to_the_side_that_it_is_dropped_on(
    site: Site, tabs: Tabs, own_folder: Path, screens: Screens
) -> None:
    """The message box is on the other side each time."""
    visit = Visit(site, tabs, 1440)
    visit.open_thread()
    for log, root in ((CONVERSATION, 0), (THREAD, visit.lunch.root)):
        file = own_folder / f"for{root}.txt"
        file.write_text("Peas")
        visit.drop(log, file)
        assert visit.landed(file.stem, f"Team/{root}")["media"][0]["name"] == file.name
    visit.drag(THREAD, file, "dragEnter", "dragOver")
    expect(visit.page.locator("#drop")).to_contain_text("to this thread")
    screens.look(visit.page, "sign")


@pytest.mark.parametrize("then", ["", "Escape", "Control+k"])
def test_back_leads_from_a_hit_in_a_thread_to_where_the_search_began(
    site: Site, tabs: Tabs, then: str
) -> None:
    """With the thread that was open there. Also if the panel was closed, or covered, meanwhile."""
    visit = Visit(site, tabs, 1440)
    visit.open_thread()
    began = visit.view()["thread"]
    visit.find_reply("Other")
    if then:
        visit.page.keyboard.press(then)
    if then == "Control+k":
        assert visit.back()["thread"].startswith("Other")
        assert not visit.back()["thread"]
    assert visit.back()["thread"] == began
    visit.leave(2)


def test_back_leads_from_a_notification_to_the_list(site: Site, tabs: Tabs) -> None:
    """And only then out of the page."""
    visit = Visit(site, tabs, 390)
    visit.page.go_back()
    expect(row(visit.page, "Other")).to_be_visible()
    visit.leave(0)


def test_enter_sends_after_a_tick(site: Site, tabs: Tabs) -> None:
    """By mouse the focus returns to the box, and by keyboard it stays on the tick box."""
    lunch = Lunch(site)
    page = lunch.open(tabs)
    press(page, "1 reply")
    tick = page.get_by_label("Also in the conversation")
    page.fill("#details #text", "By mouse")
    page.get_by_text("Also in the conversation").click()
    expect(page.locator("#text")).to_be_focused()
    page.keyboard.press("Enter")
    assert lunch.message("By mouse")["alsoInConversation"]
    page.keyboard.type("By keys")
    tick.press("Space")
    expect(tick).to_be_focused()
    page.keyboard.press("Enter")
    assert lunch.message("By keys")["alsoInConversation"]
