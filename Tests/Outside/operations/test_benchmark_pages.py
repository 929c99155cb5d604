"""The renderer of benchmarks, and Tools/bench publish and draw: tables and pages show the results
with their losses, and results are never mixed.

Only the tests of "this repository" read real results. The others have records of their own, or a
checkout in which a script stands in for magpie-bench.
"""

import json
import math
import os
import shutil
import subprocess
import sys

import pytest
from servers import ROOT

sys.path.append(str(ROOT))
from Benchmarks.report import goals, suites
from Benchmarks.report.figures import Row, select, spread
from Benchmarks.report.publish import headlines, machine, pages, plan
from Benchmarks.report.publish.measure import Measurement
from Benchmarks.report.publish.results import Origin, Results, rows
from Benchmarks.report.records import Refusal

# It names the engines in the file "engines", and fails for the benchmark in the file "broken".
STAND_IN = """#!/bin/sh
echo "$1" >> calls
if [ "$1" = "$(cat broken)" ]; then echo "no leader" >&2; exit 1; fi
[ "$1" = cost ] || [ "$1" = scale ] || cat engines
[ ! -e "records-$1" ] || cat "records-$1"
"""
ENGINES = "".join(
    json.dumps({"engine": peer, "version": "1.0", "note": ""}) + "\n"
    for command in plan.COMMANDS
    for peer in command.peers
)
README = "# Magpie\n\n## How fast it is\n\nVery.\n\n## Limits\n\nFew.\n"


def records(suite, workload, metric, unit, **engines):
    """What magpie-bench prints for each engine's values, which are those of its rounds."""
    same = {"suite": suite, "workload": workload, "metric": metric, "unit": unit}
    return "".join(
        json.dumps(same | {"engine": engine, "round": number, "value": value}) + "\n"
        for engine, values in engines.items()
        for number, value in enumerate(values, 1)
    )


def bench(root, *words, program="report.publish"):
    path = f"{root / 'bin'}:{os.environ['PATH']}"
    return subprocess.run(
        [sys.executable, "-B", "-m", f"Benchmarks.{program}", *words],
        cwd=root,
        env={**os.environ, "PATH": path},
        capture_output=True,
        text=True,
        timeout=120,
    )


class Checkout:
    def __init__(self, root):
        self.root, self.trial = root, root / ".build-results/trial"
        for name in ("report", "pages"):
            shutil.copytree(ROOT / "Benchmarks" / name, root / "Benchmarks" / name)
        self.write("bin/magpie-bench", STAND_IN)
        self.write("bin/magpie", "#!/bin/sh\necho 9.9.9\n")
        self.write("bin/magpie-dump", "#!/bin/sh\n")
        self.write("bin/swift", "#!/bin/sh\necho Swift version 6.3\n")
        self.write("engines", ENGINES)
        slow = {"magpie": [700, 800, 950], "valkey": [200]}
        text = records("presence", "10 users", "refresh", "processor ns", **slow)
        self.write("records-presence", text)
        self.write("broken", "")
        self.write("README.md", README)
        self.git("init")
        self.commit("Sources/main.swift", "let answer = 1")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def git(self, *words):
        who = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        subprocess.run(["git", *who, *words], cwd=self.root, check=True, capture_output=True)

    def commit(self, name, text):
        self.write(name, text)
        self.git("add", name)
        self.git("commit", "-m", "Change a file")

    def publish(self, *words):
        """Returns the outcome, and the benchmarks that ran."""
        self.write("calls", "")
        outcome = bench(self.root, "publish", "--trial", "--programs", "bin", *words)
        return outcome, (self.root / "calls").read_text().split()


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_the_pages_of_this_repository_show_its_saved_results():
    outcome = bench(ROOT, "draw", "--check")
    assert outcome.returncode == 0, outcome.stderr


def test_the_goals_of_this_repository_find_their_rows_in_its_saved_results():
    outcomes = [
        one for part in Results(ROOT / "docs/benchmarks/results").parts.values() for one in part
    ]
    assert goals.GOALS.keys() <= suites.SUITES.keys()
    for suite, own in goals.GOALS.items():
        found = rows(outcomes, suite)
        for goal in own:
            is_judged = any(verdict.is_met is not None for verdict in goal.verdicts(found))
            # Otherwise the goal misspells a metric or an engine.
            assert is_judged or not select(found, goal.workloads), goal


