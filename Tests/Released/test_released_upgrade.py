"""What a start does with the data of each release, and how far `magpie rollback` goes back."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest
from released_client import User, request
from released_processes import binary, require_free_cluster_ports, serve, stored_node, unpack
from released_versions import LAST, VERSIONS


@pytest.mark.parametrize("version", VERSIONS)
def test_two_of_three_nodes_serve_all_features(version: str, tmp_path: Path) -> None:
    """Once they are ready, no old level is left, although the third has not shown what it knows."""
    unpack(version, "three", tmp_path)
    require_free_cluster_ports()
    with ExitStack() as stack:
        nodes = [stack.enter_context(stored_node(tmp_path, number)) for number in (1, 2)]
        for node in nodes:
            node.await_ready(90)
        assert json.loads(request("GET", nodes[0].url + "/status").body)["level"] == 4
        ada = User(nodes[0].url, "ada", register=False)
        room = ada.http("GET", "/v1/conversations").json()["conversations"][0]["id"]
        entries = f"/v1/conversations/{room}/entries"
        root = json.loads(ada.http("POST", entries, {"text": "Lunch?"}).body)["seq"]
        assert ada.http("POST", entries, {"text": "Yes", "thread": root}).status < 300


@pytest.mark.parametrize("version", VERSIONS)
def test_rollback_returns_only_to_the_last_release(version: str, tmp_path: Path) -> None:
    """An older checkpoint is refused, and stays as it is."""
    unpack(version, "one", tmp_path)
    data = tmp_path / "one"
    with serve(data, "--memory", "64") as server:
        server.await_ready()
    command = [binary("magpie"), "rollback", "--data", data, "--yes"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    if version == LAST:
        assert done.returncode == 0, done.stderr
    else:
        assert done.returncode == 1 and "a release before 0.5.0" in done.stderr
        assert (data / "before-upgrade/SUPERBLOCK").exists()
