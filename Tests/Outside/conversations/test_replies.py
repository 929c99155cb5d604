"""All replies to a message, by the search field replyTo."""

import uuid

from people import Site
from rooms import Member


def test_replies_are_found_as_they_are_now(sites: list[Site]) -> None:
    ann, bob = Member(sites[0]), Member(sites[1])
    room, other = ann.group(bob), ann.group(bob)

    def reply(place: str, seq: int, text: str) -> int:
        body = {"cid": str(uuid.uuid4()), "text": text, "replyTo": seq}
        return int(ann.change("POST", f"/v1/conversations/{place}/entries", body)["seq"])

    def found(more: str = "") -> list[str]:
        page = bob.get(f"/v1/search?conversation={room}&replyTo={asked}{more}")
        return [hit["entry"]["message"]["text"] for hit in page.get("hits", [])]

    asked = ann.say(room, "lunch?")
    reply(other, ann.say(other, "lunch?"), "elsewhere")
    first, second, _ = (reply(room, asked, text) for text in ("yes", "no", "yes please"))
    reply(room, first, "yes to yes")
    assert found() == ["yes please", "no", "yes"]
    assert found("&q=%22yes+please%22") == ["yes please"]
    assert sorted(found("&q=yes&sort=relevance")) == ["yes", "yes please"]
    ann.edit(room, first, "maybe")
    ann.erase(room, second)
    assert found() == ["yes please", "maybe"]
    with bob.connect() as live:
        results = live.ask({"search": {"conversation": room, "replyTo": asked, "limit": 1}})
    assert found(f"&cursor={results['results']['cursor']}") == ["maybe"]
    assert bob.status("GET", f"/v1/search?replyTo={asked}") == 400
    assert Member(sites[2]).status("GET", f"/v1/search?conversation={room}&replyTo={asked}") == 404
