"""The first part of the stored story: one of everything that clients can store since 9e9c359."""

import hashlib
import struct
import time
import uuid
import zlib
from typing import Any
from urllib.parse import urlencode

from released_client import Session, User, request

NAMES = ["ada", "grace", "linus"]
TEXTS = [
    "hello",
    "你好，世界",
    "שלום",
    "a_b/c.d https://example.org/x?y=1",
    "line one\nline two",
    "👩\u200d👩\u200d👧 family",
    "naïve café",
]
QUERIES = [
    "edited",
    "erased",
    "世界",
    "cafe",
    "family 5",
    '"line two"',
    "from:grace hello",
    "has:image",
    "picture",
]
# These fields may differ between two reads of the same data.
VOLATILE = {
    "atLeast",
    "avatarUrl",
    "cursor",
    "device",
    "expiresAtMs",
    "feed",
    "load",
    "nodes",
    "thumbnailUrl",
    "ticket",
    "token",
    "unread",
    "url",
    "websocketUrl",
}


def png(width: int, height: int, color: tuple[int, int, int]) -> bytes:
    """A picture of one color."""

    def chunk(kind: bytes, data: bytes) -> bytes:
        checksum = struct.pack(">I", zlib.crc32(kind + data))
        return struct.pack(">I", len(data)) + kind + data + checksum

    header = chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0))
    pixels = chunk(b"IDAT", zlib.compress((b"\0" + bytes(color) * width) * height))
    return b"\x89PNG\r\n\x1a\n" + header + pixels + chunk(b"IEND", b"")


def store(urls: list[str]) -> None:
    """Fills an empty chat. The users spread over the nodes."""
    ada, grace, linus = (User(urls[n % len(urls)], name) for n, name in enumerate(NAMES))
    ada.http("PATCH", "/v1/me", {"displayName": "Ada L."}).json()
    direct = ada.direct(grace)
    group = ada.group([grace, linus], "Vögel 鳥", cid=str(uuid.UUID(int=7)))
    adas, graces, linuses = Session(ada), Session(grace), Session(linus)
    turns = [(adas, direct), (graces, direct), (adas, group), (graces, group), (linuses, group)]
    for number in range(1_200):
        session, conversation = turns[number % len(turns)]
        session.send(conversation, f"{TEXTS[number % len(TEXTS)]} {number}")

    edited = adas.send(direct, "to be edited")
    adas.change("edit", direct, target=str(edited), text="was edited")
    erased = adas.send(direct, "to be erased")
    adas.change("erase", direct, target=str(erased), forAll=True)
    blob = ada.upload(png(40, 30, (200, 40, 90)), "image/png")["blob"]
    media = [{"blob": blob, "name": "bird é.png"}]
    adas.send(group, "a picture", media=media, replyTo="30", mentions=[grace.id])
    assert "done" in graces.mark(direct, delivered=erased, read=edited)
    members = f"/v1/conversations/{group}/members"
    ada.http("PUT", f"{members}/{grace.id}", {"role": "ADMIN"}).json()
    linus.http("DELETE", f"{members}/{linus.id}").json()
    adas.send(group, "after linus left")
    time.sleep(1.5)


def without_volatile(value: Any) -> Any:
    """The same JSON without the fields that may differ between two reads."""
    if isinstance(value, dict):
        return {key: without_volatile(item) for key, item in value.items() if key not in VOLATILE}
    if isinstance(value, list):
        return [without_volatile(item) for item in value]
    return value


def download(url: str) -> list[object]:
    """A file's status, type and hash. A node may need a moment to find the file on another."""
    end = time.monotonic() + 90
    while (answer := request("GET", url)).status >= 500 and time.monotonic() < end:
        time.sleep(0.5)
    return [answer.status, answer.headers["Content-Type"], hashlib.sha256(answer.body).hexdigest()]


def search(user: User, query: str) -> list[list[object]]:
    """The conversation and seq of each hit, once the index has caught up."""
    path = "/v1/search?" + urlencode({"q": query, "limit": 100})
    end = time.monotonic() + 20
    while (answer := user.get(path)).get("indexing") and time.monotonic() < end:
        time.sleep(0.2)
    entries = [hit["entry"] for hit in answer.get("hits", [])]
    return sorted([entry["conversation"], int(entry["seq"])] for entry in entries)


def read_as(user: User) -> dict[str, Any]:
    """All that one user reads."""
    me = user.get("/v1/me")
    me.pop("limits", None)
    conversations = user.get("/v1/conversations").get("conversations", [])
    entries = {each["id"]: user.entries(each["id"]) for each in conversations}
    files = [
        file
        for history in entries.values()
        for entry in history
        for file in entry.get("message", {}).get("media", [])
    ]
    return {
        "me": without_volatile(me),
        "conversations": without_volatile(sorted(conversations, key=lambda each: each["id"])),
        "entries": without_volatile(entries),
        "media": {file["blob"]: download(user.resolve(file["url"])) for file in files},
        "search": {query: search(user, query) for query in QUERIES},
    }


def read(url: str) -> dict[str, Any]:
    """All that the story's users read, by name."""
    return {name: read_as(User(url, name, register=False)) for name in NAMES}
