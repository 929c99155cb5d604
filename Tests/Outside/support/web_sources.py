"""The web client's source files, and its texts."""

import json
from collections import Counter
from collections.abc import Iterable
from typing import Any

from servers import ROOT

WEB = ROOT / "Sources" / "Clients" / "WebClient" / "Web"
# The folders of words/. The first screen loads only the first.
FOLDERS = ("", "more", "encryption", "calls", "server")


def words(language: str, folders: Iterable[str] = FOLDERS) -> dict[str, Any]:
    """The texts of a language, none of which is given twice."""

    def once(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        counts = Counter(key for key, _ in pairs)
        assert [key for key, count in counts.items() if count > 1] == []
        return dict(pairs)

    files = [WEB / "words" / folder / f"{language}.json" for folder in folders]
    read = [json.loads(file.read_text(), object_pairs_hook=once) for file in files]
    return once([pair for texts in read for pair in texts.items()])
