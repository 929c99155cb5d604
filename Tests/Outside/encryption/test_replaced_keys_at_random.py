"""A thief keeps all keys that were replaced, and tries each on every later message.

Two people use browsers and two the Swift library. The thief has all that the server ever stored.
"""

import os
import random
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import pytest
from conftest import Keep, StartNodes
from cores import Core
from encrypting import secret_of
from encryption_formats import KeyEpoch, Keys, RefusedError, unb64
from go_between import COMPLAINTS
from keeping import back_up, entries, magpie
from keyholders import Keyholder
from nodes import Node
from servers import wait_until
from swift_user import Device
from tabs import Tabs, await_worker, confirm, enter, go_to

pytestmark = pytest.mark.slow

# A failure has a code unless it is a mistake of the program.
UNLESS_REFUSED = "Promise.resolve(%s).catch((error) => error.code ?? Promise.reject(error))"
LOOK = UNLESS_REFUSED % "(e.steps.doubt(c), e.review(c))"
AGREE = UNLESS_REFUSED % "Promise.all(e.questionsOf(c).map((one) => e.approve(c, one)))"
RESTS = "!store.outbox.draining.size"
ENTERED = "#list[aria-busy=false], #auth-submit"


class Browser:
    """Somebody's web client."""

    def __init__(self, person: Keyholder, tabs: Tabs) -> None:
        self.person, self.tabs = person, tabs
        self.core = Core.of(tabs, person)

    def set_up(self) -> str:
        """Returns the phrase."""
        return self.core.set_up()

    def replace_keys(self) -> str:
        """Returns the new phrase."""
        return self.core.replace_keys()

    def look(self, room: str) -> None:
        """Loads the members' identities, as after a new connection, and answers no question."""
        self.core.run(LOOK, room)

    def agree(self, room: str) -> None:
        """Continues wherever that is offered."""
        self.look(room)
        self.core.run(AGREE, room)

    def write(self, room: str, text: str) -> None:
        """A message may have to wait in the outbox."""
        self.core.queue(room, text)
        self.core.until(RESTS, seconds=60)

    def leave(self) -> None:
        """Closes the page."""
        await_worker(self.core.page)
        self.core.page.goto("about:blank")

    def come_back(self) -> None:
        """Opens the page, and signs in again if the server has forgotten this device."""
        page = self.core.page
        page.goto(self.person.site.url)
        page.locator(ENTERED).filter(visible=True).wait_for()
        if page.locator("#auth-submit").is_visible():
            enter(page, self.person.name)
        self.core.attach()
        self.core.until("store.link.isReady", seconds=60)
        self.core.run(UNLESS_REFUSED % "e.refresh()")

    def lose(self) -> None:
        """Goes on with a new device."""
        self.core.page.context.close()
        self.core = Core.of(self.tabs, self.person)

    def sign_out_and_in(self, phrase: str) -> None:
        """The same browser is unlocked again."""
        page = self.core.page
        await_worker(page)
        go_to(page, "Sign out")
        confirm(page)
        page.wait_for_selector("#auth-submit")
        enter(page, self.person.name)
        self.core.attach()
        self.core.unlock(phrase)


class Program:
    """Somebody's Swift program, with the same verbs."""

    def __init__(self, person: Keyholder, folder: Path, keep: Keep) -> None:
        self.person, self.keep = person, keep
        self.device = Device(person, folder / person.name, keep)

    def set_up(self) -> str:
        """Returns the phrase."""
        return self.device.set_up()

    def replace_keys(self) -> str:
        """Returns the new phrase."""
        return str(self.device.do("replaceKeys")["text"])

    def look(self, room: str) -> None:
        """Answers no question."""
        self.device.do("questions", conversation=room)

    def agree(self, room: str) -> None:
        """Approves all questions unseen."""
        assert self.device.refusal("approve", room) in (None, "conflict")

    def write(self, room: str, text: str) -> None:
        """A question refuses the message."""
        assert self.device.refusal("send", room, text=text) in (None, "needs_approval")

    def leave(self) -> None:
        """Ends the program."""
        self.device.stop()

    def come_back(self) -> None:
        """Starts it, and waits until it has compared its keys with the account's."""
        self.device = Device(self.person, self.device.folder, self.keep)
        self.device.do("number", user=self.person.id)

    def lose(self) -> None:
        """Goes on with an empty store."""
        self.leave()
        self.device = Device(self.person, Path(f"{self.device.folder}+"), self.keep)

    def sign_out_and_in(self, phrase: str) -> None:
        """The keys are erased and unlocked again."""
        self.lose()
        self.device.do("unlock", text=phrase)


