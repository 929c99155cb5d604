"""The saved results: a gzipped file for each part, with a line of JSON for each step."""

import gzip
import json
import re
from dataclasses import asdict, dataclass
from pathlib import Path
from statistics import median

from ..figures import Row, collect, distinct
from ..records import Line, Output, Record, Refusal
from .plan import Step


@dataclass(frozen=True)
class Origin:
    """What was measured, and where."""

    version: str
    # The last commit that changed the measured code, and a hash of that code.
    commit: str
    code: str
    machine: str


@dataclass(frozen=True)
class Outcome:
    """What one step gave."""

    command: str
    round: int
    arguments: list[str]
    origin: Origin
    peers: dict[str, str]
    seconds: float
    # The cores that other programs kept busy meanwhile.
    other_cores: float
    # Why earlier attempts at this step do not count.
    failures: list[str]
    # What magpie-bench printed.
    lines: list[Line]


class Results:
    """The results in one folder."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.parts = {
            path.name.split(".")[0]: read(path) for path in sorted(folder.glob("*.jsonl.gz"))
        }

    def has(self, step: Step) -> bool:
        """Another seed gives a result of the same sizes, so it counts too."""

        def sizes(arguments: list[str]) -> str:
            return re.sub(r" --seed \d+", "", " ".join(arguments))

        return any(
            (outcome.command, outcome.round, sizes(outcome.arguments))
            == (step.command.name, step.round, sizes(step.arguments))
            for outcome in self.parts.get(step.command.part, [])
        )

    def add(self, part: str, outcome: Outcome) -> None:
        """Saves an outcome in place of any earlier one of its step."""
        outcomes = [
            other
            for other in self.parts.get(part, [])
            if (other.command, other.round) != (outcome.command, outcome.round)
        ]
        for other in outcomes:
            for peer in other.peers.keys() & outcome.peers.keys():
                if other.peers[peer] != outcome.peers[peer]:
                    raise Refusal(
                        f"{part} began with {peer} {other.peers[peer]}, and this is "
                        f"{outcome.peers[peer]}. Measure it again with --redo {part}."
                    )
        self.parts[part] = [*outcomes, outcome]
        text = "".join(json.dumps(asdict(one)) + "\n" for one in self.parts[part])
        self.folder.mkdir(parents=True, exist_ok=True)
        # An interruption must not leave half a file.
        unfinished = self.folder / "unfinished"
        unfinished.write_bytes(gzip.compress(text.encode(), mtime=0))
        unfinished.replace(self.folder / f"{part}.jsonl.gz")

    def require_origin(self, origin: Origin) -> None:
        """Refuses results of other code or of another machine."""
        for part, outcomes in self.parts.items():
            for saved in (outcome.origin for outcome in outcomes):
                if saved.code != origin.code:
                    other = f"other code, that of commit {saved.commit} and not {origin.commit}"
                elif saved.machine != origin.machine:
                    other = f"another machine:\n  {saved.machine}\nand not\n  {origin.machine}"
                else:
                    continue
                raise Refusal(
                    f"The results of {part} are from {other}.\nResults are never mixed. "
                    "To measure everything again: Tools/bench publish --redo all"
                )


def read(path: Path) -> list[Outcome]:
    try:
        lines = map(json.loads, gzip.decompress(path.read_bytes()).splitlines())
        return [Outcome(**{**line, "origin": Origin(**line["origin"])}) for line in lines]
    except (OSError, EOFError, ValueError, TypeError, KeyError) as error:
        raise Refusal(f"{path} cannot be read ({error}). Restore it, or delete it.") from error


def rows(outcomes: list[Outcome], suite: str) -> list[Row]:
    return collect(joined(outcomes, suite).records)


def joined(outcomes: list[Outcome], suite: str) -> Output:
    """The steps as one run. A step is a round; if it has rounds of its own, their median counts."""
    whole = Output()
    for outcome in (one for one in outcomes if one.arguments[0] == suite):
        output = Output()
        for line in outcome.lines:
            output.add(line)
        whole.notes = distinct(whole.notes + output.notes)
        whole.records += [
            Record(suite, row.workload, engine, outcome.round, row.metric, row.unit, median(values))
            for row in collect(output.records)
            for engine, values in row.engines.items()
        ]
    return whole
