"""What the tests of backup places share."""

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from keeping import Chat, admin
from nodes import Node, Nodes
from servers import wait_until


def numbers(place: Path) -> list[int]:
    """The backups in a place."""
    return sorted(int(path.name[:6]) for path in place.glob("backups/*Z"))


def warnings(node: Node) -> str:
    """What the overview warns of."""
    return "\n".join(json.loads(admin(node, "server", "--json"))["warnings"])


def flip(path: Path, offset: int = 20) -> None:
    """Changes one bit of a file in place."""
    with path.open("r+b") as file:
        [byte] = os.pread(file.fileno(), 1, offset)
        os.pwrite(file.fileno(), bytes([byte ^ 1]), offset)


def far_hour() -> int:
    """A `backupHour` that comes in about twelve hours."""
    return (time.localtime().tm_hour + 12) % 24


def pass_night(nodes: Nodes) -> str:
    """Lets a day go by, and returns what the first node logs until its backup has ended."""
    log = nodes.all[0].log
    known = len(log.read_text())
    nodes.leap(24 * 60)
    wait_until(
        lambda: any(end in log.read_text()[known:] for end in ("is complete", "backup failed")),
        "the nightly backup ends",
        60,
    )
    return log.read_text()[known:]


@contextmanager
def chatting(folder: Path) -> Iterator[tuple[Node, Chat]]:
    """A node without nightly backups that has a few messages and a file."""
    folder.mkdir()
    nodes = Nodes(folder, 1, backups="off")
    try:
        nodes.start()
        chat = Chat(nodes.all[0].site)
        chat.write(nodes.all[0].site, os.urandom(50_000))
        yield nodes.all[0], chat
    finally:
        nodes.stop()


@contextmanager
def small_disk(folder: Path, size: str) -> Iterator[None]:
    """Meanwhile a folder is a disk of its own."""
    folder.mkdir(exist_ok=True)
    mount = ["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(folder)]
    mounted = subprocess.run(mount, capture_output=True, text=True, check=False)
    if mounted.returncode:
        pytest.skip(f"a small disk cannot be mounted: {mounted.stderr.strip()}")
    try:
        yield
    finally:
        subprocess.run(["umount", folder], check=True)
