"""The operator's commands find the right server, and tell nobody else their secret."""

import http.server
import json
import os
import pty
import re
import resource
import socket
import subprocess
import threading
from contextlib import ExitStack
from pathlib import Path

import pytest
from conftest import Keep, Serve
from people import Site
from ports import free_port
from proxies import Certificate
from servers import BINARIES, Program, Server, listens, wait_until


def admin(*arguments: str) -> subprocess.CompletedProcess[str]:
    """What `magpie admin` says."""
    command = [str(BINARIES / "magpie"), "admin", *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


def test_a_server_that_speaks_tls(serve: Serve, certificate: Certificate) -> None:
    """It is found by its data directory, as one that speaks plain HTTP is."""
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    for options in [files, []]:
        server = serve(*options)
        result = admin("status", "--data", str(server.data))
        assert result.returncode == 0, result.stderr
        result = admin("user", "add", "grace", "--data", str(server.data))
        assert result.returncode == 0, result.stderr
        server.stop()


def test_a_machine_on_which_much_else_listens(server: Server) -> None:
    """The kernel's list of sockets is read to its end."""
    with ExitStack() as others:
        for _ in range(500):
            others.enter_context(socket.create_server(("127.0.0.1", 0)))
        result = admin("status", "--data", str(server.data))
    assert result.returncode == 0, result.stderr


def test_an_account_has_the_name_that_others_see(server: Server) -> None:
    """As the operator wrote it, and signs in with the password that was printed."""
    name = "Béa & Ray + co"
    result = admin(
        "user", "add", "bea", "--display-name", name, "--json", "--data", str(server.data)
    )
    assert result.returncode == 0, result.stderr
    password = json.loads(result.stdout)["password"]
    answer = Site(server.url).sign_in("bea", password)
    assert answer.json()["user"]["displayName"] == name


def test_a_stranger_gets_no_token(own_folder: Path) -> None:
    """Whoever listens at the usual address hears no secret of a server that does not run."""
    if listens(8080):
        pytest.skip("port 8080 is taken")
    heard: list[str | None] = []

    class Stranger(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            heard.append(self.headers["Authorization"])
            self.send_error(404)

    (own_folder / "operator-token").write_text("secret\n")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 8080), Stranger) as stranger:
        threading.Thread(target=stranger.serve_forever, daemon=True).start()
        result = admin("nodes", "--data", str(own_folder))
        assert result.returncode != 0
        assert str(own_folder) in result.stderr
        stranger.shutdown()
    assert heard == []


def test_a_closed_terminal_stops_the_server(own_folder: Path) -> None:
    """Nobody is surprised by a server that goes on behind a window that is gone."""
    process, terminal = pty.fork()
    if process == 0:
        data = str(own_folder / "data")
        command = [str(BINARIES / "magpie"), "serve", "--data", data, "--listen", "127.0.0.1:0"]
        os.execv(command[0], [*command, "--memory", "64"])
    said = b""
    while b"ready http" not in said:
        said += os.read(terminal, 4096)
    os.close(terminal)
    ended: list[int] = []

    def has_ended() -> bool:
        ended[:] = os.waitpid(process, os.WNOHANG)
        return ended[0] == process

    wait_until(has_ended, "the server ends")
    assert os.waitstatus_to_exitcode(ended[1]) == 0


def test_a_server_writes_no_core_dump(serve: Serve) -> None:
    """Its memory holds keys and passwords. A limit of one byte also stops dumps to a program."""
    if resource.getrlimit(resource.RLIMIT_CORE)[1] == 0:
        pytest.skip("core dumps are already forbidden here")
    assert resource.prlimit(serve().process.pid, resource.RLIMIT_CORE) == (1, 1)


def test_a_limit_of_zero_leaves_no_memory_in_a_dump(keep: Keep, own_folder: Path) -> None:
    """Linux ignores that limit if dumps go to a program, and the server cannot raise it."""
    command = [str(BINARIES / "magpie"), "serve", "--data", str(own_folder / "data")]
    listen = ["--listen", f"127.0.0.1:{free_port()}"]
    server = Program(["prlimit", "--core=0:0", *command, *listen], own_folder)
    keep(server)
    server.first_line()
    pid = server.process.pid
    is_raised = resource.prlimit(pid, resource.RLIMIT_CORE) == (1, 1)  # Root may do that.
    assert is_raised or int(Path(f"/proc/{pid}/coredump_filter").read_text(), 16) == 0


def test_the_package_leaves_the_guard_against_core_dumps_on() -> None:
    """Its units and its init script set no limit but that of one byte."""
    files = (Path(__file__).parents[3] / "Tools/packaging").glob("magpie*.*")
    text = "".join(file.read_text() for file in files)
    assert set(re.findall(r"(?:LimitCORE=|ulimit -c )(\w+)", text)) == {"1"}
