"""Parts of the web client by themselves: markup, QR codes, words, and the size of the first load.

MAGPIE_SEED repeats a run of the random tests.
"""

import base64
import json
import os
import random
import re
import secrets
import string
import subprocess
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from people import Site
from playwright.sync_api import Browser, Page, Request, expect
from rooms import Member
from servers import ROOT
from tabs import Tabs, enter, row

WEB = ROOT / "Sources" / "MagpieServer" / "Web"


@pytest.fixture(scope="module")
def page(browser: Browser, site: Site) -> Iterator[Page]:
    """The first page, from which modules are imported."""
    tabs = Tabs(browser)
    yield tabs.open(site.url)
    tabs.close()


def chance(default: int) -> random.Random:
    """A generator whose seed is printed."""
    seed = int(os.environ.get("MAGPIE_SEED", default))
    print(f"MAGPIE_SEED={seed}")
    return random.Random(seed)


# ---- markup ----

PIECES = [
    *["*", "**", "_", "__", "~", "~~", "`", "```", "```js\n", "\\", "> ", "- ", "* ", "12. ", "• "],
    *[" ", " ", " ", " ", "  ", "\t", "\n", "\n", "\r\n", "\r", "\u2028", "\u00a0", "\0"],
    *["a", "bird", "7", "é", "e\u0301", "鳥", "🐦", "\ud83d", "\u202e", "ſ", "\u212a", "İ"],
    *["http://", "https://", "HTTPS://", "httpſ://", "www.", "example.org", "/", "%", "[::1]"],
    *["javascript:", "data:", "file://", "mailto:", "tel:", "@", "ada@example.org", "+41 44 123"],
    *["[a](http://example.org)", "](mailto:ada@example.org)", "](javascript:a)", "](http://", "]("],
    *["4567", "constructor", "__proto__", *"()[]{}<>.,:;!?'\"’…#&=+-。"],
]
STYLES = {"bold": ["**", "*", "__"], "italic": ["_"], "struck": ["~~", "~"]}
HOSTILE = [
    *[
        "a",
        " ",
        "\n",
        "\r",
        "*",
        "*a ",
        "*a* ",
        "a* ",
        "*_~",
        "*a _b ~c ",
        "`",
        "`a",
        "```",
        "```a",
    ],
    *["www.", "www.a ", "http://", "http://a)", "(", ")", ".", "a.", "a@", "a@a.", "a-", "@", "@a"],
    *["+1", "+1 ", "1 ", "> ", "- a\n", "🐦", "e\u0301"],
    *["[", "](", "[a](", "[a](http://", "[a](mailto:", "[a](http://a) ", "[a](http://a()"],
]
# Each pair is repeated so that the second halves close the first.
NESTED = [
    ("[", "]"),
    ("[", "](http://a)"),
    ("[a](http://", ")"),
    ("[a](mailto://[", ")"),
    ("[ ", "](a)"),
]


def parse(page: Page, texts: list[str]) -> list[Any]:
    """The blocks of each text, or what the parser threw. JSON lets lone surrogates through."""
    script = """async (texts) => {
      const { parse } = await import("./message/markup.js");
      return JSON.stringify(JSON.parse(texts).map((text) => {
        try { return parse(text); } catch (error) { return String(error); }
      }));
    }"""
    return list(json.loads(page.evaluate(script, json.dumps(texts))))


def spellings(part: Any) -> str:
    """A pattern for all that somebody may have typed to get this part."""
    if isinstance(part, str):
        return re.escape(part)
    kind = part["kind"]
    inner = re.escape(part["text"]) if "text" in part else "".join(map(spellings, part["parts"]))
    if kind in STYLES:
        return f"(?:{'|'.join(re.escape(sign) + inner + re.escape(sign) for sign in STYLES[kind])})"
    if kind == "labelled":
        return rf"\[{inner}\]\({re.escape(part['href'])}\)"
    if kind == "item":
        return f" *{re.escape(part['sign'])} {inner}"
    if kind == "pre":
        return rf"\s*```(?:(?:js)?\r?\n)?{inner}(?:\r?\n)?```\s*"  # PIECES have one language
    return {"code": f"`{inner}`", "quote": f"> {inner}"}.get(kind, inner)


def every(parts: list[Any]) -> Iterator[Any]:
    """The parts that are no plain text, at any depth."""
    for part in parts:
        if not isinstance(part, str):
            yield part
            yield from every(part.get("parts", []))


