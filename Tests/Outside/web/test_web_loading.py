"""What the web client fails to load comes later, and nothing waits for ever."""

from itertools import pairwise
from pathlib import Path

import pytest
from media_files import picture
from people import Site
from playwright.sync_api import Browser, Locator, Route, expect
from servers import wait_until
from tabs import Tabs
from talks import Talk

pytestmark = pytest.mark.slow

COUNT_PAUSES = """async () => {
  const { Retries } = await import("./data/retries.js");
  const link = Object.assign(new EventTarget(), { isReady: true });
  const { unreachable } = await import("./data/api.js");
  window.tries = [];
  new Retries(link).run("key", () => { tries.push(Date.now()); throw unreachable(); });
}"""


@pytest.fixture
def talk(site: Site, tabs: Tabs) -> Talk:
    """Two new people."""
    tabs.expected += ["ERR_FAILED", "status of 50"]
    return Talk(site, tabs)


def is_loaded(img: Locator) -> None:
    """Waits until a picture is shown."""
    expect(img).to_have_js_property("naturalWidth", 64, timeout=15_000)
    expect(img).to_be_visible()


@pytest.mark.parametrize("status", [0, 502], ids=["no answer", "a proxy's error"])
def test_pictures_come_after_their_requests_have_failed(
    talk: Talk, own_folder: Path, status: int
) -> None:
    """The socket stays up meanwhile. Earlier, the one became a file and the other was dropped."""
    content = picture(own_folder / "card.jpg", "64x48").read_bytes()
    page = talk.open()
    failed: list[str] = []

    def fail(route: Route) -> None:
        failed.append(route.request.url.split("?")[0])
        return route.fulfill(status=status) if status else route.abort()

    page.route("**/media/**", fail)
    talk.ben.change("PATCH", "/v1/me", {"avatar": talk.ben.upload(content, "image/jpeg")["blob"]})
    blob = talk.ben.upload(content + b"\0", "image/jpeg")["blob"]
    talk.ben.say(talk.room, "Look", (blob, "card.jpg"))
    wait_until(
        lambda: page.evaluate("true") and sum(blob in url for url in failed) > 1, "two tries"
    )
    page.unroute("**/media/**")
    is_loaded(page.locator("#entries .pics img"))
    is_loaded(page.locator("#open-avatar img"))


def test_a_picture_that_cannot_be_read_becomes_a_file(talk: Talk, own_folder: Path) -> None:
    """It is not tried for ever."""
    content = picture(own_folder / "card.jpg", "64x48").read_bytes()
    page = talk.open()
    page.route("**/media/**", lambda route: route.fulfill(body=b"no", content_type="image/jpeg"))
    talk.ben.say(talk.room, "Look", (talk.ben.upload(content, "image/jpeg")["blob"], "card.jpg"))
    expect(page.locator("#entries .file")).to_contain_text("card.jpg")


def test_a_picture_without_an_answer_is_asked_for_again(talk: Talk, own_folder: Path) -> None:
    """The browser would wait for many minutes."""
    content = picture(own_folder / "card.jpg", "64x48").read_bytes()
    page = talk.open()
    page.route("**/media/**", lambda _: None, times=1)
    with page.expect_request("**/media/**"):
        talk.ben.say(talk.room, "Look", (talk.ben.upload(content, "image/jpeg")["blob"], "a.jpg"))
    page.evaluate(
        """async () => {
          const { restartStalledPictures } = await import("./data/downloads.js");
          for (const minute of [1, 2]) restartStalledPictures();
        }"""
    )
    is_loaded(page.locator("#entries .pics img"))


def test_an_upload_goes_without_a_thumbnail_that_never_comes(talk: Talk, own_folder: Path) -> None:
    """Earlier, it held up all later messages too."""
    page = talk.open()
    page.clock.install()
    page.evaluate("() => { Worker.prototype.postMessage = () => { window.isAsked = true; }; }")
    page.set_input_files("#file", picture(own_folder / "card.jpg", "64x48"))
    wait_until(lambda: page.evaluate("window.isAsked"), "the question to the worker")
    page.click("#send")
    page.clock.fast_forward(15_000)
    assert [file["name"] for file in talk.received(1)[0]["media"]] == ["card.jpg"]


def test_the_pauses_between_tries_grow_up_to_half_a_minute(talk: Talk) -> None:
    """Earlier, they were three seconds for ever."""
    page = talk.tabs.open(talk.site.url)
    expect(page.locator("#auth-submit")).to_be_visible()
    page.clock.install()
    page.evaluate(COUNT_PAUSES)
    page.clock.run_for(240_000)
    tries = page.evaluate("tries")
    pauses = [round((b - a) / 1000) for a, b in pairwise(tries)]
    assert pauses == sorted(pauses)
    assert (pauses[0], pauses[-1]) == (2, 30)


def test_the_first_words_and_later_styles_are_asked_for_again(browser: Browser, site: Site) -> None:
    """Earlier, the page stayed blank, or plain."""
    with browser.new_context(service_workers="block") as context:
        page = context.new_page()
        for name in ("words/en.json", "sorting.css"):
            page.route(f"**/{name}", lambda route: route.abort(), times=1)
        page.goto(site.url)
        expect(page.locator("#auth-submit")).to_be_visible(timeout=10_000)
        page.evaluate("import('./chat/style.js').then(({ styled }) => styled)")
        sheets = "[...document.styleSheets].some(({ href }) => href.endsWith('sorting.css'))"
        wait_until(lambda: page.evaluate(sheets), "the style sheet", 10)
