"""The second factor over HTTP, with codes from Debian's oathtool."""

import base64
import io
import subprocess
import zipfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
from bots import Bot
from conftest import Keep, Serve, StartNodes
from guarded import FACTOR, Guarded
from imports import bring, chat_of_two, links_in, take_over
from keeping import admin, back_up, magpie, operator_of, restored, upgrade
from people import PASSWORD, Answer, Site
from provider import Provider
from provider_visits import sign_in as sign_in_by_provider
from rooms import Caller, Member
from servers import BINARIES, wait_until
from swift_user import SwiftUser


def refusal(answer: Answer) -> tuple[int, str]:
    """The status, and the detail of a refusal."""
    return answer.status, answer.json().get("detail", "")


def test_turning_it_on_and_off_takes_password_and_code(sites: list[Site]) -> None:
    """Other devices are signed out, and the secret is never shown again."""
    ann = Guarded(sites[0])
    other, ann.secret = ann.device(sites[1]), ann.get(FACTOR)["secret"]
    proof = {"password": PASSWORD, "secret": ann.secret, "code": ann.code(0)}
    for wrong, status in [({"password": "no"}, 403), ({"code": ""}, 403), ({"secret": "A"}, 400)]:
        assert ann.status("PUT", FACTOR, proof | wrong) == status
    assert other.status("GET", "/v1/me") == 200

    assert len(set(ann.turn_on().spares)) == 10
    assert other.status("GET", "/v1/me") == 401
    assert ann.at(sites[2]).get(FACTOR) == {"on": True, "required": False, "spareCodesLeft": 10}
    assert ann.status("PUT", FACTOR, proof) == 409
    for password, code in [("no", ann.spares[0]), (PASSWORD, ""), (PASSWORD, ann.first)]:
        assert ann.status("DELETE", FACTOR, {"password": password, "code": code}) == 403
    ann.change("DELETE", FACTOR, {"password": PASSWORD, "code": ann.spares[0]})
    ann.device(sites[1])


def test_wrong_used_and_late_codes_get_one_answer(sites: list[Site]) -> None:
    """Only the right password learns that a code is needed. Codes work as people type them."""
    ann = Guarded(sites[0]).turn_on()
    stranger = refusal(sites[1].sign_in(Member(sites[0]).name, "a wrong password"))
    assert refusal(sites[1].sign_in(ann.name, "a wrong password")) == stranger
    assert refusal(ann.enter(sites[1], ann.code(), "a wrong password")) == stranger
    status, detail = refusal(sites[1].sign_in(ann.name, PASSWORD))
    assert status == 403 and "needs the code" in detail
    codes = ["hello", ann.first, ann.code(-4), ann.code(4)]
    [(status, detail)] = {refusal(ann.enter(sites[2], code)) for code in codes}
    assert status == 403 and "is wrong" in detail
    assert len(ann.get("/v1/devices")["devices"]) == 1

    code = ann.code()
    for typed in [f" {code[:3]} {code[3:]}\n", ann.spares[0].upper().replace("-", "\u00a0")]:
        assert [ann.enter(site, typed).status for site in sites[:2]] == [201, 403]
    assert ann.get(FACTOR)["spareCodesLeft"] == 9


def test_the_same_code_at_all_nodes_at_once_signs_in_once(sites: list[Site]) -> None:
    """So does a spare code."""
    for _ in range(3):
        ann = Guarded(sites[0]).turn_on()
        for code in (ann.code(), ann.spares[0]):
            with ThreadPoolExecutor(3) as pool:
                answers = pool.map(ann.enter, sites, [code] * 3)
            assert sorted(answer.status for answer in answers) == [201, 403, 403]
        assert len(ann.get("/v1/devices")["devices"]) == 3


def test_wrong_codes_of_all_nodes_bring_a_pause(sites: list[Site], operator: Caller) -> None:
    """Wrong passwords do not count. A new password ends the pause, and leaves the factor."""
    ann = Guarded(sites[0]).turn_on()
    assert {ann.enter(site, "1", "a wrong password").status for site in sites} == {401}
    assert {ann.enter(site, "1").status for site in (sites * 2)[:5]} == {403}
    for site in sites:
        paused = ann.enter(site, ann.spares[0])
        assert paused.status == 429 and 0 < int(paused.json()["retryAfterMs"]) <= 30_000
    password = operator.manage(ann, "reset-password")["password"]
    assert sites[1].sign_in(ann.name, password).status == 403
    assert ann.enter(sites[1], ann.spares[0], password).status == 201


