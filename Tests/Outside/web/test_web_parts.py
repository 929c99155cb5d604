"""Parts of the web client by themselves: QR codes, words, and the size of the first load.

MAGPIE_SEED repeats a run of the random tests.
"""

import base64
import re
import string
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from media_files import scan
from people import Site
from playwright.sync_api import Browser, Page, Request, expect
from rooms import Member
from seeds import chance
from tabs import Tabs, enter, row
from web_sources import FOLDERS, WEB, words


@pytest.fixture(scope="module")
def page(browser: Browser, site: Site) -> Iterator[Page]:
    """The first page, from which modules are imported."""
    tabs = Tabs(browser)
    yield tabs.open(site.url)
    tabs.close()


# ---- QR codes ----


def draw_codes(page: Page, texts: list[str], folder: Path) -> dict[Path, int]:
    """A picture of the code of each text, three pixels a module, and the modules of its side."""
    script = """async (texts) => {
      const { qrCode } = await import("./parts/qr.js");
      return texts.map((text) => {
        const code = qrCode(text, "code"), { x, y, width } = code.viewBox.baseVal;
        const canvas = Object.assign(document.createElement("canvas"), { width: 3 * width, height: 3 * width });
        const pen = canvas.getContext("2d", { willReadFrequently: true });
        pen.setTransform(3, 0, 0, 3, -3 * x, -3 * y);
        pen.fillStyle = "white";
        pen.fillRect(x, y, width, width);
        pen.fillStyle = "black";
        pen.fill(new Path2D(code.firstChild.getAttribute("d")));
        return [canvas.toDataURL().split(",")[1], width + 2 * x];
      });
    }"""
    sides = {}
    for index, (picture, side) in enumerate(page.evaluate(script, texts)):
        path = folder / f"{index}.png"
        path.write_bytes(base64.b64decode(picture))
        sides[path] = side
    return sides


def test_qr_codes_of_every_length_are_read_back(page: Page, own_folder: Path) -> None:
    """From 1 to 271 bytes, each in the smallest of the ten versions that holds it."""
    dice = chance(20)
    letters = string.ascii_letters + string.digits + ":/#?=&-_."
    texts = ["".join(dice.choices(letters, k=length)) for length in range(1, 272)]
    sides = draw_codes(page, texts, own_folder)
    assert scan(*sides).splitlines() == texts
    capacities = [17, 32, 53, 78, 106, 134, 154, 192, 230, 271]  # ISO 18004, table 7
    versions = [1 + sum(len(text) > most for most in capacities) for text in texts]
    assert list(sides.values()) == [17 + 4 * version for version in versions]


def test_a_qr_code_holds_271_bytes_of_any_script_and_no_more(page: Page, own_folder: Path) -> None:
    """A longer text has no code."""
    text = "鳥" * 90 + "a"
    assert scan("--oneshot", "-Sbinary", *draw_codes(page, [text], own_folder)) == text
    script = "async (text) => (await import('./parts/qr.js')).qrCode(text, 'code') === null"
    assert page.evaluate(script, text + "a")


# ---- words ----


IMPORT = re.compile(
    r"""(?P<waits>withWords\(\s*\(\)\s*=>\s*)?\b(?:from|import)[\s(]*"(?P<path>\.[^"]+)"
    (?:\),\s*"(?P<folder>\w+)")?""",
    re.VERBOSE,
)


def fields(text: str | dict[str, str]) -> set[str]:
    """What the code fills in. The form for one may say the number in words."""
    forms = {"other": text} if isinstance(text, str) else text
    assert set(forms) <= {"zero", "one", "two", "few", "many", "other"}, text
    names = set(re.findall(r"\{(\w+)\}", forms["other"]))
    for form in forms.values():
        assert form.strip()
        assert set(re.findall(r"\{(\w+)\}", form)) | {"count"} == names | {"count"}, text
    return names


@pytest.mark.parametrize("language", ["de", "es", "fr"])
def test_each_language_has_the_keys_and_fields_of_english(language: str) -> None:
    """And it is a translation, with forms for one and many wherever English has them."""
    english, other = words("en"), words(language)
    for folder in FOLDERS:
        assert set(words(language, [folder])) == set(words("en", [folder])), folder
    for key, text in english.items():
        assert fields(other[key]) == fields(text), key
        assert isinstance(text, str) or "one" in other[key], key
    untranslated = sum(other[key] == text for key, text in english.items())
    assert untranslated < len(english) / 10


