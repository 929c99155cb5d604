"""The short tables of the manual. `Tools/bench show` prints the figures that they leave out."""

from dataclasses import replace

from ..figures import NONE, Group, Row, Table, centre, distinct, divided, find, spread
from ..goals import Verdict
from ..suites import Figures

UNMEASURED = "The saved results do not have these figures."


def blocks(figures: Figures) -> dict[str, str]:
    """A page's tables by their keys. Goals stand beside their ratios, and the rest in a table."""
    left = [verdict for verdict in figures.verdicts if verdict.is_met is not None]
    tables: dict[str, Table | str]
    if figures.has_one_table:
        tables = {"peers": compared(list(figures.groups.values()), left)}
    else:
        tables = {key: compared([group], left) for key, group in figures.groups.items()}
    tables |= {key: compared([group], []) for key, group in figures.worst.items()}
    tables |= {key: sized(rows, left) for key, rows in figures.sizes.items()}
    tables |= figures.tables
    if figures.verdicts:
        cells = [[one.name, one.figure, goal(one)] for one in left]
        tables["goals"] = Table(["Further goal", "Measured", "Bound"], cells) if cells else ""
    return {
        key: UNMEASURED if isinstance(table, Table) and not table.rows else str(table)
        for key, table in tables.items()
    }


def goal(verdict: Verdict) -> str:
    return f"{verdict.bound} {'met' if verdict.is_met else '**missed**'}"


def take_goal(row: Row, ratio: float | None, verdicts: list[Verdict]) -> str:
    """Removes the verdicts on this ratio from the list, and returns them as a cell."""
    own = [one for one in verdicts if one.ratio == (row.workload, row.metric, ratio)]
    verdicts[:] = [one for one in verdicts if one not in own]
    return ", ".join(map(goal, own))


def compared(groups: list[Group], verdicts: list[Verdict]) -> Table:
    """Magpie's median, and for each group the best peer's median and the ratio."""
    units = distinct(row.unit for row in groups[0].rows)
    unit = units[0] if len(units) == 1 else ""
    head = ["Measure", f"Magpie, {unit}" if unit else "Magpie"]
    cells = [
        [row.name, centre(row.of()) if unit else f"{centre(row.of())} {row.unit}".strip()]
        for row in groups[0].rows
    ]
    for group in groups:
        peers = distinct(row.peer for row in group.rows if row.peer)
        head += [peers[0] if len(peers) == 1 else "Best peer", "Ratio", "Goal"]
        for row, line in zip(group.rows, cells):
            line += [
                f"{centre(row.of(row.peer))} {row.peer if len(peers) > 1 else ''}".strip(),
                NONE if row.ratio is None else f"{spread(*row.lead)} {row.marked_verdict}",
                take_goal(row, row.ratio, verdicts),
            ]
    return without_empty_columns(Table(head, cells))


def sized(rows: list[Row], verdicts: list[Verdict]) -> Table:
    """A column for each size. Each after the first also has its ratio to the first."""
    sizes, cells = distinct(row.workload for row in rows), []
    for metric, unit in {row.metric: row.unit for row in rows}.items():
        first, *others = (find(rows, size, metric) for size in sizes)
        line = [metric, f"{centre(first.of())} {unit}"]
        for row in others:
            ratios, ratio = divided(row.of(), first.of())
            line += [centre(row.of()), spread(ratios, ratio), take_goal(row, ratio, verdicts)]
        cells.append(line)
    titles = [title for size in sizes[1:] for title in (size, "Ratio", "Goal")]
    return without_empty_columns(Table(["Measure", *sizes[:1], *titles], cells))


def without_empty_columns(table: Table) -> Table:
    kept = [place for place, column in enumerate(zip(*table.rows)) if any(column)]
    head, *rows = ([line[place] for place in kept] for line in (table.head, *table.rows))
    return replace(table, head=head, rows=rows)
