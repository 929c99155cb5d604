"""No word of an encrypted conversation, and no recovery secret, reaches the server in any form."""

import base64
import json
import secrets
import zipfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import Keep, StartNodes
from cores import Core
from encrypting import message, open_conversation, secret_of, set_up, turn_on, unlock
from go_between import COMPLAINTS, GoBetween
from keeping import access, back_up, entries, files_in, magpie
from keyholders import Keyholder
from nodes import Node
from playwright.sync_api import Page, expect
from push_service import Inbox, PushService
from retaining import holders
from servers import wait_until
from tabs import Tabs, confirm, write

KINDS = ("text", "edit", "draft", "file", "name", "forward", "search")
Words = dict[str, str]


def new_words() -> Words:
    """A word of each kind. All begin with the same stem, which has 12 letters."""
    stem = "".join(secrets.choice("ghjkmnpqrstvwxz") for _ in range(12))
    return {"stem": stem, **{kind: stem + kind for kind in KINDS}}


def encodings(secret: bytes) -> Iterator[str]:
    """Hexadecimal, and Base64 wherever in a longer text the bytes may begin."""
    yield secret.hex()
    for skipped in range(3):
        yield base64.b64encode(secret[skipped:][: (len(secret) - skipped) // 3 * 3]).decode()


def holds(place: bytes, secret: bytes) -> bool:
    """Whether it stands there in any form, also in Base64URL or with JSON's escaped slashes."""
    texts = place.replace(b"\\/", b"/").translate(bytes.maketrans(b"-_", b"+/"))
    forms = [*encodings(secret), secret.hex().upper()]
    return secret in place or any(form.encode() in texts for form in forms)


def use_every_feature(page: Page, title: str, words: Words) -> None:
    """Puts each word to its use, in two conversations. The last message of each is pushed."""
    open_conversation(page, f"{title} here")
    write(page, "To be edited")
    message(page, "To be edited").press("e")
    expect(page.locator("#text")).to_have_value("To be edited")
    write(page, words["edit"])
    expect(message(page, words["edit"])).to_be_visible()
    file = {
        "name": f"{words['name']}.txt",
        "mimeType": "text/plain",
        "buffer": words["file"].encode(),
    }
    page.set_input_files("#file", file)  # type: ignore[arg-type]
    expect(page.locator("#tray")).to_contain_text(words["name"])
    write(page, words["forward"])
    message(page, words["forward"]).press("f")
    page.get_by_role("checkbox", name=f"{title} there").click()
    confirm(page)
    write(page, words["text"])
    expect(message(page, words["text"])).to_be_visible()
    page.click("#search-here")

    def search(word: str) -> None:
        page.fill("#query", word)
        if title == "Plain":  # The server is asked only on Enter.
            page.press("#query", "Enter")

    search(words["search"])
    expect(page.locator("#search-state")).to_have_text("No message found.")
    search(words["text"])
    expect(page.locator("#hits .message")).to_have_count(1)
    page.keyboard.press("Escape")
    page.fill("#text", words["draft"])
    open_conversation(page, f"{title} there")
    expect(message(page, words["forward"])).to_contain_text(words["name"])


def places(node: Node, proxy: GoBetween, inbox: Inbox, folder: Path) -> dict[str, bytes]:
    """All that the server has heard, kept or passed on."""
    magpie("export", "--out", folder / "export.zip", *access(node))
    back_up(node, folder / "backup")
    with zipfile.ZipFile(folder / "export.zip") as archive:
        exported = [name.encode() + archive.read(name) for name in archive.namelist()]
    kept = [file for file in node.data.rglob("*") if file.is_file() and "ballast" not in file.name]
    found = {
        "requests": [(one.path + one.head).encode() + one.body for one in proxy.requests],
        "files": [str(file).encode() + file.read_bytes().rstrip(b"\0") for file in kept],
        "log": [node.log.read_bytes()],
        "export": exported,
        "backup": list(files_in(folder / "backup").values()),
        "pushes": [push.text.encode() for push in inbox.requests],
    }
    return {name: b"\n".join(parts) for name, parts in found.items()}


def test_the_search_finds_each_encoding() -> None:
    """At any offset, and nothing else."""
    secret = bytes.fromhex("fbefbeffffff") + secrets.token_bytes(10)
    for offset in range(3):
        around = secrets.token_bytes(offset) + secret + b"rest"
        escaped = json.dumps(base64.b64encode(around).decode()).replace("/", "\\/").encode()
        for place in (around, around.hex().encode(), base64.urlsafe_b64encode(around), escaped):
            assert holds(place, secret) and not holds(place, secret[::-1])


@pytest.fixture
def node(start_nodes: StartNodes) -> Node:
    """A server that logs all it can, and pushes to this machine."""
    return start_nodes(1, backups="off", pushHosts=["127.0.0.1"], logLevel="trace").all[0]


def test_canaries(node: Node, tabs: Tabs, own_folder: Path, keep: Keep) -> None:
    """Ann does the same in plain conversations, where the same search finds her words."""
    proxy = GoBetween(node.site.url, workers=True)
    keep(proxy)
    tabs.expected += [*COMPLAINTS, "status of 503"]  # The server restarts on its backup.
    ann, bob = Keyholder(node.site), Keyholder(node.site).set_up()
    titles = [f"{kind} {place}" for kind in ("Secret", "Plain") for place in ("here", "there")]
    rooms = {title: ann.group(bob, title=title) for title in titles}
    hidden, plain = new_words(), new_words()

    with PushService() as pushes:
        inbox = pushes.subscribe(bob)
        core = Core.of(tabs, ann.at(proxy.site))
        page, phrases = core.page, [set_up(core.page)]
        for title in titles[:2]:
            open_conversation(page, title)
            turn_on(page)
        use_every_feature(page, "Secret", hidden)
        use_every_feature(page, "Plain", plain)
        # The next key backup holds the first secret, and a new device hears the second typed.
        phrases.append(core.replace_keys())
        core.reload()
        core.run("Promise.all(store.sorted().map((one) => one.draft.save()))")
        second = tabs.sign_in(ann.at(proxy.site))
        unlock(second, phrases[-1])
        open_conversation(second, "Secret here")
        expect(message(second, hidden["text"])).to_be_visible()
        last = {room: entries(bob, room)[-1]["seq"] for room in rooms.values()}

        def all_are_pushed() -> bool:
            pushed = {push.notification["navigate"].split("#")[1] for push in inbox.pushes}
            return pushed >= {f"{room}/{seq}" for room, seq in last.items()}

        wait_until(all_are_pushed, "a push for each conversation")

    here, there = rooms["Secret here"], rooms["Secret there"]
    assert bob.texts(here) == [hidden[kind] for kind in ("edit", "forward", "text")]
    assert bob.file(there, int(last[there])) == hidden["file"].encode()
    open_conversation(page, "Secret here")
    expect(page.locator("#text")).to_have_value(hidden["draft"])

    seen = places(node, proxy, inbox, own_folder)
    recovery = [secret_of(phrase) for phrase in phrases]
    beginnings = [joint.join(one.split()[:3]) for one in phrases for joint in (" ", ",", '","')]
    for secret in (hidden["stem"].encode(), *recovery, *map(str.encode, beginnings)):
        assert not [name for name, place in seen.items() if holds(place, secret)], secret
    found = {
        name: {kind for kind in KINDS if holds(place, plain[kind].encode())}
        for name, place in seen.items()
    }
    assert found["requests"] == set(KINDS)
    assert found["files"] == set(KINDS) - {"search"}
    assert found["export"] == set(KINDS) - {"search", "draft"}
    assert found["pushes"] >= {"text", "forward", "name"}
    assert "file" in found["backup"]
    assert holds(seen["log"], ann.id.encode())

    # A backup compresses its rows, and so do tables. The server's own search reads those.
    magpie("restore", "--from", own_folder / "backup", "--data", own_folder / "restored")
    forms = {form for one in (hidden["stem"].encode(), *recovery) for form in encodings(one)}
    secret_texts = {hidden["stem"], *beginnings[::3], *forms}
    for data in (node.data, own_folder / "restored"):
        if data != node.data:
            node.data, node.settings["data"] = data, str(data)
            node.restart()
        assert not [text for text in secret_texts if holders(node, text)]
        assert all(holders(node, plain[kind]) for kind in ("text", "draft", "name"))
