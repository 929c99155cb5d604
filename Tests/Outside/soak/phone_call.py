"""A call between two people, as their browsers would make it."""

from random import Random
from urllib.parse import urlsplit

import dropouts
from rooms import Member
from turn_client import TurnClient, talk


class PhoneCall:
    """It rings, and both take a place at the relay: by UDP, or by TCP through their own node."""

    def __init__(self, room: str, people: list[Member], random: Random) -> None:
        self.people, self.random = people, random
        entries = f"/v1/conversations/{room}/entries"
        body = {"text": "Call", "call": {"rings": True}}
        self.path = f"{entries}/{people[0].change('POST', entries, body)['seq']}/call"
        self.lines = [self._dial(person) for person in people]

    def _dial(self, person: Member) -> TurnClient:
        relay = person.change("POST", f"{self.path}/seat", {})["relay"]
        way = self.random.choice(["udp", "tcp"])
        url = urlsplit(relay.get("node", person.site.url) if way == "udp" else person.site.url)
        line = TurnClient(("127.0.0.1", url.port or 0), relay["username"], relay["credential"], way)
        line.allocate()
        return line

    def go_on(self) -> None:
        """Both keep their seats and signal, and packets pass both ways."""
        for person in self.people:
            person.change("POST", f"{self.path}/seat", {})
            person.change("POST", f"{self.path}/signals", {"data": "aGVyZQ=="})
        talk(*self.lines)

    def end(self) -> None:
        """Most calls are hung up. In the others, both vanish without a word."""
        if self.random.random() < 0.7:
            self.people[1].change("POST", f"{self.path}/end", {"lengthMs": 1000})
        for line in self.lines:
            if line.is_stream and self.random.random() < 0.5:
                dropouts.reset(line.socket)
            line.close()
