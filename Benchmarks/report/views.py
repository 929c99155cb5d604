"""The results of one run, or of the four stores, as text and as a page of HTML."""

from dataclasses import dataclass, replace
from html import escape

from . import goals, plots, suites
from .figures import Group, Row, Table, by_engine, by_size, centre, collect, select, spread
from .records import Output

LEGEND = (
    "A figure is the median of the rounds, with the least and the most in brackets. A ratio says "
    "how many times better Magpie's median is than the best peer's; below 1, the peer is better."
)
SIZE_LEGEND = "A ratio divides a figure by that of the first size."
STYLE = """
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
body { max-width: 1100px; margin: 0 auto; padding: 8px 16px 64px; overflow-wrap: anywhere; }
h2 { font-size: 18px; margin: 32px 0 4px; } svg { max-width: 100%; height: auto; }
table { display: block; overflow-x: auto; border-collapse: collapse; font-size: 13px; }
th, td { padding: 4px 10px; border-bottom: 1px solid #8884; white-space: nowrap; text-align: left; }
.figure { text-align: right; font-variant-numeric: tabular-nums; } b { color: #d9590f; }
"""


@dataclass
class View:
    """Tables by their titles, what must be known to read them, and plots for the page."""

    title: str
    tables: dict[str, Table]
    notes: list[str]
    pictures: list[str]

    def text(self) -> str:
        tables = (
            f"{name}\n\n{own.markdown(True)}" for name, own in self.tables.items() if own.rows
        )
        return "\n\n".join([*tables, "\n".join(f"- {note}" for note in self.notes if note)])

    def html(self) -> str:
        tables = (f"<h2>{escape(name)}</h2>{html(t)}" for name, t in self.tables.items() if t.rows)
        return "\n".join(
            [
                '<!doctype html><html lang="en"><meta charset="utf-8">',
                '<meta name="viewport" content="width=device-width, initial-scale=1">',
                f"<title>{self.title}</title><style>{STYLE}</style><h1>{self.title}</h1>",
                *self.pictures,
                *tables,
                "<h2>Notes</h2><ul>",
                *(f"<li>{escape(note)}</li>" for note in self.notes if note),
                "</ul></html>\n",
            ]
        )


def html(table: Table) -> str:
    def cell(tag: str, column: int, text: str) -> str:
        words = f"<b>{escape(text[2:-2])}</b>" if text.startswith("**") else escape(text)
        return f'<{tag} class="{"text" if column < table.texts else "figure"}">{words}</{tag}>'

    lines = [("th", table.head), *(("td", row) for row in table.rows)]
    cells = ("".join(cell(tag, *one) for one in enumerate(row)) for tag, row in lines)
    return "<table>\n" + "".join(f"<tr>{row}</tr>\n" for row in cells) + "</table>"


def compared(figures: suites.Figures) -> list[Group]:
    """The groups, without the rows that this run has left out."""
    groups = (Group(g.title, [row for row in g.rows if row.of()]) for g in figures.groups.values())
    return [group for group in groups if group.rows]


def run(suite: str, output: Output, is_brief: bool) -> View:
    """Every figure of one run, and below them the comparisons and the goals."""
    rows = collect(output.records)
    figures = suites.figures(suite, rows)
    groups = compared(figures)
    title, judged = f"Magpie: the {suite} benchmark", {"Goals": goals.table(figures.verdicts)}
    if figures.digest:
        return View(title, figures.digest | judged, [suites.tally([figures]), *output.notes], [])
    if suite in suites.SIZED:
        everything, legend, drawn = by_size(rows), SIZE_LEGEND, beside_first_size(rows)
    else:
        listed = select(rows, figures.listed if is_brief else "*")
        has_peer = any(row.peer for row in rows)
        cell = centre if has_peer else spread
        everything = by_engine(listed, cell, is_judged=has_peer)
        legend, drawn = LEGEND, groups
    tables = {"All figures": everything} | {group.title: group.table() for group in groups}
    return View(
        title,
        tables | judged,
        [suites.tally([figures]), legend, *output.notes],
        [plots.details(drawn)],
    )


def beside_first_size(rows: list[Row]) -> list[Group]:
    """For the plot, the first size takes the place of a peer."""
    return [
        Group(
            f"{first.metric}, beside {first.workload}",
            [
                replace(row, engines={"magpie": row.of(), first.workload: first.of()})
                for row in select(rows, f"*|!{first.workload}", first.metric, "{workload}")
            ],
        )
        for first in select(rows, rows[0].workload, "*|!*: *")
        if first.unit
    ]


def overview(outputs: dict[str, Output]) -> View:
    """The comparisons of several suites."""
    figures = [suites.figures(suite, collect(own.records)) for suite, own in outputs.items()]
    groups = [group for own in figures for group in compared(own)]
    notes = [suites.tally(figures), LEGEND]
    for suite, own in outputs.items():
        missing = [] if own.records else [f"not measured; run Tools/bench {suite}."]
        notes += [f"{suite}: {note}" for note in missing + own.notes]
    tables = {group.title: group.table() for group in groups}
    pictures = [plots.overview(groups), plots.details(groups)]
    return View("Magpie: four stores beside their peers", tables, notes, pictures)
