"""A WebSocket opens on any connection, also on one that has served requests."""

import asyncio
import json
from pathlib import Path

import aiohttp
import pytest
from conftest import Keep
from people import PASSWORD, Person, Site
from ports import free_port
from proxies import Nginx
from servers import Server

BEFORE = {
    "sign-in": [("POST", "/v1/sessions")],
    "page and sign-in": [("GET", "/"), ("GET", "/app.js"), ("POST", "/v1/sessions")],
    "nothing there": [("GET", "/no/such/path")],
    "head": [("HEAD", "/")],
    "upload": [("POST", "/v1/media")],
    "ten of them": [("POST", "/v1/sessions"), ("GET", "/v1/me")] * 5,
}


async def socket_after(url: str, person: Person, before: list[tuple[str, str]]) -> int:
    """Signs in on a WebSocket; returns how often its connection had been used before."""
    reused = 0

    async def note(*_: object) -> None:
        nonlocal reused
        reused += 1

    trace = aiohttp.TraceConfig()
    trace.on_connection_reuseconn.append(note)
    bearer = {"Authorization": f"Bearer {person.token}"}
    connector = aiohttp.TCPConnector(limit=1)
    async with aiohttp.ClientSession(connector=connector, trace_configs=[trace]) as session:
        for method, path in before:
            body: dict[str, object] = {}
            if path == "/v1/sessions":
                body["json"] = {"username": person.name, "password": PASSWORD}
            elif method == "POST":
                body["data"] = b"x" * 300_000
            async with session.request(method, url + path, headers=bearer, **body) as answer:  # type: ignore[arg-type]
                await answer.read()
        async with session.ws_connect(url + "/v1/ws", protocols=["magpie.v1.json"]) as live:
            assert "hello" in await live.receive_json(timeout=10)
            await live.send_str(json.dumps({"id": "1", "auth": {"token": person.token}}))
            assert "ready" in await live.receive_json(timeout=10)
    return reused


@pytest.mark.parametrize("before", BEFORE.values(), ids=BEFORE)
def test_socket_on_a_used_connection(site: Site, before: list[tuple[str, str]]) -> None:
    """As Python's aiohttp does it: one session, one connection."""
    reused = asyncio.run(socket_after(site.url, Person(site), before))
    assert reused == len(before), "the client took another connection, so this showed nothing"


def test_sockets_through_nginx_that_keeps_connections(
    server: Server, site: Site, own_folder: Path, keep: Keep
) -> None:
    """nginx hands upgrades to connections that it has used for requests."""
    port = free_port()
    keep(
        Nginx(
            own_folder,
            f"""
            map $http_upgrade $connection_upgrade {{ default upgrade; '' ''; }}
            upstream magpie {{ server 127.0.0.1:{server.port}; keepalive 32; }}
            server {{
                listen 127.0.0.1:{port};
                client_max_body_size 0;
                location / {{
                    proxy_pass http://magpie;
                    proxy_http_version 1.1;
                    proxy_set_header Host $http_host;
                    proxy_set_header Upgrade $http_upgrade;
                    proxy_set_header Connection $connection_upgrade;
                }}
            }}""",
            port,
        )
    )
    person, url = Person(site), f"http://127.0.0.1:{port}"

    async def all_at_once() -> None:
        await asyncio.gather(*(socket_after(url, person, BEFORE["sign-in"]) for _ in range(40)))

    asyncio.run(all_at_once())
