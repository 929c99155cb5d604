"""A machine for `magpie setup`: namespaces with an /etc, a network and processes of their own."""

import ctypes
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from keeping import Word
from servers import BINARIES, Program

# Stands in for the package's script, which needs a user and /usr/bin/magpie; `clean-root` runs that
# one. It kills its caller where KILL_AT says.
SERVICE = """#!/bin/sh
reach() { if [ "$KILL_AT" = "$1" ]; then kill -KILL $PPID; exit 1; fi; }
reach "before the stop"
start-stop-daemon --stop --quiet --oknodo --retry TERM/60 --pidfile /run/magpie.pid --remove-pidfile
reach "before the start"
env -i PATH="$PATH" MAGPIE_PASSWORD_HASHING=weak start-stop-daemon --start --background \\
    --make-pidfile --pidfile /run/magpie.pid --output /var/log/magpie.log \\
    --startas "$(command -v magpie)" -- serve --config /etc/magpie/magpie.yaml
reach "after the start"
"""
# Without /run/systemd, setup turns to the script. The shell stays to reap the servers.
BOOT = """
for place in etc run var/log var/lib; do mount --no-mtab --bind "$0/$place" "/$place"; done
ip link set lo up
echo up
sleep infinity
exit
"""
CLONE_NEWNET = 0x40000000


@contextmanager
def own_network() -> Iterator[None]:
    """Moves this thread, and all that it starts, into an empty network. Needs root.

    When an interface or an address of its network changes, Chromium ends the requests under way.
    So a test that adds some must not share a network with the browsers of other tests.
    """
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as shared:
        assert libc.unshare(CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            assert libc.setns(shared.fileno(), CLONE_NEWNET) == 0, os.strerror(ctypes.get_errno())


class Machine(Program):
    """All that setup writes there lands in `folder`, and all that it starts ends with `stop`."""

    def __init__(self, folder: Path) -> None:
        for place in ("etc/magpie", "etc/init.d", "run", "var/log", "var/lib", "bin"):
            (folder / place).mkdir(parents=True)
        self.folder, self.settings = folder, folder / "etc/magpie/magpie.yaml"
        (folder / "etc/init.d/magpie").write_text(SERVICE)
        (folder / "etc/init.d/magpie").chmod(0o755)
        (folder / "bin/update-rc.d").symlink_to("/bin/true")
        (folder / "bin/magpie").symlink_to(BINARIES.resolve() / "magpie")
        self._path = f"PATH={folder}/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        is_root = os.geteuid() == 0
        self._user = [] if is_root else ["--user", "--preserve-credentials"]
        unshare = ["unshare", *([] if is_root else ["--map-root-user"]), "--mount", "--net"]
        unshare += ["--pid", "--mount-proc", "--kill-child"]
        super().__init__([*unshare, "env", self._path, "sh", "-ec", BOOT, str(folder)], folder)
        assert self.first_line() == "up\n"

    def magpie(self, *words: Word, status: int = 0, **environment: str) -> str:
        """What `magpie` says there, once it has ended as expected."""
        return self.run("magpie", *words, status=status, **environment)

    def run(self, *words: Word, status: int = 0, **environment: str) -> str:
        """The same for any command."""
        spaces = f"/proc/{self.process.pid}/ns"
        enter = ["nsenter", f"--target={self.process.pid}", *self._user, "--mount", "--net"]
        enter += [f"--pid={spaces}/pid_for_children", "env", "-i", self._path]
        ended = subprocess.run(
            [*enter, *(f"{name}={text}" for name, text in environment.items()), *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
            check=False,
        )
        assert ended.returncode == status, (words, ended.returncode, ended.stdout)
        return ended.stdout

    def stop(self) -> None:
        """Pulls the plug; unshare ignores a request to end."""
        self.process.kill()
        super().stop()
