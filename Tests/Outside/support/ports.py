"""Loopback ports for the servers that tests start."""

import socket
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from itertools import cycle, islice, product


@cache
def _own_ports() -> Iterator[int]:
    """A range that no other test process uses, nor the range 1,000 above it.

    It lies below the kernel's ephemeral ports. One of those could go to any outgoing connection
    before its server has started, or while that server is down.
    """
    claim = socket.socket(socket.AF_UNIX)
    # The stored clusters of Tests/Released have ports from 18,000 to 19,999.
    thousands = [*range(12_000, 18_000, 2_000), *range(20_000, 30_000, 2_000)]
    for thousand, offset in product(thousands, range(0, 1_000, 250)):
        first = thousand + offset
        with suppress(OSError):
            claim.bind(f"\0magpie-test-ports-{first}")
            claim.detach()  # The claim lasts as long as this process.
            return cycle(range(first, first + 250))
    raise AssertionError("too many test processes run at once")


def free_port() -> int:
    """A loopback port that nobody has."""
    for port in islice(_own_ports(), 250):
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    raise AssertionError("all ports of this test process are taken")


def free_ports(count: int) -> range:
    """Free ports in a row. Nodes talk to each other 1,000 ports higher, so those are free too."""
    row: list[int] = []
    # Two rounds also find the row in whose middle the first round began.
    for _ in range(500):
        port = free_port()
        try:
            socket.create_server(("127.0.0.1", port + 1_000)).close()
        except OSError:
            continue
        row = [*row, port] if row[-1:] == [port - 1] else [port]
        if len(row) == count:
            return range(row[0], port + 1)
    raise AssertionError(f"this test process has no {count} free ports in a row")
