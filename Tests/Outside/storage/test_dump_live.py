"""`magpie-dump` beside running and killed nodes, and the tour of its guide."""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from conftest import Keep, Serve, StartNodes
from rooms import Member
from servers import BINARIES, ROOT, Program, Server, wait_until


def dump(*words: object, status: int = 0) -> subprocess.CompletedProcess[str]:
    """Runs the tool, which must end with `status`."""
    command = [str(word) for word in (BINARIES / "magpie-dump", *words)]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)
    assert done.returncode == status, (words, done.stdout[-2000:], done.stderr)
    return done


def found(*words: object, status: int = 0) -> list[Any]:
    """The objects that a command prints."""
    return [json.loads(line) for line in dump(*words, "--json", status=status).stdout.splitlines()]


def chat(server: Server) -> tuple[Member, str]:
    """The group and the message with a file that the guide asks for."""
    site = server.sites[0]
    ada = Member(site, site.register())
    room = ada.group(title="Hut weekend")
    blob = ada.upload(b"north of the lake", "text/plain")["blob"]
    assert ada.say(room, "A Heron at the lake", (blob, "map.txt")) == 2
    wait_until(lambda: bool(ada.hits("heron")), "the message is indexed")
    return ada, room


def halt(server: Server) -> None:
    """Stops a node in good order, and keeps its data."""
    server.process.terminate()
    server.process.wait(60)


def contents(data: Path) -> dict[Path, bytes]:
    """All files but the large ballast."""
    return {f: f.read_bytes() for f in data.rglob("*") if f.is_file() and f.name != "ballast"}


def flip(file: Path, offset: int) -> None:
    """Damages one byte in place."""
    with file.open("r+b") as opened:
        byte = os.pread(opened.fileno(), 1, offset)[0]
        os.pwrite(opened.fileno(), bytes([byte ^ 1]), offset)


def test_the_tour_of_the_guide_runs(serve: Serve) -> None:
    """Each command succeeds and prints the lines shown, but for numbers and what `…` leaves out."""

    def shape(text: str) -> str:
        text = re.sub(r"[0-9a-f-]{16,}|\d+([.,]\d+)*( [kM ]B)?", "0", text)
        return " ".join(text.split())

    server = serve()
    chat(server)
    # The later examples show a store of the library.
    page = (ROOT / "docs/engine/inspecting.md").read_text().split("\n## Commands")[0]
    steps = re.findall(r"^    \$ (.*)\n((?:    (?!\$ ).*\n|\n)*)|^Stop the node", page, re.M)
    assert len(steps) > 8
    environment = os.environ | {"PATH": f"{BINARIES}:{os.environ['PATH']}"}
    for command, shown in steps:
        if not command:
            halt(server)
            continue
        printed = subprocess.check_output(
            ["sh", "-c", command], cwd=server.data.parent, env=environment, text=True
        )
        for part in re.split("[\n…]", shown):
            assert shape(part) in shape(printed), (command, printed)


def test_a_killed_node_shows_what_is_only_in_its_log(serve: Serve) -> None:
    """Looking changes no file."""
    server = serve()
    (ada, room), data = chat(server), server.data
    ada.edit(room, 2, "A Crane\x1b[2J")
    server.process.kill()
    server.process.wait()
    before = contents(data)
    assert found("db", "export", data, "--user", ada.name)[-1]["text"] == "A Crane\x1b[2J"
    space = found("db", "space", data, "--by", "conversation")
    assert any(line.get("name") == room and line["logRows"] > 0 for line in space)
    assert found("db", "find", "Hut weekend/2", data)[-1]["found"] == 2
    assert "magpie admin flush" in dump("sst", "scan", data, status=2).stderr
    assert found(data)[0]["state"] == "unseen"
    places = [line for line in found("trace", f"{room}/2", data) if line["kind"] == "log"]
    assert [place["state"] for place in places] == ["message", "edited message"]
    assert places[0]["isCommitted"]
    assert b"A Heron" in Path(places[0]["file"]).read_bytes()[places[0]["offset"] :][:400]
    assert "Crane" not in dump("trace", "Hut weekend/2", data).stdout
    assert r"Crane\u001b" in dump("trace", "Hut weekend/2", data, "--text").stdout
    assert contents(data) == before


