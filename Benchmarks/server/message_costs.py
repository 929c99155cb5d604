#!/usr/bin/env python3
"""Compares the processor time for a message with that of another build, on one node and on three.

The two programs take turns, each time on new data. 100 connected users write to 40 groups of five
at a fixed rate. The time is that of all nodes, from before the users sign up until two seconds
after the last message, so it includes indexing. Build both programs with Tools/build.
With --bots, this build also has so many connected bots, each in a group of its own.
Exit code 1: a ratio of the medians is above 1.05.

    .venv-outside/bin/python Benchmarks/server/message_costs.py ../earlier/.build/release/magpie
    .venv-outside/bin/python Benchmarks/server/message_costs.py ../earlier/magpie --nodes 1 --runs 9 --bots 50
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path

import outside_path  # noqa: F401
from bots import Bot
from rooms import Caller, Member
from servers import BINARIES, processor_seconds
from zones import ZoneNode, Zones

RATIO_MAX = 1.05


def connect_bots(count: int, nodes: list[ZoneNode], stack: ExitStack) -> None:
    """Deals bots out to the nodes, where each has had its first event."""
    token = (nodes[0].data / "operator-token").read_text().strip()
    owner = Member(nodes[0].site)
    for number in range(count):
        bot = Bot(Caller(nodes[number % len(nodes)].site, token))
        owner.say(owner.group(bot), "hello")
        stack.enter_context(bot.listen()).await_text("hello")


def microseconds(program: Path, count: int, plan: argparse.Namespace) -> float:
    """What a message costs `count` new nodes of a program."""
    with (
        tempfile.TemporaryDirectory() as folder,
        closing(Zones(Path(folder))) as zones,
        ExitStack() as sockets,
    ):
        nodes = [zones.enlist(number + 1) for number in range(count)]
        for node in nodes:
            node.program = program
            node.settings |= {"memory": 512, "passwordHashing": "weak"}
            if count == 1:
                del node.settings["cluster"]
        zones.start()
        if plan.bots and program != plan.other:
            connect_bots(plan.bots, nodes, sockets)

        def spent() -> float:
            return sum(processor_seconds(node.process) for node in nodes if node.process)

        command = [str(BINARIES / "magpie-load"), "chat", "--json", "--users=100"]
        command += ["--url", ",".join(node.site.url for node in nodes), "--conversations=40"]
        command += [f"--rate={plan.rate}", f"--seconds={plan.seconds}"]
        before = spent()
        load = subprocess.run(command, capture_output=True, text=True, check=False)
        assert load.returncode == 0, load.stderr
        time.sleep(2)
        return (spent() - before) * 1e6 / int(json.loads(load.stdout)["messages"])


def compare(count: int, plan: argparse.Namespace) -> float:
    """Prints one row, and returns its ratio."""
    other: list[float] = []
    own: list[float] = []
    turns = [(plan.other, other), (BINARIES / "magpie", own)]
    for _ in range(plan.runs):
        for program, times in turns:
            times.append(microseconds(program, count, plan))
        turns.reverse()
    ratio = statistics.median(own) / statistics.median(other)
    cells = (f"{statistics.median(t):.0f} ({min(t):.0f} to {max(t):.0f})" for t in (other, own))
    print(f"{count:5}" + "".join(f"{cell:>20}" for cell in cells) + f"{ratio:8.3f}", flush=True)
    return ratio


def main() -> int:
    """Compares the programs at each size."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("other", type=Path, help="the other build's program magpie")
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3])
    parser.add_argument("--runs", type=int, default=5, help="of each program at each size")
    parser.add_argument("--rate", type=int, default=2_000, help="messages a second")
    parser.add_argument("--seconds", type=int, default=10, help="of load in each run")
    parser.add_argument("--bots", type=int, default=0, help="in other conversations")
    plan = parser.parse_args()
    if min(*plan.nodes, plan.runs, plan.rate, plan.seconds) < 1:
        parser.error("all numbers must be at least 1")
    if not plan.other.is_file():
        parser.error(f"there is no program {plan.other}")
    print(f"nodes{'other build, µs':>20}{'this build, µs':>20}   ratio")
    ratios = [compare(count, plan) for count in plan.nodes]
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
