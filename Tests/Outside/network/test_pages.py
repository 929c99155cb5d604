"""The web client in a browser, in places where proxies put it."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import Keep
from people import PASSWORD, Person, Site
from playwright.sync_api import Browser, Page, Request, Route, expect
from ports import free_port
from proxies import Certificate, Nginx
from proxy_blocks import start_proxy
from servers import Server
from tabs import begin_with

pytestmark = pytest.mark.slow


@pytest.fixture
def page(browser: Browser) -> Iterator[Page]:
    """A tab with nothing in it."""
    context = browser.new_context(viewport={"width": 1000, "height": 700}, ignore_https_errors=True)
    page = context.new_page()
    page.set_default_timeout(20_000)
    yield page
    context.close()


def sign_up(page: Page, name: str) -> Request:
    """Fills the form for a new account in; returns the request that it made."""
    page.fill("[name=username]", name)
    page.fill("[name=password]", PASSWORD)
    with page.expect_request("**/v1/accounts") as request:
        page.click("#auth-submit")
    return request.value


def new_name(site: Site) -> str:
    """A name that nobody has."""
    return Person(site).name + "x"


def know_invitation(page: Page, code: str) -> None:
    """Lets the server know a code, for which the page asks in an envelope."""

    def handle(route: Route) -> None:
        if route.request.post_data == f"GET /{code}\n":
            route.fulfill(json={"code": code})
        else:
            route.fallback()

    page.route("**/v1/invites/-", handle)


def answer(page: Page, path: str, status: int, body: object) -> None:
    """Puts words into the server's mouth."""
    page.route(f"**{path}", lambda route: route.fulfill(status=status, json=body))


@pytest.mark.parametrize("proxy", ["nginx, below a path", "Apache, below a path"])
def test_page_below_a_path(
    proxy: str,
    server: Server,
    own_folder: Path,
    keep: Keep,
    certificate: Certificate,
    page: Page,
    screenshots: Path,
) -> None:
    """Signs up, writes, sends a picture; nothing is asked for outside the path."""
    site, _ = start_proxy(proxy, server, own_folder, keep, certificate)
    ben = Person(site)
    asked: list[str] = []
    page.context.on("request", lambda request: asked.append(request.url))
    page.on("websocket", lambda live: asked.append(live.url.replace("wss", "https", 1)))

    page.goto(site.url)  # without a slash at its end, as people type it
    page.click("#auth-switch")
    sign_up(page, new_name(site))
    begin_with(page, ben.name)
    page.fill("#text", "Hello from below a path")
    page.press("#text", "Enter")
    expect(page.locator(".msg[data-seq]")).to_contain_text("Hello from below a path")
    page.set_input_files("#file", Path(__file__).parents[3] / "docs" / "images" / "web-client.png")
    page.click("#send")
    page.wait_for_function(
        "() => [...document.querySelectorAll('.msg .pics img')]"
        ".some(i => i.src.startsWith('http') && i.complete && i.naturalWidth > 0)"
    )
    page.screenshot(path=screenshots / f"{proxy.split(',')[0]}-below-a-path.png")
    outside = [url for url in asked if not url.startswith((site.url, "blob:", "data:"))]
    assert outside == []


def test_an_invitation_opens_the_form(site: Site, page: Page) -> None:
    """The code leaves the address bar, survives a reload, and goes with the new account."""
    answer(page, "/v1/registration", 200, {"open": False})
    know_invitation(page, "k7fq-2m9x")
    page.goto(f"{site.url}/#invite=k7fq-2m9x).")
    expect(page.locator("[name=displayName]")).to_be_visible()
    assert page.url == f"{site.url}/"
    page.reload()
    expect(page.locator("[name=displayName]")).to_be_visible()
    account = sign_up(page, f"@{new_name(site).title()} ").post_data_json
    assert account and account["invite"] == "k7fq-2m9x"
    expect(page.locator("#me")).to_be_visible()


def test_closed_registration_is_not_offered(site: Site, page: Page) -> None:
    """Without a code there is only the way in; a code that is no good is refused in words."""
    answer(page, "/v1/registration", 200, {"open": False})
    with page.expect_response("**/v1/registration"):
        page.goto(site.url)
    expect(page.locator("#auth-submit")).to_have_text("Sign in")
    expect(page.locator("#auth-switch")).to_be_hidden()
    sentence = "This invitation was used already."
    answer(page, "/v1/accounts", 403, {"code": "permission_denied", "detail": sentence})
    know_invitation(page, "old")
    page.goto(f"{site.url}/#invite=old")
    expect(page.locator("#auth-submit")).to_have_text("Make account")
    sign_up(page, "somebody")
    expect(page.locator("#auth-error")).to_have_text(sentence)


@pytest.mark.parametrize("status", [200, 404])
def test_open_registration_is_offered(site: Site, page: Page, status: int) -> None:
    """Also by servers that do not know the question."""
    answer(page, "/v1/registration", status, {"open": True} if status == 200 else {})
    page.goto(site.url)
    expect(page.locator("#auth-switch")).to_be_visible()


def test_a_proxy_without_websockets_is_explained(
    server: Server, site: Site, own_folder: Path, keep: Keep, page: Page
) -> None:
    """The page does not say "no connection" for ever while requests are answered."""
    port = free_port()
    place = f"location / {{ proxy_pass http://127.0.0.1:{server.port}; }}"
    keep(Nginx(own_folder, f"server {{ listen 127.0.0.1:{port}; {place} }}", port))
    page.goto(f"http://127.0.0.1:{port}/#signup")
    sign_up(page, new_name(site))
    expect(page.locator("#banner")).to_contain_text("does not pass WebSockets on")
