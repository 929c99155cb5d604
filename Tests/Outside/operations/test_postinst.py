"""What the package's script asks of systemd in an upgrade. `clean-root` runs the real programs."""

import subprocess
from pathlib import Path

import pytest
from servers import ROOT


@pytest.mark.parametrize("verdict", [None, 0, 101], ids=["no policy", "allowed", "forbidden"])
def test_an_upgrade_restarts_without_waiting(own_folder: Path, verdict: int | None) -> None:
    """A node without a quorum is never ready, and apt would hang."""
    programs = dict.fromkeys(["adduser", "install", "deb-systemd-helper", "update-rc.d"], "")
    for name in ("systemctl", "deb-systemd-invoke"):
        programs[name] = f'echo "$*" >>{own_folder}/calls'
    if verdict is not None:
        programs["policy-rc.d"] = f"exit {verdict}"
    for name, line in programs.items():
        (own_folder / name).write_text(f"#!/bin/sh\n{line}\n")
        (own_folder / name).chmod(0o755)
    script = (ROOT / "Tools" / "packaging" / "postinst").read_text()
    for path in ("/run/systemd/system", "/usr/sbin"):
        script = script.replace(path, str(own_folder))
    command = ["/bin/sh", "-c", script, "postinst", "configure", "0.3.0"]
    subprocess.run(command, env={"PATH": str(own_folder)}, check=True)
    restarts = [
        line for line in (own_folder / "calls").read_text().split("\n") if "restart" in line
    ]
    units = [] if verdict == 101 else ["magpie.service", "magpie-relay.service"]
    assert restarts == [f"--no-block try-restart {unit}" for unit in units]