def test_the_readme_has_plain_words_for_any_row_of_this_repository_that_might_lose():
    for part, outcomes in Results(ROOT / "docs/benchmarks/results").parts.items():
        for group in pages.figures_of(part, outcomes).groups.values():
            for row in (row for row in group.rows if row.peer):
                assert headlines.subject(part, row) != row.name


def test_the_working_day_and_the_width_reach_their_pages(checkout):
    paces = {"magpie": [80], "ejabberd": [4], "ejabberd-postgresql": [10]}
    day = records("chat", "working day", "highest pace", "messages/s", **paces)
    day += records("chat", "working day", "p99", "ms", magpie=[7])
    day += records("chat", "working day", "load generator was the limit", "", magpie=[1])
    checkout.write("records-chat", day)
    names = ("inbox, one call", "GET /scan", "magpie export")
    times = (records("width", one, "time at scale 1", "µs", magpie=[100]) for one in names)
    checkout.write("records-width", "".join(times))
    outcome, _ = checkout.publish()
    assert outcome.returncode == 0, outcome.stderr
    chat, width = (
        (checkout.trial / f"docs/benchmarks/{part}.md").read_text() for part in ("chat", "width")
    )
    assert "| ejabberd-postgresql | Ratio | Goal |" in chat
    assert "| highest pace | 80.0 | 10.0 | 8.00 win | ≥ 10 **missed** |" in chat
    assert "was the limit in some rounds of:\n`magpie`." in chat
    assert [width.count(f"| {name} | 100 |") for name in names] == [1, 1, 1]


def test_a_loss_reaches_its_page_and_the_readme_and_an_edit_is_noticed(checkout):
    unequal = records("storage", "deletes", "kB written", "kB", magpie=[900], rocksdb=[1])
    checkout.write("records-storage", unequal)
    outcome, _ = checkout.publish()
    assert outcome.returncode == 0, outcome.stderr
    page = checkout.trial / "docs/benchmarks/presence.md"
    row = "| refresh, 10 users | 800 | 200 | 0.250 **loss** | ≥ 5 **missed** |"
    assert row in page.read_text() and "# 1 round\n" in page.read_text()
    assert "| 1.00 | 0.001 **loss** |" in page.with_name("storage.md").read_text()
    readme = " ".join((checkout.trial / "README.md").read_text().split())
    assert "the worst loss is [the cost of tracking who is online]" in readme
    assert "800 processor ns against Valkey's 200." in readme
    shown = bench(checkout.root, "show", "presence", "--trial").stdout
    assert "10 users: refresh" in shown and "valkey: 1.0." in shown
    assert "Very." not in readme and readme.endswith("## Limits Few.")
    assert bench(checkout.root, "draw", "--check", "--trial").returncode == 0

    page.write_text(page.read_text().replace("**loss**", "win"))
    outcome = bench(checkout.root, "draw", "--check", "--trial")
    assert outcome.returncode == 1 and "presence.md" in outcome.stderr
    assert bench(checkout.root, "draw", "--trial").returncode == 0
    assert row in page.read_text()

    (page.parent / "results/presence.jsonl.gz").unlink()
    assert bench(checkout.root, "draw", "--check", "--trial").returncode == 1
    assert bench(checkout.root, "draw", "--trial").returncode == 0
    assert "This page is not measured." in page.read_text()

    shutil.rmtree(page.parent / "results")
    assert "There is no result" in bench(checkout.root, "draw", "--check", "--trial").stderr


def test_a_failure_costs_only_its_own_step(checkout):
    checkout.write("broken", "feeds")
    outcome, calls = checkout.publish()
    assert outcome.returncode == 1 and "These steps failed: growth: lists" in outcome.stderr
    assert calls.count("feeds") == 3 and calls[-1] == "cost"
    assert not (checkout.trial / "README.md").exists()

    checkout.write("broken", "")
    outcome, calls = checkout.publish()
    assert (outcome.returncode, calls) == (0, ["feeds"])
    assert checkout.publish("--redo", "growth")[1] == ["feeds", "growth"]


