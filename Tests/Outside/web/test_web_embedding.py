"""The step that builds the web client into the program: it changes no string, or it refuses.

Chromium reads each sample as it was written and as it is served, and must see the same.
"""

import base64
import gzip
import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, Route
from servers import ROOT

SCRIPT = r"""
// A comment with an ` and a ' in it.
const a = 8, b = 2, g = 1, box = { in: 6, if: (x) => x, é: 1 };  /* Another ` one,
   // over " two lines. */
const seen = [
  "a; // b", 'it\'s /* no */ comment', "  two  spaces  ", "\\", "ends in \\", "é  😀",
  `first
     // indented, and no comment
  /* nor this */ ${ { text: `inner
    // ${ a /* } ` */ } line` }.text + "}  `" }  $ $$ \${ a } \` \
    last  `,
  /[/"'`]  \/\/ /.source, /=  '/.source, typeof /  "/, [.../ '/.source],
  a / b / g, (a) / b + "/  /", box.in / b + "/  /", box.if(a) / b + "/  /", [a] / b + "/  /",
  a - -b, a + +b, 1 .toFixed(1), "é" in box, / x/ instanceof RegExp, a ? .5 : 1,
];
if (a) /  '/.test("  '") && seen.push("after  a condition");
seen; // The value of the script.
"""
BREAKS = """
const seen = []
let a = 1, b = 2
a
++b
seen.push(a, b, (() => { return
  a })(), (() => { return /* a comment
  */ b })(), [1, , ], [, ], 1
  .toFixed(1))
a = b
.5
{ if (a); } { while (b--); } { if (b) {} else; } { label:; } for (a = 3; a--;) seen.push(a)
const f = function (c = {}) {}
const g = class extends Object.assign(Object, {}) {}
const h = () => {}
const i = async function* () {}
if (a)
  seen.push(typeof f, typeof g, typeof h, typeof i)
if (a) {}
do a++; while (a < 3)
seen.push(a < !--b, a && !b)
class Box {
  first
  second
  one() { return 1; }
  two = 2;
}
seen.push(
  [
    1,
    2,
  ]
    .map((x) => {
      return { x, };
    }),
);
[seen, a, b, Object.keys(new Box())];
"""
STYLE = r"""
/* A comment with a " in it,
   over two lines. */
a::before { content: "a: b; } { /* c */  0.5, \" d"; margin: 0.5px  -0.5px 10.5px; }
a :hover, a:hover > b { content: 'it\'s:  ;}'; width: calc(1px + 2px * (3 - 1)); }
[title="x,  y"] { background: url(data:image/png;a,/*b*/0.5), url( c.png ), url("d  (e).png"); }
@media (width >= 1px) and (hover: hover) { a:not(.b) .c { color: red !important; } }
"""
PAGE = """<!doctype html>
  <!-- A comment. --><p title="a >  <!-- b -->">one  <!-- c --> two</p><!-- Another. -->
    <textarea>  <!-- text -->  </textarea><pre>  kept  </pre>
"""
WORDS = r"""{
  "a\": b": "c\": d",
  "  spaces": { "one": "  e:  f", "other": "\\" },
  "list": [
    "g\": h"
  ]
}
"""


