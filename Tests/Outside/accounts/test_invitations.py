"""Who gets in: the modes of registration, and the life of an invitation."""

import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import Serve, one_node
from people import PASSWORD, Site
from rooms import HOUR_MS, Caller, Member
from servers import wait_until


def works(site: Site, code: str) -> bool:
    """Whether a stranger who opens the link is shown an invitation."""
    return {200: True, 404: False}[site.call("GET", f"/v1/invites/{code}").status]


def codes(caller: Caller) -> list[str]:
    """The invitations in somebody's list, sorted."""
    return sorted(invite["code"] for invite in caller.every(caller.invites, "invites", limit=2))


def test_an_open_server_says_so(site: Site) -> None:
    """Also in the field that all clients read."""
    assert site.register().status == 201
    assert site.call("GET", "/v1/registration").json() == {"open": True, "mode": "open"}


@pytest.mark.parametrize(("mode", "by_a_member"), [("invite", 201), ("closed", 403)])
def test_only_invitations_let_in(serve: Serve, mode: str, by_a_member: int) -> None:
    """A closed server takes only those of operators, and a new key ends them all."""
    server = serve("--registration", mode, "--rate-limits", "off")
    site = Site(server.url)
    operator = Caller(site, server.operator_token)
    told = {"open": False, "mode": mode, "empty": True}
    assert site.call("GET", "/v1/registration").json() == told
    code = operator.invite()
    assert site.register(invite=code, password="short").status == 400
    ada = Member(site, site.register(invite=code))
    assert not ada.get("/v1/me/account")["operator"]
    revoked = operator.invite()
    operator.change("DELETE", f"/admin/invites/{revoked}")
    assert site.register(invite=code).status == 403
    for wrong in ("", revoked, str(uuid.uuid4()), "🐦"):
        assert site.register(invite=wrong).status == 403
        assert site.register(invite=wrong, username=ada.name).status == 403, "names stay secret"

    code = operator.invite(uses=2)
    assert site.register(invite=code, username=ada.name).status == 409
    with ThreadPoolExecutor(5) as pool:
        statuses = sorted(pool.map(lambda _: site.register(invite=code).status, range(5)))
    assert statuses == [201, 201, 403, 403, 403]
    assert len(operator.every("/admin/users", "accounts")) == 3

    operator.change("PATCH", "/admin/settings", {"membersMayInvite": True})
    assert site.register(invite=ada.invite(conversation=ada.group())).status == by_a_member
    operator.manage(ada, "make-admin")
    code = ada.invite(uses=0)
    assert site.register(invite=code).status == 201
    assert works(site, code)
    operator.change("POST", "/admin/key")
    assert site.register(invite=code).status == 403
    ada = ada.device(site)
    assert codes(ada) == []
    assert works(site, ada.invite())
    assert code not in server.log


def test_nodes_share_the_uses(sites: list[Site], operator: Caller) -> None:
    """Twelve come at once for three places."""
    owner = Member(sites[0])
    room = owner.group()
    code = operator.invite(conversation=room, uses=3, guestUntilMs=HOUR_MS)
    with ThreadPoolExecutor(12) as pool:
        statuses = sorted(pool.map(lambda site: site.admit_guest(code).status, sites * 4))
    assert statuses == [201] * 3 + [403] * 9
    assert len(owner.roles(room)) == 4
    assert not any(works(site, code) for site in sites)


@pytest.mark.usefixtures("members_invite")
def test_an_invitation_to_a_group(sites: list[Site]) -> None:
    """It says who invites to what, and takes new and existing accounts, each once."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(title="Choir <b>")
    made = ada.call("POST", "/v1/invites", {"conversation": room, "uses": 2})
    assert made.status == 201
    code = made.json()["code"]
    assert made.json()["url"] == f"{sites[0].url}/#invite={code}"
    for _ in range(2):
        assert ben.change("POST", f"/v1/invites/{code}/accept")["id"] == room
    shown = sites[2].call("GET", f"/v1/invites/{code}").json()
    assert (shown["by"]["id"], shown["conversation"], shown["title"]) == (ada.id, room, "Choir <b>")
    assert (shown["uses"], shown["used"]) == (2, 1)
    cora = Member(sites[2], sites[2].register(invite=code))
    assert ada.roles(room) == {ada.id: "OWNER", ben.id: "MEMBER", cora.id: "MEMBER"}
    assert not works(sites[1], code)
    ada.remove(room, ben)
    assert ben.status("POST", f"/v1/invites/{ada.invite(conversation=room)}/accept") == 403


@one_node
def test_invitations_expire(site: Site, operator: Caller) -> None:
    """In a week, after a duration, or at a time."""
    for terms, hours in [({}, 7 * 24), ({"expiresMs": HOUR_MS}, 1)]:
        before = time.time_ns() // 1_000_000
        invite = operator.change("POST", "/admin/invites", terms)
        assert before <= int(invite["expiresMs"]) - hours * HOUR_MS <= time.time() * 1000
        assert invite["uses"] == 1
    terms = {"expiresMs": invite["expiresMs"]}
    assert operator.change("POST", "/admin/invites", terms)["expiresMs"] == invite["expiresMs"]
    code = operator.invite(conversation=Member(site).group(), expiresMs=200, guestUntilMs=HOUR_MS)
    wait_until(lambda: not works(site, code), "the end of the invitation")
    assert site.admit_guest(code).status == 403
    assert code not in codes(operator)


@pytest.mark.usefixtures("members_invite")
def test_makers_and_operators_revoke(sites: list[Site], operator: Caller) -> None:
    """Others neither see nor end an invitation."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group()
    made = sorted(ada.invite(conversation=room) for _ in range(5))
    assert (codes(ada.at(sites[2])), codes(ben)) == (made, [])
    assert set(made) <= set(codes(operator))
    assert ada.status("DELETE", f"/v1/invites/{made[0]}") == 204
    assert operator.status("DELETE", f"/admin/invites/{made[1]}") == 204
    assert ben.status("DELETE", f"/v1/invites/{made[2]}") == 404
    assert ben.status("POST", f"/v1/invites/{made[0]}/accept") == 404
    assert [code for code in made if works(sites[2], code)] == codes(ada) == made[2:]


