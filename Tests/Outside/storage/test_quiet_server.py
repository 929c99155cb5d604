"""A quiet server does not write its history again."""

import contextlib

import pytest
from keeping import Chat, magpie
from servers import BINARIES, output


@pytest.mark.slow
def test_twelve_flushes_of_three_messages_leave_the_history_alone(serve):
    server = serve("--rate-limits", "off", "--memory", "512")
    access = ["--url", server.url, "--token-file", server.data / "operator-token"]

    def flush():
        """The sizes of the table files afterwards, also of those that a merge has only begun."""
        magpie("admin", "flush", *access)
        sizes = {}
        for table in (server.data / "tree").glob("*.sst"):
            with contextlib.suppress(FileNotFoundError):
                sizes[table.name] = table.stat().st_size
        return sizes

    chats = [Chat(server.sites[0]) for _ in range(3)]
    load = [BINARIES / "magpie-load", "chat", "--url", server.url, "--conversations=200"]
    output(*load, "--members=2", "--rate=1000", "--seconds=35", "--text-bytes=4000")
    history = flush()
    assert sum(history.values()) > 50_000_000

    written = {}
    for _ in range(12):
        for chat in chats:
            chat.write(server.sites[0])
        written |= {name: size for name, size in flush().items() if name not in history}
    print(f"{sum(written.values())} bytes of tables beside a history of {sum(history.values())}")
    assert 0 < sum(written.values()) < 2_000_000
