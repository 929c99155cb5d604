"""Files in encrypted conversations of the web client: sending, showing and forwarding them."""

import random
import re
import struct
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urljoin

import pytest
from chromium import launch
from conftest import StartNodes
from encrypting import default_switch, message, open_conversation, open_details, phrase_of
from encryption_formats import FILE_HEAD, b64, decrypt_file, encrypt_file, unb64
from engines import ENTER, Engine, Firefox, WebKit
from keeping import MB, download, entries
from keyholders import Keyholder
from media_files import has_location, holds_coordinates, make, make_large, picture, pixels, run
from pairs import Pair, has_loaded, saved
from people import PASSWORD, Site
from playwright.sync_api import Browser, Page, expect, sync_playwright
from screens import Screens
from servers import wait_until
from tabs import NO_NODE, Tabs, confirm, press, reload, sees, write

pytestmark = pytest.mark.slow

OPAQUE = "application/octet-stream"
SHELVED_PATHS = """(user) => new Promise((resolve) => {
  indexedDB.open(`magpie-${user}`).onsuccess = ({ target: { result: database } }) => {
    const transaction = database.transaction(["files", "outbox"]);
    const [files, items] = ["files", "outbox"].map((name) => transaction.objectStore(name).getAll());
    items.onsuccess = () => resolve(items.result.length && files.result.some(({ path }) => path));
    database.close();
  };
})"""
CLICK_UNLOCK = """[...document.querySelectorAll("#guard button")]
  .find((button) => button.textContent === "Unlock").click()"""
slow = pytest.mark.slow


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Debian's Chromium, with a microphone that beeps."""
    expect.set_options(timeout=30_000)
    options = ["--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream"]
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium, *options)
        yield browser
        browser.close()


@pytest.fixture
def pair(site: Site) -> Pair:
    """Two new people."""
    return Pair(site)


def choose(page: Page, name: str, content: bytes, kind: str = "text/plain") -> None:
    """Puts a file into the tray."""
    page.set_input_files("#file", {"name": name, "mimeType": kind, "buffer": content})


def is_uploaded(page: Page, count: int = 1) -> None:
    """Waits until the server has the files of the tray."""
    expect(page.locator("#tray .thing .x")).to_have_count(count)


def large_file(path: Path) -> bytes:
    """Two pieces of a resumable upload, with a word in every megabyte."""
    content = b"".join(b"heliotrope" + random.Random(part).randbytes(MB) for part in range(9))
    path.write_bytes(content)
    return content


def unknown_video(folder: Path) -> Path:
    """In this format the page cannot look for a location."""
    (folder / "film.mpg").write_bytes(b"\0\0\1\xba periwinkle")
    return folder / "film.mpg"


def hold(page: Page, line: str) -> None:
    """Keeps back the first request with such a line in its head, until `letGo()` in the page.

    Playwright's routes miss requests once a service worker serves the page.
    """
    page.evaluate(
        """(line) => {
          const { send } = XMLHttpRequest.prototype;
          XMLHttpRequest.prototype.send = function (body) {
            if (window.held || !this.head.includes(line)) return send.call(this, body);
            Object.assign(window, { held: this.head, letGo: () => send.call(this, body) });
          };
        }""",
        line,
    )


def await_held(page: Page) -> str:
    """The head of the request that is kept back."""
    wait_until(lambda: page.evaluate("Boolean(window.held)"), "the request to keep back")
    return str(page.evaluate("held"))


def go_offline(page: Page, tabs: Tabs) -> None:
    """An unlocked page needs the server for none of its code."""
    tabs.expected += ["WebSocket connection", "when fetching the script"]
    page.context.set_offline(True)
    expect(page.locator("#banner")).to_be_visible()


# ---- sending ----


