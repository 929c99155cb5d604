"""What an operator's monitoring sees of limits and times."""

import subprocess

import pytest
from conftest import Serve
from people import Person, Site

# The released names with other units, each with its name in seconds and the factor between them.
OLDER = {
    "magpie_log_turn_microseconds_total": ("magpie_log_turn_seconds_total", 1e6),
    "magpie_log_turn_microseconds_max": ("magpie_log_turn_max_seconds", 1e6),
    "magpie_scrub_finished_ms": ("magpie_scrub_finished_timestamp_seconds", 1e3),
}


def test_refused_frames_are_counted(serve: Serve) -> None:
    """A socket that sends too fast is told when to go on, and shows in the metrics."""
    server = serve()
    site = Site(server.url)
    live = Person(site).connect()
    answers = (live.ask({"ping": {}}) for _ in range(5_000))
    refusal = next(answer["error"] for answer in answers if "error" in answer)
    live.close()
    assert refusal["code"] == "rate_limited" and int(refusal["retryAfterMs"]) > 0
    token = (server.data / "operator-token").read_text().strip()
    assert b"\nmagpie_frames_refused_total 1\n" in site.call("GET", "/metrics", token=token).body


def test_times_are_in_seconds_beside_their_released_names(site: Site) -> None:
    Person(site)
    lines = site.call("GET", "/metrics").body.decode().splitlines()
    values = dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
    assert float(values["magpie_log_turn_seconds_total"]) > 0
    for older, (name, factor) in OLDER.items():
        assert round(float(values[name]) * factor) == int(values[older])


@pytest.mark.slow
def test_promtool_objects_only_to_released_names(site: Site) -> None:
    metrics = site.call("GET", "/metrics").body
    command = ["promtool", "check", "metrics"]
    result = subprocess.run(command, input=metrics, capture_output=True, check=False)
    said = (result.stdout + result.stderr).decode()
    assert {line.split()[0] for line in said.splitlines() if line} == OLDER.keys(), said
