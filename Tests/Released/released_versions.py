"""The released versions, and where their files lie."""

from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# The data that each version left. It is listed here so that a missing file fails a test.
VERSIONS = {
    "9e9c359": ["one", "three", "killed", "replayed"],
    "35c5ef4": ["one", "three", "killed", "replayed", "backup"],
    "2e0e595": ["one", "three", "killed", "replayed", "spread", "backup"],
    "69bca017": ["one", "three", "killed", "replayed", "spread", "joined", "backup"],
}
# The release whose programs must keep working.
LAST = list(VERSIONS)[-1]
VERSIONS_WITH_IMPORTS = list(VERSIONS)[1:]
CLUSTER_SIZES = {"three": 3, "killed": 3, "replayed": 3, "spread": 6, "joined": 3}
PASSPHRASE = "released backup"
# The stored clusters know their nodes by these addresses.
FIRST_PORT = 18500
CLUSTER_URLS = [f"http://127.0.0.1:{FIRST_PORT + node}" for node in range(6)]
