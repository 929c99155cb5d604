"""magpie-bench width knows every route, frame and command, and times none that is refused."""

import json
import subprocess

import pytest
from ports import free_ports
from servers import BINARIES, ROOT

TABLE = "Benchmarks/MagpieBench/Width/rows.txt"


def width(folder, *words, table=None):
    if table:
        (folder / TABLE).parent.mkdir(parents=True)
        (folder / TABLE).write_text(table)
    port = free_ports(36)[0]
    return subprocess.run(
        [BINARIES / "magpie-bench", "width", f"--port={port}", f"--directory={folder}", *words],
        cwd=folder if table else ROOT,
        capture_output=True,
        text=True,
        timeout=900,
    )


def test_everything_has_a_row_or_a_reason(tmp_path):
    done = width(tmp_path, "--list")
    assert done.returncode == 0, done.stderr
    rows = {"GET /v1/me", "GET /admin/shards", "frame pin", "magpie-dump db check"}
    assert rows <= {*done.stdout.splitlines()}


def test_what_has_neither_is_named(tmp_path):
    forgotten = ["POST /v1/tickets", "POST /admin/key", "unwatch", "magpie admin hot"]
    lines = (ROOT / TABLE).read_text().splitlines()
    table = [line for line in lines if not any(one in line for one in forgotten)]
    done = width(tmp_path, "--list", table="\n".join([*table, "- GET /gone: it is"]))
    assert done.returncode == 1
    assert sorted(done.stderr.splitlines()[1:]) == [
        "GET /gone has a reason, but does not exist",
        "POST /admin/key has neither a row nor a reason",
        "POST /v1/tickets has neither a row nor a reason",
        "frame unwatch has neither a row nor a reason",
        "magpie admin hot has neither a row nor a reason",
    ]


def test_a_refused_call_fails_the_run(tmp_path):
    first = """+1 - POST /v1/accounts {"username":"ada","password":"correct horse"} > me=token
1 $me GET /v1/me # tried and done
1 - GET /v1/me # tried request
1 $me GET /v1/me > nothing # tried answer
1 - GET /api/auth.test # tried method
1 $me pull {} # tried frame
1 magpie admin user show nobody # tried command
"""
    # Nothing else runs, so this may leave out the real first paragraph and keep its variables.
    names = "conversation seq user name code report webhook group upload"
    first += f"+1 $me GET /v1/me > {' '.join(f'{name}=device' for name in names.split())}\n\n"
    table = first + (ROOT / TABLE).read_text()
    done = width(tmp_path, "--scales=1", "--only=^tried", "--json", table=table)
    assert done.returncode == 1
    timed = {json.loads(line).get("workload") for line in done.stdout.splitlines()}
    assert {row for row in timed if str(row).startswith("tried")} == {"tried and done"}
    refused = done.stderr.partition("these rows were refused:\n")[2].splitlines()
    kinds = ["request", "answer", "method", "frame", "command"]
    assert [line.partition(":")[0] for line in refused] == [f"tried {kind}" for kind in kinds]


@pytest.mark.slow
def test_every_row_works(tmp_path):
    done = width(tmp_path / "run", "--scales=1", "--json")
    assert done.returncode == 0, done.stderr[-5000:]
    timed = {json.loads(line).get("workload") for line in done.stdout.splitlines()}
    rows = width(tmp_path / "list", "--list").stdout.splitlines()
    assert {row for row in rows if not row.startswith("not timed: ")} <= timed
