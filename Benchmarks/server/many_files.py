"""Uploads 8 GB to three nodes while they chat, and kills, fills and wipes one of them meanwhile.

Then every acknowledged file must have its exact bytes in the volumes of every node, and the space
of erased ones must come back. Needs 26 GB of disk and about ten minutes.

    .venv-outside/bin/python Benchmarks/server/many_files.py [--uploads 500] [--gigabytes 8]
"""

import argparse
import hashlib
import http.client
import json
import random
import subprocess
import tempfile
import threading
import time
import uuid
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import outside_path  # noqa: F401
from nodes import Node, Nodes
from rooms import Member
from servers import BINARIES, wait_until

MB = 1_000_000
NOISE = random.Random(1).randbytes(MB)


@dataclass
class Upload:
    """A file that a message shows."""

    number: int
    size: int
    blob: str
    seq: int

    def digest(self) -> str:
        """SHA-256 of what was sent."""
        digest = hashlib.sha256()
        for piece in content(self.number, self.size):
            digest.update(piece)
        return digest.hexdigest()


def content(number: int, size: int) -> Iterator[bytes]:
    """Each megabyte begins with the file's number and its own."""
    for start in range(0, size, MB):
        yield (b"file-%d-at-%d;" % (number, start) + NOISE)[: min(MB, size - start)]


