"""What people may read of a group, what counts as unread, and the order of their conversations."""

import pytest
from people import Site
from rooms import Member
from servers import wait_until


def texts(person: Member, room: str, limit: int = 200) -> list[str]:
    """All that somebody reads of a conversation, page by page from the newest back."""
    found: list[str] = []
    anchor = ""
    while True:
        page = person.get(f"/v1/conversations/{room}/entries?limit={limit}{anchor}")
        entries = page.get("entries", [])
        found = [e["message"].get("text", "") for e in entries if "message" in e] + found
        if not page["more"]:
            return found
        anchor = f"&before={entries[0]['seq']}"


def found(person: Member, room: str) -> set[str]:
    """The texts that a search of the whole conversation gives them."""
    hits = person.get(f"/v1/search?q=&limit=100&conversation={room}").get("hits", [])
    return {hit["entry"]["message"]["text"] for hit in hits}


def unread(person: Member, room: str) -> int:
    """How many messages wait for them."""
    return int(person.get(f"/v1/conversations/{room}")["unread"])


def read_up_to(person: Member, room: str, seq: int) -> None:
    """Marks all up to a message as read."""
    live = person.connect()
    assert "done" in live.ask({"mark": {"marks": [{"conversation": room, "read": str(seq)}]}})
    live.close()


@pytest.mark.parametrize("goes", ["is removed", "leaves"])
@pytest.mark.parametrize("limit", [2, 200])
def test_who_comes_back_reads_on(sites: list[Site], goes: str, limit: int) -> None:
    """Ben has what was said in his time, on any node, whether he is in or out; never the rest."""
    owner, ben = Member(sites[0]), Member(sites[1])
    room = owner.group(ben)
    his: list[str] = []
    for time in range(3):
        for speaker in (owner, ben):
            his.append(f"time {time}, said by {'Ben' if speaker is ben else 'the owner'}")
            speaker.say(room, his[-1])
        (ben if goes == "leaves" else owner).remove(room, ben)
        owner.say(room, f"time {time}, behind his back")
        for site in sites:
            assert texts(ben.at(site), room, limit) == his
            assert found(ben.at(site), room) == set(his)
        owner.add(room, ben)
        assert texts(ben, room, limit) == his
    owner.say(room, "Welcome back")
    assert texts(ben, room, limit) == [*his, "Welcome back"]
    assert found(ben, room) == {*his, "Welcome back"}
    seen = ben.get(f"/v1/conversations/{room}")
    newest = ben.get(f"/v1/conversations/{room}/entries?after={int(seen['floor']) - 1}")["entries"]
    seqs = [int(entry["seq"]) for entry in newest]
    assert seqs == list(range(int(seen["floor"]), int(seen["head"]) + 1)), "no holes from floor on"


def test_what_changed_while_away(sites: list[Site]) -> None:
    """New words of an old message, and a new title, are not for who has gone."""
    owner, ben = Member(sites[0]), Member(sites[1])
    room = owner.group(ben, title="Garden")
    kept, changed = owner.say(room, "Seeds"), owner.say(room, "Tulips")
    owner.remove(room, ben)
    owner.edit(room, changed, "Roses")
    owner.change("PATCH", f"/v1/conversations/{room}", {"title": "Secret", "openHistory": True})
    seen = ben.get(f"/v1/conversations/{room}")
    assert (seen["title"], seen["left"], seen.get("openHistory", False)) == ("Garden", True, False)
    assert ben.entry(room, kept)["message"]["text"] == "Seeds"
    assert ben.entry(room, changed)["message"].get("erased")
    assert found(ben, room) == {"Seeds"}
    owner.add(room, ben)
    assert ben.entry(room, changed)["message"]["text"] == "Roses"
    assert found(ben, room) == {"Seeds", "Roses"}


def test_what_is_done_to_words_that_were_never_heard(sites: list[Site]) -> None:
    """Ben is back when a message from behind his back is edited, answered and erased."""
    owner, ben = Member(sites[0]), Member(sites[1])
    room = owner.group(ben)
    heard = owner.say(room, "Heard")
    owner.remove(room, ben)
    secrets = [owner.say(room, f"Secret {number}") for number in range(3)]
    owner.add(room, ben)
    known = {"have": {room: str(heard)}}
    live, resumed = ben.connect(), ben.resume(**known)
    owner.edit(room, secrets[0], "Secret plan")
    owner.erase(room, secrets[1])
    last = owner.say(room, "Hello again")
    for socket in (live, resumed):
        while int(socket.hears("entry")["seq"]) < last:
            pass
    for socket in (live, resumed, ben.at(sites[2]).resume(**known)):
        socket.ask({"pull": {"conversation": room, "around": str(secrets[0])}})
        assert "Secret" not in socket.all_told
        socket.close()
    assert texts(ben, room) == ["Heard", "Hello again"]
    assert found(ben, room) == {"Heard", "Hello again"}
    assert "Secret" not in str(ben.get("/v1/conversations"))
    assert not ben.get("/v1/search?q=secret").get("hits")
    assert unread(ben, room) == 1


