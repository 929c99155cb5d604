"""Importing this lets a program use the servers and clients of Tests/Outside."""

import sys
from pathlib import Path

OUTSIDE = Path(__file__).resolve().parents[2] / "Tests" / "Outside"
sys.path[1:1] = [str(OUTSIDE / folder) for folder in ("support", "accounts", ".")]
