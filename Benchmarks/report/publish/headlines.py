"""The sentences of the project's README, for readers who know none of the benchmarks."""

import math

from ..figures import Row, centre, find, matches, middle
from ..goals import DAY, TABLES, TIME, WRITTEN
from ..suites import Figures
from .results import Outcome, rows

PROGRAMS = {
    "rocksdb": "RocksDB",
    "leveldb": "LevelDB",
    "fts5": "SQLite FTS5",
    "xapian": "Xapian",
    "valkey": "Valkey",
    "seaweedfs": "SeaweedFS",
    "nats": "NATS JetStream",
    "prosody": "Prosody",
}
# What the workloads of the message store do.
STORE_WORK = {
    "fillseq": "filling a store in order",
    "fillrandom": "filling a store at random",
    "overwrite": "overwriting rows",
    "readrandom|readmissing|chat-dedup": "looking up rows",
    "readseq|readreverse|seekrandom": "scanning rows",
    "*whilewriting|chat-mixed*": "reading during writes",
    "chat-append-1": "storing messages one at a time",
    "chat-append-*": "storing messages from many writers",
    "chat-page*": "reading a conversation",
    "chat-expiry": "reading after a mass deletion",
    "chat-expiry-space": "freeing the space of deleted messages",
    "checkpoint": "taking a snapshot of a store",
    "restart": "opening a store after a crash",
    "open-tables": "opening a store of many files",
    "quiet-store|short-runs": "adding a few rows to a store",
    "queue": "reading a queue of jobs",
    "deletes": "deleting most rows of a store",
}
# For each part: patterns of workloads and of metrics, and their subject. The first match counts.
SUBJECTS = {
    "storage": [
        (workloads, metrics, f"{words} {work}")
        for workloads, work in STORE_WORK.items()
        for metrics, words in (
            (TIME, "the processor time for"),
            (f"{WRITTEN}|kB written*", "the amount written to disk when"),
            (TABLES, "the disk space per byte after"),
            ("result", "the speed of"),
        )
    ],
    "search": [
        ("*", "cold open ms", "the time to open a search index"),
        ("*", "bytes/message", "the size of the search index"),
        ("*", "bulk *", "the speed of building a search index"),
        ("*members-*", "*", "the time to search many conversations"),
        ("*from:", "*", "the time to search by sender"),
        ("*", "*", "the time for one kind of search"),
    ],
    "presence": [
        ("*", "lag *", "the delay in noticing that a user has left"),
        ("*", "*", "the cost of tracking who is online"),
    ],
    "files": [
        ("download*", TIME, "the processor time for a download"),
        ("upload*", TIME, "the processor time for an upload"),
        ("download*", "*", "the rate of downloads"),
        ("upload*", "*", "the rate of uploads"),
    ],
    "replication": [
        ("*", TIME, "a cluster's processor time"),
        ("*", "rate", "a cluster's rate of messages"),
        ("*", "p99", "a cluster's slowest replies"),
        ("*", "longest wait", "the pause after a cluster's leader dies"),
    ],
    "chat": [
        ("idle", "memory without connections", "the memory of an idle server"),
        ("idle", "*", "the memory of a connection"),
        ("*", f"{TIME}*", "the processor time for delivering messages"),
        (DAY, "*", "the highest pace of a simulated working day"),
        ("*", "most *", "the highest rate of messages"),
        ("*", "*", "the delay of a message"),
    ],
}


def program(engine: str) -> str:
    """The name of the program of which an engine is one configuration."""
    name = engine.partition("-")[0]
    return PROGRAMS.get(name, name)


def subject(part: str, row: Row) -> str:
    """What a row measures, in plain words."""
    found = (
        words
        for workloads, metrics, words in SUBJECTS.get(part, [])
        if matches(row.workload, workloads) and matches(row.metric, metrics)
    )
    return next(found, row.name)


def ratios(outcomes: list[Outcome], folder: str) -> list[str]:
    """The three headline figures, as far as they are measured."""
    chat = rows(outcomes, "chat")
    most = next((row for row in chat if row.metric == "most messages delivered"), Row("", "", ""))
    points = (
        (most, f"[One node]({folder}/chat.md) delivers {{}} on SQLite{minute(chat)}."),
        (
            find(rows(outcomes, "storage"), "chat-append-64", "result"),
            f"[The message store]({folder}/storage.md) commits {{}}, with 64 writers.",
        ),
        (
            find(rows(outcomes, "replication"), "256 in flight", "rate"),
            f"[Three nodes]({folder}/replication.md) replicate {{}}, with 256 writes in flight.",
        ),
    )
    return [
        sentence.format(
            f"{rough(row.ratio)} times as many messages a second as {program(row.peer)}"
        )
        for row, sentence in points
        if row.ratio is not None
    ]


def rough(ratio: float) -> str:
    """Two significant digits."""
    return f"{float(f'{ratio:.2g}'):g}"


def minute(chat: list[Row]) -> str:
    """The whole cores on which a node sustains its longest load, if it does."""
    p99, time = (middle(find(chat, "10,000/s for 60 s", one).of()) for one in ("p99", TIME))
    if time is None or p99 == math.inf:
        return ""
    cores = math.ceil(time * 10_000 / 1e6)
    words = {1: "one core", 2: "two cores"}.get(cores, f"{cores} cores")
    return f", and sustains 10,000 on {words}"


def worst_loss(figures: dict[str, Figures], folder: str) -> str:
    losses = [
        (part, row)
        for part, own in figures.items()
        for group in own.groups.values()
        for row in group.rows
        # After deletes the peers write nothing because they free nothing, so the task differs.
        if row.verdict == "loss" and (row.workload, row.metric) != ("deletes", "kB written")
    ]
    if not losses:
        return ""
    part, row = min(losses, key=lambda loss: loss[1].ratio or 0)
    unit, _, statistic = row.unit.partition(", ")
    return (
        f"Where a peer does the same task, the worst loss is "
        f"[{subject(part, row)}]({folder}/{part}.md): "
        f"{'at the 99th percentile, ' if statistic == 'p99' else ''}"
        f"{centre(row.of())} {unit} against {program(row.peer)}'s {centre(row.of(row.peer))}."
    )