def test_a_photo_goes_encrypted_and_without_its_location(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """The server gets no name, type or pixel. Bob gets them all, and the page shows them."""
    photo = make(own_folder / "big-endian.jpg")
    assert has_location(photo)
    page = pair.open(tabs)
    page.set_input_files("#file", photo)
    write(page, "From the lake")
    shown = message(page, "From the lake").get_by_alt_text("big-endian.jpg")
    has_loaded(shown)

    entry = pair.await_message(pair.secret)
    [outer], [(item, plain)] = entry["message"]["media"], pair.files(entry)
    assert outer["type"] == OPAQUE and not {"name", "preview", "width"} & set(outer)
    assert (item["type"], item["width"], item["size"]) == ("image/jpeg", 640, str(len(plain)))
    small = download(pair.bob, {"url": outer["thumbnailUrl"]})
    assert decrypt_file(unb64(item["key"]), unb64(item["thumbnailDigest"]), small)[8:12] == b"WEBP"
    (own_folder / "arrived.jpg").write_bytes(plain)
    assert not has_location(own_folder / "arrived.jpg")
    uploads = [one for one in pair.left() if one.startswith("POST v1/media")]
    assert len(uploads) == 2 and all(f"{OPAQUE}\nMAGPIE" in one for one in uploads)
    assert not any(map(pair.has_sent, ["big-endian", "image/", "JFIF", item["preview"]]))

    shown.click()
    expect(page.locator("#viewer figure img")).to_have_js_property("naturalWidth", 640)
    assert saved(page, page.locator("#viewer").get_by_label("Download")) == (photo.name, plain)


@slow
def test_a_large_photo_can_be_sent_smaller(
    pair: Pair, tabs: Tabs, own_folder: Path, screens: Screens
) -> None:
    """It arrives upright and without its location, plain or encrypted. The choice lasts."""
    photo, arrived = picture(own_folder / "lake.jpg", "4000x3000"), own_folder / "arrived.jpg"
    run("exiftool", "-overwrite_original", "-Orientation#=6", "-GPSLatitude=47.37", photo)
    assert has_location(photo)
    page = pair.open(tabs)
    smaller = page.get_by_label("Send photos smaller")

    def is_small(item: Any, content: bytes) -> None:
        arrived.write_bytes(content)
        assert (item["width"], item["height"]) == (1500, 2000)
        assert run("exiftool", "-s3", "-ImageSize", "-Orientation", arrived) == "1500x2000\n"
        assert len(content) < photo.stat().st_size / 4 and not has_location(arrived)

    page.set_input_files("#file", photo)
    smaller.check()
    page.keyboard.press("Enter")
    is_small(*pair.files(pair.await_message(pair.secret))[0])
    expect(smaller).to_be_hidden()

    open_conversation(page, "Open")
    page.set_input_files("#file", photo)
    expect(smaller).to_be_checked()
    is_uploaded(page)
    screens.look(page, "smaller")
    write(page, "Small")
    [item] = pair.await_message(pair.plain)["message"]["media"]
    is_small(item, download(pair.bob, item))

    page.set_input_files("#file", photo)
    smaller.uncheck()
    write(page, "Whole")
    sees(page, "Whole")
    whole = message(page, "Whole").get_by_alt_text("lake.jpg")
    has_loaded(whole)
    whole.click()
    expect(page.locator("#viewer figure img")).to_have_js_property("naturalHeight", 4000)


@slow
def test_what_cannot_be_redrawn_loses_its_location(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """The content decides what is a photo. A turned photo stays upright. Unknown formats warn."""
    names = ["a.png", "a.webp", "a.avif", "elements.jpg", "a.heic", "android.mp4", "iphone.mov"]
    names += ["a.tiff"]
    for name in names:
        (own_folder / name).mkdir()
    paths = [make(own_folder / name / name) for name in names]
    run("exiftool", "-overwrite_original", "-n", "-Orientation=6", paths[3])
    paths[3] = paths[3].rename(own_folder / "nameless")
    paths += [make_large(own_folder, "XMP:Description", "mp4"), unknown_video(own_folder)]
    names += [path.name for path in paths[-2:]]
    page = pair.open(tabs)
    page.set_input_files("#file", paths)
    is_uploaded(page, len(paths))
    warned = re.findall("“(.*?)” may reveal where", page.inner_text("#tray-note"))
    assert warned == ["film.mpg"]
    page.click("#send")
    expect(page.locator("#tray-note")).to_be_hidden()
    files = pair.files(pair.await_message(pair.secret))
    assert [item["name"] for item, _ in files] == [*names[:2], "a.webp", "nameless", *names[4:]]
    assert (files[3][0]["width"], files[3][0]["height"]) == (480, 640)
    for (item, plain), path in zip(files[:-1], paths, strict=False):
        arrived = own_folder / f"arrived{path.suffix}"
        arrived.write_bytes(plain)
        assert not has_location(arrived) and not holds_coordinates(arrived), item["name"]
        assert path in paths[:4] or pixels(arrived) == pixels(path)


@slow
def test_a_file_over_200_mib_is_refused_in_words(pair: Pair, tabs: Tabs, own_folder: Path) -> None:
    """Nothing of it is uploaded."""
    with (own_folder / "huge.zip").open("wb") as file:
        file.truncate(200 * MB + 1)
    page = pair.open(tabs)
    page.set_input_files("#file", own_folder / "huge.zip")
    sees(page, "“huge.zip” is too large: an encrypted file may have 210 MB.")
    expect(page.locator("#tray")).to_be_hidden()
    assert not pair.has_sent("v1/media")


@slow
def test_a_large_file_continues_after_a_reload(pair: Pair, tabs: Tabs, own_folder: Path) -> None:
    """It was encrypted once, so the piece that the server has is not sent again."""
    content = large_file(own_folder / "all.zip")
    page = pair.open(tabs)
    hold(page, f"Upload-Offset: {8 * MB}")
    page.set_input_files("#file", own_folder / "all.zip")
    write(page, "Everything")
    await_held(page)
    wait_until(lambda: page.evaluate(SHELVED_PATHS, pair.ann.id), "the upload is on the shelf")
    assert not pair.has_sent("heliotrope") and pair.has_sent(f"filetype {b64(OPAQUE.encode())}")
    reload(page)
    assert saved(page, message(page, "Everything").locator(".file")) == ("all.zip", content)
    assert pair.has_sent(f"Upload-Offset: {8 * MB}") and not pair.has_sent("Upload-Offset: 0")
    assert pair.files(pair.await_message(pair.secret))[0][1] == content


@slow
def test_a_large_file_outlives_its_node(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path
) -> None:
    """The page moves, begins the upload again, and downloads from the other node."""
    nodes = start_nodes().all
    tabs.expected += [*NO_NODE, "status of 404"]
    pair, content = Pair(nodes[0].site), large_file(own_folder / "all.zip")
    page = pair.open(tabs)
    hold(page, f"Upload-Offset: {8 * MB}")
    page.set_input_files("#file", own_folder / "all.zip")
    write(page, "Everything")
    address = urljoin(page.url, await_held(page).split()[1])
    [victim] = (node for node in nodes if f":{node.port}/" in address)
    pair.bob = pair.bob.at(next(node for node in nodes if node is not victim).site)
    victim.kill()
    page.evaluate("letGo()")
    assert saved(page, message(page, "Everything").locator(".file")) == ("all.zip", content)
    assert pair.files(pair.await_message(pair.secret))[0][1] == content
    assert not pair.has_sent("heliotrope")


@slow
def test_a_file_in_the_tray_follows_the_switch(pair: Pair, tabs: Tabs) -> None:
    """A file leaves plain only if it is attached while the switch of a new conversation is off."""
    room = pair.ann.direct(pair.bob)
    page = pair.open(tabs)
    page.click(f"#c-{room}")
    expect(default_switch(page)).to_be_checked()
    choose(page, "list.txt", b"heliotrope")
    is_uploaded(page)
    assert not pair.has_sent("heliotrope")
    default_switch(page).click()
    expect(default_switch(page)).not_to_be_checked()
    choose(page, "more.txt", b"marigold")
    wait_until(lambda: pair.has_sent("marigold"), "the plain upload")
    default_switch(page).click()
    expect(default_switch(page)).to_be_checked()
    page.click("#send")
    assert [file for _, file in pair.files(pair.await_message(room))] == [
        b"heliotrope",
        b"marigold",
    ]
    assert not pair.has_sent("heliotrope")


@slow
def test_a_plain_upload_stops_when_encryption_begins(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """The server is told to drop its part, and gets the file encrypted."""
    content = large_file(own_folder / "all.zip")
    page = pair.open(tabs, "Open")
    hold(page, "Upload-Length")
    page.set_input_files("#file", own_folder / "all.zip")
    await_held(page)
    pair.bob.renew(pair.plain)
    expect(page.locator("#open").get_by_role("img", name="encrypted")).to_be_attached()
    page.evaluate("letGo()")
    page.click("#send")
    assert pair.files(pair.await_message(pair.plain))[0][1] == content
    assert not pair.has_sent("heliotrope") and pair.has_sent("DELETE v1/media/uploads/")


@slow
def test_files_that_were_sent_offline_meet_encryption(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """One was uploaded plain before, one never is, and a video stops for its warning."""
    page = pair.open(tabs, "Open")
    choose(page, "early.txt", b"marigold")
    is_uploaded(page)
    go_offline(page, tabs)
    choose(page, "late.txt", b"heliotrope")
    expect(page.locator("#tray .thing.doc")).to_have_count(2)
    write(page, "Lists")
    page.set_input_files("#file", unknown_video(own_folder))
    expect(page.locator("#tray .thing:not(.more)")).to_have_count(1)
    write(page, "Film")
    pair.bob.renew(pair.plain)
    page.context.set_offline(False)
    expect(page.locator(".msg.fail")).to_contain_text("“film.mpg” may reveal where it was taken")
    files = pair.files(pair.await_message(pair.plain))
    assert [plain for _, plain in files] == [b"marigold", b"heliotrope"]
    press(page, "Try again")
    assert pair.files(pair.await_message(pair.plain, 2))[0][0]["name"] == "film.mpg"
    assert not pair.has_sent("heliotrope") and not pair.has_sent("periwinkle")


BREAK_DOWNLOADS = """() => {
  const real = fetch;
  window.mendDownloads = () => { window.fetch = real; };
  window.fetch = async (url, options) => {
    const response = await real(url, options);
    if (!String(url).includes("media/") || options?.method) return response;
    window.hasBroken = true;
    throw new TypeError("Failed to fetch");
  };
}"""


@slow
def test_voice_and_video_play_once_they_are_decrypted(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """Neither is downloaded before somebody asks for it. The poster outlasts a broken download."""
    film = own_folder / "film.webm"
    run("ffmpeg", "-f", "lavfi", "-i", "testsrc2=size=320x240:duration=3:rate=5", film)
    page = pair.open(tabs)
    page.click("#record")
    expect(page.get_by_role("timer")).to_have_text(re.compile("0:(0[2-9]|[1-5])"))
    page.click("#recording .send")
    expect(page.locator(".msg[data-seq] .voice")).to_be_visible()
    page.set_input_files("#file", film)
    is_uploaded(page)
    page.evaluate(BREAK_DOWNLOADS)
    page.click("#send")
    assert pair.await_message(pair.secret, 2)["message"]["media"][0].get("thumbnail")
    video = page.locator(".msg[data-seq] video")
    expect(video).to_be_visible()
    wait_until(lambda: page.evaluate("window.hasBroken"), "the poster's download breaks")
    page.evaluate("mendDownloads()")
    expect(video).to_have_attribute("poster", re.compile("^blob:"))
    for entry in entries(pair.bob, pair.secret):
        assert not pair.has_sent(f"fetch media/{entry['message']['media'][0]['blob']}")

    page.locator(".voice").get_by_label("Play").click()
    expect(page.get_by_role("slider")).to_have_attribute("aria-valuenow", re.compile("[1-9]"))
    page.locator(".movie").get_by_label("Play").click()
    wait_until(lambda: video.evaluate("(video) => video.currentTime > 0"), "the video plays")
    assert pair.has_sent(f"fetch media/{entry['message']['media'][0]['blob']}")


@slow
@pytest.mark.parametrize("start", [Firefox, WebKit])
def test_other_browsers_send_and_show_a_photo_and_keep_a_worker(
    start: Callable[[Path], Engine], pair: Pair, own_folder: Path
) -> None:
    """Both run a module as their service worker."""
    photo = make(own_folder / "big-endian.jpg")
    (own_folder / "browser").mkdir()
    engine = start(own_folder / "browser")
    try:
        engine.open(f"{pair.ann.site.url}/#{pair.secret}")
        engine.shows("#auth-submit", "Sign in")
        engine.keys("[name=username]", pair.ann.name)
        engine.keys("[name=password]", PASSWORD + ENTER)
        engine.shows("#guard button", "Unlock")
        engine.run(CLICK_UNLOCK)
        engine.shows("#dialog textarea")
        engine.keys("#dialog textarea", phrase_of(pair.ann.keys.secret))
        engine.click("#dialog-ok")
        wait_until(
            lambda: engine.run("return !document.querySelector('dialog[open]')"), "unlocking"
        )
        engine.keys("#file", str(photo))
        engine.shows("#tray .thing .x")
        engine.press("#send")
        width = "return document.querySelector('.msg[data-seq] .pics img')?.naturalWidth"
        wait_until(lambda: bool(engine.run(width)), "the photo shows", 60)
        worker = "return navigator.serviceWorker.controller?.scriptURL ?? ''"
        wait_until(lambda: "decrypting" in engine.run(worker), "the worker that decrypts", 90)
    finally:
        engine.stop()
    [(_, plain)] = pair.files(entries(pair.bob, pair.secret)[0])
    (own_folder / "arrived.jpg").write_bytes(plain)
    assert not has_location(own_folder / "arrived.jpg")


# ---- showing ----


@slow
def test_albums_and_the_panel_show_decrypted_files(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """The panel finds them on the device, with those from before the encryption."""
    photo = picture(own_folder / "photo.jpg", "320x240").read_bytes()
    pair.bob.say(pair.plain, "", (pair.bob.upload(photo, "image/jpeg")["blob"], "old.jpg"))
    pair.bob.renew(pair.plain)
    album = [pair.bob.attach(photo, f"{number}.jpg", "image/jpeg") for number in range(3)]
    seq = pair.bob.tell(pair.plain, "Album", media=[*album, pair.bob.attach(b"Peas", "seeds.txt")])
    page = pair.open(tabs, "Open")
    has_loaded(message(page, "Album").get_by_alt_text("2.jpg"))
    message(page, "Album").get_by_alt_text("0.jpg").click()
    page.locator("#viewer").get_by_label("Next picture").click()
    has_loaded(page.locator("#viewer figure").get_by_alt_text("1.jpg"))
    page.keyboard.press("Escape")

    panel = open_details(page)
    press(page, "Pictures and files")
    expect(panel.locator(".file")).to_have_count(1)
    expect(panel.locator(".tiles img")).to_have_count(4)
    has_loaded(panel.get_by_alt_text("1.jpg"))
    assert saved(page, panel.locator(".file")) == ("seeds.txt", b"Peas")
    assert not pair.has_sent('"search"')

    address = panel.get_by_alt_text("1.jpg").get_attribute("src")
    tabs.expected += ["ERR_FILE_NOT_FOUND"]
    loads = """(src) => new Promise((resolve) => Object.assign(new Image(), {
      onload: () => resolve(true), onerror: () => resolve(false), src: `${src}#${Math.random()}`}))"""
    assert page.evaluate(loads, address)
    pair.bob.erase(pair.plain, seq)
    expect(panel.locator(".tiles img")).to_have_count(1)
    assert not page.evaluate(loads, address)


def blank_png(side: int) -> bytes:
    """A few kilobytes that say they have very many pixels."""

    def chunk(kind: bytes, body: bytes) -> bytes:
        return (
            struct.pack(">I", len(body)) + kind + body + struct.pack(">I", zlib.crc32(kind + body))
        )

    head = chunk(b"IHDR", struct.pack(">IIBBBBB", side, side, 1, 0, 0, 0, 0))
    pixels = chunk(b"IDAT", zlib.compress(bytes((side // 8 + 1) * side)))
    return b"\x89PNG\r\n\x1a\n" + head + pixels + chunk(b"IEND", b"")


@slow
def test_a_bad_file_shows_nothing_and_harms_no_neighbour(
    pair: Pair, tabs: Tabs, own_folder: Path
) -> None:
    """Other bytes under the same key, a wrong size, a page as a picture, too many pixels."""
    bob, photo = pair.bob, picture(own_folder / "photo.jpg", "320x240").read_bytes()
    honest = bob.attach(photo, "photo.jpg", "image/jpeg")
    swapped = bob.upload(encrypt_file(unb64(honest["key"]), photo[:-1] + b"!"), OPAQUE)["blob"]
    svg = b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>'
    bad: dict[str, Any] = {
        "Swapped": honest | {"blob": swapped},
        "Shorter": honest | {"size": "5"},
        "Drawing": bob.attach(svg, "a\u202egpj.svg", "image/svg+xml"),
        "Huge": bob.attach(blank_png(9000), "huge.png", "image/png") | {"width": 9, "height": 9},
    }
    for text, item in bad.items():
        bob.tell(pair.secret, text, media=[item])
    unlisted = bob.newest(pair.secret).send(bob.keys, "Unlisted", media=[honest])
    assert bob.post(pair.secret, unlisted | {"media": []}).status == 201
    bob.tell(pair.secret, "Honest", media=[honest | {"preview": "not Base64"}])

    page = pair.open(tabs)
    has_loaded(message(page, "Honest").locator("img[alt='photo.jpg']"))
    for text in bad:
        expect(message(page, text).locator(".file")).to_be_attached()
    expect(page.locator("#entries .pics img")).to_have_count(1)
    expect(message(page, "Unlisted").locator(".file")).to_have_count(0)
    assert saved(page, message(page, "Drawing").locator(".file")) == ("agpj.svg", svg)
    for text in ("Swapped", "Shorter"):
        message(page, text).locator(".file").click()
        sees(page, "This file could not be verified.")
        press(page, "Close")


# ---- forwarding ----


def forward(page: Page, text: str, *titles: str) -> None:
    """As far as the button of the dialog with the conversations."""
    message(page, text).locator(".text").last.click(button="right")
    press(page, "Forward")
    for title in titles:
        page.get_by_role("checkbox", name=title).click()
    confirm(page)


@slow
def test_forwarded_files_are_uploaded_anew(pair: Pair, tabs: Tabs) -> None:
    """In all three directions. Nothing leaves for a plain conversation before the user agrees."""
    bob = pair.bob
    other = bob.encrypted_group(pair.ann, title="Vault")
    carl = Keyholder(bob.site, bob.site.register(displayName="Carl"))  # He has not set up.
    pair.ann.await_listed(pair.ann.direct(carl))
    first = bob.attach(b"heliotrope", "seeds.txt", "text/plain")
    bob.tell(pair.secret, "Zinnia", media=[first])
    bob.say(pair.plain, "Public", (bob.upload(b"marigold", "text/plain")["blob"], "list.txt"))
    page = pair.open(tabs)

    forward(page, "Zinnia", "Vault")
    [(item, plain)] = pair.files(pair.await_message(other))
    assert (item["name"], plain) == ("seeds.txt", b"heliotrope")
    assert item["blob"] != first["blob"] and item["key"] != first["key"]
    assert bob.texts(other) == ["Forwarded from Bob:\n> Zinnia"]

    forward(page, "Zinnia", "Vault", "Carl")
    sees(page, "Not encrypted: Carl.")
    press(page, "Cancel")
    open_conversation(page, "Open")
    forward(page, "Public", "Vault")
    assert pair.files(pair.await_message(other, 2))[0][1] == b"marigold"
    assert not any(map(pair.has_sent, ["heliotrope", "Zinnia", "seeds.txt", "marigold"]))

    open_conversation(page, "Secret")
    forward(page, "Zinnia", "Open")
    press(page, "Forward anyway")
    arrived = pair.await_message(pair.plain, 2)["message"]
    [media] = arrived["media"]
    assert (media["name"], media["type"]) == ("seeds.txt", "text/plain")
    assert download(bob, media) == b"heliotrope" and "Zinnia" in arrived["text"]


@slow
def test_a_plain_forward_that_meets_encryption_takes_its_file_along(pair: Pair, tabs: Tabs) -> None:
    """It was written offline, and named a file that the server has plain."""
    bob = pair.bob
    later = bob.group(pair.ann, title="Later")
    bob.say(pair.plain, "Public", (bob.upload(b"marigold", "text/plain")["blob"], "list.txt"))
    page = pair.open(tabs, "Open")
    go_offline(page, tabs)
    forward(page, "Public", "Later")
    bob.renew(later)
    page.context.set_offline(False)
    entry = pair.await_message(later)
    assert pair.files(entry)[0][1] == b"marigold"
    assert download(bob, entry["message"]["media"][0]).startswith(FILE_HEAD)
