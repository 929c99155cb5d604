"""Emoji on messages."""

from people import Site
from rooms import Member, react


def test_reactions(sites: list[Site]) -> None:
    """They are heard at once, counted on every node, and go with the message."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.direct(ben)
    seq = ada.say(room, "Lunch?")
    live = ada.connect()
    assert "sent" in react(ben, room, seq, "❤")
    entry = live.hears("entry")
    live.close()
    assert entry["reaction"] == {"target": str(seq), "emoji": "❤️"}
    assert "edit" not in entry
    assert ada.at(sites[2]).entry(room, seq)["message"]["reactions"] == [{"emoji": "❤️", "count": 1}]
    assert ben.entry(room, seq)["message"]["reactions"][0]["mine"] is True
    assert react(ben, room, seq, "❤️")["error"]["code"] == "conflict"
    assert react(ben, room, seq, "yes")["error"]["code"] == "invalid_argument"
    assert "sent" in react(ada, room, seq, "❤️")
    assert "sent" in react(ben, room, seq, "❤️", remove=True)
    reactions = ben.entry(room, seq)["message"]["reactions"]
    assert reactions == [{"emoji": "❤️", "count": 1}]
    ada.erase(room, seq)
    assert "reactions" not in ben.entry(room, seq)["message"]


def test_characters_that_json_escapes_as_pairs(site: Site) -> None:
    """Python escapes them all, such as the tags of the Scottish flag and rare Han."""
    scotland = "\U0001f3f4\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"
    ada, text = Member(site), f"\U00020bb7 {scotland}"
    room = ada.group()
    seq = ada.say(room, text)
    assert "sent" in react(ada, room, seq, scotland)
    message = ada.entry(room, seq)["message"]
    assert (message["text"], message["reactions"][0]["emoji"]) == (text, scotland)
