"""Calls between browsers that each have a network of their own. Needs root."""

import os
import shutil
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from calling import OPTIONS, await_media, received, ring, tried_ways
from chromium import PROGRAM, launch
from encrypting import open_conversation
from machine import own_network
from people import Site
from playwright.sync_api import BrowserType, expect, sync_playwright
from proxies import Certificate
from rooms import Caller, named
from screens import Screens
from servers import Program, Server, output, wait_until
from tabs import NO_NODE, Tabs, go_to, press, sees

pytestmark = pytest.mark.slow

NAME, ADDRESS, PORT = "chat.test", "198.18.0.1", 443
OPEN = ["route add default via {subnet}.1 dev eth0 onlink"]
# All but HTTPS goes to a router that is not there.
FIREWALL = [
    "neighbour add {subnet}.9 lladdr 02:00:00:00:00:09 dev eth0",
    "route add default via {subnet}.9 dev eth0 onlink",
    f"route add {ADDRESS} via {{subnet}}.1 dev eth0 onlink table 9",
    f"rule add ipproto tcp dport {PORT} lookup 9",
]


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    """Puts the test into a network of its own, and ends what it starts there."""
    if os.geteuid() != 0 or not shutil.which("ip"):
        pytest.skip("network namespaces need root and iproute2")
    with own_network(), ExitStack() as stack:
        output("ip", "address", "add", ADDRESS, "dev", "lo")
        yield stack


class Home:
    """A browser in a further network, at 198.18.`number`.2. The test's network is its router."""

    def __init__(
        self, stack: ExitStack, chromium: BrowserType, folder: Path, number: int, routes: list[str]
    ) -> None:
        holder = Program(
            ["unshare", "--net", "sh", "-c", "echo ready; exec sleep infinity"], folder
        )
        stack.callback(holder.stop)
        holder.first_line()
        pid, self.subnet, self.routes = holder.process.pid, f"198.18.{number}", routes
        self.enter = f"nsenter --target={pid} --net"
        output(*f"ip link add wire{number} up type veth peer eth0 netns {pid}".split())
        output("ip", "address", "add", f"{self.subnet}.1/24", "dev", f"wire{number}")
        self.ip("link set lo up", "link set eth0 addrgenmode none", "link set eth0 up")
        self.move_to(2)
        program = folder / f"chromium-{number}"
        program.write_text(f'#!/bin/sh\nexec {self.enter} {PROGRAM} "$@"\n')
        program.chmod(0o755)
        # For UDP, Chromium looks the name up with a dot at its end.
        names = f"--host-resolver-rules=MAP {NAME}* {ADDRESS}"
        browser = launch(chromium, *OPTIONS, names, program=str(program))
        stack.callback(browser.close)
        self.tabs = Tabs(browser)
        self.tabs.expected.append("status of 404")  # A signal may be under way when its call ends.
        stack.callback(self.tabs.close)

    def ip(self, *lines: str) -> None:
        for line in lines:
            output(*f"{self.enter} ip {line.format(subnet=self.subnet)}".split())

    def move_to(self, host: int) -> None:
        """Its former address is gone, as when a phone leaves the house."""
        self.ip("address flush eth0", f"address add {{subnet}}.{host}/32 dev eth0", *self.routes)


def begin_call(stack: ExitStack, folder: Path, routes: list[str]):
    """Ada, an operator, calls Ben. Returns the home, the page and the other person of each."""
    certificate = Certificate(folder / "certificate", names=(NAME, "localhost"))
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    server = Server(folder, "--listen", f"0.0.0.0:{PORT}", *files)
    stack.callback(server.stop)
    site = Site(f"https://localhost:{PORT}", certificate.trust)
    ada, ben = named(site, "Ada"), named(site, "Ben")
    ben.say(ben.direct(ada), "Call me")
    Caller(site, server.operator_token).manage(ada, "make-admin")
    ada.site = ben.site = Site(f"https://{NAME}")
    expect.set_options(timeout=30_000)
    chromium = stack.enter_context(sync_playwright()).chromium
    homes = [Home(stack, chromium, folder, number, routes) for number in (1, 2)]
    caller, callee = homes[0].tabs.sign_in(ada), homes[1].tabs.sign_in(ben)
    open_conversation(caller, "Ben")
    ring(caller)
    press(callee, "Accept")
    return [(homes[0], caller, ben), (homes[1], callee, ada)]


def test_a_direct_call_survives_a_change_of_address(stack: ExitStack, own_folder: Path) -> None:
    """Each side moves once, since only one of them makes offers."""
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
    sides = begin_call(stack, own_folder, OPEN)

    def hear_each_other() -> None:
        for _, page, other in sides:
            await_media(page, other, kind="energy")
            wait_until(lambda p=page, o=other: received(p)[o.id].get("way") == "direct", "direct")

    hear_each_other()
    for home, page, _ in sides:
        home.tabs.expected += [*NO_NODE, "ERR_NETWORK_CHANGED", "ERR_INTERNET_DISCONNECTED"]
        home.move_to(3)
        # Packets that were under way must not count.
        page.wait_for_timeout(1000)
        hear_each_other()


def test_the_https_port_is_enough(stack: ExitStack, own_folder: Path, screens: Screens) -> None:
    """Nothing steers the browsers: they find that way by themselves, and so does "Test a call"."""
    sides = begin_call(stack, own_folder, FIREWALL)
    for _, page, other in sides:
        await_media(page, other, kind="energy")
        assert received(page)[other.id]["way"] == "tls"
    caller = sides[0][1]
    press(caller, "Hang up")

    go_to(caller, "Server")
    assert tried_ways(caller) == {f"UDP · {NAME}:{PORT}": False, f"TLS · {NAME}:{PORT}": True}
    sees(caller, f"Open port {PORT} for UDP")
    screens.look(caller, "test")
