"""A machine joins a server or a cluster with one command, and nobody else gets in."""

import base64
import ctypes
import json
import os
import re
import shutil
import socket
import ssl
import struct
import subprocess
import time
from contextlib import ExitStack

import pytest
from joiners import invite
from keeping import Chat, admin, await_log, back_up, files_in, grep, magpie
from machine import Machine, own_network
from people import Site
from ports import free_port
from servers import wait_until
from zones import meanwhile, send

OWN_KEY = "own-key.magpie"


def voters(node):
    return {tuple(sorted(shard["voters"])) for shard in node.ask("shards")}


def numbers(node):
    return [each["node"] for each in node.ask("nodes")]


@pytest.fixture
def network(own_folder):
    """Three machines with the package, each with one address in a network of their own."""
    if os.geteuid() != 0:
        pytest.skip("only root can connect this process to other network namespaces")
    prefix, machines = "198.18.0", []

    def ip(line, inside=None):
        enter = ["nsenter", f"--target={inside.process.pid}", "--net"] if inside else []
        subprocess.run([*enter, "ip", *line.split()], check=True)

    with own_network(), ExitStack() as stack:
        ip("link add switch up type bridge")
        ip(f"address add {prefix}.254/24 dev switch")
        for number in (1, 2, 3):
            machine = Machine(own_folder / f"machine-{number}")
            machines.append(machine)
            stack.callback(machine.stop)
            pid = machine.process.pid
            ip(f"link add wire{number} up master switch type veth peer eth0 netns {pid}")
            ip(f"address add {prefix}.{number}/24 dev eth0", machine)
            ip("link set eth0 up", machine)
            machine.site = Site(f"http://{prefix}.{number}:8080")
            (machine.folder / "etc/passwd").write_text("magpie:x:987:987::/:/bin/false\n")
            (machine.folder / "var/lib/magpie").mkdir()
            os.chown(machine.folder / "var/lib/magpie", 987, 987)
            machine.settings.write_text("data: /var/lib/magpie\nregistration: invite\nmemory: 64\n")
        yield machines


def test_four_commands_make_three_nodes_of_a_busy_server(network):
    first, second, third = network
    settings = "data: /var/lib/magpie\nlisten: :8080\nrateLimits: false\nregistration: open\n"
    first.settings.write_text(settings)
    first.run("/etc/init.d/magpie", "restart")
    log = first.folder / "var/log/magpie.log"
    wait_until(lambda: "ready http" in log.read_text(), "the single server serves")
    chat = Chat(first.site)
    for _ in range(20):
        chat.write(first.site, os.urandom(200_000))

    def write():
        send(chat, first, is_restarting=True)

    with meanwhile(write), meanwhile(write):
        for machine in (second, third):
            command = first.magpie("admin", "invite-node").splitlines()[-1].split()
            said = machine.magpie(*command[1:])
    assert "The nodes 1, 2, 3 vote" in said
    assert len(re.findall(r"magpie \S+ starts", log.read_text())) == 2
    key = (third.folder / "var/lib/magpie/keys/node.pem").stat()
    assert (key.st_uid, key.st_mode & 0o077) == (987, 0)
    assert "registration: open" in third.settings.read_text()

    for machine in network:
        words = ["serve", "--config", "/etc/magpie/magpie.yaml", "--data", "/var/lib/empty"]
        assert "invite-node --replace" in machine.magpie(*words, status=1)
        assert not (machine.folder / "var/lib/empty").exists()

    # The peer port speaks TLS, and ends a connection without a certificate.
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    host = third.site.url.split("//")[1].split(":")[0]
    stranger = context.wrap_socket(socket.create_connection((host, 9080), 10))
    with stranger, pytest.raises(ssl.SSLError, match="CERTIFICATE_REQUIRED"):
        stranger.recv(1)

    first.stop()
    for machine in (second, third):
        send(chat, machine)
        chat.check(machine.site)


@pytest.mark.slow
def test_a_second_node_gets_no_vote_so_an_abandoned_join_stops_nothing(joiners):
    first = joiners.server()
    chat = Chat(first.site)
    _, second = joiners.grow(first, 2)
    assert "votes as soon as one more node has joined" in second.log.read_text()
    assert "no vote yet" in admin(first, "status")
    chat.check(second.site)
    second.kill()

    third = joiners.machine(3)
    third.join(invite(first)[0])
    third.kill()
    first.restart()
    assert voters(first) == {(1,)}
    chat.write(first.site, b"A file needs no other node either.")
    assert "run its 'magpie join' again, or remove it" in admin(first, "plan")
    for number in ("2", "3"):
        admin(first, "remove-node", "--node", number, "--yes")
        wait_until(lambda gone=int(number): gone not in numbers(first), "the node is gone", 60)
    chat.check(first.site)


