"""People with devices that go offline and get pushes, and the record of what they wrote."""

import json
import re
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from json_socket import JSON_FRAMES
from nodes import Node, Nodes
from people import Site
from playwright.sync_api import Browser, ConsoleMessage, Locator, Page, WebSocket, expect
from push_service import Inbox, Push, PushService
from rooms import Member
from servers import wait_until
from tabs import LIST_ALL_REQUESTS, enter, is_listed
from websockets.sync.client import connect

# Headless Chromium has no push service, so PushManager hands out a subscription of ours.
# Notifications are real, but each replaces the last of its conversation, so they are noted too.
NOTIFIED_DEVICE = """(subscription) => {
  if (location.protocol !== "http:") return;
  const current = () => {
    const key = JSON.parse(localStorage.getItem("test.pushKey"));
    return key && {
      options: { applicationServerKey: Uint8Array.from(key).buffer },
      toJSON: () => subscription,
      unsubscribe: async () => { localStorage.removeItem("test.pushKey"); return true; },
    };
  };
  PushManager.prototype.getSubscription = async () => current();
  PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
    localStorage.setItem("test.pushKey", JSON.stringify([...applicationServerKey]));
    return current();
  };
  const { showNotification } = ServiceWorkerRegistration.prototype;
  globalThis.notified = [];
  ServiceWorkerRegistration.prototype.showNotification = async function (title, options) {
    await showNotification.call(this, title, options);
    notified.push([title, options.body]);
  };
}"""
STORED = """([user, store]) => new Promise((resolve) => {
  indexedDB.open(`magpie-${user}`).onsuccess = ({ target: { result: database } }) => {
    const request = database.transaction(store).objectStore(store).getAll();
    request.onsuccess = () => resolve(JSON.stringify(request.result));
    database.close();
  };
})"""
NO_NETWORK = "ERR_INTERNET_DISCONNECTED"
NO_SERVER = (
    "ERR_CONNECTION_(REFUSED|RESET)|ERR_EMPTY_RESPONSE|status of 50[34]|response code: 503"
    "|closed before (receiving a handshake|the connection is established)"
)
NOTE_SHOWING = """() => {
  const show = ServiceWorkerRegistration.prototype.showNotification.bind(registration);
  self.hasShown = false;
  registration.showNotification = (...all) => show(...all).then(() => (self.hasShown = true));
}"""


@dataclass(frozen=True)
class Room:
    """A conversation, and its name in the list."""

    id: str
    title: str


@dataclass(frozen=True)
class Written:
    """A message as the server should have it. An erased one has no text."""

    author: str
    text: str
    files: tuple[str, ...] = ()


class Record:
    """What was written in each conversation, noted without asking the server."""

    def __init__(self) -> None:
        self.rooms: dict[str, list[Written]] = {}

    def note(self, room: Room, author: Member, text: str, *files: str) -> None:
        """Somebody has sent this."""
        self.rooms.setdefault(room.id, []).append(Written(author.id, text, files))

    def revise(self, room: Room, old: str, new: str) -> None:
        """The one message with the old text was edited, or erased."""
        written = self.rooms[room.id]
        (index,) = (index for index, one in enumerate(written) if one.text == old)
        written[index] = Written(written[index].author, new, written[index].files)

    def compare(self, room: Room, reader: Member) -> None:
        """Fails unless the server has each person's messages once, in the order of writing."""
        stored = sorted(history(reader, room), key=lambda one: one.author)
        assert stored == sorted(self.rooms.get(room.id, []), key=lambda one: one.author)


def messages(reader: Member, room: Room) -> list[Any]:
    """All entries of a conversation that are messages, the oldest first."""
    entries: list[Any] = []
    path, before = f"/v1/conversations/{room.id}/entries?limit=200", ""
    while True:
        page = reader.get(path + before)
        entries[:0] = page.get("entries", [])
        if not page.get("moreBefore"):
            return [entry for entry in entries if "message" in entry]
        before = f"&before={entries[0]['seq']}"


def history(reader: Member, room: Room) -> list[Written]:
    """What the server has of a conversation."""
    return [
        Written(
            entry["from"],
            entry["message"].get("text", ""),
            tuple(file["name"] for file in entry["message"].get("media", [])),
        )
        for entry in messages(reader, room)
    ]


