"""What "Test a call" on the Server page says."""

from collections.abc import Iterator

import pytest
from calling import OPTIONS, tried_ways
from chromium import launch
from conftest import Keep, Serve
from go_between import COMPLAINTS, GoBetween
from playwright.sync_api import Browser, expect, sync_playwright
from ports import free_port
from rooms import new_operator
from screens import Screens
from tabs import Tabs, go_to, press, sees

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium without devices, which the test of a call must not need."""
    expect.set_options(timeout=30_000)
    with sync_playwright() as playwright:
        browser = launch(playwright.chromium, *(one for one in OPTIONS if "fake" not in one))
        yield browser
        browser.close()


def test_a_default_server_passes_by_udp_and_tcp(serve: Serve, tabs: Tabs, screens: Screens) -> None:
    """The code is loaded only when the button is pressed."""
    server = serve()
    loaded: list[str] = []
    page = tabs.sign_in(new_operator(server), on_request=lambda request: loaded.append(request.url))
    go_to(page, "Server", "Status")
    sees(page, "Test a call")
    screens.look(page, "button")
    assert not any("calltest" in url for url in loaded)
    place = f"127.0.0.1:{server.port}"
    assert tried_ways(page) == {f"UDP · {place}": True, f"TCP · {place}": True}
    sees(page, "Calls get through from this network.")


@pytest.mark.parametrize("has_own_port", [False, True], ids=["shared port", "own port"])
def test_behind_a_proxy_only_an_own_port_passes(
    has_own_port: bool, serve: Serve, keep: Keep, tabs: Tabs, screens: Screens
) -> None:
    """The remedy that the page names does help."""
    port = free_port()
    server = serve(*(["--call-port", str(port)] if has_own_port else []))
    proxy = GoBetween(server.url)
    keep(proxy)
    tabs.expected += COMPLAINTS
    olga = new_operator(server)
    olga.site = proxy.site
    page = tabs.sign_in(olga)
    go_to(page, "Server")
    ways = tried_ways(page)
    if has_own_port:
        assert ways == {f"UDP · 127.0.0.1:{port}": True, f"TCP · 127.0.0.1:{port}": True}
    else:
        assert list(ways.values()) == [False, False]
        sees(page, "No way works from this network.")
        sees(page, "Set “callPort” in the settings file")
        screens.look(page, "proxy")


def test_it_says_when_calls_are_off(serve: Serve, tabs: Tabs) -> None:
    """The server's refusal is shown."""
    tabs.expected.append("status of 403")
    page = tabs.sign_in(new_operator(serve("--calls", "off")))
    go_to(page, "Server")
    press(page, "Test a call")
    sees(page, "turned calls off")
