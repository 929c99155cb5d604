"""What a server offers to its first visitor, and to somebody who was invited."""

import pytest
from conftest import Serve
from people import Site
from rooms import Caller, Member
from servers import wait_until


@pytest.mark.slow
def test_an_operator_closes_an_open_server_and_backs_it_up(serve: Serve) -> None:
    """Both with an account alone, as on the Server page."""
    server = serve("--rate-limits", "off")
    site, token = server.sites[0], Caller(server.sites[0], server.operator_token)
    assert token.get("/v1/registration")["empty"] is True
    boss = Member(site)
    assert boss.status("POST", "/admin/backups") == 403
    token.manage(boss, "make-admin")
    boss.change("PATCH", "/admin/settings", {"invitationRequired": True})
    assert token.get("/v1/registration") == {"open": False, "mode": "invite"}
    assert "create an account" not in " ".join(boss.get("/admin/server")["warnings"])
    assert [site.register().status, site.register(invite=boss.invite()).status] == [403, 201]
    boss.change("POST", "/admin/users?name=byhand")
    boss.change("POST", "/admin/backups")
    wait_until(lambda: not boss.get("/admin/server")["backingUp"], "the backup has ended")
    assert "lastBackupMs" in boss.get("/admin/server")


@pytest.mark.usefixtures("members_invite")
def test_a_link_for_one_person_makes_friends_once(sites: list[Site]) -> None:
    """Nobody else can use it for that, and a link for many makes none."""
    ada, other = Member(sites[0]), Member(sites[0])
    single, public = ada.invite(), ada.invite(uses=0)
    assert other.status("POST", f"/v1/invites/{single}/accept") == 409
    ben, cleo = (Member(sites[1], sites[1].register(invite=code)) for code in (single, public))
    assert cleo.status("POST", f"/v1/invites/{public}/accept") == 409
    assert other.status("POST", f"/v1/invites/{single}/accept") == 404
    room = ben.change("POST", f"/v1/invites/{single}/accept")["id"]
    assert ada.get("/v1/friends")["friends"] == [{"user": ben.id, "state": "FRIENDS"}]
    assert ada.listed() == ben.listed() == [room]
    ada.change("DELETE", f"/v1/friends/{ben.id}")
    assert ben.change("POST", f"/v1/invites/{single}/accept")["id"] == room
    assert ada.get("/v1/friends")["friends"] == []