@pytest.mark.parametrize("role", ["MEMBER", "ADMIN"])
def test_only_owners_open_the_history(sites: list[Site], role: str) -> None:
    """When others try, newcomers still begin with their own time."""
    founder, ben, cora = (Member(site) for site in sites)
    room = founder.group(ben)
    founder.add(room, ben, role)
    place = f"/v1/conversations/{room}"
    assert ben.call("PATCH", place, {"openHistory": True}).status == 403
    founder.say(room, "Before her time")
    founder.add(room, cora)
    founder.say(room, "Welcome")
    assert texts(cora, room) == ["Welcome"]
    assert not founder.get(place).get("openHistory")


@pytest.mark.parametrize("opener", ["the founder", "a later owner"])
def test_newcomers_read_an_open_history(sites: list[Site], opener: str) -> None:
    """From the moment when it was opened, of which all members hear, until it is closed."""
    founder, ben, cora = (Member(site) for site in sites)
    room = founder.group(ben)
    founder.add(room, ben, "OWNER")
    place = f"/v1/conversations/{room}"
    founder.say(room, "Before")
    owner, other = (founder, ben) if opener == "the founder" else (ben, founder)
    live = other.connect()
    owner.change("PATCH", place, {"openHistory": True})
    told = live.hears("entry")
    while "settings" not in told:  # A node that lags tells of earlier entries first.
        told = live.hears("entry")
    live.close()
    assert (told["from"], told["settings"]) == (owner.id, {"openHistory": True})
    assert other.entry(room, int(told["seq"]))["settings"] == {"openHistory": True}
    assert other.get(place)["openHistory"] is True

    founder.say(room, "Open")
    founder.add(room, cora)
    assert texts(cora, room) == ["Open"]
    assert found(cora, room) == {"Open"}
    assert unread(cora, room) == 0, "what was said before she came is no news"

    owner.change("PATCH", place, {"openHistory": False})
    founder.say(room, "Closed")
    dora = Member(sites[0])
    founder.add(room, dora)
    assert texts(dora, room) == []
    assert texts(cora, room) == ["Open", "Closed"]


def test_who_comes_back_to_an_open_history(sites: list[Site]) -> None:
    """Ben reads what was said since it is open, and not what was said between."""
    owner, ben = Member(sites[0]), Member(sites[1])
    room = owner.group(ben)
    owner.say(room, "In his time")
    owner.remove(room, ben)
    owner.say(room, "Between")
    owner.change("PATCH", f"/v1/conversations/{room}", {"openHistory": True})
    owner.say(room, "Open")
    assert texts(ben, room) == ["In his time"], "he is no newcomer yet"
    owner.add(room, ben)
    assert texts(ben, room, 1) == ["In his time", "Open"]
    assert found(ben, room) == {"In his time", "Open"}


def test_a_refused_change_changes_nothing(sites: list[Site]) -> None:
    """An admin may give a title, but does not open the history: together neither happens."""
    owner, admin = Member(sites[0]), Member(sites[1])
    room = owner.group(admin, title="Garden")
    owner.add(room, admin, "ADMIN")
    place = f"/v1/conversations/{room}"
    assert admin.call("PATCH", place, {"title": "Park", "openHistory": True}).status == 403
    assert owner.get(place)["title"] == "Garden"


