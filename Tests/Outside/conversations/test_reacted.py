"""Reactions to one's own messages: the inbox has them, and direct conversations push them."""

from typing import Any

from conftest import Serve
from people import Site
from push_service import PushService
from pushes import LOOPBACK, settle
from rooms import Member, react
from servers import wait_until
from teams import mark_read


def test_the_inbox_folds_reactions_by_message_on_every_device(sites: list[Site]) -> None:
    ada, ben, cem = (Member(sites[n]) for n in range(3))
    phone = ada.device(sites[2])
    group, direct = ben.group(ada, cem), ada.direct(ben)
    table, key = ada.say(group, "Book the table?"), ada.say(direct, "Got the key?")
    ada.await_listed(group)
    ada.await_listed(direct)

    def reacted() -> list[tuple[str, list[tuple[str, list[str]]]]]:
        items: list[Any] = phone.get("/v1/inbox").get("reacted", [])
        return [
            (one["entry"]["message"]["text"], [(r["user"], r["emoji"]) for r in one["reactors"]])
            for one in items
        ]

    react(ada, group, table, "🙏")
    react(cem, group, ben.say(group, "Not hers"), "👍")
    react(ben, direct, key, "👍")
    react(ben, group, table, "👍")
    react(cem, group, table, "🎉")
    assert dict(reacted()) == {
        "Book the table?": [(cem.id, ["🎉"]), (ben.id, ["👍"])],
        "Got the key?": [(ben.id, ["👍"])],
    }
    assert not int(phone.get(f"/v1/conversations/{direct}").get("unread", 0))

    ada.change("PUT", f"/v1/blocks/{cem.id}")
    react(ben, direct, key, "👍", remove=True)
    assert reacted() == [("Book the table?", [(ben.id, ["👍"])])]
    ada.erase(group, table)
    wait_until(lambda: not reacted(), "the end of an erased message")


def test_only_a_reaction_that_stands_in_a_direct_conversation_is_pushed(serve: Serve) -> None:
    site = serve(*LOOPBACK, "--rate-limits", "off").sites[0]
    ada = Member(site)
    with PushService() as pushes:
        phone = pushes.subscribe(ada)
        laptop = pushes.subscribe(ada.device(site), noReactions=True)
        cases = ("pushed", "group", "removed", "erased", "muted", "blocked", "read", "own")
        asked = {}
        for case in cases:
            ben = Member(site, site.register(displayName="Ben"))
            room = ada.group(ben) if case == "group" else ada.direct(ben)
            asked[case] = (ben, room, ada.say(room, case))
        muted = {"mutedUntilMs": 4_000_000_000_000}
        ada.change("PATCH", f"/v1/conversations/{asked['muted'][1]}/mine", muted)
        ben, room, _ = asked["own"]
        his = ben.say(room, "his")
        mark_read(ada, room, his)
        react(ben, room, his, "👍")

        for case, (ben, room, seq) in asked.items():
            sent = react(ada if case == "own" else ben, room, seq, "👍")["sent"]
            if case == "removed":
                react(ben, room, seq, "👍", remove=True)
            elif case == "erased":
                ada.erase(room, seq)
            elif case == "blocked":
                ada.change("PUT", f"/v1/blocks/{ben.id}")
            elif case == "read":
                mark_read(ada, room, int(sent["seq"]))
        shown = phone.next().notification
        settle(site, pushes)
        assert (phone.bodies, laptop.bodies) == (["👍 → pushed"], [])
        _, room, seq = asked["pushed"]
        assert (shown["title"], shown["tag"]) == ("Ben", f"{room}/reaction")
        assert shown["navigate"].endswith(f"#{room}/{seq}")
        assert shown["data"] == {"user": ada.id, "reaction": seq + 1}