def test_a_round_without_a_peer_does_not_count(checkout):
    checkout.write("engines", ENGINES.replace("seaweedfs", "other"))
    outcome, _ = checkout.publish()
    assert outcome.returncode == 1 and "it ran without seaweedfs" in outcome.stderr
    assert not (checkout.trial / "docs/benchmarks/results/files.jsonl.gz").exists()


def test_other_code_and_other_machines_are_refused_but_documents_may_change(checkout):
    checkout.publish()
    checkout.commit("docs/page.md", "# A page")
    checkout.commit("Benchmarks/pages/chat.md", (ROOT / "Benchmarks/pages/chat.md").read_text() * 2)
    outcome, calls = checkout.publish("--redo", "scale")
    assert (outcome.returncode, calls) == (0, ["scale"])

    checkout.write("bin/swift", "#!/bin/sh\necho Swift version 7.0\n")
    outcome, calls = checkout.publish("--redo", "scale")
    assert "another machine" in outcome.stderr and not calls
    assert (checkout.trial / "docs/benchmarks/results/scale.jsonl.gz").exists()
    assert checkout.publish("--redo", "all")[0].returncode == 0

    checkout.commit("Sources/main.swift", "let answer = 2")
    outcome, calls = checkout.publish()
    assert "other code" in outcome.stderr and not calls

    checkout.write("Sources/new.swift", "")
    assert "commit these changes first" in bench(checkout.root, "publish").stderr


@pytest.fixture
def measurement(checkout, monkeypatch):
    """It measures presence in two rounds, on a machine that is quiet unless a test says no."""
    monkeypatch.setattr(os, "sync", lambda: None)
    monkeypatch.setattr(machine, "busy_cores", lambda: 0)
    monkeypatch.setattr(machine, "seconds_of_others", lambda: 0)
    root = checkout.root
    origin = Origin("9.9.9", "abc", "def", "a machine")
    program = root / "bin/magpie-bench"
    return Measurement(Results(root / "results"), origin, root, program, root / "scratch", 0.2, 0)


PRESENCE = plan.steps([one for one in plan.COMMANDS if one.part == "presence"], is_trial=False)


def test_a_busy_machine_is_refused(measurement, monkeypatch):
    monkeypatch.setattr(machine, "busy_cores", lambda: 0.3)
    with pytest.raises(Refusal, match="The machine is busy"):
        measurement.perform(PRESENCE)
    assert not (measurement.root / "calls").exists()


def test_a_disturbed_round_is_repeated_and_says_so(measurement, monkeypatch):
    monkeypatch.setattr(machine, "seconds_of_others", iter([0, 1e6, 1e6, 1e6]).__next__)
    assert measurement.perform(PRESENCE[:1]) == []
    [outcome] = Results(measurement.results.folder).parts["presence"]
    assert outcome.other_cores == 0 and outcome.failures[0].startswith("other programs used")


def test_the_meters_see_another_program():
    assert machine.seconds_of_others(str(os.getpid())) == 0
    # It works for half a second, says so, and goes on.
    work = "import time\nwhile time.process_time() < 0.5: pass\nprint(flush=True)\nwhile True: pass"
    with subprocess.Popen([sys.executable, "-c", work], stdout=subprocess.PIPE) as other:
        try:
            other.stdout.readline()
            assert machine.busy_cores(0.5) > 0.2
            assert machine.seconds_of_others(str(other.pid)) > 0.4
        finally:
            other.kill()


def test_a_part_keeps_to_one_version_of_its_peer(checkout, measurement):
    measurement.perform(PRESENCE[:1])
    checkout.write("engines", ENGINES.replace("1.0", "2.0"))
    with pytest.raises(Refusal, match="--redo presence"):
        measurement.perform(PRESENCE[1:])


