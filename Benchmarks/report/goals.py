"""The goals of all suites, and their verdicts."""

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import NamedTuple

from .figures import MARGIN, NONE, Row, Table, divided, find, middle, number, select


class Measure(NamedTuple):
    """The number that a goal bounds. It gets a row, and all rows of the suite."""

    words: str
    of: Callable[[Row, list[Row]], float | None]


def own(engine: str = "magpie") -> Measure:
    return Measure("", lambda row, _: middle(row.of(engine)))


def most(engine: str = "magpie") -> Measure:
    return Measure("in the worst round", lambda row, _: max(row.of(engine), default=None))


def lead(*peers: str) -> Measure:
    """How many times better Magpie is than the best of these peers, or of all."""
    words = f"ratio to {', '.join(peers) or 'the best peer'}"
    return Measure(words, lambda row, _: (row.beside(*peers) if peers else row).ratio)


def over(workload: str, engine: str = "magpie") -> Measure:
    """Magpie's figure, divided by the same metric of another workload."""

    def of(row: Row, rows: list[Row]) -> float | None:
        return divided(row.of(), find(rows, workload, row.metric).of(engine))[1]

    return Measure(f"over that of {workload}", of)


OVER_BASELINE = Measure(
    "over the baseline", lambda row, _: divided(row.of(), row.of("baseline"))[1]
)


@dataclass
class Verdict:
    """What became of a goal."""

    name: str
    bound: str
    figure: str = NONE
    # None if it was not measured.
    is_met: bool | None = None
    # The workload, the metric and the figure, if the goal bounds a ratio in a single row.
    ratio: tuple[str, str, float] | None = None


@dataclass
class Goal:
    """A bound for each row that matches the patterns (see `figures.matches`)."""

    workloads: str
    metrics: str
    measure: Measure
    at_least: float = -math.inf
    at_most: float = math.inf
    # With a name, all its rows are one goal, and the worst of them counts.
    name: str = ""

    def verdicts(self, rows: list[Row]) -> list[Verdict]:
        found = select(rows, self.workloads, self.metrics)
        if self.name:
            return [self.verdict(self.name, found, rows)]
        wanted = (one for one in self.workloads.split("|") if one[0] != "!")
        found += [Row(one, self.metrics, "") for one in wanted if not select(found, one)]
        names = (", ".join(filter(None, (row.name, self.measure.words))) for row in found)
        return [self.verdict(name, [row], rows) for name, row in zip(names, found)]

    def verdict(self, name: str, found: list[Row], rows: list[Row]) -> Verdict:
        is_least = self.at_most == math.inf
        bound = f"≥ {round(self.at_least, 2):,g}" if is_least else f"≤ {self.at_most:,g}"
        measured = ((row.workload, self.measure.of(row, rows)) for row in found)
        values = [(workload, value) for workload, value in measured if value is not None]
        if not values:
            return Verdict(name, bound)
        figure = number((min if is_least else max)(value for _, value in values))
        missed = {one for one, value in values if not self.at_least <= value <= self.at_most}
        if missed and (count := len(dict(values))) > 1:
            figure += f" (missed in {len(missed)} of {count})"
        is_ratio = not self.name and self.measure.words.startswith(("ratio to", "over that of"))
        ratio = (found[0].workload, found[0].metric, values[0][1]) if is_ratio else None
        return Verdict(name, bound, figure, not missed, ratio)


PLAIN = "fillseq|fillrandom|overwrite|readrandom|readmissing|readseq|readreverse|seekrandom"
APPENDS = "chat-append-8|chat-append-64"
ROCKSDB = ("rocksdb", "rocksdb-tuned", "rocksdb-zstd")
WRITTEN, TABLES = "bytes written per byte given", "bytes of tables per live byte"
# Without hits, a peer's time is mostly that of the call from Python.
CLASSES = "*|!*no-hit"
MEMBERS, OTHERS = "*members*|!*no-hit", f"{CLASSES}|!*members*"
RATES, SHORT = "*/s for *", "*/s for *|!* 60 s"
FAULTS = "lost|repeated|unanswered|* in the archive"
TIME = "processor time"
DAY = "working day"
# The rows of `width` that time a whole program, most of which read all data.
COMMANDS = "magpie *|magpie-dump *|start *|stop"
NO_ERRORS = Goal("*", "errors", most(), at_most=0, name="refusals and broken connections")

