#!/usr/bin/env python3
"""Measures one node as its history grows: see docs/benchmarks/years.md.

    Benchmarks/search/make_chitchat.py chitchat.jsonl
    Benchmarks/years.py chitchat.jsonl ./years-data --copies 4 39

The same people send the corpus again and again, each time into new groups. After each number of
copies, the node is started anew and measured. A directory that is not empty is gone on with.
"""

import argparse
import http.client
import json
import random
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
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

CHUNK = 4_000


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

    def is_ready(self) -> bool:
        try:
            return self.request("GET", "/readyz")[0] == 200
        except OSError:
            return False

    def request(self, method: str, path: str, token: str = "", body: object = None) -> tuple[int, bytes]:
        connection = vars(self.local).pop("connection", None) or http.client.HTTPConnection("127.0.0.1", self.port)
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        data = None if body is None else json.dumps(body).encode()
        connection.request(method, path, data, {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        answer = response.status, response.read()
        self.local.connection = connection
        return answer

    def call(self, method: str, path: str, token: str = "", body: object = None) -> Any:
        while (answer := self.request(method, path, token, body))[0] in (429, 503):
            time.sleep(0.1)
        if answer[0] >= 300:
            sys.exit(f"{method} {path}: {answer}")
        return json.loads(answer[1])

    def megabytes(self, field: str) -> int:
        lines = Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(field)) // 1024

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
        self.sockets = [socket.create_connection(("127.0.0.1", node.port)) for _ in tokens]
        upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
        request = f"GET /v1/ws HTTP/1.1\r\nHost: 127.0.0.1\r\n{upgrade}Sec-WebSocket-Key: {'A' * 22}==\r\n\r\n"
        for one, token in zip(self.sockets, tokens, strict=True):
            one.sendall(request.encode())
            one.recv(4096)
            one.sendall(frame({"auth": {"token": token}}))
            while b'"ready"' not in (heard := one.recv(1 << 16)):
                if not heard:
                    sys.exit("a socket was closed before it was ready")
            self.selector.register(one, selectors.EVENT_READ, [b""])

    def send(self, frames: dict[int, list[bytes]]) -> None:
        """Returns when all are stored. After a refusal it repeats them, which doubles nothing."""
        left, is_refused = sum(map(len, frames.values())), False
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
                left -= heard.count(b'"sent":{') + errors
                is_refused |= errors > 0
        if is_refused:
            time.sleep(0.5)
            self.send(frames)

    def keep_alive(self) -> None:
        for one in self.sockets:
            one.sendall(frame({"ping": {}}))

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

    def token(self, person: int) -> str:
        return str(self.people[person]["token"])

    def grow(self, node: Node, copies: int) -> list[float]:
        """Sends copies until there are so many, and gives the messages a second of each."""
        for number in range(len(self.people), self.people_count):
            account = {"username": f"person{number}", "password": "correct horse battery"}
            self.people.append(node.call("POST", "/v1/accounts", body=account))
        senders, rates = Senders(node, [person["token"] for person in self.people]), []
        while len(self.copies) < copies:
            with ThreadPoolExecutor(16) as pool:
                groups = dict(pool.map(lambda room: self.found(node, room), self.members))
            rates.append(self.send(senders, groups))
            self.copies.append(groups)
            print(f"copy {len(self.copies)}: {rates[-1]:,.0f} a second", file=sys.stderr)
        senders.close()
        self.path.write_text(json.dumps({"people": self.people, "copies": self.copies}))
        return rates

    def found(self, node: Node, room: int) -> tuple[str, str]:
        owner, *others = sorted(self.members[room])
        group = {"kind": "GROUP", "members": [self.people[other]["user"]["id"] for other in others]}
        return str(room), node.call("POST", "/v1/conversations", self.token(owner), group)["id"]

    def send(self, senders: Senders, groups: dict[str, str]) -> float:
        chunks: list[dict[int, list[bytes]]] = []
        for number, (room, person, text) in enumerate(self.messages):
            if number % CHUNK == 0:
                chunks.append(defaultdict(list))
            message = {"conversation": groups[str(room)], "cid": str(uuid.uuid4()), "text": text}
            chunks[-1][person].append(frame({"send": message}))
        began = time.monotonic()
        for number, chunk in enumerate(chunks):
            if number % 32 == 0:
                senders.keep_alive()
            senders.send(chunk)
        return len(self.messages) / (time.monotonic() - began)


def median_ms(calls: Iterable[Callable[[], object]]) -> float:
    times = []
    for call in calls:
        began = time.perf_counter()
        call()
        times.append(time.perf_counter() - began)
    return round(statistics.median(times) * 1000, 3)


def read(node: Node, history: History) -> dict[str, float]:
    """Pages of any group, and searches for a word that the asker has written."""
    draw = random.Random(74)
    asked = []
    for room, person, text in draw.sample(history.messages, 600):
        words = [word for word in text.split() if word.isalpha() and len(word) > 3]
        if words:
            asked.append((draw.choice(history.copies)[str(room)], history.token(person), draw.choice(words)))

    def timed(path: Callable[[str, str], str]) -> float:
        def call(group: str, token: str, word: str) -> Callable[[], object]:
            return lambda: node.call("GET", path(group, word), token)

        return median_ms(call(*one) for one in asked)

    def search(**fields: str) -> str:
        return "/v1/search?" + urlencode(fields)

    return {
        "page ms": timed(lambda group, _: f"/v1/conversations/{group}/entries?limit=50"),
        "search in a group ms": timed(lambda group, word: search(q=word + " ", conversation=group)),
        "first search ms": timed(lambda _, word: search(q=word + " ")),
        "search ms": timed(lambda _, word: search(q=word + " ")),
        "search with languages ms": timed(lambda _, word: search(q=word + " ", languages="de,en")),
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("corpus", help="JSON lines with conversation, sender and text")
    parser.add_argument("data", help="the node's data directory")
    parser.add_argument("--copies", type=int, nargs="+", default=[4, 39], help="when to measure")
    parser.add_argument("--magpie", default=".build/release/magpie", help="the server")
    parser.add_argument("--port", type=int, default=23900)
    options = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    history = History(options.corpus, options.data)
    for copies in options.copies:
        node = Node(options)
        try:
            rates = history.grow(node, copies)
            figures = {"messages": len(history.copies) * len(history.messages), "peak MB": node.megabytes("VmHWM")}
            figures |= {"own MB": node.megabytes("RssAnon"), "sends a second": round(statistics.mean(rates[-3:] or [0]))}
            starts = []
            for _ in range(5):
                node.stop()
                node = Node(options)
                starts.append(node.start_ms)
            print(json.dumps(figures | {"start ms": round(statistics.median(starts))} | read(node, history)), flush=True)
        finally:
            node.stop()


if __name__ == "__main__":
    main()
