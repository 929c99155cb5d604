"""Fills the texts of Benchmarks/pages with the figures of the saved results."""

import re
import textwrap
from collections import Counter
from pathlib import Path

from .. import plots, suites
from ..figures import VERDICTS, Table, distinct
from ..records import Refusal
from ..suites import Figures, groups
from . import headlines, plan, tables
from .results import Outcome, Results, rows

TEXTS = Path(__file__).parents[2] / "pages"
FOLDER = "docs/benchmarks"
NOTICE = "<!-- Made by `Tools/bench draw`. Edit the text in Benchmarks/pages/{}.md. -->"
VERSION = re.compile(r"\d+(\.\d+)+")
README_SECTION = re.compile(r"(?<=^## How fast it is\n).*?(?=^## )", re.MULTILINE | re.DOTALL)


def draw(results: Results, readme: str) -> dict[str, str]:
    """The content of each page and plot by its path, and that of the project's README."""
    outcomes = [outcome for own in results.parts.values() for outcome in own]
    results.require_origin(outcomes[0].origin)
    figures = {part: figures_of(part, results.parts.get(part, [])) for part in plan.PARTS}
    files = {
        f"{FOLDER}/{part}.md": page(
            part, tables.blocks(own) | {"setting": setting(results.parts.get(part, []))}
        )
        for part, own in figures.items()
    }
    measured = [group for group in groups(list(figures.values())) if group.rows]
    files[f"{FOLDER}/overview.svg"] = plots.overview(measured)
    origin = outcomes[0].origin
    commit = f"commit `{origin.commit}` (version {origin.version})"
    cores = max(outcome.other_cores for outcome in outcomes)
    machine = f"{origin.machine}. Other programs used at most {cores:.2f} cores meanwhile."
    files[f"{FOLDER}/README.md"] = page(
        "README",
        {
            "origin": wrap(f"All figures are from {commit}, on {machine}"),
            "plot": "![Magpie's ratio to its peers in every comparison](overview.svg)",
            "pages": str(contents(figures)),
        },
    )
    points = [*headlines.ratios(outcomes, FOLDER), headlines.worst_loss(figures, FOLDER)]
    blocks = {
        "headlines": "\n".join(wrap(point, "- ") for point in points if point),
        "origin": wrap(f"The figures are from {commit}, on {origin.machine.split(' (family')[0]}."),
    }
    # The section's text has a title, as every document must.
    section = fill("how-fast-it-is", blocks).partition("\n")[2].replace("](../../", "](")
    readme, count = README_SECTION.subn(
        lambda _: f"\n{NOTICE.format('how-fast-it-is')}\n{section}\n", readme
    )
    if count != 1:
        raise Refusal('README.md needs a section "How fast it is", and another one after it.')
    return files | {"README.md": readme}


def figures_of(part: str, outcomes: list[Outcome]) -> Figures:
    """A page may show several suites."""
    names = distinct(one.words.split()[0] for one in plan.COMMANDS if one.part == part)
    first, *others = (suites.figures(name, rows(outcomes, name)) for name in names)
    for other in others:
        first.groups |= other.groups
        first.tables |= other.tables
        first.sizes |= other.sizes
        first.verdicts += other.verdicts
    return first


def contents(figures: dict[str, Figures]) -> Table:
    """The pages, each with the count of its verdicts."""
    cells = [
        [f"[{title(part)}]({part}.md)"]
        + [
            str(sum(group.count(verdict) for group in own.groups.values())) if own.groups else ""
            for verdict in VERDICTS
        ]
        for part, own in figures.items()
    ]
    return Table(["Page", "Wins", "Ties", "Losses"], cells)


def setting(outcomes: list[Outcome]) -> str:
    """The peers' versions, the commands of a page with their rounds, and which were repeated."""
    if not outcomes:
        return "This page is not measured."
    peers = distinct(
        f"{headlines.program(name)} {found[0] if (found := VERSION.search(version)) else version}"
        for outcome in outcomes
        for name, version in outcome.peers.items()
    )
    sentences = [f"Versions: {', '.join(peers)}."] * bool(peers)
    sentences += [
        f"Round {outcome.round} was repeated after `{failure.replace('`', ' ')}`."
        for outcome in outcomes
        for failure in outcome.failures
    ]
    sentences.append("The first round runs:")
    rounds = Counter(outcome.command for outcome in outcomes)
    commands = (
        " \\\n        ".join(
            textwrap.wrap(f"magpie-bench {' '.join(outcome.arguments)}", 80, break_on_hyphens=False)
        )
        + f"    # {rounds[outcome.command]} round{'s' * (rounds[outcome.command] > 1)}"
        for outcome in outcomes
        if outcome.round == 1
    )
    text = "\n".join(f"    {command}" for command in commands)
    return f"{wrap(' '.join(sentences))}\n\n{text}"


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
    # An empty block leaves no gap.
    return re.sub(r"\n{3,}", "\n\n", pattern.sub(lambda found: blocks[found[1]], text))


def wrap(text: str, mark: str = "") -> str:
    return textwrap.fill(
        " ".join(text.split()),
        100,
        initial_indent=mark,
        subsequent_indent=" " * len(mark),
        break_long_words=False,
        break_on_hyphens=False,
    )
