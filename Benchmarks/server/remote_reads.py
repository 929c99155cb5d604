#!/usr/bin/env python3
"""Whether a read of a remote shard waits for the apply lanes of the nodes that it passes.

Two equal clusters of four nodes have `--learners off`. Old pages of one conversation are read from
the first, one at a time: through a node that holds its shard, and through one that lacks it.
Meanwhile messages go to nobody, to the second cluster, or to the first. The last two cases take
the same processor time, and only in the last are the reader's apply lanes busy.

    .venv-outside/bin/python Benchmarks/server/remote_reads.py
    .venv-outside/bin/python Benchmarks/server/remote_reads.py --rate 2000 --seconds 5
"""

import argparse
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import outside_path  # noqa: F401
from keeping import Chat, admin
from rooms import Member
from servers import BINARIES, wait_until
from spread import await_spread
from zones import ZoneNode, Zones


def start(zones: Zones) -> list[ZoneNode]:
    """Four nodes whose rows are spread, and stay where they are."""
    zones.folder.mkdir()
    for number in range(1, 5):
        zones.enlist(number).settings |= {"shards": 4, "memory": 256, "passwordHashing": "weak"}
    zones.start()
    admin(zones.nodes[0], "placement", "set", "--learners", "off")
    await_spread(zones.nodes[0].operator, [node.site for node in zones.nodes])
    admin(zones.nodes[0], "plan", "pause")
    return zones.nodes


@contextmanager
def writing(nodes: list[ZoneNode], rate: int, tag: str) -> Iterator[None]:
    """Meanwhile, a cluster takes so many messages a second."""

    def applied() -> int:
        return sum(int(shard["applied"]) for shard in nodes[0].ask("shards"))

    urls, before = ",".join(node.site.url for node in nodes), applied()
    command = [str(BINARIES / "magpie-load"), "chat", "--url", urls, "--rate", str(rate)]
    command += ["--seconds", "600", "--members", "2", "--encoding", "proto", "--tag", tag]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
        try:
            wait_until(lambda: applied() > before + 1_000, "messages flow", 60)
            yield
            assert load.poll() is None, "magpie-load has ended"
        finally:
            load.kill()


def measure(readers: list[Member], room: str, seconds: float) -> str:
    """The median and the 99th percentile of each reader, who take turns."""
    times: list[list[float]] = [[] for _ in readers]
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for reader, taken in zip(readers, times, strict=True):
            begun = time.monotonic()
            reader.get(f"/v1/conversations/{room}/entries?before=150&limit=50")
            taken.append((time.monotonic() - begun) * 1_000)
    cuts = [statistics.quantiles(taken, n=100) for taken in times]
    return "".join(f"{cut[49]:9.2f}{cut[98]:9.2f}" for cut in cuts)


def main() -> None:
    """Prints a line for each case and round."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--rate", type=int, default=4_000, help="messages a second")
    parser.add_argument("--seconds", type=float, default=8, help="of each measurement")
    options = parser.parse_args()
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="magpie-reads-")))
        own, other = (start(stack.enter_context(closing(Zones(folder / n)))) for n in "ab")
        chat = Chat(own[0].site)
        for _ in range(300):
            chat.write(own[0].site)
        slot = int(chat.room.replace("-", ""), 16) >> 114
        [voters] = [
            shard["voters"]
            for shard in own[0].ask("shards")[1:]
            if shard["kind"] == "conversations" and shard["slots"][0] <= slot <= shard["slots"][1]
        ]
        [outsider] = [node for node in own if node.number not in voters]
        readers = [chat.ben.at(node.site) for node in (own[voters[0] - 1], outsider)]
        print("milliseconds      holder: p50, p99  outsider: p50, p99")
        for turn in range(3):
            print(f"no messages    {measure(readers, chat.room, options.seconds)}")
            for name, nodes in (("other cluster", other), ("same cluster", own)):
                with writing(nodes, options.rate, f"round-{turn}"):
                    print(f"{name:15}{measure(readers, chat.room, options.seconds)}", flush=True)


if __name__ == "__main__":
    main()
