"""What a released version answered, and how today's answers differ from it."""

import json
import lzma
from collections.abc import Iterator
from typing import Any

import released_story
from released_versions import HERE

# JSON frames may leave out a field that has such a value.
DEFAULTS: tuple[object, ...] = ("", 0, "0", False, None, [], {})


def differences(then: Any, now: Any, where: str) -> Iterator[str]:
    """Where today's answer differs from the released one. A new field is no difference."""
    if isinstance(then, dict) and isinstance(now, dict):
        for key, value in then.items():
            if key in released_story.VOLATILE:
                continue
            if key in now:
                yield from differences(value, now[key], f"{where}.{key}")
            elif value not in DEFAULTS:
                yield f"{where}.{key} is gone"
    elif isinstance(then, list) and isinstance(now, list):
        if len(then) != len(now):
            yield f"{where}: {len(then)} items then, {len(now)} now"
            return
        for index, (old, new) in enumerate(zip(then, now)):
            yield from differences(old, new, f"{where}[{index}]")
    elif then != now:
        yield f"{where}: {str(then)[:80]!r} then, {str(now)[:80]!r} now"


def stored_reads(version: str, name: str) -> Any:
    """What the released version answered."""
    return json.loads(lzma.decompress((HERE / version / f"{name}.json.xz").read_bytes()))
