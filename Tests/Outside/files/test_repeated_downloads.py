"""Links that are in demand, which a node answers from memory: they end as all others do."""

import hashlib
import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import Serve
from people import PASSWORD, Site
from rooms import Caller, Member

FILE = os.urandom(65_536)


def warm(sites: list[Site], link: str, content: bytes = FILE) -> None:
    """Loads a file so often that every node knows its link and keeps its bytes."""
    for site in sites * 3:
        loaded = site.call("GET", link)
        assert (loaded.status, loaded.body) == (200, content)


def statuses(sites: list[Site], link: str) -> set[int]:
    """What the nodes answer for the file, for a part of it, and to a browser that has it."""
    ways = [{}, {"Range": "bytes=0-9"}, {"If-None-Match": "*"}]
    return {site.call("GET", link, headers=way).status for site in sites for way in ways}


def shown(ada: Member, room: str, content: bytes = FILE) -> tuple[int, str]:
    """Sends a file; returns the message's seq and its link."""
    seq = ada.say(room, "", (ada.upload(content, "application/pdf")["blob"], "a.pdf"))
    return seq, ada.link(room, seq)


ENDS: dict[str, Callable[[Member, str, int], object]] = {
    "erased": lambda ada, room, seq: ada.erase(room, seq),
    "group deleted": lambda ada, room, _: ada.change("DELETE", f"/v1/conversations/{room}"),
}


@pytest.mark.parametrize("end", ENDS.values(), ids=ENDS)
def test_a_link_in_demand_ends_at_once(
    sites: list[Site], end: Callable[[Member, str, int], object]
) -> None:
    """On every node, whatever it keeps."""
    ada = Member(sites[0])
    room = ada.group()
    seq, link = shown(ada, room)
    warm(sites, link)
    end(ada, room, seq)
    assert statuses(sites[::-1], link) == {404}


def test_an_uploads_link_ends_with_the_account(sites: list[Site]) -> None:
    """The account's row lies in another shard than the file's."""
    ada = Member(sites[0])
    link = ada.upload(FILE, "application/pdf")["url"]
    warm(sites, link)
    ada.change("DELETE", "/v1/me", {"password": PASSWORD})
    assert statuses(sites[:1], link) == {404}


def test_a_link_ends_with_the_key(serve: Serve) -> None:
    """`magpie admin new-key` ends every link that was signed before."""
    server = serve()
    ada = Member(server.sites[0])
    _, link = shown(ada, ada.group())
    warm(server.sites, link)
    Caller(server.sites[0], server.operator_token).change("POST", "/admin/key")
    assert statuses(server.sites, link) == {403}


def test_damage_under_a_known_link(serve: Serve) -> None:
    """Bytes from the page cache are checked like those from the disk."""
    server = serve()
    ada = Member(server.sites[0])
    _, link = shown(ada, ada.group())
    assert server.sites[0].call("GET", link).body == FILE
    (volume,) = (server.data / "blobs").glob("*.volume")
    with volume.open("r+b") as file:
        file.seek(file.read().index(FILE[:64]) + 1_000)
        file.write(bytes([FILE[1_000] ^ 1]))
    assert server.sites[0].call("GET", link).status == 500


def test_parts_of_a_known_link(sites: list[Site]) -> None:
    """Ranges that begin and end on pages, and beside them."""
    ada, film = Member(sites[0]), os.urandom(600_000)
    _, link = shown(ada, ada.group(), film)
    warm(sites, link, film)
    edges = [0, 1, 65_535, 65_536, 262_144, 262_145, 600_000]
    for start, end in [(start, end) for start in edges for end in edges if start < end]:
        part = sites[1].call("GET", link, headers={"Range": f"bytes={start}-{end - 1}"})
        assert (part.status, part.body) == (206, film[start:end]), (start, end)


def test_uploads_at_the_same_time(sites: list[Site]) -> None:
    """They are finished in batches, and each keeps its own bytes and hash."""
    people = [Member(sites[0]) for _ in range(4)]
    sizes = [0, 1, 65_536, 65_537, 300_000, 1 << 20, (1 << 20) + 1]

    def upload_all(ada: Member) -> None:
        for content in map(os.urandom, sizes):
            file = ada.upload(content, "application/pdf")
            assert file["sha256"] == hashlib.sha256(content).hexdigest()
            assert sites[2].call("GET", file["url"]).body == content

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(upload_all, people * 2))
