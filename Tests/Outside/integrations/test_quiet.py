"""Quiet hours and statuses: what is pushed, who sees what, and what is refused."""

import io
import json
import time
import zipfile
from contextlib import closing
from datetime import UTC, datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from bots import Scene, slack_id
from conftest import StartNodes
from json_socket import JSONSocket
from nodes import Nodes
from people import PASSWORD, Site
from push_service import Inbox, PushService
from pushes import metric
from rooms import HOUR_MS, Member, new_operator
from servers import Server, wait_until

OWN = "/v1/me/availability"
BERLIN = ZoneInfo("Europe/Berlin")
EVERY_DAY = [1, 2, 3, 4, 5, 6, 7]
NIGHTS = {"days": EVERY_DAY, "startMinute": 22 * 60, "endMinute": 7 * 60}
PLAN = {"zone": "Europe/Berlin", "periods": [NIGHTS]}
AWAY = {"emoji": "🌴", "text": "<b>On holiday</b>"}


def seen(viewer: Member, other: Member) -> Any:
    return viewer.get(f"/v1/users/{other.id}").get("availability", {})


def server_ms(site: Site) -> int:
    """It signs nobody in, since a leap of the clock ends the tokens from before it."""
    with closing(JSONSocket(site.socket_url, site.trust)) as socket:
        return int(json.loads(socket.receive(10))["hello"]["serverTimeMs"])


def in_an_hour() -> str:
    return str(int(time.time() * 1000) + HOUR_MS)


