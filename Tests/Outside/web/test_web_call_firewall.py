"""Two browsers talk although each reaches nothing but the server's HTTPS port. Needs root."""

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
from servers import Program, Server, output
from tabs import Tabs, go_to, press, sees

pytestmark = pytest.mark.slow

NAME, ADDRESS, PORT = "chat.test", "198.18.0.1", 443


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    """Puts the test into a network of its own, and ends what it starts there."""
    if os.geteuid() != 0 or not shutil.which("ip"):
        pytest.skip("network namespaces need root and iproute2")
    with own_network(), ExitStack() as stack:
        output("ip", "address", "add", ADDRESS, "dev", "lo")
        yield stack


def behind_firewall(stack: ExitStack, chromium: BrowserType, folder: Path, number: int) -> Tabs:
    """A browser in a further network. All else that it sends goes to a router that is not there."""
    holder = Program(["unshare", "--net", "sh", "-c", "echo ready; exec sleep infinity"], folder)
    stack.callback(holder.stop)
    holder.first_line()
    pid, subnet = holder.process.pid, f"198.18.{number}"
    enter = f"nsenter --target={pid} --net"
    for line in (
        f"ip link add wire{number} up type veth peer eth0 netns {pid}",
        f"ip address add {subnet}.1/24 dev wire{number}",
        f"{enter} ip link set lo up",
        f"{enter} ip link set eth0 addrgenmode none",
        f"{enter} ip link set eth0 up",
        f"{enter} ip address add {subnet}.2/32 dev eth0",
        f"{enter} ip neighbour add {subnet}.9 lladdr 02:00:00:00:00:09 dev eth0",
        f"{enter} ip route add default via {subnet}.9 dev eth0 onlink",
        f"{enter} ip route add {ADDRESS} via {subnet}.1 dev eth0 onlink table 9",
        f"{enter} ip rule add ipproto tcp dport {PORT} lookup 9",
    ):
        output(*line.split())
    program = folder / f"chromium-{number}"
    program.write_text(f'#!/bin/sh\nexec {enter} {PROGRAM} "$@"\n')
    program.chmod(0o755)
    names = f"--host-resolver-rules=MAP {NAME} {ADDRESS}"
    browser = launch(chromium, *OPTIONS, names, program=str(program))
    stack.callback(browser.close)
    tabs = Tabs(browser)
    tabs.expected.append("status of 404")  # A signal may be under way when its call ends.
    stack.callback(tabs.close)
    return tabs


def test_the_https_port_is_enough(stack: ExitStack, own_folder: Path, screens: Screens) -> None:
    """Nothing steers the browsers: they find that way by themselves, and so does "Test a call"."""
    certificate = Certificate(own_folder / "certificate", names=(NAME, "localhost"))
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    server = Server(own_folder, "--listen", f"0.0.0.0:{PORT}", *files)
    stack.callback(server.stop)
    site = Site(f"https://localhost:{PORT}", certificate.trust)
    ada, ben = named(site, "Ada"), named(site, "Ben")
    ben.say(ben.direct(ada), "Call me")
    Caller(site, server.operator_token).manage(ada, "make-admin")
    ada.site = ben.site = Site(f"https://{NAME}")
    expect.set_options(timeout=30_000)
    chromium = stack.enter_context(sync_playwright()).chromium
    caller = behind_firewall(stack, chromium, own_folder, 1).sign_in(ada)
    callee = behind_firewall(stack, chromium, own_folder, 2).sign_in(ben)

    open_conversation(caller, "Ben")
    ring(caller)
    press(callee, "Accept")
    for page, other in ((caller, ben), (callee, ada)):
        await_media(page, other, kind="energy")
        assert received(page)[other.id]["way"] == "tls"
    press(caller, "Hang up")

    go_to(caller, "Server")
    assert tried_ways(caller) == {f"UDP · {NAME}:{PORT}": False, f"TLS · {NAME}:{PORT}": True}
    sees(caller, f"Open port {PORT} for UDP")
    screens.look(caller, "test")
