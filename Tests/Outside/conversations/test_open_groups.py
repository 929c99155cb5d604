"""Groups that anyone joins, that new accounts join, and in which only admins write."""

import secrets

from people import Site
from rooms import Caller, Member


def test_an_open_group(sites: list[Site]) -> None:
    """Anyone finds it, reads it from its opening on, and joins it, unless they were removed."""
    owner, ben = Member(sites[0]), Member(sites[1])
    tag = secrets.token_hex(4)
    room = owner.group(title=f"Café {tag}")
    place, query = f"/v1/groups/{room}", f"/v1/groups?query={tag}"

    def assert_closed() -> None:
        assert not ben.get(query).get("groups")
        assert ben.status("GET", f"{place}/entries") == ben.status("POST", f"{place}/join") == 404

    private = owner.say(room, "Private")
    assert_closed()
    opened = owner.configure(room, open=True)
    assert opened["open"] and opened["last"]["settings"]["open"]
    owner.say(room, "Public")
    owner.edit(room, private, "Private still")
    shown = {"id": room, "title": f"Café {tag}", "memberCount": "1"}
    assert ben.get(query)["groups"] == [shown]
    assert shown in ben.every("/v1/groups", "groups", limit=1)
    for anchor in ("", "after=0", f"around={private}", "before=99"):
        page = str(ben.get(f"{place}/entries?{anchor}"))
        assert "Public" in page and "Private" not in page
    with ben.connect() as live:
        assert live.attempt("send", conversation=room, text="x") == "not_found"
    owner.configure(room, open=False)
    assert_closed()
    between = owner.say(room, "Private again")

    owner.configure(room, open=True, title=f"{tag} renamed")
    assert not ben.get(f"/v1/groups?query=cafe+{tag}").get("groups")
    assert "Private" not in str(ben.get(f"{place}/entries"))
    for _ in range(2):
        assert ben.change("POST", f"{place}/join")["memberCount"] == "2"
    assert ben.at(sites[2]).get(query)["groups"][0]["joined"]
    assert ben.entry(room, between) is None
    ben.remove(room, ben)
    assert ben.status("POST", f"{place}/join") == 200
    owner.remove(room, ben)
    assert ben.status("POST", f"{place}/join") == 403
    owner.add(room, ben)
    ben.say(room, "Back")
    ben.remove(room, ben)
    owner.remove(room, ben)
    assert ben.status("POST", f"{place}/join") == 403, "leaving first is no way around a removal"


def test_new_accounts_join_the_default_groups(sites: list[Site], operator: Caller) -> None:
    """Besides that of their invitation, and only while they are open. Guests do not."""
    owner = Member(sites[0])
    lobby, closed, team = (owner.group() for _ in range(3))
    assert operator.status("PATCH", "/admin/settings", {"addGroup": team}) == 404
    try:
        for room in (lobby, closed):
            owner.configure(room, open=True)
            operator.change("PATCH", "/admin/settings", {"addGroup": room})
        owner.configure(closed, open=False)
        groups = operator.at(sites[2]).get("/admin/settings")["defaultGroups"]
        assert [group["id"] for group in groups] == [lobby]
        seq = owner.say(lobby, "House rules")
        ben = Member(sites[1], sites[1].register(invite=operator.invite(conversation=team)))
        assert [ben.id in owner.roles(room) for room in (lobby, team, closed)] == [
            True,
            True,
            False,
        ]
        ben.await_listed(lobby)
        assert ben.entry(lobby, seq)["message"]["text"] == "House rules"
        assert operator.guest(sites[2], team).id not in owner.roles(lobby)
        operator.change("POST", f"/admin/users?name=u{secrets.token_hex(6)}")
        assert len(owner.roles(lobby)) == 3
    finally:
        for room in (lobby, closed):
            operator.change("PATCH", "/admin/settings", {"removeGroup": room})
    assert Member(sites[2]).id not in owner.roles(lobby)


def test_only_admins_write(sites: list[Site]) -> None:
    """Owners decide it. The others still react, and take back what they said."""
    owner, ben = Member(sites[0]), Member(sites[1])
    room, pair = owner.group(ben), owner.direct(ben)
    seq = ben.say(room, "Earlier")
    with ben.connect() as live:
        assert owner.configure(room, adminsOnly=True)["adminsOnly"]
        assert live.hears("entry")["settings"] == {"adminsOnly": True}
        assert live.attempt("send", conversation=room, text="x") == "permission_denied"
        assert live.attempt("edit", conversation=room, target=seq, text="x") == "permission_denied"
        assert live.attempt("react", conversation=room, target=seq, emoji="👍") == "sent"
        ben.erase(room, seq)
        owner.add(room, ben, "ADMIN")
        live.write(room, "As an admin")
        for rule in ({"adminsOnly": False}, {"open": True}):
            assert ben.status("PATCH", f"/v1/conversations/{room}", rule) == 403
            assert owner.status("PATCH", f"/v1/conversations/{pair}", rule) == 403
        owner.add(room, ben, "MEMBER")
        owner.configure(room, adminsOnly=False)
        live.write(room, "As a member")