def contacts(site: Site) -> tuple[Member, Member, str]:
    """The second may see the presence of the first."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ada.say(room, "hello")
    ben.await_listed(room)
    return ada, ben, room


class Household:
    """Ada, with two devices, is quiet at night. Her mother gets through, and her boss does not."""

    def __init__(self, nodes: Nodes, pushes: PushService, evening: datetime) -> None:
        self.nodes, self.site = nodes, nodes.all[0].site
        self.phones: list[Inbox] = []
        self.leap(evening)
        self.ada, self.boss, self.mother = (Member(self.site) for _ in range(3))
        self.work, self.home = self.ada.direct(self.boss), self.ada.direct(self.mother)
        self.ada.say(self.work, "good night")
        self.ada.say(self.home, "good night")
        self.phones = [pushes.subscribe(self.ada), pushes.subscribe(self.ada.device(self.site))]
        self.leap(evening)
        self.ada.change("PATCH", OWN, {"plan": PLAN, "exceptions": {"people": [self.mother.id]}})

    def leap(self, to: datetime) -> None:
        """Sets the server's clock to within the minute after a time."""
        self.nodes.leap(int((to.timestamp() - time.time()) // 60) + 1 - self.nodes.minutes)
        for phone in self.phones:
            phone.seconds_ahead = self.nodes.minutes * 60
        wait_until(lambda: server_ms(self.site) >= to.timestamp() * 1000, "the leap")

    def hears_boss(self) -> bool:
        """Whether both devices get a message of his. Her mother's always follows it."""
        before = [len(phone.pushes) for phone in self.phones]
        self.boss.say(self.work, "boss")
        self.mother.say(self.home, "mother")

        def news() -> list[list[str]]:
            return [sorted(one.bodies[n:]) for one, n in zip(self.phones, before, strict=True)]

        wait_until(lambda: all("mother" in each for each in news()), "her mother's push")
        wait_until(lambda: metric(self.site, "push_waiting") == 0, "no push waits")
        assert news() in ([["mother"]] * 2, [["boss", "mother"]] * 2), news()
        return "boss" in news()[0]


def start(start_nodes: StartNodes) -> Nodes:
    """With one shard, pushes leave in the order of their messages."""
    return start_nodes(1, shards=1, pushHosts=["127.0.0.1"], rateLimits=False)


def next_night(hours: int) -> tuple[datetime, datetime]:
    """The ends, in UTC, of the next night in Berlin that lasts so long from 22:00 to 07:00."""
    evening = datetime.now(BERLIN).replace(hour=22, minute=0, second=0, microsecond=0)
    while True:
        evening += timedelta(days=1)
        ends = evening.astimezone(UTC), (evening + timedelta(hours=9)).astimezone(UTC)
        if ends[1] - ends[0] == timedelta(hours=hours):
            return ends


@pytest.mark.slow
@pytest.mark.parametrize("hours", [9, 8, 10], ids=["ordinary", "spring", "autumn"])
def test_a_night_is_quiet_but_for_a_named_person(start_nodes: StartNodes, hours: int) -> None:
    evening, morning = next_night(hours)
    margin = timedelta(minutes=10)
    with PushService() as pushes:
        house = Household(start(start_nodes), pushes, evening - margin)
        assert house.hears_boss()
        assert seen(house.boss, house.ada) == {}
        # After midnight, and on both sides of a change of the clocks.
        night = [evening + timedelta(hours=n) for n in (0, 2.5, 3.5, 4.5, 5.5)]
        for moment in [*night, morning - margin]:
            house.leap(moment)
            assert not house.hears_boss(), moment
            until = {"quietUntilMs": str(int(morning.timestamp() * 1000))}
            assert (seen(house.boss, house.ada), seen(house.mother, house.ada)) == (until, {})
        house.leap(morning)
        assert house.hears_boss()
        assert house.phones[0].bodies.count("boss") == 2, "the night is not replayed"
        assert int(house.ada.get(f"/v1/conversations/{house.work}")["unread"]) == 8


@pytest.mark.slow
def test_a_pause_ends_by_itself_and_spares_a_named_conversation(start_nodes: StartNodes) -> None:
    noon = next_night(9)[1] + timedelta(hours=5)
    with PushService() as pushes:
        house = Household(start(start_nodes), pushes, noon)
        ada, end = house.ada, noon + timedelta(hours=1)
        ada.change("PATCH", OWN, {"pausedUntilMs": int(end.timestamp() * 1000)})
        assert not house.hears_boss()
        ada.change("POST", "/v1/push-subscriptions/test")
        assert len(house.phones[0].pushes) == 2, "the test push goes out"
        ada.change("PATCH", OWN, {"exceptions": {"conversations": [house.home, house.work]}})
        assert house.hears_boss()
        ada.change("PATCH", OWN, {"exceptions": {"conversations": [house.home]}})
        assert not house.hears_boss()
        house.leap(end)
        assert house.hears_boss()


def test_only_contacts_see_a_status_and_only_its_owner_the_plan(sites: list[Site]) -> None:
    ada, ben, _ = contacts(sites[0])
    # Ada was only put into this group, so its members see her name but not her presence.
    cleo, blocked = Member(sites[0]), Member(sites[0])
    ada.await_listed(cleo.group(ada))
    ada.say(ada.direct(blocked), "go away")
    ada.change("PUT", f"/v1/blocks/{blocked.id}")
    people = [ada.device(sites[1]), ben.at(sites[2]), cleo.at(sites[1]), blocked.at(sites[2])]
    sockets = [person.connect() for person in people]
    whole = {"status": AWAY, "pausedUntilMs": in_an_hour(), "exceptions": {"people": [cleo.id]}}
    shown = [whole, {"status": AWAY, "quietUntilMs": whole["pausedUntilMs"]}, {}, {}]
    assert ada.change("PATCH", OWN, whole) == whole
    assert [live.hears("user")["availability"] for live in sockets[:2]] == shown[:2]
    assert [seen(person, ada) for person in people] == shown
    # The first that strangers hear is the new name.
    ada.change("PATCH", "/v1/me", {"displayName": "Ada L."})
    for live, expected in zip(sockets, shown, strict=True):
        user = live.hears("user")
        assert (user["displayName"], user.get("availability", {})) == ("Ada L.", expected)
        live.close()
    ada.change("PATCH", OWN, {"plan": PLAN})
    assert ada.get("/v1/me")["user"]["availability"]["plan"] == PLAN
    assert seen(ben, ada).keys() == {"status", "quietUntilMs"}
    ada.change("PATCH", "/v1/me", {"lastSeenVisibility": "NOBODY"})
    assert seen(ben, ada) == {}


def test_a_resume_brings_new_names_before_statuses(site: Site) -> None:
    ada, ben, _ = contacts(site)
    cleo = Member(site)
    cleo.say(room := cleo.direct(ben), "hello")
    ben.await_listed(room)
    known = server_ms(ben.site)
    cleo.change("PATCH", "/v1/me", {"displayName": "Cleo"})
    ada.change("PATCH", OWN, {"status": AWAY})
    with ben.resume(usersMs=known) as back:
        assert back.hears("user")["displayName"] == "Cleo"
        assert back.hears("user")["availability"] == {"status": AWAY}


def test_a_status_ends_is_exported_and_goes_with_the_account(site: Site) -> None:
    ada, ben, _ = contacts(site)
    ada.change("PATCH", OWN, {"status": AWAY | {"untilMs": 1_000}})
    assert seen(ben, ada) == {}
    ada.change("PATCH", OWN, {"status": AWAY, "plan": PLAN})
    with zipfile.ZipFile(io.BytesIO(ada.call("GET", "/v1/export").body)) as archive:
        lines = [json.loads(line) for line in archive.read("people.jsonl").splitlines()]
    assert lines[1:3] == [{"type": "status"} | AWAY, {"type": "quietHours"} | PLAN]
    assert ada.change("PATCH", OWN, {"plan": {}}) == {"status": AWAY}
    with ben.connect() as live:
        ada.change("DELETE", "/v1/me", {"password": PASSWORD})
        while not (user := live.hears("user")).get("deleted"):
            pass
    assert "availability" not in user


def test_a_bot_sees_a_status_once_its_owner_has_taken_part(server: Server) -> None:
    scene = Scene(new_operator(server))
    ada, until = scene.ada, in_an_hour()
    stranger = Member(ada.site)

    def status(person: Member) -> tuple[str, str, int]:
        person.change("PATCH", OWN, {"status": AWAY | {"untilMs": until}})
        profile = scene.bot.api("users.info", user=slack_id("U", person.id))["user"]["profile"]
        return profile["status_text"], profile["status_emoji"], profile["status_expiration"]

    scene.write("hello")
    scene.bot.await_listed(scene.room)
    assert status(ada) == (AWAY["text"], ":palm_tree:", int(until) // 1000)
    assert status(stranger) == ("", "", 0)


def test_bad_input_gets_a_sentence_and_changes_nothing(site: Site) -> None:
    ada = Member(site)
    days = {"days": EVERY_DAY, "startMinute": 7 * 60, "endMinute": 22 * 60}
    for change, words in [
        ({"plan": PLAN | {"zone": "Mars/Olympus"}}, "no such time zone"),
        ({"plan": {"periods": [NIGHTS]}}, "no such time zone"),
        ({"plan": PLAN | {"periods": [NIGHTS, days]}}, "never lets anything through"),
        ({"plan": PLAN | {"periods": [{"days": EVERY_DAY}]}}, "never lets anything through"),
        ({"plan": PLAN | {"periods": [{"days": [0]}]}}, "from 1 (Monday) to 7"),
        ({"plan": PLAN | {"periods": [NIGHTS | {"endMinute": 1440}]}}, "from 0 to 1439"),
        ({"plan": PLAN | {"periods": [NIGHTS] * 29}}, "at most 28 periods"),
        ({"status": {"text": "x" * 101}}, "at most 100 characters"),
        ({"status": {"text": "two\nlines"}}, "line break"),
        ({"status": {"emoji": "ab"}}, "one emoji"),
        ({"pausedUntilMs": str(2**64 - 1)}, "within a year"),
        ({"exceptions": {"people": [ada.id] * 201}}, "at most 200"),
    ]:
        answer = ada.call("PATCH", OWN, change)
        assert (answer.status, words in answer.body.decode()) == (400, True), (change, answer)
    assert seen(ada, ada) == {}
    almost = PLAN | {"periods": [NIGHTS, days | {"endMinute": 22 * 60 - 1}]}
    widest = {"status": {"text": "👨‍👩‍👧‍👦" * 100}, "plan": almost}
    assert ada.change("PATCH", OWN, widest) == widest
