"""Servers that become a cluster by invitations, on loopback ports."""

import json
import shutil
import subprocess
from pathlib import Path

from keeping import ENVIRONMENT, Word, await_log, magpie
from servers import BINARIES
from zones import ZoneNode


class JoinedNode(ZoneNode):
    """A machine that starts as a single server, or by `magpie join`."""

    def __init__(self, folder: Path, number: int) -> None:
        folder.mkdir()
        super().__init__(folder, number)
        self.settings["passwordHashing"] = "weak"

    def options(self) -> list[Word]:
        """What `magpie join` is told about this machine."""
        addresses = ["--peer", self.peer, "--listen", f"127.0.0.1:{self.port}"]
        return ["--data", self.data, *addresses, "--memory", "64", "--backups", "off"]

    def _run(self, *words: Word) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [BINARIES / "magpie", *words],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=ENVIRONMENT | self.variables,
            )

    def begin_join(self, command: list[str], *more: str) -> None:
        """Runs an invitation's command, without waiting."""
        self._run(*command, *self.options(), *more)

    def join(self, command: list[str], *more: str) -> None:
        """Runs an invitation's command until it says that the node has joined."""
        self.begin_join(command, *more)
        try:
            await_log(self, "has joined, and serves")
        except AssertionError as error:
            error.add_note(self.log.read_text()[-3000:])
            raise

    def refusal(self, command: list[str], *more: str) -> str:
        """What a join says that must fail."""
        return magpie(*command, *self.options(), *more, status=1)

    def start(self, *options: str) -> None:
        """Starts it with the settings that its join has written, if there was one."""
        file = self.data / "magpie.yaml"
        if not file.exists():
            file = self.data.with_suffix(".json")
            file.write_text(json.dumps(self.settings))
        self._run("serve", "--config", file, *options)


def invite(node: ZoneNode, *options: str) -> tuple[list[str], str]:
    """The words of a new invitation's command, and its name."""
    said = magpie("admin", "invite-node", "--json", "--data", node.data, *options)
    answer = json.loads(said.splitlines()[-1])
    return answer["command"].split()[1:], answer["name"]


class Joiners:
    """Makes machines, and ends them."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.made: list[JoinedNode] = []

    def machine(self, number: int) -> JoinedNode:
        """A machine with an empty disk, which is to get that number."""
        self.made.append(JoinedNode(self.folder / f"joiner-{len(self.made) + 1}", number))
        return self.made[-1]

    def server(self, **settings: object) -> JoinedNode:
        """A single server that serves."""
        node = self.machine(1)
        node.settings |= settings
        node.start()
        node.await_ready()
        return node

    def grow(self, first: JoinedNode, count: int = 3) -> list[JoinedNode]:
        """Makes a cluster of a single server."""
        nodes = [first]
        for number in range(2, count + 1):
            nodes.append(self.machine(number))
            nodes[-1].join(invite(first, "--peer", first.peer)[0])
        for node in nodes:
            node.await_acquainted()
        return nodes

    def close(self) -> None:
        """Ends all."""
        for node in self.made:
            node.kill()
            shutil.rmtree(node.data, ignore_errors=True)
