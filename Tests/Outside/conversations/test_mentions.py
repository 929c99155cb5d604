"""What is meant for a member: mentions and replies, and what they keep for themselves."""

import random
from typing import Any

import pytest
from conftest import StartNodes
from keeping import hasten
from people import Site
from rooms import Member


def write(member: Member, room: str, *named: Member, **fields: object) -> int:
    """The seq of a message that names these people."""
    body = {"text": "hello", "mentions": [other.id for other in named], **fields}
    return int(member.change("POST", f"/v1/conversations/{room}/entries", body)["seq"])


def count(member: Member, room: str) -> int:
    """What the server counts."""
    return int(member.get(f"/v1/conversations/{room}").get("unreadMentions", 0))


def paged(member: Member, room: str, path: str, anchor: str = "") -> list[Any]:
    """All entries of a call that answers with pages."""
    found: list[Any] = []
    while True:
        page = member.get(f"/v1/conversations/{room}/{path}&{anchor}")
        found += page["entries"]
        if not page["more"]:
            return found
        anchor = f"after={found[-1]['seq']}"


def unread(member: Member, room: str) -> list[int]:
    """The seqs that the server pages."""
    return [int(entry["seq"]) for entry in paged(member, room, "mentions?limit=2&unread=true")]


def scanned(member: Member, room: str, senders: dict[int, str], done: set[int]) -> list[int]:
    """The same from all unread entries, without the mentions that were answered."""
    view = member.get(f"/v1/conversations/{room}")
    entries = paged(member, room, "entries?limit=200", f"after={view['read']}")

    def is_meant(message: Any) -> bool:
        answered = senders.get(int(message.get("replyTo", 0)))
        return member.id in [*message.get("mentions", []), answered]

    return [
        int(entry["seq"])
        for entry in ([] if view.get("left") else entries)
        if int(entry["seq"]) not in done
        and entry["from"] != member.id
        and is_meant(entry.get("message", {}))
    ]


def test_mentions_and_replies_are_counted_and_paged(sites: list[Site]) -> None:
    """In the list, on resume and live, however far back they lie."""
    ada, ben, stranger = (Member(site) for site in sites)
    room = ada.group(ben)
    question = write(ada, room)
    with ada.connect() as live, ben.connect() as writer:
        answer = write(ben, room, replyTo=question)
        assert live.hears("entry")["message"]["replyToUser"] == ada.id
        named = [write(ben, room, ada, stranger) for _ in range(3)]
        for _ in range(101):
            writer.write(room, "chatter")
    assert unread(ada.at(sites[2]), room) == [answer, *named]
    assert ada.get("/v1/conversations")["conversations"][0]["unreadMentions"] == "4"
    ada.change("PUT", f"/v1/conversations/{room}/marks", {"read": named[0]})
    ben.erase(room, named[1])
    with ada.resume() as live:
        assert live.ready["changed"][0]["unreadMentions"] == "1"
    earlier = ada.get(f"/v1/conversations/{room}/mentions?before={named[2]}")
    assert [int(entry["seq"]) for entry in earlier["entries"]] == [answer, named[0]]
    assert stranger.status("GET", f"/v1/conversations/{room}/mentions") == 404
    assert ada.status("GET", f"/v1/conversations/{room}/mentions?around=3") == 400


def test_the_inbox_has_the_mentions_of_all_conversations(sites: list[Site]) -> None:
    """In parts, the newest conversation first, and on any node."""
    ada, ben, stranger = (Member(site) for site in sites)
    rooms = [ada.group(ben) for _ in range(5)]
    seqs = {room: [write(ben, room, ada), write(ben, room, ada)] for room in rooms}
    ada.change("PUT", f"/v1/conversations/{rooms[0]}/marks", {"read": seqs[rooms[0]][1]})
    ada.change("PUT", f"/v1/conversations/{rooms[1]}/mentions/{seqs[rooms[1]][0]}")

    def inbox(query: str) -> list[tuple[str, list[int]]]:
        parts = [ada.at(sites[2]).get(f"/v1/inbox?limit=3&{query}")]
        while cursor := parts[-1].get("cursor"):
            parts.append(ada.get(f"/v1/inbox?limit=3&{query}&cursor={cursor}"))
        pages = [item["mentions"] for part in parts for item in part["items"]]
        return [(p["conversation"], [int(entry["seq"]) for entry in p["entries"]]) for p in pages]

    due = [(room, seqs[room]) for room in ada.listed() if room != rooms[0]]
    assert inbox("") == due
    assert dict(inbox("unread=true")) == dict(due) | {rooms[1]: seqs[rooms[1]][1:]}
    assert not stranger.get("/v1/inbox").get("items")
    assert ada.status("GET", "/v1/inbox?cursor=x") == 400