class Device:
    """A phone or a laptop with its own storage. With an inbox, it may show notifications."""

    def __init__(
        self,
        browser: Browser,
        record: Record,
        owner: Member,
        site: Site,
        *,
        phone: bool = False,
        inbox: Inbox | None = None,
    ) -> None:
        self.record, self.owner, self.site, self.inbox = record, owner, site, inbox
        self.is_phone = phone
        self.context = browser.new_context(
            viewport={"width": 390, "height": 844} if phone else {"width": 1440, "height": 900},
            is_mobile=phone,
            has_touch=phone,
            locale="en-GB",
            reduced_motion="reduce",
            permissions=["clipboard-read", "clipboard-write", "microphone"]
            + (["notifications"] if inbox else []),
        )
        self.context.add_init_script(LIST_ALL_REQUESTS)
        if inbox:
            self.context.add_init_script(f"({NOTIFIED_DEVICE})({json.dumps(inbox.subscription)})")
        self.errors: list[str] = []
        self._sockets: list[tuple[Page, WebSocket]] = []
        self.context.on("weberror", lambda thrown: self.errors.append(f"thrown: {thrown.error}"))
        self.context.on("console", self._hear)
        self.context.on("serviceworker", lambda worker: worker.on("console", self._hear))
        self.page = self.new_tab()
        enter(self.page, owner.name)
        is_listed(self.page)

    def _hear(self, said: ConsoleMessage) -> None:
        if said.type == "error":
            self.errors.append(f"{said.text} ({said.location['url']})")

    def excuse(self, failure: str) -> None:
        """Forgets the browser's lines about requests that failed in the way that was provoked."""
        line = re.compile(rf"(Failed to load resource|WebSocket connection to).*({failure})")
        self.errors[:] = [error for error in self.errors if not line.match(error)]

    # ---- tabs and the network ----

    def new_tab(self, url: str | None = None) -> Page:
        """Opens one more tab, in which the owner goes on."""
        page = self.page = self.context.new_page()
        page.on("websocket", lambda socket: self._sockets.append((page, socket)))
        page.goto(url or self.site.url)
        return page

    def turn_to(self, tab: Page) -> None:
        """Goes on in another tab. Under Playwright all tabs keep the focus."""
        self.page = tab

    def sockets(self) -> list[tuple[Page, str]]:
        """The tab and the address of each WebSocket that is open."""
        self.page.evaluate("0")  # Playwright hands out events only during a call.
        return [
            (page, socket.url)
            for page, socket in self._sockets
            if not page.is_closed() and not socket.is_closed()
        ]

    @contextmanager
    def offline(self) -> Iterator[None]:
        """Takes the network away from all tabs."""
        self.context.set_offline(True)
        try:
            yield
        finally:
            self.context.set_offline(False)

    def await_installed(self) -> None:
        """Waits until the service worker has the page's files."""
        is_served = "Boolean(navigator.serviceWorker.controller)"
        wait_until(lambda: self.page.evaluate(is_served), "the service worker serves the page", 90)

    def await_stored(self, store: str, text: str) -> None:
        """Waits until a text is in IndexedDB: a test closes tabs faster than any hand."""
        arguments = [self.owner.id, store]
        wait_until(lambda: text in self.page.evaluate(STORED, arguments), f"{text!r} in {store}")

    # ---- notifications ----

    def notified(self) -> list[list[str]]:
        """The title and the text of each notification that the tab has shown."""
        shown: list[list[str]] = self.page.evaluate("notified")
        return shown

    def notifications(self) -> list[list[str]]:
        """The title and the text of those that the browser shows now.

        Chromium forgets a notification if it is asked for this list while it begins to show it.
        So wait for a new one with `notified`.
        """
        shown: list[list[str]] = self.context.service_workers[-1].evaluate(
            "async () => (await registration.getNotifications()).map((n) => [n.title, n.body])"
        )
        return shown

    def await_push(self, text: str) -> Push:
        """Waits until the push service has a push for this device that holds a text."""
        assert self.inbox
        while True:
            if text in (push := self.inbox.next()).text:
                return push

    def deliver(self, push: Push, body: str | None = None, title: str = "") -> None:
        """Hands a push to the service worker, as the browser's push service would.

        `body` is the text of the notification, if the worker is to show another than the push has.
        """
        blank = self.context.new_page()
        session = self.context.new_cdp_session(blank)
        found: list[Any] = []
        session.on(
            "ServiceWorker.workerRegistrationUpdated", lambda e: found.extend(e["registrations"])
        )
        session.send("ServiceWorker.enable")
        wait_until(lambda: blank.evaluate("true") and bool(found), "a registered service worker")
        target = {"origin": self.site.url, "registrationId": found[0]["registrationId"]}
        # `notifications` must not be called before the worker has shown this one.
        worker = self.context.service_workers[-1]
        worker.evaluate(NOTE_SHOWING)
        session.send("ServiceWorker.deliverPushMessage", {**target, "data": push.text})
        wait_until(lambda: worker.evaluate("self.hasShown"), "the worker shows a notification")
        shown = [title or push.notification["title"], body or push.notification["body"]]
        wait_until(lambda: shown in self.notifications(), f"the notification {shown}")
        blank.close()

    # ---- conversations ----

    def to_list(self) -> None:
        """Closes whatever is open."""
        while self.page.locator("dialog[open], #open:not([hidden])").count():
            self.page.keyboard.press("Escape")

    def row(self, room: Room) -> Locator:
        """A conversation in the list."""
        return self.page.locator(f"#c-{room.id}")

    def open(self, room: Room) -> None:
        """Opens a conversation from the list."""
        self.to_list()
        self.touch(self.row(room))
        self.is_in(room)

    def is_in(self, room: Room) -> None:
        """Waits until a conversation is the open one."""
        expect(self.page.locator("#open-title:visible")).to_have_text(room.title)

    def open_newest(self, room: Room) -> None:
        """Opens a conversation, and goes to its end wherever it opens."""
        self.open(room)
        expect(self.page.locator("#entries > [data-seq]").first).to_be_attached()
        self.page.locator("#entries").press("End")

    def touch(self, target: Locator) -> None:
        """A tap or a click."""
        if self.is_phone:
            target.tap()
        else:
            target.click()

    def send(self) -> None:
        """Sends what the composer holds."""
        if self.is_phone:
            self.page.tap("#send")
        else:
            self.page.press("#text", "Enter")
        expect(self.page.locator("#text")).to_have_value("")

    def write(self, room: Room, text: str, *files: str) -> None:
        """Sends a text in the open conversation, with the files that are in the tray."""
        self.page.fill("#text", text)
        self.send()
        self.record.note(room, self.owner, text, *files)

    def message(self, text: str) -> Locator:
        """The messages with this text that the server has."""
        words = self.page.locator(".text", has_text=text)
        return self.page.locator("#entries .msg[data-seq]", has=words)

    def waiting(self) -> Locator:
        """The messages that the server does not have yet."""
        return self.page.locator("#entries .msg.wait")

    def sees(self, text: str) -> None:
        """Waits until a message is on the screen, once."""
        expect(self.message(text)).to_be_in_viewport()

    def choose(self, text: str, action: str) -> None:
        """Chooses from the menu of a message, which a long press or a right click opens."""
        bubble, menu = self.message(text).locator(".bubble"), self.page.locator("#menu")
        if self.is_phone:
            # A trial waits until the place is in view and nothing covers it, as a toast may.
            bubble.tap(trial=True, position={"x": 20, "y": 20})
            box = bubble.bounding_box()
            assert box
            finger = {"x": box["x"] + 20, "y": box["y"] + 20}
            screen = self.context.new_cdp_session(self.page)
            screen.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [finger]})
            expect(menu).to_be_visible()
            screen.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
        else:
            bubble.click(button="right")
        item = menu.get_by_role("menuitem", name=action, exact=True)
        self.touch(item.or_(menu.get_by_role("button", name=action, exact=True)))

    def clipboard(self) -> str:
        """What was copied last."""
        return str(self.page.evaluate("navigator.clipboard.readText()"))