def test_unread_is_what_others_said(sites: list[Site]) -> None:
    """Own answers do not count, nor does what was taken back, read or not."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.direct(ben)
    first, second, third = (ada.say(room, text) for text in ("One", "Two", "Three"))
    assert unread(ben, room) == 3
    ada.erase(room, second)
    assert unread(ben, room) == 2
    own = ben.say(room, "An answer without reading")
    assert unread(ben, room) == 2
    ben.erase(room, own)
    assert unread(ben, room) == 2
    ben.say(room, "Another answer")
    read_up_to(ben, room, first)
    assert unread(ben, room) == 1
    ada.erase(room, first)
    assert unread(ben, room) == 1, "it was read when it was taken back"
    last = ada.say(room, "Four")
    assert [unread(ben.at(site), room) for site in sites] == [2] * 3
    read_up_to(ben, room, third)
    assert unread(ben, room) == 1
    read_up_to(ben, room, last)
    assert unread(ben, room) == 0
    assert unread(ada, room) == 1, "of Ben's two answers one is left"


def test_unread_after_coming_back(sites: list[Site]) -> None:
    """What was said behind Ben's back is nothing that he could read."""
    owner, ben, cora = (Member(site) for site in sites)
    room = owner.group(ben, cora)
    read_up_to(ben, room, owner.say(room, "One"))
    ben.say(room, "An answer")
    owner.remove(room, ben)
    for text in ("Behind", "his", "back"):
        owner.say(room, text)
    assert unread(ben, room) == 0
    owner.add(room, ben)
    assert unread(ben, room) == 0
    taken_back = cora.say(room, "Ben!")
    owner.say(room, "Welcome")
    ben.say(room, "Thanks")
    assert unread(ben, room) == 2
    owner.erase(room, taken_back)
    assert unread(ben, room) == 1
    assert unread(cora, room) == 7, "she heard it all"


@pytest.mark.parametrize("first", ["who opened it", "the other"])
@pytest.mark.parametrize("text", ["Hello", "こんにちは", ""], ids=["English", "Japanese", "a file"])
def test_nobody_is_bothered_by_an_empty_conversation(
    sites: list[Site], first: str, text: str
) -> None:
    """Opening one is no message; the first word of either brings it into both lists."""
    ada, ben = Member(sites[0]), Member(sites[1])
    live = ben.connect()
    room = ada.direct(ben)
    ada.await_listed(room)
    assert ben.listed() == []
    live.ask({"ping": {}})
    assert room not in live.all_told
    live.close()
    resumed = ben.resume()
    assert room not in resumed.all_told
    resumed.close()
    speaker = ada
    if first == "the other":
        assert ben.direct(ada) == room
        speaker = ben
    files = [] if text else [(speaker.upload(b"\x89PNG")["blob"], "bird.png")]
    speaker.say(room, text, *files)
    ben.await_listed(room)
    assert ada.listed() == [room]


def test_the_newest_comes_first(sites: list[Site]) -> None:
    """Groups and direct ones, pages without repeats or gaps."""
    ada, ben = Member(sites[0]), Member(sites[1])
    rooms = [ada.group(ben, title=str(number)) for number in range(7)]
    rooms.append(ada.direct(ben))
    for room in rooms:
        ada.say(room, "Hello")
    for speaker, index in [(ben, 3), (ada, 0), (ben, 7), (ben, 5)]:
        speaker.say(rooms[index], "Once more")
        rooms.append(rooms[index])
    order = list(dict.fromkeys(reversed(rooms)))
    for person in (ada, ben):
        for room in order:
            person.await_listed(room)
        for limit in (1, 3, 8):
            assert listed_by_pages(person, limit) == order


def listed_by_pages(person: Member, limit: int) -> list[str]:
    """Their conversations, from page to page."""
    listed: list[str] = []
    cursor = ""
    while True:
        page = person.get(f"/v1/conversations?limit={limit}{cursor}")
        listed += [room["id"] for room in page.get("conversations", [])]
        if "cursor" not in page:
            return listed
        cursor = f"&cursor={page['cursor']}"


def test_groups_left_are_listed_on_request(sites: list[Site]) -> None:
    """With what stood in them, the last one left first; a group that one is back in is not."""
    owner, ben = Member(sites[0]), Member(sites[1])
    rooms = [owner.group(ben, title=title) for title in ("Garden", "Kitchen", "Attic")]
    for room in rooms:
        ben.await_listed(room)
    ben.remove(rooms[0], ben)
    owner.remove(rooms[1], ben)
    owner.say(rooms[0], "Behind his back")
    wait_until(lambda: ben.listed("true") == [rooms[1], rooms[0]], "both groups among those left")
    assert ben.listed() == [rooms[2]]
    assert owner.listed("true") == []
    owner.add(rooms[0], ben)
    ben.await_listed(rooms[0])
    assert ben.listed() == [rooms[0], rooms[2]]
    assert ben.listed("true") == [rooms[1]]
