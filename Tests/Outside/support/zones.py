"""A cluster whose nodes have labels, and whose configuration files change as the manual says."""

import json
import re
import secrets
import shutil
import threading
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from keeping import Chat, admin
from nodes import Node
from rooms import Caller
from servers import wait_until

PATIENCE_SECONDS = 120


class ZoneNode(Node):
    """A node with labels. It keeps the machine's clock."""

    def __init__(self, folder: Path, number: int, **labels: object) -> None:
        super().__init__(folder, number)
        self.labels, self.has_real_clock = labels, True
        self.peer = f"127.0.0.1:{self.peer_port}"
        self.settings["backups"] = "off"

    @property
    def addresses(self) -> list[str]:
        """The options that name it to add-node and replace-node."""
        return ["--node", str(self.number), "--peer", self.peer, "--node-url", self.site.url]

    def stop(self) -> None:
        """As systemctl stop."""
        assert self.process
        self.process.terminate()
        assert self.process.wait(60) == 0
        self.process = None

    @property
    def operator(self) -> Caller:
        """Whoever has its operator token."""
        return Caller(self.site, (self.data / "operator-token").read_text().strip())

    def ask(self, topic: str) -> Any:
        """Its list of "nodes" or "shards"."""
        return self.read(f"/admin/{topic}")[topic]

    def plan(self, *options: str) -> Any:
        """What `magpie admin plan` says there."""
        return json.loads(admin(self, "plan", "--json", *options))

    def metric(self, name: str) -> list[float]:
        """The values of a metric, one for each set of labels."""
        text = self.site.call("GET", "/metrics").body.decode()
        return [float(value) for value in re.findall(rf"(?m)^{name}(?:{{.*}})? (\S+)$", text)]


class Zones:
    """The nodes that the configuration files list."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.nodes: list[ZoneNode] = []
        self._made: list[ZoneNode] = []

    def enlist(self, number: int, **labels: object) -> ZoneNode:
        """A new machine with an empty disk, which all files now list."""
        machine = self.folder / f"machine-{len(self._made) + 1}"
        machine.mkdir()
        node = ZoneNode(machine, number, **labels)
        self._made.append(node)
        self.nodes.append(node)
        self.configure()
        return node

    def delist(self, *gone: ZoneNode) -> None:
        """Deletes nodes from all files."""
        self.nodes = [node for node in self.nodes if node not in gone]
        self.configure()

    def configure(self) -> None:
        """Gives each node the present list, for its next start."""
        members = [
            {"number": node.number, "peer": node.peer, "url": node.site.url, **node.labels}
            for node in self.nodes
        ]
        for node in self.nodes:
            node.settings["cluster"] = {"name": "test", "number": node.number, "nodes": members}

    def found(self, count: int) -> list[ZoneNode]:
        """Starts a cluster whose nodes are dealt out to the zones eu-1 to eu-3."""
        for index in range(count):
            self.enlist(index + 1, region="eu", zone=f"eu-{index % 3 + 1}")
        self.start()
        return list(self.nodes)

    def start(self) -> None:
        """Starts the nodes that do not run, and waits until each knows that all serve."""
        for node in self.nodes:
            if not node.process:
                node.start()
        for node in self.nodes:
            node.await_ready()
        for node in self.nodes:
            node.await_acquainted()

    def settle(self) -> list[int]:
        """Waits until every node's shards are as the plan wants them, and returns the voters."""
        numbers = sorted(node.number for node in self.nodes)
        seen: dict[str, Any] = {}

        def is_settled() -> bool:
            plan = seen["plan"] = self.nodes[0].plan()
            seen["shards"] = [shard for node in self.nodes for shard in node.ask("shards")]
            return not plan["steps"] and all(
                sorted(shard["voters"]) == plan["voters"]
                and sorted(shard["voters"] + shard["learners"]) == numbers
                and shard["leader"] == plan["leaders"][shard["shard"]]
                for shard in seen["shards"]
            )

        try:
            wait_until(is_settled, "the plan is carried out", PATIENCE_SECONDS)
        except AssertionError as error:
            error.add_note(str(seen))
            raise
        return list(seen["plan"]["voters"])

    def close(self) -> None:
        """Ends all nodes, also those that are no longer listed."""
        for node in self._made:
            node.kill()
            shutil.rmtree(node.data, ignore_errors=True)


@contextmanager
def meanwhile(step: Callable[[], None]) -> Iterator[None]:
    """Repeats a step in another thread, up to ten times a second."""
    over = threading.Event()

    def repeat() -> None:
        step()
        while not over.wait(0.1):
            step()

    with ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield
        finally:
            over.set()
        repeating.result()


def send(chat: Chat, node: Node, *, is_restarting: bool = False) -> None:
    """Sends a message as clients do: again with the same cid while a shard has no leader."""
    body = {"cid": str(uuid.uuid4()), "text": secrets.token_hex(8)}

    def is_sent() -> bool:
        path = f"/v1/conversations/{chat.room}/entries"
        try:
            answer = node.site.call("POST", path, body, token=chat.ada.token)
        except ConnectionError:
            if is_restarting:
                return False
            raise
        assert answer.status in (200, 201, 503, 504), answer
        return answer.status < 300

    wait_until(is_sent, "a message is acknowledged")
    chat.sent[body["text"]] = None
