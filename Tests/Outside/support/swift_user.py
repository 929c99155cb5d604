"""A program that uses the Swift library, `magpie-load user`, and what it reports."""

import itertools
import json
import subprocess
import threading
from pathlib import Path
from typing import Any

from conftest import Keep
from nodes import Node
from people import PASSWORD, Person
from rooms import Member
from servers import BINARIES, Program, wait_until

Line = dict[str, Any]
PATIENCE_SECONDS = 120
PIECE = 1 << 20


class SwiftUser(Program):
    """Somebody's program, which has begun to sign in at these URLs."""

    def __init__(self, person: Person, urls: list[str], folder: Path, *options: str) -> None:
        command = [str(BINARIES / "magpie-load"), "user", "--url", ",".join(urls)]
        command += ["--name", person.name, "--password", PASSWORD, *options]
        self.log_file = folder / "swift-user.log"
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )
        self._ids = itertools.count(1)
        self._lines: list[Line] = []
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            self._lines.append(json.loads(line))

    def events(self, kind: str) -> list[Line]:
        """The events of a kind so far."""
        return [line for line in self._lines if line.get("event") == kind]

    def await_events(self, kind: str, count: int = 1) -> list[Line]:
        """The events of a kind, once there are that many."""

        def has_come() -> bool:
            assert self.process.poll() is None, f"the program has ended: {self.log}"
            return len(self.events(kind)) >= count

        wait_until(has_come, f"{count} of the event {kind}", PATIENCE_SECONDS)
        return self.events(kind)

    def begin(self, order: str, **fields: object) -> int:
        """Gives an order without waiting, and returns its id."""
        assert self.process.stdin
        number = next(self._ids)
        self.process.stdin.write(
            f"{json.dumps({'id': number, 'order': order, **fields})}\n".encode()
        )
        self.process.stdin.flush()
        return number

    def has_answered(self, number: int) -> bool:
        """Whether an order is over."""
        return any(line.get("id") == number for line in self._lines)

    def outcome(self, number: int) -> Line:
        """The answer to an order, which has a `code` if the order failed."""
        wait_until(lambda: self.has_answered(number), f"answer {number}", PATIENCE_SECONDS)
        return next(line for line in self._lines if line.get("id") == number)

    def result(self, number: int) -> Line:
        """The answer to an order that succeeds."""
        answer = self.outcome(number)
        assert "code" not in answer, answer
        return answer

    def do(self, order: str, **fields: object) -> Line:
        """Gives an order and waits for its success."""
        return self.result(self.begin(order, **fields))

    @property
    def node(self) -> str | None:
        """The URL that its socket is connected to."""
        return self.do("where").get("node")

    def await_node(self, url: str) -> None:
        """Waits until its socket is connected there."""
        wait_until(lambda: self.node == url, f"a socket at {url}", PATIENCE_SECONDS)

    def await_nodes(self, urls: list[str]) -> None:
        """Waits until the library knows exactly these addresses."""
        wait_until(
            lambda: sorted(self.do("where")["nodes"]) == sorted(urls),
            f"the library knows {urls}",
            PATIENCE_SECONDS,
        )

    def stop(self) -> None:
        """As kill -9."""
        self.process.kill()
        self.process.wait()
        self._reader.join()
        for pipe in (self.process.stdin, self.process.stdout):
            assert pipe
            pipe.close()


class Device(SwiftUser):
    """A connected program with encryption. Another one with the same folder is its next run."""

    def __init__(self, person: Member, folder: Path, keep: Keep, *urls: str) -> None:
        self.folder = folder
        folder.mkdir(exist_ok=True)
        stores = ["--keys", str(folder / "keys"), "--outbox", str(folder / "outbox")]
        super().__init__(person, list(urls) or [person.site.url], folder, *stores)
        keep(self)
        self.await_events("connected")

    def set_up(self) -> str:
        """The recovery phrase."""
        return str(self.do("setUp")["text"])

    def send(self, room: str, text: str, **fields: object) -> int:
        """The seq of a new message."""
        return int(self.do("send", conversation=room, text=text, **fields)["seq"])

    def refusal(self, order: str, room: str, **fields: object) -> str | None:
        """The code with which an order fails."""
        return self.outcome(self.begin(order, conversation=room, **fields)).get("code")

    def read(self, room: str) -> list[dict[str, Any]]:
        """The messages of a conversation."""
        return list(self.do("read", conversation=room)["messages"])

    def texts(self, room: str) -> list[str]:
        """What they say."""
        return [one["text"] for one in self.read(room)]

    def file(self, room: str, seq: int) -> bytes:
        """The first file of a message."""
        self.do("save", conversation=room, seq=seq, path=str(self.folder / "saved"))
        return (self.folder / "saved").read_bytes()


def peak_megabytes(program: SwiftUser) -> int:
    """The most memory that it has had."""
    status = Path(f"/proc/{program.process.pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) >> 10


def texts(reader: Member, room: str) -> list[str]:
    """What the server has stored in a conversation."""
    entries = reader.get(f"/v1/conversations/{room}/entries?limit=200")["entries"]
    return [entry["message"]["text"] for entry in entries if "message" in entry]


def go_offline(program: SwiftUser, node: Node) -> None:
    """Kills the node, and waits until the program knows."""
    node.kill()
    wait_until(lambda: program.node is None, "the program is offline")
