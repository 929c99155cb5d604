"""Sign-in and checks with a provider that answers as Dex, Authelia, Google and others do."""

from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from conftest import Serve, StartNodes
from provider import CLIENT, SECRET, Account, Provider
from provider_visits import OFTEN, Visit, await_checks, await_signed_out, sign_in, warnings
from rooms import Member
from servers import Program, wait_until

pytestmark = pytest.mark.slow

DEX_FAILS = 500, {"error": "invalid_request"}
# An account that is singled out is signed out after this many doubtful answers.
STRIKES = 8


@pytest.fixture
def provider() -> Iterator[Provider]:
    with closing(Provider()) as provider:
        yield provider


def is_in(person: Member) -> bool:
    return person.status("GET", "/v1/me") == 200


def at_authelia(provider: Provider) -> Account:
    """An account whose claims are only in userinfo."""
    account = provider.add(groups=["chat"])
    account.in_token = dict.fromkeys(account.claims)
    return account


def test_refusals_of_a_refresh_in_other_words(serve: Serve, provider: Provider) -> None:
    """Those about the person sign them out at once; those about the client or a proxy do not."""
    sites = serve(*provider.options(), *OFTEN).sites
    claimed = "Refresh token is invalid or has already been claimed by another client."
    personal: list[tuple[int, object]] = [
        (400, {"error": "invalid_request", "error_description": claimed}),
        (400, {"error": "Refresh token is invalid or expired"}),
        (403, {"error": "User account is disabled"}),
    ]
    impersonal: list[tuple[int, object]] = [
        (400, {"error": "unauthorized_client"}),
        (400, {"error": "unsupported_grant_type"}),
        (400, {"error": "Invalid client secret"}),
        (400, {"error": "invalid_request", "error_description": "client_secret is missing."}),
        (400, {"error": "temporarily_unavailable"}),
        (400, "Bad Request"),
        (400, {"error": "unknown_error"}),
        (403, {"error": "Forbidden"}),
    ]
    accounts = [provider.add() for _ in personal + impersonal]
    people = [sign_in(sites, account) for account in accounts]
    for account, refusal in zip(accounts, personal + impersonal, strict=True):
        account.refusal = refusal
    for account, person in zip(accounts, people[: len(personal)], strict=False):
        await_signed_out(person)
        assert account.failures == 1
    wait_until(lambda: all(one.failures >= 2 for one in accounts[len(personal) :]), "more checks")
    assert all(is_in(person) for person in people[len(personal) :])


def test_an_account_that_alone_fails_is_signed_out(
    start_nodes: StartNodes, provider: Provider
) -> None:
    """Dex answers 500 for a removed user. The one who passes may be checked by another node."""
    nodes = start_nodes(
        oidcIssuer=provider.url, oidcClientId=CLIENT, oidcClientSecret=SECRET, oidcCheckSeconds=1
    )
    sites = [node.site for node in nodes.all]
    removed = [provider.add() for _ in range(3)]
    people = [sign_in(sites, account) for account in removed]
    others = [sign_in(sites, provider.add()) for _ in range(3)]
    for account in removed:
        account.refusal = DEX_FAILS
    wait_until(lambda: not any(is_in(person) for person in people), "the sign-outs", 90)
    assert all(account.failures >= STRIKES for account in removed)
    assert all(is_in(other) for other in others)


@pytest.mark.parametrize("outage", [pytest.param("errors", marks=pytest.mark.slow), "bare answers"])
def test_an_outage_of_the_directory_signs_nobody_out(
    serve: Serve, provider: Provider, outage: str
) -> None:
    server = serve(*provider.options(), *OFTEN, "--oidc-require", "groups=chat")
    accounts = [at_authelia(provider) for _ in range(2)]
    people = [sign_in(server.sites, account) for account in accounts]
    for account in accounts:
        account.refusal = DEX_FAILS if outage == "errors" else None
        account.is_bare = True
    goal = max(one.refreshes for one in accounts) + STRIKES + 2
    wait_until(lambda: all(one.refreshes + one.failures >= goal for one in accounts), "checks", 60)
    assert "stay signed in unchecked" in warnings(server)
    for account in accounts:
        account.refusal, account.is_bare = None, False
    wait_until(lambda: "OpenID" not in warnings(server), "the end of the warning")
    assert all(is_in(person) for person in people)


