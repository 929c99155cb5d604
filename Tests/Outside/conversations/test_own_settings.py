"""Muted, pinned, archived, marked unread and the draft, on all devices of one person."""

from people import Site
from rooms import Member

SETTINGS = {
    "mutedUntilMs": "4102444800000",
    "pinned": True,
    "archived": True,
    "markedUnread": True,
    "draft": "Unsent <b>\n下書き 🐦",
}


def test_own_settings_reach_the_own_devices(sites: list[Site]) -> None:
    """And nobody else's. An absent field keeps its value, and an empty one clears it."""
    ada, ben = Member(sites[0]), Member(sites[1])
    room = ada.group(ben)
    place = f"/v1/conversations/{room}"
    assert "mine" not in ada.get(place)
    with ada.device(sites[1]).connect() as phone, ben.connect() as other:
        revision = 0
        for field, value in SETTINGS.items():
            mine = ada.change("PATCH", f"{place}/mine", {field: value})
            assert phone.hears("mine") == mine
            assert int(mine["revision"]) > revision
            revision = int(mine["revision"])
        added = {"conversation": room, "revision": str(revision), "draftAtMs": mine["draftAtMs"]}
        assert mine == {**SETTINGS, **added}
        seq = ben.say(room, "News")
        phone.ask({"mark": {"marks": [{"conversation": room, "read": seq}]}})
        phone.write(room, "An answer")
        assert "mine" not in other.told() and "mine" not in ben.get(place)
    assert ada.at(sites[2]).get(place)["mine"] == mine
    ada.await_listed(room)
    assert ada.get("/v1/conversations")["conversations"][0]["mine"] == mine
    mine = ada.change("PATCH", f"{place}/mine", {"draft": "", "pinned": False, "mutedUntilMs": 0})
    kept = [field for field in SETTINGS if mine.get(field) not in (None, "", False, "0")]
    assert kept == ["archived", "markedUnread"]
    assert ada.status("PATCH", f"/v1/conversations/{ben.group()}/mine", SETTINGS) == 404


def test_own_settings_wait_for_a_device_that_was_away(sites: list[Site]) -> None:
    """A resume on any node brings them, although nothing else has changed."""
    ada = Member(sites[0])
    room = ada.group()
    ada.await_listed(room)
    with ada.connect() as live:
        known = {
            "epoch": live.ready["epoch"],
            "position": live.ask({"ping": {}})["pong"]["position"],
        }
    mine = ada.change("PATCH", f"/v1/conversations/{room}/mine", SETTINGS)
    for site in sites:
        with ada.at(site).resume(**known) as back:
            assert [changed["mine"] for changed in back.ready["changed"]] == [mine]
