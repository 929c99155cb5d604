"""A club on a closed server, all on phones. The operator's token makes the first link only."""

import json
import os
import signal
from pathlib import Path

import pytest
from club import (
    a_club_meets,
    nodes_of,
)
from conftest import Keep, Serve
from servers import Cluster, Service, wait_until
from spread import Spread
from tabs import (
    Tabs,
)


@pytest.fixture(params=[pytest.param("one node", marks=pytest.mark.slow), "three nodes"])
def closed(request: pytest.FixtureRequest, own_folder: Path, keep: Keep, serve: Serve) -> Service:
    """A new server whose registration is closed."""
    if request.param == "one node":
        return serve("--registration", "closed")
    if request.config.getoption("--spread"):
        keep(spread := Spread(own_folder, registration="closed"))
        return spread
    cluster = Cluster(own_folder)
    keep(cluster)
    for node in nodes_of(cluster):
        file = Path(node["config"])
        file.write_text(json.dumps({**json.loads(file.read_text()), "registration": "closed"}))
        os.kill(node["pid"], signal.SIGHUP)
    wait_until(
        lambda: not any(s.call("GET", "/v1/registration").json()["open"] for s in cluster.sites),
        "the new settings",
    )
    return cluster


def test_a_club_on_phones(closed: Service, tabs: Tabs) -> None:
    """Invitation, sign-up, guest, forgotten password, a block, and people who leave."""
    a_club_meets(closed, tabs)
