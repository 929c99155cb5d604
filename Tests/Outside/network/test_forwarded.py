"""What a proxy on the same machine says of its clients is believed."""

import http.client
import secrets

import pytest
from conftest import Serve
from people import PASSWORD, Person, Site

OUTSIDE = {"Host": "chat.example.org", "X-Forwarded-Proto": "https"}


def from_address(address: str) -> dict[str, str]:
    """A request of that client's, handed on."""
    return {**OUTSIDE, "X-Forwarded-For": address}


@pytest.mark.parametrize(
    ("stranger", "owner"),
    [
        ("203.0.113.99", "198.51.100.7"),
        ("2001:db8:1::99", "2001:db8:2::7"),
        ("203.0.113.99", "2001:db8:2::7"),
        ("198.51.100.7, 203.0.113.99", "198.51.100.7"),
        ("203.0.113.99, 127.0.0.1", "198.51.100.7, 127.0.0.1"),
    ],
)
def test_failed_sign_ins_count_for_their_own_address(
    serve: Serve, stranger: str, owner: str
) -> None:
    """A stranger's guesses keep the stranger out, and nobody else."""
    site = Site(serve().url)
    bea = Person(site)
    guesses = [
        site.sign_in(bea.name, "not the password", from_address(stranger)).status for _ in range(7)
    ]
    assert guesses[0] == 401
    assert guesses[-1] == 429
    assert site.sign_in(bea.name, PASSWORD, from_address(owner)).status == 201


def test_an_invented_address_in_front_changes_nothing(serve: Serve) -> None:
    """A proxy appends whom it saw; what the client wrote before that is hearsay."""
    site = Site(serve().url)
    bea = Person(site)
    guesses = [
        site.sign_in(bea.name, "no", from_address(f"192.0.2.{n}, 203.0.113.99")).status
        for n in range(1, 9)
    ]
    assert guesses[-1] == 429


@pytest.mark.parametrize(
    ("headers", "expected"),
    [
        (OUTSIDE, "wss://chat.example.org/v1/ws"),
        (
            {"Host": "chat.example.org:8443", "X-Forwarded-Proto": "https"},
            "wss://chat.example.org:8443/v1/ws",
        ),
        ({"Host": "chat.example.org", "X-Forwarded-Proto": "http"}, "ws://chat.example.org/v1/ws"),
        (
            {
                "Host": "inside:8080",
                "X-Forwarded-Host": "chat.example.org",
                "X-Forwarded-Proto": "https",
            },
            "wss://chat.example.org/v1/ws",
        ),
        ({"Host": "chat.example.org"}, "ws://chat.example.org/v1/ws"),
    ],
)
def test_clients_are_sent_where_they_came_from(
    site: Site, headers: dict[str, str], expected: str
) -> None:
    """`websocketUrl` has the scheme and the host of the outside."""
    person = Person(site)
    assert site.sign_in(person.name, PASSWORD, headers).json()["websocketUrl"] == expected
    answer = site.call("GET", "/v1/me", token=person.token, headers=headers)
    assert answer.json()["websocketUrl"] == expected


def upgrade(site: Site, headers: dict[str, str]) -> http.client.HTTPResponse:
    """The answer to a browser's upgrade."""
    connection = http.client.HTTPConnection(site.url.removeprefix("http://"), timeout=10)
    connection.request(
        "GET",
        "/v1/ws",
        headers={
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
            "Sec-WebSocket-Protocol": "magpie.v1.json",
            **headers,
        },
    )
    response = connection.getresponse()
    connection.close()
    return response


@pytest.mark.parametrize(
    "headers",
    [
        {"Host": "chat.example.org"},
        {"Host": "chat.example.org", "X-Forwarded-Proto": "https"},
        {"Host": "inside:8080", "X-Forwarded-Host": "chat.example.org"},
        {
            "Host": "inside:8080",
            "X-Forwarded-Host": "chat.example.org",
            "X-Forwarded-Proto": "https",
        },
        {
            "Host": "inside:8080",
            "X-Forwarded-Host": "Chat.Example.org",
            "X-Forwarded-Proto": "https",
        },
    ],
)
def test_a_page_of_the_outer_host_may_open_sockets(site: Site, headers: dict[str, str]) -> None:
    """The proxy names the host in either header."""
    assert upgrade(site, {**headers, "Origin": "https://chat.example.org"}).status == 101


@pytest.mark.parametrize("host", ["inside:8080", "chat.example.org"])
def test_a_refused_page_is_named_in_the_log(serve: Serve, host: str) -> None:
    """One line has the Origin and the setting that would let it in."""
    server = serve()
    origin = f"https://{secrets.token_hex(4)}.example"
    assert upgrade(Site(server.url), {"Host": host, "Origin": origin}).status == 403
    lines = [line for line in server.log.splitlines() if origin in line]
    assert len(lines) == 1, server.log
    assert "--origin" in lines[0] or "origins" in lines[0]
