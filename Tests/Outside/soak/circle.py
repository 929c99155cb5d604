"""Four people who talk only to each other, and a model of everything that they were promised."""

import time
import uuid
from collections import Counter, deque
from dataclasses import dataclass
from functools import cache
from random import Random
from string import ascii_lowercase
from typing import Any

import dropouts
from keeping import download, entries
from people import LiveSocket, Site
from phone_call import PhoneCall
from rooms import Member

# How often each method of `Circle` is drawn.
WEIGHTS = {
    "send": 45,
    "reply_in_thread": 12,
    "edit": 3,
    "erase": 4,
    "react": 2,
    "mark_and_type": 4,
    "call": 3,
    "send_file": 1,
    "load_file": 2,
    "erase_file": 0.4,
    "search": 6,
    "read_history": 8,
    "read_newest": 2,
    "open_group": 1,
    "sign_in": 1,
    "reconnect": 3,
    "reset_socket": 2,
    "reset_upload": 1,
    "abandon_resumable": 0.5,
    "fall_silent": 0.5,
}
# A circle is in this many groups after half of the first quarter. A socket that connects is sent
# its person's whole list, so a list that kept growing would make each quarter's load heavier.
GROUPS_MAX = 100
TUS = {"Tus-Resumable": "1.0.0"}


@cache
def corpus() -> str:
    """Two megabytes of made-up words, of which few are frequent and most are rare."""
    random = Random(0)
    words = ["".join(random.choices(ascii_lowercase, k=3 + rank % 7)) for rank in range(30_000)]
    return " ".join(random.choices(words, [1 / rank for rank in range(1, 30_001)], k=300_000))


@dataclass
class Message:
    """An acknowledged message. `word` is in no other, and text and file are kept as hashes."""

    room: str
    sender: int
    word: str
    text: int
    file: int | None = None
    # The first bytes of the file, by which it can be found on a disk.
    file_start: bytes = b""
    seq: int = 0
    reactors: frozenset[int] = frozenset()
    is_erased: bool = False


class Tab(LiveSocket):
    """A socket that can stay open for hours, because it forgets what it has heard."""

    def catch_up(self) -> int:
        """Returns how many entries were pushed since the last call."""
        count = sum("entry" in frame for frame in self._pushed)
        self._pushed, self.all_told = [], ""
        return count


