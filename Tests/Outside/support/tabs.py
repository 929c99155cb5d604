"""The web client in browser tabs, and what people do there."""

import time
from collections.abc import Callable
from contextlib import suppress

from people import PASSWORD, Person
from playwright.sync_api import Browser, Error, Locator, Page, Request, expect
from rooms import Caller
from servers import wait_until

OnRequest = Callable[[Request], None] | None
IDLE_WORKER_SECONDS = 3
# A page lists only its first 250 requests by default, and its modules alone are almost as many.
LIST_ALL_REQUESTS = "performance.setResourceTimingBufferSize(10000)"
WORKER_STATE = """async (script) => {
  const workers = navigator.serviceWorker;
  const { installing, waiting, active } = (await workers?.getRegistration()) ?? {};
  if (waiting) return "waiting";
  if (installing || active?.state === "activating") return "changing";
  return (workers?.controller?.scriptURL ?? "").endsWith(script) ? "settled" : "another";
}"""
NO_SERVER = ["WebSocket connection", "ERR_CONNECTION", "ERR_EMPTY", "status of 503"]
NO_NODE = ["WebSocket connection", "net::ERR_", "status of 50"]


class Tabs:
    """Tabs that share nothing, as if on different devices."""

    def __init__(self, browser: Browser) -> None:
        self._browser = browser
        self._pages: list[Page] = []
        self._complaints: list[str] = []
        # The browser logs each request that fails; tests add those that they provoke.
        self.expected = ["ERR_INTERNET_DISCONNECTED"]

    def open(self, url: str, *, phone: bool = False, on_request: OnRequest = None) -> Page:
        """A new tab at an address."""
        page = self._browser.new_context(
            viewport={"width": 390, "height": 844} if phone else {"width": 1200, "height": 700},
            is_mobile=phone,
            has_touch=phone,
            reduced_motion="reduce",
            permissions=["clipboard-read", "clipboard-write"],
        ).new_page()
        page.context.add_init_script(LIST_ALL_REQUESTS)
        self._pages.append(page)
        complain = self._complaints.append
        page.on("pageerror", lambda error: complain(str(error)))
        page.on("console", lambda said: complain(said.text) if said.type == "error" else None)
        if on_request:
            page.on("requestfinished", lambda request: on_request(request))
        page.goto(url)
        return page

    def sign_in(self, person: Person, *, phone: bool = False, on_request: OnRequest = None) -> Page:
        """A new tab in which somebody is signed in."""
        page = self.open(person.site.url, phone=phone, on_request=on_request)
        enter(page, person.name)
        is_listed(page)
        return page

    def close(self) -> None:
        """Closes them all, and fails if one has complained. A failed test shows what they said."""
        for page in self._pages:
            with suppress(Error):  # a test may have closed it
                print(page.url, repr(page.inner_text("body", timeout=1000)[:600]))
            page.context.close()
        print(*self._complaints, sep="\n")
        others = [text for text in self._complaints if not any(e in text for e in self.expected)]
        assert not others, others


def enter(page: Page, name: str, password: str = PASSWORD) -> None:
    """Submits the form of the first page."""
    page.fill("[name=username]", name)
    page.fill("[name=password]", password)
    page.click("#auth-submit")


def is_listed(page: Page) -> None:
    """Waits until the page has the server's list of conversations."""
    expect(page.locator("#list")).to_have_attribute("aria-busy", "false")


def has_its_files(page: Page) -> None:
    """Waits until the service worker has the page's files, so that the page outlives its node."""
    wait_until(lambda: page.evaluate("!!navigator.serviceWorker.controller"), "the worker", 120)


def await_worker(page: Page, script: str = "") -> None:
    """Waits until no service worker is about to take over, and the active one runs `script`.

    Chromium stops the old worker for the new one, but a request at that moment starts it again.
    It would stop after 30 idle seconds, unless a debugger is attached, as Playwright is. Then the
    new worker waits for five minutes (`kMaxLameDuckTime`), so this stops the old one.
    """
    since = time.monotonic()

    def has_taken_over() -> bool:
        nonlocal since
        state = page.evaluate(WORKER_STATE, script)
        if state != "waiting":
            since = time.monotonic()
        elif time.monotonic() > since + IDLE_WORKER_SECONDS:
            _stop_active_worker(page)
        return bool(state == "settled")

    wait_until(has_taken_over, "the change of worker", 90)


