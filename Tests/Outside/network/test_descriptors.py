"""Many sockets under small limits of open files."""

import asyncio
import json
import resource
import socket

import aiohttp
import pytest
from conftest import Serve
from people import LiveSocket, Person, Site
from raw import split
from servers import BINARIES, Server, output, wait_until

pytestmark = pytest.mark.slow

SOCKETS, PEOPLE = 5_000, 100
TEXT = "a word that is long enough to fill a memtable " * 300


async def sign_in_and_ping(url: str, tokens: list[str], count: int) -> int:
    """Holds that many sockets at once, then pings on each; how many answered."""
    gate = asyncio.Semaphore(64)

    async def open_one(
        session: aiohttp.ClientSession, token: str
    ) -> aiohttp.ClientWebSocketResponse:
        async with gate:
            live = await session.ws_connect(url, protocols=["magpie.v1.json"])
            assert "hello" in await live.receive_json(timeout=20)
            await live.send_str(json.dumps({"id": "1", "auth": {"token": token}}))
            while (await live.receive_json(timeout=20)).get("id") != "1":
                pass
            return live

    async def ping(live: aiohttp.ClientWebSocketResponse) -> bool:
        await live.send_str(json.dumps({"id": "2", "ping": {}}))
        while "pong" not in (frame := await live.receive_json(timeout=60)):
            assert "closing" not in frame, frame
        return True

    async with aiohttp.ClientSession(connector=aiohttp.TCPConnector(limit=0)) as session:
        opening = (open_one(session, tokens[n % len(tokens)]) for n in range(count))
        sockets = await asyncio.gather(*opening)
        return sum(await asyncio.gather(*map(ping, sockets)))


def write_until_flush(server: Server, room: str, live: LiveSocket) -> None:
    """Sends text until a table appears on the disk."""
    before = set(server.data.rglob("*.sst"))
    for _ in range(3_000):
        live.write(room, TEXT)
        if set(server.data.rglob("*.sst")) - before:
            return
    raise AssertionError("no table was written")


def test_five_thousand_sockets(serve: Serve) -> None:
    """A soft limit of 1,024 is no limit while the hard one allows more."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert hard > 2 * SOCKETS, f"this test needs a hard limit of {2 * SOCKETS} files, not {hard}"
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    server = serve("--rate-limits", "off", descriptors=f"1024:{hard}")
    site = Site(server.url)
    people = [Person(site) for _ in range(PEOPLE)]
    room = people[0].direct(people[1])
    tokens = [person.token for person in people]

    async def all_of_it() -> int:
        return await asyncio.wait_for(sign_in_and_ping(site.socket_url, tokens, SOCKETS), 240)

    assert asyncio.run(all_of_it()) == SOCKETS
    write_until_flush(server, room, people[0].connect())


def ask_and_stay(port: int, request: bytes) -> tuple[socket.socket, bytes]:
    """Makes a request and leaves its connection open."""
    connection = socket.create_connection(("127.0.0.1", port), timeout=10)
    connection.sendall(request)
    received = b""
    while b"\r\n\r\n" not in received:
        part = connection.recv(65_536)
        assert part, f"closed without an answer, after {received!r}"
        received += part
    return connection, received


def test_beyond_the_hard_limit(serve: Serve) -> None:
    """Further clients are told so, and the operator why. Everybody else notices nothing."""
    server = serve("--rate-limits", "off", descriptors="300:300")
    site = Site(server.url)
    ada = Person(site)
    room, live = ada.direct(Person(site)), ada.connect()
    request = b"GET /v1/registration HTTP/1.1\r\nHost: localhost\r\n\r\n"
    crowd = [ask_and_stay(server.port, request) for _ in range(400)]
    try:
        statuses = [split(answer)[0] for _, answer in crowd]
        accepted = statuses.count(200)
        assert 50 < accepted < 300
        assert statuses == [200] * accepted + [503] * (400 - accepted)
        refusal = site.call("GET", "/v1/me")
        assert refusal.status == 503
        assert len(refusal.json()["detail"].split()) > 3, "a refusal should be a sentence"
        for path in ("/healthz", "/readyz", "/metrics", "/status"):
            assert site.call("GET", path).status == 200, path
        assert "LimitNOFILE=" in server.log
        access = ("--url", server.url, "--token-file", server.data / "operator-token")
        assert "LimitNOFILE=" in output(BINARIES / "magpie", "admin", "server", *access)
        write_until_flush(server, room, live)
    finally:
        for connection, _ in crowd:
            connection.close()
    wait_until(lambda: site.call("GET", "/v1/me").status == 401, "room for others again")
    assert server.process.poll() is None
