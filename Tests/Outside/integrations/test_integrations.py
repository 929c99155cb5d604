"""The story of webhooks and bots on one node, on three, and through a relay."""

import logging
import os
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from integrations_story import PARTS, Step, Team
from nodes import Nodes
from ports import free_port
from relays import TOKEN, Relay

STEPS = [step for steps in PARTS.values() for step in steps]


@pytest.fixture(
    scope="module",
    params=[
        "one node",
        pytest.param("three nodes", marks=pytest.mark.slow),
        pytest.param("relay", marks=pytest.mark.slow),
    ],
)
def team(request: pytest.FixtureRequest, folder: Path) -> Iterator[Team]:
    own, port = Path(tempfile.mkdtemp(prefix="integrations", dir=folder)), free_port()
    (own / "relay-tokens").write_text(TOKEN)
    settings = {"botHosts": [f"127.0.0.1:{port}"], "relayTokenFile": str(own / "relay-tokens")}
    nodes = Nodes(own, 3 if request.param == "three nodes" else 1, rateLimits=True, **settings)
    with ExitStack() as stack:
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        # slack_sdk would send even loopback requests to a proxy.
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            patch.delenv(name)
        # Bolt warns of each event that no listener wants.
        logging.disable(logging.WARNING)
        stack.callback(logging.disable, logging.NOTSET)
        stack.callback(nodes.stop)
        nodes.start()
        sites = [node.site for node in nodes.all]
        if request.param == "relay":
            relay = Relay(own, sites[0].url)
            stack.callback(relay.stop)
            relay.await_link()
            sites = [relay.site]
        yield Team(nodes, (sites * 3)[:3], port)


@pytest.mark.parametrize("step", STEPS, ids=lambda step: step.__name__)
def test_story(team: Team, step: Step) -> None:
    step(team)