MODULES = {
    "joined.js": 'import "./app.js";',
    "app.js": """import {
  count as next, // A comment.
  later,
} from "./parts/count.js";
import * as all from "./parts/count.js";
import "./parts/effect.js";
const total = 10;
ran.push("app");
export const seen = [next(), all.count(), total, { import: 1, export: 2 }.import];
export const text = `
import { a } from "./missing.js";
export const b = import("./c.js");`;
export class Box {}
export async function load() {
  return (await later()).again();
}
""",
    "parts/count.js": """let total = 0;
ran.push("count");
export function count() {
  return ++total;
}
export const later = () =>
  import(
    "../rare/late.js"
  );
""",
    "parts/effect.js": 'ran.push("effect");',
    "rare/late.js": """import { count } from "../parts/count.js";
import { one } from "./one.js";
export const again = async () => [count(), one, (await import("./last.js")).last];
""",
    "rare/one.js": "export const one = 1;",
    "rare/last.js": """import { count } from "../parts/count.js";
import { two } from "../other/two.js";
export const last = [count(), two];
""",
    "other/two.js": "export const two = 2;",
}
JOINED_FOLDERS = {
    "rare/joined.js": 'import "./late.js";',
    "other/joined.js": 'import "./two.js";',
}
USE_MODULES = """async () => {
  self.ran = [];
  const first = (await import("./parts/count.js")).count();
  const before = [...ran];
  const app = await import("./app.js");
  return [first, before, ran, Object.keys(app), app.seen, app.text, await app.load()];
}"""


def embed(folder: Path, files: dict[str, str]) -> subprocess.CompletedProcess[str]:
    """Runs the step over these files."""
    for name, text in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    command = ["/bin/sh", str(ROOT / "Tools/lib/embed.sh"), f"{folder}/out", str(folder), *files]
    return subprocess.run(command, capture_output=True, text=True)


def served(folder: Path, files: dict[str, str]) -> dict[str, str]:
    """What the program would serve for them."""
    done = embed(folder, files)
    assert done.returncode == 0, done.stderr
    rows = re.findall(r'\("(.*)", "(.*)", "(.*)"\)', (folder / "out").read_text())
    for _, plain, compressed in rows:
        assert gzip.decompress(base64.b64decode(compressed)) == base64.b64decode(plain)
    return {name: base64.b64decode(plain).decode() for name, plain, _ in rows}


@pytest.fixture(scope="module")
def page(browser: Browser) -> Iterator[Page]:
    """An empty tab."""
    with browser.new_page() as page:
        yield page


def test_a_script_keeps_its_strings(own_folder: Path, page: Page) -> None:
    """Templates and regular expressions are strings, too."""
    short = served(own_folder, {"a.js": SCRIPT})["a.js"]
    run = "(code) => (0, eval)(code)"
    assert page.evaluate(run, short) == page.evaluate(run, SCRIPT)
    assert "A comment" not in short and "const a=8,b=2" in short


def test_a_script_keeps_the_line_breaks_that_have_a_meaning(own_folder: Path, page: Page) -> None:
    """And the commas and semicolons."""
    short = served(own_folder, {"a.js": BREAKS})["a.js"]
    run = "(code) => (0, eval)(code)"
    assert page.evaluate(run, short) == page.evaluate(run, BREAKS)
    assert "seen.push([1,2].map((x)=>{return{x}}));" in short


def test_joined_modules_do_what_they_did_alone(own_folder: Path, browser: Browser) -> None:
    """Each has its own names, and runs once, when it is first imported."""

    def use(files: dict[str, str]) -> tuple[Any, list[str]]:
        asked = []

        def answer(route: Route) -> None:
            asked.append(name := route.request.url.removeprefix("http://localhost/"))
            kind = "text/javascript" if name in files else "text/html"
            route.fulfill(body=files.get(name, ""), content_type=kind)

        with browser.new_page() as page:
            page.route("**/*", answer)
            page.goto("http://localhost/")
            return page.evaluate(USE_MODULES), asked

    result, asked = use(served(own_folder, MODULES))
    assert result == use(MODULES)[0]
    assert result[1:3] == [["count"], ["count", "effect", "app"]]
    assert "joined.js" in asked and "parts/effect.js" not in asked
    assert {"rare/one.js", "other/two.js"} <= set(asked)

    in_folders, asked = use(served(own_folder, MODULES | JOINED_FOLDERS))
    assert in_folders == result
    assert set(JOINED_FOLDERS) <= set(asked) and not {"rare/one.js", "other/two.js"} & set(asked)


