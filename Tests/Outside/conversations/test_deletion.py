"""Conversations that are deleted for everybody."""

from pathlib import Path

import pytest
from conftest import StartNodes
from keeping import admin, back_up, restored
from people import Site
from rooms import Caller, Member
from servers import wait_until


def test_an_owner_deletes_a_group(sites: list[Site]) -> None:
    """It leaves lists, searches and links at once, also for those who had left or were away."""
    ada, ben, gone = (Member(site) for site in sites)
    room = ada.group(ben, gone, title="Secret plans")
    path = f"/v1/conversations/{room}"
    link = ben.link(room, ben.say(room, "walrus", (ben.upload(b"a picture")["blob"], "a.png")))
    gone.remove(room, gone)
    assert (ben.hits("walrus"), ben.status("DELETE", path)) == (["walrus"], 403)
    with ben.connect() as live:
        assert [ada.status("DELETE", path), ada.status("DELETE", path)] == [204, 204]
        entry = live.hears("entry")
        assert entry["from"] == ada.id and int(entry["expiry"]["upTo"]) == int(entry["seq"]) - 1
        assert live.attempt("send", conversation=room, text="anybody?") == "not_found"
    for member in (ada, ben, gone):
        view = member.get(path)
        assert (view["deleted"], view["left"], view.get("title", "")) == (True, True, "")
        assert member.listed() + member.listed("true") + member.hits("walrus") == []
        assert member.get(f"{path}/entries")["entries"] == [entry]
        with member.resume() as live:
            assert live.ready["changed"][0]["deleted"] is True
    assert ben.status("GET", link) == 404


def test_a_direct_conversation_goes_only_with_a_deleted_account(
    sites: list[Site], operator: Caller
) -> None:
    """Nobody deletes the other's messages while they can read them, nor their own notes."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room, notes = ada.direct(ben), ada.direct(ada)
    ben.say(room, "goodbye")
    for refused in (room, notes):
        assert ada.status("DELETE", f"/v1/conversations/{refused}") == 403
    operator.change("DELETE", f"/admin/users/{ben.name}")
    ada.change("DELETE", f"/v1/conversations/{room}")
    assert ada.listed() == [notes]


@pytest.mark.slow
def test_a_deleted_group_leaves_the_disk_and_stays_deleted(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """A kill does not end the erasure, and a restore brings the group back only if told to."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ada, ben = Member(node.site), Member(node.site)
    room = ada.group(ben, title="the walrus of the title")
    with ben.connect() as live:
        for number in range(600):
            live.write(room, f"the walrus of message {number}")
    back_up(node, place)
    ada.change("DELETE", f"/v1/conversations/{room}")
    node.restart()
    back_up(node, place)
    with restored(place, own_folder, "--backup", "1") as (server, said):
        assert "deleted conversations" in said
        assert ben.device(server.sites[0]).get(f"/v1/conversations/{room}")["deleted"]
    with restored(place, own_folder, "--backup", "1", "--with-erased") as (server, said):
        ben.device(server.sites[0]).say(room, "back again")

    def is_gone() -> bool:
        admin(node, "erasure", "purge")
        return node.admin("erasure", "verify", "the walrus of").returncode == 0

    wait_until(is_gone, "the text has left the disk", 90)


@pytest.mark.slow
def test_a_deleted_group_returns_with_its_last_members(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Reopening alone does not bring it back."""
    [node], place = start_nodes(1, backups="off").all, own_folder / "place"
    ada, demoted, returned, gone = (Member(node.site) for _ in range(4))
    room = ada.group(demoted, returned, gone)
    path = f"/v1/conversations/{room}"
    ada.add(room, demoted, "ADMIN")
    back_up(node, place)
    ada.add(room, demoted, "MEMBER")
    for member in (returned, gone):
        member.remove(room, member)
    ada.add(room, returned, "MEMBER")
    members = {one["user"]: one["role"] for one in ada.get(f"{path}/members")["members"]}
    ada.change("DELETE", path)
    back_up(node, place)
    with restored(place, own_folder, "--backup", "1", "--reopen") as (server, _):
        assert ada.device(server.sites[0]).get(path)["deleted"]
    with restored(place, own_folder, "--backup", "1", "--with-erased") as (server, _):
        found = ada.device(server.sites[0]).get(f"{path}/members")["members"]
        assert {one["user"]: one["role"] for one in found} == members
