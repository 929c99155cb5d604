"""A proxy between a browser and a test's own server, which records, loses and forges.

It runs in a thread of its own, so it also serves while a test waits. Its hooks run there.
"""

import asyncio
import json
import re
import subprocess
import threading
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, TypeVar

import aiohttp
from aiohttp import web
from people import Site
from ports import free_port
from servers import ROOT

Json = dict[str, Any]
Result = TypeVar("Result")
# These describe one connection or one form of a body, so they are not passed on.
OWN_FIELDS = {"connection", "content-length", "transfer-encoding", "accept-encoding"}
# A browser logs these when an answer is lost, and once the proxy has stopped.
COMPLAINTS = ["WebSocket connection", "ERR_CONNECTION", "ERR_EMPTY_RESPONSE", "status of 502"]


@dataclass(frozen=True)
class Request:
    """What the browser sent: an HTTP request, or a frame with the method "FRAME"."""

    method: str
    path: str
    head: str
    body: bytes

    def json(self) -> Any:
        """The body, parsed."""
        return json.loads(self.body)


@dataclass(frozen=True)
class Cut:
    """A change to a script, without its comments and spaces. The pattern must match once."""

    path: str
    pattern: str
    replacement: str


class LostError(Exception):
    """A hook raises it to end the connection without an answer."""


class StalledError(Exception):
    """A hook raises it to leave a request without an answer, and its connection open."""


def _pass(*_: object) -> None:
    pass


class GoBetween:
    """Serves at `site` what the server at `url` does.

    `intercept` sees each request first. If it returns a value, that is the answer, and the server
    hears nothing; an empty answer to HTTP is 204. `tamper` may change each JSON answer in place,
    and each frame that the server pushes, for which it gets no request.
    """

    def __init__(self, url: str, *cuts: Cut, workers: bool = False) -> None:
        self.requests: list[Request] = []
        self.intercept: Callable[[Request], Json | None] = _pass
        self.tamper: Callable[[Request | None, Json], None] = _pass
        self._url, self._has_workers = url, workers
        self._scripts = _cut_scripts(cuts)
        self._sockets: set[web.WebSocketResponse] = set()
        self._faults: list[Exception] = []
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        port = free_port()
        self._wait(self._listen(port))
        self.site = Site(f"http://127.0.0.1:{port}")

    def frames(self, kind: str) -> list[Json]:
        """The bodies of the browser's frames of a kind."""
        frames = [request.json() for request in list(self.requests) if request.method == "FRAME"]
        return [frame[kind] for frame in frames if kind in frame]

    def hang_up(self) -> None:
        """Closes the sockets, so that the browser connects again."""
        for socket in list(self._sockets):
            self._wait(socket.close())

    def stop(self) -> None:
        """Ends it, and fails if a hook has."""
        self._wait(self._runner.cleanup())
        self._wait(self._session.close())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()
        if self._faults:
            raise self._faults[0]

    def _wait(self, work: Coroutine[Any, Any, Result]) -> Result:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(60)

    async def _listen(self, port: int) -> None:
        connector = aiohttp.TCPConnector(limit=0)
        self._session = aiohttp.ClientSession(
            self._url, connector=connector, skip_auto_headers=["Accept-Encoding", "Content-Type"]
        )
        application = web.Application(client_max_size=1 << 26)
        application.router.add_route("*", "/{path:.*}", self._serve)
        self._runner = web.AppRunner(
            application, access_log=None, shutdown_timeout=0.1, handler_cancellation=True
        )
        await self._runner.setup()
        await web.TCPSite(self._runner, "127.0.0.1", port).start()

    async def _serve(self, incoming: web.Request) -> web.StreamResponse:
        try:
            if incoming.path == "/v1/ws":
                return await self._relay(incoming)
            return await self._forward(incoming)
        except StalledError:
            await asyncio.Event().wait()
        except (LostError, aiohttp.ClientError, ConnectionError):
            pass
        except Exception as fault:
            self._faults.append(fault)
        # A browser repeats a request by itself if its connection closes without a byte.
        return web.Response(status=502)

    async def _forward(self, incoming: web.Request) -> web.Response:
        fields = {k: v for k, v in incoming.headers.items() if k.lower() not in OWN_FIELDS}
        request = Request(incoming.method, incoming.raw_path, repr(fields), await incoming.read())
        self.requests.append(request)
        # A service worker would load all files for each new browser.
        if "Service-Worker" in incoming.headers and not self._has_workers:
            return web.Response(content_type="text/javascript")
        if script := self._scripts.get(incoming.path.lstrip("/")):
            return web.Response(text=script, content_type="text/javascript")
        if (forged := self.intercept(request)) is not None:
            return web.json_response(forged) if forged else web.Response(status=204)
        async with self._session.request(
            request.method, request.path, headers=fields, data=request.body or None
        ) as answer:
            body = await answer.read()
        if request.path.startswith("/v1/") and (not body or "json" in answer.content_type):
            parsed = json.loads(body or "{}")
            self.tamper(request, parsed)
            body = body and json.dumps(parsed).encode()
        fields = {k: v for k, v in answer.headers.items() if k.lower() not in OWN_FIELDS}
        return web.Response(status=answer.status, headers=fields, body=body)

    async def _relay(self, incoming: web.Request) -> web.WebSocketResponse:
        browser = web.WebSocketResponse(protocols=["magpie.v1.json"], timeout=0.1)
        asked: dict[str, Request] = {}

        async def up() -> None:
            async for message in browser:
                request = Request("FRAME", "/v1/ws", "", message.data.encode())
                self.requests.append(request)
                number = request.json().get("id", "")
                with suppress(StalledError):
                    if (forged := self.intercept(request)) is None:
                        asked[number] = request
                        await server.send_str(message.data)
                    else:
                        await browser.send_json({"id": number, **forged})

        async def down() -> None:
            async for message in server:
                frame = json.loads(message.data)
                with suppress(StalledError):
                    self.tamper(asked.pop(frame.get("id"), None), frame)
                    await browser.send_json(frame)

        async with self._session.ws_connect("/v1/ws", protocols=["magpie.v1.json"]) as server:
            await browser.prepare(incoming)
            self._sockets.add(browser)
            tasks = [asyncio.create_task(way()) for way in (up, down)]
            try:
                with suppress(LostError, ConnectionError):
                    await next(iter(asyncio.as_completed(tasks)))
            finally:
                for task in tasks:
                    task.cancel()
                self._sockets.discard(browser)
                # The codes below 4000 are not Magpie's, and some may not be sent.
                await browser.close(code=max(server.close_code or 0, 4000))
        return browser


def _with_names(path: str) -> str:
    """A script as the build makes it, except that its private names stay."""
    source = (ROOT / "Sources/Clients/WebClient/Web" / path).read_bytes()
    command = ["esbuild", "--minify-whitespace", "--charset=utf8"]
    return subprocess.check_output(command, input=source).decode()


def _cut_scripts(cuts: tuple[Cut, ...]) -> dict[str, str]:
    scripts: dict[str, str] = {}
    for cut in cuts:
        code = scripts.get(cut.path) or _with_names(cut.path)
        scripts[cut.path], count = re.subn(cut.pattern, cut.replacement, code)
        assert count == 1, f"{cut.pattern} stands {count} times in {cut.path}"
    return scripts