@pytest.mark.usefixtures("members_invite")
def test_an_owner_lists_and_revokes_the_links_of_admins(
    sites: list[Site], operator: Caller
) -> None:
    """Only those to the group, and without learning a code that lets somebody in."""
    ada, ben, cora = (Member(site) for site in sites)
    room = ada.group(cora)
    ada.add(room, ben, "ADMIN")
    path = f"/v1/invites?conversation={room}"
    own, bens = ada.invite(conversation=room), [ben.invite(conversation=room) for _ in range(3)]
    others = [
        ben.invite(),
        ben.invite(conversation=ben.group()),
        operator.invite(conversation=room),
    ]

    pages = [ada.get(f"{path}&limit=1")]
    while "cursor" in pages[-1]:
        pages.append(ada.get(f"{path}&limit=1&cursor={pages[-1]['cursor']}"))
    listed = [one for page in pages for one in page["invites"]]
    assert [one["code"] for one in listed if "url" in one] == [own]
    stubs = [one["code"] for one in listed if one["by"]["id"] == ben.id]
    assert stubs == sorted(f"{code[:19]}0000-000000000000" for code in bens)
    assert len(listed) == 4 and not any(code[19:] in str(pages) for code in bens + others)
    assert not works(sites[0], stubs[0])
    assert [one.status("GET", path) for one in (ben, cora, Member(sites[0]))] == [403, 403, 404]
    assert [ada.status("GET", path + wrong) for wrong in ("x", "&cursor=x")] == [400, 400]

    for person, code in [(ben, own), (cora, stubs[0]), *((ada, code) for code in others)]:
        assert person.status("DELETE", f"/v1/invites/{code}") == 404
    bens.sort()
    for code in (stubs[0], bens[1]):
        assert ada.status("DELETE", f"/v1/invites/{code}") == 204
    assert [code for code in bens if works(sites[2], code)] == bens[2:]
    assert len(ada.get(path)["invites"]) == 2


@one_node
def test_members_do_not_invite_by_default(site: Site, operator: Caller) -> None:
    """An operator's account does, as long as it is one."""
    ada = Member(site)
    assert not ada.get("/v1/me/account")["mayInvite"]
    assert ada.status("POST", "/v1/invites", {}) == 403
    assert operator.manage(ada, "make-admin")["mayInvite"]
    code = ada.invite()
    operator.manage(ada, "remove-admin")
    assert not works(site, code)


@one_node
@pytest.mark.usefixtures("members_invite")
def test_an_invitation_ends_with_its_makers_right(site: Site, operator: Caller) -> None:
    """However they lose it; and they can make no other."""
    owner, ben = Member(site), Member(site)
    room = owner.group()
    assert owner.status("POST", "/v1/invites", {"conversation": owner.direct(ben)}) in (403, 404)
    password = PASSWORD
    membership = f"/v1/conversations/{room}/members/{ben.id}"
    for caller, method, path, body, status in [
        (owner, "PUT", membership, {"role": "MEMBER"}, 403),
        (owner, "DELETE", membership, None, 404),
        (operator, "PATCH", "/admin/settings", {"membersMayInvite": False}, 403),
        (operator, "POST", f"/admin/users/{ben.name}/reset-password", None, 401),
        (operator, "POST", f"/admin/users/{ben.name}/disable", None, 401),
        (operator, "DELETE", f"/admin/users/{ben.name}", None, 401),
    ]:
        operator.change("PATCH", "/admin/settings", {"membersMayInvite": True})
        if operator.manage(ben, "enable")["devices"] == 0:
            ben = ben.device(site, password)
            assert codes(ben) == [], "being shut out revokes them for good"
        owner.add(room, ben, "ADMIN")
        code = ben.invite(conversation=room, guestUntilMs=HOUR_MS)
        assert works(site, code)
        password = (caller.change(method, path, body) or {}).get("password", password)
        assert not works(site, code), path
        assert site.admit_guest(code).status == 403
        assert ben.status("POST", "/v1/invites", {"conversation": room}) == status
