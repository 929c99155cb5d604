"""What magpie-bench prints. Benchmarks/pages/README.md describes the lines."""

import json
from dataclasses import dataclass, field
from typing import Any, NamedTuple

Line = dict[str, Any]


class Refusal(Exception):
    """Ends the program with a message that says what to do."""


class Record(NamedTuple):
    """One figure of one engine in one round."""

    suite: str
    workload: str
    engine: str
    round: int
    metric: str
    unit: str
    value: float


@dataclass
class Output:
    """The lines of one run of a suite."""

    records: list[Record] = field(default_factory=list)
    # Versions, settings, the machine, and peers that were missing.
    notes: list[str] = field(default_factory=list)
    versions: dict[str, str] = field(default_factory=dict)

    def add(self, line: Line) -> None:
        if "version" in line:
            self.versions[line["engine"]] = line["version"]
            parts = filter(None, (line["version"], line["note"]))
            self.notes.append(f"{line['engine']}: {'; '.join(parts)}.")
        elif "note" in line:
            self.notes.append(line["note"])
        # Goals are judged anew, by today's list.
        elif "goal" not in line:
            self.records.append(Record(**line | {"value": float(line["value"])}))


def parse(text: str, source: str) -> Output:
    """A line that cannot be read is an error, since it might hold a loss."""
    output = Output()
    for number, line in enumerate(text.splitlines(), 1):
        try:
            output.add(json.loads(line))
        except (ValueError, TypeError, KeyError) as error:
            advice = "run that benchmark again with --json"
            raise Refusal(f"{source}:{number} is no result; {advice}") from error
    return output
