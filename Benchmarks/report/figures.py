"""Medians and comparisons, and their tables."""

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from statistics import median

from .records import Record

# A figure's value in each round. It is empty if the figure was not measured.
Values = list[float]

# A smaller difference is a tie. Benchmarks/pages/README.md explains the rule.
MARGIN = 1.1
VERDICTS = ("win", "tie", "loss")
NONE = "–"
# `nats-default` acknowledges a message before it syncs, and `disk` is a bare loop of syncs.
NO_PEERS = ("magpie", "magpie-cluster", "nats-default", "disk")


def quotient(above: float, below: float) -> float:
    """Also for 0 and for infinity, which stand for an engine that could not keep up."""
    return 1 if above == below else math.inf if below == 0 else above / below


def middle(values: Values) -> float | None:
    return median(values) if values else None


def number(value: float | None) -> str:
    """A figure with three significant digits."""
    if value is None:
        return NONE
    if value == 0 or math.isinf(value):
        return "∞" if value else "0"
    value = float(f"{value:.3g}")
    return f"{value:,.{max(0, min(3, 2 - math.floor(math.log10(abs(value)))))}f}"


def centre(values: Values) -> str:
    return number(middle(values))


def exact(values: Values) -> str:
    return f"{median(values):,.{1 if median(values) >= 10 else 3}f}" if values else NONE


def spread(values: Values, around: float | None = None) -> str:
    """The median, and in brackets the least and the most."""
    if not values:
        return NONE
    text = centre(values) if around is None else number(around)
    least, most = number(min(values)), number(max(values))
    return text if least == most else f"{text} ({least}–{most})"


def divided(above: Values, below: Values) -> tuple[Values, float | None]:
    """The quotient in each round, and that of the medians."""
    if not above or not below:
        return [], None
    whole = quotient(median(above), median(below))
    # Rounds cannot be paired if one side has missed some.
    return list(map(quotient, above, below)) if len(above) == len(below) else [whole], whole


@dataclass
class Row:
    """One metric of one workload, on all engines."""

    workload: str
    metric: str
    # More is better of a rate or a share, and otherwise less. A figure without a unit only
    # describes the run, and is not compared.
    unit: str
    engines: dict[str, Values] = field(default_factory=dict)
    # Replaces the usual name.
    title: str = ""

    @property
    def name(self) -> str:
        own = self.workload if self.metric == "result" else f"{self.workload}: {self.metric}"
        return self.title or own

    @property
    def is_lower_better(self) -> bool:
        return not self.unit.endswith(("/s", "share", "%"))

    def of(self, engine: str = "magpie") -> Values:
        return self.engines.get(engine, [])

    @property
    def peer(self) -> str:
        """The peer with the best median among those that kept up, or nothing."""
        peers = {
            name: median(values)
            for name, values in self.engines.items()
            if self.unit and values and name not in NO_PEERS and median(values) != math.inf
        }
        return (min if self.is_lower_better else max)(peers, key=peers.__getitem__, default="")

    @property
    def lead(self) -> tuple[Values, float | None]:
        """How many times better than that peer Magpie is: in each round, and in the medians."""
        own, other = self.of(), self.of(self.peer)
        return divided(other, own) if self.is_lower_better else divided(own, other)

    @property
    def ratio(self) -> float | None:
        return self.lead[1]

    @property
    def verdict(self) -> str:
        ratios, ratio = self.lead
        if ratio is None:
            return NONE
        if ratio >= MARGIN and min(ratios) > 1:
            return "win"
        return "loss" if ratio <= 1 / MARGIN and max(ratios) < 1 else "tie"

    def beside(self, *peers: str) -> "Row":
        return replace(self, engines={name: self.of(name) for name in ("magpie", *peers)})

    @property
    def marked_verdict(self) -> str:
        return "**loss**" if self.verdict == "loss" else self.verdict

    def judgement(self) -> list[str]:
        return [self.marked_verdict, self.peer or NONE, spread(*self.lead)]


def collect(records: Iterable[Record]) -> list[Row]:
    """The rows of one suite, in the order in which they were first measured."""
    rows: dict[tuple[str, str], Row] = {}
    for one in sorted(records, key=lambda record: record.round):
        row = rows.setdefault((one.workload, one.metric), Row(one.workload, one.metric, one.unit))
        row.engines.setdefault(one.engine, []).append(one.value)
    return list(rows.values())


