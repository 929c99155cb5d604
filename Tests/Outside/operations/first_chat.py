#!/usr/bin/env python3
"""The first people on a new server, over HTTPS: what clean-root does as its users.

first_chat.py --url URL --authority PEM sign-up LINK      makes ann's account with the operator's link
first_chat.py --url URL --authority PEM stranger          tries to sign up without one; it must be refused
first_chat.py --url URL --authority PEM write             ann writes to bea
first_chat.py --url URL --authority PEM read              bea reads it; standard input has what made her account
first_chat.py --url URL --authority PEM call              the two exchange packets through the relay; the same input
"""

import argparse
import json
import re
import ssl
import sys
import urllib.error
import urllib.request
import uuid
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from turn_client import TurnClient, talk

PASSWORD = "correct horse battery"
TEXT = "good morning from a server of one's own"


class Server:
    """A server's JSON calls; its certificate has to be one of the authority's."""

    def __init__(self, url: str, authority: str | None = None) -> None:
        self.url = url
        self.context = ssl.create_default_context(cafile=authority)
        # An intermediate authority will do.
        self.context.verify_flags |= ssl.VerifyFlags.VERIFY_X509_PARTIAL_CHAIN

    def call(self, method: str, path: str, body: Any = None, token: str = "") -> tuple[int, Any]:
        request = urllib.request.Request(self.url + path, method=method)
        request.add_header("Content-Type", "application/json")
        if token:
            request.add_header("Authorization", f"Bearer {token}")
        if body is not None:
            request.data = json.dumps(body).encode()
        try:
            with urllib.request.urlopen(request, context=self.context, timeout=20) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as refusal:
            return refusal.code, json.load(refusal)

    def expect(self, method: str, path: str, body: Any = None, token: str = "") -> Any:
        status, answer = self.call(method, path, body, token)
        if status not in (200, 201):
            sys.exit(f"{method} {path}: {status} {answer}")
        return answer

    def sign_in(self, name: str, password: str) -> str:
        return str(
            self.expect("POST", "/v1/sessions", {"username": name, "password": password})["token"]
        )


def first_password() -> str:
    """What `magpie admin user add bea --json` printed."""
    return str(json.loads(sys.stdin.read())["password"])


def conversation(server: Server, token: str, other: str) -> str:
    """The direct conversation with a user, made when there is none."""
    user = server.expect("GET", f"/v1/users?username={other}", token=token)["users"][0]["id"]
    made = server.expect("POST", "/v1/conversations", {"kind": "DIRECT", "members": [user]}, token)
    return str(made["id"])


def call(server: Server, path: str, caller: str, callee: str) -> None:
    """Two tokens begin a call among the entries at `path`, and use the relay as browsers do."""
    body = {"text": "Call", "cid": str(uuid.uuid4()), "call": {}}
    seq = server.expect("POST", path, body, caller)["seq"]

    def dial(token: str, transport: str) -> TurnClient:
        seat = server.expect("POST", f"{path}/{seq}/call/seat", {}, token)["relay"]
        url = urlsplit(seat.get("node") or server.url)
        tls = server.context if url.scheme == "https" else None
        # The servers of these trials have no IPv6.
        place = ("127.0.0.1" if url.hostname == "localhost" else str(url.hostname), url.port or 443)
        client = TurnClient(place, seat["username"], seat["credential"], transport, tls)
        client.allocate()
        return client

    with dial(caller, "udp") as one, dial(callee, "tcp") as other:
        talk(one, other)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--url", required=True)
    parser.add_argument("--authority", required=True)
    parser.add_argument("act", choices=["sign-up", "stranger", "write", "read", "call"])
    parser.add_argument("link", nargs="?", default="")
    options = parser.parse_args()
    server = Server(options.url, options.authority)
    if options.act == "sign-up":
        invite = re.search(r"([\w-]+)/?$", options.link)
        if invite is None:
            sys.exit(f"no invitation in {options.link}")
        body = {"username": "ann", "password": PASSWORD, "invite": invite[1]}
        token = server.expect("POST", "/v1/accounts", body)["token"]
        server.expect("GET", "/admin/server", token=token)
        print("ann has an account, and is an operator")
    elif options.act == "stranger":
        status, answer = server.call(
            "POST", "/v1/accounts", {"username": "eve", "password": PASSWORD}
        )
        if status != 403:
            sys.exit(f"a stranger's sign-up is answered {status} {answer}, not 403")
        print(f"a stranger is refused: {answer['detail']}")
    elif options.act == "write":
        token = server.sign_in("ann", PASSWORD)
        place = conversation(server, token, "bea")
        body = {"text": TEXT, "cid": str(uuid.uuid4())}
        server.expect("POST", f"/v1/conversations/{place}/entries", body, token)
        # The package depends on no tzdata, because the program contains the time zones.
        plan = {"zone": "America/St_Johns", "periods": [{"days": [1], "endMinute": 420}]}
        server.expect("PATCH", "/v1/me/availability", {"plan": plan}, token)
        print("ann has written to bea, and has set quiet hours")
    elif options.act == "call":
        ann, bea = server.sign_in("ann", PASSWORD), server.sign_in("bea", first_password())
        call(server, f"/v1/conversations/{conversation(server, ann, 'bea')}/entries", ann, bea)
        print("ann and bea have talked through the relay, by UDP and TLS")
    else:
        token = server.sign_in("bea", first_password())
        place = conversation(server, token, "ann")
        entries = server.expect("GET", f"/v1/conversations/{place}/entries", token=token)["entries"]
        if TEXT not in [entry.get("message", {}).get("text") for entry in entries]:
            sys.exit(f"bea does not find ann's message: {entries}")
        print("bea has read it")


if __name__ == "__main__":
    main()
