"""Users of a server, over HTTP and WebSockets as any client library would speak."""

import http.client
import json
import secrets
import ssl
import time
import uuid
from dataclasses import dataclass
from email.message import Message
from typing import Any, Self
from urllib.parse import urlsplit

from json_socket import JSONSocket
from websockets.exceptions import ConnectionClosed

PASSWORD = "correct horse battery"


@dataclass(frozen=True)
class Answer:
    """What came back for a request."""

    status: int
    headers: Message
    body: bytes

    def json(self) -> Any:
        """The body, parsed."""
        return json.loads(self.body)


class Site:
    """A server as clients reach it: a URL, perhaps with a path, and who may vouch for it."""

    def __init__(self, url: str, trust: ssl.SSLContext | None = None) -> None:
        self.url, self.trust = url.rstrip("/"), trust

    @property
    def socket_url(self) -> str:
        """Where it takes WebSockets."""
        return self.url.replace("http", "ws", 1) + "/v1/ws"

    def call(
        self,
        method: str,
        path: str,
        body: object = None,
        *,
        token: str | None = None,
        headers: dict[str, str] | None = None,
    ) -> Answer:
        """One request, on a connection of its own. A body that is no bytes goes as JSON."""
        place = urlsplit(self.url)
        assert place.hostname
        connection = (
            http.client.HTTPSConnection(place.hostname, place.port, timeout=60, context=self.trust)
            if place.scheme == "https"
            else http.client.HTTPConnection(place.hostname, place.port, timeout=60)
        )
        fields = dict(headers or {})
        if token:
            fields["Authorization"] = f"Bearer {token}"
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
            fields.setdefault("Content-Type", "application/json")
        try:
            connection.request(method, place.path + path, body, fields)
            response = connection.getresponse()
            return Answer(response.status, response.headers, response.read())
        finally:
            connection.close()

    def register(self, **fields: str) -> Answer:
        """What signing up answers; the user name is a new one unless it is given."""
        body = {"username": "u" + secrets.token_hex(6), "password": PASSWORD, **fields}
        return self.call("POST", "/v1/accounts", body)

    def admit_guest(self, invite: str, name: str = "Visitor") -> Answer:
        """What a guest's link answers."""
        return self.call("POST", "/v1/guests", {"invite": invite, "displayName": name})

    def sign_in(self, name: str, password: str, headers: dict[str, str] | None = None) -> Answer:
        """What a sign-in answers."""
        body = {"username": name, "password": password}
        return self.call("POST", "/v1/sessions", body, headers=headers)


class Person:
    """A device that is signed in: that of `answer`, or that of a new user."""

    def __init__(self, site: Site, answer: Answer | None = None) -> None:
        answer = answer or site.register()
        assert answer.status == 201, answer
        self.site, self.session = site, answer.json()
        self.name: str = self.session["user"]["username"]
        self.id: str = self.session["user"]["id"]
        self.token: str = self.session["token"]

    def direct(self, other: "Person") -> str:
        """The conversation with somebody."""
        body = {"kind": "DIRECT", "members": [other.id]}
        answer = self.site.call("POST", "/v1/conversations", body, token=self.token)
        assert answer.status in (200, 201), answer
        return str(answer.json()["id"])

    def connect(self) -> "LiveSocket":
        """A live connection."""
        return LiveSocket(self.site, self.token)


class LiveSocket:
    """A WebSocket that is signed in."""

    def __init__(self, site: Site, token: str, resume: dict[str, Any] | None = None) -> None:
        self._socket = JSONSocket(site.socket_url, site.trust)
        self._pushed: list[dict[str, Any]] = []
        self.all_told = ""
        assert "hello" in self._receive(10)
        proof = {"token": token, **({"resume": resume} if resume else {})}
        self.ready = self.ask({"auth": proof})["ready"]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _receive(self, seconds: float) -> dict[str, Any]:
        text = self._socket.receive(seconds)
        frame = json.loads(text)
        assert isinstance(frame, dict)
        self.all_told += text
        return frame

    def ask(self, frame: dict[str, Any], seconds: float = 30) -> dict[str, Any]:
        """Sends a frame and waits for its answer."""
        return self.answer(self.post(frame), seconds)

    def post(self, frame: dict[str, Any]) -> str:
        """Sends a frame without waiting; returns its id."""
        number = secrets.token_hex(4)
        self._socket.send(json.dumps({"id": number, **frame}))
        return number

    def answer(self, number: str, seconds: float = 30) -> dict[str, Any]:
        """Waits for the answer to the frame that was posted last."""
        while (answer := self._receive(seconds)).get("id") != number:
            self._pushed.append(answer)
        return answer

    def write(
        self, conversation: str, text: str, media: list[dict[str, str]] | None = None
    ) -> None:
        """Sends a message, and sees it acknowledged."""
        message = {"conversation": conversation, "cid": str(uuid.uuid4()), "text": text}
        answer = self.ask({"send": {**message, "media": media or []}})
        assert "sent" in answer, answer

    def hears(self, kind: str, seconds: float = 20) -> Any:
        """The next frame of a kind that the server pushes."""
        end = time.monotonic() + seconds
        while True:
            for index, frame in enumerate(self._pushed):
                if kind in frame:
                    return self._pushed.pop(index)[kind]
            self._pushed.append(self._receive(max(0.01, end - time.monotonic())))

    def attempt(self, kind: str, **fields: object) -> str:
        """What becomes of a send, an edit or the like: "sent", or the code of the error."""
        answer = self.ask({kind: {"cid": str(uuid.uuid4()), **fields}})
        return "sent" if "sent" in answer else str(answer["error"]["code"])

    def told(self) -> str:
        """All frames so far, after a ping has brought those that were due."""
        self.ask({"ping": {}})
        return self.all_told

    def close_code(self) -> int:
        """Waits until the server has announced the end and closed with the same code."""
        code = int(self.hears("closing")["code"])
        try:
            raise AssertionError(f"a frame after closing: {self._receive(10)}")
        except ConnectionClosed as closed:
            assert closed.rcvd and closed.rcvd.code == code
        return code

    def close(self) -> None:
        """Says goodbye."""
        self._socket.close()


def chat(site: Site, picture: bytes = b"\x89PNG\r\n\x1a\nno picture, but bytes") -> None:
    """Two new people write to each other; one sends a file, and the other reads it."""
    ada, ben = Person(site), Person(site)
    room = ada.direct(ben)
    ada_socket, ben_socket = ada.connect(), ben.connect()
    ada_socket.write(room, "Are you there?")
    assert ben_socket.hears("entry")["message"]["text"] == "Are you there?"
    ben_socket.write(room, "Always.")
    assert ada_socket.hears("entry")["message"]["text"] == "Always."

    upload = site.call(
        "POST", "/v1/media", picture, token=ada.token, headers={"Content-Type": "image/png"}
    )
    assert upload.status == 201, upload
    ada_socket.write(room, "Look", [{"blob": upload.json()["blob"], "name": "bird.png"}])
    media = ben_socket.hears("entry")["message"]["media"][0]
    loaded = site.call("GET", media["url"])
    assert loaded.status == 200
    assert loaded.headers["Content-Type"] == "image/png"
    assert loaded.body == picture, "the file came back as something else"
    for live in (ada_socket, ben_socket):
        live.close()
