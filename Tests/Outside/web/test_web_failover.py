"""The web client on three nodes that are killed or frozen, with and without a balancer."""

import json
import math
import re
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from chromium import launch
from conftest import Keep, StartNodes
from media_files import PICTURE
from nodes import Node, Nodes
from people import Site
from playwright.sync_api import Browser, Page, WebSocket, expect, sync_playwright
from ports import free_port
from proxies import Certificate, Nginx, filled_in, printed_blocks
from rooms import Member
from servers import wait_until
from tabs import NO_NODE, Tabs, confirm, enter, go_to, is_listed, press, row, sees, write

PLAIN_HOST = "node{}.test"
HAS_PRELOADED = """() => {
  const has = (name) => performance.getEntriesByName(new URL(name, location.href).href).length;
  const files = Object.keys(self.FILES || {}).filter((name) => /(?<!worker)[.]js$|^emoji(?!.names.(?!en))/.test(name));
  return files.length > 0 && files.every(has);
}"""
TIMED = [pytest.mark.slow, pytest.mark.timed]


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium with names for this machine, at which plain http is not trusted as localhost is."""
    expect.set_options(timeout=30_000)
    options = ["--no-proxy-server", "--ignore-certificate-errors"]
    options.append("--host-resolver-rules=MAP *.test 127.0.0.1")
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium, *options)
        yield browser
        browser.close()


class Visit:
    """Ada's page, with a group open that she shares with Ben. He has no browser."""

    def __init__(self, nodes: Nodes, tabs: Tabs) -> None:
        self.nodes, self.tabs = nodes.all, tabs
        tabs.expected += NO_NODE
        self.await_all()
        self.ada, self.ben = Member(self.nodes[0].site), Member(self.nodes[0].site)
        self.room = self.ada.group(self.ben, title="Garden")
        self.home = self.node_of(self.ada.session["websocketUrl"])
        self.others = [node for node in self.nodes if node is not self.home]
        self.sent: list[tuple[str, list[bytes]]] = []
        self.signed_in: list[str] = []  # The addresses of the sockets that became ready.

    def await_all(self) -> None:
        """Waits until each node knows that all serve."""
        for node in self.nodes:
            node.await_acquainted()

    def node_of(self, url: str) -> Node:
        """The node with this address."""
        return next(node for node in self.nodes if f":{node.port}/" in url)

    def open(self, url: str, *, phone: bool = False) -> Page:
        """Signs her in at an address."""

        def follow(socket: WebSocket) -> None:
            def hear(frame: str | bytes) -> None:
                if "ready" in json.loads(frame):
                    self.signed_in.append(socket.url)

            socket.on("framereceived", hear)

        self.page = self.tabs.open(url, phone=phone)
        self.page.on("websocket", follow)
        enter(self.page, self.ada.name)
        is_listed(self.page)
        row(self.page, "Garden").click()
        wait_until(lambda: self.page.evaluate(HAS_PRELOADED), "the page has all its files", 90)
        return self.page

    @property
    def connections(self) -> int:
        """How often the page has connected."""
        self.page.evaluate("0")  # Playwright hands out events only during a call.
        return len(self.signed_in)

    @property
    def node(self) -> Node:
        """Where the page's socket is."""
        return self.node_of(self.signed_in[self.connections - 1])

    def send(self, text: str, size: int = 384) -> None:
        """She writes a text, and then sends a file."""
        content = text.encode().ljust(size, b".")
        write(self.page, text)
        # Playwright would take many seconds to hand a large buffer to the page.
        file = self.nodes[0].data.with_name(f"plan-{len(self.sent)}.pdf")
        file.write_bytes(content)
        self.page.set_input_files("#file", file)
        expect(self.page.locator("#tray")).to_contain_text(file.name)
        write(self.page, f"{text}, with a file")
        self.sent += [(text, []), (f"{text}, with a file", [content])]

    def all_arrive_once(self) -> None:
        """In the page, and for Ben with the files' bytes."""
        expect(self.page.locator(".msg[data-seq]").last).to_contain_text(self.sent[-1][0])
        expect(self.page.locator(".msg.wait")).to_have_count(0)
        expect(self.page.locator("#banner")).to_be_hidden()
        ben = self.ben.at(self.nodes[0].site)
        entries = ben.get(f"/v1/conversations/{self.room}/entries?limit=200")["entries"]
        assert self.sent == [
            (one["text"], [ben.call("GET", file["url"]).body for file in one.get("media", [])])
            for one in (entry["message"] for entry in entries if "message" in entry)
        ]

    def survive(self, victim: Node, *, is_killed: bool, size: int = 384) -> float:
        """A node fails under a text and a file. Returns the seconds until she is connected."""
        assert victim.process
        before = self.connections
        # Behind a balancer the socket's address names no node, and the caller knows where it is.
        has_socket = self.signed_in[-1].startswith("wss:") or self.node is victim
        start = time.monotonic()
        victim.process.send_signal(signal.SIGSTOP)  # So they are under way when it is killed.
        self.send(f"Round {len(self.sent)}", size)
        if is_killed:
            start = time.monotonic()
            victim.kill()
        wait_until(lambda: not has_socket or self.connections > before, "a new connection")
        seconds = time.monotonic() - start
        expect(self.page.locator(".msg[data-seq]").last).to_contain_text(self.sent[-1][0])
        if is_killed:
            victim.restart()
        else:
            victim.process.send_signal(signal.SIGCONT)
        self.await_all()
        self.all_arrive_once()
        print(f"node {victim.number} failed, and the page was connected after {seconds:.1f} s")
        return seconds


