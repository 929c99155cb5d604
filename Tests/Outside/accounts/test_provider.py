"""Sign-in by OpenID Connect, and signing out those for whom the provider no longer vouches."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pytest
from conftest import Serve
from people import PASSWORD
from ports import free_port
from provider import CLIENT, SECRET, Account, Provider, base64url
from provider_visits import (
    OFTEN,
    Visit,
    await_checks,
    await_signed_out,
    fragment,
    sign_in,
    start,
    warnings,
)
from proxies import Certificate
from rooms import Caller, Member
from servers import Program, Server, listens, wait_until


class Club:
    """Nodes that let in the group "chat" and the domain club.example of their provider."""

    def __init__(self, provider: Provider, servers: list[Server]) -> None:
        self.provider, self.servers = provider, servers
        self.sites = [server.sites[0] for server in servers * 3][:3]
        self.operator = Caller(self.sites[0], servers[0].operator_token)

    def add(self, login: str = "", **claims: object) -> Account:
        """An account at the provider that may get in."""
        return self.provider.add(login, **{"groups": ["choir", "chat"], **claims})

    def await_line(self, *words: str) -> None:
        """Until one line in some node's log has all these words."""

        def is_there() -> bool:
            lines = (line for server in self.servers for line in server.log.splitlines())
            return any(all(word in line for word in words) for line in lines)

        wait_until(is_there, f"{words} in the log")


@pytest.fixture(scope="module", params=[1, 3], ids=["one node", "three nodes"])
def running_club(request: pytest.FixtureRequest, folder: Path) -> Iterator[Club]:
    """Shared by the tests that change only accounts of their own."""
    ports = {number: free_port() for number in range(1, request.param + 1)}
    nodes = [
        {"number": number, "peer": f"127.0.0.1:{free_port()}", "url": f"http://127.0.0.1:{port}"}
        for number, port in ports.items()
    ]
    with closing(Provider()) as provider, ExitStack() as stack:

        def run(number: int) -> Server:
            place = folder / f"club-{number}-of-{len(nodes)}"
            cluster = {"name": "club", "number": number, "nodes": nodes, "tls": False}
            settings = {
                "cluster": cluster if len(nodes) > 1 else None,
                "registration": "closed",
                "rateLimits": False,
                "oidcRequire": ["groups=chat", "realm.roles=staff", "email=@club.example"],
            }
            file = place.with_suffix(".json")
            file.write_text(json.dumps(settings))
            own = ["--config", str(file), "--listen", f"127.0.0.1:{ports[number]}"]
            server = Server(place, *own, *provider.options(), *OFTEN)
            stack.callback(server.stop)
            return server

        # No node is ready before the others run.
        with ThreadPoolExecutor(len(nodes)) as pool:
            club = Club(provider, list(pool.map(run, ports)))
        yield club


@pytest.fixture
def club(running_club: Club) -> Iterator[Club]:
    """Closes a test's accounts after it, or they would be checked every second."""
    yield running_club
    for account in running_club.provider.accounts.values():
        account.closed = True


@pytest.fixture
def provider() -> Iterator[Provider]:
    """A provider for this test alone."""
    with closing(Provider()) as provider:
        yield provider


def test_the_first_sign_in_makes_an_account(club: Club) -> None:
    """Although registration is closed. It has no password."""
    assert club.sites[1].call("GET", "/v1/registration").json()["provider"] == "Club"
    account = club.add(name="Äda <b>")
    ada = sign_in(club.sites, account)
    own = ada.get("/v1/me/account")
    assert (ada.name, own["user"]["displayName"]) == (account.login, "Äda <b>")
    assert own["provider"] is True
    assert [device["name"] for device in ada.get("/v1/devices")["devices"]] == ["Phone"]
    assert club.sites[0].sign_in(ada.name, PASSWORD).status == 401
    club.await_line("signed in by the provider", ada.name)


def test_people_are_known_by_subject(club: Club) -> None:
    """A changed name keeps the account, and an equal name opens nobody else's."""
    club.operator.change("POST", "/admin/users?name=robin")
    account = club.add("robin")
    first = sign_in(club.sites, account)
    assert first.name == "robin2"
    account.claims |= {"preferred_username": "wren", "name": "Wren"}
    assert sign_in(club.sites[::-1], account).session["user"] == first.session["user"]
    assert len(first.get("/v1/devices")["devices"]) == 2
    assert sign_in(club.sites, club.add("robin")).name == "robin3"


def test_userinfo_fills_in_what_the_token_lacks(club: Club) -> None:
    """Unless it describes somebody else."""
    account = club.provider.add(preferred_username=None, name="")
    account.in_userinfo = {"email": "Jay.B@b.example", "name": "Jay", "groups": "chat"}
    user = sign_in(club.sites, account).session["user"]
    assert (user["username"], user["displayName"]) == ("jay.b", "Jay")
    await_checks(account)
    account.in_userinfo["sub"] = "another"
    assert Visit(club.sites, account).finish().status == 503


