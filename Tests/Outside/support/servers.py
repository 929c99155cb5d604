"""The magpie under test: on a free loopback port, in a folder of its own, ended by its id."""

import os
import selectors
import shutil
import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

from people import Site
from ports import free_ports

ROOT = Path(__file__).resolve().parents[3]
BINARIES = Path(os.environ.get("MAGPIE_BIN", ROOT / ".build" / "release"))
RULES = ROOT / "Tools" / "packaging" / "prometheus-rules.yaml"


def wait_until(condition: Callable[[], bool], what: str, seconds: float = 30) -> None:
    """Looks again and again, and fails with `what` when it never becomes true."""
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, f"{what}: not in {seconds} s"
        time.sleep(0.05)


def await_acquainted(site: Site) -> None:
    """Waits until a node has heard that all nodes serve, which they tell it once a second."""

    def knows_all() -> bool:
        return all(node["ready"] for node in site.call("GET", "/status").json()["nodes"])

    wait_until(knows_all, f"{site.url} knows that all serve")


def listens(port: int) -> bool:
    """Whether somebody accepts connections there."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def processor_seconds(process: subprocess.Popen[bytes]) -> float:
    """User and system time of all its threads, by the clock that clock_getcpuclockid(3) names."""
    return time.clock_gettime(~process.pid << 3 | 2)


class Program:
    """A process whose output goes to a file."""

    def __init__(self, command: list[str], folder: Path) -> None:
        self.log_file = folder / f"{Path(command[0]).name}.log"
        with self.log_file.open("ab") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log
            )

    @property
    def log(self) -> str:
        """What it wrote on standard error."""
        return self.log_file.read_text(errors="replace")

    def first_line(self, seconds: float = 60) -> str:
        """What it says first on standard output; fails when it ends instead."""
        assert self.process.stdout
        with selectors.DefaultSelector() as selector:
            selector.register(self.process.stdout, selectors.EVENT_READ)
            assert selector.select(seconds), f"nothing was said in {seconds} s: {self.log[-2000:]}"
        line = self.process.stdout.readline().decode()
        assert line, f"it ended with {self.process.wait()}: {self.log[-2000:]}"
        return line

    def wait_for(self, port: int, errors: Path) -> None:
        """Until it accepts connections there; fails with what it says when it doesn't."""
        end = time.monotonic() + 20
        while not listens(port):
            if self.process.poll() is not None or time.monotonic() > end:
                said = errors.read_text() if errors.exists() else ""
                raise AssertionError(f"{self.log_file.stem} does not listen: {self.log}{said}")
            time.sleep(0.05)

    def stop(self) -> None:
        """Ends it, at the latest after ten seconds."""
        self.process.terminate()
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        if self.process.stdout:
            self.process.stdout.close()


class Service(Program):
    """Magpie on `count` nodes: three ways in, and the data directory of the first."""

    sites: list[Site]
    data: Path
    count = 1

    @property
    def operator_token(self) -> str:
        """The token for /admin."""
        file = self.data / "operator-token"
        wait_until(file.exists, "the operator's token")
        return file.read_text().strip()


class Server(Service):
    """A node alone. `descriptors` are its limits of open files, SOFT:HARD as prlimit takes them.

    Unless its options say otherwise, people can sign up through proxies and relays too.
    """

    registration: tuple[str, ...] = ("--registration", "open")

    def __init__(self, folder: Path, *options: str, descriptors: str | None = None) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.data = folder / "data"
        command = [str(BINARIES / "magpie"), "serve", "--data", str(self.data)]
        command += ["--listen", "127.0.0.1:0", "--memory", "64", *options]
        if not {"--registration", "--config"} & set(options):
            command += self.registration
        if descriptors:
            command = ["prlimit", f"--nofile={descriptors}", *command]
        super().__init__(command, folder)
        word, self.url = self.first_line().split()
        assert word == "ready"
        self.port = urlsplit(self.url).port or 0
        self.sites = [Site(self.url)] * 3

    def stop(self) -> None:
        """Ends it and removes its data."""
        super().stop()
        shutil.rmtree(self.data, ignore_errors=True)


class Cluster(Service):
    """Three nodes on this machine."""

    count = 3

    def __init__(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.data = folder / "node-1"
        first = free_ports(3)[0]
        command = [str(BINARIES / "magpie"), "cluster", "--nodes", "3", "--rate-limits", "off"]
        command += ["--shards", "4"]
        super().__init__([*command, "--data", str(folder), "--port", str(first)], folder)
        while not self.first_line().startswith("ready"):
            pass
        self.sites = [Site(f"http://127.0.0.1:{first + node}") for node in range(3)]
        for site in self.sites:
            await_acquainted(site)


def output(*command: object) -> str:
    """Runs a program that must succeed, and returns what it prints."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def magpie(*words: str | Path) -> None:
    """A command that succeeds."""
    done = subprocess.run([BINARIES / "magpie", *words], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
