"""A WebSocket with blocking calls, for tests that have no event loop.

The blocking client of `websockets` reads in one thread while another writes. OpenSSL does not allow
that, and now and then the opening handshake hangs. Here one thread does all input and output.
"""

import asyncio
import ssl
import threading
from collections.abc import Awaitable
from functools import cache
from typing import TypeVar

from websockets.asyncio.client import ClientConnection, connect
from websockets.typing import Subprotocol

JSON_FRAMES = [Subprotocol("magpie.v1.json")]
Result = TypeVar("Result")


@cache
def _loop() -> asyncio.AbstractEventLoop:
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def _wait(work: Awaitable[Result], seconds: float | None = None) -> Result:
    return asyncio.run_coroutine_threadsafe(asyncio.wait_for(work, seconds), _loop()).result()


class JSONSocket:
    """A connection that speaks Magpie's JSON frames."""

    def __init__(self, url: str, trust: ssl.SSLContext | None) -> None:
        self._connection: ClientConnection = _wait(
            connect(url, subprotocols=JSON_FRAMES, ssl=trust, proxy=None, ping_interval=None)
        )

    def send(self, text: str) -> None:
        """Sends one frame."""
        _wait(self._connection.send(text))

    def send_together(self, texts: list[str]) -> None:
        """Sends frames in one write, so that the server has them all before it answers any."""

        async def send() -> None:
            for text in texts:
                self._connection.protocol.send_text(text.encode())
            self._connection.transport.write(b"".join(self._connection.protocol.data_to_send()))

        _wait(send())

    def receive(self, seconds: float) -> str:
        """The next frame. Raises TimeoutError if none comes in time."""
        return str(_wait(self._connection.recv(), seconds))

    def close(self) -> None:
        """Says goodbye."""
        _wait(self._connection.close())
