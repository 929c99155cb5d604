"""What the relay of calls costs: beside Debian's coturn, and for the messages of others.

The load is one call of five people, each with each: 20 streams of 2.4 Mbit/s. `-s` shows the
figures, and MAGPIE_RELAY_SECONDS sets the length of each of the three rounds of a measurement.
"""

import multiprocessing
import os
import select
import statistics
import time
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from itertools import combinations
from multiprocessing.connection import Connection
from pathlib import Path

import pytest
from conftest import Keep, Serve
from ports import free_port
from rooms import Member
from servers import Program, Server, processor_seconds
from turn_client import TurnClient

pytestmark = [pytest.mark.slow, pytest.mark.timed]

SECONDS = float(os.environ.get("MAGPIE_RELAY_SECONDS", "5"))
ROUNDS, PEOPLE = 3, 5
# A frame of video is a burst of packets.
FRAMES_A_SECOND, PACKETS_A_FRAME, PAYLOAD = 25, 10, bytes(1200)

Credentials = list[tuple[str, str]]


class Coturn(Program):
    """It listens on loopback, and relays to no other address."""

    def __init__(self, folder: Path) -> None:
        self.port, log = free_port(), folder / "coturn.log"
        self.credentials = [("ada", "secret")] * PEOPLE
        options = f"""-n --no-cli --no-tls --no-dtls --no-tcp-relay --listening-port={self.port}
            --listening-ip=127.0.0.1 --relay-ip=127.0.0.1 --allow-loopback-peers
            --denied-peer-ip=0.0.0.0-255.255.255.255 --allowed-peer-ip=127.0.0.1
            --lt-cred-mech --realm=test --user=ada:secret --no-stdout-log --simple-log""".split()
        files = [f"--log-file={log}", f"--pidfile={folder}/pid", f"--db={folder}/turndb"]
        super().__init__(["turnserver", *options, *files], folder)
        self.wait_for(self.port, log)


def seats(server: Server) -> Credentials:
    """Those of five people in a new call."""
    first, *others = people = [Member(server.sites[0]) for _ in range(PEOPLE)]
    room = f"/v1/conversations/{first.group(*others)}"
    message = {"cid": str(uuid.uuid4()), "text": "Call", "call": {"rings": False}}
    seat = f"{room}/entries/{first.change('POST', f'{room}/entries', message)['seq']}/call/seat"
    relays = [person.change("POST", seat, {})["relay"] for person in people]
    return [(relay["username"], relay["credential"]) for relay in relays]


def stream(port: int, credentials: Credentials, transport: str, parent: Connection) -> None:
    """Sends video until the parent speaks, and tells how many packets it sent and received."""
    with ExitStack() as stack:
        clients, frames, poll = [], [], select.epoll()
        for pair in combinations(credentials, 2):
            ends = [TurnClient(("127.0.0.1", port), *own, transport) for own in pair]
            addresses = [stack.enter_context(end).allocate() for end in ends]
            for end, peer in zip(ends, reversed(addresses), strict=True):
                end.bind(peer)
                clients.append(end)
                frames.append((end.socket, end.packet(peer, PAYLOAD)))
                poll.register(end.socket, select.EPOLLIN)
        sockets = {socket.fileno(): socket for socket, _ in frames}
        sent = received_bytes = 0

        def receive_until(end: float) -> None:
            nonlocal received_bytes
            while (ready := poll.poll(max(0, end - time.monotonic()))) or time.monotonic() < end:
                received_bytes += sum(len(sockets[number].recv(65536)) for number, _ in ready)

        parent.send("streaming")
        due = time.monotonic()
        while not parent.poll():
            for socket, packet in frames:
                for _ in range(PACKETS_A_FRAME):
                    socket.sendall(packet)
                sent += PACKETS_A_FRAME
                due += 1 / FRAMES_A_SECOND / len(frames)
                receive_until(due)
        receive_until(time.monotonic() + 0.2)
        # Otherwise a socket of a later round could meet the allocation of its port's last owner.
        for client in clients:
            client.refresh(0)
        parent.send((sent, received_bytes // len(frames[0][1])))


@contextmanager
def video(port: int, credentials: Credentials, transport: str) -> Iterator[list[int]]:
    """Streams from another process. Afterwards the list holds the number of packets relayed."""
    context = multiprocessing.get_context("spawn")
    here, there = context.Pipe()
    process = context.Process(target=stream, args=(port, credentials, transport, there))
    process.start()
    there.close()
    try:
        assert here.recv() == "streaming"
        relayed: list[int] = []
        start = time.monotonic()
        yield relayed
        here.send("stop")
        due = (time.monotonic() - start) * PEOPLE * (PEOPLE - 1) * FRAMES_A_SECOND * PACKETS_A_FRAME
        sent, received = here.recv()
        assert received >= 0.9 * max(sent, due), f"{due:.0f} due, {sent} sent, {received} received"
        relayed.append(received)
    finally:
        process.kill()
        process.join()


def microseconds_a_packet(
    relay: Server | Coturn, credentials: Credentials, transport: str
) -> float:
    """All processor time of the process counts, also what it would use when idle."""
    with video(relay.port, credentials, transport) as relayed:
        before = processor_seconds(relay.process)
        time.sleep(SECONDS)
    return (processor_seconds(relay.process) - before) / relayed[0] * 1e6


@pytest.mark.parametrize("transport", ["udp", "tcp"])
def test_a_packet_costs_no_more_than_in_coturn(
    serve: Serve, keep: Keep, own_folder: Path, transport: str
) -> None:
    """Both relay between their own allocations, and take turns."""
    server, coturn = serve("--rate-limits", "off"), Coturn(own_folder)
    keep(coturn)
    relays = [(server, seats(server)), (coturn, coturn.credentials)]
    rounds = [[microseconds_a_packet(*relay, transport) for relay in relays] for _ in range(ROUNDS)]
    ours, theirs = map(statistics.median, zip(*rounds, strict=True))
    print(f"\n{transport}: {ours:.1f} µs a packet, and {theirs:.1f} in coturn")
    assert ours <= theirs


@pytest.mark.parametrize("transport", ["udp", "tcp"])
def test_video_at_most_doubles_the_p99_of_messages(serve: Serve, transport: str) -> None:
    """From sending a message until the other person's socket has it."""
    server = serve("--rate-limits", "off")
    ada, ben, credentials = Member(server.sites[0]), Member(server.sites[0]), seats(server)
    room = ada.group(ben)
    ben.await_listed(room)
    with ada.connect() as writer, ben.connect() as reader:

        def p99() -> float:
            times, end = [], time.monotonic() + SECONDS
            while (start := time.monotonic()) < end:
                text = str(uuid.uuid4())
                writer.write(room, text)
                while text not in str(reader.hears("entry")):
                    pass
                times.append((time.monotonic() - start) * 1000)
                # The sockets keep all text, and appending to it would take ever longer.
                writer.all_told = reader.all_told = ""
                time.sleep(0.002)
            return statistics.quantiles(times, n=100)[98]

        calm, busy = [], []
        for _ in range(ROUNDS):
            calm.append(p99())
            with video(server.port, credentials, transport):
                busy.append(p99())
    without, beside = statistics.median(calm), statistics.median(busy)
    print(f"\n{transport}: p99 of {beside:.2f} ms beside video, and {without:.2f} ms without")
    assert beside <= 2 * without