def test_the_first_node_can_be_lost_and_replaced_and_stays_out(joiners):
    first, second, third = joiners.grow(joiners.server())
    chat = Chat(first.site)
    chat.write(first.site, b"One for sorrow")
    assert "node 1 is alive" in magpie(
        "admin", "invite-node", "--data", second.data, "--replace", "1", status=1
    )
    first.kill()
    send(chat, second)
    wait_until(lambda: not second.ask("nodes")[0]["connected"], "node 1 is missed")
    heir = joiners.machine(1)
    heir.join(invite(second, "--replace", "1")[0])
    assert "The nodes 1, 2, 3 vote" in heir.log.read_text()

    # All three come back by their rosters alone, and the former node 1 does not.
    for node in (heir, second, third):
        node.kill()
    for node in (first, heir, third):
        node.start()
    for node in (heir, third):
        node.await_ready()
    await_log(first, "does not have that node's key")
    send(chat, heir)
    chat.check(heir.site)
    assert first.site.call("GET", "/readyz").status == 503


@pytest.mark.slow
def test_a_removed_node_neither_connects_nor_lets_another_in(joiners):
    first, _, _, fourth = joiners.grow(joiners.server(), 4)
    command, _ = invite(fourth)
    fourth.stop()
    admin(first, "remove-node", "--node", "4", "--yes")
    wait_until(lambda: numbers(first) == [1, 2, 3], "node 4 is gone", 60)
    fourth.start()
    await_log(fourth, "was removed from the cluster")
    assert "recover" not in fourth.admin("status").stdout
    stranger = joiners.machine(5)
    stranger.refusal(command)
    assert "not the node that made" in stranger.refusal([command[0], first.peer, command[2]])
    assert numbers(first) == [1, 2, 3]

    # The operator's token makes a record, but no code, and reads no key letter by letter.
    answer = first.operator.call("POST", "/admin/node-invites?lifeMs=60000")
    assert set(answer.json()["invitations"][0]) == {"name", "issuer", "expiresAtMs"}
    found = first.operator.call("POST", "/admin/erasure/search", b"BEGIN PRIVATE KEY")
    assert found.status == 200 and "node.pem" not in found.body.decode()


def test_no_private_key_enters_rows_or_backups(joiners):
    first, second = joiners.grow(joiners.server(), 2)
    admin(first, "flush")
    back_up(first, joiners.folder / "backup")
    magpie("restore", "--from", joiners.folder / "backup", "--data", joiners.folder / "restored")
    for node in (first, second):
        file = node.data / "keys/node.pem"
        assert grep(file.read_text().splitlines()[-3], joiners.folder) == [str(file)]
    file = first.data / "keys/invitations"
    assert grep(file.read_text(), joiners.folder) == [str(file)]


def own_key(machine):
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(machine.data / "keys/node.pem")
    return context


def ask(peer, machine, question):
    """What a node answers to a question of JoinMessages.swift."""
    body = json.dumps(question).encode()
    greeting = b"MAGPIEPL" + struct.pack("<HBBH", 2, 4, 0, len(body)) + body
    checksum = ctypes.CDLL("libxxhash.so.0").XXH3_64bits(greeting, ctypes.c_size_t(len(greeting)))
    host, port = peer.split(":")
    plain = socket.create_connection((host, int(port)), 10)
    with own_key(machine).wrap_socket(plain, server_hostname=OWN_KEY) as line:
        line.sendall(greeting + struct.pack("<i", checksum))
        return json.loads(line.makefile("rb").read())