def test_changing_the_password_gives_no_more_tries_to_turn_it_off(
    sites: list[Site], operator: Caller
) -> None:
    """Nor does signing in. The owner can sign in again, and an operator's reset ends the pause."""
    site = sites[0]
    ann = Guarded(site).turn_on()
    guess = {"password": PASSWORD, "code": "1"}
    assert [ann.status("DELETE", FACTOR, guess) for _ in range(6)] == [403] * 5 + [429]
    ann.change("PATCH", "/v1/me", {"password": PASSWORD, "currentPassword": PASSWORD})
    assert ann.enter(site, ann.spares[0]).status == 201
    assert ann.status("DELETE", FACTOR, guess) == 429
    password = operator.manage(ann, "reset-password")["password"]
    again = Member(site, ann.enter(site, ann.spares[1], password))
    again.change("DELETE", FACTOR, {"password": password, "code": ann.spares[2]})


def test_no_route_gives_a_token_without_the_code(start_nodes: StartNodes, own_folder: Path) -> None:
    """The description of the protocol tells which routes give one."""
    [node] = start_nodes(1, backups="off").all
    site, operator = node.site, operator_of(node)
    link = links_in(bring(node, chat_of_two(own_folder, "Ann Ash", "Bob Birch")))["Ann Ash"]
    second = operator.change("POST", f"/admin/users/{link['username']}/invite")["code"]
    earlier = take_over(site, link)
    ann = Guarded(site, site.sign_in(earlier.name, PASSWORD)).turn_on()
    own = {"username": ann.name, "password": PASSWORD, "displayName": "Ann"}
    invites = [link["code"], second, operator.invite()]
    tries = {
        "/v1/sessions": [own, own | {"code": ""}, own | {"username": ann.name.upper()}],
        "/v1/accounts": [own, *(own | {"invite": invite} for invite in invites)],
        "/v1/guests": [own | {"invite": invite} for invite in invites],
        "/v1/sessions/current/refresh": [{}],
        "/v1/oidc/sessions": [{"code": "a", "verifier": "b"}],
        "/v1/tickets": [{}],
    }
    paths = site.call("GET", "/openapi.json").json()["paths"]
    names = ("/SignedIn'", "/Ticket'")
    assert {path for path, all_ in paths.items() if any(n in str(all_) for n in names)} == {*tries}
    for path, bodies in tries.items():
        for body in bodies:
            assert 400 <= earlier.status("POST", path, body) < 500, (path, body)
    for path in (f"/admin/users/{ann.name}/invite", "/admin/first-account"):
        assert operator.status("POST", path) == 409
    assert operator.status("POST", f"/admin/bots/{ann.name}/new-token") == 404
    assert len(ann.get("/v1/devices")["devices"]) == 1


def test_the_provider_opens_no_such_account_and_needs_no_code(serve: Serve) -> None:
    """Somebody there has the name of an account with a second factor."""
    with closing(Provider()) as provider:
        server = serve(*provider.options())
        sites = server.sites
        ann = Guarded(sites[0]).turn_on()
        operator = Caller(sites[0], server.operator_token)
        operator.change("PATCH", "/admin/settings", {"secondFactorRequired": "all"})
        namesake = sign_in_by_provider(sites, provider.add(ann.name))
        assert namesake.id != ann.id and namesake.status("GET", "/v1/me") == 200