def _stop_active_worker(page: Page) -> None:
    session = page.context.new_cdp_session(page)
    versions: dict[str, str] = {}
    session.on(
        "ServiceWorker.workerVersionUpdated",
        lambda event: versions.update({v["versionId"]: v["status"] for v in event["versions"]}),
    )
    session.send("ServiceWorker.enable")
    wait_until(lambda: page.evaluate("true") and bool(versions), "the list of workers")
    # The new worker may have taken over meanwhile, and must go on.
    ids = {status: version for version, status in versions.items()}
    if "installed" in ids and "activated" in ids:
        session.send("ServiceWorker.stopWorker", {"versionId": ids["activated"]})
    session.detach()


def reload(page: Page) -> None:
    """Loads the page anew, once no service worker is about to take over.

    Chromium can hang a load that meets a change of worker while a debugger is attached to the
    workers, as Playwright is. A device changes its worker when it first meets encryption.
    """
    await_worker(page)
    page.reload()


def front(page: Page) -> Locator:
    """The topmost dialog, or else the page."""
    return page.locator("body, dialog[open]").last


def press(page: Page, *names: str) -> None:
    """Clicks, one after the other, on the buttons or links in front that have these words."""
    for name in names:
        words = front(page).locator("button, a").get_by_text(name, exact=True)
        label = front(page).get_by_label(name, exact=True)
        item = front(page).get_by_role("menuitem", name=name, exact=True)  # may show a key too
        words.or_(label).or_(item).filter(visible=True).first.click()


def confirm(page: Page) -> None:
    """Says yes to the open question, and waits until that is done."""
    button = page.wait_for_selector("#dialog-ok")
    assert button
    button.click()
    try:
        button.wait_for_element_state("hidden")
    except Error as error:
        # At the end of a session the page is loaded anew, and the button goes with it.
        if not any(words in error.message for words in ("not attached", "context")):
            raise


def go_to(page: Page, *names: str) -> None:
    """From wherever a tab is to a page behind the user's picture."""
    while page.locator("dialog[open]").count() or page.locator("#open:not([hidden])").count():
        page.keyboard.press("Escape")
    page.click("#me")
    press(page, *names)


def row(page: Page, title: str) -> Locator:
    """A conversation in the list."""
    return page.locator("#list li", has_text=title)


def switch(page: Page, name: str) -> Locator:
    """A setting that is on or off."""
    return page.get_by_role("switch", name=name)


def write(page: Page, text: str) -> None:
    """Sends a message in the open conversation."""
    page.fill("#text", text)
    page.click("#send")


def begin_with(page: Page, name: str) -> None:
    """Submits a user name in the dialog for a new conversation."""
    page.click("#new-direct")
    page.get_by_label("Name or user name").fill(name)
    page.click("#dialog-ok")


def scroll_until(page: Page, text: str, *, up: bool) -> list[str]:
    """Scrolls as far as a message, and returns all texts on the way, the oldest first.

    The log holds only the messages around the screen. Each such stretch must be without a hole.
    """
    stretches: list[list[tuple[int, str]]] = []

    def is_there() -> bool:
        stretch = page.locator("#entries").evaluate(
            """(box, up) => {
              (up ? box.firstElementChild : box.lastElementChild)?.scrollIntoView({ block: "center" });
              return [...box.querySelectorAll(".msg[data-seq] .body")]
                .map((body) => [Number(body.closest(".msg").dataset.seq), body.textContent]);
            }""",
            up,
        )
        stretches.append([(seq, words) for seq, words in stretch])
        return any(words == text for _, words in stretch)

    wait_until(is_there, f"the message {text!r}")
    whole = sorted({message for stretch in stretches for message in stretch})
    for stretch in filter(None, stretches):
        start = whole.index(stretch[0])
        assert stretch == whole[start : start + len(stretch)]
    return [words for _, words in whole]


def sees(page: Page, text: str) -> None:
    """Waits until a text is shown in front."""
    expect(front(page).get_by_text(text).filter(visible=True).first).to_be_visible()


def handed_out(page: Page) -> str:
    """The link or password that a dialog shows, by way of its Copy button."""
    press(page, "Copy")
    shown = page.input_value("#dialog textarea")
    assert page.evaluate("navigator.clipboard.readText()") == shown
    press(page, "Close")
    return shown


def claim(tabs: Tabs, operator: Caller, name: str) -> Page:
    """Somebody takes over their imported account."""
    page = tabs.open(operator.change("POST", f"/admin/users/{name}/invite")["url"])
    page.get_by_label("Password").fill(PASSWORD)
    press(page, "Open my history")
    is_listed(page)
    return page
