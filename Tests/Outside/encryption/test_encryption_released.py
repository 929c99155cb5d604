"""The web client of 0.3.0, and a program on `MagpieClient` alone, in an encrypted conversation.

Their user has set up encryption on another device. Tests/Released has the released protocol.
"""

from pathlib import Path

from conftest import Keep
from go_between import COMPLAINTS
from keyholders import Keyholder
from people import Site
from playwright.sync_api import expect
from proxies import Nginx
from servers import Server, free_port, wait_until
from swift_user import SwiftUser
from tabs import Tabs, confirm, enter, is_listed, press, row, write
from test_web_upgrade import PROXY, unpack_released_client


def test_the_released_web_client_shows_locks_and_does_all_but_write(
    server: Server, site: Site, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """It reacts, erases and removes a member."""
    released, port = own_folder / "released", free_port()
    unpack_released_client(released)
    settings = PROXY.format(port=port, files=released, outage=own_folder / "no", server=server.url)
    keep(Nginx(own_folder / "nginx", settings, port))
    ann, bob = (Keyholder(site, site.register(displayName=n)).set_up() for n in ("Ann", "Bob"))
    room = ann.encrypted_group(bob, title="Garden")
    own = ann.tell(room, "Mine")
    tabs.expected += COMPLAINTS  # The proxy stops before the tab closes.
    page = tabs.open(f"http://127.0.0.1:{port}/")
    enter(page, ann.name)
    is_listed(page)
    row(page, "Garden").click()
    theirs = bob.tell(room, "His", media=[bob.attach(b"A bird", "bird.png", "image/png")])
    assert bob.retell(room, theirs, "His, edited") == "sent"
    bob.renew(room)
    expect(page.locator(".msg[data-seq] .body")).to_have_text(["🔒", "🔒"])

    write(page, "Plain")
    expect(page.locator(".msg.fail")).to_contain_text("Not sent")
    page.locator(f".msg[data-seq='{theirs}']").press("Enter")
    press(page, "👍")
    wait_until(lambda: "reactions" in bob.entry(room, theirs)["message"], "the reaction")
    page.locator(f".msg[data-seq='{own}']").press("Enter")
    press(page, "Erase for everyone")
    confirm(page)
    assert bob.texts(room) == ["His, edited"]
    press(page, "Details")
    page.locator("#details button", has_text="Bob").click()
    press(page, "Remove from the group")
    confirm(page)
    assert list(ann.roles(room)) == [ann.id]
    assert "Plain" not in ann.call("GET", f"/v1/conversations/{room}/entries").body.decode()


def test_a_program_without_the_second_library_hears_locks(
    site: Site, own_folder: Path, keep: Keep
) -> None:
    """Its send is refused, and holds up none to another conversation."""
    ann, bob = Keyholder(site).set_up(), Keyholder(site).set_up()
    room, plain = bob.group(ann), bob.group(ann)
    program = SwiftUser(ann, [site.url], own_folder)
    keep(program)
    program.await_events("connected")
    bob.renew(room)
    seq = bob.tell(room, "Secret")
    [heard] = program.await_events("message")
    assert (heard["seq"], heard["text"]) == (seq, "🔒")
    refused = program.outcome(program.begin("send", conversation=room, text="Plain"))
    assert refused["code"] == "permission_denied"
    assert program.do("send", conversation=plain, text="Plain")["seq"]