User = Browser | Program


class Thief:
    """Has every key epoch, wrapped key and message that the server has shown to any member."""

    def __init__(self, people: list[Keyholder], rooms: list[str]) -> None:
        self.people, self.rooms = people, rooms
        self.messages: dict[bytes, tuple[str, str]] = {}
        self.wrapped: dict[bytes, tuple[KeyEpoch, set[bytes]]] = {}
        # Each with the number of messages that there were when it was replaced.
        self.keys: list[tuple[Keys, int]] = []

    def copy(self) -> None:
        """Copies what is new."""
        for person in self.people:
            for room in self.rooms:
                if person.status("GET", f"/v1/conversations/{room}") != 200:
                    continue
                for entry in entries(person, room):
                    message = unb64(entry["message"]["encrypted"])
                    self.messages[message] = entry["from"], entry["cid"]
                for epoch, keys in person.key_epochs(room):
                    self.wrapped.setdefault(epoch.hash, (epoch, set()))[1].update(keys)

    def steal(self, keys: Keys) -> None:
        """Their owner has just been told that they are replaced."""
        self.copy()
        self.keys.append((keys, len(self.messages)))

    def _read(self, keys: Keys, message: bytes) -> str | None:
        epoch, all_wrapped = self.wrapped[message[1:33]]
        for wrapped in all_wrapped:
            with suppress(RefusedError):
                key = epoch.unwrap(wrapped, keys)
                return str(epoch.decrypt(key, *self.messages[message], message)["text"])
        return None

    def try_all(self) -> Counter[str]:
        """Fails if a later message opens. Counts the tries."""
        self.copy()
        counts: Counter[str] = Counter()
        for keys, before in self.keys:
            for index, message in enumerate(self.messages):
                text = self._read(keys, message)
                assert index < before or not text, f"replaced keys of {keys.user} open {text!r}"
                counts["later" if index >= before else "opened" if text else "earlier"] += 1
        return counts


