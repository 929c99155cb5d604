"""Runs the steps that have no result yet, and saves each result at once."""

import json
import math
import os
import re
import shutil
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from ..records import Refusal, parse
from . import machine
from .plan import Step
from .results import Origin, Outcome, Results

ATTEMPTS = 3
REPORT_SECONDS = 30


class StepFailure(Exception):
    """An attempt that gave no result, or one that must not count."""


@dataclass
class Measurement:
    """A run of many steps."""

    results: Results
    origin: Origin
    # The checkout, in which magpie-bench runs.
    root: Path
    program: Path
    # Holds the servers' data, and the output of each failed attempt.
    scratch: Path
    # Other programs may keep so many cores busy.
    other_cores_max: float = 0.2
    # So long it waits for a busy machine to calm down.
    patience_seconds: float = 180

    def perform(self, steps: list[Step]) -> list[Step]:
        """Returns the steps that failed in every attempt. The others go on without them."""
        failed = []
        for number, step in enumerate(steps):
            later = sum(map(self.estimate, steps[number + 1 :]))
            title, failures = f"[{number + 1}/{len(steps)}] {step}", list[str]()
            while len(failures) < ATTEMPTS:
                self.await_quiet()
                try:
                    self.results.add(step.command.part, self.attempt(step, title, later, failures))
                    break
                except StepFailure as failure:
                    failures.append(self.without_paths(str(failure)))
                    name = re.sub(r"\W+", "-", f"{step} {len(failures)}")
                    log = (self.scratch / "errors").replace(self.scratch / f"{name}.log")
                    say(f"{title} FAILED: {failure}\nIts output is in {log}")
            else:
                failed.append(step)
        return failed

    def await_quiet(self) -> None:
        if self.other_cores_max == math.inf:
            return
        # An earlier step's files would otherwise be written during this one.
        os.sync()
        deadline = time.monotonic() + self.patience_seconds
        is_first = True
        while self.other_cores_max < (cores := machine.busy_cores()):
            if time.monotonic() > deadline:
                raise Refusal(
                    f"The machine is busy: other programs use {cores:.1f} cores. Stop them, and "
                    "run Tools/bench publish, which goes on from here."
                )
            if is_first:
                say(f"Other programs use {cores:.1f} cores. Waiting for them to end.")
            is_first = False

    def estimate(self, step: Step) -> float:
        """The seconds that a step will take, by an earlier round if there is one."""
        outcomes = self.results.parts.get(step.command.part, [])
        taken = [outcome.seconds for outcome in outcomes if outcome.command == step.command.name]
        return taken[-1] if taken else step.command.seconds

    def attempt(self, step: Step, title: str, later: float, failures: list[str]) -> Outcome:
        others, start = machine.seconds_of_others(), time.monotonic()
        text = self.without_paths(self.run(step, title, later))
        seconds = time.monotonic() - start
        cores = max(0, machine.seconds_of_others() - others) / seconds
        if cores > self.other_cores_max:
            raise StepFailure(f"other programs used {cores:.1f} cores meanwhile")
        versions = parse(text, str(step)).versions
        peers = {name: versions.get(name, "") for name in step.command.peers}
        if missing := [name for name, version in peers.items() if not version]:
            raise StepFailure(f"it ran without {', '.join(missing)}")
        return Outcome(
            step.command.name,
            step.round,
            step.arguments,
            self.origin,
            peers,
            round(seconds, 1),
            round(cores, 2),
            failures,
            [line for line in map(json.loads, text.splitlines()) if "goal" not in line],
        )

    def run(self, step: Step, title: str, later: float) -> str:
        """Runs magpie-bench and returns what it printed. Its servers end when it does."""
        data, printed, errors = (self.scratch / name for name in ("data", "printed", "errors"))
        shutil.rmtree(data, ignore_errors=True)
        data.mkdir(parents=True)
        words = [str(self.program), *step.arguments, "--json"]
        # These two do not look at TMPDIR.
        if step.arguments[0] in ("storage", "search"):
            words += ["--data", str(data)]
        with printed.open("w") as out, errors.open("w") as error:
            environment = {**os.environ, "TMPDIR": str(data)}
            process = subprocess.Popen(
                words, cwd=self.root, env=environment, stdout=out, stderr=error
            )
        try:
            for waited in range(0, 600 + 5 * step.command.seconds, REPORT_SECONDS):
                left = later + max(0, self.estimate(step) - waited)
                doing = re.sub(r"^\[.*?\] |, about .* left$", "", last_line(errors))
                say(f"{title}; {minutes(left)} left in all{f' ({doing})' if doing else ''}")
                try:
                    if process.wait(REPORT_SECONDS) == 0:
                        return printed.read_text()
                except subprocess.TimeoutExpired:
                    continue
                raise StepFailure(f"exit code {process.returncode}: {last_line(errors)}")
            raise StepFailure(f"it did not end, and last said: {last_line(errors)}")
        finally:
            process.kill()
            process.wait()
            shutil.rmtree(data, ignore_errors=True)

    def without_paths(self, text: str) -> str:
        return text.replace(f"{self.scratch}/", "").replace(f"{self.root}/", "")


def last_line(path: Path) -> str:
    return path.read_text(errors="replace").strip().rpartition("\n")[2][:300]


def minutes(seconds: float) -> str:
    return f"about {max(1, round(seconds / 60))} min"


def say(text: str) -> None:
    print(f"{time.strftime('%T')}  {text}", file=sys.stderr, flush=True)
