"""How a message shows #group, and links to conversations and messages."""

import pytest
from people import Site
from playwright.sync_api import expect
from rooms import named
from screens import Screens
from tabs import Tabs

pytestmark = pytest.mark.slow


def test_places_are_links_with_the_titles_that_the_reader_knows(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """Code stays code, and a group that the reader joins later becomes a link."""
    ada, ben = named(site, "Ada"), named(site, "Ben")
    room, secret = ben.group(ada, title="Dev ops"), ben.group(title="Secret")
    for _ in range(2):
        ben.group(ada, title="Twin")
    seq, direct = ben.say(room, "The plan"), ben.direct(ada)
    ben.say(direct, "Ask in #Dev_ops, not #secret, #twin, a#dev-ops or `#dev-ops`.")
    ben.say(direct, f"{site.url}/#{secret}/1 and {site.url}/#{room}/{seq}")
    page = tabs.sign_in(ada)
    with_ben = page.locator(f"#c-{direct}")
    with_ben.click()
    links = page.locator("#entries .text a")
    expect(links).to_have_text(["#Dev_ops", "Link to a message", "Message in “Dev ops”"])
    expect(with_ben).to_contain_text("Link to a message and Message in “Dev ops”")
    screens.look(page, "links")
    ben.add(secret, ada)
    expect(links).to_have_text(
        ["#Dev_ops", "#secret", "Message in “Secret”", "Message in “Dev ops”"]
    )
    for index in (0, 3):
        links.nth(index).click()
        expect(page.locator("#open-title")).to_have_text("Dev ops")
        with_ben.click()
