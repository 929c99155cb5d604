"""The commands that keep data safe, and a chat that knows what they must bring back."""

import copy
import os
import secrets
import subprocess
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from nodes import Node, Nodes
from people import Site
from rooms import Caller, Member
from s3_service import KEY_ID, SECRET
from servers import BINARIES, Server, wait_until

MB = 1 << 20
# No setting or credential of the machine gets into a command.
ENVIRONMENT = {k: v for k, v in os.environ.items() if not k.startswith(("AWS_", "MAGPIE_"))}
Word = str | Path
# Texts, each with its file if it has one.
Messages = dict[str, bytes | None]


def begin(*words: Word) -> subprocess.Popen[str]:
    """A command that runs."""
    return subprocess.Popen(
        [BINARIES / "magpie", *words],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env=ENVIRONMENT,
    )


def finish(process: subprocess.Popen[str], status: int = 0, typed: str = "") -> str:
    """All that a command says, once it has ended as expected."""
    try:
        said = process.communicate(typed, timeout=300)[0]
    finally:
        process.kill()
    assert process.returncode == status, (process.args, process.returncode, said)
    return said


def magpie(*words: Word, status: int = 0, typed: str = "") -> str:
    """Runs a command to its end."""
    return finish(begin(*words), status, typed)


def access(node: Node) -> list[Word]:
    """The options that lead a command to a node."""
    return ["--url", node.site.url, "--token-file", node.data / "operator-token"]


def admin(node: Node, *words: str, status: int = 0, typed: str = "") -> str:
    """What `magpie admin` says."""
    return magpie("admin", *words, *access(node), status=status, typed=typed)


def await_log(node: Node, words: str) -> None:
    """Waits until a node has logged something."""
    wait_until(lambda: words in node.log.read_text(), f"the log says: {words}")


def back_up(node: Node, place: Word, *options: Word, status: int = 0) -> str:
    """What `magpie backup` says."""
    return magpie("backup", "--out", place, *options, *access(node), status=status)


def s3_secrets(folder: Path, passphrase: str = "seven for a secret") -> list[Word]:
    """The options that open backups in an `S3Service`."""
    (folder / "passphrase").write_text(passphrase + "\n")
    (folder / "credentials").write_text(
        f"AWS_ACCESS_KEY_ID={KEY_ID}\nAWS_SECRET_ACCESS_KEY={SECRET}\n"
    )
    return [word for n in ("passphrase", "credentials") for word in (f"--{n}-file", folder / n)]


@contextmanager
def restored(place: Word, folder: Path, *options: Word) -> Iterator[tuple[Server, str]]:
    """A server that runs alone on a backup, and what the restore said."""
    home = folder / f"restored-{secrets.token_hex(3)}"
    said = magpie("restore", "--from", place, "--data", home / "data", *options)
    server = Server(home, "--rate-limits", "off", "--backups", "off")
    try:
        yield server, said
    finally:
        server.stop()


def files_in(folder: Path) -> dict[Path, bytes]:
    """All files below a folder."""
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def grep(text: str, folder: Path) -> list[str]:
    """The files below a folder that hold a text as it is."""
    command = ["grep", "-rlsF", "--exclude=ballast", text, str(folder)]
    found = subprocess.run(command, env={"LC_ALL": "C"}, capture_output=True, check=False)
    return found.stdout.decode().splitlines()


def hasten(nodes: Nodes, condition: Callable[[], bool], what: str) -> None:
    """Leaps as far and as often as idle shards follow, until something is true."""
    leapt = 0.0

    def look() -> bool:
        nonlocal leapt
        if time.monotonic() - leapt > 6:
            nodes.leap(15)
            leapt = time.monotonic()
        return condition()

    wait_until(look, what, 180)


def post(member: Member, room: str, text: str, content: bytes | None = None) -> int:
    """A message, perhaps with a new file."""
    if content is None:
        return member.say(room, text)
    return member.say(room, text, (member.upload(content, "application/octet-stream")["blob"], "f"))