class Week:
    """Nora is in the family with Wren, and in the team with Otto and Priya.

    Priya has no browser. No page is served by Nora's home node, so that node can go.
    """

    def __init__(self, browser: Browser, nodes: Nodes, pushes: PushService) -> None:
        self.browser, self.nodes, self.record = browser, nodes, Record()
        site = nodes.all[0].site
        nora, otto, priya, wren = (
            Member(site, site.register(username=name.split()[0].lower(), displayName=name))
            for name in ("Nora Feldt", "Otto Brandlin", "Priya Nandal", "Wren Calloway")
        )
        self.home: Node = next(
            node for node in nodes.all if node.site.socket_url == nora.session["websocketUrl"]
        )
        one, other = (node.site for node in nodes.all if node is not self.home)
        self.nora, self.otto = nora.at(one), otto.at(other)
        self.priya, self.wren = priya.at(one), wren.at(other)
        self.readers: dict[Room, Member] = {}
        self.family = self.group(self.nora, "Family", wren)
        self.team = self.group(self.nora, "Team", otto, priya)

        key = nora.get("/v1/push-key")["publicKey"]
        record = self.record
        self.noras_laptop = Device(browser, record, self.nora, one, inbox=pushes.inbox(key))
        self.noras_phone = Device(browser, record, self.nora, other, phone=True)
        self.ottos_laptop = Device(browser, record, self.otto, other)
        self.wrens_phone = Device(
            browser, record, self.wren, one, phone=True, inbox=pushes.inbox(key)
        )
        self.devices = [self.noras_laptop, self.noras_phone, self.ottos_laptop, self.wrens_phone]

    def group(self, owner: Member, title: str, *others: Member) -> Room:
        """A new group, whose history is compared with the record."""
        room = Room(owner.group(*others, title=title), title)
        self.readers[room] = owner
        return room

    def say(self, author: Member, room: Room, text: str) -> int:
        """A message from another program; returns its seq."""
        self.record.note(room, author, text)
        return author.say(room.id, text)

    def say_many(self, author: Member, room: Room, texts: list[str]) -> None:
        """Many messages, of which fifty are on their way at a time."""
        with connect(author.site.socket_url, subprotocols=JSON_FRAMES, proxy=None) as socket:

            def ask(*frames: dict[str, Any]) -> list[Any]:
                for number, frame in enumerate(frames):
                    socket.send(json.dumps({"id": str(number), **frame}))
                answers: list[Any] = []
                while len(answers) < len(frames):
                    if "id" in (answer := json.loads(socket.recv(60))):
                        answers.append(answer)
                return answers

            assert "ready" in ask({"auth": {"token": author.token}})[0]
            for start in range(0, len(texts), 50):
                sends = [
                    {"send": {"conversation": room.id, "cid": str(uuid.uuid4()), "text": text}}
                    for text in texts[start : start + 50]
                ]
                for answer in ask(*sends):
                    assert "sent" in answer, answer
        for text in texts:
            self.record.note(room, author, text)

    def take_errors(self) -> list[str]:
        """The errors in all consoles since the last call."""
        errors = []
        for device in self.devices:
            device.page.evaluate("0")
            kind = "phone" if device.is_phone else "laptop"
            errors += [f"{device.owner.name}'s {kind}: {error}" for error in device.errors]
            device.errors.clear()
        return errors


