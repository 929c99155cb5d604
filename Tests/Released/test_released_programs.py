"""A program written against the last released library, and those of the manual, build and run.

They are built in packages of their own, which depend on a clone of this repository. So each test
sees only what is committed.
"""

import os
import re
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from bots import example
from keyholders import Keyholder
from people import PASSWORD, Site
from released_processes import serve
from released_versions import HERE, LAST, ROOT
from rooms import Caller, Member
from servers import wait_until

pytestmark = pytest.mark.slow

MANIFEST = """// swift-tools-version: 6.3
import PackageDescription

let package = Package(
    name: "programs",
    dependencies: [.package(url: "file://{clone}", {requirement})],
    targets: [{targets}].map {{ name, product in
        .executableTarget(name: name, dependencies: [.product(name: product, package: "magpie")])
    }}
)
"""

# This program knows nothing of encryption.
READER = """import MagpieClient
let words = CommandLine.arguments
let client = try await ChatClient.signIn(url: words[1], username: words[2], password: words[3])
for room in words[4...] {
    do { _ = try await client.send("Plain", to: room) } catch { print(error.code) }
    print(try await client.messages(in: room).map(\\.text))
}
await client.close()
"""


def product(program: str) -> str:
    """The one library that a program depends on."""
    libraries = ["MagpieStore", "MagpieEncryption", "MagpieClient"]
    return next(name for name in libraries if f"import {name}" in program)


def write_package(package: Path, clone: Path, requirement: str, programs: dict[str, str]) -> None:
    """Makes a package with one executable for each program."""
    for name, program in programs.items():
        source = package / "Sources" / name / "main.swift"
        source.parent.mkdir(parents=True)
        source.write_text(program)
    targets = ", ".join(f'("{name}", "{product(text)}")' for name, text in programs.items())
    manifest = MANIFEST.format(clone=clone, requirement=requirement, targets=targets)
    (package / "Package.swift").write_text(manifest)


@pytest.fixture(scope="module")
def folder() -> Iterator[Path]:
    """A folder outside the checkout for all that these tests write."""
    with tempfile.TemporaryDirectory(prefix="magpie-released-") as name:
        yield Path(name)


@pytest.fixture(scope="module")
def clone(folder: Path) -> Path:
    """A clone of this repository, whose HEAD is the version 99.0.0."""
    clone = folder / "magpie"
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
    subprocess.run(["git", "-C", clone, "tag", "--force", "99.0.0"], check=True)
    return clone


@pytest.fixture(scope="module")
def data(folder: Path) -> Path:
    """The server's data directory."""
    return folder / "data"


@pytest.fixture(scope="module")
def url(data: Path) -> Iterator[str]:
    """The address of one server for all programs."""
    with serve(data, "--memory", "64") as server:
        server.await_ready()
        yield server.url


@pytest.fixture(scope="module")
def package(url: str, clone: Path, folder: Path) -> Path:
    """One package with all chat programs, so that the library compiles once."""
    programs = {"released": (HERE / LAST / "program.swift.txt").read_text()}
    programs["reader"] = READER
    programs["bot"] = example("swift")
    programs = {name: text.replace("http://127.0.0.1:8080", url) for name, text in programs.items()}
    # Users depend on a version, with which SwiftPM is stricter than with a branch.
    write_package(folder / "programs", clone, 'exact: "99.0.0"', programs)
    return folder / "programs"


def build(package: Path, name: str) -> Path:
    """Builds a program, and returns its path."""
    command = ["swift", "build", "-debug-info-format", "none", "--product", name]
    subprocess.run(command, cwd=package, check=True, timeout=1_800)
    return package / ".build/debug" / name


def run(package: Path, *arguments: str) -> str:
    """Builds a program, runs it, and returns what it printed."""
    command = ["swift", "run", "-debug-info-format", "none", *arguments]
    done = subprocess.run(
        command, cwd=package, capture_output=True, text=True, timeout=1_800, check=False
    )
    assert done.returncode == 0, (done.stdout + done.stderr)[-3_000:]
    return done.stdout


def test_a_program_without_encryption_sees_locks(url: str, package: Path) -> None:
    """It cannot write in the encrypted conversation, which stays for the released programs."""
    ann, bob = (Keyholder(Site(url)).set_up() for _ in range(2))
    room, plain = ann.group(bob), ann.direct(bob)
    ann.renew(room)
    bob.tell(room, "Secret")
    printed = run(package, "reader", url, ann.name, PASSWORD, room, plain)
    assert printed.splitlines()[-3:] == ["permission_denied", '["🔒"]', '["Plain"]']
    assert bob.texts(room) == ["Secret"]


def test_a_released_program_builds_and_chats(package: Path) -> None:
    """It reads back the message that it sent."""
    assert "a magpie!" in run(package, "released")


def test_the_bot_of_the_manual_answers(url: str, data: Path, package: Path) -> None:
    """It runs as the manual prints it, with a bot's token."""
    operator = Caller(Site(url), (data / "operator-token").read_text().strip())
    bot, ada = operator.change("POST", "/admin/bots", {"username": "robin"}), Member(Site(url))
    body = {"kind": "DIRECT", "members": [bot["user"]["id"]]}
    room = ada.change("POST", "/v1/conversations", body)["id"]
    variables = os.environ | {"MAGPIE_URL": url, "SLACK_BOT_TOKEN": bot["token"]}

    def has_answered() -> bool:
        """Messages from before its start are not its business, so Ada keeps asking."""
        ada.call("POST", f"/v1/conversations/{room}/entries", {"text": "echo hello"})
        entries = ada.get(f"/v1/conversations/{room}/entries")["entries"]
        return any(entry["message"]["text"] == "hello" for entry in entries)

    with subprocess.Popen(build(package, "bot"), env=variables) as process:
        try:
            wait_until(has_answered, "the bot's answer")
        finally:
            process.kill()


def store_example(page: str) -> tuple[str, str]:
    """A page's first program on MagpieStore, and the output that the page gives for it."""
    blocks = iter(re.findall(r"^```(\w*)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL))
    programs = (text for kind, text in blocks if kind == "swift" and "import MagpieStore" in text)
    program = next(programs, None)
    output = next((text for kind, text in blocks if kind == "text"), None)
    assert program and output, "the page needs a block of Swift, and a block of text after it"
    return program, output


def test_the_store_of_the_manual_needs_no_other_package(clone: Path, folder: Path) -> None:
    """It has a package of its own, so that the build holds only what MagpieStore needs."""
    page = (clone / "docs/engine/library.md").read_text()
    program, output = store_example(page)
    (options,) = re.findall(r'\.package\(url: "[^"]*", branch: "main"(.*)\)\]', page)
    head = subprocess.check_output(["git", "-C", clone, "rev-parse", "HEAD"], text=True).strip()
    package, empty = folder / "store", folder / "empty"
    write_package(package, clone, f'revision: "{head}"{options}', {"example": program})
    empty.mkdir()
    printed = subprocess.check_output(build(package, "example"), cwd=empty, text=True, timeout=120)
    assert printed == output
    for fetched in ("repositories", "checkouts"):
        names = [path.name for path in (package / ".build" / fetched).iterdir()]
        assert [name.split("-")[0] for name in names] == ["magpie"], names

    products = package / ".build/debug"
    compiled = {module.stem for module in products.glob("*.build") if any(module.rglob("*.o"))}
    assert {"MagpieStore", "LSMTree"} <= compiled
    assert {name for name in compiled if "NIO" in name or name.startswith("Chat")} == set()