def matches(name: str, patterns: str) -> bool:
    """Patterns are those of a shell, between bars. One that begins with `!` excludes."""
    parts = patterns.split("|")
    is_excluded = any(part[0] == "!" and fnmatchcase(name, part[1:]) for part in parts)
    return not is_excluded and any(fnmatchcase(name, part) for part in parts)


def select(rows: list[Row], workloads: str, metrics: str = "*", name: str = "") -> list[Row]:
    """The rows that match. A new `name` may contain `{workload}` and `{metric}`."""
    return [
        replace(row, title=name.format(workload=row.workload, metric=row.metric) or row.title)
        for row in rows
        if matches(row.workload, workloads) and matches(row.metric, metrics)
    ]


def find(rows: list[Row], workload: str, metric: str) -> Row:
    """A row that was not measured has no values."""
    found = (row for row in rows if (row.workload, row.metric) == (workload, metric))
    return next(found, Row(workload, metric, ""))


def distinct(names: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(names))


@dataclass
class Table:
    """The first `texts` columns hold words, and the others figures."""

    head: list[str]
    rows: list[list[str]]
    texts: int = 1

    def markdown(self, is_padded: bool = False) -> str:
        """Padding suits a terminal, but in the manual one new figure would change every line."""
        rule = ["---" if column < self.texts else "---:" for column in range(len(self.head))]
        lines = [self.head, rule, *self.rows]
        if is_padded:
            widths = [max(map(len, cells)) for cells in zip(*lines)]
            pads = [str.ljust if dashes == "---" else str.rjust for dashes in rule]
            lines = [
                [pad(c, w, "-" if line is rule else " ") for pad, c, w in zip(pads, line, widths)]
                for line in lines
            ]
        return "\n".join(f"| {' | '.join(line)} |" for line in lines)

    __str__ = markdown


@dataclass
class Group:
    """Comparisons that form one table, and one line of the overview."""

    title: str
    rows: list[Row]

    def count(self, verdict: str) -> int:
        return sum(row.verdict == verdict for row in self.rows)

    def table(self) -> Table:
        cells = [
            [row.name, row.unit, *row.judgement(), spread(row.of()), spread(row.of(row.peer))]
            for row in self.rows
        ]
        head = ["Measure", "Unit", "Verdict", "Peer", "Ratio", "Magpie's figure", "Peer's figure"]
        return Table(head, cells, texts=4)


def by_engine(rows: list[Row], cell: Callable[[Values], str], is_judged: bool = False) -> Table:
    """A column for each engine."""
    engines = distinct(name for row in rows for name in row.engines)
    cells = [
        [row.name, row.unit, *row.judgement() * is_judged, *(cell(row.of(e)) for e in engines)]
        for row in rows
    ]
    judgement = ["Verdict", "Peer", "Ratio"] * is_judged
    return Table(["Measure", "Unit", *judgement, *engines], cells, texts=4 if is_judged else 2)


def by_metric(rows: list[Row]) -> Table:
    """Magpie's medians, with a column for each metric."""
    units = {row.metric: row.unit for row in rows}
    cells = [
        [workload, *(centre(find(rows, workload, metric).of()) for metric in units)]
        for workload in distinct(row.workload for row in rows)
    ]
    head = [name if name[1].isdigit() else name.capitalize() for name in units]
    if set(units.values()) != {"per message"}:
        head = [f"{name}, {unit}" for name, unit in zip(head, units.values())]
    return Table(["Load", *head], cells)


def by_size(rows: list[Row]) -> Table:
    """A column for each workload. Each after the first also has its ratio to the first."""
    sizes, cells = distinct(row.workload for row in rows), []
    for metric, unit in {row.metric: row.unit for row in rows}.items():
        first, *others = (find(rows, size, metric).of() for size in sizes)
        pairs = ((spread(own), spread(*divided(own, first))) for own in others)
        cells.append([metric, unit, spread(first), *(cell for pair in pairs for cell in pair)])
    titles = [title for size in sizes[1:] for title in (size, "Ratio")]
    return Table(["Measure", "Unit", *sizes[:1], *titles], cells, texts=2)
