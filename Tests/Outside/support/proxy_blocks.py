"""Proxies that are configured with the blocks that the manual prints."""

import re
from pathlib import Path

from conftest import Keep
from people import Site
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