@pytest.mark.slow
def test_bad_joins_get_a_remedy_and_change_nothing(joiners):
    first = joiners.server()
    used, used_name = invite(first, "--peer", first.peer)
    second, machine = joiners.machine(2), joiners.machine(3)
    second.join(used)
    expired, _ = invite(first, "--expires", "1s")
    ends = time.monotonic() + 1
    revoked, name = invite(first)
    admin(first, "invite-node", "--revoke", name.upper())
    good, _ = invite(first)
    word, address, code = good
    wait_until(lambda: time.monotonic() > ends, "an invitation has expired")
    before = (admin(first, "invite-node", "--list"), numbers(first))
    assert re.search(rf"{used_name} .* used by node 2", before[0])

    typo = code[:40] + ("A" if code[40] != "A" else "B") + code[41:]
    for command, more, words in [
        (used, [], "was used by node 2: get another"),
        (expired, [], "has expired: get another"),
        (revoked, [], "was revoked"),
        ([word, address, typo], [], "mistyped or cut off"),
        ([word, address, code[:-1]], [], "mistyped or cut off"),
        ([word, f"127.0.0.1:{free_port()}", code], [], "no node answers at"),
        ([word, second.peer, code], [], "is not the node that made this invitation"),
        ([word, f"127.0.0.1:{first.port}", code], [], "is not the node that made this invitation"),
        (good, ["--peer", second.peer], "Choose another port with --peer"),
        (
            good,
            ["--peer", f"nowhere.invalid:{free_port()}", "--listen", f":{machine.port}"],
            "cannot reach this machine at",
        ),
        (good, ["--listen", f"127.0.0.1:{first.port}"], "is in use"),
        (good, ["--listen", machine.peer], "is in use"),
        (good, ["--zone", "EU"], "lower-case"),
    ]:
        assert words in machine.refusal(command, *more), (command, more)
        assert not machine.data.exists()
    assert "install the same here" in ask(first.peer, second, {"release": "9.9.9"})["refusal"]
    raw = base64.urlsafe_b64decode(code)
    guess = {
        "release": magpie("--version").strip(),
        "isTrial": False,
        "invitation": int.from_bytes(raw[33:37], "little"),
        "proof": base64.b64encode(bytes(16)).decode(),
        "peer": machine.peer,
        "url": machine.site.url,
    }
    assert "was revoked" in ask(first.peer, second, guess)["refusal"]
    machine.data.mkdir()
    (machine.data / "notes.txt").write_text("Mine")
    assert "is not empty" in machine.refusal(good)
    assert files_in(machine.data) == {machine.data / "notes.txt": b"Mine"}
    assert (admin(first, "invite-node", "--list"), numbers(first)) == before

    # The good invitation has outlived all that, and a line break in its code.
    (machine.data / "notes.txt").unlink()
    machine.join([word, address, code[:30], code[30:]])
    log = first.log.read_text()
    for line in ("operator: invite a node", f"operator: revoke the node invitation {name}"):
        assert line in log
    assert re.search(rf"join with the node invitation {used_name} .*node=2", log)
    assert f"refused: join with the node invitation {used_name}" in log


@pytest.mark.slow
@pytest.mark.parametrize("left", ["keys", "magpie.yaml", "ROSTER", "everything"])
def test_a_join_that_was_killed_is_run_again(joiners, left):
    first = joiners.server()
    chat, second = Chat(first.site), joiners.machine(2)
    command, _ = invite(first, "--peer", first.peer)
    second.join(command)
    second.kill()
    # These are written in this order, after the cluster has listed the node.
    order = ["keys", "magpie.yaml", "ROSTER"]
    if left in order:
        for path in second.data.iterdir():
            if path.name not in order[: order.index(left) + 1]:
                shutil.rmtree(path) if path.is_dir() else path.unlink()
    second.log.unlink()
    second.join(command)
    assert numbers(first) == [1, 2]
    chat.check(second.site)


def test_two_machines_join_at_once_and_take_the_servers_rules_over(joiners):
    first = joiners.server(registration="closed", fileLimit=7, origins=["https://example.org"])
    commands = [invite(first, "--peer", first.peer)[0] for _ in range(2)]
    machines = [joiners.machine(0), joiners.machine(0)]
    for machine, command in zip(machines, commands, strict=True):
        machine.begin_join(command)
    wait_until(lambda: voters(first) == {(1, 2, 3)}, "all vote", 60)
    for machine in machines:
        machine.await_ready()
        assert machine.site.register().status == 403
        shown = magpie("config", "print", "--data", machine.data)
        assert re.search(r"fileLimit +7 ", shown)
        assert re.search(r"origins +https://example.org ", shown)


@pytest.mark.slow
def test_a_machine_joins_a_cluster_that_was_set_up_by_hand(joiners, zones):
    nodes = [zones.enlist(number) for number in (1, 2, 3)]
    tls = zones.folder / "tls"
    magpie("certificates", "--cluster", "test", "--out", tls, "--nodes", "3")
    (tls / "ca.key").unlink()
    for node in nodes:
        own = tls / f"node-{node.number}"
        files = {"ca": f"{tls}/ca.pem", "certificate": f"{own}.pem", "key": f"{own}.key"}
        node.settings["cluster"]["tls"] = files
    zones.start()
    chat, fourth, fifth = Chat(nodes[0].site), joiners.machine(4), joiners.machine(5)
    fourth.join(invite(nodes[1])[0])
    fifth.join(invite(fourth)[0])
    assert voters(fifth) == {(1, 2, 3, 4, 5)}

    # A key of one's own earns a TLS session that must not pass for one with a certificate.
    context = own_key(fifth)
    place = ("127.0.0.1", nodes[0].peer_port)
    with context.wrap_socket(socket.create_connection(place), server_hostname=OWN_KEY) as line:
        line.sendall(b"?")
        line.recv(1)
        session = line.session
    assert session.has_ticket
    with context.wrap_socket(socket.create_connection(place), session=session) as line:
        assert not line.session_reused

    # Node 3's file names neither of the two that it now needs for a majority.
    for node in (*nodes, fourth, fifth):
        node.kill()
    for node in (nodes[2], fourth, fifth):
        node.start()
    nodes[2].await_ready()
    send(chat, nodes[2])
    chat.check(nodes[2].site)


