"""Who is called what, who hears of it, and notes to oneself."""

import uuid
from urllib.parse import quote

import pytest
from people import Site
from rooms import Member

NAMES = {
    "French": "Renée d'Aubigné",
    "Vietnamese": "Nguyễn Thị Ánh",
    "255 of Japanese": "寿限無" * 85,
    "255 of Arabic": "محمد " * 50 + "محمود",
    "255 of emoji": "🐦" * 255,
}


def rename(person: Member, name: str) -> None:
    """Gives somebody another name."""
    person.change("PATCH", "/v1/me", {"displayName": name})


@pytest.mark.parametrize("name", NAMES.values(), ids=NAMES)
def test_a_new_name_is_told(sites: list[Site], name: str) -> None:
    """To oneself and all whom one shares a conversation with, on any node; to nobody else."""
    ada, friend, colleague = (Member(site) for site in sites)
    stranger = Member(sites[1])
    room = ada.direct(friend)
    ada.say(room, "Hello")
    ada.group(colleague)
    sockets = [person.connect() for person in (friend, colleague, ada)]
    strange = stranger.connect()
    rename(ada, name)
    for live in sockets:
        user = live.hears("user")
        assert (user["id"], user["username"], user["displayName"]) == (ada.id, ada.name, name)
        live.close()
    strange.ask({"ping": {}})
    assert ada.id not in strange.all_told
    strange.close()
    assert colleague.get(f"/v1/users/{ada.id}")["displayName"] == name


@pytest.mark.parametrize("patch", ["displayName", "avatar", "both"])
def test_a_new_name_waits_for_who_was_away(sites: list[Site], patch: str) -> None:
    """A resume on any node tells what changed since the time that the client knows."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.direct(ben)
    ada.say(room, "Hello")
    ben.await_listed(room)
    live = ben.connect()
    known = live.ask({"ping": {}})["pong"]["serverTimeMs"]
    live.close()
    changes = {"displayName": "Ada 二世", "avatar": ada.upload(b"\x89PNG")["blob"]}
    if patch != "both":
        changes = {patch: changes[patch]}
    ada.change("PATCH", "/v1/me", changes)
    for site in sites:
        back = ben.at(site).resume(usersMs=known)
        user = back.hears("user")
        assert user["id"] == ada.id
        assert {key: user[key] for key in changes} == changes
        back.close()


def test_a_new_name_after_leaving(sites: list[Site]) -> None:
    """Who has left shares nothing any more, and hears nothing."""
    ada, ben, cora = (Member(site) for site in (sites[0], sites[1], sites[1]))
    room = ada.group(ben, cora)
    for person in (ada, ben, cora):
        person.await_listed(room)
    ben.remove(room, ben)
    former, member = ben.connect(), cora.connect()
    rename(ada, "Augusta")
    assert member.hears("user")["displayName"] == "Augusta"
    former.ask({"ping": {}})
    assert "Augusta" not in former.all_told
    for live in (former, member):
        live.close()


@pytest.mark.parametrize("way", ["conversation", "user"])
@pytest.mark.parametrize(
    "text",
    ["Buy seeds", "Купить семена", "種を買うこと", "Buy seeds and water them. " * 40],
    ids=["English", "Russian", "Japanese", "long"],
)
def test_notes_to_oneself(sites: list[Site], way: str, text: str) -> None:
    """They are there on every device, are found, and never wait to be read."""
    ada = Member(sites[0])
    phone = ada.at(sites[1]).connect()
    if way == "conversation":
        room = ada.direct(ada)
        ada.say(room, text)
    else:
        live = ada.connect()
        note = {"user": ada.id, "cid": str(uuid.uuid4()), "text": text}
        room = live.ask({"send": note})["sent"]["conversation"]
        live.close()
        assert ada.direct(ada) == room
    assert phone.hears("entry")["message"]["text"] == text
    phone.close()
    ada.await_listed(room)
    notes = ada.at(sites[2]).get(f"/v1/conversations/{room}")
    assert (notes["kind"], notes["memberCount"], notes["unread"]) == ("DIRECT", "1", "0")
    assert [member["user"] for member in notes["members"]] == [ada.id]
    assert ada.get(f"/v1/search?q={quote(text[:-1])}")["hits"][0]["entry"]["conversation"] == room
    picture = ada.say(room, "", (ada.upload(b"\x89PNG")["blob"], "seeds.png"))
    assert ada.site.call("GET", ada.link(room, picture)).status == 200
    ada.erase(room, picture)
    assert ada.entry(room, picture)["message"]["erased"]


@pytest.mark.parametrize("text", NAMES.values(), ids=NAMES)
def test_titles_are_as_long_as_names(site: Site, text: str) -> None:
    """From the first moment, and later."""
    ada = Member(site)
    room = ada.group(title=text)
    place = f"/v1/conversations/{room}"
    assert ada.get(place)["title"] == text
    ada.change("PATCH", place, {"title": text[::-1]})
    assert ada.get(place)["title"] == text[::-1]


def test_longer_names_are_refused(site: Site) -> None:
    """In words, and for names, titles and files alike."""
    ada = Member(site)
    room = ada.group()
    name = "🐦" * 257
    blob = ada.upload(b"%PDF-", "application/pdf")["blob"]
    message = {"cid": str(uuid.uuid4()), "media": [{"blob": blob, "name": name}]}
    for method, path, body in [
        ("PATCH", "/v1/me", {"displayName": name}),
        ("PATCH", f"/v1/conversations/{room}", {"title": name}),
        ("POST", f"/v1/conversations/{room}/entries", message),
    ]:
        answer = ada.call(method, path, body)
        assert (answer.status, answer.json()["code"]) == (400, "invalid_argument"), answer
