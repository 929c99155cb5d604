"""What an operator's monitoring sees of limits and times."""

import subprocess

import pytest
from conftest import Serve
from people import Person, Site


@pytest.mark.slow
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


def test_times_are_in_seconds(site: Site) -> None:
    Person(site)
    lines = site.call("GET", "/metrics").body.decode().splitlines()
    values = dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))
    assert float(values["magpie_log_turn_seconds_total"]) > 0


@pytest.mark.slow
def test_promtool_has_no_objection(site: Site) -> None:
    metrics = site.call("GET", "/metrics").body
    command = ["promtool", "check", "metrics"]
    result = subprocess.run(command, input=metrics, capture_output=True, check=False)
    said = (result.stdout + result.stderr).decode()
    assert result.returncode == 0, said
