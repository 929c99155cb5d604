#!/usr/bin/env python3
"""What a large group and a busy hour cost one node. Clients and relays run on the same machine.

group    One member writes to a group whose members are all connected: directly, then through two
         relays. A message leaves when everybody has the one before. Only that phase is measured,
         and it includes what the node spends at rest. Members mark nothing unless --readers says
         so. Exit code 1: with relays the node takes more than a third of the processor time.
people   Everybody is connected, is in three groups of ten on average, and sends one message of
         100 bytes and reads two pages a minute; the rates are rounded up to whole numbers a second.
         There is no TLS, and there are no marks, searches or files.

    .venv-outside/bin/python Benchmarks/server/growth_costs.py group
    .venv-outside/bin/python Benchmarks/server/growth_costs.py group --members 200 --messages 10
    .venv-outside/bin/python Benchmarks/server/growth_costs.py people
    .venv-outside/bin/python Benchmarks/server/growth_costs.py people --people 50 --seconds 5
"""

import argparse
import asyncio
import json
import math
import random
import re
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import outside_path  # noqa: F401
from json_socket import JSON_FRAMES
from relays import Relay, Upstream, megabytes, metric
from rooms import Member
from servers import BINARIES, ROOT, Program, processor_seconds, wait_until
from websockets.asyncio.client import ClientConnection, connect

TEXT_BYTES = 100
FOUNDERS_MAX = 1_000
HEARTBEAT_SECONDS = 45
LOG_BYTES = 'log_bytes{kind="records"}'


@contextmanager
def running(folder: Path) -> Iterator[Upstream]:
    """A node with the default memory. Its data outlives it."""
    node = Upstream(folder, "--password-hashing", "weak", "--memory", "512", "--backups", "off")
    try:
        yield node
    finally:
        Program.stop(node)


def sent_bytes(node: Upstream) -> int:
    """The TCP payload that it has sent on the connections that are open now."""
    command = ["ss", "-Htni", "state", "established", f"sport = :{node.port}"]
    table = subprocess.check_output(command, text=True)
    sent, repeated = (
        sum(map(int, re.findall(rf"bytes_{kind}:(\d+)", table))) for kind in ("sent", "retrans")
    )
    return sent - repeated


def settle(node: Upstream) -> float:
    """Waits up to ten seconds for earlier work to end. Returns the share of a core at rest."""
    for _ in range(5):
        before = processor_seconds(node.process)
        time.sleep(2)
        share = (processor_seconds(node.process) - before) / 2
        if share < 0.03:
            break
    return share


async def connect_all(members: list[Member], urls: list[str]) -> list[ClientConnection]:
    """A socket for each, at the URLs in turn."""
    turns = asyncio.Semaphore(32)

    async def sign_in(member: Member, url: str) -> ClientConnection:
        async with turns:
            live = await connect(
                url,
                subprotocols=JSON_FRAMES,
                proxy=None,
                compression=None,
                ping_interval=HEARTBEAT_SECONDS,
                ping_timeout=None,
            )
            await live.send(json.dumps({"auth": {"token": member.token}}))
            for kind in ("hello", "ready"):
                frame = json.loads(await live.recv())
                assert kind in frame, frame
            return live

    return await asyncio.gather(*(sign_in(m, urls[n % len(urls)]) for n, m in enumerate(members)))


