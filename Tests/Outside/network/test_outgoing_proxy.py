"""A server reaches its provider and its authority through HTTPS_PROXY.

`test_s3_dialects.py` does the same for backups.
"""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from conftest import Serve
from provider import Provider
from provider_visits import start
from proxies import Certificate
from servers import wait_until
from tunnels import Tunnels


@pytest.fixture(scope="module")
def certificate(folder: Path) -> Certificate:
    return Certificate(folder / "far-certificate", names=("far.test",))


@pytest.fixture
def tunnels(monkeypatch: pytest.MonkeyPatch) -> Iterator[Tunnels]:
    with Tunnels() as tunnels:
        for name, value in tunnels.variables().items():
            monkeypatch.setenv(name, value)
        yield tunnels


@pytest.fixture
def far(certificate: Certificate, tunnels: Tunnels) -> Iterator[Provider]:
    """A provider at https://far.test, which only the proxy can find."""
    with closing(Provider(certificate)) as provider:
        tunnels.routes["far.test:443"] = urlsplit(provider.url).port or 0
        provider.url = "https://far.test"
        yield provider


def test_the_provider(serve: Serve, far: Provider, certificate: Certificate) -> None:
    server = serve(*far.options(), "--oidc-authority", str(certificate.authority))
    assert start(server.sites[0]).headers["Location"].startswith("https://far.test/authorize")


def test_the_authority(serve: Serve, far: Provider, certificate: Certificate) -> None:
    """Any HTTPS server will do to see that the request arrives and the answer returns."""
    options = [
        "--acme-directory",
        f"{far.url}/acme",
        "--acme-authority",
        str(certificate.authority),
    ]
    server = serve("--domain", "chat.example", "--plain-listen", "off", *options)
    wait_until(lambda: "no new certificate" in server.log, "the first attempt")
    assert "HTTP status 404" in server.log and far.requests["/acme"] == 1


@pytest.mark.parametrize("fault", ["password", "host", "scheme"])
def test_the_log_names_what_is_wrong_with_the_proxy(
    serve: Serve, far: Provider, tunnels: Tunnels, monkeypatch: pytest.MonkeyPatch, fault: str
) -> None:
    """It never shows the password."""
    wrong = tunnels.variables("sesame")["HTTPS_PROXY"]
    if fault == "host":
        tunnels.routes.clear()
    else:
        monkeypatch.setenv("HTTPS_PROXY", wrong if fault == "password" else "socks5" + wrong[4:])
    server = serve(*far.options())
    start(server.sites[0])
    words = {"password": "name and password", "host": "NO_PROXY", "scheme": "http://HOST:PORT"}
    wait_until(lambda: "far.test" in server.log, "the warning")
    assert words[fault] in server.log and "HTTPS_PROXY" in server.log
    assert "sesame" not in server.log and "p%40ss" not in server.log and not far.requests
