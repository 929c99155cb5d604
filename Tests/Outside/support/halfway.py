"""Kills a command at a chosen step, damages data, and tells whether a folder has changed."""

import hashlib
import http.client
import select
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum
from pathlib import Path

from keeping import ENVIRONMENT, Word, begin, finish
from nodes import Node
from servers import BINARIES

# Whatever a command makes lasting, it puts in place by a rename.
KILLER = """
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

int rename(const char *from, const char *to) {
    static _Atomic int count;
    if (++count == atoi(getenv("KILL_AT_RENAME"))) raise(SIGKILL);
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
"""


def killing(folder: Path, step: int) -> dict[str, str]:
    """The environment that kills a program before its rename number `step`."""
    library = folder / "killer.so"
    if not library.exists():
        build = ["clang", "-shared", "-fPIC", "-xc", "-", "-o", str(library)]
        subprocess.run(build, input=KILLER, text=True, check=True)
    return {"LD_PRELOAD": str(library), "KILL_AT_RENAME": str(step)}


def is_killed(folder: Path, step: int, *words: Word) -> bool:
    """Runs magpie, and kills it before its rename number `step`. False if it ends well first."""
    ended = subprocess.run(
        [BINARIES / "magpie", *words],
        env=ENVIRONMENT | killing(folder, step),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=300,
        check=False,
    )
    assert ended.returncode in (0, -signal.SIGKILL), ended
    return ended.returncode != 0


class Kill(Enum):
    """Who dies while `magpie admin` asks for its change, and when."""

    COMMAND_BEFORE_REQUEST = "the command, before its request arrives"
    COMMAND_BEFORE_ANSWER = "the command, before the answer arrives"
    SERVER_BEFORE_ANSWER = "the server, before its answer arrives"


def interrupt(node: Node, kill: Kill, *words: str) -> str:
    """What `magpie admin` says through a proxy that kills at the first request that is no GET.

    A server that was killed runs again afterwards.
    """
    with socket.create_server(("127.0.0.1", 0)) as proxy:
        url, token = f"http://127.0.0.1:{proxy.getsockname()[1]}", node.data / "operator-token"
        command = begin("admin", *words, "--yes", "--url", url, "--token-file", token)
        try:
            with _await_change(proxy, command, node) as change:
                if kill is not Kill.COMMAND_BEFORE_REQUEST:
                    answer = _exchange(node, change)
                    assert answer.startswith(b"HTTP/1.1 2"), answer
                if kill is not Kill.SERVER_BEFORE_ANSWER:
                    command.kill()
                    return finish(command, -signal.SIGKILL)
                node.kill()
            said = finish(command, 1)
        finally:
            command.kill()
    node.restart()
    return said


@contextmanager
def _await_change(
    proxy: socket.socket, command: subprocess.Popen[str], node: Node
) -> Iterator[bytes]:
    """Passes the survey on. Gives the request after it, and hangs up on that without an answer."""
    while True:
        while not select.select([proxy], [], [], 0.1)[0]:
            assert command.poll() is None, f"it asked for no change: {command.communicate()[0]}"
        with proxy.accept()[0] as caller, caller.makefile("rb") as stream:
            request = stream.readline()
            headers = http.client.parse_headers(stream)
            # This proxy takes one request a connection, and says so to both ends.
            headers["connection"] = "close"
            request += "".join(f"{name}: {text}\r\n" for name, text in headers.items()).encode()
            body = stream.read(int(headers.get("content-length", 0)))
            request += b"\r\n" + body
            # A question that names somebody travels in the body of a POST.
            if not request.startswith(b"GET ") and not body.startswith(b"GET "):
                yield request
                return
            answer = _exchange(node, request)
            caller.sendall(answer.replace(b"\r\n", b"\r\nconnection: close\r\n", 1))


def _exchange(node: Node, request: bytes) -> bytes:
    with socket.create_connection(("127.0.0.1", node.port), timeout=60) as server:
        server.sendall(request)
        with server.makefile("rb") as stream:
            return stream.read()


def digest(folder: Path) -> dict[Path, str]:
    """A hash of each file below a folder that holds data."""
    return {
        path.relative_to(folder): hashlib.sha256(path.read_bytes()).hexdigest()
        for path in folder.rglob("*")
        if path.is_file() and path.name != "LOCK" and not path.name.startswith("ballast")
    }


def flip(file: Path, offset: int = 20) -> None:
    """Damages one byte."""
    content = bytearray(file.read_bytes())
    content[offset] ^= 1
    file.write_bytes(content)


def stop(node: Node) -> None:
    """Stops a node in order, so that its rows are in tables."""
    assert node.process
    node.process.terminate()
    node.process.wait(120)
    node.kill()


def largest_table(data: Path, besides: Path | None = None) -> Path:
    """The largest that a stopped node's manifest lists. A stop during a merge leaves others."""
    listed = subprocess.check_output([BINARIES / "magpie-dump", "db", "lsm", data], text=True)
    tables = [table for table in data.glob("tree/*.sst") if table.name in listed]
    own = [table for table in tables if not (besides and (besides / "tree" / table.name).exists())]
    return max(own, key=lambda table: table.stat().st_size)


@contextmanager
def damaged(node: Node) -> Iterator[Path]:
    """Meanwhile, the first messages in the node's largest table cannot be read."""
    stop(node)
    table = largest_table(node.data)
    sound = table.read_bytes()
    table.write_bytes(sound[:20] + bytes([sound[20] ^ 1]) + sound[21:])
    node.restart()
    yield table
    stop(node)
    table.write_bytes(sound)
    node.restart()
