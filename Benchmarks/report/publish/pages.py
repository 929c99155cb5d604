"""Fills the texts of Benchmarks/pages with the figures of the saved results."""

import re
import textwrap
from pathlib import Path

from .. import goals, plots, suites
from ..figures import VERDICTS, Table, centre, distinct, number
from ..records import Refusal
from ..suites import Figures, groups, tally
from . import plan
from .results import Outcome, Results, rows

TEXTS = Path(__file__).parents[2] / "pages"
FOLDER = "docs/benchmarks"
NOTICE = "<!-- Made by `Tools/bench draw`. Edit the text in Benchmarks/pages/{}.md. -->"
README_SECTION = re.compile(r"(?<=^## How fast it is\n).*?(?=^## )", re.MULTILINE | re.DOTALL)


def draw(results: Results, readme: str) -> dict[str, str]:
    """The content of each page and plot by its path, and that of the project's README."""
    outcomes = [outcome for own in results.parts.values() for outcome in own]
    results.require_origin(outcomes[0].origin)
    figures = {part: figures_of(part, results.parts.get(part, [])) for part in plan.PARTS}
    files = {}
    for part, own in figures.items():
        blocks = {key: str(group.table()) for key, group in own.groups.items()}
        blocks |= {key: str(table) for key, table in own.tables.items()}
        blocks["setting"] = setting(results.parts.get(part, []))
        if own.verdicts:
            blocks["goals"] = str(goals.table(own.verdicts))
            blocks["summary"] = wrap(f"{own.headline} {tally([own])} {worst_loss({'': own})}")
        if own.groups:
            blocks["plot"] = f"![Magpie's ratio to its peers]({part}.svg)"
            files[f"{FOLDER}/{part}.svg"] = plots.details(list(own.groups.values()))
        files[f"{FOLDER}/{part}.md"] = page(part, blocks)
    files[f"{FOLDER}/overview.svg"] = plots.overview(groups(list(figures.values())))
    files[f"{FOLDER}/README.md"] = page("README", overview(figures, outcomes[0], ""))
    blocks = overview(figures, outcomes[0], f"{FOLDER}/")
    del blocks["pages"]
    # The section's text has a title, as every document must.
    section = fill("how-fast-it-is", blocks).partition("\n")[2].replace("](../../", "](")
    readme, count = README_SECTION.subn(
        lambda _: f"\n{NOTICE.format('how-fast-it-is')}\n{section}\n", readme
    )
    if count != 1:
        raise Refusal('README.md needs a section "How fast it is", and another one after it.')
    return files | {"README.md": readme}


def figures_of(part: str, outcomes: list[Outcome]) -> Figures:
    """A page may show several suites. The first has the headline."""
    names = distinct(one.words.split()[0] for one in plan.COMMANDS if one.part == part)
    first, *others = (suites.figures(name, rows(outcomes, name)) for name in names)
    for other in others:
        first.groups |= other.groups
        first.tables |= other.tables
        first.verdicts += other.verdicts
    return first


def overview(figures: dict[str, Figures], outcome: Outcome, prefix: str) -> dict[str, str]:
    """What both READMEs show. Links begin with `prefix`."""
    links = {f"{prefix}{part}.md": own for part, own in figures.items()}
    points = [tally(list(figures.values()))]
    points += [f"{own.headline} [Details]({link})" for link, own in links.items() if own.headline]
    points.append(worst_loss(links))
    cells = [
        [
            f"[{title(part)}]({part}.md)",
            *(
                str(sum(group.count(verdict) for group in own.groups.values()))
                if own.groups
                else ""
                for verdict in VERDICTS
            ),
            "{} of {}".format(*goals.score(own.verdicts)) if own.verdicts else "",
        ]
        for part, own in figures.items()
    ]
    origin = outcome.origin
    return {
        "headlines": "\n".join(wrap(point, "- ") for point in points if point),
        "plot": f"![Magpie's ratio to its peers in every comparison]({prefix}overview.svg)",
        "pages": str(Table(["Page", "Wins", "Level", "Losses", "Goals met"], cells)),
        "origin": wrap(
            f"All figures are from commit `{origin.commit}` (version {origin.version}), on "
            f"{origin.machine.split(' (family')[0]}."
        ),
    }


def worst_loss(pages: dict[str, Figures]) -> str:
    """The keys are the links to the pages, or empty."""
    losses = [
        (row.ratio or 0, link, group.title, row)
        for link, own in pages.items()
        for group in own.groups.values()
        for row in group.rows
        if row.verdict == "loss"
    ]
    if not losses:
        return ""
    ratio, link, where, row = min(losses, key=lambda loss: loss[0])
    own, other = centre(row.of()), centre(row.of(row.peer))
    unit, _, statistic = row.unit.partition(", ")
    return (
        f"The worst loss, with a ratio of {number(ratio)}, is *{row.name}* in "
        f"{f'[{where}]({link})' if link else f'*{where}*'}. "
        f"Magpie's {statistic or 'figure'} is {own} {unit}, "
        f"and that of `{row.peer}` is {other}."
    )


def setting(outcomes: list[Outcome]) -> str:
    """Where a page's results come from."""
    if not outcomes:
        return "This page is not measured."
    origin = outcomes[0].origin
    peers = {name: version for outcome in outcomes for name, version in outcome.peers.items()}
    cells = [["Magpie", f"{origin.version}, commit `{origin.commit}`"], ["Machine", origin.machine]]
    cells += [[name, f"`{version}`"] for name, version in peers.items()]
    cells.append(["Rounds", str(max(outcome.round for outcome in outcomes))])
    cores = max(outcome.other_cores for outcome in outcomes)
    cells.append(["Other programs", f"used at most {cores:.2f} cores meanwhile"])
    cells += [
        ["Repeated", f"round {outcome.round}, after `{re.sub('[`|]', ' ', failure)}`"]
        for outcome in outcomes
        for failure in outcome.failures
    ]
    commands = (
        " \\\n        ".join(
            textwrap.wrap(f"magpie-bench {' '.join(outcome.arguments)}", 90, break_on_hyphens=False)
        )
        for outcome in outcomes
        if outcome.round == 1
    )
    text = "\n".join(f"    {command}" for command in commands)
    return f"{Table(['Setting', 'Value'], cells, texts=2)}\n\nThe first round runs:\n\n{text}"


def title(name: str) -> str:
    return (TEXTS / f"{name}.md").read_text().partition("\n")[0].removeprefix("# ")


def page(name: str, blocks: dict[str, str]) -> str:
    heading, _, rest = fill(name, blocks).partition("\n")
    # A text's links hold where it lies, so that Tidy can check them.
    return f"{heading}\n\n{NOTICE.format(name)}\n{rest}".replace("](../../docs/", "](../")


def fill(name: str, blocks: dict[str, str]) -> str:
    """Replaces each `{{key}}`. A text may not leave out a block, which might hold a loss."""
    text, pattern = (TEXTS / f"{name}.md").read_text(), re.compile(r"\{\{(.*?)\}\}")
    if odd := set(pattern.findall(text)) ^ blocks.keys():
        raise Refusal(f"Benchmarks/pages/{name}.md and its figures disagree on: {sorted(odd)}")
    return pattern.sub(lambda found: blocks[found[1]], text)


def wrap(text: str, mark: str = "") -> str:
    return textwrap.fill(
        " ".join(text.split()),
        100,
        initial_indent=mark,
        subsequent_indent=" " * len(mark),
        break_long_words=False,
        break_on_hyphens=False,
    )
