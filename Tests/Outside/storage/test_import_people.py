"""An import shows nobody to strangers, keeps guests to their own, and never guesses who is who."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import exports
import pytest
from bots import Bot
from histories import bring, mattermost, rooms, whatsapp
from import_stories import Move
from import_stories import mattermost as mattermost_story
from import_stories import slack as slack_story
from imports import chat, company, fresh, sees
from keeping import admin, magpie, texts
from nodes import Node, Nodes
from rooms import Caller, Member
from servers import wait_until

STOPPED = "nothing was changed"


@pytest.fixture(scope="module")
def node(folder: Path) -> Iterator[Node]:
    """A server whose accounts no other file's tests share."""
    (folder / "people").mkdir()
    nodes = Nodes(folder / "people", 1, backups="off")
    try:
        nodes.start()
        yield nodes.all[0]
    finally:
        nodes.stop()


@pytest.fixture
def operator(node: Node) -> Caller:
    """Calls with the operator's token."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())


def by_title(person: Member, count: int) -> dict[str, str]:
    """The ids of somebody's conversations."""
    wait_until(lambda: len(person.listed()) == count, "all are listed")
    return {person.get(f"/v1/conversations/{room}")["title"]: room for room in person.listed()}


def test_a_guest_has_only_their_own_conversations(
    node: Node, operator: Caller, own_folder: Path
) -> None:
    """And those to which an admin adds them, until an operator lifts the restriction."""
    move, names = Move(node), fresh("mira", "bob", "agnes")
    export = company(own_folder, *names)
    move.bring(export, "--open-public")
    mira, bob = move[names[0]], move[names[1]]
    general, customer = (by_title(mira, 2)[title] for title in ("general", "customer"))
    operator.change("PATCH", "/admin/settings", {"addGroup": general, "membersMayInvite": True})
    agnes = move[names[2]]
    code = mira.invite(conversation=general)
    refused = [
        agnes.status("GET", "/v1/users?query="),
        agnes.status("GET", "/v1/groups"),
        agnes.status("GET", f"/v1/groups/{general}/entries"),
        agnes.status("POST", f"/v1/groups/{general}/join"),
        agnes.status("POST", f"/v1/invites/{code}/accept"),
        agnes.status("POST", "/v1/invites", {}),
        agnes.status("POST", "/v1/conversations", {"kind": "DIRECT", "members": [bob.id]}),
        mira.status("PUT", f"/v1/conversations/{customer}/members/{agnes.id}", {"role": "ADMIN"}),
    ]
    operator.change("PATCH", "/admin/settings", {"removeGroup": general, "membersMayInvite": False})
    assert refused == [403] * len(refused)
    assert by_title(agnes, 1) == {"customer": customer} and len(texts(agnes, customer)) == 2
    assert all(sees(agnes, mira.name, mira.id)) and not any(sees(agnes, bob.name, bob.id))

    project = bob.group(title="project")
    bob.add(project, agnes)
    agnes.say(project, "thanks")
    wait_until(lambda: all(sees(agnes, bob.name, bob.id)), "she knows him")
    admin(node, "user", "unrestrict", agnes.name)
    move.bring(export)
    assert agnes.status("GET", f"/v1/groups/{general}/entries") == 200


def test_a_guest_inherits_no_group(node: Node, own_folder: Path) -> None:
    """A colleague who came later does. Without one, the guest leaves with the last owner."""
    move, names = Move(node), fresh("mira", "bob", "agnes")
    move.bring(company(own_folder, *names))
    mira, bob, agnes = (move[name] for name in names)
    customer = by_title(mira, 2)["customer"]
    mira.add(customer, bob)
    mira.remove(customer, mira)
    assert move.roles(customer) == {bob.name: "owner", agnes.name: "member"}
    bob.remove(customer, bob)
    assert rooms(node)[customer].roles == {} and len(texts(agnes, customer)) == 2


def test_a_later_import_restricts_a_guests_ordinary_account(node: Node, own_folder: Path) -> None:
    """Earlier releases made such accounts. One that --as has named keeps its rights."""
    move, names = Move(node), fresh("mira", "bob", "agnes")
    move.bring(company(own_folder / "a", *names, is_guest=False))
    agnes, export = move[names[2]], company(own_folder / "b", *names)
    assert agnes.status("GET", "/v1/groups") == 200
    move.bring(export)
    assert agnes.status("GET", "/v1/groups") == 403 and f"restricted: {agnes.name}" in move.said
    move, own = Move(node), Member(node.site)
    for options in (["--as", f"{names[2]}={own.name}"], []):
        move.bring(export, *options)
        assert own.status("GET", "/v1/groups") == 200 and "keep ordinary accounts" in move.said