def test_a_cluster_without_tls_invites_nobody(zones):
    first = zones.found(3)[0]
    assert "has no TLS" in magpie("admin", "invite-node", "--data", first.data, status=1)


@pytest.mark.slow
def test_joined_nodes_move_all_at_once(joiners):
    nodes = joiners.grow(joiners.server())
    chat = Chat(nodes[0].site)
    for node in nodes:
        node.stop()
        node.peer = f"127.0.0.1:{free_port()}"
    for node in nodes:
        node.start(*(word for n in nodes for word in ("--moved-node", f"{n.number}={n.peer}")))
    for node in nodes:
        node.await_ready()
    for node in nodes:
        node.await_acquainted()
        admin(node, "replace-node", *node.addresses)
    for node in nodes:
        wait_until(
            lambda n=node: all(m.peer.encode() in (n.data / "ROSTER").read_bytes() for m in nodes),
            "the roster has the new addresses",
        )
        node.kill()
    for node in nodes:
        node.start()
    nodes[0].await_ready()
    chat.check(nodes[0].site)


@pytest.mark.slow
def test_the_second_of_two_nodes_is_recovered_and_grows_again(joiners):
    first, second = joiners.grow(joiners.server(), 2)
    chat = Chat(first.site)
    chat.write(first.site, b"Three for a funeral")
    chat.check(second.site)
    second.await_filled()
    first.kill()
    second.stop()
    magpie("recover", "--data", second.data, "--yes")
    second.start()
    second.await_ready()
    chat.write(second.site, b"Four for a birth")
    # Each of the two is a majority by itself.
    first.start()
    for node in (first, second):
        await_log(node, "run another cluster")
        # A node logs its reason just before it stops serving.
        wait_until(lambda n=node: n.site.call("GET", "/readyz").status == 503, "it serves nobody")
    first.kill()
    second.await_ready()
    second.await_filled()
    admin(second, "remove-node", "--node", "1", "--yes")
    wait_until(lambda: numbers(second) == [2], "node 1 is gone", 60)
    third = joiners.machine(3)
    third.join(invite(second)[0])
    chat.check(third.site)


@pytest.mark.slow
def test_a_recovered_node_waits_beside_its_old_cluster_and_takes_survivors_back(joiners):
    first, second, third = joiners.grow(joiners.server())
    chat = Chat(first.site)
    chat.check(third.site)
    third.stop()
    magpie("recover", "--data", third.data, "--yes")
    third.start()
    await_log(third, "run another cluster")
    assert third.site.call("GET", "/readyz").status == 503

    first.kill()
    second.stop()
    magpie("recover", "--data", second.data, "--join", "--yes")
    second.start()
    for node in (second, third):
        node.await_ready()
    heir = joiners.machine(1)
    heir.join(invite(third, "--replace", "1")[0])
    wait_until(lambda: voters(third) == {(1, 2, 3)}, "all vote again")
    chat.check(heir.site)


@pytest.mark.slow
def test_a_spread_cluster_counts_on_a_new_node_only_once_it_runs(joiners):
    nodes = joiners.grow(joiners.server(shards=4))
    admin(nodes[0], "placement", "set", "--replicas", "3")
    wait_until(lambda: nodes[0].plan()["files"], "the files are spread", 60)
    chat, fourth = Chat(nodes[0].site), joiners.machine(4)
    command, _ = invite(nodes[0])
    # The cluster admits it, and then it cannot write its settings.
    fourth.refusal(command, "--config", "/proc/magpie.yaml")
    assert numbers(nodes[0]) == [1, 2, 3, 4]
    nodes[2].kill()
    send(chat, nodes[0])
    chat.write(nodes[0].site, b"Two of three nodes are enough.")

    nodes[2].start()
    fourth.join(command)
    nodes[2].await_ready()
    wait_until(
        lambda: any(4 in share["nodes"] for share in nodes[0].plan()["files"]),
        "the new node has a share",
        120,
    )
    chat.check(fourth.site)


@pytest.mark.slow
def test_one_joined_node_moves(joiners):
    first, second, third = joiners.grow(joiners.server())
    third.stop()
    third.peer = f"127.0.0.1:{free_port()}"
    wait_until(lambda: not first.ask("nodes")[2]["connected"], "node 3 is missed")
    admin(first, "replace-node", *third.addresses)
    third.start("--moved-node", f"3={third.peer}")
    third.await_ready()
    wait_until(lambda: second.admin("status", "--check").returncode == 0, "all is well")