def test_an_account_that_must_have_one_can_only_set_it_up(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Open sockets close. Bots and guests are exempt, and an imported account is not."""
    [node] = start_nodes(1, backups="off").all
    site, operator = node.site, operator_of(node)
    ann, bob = Guarded(site), Member(site)
    room = bob.group(ann)
    guest, bot = operator.guest(site, room), Bot(operator)
    operator.manage(ann, "make-admin")
    with ann.connect() as live:
        said = admin(node, "settings", "--second-factor-required", "operators")
        assert "required of operators" in said and live.close_code() == 4005
    assert bob.status("GET", "/v1/me") == 200
    assert ann.device(site).session["needsSecondFactor"]
    with pytest.raises(KeyError, match="ready"):
        ann.connect()
    allowed = {FACTOR, "/v1/sessions/current", "/v1/sessions/current/refresh"}
    tried = 0
    for path, methods in site.call("GET", "/openapi.json").json()["paths"].items():
        parts = [room if part.startswith("{") else part for part in path.split("/")]
        for method in methods.keys() & {"get", "put", "post", "patch", "delete"}:
            call = method.upper(), "/".join(parts), None if method == "get" else {}
            if path not in allowed and site.call(*call).status == 401:
                assert ann.status(*call) in (401, 403), call
                tried += 1
    assert tried > 80
    assert ann.turn_on().status("GET", "/admin/server") == 200
    ann.connect().close()

    ann.change("PATCH", "/admin/settings", {"secondFactorRequired": "all"})
    link = links_in(bring(node, chat_of_two(own_folder, "Cy Cedar", "Di Date")))["Cy Cedar"]
    for person in (bob, Member(site), take_over(site, link)):
        assert "second factor" in refusal(person.call("GET", "/v1/me"))[1]
    assert guest.status("GET", "/v1/me") == 200 and bot.api("auth.test")["ok"]


def test_operators_remove_it_and_no_record_holds_its_secrets(start_nodes: StartNodes) -> None:
    """An operator's account cannot remove its own."""
    [node] = start_nodes(1, backups="off").all
    ann = Guarded(node.site).turn_on()
    operator_of(node).manage(ann, "make-admin")
    assert ann.enter(node.site, ann.spares[0]).status == 201
    assert ann.status("POST", f"/admin/users/{ann.name}/remove-second-factor") == 409
    assert "second factor" in admin(node, "user", "show", ann.name)

    records = [node.log.read_text()]
    for archive in (ann.call("GET", "/v1/export"), operator_of(node).call("GET", "/admin/export")):
        with zipfile.ZipFile(io.BytesIO(archive.body)) as files:
            records += [files.read(name).decode() for name in files.namelist()]
    for secret in (ann.secret, base64.b32decode(ann.secret).hex(), *ann.spares):
        assert secret not in "".join(records)

    admin(node, "user", "remove-second-factor", ann.name, "--yes")
    assert ann.status("GET", "/v1/me") == 401
    assert node.site.sign_in(ann.name, PASSWORD).status == 201
    assert "remove the second factor of" in node.log.read_text()
    assert "no second factor" in admin(node, "user", "remove-second-factor", ann.name, status=1)


@pytest.mark.parametrize("way", ["restore", "rollback"])
def test_going_back_drops_no_factor_and_revives_no_code(
    start_nodes: StartNodes, own_folder: Path, way: str
) -> None:
    """The requirement stays too."""
    nodes, place = start_nodes(1, backups="off"), own_folder / "place"
    [node] = nodes.all
    ann, bob = Guarded(node.site).turn_on(), Guarded(node.site)
    back_up(node, place)
    upgrade(nodes)
    bob.turn_on()
    code = ann.code()
    assert [ann.enter(node.site, used).status for used in (code, ann.spares[0])] == [201, 201]
    admin(node, "settings", "--second-factor-required", "all")
    back_up(node, place)

    def check(site: Site) -> None:
        assert site.sign_in(bob.name, PASSWORD).status == 403
        codes = (code, *ann.spares[:2])
        assert [ann.enter(site, one).status for one in codes] == [403, 403, 201]
        assert Member(site).session["needsSecondFactor"]

    if way == "restore":
        with restored(place, own_folder, "--backup", "1") as (server, said):
            assert "second factors" in said
            check(server.sites[0])
    else:
        node.kill()
        magpie("rollback", "--data", node.data, "--yes")
        node.restart()
        check(node.site)


def test_a_clock_that_was_ahead_locks_nobody_out(start_nodes: StartNodes) -> None:
    """A code of next year is used, and then one of today."""
    nodes = start_nodes(1, backups="off")
    site = nodes.all[0].site
    ann, minutes = Guarded(site).turn_on(), 365 * 24 * 60
    nodes.leap(minutes)
    nodes.all[0].restart()
    assert ann.enter(site, ann.code(2 * minutes)).status == 201
    nodes.leap(-minutes)
    nodes.all[0].restart()
    assert ann.enter(site, ann.code()).status == 201


def test_the_swift_library_takes_a_code_and_stops_without_one(
    serve: Serve, own_folder: Path, keep: Keep
) -> None:
    """It does not try the password again."""
    server = serve()
    site = server.sites[0]
    ann, bob = Guarded(site).turn_on(), Member(site)

    def failure(person: Member) -> str:
        words = ["user", "--url", site.url, "--name", person.name, "--password", PASSWORD]
        command = [str(BINARIES / "magpie-load"), *words]
        return subprocess.run(command, input="", capture_output=True, text=True, check=False).stderr

    assert "needs the code" in failure(ann)
    assert server.log.count("refused: signed in") == 1
    programs = [
        SwiftUser(ann, [site.url], own_folder, "--code", ann.code()),
        SwiftUser(bob, [site.url], own_folder),
    ]
    for program in programs:
        keep(program)
        program.await_events("connected")
    operator = Caller(site, server.operator_token)
    operator.change("PATCH", "/admin/settings", {"secondFactorRequired": "all"})
    wait_until(lambda: bool(programs[1].events("stopped")), "the program without a factor stops")
    assert "second factor" in failure(bob)
    assert programs[0].do("group", text="Birds") and not programs[0].events("stopped")
