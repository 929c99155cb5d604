"""What users stored with a released version opens whole, and takes new messages."""

import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
import released_sealed
import released_threads
from make_release import read
from released_answers import differences, stored_reads
from released_client import Session, User, new_cid, request
from released_processes import Process, require_free_cluster_ports, run, serve, stored_node, unpack
from released_versions import CLUSTER_SIZES, PASSPHRASE, VERSIONS

# test_released_replay.py opens the rest.
STORED = [
    (version, name) for version, names in VERSIONS.items() for name in names if name != "replayed"
]


@pytest.fixture
def nodes(version: str, name: str) -> Iterator[list[Process]]:
    """Today's program on a copy of the stored data. At least the last node is ready."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="magpie-released-")))
        unpack(version, name, folder)
        if name == "backup":
            secret = folder / "passphrase"
            secret.write_text(PASSPHRASE + "\n")
            places = ["--from", str(folder / "backup"), "--data", str(folder / "one")]
            run("magpie", "restore", *places, "--passphrase-file", secret)
        started = []
        if name in ("one", "backup"):
            started.append(stack.enter_context(serve(folder / "one", "--memory", "64")))
        else:
            require_free_cluster_ports()
            for number in range(1, CLUSTER_SIZES[name] + 1):
                started.append(stack.enter_context(stored_node(folder, number)))
        for node in started if name == "spread" else started[-1:]:
            node.await_ready(90)
        yield started


def write_through_every_node(nodes: list[Process]) -> None:
    """Replicas compare what they write, and a node that finds a difference stops."""
    for node in nodes:
        node.await_ready(90)
    users = [User(node.url) for node in nodes]
    writers = [
        (Session(user), user.group([other for other in users if other is not user], "after"))
        for user in users
    ]
    for number in range(900):
        for session, group in writers:
            message = {"conversation": group, "cid": new_cid(), "text": f"message {number}"}
            session.post({"send": message})
    for session, group in writers:
        session.send(group, "last")
    time.sleep(4)
    for node in nodes:
        node.assert_alive()


@pytest.mark.parametrize(("version", "name"), STORED)
def test_stored_data_opens_whole(version: str, name: str, nodes: list[Process]) -> None:
    """Every read gives what it gave then."""
    then, url = stored_reads(version, name), nodes[-1].url
    assert list(differences(then, read(url, then), name)) == []

    if programs := then.get("_programs"):
        released_sealed.post(url, programs)
        if "threads" in programs:
            released_threads.check_factor(url, programs["threads"])
    conversation = programs["room"] if programs else next(iter(then["ada"]["entries"]))
    Session(User(url, "ada", register=False)).send(conversation, "written today")
    if len(nodes) > 1:
        write_through_every_node(nodes)


@pytest.mark.parametrize(("version", "name"), [("2e0e595", "one")])
def test_a_stored_bot_works_like_a_new_one(version: str, name: str, nodes: list[Process]) -> None:
    """Its token still works, and it gets threads in today's form."""
    url, programs = nodes[0].url, stored_reads(version, name)["_programs"]
    headers = {"Authorization": f"Bearer {programs['bot'][::-1]}"}

    def call(method: str, **arguments: str) -> Any:
        body = {"channel": "#alerts", **arguments}
        return request("POST", f"{url}/api/{method}", body, headers).json()

    _, quote, question = call("conversations.history")["messages"][:3]
    assert quote["text"] == "I do" and "thread_ts" not in quote
    call("chat.postMessage", text="see https://e.org/", thread_ts=question["ts"])
    entry = User(url, "ada", register=False).get(f"/v1/conversations/{programs['room']}/entries")
    assert int(entry["entries"][-1]["message"]["thread"]) == int(question["ts"].split(".")[1])
    assert call("conversations.history")["messages"][2]["reply_count"] == 1
    thread = call("conversations.replies", ts=question["ts"])["messages"]
    assert [one["text"] for one in thread] == ["who looks?", "see <https://e.org/>"]


@pytest.mark.parametrize(("version", "name"), [(version, "one") for version in VERSIONS])
def test_stored_mentions_are_counted(nodes: list[Process]) -> None:
    """Those that were unread at the upgrade are found in the background."""
    grace = User(nodes[0].url, "grace", register=False)

    def is_meant(entry: Any, senders: dict[str, str]) -> bool:
        message = entry.get("message", {})
        meant = [*message.get("mentions", []), senders.get(message.get("replyTo"))]
        return entry["from"] != grace.id and grace.id in meant

    def views() -> list[Any]:
        return list(grace.get("/v1/conversations")["conversations"])

    due = {}
    for view in views():
        entries = grace.entries(view["id"])
        senders = {entry["seq"]: entry["from"] for entry in entries if "message" in entry}
        unread = [entry for entry in entries if int(entry["seq"]) > int(view["read"])]
        due[view["id"]] = sum(is_meant(entry, senders) for entry in unread)
    assert any(due.values())
    end = time.monotonic() + 30
    while {view["id"]: int(view.get("unreadMentions", 0)) for view in views()} != due:
        assert time.monotonic() < end, due
        time.sleep(0.1)
