"""A node as a process, for the tests and for Tools/chaos. It needs only the standard library."""

import json
import os
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

FAKETIME = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)


class NodeProcess:
    """One `magpie serve` with a settings file and a log."""

    def __init__(self, folder: Path, number: int, program: Path) -> None:
        self.number, self.program = number, program
        self.data, self.log = folder / f"node-{number}", folder / f"node-{number}.log"
        self.settings: dict[str, Any] = {
            "data": str(self.data),
            "memory": 64,
            "rateLimits": False,
            "registration": "open",
        }
        self.process: subprocess.Popen[bytes] | None = None

    def __str__(self) -> str:
        return f"node {self.number}"

    def launch(
        self, variables: dict[str, str], *options: str, within: Sequence[str] = (), **popen: Any
    ) -> None:
        """Starts it, without waiting. `within` is a command that runs it, as in a namespace."""
        file = self.data.with_suffix(".json")
        file.write_text(json.dumps(self.settings))
        # faketime's first process changes its environment, which hides a Swift program's
        # arguments from it.
        command = [*within, "env", str(self.program), "serve", "--config", str(file), *options]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                command, stdout=log, stderr=log, env=os.environ | variables, **popen
            )

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def signal(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def kill(self) -> None:
        """As kill -9."""
        if self.process:
            self.process.kill()
            self.process.wait()
            for left in Path("/dev/shm").glob(f"*faketime_s??_{self.process.pid}"):
                left.unlink()
        self.process = None