def test_the_log_of_a_cluster_may_not_be_committed(start_nodes: StartNodes) -> None:
    """No file says what the other voters have."""
    node = start_nodes().all[0]
    ada = Member(node.site, node.site.register())
    ada.say(ada.group(), "perhaps")
    wait_until(lambda: "perhaps" in dump("db", "export", node.data).stdout, "the entry is written")
    assert found("db", "export", node.data)[-1]["isCommitted"] is False


def test_every_file_has_a_summary_and_a_trace_names_its_bytes(serve: Serve) -> None:
    """A flipped bit at a traced offset turns the verdict on that file."""
    server = serve()
    chat(server)
    halt(server)
    for file in contents(server.data):
        screen = dump(file).stdout
        assert "Verdict: " in screen
        assert len(screen.splitlines()) <= 24
        assert "Heron" not in screen
    for words in (("HERON", server.data), (server.data, "Heron")):
        assert found("index", "postings", *words)[-1]["seq"] == 2
    places = {line["kind"]: line for line in found("trace", "Hut weekend/2", server.data)}
    for store in ("table", "index", "volume"):
        flip(Path(places[store]["file"]), places[store]["offset"])
        assert "Verdict: damaged" in dump(places[store]["file"], status=1).stdout


def test_an_export_goes_on_behind_a_damaged_block(serve: Serve) -> None:
    """It lacks exactly the rows of that block."""
    server = serve("--rate-limits", "off")
    ada, room = chat(server)
    for number in range(100):
        ada.say(room, f"zebra {'yak' * (number % 2)} {os.urandom(500).hex()}")
    wait_until(lambda: bool(ada.hits("yak")), "the messages are indexed")
    halt(server)
    terms = found("index", "terms", server.data, "--by", "frequency", "--limit", 1)
    assert "zebra" in [line.get("term") for line in terms]
    place = next(p for p in found("trace", f"{room}/50", server.data) if p["kind"] == "table")
    blocks = {line.get("offset"): line for line in found("sst", "layout", place["file"])}
    flip(Path(place["file"]), place["offset"] + 10)
    for options in ([], ["--user", ada.name]):
        lines = found("db", "export", server.data, *options, status=1)
        seqs = [line["seq"] for line in lines if line["type"] == "message"]
        assert 50 not in seqs
        assert len(seqs) == 101 - blocks[place["offset"]]["rows"]
    assert place["file"] in dump("db", "export", server.data, status=1).stderr


def test_real_damage_shows_beside_a_running_node(serve: Serve) -> None:
    """Reading again does not explain it away."""
    server = serve()
    chat(server)
    flip(min(server.data.glob("log/*.log")), 400)
    assert "corrupt: " in dump("log", "verify", server.data, status=1).stdout
    assert "Verdict: damaged" in dump(server.data, status=1).stdout


@pytest.mark.parametrize("runs", [3, pytest.param(100, marks=pytest.mark.slow)], ids=["few", "100"])
def test_a_node_under_load_is_never_called_damaged(serve: Serve, keep: Keep, runs: int) -> None:
    """Long messages keep it cutting, merging and reusing segments."""
    server = serve("--rate-limits", "off")
    chat(server)
    options = ["--users", "10", "--rate", "400", "--text-bytes", "3000", "--seconds", "1800"]
    command = [str(BINARIES / "magpie-load"), "chat", "--url", server.url, *options]
    load = Program(command, server.data.parent)
    keep(load)
    wait_until(lambda: any(server.data.glob("tree/*.sst")), "the first cut", 120)
    for _ in range(runs):
        assert found(server.data)[0]["state"] == "running"
        assert "A Heron" in dump("trace", "Hut weekend/2", server.data, "--text").stdout
        assert "the node is running" in dump("log", "verify", server.data).stderr
    assert load.process.poll() is None, load.log
