"""Programs written against released versions of the Swift library still build and run.

They are built in a package of their own, which depends on a clone of this repository. So the test
sees only what is committed.
"""

import os
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from bots import example
from keyholders import Keyholder
from people import PASSWORD, Site
from released_processes import serve
from released_versions import HERE, ROOT, VERSIONS
from rooms import Caller, Member
from servers import wait_until

pytestmark = pytest.mark.slow

MANIFEST = """// swift-tools-version: 6.3
import PackageDescription

let package = Package(
    name: "programs",
    dependencies: [.package(url: "file://{clone}", exact: "99.0.0")],
    targets: [{targets}].map {{ name, product in
        .executableTarget(name: name, dependencies: [.product(name: product, package: "magpie")])
    }}
)
"""

# This program calls only what the first release offered.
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
    return "MagpieEncryption" if "import MagpieEncryption" in program else "MagpieClient"


@pytest.fixture(scope="module")
def data() -> Iterator[Path]:
    """The server's data directory."""
    with tempfile.TemporaryDirectory(prefix="magpie-released-") as folder:
        yield Path(folder, "data")


@pytest.fixture(scope="module")
def url(data: Path) -> Iterator[str]:
    """The address of one server for all programs."""
    with serve(data, "--memory", "64") as server:
        server.await_ready()
        yield server.url


@pytest.fixture(scope="module")
def package(url: str) -> Iterator[Path]:
    """One package with all programs, so that the library compiles once."""
    programs = {f"v{one}": (HERE / one / "program.swift.txt").read_text() for one in VERSIONS}
    programs["reader"] = READER
    programs["bot"] = example("swift")
    with tempfile.TemporaryDirectory(prefix="magpie-released-") as folder:
        clone, package = Path(folder, "magpie"), Path(folder, "programs")
        subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
        # Users depend on a version, with which SwiftPM is stricter than with a branch.
        subprocess.run(["git", "-C", clone, "tag", "--force", "99.0.0"], check=True)
        for name, program in programs.items():
            source = package / "Sources" / name / "main.swift"
            source.parent.mkdir(parents=True)
            source.write_text(program.replace("http://127.0.0.1:8080", url))
        targets = ", ".join(f'("{name}", "{product(text)}")' for name, text in programs.items())
        (package / "Package.swift").write_text(MANIFEST.format(clone=clone, targets=targets))
        yield package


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


@pytest.mark.parametrize("version", VERSIONS)
def test_a_released_program_builds_and_chats(version: str, package: Path) -> None:
    """It reads back the message that it sent."""
    assert "a magpie!" in run(package, f"v{version}")


def test_the_bot_of_the_manual_answers(url: str, data: Path, package: Path) -> None:
    """It runs as the manual prints it, with a bot's token."""
    operator = Caller(Site(url), (data / "operator-token").read_text().strip())
    bot, ada = operator.change("POST", "/admin/bots", {"username": "robin"}), Member(Site(url))
    body = {"kind": "DIRECT", "members": [bot["user"]["id"]]}
    room = ada.change("POST", "/v1/conversations", body)["id"]
    build = ["swift", "build", "-debug-info-format", "none", "--product", "bot"]
    subprocess.run(build, cwd=package, check=True, timeout=1_800)
    variables = os.environ | {"MAGPIE_URL": url, "SLACK_BOT_TOKEN": bot["token"]}

    def has_answered() -> bool:
        """Messages from before its start are not its business, so Ada keeps asking."""
        ada.call("POST", f"/v1/conversations/{room}/entries", {"text": "echo hello"})
        entries = ada.get(f"/v1/conversations/{room}/entries")["entries"]
        return any(entry["message"]["text"] == "hello" for entry in entries)

    with subprocess.Popen([package / ".build/debug/bot"], env=variables) as process:
        try:
            wait_until(has_answered, "the bot's answer")
        finally:
            process.kill()
