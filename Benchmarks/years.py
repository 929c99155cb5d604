#!/usr/bin/env python3
"""Measures one node as its history grows: see docs/benchmarks/years.md.

    Benchmarks/search/make_chitchat.py chitchat.jsonl
    Benchmarks/years.py chitchat.jsonl ./years-data --copies 4 39 --erase --files 200000

The same people send the corpus again and again, each time into new groups. After each number of
copies, the node is started anew and measured. A directory that is not empty is gone on with.
"""

import argparse
import contextlib
import http.client
import json
import random
import re
import resource
import selectors
import socket
import statistics
import subprocess
import sys
import threading
import time
import uuid
from collections import defaultdict
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

CHUNK = 4_000
# The oldest message, which --erase takes back.
SECRET = "quokkas zigzag vexingly"
STORED = {"tables": "tree/*.sst", "segments": "search/*/*.segment"}


class Node:
    """A running server, and a connection to it for each thread."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.port: int = options.port
        self.local = threading.local()
        command = [options.magpie, "serve", "--data", options.data, "--listen", f"127.0.0.1:{self.port}"]
        command += ["--memory", "256", "--rate-limits", "off", "--password-hashing", "weak"]
        began = time.monotonic()
        with Path(options.data + ".log").open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        while not self.is_ready():
            if self.process.poll() is not None:
                sys.exit(f"the server has ended; see {options.data}.log")
            time.sleep(0.002)
        self.start_ms = (time.monotonic() - began) * 1000
        self.admin_command: list[str] = [options.magpie, "admin"]
        self.data: Path = Path(options.data)

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def request(self, method: str, path: str, token: str = "", body: object = None) -> tuple[int, bytes]:
        connection = vars(self.local).pop("connection", None) or http.client.HTTPConnection("127.0.0.1", self.port)
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        kind = "application/octet-stream" if data is body else "application/json"
        connection.request(method, path, data, {"Content-Type": kind, **headers})
        response = connection.getresponse()
        answer = response.status, response.read()
        self.local.connection = connection
        return answer

    def call(self, method: str, path: str, token: str = "", body: object = None) -> Any:
        while (answer := self.request(method, path, token, body))[0] in (429, 503):
            time.sleep(0.1)
        if answer[0] >= 300:
            sys.exit(f"{method} {path}: {answer}")
        return json.loads(answer[1] or "null")

    def admin(self, *words: str) -> subprocess.CompletedProcess[str]:
        # This may take longer than the server keeps an idle connection.
        vars(self.local).pop("connection", None)
        command = [*self.admin_command, *words, "--data", str(self.data)]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def figure(self, file: str, field: str) -> int:
        """A number that Linux keeps of the process."""
        lines = Path(f"/proc/{self.process.pid}/{file}").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(field))

    def files(self, pattern: str) -> dict[Path, int]:
        """The sizes of some of its files. A merge may delete one meanwhile."""
        while True:
            with contextlib.suppress(FileNotFoundError):
                return {path: path.stat().st_size for path in self.data.glob(pattern)}

    def settle(self) -> None:
        """Waits until it has written next to nothing for five seconds."""
        written = -(1 << 20)
        while (now := self.figure("io", "wchar")) - written > 100_000:
            written = now
            time.sleep(5)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


def frame(value: object) -> bytes:
    """A text frame of a WebSocket, with a mask of zeros."""
    payload = json.dumps(value).encode()
    size = bytes([0x80 | len(payload)]) if len(payload) < 126 else b"\xfe" + len(payload).to_bytes(2)
    return b"\x81" + size + bytes(4) + payload


class Senders:
    """A socket for each person. All of them are online, and hear of each other's messages."""

    def __init__(self, node: Node, tokens: list[str]) -> None:
        self.selector = selectors.DefaultSelector()
        self.sockets: list[socket.socket] = []
        # All resume from now, as clients that are up to date. The last person has a short list.
        first, ready = self.connect(node, {"token": tokens[-1]})
        first.close()
        resume = {name: re.findall(f'"{name}":"([^"]*)"', ready)[0] for name in ("epoch", "position")}
        for token in tokens:
            self.sockets.append(self.connect(node, {"token": token, "resume": resume})[0])
            self.selector.register(self.sockets[-1], selectors.EVENT_READ, [b""])

    @staticmethod
    def connect(node: Node, auth: Mapping[str, object]) -> tuple[socket.socket, str]:
        """A socket that is signed in, and what it has heard."""
        one, heard = socket.create_connection(("127.0.0.1", node.port)), b""
        upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
        one.sendall(f"GET /v1/ws HTTP/1.1\r\nHost: 127.0.0.1\r\n{upgrade}Sec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
        one.recv(4096)
        one.sendall(frame({"auth": auth}))
        while b'"complete":true' not in heard:
            if not (more := one.recv(1 << 16)):
                sys.exit("a socket was closed before it was ready")
            heard += more
        return one, heard.decode(errors="replace")

    def send(self, frames: dict[int, list[bytes]]) -> None:
        """Returns when all are stored. After a refusal it repeats them, which doubles nothing."""
        if self.ask(frames, b'"sent":{') > 0:
            time.sleep(0.5)
            self.send(frames)

    def ping(self) -> None:
        """Returns when each socket has caught up with its list."""
        self.ask({person: [frame({"ping": {}})] for person in range(len(self.sockets))}, b'"pong":{')

    def ask(self, frames: dict[int, list[bytes]], answer: bytes) -> int:
        """Waits for an answer to each frame, and counts the refusals among them."""
        left, refusals = sum(map(len, frames.values())), 0
        for person, own in frames.items():
            self.sockets[person].sendall(b"".join(own))
        while left > 0:
            for key, _ in self.selector.select():
                assert isinstance(key.fileobj, socket.socket)
                if not (heard := key.fileobj.recv(1 << 18)):
                    sys.exit("the server has closed a socket")
                # A word may be cut between two reads. Quotes in texts are escaped.
                heard, key.data[0] = key.data[0] + heard, (key.data[0] + heard)[-7:]
                errors = heard.count(b'"error":')
                left -= heard.count(answer) + errors
                refusals += errors
        return refusals

    def close(self) -> None:
        for one in self.sockets:
            one.close()


class History:
    """The corpus, and the people and groups that have sent it so far."""

    def __init__(self, corpus: str, data: str) -> None:
        people: dict[str, int] = {}
        rooms: dict[str, int] = {}
        self.messages: list[tuple[int, int, str]] = []
        self.members: dict[int, set[int]] = defaultdict(set)
        for line in Path(corpus).read_text().splitlines():
            message = json.loads(line)
            room = rooms.setdefault(message["conversation"], len(rooms))
            person = people.setdefault(message["sender"], len(people))
            if message["text"].strip() and len(message["text"].encode()) < 8_000:
                self.messages.append((room, person, message["text"]))
                self.members[room].add(person)
        self.people_count, self.path = len(people), Path(data + ".json")
        known = json.loads(self.path.read_text()) if self.path.exists() else {"people": [], "copies": []}
        self.people: list[dict[str, Any]] = known["people"]
        self.copies: list[dict[str, str]] = known["copies"]
        # Mapped files are left out, since the kernel takes their pages back when it needs them.
        self.peak_kilobytes: int = 0

    def token(self, person: int) -> str:
        return str(self.people[person]["token"])

    def grow(self, node: Node, copies: int) -> list[float]:
        """Sends copies until there are so many, and gives the messages a second of each."""
        for number in range(len(self.people), self.people_count):
            account = {"username": f"person{number}", "password": "correct horse battery"}
            self.people.append(node.call("POST", "/v1/accounts", body=account))
        if not self.copies:
            group = node.call("POST", "/v1/conversations", self.token(0), {"kind": "GROUP"})["id"]
            path = f"/v1/conversations/{group}/entries"
            sent = node.call("POST", path, self.token(0), {"text": SECRET, "cid": str(uuid.uuid4())})
            self.people[0]["secret"] = f"{path}/{sent['seq']}"
        senders, rates = Senders(node, [person["token"] for person in self.people]), []
        while len(self.copies) < copies:
            with ThreadPoolExecutor(16) as pool:
                groups = dict(pool.map(lambda room: self.found(node, room), self.members))
            rates.append(self.send(node, senders, groups))
            self.copies.append(groups)
            print(f"copy {len(self.copies)}: {rates[-1]:,.0f} a second", file=sys.stderr)
        senders.close()
        self.path.write_text(json.dumps({"people": self.people, "copies": self.copies}))
        return rates

    def found(self, node: Node, room: int) -> tuple[str, str]:
        owner, *others = sorted(self.members[room])
        group = {"kind": "GROUP", "members": [self.people[other]["user"]["id"] for other in others]}
        return str(room), node.call("POST", "/v1/conversations", self.token(owner), group)["id"]

    def send(self, node: Node, senders: Senders, groups: dict[str, str]) -> float:
        chunks: list[dict[int, list[bytes]]] = []
        for number, (room, person, text) in enumerate(self.messages):
            if number % CHUNK == 0:
                chunks.append(defaultdict(list))
            message = {"conversation": groups[str(room)], "cid": str(uuid.uuid4()), "text": text}
            chunks[-1][person].append(frame({"send": message}))
        senders.ping()
        began = time.monotonic()
        for chunk in chunks:
            senders.send(chunk)
            self.peak_kilobytes = max(self.peak_kilobytes, node.figure("status", "RssAnon"))
        return len(self.messages) / (time.monotonic() - began)


def read(node: Node, history: History) -> dict[str, float]:
    """Median milliseconds of pages of any group, and of searches for words that the asker has written.

    Each copy has such a word. So with a limit of 4, answers are equally long from four copies on.
    """
    draw, times = random.Random(74), defaultdict(list)
    said = defaultdict(list)
    for room, person, text in history.messages:
        if words := [word for word in text.split() if word.isalpha() and len(word) > 3]:
            said[person].append((room, words))

    def get(name: str, person: int, path: str, **fields: str) -> None:
        began = time.perf_counter()
        status, _ = node.request("GET", f"{path}?{urlencode(fields)}", history.token(person))
        times[name].append(time.perf_counter() - began)
        if status != 200:
            sys.exit(f"{name}: status {status}")

    def word(person: int) -> str:
        return str(draw.choice(draw.choice(said[person])[1])) + " "

    everybody = draw.choices(list(said), k=400)
    writers = draw.choices(list(said), [len(own) for own in said.values()], k=400)
    for person in writers:
        get("empty request", person, "/readyz")
        room, _ = draw.choice(said[person])
        get("page", person, f"/v1/conversations/{draw.choice(history.copies)[str(room)]}/entries", limit="50")
        room, words = draw.choice(said[person])
        group = draw.choice(history.copies)[str(room)]
        get("search in a group", person, "/v1/search", q=draw.choice(words) + " ", conversation=group)
    for who, people in ("anybody", everybody), ("a busy writer", writers):
        for person in people:
            get(f"first search of {who}", person, "/v1/search", q=word(person), limit="4")
            get(f"next search of {who}", person, "/v1/search", q=word(person), limit="4")
            get(f"20 hits for {who}", person, "/v1/search", q=word(person), limit="20")
            get(f"20 hits with languages for {who}", person, "/v1/search", q=word(person), limit="20", languages="de,en")
    return {f"{name} ms": round(statistics.median(own) * 1000, 2) for name, own in times.items()}


def erase(node: Node, history: History) -> dict[str, object]:
    """Sends a line to every group, erases the oldest message, and sees what a purge rewrites."""
    senders = Senders(node, [person["token"] for person in history.people])
    for groups in history.copies:
        lines = defaultdict(list)
        for room, members in history.members.items():
            line = {"conversation": groups[str(room)], "cid": str(uuid.uuid4()), "text": "Still here."}
            lines[min(members)].append(frame({"send": line}))
        senders.send(lines)
    senders.close()
    # Merges that those lines make due are not the purge's.
    node.admin("flush").check_returncode()
    node.settle()
    before = {name: node.files(pattern) for name, pattern in STORED.items()}
    was_found = node.admin("erasure", "verify", SECRET).returncode != 0
    node.call("DELETE", history.people[0]["secret"], history.token(0))
    node.admin("erasure", "purge").check_returncode()
    # A purge may read for a long time before it writes.
    for _ in range(20):
        node.settle()
        if (verdict := node.admin("erasure", "verify", SECRET)).returncode == 0:
            break
    figures: dict[str, object] = {"found before": was_found}
    for name, sizes in before.items():
        gone = [size for path, size in sizes.items() if not path.exists()]
        figures[f"{name} rewritten"] = f"{len(gone)} of {len(sizes)}"
        figures[f"MB of {name} rewritten"] = f"{sum(gone) / 1e6:.1f} of {sum(sizes.values()) / 1e6:.1f}"
    return figures | {"verify": verdict.stdout.splitlines()}


def upload(node: Node, history: History, count: int) -> None:
    """Files of 9 kB, each of them different."""

    def one(number: int) -> None:
        node.call("POST", "/v1/media", history.token(number % history.people_count), random.randbytes(9_000))

    with ThreadPoolExecutor(16) as pool:
        for _ in pool.map(one, range(count)):
            pass


def restart(node: Node, options: argparse.Namespace) -> tuple[Node, dict[str, float]]:
    """Starts the node five times, and gives the medians of what a start takes."""
    times, reads = [], []
    for _ in range(5):
        node.stop()
        node = Node(options)
        times.append(node.start_ms)
        reads.append(node.figure("io", "syscr"))
    return node, {"start ms": round(statistics.median(times)), "reads of a start": statistics.median(reads)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corpus", help="JSON lines with conversation, sender and text")
    parser.add_argument("data", help="the node's data directory")
    parser.add_argument("--copies", type=int, nargs="+", default=[4, 39], help="when to measure")
    parser.add_argument("--erase", action="store_true", help="then erase the oldest message")
    parser.add_argument("--files", type=int, default=0, help="then upload so many files, and start again")
    parser.add_argument("--magpie", default=".build/release/magpie", help="the server")
    parser.add_argument("--port", type=int, default=23900)
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    history, node = History(options.corpus, options.data), Node(options)
    try:
        for copies in options.copies:
            rates = history.grow(node, copies)
            node.settle()
            figures: dict[str, float] = {"messages": len(history.copies) * len(history.messages)}
            figures["sends a second"] = round(statistics.mean(rates[-3:] or [0]))
            figures["peak MiB"] = history.peak_kilobytes // 1024
            node, starts = restart(node, options)
            node.settle()
            figures |= {f"MB of {name}": sum(node.files(pattern).values()) / 1e6 for name, pattern in STORED.items()}
            print(json.dumps(figures | starts | read(node, history)), flush=True)
        if options.erase:
            print(json.dumps(erase(node, history)), flush=True)
        if options.files:
            upload(node, history, options.files)
            node, starts = restart(node, options)
            print(json.dumps({"files": options.files} | starts), flush=True)
    finally:
        node.stop()


if __name__ == "__main__":
    main()
