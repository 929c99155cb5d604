"""What operators do to accounts, and what people do to their own."""

import secrets

import pytest
from conftest import Serve, one_node
from people import PASSWORD, Site
from rooms import Caller, Member
from servers import Server, Service, wait_until

ACTIONS = ["sign-out", "disable", "enable", "make-admin", "remove-admin", "reset-password"]


def assert_out(person: Member, sites: list[Site]) -> None:
    """No node takes their token."""
    for site in sites:
        for path in ("/v1/me", "/v1/conversations", "/v1/search?q=a", "/v1/users?query=u"):
            assert person.at(site).status("GET", path) == 401, path
        for path in ("/v1/tickets", "/v1/sessions/current/refresh"):
            assert person.at(site).status("POST", path) == 401, path


def test_only_operators_operate(sites: list[Site], operator: Caller) -> None:
    """The right comes and goes on every node at once, and nobody locks themselves out."""
    ada = Member(sites[1])
    lists = [f"/admin/{name}" for name in ("settings", "users", "invites", "reports", "server")]
    own = f"/admin/users/{ada.name}"
    for method, path in [
        *(("GET", path) for path in [*lists, own, "/admin/users/nobody"]),
        *(("POST", f"{own}/{action}") for action in ACTIONS),
        *(("POST", f"/admin/{name}") for name in ("invites", "users?name=eve", "first-account")),
        *(("DELETE", f"/admin/{name}/{ada.id}") for name in ("users", "invites", "reports")),
        ("PATCH", "/admin/settings"),
    ]:
        assert (ada.site.call(method, path).status, ada.status(method, path)) == (401, 403), path
    assert operator.manage(ada, "make-admin")["operator"]
    assert {ada.status("GET", path) for path in lists} == {200}
    assert ada.status("GET", "/admin/nodes") == 401, "the cluster needs the operator's token"
    assert ada.status("POST", "/admin/first-account") == 409
    for place in (own, f"/admin/users/{ada.id}", f"/admin/users/{ada.name.upper()}"):
        for method, action in [("POST", "/disable"), ("POST", "/remove-admin"), ("DELETE", "")]:
            assert ada.status(method, place + action) == 409
    assert ada.status("DELETE", "/v1/me", {"password": PASSWORD}) == 409
    operator.manage(ada, "remove-admin")
    assert [ada.at(site).status("GET", "/admin/users") for site in sites] == [403] * 3


def test_the_state_of_the_server(service: Service, operator: Caller) -> None:
    """Version, storage and nodes."""
    state = operator.get("/admin/server")
    assert state["version"] and int(state["freeBytes"]) > 0
    assert state["nodes"] == state["nodesReady"] == service.count


def test_accounts_are_listed_by_name(sites: list[Site], operator: Caller) -> None:
    """Each once, whatever the size of the pages."""
    tag = secrets.token_hex(4)
    names = [f"{tag}.{letter}" for letter in "cab"]
    for name in names:
        made = operator.change("POST", f"/admin/users?name={name}&displayName=Pupil")
    assert sites[1].sign_in(made["username"], made["password"]).status == 201
    listed = [a["user"]["username"] for a in operator.every("/admin/users", "accounts", limit=2)]
    assert [name for name in listed if name.startswith(tag)] == sorted(names)
    assert len(set(listed)) == len(listed) == len(operator.every("/admin/users", "accounts"))
    found = operator.at(sites[2]).get(f"/admin/users?query={tag}")["accounts"]
    assert [account["user"]["username"] for account in found] == sorted(names)


@one_node
def test_each_change_leaves_an_audit_line(server: Server, site: Site, operator: Caller) -> None:
    """It names the operator and the account, and no password."""
    ada, ben = Member(site), Member(site)
    operator.manage(ada, "make-admin")
    answers = [ada.manage(ben, action) for action in ACTIONS]
    ada.change("DELETE", f"/admin/users/{ben.name}")

    def lines() -> int:
        return sum(ada.id in line and ben.name in line for line in server.log.splitlines())

    wait_until(lambda: lines() == len(ACTIONS) + 1, "a line for each change")
    assert answers[-1]["password"] not in server.log


