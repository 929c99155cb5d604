"""The commands for a server's settings, key and nodes: a wrong argument, damage, and a kill."""

import secrets
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from conftest import StartNodes
from halfway import Kill, damaged, digest, interrupt, killing
from keeping import Chat, admin, await_log, await_voters, magpie
from machine import Machine
from nodes import Node
from rooms import Caller
from servers import wait_until

# ---- setup ----

SETTINGS = """# Written by hand.
data: /var/lib/magpie
registration: invite
memory: 64
backups: "off"
publicUrl: https://old.example.org
"""
MOVE = ["setup", "new.example.org", "--behind-proxy", "--yes"]


@pytest.fixture(scope="module")
def installed(folder: Path) -> Iterator[Machine]:
    """A machine whose server has an account."""
    machine = Machine(folder / "slips-setup")
    try:
        machine.settings.write_text(SETTINGS)
        machine.magpie("setup", "old.example.org")
        machine.magpie("admin", "user", "add", "ada")
        yield machine
    finally:
        machine.stop()


@pytest.fixture
def machine(installed: Machine) -> Machine:
    """That machine as it was set up, with a copy of earlier settings."""
    for file in installed.settings.parent.iterdir():
        file.unlink()
    installed.settings.write_text(SETTINGS)
    installed.settings.chmod(0o640)
    if served_name(installed) != "old.example.org":
        installed.settings.write_text(SETTINGS.replace("old.", "other."))
        installed.magpie("setup", "old.example.org", "--yes")
    installed.settings.with_suffix(".yaml.bak").write_text(SETTINGS.replace("64", "128"))
    return installed


def served_name(machine: Machine) -> str:
    """The name that the running server puts into its links."""
    return machine.magpie("admin", "invite", "create").split("https://")[1].split("/")[0]


def state(machine: Machine) -> tuple[dict[Path, str], str]:
    """The files of /etc, and which process serves."""
    return digest(machine.folder / "etc"), (machine.folder / "run/magpie.pid").read_text()


def test_setup_with_a_wrong_argument_changes_nothing(machine: Machine) -> None:
    """Neither does a dry run. The server is not even restarted."""
    before, name = state(machine), "new.example.org"
    missing = ["--tls-certificate", "/etc/magpie/typo.pem", "--tls-key", "/etc/magpie/typo.key"]
    for words, status, complaint in [
        ([f"https://{name}"], 2, "a name alone"),
        ([name, "--email", "nobody"], 2, "expected somebody@"),
        ([name, "--behind-proxy", "--email", "ada@example.org"], 2, "choose one"),
        ([name, *missing[:2]], 2, "go together"),
        ([name, *missing], 1, "there is no file /etc/magpie/typo.pem"),
        ([name, "--dry-run"], 0, "loses the line publicUrl: https://old.example.org"),
    ]:
        assert complaint in machine.magpie("setup", *words, "--yes", status=status)
        assert state(machine) == before, words
    assert served_name(machine) == "old.example.org"


@pytest.mark.parametrize(
    ("content", "complaint"),
    [(b"\xff" + SETTINGS.encode(), "is no text"), (SETTINGS.encode()[:-43], "yaml: line")],
    ids=["no text", "cut off"],
)
def test_setup_refuses_damaged_settings(machine: Machine, content: bytes, complaint: str) -> None:
    """They stay for repair, as do their sound copy and the server that runs."""
    machine.settings.write_bytes(content)
    before = state(machine)
    assert complaint in machine.magpie(*MOVE, status=1)
    assert state(machine) == before and served_name(machine) == "old.example.org"


def test_setup_keeps_the_sound_copy_of_emptied_settings(machine: Machine) -> None:
    """An editor on a full disk leaves such a file."""
    copy = machine.settings.with_suffix(".yaml.bak")
    sound = copy.read_text()
    machine.settings.write_text("")
    machine.magpie(*MOVE)
    assert copy.read_text() == sound


