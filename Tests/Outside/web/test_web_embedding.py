"""The step that builds the web client into the program."""

import base64
import gzip
import re
import subprocess
from pathlib import Path

import pytest
from servers import ROOT

CLIENT = {
    "index.html": "<!doctype html>\n<pre>\n  kept\n</pre>\n",
    "app.js": 'import { twice } from "./parts/twice.js";\n// A comment\ntwice("é  é");\n',
    "parts/twice.js": "export const twice = (text) => text + text;\n",
    "parts/unused.js": "const UNUSED = 1;\n",
    "style.css": '@import "parts/z.css";\n@import "parts/a.css";\np { top: 0; }\n',
    "parts/a.css": "a { top: 1px; }",
    "parts/z.css": "b { top: 2px; }",
}


def embed(
    folder: Path, files: dict[str, str], environment: dict[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Runs the step over these files."""
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    command = ["/bin/sh", ROOT / "Tools/lib/web-client.sh", folder / "out", folder, *files]
    return subprocess.run(command, capture_output=True, text=True, env=environment)


def served(folder: Path, files: dict[str, str]) -> dict[str, str]:
    """What the program would serve for them."""
    done = embed(folder, files)
    assert done.returncode == 0, done.stderr
    rows = re.findall(r'\("(.*)", "(.*)", "(.*)"\)', (folder / "out").read_text())
    for _, plain, compressed in rows:
        assert gzip.decompress(base64.b64decode(compressed)) == base64.b64decode(plain)
    return {name: base64.b64decode(plain).decode() for name, plain, _ in rows}


def test_scripts_keep_their_addresses_and_style_sheets_are_joined(own_folder: Path) -> None:
    """Exported names stay, and so does unused code."""
    assert served(own_folder, CLIENT) == {
        "index.html": CLIENT["index.html"],
        "app.js": 'import{twice as i}from"./parts/twice.js";i("é  é");\n',
        "parts/twice.js": "export const twice=c=>c+c;\n",
        "parts/unused.js": "const UNUSED=1;\n",
        "style.css": "b{top:2px}a{top:1px}p{top:0}\n",
    }


def test_only_the_workers_are_bundled(own_folder: Path) -> None:
    """They take in the page's modules, which stay, and their own, which are not served."""
    workers = {
        "background/sync.js": 'export { twice } from "../parts/twice.js";',
        "worker.js": 'import { twice } from "./background/sync.js"; self.twice = twice;',
        "decrypting-worker.js": 'import "./files.js"; import "./worker.js";',
    }
    files = served(own_folder, CLIENT | workers)
    classic, module = files.pop("worker.js"), files.pop("decrypting-worker.js")
    assert files == served(own_folder, CLIENT)
    twice = re.compile(r"(\w)=>\1\+\1")
    assert twice.search(classic) and "import" not in classic
    assert twice.search(module) and re.findall(r"import.*?;", module) == ['import"./files.js";']


def test_the_output_does_not_depend_on_the_place_of_the_checkout(own_folder: Path) -> None:
    """Nodes that were built apart must serve the same tags."""
    first, second = own_folder / "first", own_folder / "another place"
    served(first, CLIENT)
    (own_folder / "tsconfig.json").write_text('{"compilerOptions": {"target": "es5"}}')
    served(second, CLIENT)
    assert (first / "out").read_text() == (second / "out").read_text()


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.js", "const = 1;"),
        ("a.js", 'import { thrice } from "./parts/twice.js"; thrice();'),
        ("a.js", 'import("./missing.js");'),
        ("worker.js", 'import { thrice } from "./parts/twice.js"; thrice();'),
        ("a.css", '@import "missing.css";'),
    ],
)
def test_a_mistake_stops_the_build(own_folder: Path, name: str, text: str) -> None:
    """The error names the file and the line, and nothing is written."""
    done = embed(own_folder, CLIENT | {name: f"\n\n{text}\n"})
    assert done.returncode != 0 and f"{name}:3:" in done.stderr
    assert not list(own_folder.glob("out*"))


def test_a_name_that_needs_escaping_stops_the_build(own_folder: Path) -> None:
    """The service worker looks files up by their addresses."""
    done = embed(own_folder, CLIENT | {"a b.js": ""})
    assert done.returncode != 0 and "a b.js: a URL would have to escape" in done.stderr


def test_a_build_without_esbuild_names_the_remedy(own_folder: Path) -> None:
    """A plain `swift build` installs nothing."""
    done = embed(own_folder, CLIENT, {"PATH": str(own_folder)})
    assert done.returncode != 0 and "apt-get install esbuild" in done.stderr
