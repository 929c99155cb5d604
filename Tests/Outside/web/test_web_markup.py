"""The web client's markup: what is written is what is shown.

MAGPIE_SEED repeats a run of the random tests, and MAGPIE_FUZZ_SECONDS sets the time of the fuzzing.
"""

import json
import os
import random
import re
import secrets
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from people import Site
from playwright.sync_api import Browser, Page
from seeds import chance
from tabs import Tabs


@pytest.fixture(scope="module")
def page(browser: Browser, site: Site) -> Iterator[Page]:
    """The first page, from which the parser is imported."""
    tabs = Tabs(browser)
    yield tabs.open(site.url)
    tabs.close()


# ---- any text ----

PIECES = [
    *["*", "**", "_", "__", "~", "~~", "`", "```", "```js\n", "\\", "> ", "- ", "* ", "12. ", "• "],
    *[" ", " ", " ", " ", "  ", "\t", "\n", "\n", "\r\n", "\r", "\u2028", "\u00a0", "\0"],
    *["a", "bird", "7", "é", "e\u0301", "鳥", "🐦", "\ud83d", "\u202e", "ſ", "\u212a", "İ"],
    *["http://", "https://", "HTTPS://", "httpſ://", "www.", "example.org", "/", "%", "[::1]"],
    *["javascript:", "data:", "file://", "mailto:", "tel:", "@", "ada@example.org", "+41 44 123"],
    *["[a](http://example.org)", "](mailto:ada@example.org)", "](javascript:a)", "](http://", "]("],
    *["\\*", "\\_", "\\`", "\\[", "\\@", "\n  - ", "example.com/", "[a](example.com/b)"],
    *["4567", "constructor", "__proto__", *"()[]{}<>.,:;!?'\"’…#&=+-。"],
]
STYLES = {"bold": ["**", "*", "__"], "italic": ["_"], "struck": ["~~", "~"]}
ESCAPABLE = "*_~`[@>-•.)0123456789"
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
    *["\\", "\\*", "\\*a ", "\\*a *b ", "a\\* ", "\\`", "\\```", "__a__ ", '"*a*" ', "\\@a"],
    *["a.com", "a.COM/. ", "@a/b", "_@a_", " - a\n", "* 1", "\n ", "```a\n"],
]
# Each pair is repeated so that the second halves close the first.
NESTED = [
    ("[", "]"),
    ("[", "](http://a)"),
    ("[a](http://", ")"),
    ("[a](mailto://[", ")"),
    ("[ ", "](a)"),
    ("\\[", "](http://a)"),
    ("\\[a](mailto:", ")"),
    ("[a.com", " b](http://a)"),
    ("__a", "a__,"),
    ("*a _b ", "c_ d* "),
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
        return "".join(r"\\?" * (sign in ESCAPABLE) + re.escape(sign) for sign in part)
    kind = part["kind"]
    inner = re.escape(part["text"]) if "text" in part else "".join(map(spellings, part["parts"]))
    if kind in STYLES:
        return f"(?:{'|'.join(re.escape(sign) + inner + re.escape(sign) for sign in STYLES[kind])})"
    if kind == "labelled":
        return rf"\[{inner}\]\((?:https://)?{re.escape(part['href'].removeprefix('https://'))}\)"
    if kind == "link":  # A label may spell its own address.
        return rf"(?:{inner}|\[{inner}\]\((?:\w+:/*)?{inner}\))"
    if kind == "item":
        return rf"[\s\ufeff]*{re.escape(part['sign'])} {inner}"
    if kind == "pre":  # An empty block has one line break for both fences.
        content = rf"(?: *\r?\n)?{inner}(?:\r?\n *)?" if inner else r"[ \r\n]*"
        return rf"\s*```{re.escape(part['language'])}{content}```\s*"
    quote = f"> {inner}" if inner else r">[^\S\n]*"
    return {"code": f"(?:`{inner}`|``{inner}``|`` {inner} ``)", "quote": quote}.get(kind, inner)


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


# ---- text without markup, and escaped markup ----

WORDS = ["a", "x", "init", "main", "Users", "test", "v2", "README", "größe", "鳥", "7"]
# Each # stands for a word.
PLAIN = [
    *["__#__", "__#__.py", "#.__#__", "__#__()", "#/__#__/#.py", "#_#_#", "#__#"],
    *["*.#", "*.#,*.#", "**/*.#", "#/**/#", "#/*", "#/**", "*/#/*"],
    *["'*#*'", '"*#*"', '"*"', "--#=*#*.#", "/* # */", "#[*].#[*]", "*/5"],
    *["2*3*4", "2 * 3 * 4", "2**8", "(#+1)*(#-1)*2", "#[0]*#[1]*#", "# *= 2", "count(*)", "5~7"],
    *["~/#", "~/.#", "~/#/#_#", "#~1", "# =~ #", "./#.sh", "../#/#.md", "#.sh/#", "#.py", "#.md"],
    *[
        "C:\\#\\_#",
        "\\\\#\\#",
        "\\\\#\\_#_\\#",
        "C:\\#\\*.#",
        "%TEMP%\\_#",
        "\\*.#",
        "\\n",
    ],
    *["¯\\_(ツ)_/¯", "-_-", "^_^", "*_*", ">_<", "(*^_^*)", "\\o/", "T_T", "~_~", "***", "_", "*"],
    *["@#/#", "C:\\#\\@#", "#/example.com/#", "ASP.NET/#", "node.js/#", "#.app/#", "#[#](#)"],
    *["https://example.org/_#_/*#*/~#", "example.com/__#__", "#_#@example.org", "rm -rf", "#"],
]
# Some signs could begin a style, and others end one. A text has only one of the two kinds.
UNPAIRED = [
    ["*#", "**#", "_#", "__#", "~#", "\\*#", "_#_#", "_#_.py", "*#*.#", "*_#_*.go", "*-#-*.#"],
    ["#*", "#.*", "#_", "#__", "HEAD~", "#\\*", "*.*", "^.*#.*$#", "C:\\_#_"],
]


def shown(part: Any) -> str:
    """The characters of a part that people see."""
    if isinstance(part, str):
        return part
    return str(part["text"] if "text" in part else "".join(map(shown, part["parts"])))


def plain_text(dice: random.Random) -> str:
    """Names, paths, patterns, sums, commands and faces in a sentence."""
    shapes = dice.choices(PLAIN + 4 * dice.choice(UNPAIRED), k=dice.randint(1, 8))
    text = "see" + "".join(dice.choice([" ", " ", " and ", ", ", "\nor "]) + s for s in shapes)
    return re.sub("#", lambda _: dice.choice(WORDS), text)


def marked_text(dice: random.Random, signs: str = "*_~") -> str:
    """Words with styles, code, names and links. A ¦ stands where a backslash would escape them."""
    pieces = []
    for _ in range(dice.randint(1, 3)):
        word = dice.choice(WORDS)
        piece = dice.choice([word, word, f"¦`{word}¦`", f"¦@{word}", f"¦[{word}](http://a.org/b)"])
        if signs and dice.random() < 0.6:
            sign = dice.choice(signs)
            pair = dice.choice([f"¦{sign}", f"¦{sign}¦{sign}"]) if sign != "_" else "¦_"
            piece = f"{pair}{word} {marked_text(dice, signs.replace(sign, ''))} {word}{pair}"
        pieces.append(dice.choice(["{}", "{}", "({})", "{},", "{}!"]).format(piece))
    return " ".join(pieces)


def check_unchanged(page: Page, written: list[str], meant: list[str]) -> None:
    """Each text is shown as it is meant, in plain lines. Addresses in it may be links."""
    for text, wanted, blocks in zip(written, meant, parse(page, written)):
        assert "\n".join(map(shown, blocks)) == wanted, f"{text!r} became {blocks!r}"
        assert {part["kind"] for part in every(blocks)} <= {"line", "link"}, (text, blocks)


def check_plain_texts(page: Page, dice: random.Random) -> None:
    """They come out as they went in."""
    texts = [plain_text(dice) for _ in range(2000)]
    check_unchanged(page, texts, texts)


def check_escaped_texts(page: Page, dice: random.Random) -> None:
    """They come out as they were before the backslashes, though that would be markup."""
    markers = ["", "", "¦> ", "¦- ", "  ¦* ", "¦12. ", "3¦) "]
    texts = [dice.choice(markers) + marked_text(dice) for _ in range(500)]
    originals = [text.replace("¦", "") for text in texts]
    check_unchanged(page, [text.replace("¦", "\\") for text in texts], originals)
    for text, blocks in zip(texts, parse(page, originals)):
        assert not set("*_~`[") & set(shown(blocks[0])), f"{text!r} became {blocks!r}"


def test_text_without_markup_comes_out_unchanged(page: Page) -> None:
    """Names, paths, patterns, sums and commands keep their characters."""
    check_plain_texts(page, chance(20))


def test_escaped_markup_comes_out_as_it_was_written(page: Page) -> None:
    """The backslashes go, and the signs stay."""
    check_escaped_texts(page, chance(20))


@pytest.mark.slow
def test_markup_holds_under_fuzzing(page: Page) -> None:
    """All three properties with new seeds; the last one printed is that of a failure."""
    end = time.monotonic() + float(os.environ.get("MAGPIE_FUZZ_SECONDS", "30"))
    while True:
        dice = chance(secrets.randbits(32))
        for check in (check_random_texts, check_plain_texts, check_escaped_texts):
            check(page, dice)
        if "MAGPIE_SEED" in os.environ or time.monotonic() > end:
            break


# ---- the server's reading ----

SHOWN = Path(__file__).parents[2] / "Chat/ChatImportTests/Golden/shown.jsonl"


def test_the_page_shows_what_the_server_takes_a_text_to_show(page: Page) -> None:
    """On the screen, where U+0336 marks what is struck, and in the line that a push has too.

    ShownTextTests writes the file. It holds the converted texts in it to their sources.
    """
    cases = [json.loads(line) for line in SHOWN.read_text(encoding="utf-8").split("\n")[:-1]]
    script = r"""async (texts) => {
      const { textNodes, wholeLine } = await import("./message/text.js");
      const seen = (node) => node.nodeType === Node.TEXT_NODE
        ? node.data.replace(/\S/gu, node.parentNode.closest("s") ? "$&\u0336" : "$&")
        : [...node.childNodes].map(seen).join("");
      const store = { conversations: new Map(), changed() {} };
      return texts.map((text) => {
        const screen = textNodes(store, { text }, {}).map(seen).join(" ")
          .replace(/\s+/g, " ").trim();
        const lines = [false, true].map((bot) => wholeLine(store, { text }, { bot }));
        return [text, screen, ...new Set(lines)];
      });
    }"""
    found = page.evaluate(script, [text for text, *_ in cases])
    assert len(cases) > 500
    assert [(case, other) for case, other in zip(cases, found, strict=True) if case != other] == []


# ---- examples ----

# None stands for a text that is shown as it is.
EXAMPLES = {
    "*a* **b** __c d__": "<bold>a</> <bold>b</> <bold>c d</>",
    "_a_ ~b~ ~~c~~": "<italic>a</> <struck>b</> <struck>c</>",
    "*very _good_ soup*!": "<bold>very <italic>good</> soup</>!",
    "2*3*4 and 2 * 3 * 4": "2*3*4 and 2 * 3 * 4",
    "snake_case_name": "snake_case_name",
    "*one\ntwo*": "*one|two*",
    r"¯\_(ツ)_/¯": r"¯\_(ツ)_/¯",
    "`*a* www.example.org`": "<code>*a* www.example.org</>",
    "Run\n```sh\n  ls *a*\n```\nnow": "Run|<pre sh>  ls *a*</>|now",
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
    "[www.a.org](http://b.org)": "<labelled http://b.org posing>www.a.org</>",
    "`[a](http://b.org)`": "<code>[a](http://b.org)</>",
    "[ ](http://b.org)": "[ ](<link http://b.org>http://b.org</>)",
    "[a](http://b.org c)": "[a](<link http://b.org>http://b.org</> c)",
    "[a](javascript:b) [a](tel:1) [a](//b)": "[a](javascript:b) [a](tel:1) [a](//b)",
    "[a](http://%)": "[a](http://%)",
    "[a](example.com/b) [c](d.md)": "<labelled https://example.com/b>a</> [c](d.md)",
    "[a.org](http://a.org)": "<link http://a.org>a.org</>",
    "[a.`c`\u200bom](http://b.org)": "<labelled http://b.org posing>a.<code>c</>\u200bom</>",
    "[main.py](http://b.org)": "<labelled http://b.org>main.py</>",
    "(Example.com/a_b).": "(<link https://Example.com/a_b>Example.com/a_b</>).",
    "_example.co.uk/a_": "<italic><link https://example.co.uk/a>example.co.uk/a</></>",
    "main.py README.md a.sh/b /srv/www.old src/a.com/b my_a.com/b java.net ASP.NET/Core": None,
    "edit __init__.py, *.txt and *.md in ~/a ~/b": None,
    r"C:\Users\_x \\host\share a\*b \` C:\_a_": None,
    "* * * * * backup": None,
    r"\*not bold\* \**nor this** *nor\*": "*not bold* **nor this** *nor*",
    r"*a\* b* *c \*d\* e*": "<bold>a* b</> <bold>c *d* e</>",
    r"`C:\` \```a```": "<code>C:\\</> ```a```",
    "char *a is *very* good": "char *a is <bold>very</> good",
    "_hello @anna_ @ben/@cleo": "<italic>hello <name>@anna</></> <name>@ben</>/<name>@cleo</>",
    "```py\na\n```": "<pre py>a</>",
    "```Objective-C \r\na\r\n```": "<pre Objective-C>a</>",
    "```yml\na```": "<pre yml>a</>",
    "```two words\na\n```": "<pre>two words\na</>",
    "- a\n    - b\n      c\n        1. d\n    - e\n- f\ng\n  - h": (
        "<item ->a</>|<item - 1>b</>|      c|<item 1. 2>d</>|<item - 1>e</>|<item ->f</>|g|<item ->h</>"
    ),
    "icon@2x.png git@github.com:org/repo.git postgres://u:pw@db.example.com/x a://u@b.org": None,
    "Mail:a@b.org: hi": "Mail:<link mailto:a@b.org>a@b.org</>: hi",
    "- old\n+ new": "- old|+ new",
    "``a`b`` `` `c` `` `d``e`": "<code>a`b</> <code>`c`</> <code>d</><code>e</>",
    "> a\n>\n> b\n\n>": "<quote>a</>|<quote></>|<quote>b</>||>",
    "$\u2060~100\u2060~80 \u2060\\*a\u2060*": "$<struck>100</>80 *a*",
    "[a\u2060\\.com](http://b.org)": "<labelled http://b.org posing>a.com</>",
    # Sources/Chat/ChatText writes these for webhooks, bots and imports.
    "🔴 *Owner:* Ada, ⚠️*$5*, *#7 (new)*": "🔴 <bold>Owner:</> Ada, ⚠️<bold>$5</>, <bold>#7 (new)</>",
    "**_a_** *_~`b`~_*": "<bold><italic>a</></> <bold><italic><struck><code>b</></></></>",
    "*https://a.org/* **/deploy**": "<bold><link https://a.org/>https://a.org/</></> <bold>/deploy</>",
    "• a\n  • b\n" + 8 * "  " + "1. c": "<item •>a</>|<item • 1>b</>|<item 1. 2>c</>",
    ">   indented": "<quote>  indented</>",
    "```\nls\n```": "<pre>ls</>",
    "```a\nb```…": "<pre>a\nb</>|…",
}


def outline(part: Any) -> str:
    """A part as EXAMPLES writes it."""
    if isinstance(part, str):
        return part
    inner = part["text"] if "text" in part else "".join(map(outline, part["parts"]))
    fields = [part.get(field) for field in ("kind", "sign", "depth", "language", "href")]
    tag = " ".join(map(str, filter(None, [*fields, part.get("isPosing") and "posing"])))
    return str(inner) if tag == "line" else f"<{tag}>{inner}</>"


def test_markup_is_read_as_people_mean_it(page: Page) -> None:
    """Signs in sums, names and code stay as they are."""
    found = ["|".join(map(outline, blocks)) for blocks in parse(page, list(EXAMPLES))]
    assert dict(zip(EXAMPLES, found)) == {text: to or text for text, to in EXAMPLES.items()}