@pytest.mark.slow
@pytest.mark.parametrize(
    "step", [1, 2, 3, 4, "before the stop", "before the start", "after the start"]
)
def test_setup_is_finished_after_a_kill(machine: Machine, folder: Path, step: int | str) -> None:
    """At each rename, and around the restart. Only the line that it announced is gone."""
    kill = killing(folder, step) if isinstance(step, int) else {"KILL_AT": step}
    said = machine.magpie(*MOVE, status=-signal.SIGKILL, **kill)
    [loss] = [line for line in said.splitlines() if "loses" in line]
    assert loss.endswith("publicUrl: https://old.example.org")
    wanted = SETTINGS.replace("old.", "new.")
    assert machine.settings.read_text() in (SETTINGS, wanted)
    machine.magpie(*MOVE)
    files = {file.name: file.read_text() for file in machine.settings.parent.iterdir()}
    assert files == {"magpie.yaml": wanted, "magpie.yaml.bak": SETTINGS}
    assert machine.settings.stat().st_mode & 0o777 == 0o640
    assert "ada" in machine.magpie("admin", "user", "list")
    assert served_name(machine) == "new.example.org"


# ---- keys and nodes ----


def operator_of(node: Node) -> Caller:
    """Calls with the token that a node has now."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())


def members(node: Node) -> dict[int, Any]:
    """The nodes that a node knows, by number."""
    return {each["node"]: each for each in node.read("/admin/nodes")["nodes"]}


def places(node: Node) -> dict[int, tuple[str, str, bool]]:
    """The addresses of those, and whether they are leaving."""
    return {n: (m["peer"], m["url"], m.get("leaving", False)) for n, m in members(node).items()}


def chat_with_file(nodes: list[Node]) -> tuple[Chat, bytes]:
    """A chat that all nodes have, and the bytes of its file."""
    chat, content = Chat(nodes[0].site), secrets.token_hex(100).encode()
    chat.write(nodes[0].site, content)
    wait_until(lambda: all(node.holds(content) for node in nodes), "each node has the file")
    for node in nodes:
        node.await_filled()
    return chat, content


def rot(node: Node, content: bytes) -> None:
    """Damages a node's copy of a file, unknown to the node."""
    [volume] = [volume for volume in node.volumes() if content in volume.read_bytes()]
    with volume.open("r+b") as file:
        file.seek(file.read().index(content))
        file.write(b"?")


def new_key(node: Node, kill: Kill | None = None) -> str:
    """Runs the command, and waits until the node has written the new token."""
    old = operator_of(node).token
    said = interrupt(node, kill, "new-key") if kill else admin(node, "new-key", "--yes")
    wait_until(lambda: operator_of(node).token != old, "the new token is written")
    return said


def sign_in_again(chat: Chat, node: Node) -> None:
    """Both people were signed out, and their passwords still work."""
    assert [each.status("GET", "/v1/me") for each in (chat.ada, chat.ben)] == [401, 401]
    chat.ada, chat.ben = chat.ada.device(node.site), chat.ben.device(node.site)


def lose(node: Node, witness: Node) -> tuple[Node, list[str]]:
    """Kills a node. Returns an empty one elsewhere, and the command that puts it in its place."""
    node.kill()
    wait_until(lambda: not members(witness)[node.number].get("connected"), "the node is missed")
    heir = Node(node.data.parent, node.number)
    heir.data, heir.log = node.data.with_name("heir"), node.data.with_name("heir.log")
    place = {"number": node.number, "peer": f"127.0.0.1:{heir.peer_port}", "url": heir.site.url}
    cluster = node.settings["cluster"]
    nodes = [place if each["number"] == node.number else each for each in cluster["nodes"]]
    own = {"data": str(heir.data), "listen": heir.settings["listen"]}
    heir.settings = node.settings | own | {"cluster": cluster | {"nodes": nodes}}
    options = ["--node", str(node.number), "--peer", str(place["peer"])]
    return heir, ["replace-node", *options, "--node-url", heir.site.url]


