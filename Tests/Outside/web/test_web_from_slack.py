"""A team has moved from Slack, and a colleague joins afterwards."""

from pathlib import Path
from typing import Any

import pytest
from conftest import Serve
from exports import START, write
from keeping import magpie
from playwright.sync_api import expect
from rooms import Caller, Member
from servers import wait_until
from tabs import Tabs, claim, confirm, row, sees
from teams import texts
from thread_panel import bodies, in_panel, say

pytestmark = pytest.mark.slow

THREAD = ["How do we renew the certificate?", "With the walrus script", "That worked"]


def workspace(folder: Path) -> Path:
    """Ada and Kofi have talked in a thread of each channel. Mei has only chatted since."""

    def said(seconds: int, user: str, text: str, root: int | None = None) -> dict[str, Any]:
        thread = {} if root is None else {"thread_ts": f"{START + root}.000200"}
        stamp = f"{START + seconds}.000200"
        return {"type": "message", "user": user, "ts": stamp, "text": text, **thread}

    people = {"U1": "Ada", "U2": "Kofi", "U3": "Mei"}
    files = {
        "users.json": [
            {"id": key, "name": name.lower(), "profile": {"real_name": name}}
            for key, name in people.items()
        ],
        "channels.json": [{"id": "C1", "name": "ops", "creator": "U1", "members": list(people)}],
        "groups.json": [{"id": "G1", "name": "payroll", "creator": "U1", "members": ["U1", "U2"]}],
        "ops/2024-03-15.json": [
            *(said(n, f"U{1 + n % 2}", text, 0) for n, text in enumerate(THREAD)),
            *(said(10 + n, "U3", f"Chatter {n}") for n in range(200)),
        ],
        "payroll/2024-03-15.json": [
            said(0, "U1", "Who gets the walrus bonus?", 0),
            said(1, "U2", "The walrus does", 0),
        ],
    }
    return write(folder / "Acme Slack export.zip", files)


def test_a_later_colleague_finds_an_old_thread_and_answers_in_it(
    serve: Serve, tabs: Tabs, own_folder: Path
) -> None:
    """Its earlier writers are told, and nobody else. Nothing of the private channel is found."""
    server = serve()
    site = server.sites[0]
    place = ("--url", server.url, "--data", server.data)
    magpie("import", workspace(own_folder), "--open-public", "--yes", *place)
    operator = Caller(site, server.operator_token)
    ada, kofi, mei = (claim(tabs, operator, name) for name in ("ada", "kofi", "mei"))
    for page in (ada, kofi, mei):
        expect(row(page, "ops")).to_be_visible()
        expect(page.locator("#list .count")).to_have_count(0)
    private = row(ada, "payroll").get_attribute("data-id")

    nora = Member(site, site.register(displayName="Nora"))
    page = tabs.sign_in(nora)
    page.keyboard.press("Control+k")
    page.fill("#query", "ops")
    page.locator(".hit.place", has_text="ops").click()
    confirm(page)
    sees(page, "Chatter 199")
    wait_until(lambda: bool(nora.hits("walrus")), "the old messages in her search")
    page.keyboard.press("Control+k")
    page.fill("#query", "walrus")
    expect(page.locator("#hits .message")).to_contain_text([THREAD[1]])
    expect(page.locator("#hits .message")).to_have_count(1)
    page.click("#hits .message")
    expect(bodies(page)).to_have_text(THREAD)
    expect(in_panel(page, THREAD[1])).to_be_focused()
    say(page, "Where is that script?")

    for writer in (ada, kofi):
        expect(writer).to_have_title("(1) Magpie")
        expect(row(writer, "ops").get_by_label("1 new reply in threads")).to_be_visible()
        writer.click("#inbox")
        texts(writer).get_by_text("Where is that script?").click()
        expect(bodies(writer)).to_have_text([*THREAD, "Where is that script?"])
        expect(writer).to_have_title("Magpie")
    say(kofi, "In the wiki")
    expect(in_panel(page, "In the wiki")).to_be_visible()
    assert mei.title() == "Magpie"

    page.keyboard.press("Control+k")
    for words in ("payroll", "bonus"):
        page.fill("#query", words)
        expect(page.locator("#search-state")).to_have_text("No message found.")
        expect(page.locator("#hits .place, #hits .message")).to_have_count(0)
    for path in ("", "/entries", "/threads"):
        assert nora.status("GET", f"/v1/conversations/{private}{path}") in (403, 404)
