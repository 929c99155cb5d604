"""Files that are sent in a message, or uploaded in pieces."""

import socket
from urllib.parse import urlsplit

from nodes import Node
from people import Answer
from rooms import Member

MB = 1 << 20
KIND = "application/octet-stream"
TUS = {"Tus-Resumable": "1.0.0"}
PIECE = {**TUS, "Content-Type": "application/offset+octet-stream"}


def post(member: Member, room: str, content: bytes) -> int:
    """A message with a new file."""
    return member.say(room, "", (member.upload(content, KIND)["blob"], "file"))


def load(member: Member, node: Node, room: str, seq: int) -> bytes:
    """The file of a message, from one node."""
    there = member.at(node.site)
    answer = there.call("GET", there.link(room, seq))
    assert answer.status == 200, answer
    return answer.body


def create(member: Member, size: object, **fields: str) -> Answer:
    """What the beginning of an upload is answered."""
    headers = {name.replace("_", "-"): value for name, value in fields.items()}
    return member.call(
        "POST", "/v1/media/uploads", b"", {**TUS, "Upload-Length": str(size), **headers}
    )


def begin(member: Member, size: int, **fields: str) -> str:
    """The path of a new upload."""
    answer = create(member, size, **fields)
    assert answer.status == 201, answer
    return str(urlsplit(answer.headers["Location"]).path)


def patch(member: Member, path: str, offset: int, content: bytes) -> Answer:
    """Sends a piece."""
    return member.call("PATCH", path, content, {**PIECE, "Upload-Offset": str(offset)})


def offset_of(member: Member, path: str) -> int:
    """How far the server has come."""
    answer = member.call("HEAD", path, headers=TUS)
    assert (answer.status, answer.headers["Cache-Control"]) == (200, "no-store"), answer
    return int(answer.headers["Upload-Offset"])


def loaded(member: Member, path: str) -> Answer:
    """The file that an upload has become."""
    return member.call("GET", f"/media/{path.rsplit('/', 1)[1]}")


def send_part(
    member: Member, method: str, path: str, fields: dict[str, str], part: bytes
) -> socket.socket:
    """A request whose body is not complete, and its open connection."""
    place = urlsplit(member.site.url)
    head = {"Host": place.netloc, "Authorization": f"Bearer {member.token}", **fields}
    lines = [f"{method} {path} HTTP/1.1", *(f"{k}: {v}" for k, v in head.items()), "", ""]
    connection = socket.create_connection((place.hostname, place.port))
    connection.sendall("\r\n".join(lines).encode() + part)
    return connection
