"""Keys that their owner has replaced open nothing that a browser writes afterwards."""

import pytest
from cores import Core
from encrypting import (
    answer,
    holders,
    is_held_back,
    message,
    open_conversation,
    open_settings,
    replace_keys,
    says,
    secret_of,
    sees_toast,
    shown_phrase,
    type_two_words,
    unlocked,
)
from keyholders import IDENTITIES
from people import Site
from playwright.sync_api import Route, expect
from screens import Screens
from tabs import Tabs, confirm, press


def test_a_writer_is_stopped_although_nobody_has_renewed(site: Site, tabs: Tabs) -> None:
    """Bob's device cannot renew, since he has left the question about Carl open."""
    ann, bob, carl = holders(site, "Ann", "Bob", "Carl")
    room = ann.encrypted_group(bob, carl, title="Garden")
    hers, his = unlocked(tabs, ann), unlocked(tabs, bob)
    for page, text in ((hers, "Tulips"), (his, "Roses")):
        open_conversation(page, "Garden")
        says(page, text)
    carl.set_up().renew(room)
    answer(hers, "Carl's safety number changed.")
    says(hers, "Lilies")
    phrase = replace_keys(his)

    is_held_back(hers, "Not for the thief")
    answer(hers, "Bob's safety number changed.")
    expect(message(hers, "Not for the thief")).to_be_visible()
    assert bob.texts(room) == ["Tulips", "Roses", "Lilies"]
    assert bob.unlock(secret_of(phrase)).texts(room)[-1] == "Not for the thief"


@pytest.mark.slow
@pytest.mark.parametrize("is_lost", [False, True], ids=["unavailable", "lost"])
def test_new_keys_are_announced_only_once_the_server_has_confirmed_them(
    site: Site, tabs: Tabs, screens: Screens, is_lost: bool
) -> None:
    """The server stores them at the first try, but two answers do not say so."""
    tabs.expected += ["status of 503", "ERR_FAILED"]
    [ann] = holders(site, "Ann")
    page = unlocked(tabs, ann)

    def spoil_answer(route: Route) -> None:
        if route.request.method != "POST":
            return route.fallback()
        route.fetch()
        return route.abort() if is_lost else route.fulfill(status=503, json={"code": "unavailable"})

    page.route(f"**{IDENTITIES}", spoil_answer)
    open_settings(page)
    press(page, "Replace keys")
    confirm(page)
    phrase = shown_phrase(page)
    confirm(page)
    type_two_words(page, phrase)
    for _ in range(2):
        page.click("#dialog-ok")
        expect(page.locator("#dialog-ok:disabled")).to_have_count(0)
        assert page.inner_text("#toast") != "You have new keys"
    expect(page.locator("#dialog-error")).to_contain_text("Keep both phrases, and try again.")
    screens.look(page, "unconfirmed")
    Core(page).until("e.phrase().then((words) => words.join(' ') === x)", x=phrase)

    page.unroute(f"**{IDENTITIES}")
    confirm(page)
    sees_toast(page, "You have new keys")
    assert len(ann.unlock(secret_of(phrase)).all_keys) == 2
