"""Where the search box and the archive of all data meet encrypted conversations."""

import json

import pytest
from pairs import Pair, saved
from people import Site
from playwright.sync_api import expect
from screens import Screens
from tabs import Tabs, go_to, press, sees

pytestmark = pytest.mark.slow

SECRET, PLAIN = "A zinnia in secret", "A zinnia in the open"


@pytest.fixture
def pair(site: Site) -> Pair:
    """Two new people, with a message in each of their groups."""
    pair = Pair(site)
    pair.bob.tell(pair.secret, SECRET)
    pair.bob.say(pair.plain, PLAIN)
    return pair


def test_your_data_says_that_the_archive_lacks_encrypted_conversations(
    pair: Pair, tabs: Tabs, screens: Screens
) -> None:
    """It offers the export of each, and the question before a deletion says so again."""
    page = pair.open(tabs)
    go_to(page, "Settings", "Your data")
    expect(page.locator("#pages")).to_contain_text("Encrypted conversations are not in the archive")
    expect(page.locator("#pages li b")).to_have_text(["Secret"])
    screens.look(page, "data")
    press(page, "Export: Secret")
    _, file = saved(page, page.locator("#dialog-ok"))
    assert json.loads(file.splitlines()[-1])["text"] == SECRET
    expect(page.locator("#dialog")).to_be_hidden()
    press(page, "Delete my account")
    sees(page, "first use each one\u2019s “Export”")
    screens.look(page, "deletion")