@pytest.mark.parametrize(
    ("own", "other", "verdict"),
    [
        ([10, 11, 12], [20, 21, 22], "win"),
        ([10, 20, 40], [12, 24, 48], "win"),
        ([10, 10, 10], [10.5, 10.5, 10.5], "tie"),
        ([10, 10, 30], [20, 20, 20], "tie"),
        ([0, 0, 0], [0, 0, 0], "tie"),
    ],
)
def test_one_rule_holds_for_both_sides_and_both_directions(own, other, verdict):
    opposite = {"win": "loss", "tie": "tie"}[verdict]
    for unit, one, two, expected in [
        ("ms", own, other, verdict),
        ("ms", other, own, opposite),
        ("rows/s", own, other, opposite),
        ("rows/s", other, own, verdict),
    ]:
        assert Row("", "", unit, {"magpie": one, "peer": two}).verdict == expected


def test_the_best_peer_counts_and_only_among_those_that_do_the_same_work():
    engines = {"magpie": [4, 6, 5], "slow": [9, 9, 9], "fast": [2, 2, 2], "absent": []}
    row = Row("", "", "ms", engines | {"nats-default": [1], "magpie-cluster": [1]})
    assert (row.peer, spread(*row.lead)) == ("fast", "0.400 (0.333–0.500)")
    assert Row("", "", "", engines).ratio is None


def test_an_endless_wait_is_a_loss_for_magpie_and_no_comparison_for_a_peer():
    assert Row("", "", "ms", {"magpie": [math.inf], "peer": [10]}).verdict == "loss"
    assert Row("", "", "ms", {"magpie": [10], "peer": [math.inf]}).ratio is None


def test_a_goal_is_met_missed_or_not_measured():
    found = [
        Row(name, "m", "ms", {"magpie": own}) for name, own in (("a", [1.99]), ("b", [2, 2, 9]))
    ]

    def verdicts(*arguments, **options):
        return [one.is_met for one in goals.Goal(*arguments, **options).verdicts(found)]

    assert verdicts("a|b|c", "m", goals.own(), at_least=2) == [False, True, None]
    assert verdicts("*|!a", "m", goals.own(), at_most=2) == [True]
    assert verdicts("b", "m", goals.most(), at_most=2) == [False]
    assert verdicts("a", "m", goals.lead(), at_least=1) == [None]
    assert verdicts("a", "m", goals.over("b"), at_most=1) == [True]
    assert verdicts("*", "m", goals.own(), at_least=2, name="all as one") == [False]


def render(*words):
    outcome = bench(ROOT, *map(str, words), program="report")
    lines = [" ".join(line.split()) for line in outcome.stdout.splitlines()]
    return outcome, lines


def test_terminal_page_and_json_show_any_workload_and_metric(tmp_path):
    path, page = tmp_path / "storage.jsonl", tmp_path / "page.html"
    text = records("storage", "chat-page", "result", "pages/s", magpie=[150, 130, 140], a=[100] * 3)
    text += records("storage", "<new>", "MB kept", "MB", magpie=[8], a=[9], b=[4])
    path.write_text('{"note": "A <note>."}\n' + text)
    _, lines = render("storage", path, "--html", page)
    assert "| chat-page | pages/s | win | a | 1.40 (1.30–1.50) | 140 (130–150) | 100 |" in lines
    assert "| <new>: MB kept | MB | **loss** | b | 0.500 | 8.00 | 9.00 | 4.00 |" in lines
    assert "| chat-page, ratio to the best peer | **missed** | ≥ 3 | 1.40 |" in lines
    assert "| restart, ratio to the best peer | not measured | ≥ 1 | – |" in lines
    html = page.read_text()
    assert '<circle class="win"' in html and "<b>loss</b>" in html and "A &lt;note&gt;." in html
    assert "&lt;new&gt;: MB kept" in html and "<new>" not in html

    outcome, lines = render("storage", path, "--json")
    assert outcome.stdout.startswith(path.read_text())
    assert json.loads(lines[-1]).items() >= {"reached": "1.40", "isReached": False}.items()


def test_the_working_day_is_judged_by_the_best_peer_even_if_that_is_never_on_time(tmp_path):
    path = tmp_path / "chat.jsonl"
    goal = "| working day: highest pace, ratio to the best peer |"
    for paces, verdict in [([4, 10], "**missed** | ≥ 10 | 8.00 |"), ([0, 0], "met | ≥ 10 | ∞ |")]:
        engines = {"magpie": [80], "ejabberd": paces[:1], "ejabberd-postgresql": paces[1:]}
        path.write_text(records("chat", "working day", "highest pace", "messages/s", **engines))
        outcome, lines = render("chat", path, "--html", tmp_path / "page.html")
        assert f"{goal} {verdict}" in lines, outcome.stderr


