"""HEAD, OPTIONS and the end of connections, byte by byte."""

import pytest
from people import Person, Site
from raw import exchange, split
from servers import Server

PATHS = [
    "/",
    "/index.html",
    "/app.js",
    "/healthz",
    "/readyz",
    "/v1/me",
    "/v1/conversations?limit=5",
]
PATHS += ["/status", "/metrics", "/no/such/path", "/v1/nothing", "/media/nothing"]


@pytest.fixture(scope="module")
def token(site: Site) -> str:
    """Somebody's token."""
    return Person(site).token


def ask(server: Server, method: str, path: str, token: str, *fields: str) -> bytes:
    """The bytes that a request brings, until the end of its connection."""
    lines = [f"{method} {path} HTTP/1.1", "Host: localhost", f"Authorization: Bearer {token}"]
    lines += fields or ["Connection: close"]
    return exchange(server.port, "\r\n".join([*lines, "", ""]))


@pytest.mark.parametrize("path", PATHS)
def test_head_is_get_without_a_body(server: Server, token: str, path: str) -> None:
    """Wherever GET answers, HEAD has the same status and type, and nothing behind the head."""
    status, fields, body = split(ask(server, "GET", path, token))
    head_status, head_fields, rest = split(ask(server, "HEAD", path, token))
    assert rest == b""
    assert (head_status, head_fields.get("content-type")) == (status, fields.get("content-type"))
    if path.endswith((".js", ".html", "/", "z")) and "content-length" in head_fields:
        assert int(head_fields["content-length"]) == len(body)


@pytest.mark.parametrize("path", PATHS[:9])
def test_head_leaves_the_connection_in_order(server: Server, token: str, path: str) -> None:
    """The next answer on the connection begins where it should."""
    both = ask(
        server, "HEAD", path, token, "", "GET /healthz HTTP/1.1", "Host: x", "Connection: close"
    )
    _, _, rest = split(both)
    status, _, body = split(rest)
    assert (status, body) == (200, b"ok\n")


@pytest.mark.parametrize(
    ("path", "methods"),
    [
        ("/", {"GET", "HEAD"}),
        ("/app.js", {"GET", "HEAD"}),
        ("/healthz", {"GET", "HEAD"}),
        ("/readyz", {"GET", "HEAD"}),
        ("/v1/sessions", {"POST"}),
        ("/v1/me", {"GET", "HEAD", "PATCH", "DELETE"}),
        ("/admin/users", {"GET", "HEAD", "POST"}),
        ("/v1/conversations", {"GET", "HEAD", "POST"}),
    ],
)
def test_options_names_the_methods(server: Server, path: str, methods: set[str]) -> None:
    """204, with what the path takes in Allow."""
    status, fields, body = split(ask(server, "OPTIONS", path, "none"))
    assert (status, body) == (204, b"")
    assert methods <= {name.strip() for name in fields["allow"].split(",")}


@pytest.mark.parametrize(
    "request_text",
    [
        "GET /healthz HTTP/1.0\r\n\r\n",
        "GET /healthz HTTP/1.0\r\nHost: x\r\nConnection: close\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: Close\r\n\r\n",
        "GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: foo, CLOSE\r\n\r\n",
        "GET /no/such/path HTTP/1.1\r\nHost: x\r\nConnection: Close\r\n\r\n",
        "HEAD /healthz HTTP/1.0\r\n\r\n",
        "POST /v1/sessions HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}",
    ],
)
def test_the_connection_ends_with_the_answer(server: Server, request_text: str) -> None:
    """For clients that read until the end, and for those that ask for it in any letters."""
    status, _, _ = split(exchange(server.port, request_text, seconds=3))
    assert status in (200, 400, 404)
