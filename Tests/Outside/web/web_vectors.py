"""The published vectors of encryption, as a script for any browser and a judge of its answer."""

import json
from pathlib import Path
from typing import Any

from servers import ROOT

VECTORS = json.loads(
    (ROOT / "Tests/Clients/MagpieEncryptionTests/Vectors/encryption-vectors.json").read_text()
)
# It is a function of the vectors. Files have tests of their own.
SCRIPT = Path(__file__).with_name("web_vectors.js").read_text().rstrip(";\n")
SECTIONS = [
    *["phrases", "identities", "safetyNumbers", "epochs"],
    *["wrappedKeys", "messages", "mustFail", "trust"],
]


def compare(results: Any, section: str) -> None:
    """Each field that the script has answered must equal that of its vector."""
    cases = VECTORS[section]
    if isinstance(cases, list):
        kept = [case for case in cases if case.get("kind") != "file"]
        cases = {str(index): case for index, case in enumerate(kept)}
    assert set(results[section]) == set(cases)
    for name, result in results[section].items():
        expected = {field: cases[name][field] for field in result}
        if "content" in expected:  # Readers ignore this unknown field.
            expected["content"] = {k: v for k, v in expected["content"].items() if k != "later"}
        assert result and result == expected, cases[name].get("name", name)