# ---- nodes with their own addresses ----


@pytest.mark.parametrize("seconds", [math.inf, pytest.param(5, marks=TIMED)])
@pytest.mark.slow
def test_each_node_is_killed_in_turn(start_nodes: StartNodes, tabs: Tabs, seconds: float) -> None:
    """Her home has served the page, and is the first."""
    visit = Visit(start_nodes(), tabs)
    visit.open(visit.home.site.url)
    left = list(visit.nodes)
    while left:
        victim = visit.node if visit.node in left else left[0]
        left.remove(victim)
        assert visit.survive(victim, is_killed=True) < seconds


@pytest.mark.parametrize("seconds", [math.inf, pytest.param(10, marks=TIMED)])
@pytest.mark.slow
def test_the_page_leaves_a_frozen_node(start_nodes: StartNodes, tabs: Tabs, seconds: float) -> None:
    """Its connections stay open. The file is large enough to go in pieces."""
    visit = Visit(start_nodes(), tabs)
    visit.open(visit.home.site.url)
    assert visit.survive(visit.home, is_killed=False, size=9 << 20) < seconds


@pytest.mark.slow
@pytest.mark.parametrize("is_plain", [False, True], ids=["service worker", "plain http"])
def test_the_page_does_without_the_node_that_served_it(
    start_nodes: StartNodes, tabs: Tabs, is_plain: bool, screenshots: Path
) -> None:
    """Pictures show, menus open for the first time, files come and go, and she can leave."""
    nodes = start_nodes(begin=False)
    members: Any = nodes.all[0].settings["cluster"]["nodes"]
    for member in members if is_plain else []:
        member["url"] = member["url"].replace("127.0.0.1", PLAIN_HOST.format(member["number"]))
    nodes.start()
    visit = Visit(nodes, tabs)
    origin, living = visit.others[0] if is_plain else visit.home, visit.others[1]
    page = visit.open(members[origin.number - 1]["url"])
    assert visit.node is visit.home
    assert page.evaluate("'serviceWorker' in navigator") != is_plain
    if not is_plain:
        wait_until(lambda: page.evaluate("!!navigator.serviceWorker.controller"), "the worker", 90)
    origin.kill()

    ben = visit.ben.at(living.site)
    ben.change("PATCH", "/v1/me", {"avatar": ben.upload(PICTURE.read_bytes())["blob"]})
    ben.say(visit.room, "Look", (ben.upload(PICTURE.read_bytes())["blob"], "bird.png"))
    is_shown = "(img) => img.naturalWidth > 0"
    wait_until(lambda: page.locator(".pics img").evaluate(is_shown), "the picture shows")
    wait_until(lambda: page.locator(".msg .avatar img").evaluate(is_shown), "his face shows")
    page.locator(".msg .text", has_text="Look").click(button="right")
    expect(page.locator("#menu")).to_be_visible()
    page.screenshot(path=screenshots / f"failover-{'plain' if is_plain else 'worker'}.png")
    press(page, "Pin")
    sees(page, "pinned")
    page.click("#emoji")
    page.get_by_label("Search emoji").fill("house")
    expect(page.locator("#emoji-box").get_by_label("house", exact=True)).to_be_visible()
    page.keyboard.press("Escape")

    page.set_input_files("#file", PICTURE)
    expect(page.locator("#tray img")).to_be_visible()
    write(page, "Mine")
    expect(page.locator(".mine[data-seq] .pics img")).to_be_visible()
    ben.say(visit.room, "", (ben.upload(b"Peas", "text/plain")["blob"], "seeds.txt"))
    with page.expect_download() as download:
        page.locator("a.file").click()
    assert download.value.suggested_filename == "seeds.txt"
    assert download.value.path().read_bytes() == b"Peas"

    if not is_plain:
        page.reload()
        is_listed(page)
    go_to(page, "Sign out")
    confirm(page)
    enter(page, visit.ada.name)
    expect(row(page, "Garden")).to_be_visible()


