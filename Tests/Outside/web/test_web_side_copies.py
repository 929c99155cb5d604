"""The Server page names side copies, and deletes them when the operator agrees."""

from conftest import Serve
from playwright.sync_api import expect
from rooms import new_operator
from screens import Screens
from tabs import Tabs, confirm, go_to, press, sees


def test_the_server_page_asks_about_a_side_copy(serve: Serve, tabs: Tabs, screens: Screens) -> None:
    """Nothing is deleted before the confirmation."""
    server = serve()
    folder = server.data / "damaged-repair-1"
    (folder / "tree").mkdir(parents=True)
    page = tabs.sign_in(new_operator(server))
    go_to(page, "Server", "Status")
    press(page, "Back up now")
    sees(page, "Newer backups replace them.")
    sees(page, "This may be the only copy of something")
    expect(page.get_by_text("damaged-repair-1")).to_have_count(1)
    page.get_by_text("Newer backups replace them.").scroll_into_view_if_needed()
    screens.look(page, "side-copies")

    press(page, "Delete")
    sees(page, "Whatever only this copy holds is lost.")
    screens.look(page, "delete-side-copy")
    press(page, "Cancel")
    assert folder.exists()
    press(page, "Delete")
    confirm(page)
    expect(page.locator("#pages").get_by_text("damaged-repair-1")).to_have_count(0)
    assert not folder.exists()
