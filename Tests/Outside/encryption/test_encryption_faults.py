"""Real browsers write in encrypted conversations while honest things go wrong.

Afterwards everybody can write, reads each message that was encrypted for them, and sees none twice.
"""

import itertools
import os
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator

import pytest
from conftest import Keep, StartNodes
from cores import Core
from encrypting import secret_of
from encryption_formats import unb64
from go_between import COMPLAINTS, GoBetween, LostError, Request, StalledError
from keeping import back_up, entries, magpie
from keyholders import IDENTITIES, Keyholder, identity_body
from nodes import Node
from people import PASSWORD, Site
from servers import wait_until
from tabs import Tabs

pytestmark = pytest.mark.slow

# A user who agrees to all, and encrypts again after a restore. A failure has a code unless it is a
# mistake of the program.
AGREE = """Promise.all([
  e.review(c).then(() => Promise.all(e.questionsOf(c).map((one) => e.approve(c, one)))),
  e.stateOf(c) === "undone" && e.turnOn(c, c.members.map(({ user }) => user)),
]).catch((error) => error.code ?? Promise.reject(error))"""
BEGIN = """void (globalThis.isBusy = true, Promise.resolve(%s)
  .catch((error) => error.code ?? Promise.reject(error)).finally(() => (isBusy = false)))"""
REFUSALS = [f"status of {status}" for status in (403, 404, 409, 503, 504)]


class Device:
    """Somebody's only browser, where they have set up encryption."""

    def __init__(self, tabs: Tabs, person: Keyholder, door: Site) -> None:
        self.person, self.core = person, Core.of(tabs, person.at(door))
        self.core.set_up()

    def begin(self, expression: str, room: str = "", x: object = None) -> None:
        """Starts what may be refused or interrupted."""
        self.core.run(BEGIN % expression, room, x)

    @property
    def is_busy(self) -> bool:
        """Whether that still runs, or the outbox is sending."""
        return bool(self.core.run("globalThis.isBusy || store.outbox.draining.size"))

    def drain(self, room: str) -> list[str]:
        """Agrees to all until the outbox is done. Discards and returns the refused texts."""

        def is_done() -> bool:
            self.core.run(AGREE, room)
            return bool(self.core.run("store.outbox.of(c).every((item) => item.error)", room))

        try:
            wait_until(is_done, "the outbox empties", 120)
        except AssertionError as error:
            state = "[e.state, e.stateOf(c), e.questionsOf(c), e.problemOf(c), store.outbox.of(c)]"
            error.add_note(repr(self.core.run(state, room)))
            raise
        failed = self.core.run("store.outbox.of(c)", room)
        assert all(item["code"] in ("permission_denied", "not_found") for item in failed), failed
        self.core.run(
            "Promise.all(store.outbox.of(c).map(({id}) => store.outbox.cancel(id)))", room
        )
        return [item["body"]["text"] for item in failed]

    def meant_for_them(self, room: str) -> list[str]:
        """The texts under the key epochs that list them, as Python decrypts those."""
        person = self.person.unlock(secret_of(" ".join(self.core.run("e.phrase()"))))
        stored = entries(person, room)
        listing = {one.hash for one, _ in person.key_epochs(room) if person.id in one.members}
        contents = person.contents(room)
        for entry in stored:
            assert unb64(entry["message"]["encrypted"])[1:33] in listing, entry
            assert contents[int(entry["seq"])], entry
        return [content["text"] for content in contents.values() if content]


def assert_reads(core: Core, room: str, texts: list[str]) -> None:
    """The browser shows these texts in this order, however many pages they take."""
    core.until(
        """(c.history.isLoaded && c.history.moreBefore ? c.history.loadOlder() : c.history.load())
            .then(() => !c.history.moreBefore, (error) => !error.code && Promise.reject(error))""",
        room,
    )
    core.reads(room, *texts)


def assert_all_is_well(devices: list[Device], room: str, written: set[str]) -> None:
    """The first device has always been a member. `written` are the texts that must be there."""
    for device in devices:
        written -= set(device.drain(room))
    for device in devices:
        device.core.queue(room, f"The last of {device.person.name}")
        assert not device.drain(room)
    everything = devices[0].meant_for_them(room)
    assert not [text for text, count in Counter(everything).items() if count > 1]
    assert not written - set(everything)
    for device in devices:
        texts = device.meant_for_them(room)
        assert texts[-len(devices) :] == [f"The last of {one.person.name}" for one in devices]
        assert_reads(device.core, room, texts)