def test_a_wrong_argument_changes_no_key_and_no_node(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """Neither does a dry run, which counts."""
    first, second, third = start_nodes(backups="off").all
    chat = Chat(first.site)
    before = places(first), operator_of(first).token
    assert "2 accounts" in admin(first, "new-key", "--dry-run")
    admin(first, "new-key", "--node", "3", "--yes", status=2)
    (own_folder / "token").write_text("mistyped\n")
    wrong = ["--url", first.site.url, "--token-file", str(own_folder / "token")]
    magpie("admin", "new-key", "--yes", *wrong, status=1)

    assert "the nodes 1, 2, 3" in admin(first, "remove-node", "--node", "4", "--yes", status=1)
    assert "2 nodes" in admin(first, "remove-node", "--node", "3", "--dry-run")
    for number, port, complaint in [
        ("4", third.port, "the nodes 1, 2, 3"),
        ("3", third.port, "is alive"),
        ("3", second.peer_port, "is the address of node 2"),
    ]:
        words = ["--node", number, "--peer", f"127.0.0.1:{port}", "--node-url", third.site.url]
        assert complaint in admin(first, "replace-node", *words, "--yes", status=1)
    chat.check(third.site)

    _, replace = lose(third, first)
    assert "2 other nodes" in admin(first, *replace, "--dry-run")
    assert "HOST:PORT" in admin(first, *replace, "--peer", "127.0.0.1", "--yes", status=1)
    assert "no majority" in admin(first, "remove-node", "--node", "2", "--yes", status=1)
    assert (places(first), operator_of(first).token) == before


def test_the_token_can_be_read_while_the_key_changes(start_nodes: StartNodes) -> None:
    """The file is never missing or empty."""
    [node] = start_nodes(1, backups="off").all
    seen = set()
    with ThreadPoolExecutor() as pool:
        changes = pool.submit(lambda: [new_key(node) for _ in range(5)])
        while not changes.done():
            seen.add((node.data / "operator-token").read_text())
        changes.result()
    assert len(seen) > 1 and "" not in seen


def test_a_new_key_on_damaged_data_costs_no_message(start_nodes: StartNodes) -> None:
    """All are there once the table is sound again, and the old key does not come back with it."""
    [node] = start_nodes(1, backups="off").all
    chat = Chat(node.site)
    for _ in range(20):
        chat.write(node.site, padding=4_000)
    with damaged(node):
        assert chat.ben.status("GET", f"/v1/conversations/{chat.room}/entries?after=0") == 500
        assert "2 accounts" in new_key(node)
    sign_in_again(chat, node)
    chat.check(node.site)


@pytest.mark.parametrize("kill", Kill, ids=lambda kill: kill.name.lower())
def test_a_new_key_is_made_after_a_kill(start_nodes: StartNodes, kill: Kill) -> None:
    """Tokens, invitations and links go together. Passwords, messages and files stay."""
    [node] = start_nodes(1, backups="off").all
    chat, operator = Chat(node.site), operator_of(node)
    link = chat.ada.link(chat.room, chat.write(node.site, b"A file"))
    invitation = f"/v1/invites/{operator.invite()}"

    def working() -> list[bool]:
        asked = [chat.ada.call("GET", "/v1/me"), operator.call("GET", "/admin/users")]
        asked += [node.site.call("GET", path) for path in (link, invitation)]
        return [answer.status == 200 for answer in asked]

    is_done = kill is not Kill.COMMAND_BEFORE_REQUEST
    said = new_key(node, kill) if is_done else interrupt(node, kill, "new-key")
    assert "2 accounts" in said and "1 invitation" in said and "there is a new key" not in said
    assert working() == [not is_done] * 4
    assert "there is a new key" in new_key(node)
    assert working() == [False] * 4
    sign_in_again(chat, node)
    chat.check(node.site)


def test_removing_a_node_keeps_the_only_sound_copy(start_nodes: StartNodes) -> None:
    """The others' copies of a file are damaged. They fetch it before the removed node deletes it."""
    nodes = first, second, third = start_nodes(backups="off").all
    chat, content = chat_with_file(nodes)
    for node in (first, second):
        rot(node, content)
    admin(first, "remove-node", "--node", "3", "--yes")
    wait_until(lambda: 3 not in members(first), "node 3 is gone", 120)
    assert third.process and third.process.wait(60) == 0
    assert not third.holds(content)
    assert content in chat.check(first.site).values()


@pytest.mark.slow
@pytest.mark.parametrize("kill", [Kill.COMMAND_BEFORE_ANSWER, Kill.SERVER_BEFORE_ANSWER])
def test_a_node_is_removed_after_a_kill(start_nodes: StartNodes, kill: Kill) -> None:
    """The first run dies before its request, the second after it. The third says how it stands."""
    nodes = first, second, third = start_nodes(backups="off").all
    chat, _ = chat_with_file(nodes)
    before, remove = places(first), ["remove-node", "--node", "3"]
    said = interrupt(first, Kill.COMMAND_BEFORE_REQUEST, *remove)
    assert f"Node 3 at {third.site.url}" in said and places(first) == before
    interrupt(first, kill, *remove)
    said = admin(first, *remove, "--yes", status=1)
    assert "node 3 is still leaving" in said or "no node 3" in said
    del before[3]
    wait_until(lambda: places(first) == places(second) == before, "only node 3 is gone", 120)
    third.kill()
    chat.write(second.site)
    for node in (first, second):
        chat.check(node.site)


@pytest.mark.slow
def test_a_removed_node_that_starts_again_says_so(start_nodes: StartNodes) -> None:
    """It was killed while it left. It does not ask to be left running, and deletes nothing."""
    first, _, third = start_nodes(backups="off").all
    first.await_filled()
    admin(first, "remove-node", "--node", "3", "--yes")
    await_log(third, "is leaving the cluster")
    third.kill()
    wait_until(lambda: 3 not in members(first), "node 3 is gone", 120)
    third.log.write_text("")
    third.start()
    await_log(third, "was removed from the cluster: stop it")
    assert "let it run" not in third.log.read_text() and (third.data / "tree").exists()


def test_a_replaced_node_is_filled_from_the_sound_copy(start_nodes: StartNodes) -> None:
    """One of the two that are left has a damaged file. The lost node's directory is not touched."""
    nodes = first, second, third = start_nodes(backups="off").all
    chat, content = chat_with_file(nodes)
    heir, replace = lose(third, first)
    nodes.append(heir)
    rot(first, content)
    before = digest(third.data)
    admin(first, *replace, "--yes")
    heir.restart()
    wait_until(lambda: heir.holds(content), "the new node has the file", 120)
    chat.check(heir.site)
    assert second.holds(content) and digest(third.data) == before


@pytest.mark.slow
@pytest.mark.parametrize("kill", [Kill.COMMAND_BEFORE_ANSWER, Kill.SERVER_BEFORE_ANSWER])
def test_a_node_is_replaced_after_a_kill(start_nodes: StartNodes, kill: Kill) -> None:
    """The first run dies before its request, the second after it. Only the old addresses go."""
    nodes = first, second, third = start_nodes(backups="off").all
    chat, _ = chat_with_file(nodes)
    before = places(first)
    heir, replace = lose(third, first)
    nodes.append(heir)
    said = interrupt(first, Kill.COMMAND_BEFORE_REQUEST, *replace)
    assert f"no longer looked for at {before[3][0]}" in said and places(first) == before
    interrupt(first, kill, *replace)
    wanted = before | {3: (f"127.0.0.1:{heir.peer_port}", heir.site.url, False)}
    assert places(first) == wanted
    assert "node 3 is at" in admin(first, *replace, "--yes")
    heir.restart()
    await_voters(heir)
    assert [places(node) for node in (first, second, heir)] == [wanted] * 3
    chat.check(heir.site)