def test_sections_and_saved_messages_reach_other_devices(sites: list[Site]) -> None:
    """Nobody else sees them, and a section's name is one line."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    first, second = write(ben, room), write(ben, room)
    mine = f"/v1/conversations/{room}/mine"
    with ada.at(sites[2]).connect() as live:
        ada.change("PATCH", mine, {"section": "Wörk", "save": [second, first]})
        told = live.hears("mine")
    assert (told["section"], told["saved"]) == ("Wörk", [str(first), str(second)])
    assert ada.change("PATCH", mine, {"unsave": [first]})["saved"] == [str(second)]
    assert "mine" not in ben.get(f"/v1/conversations/{room}")
    assert ada.status("PATCH", mine, {"section": "two\nlines"}) == 400
    assert ada.status("PATCH", mine, {"save": [second + 1]}) == 404


def test_those_who_reacted_are_listed(sites: list[Site]) -> None:
    """Page by page, for those who may read the message."""
    ada, ben, late = (Member(site) for site in sites)
    room = ada.group(ben)
    path = f"/v1/conversations/{room}/entries/{write(ada, room)}/reactions"
    for member, emoji in [(ada, "%F0%9F%91%8D"), (ben, "%F0%9F%90%A6"), (ben, "%F0%9F%91%8D")]:
        member.change("PUT", f"{path}/{emoji}")
    found = {one["user"]: one["emoji"] for one in ada.every(path, "reactors", limit=1)}
    assert found == {ada.id: ["👍"], ben.id: ["🐦", "👍"]}
    ada.add(room, late)
    assert late.status("GET", path) == 404


@pytest.mark.slow
def test_counts_are_those_of_a_scan(start_nodes: StartNodes) -> None:
    """Under edits, erasures, reading, joins, retention and kills, with a fixed seed."""
    nodes, chance = start_nodes(1, backups="off"), random.Random(45)
    [node] = nodes.all
    owner, *others = people = [Member(node.site) for _ in range(4)]
    room, senders, found = owner.group(*others), dict[int, str](), 0
    base, by_id = f"/v1/conversations/{room}", {member.id: member for member in people}
    owner.configure(room, retention={"text": {"seconds": 1_800}})
    senders[write(owner, room)] = owner.id

    done: dict[str, set[int]] = {member.id: set() for member in people}

    def is_called(member: Member, seq: int) -> bool:
        return seq in scanned(member, room, senders, set())

    def has_all_expired() -> bool:
        return int(owner.get(base).get("expiredSeq", 0)) >= max(senders)

    for step in range(1, 301):
        member, seq = chance.choice(people), chance.choice(list(senders)[-15:])
        body = {"text": "x", "mentions": [one.id for one in chance.sample(people, step % 3)]}
        match chance.randrange(12):
            case 0 | 1:
                by_id[senders[seq]].call("PATCH", f"{base}/entries/{seq}", body)
                # A name that an edit takes out counts anew if a later edit brings it back.
                for one in people:
                    if seq in done[one.id] and not is_called(one, seq):
                        done[one.id].remove(seq)
            case 2:
                owner.call("DELETE", f"{base}/entries/{seq}")
            case 3:
                member.call("PUT", f"{base}/marks", {"read": seq})
            case 4 if member is not owner:
                owner.call(chance.choice(["PUT", "PUT", "DELETE"]), f"{base}/members/{member.id}")
            case kind:
                reply = {"replyTo": seq} if kind % 2 else {}
                answer = member.call("POST", f"{base}/entries", body | reply)
                if answer.status == 201:
                    senders[int(answer.json()["seq"])] = member.id
                    if reply and is_called(member, seq):
                        done[member.id].add(seq)
        if step == 150:
            hasten(nodes, has_all_expired, "expiry")
            owner.configure(room, retention={"text": {}})
        if step % 70 == 0:
            node.restart()
        for member in people if step % 10 == 0 else []:
            due = scanned(member, room, senders, done[member.id])
            assert (count(member, room), unread(member, room)) == (len(due), due), step
            found += len(due)
    assert found > 100
