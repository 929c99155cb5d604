"""Scripts that set a retention limit keep working while a cluster is upgraded."""

import subprocess
from contextlib import ExitStack
from pathlib import Path

from released_processes import Process, binary, require_free_cluster_ports, run
from released_versions import CLUSTER_URLS, HERE


def test_a_limit_applies_at_once_until_all_nodes_are_upgraded(tmp_path: Path) -> None:
    """The cluster keeps the rules of 0.3.0, which has no delay, while its third node is away."""
    archive, folder = HERE / "35c5ef4" / "three.tar.xz", tmp_path / "three"
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", tmp_path], check=True)
    require_free_cluster_ports()
    with ExitStack() as stack:
        nodes = []
        for number, url in enumerate(CLUSTER_URLS[:2], 1):
            settings = folder / f"node-{number}.json"
            settings.write_text(settings.read_text().replace("@DATA@", str(folder)))
            node = Process(url, settings.with_suffix(".log"), "serve", "--config", settings)
            nodes.append(stack.enter_context(node))
        for node in nodes:
            node.await_ready(90)
        access = ["--url", nodes[0].url, "--token-file", str(folder / "node-1" / "operator-token")]

        def set_limit(*options: str) -> subprocess.CompletedProcess[str]:
            words = ["admin", "retention", "set", "--max-text", "3000d", "--yes", *options, *access]
            return subprocess.run(
                [binary("magpie"), *words], capture_output=True, text=True, timeout=120, check=False
            )

        refused = set_limit("--delay", "1d")
        assert refused.returncode == 1 and "--delay needs all nodes" in refused.stderr, refused
        assert "3000 days" not in run("magpie", "admin", "retention", *access).replace(",", "")
        done = set_limit()
        assert done.returncode == 0 and "apply without delay" in done.stderr, done
        assert "undo" not in done.stderr
        assert "3000 days" in run("magpie", "admin", "retention", *access).replace(",", "")