def sizes(count: int, total: int) -> list[int]:
    """From 0 bytes to a few of 200 MB; the others spread evenly over the orders of magnitude."""
    draw = random.Random(2)
    fixed = [0, 1, *[200 * MB] * max(1, total // (1_600 * MB))]
    rest = [10 ** draw.uniform(0, 6) for _ in range(count - len(fixed))]
    scale = (total - sum(fixed)) / sum(rest)
    drawn = fixed + [int(size * scale) for size in rest]
    draw.shuffle(drawn)
    return drawn


def say(text: str) -> None:
    """A line with the time."""
    print(time.strftime("%T"), text, flush=True)


class Run:
    """The load, and what was acknowledged."""

    def __init__(self, nodes: Nodes) -> None:
        self.nodes = nodes
        self.ada = Member(nodes.all[0].site)
        self.room, self.talk = self.ada.group(), self.ada.group()
        self.uploads: list[Upload] = []
        self.refusals: Counter[str] = Counter()
        self.latencies: list[float] = []
        self.is_over = threading.Event()

    def upload(self, number: int, size: int) -> None:
        """Tries one node after the other, as a client would, and sends the file."""
        for attempt in range(60):
            node = self.nodes.all[(number + attempt) % 3]
            connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=300)
            fields = {"Authorization": f"Bearer {self.ada.token}", "Content-Length": str(size)}
            try:
                connection.request("POST", "/v1/media", content(number, size), fields)
                answer = json.load(connection.getresponse())
            except (OSError, http.client.HTTPException) as error:
                answer = {"code": type(error).__name__}
            finally:
                connection.close()
            if "blob" in answer:
                seq = self.send(self.room, {"media": [{"blob": answer["blob"], "name": "file"}]})
                self.uploads.append(Upload(number, size, answer["blob"], seq))
                return
            self.refusals[f"node {node.number}: {answer['code']}"] += 1
            time.sleep(attempt / 10)
        raise AssertionError(f"no node takes file {number}: {self.refusals}")

    def send(self, room: str, message: dict[str, object]) -> int:
        """A message, repeated under its id while its outcome is unknown."""
        body = {"cid": str(uuid.uuid4()), **message}
        while (
            answer := self.ada.call("POST", f"/v1/conversations/{room}/entries", body)
        ).status == 504:
            pass
        assert answer.status < 300, answer
        return int(answer.json()["seq"])

    def chat(self) -> None:
        """Twenty messages a second."""
        while not self.is_over.wait(0.05):
            began = time.monotonic()
            self.send(self.talk, {"text": "How far are the files?"})
            self.latencies.append(time.monotonic() - began)

    def strike(self, count: int) -> None:
        """One fault after each fifth of the uploads."""
        third = self.nodes.all[2]

        def after(fifths: int, what: str) -> None:
            wait_until(lambda: len(self.uploads) >= count * fifths // 5, "uploads go on", 1_200)
            say(f"{len(self.uploads)} uploads, node 3 has {third.volume_bytes() // MB} MB: {what}")

        after(1, "it is killed")
        third.restart()
        after(2, "its disk is full")
        third.settings["diskBudget"] = 1_024
        third.restart()
        after(3, "it has room again")
        del third.settings["diskBudget"]
        third.restart()
        after(4, "it is wiped")
        third.restart(wiped=True)


def stored(node: Node, upload: Upload) -> str:
    """SHA-256 of a file in a node's own volumes, as magpie-dump reads them."""
    copy = node.data.with_suffix(".copy")
    command: list[str | Path] = [
        BINARIES / "magpie-dump",
        "blob",
        "show",
        node.data,
        upload.blob,
        "--out",
        copy,
    ]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    with copy.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    copy.unlink()
    return digest


def compare(nodes: Nodes, uploads: list[Upload]) -> None:
    """Every node has every file."""
    for upload in uploads:
        digest = upload.digest()
        for node in nodes.all:
            assert stored(node, upload) == digest, f"node {node.number}: {upload}"
    total = sum(upload.size for upload in uploads)
    say(f"{len(uploads)} files, {total // MB} MB: exact in the volumes of all 3 nodes")


def reclaim(run: Run) -> None:
    """Erases every second file, and lets the clocks run fast until the space is back."""
    erased, kept = run.uploads[::2], run.uploads[1::2]
    before = [node.volume_bytes() for node in run.nodes.all]
    for upload in erased:
        run.ada.erase(run.room, upload.seq)
    freed = sum(upload.size for upload in erased)
    say(f"erased {len(erased)} files, {freed // MB} MB")
    goal = [size - freed * 0.99 for size in before]
    while any(node.volume_bytes() > most for node, most in zip(run.nodes.all, goal, strict=True)):
        assert run.nodes.minutes < 600, "the space does not come back"
        run.nodes.leap(10)
        time.sleep(6)
    after = [node.volume_bytes() // MB for node in run.nodes.all]
    say(f"volumes in MB: {[size // MB for size in before]} before, {after} now")
    wait_until(
        lambda: all(n.media()["garbageBytes"] < 99 * MB for n in run.nodes.all), "compaction"
    )
    time.sleep(10)
    compare(run.nodes, kept)


def main() -> None:
    """Ends with an error at the first thing that does not hold."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--uploads", type=int, default=500)
    parser.add_argument("--gigabytes", type=float, default=8)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="magpie-files-") as folder:
        nodes = Nodes(Path(folder), mediaRate=100)
        try:
            nodes.start()
            run, drawn = Run(nodes), sizes(options.uploads, int(options.gigabytes * 1_000 * MB))
            with ThreadPoolExecutor(2) as beside, ThreadPoolExecutor(4) as uploaders:
                others = [beside.submit(run.chat), beside.submit(run.strike, len(drawn))]
                try:
                    list(uploaders.map(run.upload, range(len(drawn)), drawn))
                finally:
                    run.is_over.set()
                for other in others:
                    other.result()
            times = sorted(run.latencies)
            shown = [
                round(times[int(share * (len(times) - 1))] * 1_000) for share in (0.5, 0.99, 1)
            ]
            say(f"all acknowledged; refused on the way: {dict(run.refusals)}")
            say(f"{len(times)} messages meanwhile; median, p99 and longest in ms: {shown}")
            print(nodes.all[0].admin("media", "status").stdout, end="")
            for node in nodes.all:
                node.await_filled(1_200)
            say(f"peak memory in MB: {[node.peak_megabytes() for node in nodes.all]}")
            compare(nodes, run.uploads)
            reclaim(run)
        finally:
            nodes.stop()


if __name__ == "__main__":
    main()
