"""Once a sign-out is answered, a node that has not heard of it does nothing for the device.

Each test stops a follower, withdraws access through another node, sends to the follower and lets
it go on at once. The ways of signing out share no stop: one that waits for the follower's lease to
end would hide another that answers too early.
"""

import http.client
import signal
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from pathlib import Path

import pytest
from bots import Bot, texts
from conftest import Keep
from guarded import Guarded
from nodes import Node, Nodes
from people import PASSWORD, LiveSocket, Site
from relays import TOKEN, Relay
from rooms import Caller, Member
from servers import wait_until
from websockets.exceptions import ConnectionClosed

SECRET = "heron"


@pytest.fixture(scope="module")
def nodes(folder: Path) -> Iterator[list[Node]]:
    """Three nodes with two shards in all, so that one node leads none."""
    (home := folder / "withdrawn-access").mkdir()
    (tokens := home / "relay-tokens").write_text(TOKEN)
    nodes = Nodes(home, shards=1, backups="off", relayTokenFile=str(tokens))
    for node in nodes.all:
        node.has_real_clock = True
    with ExitStack() as stack:
        stack.callback(nodes.stop)
        nodes.start()
        yield nodes.all


def operator_of(node: Node) -> Caller:
    """Whoever has the token that is in its data directory now."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())


def follows_all(node: Node) -> bool:
    """Whether it knows a leader of each shard, and is none."""
    shards = operator_of(node).call("GET", "/admin/shards").json().get("shards")
    return bool(shards) and all(one["leader"] and one["role"] == "follower" for one in shards)


@contextmanager
def stopped(node: Node) -> Iterator[None]:
    """Suspends it. What is sent to it waits in its sockets."""
    node.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


class Scene:
    """Ada's group, a node that is going to lag, and one that is not."""

    def __init__(self, nodes: list[Node], stack: ExitStack) -> None:
        def has_follower() -> bool:
            self.lagging = next(filter(follows_all, nodes), None)
            return self.lagging is not None

        wait_until(has_follower, "a node that only follows")
        self.healthy = next(node for node in nodes if node is not self.lagging)
        self.stack, self.site = stack, self.healthy.site
        self.operator, self.ada = operator_of(self.healthy), Member(self.site)
        self.room = self.ada.group()

    def connect(self, person: Member, site: Site) -> LiveSocket:
        """A socket that ends with the test."""
        return self.stack.enter_context(person.at(site).connect())

    def frames(self, text: str) -> dict[str, dict]:
        """What a device may try."""
        place = {"conversation": self.room}
        return {
            "send": place | {"cid": str(uuid.uuid4()), "text": text},
            "typing": place,
            "pull": place,
            "search": {"q": SECRET},
        }

    def admit(self, device: Member, entrance: Site | None = None) -> None:
        """Gives the victim a socket for each frame, since a refusal may close one.

        All frames work now, and Ada sees the typing at both nodes.
        """
        self.ada.add(self.room, device)
        self.ada.say(self.room, SECRET)
        entrance = entrance or self.lagging.site
        wait_until(lambda: device.at(entrance).hits(SECRET) == [SECRET], "the search finds it")
        self.listeners = [self.connect(self.ada, site) for site in (self.site, self.lagging.site)]
        self.sockets = {kind: self.connect(device, entrance) for kind in self.frames("")}
        for kind in ("pull", "search"):
            assert SECRET in str(self.sockets[kind].ask({kind: self.frames("")[kind]}))

        def is_shown_typing() -> bool:
            self.sockets["typing"].ask({"typing": {"conversation": self.room}})
            with suppress(TimeoutError):
                return all(live.hears("typing", 2)["user"] == device.id for live in self.listeners)
            return False

        wait_until(is_shown_typing, "the victim's typing")
        # Last, so that the node has just found the victim's access valid.
        self.sockets["send"].write(self.room, "early")
        for live in self.listeners:
            while live.hears("entry").get("message", {}).get("text") != "early":
                pass
            live.all_told = ""

    def send(self) -> None:
        """The victim tries everything. A relay may have given the node up and closed a socket."""
        self.posted = {}
        for kind, frame in self.frames("late").items():
            with suppress(ConnectionClosed):
                self.posted[kind] = self.sockets[kind].post({kind: frame})

    def effects(self) -> list[str]:
        """The frames that took effect, once the node has dealt with all of them."""
        effects = []
        for kind, number in self.posted.items():
            with suppress(ConnectionClosed):
                if SECRET in str(self.sockets[kind].answer(number)):
                    effects.append(kind)
        # Whatever the node has passed on for the victim arrives before this message.
        self.ada.at(self.lagging.site).say(self.room, "end")
        said = texts(self.ada, self.room)
        assert "early" in said
        if "late" in said:
            effects.append("send")
        for live in self.listeners:
            with suppress(ConnectionClosed):
                while live.hears("entry").get("message", {}).get("text") != "end":
                    pass
        if any('"typing"' in live.all_told for live in self.listeners):
            effects.append("typing")
        return effects