def test_only_its_conversations_know_of_an_unclaimed_account(
    node: Node, operator: Caller, own_folder: Path
) -> None:
    """And operators, who see that it is unclaimed."""
    move, [name] = Move(node), fresh("roth")
    ada, bea, olga, bot = Member(node.site), Member(node.site), Member(node.site), Bot(operator)
    operator.manage(olga, "make-admin")
    move.bring(chat(own_folder, 13, "Ada", name), "--as", f"Ada={ada.name}")
    user = operator.get(f"/admin/users/{name}")["user"]["id"]
    for asker in (bea, bot):
        assert name not in json.dumps(asker.get("/v1/users?query=&limit=200")) and not asker.finds(
            name
        )
        assert not any(sees(asker, name, user))
        direct = {"kind": "DIRECT", "members": [user]}
        assert asker.status("POST", "/v1/conversations", direct) == 404
    seat = f"/v1/conversations/{bea.group()}/members/{user}"
    assert bea.status("PUT", seat, {"role": "MEMBER"}) == 404
    assert name not in json.dumps(bot.api("users.list"))
    assert not bot.api("chat.postMessage", channel=f"@{name}", text="hi")["ok"]
    for asker in (ada, olga):
        assert all(sees(asker, name, user)) and asker.finds(name)
    assert ada.get(f"/v1/users/{user}")["unclaimed"]
    assert " unclaimed " in admin(node, "user", "list", name)
    assert move[name].id == user and all(sees(bea, name, user)) and bea.finds(name)
    assert " active " in admin(node, "user", "list", name)


def test_a_visitor_of_an_open_group_sees_who_wrote(node: Node, own_folder: Path) -> None:
    """They find those authors by name only once they have joined."""
    move, names, bea = Move(node), fresh("mira", "bob", "agnes"), Member(node.site)
    move.bring(company(own_folder, *names), "--open-public")
    general = by_title(move[names[0]], 2)["general"]
    last = bea.get(f"/v1/groups/{general}/entries")["entries"][-1]
    assert bea.get(f"/v1/users/{last['from']}")["displayName"] == names[1]
    assert not bea.finds(names[1])
    bea.change("POST", f"/v1/groups/{general}/join")
    assert bea.finds(names[1])


def stops(node: Node, export: Path, *options: str) -> str:
    """What an import says that changes nothing, although it has --yes."""
    before = rooms(node), admin(node, "user", "list")
    said = bring(node, export, "--yes", *options, status=1)
    assert STOPPED in said and (rooms(node), admin(node, "user", "list")) == before
    return said


def test_a_name_of_an_earlier_import_needs_a_decision(node: Node, own_folder: Path) -> None:
    """But not in the same chat again, nor in a newer export of it."""
    anna, theo, dad, mum = fresh("anna", "theo", "dad", "mum")
    for count in (2, 2, 3):
        bring(node, chat(own_folder, 14, anna, mum, count))
    theos = chat(own_folder, 15, theo, mum)
    assert f"  {mum}: {mum}\n" in stops(node, theos)
    assert f"  {mum}: {mum}\n" in bring(node, theos, "--dry-run")
    stops(node, theos, "--new-accounts")
    assert f"({mum}2)" in bring(node, theos, "--scope", theo)
    assert "1 account" in bring(node, chat(own_folder, 16, dad, mum), "--as", f"{mum}={mum}")
    assert "0 accounts" in bring(node, chat(own_folder, 17, anna, dad), "--same-people")


def test_another_server_of_mattermost_needs_a_decision(node: Node, own_folder: Path) -> None:
    """Also if only a channel has the same name."""
    team, al, bo, cy = fresh("team", "al", "bo", "cy")
    for posts in ([(al, 1, "one")], [(al, 1, "one"), (bo, 2, "two")]):
        bring(node, mattermost(own_folder / "a", team, [al, bo], *posts))
    assert "the channel dev" in stops(node, mattermost(own_folder / "b", team, [cy], (cy, 3, "x")))
    assert f"  {bo}: " in stops(node, mattermost(own_folder / "c", cy, [bo, cy], (cy, 3, "x")))


