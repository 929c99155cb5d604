"""The blocks that docs/operate/proxies.md prints, in Debian's nginx and Apache."""

from pathlib import Path

import pytest
from conftest import Keep
from people import Person, chat
from proxies import Certificate
from proxy_blocks import BLOCKS, start_proxy
from servers import Server


@pytest.mark.parametrize("name", BLOCKS)
def test_two_users_chat_behind(
    name: str, server: Server, own_folder: Path, keep: Keep, certificate: Certificate
) -> None:
    """Messages both ways, a file of 100 MiB, and nothing of it waits on the proxy's disk."""
    site, proxy = start_proxy(name, server, own_folder, keep, certificate)
    chat(site, b"\x89PNG\r\n\x1a\n" + bytes(100 * 2**20 - 8))
    assert "buffered to a temporary file" not in proxy.errors.read_text()


@pytest.mark.parametrize("name", BLOCKS)
def test_clients_are_told_to_come_back_by_tls(
    name: str, server: Server, own_folder: Path, keep: Keep, certificate: Certificate
) -> None:
    """`websocketUrl` names the host and port outside, as wss."""
    site, _ = start_proxy(name, server, own_folder, keep, certificate)
    outside = site.url.replace("https", "wss").removesuffix("/chat")
    assert Person(site).session["websocketUrl"].startswith(outside + "/")
