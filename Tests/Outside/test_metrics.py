"""What an operator's monitoring sees of limits."""

from conftest import Serve
from people import Person, Site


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
