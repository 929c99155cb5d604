"""Guests have no password, see one conversation, and end when their link says so."""

import pytest
from conftest import one_node
from people import PASSWORD, Site
from rooms import HOUR_MS, Caller, Member
from servers import wait_until


@pytest.mark.usefixtures("members_invite")
def test_a_guest_has_one_conversation(sites: list[Site]) -> None:
    """They talk there, and nothing leads from them to the rest of the server or back."""
    host, other = Member(sites[0]), Member(sites[1])
    room, lobby = host.group(), other.group()
    other.configure(lobby, open=True)
    guest = host.guest(sites[2], room)
    assert host.entry(room, guest.say(room, "Thanks"))["from"] == guest.id
    assert host.get(f"/v1/users/{guest.id}")["guest"]
    assert guest.get(f"/v1/users/{host.id}")["username"] == host.name
    with guest.connect() as live:
        host.say(room, "Welcome")
        assert live.hears("entry")["message"]["text"] == "Welcome"
        assert live.attempt("send", user=host.id, text="Psst") == "permission_denied"

    assert guest.status("GET", f"/v1/users/{other.id}") == 404
    for query in (f"username={other.name}", f"ids={other.id}"):
        assert not guest.get(f"/v1/users?{query}").get("users")
    assert guest.status("PUT", f"/v1/blocks/{other.id}") == 404
    assert guest.id not in other.finds("Visitor") + other.finds(guest.name)
    for person, method, path, body in [
        (guest, "GET", "/v1/users?query=u", None),
        (guest, "GET", "/v1/groups", None),
        (guest, "GET", f"/v1/groups/{lobby}/entries", None),
        (guest, "POST", f"/v1/groups/{lobby}/join", None),
        (guest, "POST", f"/v1/invites/{other.invite(conversation=lobby)}/accept", None),
        (guest, "POST", "/v1/invites", {}),
        (guest, "POST", "/v1/conversations", {"kind": "GROUP"}),
        (guest, "POST", "/v1/conversations", {"kind": "DIRECT", "members": [host.id]}),
        (guest, "POST", "/v1/conversations", {"kind": "DIRECT", "members": [guest.id]}),
        (guest, "PUT", f"/v1/friends/{host.id}", None),
        (guest, "PUT", f"/v1/conversations/{room}/members/{other.id}", None),
        (host, "PUT", f"/v1/conversations/{room}/members/{guest.id}", {"role": "ADMIN"}),
        (host, "POST", "/v1/conversations", {"kind": "DIRECT", "members": [guest.id]}),
        (host, "POST", "/v1/conversations", {"kind": "GROUP", "members": [guest.id]}),
        (other, "PUT", f"/v1/conversations/{lobby}/members/{guest.id}", None),
    ]:
        assert person.status(method, path, body) == 403, (method, path, body)
    guest.await_listed(room)
    assert guest.listed() == [room]


@one_node
def test_a_guest_never_becomes_more(site: Site, operator: Caller) -> None:
    """Their link makes no account, they get no password, and they need none to leave."""
    host = Member(site)
    room = host.group()
    code = operator.invite(conversation=room, guestUntilMs=HOUR_MS)
    assert site.register(invite=code).status == 403
    assert Member(site).status("POST", f"/v1/invites/{code}/accept") == 403
    assert site.admit_guest(operator.invite(conversation=room)).status == 403
    assert site.admit_guest("").status == 403
    for name in ("", "  ", "two\nlines", "x" * 1025):
        assert site.admit_guest(code, name).status == 400
    guest = Member(site, site.admit_guest(code))
    change = {"password": PASSWORD, "currentPassword": PASSWORD}
    assert guest.status("PATCH", "/v1/me", change) == 409
    for action in ("reset-password", "make-admin"):
        assert operator.status("POST", f"/admin/users/{guest.id}/{action}") == 409
    assert site.sign_in(guest.name, PASSWORD).status == 401
    assert guest.status("DELETE", "/v1/me") == 204
    assert list(host.roles(room)) == [host.id]


def test_a_guests_time_runs_out(sites: list[Site], operator: Caller) -> None:
    """Their socket, token and link end; their words stay under their name."""
    host = Member(sites[0])
    room = host.group()
    code = operator.invite(conversation=room, uses=0, guestUntilMs=4_000)
    guest = Member(sites[1], sites[1].admit_guest(code, "Gus"))
    with guest.at(sites[2]).connect() as live:
        seq = guest.say(room, "Just passing")
        assert live.close_code() in (4005, 4501), "the token and the account end together"
    assert guest.status("POST", "/v1/sessions/current/refresh") == 401
    assert [guest.at(site).status("GET", "/v1/me") for site in sites] == [401] * 3
    assert sites[0].admit_guest(code).status == 403
    wait_until(lambda: guest.id not in host.roles(room), "the guest leaves")
    assert host.entry(room, seq)["message"]["text"] == "Just passing"
    assert host.get(f"/v1/users/{guest.id}")["displayName"] == "Gus"
