"""A bot without a library: its calls, its socket, and a server that takes its events."""

import json
import re
import secrets
import threading
import uuid
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self
from urllib.parse import parse_qsl

from people import Site
from ports import free_port
from rooms import Caller, Member
from servers import ROOT, wait_until
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

Fields = dict[str, Any]


def example(language: str, number: int = 0) -> str:
    """A block of code from the manual."""
    page = (ROOT / "docs" / "use" / "integrations.md").read_text()
    return str(re.findall(rf"```{language}\n(.*?)```", page, re.DOTALL)[number])


def slack_id(letter: str, identifier: str) -> str:
    """Slack's spelling of a UUID."""
    return letter + uuid.UUID(identifier).hex.upper()


def texts(reader: Member, room: str) -> list[str]:
    """What the newest messages say."""
    entries = reader.get(f"/v1/conversations/{room}/entries?limit=200")["entries"]
    return [entry["message"].get("text", "") for entry in entries if "message" in entry]


class Bot(Member):
    """A new bot. It can make the calls of a member, too."""

    def __init__(self, operator: Caller, **fields: object) -> None:
        body = {"username": "b" + secrets.token_hex(6), **fields}
        self.made: Fields = operator.change("POST", "/admin/bots", body)
        self.site, self.token = operator.site, self.made["token"]
        self.name, self.id = self.made["user"]["username"], self.made["user"]["id"]

    def api(self, method: str, **arguments: object) -> Fields:
        """What a method of the Web API answers."""
        answer = self.site.call("POST", f"/api/{method}", arguments, token=self.token)
        assert answer.status == 200, answer
        return dict(answer.json())

    def listen(self) -> "BotSocket":
        """A socket that has been greeted."""
        socket = BotSocket(self.api("apps.connections.open")["url"])
        wait_until(lambda: bool(socket.frames), "the first frame")
        assert socket.frames[0]["type"] == "hello", socket.frames
        return socket


class Scene:
    """Ada's group with a bot."""

    def __init__(self, operator: Caller, **fields: object) -> None:
        self.bot, self.ada = Bot(operator, **fields), Member(operator.site)
        self.room = self.ada.group(self.bot, title="Ops")
        self.path, self.channel = f"/v1/conversations/{self.room}", slack_id("C", self.room)

    def write(self, text: str, **fields: object) -> int:
        """Ada's message; returns its seq."""
        return int(self.ada.change("POST", f"{self.path}/entries", {"text": text, **fields})["seq"])

    def ts(self, seq: int) -> str:
        """The `ts` of a message."""
        return f"{int(self.ada.entry(self.room, seq)['atMs']) // 1000}.{seq:06}"

    def shown(self, text: str) -> Fields:
        """Waits for the one message with this text, as Ada sees it."""
        wait_until(lambda: text in texts(self.ada, self.room), f"the message {text!r}")
        entries = self.ada.get(f"{self.path}/entries?limit=200")["entries"]
        (found,) = (entry for entry in entries if entry.get("message", {}).get("text") == text)
        return {"seq": int(found["seq"]), **found["message"]}


class Listener:
    """What a bot has been told, by either way."""

    payloads: list[Fields]

    def events(self, kind: str | None = None) -> list[Fields]:
        """Its events so far, or those of one type."""
        events = [payload["event"] for payload in list(self.payloads) if "event" in payload]
        return [event for event in events if kind in (None, event["type"])]

    def await_text(self, text: str) -> Fields:
        """Waits for a message."""
        wait_until(lambda: any(e.get("text") == text for e in self.events()), f"event {text!r}")
        return next(event for event in self.events() if event.get("text") == text)

    def await_command(self) -> Fields:
        """Waits for its first command."""
        wait_until(lambda: any("command" in one for one in self.payloads), "a command")
        return next(payload for payload in self.payloads if "command" in payload)


class BotSocket(Listener):
    """A socket in Socket Mode that acknowledges nothing by itself."""

    def __init__(self, url: str) -> None:
        self.url, self.payloads = url, []
        self.frames: list[Fields] = []
        self._connection = connect(url, proxy=None, max_size=None).__enter__()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._connection.close()
        self._reader.join()

    @property
    def is_open(self) -> bool:
        """Whether more frames may come."""
        return self._reader.is_alive()

    def acknowledge(self, envelope: Fields, payload: Fields) -> None:
        """Answers an envelope."""
        answer = {"envelope_id": envelope["envelope_id"], "payload": payload}
        self._connection.send(json.dumps(answer))

    def _read(self) -> None:
        with suppress(ConnectionClosed):
            for text in self._connection:
                self.frames.append(frame := json.loads(text))
                if "payload" in frame:
                    self.payloads.append(frame["payload"])


class EventServer(Listener):
    """Takes posted events on loopback. `status` decides the answer to each payload."""

    def __init__(self, status: Callable[[Fields], int] = lambda _: 200) -> None:
        self.payloads, self.connections = [], 0
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}/events"
        owner = self

        class Handler(BaseHTTPRequestHandler):
            def setup(self) -> None:
                owner.connections += 1
                super().setup()

            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                is_json = self.headers["Content-Type"] == "application/json"
                owner.payloads.append(
                    payload := json.loads(body) if is_json else dict(parse_qsl(body))
                )
                with suppress(OSError):
                    self.send_response(status(payload))
                    self.send_header("Location", owner.url + "/moved")
                    self.send_header("Content-Length", "0")
                    self.end_headers()

            def log_message(self, format: str, *args: object) -> None:
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", self.port), Handler, False)
        self._server.request_queue_size = 64
        self._server.server_bind()
        self._server.server_activate()
        threading.Thread(target=self._server.serve_forever, args=[0.02], daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()


def post(url: str, body: object, headers: dict[str, str] | None = None) -> tuple[int, str]:
    """The status and the text with which a URL answers."""
    answer = Site(url).call("POST", "", body, headers=headers)
    return answer.status, answer.body.decode()
