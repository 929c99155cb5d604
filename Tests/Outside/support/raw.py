"""HTTP as bytes, for what libraries tidy away."""

import socket
import time


def exchange(port: int, request: str, seconds: float = 5) -> bytes:
    """Sends a request and returns all that comes until the server closes, which it must in time."""
    with socket.create_connection(("127.0.0.1", port), timeout=seconds) as connection:
        connection.sendall(request.encode())
        end, received = time.monotonic() + seconds, b""
        while True:
            connection.settimeout(max(0.01, end - time.monotonic()))
            try:
                part = connection.recv(65_536)
            except TimeoutError:
                head = received.decode(errors="replace")[:300]
                raise AssertionError(f"still open after {seconds} s, behind {head!r}") from None
            if not part:
                return received
            received += part


def split(answer: bytes) -> tuple[int, dict[str, str], bytes]:
    """Status, fields by lower-case name, and everything behind the head."""
    head, mark, rest = answer.partition(b"\r\n\r\n")
    assert mark, f"no whole head in {answer[:200]!r}"
    first, *lines = head.decode().split("\r\n")
    fields = dict(line.split(":", 1) for line in lines)
    return int(first.split()[1]), {k.lower(): v.strip() for k, v in fields.items()}, rest
