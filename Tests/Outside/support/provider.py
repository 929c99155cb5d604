"""A strict OpenID Connect provider on a free loopback port, with a login page of one field."""

import base64
import hashlib
import hmac
import json
import secrets
import ssl
import threading
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, unquote_plus, urlencode, urlsplit

from proxies import Certificate

CLIENT = "magpie:chat"
SECRET = "hush+hush/100% &more=:"
PAGE = """<!doctype html><html lang="en"><title>Club login</title>
<meta name="viewport" content="width=device-width">
<form method="post"><label>Login <input name="login"></label><button>Continue</button></form>"""

Fields = dict[str, str]
Reply = tuple[int, Fields, str]


def base64url(data: bytes) -> str:
    """Without padding."""
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def challenge_of(verifier: str) -> str:
    """S256 of RFC 7636."""
    return base64url(hashlib.sha256(verifier.encode()).digest())


def _json(value: object, status: int = 200) -> Reply:
    return status, {"Content-Type": "application/json"}, json.dumps(value)


class _Refusal(Exception):
    """An error code of OAuth."""


def _need(condition: object, error: str = "invalid_request") -> None:
    if not condition:
        raise _Refusal(error)


@dataclass
class Account:
    """Somebody at the provider. Tests change the fields at any time."""

    login: str
    claims: dict[str, Any]
    subject: str = field(default_factory=lambda: secrets.token_hex(8))
    closed: bool = False
    gets_id_tokens: bool = True
    # Claims that replace those in the ID token, and those of userinfo.
    in_token: dict[str, Any] = field(default_factory=dict)
    in_userinfo: dict[str, Any] = field(default_factory=dict)
    # The path that answers 503 for this account, and how often it did.
    failing: str = ""
    failures: int = 0
    refreshes: int = 0
    # The status and the JSON with which its refreshes are refused.
    refusal: tuple[int, object] | None = None
    # Whether userinfo leaves the person out, as Authelia does when it cannot look them up.
    is_bare: bool = False
    gets_refresh_tokens: bool = True


