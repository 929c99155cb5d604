"""A small client of STUN (RFC 8489) and TURN (RFC 8656) over UDP, TCP or TLS.

It is written from the RFCs, shares nothing with the server, and works with coturn too.
"""

import hashlib
import hmac
import os
import socket
import ssl
import struct
import zlib
from collections import deque
from dataclasses import dataclass

Address = tuple[str, int]

COOKIE = bytes.fromhex("2112a442")
BINDING, ALLOCATE, REFRESH, CREATE_PERMISSION, CHANNEL_BIND = 0x01, 0x03, 0x04, 0x08, 0x09
SEND_INDICATION, DATA_INDICATION = 0x16, 0x17
USERNAME, INTEGRITY, ERROR_CODE, CHANNEL_NUMBER, LIFETIME = 0x06, 0x08, 0x09, 0x0C, 0x0D
PEER_ADDRESS, DATA, REALM, NONCE, RELAYED_ADDRESS = 0x12, 0x13, 0x14, 0x15, 0x16
REQUESTED_TRANSPORT, MAPPED_ADDRESS, FINGERPRINT = 0x19, 0x20, 0x8028


class Refused(Exception):
    """The server has answered a request with an error."""

    def __init__(self, code: int) -> None:
        super().__init__(f"the server answered {code}")
        self.code = code


@dataclass
class Message:
    kind: int
    transaction: bytes
    attributes: dict[int, bytes]

    @staticmethod
    def parse(packet: bytes) -> "Message":
        attributes, offset = {}, 20
        while offset < len(packet):
            kind, length = struct.unpack_from("!HH", packet, offset)
            attributes[kind] = packet[offset + 4 : offset + 4 + length]
            offset += 4 + length + -length % 4
        return Message(int.from_bytes(packet[:2]), packet[8:20], attributes)

    @property
    def error(self) -> int | None:
        value = self.attributes.get(ERROR_CODE)
        return value[2] * 100 + value[3] if value else None

    def address(self, attribute: int) -> Address:
        value = self.attributes[attribute]
        family = socket.AF_INET if value[1] == 1 else socket.AF_INET6
        host = socket.inet_ntop(family, _xor(value[4:], COOKIE + self.transaction))
        return host, int.from_bytes(_xor(value[2:4], COOKIE))


def _xor(value: bytes, mask: bytes) -> bytes:
    return bytes(a ^ b for a, b in zip(value, mask, strict=False))


def _field(kind: int, value: bytes) -> bytes:
    return struct.pack("!HH", kind, len(value)) + value + bytes(-len(value) % 4)


def encode(kind: int, attributes: dict[int, bytes], key: bytes | None = None) -> bytes:
    """A message with a new transaction and a fingerprint, signed if there is a key."""
    rest = COOKIE + os.urandom(12) + b"".join(_field(*pair) for pair in attributes.items())

    def message(more: int) -> bytes:
        return struct.pack("!HH", kind, len(rest) - 16 + more) + rest

    if key:
        rest += _field(INTEGRITY, hmac.digest(key, message(24), "sha1"))
    rest += _field(FINGERPRINT, (zlib.crc32(message(8)) ^ 0x5354554E).to_bytes(4))
    return message(0)


def peer_address(peer: Address) -> bytes:
    """The value of XOR-PEER-ADDRESS, for IPv4."""
    return b"\0\1" + _xor(peer[1].to_bytes(2), COOKIE) + _xor(socket.inet_aton(peer[0]), COOKIE)


