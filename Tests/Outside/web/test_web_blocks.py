"""An open page stays quiet about a blocked person, as pushes do."""

import pytest
from conftest import Serve
from playwright.sync_api import Browser, Route, expect
from push_service import PushService
from rooms import Member
from servers import wait_until
from tabs import is_listed
from week import Device, Record, Room

IS_NOTIFYING = """performance.getEntriesByType("resource")
  .some(({ name }) => name.endsWith("/notification.js"))"""


@pytest.mark.slow
@pytest.mark.parametrize("are_blocks_late", [False, True])
def test_a_blocked_person_causes_no_notification(
    serve: Serve, browser: Browser, are_blocks_late: bool
) -> None:
    """Their message in a shared group is still there to be read."""
    site = serve("--push-host", "127.0.0.1").sites[0]
    ann, bob, cem = (Member(site, site.register(displayName=name)) for name in "ABC")
    shared, other = ann.group(bob, title="Shared"), cem.group(bob, title="Other")
    bob.await_listed(shared)
    with PushService() as pushes:
        inbox = pushes.inbox(bob.get("/v1/push-key")["publicKey"])
        if not are_blocks_late:
            bob.change("PUT", f"/v1/blocks/{ann.id}")
        laptop = Device(browser, Record(), bob, site, inbox=inbox)
        laptop.await_installed()
        page = laptop.page
        held: list[Route] = []
        if are_blocks_late:
            page.route("**/v1/blocks*", lambda route: held.append(route))
            page.goto("about:blank")  # The device must not remember the block.
            bob.change("PUT", f"/v1/blocks/{ann.id}")
            page.goto(site.url)
            is_listed(page)
            wait_until(lambda: page.evaluate("true") and bool(held), "the request for the blocks")
        ann.say(shared, "Ring ring")
        expect(laptop.row(Room(shared, "Shared")).get_by_label("1 unread")).to_be_visible()
        if are_blocks_late:
            wait_until(lambda: page.evaluate(IS_NOTIFYING), "the page weighs a notification")
            held[0].continue_()
        # A notification for the first message would come before this one.
        cem.say(other, "Hello")
        wait_until(lambda: ["Other", "C: Hello"] in laptop.notified(), "the second notification")
        assert len(laptop.notified()) == 1
        laptop.context.close()
