"""The command line. magpie-bench has the help, and calls this with the lines of its results."""

import argparse
import json
import sys
from pathlib import Path

from . import goals, views
from .figures import collect
from .records import Refusal, parse

STORES = ("storage", "search", "presence", "blobs")


def show(options: argparse.Namespace) -> None:
    text = options.path.read_text()
    output = parse(text, str(options.path))
    if options.html or options.plot:
        view = views.run(options.command, output, is_brief=False)
        for path, content in ((options.html, view.html()), (options.plot, "".join(view.pictures))):
            if path:
                path.write_text(content)
    if not options.json:
        return print(views.run(options.command, output, is_brief=True).text())
    print(text, end="")
    for one in goals.judge(options.command, collect(output.records)):
        if one.is_met is not None:
            line = {"workload": one.name, "goal": one.bound, "reached": one.figure}
            print(json.dumps(line | {"isReached": one.is_met}, ensure_ascii=False))


def overview(folder: Path) -> None:
    paths = {store: folder / f"{store}.jsonl" for store in STORES}
    outputs = {s: parse(p.read_text() if p.exists() else "", str(p)) for s, p in paths.items()}
    if not any(output.records for output in outputs.values()):
        raise Refusal(f"{folder} has no results; make them with: Tools/bench all {folder}")
    view = views.overview(outputs)
    for kind, text in (
        ("html", view.html()),
        ("svg", view.pictures[0]),
        ("md", view.text() + "\n"),
    ):
        (folder / f"overview.{kind}").write_text(text)
    print(view.text())


if __name__ == "__main__":
    parser = argparse.ArgumentParser("python3 -m Benchmarks.report")
    parser.add_argument("command", help="a suite, or overview")
    parser.add_argument("path", type=Path, help="what it printed with --json, or a folder of those")
    parser.add_argument("--json", action="store_true")
    parser.add_argument("--html", type=Path)
    parser.add_argument("--plot", type=Path)
    arguments = parser.parse_args()
    try:
        overview(arguments.path) if arguments.command == "overview" else show(arguments)
    except (Refusal, OSError) as error:
        sys.exit(str(error))
