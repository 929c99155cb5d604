"""Which rows of each suite count as its comparisons, and which tables its page has."""

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from statistics import geometric_mean, median

from . import goals
from .figures import (
    VERDICTS,
    Group,
    Row,
    Table,
    by_engine,
    by_metric,
    centre,
    distinct,
    divided,
    exact,
    find,
    matches,
    number,
    select,
)
from .goals import CLASSES, COMMANDS, DAY, RATES, TABLES, TIME, WRITTEN

ENGINES = ("magpie", "baseline")
# The rows of `width` that its page always shows.
DAILY = "message *|search with *|inbox*|history: *|* after *"
ORDERS = {
    "newest-10": "newest 10",
    "newest-50": "newest 50",
    "page-10": "tenth page",
    "bm25-10": "best 10",
}


@dataclass
class Figures:
    """All that is shown of a suite. The keys are the names in the text of its page."""

    groups: dict[str, Group] = field(default_factory=dict)
    tables: dict[str, Table | str] = field(default_factory=dict)
    # Comparisons that a page shows but does not count, because its means contain them.
    worst: dict[str, Group] = field(default_factory=dict)
    # Rows whose workloads are sizes, which are compared with the first.
    sizes: dict[str, list[Row]] = field(default_factory=dict)
    # The groups differ only in their peer, so a page shows them side by side.
    has_one_table: bool = False
    # The workloads whose figures a terminal lists in full.
    listed: str = "*"
    # The tables of a terminal by their titles, if a line for each figure would be too many.
    digest: dict[str, Table] = field(default_factory=dict)
    verdicts: list[goals.Verdict] = field(default_factory=list)


def storage(rows: list[Row]) -> Figures:
    time = select(rows, "*|!bare-fdatasync", TIME, "{workload}")
    disk = select(rows, "*|!bare-fdatasync", f"{WRITTEN}|kB written*")
    # The appends share a store, whose tables count once.
    disk += select(rows, "*|!chat-append-[18]", TABLES)
    # Where the result is one of those metrics, its unit names it.
    results = select(rows, "*|!bare-fdatasync", "result")
    speed = [row for row in results if not select(disk, row.workload, row.unit)]
    return Figures(
        {
            "speed": Group("Messages: speed", speed),
            "time": Group("Messages: processor time", time),
            "disk": Group("Messages: bytes on disk", disk),
        },
    )


def search(rows: list[Row]) -> Figures:
    classes = select(rows, CLASSES, "p50")
    # With another seed, a round draws other queries, and may find none of some class.
    rounds = max((len(row.of()) for row in classes), default=0)
    classes = [query_row(row, row.workload) for row in classes if len(row.of()) == rounds]
    alike = defaultdict(list)
    for row in classes:
        alike[row.workload.rpartition(", ")[0]].append(row)
    means = [query_row(mean_time(own), workload) for workload, own in alike.items()]
    filters = ("none", "members-500", "from:")
    changing = "|".join(f"*, {order}-10, {one}" for order in ("newest", "bm25") for one in filters)
    index = [
        replace(find(rows, state, metric), title=title, unit=unit)
        for state, metric, title, unit in (
            ("one", "bulk messages/s", "indexing in bulk", "messages/s"),
            ("one", "bulk CPU-s per million", "indexing in bulk, processor time", "µs per message"),
            ("one", "bytes/message", "size of one segment", "B per message"),
            ("natural", "bytes/message", "size in the state natural", "B per message"),
            ("one", "cold open ms", "opening a cold index", "ms"),
        )
    ]
    losses = sorted((row for row in classes if row.verdict == "loss"), key=lambda r: r.ratio or 0)
    return Figures(
        {
            "index": Group("Search: the index", index),
            "queries": Group("Search: queries in one segment", select(means, "one, *")),
            "changing": Group(
                "Search: queries in a changing index", select(means, f"{changing}|!one, *")
            ),
        },
        {
            "lost classes": f"Of {len(classes)} single classes, Magpie loses {len(losses)}.",
        },
        worst={"worst classes": Group("", losses[:8])},
        listed="one|natural|writing|*, none, *",
    )