GOALS: dict[str, list[Goal]] = {
    "storage": [
        Goal(PLAIN, "result", lead(), 1.3),
        Goal("chat-append-1", "result", lead(), 1.2),
        Goal("chat-append-1", "result", over("bare-fdatasync", "disk"), 0.9),
        Goal("chat-append-8", "result", lead(), 2),
        Goal("chat-append-64|chat-expiry", "result", lead(), 3),
        Goal("chat-page|chat-page-borrowed|chat-page-cold", "result", lead(), 3),
        Goal("chat-dedup", "result", lead(), 1.5),
        Goal("readwhilewriting|chat-mixed", "result", lead(), 2),
        Goal("restart|open-tables|queue", "result", lead(), 1),
        Goal(APPENDS, WRITTEN, lead(), 1 / 0.8),
        Goal(APPENDS, "bytes written under a synced log", lead(*ROCKSDB), 2),
        Goal("chat-append-64", TABLES, lead("rocksdb-zstd"), 1 / 0.85),
        Goal("quiet-store|short-runs", "kB written", lead(), 1),
        Goal("quiet-store|short-runs|deletes", TABLES, lead(), 1),
        Goal("deletes", TABLES, own(), at_most=2, name="deletes: tables per live byte, unasked"),
        Goal("async-writes", "ratio to threads", own(), 1 / MARGIN),
        Goal("chat-expiry-space", "share back unasked", own(), 1),
        Goal("*|!*cold", "peak memory", most(), at_most=220, name="peak MiB: the budget and 15 %"),
    ],
    "search": [
        Goal("*", "wrong hits", most(), at_most=0, name="queries whose hits differ from a scan"),
        Goal("one", "bulk messages/s", own(), 400_000, name="messages indexed a second"),
        Goal("one|natural", "bytes/message", own(), at_most=30),
        Goal("writing", "findable ms max", own(), at_most=100),
        Goal(MEMBERS, "p50|p99", lead("tantivy"), 2, name="ratio to tantivy, with memberships"),
        Goal(OTHERS, "p50|p99", lead("tantivy"), 1, name="ratio to tantivy, all other classes"),
    ],
    "presence": [
        Goal("* users", "memory", own(), at_most=60),
        Goal("* users", "memory", lead(), 4 / 3),
        Goal("* users", "refresh|look-up", lead(), 5),
        Goal("* users", "lag p99.9", own(), at_most=1_100),
        Goal("* users", "lag p99.9", lead(), 1),
    ],
    "blobs": [
        Goal("download, * KiB", TIME, lead(), 1),
        Goal("download, *, TLS", TIME, lead(), 2),
        Goal("upload, 64 KiB*", "rate", lead(), 2),
        Goal("upload, 4,096 KiB*", "rate", lead(), 1),
    ],
    "replication": [
        Goal("1 in flight", "rate", lead("etcd"), 1.5),
        Goal("16 in flight", "rate", lead("etcd"), 2),
        Goal("64 in flight|256 in flight", "rate", lead("etcd"), 2.5),
        Goal("* in flight", TIME, lead("etcd"), 2),
        Goal("* in flight", "rate", lead("nats"), 1 / MARGIN),
        Goal("64 in flight, 16 shards", TIME, over("64 in flight, 1 shard"), at_most=1.15),
        Goal("killed leader", "longest wait", most(), at_most=0.5),
        Goal("*", FAULTS, most(), at_most=0, name="messages lost, repeated or unanswered"),
    ],
    "chat": [
        Goal("* 60 s", "p99", own(), at_most=5, name="p99 during a minute, ms"),
        Goal(SHORT, "p99", own(), at_most=5, name="highest p99 of the short scenes on one node"),
        Goal(RATES, "p99", own("magpie-cluster"), at_most=15, name="the same on three nodes"),
        Goal(RATES, "p99", lead(), 4, name="p99: least ratio to a peer at a rate that it sustains"),
        Goal(RATES, TIME, lead(), 3, name="processor time: the same"),
        Goal("*", "* highest rate", lead(), 10, name="the same, each at its highest rate"),
        Goal(DAY, "highest pace", lead(), 10),
        Goal("idle", "memory per connection", own(), at_most=6),
        Goal("*", FAULTS, most(), at_most=0, name="messages lost or repeated on one node"),
        Goal("*", FAULTS, most("magpie-cluster"), at_most=0, name="the same on three nodes"),
    ],
    "feeds": [Goal("5,000 conversations", "*|!Ping|!*: *", over("10 conversations"), at_most=3)],
    "growth": [
        Goal("2,500,000 messages", "rate", over("250,000 messages"), 1 / 1.2),
        Goal("10,000,000 messages", "rate", over("1,000,000 messages"), 1 / 1.2),
        NO_ERRORS,
    ],
    "width": [
        Goal("message with marks *", "time at scale 10", over("message alone"), at_most=2),
        Goal("message with marks *", "time at scale 10", over("message without marks"), at_most=2),
        Goal("history: *", "growth", own(), at_most=1.2, name="growth with one's history"),
        Goal(
            f"*|!{COMMANDS.replace('|', '|!')}",
            "growth beyond bytes",
            own(),
            at_most=1.2,
            name="growth of any request, beyond that of its bytes",
        ),
    ],
    "scale": [
        Goal("6 nodes", f"{TIME}|stored", over("3 nodes"), at_most=0.65),
        Goal("9 nodes", f"{TIME}|stored", over("3 nodes"), at_most=0.5),
        NO_ERRORS,
    ],
}
# These count only in a run with a baseline, which should be release 0.5.0.
BASELINE_GOALS: dict[str, list[Goal]] = {
    "cost": [
        Goal("batch, 3 nodes, *", "instructions", OVER_BASELINE, at_most=0.65),
        Goal("lone, 3 nodes, *", "system calls|thread switches", OVER_BASELINE, at_most=0.5),
    ],
}


def judge(suite: str, rows: list[Row]) -> list[Verdict]:
    chosen = GOALS.get(suite, [])
    if any(row.of("baseline") for row in rows):
        chosen = chosen + BASELINE_GOALS.get(suite, [])
    return [verdict for goal in chosen for verdict in goal.verdicts(rows)]


def table(verdicts: list[Verdict]) -> Table:
    words = {True: "met", False: "**missed**", None: "not measured"}
    cells = [[one.name, words[one.is_met], one.bound, one.figure] for one in verdicts]
    return Table(["Goal", "Verdict", "Bound", "Measured"], cells, texts=2)


def score(verdicts: list[Verdict]) -> tuple[int, int]:
    """How many goals are met, and how many are measured."""
    judged = [one.is_met for one in verdicts if one.is_met is not None]
    return sum(judged), len(judged)
