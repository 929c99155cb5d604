"""magpie-bench plays a tiny working day on real servers, and all of it arrives."""

import json
import subprocess
import tempfile
from pathlib import Path

import pytest
from ports import free_port
from servers import BINARIES

# Each needs escapes in JSON or XML, or looks like a part of a frame.
TEXTS = ['"seq":"7" \\', "<body> & type='error' ]]>", "two\nlines\x01", "grüße 👍", "ok"]


def peer(engine, *programs):
    is_missing = not all(next(Path("/").glob(program), None) for program in programs)
    skip = pytest.mark.skipif(is_missing, reason="Tools/bench day installs the peers")
    return pytest.param(engine, marks=[pytest.mark.slow, skip])


def chat(*words):
    command = [BINARIES / "magpie-bench", "chat", "--day", *map(str, words)]
    return subprocess.run(command, capture_output=True, text=True, timeout=300)


@pytest.mark.slow
@pytest.mark.parametrize(
    "engine",
    [
        "magpie",
        peer("ejabberd", "usr/sbin/ejabberdctl", "usr/lib/erlang/lib/p1_sqlite3*"),
        peer("ejabberd-postgresql", "usr/sbin/ejabberdctl", "usr/lib/erlang/lib/p1_pgsql*"),
        peer("prosody", "usr/bin/prosody"),
    ],
)
def test_messages_marks_typing_reactions_and_pages_arrive(engine, tmp_path):
    corpus = tmp_path / "corpus.jsonl"
    same = {"conversation": "a", "sender": "b", "timeMs": 1}
    corpus.write_text("".join(json.dumps(same | {"text": text}) + "\n" for text in TEXTS))
    # PostgreSQL runs as another user, who cannot enter pytest's folders.
    with tempfile.TemporaryDirectory() as directory:
        Path(directory).chmod(0o755)
        outcome = chat(
            *("--engines", engine, "--corpus", corpus, "--company", 40, "--seconds", 1, "--json"),
            *("--pace", 30, "--lowest-pace", 30, "--highest-pace", 30),
            *("--port", free_port(), "--directory", directory),
        )
        assert not list(Path(directory).iterdir())
    assert outcome.returncode == 0, outcome.stderr
    lines = [json.loads(line) for line in outcome.stdout.splitlines()]
    figures = {line["metric"]: line["value"] for line in lines if "metric" in line}
    faults = ["errors", "lost", "missing in the archive", "repeated in the archive"]
    assert [figures[name] for name in faults] == [0] * 4, outcome.stdout
    assert figures["sent"] == 100 and figures["deliveries"] > 100
    assert figures["marks received"] > figures["deliveries"]
    for name in ("typings", "reactions", "pages"):
        assert figures[f"{name} received"] > 0, name
    assert "highest pace" in figures and "processor time" in figures


def test_a_company_that_does_not_divide_into_groups_is_refused():
    outcome = chat("--company", 25)
    assert outcome.returncode == 2 and "--company: a multiple of 10" in outcome.stderr
