"""A cluster whose nodes can be killed, wiped and given another time, each by itself."""

import atexit
import functools
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from node_process import FAKETIME, NodeProcess
from people import Site
from ports import free_port
from servers import BINARIES, await_acquainted, listens, wait_until

REAL_TIMERS = """
#include <sys/syscall.h>
#include <unistd.h>
int timerfd_settime(int timer, int flags, const void *value, void *before) {
    return syscall(SYS_timerfd_settime, timer, flags, value, before);
}
"""


@functools.cache
def real_timers() -> Path:
    """A library that keeps faketime away from timers.

    faketime shifts even the deadlines of monotonic timers. With a clock that is ahead they fire at
    once, and libdispatch fills a core by setting them again.
    """
    library = Path(tempfile.mkdtemp(prefix="magpie-timers-"), "timers.so")
    atexit.register(shutil.rmtree, library.parent)
    command = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", str(library)]
    subprocess.run(command, input=REAL_TIMERS, text=True, check=True)
    return library


class Node(NodeProcess):
    """A node on free loopback ports, and what tests ask of it."""

    def __init__(self, folder: Path, number: int) -> None:
        super().__init__(folder, number, BINARIES / "magpie")
        self.port, self.peer_port = free_port(), free_port()
        self.site = Site(f"http://127.0.0.1:{self.port}")
        self.clock = folder / "clock"
        self.settings["listen"] = f"127.0.0.1:{self.port}"
        self.variables: dict[str, str] = {}
        self.has_real_clock = False

    def clock_variables(self) -> dict[str, str]:
        """The environment that gives a process this node's clock."""
        assert FAKETIME, "install Debian's faketime"
        return {
            "LD_PRELOAD": f"{real_timers()} {FAKETIME}",
            "FAKETIME_TIMESTAMP_FILE": str(self.clock),
            "FAKETIME_CACHE_DURATION": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        }

    def start(self) -> None:
        """Starts it, without waiting."""
        self.launch(({} if self.has_real_clock else self.clock_variables()) | self.variables)

    def await_ready(self) -> None:
        """Waits until it serves."""

        def is_ready() -> bool:
            assert self.is_running(), "it has ended"
            return listens(self.port) and self.site.call("GET", "/readyz").status == 200

        try:
            wait_until(is_ready, f"node {self.number} is ready", 120)
        except (AssertionError, ConnectionError) as error:
            error.add_note(self.log.read_text()[-2000:])
            raise

    def await_acquainted(self) -> None:
        """Waits until it has heard that all nodes serve. Until then, it names other home nodes."""
        await_acquainted(self.site)

    def restart(self, *, wiped: bool = False) -> None:
        """Kills it and waits until it serves again, perhaps with an empty disk."""
        self.kill()
        if wiped:
            shutil.rmtree(self.data)
        self.start()
        self.await_ready()

    def admin(self, *words: str) -> subprocess.CompletedProcess[str]:
        """What `magpie admin` says about it."""
        access = ["--url", self.site.url, "--token-file", str(self.data / "operator-token")]
        command = [str(BINARIES / "magpie"), "admin", *words, *access]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=900)

    def read(self, path: str) -> Any:
        """What its operator is told there. The token may change meanwhile, when a node goes."""
        answers = []

        def is_let_in() -> bool:
            token = (self.data / "operator-token").read_text().strip()
            answers.append(self.site.call("GET", path, token=token))
            return answers[-1].status != 401

        wait_until(is_let_in, "the operator's token is taken")
        assert answers[-1].status == 200, (path, answers[-1])
        return answers[-1].json()

    def media(self) -> dict[str, int]:
        """The figures of its files in /status."""
        return {name: int(value) for name, value in self.read("/status")["media"].items()}

    def await_filled(self, seconds: float = 60) -> None:
        """Waits until it has every file."""

        def is_filled() -> bool:
            media = self.media()
            return media["compared"] == 1 and media["missingFiles"] == 0

        wait_until(is_filled, f"node {self.number} has every file", seconds)

    def volumes(self) -> list[Path]:
        """The files that hold uploads."""
        folder = self.data / "blobs"
        return sorted([*folder.glob("*.volume"), *folder.glob("*.upload")])

    def volume_bytes(self) -> int:
        """What they take together."""
        du = subprocess.run(["du", "-sb", self.data / "blobs"], capture_output=True, check=False)
        return int(du.stdout.split()[0])

    def holds(self, content: bytes) -> bool:
        """Whether some bytes, within one page, stand in its volumes."""
        found = subprocess.run(
            ["grep", "-rqsF", content, self.data / "blobs"], env={"LC_ALL": "C"}, check=False
        )
        return found.returncode == 0

    def peak_megabytes(self) -> int:
        """The most memory that its process has had."""
        assert self.process
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0]) >> 10


class Nodes:
    """One node or several, with one clock."""

    def __init__(self, folder: Path, count: int = 3, **settings: object) -> None:
        self.all = [Node(folder, number + 1) for number in range(count)]
        self.minutes = 0
        self.leap(0)
        members = [
            {"number": node.number, "peer": f"127.0.0.1:{node.peer_port}", "url": node.site.url}
            for node in self.all
        ]
        for node in self.all:
            # Several shards, so that several nodes lead.
            node.settings |= {"shards": 4} | settings
            if count > 1:
                node.settings["cluster"] = {"name": "test", "number": node.number, "nodes": members}

    def start(self) -> None:
        """Starts all and waits until each knows that all serve."""
        for node in self.all:
            node.start()
        for node in self.all:
            node.await_ready()
        for node in self.all:
            node.await_acquainted()

    def stop(self) -> None:
        """Ends all and removes their data."""
        for node in self.all:
            node.kill()
            shutil.rmtree(node.data, ignore_errors=True)

    def leap(self, minutes: int) -> None:
        """Sets the clock of all nodes ahead."""
        self.minutes += minutes
        new = self.all[0].clock.with_suffix(".new")
        new.write_text(f"+{self.minutes}m\n")
        new.replace(self.all[0].clock)


@contextmanager
def frozen(node: Node) -> Iterator[None]:
    """The node's sockets stay open, and it answers nothing."""
    assert node.process
    node.process.send_signal(signal.SIGSTOP)
    os.waitpid(node.process.pid, os.WUNTRACED)
    try:
        yield
    finally:
        if node.process:
            node.process.send_signal(signal.SIGCONT)
