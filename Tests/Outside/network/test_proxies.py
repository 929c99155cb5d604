"""The blocks that docs/operate/proxies.md prints, in Debian's nginx and Apache."""

import re
from pathlib import Path

import pytest
from conftest import Keep
from people import Person, Site, chat
from proxies import PAGE, Apache, Certificate, Nginx, filled_in, printed_blocks
from servers import Server

BLOCKS = ["nginx, own host", "nginx, below a path", "Apache, own host", "Apache, below a path"]


def start_proxy(
    name: str, server: Server, folder: Path, keep: Keep, certificate: Certificate
) -> tuple[Site, Nginx | Apache]:
    """A proxy with a printed block in front of the server."""
    program, place = name.split(", ")
    block = printed_blocks(program.lower())[place == "below a path"]
    text, port = filled_in(block, server.port, certificate)
    own = folder / re.sub(r"\W+", "-", name)
    proxy: Nginx | Apache
    if program == "nginx":
        proxy = Nginx(own, text, port)
    else:
        modules = re.search(r"a2enmod (.+)", PAGE.read_text())
        assert modules, "the page does not say which modules Apache needs"
        proxy = Apache(own, text, port, modules[1].split())
    keep(proxy)
    path = "/chat" if place == "below a path" else ""
    return Site(f"https://localhost:{port}{path}", certificate.trust), proxy


def start_proxies(
    server: Server, folder: Path, keep: Keep, certificate: Certificate
) -> dict[str, Site]:
    """All of them."""
    return {name: start_proxy(name, server, folder, keep, certificate)[0] for name in BLOCKS}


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
