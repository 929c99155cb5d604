"""The Swift client library, by way of magpie-load."""

import subprocess
from pathlib import Path

from conftest import Keep
from proxies import Certificate
from proxy_blocks import start_proxy
from servers import BINARIES, Server


def load(url: str, *options: str) -> subprocess.CompletedProcess[str]:
    """A small load, to its end."""
    command = [str(BINARIES / "magpie-load"), "chat", "--url", url, "--users", "6"]
    command += ["--conversations", "3", "--rate", "20", "--seconds", "2", *options]
    return subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)


def test_load_over_tls_below_a_path(
    server: Server, own_folder: Path, keep: Keep, certificate: Certificate
) -> None:
    """Every message arrives, once the authority is known."""
    site, _ = start_proxy("nginx, below a path", server, own_folder, keep, certificate)
    result = load(site.url, "--authority", str(certificate.authority))
    assert result.returncode == 0, result.stderr
    result = load(site.url, "--give-up", "1")
    assert result.returncode == 1
    assert "no trusted authority" in result.stderr
