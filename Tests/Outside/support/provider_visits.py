"""A browser's way through an OpenID Connect provider, and the server's later checks."""

import secrets
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from people import Answer, Site
from provider import Account, challenge_of
from rooms import Caller, Member
from servers import Server, wait_until

OFTEN = ["--oidc-check-seconds", "1"]


def fragment(answer: Answer) -> dict[str, str]:
    """What a redirect tells our page."""
    assert answer.status == 302, answer
    assert "Set-Cookie" not in answer.headers
    url = urlsplit(answer.headers["Location"])
    assert url.path == "/"
    return dict(parse_qsl(url.fragment))


def start(site: Site, verifier: str = "") -> Answer:
    """The click on the button."""
    return site.call("GET", f"/v1/oidc/start?challenge={challenge_of(verifier)}")


class Visit:
    """A browser that has logged in at the provider. It takes each step at another node."""

    def __init__(self, sites: list[Site], account: Account, trust: Any = None) -> None:
        self.sites, self.verifier = sites, secrets.token_urlsafe(32)
        page = urlsplit(start(sites[0], self.verifier).headers["Location"])
        self.asked = dict(parse_qsl(page.query))
        answer = Site(f"{page.scheme}://{page.netloc}", trust).call(
            "POST",
            f"{page.path}?{page.query}",
            urlencode({"login": account.login}).encode(),
            headers={"Content-Type": "application/x-www-form-urlencoded"},
        )
        assert answer.status == 303, (page, answer)
        back, query = answer.headers["Location"].split("?")
        assert back == f"{sites[0].url}/v1/oidc/callback"
        self.result = dict(parse_qsl(query))

    def come_back(self, **changes: str) -> dict[str, str]:
        """Follows the provider's redirect."""
        query = urlencode(self.result | changes)
        return fragment(self.sites[1].call("GET", f"/v1/oidc/callback?{query}"))

    def finish(self, headers: dict[str, str] | None = None, **changes: object) -> Answer:
        """Comes back and asks for a session."""
        body = {"code": self.come_back()["oidc"], "verifier": self.verifier, "device": "Phone"}
        return self.sites[2].call("POST", "/v1/oidc/sessions", body | changes, headers=headers)


def sign_in(sites: list[Site], account: Account) -> Member:
    """The whole way."""
    return Member(sites[0], Visit(sites, account).finish())


def await_checks(account: Account) -> None:
    """Until the outcome of a new check was stored and used."""
    goal = account.refreshes + 2
    wait_until(lambda: account.refreshes >= goal, "two more checks")


def await_signed_out(person: Member) -> None:
    """Until their token is refused."""
    wait_until(lambda: person.status("GET", "/v1/me") == 401, "the sign-out")


def warnings(server: Server) -> str:
    """Those of the Server page."""
    return str(Caller(server.sites[0], server.operator_token).get("/admin/server")["warnings"])
