"""What the web client and `magpie admin` leave in a proxy's log and in the browser's cache."""

import re
import subprocess
from pathlib import Path

import pytest
from conftest import Keep, Serve
from media_files import picture
from pairs import has_loaded
from people import Site
from playwright.sync_api import Browser, expect
from ports import free_port
from proxies import Nginx
from rooms import Caller, Member
from servers import BINARIES, wait_until
from tabs import Tabs, confirm, enter, go_to, is_listed, press, row, sees

PROXY = """server {{
    listen 127.0.0.1:{port};
    access_log {log};
    location / {{
        proxy_pass {server};
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection $http_connection;
    }}
}}"""


@pytest.mark.slow
def test_the_access_log_has_no_words_or_codes(
    serve: Serve, keep: Keep, tabs: Tabs, own_folder: Path
) -> None:
    """An invitation is opened and accepted, people search, and an operator manages accounts."""
    port, log = free_port(), own_folder / "access.log"
    url = f"http://127.0.0.1:{port}"
    server = serve("--public-url", url)
    site = server.sites[0]
    keep(Nginx(own_folder / "nginx", PROXY.format(port=port, log=log, server=site.url), port))
    operator = Caller(site, server.operator_token)
    ada, ben = (
        Member(site, site.register(displayName=name, invite=operator.invite()))
        for name in ("Ada Tulip", "Ben")
    )
    operator.manage(ben, "make-admin")
    room = ada.group(title="Garden")
    codes = [operator.invite(conversation=room, uses=5), operator.invite()]

    page = tabs.open(url)
    enter(page, ben.name)
    is_listed(page)
    page.goto(f"{url}/#invite={codes[0]}")
    confirm(page)
    expect(row(page, "Garden")).to_be_visible()
    page.click("#search-open")
    page.fill("#query", "tulip")
    expect(page.locator("#hits")).to_contain_text("Ada Tulip")
    go_to(page, "Server", "Invitations", "Revoke")
    confirm(page)
    go_to(page, "Server", "Accounts")
    page.get_by_label("Find an account").fill("tulip")
    expect(page.locator("#pages li")).to_have_count(1)
    press(page, "Ada Tulip")
    sees(page, "Reset password")

    codes.append(operator.invite())
    access = ["--url", url, "--token-file", str(server.data / "operator-token")]
    for words in (["user", "show", ada.name], ["invite", "revoke", codes[-1], "--yes"]):
        command = [str(BINARIES / "magpie"), "admin", *words, *access]
        subprocess.run(command, check=True, capture_output=True)
    assert Site(url).call("GET", "/healthz?last").status == 200
    wait_until(lambda: "?last" in log.read_text(), "the last line of the log")
    assert not [word for word in ["tulip", ada.name, *codes] if word in log.read_text().lower()]
    assert not re.search(r"/invites/\w", log.read_text())


def test_an_envelope_holds_only_calls_below_its_path(site: Site) -> None:
    """It needs the token that its call needs, and says what is wrong with its first line."""
    ada = Member(site)
    line = f"GET ?username={ada.name}".encode()
    assert ada.call("POST", "/v1/users/-", line).json()["users"][0]["id"] == ada.id
    assert site.call("POST", "/v1/users/-", line).status == 401
    assert ada.status("POST", "/admin/users/-", b"GET ?query=a") == 403
    assert ada.status("POST", "/v1/users/-", b"GET /../me") == 404
    assert ada.status("POST", "/v1/-", b"GET /me") in (404, 405)
    long = b"GET ?query=" + b"a" * 20_000
    for bad in [b"", b"GET", b"GET x", b"HEAD ?ids=", b"GET ?query=a b", b"GET ?query=\xff", long]:
        assert ada.status("POST", "/v1/users/-", bad) == 400, bad[:20]


@pytest.mark.slow
@pytest.mark.parametrize("stays", [False, True])
def test_no_picture_stays_on_the_disk(
    site: Site, browser: Browser, own_folder: Path, stays: bool
) -> None:
    """Without "Stay signed in" it never gets there, and otherwise signing out removes it."""
    ada = Member(site)
    room = ada.group(title="Garden")
    content = picture(own_folder / "rose.png", "320x240").read_bytes() + b"periwinkle"
    ada.say(room, "Look", (ada.upload(content)["blob"], "rose.png"))
    ada.await_listed(room)
    profile = own_folder / "profile"

    def is_on_disk() -> bool:
        search = ["grep", "-rqsF", "periwinkle", str(profile)]
        return subprocess.run(search, check=False).returncode == 0

    with browser.browser_type.launch_persistent_context(
        profile, executable_path="/usr/bin/chromium", args=["--no-sandbox"]
    ) as context:
        page = context.new_page()
        page.goto(site.url)
        page.set_checked("[name=stay]", stays)
        enter(page, ada.name)
        row(page, "Garden").click()
        has_loaded(page.get_by_alt_text("rose.png"))
        if stays:
            wait_until(is_on_disk, "the picture is cached")
            go_to(page, "Sign out")
            confirm(page)
            expect(page.locator("#auth")).to_be_visible()
            wait_until(lambda: not is_on_disk(), "the cache is cleared")
    assert not is_on_disk()
