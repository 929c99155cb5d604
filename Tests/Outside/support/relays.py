"""Relays, the nodes that let them in, and what can be measured of both."""

import secrets
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from people import Site
from ports import free_port
from servers import BINARIES, Program, Server, Service, wait_until

TOKEN = secrets.token_hex(32)


class Upstream(Server):
    """A node without rate limits that lets in relays with `TOKEN`."""

    def __init__(self, folder: Path, *options: str) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self.token_file = folder / "relay-tokens"
        self.token_file.write_text(f"{TOKEN}\n")
        own = ["--relay-token-file", str(self.token_file), "--rate-limits", "off"]
        super().__init__(folder, *own, *options)
        self.site = self.sites[0]


class Relay(Program):
    """A `magpie relay` without rate limits, which may not have a link yet."""

    def __init__(
        self, parent: Path, upstream: str, *options: str, token: bytes = TOKEN.encode()
    ) -> None:
        self.port = free_port()
        self.site = Site(f"http://127.0.0.1:{self.port}")
        folder = parent / f"relay-{secrets.token_hex(4)}"
        folder.mkdir()
        self.token_file, self.cache = folder / "token", folder / "cache"
        self.token_file.write_bytes(token)
        command = [str(BINARIES / "magpie"), "relay", "--upstream", upstream]
        command += ["--token-file", str(self.token_file), "--cache", str(self.cache)]
        command += ["--listen", f"127.0.0.1:{self.port}", "--rate-limits", "off"]
        super().__init__([*command, *options], folder)

    def await_link(self) -> None:
        """Waits for its first link."""
        assert self.first_line().startswith("ready ")

    def is_ready(self) -> bool:
        """What a balancer finds."""
        return self.site.call("GET", "/readyz").status == 200

    def cache_disk_bytes(self) -> int:
        """What its cache takes on the disk. The file has no name, so `du` would miss it."""
        files = Path(f"/proc/{self.process.pid}/fd").iterdir()
        cached = [file for file in files if file.resolve().is_relative_to(self.cache.resolve())]
        return sum(file.stat().st_blocks * 512 for file in cached)


class Relayed(Service):
    """A node that clients reach only through a relay. Both are stopped by their owners."""

    def __init__(self, node: Upstream, relay: Relay) -> None:
        self.data, self.sites = node.data, [relay.site] * 3


def metric(site: Site, name: str) -> float:
    """The value of a series, named without `magpie_`."""
    text = site.call("GET", "/metrics").body.decode()
    return float(text.split(f"\nmagpie_{name} ")[1].split()[0])


def megabytes(program: Program, field: str) -> int:
    """Its resident memory: `VmRSS` now, or `VmHWM` at the peak."""
    status = Path(f"/proc/{program.process.pid}/status").read_text()
    return int(status.split(f"{field}:")[1].split()[0]) >> 10


def await_log(program: Program, words: str) -> None:
    """Waits until it has logged them."""
    try:
        wait_until(lambda: words in program.log, f"{words!r} in the log")
    except AssertionError as error:
        error.add_note(program.log[-2000:])
        raise


@contextmanager
def stalled(program: Program) -> Iterator[None]:
    """Suspends it, while its connections stay open."""
    program.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        program.process.send_signal(signal.SIGCONT)
