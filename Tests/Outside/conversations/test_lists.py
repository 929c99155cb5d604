"""What is in the list of conversations, and in which order."""

from collections.abc import Callable

import pytest
from people import Site
from playwright.sync_api import expect
from rooms import Caller, Member
from tabs import Tabs, row


def founds(ada: Member, ben: Member) -> str:
    """Ben makes a group."""
    return ben.group(ada)


def joins(ada: Member, ben: Member) -> str:
    """Ben joins an open group."""
    room = ada.group()
    ada.configure(room, open=True)
    ben.change("POST", f"/v1/groups/{room}/join")
    return room


def is_added(ada: Member, ben: Member) -> str:
    """Ada adds Ben to her group."""
    room = ada.group()
    ada.add(room, ben)
    return room


def opens(ada: Member, ben: Member) -> str:
    """Ben opens a direct conversation."""
    return ben.direct(ada)


def is_written_to(ada: Member, ben: Member) -> str:
    """Ada writes her first message to Ben."""
    room = ada.direct(ben)
    ada.say(room, "Hello")
    return room


@pytest.mark.parametrize("way", [founds, joins, is_added, opens, is_written_to])
def test_a_conversation_is_listed_at_once(
    sites: list[Site], way: Callable[[Member, Member], str]
) -> None:
    """On any node, in the list and in the changes of a new socket."""
    ben = Member(sites[1])
    for site in sites:
        assert way(Member(sites[0]), ben) in ben.at(site).listed()
        room = way(Member(sites[0]), ben)
        with ben.at(site).connect() as live:
            assert room in [one["conversation"] for one in live.ready["changed"]]


def test_an_invitation_lists_its_group_at_once(sites: list[Site], operator: Caller) -> None:
    """For a new account and for a guest."""
    room = Member(sites[0]).group()
    code = operator.invite(conversation=room)
    assert Member(sites[1], sites[1].register(invite=code)).listed() == [room]
    assert operator.guest(sites[2], room).listed() == [room]


def test_a_file_of_a_new_conversation_is_forwarded_at_once(sites: list[Site]) -> None:
    """The right to attach a file goes by the list too."""
    ada, ben = Member(sites[0]), Member(sites[1])
    notes, file = ben.direct(ben), (ada.upload(b"a picture")["blob"], "bird.png")
    ada.say(ada.group(ben), "Look", file)
    assert ben.link(notes, ben.say(notes, "To keep", file))


def test_only_messages_and_being_added_lift_a_conversation(sites: list[Site]) -> None:
    """Whatever else happens in a quiet group, it stays below one with a newer message."""
    ada, ben, eve = (Member(site) for site in sites)
    quiet = ada.group(ben)
    seq = ada.say(quiet, "Long ago")
    busy = ada.group(ben, eve)
    ada.say(busy, "News")
    ben.await_listed(busy)
    with ada.connect() as live:

        def annotate(kind: str, **fields: str) -> None:
            assert live.attempt(kind, conversation=quiet, target=str(seq), **fields) == "sent"

        changes: dict[str, Callable[[], object]] = {
            "title": lambda: ada.configure(quiet, title="Renamed"),
            "description": lambda: ada.configure(quiet, description="About"),
            "rule": lambda: ada.configure(quiet, openHistory=True),
            "joining": lambda: ada.add(quiet, eve),
            "role": lambda: ada.add(quiet, ben, "ADMIN"),
            "leaving": lambda: eve.remove(quiet, eve),
            "reaction": lambda: annotate("react", emoji="👍"),
            "pin": lambda: annotate("pin"),
            "edit": lambda: ada.edit(quiet, seq, "Longer ago"),
            "erasure": lambda: ada.erase(quiet, seq),
        }
        for name, change in changes.items():
            change()
            assert ben.listed() == [busy, quiet], name
    ada.add(quiet, eve)
    assert (eve.listed(), ben.listed()) == ([quiet, busy], [busy, quiet])
    ada.say(quiet, "Back")
    assert ben.listed() == [quiet, busy]


def test_the_web_client_keeps_that_order(site: Site, tabs: Tabs) -> None:
    """While it is open, and after a reload."""
    ada, ben = Member(site), Member(site)
    old, quiet = ada.group(title="Old"), ada.group(ben, title="Quiet")
    ada.say(quiet, "Long ago")
    ada.say(ada.group(ben, title="Busy"), "News")
    page = tabs.sign_in(ben)
    rows = page.locator("#list li")
    expect(rows).to_contain_text(["Busy", "Quiet"])
    ada.configure(quiet, title="Renamed")
    for _ in range(2):
        expect(row(page, "Renamed")).to_be_visible()
        assert "Busy" in rows.first.inner_text()
        page.reload()
    expect(rows).to_contain_text(["Busy", "Renamed"])
    ada.add(old, ben)
    expect(rows).to_contain_text(["Old", "Busy", "Renamed"])
    ada.say(quiet, "Back")
    expect(rows).to_contain_text(["Renamed", "Old", "Busy"])
