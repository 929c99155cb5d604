"""The relay of calls, as a TURN client meets it on the clients' port.

To see that a packet has not arrived, the tests send another behind it, and look at what comes first.
"""

import itertools
import socket
import ssl
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from conftest import Keep, Serve, StartNodes
from people import Site, chat
from ports import free_port
from proxies import Certificate, Nginx, printed_blocks
from relays import Relay, Upstream, await_log, metric
from rooms import Member
from servers import ROOT, Program, wait_until
from turn_client import ALLOCATE, BINDING, Address, Refused, TurnClient, encode, talk

Dial = Callable[..., TurnClient]


class Call:
    """A call in a new group of two."""

    def __init__(self, site: Site) -> None:
        self.ann, self.bob = Member(site), Member(site)
        self.room = self.ann.group(self.bob)
        self.seq = self.ring()

    def ring(self) -> int:
        body = {"cid": str(uuid.uuid4()), "text": "Call", "call": {}}
        return int(self.ann.change("POST", f"/v1/conversations/{self.room}/entries", body)["seq"])

    def seat(self, member: Member, seq: int = 0) -> Any:
        path = f"/v1/conversations/{self.room}/entries/{seq or self.seq}/call/seat"
        return member.change("POST", path, {})["relay"]


def address(url: str) -> Address:
    return "127.0.0.1", urlsplit(url).port or 0


@pytest.fixture
def dial() -> Iterator[Dial]:
    """Makes a client with an allocation."""
    with ExitStack() as stack:

        def dial(place: Address, seat: Any, *way: Any) -> TurnClient:
            client = TurnClient(place, seat["username"], seat["credential"], *way)
            stack.enter_context(client).allocate()
            return client

        yield dial


