"""A restore takes the server back to keys that were replaced, and browsers know better."""

from pathlib import Path

import pytest
from conftest import StartNodes
from cores import Core
from encrypting import (
    answer,
    bar,
    complains,
    holders,
    is_held_back,
    leave,
    message,
    open_conversation,
    phrase_field,
    phrase_of,
    replace_keys,
    restore,
    says,
    secret_of,
    unlock,
)
from keeping import back_up
from keyholders import IDENTITIES, Keyholder, identity_body
from nodes import Node
from playwright.sync_api import Page, expect
from screens import Screens
from tabs import NO_SERVER, Tabs, press, reload, sees

REPLACED = "The server offers keys that Bob had replaced"
DROP_LISTS = """(user) => new Promise((resolve) => {
  indexedDB.open(`magpie-encryption-${user}`).onsuccess = ({ target: { result } }) => {
    const pins = result.transaction("pins", "readwrite").objectStore("pins");
    pins.delete(IDBKeyRange.bound("seen ", "seen ~"));
    pins.transaction.oncomplete = () => resolve();
  };
})"""


class Garden:
    """The encrypted group of Ann and Bob, on a server whose only backup has their first keys."""

    def __init__(self, node: Node, backups: Path, tabs: Tabs) -> None:
        self.node, self.backups, self.tabs = node, backups, tabs
        self.ann, self.bob = holders(node.site, "Ann", "Bob")
        self.room = self.ann.encrypted_group(self.bob, title="Garden")

    def back_up_with(self, holder: Keyholder) -> Page:
        """Makes the backup, which has the session of a new, locked device; returns its page."""
        page = self.tabs.sign_in(holder)
        back_up(self.node, self.backups)
        return page

    def restore(self) -> None:
        """Goes back to that backup."""
        restore(self.node, self.backups)


@pytest.fixture
def garden(start_nodes: StartNodes, own_folder: Path, tabs: Tabs) -> Garden:
    """The scene before anybody replaces their keys."""
    tabs.expected += [*NO_SERVER, "when fetching the script", "status of 409"]
    return Garden(start_nodes(1, backups="off").all[0], own_folder / "backup", tabs)


@pytest.mark.parametrize(
    "is_accepted", [True, pytest.param(False, marks=pytest.mark.slow)], ids=["accepted", "open"]
)
def test_nothing_is_written_to_keys_that_come_back(
    garden: Garden, screens: Screens, is_accepted: bool
) -> None:
    """With the question about the new keys still open, the old ones even equal Ann's pin."""
    bob, room = garden.bob, garden.room
    page = garden.back_up_with(garden.ann)
    unlock(page, phrase_of(garden.ann.keys.secret))
    open_conversation(page, "Garden")
    says(page, "Tulips")
    bob.set_up().renew(room)
    expect(bar(page)).to_contain_text("Bob's safety number changed.")
    if is_accepted:
        answer(page, "Bob's safety number changed.")
        says(page, "Roses")
    garden.restore()
    reload(page)
    expect(message(page, "Tulips")).to_have_count(0)

    is_held_back(page, "Not for the thief")
    assert "Continue" not in bar(page).inner_text()
    expect(bar(page)).to_contain_text(REPLACED)
    screens.look(page, "offered-again")

    bob.change("POST", IDENTITIES, identity_body(bob.keys, 2))
    renewal = bob.post_epoch(bob.next_epoch(room))
    if renewal.status != 204:
        # Ann has accepted this identity before, so her page may begin the key epoch first.
        assert is_accepted, renewal
        assert renewal.json()["code"] == "stale_key_epoch", renewal
        assert bob.key_epochs(room)[-1][0].signer == garden.ann.id
    if not is_accepted:
        answer(page, "Bob's safety number changed.")
    expect(message(page, "Not for the thief")).to_be_visible()
    del bob.all_keys[0]
    assert bob.texts(room) == []


@pytest.mark.slow
def test_keys_that_come_back_count_again_only_once_they_are_verified(
    garden: Garden, screens: Screens
) -> None:
    """Ann's device has met the first keys only in a key epoch. It shares nothing with them."""
    bob, room = garden.bob, garden.room
    page = garden.back_up_with(garden.ann)
    bob.set_up().renew(room)
    unlock(page, phrase_of(garden.ann.keys.secret))
    open_conversation(page, "Garden")
    says(page, "Tulips")
    garden.restore()
    del bob.all_keys[0]
    expect(message(page, "Tulips")).to_have_count(0)
    is_held_back(page, "After all")
    answer(page, REPLACED, "Compare")
    sees(page, REPLACED)
    screens.look(page, "comparing")
    assert Core(page).refusal("e.share(c, x)", room, bob.id) == "not_verified"
    press(page, "Mark as verified")
    expect(message(page, "After all")).to_be_visible()
    reload(page)
    says(page, "For good")
    assert bob.texts(room) == ["After all", "For good"]


@pytest.mark.slow
def test_a_device_stays_locked_when_its_replaced_keys_come_back(
    garden: Garden, screens: Screens
) -> None:
    """Not even their phrase unlocks it. Replacing them again does."""
    bob, room = garden.bob, garden.room
    earlier = phrase_of(bob.keys.secret)
    page = garden.back_up_with(bob)
    unlock(page, earlier)
    open_conversation(page, "Garden")
    bob.set_up().renew(room)
    expect(bar(page)).to_contain_text("Your keys were replaced.")
    garden.restore()
    reload(page)
    assert Core(page).state == "replaced"
    expect(bar(page)).to_contain_text("The server has gone back to keys that you had replaced")
    screens.look(page, "own-keys")
    answer(page, "The server has gone back", "Unlock")
    phrase_field(page).fill(earlier)
    complains(page, "This is an earlier phrase.")
    replace_keys(page)
    open_conversation(page, "Garden")
    says(page, "Not for the thief")
    assert bob.texts(room) == []


@pytest.mark.slow
@pytest.mark.parametrize("state", ["unlocked", "replaced"])
def test_a_device_without_lists_judges_by_the_keys_that_it_has(garden: Garden, state: str) -> None:
    """0.4.0 kept no lists of identities. The device is away until after the restore."""
    bob, url = garden.bob, garden.node.site.url
    page = garden.back_up_with(bob)
    unlock(page, phrase_of(bob.keys.secret))
    core = Core(page)
    core.replace_keys() if state == "unlocked" else bob.set_up()
    assert core.state == state
    leave(page)
    page.evaluate(DROP_LISTS, bob.id)
    garden.restore()
    page.goto(url)
    assert Core(page).state == state
    assert len(bob.get(IDENTITIES)["identities"]) == (2 if state == "unlocked" else 1)


@pytest.mark.slow
def test_keys_that_followed_a_lost_phrase_are_posted_again(garden: Garden) -> None:
    """Bob's device has never had the keys that the restore brings back."""
    bob, room = garden.bob, garden.room
    page = garden.back_up_with(bob)
    phrase = replace_keys(page, lost=True)
    open_conversation(page, "Garden")
    says(page, "Tulips")
    garden.restore()
    reload(page)
    assert Core(page).state == "unlocked"
    says(page, "Roses")
    assert bob.texts(room) == []
    assert bob.unlock(secret_of(phrase)).texts(room) == ["Roses"]