class TurnClient:
    """One socket to a server. `transport` is "udp" or "tcp"; `tls` wraps the latter.

    A wait for the server ends with TimeoutError, or with ConnectionError if the server closes.
    """

    def __init__(
        self,
        server: Address,
        username: str = "",
        password: str = "",
        transport: str = "udp",
        tls: ssl.SSLContext | None = None,
        timeout: float = 20,
    ) -> None:
        self.username, self.password = username, password
        self.is_stream = transport != "udp"
        if self.is_stream:
            self.socket = socket.create_connection(server, timeout)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if tls:
                self.socket = tls.wrap_socket(self.socket, server_hostname=server[0])
        else:
            family = socket.AF_INET6 if ":" in server[0] else socket.AF_INET
            self.socket = socket.socket(family, socket.SOCK_DGRAM)
            self.socket.settimeout(timeout)
            self.socket.connect(server)
        self.relayed: Address = ("", 0)
        self._credentials: dict[int, bytes] = {}
        self._key: bytes | None = None
        self._channels: dict[Address, int] = {}
        self._unread = b""
        self._data: deque[bytes] = deque()

    def __enter__(self) -> "TurnClient":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.socket.close()

    def binding(self) -> Address:
        """This socket's address, as the server sees it."""
        return self._exchange(encode(BINDING, {})).address(MAPPED_ADDRESS)

    def allocate(self) -> Address:
        answer = self.request(ALLOCATE, {REQUESTED_TRANSPORT: bytes([17, 0, 0, 0])})
        self.relayed = answer.address(RELAYED_ADDRESS)
        return self.relayed

    def refresh(self, seconds: int = 600) -> None:
        self.request(REFRESH, {LIFETIME: seconds.to_bytes(4)})

    def permit(self, peer: Address) -> None:
        self.request(CREATE_PERMISSION, {PEER_ADDRESS: peer_address(peer)})

    def bind(self, peer: Address) -> None:
        """Binds a channel, which permits the peer too, and which `send` uses from now on."""
        number = self._channels.setdefault(peer, 0x4000 + len(self._channels))
        channel = struct.pack("!HH", number, 0)
        self.request(CHANNEL_BIND, {CHANNEL_NUMBER: channel, PEER_ADDRESS: peer_address(peer)})

    def packet(self, peer: Address, data: bytes) -> bytes:
        """ChannelData if the peer has a channel, and otherwise a Send indication."""
        if peer not in self._channels:
            return encode(SEND_INDICATION, {PEER_ADDRESS: peer_address(peer), DATA: data})
        padded = _field(self._channels[peer], data)
        return padded if self.is_stream else padded[: 4 + len(data)]

    def send(self, peer: Address, data: bytes) -> None:
        self.socket.sendall(self.packet(peer, data))

    def receive(self) -> tuple[Address, bytes]:
        """The next data, with the relayed address of its sender."""
        packet = self._data.popleft() if self._data else self.read()
        if packet[0] < 0x40:
            message = Message.parse(packet)
            assert message.kind == DATA_INDICATION, message
            return message.address(PEER_ADDRESS), message.attributes[DATA]
        number, length = struct.unpack_from("!HH", packet)
        (peer,) = (peer for peer, bound in self._channels.items() if bound == number)
        return peer, packet[4 : 4 + length]

    def request(self, kind: int, attributes: dict[int, bytes]) -> Message:
        """Meets one demand for credentials or for a new nonce, as browsers do."""
        answer = self._exchange(encode(kind, attributes | self._credentials, self._key))
        if answer.error in (401, 438):
            name, realm = self.username.encode(), answer.attributes[REALM]
            self._credentials = {USERNAME: name, REALM: realm, NONCE: answer.attributes[NONCE]}
            self._key = hashlib.md5(b":".join([name, realm, self.password.encode()])).digest()
            answer = self._exchange(encode(kind, attributes | self._credentials, self._key))
        if answer.error:
            raise Refused(answer.error)
        return answer

    def read(self) -> bytes:
        """The next packet of any kind."""
        if not self.is_stream:
            return self.socket.recv(4096)
        while True:
            if len(self._unread) >= 4:
                length = int.from_bytes(self._unread[2:4])
                size = (20 if self._unread[0] < 0x40 else 4) + length + -length % 4
                if len(self._unread) >= size:
                    packet, self._unread = self._unread[:size], self._unread[size:]
                    return packet
            more = self.socket.recv(65536)
            if not more:
                raise ConnectionError("the server has closed the connection")
            self._unread += more

    def _exchange(self, request: bytes) -> Message:
        self.socket.sendall(request)
        while (packet := self.read())[4:20] != request[4:20]:
            self._data.append(packet)
        return Message.parse(packet)


def talk(one: TurnClient, other: TurnClient) -> None:
    """Packets pass both ways, first as indications and then through channels."""
    for allow in (TurnClient.permit, TurnClient.bind):
        allow(one, other.relayed)
        allow(other, one.relayed)
        for sender, receiver in ((one, other), (other, one)):
            packets = [os.urandom(size) for size in (1, 2, 3, 100, 1201, 1200)]
            for packet in packets:
                sender.send(receiver.relayed, packet)
            assert [receiver.receive() for _ in packets] == [(sender.relayed, p) for p in packets]