def random_text(dice: random.Random, depth: int = 2) -> str:
    """Pieces in any order, some stretches of them between a pair of signs."""
    pieces = dice.choices(PIECES, k=dice.randint(0, 4 + 8 * depth))
    for _ in range(dice.randint(0, depth)):
        sign = dice.choice(["*", "**", "_", "__", "~", "~~", "`", "```"])
        styled = f" {sign}{random_text(dice, depth - 1)}{sign} "
        pieces.insert(dice.randint(0, len(pieces)), styled)
    return "".join(pieces)


def check_random_texts(page: Page, dice: random.Random) -> None:
    """Each text can be put together again from its parts, and its links are harmless."""
    texts = [random_text(dice) for _ in range(1000)]
    kinds = set()
    for text, blocks in zip(texts, parse(page, texts)):
        assert isinstance(blocks, list), f"{text!r} throws {blocks}"
        pattern = ""
        for index, block in enumerate(blocks):
            is_next_line = index > 0 and "pre" not in (blocks[index - 1]["kind"], block["kind"])
            pattern += (r"\r?\n" if is_next_line else "") + spellings(block)
        assert re.fullmatch(pattern, text), f"{text!r} became {blocks!r}"
        for part in every(blocks):
            kinds.add(part["kind"])
            if part["kind"] == "link":
                assert re.match(r"(?ai)https?://|mailto:|tel:", part["href"]), (text, part)
            if part["kind"] == "labelled":
                assert re.match(r"(?ai)https?://|mailto:", part["href"]), (text, part)
                assert not any("href" in inner for inner in every(part["parts"])), (text, part)
    assert kinds == {*STYLES, "line", "quote", "item", "pre", "code", "link", "labelled", "name"}


def test_markup_loses_only_its_signs_and_makes_only_harmless_links(page: Page) -> None:
    """Nor does any text make the parser throw."""
    check_random_texts(page, chance(20))


@pytest.mark.slow
def test_markup_holds_for_a_minute_of_fresh_texts(page: Page) -> None:
    """The same with new seeds; the last one printed is that of a failure."""
    end = time.monotonic() + 60
    while time.monotonic() < end:
        check_random_texts(page, chance(secrets.randbits(32)))
        if "MAGPIE_SEED" in os.environ:
            break


def test_hostile_markup_costs_work_in_proportion_to_its_length(page: Page) -> None:
    """One text of 16 KiB costs about as much as 32 of 512 bytes; a square would cost 32 times that.

    The best round counts, since a busy machine only ever adds time.
    """
    dice = chance(20)
    shapes = [(head, unit, "") for head in ("", "*www.a/", "`") for unit in HOSTILE]
    shapes += [("", "".join(dice.choices(PIECES, k=3)), "") for _ in range(20)]
    shapes += [("](", opener, closer) for opener, closer in NESTED]
    script = """async (shapes) => {
      const { parse } = await import("./message/markup.js");
      const cost = ([head, unit, closer], length, times) => {
        const count = Math.floor(length / (unit + closer).length);
        const text = head + unit.repeat(count) + closer.repeat(count), start = performance.now();
        for (let i = 0; i < times; i++) parse(text);
        return performance.now() - start;
      };
      const grain = 0.2; // of the browser's clock
      return JSON.stringify(JSON.parse(shapes).filter((shape) => {
        let whole = Infinity, pieces = Infinity;
        for (let round = 0; round < 10; round++) {
          pieces = Math.min(pieces, cost(shape, 512, 32));
          whole = Math.min(whole, cost(shape, 16384, 1));
          if (round > 0 && whole < 5 * (pieces + grain)) return false;
        }
        return true;
      }));
    }"""
    assert json.loads(page.evaluate(script, json.dumps(shapes))) == []