@pytest.mark.parametrize(
    ("claims", "status"),
    [
        ({"groups": ["chatter"]}, 403),
        ({"realm": {"roles": [1.5, None, "staff"]}}, 201),
        ({"email": "a@Club.example", "email_verified": True}, 201),
        ({"email": "a@club.example", "email_verified": False}, 403),
        ({"email": "a@nightclub.example", "email_verified": True}, 403),
    ],
)
def test_required_claims(club: Club, claims: dict[str, Any], status: int) -> None:
    """One of them is enough."""
    assert Visit(club.sites, club.provider.add(**claims)).finish().status == status


@pytest.mark.parametrize(
    ("claims", "status", "line"),
    [
        ({"nonce": "another"}, 401, "began in another browser"),
        ({"nonce": None}, 401, "began in another browser"),
        ({"iss": "another"}, 503, "from another issuer"),
        ({"aud": "another", "azp": CLIENT}, 503, "for another client"),
        ({"aud": [CLIENT, "another"]}, 503, "for another client"),
        ({"azp": "another"}, 503, "for another client"),
        ({"exp": 1_000_000_000}, 503, "has expired"),
        ({"exp": None}, 503, "has expired"),
        ({"sub": ""}, 503, "names a subject"),
        ({"padding": "x" * 200_000}, 503, "/token failed"),
        ({"aud": [CLIENT, "another"], "azp": CLIENT}, 201, "signed in"),
    ],
)
def test_id_tokens_are_checked(club: Club, claims: dict[str, Any], status: int, line: str) -> None:
    """The log names what is wrong, and no account is made."""
    account = club.add()
    account.in_token = claims
    assert Visit(club.sites, account).finish().status == status
    club.await_line(line)
    assert (club.operator.status("GET", f"/admin/users/{account.login}") == 200) == (status == 201)


def test_a_code_works_once_and_in_one_browser(club: Club) -> None:
    """Wrong tries do not spend it."""
    visit, other = Visit(club.sites, club.add()), Visit(club.sites, club.add())
    state, code = visit.result["state"], visit.come_back()["oidc"]
    forged = state[:-9] + state[-9:-1][::-1] + state[-1]
    assert "start again" in visit.come_back(state=forged)["oidc-error"]
    assert "another provider" in visit.come_back(iss="another")["oidc-error"]
    assert visit.finish(verifier=other.verifier).status == 401
    swapped = visit.come_back(code=other.result["code"])["oidc"]
    for wrong in ("", ".", state, code.replace(state, forged), swapped):
        assert visit.finish(code=wrong).status == 401
    assert visit.finish(verifier="short").status == visit.finish(code=7).status == 400
    assert visit.finish().status == 201
    assert visit.finish().status == 401
    assert "challenge" in fragment(club.sites[0].call("GET", "/v1/oidc/start"))["oidc-error"]


@pytest.mark.parametrize("reason", ["invalid_grant", "oidcRequire"])
def test_who_leaves_is_signed_out(club: Club, reason: str) -> None:
    """On all devices, with their sockets. Others stay, through the rotation of their tokens."""
    leaves, stays = club.add(), club.add()
    phone, laptop, other = (sign_in(club.sites, account) for account in (leaves, leaves, stays))
    with phone.at(club.sites[1]).connect() as live:
        await_checks(leaves)
        if reason == "invalid_grant":
            leaves.closed = True
            assert "access_denied" in Visit(club.sites, leaves).come_back()["oidc-error"]
        else:
            leaves.claims["groups"] = ["choir"]
        assert live.close_code() == 4502
    assert [laptop.at(site).status("GET", "/v1/me") for site in club.sites] == [401] * 3
    club.await_line("signed out by the provider", phone.id, reason)
    await_checks(stays)
    assert other.status("GET", "/v1/me") == 200
    leaves.closed, leaves.claims["groups"] = False, "chat"
    assert sign_in(club.sites, leaves).id == phone.id


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/token", "/userinfo"])
def test_a_failed_check_is_repeated(club: Club, path: str) -> None:
    """It holds up no other, and keeps the token that it was given before it failed."""
    unlucky, leaves = club.provider.add(), club.add()
    unlucky.in_userinfo = {"groups": ["chat"]}
    ada, ben = sign_in(club.sites, unlucky), sign_in(club.sites, leaves)
    unlucky.failing = path
    wait_until(lambda: unlucky.failures >= 2, "a repeated check")
    club.await_line("stay signed in", f"{path} answers 503")
    leaves.closed = True
    await_signed_out(ben)
    unlucky.failing = ""
    await_checks(unlucky)
    assert ada.status("GET", "/v1/me") == 200


def test_a_refresh_without_an_id_token(club: Club) -> None:
    """Userinfo then decides, and the log says so."""
    account = club.add()
    ada = sign_in(club.sites, account)
    account.gets_id_tokens = False
    await_checks(account)
    account.in_userinfo = {"groups": None}
    await_signed_out(ada)
    club.await_line("put that claim in userinfo")


