"""A server keeps to its memory under the worst that clients may do, and serves bystanders."""

import asyncio
import resource

import pytest
from conftest import Serve
from people import Site
from pressure import bystander, flood, seat_in_pairs, stall, write_history
from relays import megabytes, metric
from servers import wait_until

pytestmark = pytest.mark.slow

# Hundreds of passwords at their real cost would take minutes.
OPTIONS = ("--memory", "256", "--password-hashing", "weak")


def allowed_megabytes(sockets: int) -> float:
    """What the manual says to plan for with `memory: 256`."""
    return 295 + sockets * 6_000 / 2**20


def test_thousands_of_phones_stop_reading(serve: Serve) -> None:
    """600 people with five sockets each, after a history that fills memtables and caches."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert hard > 8_000, f"this test needs a hard limit of 8,000 files, not {hard}"
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    server = serve(*OPTIONS)
    site = Site(server.url)
    seats = seat_in_pairs(site, 600)
    asyncio.run(write_history(seats, 20))

    async def stall_until_closed() -> None:
        phones = await stall(seats, sockets=5, head=40)
        wait_until(lambda: metric(site, "sockets") == 1, "only the bystander is left", 120)
        for phone in phones:
            phone.transport.abort()

    with bystander(site) as outcomes:
        asyncio.run(stall_until_closed())
    assert megabytes(server, "VmHWM") < allowed_megabytes(3_000)
    assert set(outcomes) == {"sent"}, outcomes
    assert 'Raise the setting "memory"' in server.log


@pytest.mark.parametrize(("people", "limits"), [(200, "on"), (20, "off")])
def test_many_send_long_messages(serve: Serve, people: int, limits: str) -> None:
    """Messages of 16,000 bytes for 30 seconds, as fast as they are taken."""
    server = serve(*OPTIONS, "--rate-limits", limits)
    site = Site(server.url)
    seats = seat_in_pairs(site, people)
    with bystander(site) as outcomes:
        flooded = asyncio.run(flood(seats, seconds=30))
    assert set(outcomes) == {"sent"}, outcomes
    assert flooded["sent"] * 16_000 > 64 << 20, f"too little to fill the memtables: {flooded}"
    assert not flooded["closed"], "those who read their answers are only slowed down"
    assert megabytes(server, "VmHWM") < allowed_megabytes(people)
