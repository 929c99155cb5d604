"""Comparisons as SVG: a dot for each, on a logarithmic axis of ratios."""

import math
from html import escape

from .figures import VERDICTS, Group, Row, number

WIDTH, LEFT, RIGHT, LINE_HEIGHT, TOP = 960, 380, 850, 22, 52
TICKS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20]
STYLE = """
svg { --back: #fff; --text: #1b1f24; --grid: #d1d9e0;
  --win: #0a7d6b; --tie: #7d8590; --loss: #c2410c; }
@media (prefers-color-scheme: dark) {
  svg { --back: #0f1419; --text: #e6e8eb; --grid: #333c46; --win: #3fc7ae; --loss: #f0883e; } }
text { fill: var(--text); font: 13px system-ui, sans-serif; } .head { font-weight: 600; }
rect { fill: var(--back); } line { stroke: var(--grid); } .one { stroke: var(--text); }
circle { fill-opacity: 0.7; stroke-width: 0; }
.win { fill: var(--win); stroke: var(--win); } .loss { fill: var(--loss); stroke: var(--loss); }
.tie { fill: var(--tie); stroke: var(--tie); }
"""


def overview(groups: list[Group]) -> str:
    """A line for each group, with all its comparisons."""
    marks = [text(WIDTH - 12, TOP - 8, "wins / ties / losses", "end")]
    for line, group in enumerate(groups):
        y = TOP + (line + 0.5) * LINE_HEIGHT
        counts = " / ".join(str(group.count(verdict)) for verdict in VERDICTS)
        marks += [
            text(LEFT - 14, y + 4, group.title, "end"),
            text(WIDTH - 12, y + 4, counts, "end"),
        ]
        marks += [dot(row, y) for row in group.rows]
    return picture(marks, len(groups))


def details(groups: list[Group]) -> str:
    """A line for each comparison, with the spread of its rounds."""
    marks, lines = [], 0
    for group in groups:
        marks.append(text(12, TOP + (lines + 0.8) * LINE_HEIGHT, group.title, "start", "head"))
        lines += 1
        for row in (row for row in group.rows if row.ratio is not None):
            y, ratios = TOP + (lines + 0.5) * LINE_HEIGHT, row.lead[0]
            ends = f'x1="{place(min(ratios))}" x2="{place(max(ratios))}" y1="{y}" y2="{y}"'
            marks += [
                text(LEFT - 14, y + 4, row.name, "end"),
                f'<line class="{row.verdict}" {ends}/>{dot(row, y)}',
                text(WIDTH - 12, y + 4, f"{number(row.ratio)} {row.verdict}", "end"),
            ]
            lines += 1
    return picture(marks, lines)


def place(ratio: float) -> float:
    """A ratio beyond the axis stands at its end."""
    share = math.log(min(max(ratio, TICKS[0]), TICKS[-1]) / TICKS[0], TICKS[-1] / TICKS[0])
    return round(LEFT + share * (RIGHT - LEFT), 1)


def dot(row: Row, y: float) -> str:
    if row.ratio is None:
        return ""
    return f'<circle class="{row.verdict}" cx="{place(row.ratio)}" cy="{y}" r="5"/>'


def text(x: float, y: float, words: str, anchor: str, kind: str = "") -> str:
    return f'<text class="{kind}" x="{x}" y="{y:g}" text-anchor="{anchor}">{escape(words)}</text>'


def picture(marks: list[str], lines: int) -> str:
    bottom = TOP + lines * LINE_HEIGHT
    caption = "How many times better than its peer Magpie is. Left of 1×, the peer is better."
    grid = [text(12, 22, caption, "start")]
    for tick in TICKS:
        x, sign = place(tick), {TICKS[0]: "≤ ", TICKS[-1]: "≥ "}.get(tick, "")
        kind = "one" if tick == 1 else ""
        grid.append(f'<line class="{kind}" x1="{x}" x2="{x}" y1="{TOP}" y2="{bottom}"/>')
        grid.append(text(x, bottom + 18, f"{sign}{tick}×", "middle"))
    size = f'width="{WIDTH}" height="{bottom + 30}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} viewBox="0 0 {WIDTH} {bottom + 30}">'
    return "\n".join([head, f"<style>{STYLE}</style><rect {size}/>", *grid, *marks, "</svg>\n"])