async def fan_out(
    node: Upstream, relays: list[Relay], members: list[Member], room: str, plan: argparse.Namespace
) -> float:
    """Prints one row, and returns the node's milliseconds for a message."""
    urls = [relay.site.socket_url for relay in relays] or [node.site.socket_url]
    sockets = await connect_all(members, urls)
    readers = sockets[: len(sockets) * plan.readers // 100]
    rest = await asyncio.to_thread(settle, node)
    bytes_before, start = sent_bytes(node), time.monotonic()
    before = {program: processor_seconds(program.process) for program in (node, *relays)}
    for number in range(plan.messages):
        text = f"Message {number} ".ljust(TEXT_BYTES, "x")
        seq = members[0].say(room, text)
        async with asyncio.timeout(60):
            for live in sockets[1:]:
                while text not in (frame := str(await live.recv())):
                    assert "mark" in json.loads(frame), frame
        for live in readers:
            await live.send(json.dumps({"mark": {"marks": [{"conversation": room, "read": seq}]}}))
    node_ms, *relay_ms = (
        float((processor_seconds(program.process) - earlier) * 1000 / plan.messages)
        for program, earlier in before.items()
    )
    seconds = time.monotonic() - start
    sent = (sent_bytes(node) - bytes_before) / plan.messages
    print(
        f"{'two relays' if relays else 'directly':14}{node_ms:9.2f}{sent:12,.0f}"
        f"{sum(relay_ms):11.2f}{seconds:10.1f}{rest:14.1%}",
        flush=True,
    )
    for live in sockets:
        live.transport.abort()
    return node_ms


def group(folder: Path, plan: argparse.Namespace) -> int:
    """Compares the two ways to the same group."""
    with running(folder) as node, ExitStack() as stack:
        print(f"making a group of {plan.members:,}", file=sys.stderr)
        with ThreadPoolExecutor(16) as pool:
            members = list(pool.map(lambda _: Member(node.site), range(plan.members)))
            room = members[0].group(*members[1:FOUNDERS_MAX])
            list(pool.map(lambda other: members[0].add(room, other), members[FOUNDERS_MAX:]))
        members[-1].await_listed(room)
        print("for a message   node ms  node bytes  relays ms  s in all  node at rest")
        direct = asyncio.run(fan_out(node, [], members, room, plan))
        wait_until(lambda: metric(node.site, "sockets") == 0, "the end of the direct sockets")
        relays = []
        for _ in range(2):
            relays.append(relay := Relay(folder, node.url))
            stack.callback(relay.stop)
            relay.await_link()
        ratio = asyncio.run(fan_out(node, relays, members, room, plan)) / direct
    print(f"With relays the node takes {ratio:.3f} of the processor time.")
    return int(ratio > 1 / 3)


def busy_hour(folder: Path, count: int, seconds: int) -> None:
    """Prints one row. The load outlasts the measurement, so that no socket closes within it."""
    rate = math.ceil(count / 60)
    with running(folder) as node, ExitStack() as stack:
        settle(node)
        command = [str(BINARIES / "magpie-load"), "chat", "--json", "--url", node.url]
        command += [f"--users={count}", f"--conversations={count * 3 // 10}", "--members=10"]
        command += [f"--rate={rate}", f"--pages={math.ceil(count / 30)}", "--sign-ups=16"]
        command += [f"--seconds={seconds + 3}", f"--text-bytes={TEXT_BYTES}"]
        load = Program(command, folder)
        stack.callback(load.stop)

        def has_begun() -> bool:
            assert load.process.poll() is None, load.log
            return metric(node.site, "sockets") >= count

        wait_until(has_begun, "all sockets", 600)
        time.sleep(1)  # The last sockets are still signing in.
        logged, before = metric(node.site, LOG_BYTES), processor_seconds(node.process)
        time.sleep(seconds)
        share = (processor_seconds(node.process) - before) / seconds
        logged = (metric(node.site, LOG_BYTES) - logged) / (rate * seconds)
        memory = f"{megabytes(node, 'VmRSS'):6}{megabytes(node, 'VmHWM'):6}"
        result = json.loads(load.first_line())
        assert load.process.wait(60) == 0, load.log
    p99 = "".join(f"{result[kind]['p99Us'] / 1000:13.1f}" for kind in ("sent", "deliver", "page"))
    print(f"{count:6,}{result['messages']:10,}{share:11.1%}{memory}{logged:11.0f}{p99}", flush=True)


def stored_bytes(folder: Path, messages: int) -> float:
    """What a message adds to the tables and the search index, which a node writes when it stops.

    The texts are words of the manual, since those of `magpie-load` would compress to nothing.
    """

    def size() -> int:
        files = (file for part in ("tree", "search") for file in (node.data / part).rglob("*"))
        return sum(file.stat().st_size for file in files if file.is_file())

    def say(number: int) -> None:
        text = " ".join(random.Random(number).choices(words, k=TEXT_BYTES))[:TEXT_BYTES]
        members[number % 10].at(node.site).say(rooms[number % len(rooms)], text)

    readers = ("develop", "engine", "operate", "use")
    pages = [page for reader in readers for page in ROOT.glob(f"docs/{reader}/*.md")]
    manual = "".join(page.read_text() for page in sorted(pages))
    words = re.findall("[A-Za-z]+", manual)
    with running(folder) as node:
        members = [Member(node.site) for _ in range(10)]
        rooms = [members[0].group(*members[1:]) for _ in range(3)]
    before = size()
    with running(folder) as node, ThreadPoolExecutor(8) as pool:
        list(pool.map(say, range(messages)))
        assert members[0].at(node.site).hits("the")
    return (size() - before) / messages


def people(folder: Path, plan: argparse.Namespace) -> int:
    """Measures each size on a new node."""
    print(
        "people  messages  of a core   MiB  peak  log B/msg  p99 ms sent    delivered         page"
    )
    for number, count in enumerate(plan.people):
        busy_hour(folder / str(number), count, plan.seconds)
    stored = stored_bytes(folder / "disk", plan.stored)
    print(f"The log is reused. A message leaves {stored:.0f} bytes in tables and search index.")
    return 0


def main() -> int:
    """Runs one of the two measurements."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    commands = parser.add_subparsers(dest="command", required=True)
    large, busy = commands.add_parser("group"), commands.add_parser("people")
    large.add_argument("--members", type=int, default=10_000)
    large.add_argument("--messages", type=int, default=30, help="on each of the two ways")
    large.add_argument("--readers", type=int, default=0, help="percent who mark each one as read")
    busy.add_argument("--people", type=int, nargs="+", default=[50, 1_000, 10_000])
    busy.add_argument("--seconds", type=int, default=30, help="of load at each size")
    busy.add_argument("--stored", type=int, default=5_000, help="messages that measure the disk")
    plan = parser.parse_args()
    if plan.command == "group":
        if plan.members < 2 or plan.messages < 1 or not 0 <= plan.readers <= 100:
            parser.error("it takes at least two members, a message, and 0 to 100 percent readers")
    elif min(plan.people) < 10 or plan.seconds < 1 or plan.stored < 100:
        parser.error("it takes at least ten people, a second, and 100 stored messages")
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    with tempfile.TemporaryDirectory(prefix="magpie-growth-") as folder:
        return (group if plan.command == "group" else people)(Path(folder), plan)


if __name__ == "__main__":
    sys.exit(main())