class Trap:
    """Strikes a browser's change number `count`, before or after the server has heard it."""

    def __init__(
        self, proxy: GoBetween, fault: type[Exception], count: int, is_heard: bool
    ) -> None:
        self.has_struck = False
        self._fault, self._left = fault, count
        self._changes: list[Request] = []
        self._is_heard = is_heard
        proxy.intercept, proxy.tamper = self._see_request, self._see_answer

    def _see_request(self, request: Request) -> None:
        if request.method == "GET" or (request.method == "FRAME" and "send" not in request.json()):
            return
        if request.body.startswith(b"GET "):  # It is a read in an envelope.
            return
        self._left -= 1
        if self._left == 0:
            self._changes.append(request)
            if not self._is_heard:
                self._strike()

    def _see_answer(self, request: Request | None, _: object) -> None:
        if any(request is change for change in self._changes):
            self._strike()

    def _strike(self) -> None:
        self.has_struck = True
        raise self._fault

    def disarm(self) -> None:
        """Lets all later changes pass."""
        self._left = -1


class Run:
    """Ann owns a group and Bob is its admin; they also have a direct conversation.

    Carl's browser comes and goes. So do three people whom Python plays.
    """

    def __init__(self, node: Node, tabs: Tabs, proxies: list[GoBetween], seed: int) -> None:
        self.node, self.chance, self.folder = node, random.Random(seed), node.data.parent
        self.devices = [Device(tabs, Keyholder(node.site), proxy.site) for proxy in proxies]
        self.proxies = dict(zip(self.devices, proxies))
        self.ann, self.bob, self.carl = self.devices
        self.extras = [Keyholder(node.site).set_up() for _ in range(3)]
        self.owner = self.ann.person
        self.group = self.owner.group(self.bob.person, self.carl.person, self.extras[0])
        self.owner.add(self.group, self.bob.person, "ADMIN")
        self.ann.core.turn_on(self.group)
        self.pair = self.owner.direct(self.bob.person)
        self.ann.core.turn_on(self.pair)
        self.written: dict[str, set[str]] = {self.group: set(), self.pair: set()}
        self.backed_up: dict[str, set[str]] = {}
        self.numbers = itertools.count(1)
        self.strikes: Counter[str] = Counter()

    def _text(self, room: str) -> str:
        text = f"Message {next(self.numbers)}"
        self.written[room].add(text)
        return text

    def _people(self, *, inside: bool) -> list[Keyholder]:
        members = self.owner.roles(self.group)
        people = [self.carl.person, *self.extras]
        return [
            one for one in people if (one.id in members) == inside and self.owner.identities(one.id)
        ]

    # ---- what a browser begins ----

    def write(self, device: Device | None = None) -> None:
        """A message to one of its conversations."""
        device = device or self.chance.choice(self.devices)
        room = self.chance.choice([self.group] * 2 + ([] if device is self.carl else [self.pair]))
        device.core.queue(room, self._text(room))

    def add(self, device: Device) -> None:
        """Somebody joins the group."""
        for person in self.chance.sample(
            outside := self._people(inside=False), min(1, len(outside))
        ):
            device.begin("e.addMembers(c, [x])", self.group, person.id)

    def remove(self, device: Device) -> None:
        """Somebody is put out."""
        for person in self.chance.sample(inside := self._people(inside=True), min(1, len(inside))):
            device.begin("e.removeMember(c, x)", self.group, person.id)

    def replace_keys(self, device: Device) -> None:
        """With a new phrase."""
        device.begin("e.newPhrase().then((words) => e.replaceKeys(words))")

    def act(self, fault: type[Exception] | None = None) -> None:
        """One of those. A stalled call is followed by a crash."""
        acts: list[Callable[[Device], None]] = [
            self.add,
            self.remove,
            self.write,
            self.replace_keys,
        ]
        act = self.chance.choice(acts)
        device = self.chance.choice(self.devices[: 2 if act in acts[:2] else 3])
        count, is_heard = self.chance.choice([1, 1, 2]), self.chance.random() < 0.7
        trap = Trap(self.proxies[device], fault or LostError, count if fault else -1, is_heard)
        print(" ", act.__name__, self.devices.index(device), count, is_heard)
        act(device)
        wait_until(lambda: trap.has_struck or not device.is_busy, "the act ends", 120)
        trap.disarm()
        if trap.has_struck and fault:
            self.strikes[fault.__name__] += 1
            if fault is StalledError:
                device.core.reload()
        wait_until(lambda: not device.is_busy, "the browser rests", 120)

    # ---- steps of a run ----

    def _strike(self, fault: type[Exception]) -> None:
        before = self.strikes[fault.__name__]
        while self.strikes[fault.__name__] == before:
            self.act(fault)

    def crash(self) -> None:
        """A tab ends between two calls."""
        self._strike(StalledError)

    def lose_an_answer(self) -> None:
        """Or the request."""
        self._strike(LostError)

    def agree(self) -> None:
        """Somebody answers their questions."""
        device = self.chance.choice(self.devices)
        for room in [self.group] if device is self.carl else self.written:
            device.core.run(AGREE, room)

    def renew_at_once(self) -> None:
        """All browsers find the key epoch stale at the same moment."""
        for device in self.devices:
            self.written[self.group] -= set(device.drain(self.group))
        passer_by = Keyholder(self.node.site).set_up()
        self.owner.add(self.group, passer_by)
        self.owner.remove(self.group, passer_by)
        at_ms = time.time() * 1000 + 500
        wait = "new Promise((resolve) => setTimeout(resolve, x.atMs - Date.now()))"
        for device in self.devices:
            x = {"atMs": at_ms, "text": self._text(self.group)}
            device.begin(
                f"{wait}.then(() => store.outbox.add(c, {{ text: x.text }}))", self.group, x
            )
        wait_until(lambda: not any(one.is_busy for one in self.devices), "all have written", 120)

    def leave(self) -> None:
        """Nobody renews for somebody who leaves."""
        for person in self._people(inside=True)[:1]:
            person.remove(self.group, person)

    def delete(self) -> None:
        """A member replaces their keys, writes, and deletes their account."""
        extras = [one for one in self.extras if self.owner.identities(one.id)]
        for person in extras[:1]:
            self.owner.add(self.group, person)
            person.set_up().renew(self.group)
            person.post(self.group, person.newest(self.group).send(person.keys, "Goodbye"))
            person.change("DELETE", "/v1/me", {"password": PASSWORD})

    def expire(self) -> None:
        """All messages of the group so far, of which there is at least one."""
        self.ann.core.queue(self.group, self._text(self.group))
        self.ann.drain(self.group)
        self.owner.configure(self.group, retention={"text": {"seconds": 1}})
        wait_until(lambda: not entries(self.owner, self.group), "the messages expire", 90)
        self.owner.configure(self.group, retention={})
        self.written[self.group].clear()

    def back_up(self) -> None:
        """Notes what a restore must bring back."""
        for room in self.written:
            self.backed_up[room] = self.written[room] & set(self._stored(room))
        back_up(self.node, self.folder / "backup")

    def _stored(self, room: str) -> list[str]:
        self.ann.core.until("e.refresh().then(() => e.state === 'unlocked')")
        return self.ann.meant_for_them(room)

    def restore(self) -> None:
        """The server goes back, and the browsers stay open."""
        self.node.kill()
        self.node.data = self.folder / "restored"
        self.node.settings["data"] = str(self.node.data)
        magpie("restore", "--from", self.folder / "backup", "--data", self.node.data)
        self.node.restart()
        self.written = self.backed_up
        # Browsers write to no keys that they have seen replaced, so Python posts its own again.
        for person in self.extras:
            if self.owner.identities(person.id).get(person.id) not in (None, person.keys.identity):
                person.change("POST", IDENTITIES, identity_body(person.keys, len(person.all_keys)))
        for device in self.devices:
            device.core.until("store.link.isReady && store.isListed", seconds=60)

    def steps(self) -> Iterator[Callable[[], object]]:
        """Each kind of fault at least once, in a random order. The backup precedes its restore."""
        steps: list[Callable[[], object]] = [self.leave, self.delete, self.expire]
        steps += [self.renew_at_once] * 2 + [self.crash, self.lose_an_answer] * 3
        steps += [self.write] * 12 + [self.act] * 6 + [self.agree] * 6 + [self.restore] * 2
        self.chance.shuffle(steps)
        steps[steps.index(self.restore)] = self.back_up
        return iter(steps)