class Run:
    """All stay in one group. Another has departures, and two pairs have direct conversations."""

    def __init__(self, node: Node, users: list[User], seed: int) -> None:
        self.node, self.users, self.chance = node, users, random.Random(seed)
        self.phrases = {user: user.set_up() for user in users}
        self.owner, *others = people = [self._keys_of(user) for user in users]
        self.lobby, self.club = (self.owner.encrypted_group(*others) for _ in range(2))
        self.rooms = [self.lobby, self.club]
        for one, other in (people[:2], people[2:]):
            self.rooms.append(one.direct(other))
            one.renew(self.rooms[-1])
        self.thief, self.number = Thief(people, self.rooms), 0
        self.all_write()

    def _keys_of(self, user: User) -> Keyholder:
        return user.person.unlock(secret_of(self.phrases[user]))

    def _rooms_of(self, user: User) -> list[str]:
        pair = self.rooms[2 + self.users.index(user) // 2]
        is_in_club = user.person.id in self.owner.roles(self.club)
        return [self.lobby, pair, *[self.club] * is_in_club]

    def _write(self, user: User, room: str) -> None:
        self.number += 1
        user.write(room, f"Message {self.number}")

    def write(self) -> None:
        """Somebody writes, perhaps with a question open."""
        user = self.chance.choice(self.users)
        self._write(user, self.chance.choice(self._rooms_of(user)))

    def agree(self) -> None:
        """Somebody answers the questions of one conversation."""
        user = self.chance.choice(self.users)
        user.agree(self.chance.choice(self._rooms_of(user)))

    def all_write(self, but: User | None = None) -> None:
        """Everybody agrees to what they can, and writes everywhere."""
        for user in self.users:
            for room in self._rooms_of(user) if user is not but else []:
                user.agree(room)
                self._write(user, room)

    def replace_keys(self, user: User | None = None) -> None:
        """The others then write without looking."""
        user = user or self.chance.choice(self.users)
        stolen = user.person.keys
        self.phrases[user] = user.replace_keys()
        self.thief.steal(stolen)
        self._keys_of(user)
        for other in self.chance.sample([one for one in self.users if one is not user], 2):
            self._write(other, self.chance.choice(self._rooms_of(other)))

    def lose_phrase(self, user: User | None = None) -> None:
        """With the only device."""
        user = user or self.chance.choice(self.users)
        user.lose()
        self.replace_keys(user)

    def sign_out(self) -> None:
        """Somebody signs out, and in again."""
        user = self.chance.choice(self.users)
        user.sign_out_and_in(self.phrases[user])

    def depart_or_return(self) -> None:
        """Nobody renews for that."""
        person = self.chance.choice(self.users[1:]).person
        if person.id in self.owner.roles(self.club):
            person.remove(self.club, person)
        else:
            self.owner.add(self.club, person)

    def restore(self, *, is_backed_up: bool) -> None:
        """The server goes back behind somebody's new keys, whose device stays away meanwhile.

        Either a later backup knows of those keys, or the writers' devices have seen them.
        """
        place = self.node.data.parent / f"backups-{self.number}"
        back_up(self.node, place)
        absent = self.chance.choice(self.users)
        present = [user for user in self.users if user is not absent]
        # A device knows of a replacement only if it has seen the old keys too.
        for user in [] if is_backed_up else present:
            user.look(self.lobby)
        self.chance.choice([self.replace_keys, self.lose_phrase])(absent)
        for user in [] if is_backed_up else present:
            self.chance.choice([user.look, user.agree])(self.lobby)
        for user in self.users:
            user.leave()
        if is_backed_up:
            back_up(self.node, place)
        self.thief.copy()
        self.node.kill()
        self.node.data = place.with_name(f"data-{self.number}")
        self.node.settings["data"] = str(self.node.data)
        magpie("restore", "--from", place, "--backup", "1", "--data", self.node.data)
        self.node.restart()
        for user in present:
            user.come_back()
        self.all_write(but=absent)
        self.thief.try_all()
        absent.come_back()
        newest = {absent.person.id: absent.person.keys.identity}
        wait_until(lambda: self.owner.identities(absent.person.id) == newest, "the keys return")

    def restore_with_later_backup(self) -> None:
        """No writer need know of the new keys."""
        self.restore(is_backed_up=True)

    def restore_without_later_backup(self) -> None:
        """The old keys come back."""
        self.restore(is_backed_up=False)

    def steps(self) -> list[Callable[[], None]]:
        """Each kind several times, in a random order."""
        steps: list[Callable[[], None]] = [self.write] * 12 + [self.agree] * 10
        steps += [self.replace_keys, self.depart_or_return] * 4 + [self.all_write] * 2
        steps += [self.lose_phrase, self.sign_out] * 2
        steps += [self.restore_with_later_backup, self.restore_without_later_backup] * 2
        self.chance.shuffle(steps)
        return steps


def test_no_replaced_key_opens_a_later_message(
    start_nodes: StartNodes, tabs: Tabs, own_folder: Path, keep: Keep
) -> None:
    """MAGPIE_SEED repeats the choices, but not the timing. At the end everybody can write."""
    seed = int(os.environ.get("MAGPIE_SEED") or random.randrange(1 << 32))
    print(f"MAGPIE_SEED={seed}")
    tabs.expected += COMPLAINTS + [f"status of {status}" for status in (401, 403, 404, 409, 503)]
    [node] = start_nodes(1, backups="off").all
    users: list[User] = []
    for _ in range(2):
        users += [
            Browser(Keyholder(node.site), tabs),
            Program(Keyholder(node.site), own_folder, keep),
        ]
    run = Run(node, users, seed)
    for step in run.steps():
        print(step.__name__)
        step()
        run.thief.copy()
    for user in users:
        user.agree(run.lobby)
        user.write(run.lobby, user.person.name)
    names = {user.person.name for user in users}
    wait_until(lambda: names <= set(run.owner.texts(run.lobby)), "all have written")
    counts = run.thief.try_all()
    print(len(run.thief.keys), "replaced keys:", counts)
    assert counts["later"] > 100 and counts["opened"] > 10
