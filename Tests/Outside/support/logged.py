"""The kinds of commands in a node's log, by the names of docs/formats/commands.md."""

import io
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

from servers import BINARIES

# The names of a family in the order of their numbers, which begin at 1. These are the commands of
# level 4, and the two of level 5 that every cluster logs.
FAMILIES = {
    "": """createAccount openDevice revokeDevice updateProfile createDirect createGroup send edit
        erase changeMembers setTitle mark touchFeed clearWork registerBlob setLastSeen setMap setKey
        useDevice setRule retireBlob annotate people setFate held push setGroupProfile retention
        imported encryption setLastSeenBatch program withBots split markPart addDeviceSecret
        setNodeSettings""",
    "people": """admit account relate join setOwn eraseMessages server leave nameOwner eraseReported
        indexMentions moveMentionCursor delete purge secondFactor""",
    "people.account": """setPassword signOut setDisabled setOperator setWriters setAdders delete
        endGuest list finishChores signIn renewGrant takeOver setEncryptionOffered""",
    "people.relate": "friend block setWriters",
    "people.secondFactor": "turnOn signIn turnOff remove",
    "people.server": """invite useInvitation revokeInvitation report closeReport letMembersInvite
        setDefaultGroup bind revokeInvitations setRetention delayRetention expireReportCopies
        requireInvitation requireSecondFactor""",
    "push": "subscribe unsubscribe moveCursor",
    "retention": "choose exempt expire chooseUnder indexImports expireImports",
    "imported": "open messages",
    "encryption": "addIdentity beginKeyEpoch shareKeys addMember",
    "program": """admitBot admitWebhook changeBot renewToken claimSocket addWebhook removeWebhook
        moveCursor""",
    "split": "reserve begin moveRows finish",
    "markPart": "conversation thread mention",
}
ID_BYTES = 16
# So many ids stand before the byte that selects within a family.
IDS_BEFORE = {
    "people.account": 1,
    "people.relate": 3,
    "people.secondFactor": 1,
    "retention": 1,
    "imported": 1,
    "markPart": 2,
}
ENTRIES_RECORD, COMMANDS_ENTRY = 1, 2


def kinds(family: str = "") -> set[str]:
    """All kinds of commands, such as "send" and "people.account.signOut"."""
    names = [f"{family}.{name}".lstrip(".") for name in FAMILIES[family].split()]
    return {kind for name in names for kind in (kinds(name) if name in FAMILIES else [name])}


class _Reader(io.BytesIO):
    def byte(self) -> int:
        return self.read(1)[0]

    def varint(self) -> int:
        low = self.byte()
        return low if low < 128 else low - 128 + (self.varint() << 7)

    def part(self) -> "_Reader":
        return _Reader(self.read(self.varint()))


def _names(command: _Reader) -> Iterator[str]:
    """A command's kind, and that of the command which it wraps."""
    name = FAMILIES[""].split()[command.byte() - 1]
    assert command.byte() == 1, f"{name} has a later version"
    while name in FAMILIES:
        command.read(ID_BYTES * IDS_BEFORE.get(name, 0))
        name += "." + FAMILIES[name].split()[command.byte() - 1]
    yield name
    if name in ("held", "withBots"):
        number = command.varint()
        command.read(ID_BYTES * number if name == "withBots" else 0)
        yield from _names(command)


def logged_commands(data: Path) -> set[tuple[int, int, str]]:
    """The shard, log index and kind of each command that the log holds now."""
    dump = [str(BINARIES / "magpie-dump"), "log", "dump", str(data), "--json", "--payload", "--hex"]
    lines = subprocess.run(dump, capture_output=True, text=True, check=True).stdout.splitlines()
    found = set()
    for line in map(json.loads, lines):
        if line["kind"] != "record" or line["type"] != ENTRIES_RECORD:
            continue
        record = _Reader(bytes.fromhex(line["payload"]))
        shard, _replica, first, count = (record.varint() for _ in range(4))
        for index in range(first, first + count):
            _term, kind, batch = record.varint(), record.byte(), record.part()
            if kind == COMMANDS_ENTRY:
                _level_and_stamp = batch.read(9)
                for _ in range(batch.varint()):
                    found |= {(shard, index, name) for name in _names(batch.part())}
    return found
