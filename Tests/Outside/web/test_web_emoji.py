"""Finding and choosing emoji in the web client."""

import json
import re
import unicodedata
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
from bots import post, texts
from chromium import launch
from people import LiveSocket, Site
from playwright.sync_api import Browser, Locator, Page, expect
from rooms import Member
from screens import Screens
from tabs import Tabs, has_its_files, press, reload
from talks import Talk, message, stored

pytestmark = pytest.mark.slow

TEXT_FONTS = "/usr/share/fonts/truetype/dejavu"
EMOJI_FONTS = "/usr/lib/firefox-esr/fonts"
REACTIONS_OF_ONE = 10  # The server allows each member so many on a message.


def with_fonts(browser: Browser, folder: Path, *fonts: str) -> Browser:
    """Another Chromium, which has only the fonts of these folders."""
    assert all(Path(one).is_dir() for one in fonts), "apt-get install firefox-esr fonts-dejavu-core"
    settings = folder / f"fonts-{len(fonts)}.conf"
    listed = "".join(f"<dir>{one}</dir>" for one in fonts)
    settings.write_text(f"<fontconfig>{listed}<cachedir>{folder}/fonts</cachedir></fontconfig>")
    return launch(browser.browser_type, FONTCONFIG_FILE=str(settings))


@pytest.fixture(scope="module")
def colourful(browser: Browser, folder: Path) -> Iterator[Browser]:
    """Chromium with Firefox's font for emoji."""
    with with_fonts(browser, folder, TEXT_FONTS, EMOJI_FONTS) as other:
        yield other


@pytest.fixture
def talk(site: Site, colourful: Browser) -> Iterator[Talk]:
    """Two new people, whose devices can draw emoji."""
    with closing(Tabs(colourful)) as tabs:
        yield Talk(site, tabs)


def prefer(page: Page, **preferences: object) -> None:
    """Loads the page anew with these preferences on the device."""
    page.evaluate(
        "(text) => { localStorage['magpie.preferences'] = text }", json.dumps(preferences)
    )
    reload(page)


def offered(page: Page) -> Locator:
    """The emoji in the picker."""
    return page.locator(".emoji .grid button")


def search(page: Page, query: str) -> list[str]:
    """What the picker shows for a query."""
    page.fill(".emoji input", query)
    return offered(page).all_text_contents()


def test_the_client_has_all_emoji_and_the_server_takes_each_as_it_is(site: Site) -> None:
    """If the server wrote one otherwise, choosing it again would not take the reaction back."""
    groups = site.call("GET", "/emoji/list.json").json()["groups"]
    signs = [sign for group in groups.values() for forms in group for sign in forms.split()]
    unicode = Path("/usr/share/unicode/emoji/emoji-test.txt").read_text()
    assert sorted(signs) == sorted(re.findall(r"; fully-qualified +# (\S+)", unicode))
    parts = [signs[at : at + REACTIONS_OF_ONE] for at in range(0, len(signs), REACTIONS_OF_ONE)]

    def react(ada: Member, live: LiveSocket, share: list[list[str]]) -> None:
        room = ada.group()
        with live:
            for part in share:
                seq = ada.say(room, "React to this")
                for one in part:
                    assert live.attempt("react", conversation=room, target=seq, emoji=one) == "sent"
                reactions = ada.entry(room, seq)["message"]["reactions"]
                assert [one["emoji"] for one in reactions] == part

    people = [Member(site) for _ in range(8)]
    sockets = [one.connect() for one in people]
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(react, people, sockets, [parts[at::8] for at in range(8)]))


def test_the_search_takes_names_keywords_and_pasted_emoji(talk: Talk) -> None:
    """In English and in the page's language, whatever the case and the accents."""
    page = talk.open()
    page.click("#emoji")
    for query, sign in {
        "salute": "🫡",
        "melting": "🫠",
        " BUG ": "🐛",
        "germany flag": "🇩🇪",
        "tada": "🎉",
        "pinata": "🪅",
        "🇩🇪": "🇩🇪",
        "👍🏽": "👍🏽",
        "\u2764": "\u2764\ufe0f",
        "👍\ufe0f": "👍",
        "🫱🏻‍🫲🏿": "🫱🏻‍🫲🏿",
    }.items():
        assert search(page, query)[:1] == [sign], query
    search(page, "🏃🏿\u200d\u2640")
    offered(page).click()
    expect(page.locator("#text")).to_have_value("🏃🏿\u200d\u2640\ufe0f")
    assert search(page, "<b>Raupe") == []
    expect(page.locator(".emoji [role=status]")).to_have_text("Nothing found for “<b>Raupe”.")
    assert len(search(page, "a")) == 120

    for language, queries in {
        "de": {"Herz": "❤️", "GRUSSEND": "🫡", "kaese": "🧀", "deutschland": "🇩🇪"},
        "fr": {"coeur rouge": "❤️", "Écosse": "🏴󠁧󠁢󠁳󠁣󠁴󠁿"},
        "es": {"corazon rojo": "❤️"},
    }.items():
        prefer(page, language=language)
        page.click("#emoji")
        for query, sign in {**queries, "melting": "🫠"}.items():
            assert sign in search(page, query)[:3], query
        search(page, "goose")
        expect(offered(page)).to_have_accessible_name("goose")
    page.fill("#text", ":corazón_ro")
    expect(page.locator("#offers li").first).to_contain_text(":corazon_rojo:")
    page.fill("#text", ":corazón_rojo: :+1: :-1: ya")
    page.click("#send")
    assert talk.texts(1) == ["❤️ 👍 👎 ya"]


