"""Clients learn of the Jitsi server that the operator names."""

from conftest import Serve
from people import Site
from rooms import Member


def test_me_names_the_server_for_calls(serve: Serve, site: Site) -> None:
    named = serve("--jitsi-url", "https://meet.example.org").sites[0]
    assert Member(named).get("/v1/me")["jitsiUrl"] == "https://meet.example.org"
    assert "jitsiUrl" not in Member(site).get("/v1/me")
