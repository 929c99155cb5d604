"""Messages and files that expire, and the proof that what is erased leaves every disk."""

import time
from pathlib import Path
from typing import Any

import pytest
from conftest import StartNodes
from keeping import (
    admin,
    await_log,
    back_up,
    download,
    entries,
    grep,
    hasten,
    post,
    restored,
    texts,
)
from people import PASSWORD, Site
from retaining import await_empty, holders, retained
from rooms import Member
from servers import wait_until

MINUTES, DAYS = 60, 86_400


def view(member: Member, room: str) -> Any:
    """A conversation as a member sees it."""
    return member.get(f"/v1/conversations/{room}")


def test_who_chooses(site: Site) -> None:
    """A group's admins, and both of a pair. Nobody exempts their own conversation."""
    ada, ben = Member(site), Member(site)
    group, pair = ada.group(ben), ada.direct(ben)
    week = {"text": {"seconds": 7 * DAYS}}
    assert ben.status("PATCH", f"/v1/conversations/{group}", {"retention": week}) == 403
    assert not view(ben, group).get("retention")
    ada.configure(group, retention=week | {"exempt": True})
    ben.configure(pair, retention=week)
    assert view(ben, group)["retention"] == view(ada, pair)["retention"] == week
    ages = {"retention": {"files": {"seconds": 31 * 365 * DAYS}}}
    assert ada.status("PATCH", f"/v1/conversations/{group}", ages) == 400
    ada.configure(group, retention={})
    assert not view(ben, group).get("retention")


def test_text_and_files_expire_separately(start_nodes: StartNodes) -> None:
    """Members are told at once. Counts and search follow, and the list keeps its order."""
    nodes = start_nodes(1, backups="off")
    ada, ben = Member(nodes.all[0].site), Member(nodes.all[0].site)
    short = {"seconds": 10 * MINUTES}
    brief, light, plain = (
        retained(ada, ben, text=short),
        retained(ada, ben, files=short),
        ada.group(ben),
    )
    post(ada, brief, "magpie one")
    last = post(ada, brief, "magpie two", b"goes with its message")
    post(ada, light, "", b"is all that its message has")
    captioned = post(ada, light, "magpie three", b"leaves its caption")
    post(ada, plain, "magpie four", b"stays")
    links = [ben.link(brief, last), ben.link(light, captioned)]
    wait_until(lambda: ben.listed() == [plain, light, brief], "the list is in order")
    wait_until(lambda: len(ben.hits("magpie")) == 4, "search finds all")
    assert view(ben, brief)["unread"] == "2"

    with ben.connect() as live:
        nodes.leap(15)
        told: dict[str, Any] = {}
        while len(told) < 2:
            entry = live.hears("entry", 60)
            told[entry["conversation"]] = entry["expiry"]
    assert told == {brief: {"upTo": str(last)}, light: {"upTo": str(captioned), "filesOnly": True}}
    assert (texts(ben, brief), view(ben, brief)["expiredSeq"]) == ([], str(last))
    [kept] = entries(ben, light)
    assert kept["message"]["text"] == "magpie three" and "media" not in kept["message"]
    assert download(ben, entries(ben, plain)[0]["message"]["media"][0]) == b"stays"
    assert {ben.status("GET", link) for link in links} <= {403, 404}
    assert [view(ben, room)["unread"] for room in (brief, plain)] == ["0", "1"]
    assert ben.hits("magpie") == ["magpie four", "magpie three"]
    assert ben.listed() == [plain, light, brief]
    post(ada, brief, "magpie five")
    assert (texts(ben, brief), view(ben, brief)["unread"]) == (["magpie five"], "1")


