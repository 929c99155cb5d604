"""One soak: the nodes, the threads that load them, the samples, and the checks at the end."""

import csv
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from circle import WEIGHTS, Circle
from gauges import sample, table
from keeping import admin, back_up, magpie
from nodes import Node, Nodes
from relays import metric
from servers import processor_seconds, wait_until
from trend import JUDGED_MINUTES, Quarters, judge

CIRCLES = 6
STEPS_A_SECOND = 7
# The first quarter has this many times the steps. At the usual pace, the caches need half an hour
# to fill, and the second quarter could not serve as the level for the later ones.
FILLING_PACE = 3
SAMPLE_SECONDS = 5
# The run goes on after a failure, since its trend still tells something, but not after so many.
FAULTS_MAX = 10
# A refused frame is repeated each second. This allows one short election, but no outages.
REPEATS_MAX = 5 * CIRCLES


class SoakRun:
    """Three nodes with the least `memory`, whose caches are full after the first quarter."""

    def __init__(self, folder: Path, minutes: int, seed: int) -> None:
        self.folder, self.minutes, self.seed = folder, minutes, seed
        # A nightly backup would load one quarter and not the others.
        self.cluster = Nodes(folder, memory=64, backups="off")
        self.nodes = self.cluster.all
        self.circles: list[Circle] = []
        self.quarters: list[Quarters] = [[[], [], [], []] for _ in self.nodes]
        self.chores: Counter[str] = Counter()
        self.faults: list[str] = []
        self.is_over = threading.Event()
        self.began = 0.0
        self.pushed = [0] * CIRCLES

    def go(self) -> list[str]:
        """Runs to the end, and returns what was wrong."""
        try:
            with self._noting("the run"):
                for node in self.nodes:
                    node.has_real_clock = True
                self.cluster.start()
                sites = [node.site for node in self.nodes]
                self.circles = [Circle(sites, f"{self.seed}/{n}") for n in range(CIRCLES)]
                self._load()
                self._judge()
                self._check()
        finally:
            self.is_over.set()
            for node in self.nodes:
                node.kill()
        for node in self.nodes:
            self._check_log(node)
        return self.faults

    @contextmanager
    def _noting(self, what: str) -> Iterator[None]:
        """Turns a failure into a fault of the run."""
        try:
            yield
        except Exception as error:
            frames = traceback.extract_tb(error.__traceback__)
            calls = [f.name for f in frames if Path(f.filename).parent == Path(__file__).parent]
            cause = " ".join(traceback.format_exception_only(error)).strip()[:2_000]
            self.faults.append(f"{what}, in {' > '.join(calls[1:])}: {cause}")
            print(f"fault: {self.faults[-1]}", flush=True)

    def _schedule(self, seconds: float, first: float = 0) -> Iterator[int]:
        """Yields at fixed times until the run ends. Whoever has fallen behind catches up."""
        turn = 0
        while (due := first + turn * seconds) < self.minutes * 60:
            if self.is_over.wait(self.began + due - time.monotonic()):
                return
            yield turn
            turn += 1

    def _talk(self, circle: Circle) -> None:
        for turn in self._schedule(1 / STEPS_A_SECOND):
            is_first_quarter = turn / STEPS_A_SECOND < self.minutes * 60 / 4
            for _ in range(FILLING_PACE if is_first_quarter else 1):
                with self._noting(f"minute {(time.monotonic() - self.began) / 60:.1f}"):
                    circle.step()

    def _do_chores(self) -> None:
        """In each quarter, every node makes a backup, and the cluster purges erased messages."""
        seconds = self.minutes * 60 / 16
        for turn in self._schedule(seconds, seconds / 2):
            with self._noting("a chore"):
                if turn % 4 < len(self.nodes):
                    back_up(self.nodes[turn % 4], self.folder / "backups")
                    self.chores["backups"] += 1
                else:
                    admin(self.nodes[0], "erasure", "purge")
                    self.chores["purges"] += 1

    def _load(self) -> None:
        jobs: list[Callable[[], None]] = [partial(self._talk, circle) for circle in self.circles]
        threads = [threading.Thread(target=job, daemon=True) for job in [*jobs, self._do_chores]]
        self.began = time.monotonic()
        for thread in threads:
            thread.start()
        with (self.folder / "samples.csv").open("w", buffering=1) as file:
            rows = csv.writer(file)
            for turn in self._schedule(SAMPLE_SECONDS, SAMPLE_SECONDS / 2):
                assert len(self.faults) < FAULTS_MAX, "too many failures"
                seconds = turn * SAMPLE_SECONDS
                samples = [sample(node) for node in self.nodes]
                if turn == 0:
                    rows.writerow(["seconds", "node", *samples[0]])
                for node, quarters, figures in zip(self.nodes, self.quarters, samples):
                    quarters[4 * seconds // (self.minutes * 60)].append(figures)
                    rows.writerow([seconds, node.number, *figures.values()])
                if (seconds + SAMPLE_SECONDS) % 60 == 0:
                    gauges = "; ".join(
                        f"{gauge} " + " ".join(f"{figures[gauge]:.0f}" for figures in samples)
                        for gauge in ("memory, MiB", "descriptors", "threads")
                    )
                    count = sum(len(circle.messages) for circle in self.circles)
                    print(f"minute {seconds // 60 + 1}: {count} messages; {gauges}", flush=True)
                    self._check_pushes(seconds // 60 + 1)
        self.is_over.wait(self.began + self.minutes * 60 - time.monotonic())
        self.is_over.set()
        for thread in threads:
            thread.join()

    def _check_pushes(self, minute: int) -> None:
        """The sockets of each circle have heard of new messages since the last call."""
        before, self.pushed = self.pushed, [c.counts["entries pushed"] for c in self.circles]
        if any(old == new for old, new in zip(before, self.pushed)):
            self.faults.append(f"minute {minute}: a circle's sockets were told of no message")

    def _judge(self) -> None:
        for node, quarters in zip(self.nodes, self.quarters):
            print("\n" + table(f"node {node.number}", quarters))
            if self.minutes >= JUDGED_MINUTES:
                self.faults += [f"node {node.number}: {fault}" for fault in judge(quarters)]
        counts = sum((circle.counts for circle in self.circles), self.chores)
        print("\n" + ", ".join(f"{kind.replace('_', ' ')} {n}" for kind, n in counts.most_common()))
        for kind in [*WEIGHTS, "backups", "purges"]:
            if not counts[kind]:
                self.faults.append(f"this never happened: {kind}")
        if counts["repeats"] > REPEATS_MAX:
            self.faults.append(f"nodes were unavailable for {counts['repeats']} frames")
        nodes = sum(processor_seconds(node.process) for node in self.nodes if node.process)
        print(
            f"processor seconds: nodes {nodes:.0f}, clients {time.process_time():.0f}", flush=True
        )

    def _check(self) -> None:
        for circle in self.circles:
            circle.end_call()
            for tab in circle.tabs:
                tab.close()
        for node in self.nodes:
            with self._noting(f"node {node.number}"):
                node.await_filled(600)
                for circle in self.circles:
                    circle.check(node.site)
                if self.minutes >= JUDGED_MINUTES:
                    self._check_reclaimed(node)
        with self._noting("the backups"):
            magpie("backup", "verify", self.folder / "backups")
        for circle in self.circles:
            wait_until(circle.silent.are_closed, "the nodes close silent connections", 600)
        for node in self.nodes:
            wait_until(partial(self._has_no_sessions, node), "all sessions end", 600)
            # A client that vanishes keeps its place at the relay for at most ten minutes.
            if self.minutes >= JUDGED_MINUTES:
                wait_until(partial(self._has_no_calls, node), "all places at the relay end", 700)
        for node in self.nodes:
            assert node.process
            node.process.terminate()
            assert node.process.wait(600) == 0, f"node {node.number} did not stop cleanly"

    @staticmethod
    def _has_no_sessions(node: Node) -> bool:
        return bool(node.site.call("GET", "/status").json()["sockets"] == 0)

    @staticmethod
    def _has_no_calls(node: Node) -> bool:
        return metric(node.site, "call_allocations") == 0

    def _check_reclaimed(self, node: Node) -> None:
        """A file that was erased in the first minutes has left the disk, and a living one not."""
        circle = self.circles[0]
        assert node.holds(circle.with_files[-1].file_start), "a living file is not on the disk"
        assert not node.holds(circle.messages[0].file_start), "an erased file is still on the disk"

    def _check_log(self, node: Node) -> None:
        """Warnings are no faults, since a busy machine causes some, but the last are shown."""
        lines = node.log.read_text(errors="replace").splitlines() if node.log.exists() else []
        lines = [line for line in lines if not line.startswith("ready ")]
        warnings = [line for line in lines if line.split()[1:2] == ["warning"]]
        errors = [line for line in lines if line.split()[1:2] not in (["notice"], ["warning"])]
        for line in warnings[-5:]:
            print(f"node {node.number}: {line}")
        if errors:
            self.faults.append(
                f"node {node.number} logged {len(errors)} errors, first: {errors[0]}"
            )
