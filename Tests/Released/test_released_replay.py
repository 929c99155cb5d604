"""Today's program replays a released log to the very rows that the release wrote for it.

In "replayed", node 3 was stopped gracefully, so the release itself has written its tables. Nodes 1
and 2 were killed, and have the story only in their logs.
"""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from make_release import read
from released_answers import differences, stored_reads
from released_processes import binary, require_free_cluster_ports, run, stored_node, unpack
from released_versions import VERSIONS
from servers import wait_until


def verify(*arguments: str | Path) -> list[Any]:
    """What the dump tool finds in the tables. It fails if two nodes differ, and says how."""
    command = [binary("magpie-dump"), "db", "verify", *arguments, "--json"]
    done = subprocess.run(command, capture_output=True, timeout=120, check=False)
    return [json.loads(line) for line in done.stdout.splitlines()]


def entries_in_tables(data: Path) -> int:
    """How many entries of all shards a node need not replay."""
    return sum(int(line["index"]) for line in verify(data) if line["kind"] == "shard")


@pytest.mark.parametrize("version", VERSIONS)
def test_a_replay_writes_what_the_release_wrote(version: str, tmp_path: Path) -> None:
    """Hashes and rows are compared in every shard, also in those that nobody writes to."""
    unpack(version, "replayed", tmp_path)
    *killed, stopped = folders = [tmp_path / "three" / f"node-{number}" for number in (1, 2, 3)]
    assert entries_in_tables(stopped) > 1_000
    assert [entries_in_tables(data) for data in killed] == [0, 0]

    require_free_cluster_ports()
    with ExitStack() as stack:
        nodes = [stack.enter_context(stored_node(tmp_path, number)) for number in (1, 2, 3)]
        for node in nodes:
            node.await_ready(90)
        then = stored_reads(version, "replayed")
        assert list(differences(then, read(nodes[0].url, then), "replayed")) == []

        found: list[Any] = []

        def are_level() -> bool:
            for node, data in zip(nodes, folders):
                node.assert_alive()
                token = data / "operator-token"
                run("magpie", "admin", "flush", "--url", node.url, "--token-file", token)
            found[:] = [line for data in killed for line in verify(data, "--against", stopped)]
            places = {(line["shard"], line["index"]) for line in found if line["kind"] == "shard"}
            return len(places) == len({shard for shard, _ in places}) > 0

        wait_until(are_level, "the tables of all nodes end at the same entries", 120)
    hashes = {(line["shard"], line["hash"]) for line in found if line["kind"] == "shard"}
    assert len(hashes) == len(dict(hashes)) > 1, sorted(hashes)
    keyspaces = [line for line in found if line["kind"] == "compared"]
    assert sum(line["keys"] for line in keyspaces) > 2_000
    assert [line for line in keyspaces if line["differences"]] == []
