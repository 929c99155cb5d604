"""The calls about people refuse what makes no sense, and name the field."""

import uuid

import pytest
from people import Site
from rooms import Caller, Member
from servers import Server

NOBODY = str(uuid.uuid4())
LARGEST = str(2**64 - 1)


@pytest.fixture(scope="module")
def ada(server: Server, site: Site) -> Member:
    """An operator, so that no refusal is for want of a right."""
    ada = Member(site)
    Caller(site, server.operator_token).manage(ada, "make-admin")
    return ada


def assert_invalid(person: Member, method: str, path: str, body: object, field: str = "") -> None:
    """The answer is 400, and its detail starts with the field."""
    answer = person.call(method, path, body, {"Content-Type": "application/json"})
    assert answer.status == 400 and answer.json()["detail"].startswith(field), (path, body, answer)


def test_odd_bodies(ada: Member) -> None:
    """One wrong field in a good body, and bodies that are no object."""
    room = ada.group()
    mine = f"/v1/conversations/{room}/mine"
    times: list[object] = [0, -1, 10**12, LARGEST, "soon"]
    calls: list[tuple[str, str, dict[str, str], dict[str, list[object]]]] = [
        ("POST", "/v1/invites", {}, {"uses": [-1, 1.5, 10_001, 2**32], "expiresMs": times}),
        ("POST", "/admin/invites", {"conversation": room}, {"guestUntilMs": times}),
        ("POST", "/v1/invites", {"guestUntilMs": "60000"}, {"conversation": ["", "x", 1]}),
        ("POST", "/v1/guests", {"displayName": "Gus"}, {"invite": [1, "x" * 1_025]}),
        ("PATCH", "/v1/me", {}, {"whoMayWrite": ["UNSPECIFIED", "ALL", 9], "whoMayAdd": ["", []]}),
        ("DELETE", "/v1/me", {}, {"eraseMessages": ["yes"], "password": [1]}),
        ("POST", "/v1/reports", {"user": ada.id}, {"user": ["", "x"], "reason": ["x" * 20_000]}),
        ("POST", "/v1/reports", {"user": ada.id, "conversation": room}, {"seq": [0, -1]}),
        ("PATCH", mine, {}, {"pinned": ["yes"], "mutedUntilMs": [-1], "draft": [1, "\ud800"]}),
        ("PATCH", f"/v1/conversations/{room}", {}, {"open": [1], "adminsOnly": ["no"]}),
        ("PATCH", "/admin/settings", {}, {"addGroup": ["", "x"], "membersMayInvite": [1]}),
    ]
    for method, path, good, wrong in calls:
        for field, values in wrong.items():
            for value in values:
                assert_invalid(ada, method, path, {**good, field: value}, field)
        for body in (b"[]", b"{", b"\xff"):
            assert_invalid(ada, method, path, body)
    assert ada.status("PATCH", mine, {"draft": "x" * 16_385}) == 413
    most = {"draft": "x" * 16_384, "mutedUntilMs": LARGEST}
    assert ada.change("PATCH", mine, most).items() >= most.items()


def test_odd_lists(ada: Member) -> None:
    """Limits and cursors; and no list without a token."""
    paths = [f"/v1/{name}" for name in ("users", "friends", "blocks", "invites", "groups")]
    for path in paths + [f"/admin/{name}" for name in ("users", "invites", "reports")]:
        for wrong in ("limit=0", "limit=-1", f"limit={LARGEST}", "limit=x", "cursor=%FF!"):
            assert_invalid(ada, "GET", f"{path}?query=u&{wrong}", None, wrong.split("=")[0])
        for odd in ("query=%FF%00%", "query=&cursor=AA", "query=&cursor=" + "_" * 2_000):
            assert ada.status("GET", f"{path}?{odd}") in (200, 400)
        assert ada.site.call("GET", f"{path}?query=u").status == 401


def test_odd_paths(ada: Member) -> None:
    """What does not exist, what is no id, and oneself."""
    for method, path in [
        ("PUT", "/v1/friends/{}"),
        ("PUT", "/v1/blocks/{}"),
        ("GET", "/v1/invites/{}"),
        ("DELETE", "/v1/invites/{}"),
        ("POST", "/v1/invites/{}/accept"),
        ("GET", "/v1/groups/{}/entries"),
        ("POST", "/v1/groups/{}/join"),
        ("PATCH", "/v1/conversations/{}/mine"),
        ("GET", "/admin/users/{}"),
        ("DELETE", "/admin/users/{}"),
        ("POST", "/admin/users/{}/reset-password"),
    ]:
        for unknown in ("%00%F0%9F", NOBODY, uuid.UUID(int=0), uuid.UUID(int=2**128 - 1)):
            assert ada.status(method, path.format(unknown)) == 404, (path, unknown)
    assert ada.status("GET", f"/admin/users/{ada.name}&co") == 404
    for name in ("friends", "blocks"):
        assert_invalid(ada, "PUT", f"/v1/{name}/{ada.id}", None, "user")
    assert_invalid(ada, "DELETE", f"/admin/users/{NOBODY}?eraseMessages=x", None, "eraseMessages")
