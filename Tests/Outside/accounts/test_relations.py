"""Finding people, friends, blocks, and who may reach whom."""

import uuid

from people import Answer, Site
from rooms import Member
from servers import wait_until

DENIED = "permission_denied"


def friends(person: Member) -> dict[str, str]:
    """The state of each person in their list."""
    return {row["user"]: row["state"] for row in person.every("/v1/friends", "friends", limit=1)}


def approach(person: Member, other: Member, kind: str) -> Answer:
    """What starting a conversation with somebody answers."""
    return person.call("POST", "/v1/conversations", {"kind": kind, "members": [other.id]})


def is_hidden(person: Member, viewer: Member) -> bool:
    """Whether the viewer sees neither presence nor last seen."""
    return bool(viewer.presence(person) == {"user": person.id, "state": "OFFLINE"})


def test_people_are_found_by_their_present_name(sites: list[Site]) -> None:
    """By the start of any word, once, however it is typed."""
    ada, ben = Member(sites[0]), Member(sites[1])
    former = "no name yet"
    for name, queries in {
        "Zoë Åberg-Lindqvist": ["zoe", "ZOË", "Zoe\u0308", "aber", "lindq", " zoe  ab", "ｚｏｅ"],
        "Łukasz O'Weiß": ["lukasz", "o’wei", "O'WEISS"],
        "Đặng Ngọc Ngân": ["dang", "ngoc", "ng"],
        "İpek Işık": ["ipek", "isik", "IŞIK"],
        "Ольга Петрова": ["ольга", "ПЕТР"],
        "山田太郎": ["山田", "太郎"],
        "ليلى حسن": ["حسن"],
    }.items():
        ada.change("PATCH", "/v1/me", {"displayName": name})
        for query in [*queries, name, ada.name[:8].upper(), f"@{ada.name}"]:
            assert ben.finds(query).count(ada.id) == 1, query
        for query in (former, "berg", "%", "*", "\0", "x" * 2_000):
            assert ada.id not in ben.finds(query), query
        former = name
    assert len(ben.get("/v1/users?query=u&limit=1")["users"]) == 1


def test_friendship(sites: list[Site]) -> None:
    """One asks and the other accepts; either ends it. Only friends see each other."""
    ada, ben, cora = (Member(site) for site in sites)
    with ben.connect() as live:
        for _ in range(2):
            assert ada.status("PUT", f"/v1/friends/{ben.id}") == 204
        assert live.hears("relation") == {"user": ada.id, "state": "ASKING"}
        cora.change("PUT", f"/v1/friends/{ada.id}")
        assert friends(ada) == {ben.id: "ASKED", cora.id: "ASKING"}
        assert is_hidden(ben, ada)
        ada.change("DELETE", f"/v1/friends/{cora.id}")
        assert friends(cora) == {}

        ben.change("PUT", f"/v1/friends/{ada.id}")
        assert live.hears("relation") == {"user": ada.id, "state": "FRIENDS"}
        assert (friends(ada), friends(ben)) == ({ben.id: "FRIENDS"}, {ada.id: "FRIENDS"})
        wait_until(lambda: ada.presence(ben)["state"] == "ONLINE", "a friend's presence")
        for visibility in ("NOBODY", "CONTACTS"):
            ben.change("PATCH", "/v1/me", {"lastSeenVisibility": visibility})
            assert ben.get("/v1/me/account")["lastSeenVisibility"] == visibility
            assert is_hidden(ben, ada) == (visibility == "NOBODY")

        ada.change("DELETE", f"/v1/friends/{ben.id}")
        assert live.hears("relation") == {"user": ada.id}
        assert is_hidden(ben, ada)
    ada.change("PUT", f"/v1/friends/{ben.id}")
    assert friends(ben) == {ada.id: "ASKING"}, "an old yes does not count"
    ada.change("DELETE", f"/v1/friends/{ben.id}")
    assert friends(ada) == friends(ben) == {}


def test_a_block_stops_the_direct_conversation(sites: list[Site]) -> None:
    """Both ways, until the one who blocked lifts it. Shared groups go on."""
    ada, ben = Member(sites[0]), Member(sites[1])
    ada.befriend(ben)
    pair, group = ada.direct(ben), ada.group(ben)
    said = [ada.say(pair, "Hello"), ben.say(pair, "Hello")]
    with ada.at(sites[2]).connect() as hers, ben.connect() as his:
        assert ada.status("PUT", f"/v1/blocks/{ben.id}") == 204
        ben.change("DELETE", f"/v1/blocks/{ada.id}")
        for live, other, seq in zip((hers, his), (ben, ada), said):
            assert live.attempt("send", conversation=pair, text="x") == DENIED
            assert live.attempt("send", user=other.id, text="x") == DENIED
            assert live.attempt("edit", conversation=pair, target=seq, text="x") == DENIED
            assert live.attempt("react", conversation=pair, target=seq, emoji="👍") == DENIED
            live.write(group, "Still here")
            for room in (pair, group):
                live.ask({"typing": {"conversation": room}})
        assert hers.hears("typing")["conversation"] == his.hears("typing")["conversation"] == group
        assert hers.hears("relation") == {"user": ben.id, "blocked": True}
        assert "blocked" not in his.told()
        assert friends(ada) == friends(ben) == {}
        assert [user["id"] for user in ada.every("/v1/blocks", "users")] == [ben.id]
        assert ben.every("/v1/blocks", "users") == []
        ben.erase(pair, said[1])
        assert ada.status("DELETE", f"/v1/blocks/{ben.id}") == 204
        his.write(pair, "Sorry")
    assert (friends(ada), ada.every("/v1/blocks", "users")) == ({}, [])


