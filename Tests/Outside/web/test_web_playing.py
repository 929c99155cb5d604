"""Sound and video in the web client: what plays can be stopped, and goes on where it was."""

import io
import re
import wave
from collections.abc import Iterator
from pathlib import Path

import pytest
from chromium import launch
from encrypting import open_conversation
from media_files import run
from pairs import Pair
from people import Site
from playwright.sync_api import Browser, Locator, Page, expect, sync_playwright
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import Tabs, press, row

pytestmark = pytest.mark.slow

# The player of sounds is in no document, so the page notes every element that is told to play.
NOTE_PLAYERS = """() => {
  const { play } = HTMLMediaElement.prototype;
  window.players = new Set();
  HTMLMediaElement.prototype.play = function () {
    players.add(this);
    return play.call(this);
  };
}"""
PLAYING = "[...players].filter((one) => !one.paused).map((one) => one.localName)"


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Debian's Chromium, with a microphone that beeps."""
    expect.set_options(timeout=30_000)
    options = ["--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream"]
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium, *options)
        yield browser
        browser.close()


@pytest.fixture(scope="module")
def film(folder: Path) -> bytes:
    """Five minutes of grey."""
    path = folder / "grey.webm"
    run("ffmpeg", "-f", "lavfi", "-i", "color=gray:size=64x48:duration=300:rate=1", path)
    return path.read_bytes()


def tune() -> bytes:
    """Two minutes of silence."""
    sound = io.BytesIO()
    with wave.open(sound, "wb") as file:
        file.setparams((1, 1, 8000, 0, "NONE", ""))
        file.writeframes(b"\x80" * 8000 * 120)
    return sound.getvalue()


def plays(page: Page, *kinds: str) -> None:
    """Waits until just these elements play."""
    wait_until(lambda: page.evaluate(PLAYING) == list(kinds), f"{kinds or 'nothing'} to play", 10)


def start(video: Locator, seconds: int = 0) -> None:
    """Plays a video from a place, as its controls would."""
    video.scroll_into_view_if_needed()
    video.evaluate("async (video, at) => { await video.play(); video.currentTime = at; }", seconds)
    expect(video).to_have_js_property("seeking", False)


class Band:
    """Ada's group with forty lines, a video and a sound, and another group."""

    def __init__(self, site: Site, tabs: Tabs, film: bytes) -> None:
        self.ada = ada = Member(site, site.register(displayName="Ada"))
        self.room = ada.group(title="Band")
        ada.say(ada.group(title="Garden"), "Tulips")
        for number in range(40):
            ada.say(self.room, f"Line {number}\n.\n.")
        ada.say(self.room, "", (ada.upload(film, "video/webm")["blob"], "Gig.webm"))
        self.tune = ada.say(self.room, "", (ada.upload(tune(), "audio/wav")["blob"], "Tune.wav"))
        self.page = self.use(tabs.sign_in(ada))
        self.video = self.page.locator("#entries video")
        self.strip = self.page.get_by_role("region", name="Now playing")

    @staticmethod
    def use(page: Page) -> Page:
        """Opens the group in a tab."""
        page.evaluate(NOTE_PLAYERS)
        row(page, "Band").click()
        return page

    def play(self, page: Page | None = None) -> None:
        """Starts the sound by its message."""
        page = page or self.page
        page.locator(".voice").get_by_label("Play").click()
        plays(page, "audio")

    def scroll_away(self) -> None:
        """Goes up until the log has dropped the last messages."""

        def is_gone() -> bool:
            self.page.locator("#entries").evaluate("(log) => log.scrollBy(0, -600)")
            return self.video.count() == 0

        wait_until(is_gone, "a log without the video")


@pytest.fixture
def band(site: Site, tabs: Tabs, film: bytes) -> Band:
    """The group is open, at its end."""
    return Band(site, tabs, film)


def test_a_sound_can_be_stopped_wherever_one_goes(band: Band, screens: Screens) -> None:
    """12: in another conversation, further up, and in the list of a phone."""
    page, strip = band.page, band.strip
    band.play()
    expect(strip).to_be_hidden()
    row(page, "Garden").click()
    expect(strip).to_contain_text("Tune.wav · Ada · Band")
    screens.look(page, "strip")
    plays(page, "audio")
    strip.get_by_label("Pause").click()
    plays(page)
    strip.get_by_label("Play", exact=True).press("Enter")
    plays(page, "audio")
    strip.get_by_role("link").click()
    expect(page.locator(".voice").get_by_label("Pause")).to_be_in_viewport()
    strip.get_by_label("Stop playing").press("Enter")
    plays(page)
    expect(strip).to_be_hidden()
    expect(page.locator("#text")).to_be_focused()

    band.play()
    band.scroll_away()
    expect(strip.get_by_label("Pause")).to_be_in_viewport()
    page.set_viewport_size({"width": 390, "height": 844})
    press(page, "Back to the list")
    expect(strip.get_by_label("Pause")).to_be_in_viewport()
    band.ada.erase(band.room, band.tune)
    plays(page)
    expect(strip).to_be_hidden()


def test_one_thing_plays_at_a_time(band: Band) -> None:
    """12: a sound, a video, another tab and a recording each pause what played before."""
    page = band.page
    band.play()
    start(band.video)
    plays(page, "video")
    band.play()

    other = page.context.new_page()
    other.goto(band.ada.site.url)
    band.play(band.use(other))
    plays(page)
    page.bring_to_front()
    band.play()
    plays(other)

    page.click("#record")
    expect(page.get_by_role("timer")).to_be_visible()
    plays(page)


def test_a_video_keeps_its_place(band: Band) -> None:
    """12: it pauses out of sight, and does not start by itself when it is back."""
    page, video = band.page, band.video
    start(video, 100)
    band.scroll_away()
    plays(page)
    page.click("#newest")
    expect(video).to_have_count(1)
    wait_until(lambda: 100 <= video.evaluate("(video) => video.currentTime") < 160, "its place", 10)
    expect(video).to_have_js_property("paused", True)


def test_encrypted_files_obey_too(site: Site, tabs: Tabs, film: bytes) -> None:
    """12: a video keeps its place through another conversation, and an erased sound stops."""
    pair = Pair(site)
    bob, room = pair.bob, pair.secret
    bob.tell(room, "", media=[bob.attach(film, "Gig.webm", "video/webm")])
    seq = bob.tell(room, "", media=[bob.attach(tune(), "Tune.wav", "audio/wav")])
    page = pair.open(tabs)
    page.evaluate(NOTE_PLAYERS)
    video, play = page.locator("video"), page.locator(".movie").get_by_label("Play")
    play.click()
    plays(page, "video")
    start(video, 100)
    open_conversation(page, "Open")
    plays(page)
    open_conversation(page, "Secret")
    play.click()
    wait_until(lambda: video.evaluate("(video) => video.currentTime") >= 100, "its place", 10)

    page.locator(".voice").get_by_label("Play").click()
    plays(page, "audio")
    expect(page.get_by_role("slider")).to_have_attribute("aria-valuenow", re.compile("[1-9]"))
    bob.erase(room, seq)
    plays(page)
