#!/usr/bin/env python3
"""How quick a server is for others while one user, or one address, does its worst.

Starts a server with its usual limits, lets 40 users write and read, and measures the 99th percentile
of both beside each kind of flood and without it, in turns. Exit code 1: a flood more than doubles
one of them in the median. Floods run at the lowest priority, since they share this machine with the
server; each has run for some seconds before it counts.

    .venv-outside/bin/python Benchmarks/server/neighbours.py
    .venv-outside/bin/python Benchmarks/server/neighbours.py --rounds 3 pages frames
"""

import argparse
import base64
import json
import os
import secrets
import statistics
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from socket import create_connection
from typing import Any

import outside_path  # noqa: F401
from people import PASSWORD, Person, Site
from servers import BINARIES, Server

ELSEWHERE = "203.0.113.9"
SOCKETS = 64
WARM_UP_SECONDS = 6
# For wrk: all connections ask at the same moment, every two seconds.
VOLLEY = """
function delay()
    local file = io.open("/proc/uptime")
    local now = file:read("*n") * 1000
    file:close()
    return 2000 - now % 2000
end
"""


def load(site: Site, seconds: int) -> dict[str, float]:
    """The 99th percentiles of 100 sends and 100 pages a second, in milliseconds."""
    command = [str(BINARIES / "magpie-load"), "chat", "--url", site.url, "--json", "--users", "40"]
    command += ["--conversations", "20", "--members", "4", "--pages", "100"]
    command += ["--tag", secrets.token_hex(4)]
    done = subprocess.run(
        [*command, "--seconds", str(seconds)], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr[-2000:]
    result = json.loads(done.stdout)
    return {"sent": result["sent"]["p99Us"] / 1000, "page": result["page"]["p99Us"] / 1000}


def wrk(site: Site, path: str, *headers: str, script: str | None = None) -> list[str]:
    """A flood of HTTP requests by 64 connections."""
    command = ["nice", "-n", "19", "wrk", "-t", "1", "-c", str(SOCKETS), "-d", "1h"]
    for header in headers:
        command += ["-H", header]
    if script:
        command += ["-s", script]
    return [*command, site.url + path]


def frame(body: dict[str, Any]) -> bytes:
    """A WebSocket frame of a client, under a mask of zeros."""
    payload = json.dumps(body).encode()
    assert len(payload) < 65_536
    length = bytes([0x80 | len(payload)]) if len(payload) < 126 else b""
    return b"\x81" + (length or b"\xfe" + len(payload).to_bytes(2, "big")) + b"\0\0\0\0" + payload


def send_frames(url: str, token: str, conversation: str) -> None:
    """As many frames as 64 sockets of one user may send, of those that cost others most."""
    host, port = url.removeprefix("http://").split(":")
    os.nice(19)
    key = base64.b64encode(secrets.token_bytes(16)).decode()
    upgrade = (
        f"GET /v1/ws HTTP/1.1\r\nHost: {host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        f"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {key}\r\n\r\n"
    ).encode()
    kinds: list[dict[str, Any]] = [
        {"typing": {"conversation": conversation}},
        {"pull": {"conversation": conversation, "limit": 200}},
        {"mark": {"marks": [{"conversation": conversation, "read": "1"}]}},
        {"search": {"q": "word"}},
        {"ping": {}},
    ]
    batch = b"".join(frame({"id": str(number), **kinds[number % 5]}) for number in range(60))
    with ExitStack() as stack:
        sockets = []
        for _ in range(SOCKETS):
            socket = stack.enter_context(create_connection((host, int(port))))
            socket.sendall(upgrade)
            socket.recv(4096)
            socket.sendall(frame({"auth": {"token": token}}))
            socket.setblocking(False)
            sockets.append(socket)
        while True:
            end = time.monotonic() + 1
            for socket in list(sockets):
                try:
                    socket.send(batch)
                except BlockingIOError:
                    pass
                except OSError:
                    sockets.remove(socket)
            while time.monotonic() < end:
                for socket in sockets:
                    try:
                        socket.recv(1 << 20)
                    except OSError:
                        continue
                time.sleep(0.01)


def floods(site: Site, folder: Path) -> dict[str, Callable[[], list[str]]]:
    """What one who wants to harm others can do, by name."""
    eve = Person(site)
    friend = Person(site)
    pair = eve.direct(friend)
    for number in range(50):
        body = {"cid": str(uuid.uuid4()), "text": f"word {number} " * 100}
        site.call("POST", f"/v1/conversations/{pair}/entries", body, token=eve.token)
    token = f"Authorization: Bearer {eve.token}"
    stranger = f"X-Forwarded-For: {ELSEWHERE}"
    guess = folder / "guess.lua"
    wrong = json.dumps({"username": friend.name, "password": "not the password"})
    guess.write_text(
        f"wrk.method = 'POST'\nwrk.body = '{wrong}'\n"
        "wrk.headers['Content-Type'] = 'application/json'\n"
    )
    title = folder / "title.lua"
    title.write_text(
        "wrk.method = 'PATCH'\nwrk.body = '{\"title\":\"x\"}'\n"
        "wrk.headers['Content-Type'] = 'application/json'\n"
    )
    volley = folder / "volley.lua"
    volley.write_text(VOLLEY)
    group = site.call(
        "POST", "/v1/conversations", {"kind": "GROUP", "title": "t"}, token=eve.token
    ).json()["id"]
    script = [sys.executable, __file__, "--send-frames", site.url, eve.token, pair]
    page = f"/v1/conversations/{pair}/entries?limit=200"
    return {
        "pages": lambda: wrk(site, page, token),
        "searches": lambda: wrk(site, "/v1/search?q=word", token),
        "page-volleys": lambda: wrk(site, page, token, script=str(volley)),
        "search-volleys": lambda: wrk(site, "/v1/search?q=word", token, script=str(volley)),
        "titles": lambda: wrk(site, f"/v1/conversations/{group}", token, script=str(title)),
        "frames": lambda: script,
        "strangers": lambda: wrk(site, "/", stranger),
        "guesses": lambda: wrk(site, "/v1/sessions", stranger, script=str(guess)),
    }


def compare(site: Site, flood: list[str], rounds: int, seconds: int) -> dict[str, list[float]]:
    """How many times as long sends and pages take beside the flood, in each round."""
    ratios: dict[str, list[float]] = {"sent": [], "page": []}
    for _ in range(rounds):
        quiet = load(site, seconds)
        process = subprocess.Popen(flood, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            time.sleep(WARM_UP_SECONDS)
            busy = load(site, seconds)
            if process.poll() is not None:
                sys.exit(f"the flood ended by itself; is wrk installed? {' '.join(flood)}")
        finally:
            process.kill()
            process.wait()
        for what, times in ratios.items():
            times.append(busy[what] / quiet[what])
        print(f"    quiet {quiet}, beside the flood {busy} ms", file=sys.stderr)
    return ratios


def sign_in_all(site: Site, count: int) -> None:
    """A school comes to work: all from one address, all at once."""
    headers = {"X-Forwarded-For": ELSEWHERE}
    with ThreadPoolExecutor(16) as pool:
        names = list(pool.map(lambda _: Person(site).name, range(count)))
        start = time.monotonic()
        answers = list(pool.map(lambda name: site.sign_in(name, PASSWORD, headers).status, names))
    seconds = time.monotonic() - start
    refused = sum(status != 201 for status in answers)
    print(f"{count} sign-ins from one address: {seconds:.0f} s, {refused} refused")
    assert refused == 0 and seconds < 300


def main() -> int:
    """Runs what was asked for."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("floods", nargs="*", help="some of the floods; all when none is named")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=5, help="of each measurement")
    parser.add_argument("--sign-ins", type=int, default=500)
    parser.add_argument("--send-frames", nargs=3, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.send_frames:
        send_frames(*arguments.send_frames)
    is_bad = False
    # In memory: how long this machine's disk takes for a sync is another question.
    with tempfile.TemporaryDirectory(prefix="magpie-neighbours-", dir="/dev/shm") as name:
        server = Server(Path(name))
        try:
            site = Site(server.url)
            known = floods(site, Path(name))
            for flood in arguments.floods or known:
                print(f"{flood}:", file=sys.stderr)
                ratios = compare(site, known[flood](), arguments.rounds, arguments.seconds)
                medians = {what: statistics.median(times) for what, times in ratios.items()}
                is_bad = is_bad or max(medians.values()) > 2
                print(f"{flood}: sent x{medians['sent']:.2f}, page x{medians['page']:.2f}")
            if arguments.sign_ins:
                sign_in_all(site, arguments.sign_ins)
        finally:
            server.stop()
    return 1 if is_bad else 0


if __name__ == "__main__":
    sys.exit(main())