def test_the_code_uses_every_word_and_no_other() -> None:
    """Keys are written out where they are used, so that they can be found."""
    used = set(
        re.findall(r'data-(?:text|label|name|hint)="(\w+)"', (WEB / "index.html").read_text())
    )
    for path in WEB.rglob("*.js"):
        code = path.read_text()
        used |= set(re.findall(r'\bt\("(\w+)"', code))
        if path != WEB / "parts/words.js":
            assert not re.findall(r'\bt\((?!"\w+"[,)]).*', code), path
    assert used == set(words("en")) - {"direction"}


def test_each_module_is_loaded_after_its_words() -> None:
    """On every way of imports that leads to it."""
    ways = [(WEB / "start.js", frozenset([""]))]
    for path, folders in ways:
        code = path.read_text()
        missing = set(re.findall(r'\bt\("(\w+)"', code)) - set(words("en", folders))
        assert not missing, f"{path} can be loaded with only {set(folders)}"
        for found in IMPORT.finditer(code):
            added = {"more", found["folder"] or ""} if found["waits"] else set()
            way = ((path.parent / found["path"]).resolve(), folders | added)
            if way not in ways and way[0] != WEB / "files.js":  # The server makes that file.
                ways.append(way)
    assert (WEB / "people/settings.js", frozenset(["", "more"])) in ways


def test_the_page_speaks_german_in_a_german_browser(browser: Browser, site: Site) -> None:
    """Texts of the page, texts of the code, and days."""
    ada, german = Member(site), words("de")
    ada.say(ada.group(title="Garten"), "Tulpen")
    with browser.new_context(locale="de-CH") as context:
        page = context.new_page()
        page.goto(site.url)
        expect(page.locator("html")).to_have_attribute("lang", "de")
        expect(page.locator("#auth-submit")).to_have_text("Anmelden")
        enter(page, ada.name)
        row(page, "Garten").click()
        expect(page.locator("#text")).to_have_attribute("placeholder", german["message"])
        expect(page.locator("#open-state")).to_have_text("1 Mitglied")
        expect(page.locator(".day").last).to_have_text("Heute")


def test_words_that_failed_to_load_are_asked_for_again(browser: Browser, site: Site) -> None:
    """Meanwhile the page says that there is no connection."""
    ada = Member(site)
    ada.group()  # Without a conversation, the first screen would ask for those words.
    with browser.new_context(service_workers="block") as context:
        page = context.new_page()
        page.route("**/words/more/*", lambda route: route.abort(), times=1)
        page.goto(site.url)
        enter(page, ada.name)
        page.click("#me")
        expect(page.locator("#dialog")).to_contain_text("There is no connection at the moment.")
        page.click("#dialog-cancel")
        page.click("#me")
        expect(page.get_by_role("menuitem", name="Settings")).to_be_visible()


# ---- size ----


def test_the_first_load_is_at_most_130_kb(browser: Browser, site: Site) -> None:
    """All bodies as they travel, from the first page to an open conversation."""
    ada, ben = Member(site), Member(site)
    ben.say(ben.group(ada, title="Garden"), "The *tulips* are out")
    requests: list[Request] = []
    # What a service worker answers would count as nothing.
    with browser.new_context(service_workers="block") as context:
        page = context.new_page()
        context.on("request", lambda request: requests.append(request))
        page.goto(site.url)
        enter(page, ada.name)
        row(page, "Garden").click()
        expect(page.locator(".msg")).to_contain_text("tulips")
        sizes = [(urlsplit(one.url).path, one.sizes()["responseBodySize"]) for one in requests]
    assert all(dict(sizes)[path] > 0 for path in ("/", "/app.js", "/style.css", "/words/en.json"))
    total = sum(size for _, size in sizes)
    print(f"first load: {total:,} bytes in {len(sizes)} requests")
    assert total <= 130_000, ", ".join(f"{path} {size}" for path, size in sizes)