@pytest.mark.slow
def test_a_page_that_cannot_move_names_the_other_addresses(
    start_nodes: StartNodes, tabs: Tabs, screenshots: Path
) -> None:
    """It was opened under a name that the other nodes do not know."""
    visit = Visit(start_nodes(), tabs)
    tabs.expected.append("blocked by CORS policy")
    origin = visit.others[0]
    address = f"http://{PLAIN_HOST.format(origin.number)}:{origin.port}"
    page, newcomer = visit.open(address, phone=True), tabs.open(address)
    expect(newcomer.locator("#auth-submit")).to_have_text("Sign in")
    origin.kill()
    expect(page.locator("#banner")).to_contain_text("No connection")
    link = page.locator("#banner").get_by_role("link", name=f"127.0.0.1:{visit.home.port}")
    expect(link).to_have_attribute("href", visit.home.site.url + "/")
    page.screenshot(path=screenshots / "failover-banner.png")
    enter(newcomer, visit.ada.name)
    sees(newcomer, visit.home.site.url)
    newcomer.screenshot(path=screenshots / "failover-sign-in.png")


@pytest.mark.slow
def test_the_page_returns_to_the_node_that_the_server_names(
    start_nodes: StartNodes, tabs: Tabs
) -> None:
    """It asks with each heartbeat."""
    visit = Visit(start_nodes(), tabs)
    visit.open(visit.others[0].site.url)
    visit.survive(visit.home, is_killed=True)
    wait_until(lambda: visit.node is visit.home, "the page is at her home again", 120)
    visit.send("Back home")
    visit.all_arrive_once()


# ---- behind a balancer ----


@pytest.mark.slow
def test_the_balancer_of_the_proxies_page_hides_dead_and_frozen_nodes(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, keep: Keep, certificate: Certificate
) -> None:
    """The block and the settings are those of docs/operate/proxies.md."""
    nodes = start_nodes(begin=False)
    block, port = filled_in(printed_blocks("nginx")[2], 0, certificate)
    for node in nodes.all:
        block = block.replace(f"10.0.0.{node.number}:8080", f"127.0.0.1:{node.port}")
        node.settings["publicUrl"] = f"https://localhost:{port}"
    nodes.start()
    keep(Nginx(own_folder / "nginx", block, port))
    visit = Visit(nodes, tabs)
    balancer = Site(f"https://localhost:{port}", certificate.trust)
    # The balancer keeps this machine on one node, and so the page and the test on the same.
    listed = visit.ada.at(balancer).get("/v1/me")["nodes"]
    chosen = visit.node_of(next(node["url"] for node in listed if node.get("self")) + "/")
    visit.open(balancer.url)
    visit.survive(chosen, is_killed=False)
    for node in nodes.all:
        node.kill()
        visit.send(f"Without node {node.number}")
        expect(visit.page.locator(".msg[data-seq]").last).to_contain_text(visit.sent[-1][0])
        node.restart()
        visit.await_all()
    visit.all_arrive_once()
    assert set(visit.signed_in) == {balancer.socket_url}


@pytest.mark.slow
def test_a_page_stays_where_the_nodes_own_addresses_are_out_of_reach(
    start_nodes: StartNodes, tabs: Tabs
) -> None:
    """As behind a balancer with plain http."""
    nodes = start_nodes(begin=False)
    members: Any = nodes.all[0].settings["cluster"]["nodes"]
    for member in members:
        member["url"] = re.sub(r"\d+$", str(free_port()), member["url"])
    nodes.start()
    tabs.expected += NO_NODE
    ada = Member(nodes.all[0].site)
    ada.group(title="Garden")
    page = tabs.sign_in(ada)
    row(page, "Garden").click()
    write(page, "Still here")
    expect(page.locator(".msg[data-seq]")).to_contain_text("Still here")