def test_sizes_are_compared_with_the_first(tmp_path):
    path, plot = tmp_path / "scale.jsonl", tmp_path / "scale.svg"
    sizes = {"3 nodes": [300], "6 nodes": [150]}
    path.write_text("".join(records("scale", n, "stored", "B", magpie=v) for n, v in sizes.items()))
    _, lines = render("scale", path, "--plot", plot)
    assert "| stored | B | 300 | 150 | 0.500 |" in lines
    assert "| 6 nodes: stored, over that of 3 nodes | met | ≤ 0.65 | 0.500 |" in lines
    assert "2.00 win" in plot.read_text()


def test_width_ranks_requests_by_the_growth_that_their_bytes_do_not_explain(tmp_path):
    metrics = [("time at scale 1", "µs"), ("time at scale 10", "µs")]
    metrics += [("growth", "×"), ("growth beyond bytes", "×")]
    found = {
        "GET /long": [100, 900, 9, 1],
        "GET /scan": [100, 300, 3, 3],
        "magpie export": [100, 1000, 10, 10],
    }
    text = "".join(
        records("width", name, metric, unit, magpie=[value])
        for name, values in found.items()
        for (metric, unit), value in zip(metrics, values)
    )
    text += records("width", "GET /scan", "time at scale 10", "µs", baseline=[600])
    (tmp_path / "width.jsonl").write_text(text)
    _, lines = render("width", tmp_path / "width.jsonl")
    growing = lines[lines.index("The requests that grow most") + 4 :][:3]
    assert growing == [
        "| GET /scan | 100 | 300 | 3.00 | 3.00 | – | 0.500 |",
        "| GET /long | 100 | 900 | 9.00 | 1.00 | – | – |",
        "",
    ]
    assert any(line.endswith("≤ 1.2 | 3.00 (missed in 1 of 2) |") for line in lines)


def test_cost_has_ratios_and_goals_only_beside_a_baseline(tmp_path):
    path = tmp_path / "cost.jsonl"
    batch = ("cost", "batch, 3 nodes, 1 shard", "instructions", "per message")
    lone = ("cost", "lone, 3 nodes, 1 shard", "system calls", "per message")
    path.write_text(records(*batch, magpie=[120_000]))
    assert "Goals" not in render("cost", path)[1]
    text = records(*batch, magpie=[120_000], baseline=[200_000])
    path.write_text(text + records(*lone, magpie=[48], baseline=[60]))
    _, lines = render("cost", path)
    assert any(line.endswith("| 120,000.0 | 200,000.0 | 0.600 |") for line in lines)
    assert any(line.endswith("| met | ≤ 0.65 | 0.600 |") for line in lines)
    assert any(line.endswith("| **missed** | ≤ 0.5 | 0.800 |") for line in lines)


@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_the_overview_shows_a_loss_and_names_a_store_without_results(tmp_path, end):
    assert "has no results" in render("overview", tmp_path)[0].stderr
    text = records("search", "one", "bytes/message", "B", magpie=[30], tantivy=[60], fts5=[15])
    (tmp_path / "search.jsonl").write_text(f'{text}{{"goal": "≤ 30"}}\n'.replace("\n", end))
    _, lines = render("overview", tmp_path)
    assert (
        "| size of one segment | B per message | **loss** | fts5 | 0.500 | 30.0 | 15.0 |" in lines
    )
    assert '<circle class="loss"' in (tmp_path / "overview.svg").read_text()
    for name in ("overview.html", "overview.md"):
        assert "blobs: not measured" in (tmp_path / name).read_text()


@pytest.mark.parametrize("line", ['{"metric":', '{"metric": "memory", "value": 1}', "7"])
def test_a_damaged_result_is_an_error(tmp_path, line):
    (tmp_path / "presence.jsonl").write_text(f'{{"note": ""}}\n{line}\n')
    outcome, _ = render("overview", tmp_path)
    assert outcome.returncode == 1 and "presence.jsonl:2 is no result" in outcome.stderr