class Provider:
    """Codes and refresh tokens work once. `method` is how the client must authenticate."""

    def __init__(
        self, certificate: Certificate | None = None, method: str = "client_secret_basic"
    ) -> None:
        self.method = method
        self.down = False
        self.discovery: dict[str, Any] = {}
        self.requests: Counter[str] = Counter()
        # While this is cleared, requests take effect but their answers wait.
        self.answering = threading.Event()
        self.answering.set()
        self.waiting = 0
        self.accounts: dict[str, Account] = {}
        self._codes: dict[str, tuple[Account, Fields]] = {}
        self._refresh: dict[str, Account] = {}
        self._access: dict[str, Account] = {}
        self._lock = threading.Lock()
        self._server = _Server(("127.0.0.1", 0), _Handler)
        self._server.provider = self
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificate.chain, certificate.key)
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True)
        self.url = f"http{'s' if certificate else ''}://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def options(self, secret: str | None = SECRET) -> list[str]:
        """What `magpie serve` needs. Its button then names "Club"."""
        options = ["--oidc-issuer", self.url, "--oidc-client-id", CLIENT, "--oidc-name", "Club"]
        return options + (["--oidc-client-secret", secret] if secret else [])

    def add(self, login: str = "", **claims: object) -> Account:
        """A new account, which signs in by typing its login."""
        login = login or "p" + secrets.token_hex(6)
        account = Account(login, {"preferred_username": login, "name": login.title(), **claims})
        self.accounts[login] = account
        return account

    def close(self) -> None:
        """Stops listening."""
        self.answering.set()
        self._server.shutdown()
        self._server.server_close()

    def answer(self, method: str, target: str, authorization: str, form: Fields) -> Reply:
        """One request."""
        url = urlsplit(target)
        with self._lock:
            self.requests[url.path] += 1
            try:
                _need(not self.down, "temporarily_unavailable")
                match method, url.path:
                    case "GET", "/.well-known/openid-configuration":
                        return self._describe()
                    case _, "/authorize":
                        return self._authorize(method, dict(parse_qsl(url.query)), form)
                    case "POST", "/token":
                        self._authenticate(authorization, form)
                        return self._redeem(form)
                    case "GET", "/userinfo":
                        return self._userinfo(authorization)
                return 404, {}, ""
            except _Refusal as error:
                statuses = {"temporarily_unavailable": 503, "invalid_client": 401}
                return _json({"error": str(error)}, statuses.get(str(error), 400))

    def _describe(self) -> Reply:
        return _json(
            {
                "issuer": self.url,
                "authorization_endpoint": f"{self.url}/authorize?tenant=club",
                "token_endpoint": f"{self.url}/token",
                "userinfo_endpoint": f"{self.url}/userinfo",
                "token_endpoint_auth_methods_supported": [self.method],
                **self.discovery,
            }
        )

    def _authorize(self, method: str, query: Fields, form: Fields) -> Reply:
        fixed = {"client_id": CLIENT, "response_type": "code", "code_challenge_method": "S256"}
        _need(fixed.items() <= query.items() and query.get("tenant") == "club")
        _need({"state", "nonce", "code_challenge", "redirect_uri", "scope"} <= query.keys())
        _need("openid" in query["scope"].split(), "invalid_scope")
        if supported := self.discovery.get("scopes_supported"):
            _need(set(query["scope"].split()) <= set(supported), "invalid_scope")
        back = urlsplit(query["redirect_uri"])
        _need(back.hostname in ("127.0.0.1", "localhost"))
        _need(back.path.endswith("/v1/oidc/callback"))
        if method == "GET":
            return 200, {"Content-Type": "text/html"}, PAGE
        result = {"state": query["state"], "iss": self.url}
        account = self.accounts.get(form.get("login", ""))
        if account and not account.closed:
            # Long, and with characters that need escaping.
            result["code"] = "0.a+b/c&" + secrets.token_urlsafe(1_500)
            self._codes[result["code"]] = account, query
        else:
            result["error"] = "access_denied"
        return 303, {"Location": f"{back.geturl()}?{urlencode(result)}"}, ""

    def _authenticate(self, authorization: str, form: Fields) -> None:
        pair = base64.b64decode(authorization.removeprefix("Basic ")).decode()
        basic = [unquote_plus(part) for part in pair.split(":") if part]
        posted = [form[name] for name in ("client_id", "client_secret") if name in form]
        expected = {
            "client_secret_basic": ([CLIENT, SECRET], []),
            "client_secret_post": ([], [CLIENT, SECRET]),
            "none": ([], [CLIENT]),
        }
        _need((basic, posted) == expected[self.method], "invalid_client")

    def _redeem(self, form: Fields) -> Reply:
        if form.get("grant_type") == "refresh_token":
            _need(form.get("refresh_token") in self._refresh, "invalid_grant")
            account = self._refresh[form["refresh_token"]]
            self._reach(account, "/token")
            if account.refusal:
                account.failures += 1
                return _json(account.refusal[1], account.refusal[0])
            del self._refresh[form["refresh_token"]]
            account.refreshes += 1
            return self._issue(account, {}, offline=True)
        _need(form.get("grant_type") == "authorization_code", "unsupported_grant_type")
        _need(form.get("code") in self._codes, "invalid_grant")
        account, asked = self._codes.pop(form["code"])
        shown = form.get("redirect_uri"), challenge_of(form.get("code_verifier", ""))
        _need(shown == (asked["redirect_uri"], asked["code_challenge"]), "invalid_grant")
        offline = "offline_access" in asked["scope"].split() or "access_type" in asked
        offline = offline and account.gets_refresh_tokens
        return self._issue(account, {"nonce": asked["nonce"]}, offline=offline)

    def _issue(self, account: Account, more: Fields, *, offline: bool) -> Reply:
        _need(not account.closed, "invalid_grant")
        now = int(time.time())
        own = {"iss": self.url, "sub": account.subject, "aud": CLIENT, "iat": now, "exp": now + 300}
        claims = {**own, **more, **account.claims, **account.in_token}
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "HS256"}, claims))
        signature = base64url(hmac.digest(SECRET.encode(), text.encode(), "sha256"))
        tokens = {"id_token": f"{text}.{signature}", "access_token": secrets.token_hex(16)}
        self._access[tokens["access_token"]] = account
        if not account.gets_id_tokens:
            del tokens["id_token"]
        if offline:
            tokens["refresh_token"] = "refresh+/" + secrets.token_urlsafe(1_000)
            self._refresh[tokens["refresh_token"]] = account
        return _json({**tokens, "token_type": "Bearer", "expires_in": 300})

    def _userinfo(self, authorization: str) -> Reply:
        scheme, _, token = authorization.partition(" ")
        _need(scheme == "Bearer" and token in self._access, "invalid_token")
        account = self._access[token]
        self._reach(account, "/userinfo")
        if account.is_bare:
            return _json({"sub": account.subject, "aud": [CLIENT], "amr": ["pwd"]})
        return _json({"sub": account.subject, **account.claims, **account.in_userinfo})

    @staticmethod
    def _reach(account: Account, path: str) -> None:
        if account.failing == path:
            account.failures += 1
            raise _Refusal("temporarily_unavailable")


class _Server(ThreadingHTTPServer):
    request_queue_size = 128
    provider: Provider


class _Handler(BaseHTTPRequestHandler):
    server: _Server

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        is_form = self.headers.get_content_type() == "application/x-www-form-urlencoded"
        form = dict(parse_qsl(body)) if is_form else {}
        provider, authorization = self.server.provider, self.headers.get("Authorization", "")
        status, fields, text = provider.answer(self.command, self.path, authorization, form)
        if not provider.answering.is_set():
            provider.waiting += 1
            provider.answering.wait()
        with suppress(ConnectionError):
            self.send_response(status)
            for name, value in {**fields, "Content-Length": str(len(text))}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(text.encode())

    do_POST = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass
