"""Channels of Slack and Mattermost that are made from a story of who joins, writes and leaves."""

import json
import re
import secrets
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import exports
from histories import bring
from keeping import admin, texts
from nodes import Node
from rooms import Member
from servers import wait_until

LINK = re.compile(r"^  (.+?)(?: \[guest\])? \([^ ()]+\) *\S+/#invite=(\S+)$", re.M)
# A step of a story is `Theo: words`, `+Theo` for an arrival, or `-Theo` for a removal.
Story = list[str]


class Move:
    """Imports into a scope of their own, and the people who open their links."""

    def __init__(self, node: Node) -> None:
        self.node, self.scope, self.said = node, secrets.token_hex(4), ""
        self.links: dict[str, str] = {}
        self.people: dict[str, Member] = {}

    def bring(self, path: Path, *options: str) -> None:
        """Imports an export."""
        self.said = bring(self.node, path, "--scope", self.scope, *options)
        self.links.update(LINK.findall(self.said))

    def __getitem__(self, name: str) -> Member:
        if name not in self.people:
            site = self.node.site
            self.people[name] = Member(site, site.register(invite=self.links[name]))
        return self.people[name]

    def room(self, name: str = "Mira") -> str:
        """The one conversation that somebody is or was in."""
        person = self[name]
        wait_until(lambda: bool(person.listed() + person.listed("true")), "it is listed")
        [room] = set(person.listed() + person.listed("true"))
        return room

    def reads(self, name: str, room: str | None = None) -> list[str]:
        """What somebody can read in a conversation, by default in Mira's."""
        room = room or self.room()
        if self[name].status("GET", f"/v1/conversations/{room}/entries") == 404:
            return []
        return texts(self[name], room)

    def roles(self, room: str | None = None) -> dict[str, str]:
        """The present members by their shown names, as the operator sees them."""
        said = admin(self.node, "conversation", "members", room or self.room(), "--json")
        return {one["displayName"]: one["role"] for one in map(json.loads, said.splitlines())}


def steps(story: Story) -> Iterator[tuple[int, str, str, str]]:
    """Of each step its number, its sign, the person and the words."""
    for number, step in enumerate(story, 1):
        name, _, words = step.lstrip("+-").partition(": ")
        yield number, "" if words else step[0], name, words


def cast(story: Story) -> dict[str, bool]:
    """Everybody, and whether they are a member in the end."""
    return {name: sign != "-" for _, sign, name, _ in steps(story)}


def slack(folder: Path, story: Story, file: str = "groups.json", **traits: Any) -> Path:
    """A channel that the first author has created. `traits` are fields of users, by their names."""
    people = cast(story)
    users = [{"id": name, "name": name, **traits.get(name, {})} for name in people]
    members = traits.get("members", [name for name in people if people[name]])
    channel = {"id": "C7", "name": "hikers", "creator": next(iter(people)), "members": members}
    kinds = {"": None, "+": "channel_join", "-": "channel_leave"}
    day = [
        {"ts": f"{exports.START + number}.0", "user": name, "text": words, "subtype": kinds[sign]}
        for number, sign, name, words in steps(story)
    ]
    users = [user for user in users if not user.get("is_outsider")]
    files = {"users.json": users, file: [channel], "hikers/2024-03-15.json": day}
    return exports.write(folder, files)


def mattermost(folder: Path, story: Story, kind: str = "P", **traits: Any) -> Path:
    """A channel of Mattermost. `traits` are fields of users, by their names."""
    lines: list[tuple[str, Any]] = [
        ("version", 1),
        ("channel", {"team": "t", "name": "hikers", "type": kind}),
    ]
    for name, is_member in cast(story).items():
        own = traits.get(name, {})
        channel = {"name": "hikers", "roles": own.get("channel", "channel_user")}
        is_listed = name in traits["members"] if "members" in traits else is_member
        team = {"name": "t", "roles": own.get("team"), "channels": [channel] * is_listed}
        lines.append(("user", {"username": name, "teams": [team], **own}))
    kinds = {"": "", "+": "system_join_channel", "-": "system_leave_channel"}
    for number, sign, name, words in steps(story):
        post = {"user": name, "create_at": exports.at(number), "message": words}
        lines.append(("post", {"team": "t", "channel": "hikers", "type": kinds[sign], **post}))
    text = "".join(json.dumps({"type": what, what: value}) + "\n" for what, value in lines)
    return exports.write(folder, {"export.jsonl": text}) / "export.jsonl"
