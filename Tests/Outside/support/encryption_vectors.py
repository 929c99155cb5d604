"""The test vectors of the encryption formats, which the Swift tests share."""

import json

from servers import ROOT

[FILE] = (ROOT / "Tests/Clients/MagpieEncryptionTests/Vectors").glob("*.json")
VECTORS = json.loads(FILE.read_text())
