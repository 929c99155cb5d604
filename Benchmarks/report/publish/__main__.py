"""The command line. Tools/bench has the help, and installs and builds before it calls this."""

import argparse
import math
import shutil
import signal
import sys
import time
from pathlib import Path

from .. import views
from ..figures import distinct
from ..records import Refusal
from . import machine, pages, plan
from .measure import Measurement, minutes, say
from .results import Origin, Results, joined

ROOT = Path(__file__).resolve().parents[3]
DISK_GIGABYTES = 8


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("Tools/bench", add_help=False, allow_abbrev=False)
    parser.usage = "see Tools/bench --help"
    commands = parser.add_subparsers(dest="command", required=True)
    publish, draw, show = (
        commands.add_parser(name, usage=parser.usage, add_help=False, allow_abbrev=False)
        for name in ("publish", "draw", "show")
    )
    publish.add_argument("--redo", nargs="+", choices=["all", *plan.PARTS], default=[])
    publish.add_argument("--dry-run", action="store_true")
    publish.add_argument("--programs", type=Path, default=ROOT / ".build/release")
    draw.add_argument("--check", action="store_true")
    show.add_argument("part", choices=plan.PARTS)
    for command in (publish, draw, show):
        command.add_argument("--trial", action="store_true")
    return parser.parse_args()


def publish(options: argparse.Namespace, results: Results, steps: list[plan.Step]) -> None:
    """Measures what has no result yet."""
    redone = plan.PARTS if "all" in options.redo else options.redo
    for part in redone:
        results.parts.pop(part, None)
    commit, code = machine.code(ROOT, must_be_committed=not options.trial)
    description = machine.description(ROOT)
    results.require_origin(Origin("", commit, code, description))
    left = [step for step in steps if not results.has(step)]
    parts = ", ".join(dict.fromkeys(step.command.part for step in left)) or "nothing"
    length = "a trial" if options.trial else minutes(sum(step.command.seconds for step in left))
    print(f"To measure: {parts} ({length}).\nCommit {commit} on {description}.", flush=True)
    if options.dry_run:
        return
    if left and shutil.disk_usage(ROOT).free < DISK_GIGABYTES * 1e9:
        raise Refusal(f"The benchmarks need {DISK_GIGABYTES} GB of free disk in {ROOT}.")
    scratch = ROOT / ".build-results/scratch"
    scratch.mkdir(parents=True, exist_ok=True)
    # These are copies, because a build for tests would replace the programs in the middle.
    for name in ("magpie", "magpie-bench", "magpie-dump"):
        (scratch / name).unlink(missing_ok=True)
        shutil.copy(options.programs / name, scratch)
    origin = Origin(machine.output(scratch / "magpie", "--version"), commit, code, description)
    measurement = Measurement(results, origin, ROOT, scratch / "magpie-bench", scratch)
    if options.trial:
        measurement.other_cores_max = math.inf
    if redone:
        measurement.await_quiet()
    for part in redone:
        (results.folder / f"{part}.jsonl.gz").unlink(missing_ok=True)
    start = time.monotonic()
    if failed := measurement.perform(left):
        raise Refusal(
            f"These steps failed: {'; '.join(map(str, failed))}.\nThe others are saved. The pages "
            "are unchanged. Run the command again without --redo to try only these."
        )
    say(f"Measuring took {minutes(time.monotonic() - start)}.")


def draw(results: Results, steps: list[plan.Step], target: Path, only_checks: bool) -> None:
    """Writes the pages below `target`, or compares them with what it would write."""
    folder = target / pages.FOLDER
    # The pages say "not measured" of a command without any result, but show none in part.
    saved = {(part, one.command) for part, own in results.parts.items() for one in own}
    begun = [step for step in steps if (step.command.part, step.command.name) in saved] or steps
    if missing := [step for step in begun if not results.has(step)]:
        is_drawn = any(pages.NOTICE[:25] in path.read_text() for path in folder.glob("*.md"))
        if only_checks and not is_drawn:
            return print("No page is made from saved results, and these are incomplete.")
        raise Refusal(f"There is no result of {missing[0]}. Run Tools/bench publish.")
    files = {
        target / name: text
        for name, text in pages.draw(results, (ROOT / "README.md").read_text()).items()
    }
    stale = [path for path, text in files.items() if not path.exists() or path.read_text() != text]
    unused = [path for path in folder.glob("*.svg") if path not in files]
    if only_checks and stale + unused:
        names = ", ".join(str(path.relative_to(target)) for path in stale + unused)
        raise Refusal(
            f"These differ from what the saved results give: {names}.\nMake changes to their text "
            "in Benchmarks/pages, and then run Tools/bench draw."
        )
    for path in stale:
        path.write_text(files[path])
    for path in unused:
        path.unlink()
    print(f"The pages in {folder} and {target / 'README.md'} show the saved results.")


def show(results: Results, part: str) -> None:
    """Prints all that is saved of a part, including what its page leaves out."""
    if not (outcomes := results.parts.get(part)):
        raise Refusal(f"There is no result of {part}. Run Tools/bench publish.")
    for suite in distinct(outcome.arguments[0] for outcome in outcomes):
        print(views.run(suite, joined(outcomes, suite), is_brief=False).text())


def main() -> None:
    options = parse()
    target = ROOT / ".build-results/trial" if options.trial else ROOT
    results = Results(target / pages.FOLDER / "results")
    if options.command == "show":
        return show(results, options.part)
    steps = plan.steps(plan.COMMANDS, options.trial)
    if options.command == "publish":
        publish(options, results, steps)
    if not getattr(options, "dry_run", False):
        draw(results, steps, target, getattr(options, "check", False))


if __name__ == "__main__":
    for number in (signal.SIGTERM, signal.SIGHUP):
        # Under nohup, SIGHUP stays ignored.
        if signal.getsignal(number) == signal.SIG_DFL:
            signal.signal(number, signal.default_int_handler)
    try:
        main()
    except Refusal as refusal:
        sys.exit(f"bench: {refusal}")
    except KeyboardInterrupt:
        sys.exit("bench: interrupted. Run the command again without --redo to go on from here.")
