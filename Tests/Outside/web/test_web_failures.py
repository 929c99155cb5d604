"""The web client keeps quiet about failures that it expects, and reports its own mistakes."""

from people import Site
from playwright.sync_api import expect
from rooms import Member
from tabs import Tabs, press, row

# The details of a conversation ask for the account, and do without it if that fails.
BREAK_THE_CODE = """async () => {
  const { Api } = await import("./data/api.js");
  Api.prototype.get = async () => { throw new TypeError("A planted mistake"); };
}"""


def test_a_mistake_is_reported_and_a_lost_request_is_not(site: Site, tabs: Tabs) -> None:
    """Both are TypeErrors, and both reach the same catches. The page goes on after either."""
    ada = Member(site)
    ada.group(title="Garden")
    tabs.expected += ["ERR_FAILED", "A planted mistake"]
    page = tabs.sign_in(ada)
    errors: list[str] = []
    page.on("pageerror", lambda error: errors.append(error.message))
    row(page, "Garden").click()

    page.route("**/v1/me/account", lambda route: route.abort())
    with page.expect_event("requestfailed"):
        press(page, "Details")
    expect(page.locator("#details h3").first).to_have_text("Garden")
    page.click("#details-close")
    assert not errors

    page.evaluate(BREAK_THE_CODE)
    with page.expect_event("pageerror"):
        press(page, "Details")
    expect(page.locator("#details h3").first).to_have_text("Garden")
    assert set(errors) == {"A planted mistake"}
