"""Groups of more than 256 members follow the rules of small ones."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from people import Site
from rooms import Member

pytestmark = pytest.mark.slow  # An account costs the server a password hash.


@pytest.fixture(scope="module")
def crowd(site: Site) -> list[Member]:
    """Enough people for a large group."""
    with ThreadPoolExecutor(4) as hands:
        return list(hands.map(lambda _: Member(site), range(260)))


def test_a_large_group_is_as_new_as_its_newest_message(crowd: list[Member]) -> None:
    """It stands where it belongs in everybody's list."""
    ada, ben, cora, *others = crowd
    large = ada.group(ben, cora, *others, title="All of us")
    small = ada.group(ben)
    for room in (large, small):
        ada.await_listed(room)
        ben.await_listed(room)
    cora.say(large, "Hello")
    assert [room for room in ada.listed() if room in (large, small)] == [large, small]
    ben.say(small, "Hello")
    assert [room for room in ada.listed() if room in (large, small)] == [small, large]
    cora.say(large, "Again")
    for person in (ada, ben):
        assert person.listed()[:2] == [large, small]
        assert person.get(f"/v1/conversations/{large}")["unread"] == "2"


def test_a_new_name_reaches_a_large_group(crowd: list[Member]) -> None:
    """Also who stands last in the list of members."""
    large = crowd[0].group(*crowd[1:])
    people = sorted(crowd, key=lambda person: person.id)
    renamed, first, last = people[130], people[0], people[-1]
    for person in (renamed, first, last):
        person.await_listed(large)
    sockets = [person.connect() for person in (first, last)]
    renamed.change("PATCH", "/v1/me", {"displayName": "Zoë"})
    for live in sockets:
        assert live.hears("user")["displayName"] == "Zoë"
        live.close()


def test_who_comes_back_to_a_large_group(crowd: list[Member]) -> None:
    """What was said in their time stays theirs, and its files too."""
    owner, ben = crowd[0], crowd[1]
    large = owner.group(*crowd[1:])
    seq = owner.say(large, "Heard", (owner.upload(b"\x89PNG")["blob"], "bird.png"))
    owner.remove(large, ben)
    secret = owner.say(large, "Secret")
    owner.add(large, ben)
    assert ben.entry(large, seq)["message"]["text"] == "Heard"
    assert ben.entry(large, secret) is None
    assert ben.site.call("GET", ben.link(large, seq)).status == 200
    owner.erase(large, seq)
    assert ben.entry(large, seq)["message"]["erased"]