def query_row(row: Row, workload: str) -> Row:
    state, order, narrowing, *kind = workload.split(", ")
    words = [ORDERS[order], "no filter" if narrowing == "none" else narrowing, *kind]
    title = ", ".join(words if state == "one" else [state, *words])
    return replace(row, workload=workload, title=title)


def mean_time(classes: list[Row]) -> Row:
    """The geometric mean, since ratios multiply, of the classes that all engines have answered."""
    engines = max((row.engines for row in classes), key=len).keys()
    shared = [row for row in classes if row.engines.keys() == engines]
    times = {name: zip(*(row.of(name) for row in shared)) for name in engines}
    means = {name: list(map(geometric_mean, rounds)) for name, rounds in times.items()}
    return replace(classes[0], engines=means)


def presence(rows: list[Row]) -> Figures:
    own = select(rows, "*", "*|!told *|!longest slice", "{metric}, {workload}")
    return Figures({"measures": Group("Presence", own)})


def blobs(rows: list[Row]) -> Figures:
    rates, times = (select(rows, "*", metric, "{workload}") for metric in ("rate", TIME))
    return Figures(
        {"rates": Group("Files: rate", rates), "time": Group("Files: processor time", times)}
    )


def replication(rows: list[Row]) -> Figures:
    own = [
        row
        for metric in ("rate", TIME, "p99", "longest wait")
        for row in select(rows, "*|!* shard*", metric, "{metric}, {workload}")
    ]
    return Figures(
        {
            peer: Group(f"Replication beside {name}", [row.beside(peer) for row in own])
            for peer, name in (("etcd", "etcd"), ("nats", "NATS"))
        },
        {"shards": by_metric(select(rows, "* shard*", f"rate|{TIME}"))},
        has_one_table=True,
    )


def chat(rows: list[Row]) -> Figures:
    most = select(rows, "*", "most messages delivered", "{metric}")
    own = most + select(rows, RATES, f"p50|p99|{TIME}*", "{metric} at {workload}")
    own += select(rows, "group", f"median wait *|{TIME}") + select(rows, "idle", "memory *")
    # Where no peer keeps up there is nothing to compare, and the first row has said so.
    shared = [row for row in own if row.ratio is not None and "not sustained" not in row.metric]
    compared = {row.workload for row in shared}
    loads = select(rows, RATES, f"p50|p99|{TIME}|memory|delivered")
    alone = [
        replace(row, workload=f"{words}, {row.workload}", engines={"magpie": row.of(engine)})
        for engine, words in (("magpie", "one node"), ("magpie-cluster", "three nodes"))
        for row in loads
        if row.of(engine) and (engine != "magpie" or row.workload not in compared)
    ]
    day = select(rows, DAY, f"highest pace|{TIME}", "{metric}")
    return Figures(
        {"day": Group("Chat: a working day", day), "peers": Group("Chat: messages alone", shared)},
        {"day by server": day_by_server(rows), "alone": by_metric(alone)},
    )


def day_by_server(rows: list[Row]) -> str:
    """How each server does, and for which of them the highest pace may be too low."""
    found = select(rows, DAY, "on time|p99|memory|written", "{metric}")
    if not found:
        return ""
    limits = find(rows, DAY, "load generator was the limit").engines
    late = ", ".join(f"`{engine}`" for engine, values in limits.items() if any(values))
    note = f"\n\nThe load generator was the limit in some rounds of:\n{late}." if late else ""
    return f"These are all servers at a pace of 20:\n\n{by_engine(found, centre)}{note}"