CODED = {
    ":tada::tada: :+1::skin-tone-3: :-1: :100: :x:": "🎉🎉 👍🏼 👎 💯 ❌",
    "*:boom:* :flag-se: :wave_dark_skin_tone: 1:100:2 `a :zap:`": "*💥* 🇸🇪 👋🏿 1:100:2 `a :zap:`",
}


def test_codes_become_the_same_emoji_when_typed_pasted_or_edited(talk: Talk) -> None:
    """Also in a draft that is sent right after the page has loaded."""
    page = talk.open()
    for number, (written, meant) in enumerate(CODED.items()):
        page.locator("#text").press_sequentially(f"typed{number} {written} .\n")
        stored(talk.ada, talk.room, f"typed{number} {meant} .")
        page.fill("#text", f"pasted{number} {written} .")
        page.keyboard.press("Enter")
        stored(talk.ada, talk.room, f"pasted{number} {meant} .")
    page.fill("#text", "draft :zap: .")
    reload(page)
    expect(page.locator("#text")).to_have_value("draft :zap: .")
    page.press("#text", "Enter")
    expect(message(page, "draft ⚡ .")).to_have_attribute("data-seq", re.compile(r"\d"))
    page.press("#text", "ArrowUp")
    expect(page.locator("#text")).to_have_value("draft ⚡ .")
    page.fill("#text", "edited :100: :x: .")
    page.keyboard.press("Enter")
    expect(message(page, "edited 💯 ❌ .")).to_be_visible()


def test_enter_takes_no_far_fetched_emoji(talk: Talk) -> None:
    """Tab still takes it, and Enter takes one whose name was begun."""
    page = talk.open()
    box = page.locator("#text")
    for typed, key, left in (
        ("so :tad", "Enter", "so 🎉"),
        ("so :DD", "Tab", re.compile("^so [^:]+$")),
        ("haha :DD", "Enter", ""),
    ):
        box.fill(typed)
        expect(page.locator("#offers li").first).to_be_visible()
        box.press(key)
        expect(box).to_have_value(left)
    expect(message(page, "haha :DD")).to_be_visible()


def test_a_code_means_on_the_page_what_it_means_to_a_webhook(talk: Talk) -> None:
    """All short codes of the server, and the names of emoji in Unicode."""
    swift = (Path(__file__).parents[3] / "Sources/Chat/ChatText/Emoji.swift").read_text()
    codes = " ".join(re.findall(r'"""(.+?)"""', swift, re.DOTALL)).split()[::2]
    groups = talk.site.call("GET", "/emoji/list.json").json()["groups"]
    signs = [forms.split()[0].rstrip("\ufe0f") for group in groups.values() for forms in group]
    names = [unicodedata.name(one, "") for one in signs if len(one) == 1 and one >= "\u203c"]
    codes += [name.lower().replace(" ", "_") for name in names if name]
    codes += [code.removesuffix("_face") for code in codes if code.endswith("_face")]
    room = talk.ada.group()
    url = talk.ada.change("POST", f"/v1/conversations/{room}/webhooks", {"name": "A"})["url"]
    written = [f":{code}:" for code in codes]
    for at in range(0, len(written), 200):
        assert post(url, {"text": " ".join(written[at : at + 200])}) == (200, "ok")
    known = dict(zip(written, " ".join(texts(talk.ada, room)).split(), strict=True))
    known = {code: sign for code, sign in known.items() if sign != code}
    script = """async (codes) => {
      const spell = await (await import("./compose/emoji.js")).speller();
      return Object.fromEntries(codes.map((code) => [code, spell(code)]));
    }"""
    assert len(known) > 1500
    assert talk.open().evaluate(script, list(known)) == known