EXAMPLES = {
    "*a* **b** __c__": "<bold>a</> <bold>b</> <bold>c</>",
    "_a_ ~b~ ~~c~~": "<italic>a</> <struck>b</> <struck>c</>",
    "*very _good_ soup*!": "<bold>very <italic>good</> soup</>!",
    "2*3*4 and 2 * 3 * 4": "2*3*4 and 2 * 3 * 4",
    "snake_case_name": "snake_case_name",
    "*one\ntwo*": "*one|two*",
    r"¯\_(ツ)_/¯": r"¯\_(ツ)_/¯",
    "`*a* www.example.org`": "<code>*a* www.example.org</>",
    "Run\n```sh\n  ls *a*\n```\nnow": "Run|<pre>  ls *a*</>|now",
    "```one line```": "<pre>one line</>",
    "```milk\neggs```": "<pre>milk\neggs</>",
    "```never closed": "```never closed",
    "> said\n>not": "<quote>said</>|>not",
    "- socks\n2. soup\n-5 °C": "<item ->socks</>|<item 2.>soup</>|-5 °C",
    "<b>a</b>": "<b>a</b>",
    "Hello @anna.berg": "Hello <name>@anna.berg</>",
    "(see http://a.org/b).": "(see <link http://a.org/b>http://a.org/b</>).",
    "http://a.org/_b_(c)": "<link http://a.org/_b_(c)>http://a.org/_b_(c)</>",
    "*www.a.org*": "<bold><link https://www.a.org>www.a.org</></>",
    "见 http://a.org。好": "见 <link http://a.org>http://a.org</>。好",
    "请看http://a.org": "请看<link http://a.org>http://a.org</>",
    "ada@example.org.": "<link mailto:ada@example.org>ada@example.org</>.",
    "+41 44 123-4567": "<link tel:+41441234567>+41 44 123-4567</>",
    "javascript:alert(1) file:///a http://": "javascript:alert(1) file:///a http://",
    "[a](http://b.org), c": "<labelled http://b.org>a</>, c",
    "[[FIRING:1] Disk](https://b.org/#/c)": "<labelled https://b.org/#/c>[FIRING:1] Disk</>",
    "[x] [a](mailto:b@c.org)": "[x] <labelled mailto:b@c.org>a</>",
    "[[a](http://b.org)]": "[<labelled http://b.org>a</>]",
    "([a](http://b.org/(c:(d))))": "(<labelled http://b.org/(c:(d))>a</>)",
    "*[a](http://b.org/*)*": "<bold><labelled http://b.org/*>a</></>",
    "[`a` _b_](http://c.org)": "<labelled http://c.org><code>a</> <italic>b</></>",
    "[www.a.org](http://b.org)": "<labelled http://b.org>www.a.org</>",
    "`[a](http://b.org)`": "<code>[a](http://b.org)</>",
    "[ ](http://b.org)": "[ ](<link http://b.org>http://b.org</>)",
    "[a](http://b.org c)": "[a](<link http://b.org>http://b.org</> c)",
    "[a](javascript:b) [a](tel:1) [a](//b)": "[a](javascript:b) [a](tel:1) [a](//b)",
    "[a](http://%)": "[a](http://%)",
}


def outline(part: Any) -> str:
    """A part as EXAMPLES writes it."""
    if isinstance(part, str):
        return part
    inner = part["text"] if "text" in part else "".join(map(outline, part["parts"]))
    tag = " ".join(part[field] for field in ("kind", "sign", "href") if field in part)
    return str(inner) if tag == "line" else f"<{tag}>{inner}</>"


def test_markup_is_read_as_people_mean_it(page: Page) -> None:
    """Signs in sums, names and code stay as they are."""
    found = ["|".join(map(outline, blocks)) for blocks in parse(page, list(EXAMPLES))]
    assert dict(zip(EXAMPLES, found)) == EXAMPLES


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


def scan(*arguments: str | Path) -> str:
    """What zbarimg reads in pictures."""
    command = ["zbarimg", "--quiet", "--raw", "--nodbus", "-Sdisable", "-Sqrcode.enable"]
    return subprocess.run([*command, *arguments], capture_output=True, text=True).stdout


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


FOLDERS = ("", "more", "encryption")  # of words/; the first screen loads only the first
IMPORT = re.compile(
    r"""(?P<waits>withWords\(\s*\(\)\s*=>\s*)?\b(?:from|import)[\s(]*"(?P<path>\.[^"]+)"
    (?:\),\s*"(?P<folder>\w+)")?""",
    re.VERBOSE,
)


def words(language: str, folders: Iterable[str] = FOLDERS) -> dict[str, Any]:
    """The texts of a language, none of which is given twice."""

    def once(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        keys = [key for key, _ in pairs]
        assert [key for key in keys if keys.count(key) > 1] == []
        return dict(pairs)

    files = [WEB / "words" / folder / f"{language}.json" for folder in folders]
    read = [json.loads(file.read_text(), object_pairs_hook=once) for file in files]
    return once([pair for texts in read for pair in texts.items()])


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


def test_the_first_load_is_at_most_100_kb(browser: Browser, site: Site) -> None:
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
    assert total <= 100_000, ", ".join(f"{path} {size}" for path, size in sizes)