def sockets(program: Program) -> set[str]:
    links = set()
    for file in Path(f"/proc/{program.process.pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            links.add(str(file.readlink()))
    return {link for link in links if link.startswith("socket:")}


@pytest.mark.parametrize("ways", [("udp", "udp"), ("tcp", "tcp"), ("udp", "tcp")], ids="-".join)
def test_packets_pass_on_the_clients_port(site: Site, dial: Dial, ways: tuple[str, str]) -> None:
    call, place = Call(site), address(site.url)
    talk(dial(place, call.seat(call.ann), ways[0]), dial(place, call.seat(call.bob), ways[1]))


def test_packets_pass_behind_tls(serve: Serve, certificate: Certificate, dial: Dial) -> None:
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    server = serve(*files)
    silent, naming = (ssl.create_default_context(cafile=certificate.authority) for _ in range(2))
    naming.set_alpn_protocols(["stun.turn"])
    call, place = Call(Site(server.url, certificate.trust)), address(server.url)
    ann = dial(place, call.seat(call.ann), "tcp", silent)
    for way in (("tcp", naming), ("tcp",), ("udp",)):
        talk(ann, dial(place, call.seat(call.bob), *way))
    assert metric(call.ann.site, "calls") == 1
    assert metric(call.ann.site, "call_allocations") == 4
    assert metric(call.ann.site, "call_packets_total") == 72


def test_a_port_of_its_own_answers_from_the_address_asked(serve: Serve, dial: Dial) -> None:
    port = free_port()
    call = Call(serve("--call-port", str(port)).sites[0])
    assert call.seat(call.ann)["port"] == port
    # A client's socket is connected, so it takes nothing from another address.
    ann = dial(("127.0.0.2", port), call.seat(call.ann), "udp")
    assert ann.binding() == ann.socket.getsockname()
    for way in ("udp", "tcp"):
        talk(ann, dial(("127.0.0.3", port), call.seat(call.bob), way))


@pytest.mark.slow
def test_packets_pass_through_the_manuals_block_for_nginx(
    serve: Serve, own_folder: Path, keep: Keep, dial: Dial
) -> None:
    port, outer = free_port(), free_port()
    call = Call(serve("--call-port", str(port)).sites[0])
    (block,) = printed_blocks("nginx", ROOT / "docs/operate/calls.md")
    block = block.replace("10.0.0.2:3478", f"127.0.0.1:{port}")
    block = block.replace("listen 3478", f"listen 127.0.0.1:{outer}")
    keep(Nginx(own_folder / "nginx", "", outer, stream=block))
    ann = dial(("127.0.0.1", outer), call.seat(call.ann), "udp")
    for way in ("udp", "tcp"):
        talk(ann, dial(("127.0.0.1", outer), call.seat(call.bob), way))


def test_ports_that_are_taken_do_not_stop_the_server(serve: Serve, dial: Dial) -> None:
    port, own = free_port(), free_port()
    with socket.socket(type=socket.SOCK_DGRAM) as taken, socket.create_server(("127.0.0.1", own)):
        taken.bind(("127.0.0.1", port))
        server = serve("--listen", f"127.0.0.1:{port}", "--call-port", str(own))
    await_log(server, f"calls cannot use UDP port {port}")
    await_log(server, f"calls cannot use TCP port {own}")
    call = Call(server.sites[0])
    talk(*(dial(address(server.url), call.seat(one), "tcp") for one in (call.ann, call.bob)))


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_magpie_relay_passes_a_connection_on(
    own_folder: Path, keep: Keep, certificate: Certificate, dial: Dial, scheme: str
) -> None:
    trust = certificate.trust if scheme == "https" else None
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    options = files if trust else []
    keep(node := Upstream(own_folder / "node", *options))
    upstream = Site(f"{scheme}://localhost:{node.port}", trust)
    authority = ["--upstream-authority", str(certificate.authority)]
    keep(relay := Relay(own_folder, upstream.url, *authority, *options))
    relay.await_link()
    call = Call(Site(f"{scheme}://localhost:{relay.port}", trust))
    ann = dial(address(relay.site.url), call.seat(call.ann), "tcp", trust)
    talk(ann, dial(address(node.url), call.seat(call.bob), "udp"))
    ann.close()
    wait_until(lambda: metric(upstream, "call_allocations") == 1, "the tunnel's allocation ends")


def test_each_node_passes_a_connection_on_to_that_of_the_call(
    sites: list[Site], dial: Dial
) -> None:
    call = Call(sites[0])
    seat = call.seat(call.ann)
    ann = dial(address(seat.get("node") or sites[0].url), seat, "udp")
    for site in sites:
        talk(ann, dial(address(site.url), call.seat(call.bob), "tcp"))


def test_only_valid_credentials_have_a_connection_passed_on(sites: list[Site], dial: Dial) -> None:
    call = Call(sites[0])
    seat = call.seat(call.ann)
    ann = dial(address(seat.get("node") or sites[0].url), seat, "udp")
    seat = call.seat(call.bob)
    for site in sites:
        before = metric(site, "call_refused_total")
        with TurnClient(address(site.url), seat["username"], "guess", "tcp") as bob:
            with pytest.raises(Refused, match="401"):
                bob.allocate()
            assert metric(site, "call_refused_total") > before
            bob.password = seat["credential"]
            bob.allocate()
            talk(ann, bob)


def test_a_person_has_one_limit_in_all_calls(serve: Serve, dial: Dial) -> None:
    site = serve().sites[0]
    call, place = Call(site), address(site.url)
    seat = call.seat(call.ann)
    # Connections, because the first requests by UDP share the rate of their address.
    held = [dial(place, seat, "tcp") for _ in range(128)]
    other = call.seat(call.ann.device(site), call.ring())
    with pytest.raises(Refused, match="486"):
        dial(place, other, "udp")
    dial(place, call.seat(call.bob), "udp")
    held[0].refresh(0)
    dial(place, other, "udp")


def test_no_packet_passes_between_two_calls(site: Site, dial: Dial) -> None:
    call, place = Call(site), address(site.url)
    ann, bob = (dial(place, call.seat(one), "udp") for one in (call.ann, call.bob))
    elsewhere = Call(site)
    for seat in (elsewhere.seat(elsewhere.bob), call.seat(call.bob, call.ring())):
        outsider = dial(place, seat, "udp")
        ann.permit(outsider.relayed)
        for allow in (outsider.permit, outsider.bind):
            allow(ann.relayed)
            outsider.send(ann.relayed, b"from another call")
    talk(bob, ann)


def test_the_port_of_a_vanished_client_serves_the_next(site: Site, dial: Dial) -> None:
    old, new, place = Call(site), Call(site), address(site.url)
    vanished, seat = dial(place, old.seat(old.ann), "udp"), new.seat(new.ann)
    with TurnClient(place, seat["username"], seat["credential"]) as heir:
        heir.socket.close()
        heir.socket = vanished.socket
        heir.allocate()
        talk(heir, dial(place, new.seat(new.bob), "udp"))


def test_nothing_goes_to_an_address_that_a_client_names(serve: Serve, dial: Dial) -> None:
    server = serve()
    call, place = Call(server.sites[0]), address(server.url)
    ann, bob = dial(place, call.seat(call.ann), "udp"), dial(place, call.seat(call.bob), "tcp")
    before, named = sockets(server), ("127.0.0.1", free_port())
    with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.create_server(named) as tcp:
        udp.bind(named)
        # An allocation by UDP takes no socket either.
        for client in (ann, bob, dial(place, call.seat(call.ann), "udp")):
            for allow in (client.permit, client.bind):
                with suppress(Refused):
                    allow(named)
                client.send(named, b"for the test's own listener")
            with pytest.raises(Refused):
                client.request(0x0A, {})  # Connect, of RFC 6062
        talk(ann, bob)
        assert sockets(server) <= before
        tcp.setblocking(False)
        with pytest.raises(BlockingIOError):
            udp.recv(100, socket.MSG_DONTWAIT)
        with pytest.raises(BlockingIOError):
            tcp.accept()


@pytest.mark.parametrize("way", ["udp", "tcp"])
def test_wrong_credentials_are_refused(site: Site, dial: Dial, way: str) -> None:
    call, place = Call(site), address(site.url)
    seat = call.seat(call.ann)
    for wrong in (
        {"credential": "guess"},
        {"username": call.seat(call.bob)["username"]},
        {"username": "9" + seat["username"]},
        {"username": "ann"},
    ):
        with pytest.raises(Refused, match="401"):
            dial(place, seat | wrong, way)


def test_expired_credentials_only_keep_what_they_have(start_nodes: StartNodes, dial: Dial) -> None:
    nodes = start_nodes(1)
    call, place = Call(nodes.all[0].site), address(nodes.all[0].site.url)
    seat = call.seat(call.ann)
    ann = dial(place, seat, "tcp")
    nodes.leap(11)
    wait_until(
        lambda: int(call.seat(call.bob)["expiresMs"]) > int(seat["expiresMs"]) + 600_000, "the leap"
    )
    with pytest.raises(Refused, match="401"):
        dial(place, seat, "udp")
    ann.refresh()
    talk(ann, dial(place, call.seat(call.bob), "udp"))


def test_malformed_packets_disturb_nothing(site: Site, dial: Dial) -> None:
    call, place = Call(site), address(site.url)
    ann, bob = (dial(place, call.seat(one), "udp") for one in (call.ann, call.bob))
    request = encode(ALLOCATE, {})
    broken = [request[:2] + b"\xff\xfc" + request[4:], request[:-1] + bytes([request[-1] ^ 1])]
    broken += [request + b"GET / HTTP/1.1\r\n\r\n", request * 50]
    for packet in [*broken, b"", b"\0", request[:19], b"\x40\0\xff\xff", bytes(5_000)]:
        ann.socket.send(packet)
    for packet in broken:
        with socket.create_connection(place, 8) as connection, suppress(ConnectionError):
            connection.sendall(packet)
            while connection.recv(4096):
                pass
    talk(ann, bob)
    chat(site)


@pytest.mark.slow
def test_only_an_allocation_keeps_a_connection_open(site: Site, dial: Dial) -> None:
    call, place = Call(site), address(site.url)
    ann, bob = (dial(place, call.seat(one), "tcp") for one in (call.ann, call.bob))
    with TurnClient(place, transport="tcp", timeout=30) as stranger:
        stranger.socket.sendall(encode(ALLOCATE, {})[:10])
        with pytest.raises(ConnectionError):
            stranger.read()
    talk(ann, bob)


def test_a_removed_member_loses_the_allocation(serve: Serve, dial: Dial) -> None:
    site = serve().sites[0]
    call, place = Call(site), address(site.url)
    seat = call.seat(call.bob)
    ann = dial(place, call.seat(call.ann), "udp")
    by_udp, by_tcp = dial(place, seat, "udp"), dial(place, seat, "tcp")
    talk(ann, by_udp)
    call.ann.remove(call.room, call.bob)
    by_tcp.socket.settimeout(5)
    with pytest.raises(ConnectionError):
        by_tcp.read()
    ann.send(by_udp.relayed, b"too late")
    by_udp.socket.send(encode(BINDING, {}))
    assert b"too late" not in by_udp.read()
    with pytest.raises(Refused, match="403"):
        dial(place, seat, "tcp")
    assert metric(site, "call_allocations") == 1


def test_a_client_that_reads_nothing_loses_packets(serve: Serve, dial: Dial) -> None:
    site = serve().sites[0]
    call, place = Call(site), address(site.url)
    ann, bob = (dial(place, call.seat(one), "tcp") for one in (call.ann, call.bob))
    talk(ann, bob)

    def drops() -> bool:
        # With the pauses between looks, this stays below the limit of bytes a second.
        ann.socket.sendall(ann.packet(bob.relayed, bytes(1200)) * 50)
        return metric(site, "call_dropped_total") > 0

    wait_until(drops, "packets are dropped")
    chat(site)


def test_the_server_stops_during_a_call(serve: Serve, dial: Dial) -> None:
    port = free_port()
    server = serve("--call-port", str(port))
    call = Call(server.sites[0])
    for place in (address(server.url), ("127.0.0.1", port)):
        talk(dial(place, call.seat(call.ann), "tcp"), dial(place, call.seat(call.bob), "udp"))
    server.process.terminate()
    assert server.process.wait(9) == 0


def test_the_server_stops_while_datagrams_keep_coming(serve: Serve) -> None:
    server = serve()
    # A long request takes the server more time than its sender, so the queue is never empty.
    request, deadline = encode(BINDING, {0x8100 + n: b"" for n in range(1000)}), time.time() + 20
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for count in itertools.count():
            sender.sendto(request, address(server.url))
            if count == 1000:
                server.process.terminate()
            if server.process.poll() is not None or time.time() > deadline:
                break
    assert server.process.returncode == 0


def test_without_calls_there_is_no_relay(serve: Serve) -> None:
    port = free_port()
    server = serve("--calls", "off", "--call-port", str(port))
    for place, way in ((server.port, "udp"), (port, "udp"), (port, "tcp")):
        with (
            pytest.raises(ConnectionRefusedError),
            TurnClient(("127.0.0.1", place), transport=way) as client,
        ):
            client.binding()
    with socket.create_connection(address(server.url), 20) as connection:
        connection.sendall(encode(ALLOCATE, {}))
        assert connection.recv(100).startswith(b"HTTP/1.1 400")