def test_the_tone_and_the_recent_emoji_are_remembered(talk: Talk) -> None:
    """The first two are stored as releases 0.2 and 0.3 stored them."""
    page = talk.open()
    prefer(page, emoji=["✌️", "🎉"])
    page.click("#emoji")
    page.get_by_label("Skin tone", exact=True).select_option("🏾")
    press(page, "People")
    widths = offered(page).evaluate_all("""(buttons) => buttons.map((button) => {
        const range = new Range();
        range.selectNodeContents(button);
        return Math.round(range.getBoundingClientRect().width);
    })""")
    assert len(widths) > 200 and max(widths) == widths[0], "none is drawn in pieces"
    assert search(page, "handshake")[:3] == ["🤝🏾", "🫱🏻‍🫲🏾", "🫱🏼‍🫲🏾"]
    assert search(page, "woman astronaut") == ["👩🏾‍🚀"]
    press(page, "woman astronaut, medium-dark skin tone")
    page.keyboard.type(" :wave:")
    expect(page.locator("#text")).to_have_value("👩🏾‍🚀 👋🏾")

    reload(page)
    message(page, "Hello").first.locator(".bubble").click(button="right")
    expect(page.locator(".quick")).to_contain_text("👍🏾")
    press(page, "Another emoji")
    expect(page.get_by_role("toolbar", name="Yours").locator("button")).to_have_text(
        ["👩🏾‍🚀", "✌️", "🎉"]
    )
    press(page, "People", "victory hand, medium-dark skin tone")
    expect(page.locator(".react")).to_have_text("✌🏾1")


def test_the_keyboard_reaches_everything_and_all_has_a_name(talk: Talk, screens: Screens) -> None:
    """A flag alone is shown large, as other emoji are."""
    page = talk.open()
    page.press("#emoji", "Enter")
    expect(page.get_by_label("Search emoji")).to_be_focused()
    screens.look(page, "picker")
    for keys, name in (
        ("ArrowDown", "grinning face"),
        ("ArrowRight ArrowDown", "melting face"),
        ("Shift+Tab", "Faces"),
        ("Tab", "melting face"),
        ("Home ArrowUp", "Faces"),
        ("End Enter Tab", "chequered flag"),
        ("ArrowUp ArrowUp", "Search emoji"),
    ):
        for key in keys.split():
            page.keyboard.press(key)
        expect(page.locator(":focus")).to_have_accessible_name(name)
    page.keyboard.type("germany\n\n")
    assert talk.texts(1) == ["🇩🇪"]
    expect(page.locator(".msg.large")).to_contain_text("🇩🇪")


def test_emoji_that_the_device_cannot_draw_are_offered_by_name(
    site: Site, browser: Browser, folder: Path
) -> None:
    """DejaVu has many faces, but neither the melting one, nor flags, nor skin tones."""
    with with_fonts(browser, folder, TEXT_FONTS) as plain, closing(Tabs(plain)) as tabs:
        page = Talk(site, tabs).open()
        page.click("#emoji")
        expect(offered(page).first).to_have_text("😀")
        assert not {"🫠", "😶‍🌫️"} & set(offered(page).all_text_contents())
        expect(page.locator(".emoji select")).to_have_count(0)
        press(page, "Flags")
        expect(page.locator(".emoji .note")).to_contain_text("cannot draw 269 emoji of this group")
        assert search(page, "🇩🇪") == ["flag: Germany"]
        offered(page).click()
        expect(page.locator("#text")).to_have_value("🇩🇪")


def test_emoji_are_loaded_on_demand_and_work_offline(talk: Talk) -> None:
    """The device keeps what it has used. English serves while another language's names are away."""
    talk.tabs.expected.append("ERR_FAILED")
    page = talk.open()
    has_its_files(page)
    is_kept = "async (name) => Boolean(await caches.match(`emoji/${name}.json`))"
    files = ["list", "names/en", "names/de"]
    assert [page.evaluate(is_kept, name) for name in files] == [False, False, False]
    page.fill("#text", "At 10:30, @")
    expect(page.locator("#offers")).to_contain_text("Ben")
    loaded = page.evaluate("performance.getEntriesByType('resource').map(({ name }) => name)")
    assert not [name for name in loaded if re.search(r"emoji/.*json", name)]

    page.click("#emoji")
    assert search(page, "bug")[0] == "🐛"
    prefer(page, language="de")
    page.evaluate("fetch('words/more/de.json').then((answer) => answer.json())")
    page.context.set_offline(True)
    page.click("#emoji")
    assert (search(page, "Raupe"), search(page, "bug")[0]) == ([], "🐛")
    page.context.set_offline(False)
    page.click("#emoji")
    page.click("#emoji")
    assert search(page, "Raupe") == ["🐛"]
    assert page.evaluate(is_kept, "names/de")