class Circle:
    """One thread drives a circle, so the model is exact. Each step is taken by `me`."""

    def __init__(self, sites: list[Site], seed: str) -> None:
        self.sites, self.random = sites, Random(seed)
        self.people = [Member(sites[index % len(sites)]) for index in range(4)]
        self.tabs = [Tab(person.site, person.token) for person in self.people]
        self.rooms: list[str] = []
        self.messages: list[Message] = []
        self.with_files: list[Message] = []
        self.unfinished: deque[tuple[int, Site, str]] = deque()
        self.silent = dropouts.SilentConnections()
        self.current_call: PhoneCall | None = None
        # The seq up to which a person has marked a group as read.
        self.read: dict[tuple[int, str], int] = {}
        self.counts: Counter[str] = Counter()
        self.me = 0
        self.open_group()
        self.send_file()

    @property
    def person(self) -> Member:
        """The acting person, at any node."""
        return self.people[self.me].at(self.random.choice(self.sites))

    def step(self) -> None:
        """Somebody does something."""
        self.me = self.random.randrange(len(self.people))
        (kind,) = self.random.choices(list(WEIGHTS), list(WEIGHTS.values()))
        getattr(self, kind)()
        self.counts[kind] += 1
        self._mark_delivered()
        self.counts["entries pushed"] += self.tabs[self.me].catch_up()

    def _ask(self, kind: str, **fields: object) -> Any:
        """The answer to a frame, which is repeated while a shard elects a leader."""
        for _ in range(30):
            answer = self.tabs[self.me].ask({kind: fields}, 60)
            if answer.get("error", {}).get("code") not in ("unavailable", "no_quorum"):
                break
            self.counts["repeats"] += 1
            time.sleep(1)
        assert "error" not in answer, (kind, answer)
        return answer

    def _change(self, kind: str, room: str, **fields: object) -> int:
        return int(
            self._ask(kind, conversation=room, cid=str(uuid.uuid4()), **fields)["sent"]["seq"]
        )

    def _mark_delivered(self) -> None:
        """Clients confirm whatever arrives, and do not wait for the answer, which comes late."""
        last = self.messages[-1]
        marks = [{"conversation": last.room, "delivered": last.seq}]
        self.random.choice(self.tabs).post({"mark": {"marks": marks}})

    def _compose(self) -> tuple[str, str]:
        """A new word, and a text that has it. Long texts fill a memtable about once a minute."""
        word = "".join(self.random.choices(ascii_lowercase, k=14))
        length = self.random.randrange(16_000 if self.random.random() < 0.6 else 200)
        start = self.random.randrange(len(corpus()) - length)
        return word, f"{word} {corpus()[start : start + length]}."

    def _post(self, room: str, **fields: object) -> Message:
        word, text = self._compose()
        message = Message(room, self.me, word, hash(text))
        message.seq = self._change("send", room, text=text, **fields)
        self.messages.append(message)
        return message

    def _room(self) -> str:
        """The first group is busy all the time, and each other one for a while."""
        return self.random.choice([self.rooms[0], *self.rooms[-6:]])

    def _living(self, newest: int = 0) -> Message:
        """A message without a file that is not erased, among the newest or among all."""
        for _ in range(10):
            message = self.random.choice(self.messages[-newest:] if newest else self.messages)
            if not message.is_erased and message.file is None:
                return message
        return self._post(self._room())

    def _assert_found(self, word: str, wanted: list[Message]) -> None:
        hits = self.person.hits(word)
        assert [hash(text) for text in hits] == [m.text for m in wanted], f"wrong hits for {word}"

    def _erase(self, message: Message) -> None:
        self.me = message.sender
        self._change("erase", message.room, target=message.seq, forAll=True)
        message.is_erased = True
        self._assert_found(message.word, [])

    def send(self) -> None:
        self._post(self._room())

    def reply_in_thread(self) -> None:
        target = self._living(newest=20)
        reply = self._post(target.room, thread=target.seq)
        if self.random.random() < 0.2:
            page = self.person.get(f"/v1/conversations/{reply.room}/threads/{reply.seq}?limit=5")
            assert reply.seq in [int(e["seq"]) for e in page["entries"]], f"thread lacks {reply}"

    def edit(self) -> None:
        message = self._living()
        self.me, (word, text), old_word = message.sender, self._compose(), message.word
        self._change("edit", message.room, target=message.seq, text=text)
        message.word, message.text = word, hash(text)
        self._assert_found(old_word, [])

    def erase(self) -> None:
        self._erase(self._living())

    def react(self) -> None:
        message = self._living(newest=200)
        remove = self.me in message.reactors
        self._change("react", message.room, target=message.seq, emoji="👍", remove=remove)
        message.reactors ^= {self.me}

    def mark_and_type(self) -> None:
        last = self.messages[-1]
        self._ask("mark", marks=[{"conversation": last.room, "read": last.seq}])
        self.read[self.me, last.room] = last.seq
        self._ask("typing", conversation=last.room)

    def call(self) -> None:
        """A call lasts a few of these steps, between which the circle goes on chatting."""
        if self.current_call is None:
            pair = self.random.sample(self.people, 2)
            self.current_call = PhoneCall(self._room(), pair, self.random)
        self.current_call.go_on()
        if self.random.random() < 0.3:
            self.end_call()

    def end_call(self) -> None:
        if self.current_call:
            self.current_call.end()
        self.current_call = None

    def send_file(self) -> None:
        is_large = not self.messages or self.random.random() < 0.03
        content = self.random.randbytes(16).hex().encode()
        content += self.random.randbytes(1_100_000 if is_large else self.random.randrange(60_000))
        blob = self.person.upload(content, "application/octet-stream")["blob"]
        message = self._post(self._room(), media=[{"blob": blob, "name": "file.bin"}])
        message.file, message.file_start = hash(content), content[:32]
        self.with_files.append(message)

    def load_file(self) -> None:
        message = self.random.choice(self.with_files)
        answer = self.person.call("GET", self.person.link(message.room, message.seq))
        assert (answer.status, hash(answer.body)) == (200, message.file), (answer.status, message)

    def erase_file(self) -> None:
        """Erases the oldest file. The very first has a volume of its own, so its bytes go soon."""
        if len(self.with_files) == 1:
            self.send_file()
        message = self.with_files.pop(0)
        link = self.person.link(message.room, message.seq)
        self._erase(message)
        assert self.person.status("GET", link) == 404, f"the erased file of {message} is served"

    def search(self) -> None:
        if self.random.random() < 0.7:
            message = self.random.choice(self.messages)
            self._assert_found(message.word, [] if message.is_erased else [message])
        else:
            start, order = (
                self.random.randrange(100_000),
                self.random.choice(["newest", "relevance"]),
            )
            words = " ".join(corpus()[start : start + 40].split()[1:3])
            self._ask("search", q=words, sort=order, languages="en", limit=3)

    def read_history(self) -> None:
        message = self._living()
        page = self.person.get(
            f"/v1/conversations/{message.room}/entries?after={message.seq - 1}&limit=20"
        )
        assert hash(page["entries"][0]["message"]["text"]) == message.text, f"{message} differs"

    def read_newest(self) -> None:
        self._ask("pull", conversation=self.random.choice(self.rooms))
        self.person.get("/v1/conversations?limit=10")

    def open_group(self) -> None:
        """Some groups also have a new account, which never returns. Once the circle has all its
        groups, its quietest one wakes instead, and the new group is that of a new account."""
        if len(self.rooms) == GROUPS_MAX:
            self.rooms.append(self.rooms.pop(1))
            stranger = Member(self.random.choice(self.sites))
            stranger.say(stranger.group(title="Notes"), self._compose()[1])
            return
        others = [person for index, person in enumerate(self.people) if index != self.me]
        if self.random.random() < 0.5:
            others.append(Member(self.random.choice(self.sites)))
        self.rooms.append(self.person.group(*others, title=f"Group {len(self.rooms)}"))

    def sign_in(self) -> None:
        """Somebody gets a new device, and signs the old one out or forgets it."""
        self.end_call()
        self.me = self.me or 1
        old = self.person
        self.people[self.me] = old.device(old.site)
        self.reconnect()
        if self.random.random() < 0.5:
            old.change("DELETE", "/v1/sessions/current")

    def reconnect(self) -> None:
        """Closes a socket and resumes at any node. The first person's socket always stays."""
        self.me = self.me or 1
        old, last = self.tabs[self.me], self.messages[-1]
        resume = {"epoch": old.ready["epoch"], "have": {last.room: max(0, last.seq - 3)}}
        resume["position"] = self._ask("ping")["pong"].get("position") or old.ready["position"]
        old.close()
        self.tabs[self.me] = Tab(self.person.site, self.person.token, resume)
        self._ask("watch", users=[person.id for person in self.people])

    def reset_socket(self) -> None:
        dropouts.reset(dropouts.signed_in_socket(self.person))

    def reset_upload(self) -> None:
        size = 1_200_000 if self.random.random() < 0.1 else 30_000
        dropouts.reset(dropouts.half_an_upload(self.person, bytes(size)))

    def abandon_resumable(self) -> None:
        """A node keeps such an upload for a day, so all but the last five are cancelled."""
        person = self.person
        made = person.call("POST", "/v1/media/uploads", b"", TUS | {"Upload-Length": "500000"})
        assert made.status == 201, made
        path = "/v1/media/uploads/" + made.headers["Location"].rsplit("/", 1)[1]
        fields = TUS | {"Upload-Offset": "0", "Content-Type": "application/offset+octet-stream"}
        piece = person.call("PATCH", path, bytes(50_000), fields)
        assert piece.status == 204, piece
        self.unfinished.append((self.me, person.site, path))
        if len(self.unfinished) > 5:
            owner, site, path = self.unfinished.popleft()
            cancelled = self.people[owner].at(site).call("DELETE", path, None, TUS)
            assert cancelled.status == 204, cancelled

    def fall_silent(self) -> None:
        self.silent.are_closed()
        if self.random.random() < 0.5:
            self.silent.add(dropouts.signed_in_socket(self.person))
        else:
            self.silent.add(dropouts.half_an_upload(self.person, bytes(10_000)))

    def check(self, site: Site) -> None:
        """The node has the marks, each living message once with its text and file, and no other."""
        reader = self.people[0].at(site)
        found = {}
        for room in self.rooms:
            for entry in entries(reader, room):
                if "call" in entry["message"]:
                    continue
                media = entry["message"].get("media")
                file = hash(download(reader, media[0])) if media else None
                found[room, int(entry["seq"])] = (hash(entry["message"]["text"]), file)
        wanted = {(m.room, m.seq): (m.text, m.file) for m in self.messages if not m.is_erased}
        assert len(wanted) == sum(not m.is_erased for m in self.messages), "two have the same seq"
        wrong = sorted({place for place, _ in found.items() ^ wanted.items()})
        assert not wrong, (
            f"{site.url} has {len(wrong)} lost, surplus or wrong messages: {wrong[:3]}"
        )
        for (index, room), seq in self.read.items():
            shown = self.people[index].at(site).get(f"/v1/conversations/{room}")
            assert int(shown["read"]) >= seq, f"{site.url} has lost a read mark in {room}"
        erased = [message for message in self.messages if message.is_erased]
        for message in erased[:: max(1, len(erased) // 50)]:
            assert not reader.hits(message.word), f"{site.url} finds the erased {message}"
