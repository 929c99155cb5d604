"""The Swift library outlives any one of three nodes, with or without a proxy in front of them."""

import os
import socket
import time
from pathlib import Path

import pytest
from conftest import Keep, StartNodes
from nodes import Node, Nodes, frozen
from ports import free_port
from proxies import Certificate, Nginx
from rooms import Member
from servers import wait_until
from swift_user import PATIENCE_SECONDS, SwiftUser, texts

TIMED = [pytest.mark.slow, pytest.mark.timed]
FILE_BYTES = 9 << 20  # More than a socket's buffers take, and three ranges of a download.


def home_of(member: Member) -> str:
    """The URL of the node that the server names for somebody."""
    return str(member.get("/v1/me")["websocketUrl"]).replace("ws", "http", 1).removesuffix("/v1/ws")


def member_at_home(node: Node) -> Member:
    """A new user whose home is this node."""
    for _ in range(100):
        answer = node.site.register()
        # A node that has just returned takes shards over, which may refuse a registration.
        if answer.status == 201 and home_of(member := Member(node.site, answer)) == node.site.url:
            return member
    raise AssertionError(f"node {node.number} is nobody's home")


def written_bytes(node: Node) -> int:
    """What its process has written so far."""
    assert node.process
    return int(Path(f"/proc/{node.process.pid}/io").read_text().split("wchar:")[1].split()[0])


def acquainted(nodes: Nodes) -> Nodes:
    """The same nodes, once all name the same homes."""
    for node in nodes.all:
        node.await_acquainted()
    return nodes


class Pair:
    """A writer and a reader, whose programs are at the same node and were given only its URL."""

    def __init__(self, nodes: Nodes, node: Node, folder: Path, keep: Keep) -> None:
        self.url, self.folder = node.site.url, folder
        ada, ben = member_at_home(node), member_at_home(node)
        self.witness = ben.at(next(other for other in nodes.all if other is not node).site)
        self.room = ada.group(ben)
        ben.await_listed(self.room)
        self.programs = [SwiftUser(person, [self.url], folder) for person in (ada, ben)]
        self.writer, self.reader = self.programs
        for program in self.programs:
            keep(program)
        for program in self.programs:
            program.await_events("connected")
            program.await_nodes([each.site.url for each in nodes.all])
            program.await_node(self.url)
        self.file = folder / "sent.bin"
        self.file.write_bytes(os.urandom(FILE_BYTES))
        self.orders: dict[str, int] = {}

    def write(self, text: str, **more: str) -> None:
        """Begins to send a message."""
        self.orders[text] = self.writer.begin("send", conversation=self.room, text=text, **more)

    def write_until_halfway(self, node: Node) -> None:
        """Begins a file, and sends text beside it until the node has written a part of the file."""
        before = written_bytes(node)
        self.write("file", path=str(self.file))
        for number in range(150):
            self.write(f"before {number}")
            if number >= 10 and written_bytes(node) - before > 1 << 20:
                return
            time.sleep(0.002)

    def await_move(self, program: SwiftUser) -> None:
        """Waits until a program is connected to another node."""
        wait_until(lambda: program.node not in (None, self.url), "a move", PATIENCE_SECONDS)

    def check_arrival(self) -> None:
        """Each message is stored once and heard once, and the file comes back whole."""
        seqs = {text: self.writer.result(order)["seq"] for text, order in self.orders.items()}
        in_order = sorted(seqs, key=seqs.__getitem__)
        assert texts(self.witness, self.room) == in_order
        copy = self.folder / "received.bin"
        self.reader.do("save", conversation=self.room, seq=seqs["file"], path=str(copy))
        assert copy.read_bytes() == self.file.read_bytes()
        heard = self.reader.await_events("message", len(seqs))
        assert [message["text"] for message in heard] == in_order
        assert not self.writer.events("stopped")