def entries(member: Member, room: str) -> list[Any]:
    """The entries of a conversation that are messages and not erased."""
    found: list[Any] = []
    while True:
        after = found[-1]["seq"] if found else 0
        page = member.get(f"/v1/conversations/{room}/entries?after={after}&limit=200")
        found += page.get("entries", [])
        if not page.get("more"):
            return [e for e in found if "message" in e and not e["message"].get("erased")]


def texts(member: Member, room: str) -> list[str]:
    """What those say."""
    return [entry["message"].get("text", "") for entry in entries(member, room)]


def download(member: Member, media: Any) -> bytes:
    """A file of a message."""
    answer = member.call("GET", media["url"])
    assert answer.status == 200, answer
    return answer.body


def epoch(member: Member) -> int:
    """What tells clients whether they may resume."""
    with member.connect() as live:
        return int(live.ready["epoch"])


class Chat:
    """Two people in a group, and all that was acknowledged to them."""

    def __init__(self, site: Site) -> None:
        self.ada, self.ben = Member(site), Member(site)
        self.room = self.ada.group(self.ben)
        self.sent: Messages = {}
        self.first = {"cid": str(uuid.uuid4()), "text": "One for sorrow, two for mirth"}
        self.first_seq = self.send_first(site)["seq"]
        self.sent[self.first["text"]] = None

    def signed_in(self, site: Site) -> "Chat":
        """The same chat on new devices, for a server that has signed everybody out."""
        again = copy.copy(self)
        again.ada, again.ben = self.ada.device(site), self.ben.device(site)
        return again

    def send_first(self, site: Site) -> Any:
        """Sends the first message, with the same cid each time."""
        path = f"/v1/conversations/{self.room}/entries"
        return self.ada.at(site).change("POST", path, self.first)

    def write(self, site: Site, content: bytes | None = None, padding: int = 0) -> int:
        """A message that is like no other."""
        text = secrets.token_hex(8 + padding // 2)
        seq = post(self.ada.at(site), self.room, text, content)
        self.sent[text] = content
        return seq

    def erase(self, site: Site, seq: int) -> None:
        """Takes a message back."""
        ada = self.ada.at(site)
        del self.sent[ada.entry(self.room, seq)["message"]["text"]]
        ada.erase(self.room, seq)

    @contextmanager
    def busy(self, sites: list[Site]) -> Iterator[None]:
        """Meanwhile, somebody at each site sends messages and files."""
        over = threading.Event()

        def write(site: Site) -> None:
            while not over.wait(0.05):
                self.write(site, None if secrets.randbelow(4) else os.urandom(3_000))

        with ThreadPoolExecutor(len(sites)) as pool:
            writers = [pool.submit(write, site) for site in sites]
            try:
                yield
            finally:
                over.set()
            for writer in writers:
                writer.result()

    def check(self, site: Site, wanted: Messages | None = None) -> Messages:
        """Each message is there once, with its bytes. Returns all, which may exceed `wanted`."""
        ben = self.ben.at(site)
        messages = [entry["message"] for entry in entries(ben, self.room)]
        assert set(Counter(message["text"] for message in messages).values()) == {1}
        found = {
            m["text"]: download(ben, m["media"][0]) if "media" in m else None for m in messages
        }
        wanted = self.sent if wanted is None else wanted
        assert not wanted.keys() - found.keys(), "messages are missing"
        assert not found.keys() - self.sent.keys(), "messages are there that should not be"
        assert not [text for text in found if found[text] != self.sent[text]], "other bytes"
        return found


def upgrade(nodes: Nodes) -> None:
    """Restarts all nodes as if an earlier release had run before."""
    for node in nodes.all:
        node.kill()
    for node in nodes.all:
        (node.data / "RELEASE").write_text("0.1.0\n")
    nodes.start()


def await_voters(node: Node) -> None:
    """Waits until all three nodes vote in every shard."""
    operator = Caller(node.site, (node.data / "operator-token").read_text().strip())

    def all_vote() -> bool:
        # A new voter is listed as soon as it is proposed, but until that is decided the shard
        # still needs a majority of the former voters.
        shards = operator.get("/status")["shards"]
        return all(len(s["voters"]) == 3 and s["commit"] == s["last"] for s in shards)

    wait_until(all_vote, "three nodes vote", 120)


def operator_of(node: Node) -> Caller:
    """Whoever has the node's token now."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())
