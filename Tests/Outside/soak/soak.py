"""Runs three nodes under a steady mix of messages, threads, marks, calls, files, searches,
erasures, reconnects and backups. Their memory, descriptors and threads must level off, and nothing
may be lost.
"""

import argparse
import os
import secrets
import shutil
import signal
import sys
import tempfile
from pathlib import Path

from trend import JUDGED_MINUTES

EPILOG = f"""examples:
  Tools/soak                        an hour
  Tools/soak --minutes 3 --seed 7   only the checks of the work
  Tools/soak --bin /usr/bin         the installed magpie

A run of less than {JUDGED_MINUTES} minutes does not fill the caches, so its growth is not judged.
The exit code is 0 if all checks pass, 1 if one fails, and 2 on wrong usage. A failed run names
the causes and keeps its directory. docs/develop/testing.md explains the checks.
"""


def parse_options() -> argparse.Namespace:
    """The command line."""
    parser = argparse.ArgumentParser(
        prog="Tools/soak",
        description=__doc__,
        epilog=EPILOG,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("--minutes", type=int, default=JUDGED_MINUTES, help="of load (default: %(default)s)")
    add("--seed", type=int, default=secrets.randbits(32), help="of the load (default: random)")
    add("--bin", type=Path, default=".build/release", help="has magpie (default: %(default)s)")
    options = parser.parse_args()
    if options.minutes < 1:
        parser.error("--minutes must be at least 1")
    if not (options.bin / "magpie").is_file():
        parser.error(f"--bin: there is no magpie in {options.bin}")
    return options


def main() -> int:
    """Returns the exit code."""
    options = parse_options()
    folder = Path(tempfile.mkdtemp(prefix="magpie-soak-"))
    print(f"seed {options.seed}, {options.minutes} minutes, {folder}", flush=True)
    # The run uses a copy, so that a build during the hour changes nothing.
    shutil.copy2(options.bin / "magpie", folder)
    os.environ |= {"MAGPIE_BIN": str(folder), "MAGPIE_PASSWORD_HASHING": "weak"}
    # The modules of Tests/Outside/support read MAGPIE_BIN when they are imported. The nodes would
    # warn of it as an unknown setting.
    from soak_run import SoakRun

    del os.environ["MAGPIE_BIN"]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        faults = SoakRun(folder, options.minutes, options.seed).go()
    except KeyboardInterrupt:
        shutil.rmtree(folder, ignore_errors=True)
        print("stopped")
        return 1
    for fault in faults:
        print(f"FAILED: {fault}")
    if faults:
        print(f"seed {options.seed}; the nodes' files and logs and samples.csv are in {folder}")
        return 1
    shutil.rmtree(folder)
    if options.minutes < JUDGED_MINUTES:
        print(f"the work is right; growth is judged only from {JUDGED_MINUTES} minutes on")
    else:
        print("the work is right, and memory, descriptors and threads level off")
    return 0


if __name__ == "__main__":
    sys.exit(main())