@pytest.mark.parametrize("seconds", [None, pytest.param(5, marks=TIMED)])
def test_each_node_is_killed_in_turn_while_text_and_a_file_are_sent(
    seconds: int | None, start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """All arrive once, the programs are connected again in time, and later they return home."""
    nodes = start_nodes()
    for node in nodes.all:
        pair = Pair(acquainted(nodes), node, own_folder, keep)
        pair.write_until_halfway(node)
        killed = time.monotonic()
        node.kill()
        for number in range(5):
            pair.write(f"after {number}")
        for program in pair.programs:
            pair.await_move(program)
        assert seconds is None or time.monotonic() - killed < seconds
        pair.check_arrival()
        node.restart()
        if node is nodes.all[0]:
            pair.writer.await_node(pair.url)
        for program in pair.programs:
            program.stop()


@pytest.mark.parametrize(("count", "seconds"), [(1, None), pytest.param(3, 10, marks=TIMED)])
def test_a_program_with_a_message_under_way_leaves_a_frozen_node(
    count: int, seconds: int | None, start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """Its upload moves too, and so does the download of an idle reader. The thaw doubles nothing."""
    nodes = start_nodes()
    for node in nodes.all[:count]:
        pair = Pair(acquainted(nodes), node, own_folder, keep)
        with frozen(node):
            stopped = time.monotonic()
            pair.write("text")
            pair.write("file", path=str(pair.file))
            pair.await_move(pair.writer)
            pair.writer.result(pair.orders["text"])
            assert seconds is None or time.monotonic() - stopped < seconds
            pair.check_arrival()
        node.await_ready()
        assert texts(pair.witness.at(node.site), pair.room) == texts(pair.witness, pair.room)
        assert sorted(texts(pair.witness, pair.room)) == ["file", "text"]
        for program in pair.programs:
            program.stop()


def test_a_program_signs_in_at_a_living_address_and_goes_home(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """It was not given its home. Behind https, the same nodes are not used: they speak http."""
    nodes = start_nodes()
    ada = member_at_home(nodes.all[2])
    dead = f"http://127.0.0.1:{free_port()}"
    keep(program := SwiftUser(ada, [dead, nodes.all[0].site.url], own_folder))
    program.await_events("connected")
    program.await_node(home_of(ada))
    program.await_nodes([dead, *(node.site.url for node in nodes.all)])
    assert len(ada.get("/v1/devices")["devices"]) == 2

    certificate = Certificate(own_folder / "certificate")
    url = start_balancer(nodes, own_folder, keep, certificate)
    keep(secure := SwiftUser(ada, [url], own_folder, "--authority", str(certificate.authority)))
    secure.await_events("connected")
    secure.do("send", conversation=secure.do("group", text="birds")["conversation"], text="hello")
    assert (secure.node, secure.do("where")["nodes"]) == (url, [url])


def start_balancer(
    nodes: Nodes, folder: Path, keep: Keep, certificate: Certificate | None = None
) -> str:
    """The URL of an nginx that uses the first of the nodes that is alive."""
    port = free_port()
    servers = "".join(
        f"server 127.0.0.1:{node.port}{' backup' if node.number > 1 else ''};" for node in nodes.all
    )
    listen = f"listen 127.0.0.1:{port};"
    if certificate:
        listen = f"{listen[:-1]} ssl; ssl_certificate {certificate.chain};"
        listen += f"ssl_certificate_key {certificate.key};"
    site = f"""upstream nodes {{ {servers} }}
        server {{ {listen} client_max_body_size 0; location / {{
            proxy_pass http://nodes; proxy_http_version 1.1; proxy_request_buffering off;
            proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $http_connection;
        }} }}"""
    keep(Nginx(folder / "nginx", site, port))
    return f"{'https' if certificate else 'http'}://127.0.0.1:{port}"


def test_behind_a_balancer_the_own_addresses_of_the_nodes_may_lead_nowhere(
    start_nodes: StartNodes, own_folder: Path, keep: Keep
) -> None:
    """They accept connections and never answer. They get no token, and the program stays."""
    nodes = start_nodes(begin=False)
    holes = [socket.create_server(("127.0.0.1", free_port())) for _ in nodes.all]
    for member, hole in zip(nodes.all[0].settings["cluster"]["nodes"], holes, strict=True):
        member["url"] = f"http://127.0.0.1:{hole.getsockname()[1]}"
    nodes.start()
    url = start_balancer(nodes, own_folder, keep)
    ada = Member(nodes.all[1].site)
    room, file = ada.group(), own_folder / "sent.bin"
    file.write_bytes(os.urandom(FILE_BYTES))
    keep(program := SwiftUser(ada, [url], own_folder))
    program.await_events("connected")
    program.do("send", conversation=room, text="before")
    order = program.begin("send", conversation=room, text="file", path=str(file))
    nodes.all[0].kill()
    copy = own_folder / "received.bin"
    program.do("save", conversation=room, seq=program.result(order)["seq"], path=str(copy))
    assert copy.read_bytes() == file.read_bytes()
    assert texts(ada, room) == ["before", "file"]
    assert program.do("where")["nodes"] == [url]
    for hole in holes:
        hole.settimeout(PATIENCE_SECONDS)
        with hole, hole.accept()[0] as visit:
            request = visit.recv(4096)
        assert request.startswith(b"GET /readyz ")
        assert b"authorization" not in request.lower()
