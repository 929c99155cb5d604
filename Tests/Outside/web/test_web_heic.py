"""HEIC photos in the web client.

Chromium cannot read them. For a browser that can, a PNG goes by the name and type of a HEIC:
browsers decode a picture by its content.
"""

from pathlib import Path

import pytest
from keeping import download
from media_files import make, picture
from pairs import Pair, has_loaded
from people import Site
from playwright.sync_api import FilePayload, expect
from screens import Screens
from tabs import Tabs, reload
from talks import Talk

pytestmark = pytest.mark.slow

TAKES_HEIC_SOURCES = """{
  const { set } = Object.getOwnPropertyDescriptor(HTMLSourceElement.prototype, "type");
  Object.defineProperty(HTMLSourceElement.prototype, "type", {
    set(type) { set.call(this, type.replace("heic", "png")); },
  });
}"""


def test_a_photo_goes_as_a_jpeg_or_the_sender_is_told_why_not(
    site: Site, tabs: Tabs, own_folder: Path, screens: Screens
) -> None:
    """Also where the system knows no type for it."""
    talk = Talk(site, tabs)
    page = talk.open()
    readable = picture(own_folder / "read.png", "1200x900").read_bytes()
    real = make(own_folder / "a.heic").read_bytes()
    unknown = "application/octet-stream"
    page.set_input_files(
        "#file",
        [
            FilePayload(name="read.heic", mimeType="image/heic", buffer=readable),
            FilePayload(name="one.heic", mimeType="image/heic", buffer=real),
            FilePayload(name="TWO.HEIC", mimeType=unknown, buffer=real),
        ],
    )
    note = page.locator("#tray-note")
    expect(note).to_contain_text("cannot read HEIC photos, so one.heic and TWO.HEIC go as files")
    expect(note).to_contain_text("save them as JPEG")
    screens.look(page, "note")
    page.click("#send")
    expect(note).to_be_hidden()
    media = talk.received(1)[0]["media"]
    assert [(one["name"], one["type"]) for one in media] == [
        ("read.jpg", "image/jpeg"),
        ("one.heic", "image/heic"),
        ("TWO.HEIC", "image/heic"),
    ]
    assert media[0]["width"] == 1200 and download(talk.ben, media[0]).startswith(b"\xff\xd8\xff")


def test_a_browser_that_reads_heic_shows_one_that_came_as_a_file(
    site: Site, tabs: Tabs, own_folder: Path
) -> None:
    """Plain or encrypted. Other browsers offer the file."""
    pair = Pair(site)
    bob, photo = pair.bob, picture(own_folder / "a.png", "120x90").read_bytes()
    bob.say(pair.plain, "", (bob.upload(photo, "image/heic")["blob"], "plain.heic"))
    bob.tell(pair.secret, "", media=[bob.attach(photo, "secret.heic", "image/heic")])
    page = pair.open(tabs)
    expect(page.locator("#entries .file")).to_contain_text("secret.heic")
    page.add_init_script(TAKES_HEIC_SOURCES)
    reload(page)
    has_loaded(page.get_by_alt_text("secret.heic"))
    page.goto(f"{site.url}/#{pair.plain}")
    has_loaded(page.get_by_alt_text("plain.heic"))
