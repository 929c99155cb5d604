"""What is in the list of conversations, and in which order."""

from collections.abc import Callable

import pytest
from people import Site
from rooms import Caller, Member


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