@pytest.mark.parametrize("other", [{}, {"other/joined.js": 'import "./two.js";'}])
def test_a_folder_joins_nothing_of_another(own_folder: Path, other: dict[str, str]) -> None:
    """Whoever wants that module would otherwise load the whole folder."""
    done = embed(own_folder, MODULES | other | {"rare/joined.js": 'import "./last.js";'})
    assert done.returncode != 0
    assert done.stderr.startswith(f"{own_folder / 'rare/last.js'}:2: error: other/two.js is ")


@pytest.mark.parametrize(
    "text",
    [
        "export let changes = 1;",
        "export default 1;",
        'export { one } from "./one.js";',
        'import one from "./one.js";',
        'import { two } from "./one.js";',
        'import { one } from "./missing.js";',
        'import "./a.js";',
        "import(name);",
        "import.meta.url;",
    ],
)
def test_what_joining_would_change_stops_the_build(own_folder: Path, text: str) -> None:
    """And so does an import that a browser would refuse."""
    files = {"joined.js": 'import "./a.js";', "one.js": "export const one = 1;"}
    done = embed(own_folder, files | {"a.js": f"\n\n{text}\n"})
    assert done.returncode != 0
    assert done.stderr.startswith(f"{own_folder / 'a.js'}:3: error: ")
    assert not list(own_folder.glob("out*"))


def test_a_style_sheet_keeps_its_strings_and_addresses(own_folder: Path, page: Page) -> None:
    """And the spaces that selectors and calc() need."""

    def rules(text: str) -> Any:
        page.set_content(f"<style>{text}</style>")
        return page.evaluate("[...document.styleSheets[0].cssRules].map((rule) => rule.cssText)")

    short = served(own_folder, {"a.css": STYLE})["a.css"]
    assert rules(short) == rules(STYLE)
    assert len(rules(short)) == 4 and "A comment" not in short and "\n" not in short


def test_imported_style_sheets_are_served_as_one(own_folder: Path) -> None:
    """In the order of the imports, which decides between equal rules."""
    whole = '@import "parts/z.css";\n@import "parts/a.css";\np { top: 0; }\n'
    files = {"style.css": whole, "parts/a.css": "a { top: 1px; }", "parts/z.css": "b { top: 2px; }"}
    assert served(own_folder, files) == {"style.css": "b{top:2px}a{top:1px}p{top:0}"}


def test_a_page_keeps_its_texts_and_attributes(own_folder: Path) -> None:
    """Only comments and indentation go."""
    assert served(own_folder, {"a.html": PAGE})["a.html"].splitlines() == [
        "<!doctype html>",
        '<p title="a >  <!-- b -->">one   two</p>',
        "<textarea>  <!-- text -->  </textarea><pre>  kept  </pre>",
    ]


def test_json_keeps_its_keys_and_values(own_folder: Path) -> None:
    """Also those that look like the end of a key."""
    short = served(own_folder, {"a.json": WORDS})["a.json"]
    assert json.loads(short) == json.loads(WORDS)
    assert "\n" not in short


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.js", '"a string \\\n  // that goes on";'),
        ("a.js", "{} /  '/.test(a); // '"),
        ("a.js", "a++ / 2;"),
        ("a.js", "`a template without an end"),
        ("a.css", 'a { content: "a string \\\n  that goes on"; }'),
        ("a.css", "a { background: url(a\\)b); }"),
        ("a.css", ".a\\: b { top: 0; }"),
        ("a.css", "a/* */b { top: 0; }"),
        ("a.css", "@import url(b.css);"),
        ("a.html", '<p title="an attribute\n  that goes on">'),
        ("a.html", "<pre>\n  <b>indented</b></pre>"),
        ("a.html", "  text that begins a line"),
    ],
)
def test_doubtful_text_stops_the_build(own_folder: Path, name: str, text: str) -> None:
    """The error names the file and the line, and nothing is written."""
    done = embed(own_folder, {name: f"\n\n{text}\n"})
    assert done.returncode != 0
    assert done.stderr.startswith(f"{own_folder / name}:3: error: ")
    assert not list(own_folder.glob("out*"))
