"""A strict Web Push service on loopback, which also plays the browsers that subscribe to it.

It checks each request against RFC 8030 and RFC 8292, and decrypts it with PyPI's http-ece. Start
the server with `--push-host 127.0.0.1`:

    with PushService() as service:
        inbox = service.subscribe(member)
        ...
        inbox.next().notification["body"]
"""

import base64
import json
import re
import secrets
import ssl
import threading
import time
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

import http_ece
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from proxies import Certificate
from rooms import Caller
from servers import wait_until


def encode(raw: bytes) -> str:
    """Base64URL without padding."""
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


def decode(text: str) -> bytes:
    """The bytes of Base64URL without padding."""
    assert re.fullmatch(r"[\w-]+", text), text
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


@dataclass(frozen=True)
class Push:
    """A request that passed every check. `text` is what the browser's push event gets."""

    text: str
    headers: Message
    claims: dict[str, Any]
    at: float

    @property
    def notification(self) -> Any:
        """The notification that it declares."""
        return json.loads(self.text)["notification"]


@dataclass(frozen=True)
class Reply:
    """What the service answers instead of 201."""

    status: int
    body: str = ""
    retry_after: int | None = None
    location: str | None = None


class Inbox:
    """One browser's subscription, and what came for it."""

    def __init__(self, origin: str, server_key: str) -> None:
        self.origin, self.server_key = origin, server_key
        self.path = f"/push/{secrets.token_urlsafe(24)}?v=1"
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._auth = secrets.token_bytes(16)
        # Every request, and those that were answered with 201.
        self.requests: list[Push] = []
        self.pushes: list[Push] = []
        # Answers to the next requests, in order.
        self.replies: list[Reply] = []
        # Larger bodies are answered with 413.
        self.body_bytes_max = 4096
        # The server's clock is ahead of this machine's by so much.
        self.seconds_ahead = 0
        self._seen = 0

    @property
    def subscription(self) -> dict[str, Any]:
        """What PushSubscription.toJSON() gives."""
        point = self._key.public_key().public_bytes(
            serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint
        )
        keys = {"p256dh": encode(point), "auth": encode(self._auth)}
        return {"endpoint": self.origin + self.path, "expirationTime": None, "keys": keys}

    @property
    def bodies(self) -> list[str]:
        """The texts of the notifications so far."""
        return [push.notification["body"] for push in self.pushes]

    def next(self, seconds: float = 60) -> Push:
        """Waits for the first push that this method has not returned yet."""
        wait_until(lambda: len(self.pushes) > self._seen, "a push", seconds)
        self._seen += 1
        return self.pushes[self._seen - 1]

    def open(self, headers: Message, body: bytes) -> Push:
        """Checks and decrypts a request; raises if anything is wrong."""
        assert len(body) <= 4096, len(body)
        assert headers["Content-Encoding"] == "aes128gcm"
        assert headers["TTL"].isdigit()
        assert headers["Urgency"] in (None, "very-low", "low", "normal", "high")
        assert re.fullmatch(r"[\w-]{1,32}", headers.get("Topic", "none"))
        claims = self._verify(headers["Authorization"])
        text = http_ece.decrypt(body, private_key=self._key, auth_secret=self._auth).decode()
        return Push(text, headers, claims, time.monotonic())

    def _verify(self, authorization: str) -> dict[str, Any]:
        found = re.fullmatch(r"vapid t=(([\w-]+)\.([\w-]+))\.([\w-]+), ?k=([\w-]+)", authorization)
        assert found, authorization
        signed, head, payload, signature, key = found.groups()
        assert key == self.server_key, "not the key that the browser subscribed with"
        assert json.loads(decode(head)) == {"typ": "JWT", "alg": "ES256"}
        r, s = (int.from_bytes(half) for half in (decode(signature)[:32], decode(signature)[32:]))
        ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), decode(key)).verify(
            utils.encode_dss_signature(r, s), signed.encode(), ec.ECDSA(hashes.SHA256())
        )
        claims: dict[str, Any] = json.loads(decode(payload))
        assert claims["aud"] == self.origin, claims
        now = time.time() + self.seconds_ahead
        assert now < claims["exp"] <= now + 24 * 3600, claims
        assert re.match("mailto:|https?://", claims["sub"]), claims
        return claims


class PushService:
    """Listens on a free port; with a certificate, in TLS. Leaving it fails if a request was bad."""

    def __init__(self, certificate: Certificate | None = None, host: str = "127.0.0.1") -> None:
        self.inboxes: dict[str, Inbox] = {}
        self.faults: list[str] = []
        self.connections = 0
        # While it is cleared, requests are read and left without an answer.
        self.answering = threading.Event()
        self.answering.set()
        self._server = _Listener(self)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate.chain, certificate.key)
            self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        self.port = self._server.server_address[1]
        self.origin = f"{'https' if certificate else 'http'}://{host}:{self.port}"
        threading.Thread(target=self._server.serve_forever, args=[0.05], daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.answering.set()
        self._server.shutdown()
        self._server.server_close()
        assert not self.faults, self.faults

    def inbox(self, server_key: str) -> Inbox:
        """A subscription for the server with this VAPID key, which does not know of it yet."""
        inbox = Inbox(self.origin, server_key)
        self.inboxes[inbox.path] = inbox
        return inbox

    def subscribe(self, device: Caller, **fields: object) -> Inbox:
        """Subscribes a signed-in device, as its page does."""
        inbox = self.inbox(device.get("/v1/push-key")["publicKey"])
        device.change("POST", "/v1/push-subscriptions", inbox.subscription | fields)
        return inbox

    def take(self, path: str, headers: Message, body: bytes) -> Reply:
        """Answers one request."""
        try:
            inbox = self.inboxes[path]
            push = inbox.open(headers, body)
        except Exception as fault:
            self.faults.append(f"{path}: {fault!r}")
            return Reply(400)
        inbox.requests.append(push)
        if not self.answering.is_set():
            self.answering.wait()
            return Reply(503)
        if inbox.replies:
            return inbox.replies.pop(0)
        if len(body) > inbox.body_bytes_max:
            return Reply(413)
        inbox.pushes.append(push)
        return Reply(201)


class _Listener(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, service: PushService) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.service = service

    def get_request(self) -> Any:
        self.service.connections += 1
        return super().get_request()

    def handle_error(self, *_: object) -> None:
        """The server may be killed, or give up, in the middle of a request."""


class _Handler(BaseHTTPRequestHandler):
    server: _Listener

    def do_POST(self) -> None:
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            return
        reply = self.server.service.take(self.path, self.headers, body)
        self.send_response(reply.status)
        for name, value in (("Retry-After", reply.retry_after), ("Location", reply.location)):
            if value is not None:
                self.send_header(name, str(value))
        self.send_header("Content-Length", str(len(reply.body.encode())))
        self.end_headers()
        self.wfile.write(reply.body.encode())

    def log_message(self, *_: object) -> None:
        pass
