"""Loads that fill a server's memory, and a bystander who writes short messages meanwhile."""

import asyncio
import json
import random
import threading
import time
import uuid
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from typing import Any

from json_socket import JSON_FRAMES
from people import Person, Site
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed

Seat = tuple[Person, str]
"""A person, and the conversation in which they write."""


@cache
def long_texts() -> list[str]:
    """Texts of 16,000 bytes. Their words are as unevenly used as those of a language."""
    chance = random.Random(1)
    letters = "abcdefghijklmnopqrstuvwxyz"
    words = ["".join(chance.choices(letters, k=chance.randint(2, 10))) for _ in range(50_000)]
    weights = [1 / rank for rank in range(1, len(words) + 1)]
    return [" ".join(chance.choices(words, weights, k=4_000))[:16_000] for _ in range(200)]


def seat_in_pairs(site: Site, count: int) -> list[Seat]:
    """New people, two in each conversation."""
    seats: list[Seat] = []
    for _ in range(count // 2):
        ada, ben = Person(site), Person(site)
        room = ada.direct(ben)
        seats += [(ada, room), (ben, room)]
    return seats


async def answer(live: ClientConnection) -> dict[str, Any]:
    """The next frame that answers a request."""
    while True:
        frame: dict[str, Any] = json.loads(await live.recv())
        if "id" in frame:
            return frame


async def sign_in(person: Person) -> ClientConnection:
    """A new socket of a person."""
    live = await connect(
        person.site.socket_url,
        subprotocols=JSON_FRAMES,
        proxy=None,
        ping_interval=None,
        open_timeout=120,
    )
    await live.send(json.dumps({"id": "auth", "auth": {"token": person.token}}))
    assert "ready" in await answer(live)
    return live


async def send_long(live: ClientConnection, room: str) -> None:
    """Sends a long message without waiting for its answer."""
    message = {"conversation": room, "cid": str(uuid.uuid4()), "text": random.choice(long_texts())}
    await live.send(json.dumps({"id": "send", "send": message}))


async def write_history(seats: list[Seat], count: int) -> None:
    """Has everybody write so many long messages, a few people at a time."""
    gate = asyncio.Semaphore(8)

    async def write(person: Person, room: str) -> None:
        async with gate, await sign_in(person) as live:
            for _ in range(count):
                await send_long(live, room)
                assert "sent" in (frame := await answer(live)), frame

    await asyncio.gather(*(write(*seat) for seat in seats))


async def stall(seats: list[Seat], sockets: int, head: int) -> list[ClientConnection]:
    """Opens sockets that ask for six pages each and stop reading, as phones in a tunnel do."""
    phones = [(await sign_in(person), room) for person, room in seats for _ in range(sockets)]
    for live, room in phones:
        live.transport.pause_reading()
        for page in range(6):
            pull = {"conversation": room, "before": head - page}
            await live.send(json.dumps({"id": "pull", "pull": pull}))
    return [live for live, _ in phones]


async def flood(seats: list[Seat], seconds: float) -> Counter[str]:
    """Has everybody send long messages as fast as they may, and counts the outcomes."""
    outcomes: Counter[str] = Counter()

    async def send(live: ClientConnection, room: str, end: float) -> None:
        unanswered, wait = 0, 0.0
        with suppress(ConnectionClosed):
            while unanswered or time.monotonic() < end:
                if unanswered < 60 and time.monotonic() < end and not (wait and unanswered):
                    await asyncio.sleep(wait)
                    await send_long(live, room)
                    unanswered, wait = unanswered + 1, 0
                    continue
                error = (await answer(live)).get("error", {})
                outcomes[error.get("code", "sent")] += 1
                unanswered, wait = unanswered - 1, int(error.get("retryAfterMs", 0)) / 1_000
            return
        outcomes["closed"] += 1

    sockets = [(await sign_in(person), room) for person, room in seats]
    end = time.monotonic() + seconds
    await asyncio.gather(*(send(live, room, end) for live, room in sockets))
    for live, _ in sockets:
        live.transport.abort()
    return outcomes


@contextmanager
def bystander(site: Site) -> Iterator[Counter[str]]:
    """Writes short messages within the rate limit, by socket and by HTTP, and counts the fates."""
    (person, room), _ = seat_in_pairs(site, 2)
    live, is_over = person.connect(), threading.Event()
    outcomes: Counter[str] = Counter()

    def write() -> None:
        try:
            while not is_over.wait(0.4):
                outcomes[live.attempt("send", conversation=room, text="Still there?")] += 1
                path, body = f"/v1/conversations/{room}/entries", {"text": "Yes."}
                status = site.call("POST", path, body, token=person.token).status
                outcomes["sent" if status == 201 else str(status)] += 1
        except (OSError, ConnectionClosed) as problem:
            outcomes[repr(problem)] += 1

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield outcomes
    finally:
        is_over.set()
        writer.join()
        live.close()