def await_frame(page: Page) -> None:
    """Waits until the page has painted once more."""
    page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")


@contextmanager
def longest_task(
    browser: Browser, page: Page, results: dict[str, float], name: str
) -> Iterator[None]:
    """Notes the most CPU time, in ms, that one task of the page's main thread takes.

    Style, layout and painting count. Playwright's own commands do not, unless they call the page.
    """
    categories = ["devtools", "devtools.timeline", "disabled-by-default-devtools.timeline"]
    browser.start_tracing(page=page, categories=categories)
    try:
        page.evaluate("console.timeStamp('measured')")
        yield
        await_frame(page)
    finally:
        events = json.loads(browser.stop_tracing())["traceEvents"]
    (thread,) = {(event["pid"], event["tid"]) for event in events if event["name"] == "TimeStamp"}
    own = [event for event in events if (event["pid"], event["tid"]) == thread]
    commands = [
        event["ts"] for event in own if event["name"].startswith("DevToolsSession::Dispatch")
    ]
    calls = [
        event["ts"]
        for event in own
        if event["name"] == "FunctionCall" and event["args"]["data"].get("url", "").endswith(".js")
    ]
    assert calls, "none of the page's scripts has run"

    def holds(task: Any, times: list[int]) -> bool:
        return any(task["ts"] <= time <= task["ts"] + task["dur"] for time in times)

    tasks = [event for event in own if event["name"] == "RunTask" and "tdur" in event]
    tasks.sort(key=lambda task: -task["tdur"])
    longest = next(task for task in tasks if holds(task, calls) or not holds(task, commands))
    results[name] = longest["tdur"] / 1000