def test_somebody_whom_userinfo_forgets_is_signed_out(serve: Serve, provider: Provider) -> None:
    """Authelia goes on refreshing a deleted user's token. The deletion falls in a restart."""
    options = *provider.options(), *OFTEN
    server, deleted = serve(*options), provider.add()
    ada = sign_in(server.sites, deleted)
    Program.stop(server)
    deleted.is_bare, before = True, deleted.refreshes
    server = serve(*options)
    wait_until(lambda: not is_in(ada.at(server.sites[0])), "the sign-out", 60)
    assert deleted.refreshes == before + STRIKES
    wait_until(lambda: "too many checks have failed: userinfo" in server.log, "the reason")


def test_userinfo_that_never_helped_signs_nobody_out(serve: Serve, provider: Provider) -> None:
    """Some providers answer only with the subject, or refuse their own access tokens."""
    sites = serve(*provider.options(), *OFTEN).sites
    accounts = [provider.add() for _ in range(3)]
    accounts[0].is_bare, accounts[1].failing = True, "/userinfo"
    people = [sign_in(sites, account) for account in accounts]
    wait_until(lambda: all(one.refreshes > STRIKES + 1 for one in accounts), "checks", 60)
    assert all(is_in(person) for person in people)


def test_a_sign_in_without_a_refresh_token_keeps_the_stored_one(
    serve: Serve, provider: Provider
) -> None:
    """Google gives one only at the first consent."""
    provider.discovery["scopes_supported"] = ["openid", "email", "profile"]
    scopes = "--oidc-scope", "profile", "--oidc-parameter", "access_type=offline"
    server, account = serve(*provider.options(), *OFTEN, *scopes), provider.add()
    phone = sign_in(server.sites, account)
    account.gets_refresh_tokens = False
    laptop = sign_in(server.sites, account)
    for _ in range(3):
        await_checks(account)
    assert is_in(phone) and is_in(laptop)
    assert "no refresh token" not in server.log
    account.closed = True
    await_signed_out(laptop)
    account.closed = False
    await_signed_out(sign_in(server.sites, account))
    assert "access_type=offline and prompt=consent" in server.log


@pytest.mark.parametrize(
    ("supported", "options", "asked"),
    [
        ("email profile", "--oidc-require groups=chat", "profile email"),
        (
            "groups email offline_access",
            "--oidc-require groups=chat",
            "email offline_access groups",
        ),
        ("groups profile offline_access", "", "profile offline_access"),
        ("groups profile", "--oidc-require groups=chat --oidc-scope profile", "profile"),
        ("", "--oidc-require groups=chat", "profile email offline_access"),
    ],
)
def test_scopes_follow_the_provider_unless_they_are_given(
    serve: Serve, provider: Provider, supported: str, options: str, asked: str
) -> None:
    if supported:
        provider.discovery["scopes_supported"] = ["openid", *supported.split()]
    visit = Visit(serve(*provider.options(), *options.split()).sites, provider.add(groups="chat"))
    assert visit.asked["scope"] == f"openid {asked}"
    assert visit.finish().status == 201


def test_the_log_says_why_somebody_is_kept_out(serve: Serve, provider: Provider) -> None:
    """It names claims, but not their values."""
    required = "--oidc-require", "groups=chat", "--oidc-require", "email=@club.example"
    server = serve(*provider.options(), *required)

    def refuse(words: str, **claims: Any) -> None:
        assert Visit(server.sites, provider.add(**claims)).finish().status == 403
        wait_until(lambda: words in server.log, words)

    refuse("groups is missing (check oidcScopes)", roles="hidden")
    assert "nonce, preferred_username, roles, sub" in server.log
    refuse("groups has no value that is required", groups=["hidden"])
    refuse("email is not verified", email="hidden@club.example", email_verified=False)
    assert "hidden" not in server.log.partition("keeps somebody out")[2]
    assert "OpenID" not in warnings(server)


def test_entra_verifies_addresses_with_a_claim_of_its_own(serve: Serve, provider: Provider) -> None:
    sites = serve(*provider.options(), "--oidc-require", "email=@club.example").sites
    cases: list[tuple[dict[str, Any], int]] = [
        ({"xms_edov": True}, 201),
        ({"xms_edov": "1"}, 201),
        ({"xms_edov": False}, 403),
        ({"xms_edov": True, "email_verified": False}, 403),
        ({}, 403),
    ]
    for claims, status in cases:
        account = provider.add(email="ada@club.example")
        account.in_token = claims
        assert Visit(sites, account).finish().status == status, claims
