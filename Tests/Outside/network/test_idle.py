"""Who is quiet stays connected, whatever the pings of the library, also behind proxies."""

import asyncio
import json
from pathlib import Path

import pytest
import websockets
from conftest import Keep
from json_socket import JSON_FRAMES
from people import Person, Site
from proxies import Certificate
from proxy_blocks import start_proxies
from servers import Server

SECONDS = 125
INTERVALS = [5, 10, 15, 20, 25, 30, 40, 50]


async def stay(site: Site, token: str, interval: float | None) -> str:
    """Signs in and does nothing; what became of it. Without an interval the library sends no pings,
    and the protocol's own comes after 70 s."""
    try:
        async with websockets.connect(
            site.socket_url,
            subprotocols=JSON_FRAMES,
            ping_interval=interval,
            ssl=site.trust,
            proxy=None,
        ) as live:
            assert "hello" in json.loads(await live.recv())
            await live.send(json.dumps({"id": "1", "auth": {"token": token}}))
            assert "ready" in json.loads(await live.recv())
            quiet = [SECONDS] if interval else [70, SECONDS - 70]
            for seconds in quiet:
                await asyncio.sleep(seconds)
                await live.send(json.dumps({"id": "2", "ping": {}}))
                while "pong" not in json.loads(await live.recv()):
                    pass
            return "open"
    except websockets.WebSocketException as problem:
        return str(problem)


@pytest.mark.slow
def test_idle_sockets_stay_open(
    server: Server, site: Site, own_folder: Path, keep: Keep, certificate: Certificate
) -> None:
    """All at the same time: every interval, and a silent one behind each printed proxy."""
    token = Person(site).token
    proxies = start_proxies(server, own_folder, keep, certificate)

    async def all_at_once() -> dict[str, str]:
        stays = {f"ping_interval={n}": stay(site, token, n) for n in INTERVALS}
        for name, behind in proxies.items():
            stays[name] = stay(behind, token, None)
        return dict(zip(stays, await asyncio.gather(*stays.values()), strict=True))

    fates = asyncio.run(all_at_once())
    assert fates == dict.fromkeys(fates, "open")
