"""`magpie health`, and a stop while the server starts: what containers rely on."""

import os
import subprocess
from pathlib import Path

from conftest import Keep, Serve, StartNodes
from ports import free_port
from proxies import Certificate
from servers import BINARIES, Program, Server, listens, wait_until


def health(*options: str | Path) -> tuple[int, str]:
    done = subprocess.run(
        [BINARIES / "magpie", "health", *options], capture_output=True, text=True, check=False
    )
    return done.returncode, done.stdout + done.stderr


def test_a_ready_server_is_healthy(server: Server) -> None:
    assert health("--data", server.data) == (0, "ready\n")
    assert health("--url", server.url) == (0, "ready\n")


def test_a_url_needs_no_token(server: Server, own_folder: Path) -> None:
    """The image names a data directory, also in a container that only asks another."""
    assert health("--url", server.url, "--data", own_folder) == (0, "ready\n")
    assert "no such file" in health("--url", server.url, "--data", own_folder / "typo")[1]


def test_tls_needs_no_option(serve: Serve, certificate: Certificate) -> None:
    server = serve("--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key))
    assert health("--data", server.data) == (0, "ready\n")


def test_no_server_is_not_healthy(own_folder: Path) -> None:
    url = f"http://127.0.0.1:{free_port()}"
    assert health("--url", url) == (1, f"Error: no node answers at {url}\n")
    code, said = health("--data", own_folder)
    assert code == 1 and str(own_folder) in said


def test_a_node_says_whom_it_waits_for(start_nodes: StartNodes) -> None:
    node = start_nodes(begin=False).all[0]
    node.start()
    wait_until(lambda: listens(node.port), "it listens")
    wait_until(lambda: "waits for node" in health("--url", node.site.url)[1], "it names a node")
    assert health("--url", node.site.url)[0] == 1
    assert "waits for node" in health("--data", node.data)[1]


def test_a_node_says_that_a_name_does_not_resolve(start_nodes: StartNodes) -> None:
    """A label has at most 63 characters, so the resolver refuses this one without asking anybody."""
    node, name = start_nodes(begin=False).all[0], "n" * 64 + ".invalid"
    node.settings["cluster"]["nodes"][1]["peer"] = f"{name}:9080"
    node.settings["cluster"]["tls"] = False
    node.start()
    cause = f'"{name}" of node 2 did not resolve'
    wait_until(lambda: cause in node.log.read_text(), "the log names the cause", 10)
    wait_until(lambda: cause in health("--url", node.site.url)[1], "the probe names the cause")
    assert "of node 3 did not resolve" not in node.log.read_text()


def test_a_server_stops_cleanly_before_it_listens(own_folder: Path, keep: Keep) -> None:
    """The start gets no further than a certificate in a pipe that nobody writes to."""
    pipe = own_folder / "pipe"
    os.mkfifo(pipe)
    command = [str(BINARIES / "magpie"), "serve", "--data", str(own_folder / "data")]
    command += ["--listen", "127.0.0.1:0", "--tls-certificate", str(pipe), "--tls-key", str(pipe)]
    program = Program(command, own_folder)
    keep(program)
    wait_until(lambda: " starts " in program.log, "it starts")
    program.process.terminate()
    assert program.process.wait(10) == 0
