"""A group's picture and description."""

from conftest import one_node
from people import Site
from rooms import Member


def test_admins_set_them_and_members_see_them(sites: list[Site]) -> None:
    ann, bob = Member(sites[0]), Member(sites[1])
    room = ann.group(bob)
    path = f"/v1/conversations/{room}"
    blob = ann.upload(b"a magpie")["blob"]
    head = int(ann.configure(room, avatar=blob.upper(), description="Birds\nand more")["head"])
    seen = bob.get(path)
    assert (seen["avatar"], seen["description"]) == (blob, "Birds\nand more")
    assert sites[2].call("GET", seen["avatarUrl"]).body == b"a magpie"
    told = bob.entry(room, head)["settings"]
    assert (told["avatar"], told["description"]) == (blob, "Birds\nand more")
    assert int(ann.configure(room, avatar=blob)["head"]) == head

    cleared = ann.configure(room, avatar="")
    assert "avatar" not in cleared and cleared["description"] == "Birds\nand more"
    assert bob.entry(room, head + 1)["settings"] == {"avatar": ""}
    assert sites[2].call("GET", seen["avatarUrl"]).status == 404
    bob.remove(room, bob)
    ann.configure(room, description="after Bob")
    assert "description" not in bob.get(path)


@one_node
def test_a_refused_change_leaves_everything(sites: list[Site]) -> None:
    ann, bob = Member(sites[0]), Member(sites[0])
    path = f"/v1/conversations/{ann.group(bob, title='Birds')}"
    before, foreign = ann.get(path), bob.upload(b"not Ann's")["blob"]
    assert bob.status("PATCH", path, {"description": "mine"}) == 403
    assert ann.status("PATCH", path, {"avatar": foreign}) == 404
    assert ann.status("PATCH", path, {"avatar": foreign, "title": "other"}) == 404
    for wrong in ({"avatar": "x"}, {"description": "é" * 1025}, {"description": "\x1b[2J"}):
        assert ann.status("PATCH", path, wrong | {"title": "other"}) == 400
    assert ann.get(path) == before
    assert ann.status("PATCH", f"/v1/conversations/{ann.direct(bob)}", {"description": "x"}) == 403