@pytest.mark.parametrize("field", ["username", "displayName"])
def test_a_name_of_an_account_needs_a_decision(node: Node, own_folder: Path, field: str) -> None:
    """A dry run shows it."""
    names = fresh("mira", "bob", "agnes")
    mira, bob = (Member(node.site, node.site.register(**{field: name})) for name in names[:2])
    export, owner = company(own_folder, *names), ("--as", f"{names[1]}={bob.name}")
    assert f"  {names[1]}: {bob.name}\n" in stops(node, export)
    assert f"  {names[1]}: {bob.name}\n" in bring(node, export, "--dry-run")
    assert bob.name not in stops(node, export, *owner, "--same-people")
    assert "2 accounts" in bring(node, export, *owner, "--new-accounts")
    assert by_title(bob, 1).keys() == {"general"} and not mira.listed()
    assert "0 accounts" in bring(node, export)


@pytest.mark.parametrize("text", [None, "", "[]", "null", "{}", '[{"id": "Abe"}, {"id', "[{}]"])
def test_slacks_list_of_users_must_be_whole(own_folder: Path, text: str | None) -> None:
    """Only it says who is a guest or deactivated."""
    files = {
        "groups.json": [{"id": "G1", "name": "pay", "members": ["Abe", "Mira"]}],
        "pay/2024-03-15.json": [{"ts": "1.1", "user": "Abe", "text": "one"}],
    }
    export = exports.write(own_folder, files | ({} if text is None else {"users.json": text}))
    assert "users.json is" in magpie("import", export, "--dry-run", status=1)


def test_whom_a_list_of_users_lacks_is_a_guest(node: Node, own_folder: Path) -> None:
    """So is somebody in no team. An export of Mattermost without any users is refused."""
    move, story = Move(node), ["Abe: one", "Mira: two", "Zoe: three"]
    path = mattermost_story(own_folder / "a", story, Zoe={"teams": []})
    lines = path.read_text().splitlines(keepends=True)
    path.write_text("".join(line for line in lines if '"username": "Abe"' not in line))
    move.bring(path)
    assert re.findall(r"^  (\w+) \[guest\] ", move.said, re.M) == ["Abe", "Zoe"]
    path.write_text("".join(line for line in lines if '"username"' not in line))
    assert 'no lines of the type "user"' in magpie("import", path, "--dry-run", status=1)
    move.bring(slack_story(own_folder / "b", ["Mira: ask <@Cy>"]))
    assert "Cy [guest]" in move.said


@pytest.mark.parametrize("name", ["WhatsApp Chat - Hikers", "export"])
def test_an_unknown_notice_may_be_an_arrival(node: Node, own_folder: Path, name: str) -> None:
    """Also if there are only two authors, who would otherwise pass for a private chat."""
    move = Move(node)
    story = ["Mira: one", "Mira, Cem kişisini ekledi", "Cem: two", "Mira: three"]
    move.bring(whatsapp(own_folder, *(f"25/03/2024, 10:00 - {x}" for x in story), name=name))
    assert move.reads("Cem") == ["two", "three"]
    assert move.roles() == {"Mira": "owner", "Cem": "member"}


def test_newcomers_join_the_general_channel(node: Node, operator: Caller, own_folder: Path) -> None:
    """Only with `--open-public`, never guests, and not after the operator has said otherwise."""

    def chosen() -> list[str]:
        return [one["id"] for one in operator.get("/admin/settings").get("defaultGroups", [])]

    Move(node).bring(company(own_folder / "closed", *fresh("a", "b", "c"), general="general"))
    assert not chosen()
    move, names = Move(node), fresh("mira", "bob", "agnes")
    export = company(own_folder / "open", *names, general="general")
    move.bring(export, "--open-public")
    [general] = chosen()
    try:
        assert f"--remove-group {general}" in move.said
        cleo, agnes = Member(node.site), move[names[2]]
        assert by_title(cleo, 1) == {"general": general}
        assert by_title(agnes, 1).keys() == {"customer"}
        assert agnes.status("GET", f"/v1/conversations/{general}/entries") in (403, 404)
        assert cleo.get(f"/v1/groups/{general}")["description"] == "All about general matters"
    finally:
        operator.change("PATCH", "/admin/settings", {"removeGroup": general})
    move.bring(export, "--open-public")
    assert not chosen()