@pytest.mark.slow
def test_the_operator_sets_a_default_a_maximum_and_exemptions(start_nodes: StartNodes) -> None:
    """They hold for earlier messages too, so the command asks."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada = Member(node.site)
    usual, exempt = ada.group(), ada.group()
    longer, forever = retained(ada, text={"seconds": DAYS}), retained(ada, text={})
    for room in (usual, exempt, longer, forever):
        post(ada, room, "Hello")
    admin(node, "retention", "exempt", exempt)
    await_log(node, f"operator: exempt conversation {exempt}")
    assert view(ada, exempt)["retention"] == {"exempt": True}
    assert exempt in admin(node, "retention")

    for option in ("--text", "--max-text"):
        assert "nothing was changed" in admin(node, "retention", "set", option, "5min", status=1)
    assert "erased" not in admin(node, "retention")
    admin(node, "retention", "set", "--text", "5min", "--delay", "10min", "--yes")
    assert view(ada, usual)["retention"] == {"text": {"seconds": 5 * MINUTES}}
    nodes.leap(15)
    await_empty(ada, usual)
    assert [texts(ada, room) for room in (exempt, longer, forever)] == [["Hello"]] * 3

    admin(node, "retention", "set", "--max-text", "10min", "--delay", "none", "--yes")
    await_log(node, "set retention: default text 300 s, files unset, maximum text 600 s")
    shown = view(ada, longer)
    assert shown["retention"] == shown["retentionMax"] == {"text": {"seconds": 10 * MINUTES}}
    await_empty(ada, longer)
    await_empty(ada, forever)
    assert texts(ada, exempt) == ["Hello"]
    assert "--yes" in admin(node, "retention", "exempt", exempt, "--end", status=1)
    admin(node, "retention", "exempt", exempt, "--end", "--yes")
    await_empty(ada, exempt)


@pytest.mark.slow
def test_a_clock_that_leaps_years_erases_nothing(start_nodes: StartNodes) -> None:
    """Neither what is kept for 30 days, nor what waits for a member who has not read it."""
    nodes = start_nodes(1, backups="off")
    site = nodes.all[0].site
    ada, ben = Member(site), Member(site)
    month = retained(ada, ben, text={"seconds": 30 * DAYS}, files={"seconds": 30 * DAYS})
    waiting = retained(ada, ben, text={"untilReceived": True})
    assert view(ben, waiting)["retention"]["text"] == {"seconds": 30 * DAYS, "untilReceived": True}
    for room in (month, waiting):
        post(ada, room, "Still here", b"And so am I")
    watch = retained(ada, text={"seconds": 1})

    nodes.leap(5 * 365 * 24 * 60)
    wait_until(lambda: ada.status("GET", "/v1/me") == 401, "the node sees the new time")
    ada = ada.device(site)
    # Between two expiries in one conversation, the node has looked at all others.
    for _ in range(2):
        post(ada, watch, "Tick")
        await_empty(ada, watch)
    for room in (month, waiting):
        [entry] = entries(ada, room)
        assert download(ada, entry["message"]["media"][0]) == b"And so am I"


def test_a_table_that_is_being_written_is_not_called_corrupt(start_nodes: StartNodes) -> None:
    [node] = start_nodes(1).all
    (node.data / "tree/00000000ffffffff.sst").write_bytes(b"the first block, and no footer" * 9)
    assert holders(node, "no such words") == {}
    assert holders(node, "the first block") == {node.number: ["tree/00000000ffffffff.sst"]}


def test_erased_canaries_leave_nodes_backups_and_restores(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Whether they expired, were taken back, or went with their author's account."""
    nodes, place = start_nodes(backups="off"), own_folder / "place"
    first, second, third = nodes.all
    ada, ben = Member(first.site), Member(second.site)
    room, brief = ada.group(ben), retained(ada, ben, text={"seconds": 10 * MINUTES})
    # These stand in compressed rows as they are: no two begin or end alike, or share four letters.
    # One search for the stem finds them all.
    stem, control = "quibzorkalfwyx", "hemdryntopsuvj"
    words = {"expired": "gruxtelmipoz", "erased": "kwolvanyxiq", "deleted": "jyphsnurdigw"}

    def canary(member: Member, room: str, fate: str) -> int:
        return post(member, room, f"{stem} {words[fate]}", f"{stem} in a file, {fate}".encode())

    post(ada, room, control, f"{control} in a file".encode())
    canary(ada, brief, "expired")
    regretted = canary(ada, room, "erased")
    canary(ben, room, "deleted")
    back_up(third, place)
    assert all(grep(word, place / "rows") for word in words.values())
    assert len(grep(stem, place / "files")) == 3
    wait_until(lambda: all(node.media()["files"] == 4 for node in nodes.all), "all have the files")
    assert len(ada.hits(stem)) == 3
    said = admin(first, "erasure", "verify", "-", typed=f"{stem}\n", status=1)
    assert said.count("FOUND") == 3

    ada.erase(room, regretted)
    ben.change("DELETE", "/v1/me", {"password": PASSWORD, "eraseMessages": True})
    nodes.leap(15)
    await_empty(ada, brief)
    back_up(second, place)
    _, later = sorted(path.name for path in place.glob("backups/*"))

    def files_are_deleted() -> bool:
        return all(node.media()["files"] == 1 for node in nodes.all)

    hasten(nodes, files_are_deleted, "the files are deleted")
    assert admin(first, "erasure", "purge").count("has begun") == 3
    wait_until(lambda: not any(grep(stem, node.data) for node in nodes.all), "grep finds none", 90)
    wait_until(lambda: not holders(first, stem), "the nodes find none", 90)
    for node in nodes.all:
        assert not any(grep(word, node.data) for word in (stem, *words.values()))
        assert stem not in node.log.read_text()
    kept = holders(second, control)
    assert kept.keys() == {1, 2, 3}
    assert all({"tree", "blobs"} <= {Path(f).parts[0] for f in files} for files in kept.values())

    def check_restore(*options: str) -> str:
        with restored(place, own_folder, *options) as (server, said):
            there = ada.at(server.sites[0])
            assert (texts(there, room), texts(there, brief)) == ([control], [])
            wait_until(lambda: there.hits(control) == [control], "search finds")
            assert not there.hits(stem)
            assert ben.at(there.site).status("GET", "/v1/me") == 401
            for text, holds in [(stem, False), (control, True)]:
                path, token = "/admin/erasure/search", server.operator_token
                answer = there.site.call("POST", path, text.encode(), token=token).json()
                assert bool(answer["found"]) == bool(grep(text, server.data)) == holds, answer
        return said

    said = check_restore("--backup", "1")
    assert "Erased again, as later backups say: 3 messages" in said
    taken = time.strptime(later, "000002-%Y-%m-%dT%H.%M.%SZ")
    assert time.strftime("erased or deleted after %Y-%m-%d %H:%M:%S UTC is back", taken) in said

    back_up(first, place, "--keep", "1", "--yes")
    assert not any(grep(word, place) for word in (stem, *words.values()))
    assert grep(control, place)
    check_restore()
