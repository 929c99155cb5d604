#!/usr/bin/env python3
"""Makes a corpus of real English chat for `magpie-bench search`.

    Benchmarks/search/make_chitchat.py chitchat.jsonl
    Tools/bench search --corpus chitchat.jsonl

The messages are those of `chitchat-dataset` 0.9.0 (MIT, by the BYU Perception, Control, and Cognition Laboratory), in
order of time and without the empty ones. pip downloads the package into a temporary directory and installs nothing.
"""
import json
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any


def fetch() -> Any:
    """The conversations by name."""
    with tempfile.TemporaryDirectory() as directory:
        download = ["pip", "download", "--quiet", "--no-deps", "--dest", directory, "chitchat-dataset==0.9.0"]
        subprocess.run([sys.executable, "-m", *download], check=True)
        with zipfile.ZipFile(next(Path(directory).glob("*.whl"))) as wheel:
            return json.load(wheel.open("chitchat_dataset/dataset.json"))


def messages(conversations: Any) -> Iterator[dict[str, Any]]:
    for name in sorted(conversations):
        for turn in conversations[name]["messages"]:
            for message in turn:
                if message["text"].strip():
                    time = int(datetime.fromisoformat(message["timestamp"]).timestamp() * 1000)
                    yield {"conversation": name, "sender": message["sender"], "timeMs": time, "text": message["text"]}


def main(out: str) -> None:
    lines = sorted(messages(fetch()), key=lambda line: line["timeMs"])
    with open(out, "w", encoding="utf-8") as file:
        for line in lines:
            file.write(json.dumps(line, ensure_ascii=False) + "\n")
    print(f"{len(lines)} messages, {len({line['conversation'] for line in lines})} conversations")


if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
    sys.exit(__doc__)
main(sys.argv[1])
