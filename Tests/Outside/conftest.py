"""What the tests share: servers that end with the test, a certificate, a browser."""

import gc
import os
import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from chromium import launch
from go_between import GoBetween
from joiners import Joiners
from nodes import Nodes
from people import Site
from playwright.sync_api import Browser, expect, sync_playwright
from proxies import Certificate
from rooms import Caller
from screens import Screens
from servers import Cluster, Program, Server, Service
from spread import Spread, is_for_spread
from tabs import Tabs
from zones import Zones

Serve = Callable[..., Server]
StartNodes = Callable[..., Nodes]
Keep = Callable[[Program | Nodes | GoBetween], None]
# For rules in which no second node has a part.
one_node = pytest.mark.parametrize("service", ["server"], ids=["one node"], indirect=True)


def pytest_configure() -> None:
    """Spares the servers a quarter of a second for each of thousands of accounts."""
    os.environ["MAGPIE_PASSWORD_HASHING"] = "weak"


def pytest_collection_finish() -> None:
    """Spares the garbage collector its walks through all the imported libraries."""
    gc.freeze()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Adds --screenshots and --spread."""
    parser.addoption("--screenshots", metavar="DIR", help="keep pictures of pages here")
    parser.addoption("--spread", action="store_true", help="use six nodes without learners")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    """With --spread, keeps the tests that can use those nodes."""
    if config.getoption("--spread"):
        config.hook.pytest_deselected(items=[test for test in items if not is_for_spread(test)])
        items[:] = filter(is_for_spread, items)


def unless_spread(request: pytest.FixtureRequest, start: Callable[[], Service]) -> Service:
    """Starts a server that ends with its fixture. With --spread, the shared cluster stands in."""
    if request.config.getoption("--spread"):
        cluster: Service = request.getfixturevalue("cluster")
        return cluster
    server = start()
    request.addfinalizer(server.stop)
    return server


@pytest.fixture(scope="session")
def folder() -> Iterator[Path]:
    """A folder for all that the tests write."""
    with tempfile.TemporaryDirectory(prefix="magpie-outside-") as name:
        # Proxies that began as root read certificates and write logs as somebody else.
        Path(name).chmod(0o755)
        yield Path(name)


@pytest.fixture
def own_folder(folder: Path, request: pytest.FixtureRequest) -> Path:
    """A folder for this test alone."""
    name = re.sub(r"\W+", "-", request.node.name)[:60]
    return Path(tempfile.mkdtemp(prefix=name, dir=folder))


@pytest.fixture(scope="session")
def server(folder: Path, request: pytest.FixtureRequest) -> Service:
    """A server for tests that need nothing special of it."""
    return unless_spread(request, lambda: Server(folder / "shared", "--rate-limits", "off"))


@pytest.fixture(scope="session")
def site(server: Server) -> Site:
    """The same server as clients see it."""
    return Site(server.url)


@pytest.fixture(scope="session")
def cluster(folder: Path, request: pytest.FixtureRequest) -> Iterator[Service]:
    """Three nodes for tests that leave them running and put their settings back."""
    cluster = (Spread if request.config.getoption("--spread") else Cluster)(folder / "cluster")
    yield cluster
    cluster.stop()


@pytest.fixture(
    scope="module",
    params=[pytest.param("server", marks=pytest.mark.slow), "cluster"],
    ids=["one node", "three nodes"],
)
def service(request: pytest.FixtureRequest) -> Service:
    """The shared server, then the shared cluster. Ordinary CI takes only the cluster."""
    service: Service = request.getfixturevalue(request.param)
    return service


@pytest.fixture(scope="module")
def sites(service: Service) -> list[Site]:
    """Three ways in."""
    return service.sites


@pytest.fixture(scope="module")
def operator(service: Service) -> Caller:
    """The holder of the operator's token, at the first of the `sites`."""
    return Caller(service.sites[0], service.operator_token)


@pytest.fixture
def members_invite(operator: Caller) -> Iterator[None]:
    """Lets members invite during the test."""
    operator.change("PATCH", "/admin/settings", {"membersMayInvite": True})
    yield
    operator.change("PATCH", "/admin/settings", {"membersMayInvite": False})


@pytest.fixture
def joiners(own_folder: Path) -> Iterator[Joiners]:
    """Machines of the test's own that become a cluster by invitations."""
    made = Joiners(own_folder)
    yield made
    made.close()


@pytest.fixture
def keep() -> Iterator[Keep]:
    """Takes programs that are to end with the test."""
    with ExitStack() as stack:

        def keep(program: Program | Nodes | GoBetween) -> None:
            stack.callback(program.stop)

        yield keep


@pytest.fixture
def serve(own_folder: Path, keep: Keep) -> Serve:
    """Starts servers with options of the test's own."""

    def start(*options: str, descriptors: str | None = None) -> Server:
        server = Server(own_folder, *options, descriptors=descriptors)
        keep(server)
        return server

    return start


@pytest.fixture
def start_nodes(own_folder: Path, keep: Keep) -> StartNodes:
    """Makes nodes with settings of the test's own, to kill and wipe."""

    def start(count: int = 3, *, begin: bool = True, **settings: object) -> Nodes:
        nodes = Nodes(own_folder, count, **settings)
        keep(nodes)
        if begin:
            nodes.start()
        return nodes

    return start


@pytest.fixture(scope="session")
def certificate(folder: Path) -> Certificate:
    """A certificate for localhost."""
    return Certificate(folder / "certificate")


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Debian's Chromium, without a window. Its module's tests can't run an asyncio loop."""
    expect.set_options(timeout=30_000)
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium)
        yield browser
        browser.close()


@pytest.fixture
def tabs(browser: Browser, keep: Keep) -> Iterator[Tabs]:
    """Opens tabs, none of which may have complained at the end.

    Because this fixture asks for `keep`, the tabs close before the test's programs stop. A page
    that outlived its server would complain of the requests that it still makes.
    """
    tabs = Tabs(browser)
    yield tabs
    tabs.close()


@pytest.fixture(scope="session")
def screenshots(request: pytest.FixtureRequest, folder: Path) -> Path:
    """Where pictures go."""
    pictures = Path(request.config.getoption("--screenshots") or folder / "screenshots")
    pictures.mkdir(parents=True, exist_ok=True)
    return pictures


@pytest.fixture
def screens(request: pytest.FixtureRequest, screenshots: Path) -> Iterator[Screens]:
    """Looks at screens, all of which must have been accessible at the end."""
    topic = request.path.stem.removeprefix("test_web_")
    screens = Screens(topic, screenshots if request.config.getoption("--screenshots") else None)
    yield screens
    assert not screens.violations, "\n".join(screens.violations)


@pytest.fixture
def zones(own_folder: Path) -> Iterator[Zones]:
    """A cluster that has no nodes yet."""
    zones = Zones(own_folder)
    yield zones
    zones.close()
