"""Runs `magpie import`, and lets the imported authors take their accounts over."""

import re
import secrets
from pathlib import Path
from typing import Any

import exports
from exports import Export
from histories import whatsapp
from keeping import access, magpie
from nodes import Node
from people import Site
from rooms import Caller, Member

LINK = re.compile(r"^  (?P<name>.+) \((?P<username>[^ ()]+)\) *\S+/#invite=(?P<code>\S+)$", re.M)
Links = dict[str, re.Match[str]]


def bring(node: Node, export: Export, *options: str, status: int = 0) -> str:
    """What an import says."""
    words = ["import", str(export.path), "--time-zone", export.time_zone, "--yes", *options]
    return magpie(*words, *access(node), status=status)


def links_in(said: str) -> Links:
    """The links that an import has printed, by the authors' names."""
    return {link["name"]: link for link in LINK.finditer(said)}


def take_over(site: Site, link: re.Match[str]) -> Member:
    """The author who opens their link."""
    return Member(site, site.register(invite=link["code"]))


def chat_of_two(folder: Path, one: str, other: str) -> Export:
    """An export of WhatsApp with authors of a test's own."""
    lines = f"15.03.24, 12:00 - {one}: Ping\n15.03.24, 12:01 - {other}: Pong\n"
    name = f"WhatsApp-Chat mit {other}.txt"
    return Export(exports.write(folder, {name: lines}) / name, "WhatsApp", [], {})


def fresh(*names: str) -> list[str]:
    """Names that no other test uses."""
    return [name + secrets.token_hex(3) for name in names]


def company(
    folder: Path, mira: str, bob: str, agnes: str, *, is_guest: bool = True, general: str = ""
) -> Path:
    """Slack: Mira and Bob are in `general`, and Mira and the guest Agnes in `customer`.

    `general` names the channel that the export marks as the one for everybody.
    """
    channels = {"general": [mira, bob], "customer": [mira, agnes]}
    users: list[Any] = [{"id": name, "name": name} for name in (mira, bob, agnes)]
    users[2]["is_ultra_restricted"] = is_guest
    files: dict[str, Any] = {"users.json": users, "channels.json": []}
    for title, members in channels.items():
        channel = {"id": title + mira, "name": title, "members": members, "creator": mira}
        purpose = {"value": f"All about {title} matters"}
        files["channels.json"].append(
            channel | {"is_general": title == general, "purpose": purpose}
        )
        files[f"{title}/2024-03-15.json"] = [
            {"ts": f"{exports.START + n}.0", "user": name, "text": title}
            for n, name in enumerate(members)
        ]
    return exports.write(folder, files)


def chat(folder: Path, day: int, one: str, other: str, count: int = 2) -> Path:
    """A private chat of WhatsApp."""
    lines = (f"{day}/03/2024, 10:0{n} - {(one, other)[n % 2]}: {day} {n}" for n in range(count))
    return whatsapp(folder / f"{day}-{count}", *lines, name=f"WhatsApp Chat with {other}")


def sees(asker: Caller, name: str, user: str) -> list[bool]:
    """Whether an account is found by its id, by its name and by the search for messages."""
    return [
        asker.status("GET", f"/v1/users/{user}") == 200,
        user in asker.call("GET", f"/v1/users?username={name}").body.decode(),
        not asker.get(f"/v1/search?q=from:{name}").get("notUnderstood"),
    ]