@pytest.fixture
def scene(nodes: list[Node]) -> Iterator[Scene]:
    """New people on the file's cluster."""
    with ExitStack() as stack:
        yield Scene(nodes, stack)


# What the operator or the account's owner does to another device of the owner.
WAYS: dict[str, Callable[[Caller, Guarded, Member], object]] = {
    "device": lambda _, owner, device: owner.change(
        "DELETE", f"/v1/devices/{device.session['device']}"
    ),
    "session": lambda _, __, device: device.change("DELETE", "/v1/sessions/current"),
    "password": lambda _, owner, __: owner.change(
        "PATCH", "/v1/me", {"currentPassword": PASSWORD, "password": PASSWORD[::-1]}
    ),
    "second-factor": lambda _, owner, __: owner.turn_on(),
    "sign-out": lambda operator, owner, _: operator.manage(owner, "sign-out"),
    "reset-password": lambda operator, owner, _: operator.manage(owner, "reset-password"),
    "disable": lambda operator, owner, _: operator.manage(owner, "disable"),
}


@pytest.mark.parametrize("way", WAYS)
def test_a_signed_out_device_does_nothing_at_a_lagging_node(scene: Scene, way: str) -> None:
    """It neither posts nor types, and gets no page and no search result."""
    owner = Guarded(scene.site)
    scene.admit(device := owner.device(scene.site))
    with stopped(scene.lagging):
        WAYS[way](scene.operator, owner, device)
        scene.send()
    assert scene.effects() == []


def test_a_bots_old_token_does_nothing_at_a_lagging_node(scene: Scene) -> None:
    """A bot may hold a socket of Magpie's own protocol."""
    scene.admit(bot := Bot(scene.operator))
    with stopped(scene.lagging):
        scene.operator.change("POST", f"/admin/bots/{bot.name}/new-token")
        scene.send()
    assert scene.effects() == []


def test_a_signed_out_device_does_nothing_through_the_relay_of_a_lagging_node(
    scene: Scene, own_folder: Path, keep: Keep
) -> None:
    """The relay keeps running, and knows no more than its node."""
    keep(relay := Relay(own_folder, scene.lagging.site.url))
    relay.await_link()
    owner = Guarded(scene.site)
    scene.admit(device := owner.device(scene.site), relay.site)
    with stopped(scene.lagging):
        WAYS["device"](scene.operator, owner, device)
        scene.send()
    assert scene.effects() == []


def test_after_a_new_key_no_old_token_works_at_a_lagging_node(scene: Scene) -> None:
    """Neither a device's nor the operator's, which gets no export and no list of accounts."""
    old = operator_of(scene.lagging)
    paths = ["/admin/users", f"/admin/export?conversation={scene.room}"]
    scene.admit(Member(scene.site))
    assert [old.status("GET", path) for path in paths] == [200, 200]
    calls = {}
    with stopped(scene.lagging):
        # The command may report the stopped node as a failure, so its effect is what counts.
        said = scene.healthy.admin("new-key", "--yes")
        assert scene.ada.status("GET", "/v1/me") == 401, said
        scene.ada = scene.ada.device(scene.site)
        scene.listeners[0] = scene.connect(scene.ada, scene.site)
        scene.send()
        for path in paths:
            call = http.client.HTTPConnection("127.0.0.1", scene.lagging.port, timeout=60)
            calls[path] = scene.stack.enter_context(closing(call))
            call.request("GET", path, headers={"Authorization": f"Bearer {old.token}"})
    served = [path for path, call in calls.items() if call.getresponse().status < 400]
    ada = scene.ada.at(scene.lagging.site)
    wait_until(lambda: ada.status("GET", "/v1/me") == 200, "the node has the new key")
    assert served + scene.effects() == []