@pytest.fixture
def proxies(start_nodes: StartNodes, keep: Keep) -> tuple[Node, list[GoBetween]]:
    """A server, and a way to it for each of three browsers."""
    [node] = start_nodes(1, backups="off").all
    proxies = [GoBetween(node.site.url) for _ in range(3)]
    for proxy in proxies:
        keep(proxy)
    return node, proxies


def test_a_random_run_of_honest_faults(proxies: tuple[Node, list[GoBetween]], tabs: Tabs) -> None:
    """MAGPIE_SEED repeats the choices, but not the timing. A new device reads it all, too."""
    seed = int(os.environ.get("MAGPIE_SEED") or random.randrange(1 << 32))
    print(f"MAGPIE_SEED={seed}")
    tabs.expected += COMPLAINTS + REFUSALS
    run = Run(proxies[0], tabs, proxies[1], seed)
    for step in run.steps():
        print(step.__name__)
        step()
    if run.carl.person.id not in run.owner.roles(run.group):
        run.bob.core.run("e.addMembers(c, [x])", run.group, run.carl.person.id)
    assert_all_is_well(run.devices, run.group, run.written[run.group])
    assert_all_is_well(run.devices[:2], run.pair, run.written[run.pair])
    new = Core.of(tabs, run.bob.person)
    new.unlock(" ".join(run.bob.core.run("e.phrase()")))
    for room in run.written:
        assert_reads(new, room, run.bob.meant_for_them(room))


