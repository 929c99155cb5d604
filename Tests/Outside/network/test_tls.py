"""A server that speaks TLS itself."""

import json
import socket
import subprocess
from pathlib import Path

import pytest
from conftest import Keep, Serve
from keeping import magpie
from people import Person, Site, chat
from proxies import Certificate
from raw import exchange, split
from relays import Relay, Upstream
from servers import Server, listens, wait_until


@pytest.fixture
def secure(serve: Serve, certificate: Certificate) -> Server:
    """A server with a certificate for localhost."""
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    return serve("--rate-limits", "off", *files)


def test_two_users_chat(secure: Server, certificate: Certificate) -> None:
    """Requests, sockets and files, and clients are sent back by wss."""
    site = Site(f"https://localhost:{secure.port}", certificate.trust)
    chat(site)
    assert Person(site).session["websocketUrl"] == f"wss://localhost:{secure.port}/v1/ws"


def test_plain_requests_are_sent_on(secure: Server) -> None:
    """Who types http:// gets there too."""
    request = f"GET /x?y HTTP/1.1\r\nHost: localhost:{secure.port}\r\nConnection: close\r\n\r\n"
    status, fields, _ = split(exchange(secure.port, request))
    assert status in (301, 302, 307, 308)
    assert fields["location"] == f"https://localhost:{secure.port}/x?y"


def test_a_stop_ends_a_connection_that_has_said_nothing(secure: Server, certificate) -> None:
    """If it began its handshake afterwards, it could stay for ever, and the server with it."""
    with socket.create_connection(("127.0.0.1", secure.port), 20) as early:
        # Connections are accepted in their order.
        assert Site(f"https://localhost:{secure.port}", certificate.trust).call("GET", "/healthz")
        secure.process.terminate()
        wait_until(lambda: not listens(secure.port), "the port closes")
        with pytest.raises(OSError):
            certificate.trust.wrap_socket(early, server_hostname="localhost").close()
    assert secure.process.wait(20) == 0


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["P-521", "Ed25519"])
def test_commands_and_relays_take_a_rare_key(own_folder: Path, keep: Keep, kind: str) -> None:
    """The server shows whatever key the operator gives it."""
    certificate = Certificate(own_folder, kind)
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    node = Upstream(own_folder, *files)
    keep(node)
    magpie("admin", "status", "--data", node.data)
    authority = ["--upstream-authority", str(certificate.authority)]
    relay = Relay(own_folder, f"https://localhost:{node.port}", *authority)
    keep(relay)
    relay.await_link()
    assert relay.site.register().status == 201


@pytest.mark.slow
def test_testssl_finds_nothing_grave(
    secure: Server, certificate: Certificate, own_folder: Path
) -> None:
    """Nothing above "medium" in the judgement of testssl.sh."""
    report = own_folder / "testssl.json"
    command = ["testssl", "--quiet", "--color", "0", "--warnings", "off", "--nodns", "min"]
    command += ["--protocols", "--server-defaults", "--server-preference", "--std", "--fs"]
    command += ["--headers", "--vulnerable", "--add-ca", str(certificate.authority)]
    command += ["--jsonfile", str(report), f"localhost:{secure.port}"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=900, check=False)
    findings = json.loads(report.read_text())
    assert len(findings) > 40, result.stdout[-2000:]
    grave = [f for f in findings if f["severity"] in ("HIGH", "CRITICAL", "FATAL")]
    assert grave == []
