"""Today's programs, run as commands and as servers on the loopback interface."""

import http.client
import os
import socket
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import Self

from ports import free_port
from released_client import request
from released_versions import CLUSTER_URLS, FIRST_PORT, HERE, ROOT

BINARIES = Path(os.environ.get("MAGPIE_BIN", ROOT / ".build" / "release"))


def binary(name: str) -> Path:
    """The path of a program, which must be built."""
    assert (BINARIES / name).exists(), f"there is no {BINARIES / name}; run: Tools/build {name}"
    return BINARIES / name


def run(name: str, *arguments: str | Path) -> str:
    """Runs a program that must succeed, and returns its output."""
    command = [binary(name), *arguments]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, (command, done.stdout, done.stderr)
    return done.stdout


def _is_free(port: int) -> bool:
    with suppress(OSError), socket.create_server(("127.0.0.1", port)):
        return True
    return False


def require_free_cluster_ports() -> None:
    """Fails if another program keeps a port of the stored clusters, since it would get their calls.

    A connection that has ended may hold its port for another minute, so this waits that long.
    """
    end = time.monotonic() + 90
    for node in range(len(CLUSTER_URLS)):
        # Nodes talk to each other 1,000 ports above.
        for port in (FIRST_PORT + node, FIRST_PORT + node + 1_000):
            while not _is_free(port):
                assert time.monotonic() < end, f"port {port} is taken; see: ss -tanp sport {port}"
                time.sleep(0.2)


class Process:
    """A `magpie` that serves at `url`. It ends with its `with` block."""

    def __init__(self, url: str, log: Path, *arguments: str | Path) -> None:
        self.url = url
        self._log = log
        with log.open("ab") as output:
            self._process = subprocess.Popen(
                [binary("magpie"), *arguments], stdout=output, stderr=subprocess.STDOUT
            )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        with suppress(subprocess.TimeoutExpired):
            self.terminate()
        self.kill()

    @property
    def log(self) -> str:
        """The end of what the process wrote."""
        return self._log.read_text(errors="replace")[-1_000:]

    def assert_alive(self) -> None:
        """Fails with the log if the process has ended."""
        assert self._process.poll() is None, f"exit code {self._process.returncode}: {self.log}"

    def await_ready(self, seconds: float = 30, url: str | None = None) -> None:
        """Waits until /readyz answers 200, at the process's own URL unless another is given."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.assert_alive()
            with suppress(OSError, http.client.HTTPException):
                if request("GET", (url or self.url) + "/readyz").status == 200:
                    return
            time.sleep(0.05)
        raise AssertionError(f"{url or self.url} is not ready in {seconds} s: {self.log}")

    def terminate(self) -> int:
        """Sends SIGTERM and returns the exit code."""
        self._process.terminate()
        return self._process.wait(20)

    def kill(self) -> None:
        """Sends SIGKILL and waits for the end."""
        self._process.kill()
        self._process.wait()


def serve(data: Path, *options: str, port: int | None = None) -> Process:
    """Starts a single node without rate limits. It may not be ready yet."""
    address = f"127.0.0.1:{port or free_port()}"
    arguments = ["--data", str(data), "--listen", address, "--rate-limits", "off", *options]
    return Process(f"http://{address}", data.with_suffix(".log"), "serve", *arguments)


def unpack(version: str, name: str, folder: Path) -> None:
    """Copies data that a released version stored into a folder."""
    archive = HERE / version / f"{name}.tar.xz"
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", folder], check=True)


def stored_node(folder: Path, number: int) -> Process:
    """Starts a node of the cluster that was unpacked there. It may not be ready yet."""
    data, url = folder / "three" / f"node-{number}", CLUSTER_URLS[number - 1]
    for settings in (data.with_suffix(".json"), data / "magpie.yaml"):
        if settings.exists():
            text = settings.read_text().replace("@DATA@", str(data.parent))
            settings.write_text(text.replace("\\/", "/"))
    if not data.with_suffix(".json").exists():
        # Nodes that have joined by invitation are started like a single server.
        return serve(data, "--memory", "64", port=FIRST_PORT + number - 1)
    log = folder / f"node-{number}.log"
    return Process(url, log, "serve", "--config", data.with_suffix(".json"))