WRITE_ON = """(async () => {
  globalThis.written = [];
  for (globalThis.goesOn = true; goesOn; await new Promise((resolve) => setTimeout(resolve, 300))) {
    written.push(`${x} ${written.length}`);
    await store.outbox.add(c, { text: written.at(-1) });
    await %s;
  }
})()"""
CHANGE_MEMBERS = """(async () => {
  globalThis.changes = 0;
  for (globalThis.goesOn = true; goesOn; await new Promise((resolve) => setTimeout(resolve, 200))) {
    const user = x[changes % 2];
    await (changes % 4 < 2 ? e.removeMember(c, user) : e.addMembers(c, [user])).then(
      () => changes++,
      (error) => (error.code === "not_found" ? changes++ : error.code ?? Promise.reject(error)));
  }
})()"""


def test_a_leader_is_killed_while_members_change_and_write(
    start_nodes: StartNodes, tabs: Tabs
) -> None:
    """Three browsers write without a pause, while Ann's removes and adds Carl and Dan."""
    nodes = start_nodes(shards=1, backups="off").all
    tabs.expected += COMPLAINTS + REFUSALS
    ann, bob, carl = devices = [Device(tabs, Keyholder(node.site), node.site) for node in nodes]
    dan = Keyholder(nodes[0].site).set_up()
    room = ann.person.group(bob.person, carl.person, dan)
    ann.core.turn_on(room)
    for device in devices:
        device.begin(WRITE_ON % AGREE, room, device.person.name)
    ann.core.run(f"void (globalThis.changing = {CHANGE_MEMBERS})", room, [carl.person.id, dan.id])

    def go_on() -> None:
        goal = ann.core.run("changes") + 4
        ann.core.until("changes >= x", x=goal, seconds=120)

    go_on()
    # Shard 0 has only the cluster's own rows, so the other one has the group.
    _, shard = nodes[0].site.call("GET", "/status").json()["shards"]
    leader = nodes[shard["leader"] - 1]
    leader.kill()
    go_on()
    for device in devices:
        device.core.run("(goesOn = false, globalThis.changing)")
    wait_until(lambda: not any(one.is_busy for one in devices), "the writers stop", 120)
    leader.restart()
    if carl.person.id not in ann.person.roles(room):
        ann.core.run("e.addMembers(c, [x])", room, carl.person.id)

    written = {text for device in devices for text in device.core.run("written")}
    assert not ann.drain(room) and not bob.drain(room), "only Carl was ever out"
    assert_all_is_well(devices, room, written)
    assert all(dan.contents(room).values())
    assert 0 < len(carl.meant_for_them(room)) < len(ann.meant_for_them(room))