def test_a_block_hides_presence(sites: list[Site]) -> None:
    """Also from a socket that already watches, and in spite of a shared group."""
    ada, ben, cora = Member(sites[0]), Member(sites[1]), Member(sites[1])
    ada.say(ada.group(ben, cora), "Hello")
    with ada.connect() as hers, ben.connect() as blocked, cora.connect() as witness:
        wait_until(lambda: ben.presence(ada)["state"] == "ONLINE", "presence")
        for live in (blocked, witness):
            live.ask({"watch": {"users": [ada.id]}})
            assert live.hears("presence")["state"] == "ONLINE"
        ada.change("PUT", f"/v1/blocks/{ben.id}")
        hers.ask({"activity": {"active": False}})
        assert all(is_hidden(ada, ben.at(site)) for site in sites)
        wait_until(lambda: witness.hears("presence")["state"] == "AWAY", "the change")
        assert "AWAY" not in blocked.told()


def test_a_blocked_person_starts_nothing(sites: list[Site]) -> None:
    """The refusal does not tell a block from a setting."""
    ada, ben, cora = (Member(site) for site in sites)
    room = ben.group()
    ada.change("PUT", f"/v1/blocks/{ben.id}")
    cora.change("PATCH", "/v1/me", {"whoMayWrite": "NOBODY", "whoMayAdd": "NOBODY"})
    for kind in ("DIRECT", "GROUP"):
        answer = approach(ben, ada, kind)
        by_setting = approach(ben, cora, kind).body.replace(cora.name.encode(), ada.name.encode())
        assert (answer.status, answer.body) == (403, by_setting)
    assert ben.status("PUT", f"/v1/conversations/{room}/members/{ada.id}") == 403
    assert ben.status("PUT", f"/v1/friends/{ada.id}") == 403
    with ben.connect() as live:
        assert live.attempt("send", user=ada.id, text="x") == DENIED
    assert (ben.finds(ada.name), cora.finds(ada.name)) == ([], [ada.id])


def test_who_may_add(sites: list[Site]) -> None:
    """To a new group or an existing one. It says nothing about writing or roles."""
    ada, friend, stranger = (Member(site) for site in sites)
    ada.befriend(friend)
    shared = stranger.group(ada)
    for circle, welcome in [
        ("EVERYONE", [friend, stranger]),
        ("FRIENDS", [friend]),
        ("NOBODY", []),
    ]:
        ada.change("PATCH", "/v1/me", {"whoMayAdd": circle})
        assert ada.get("/v1/me/account")["whoMayAdd"] == circle
        for person in (friend, stranger):
            added = person.status("PUT", f"/v1/conversations/{person.group()}/members/{ada.id}")
            expected = (204, 201) if person in welcome else (403, 403)
            assert (added, approach(person, ada, "GROUP").status) == expected, circle
    stranger.add(shared, ada, "ADMIN")
    assert approach(stranger, ada, "DIRECT").status == 201


def test_a_retry_finds_the_group_after_a_block(sites: list[Site]) -> None:
    """The first answer may have been lost. Another group is refused."""
    ada, ben = Member(sites[0]), Member(sites[1])
    body = {"kind": "GROUP", "members": [ben.id], "cid": str(uuid.uuid4())}
    group = ada.change("POST", "/v1/conversations", body)["id"]
    ben.change("PUT", f"/v1/blocks/{ada.id}")
    assert ada.change("POST", "/v1/conversations", body)["id"] == group
    assert approach(ada, ben, "GROUP").status == 403


def test_who_may_write(sites: list[Site]) -> None:
    """It holds in conversations that others began, until one answers."""
    ada, ben, cora = (Member(site) for site in sites)
    pair = ben.direct(ada)
    ben.say(pair, "Before the setting")
    with ben.connect() as early, cora.connect() as late:

        def attempts() -> list[str]:
            return [
                early.attempt("send", conversation=pair, text="x"),
                late.attempt("send", user=ada.id, text="x"),
            ]

        ada.change("PATCH", "/v1/me", {"whoMayWrite": "FRIENDS"})
        assert attempts() == [DENIED, DENIED]
        cora.befriend(ada)
        assert attempts() == [DENIED, "sent"]
        ada.change("DELETE", f"/v1/friends/{cora.id}")
        ben.befriend(ada)
        assert attempts() == ["sent", DENIED]
        ada.change("PATCH", "/v1/me", {"whoMayWrite": "EVERYONE"})
        assert attempts() == ["sent", "sent"]
        ada.change("PATCH", "/v1/me", {"whoMayWrite": "NOBODY"})
        assert attempts() == [DENIED, DENIED]
        ada.say(pair, "Yes?")
        assert attempts() == ["sent", DENIED]
    dora = Member(sites[1])
    dora.say(ada.direct(dora), "You began")
    ada.say(ada.direct(ada), "Notes need no permission")