def test_a_disabled_account_is_out_everywhere(sites: list[Site], operator: Caller) -> None:
    """Nothing reaches it after the answer. Enabled again, it has lost nothing."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    ben.say(room, "Here")
    with ben.connect() as laptop, ben.at(sites[2]).connect() as phone:
        wait_until(lambda: ada.presence(ben)["state"] == "ONLINE", "presence")
        assert operator.manage(ben, "disable")["disabled"]
        seq = ada.say(room, "Behind his back")
        assert ada.presence(ben)["state"] == "OFFLINE"
        assert_out(ben, sites)
        for live in (laptop, phone):
            assert live.close_code() == 4501
            assert "Behind" not in live.all_told
    assert sites[2].sign_in(ben.name, PASSWORD).status == 403
    assert sites[2].sign_in(ben.name, "a wrong guess").status == 401
    assert ada.finds(ben.name) == []
    assert operator.get(f"/admin/users?query={ben.name}")["accounts"][0]["disabled"]
    assert not operator.manage(ben, "enable")["disabled"]
    assert_out(ben, sites)
    back = ben.device(sites[2])
    assert back.entry(room, seq)["message"]["text"] == "Behind his back"
    back.say(room, "Here again")
    assert ada.finds(ben.name) == [ben.id]


def test_an_operator_signs_out_and_resets(sites: list[Site], operator: Caller) -> None:
    """Both end all devices; only the reset ends the password."""
    ben = Member(sites[1])
    for action in ("sign-out", "reset-password"):
        with ben.connect() as live:
            answer = operator.manage(ben, action)
            assert_out(ben, sites)
            assert live.close_code() == 4502
        ben = ben.device(sites[2], answer.get("password", PASSWORD))
    assert sites[1].sign_in(ben.name, PASSWORD).status == 401


def test_a_new_password_signs_the_other_devices_out(sites: list[Site]) -> None:
    """The answer counts them, and the device that asked stays."""
    ada = Member(sites[0])
    phone, tablet = ada.device(sites[1]), ada.device(sites[2])
    change = {"password": "neues Paßwort 🐦", "currentPassword": "a wrong guess"}
    assert ada.status("PATCH", "/v1/me", change) == 403
    assert phone.get("/v1/me/account")["devices"] == 3
    with ada.connect() as own, phone.connect() as other:
        answer = ada.change("PATCH", "/v1/me", {**change, "currentPassword": PASSWORD})
        assert answer["signedOutDevices"] == 2
        assert_out(tablet, sites)
        assert other.close_code() == 4502
        assert "closing" not in own.told()
    assert [device["id"] for device in ada.get("/v1/devices")["devices"]] == [ada.session["device"]]
    assert sites[1].sign_in(ada.name, PASSWORD).status == 401
    assert ada.device(sites[2], change["password"]).id == ada.id


@pytest.mark.parametrize("erases", [False, True], ids=["messages stay", "messages go"])
def test_deleting_the_own_account(sites: list[Site], operator: Caller, erases: bool) -> None:
    """Name, picture and memberships go, and nobody else ever gets the name."""
    ada, ben = Member(sites[0]), Member(sites[1])
    shown = "Lovelace" + secrets.token_hex(4)
    profile = {"displayName": shown, "avatar": ada.upload(b"\x89PNG portrait")["blob"]}
    picture = ada.change("PATCH", "/v1/me", profile)["avatarUrl"]
    ada.befriend(ben)
    owned, left = ada.group(ben), ben.group(ada)
    file = (ada.upload(b"\x89PNG engine")["blob"], "a.png")
    said = {room: ada.say(room, "engine", file) for room in (owned, left, ada.direct(ben))}
    link = ben.link(owned, said[owned])
    ada.edit(owned, said[owned], "engine")
    ada.remove(left, ada)
    ben.say(owned, "engine of Ben")
    assert ben.hits(f"from:{ada.name}") == ["engine"] * 3
    assert ada.status("DELETE", "/v1/me", {"password": "a wrong guess"}) == 403

    with ada.at(sites[2]).connect() as own, ben.connect() as other:
        body = {"password": PASSWORD, "eraseMessages": erases}
        assert ada.status("DELETE", "/v1/me", body) == 204
        assert own.close_code() == 4501
        assert other.hears("user")["deleted"]
    assert_out(ada, sites)
    gone = {"id": ada.id, "displayName": "Deleted account", "deleted": True}
    assert ben.get(f"/v1/users/{ada.id}") == gone
    assert ben.roles(owned) == {ben.id: "OWNER"}
    assert ben.every("/v1/friends", "friends") == []
    for room, seq in said.items():
        assert ben.entry(room, seq)["message"].get("erased", False) == erases
        page = ben.call("GET", f"/v1/conversations/{room}/entries").body
        assert (b'"engine"' in page) != erases
    for site in sites:
        assert ben.at(site).hits("engine") == ["engine"] * (0 if erases else 3) + ["engine of Ben"]
    assert sites[0].call("GET", link).status == (404 if erases else 200)
    assert sites[0].call("GET", picture).status == 404

    assert ben.hits(f"from:{ada.name}") == ben.finds(ada.name) == ben.finds(shown) == []
    assert not ben.get(f"/v1/users?username={ada.name}").get("users")
    assert not operator.get(f"/admin/users?query={ada.name}").get("accounts")
    assert sites[2].sign_in(ada.name, PASSWORD).status == 401
    assert sites[2].register(username=ada.name).status == 409


def test_an_operator_deletes(sites: list[Site], operator: Caller) -> None:
    """Nothing brings the account back or reaches it, and its messages can still be erased."""
    ada, ben = Member(sites[1]), Member(sites[2])
    room, pair = ada.group(ben), ada.direct(ben)
    seq = ben.say(pair, "Spam")
    with ben.connect() as live:
        assert operator.status("DELETE", f"/admin/users/{ben.name}") == 204
        assert live.close_code() == 4501
    for action in ("enable", "reset-password", "make-admin"):
        assert operator.status("POST", f"/admin/users/{ben.id}/{action}") == 404
    assert operator.status("POST", f"/admin/users?name={ben.name}") == 409
    assert ada.status("PUT", f"/v1/conversations/{room}/members/{ben.id}") == 404
    assert ada.status("PUT", f"/v1/friends/{ben.id}") == 404
    with ada.connect() as live:
        assert live.attempt("send", conversation=pair, text="Hello?") == "permission_denied"
    assert ada.entry(pair, seq)["message"]["text"] == "Spam"
    operator.change("DELETE", f"/admin/users/{ben.id}?eraseMessages=true")
    assert ada.entry(pair, seq)["message"]["erased"]


def test_reports(sites: list[Site], operator: Caller) -> None:
    """The operator reads the one message that the reporter may read, as it is now."""
    ada, ben = Member(sites[1]), Member(sites[2])
    room, private = ada.group(ben), ben.group()
    seq = ben.say(room, "Rude")
    report = {"user": ben.id, "reason": "<i>Look</i>\nat this"}
    for place, target, status in [
        (private, ben.say(private, "Secret"), 404),
        (room, ada.say(room, "Not his"), 404),
        (room, 999, 404),
        (room, seq, 204),
    ]:
        body = {**report, "conversation": place, "seq": target}
        assert ada.status("POST", "/v1/reports", body) == status
    ben.edit(room, seq, "Ruder")
    ada.change("POST", "/v1/reports", report)
    first, second = operator.every("/admin/reports", "reports", limit=1)[-2:]
    assert (first["by"]["id"], first["user"]["id"]) == (ada.id, ben.id)
    assert (first["reason"], first["entry"]["message"]["text"]) == (report["reason"], "Ruder")
    assert "entry" not in second
    assert operator.status("DELETE", f"/admin/reports/{second['id']}") == 204
    assert operator.at(sites[1]).every("/admin/reports", "reports")[-1] == first


def test_twenty_reports_an_hour(serve: Serve) -> None:
    """One person cannot bury the reports of others."""
    site = Site(serve().url)
    ada, ben = Member(site), Member(site)
    report = {"user": ben.id, "reason": "Spam"}
    assert [ada.status("POST", "/v1/reports", report) for _ in range(21)] == [204] * 20 + [429]
    assert ben.status("POST", "/v1/reports", {**report, "user": ada.id}) == 204