def test_the_operator_has_the_last_word(club: Club) -> None:
    """A disabled account stays closed; a deleted one does not come back."""
    account = club.add()
    ada = sign_in(club.sites, account)
    club.operator.change("POST", f"/admin/users/{ada.name}/disable")
    assert Visit(club.sites, account).finish().status == 403
    club.operator.change("POST", f"/admin/users/{ada.name}/enable")
    assert sign_in(club.sites, account).id == ada.id
    club.operator.change("DELETE", f"/admin/users/{ada.name}")
    assert sign_in(club.sites, account).id != ada.id


def test_an_outage_signs_nobody_out(serve: Serve, provider: Provider) -> None:
    """The operator is warned for as long as it lasts."""
    server, account = serve(*provider.options(), *OFTEN), provider.add()
    provider.down = True
    assert "does not work now" in fragment(start(server.sites[0]))["oidc-error"]
    assert "answers 503" in warnings(server)
    provider.down = False
    wait_until(lambda: "/authorize" in start(server.sites[0]).headers["Location"], "discovery")
    ada = sign_in(server.sites, account)
    assert "OpenID" not in warnings(server)
    provider.method = "none"
    wait_until(lambda: "the client secret" in warnings(server), "a warning")
    provider.close()
    wait_until(lambda: "must reach the provider" in warnings(server), "a warning")
    assert ada.status("GET", "/v1/me") == 200
    assert SECRET not in server.log and "refresh+" not in server.log


def test_a_stop_keeps_the_token_that_is_on_its_way(serve: Serve, provider: Provider) -> None:
    """The provider has rotated it already."""
    server, account = serve(*provider.options(), *OFTEN), provider.add()
    ada = sign_in(server.sites, account)
    provider.answering.clear()
    wait_until(lambda: provider.waiting > 0, "a check")
    server.process.terminate()
    wait_until(lambda: not listens(server.port), "the stop")
    provider.answering.set()
    assert server.process.wait(30) == 0
    server = serve(*provider.options(), *OFTEN)
    await_checks(account)
    assert ada.at(server.sites[0]).status("GET", "/v1/me") == 200


@pytest.mark.parametrize("change", ["removed", "replaced"])
def test_without_their_provider_people_are_signed_out(
    serve: Serve, provider: Provider, change: str
) -> None:
    """Their refresh tokens go nowhere."""
    server = serve(*provider.options(), *OFTEN)
    ada = sign_in(server.sites, provider.add())
    Program.stop(server)
    provider.requests.clear()
    with closing(Provider()) as other:
        site = serve(*OFTEN, *(other.options() if change == "replaced" else [])).sites[0]
        await_signed_out(ada.at(site))
        assert not provider.requests and not other.requests
        assert start(site).status == (302 if change == "replaced" else 404)


def test_a_sign_in_without_a_refresh_token_ends(serve: Serve, provider: Provider) -> None:
    """The client is public and has its own scopes and parameters, which cannot replace ours."""
    provider.method = "none"
    more = ["--oidc-parameter", "prompt=a=b", "--oidc-parameter", "response_type=token"]
    server = serve(*provider.options(None), "--oidc-scope", "profile", *more, *OFTEN)
    visit = Visit(server.sites, provider.add())
    assert (visit.asked["scope"], visit.asked["prompt"]) == ("openid profile", "a=b")
    await_signed_out(Member(server.sites[0], visit.finish()))
    assert "no refresh token, so a sign-in lasts at most 55 minutes" in server.log


def test_a_private_authority(serve: Serve, certificate: Certificate, own_folder: Path) -> None:
    """The provider's certificate is verified. The secret comes from a file and goes in the form."""
    (file := own_folder / "secret").write_text(SECRET + "\n")
    with closing(Provider(certificate, "client_secret_post")) as provider:
        options = [*provider.options(None), "--oidc-client-secret-file", str(file)]
        server = serve(*options)
        assert "oidc-error" in fragment(start(server.sites[0]))
        assert not provider.requests
        Program.stop(server)
        server = serve(*options, "--oidc-authority", str(certificate.authority))
        assert Visit(server.sites, provider.add(), certificate.trust).finish().status == 201


@pytest.mark.parametrize(("name", "remedy"), [("issuer", "exactly"), ("token_endpoint", "https")])
def test_discovery_is_checked(serve: Serve, provider: Provider, name: str, remedy: str) -> None:
    """The warning says what to change."""
    provider.discovery = {name: provider.url.replace("http", "ftp")}
    server = serve(*provider.options())
    assert "oidc-error" in fragment(start(server.sites[0]))
    assert remedy in warnings(server)


def test_made_up_codes_are_limited(serve: Serve, provider: Provider) -> None:
    """Beyond its limit a network does not reach the provider; other networks still sign in."""
    visit = Visit(serve(*provider.options()).sites, provider.add())
    code, tries = f"{visit.result['state']}.{base64url(b'made up')}", 0
    while (status := visit.finish({"X-Forwarded-For": "192.0.2.1"}, code=code).status) == 401:
        tries += 1
        assert tries < 200
    assert status == 429
    assert provider.requests["/token"] == tries >= 60
    assert provider.requests["/.well-known/openid-configuration"] == 1
    assert visit.finish({"X-Forwarded-For": "192.0.2.2"}).status == 201
