"""Events reach a bot although the leader of their conversations is killed."""

import threading
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext, suppress
from http.client import HTTPException

import pytest
from bots import Bot, EventServer, Listener, slack_id
from conftest import StartNodes
from nodes import Node
from rooms import Caller, Member
from servers import wait_until
from websockets.exceptions import WebSocketException

pytestmark = pytest.mark.slow
ROOMS, EACH = 4, 250


@contextmanager
def returning(bot: Bot, nodes: list[Node]) -> Iterator[Listener]:
    """A bot that begins at the first node, and goes to the next whenever its socket ends."""
    heard, is_over = Listener(), threading.Event()
    heard.payloads = []

    def listen() -> None:
        while not is_over.is_set():
            with (
                suppress(OSError, AssertionError, HTTPException, WebSocketException),
                bot.at(nodes[0].site).listen() as socket,
            ):
                is_open = True
                while is_open:
                    is_open = socket.is_open and not is_over.wait(0.02)
                    while socket.payloads:
                        heard.payloads.append(socket.payloads.pop(0))
            nodes.append(nodes.pop(0))

    thread = threading.Thread(target=listen)
    thread.start()
    try:
        yield heard
    finally:
        is_over.set()
        thread.join()


def write(ada: Member, room: str) -> None:
    """Sends the numbers in their order, each until it is stored."""

    def send(body: dict[str, str]) -> None:
        path = f"/v1/conversations/{room}/entries"
        wait_until(lambda: ada.call("POST", path, body).status in (200, 201), "a send", 60)

    for number in range(EACH):
        send({"cid": str(uuid.uuid4()), "text": str(number)})


@pytest.mark.parametrize("way", ["socket", "url"])
def test_a_killed_leader_loses_no_event(start_nodes: StartNodes, way: str) -> None:
    nodes = start_nodes(3, shards=1, botHosts=["127.0.0.1"]).all
    operator = Caller(nodes[0].site, (nodes[0].data / "operator-token").read_text().strip())

    def leader() -> Node:
        return nodes[int(operator.get("/admin/shards")["shards"][1]["leader"]) - 1]

    with EventServer() as server:
        bot = Bot(operator, eventsUrl=server.url if way == "url" else "")
        wait_until(lambda: not operator.get("/admin/plan")["steps"], "settled leaders", 120)
        victim = leader()
        others = [node for node in nodes if node is not victim]
        ada = Member(others[0].site)
        rooms = [ada.group(bot) for _ in range(ROOMS)]
        with (
            returning(bot, [victim, *others]) if way == "socket" else nullcontext(server) as heard,
            ThreadPoolExecutor(ROOMS) as pool,
        ):
            writers = [pool.submit(write, ada, room) for room in rooms]
            wait_until(lambda: len(heard.events("message")) >= 300, "the first events", 60)
            assert leader() is victim
            victim.kill()
            before = len(heard.events("message"))
            for writer in writers:
                writer.result()

            def has_all() -> bool:
                return len({(e["channel"], e["text"]) for e in heard.events("message")}) == 1_000

            wait_until(has_all, "all events", 60)
    assert before < 1_000
    for room in rooms:
        own = [e for e in heard.events("message") if e["channel"] == slack_id("C", room)]
        assert list(dict.fromkeys(int(event["text"]) for event in own)) == list(range(EACH))
    # A repeat has the id of the first delivery.
    messages = [one for one in heard.payloads if one["event"]["type"] == "message"]
    assert len({payload["event_id"] for payload in messages}) == 1_000
    print(f"{way}: killed after {before} events; {len(messages) - 1_000} came twice")