def width(rows: list[Row]) -> Figures:
    found = {(row.workload, row.metric): row for row in rows}
    names = distinct(row.workload for row in rows)
    times = distinct(row.metric for row in rows if row.unit == "µs") or ["time"]
    metrics = times + ["growth", "growth beyond bytes"] * (len(times) > 1)
    baselines = times * any(row.of("baseline") for row in rows)

    def cell(name: str, metric: str) -> Row:
        return found.get((name, metric), Row(name, metric, ""))

    def table(chosen: list[str]) -> Table:
        head = [f"{one}, µs" if one in times else one for one in metrics]
        head += [f"over the baseline{one.removeprefix('time')}" for one in baselines]
        cells = [
            [name]
            + [centre(cell(name, one).of()) for one in metrics]
            + [number(divided(*map(cell(name, one).of, ENGINES))[1]) for one in baselines]
            for name in chosen
        ]
        return Table(["Row", *map(str.capitalize, head)], cells)

    def worst(metric: str, are_commands: bool, but: Iterable[str] = ()) -> list[str]:
        own = [one for one in names if matches(one, COMMANDS) == are_commands and one not in but]
        own = [one for one in own if cell(one, metric).of()]
        return sorted(own, key=lambda one: -median(cell(one, metric).of()))[:10]

    rankings = {
        "The requests that grow most": ("growth beyond bytes", False),
        "The requests that cost most": (times[-1], False),
        "The commands that cost most": (times[-1], True),
    }
    # The page has each row once, in the first table that takes it.
    shown = {"daily": [name for name in names if matches(name, DAILY)]}
    for key, ranking in zip(("growth", "cost", "commands"), rankings.values()):
        shown[key] = worst(*ranking, but=[one for own in shown.values() for one in own])[:5]
    digest = {title: table(worst(*ranking)) for title, ranking in reversed(rankings.items())}
    return Figures(
        tables={key: table(chosen) for key, chosen in shown.items()},
        digest={"All rows": table(names)} | digest,
    )


def cost(rows: list[Row]) -> Figures:
    # Counts do not vary as times do, so a terminal shows all their digits.
    everything = by_engine(rows, exact)
    if any(row.of("baseline") for row in rows):
        everything.head.append(goals.OVER_BASELINE.words.capitalize())
        for row, cells in zip(rows, everything.rows):
            cells.append(number(goals.OVER_BASELINE.of(row, rows)))
    return Figures(tables={"counts": by_metric(rows)}, digest={"All figures": everything})


def sized(key: str, metrics: str) -> Callable[[list[Row]], Figures]:
    return lambda rows: Figures(sizes={key: select(rows, "*", metrics)})


# These suites have no peer. Their workloads are sizes, which are compared with the first.
SIZED = {
    "feeds": sized("lists", "*|!*: *"),
    "growth": sized("messages", f"rate|{TIME}|p99|written"),
    "scale": sized("costs", f"{TIME}|busiest thread|stored|written"),
}
SUITES: dict[str, Callable[[list[Row]], Figures]] = {
    **{suite.__name__: suite for suite in (storage, search, presence, blobs, replication, chat)},
    **SIZED,
    "width": width,
    "cost": cost,
}


def figures(suite: str, rows: list[Row]) -> Figures:
    return replace(SUITES[suite](rows), verdicts=goals.judge(suite, rows))


def groups(all_figures: list[Figures]) -> list[Group]:
    return [group for own in all_figures for group in own.groups.values()]


def tally(all_figures: list[Figures]) -> str:
    met, measured = goals.score([verdict for own in all_figures for verdict in own.verdicts])
    words = f"meets {met} of the {measured} goals that are measured."
    wins, ties, losses = counts = [
        sum(group.count(verdict) for group in groups(all_figures)) for verdict in VERDICTS
    ]
    if not sum(counts):
        return f"Magpie {words}" if measured else ""
    return (
        f"Of {sum(counts)} comparisons with its peers, Magpie wins {wins}, ties {ties} and "
        f"loses {losses}. It {words}"
    )
