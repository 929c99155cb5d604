"""What one node's settings say holds for the cluster, and any majority of its voters serves."""

import json
import shutil
import signal
import subprocess
from contextlib import closing

import pytest
from joiners import invite
from json_socket import JSONSocket
from keeping import MB, Chat, admin, await_log, magpie
from people import PASSWORD, Site
from ports import free_port
from provider import CLIENT, SECRET, Provider
from provider_visits import await_checks, await_signed_out, sign_in
from rooms import Member
from servers import BINARIES, wait_until
from zones import send


def voters(node):
    return {tuple(sorted(shard["voters"])) for shard in node.ask("shards")}


@pytest.mark.slow
def test_the_strictest_rules_hold_on_all_nodes_and_differences_are_named(joiners):
    first, second, third = joiners.grow(joiners.server())
    assert "differs" not in admin(second, "status")
    ada = Member(second.site)
    first.settings["registration"] = "closed"
    first.data.with_suffix(".json").write_text(json.dumps(first.settings))
    first.process.send_signal(signal.SIGHUP)
    await_log(first, "settings read again")
    assert [node.site.register().status for node in (first, second, third)] == [403] * 3
    difference = "registration differs: closed on node 1; open on the nodes 2, 3"
    assert difference in admin(third, "status") and difference in admin(third, "server")

    first.settings |= {"fileLimit": 1, "userQuota": 5, "deviceDays": 2, "rateLimits": True}
    first.restart()
    # The rules outlast their node's absence, and the restart of another.
    first.kill()
    second.restart()
    assert second.site.register().status == 403
    assert ada.call("POST", "/v1/media", bytes(2 * MB)).status == 413
    assert int(ada.get("/v1/me")["usage"]["quotaBytes"]) == 5 * MB
    now = int(second.site.call("GET", "/status").json()["serverTimeMs"])
    assert int(ada.device(second.site).session["expiresAtMs"]) - now < 3 * 86_400_000
    assert 429 in {second.site.sign_in(ada.name, PASSWORD + "x").status for _ in range(20)}

    admin(second, "remove-node", "--node", "1", "--yes")
    wait_until(lambda: second.site.register().status == 201, "the rules leave with their node", 60)


def test_a_new_node_takes_over_that_backups_are_off(joiners):
    first, second = joiners.server(), joiners.machine(2)
    options = second.options()[:-2]
    second.options = lambda: options
    second.join(invite(first, "--peer", first.peer)[0])
    assert "nightly backups are off" in second.operator.call("POST", "/admin/backups").body.decode()
    assert "where --data alone would begin an empty server" in second.log.read_text()


def test_a_node_without_the_provider_signs_nobody_out(start_nodes):
    with closing(Provider()) as provider:
        nodes = start_nodes(begin=False, shards=1, backups="off", oidcCheckSeconds=1)
        first, second, third = nodes.all
        for node in (first, third):
            node.settings |= {
                "oidcIssuer": provider.url,
                "oidcClientId": CLIENT,
                "oidcClientSecret": SECRET,
            }
        third.settings["oidcRequire"] = ["groups=choir"]
        nodes.start()
        account = provider.add()
        person = sign_in([first.site] * 3, account)
        for leader in (second, third):
            admin(first, "transfer", "--shard", "1", "--node", str(leader.number))
            wait_until(lambda n=leader: shard_leader(first) == n.number, "the shard has moved")
            await_checks(account)
            assert person.status("GET", "/v1/me") == 200
        assert "oidcIssuer differs" in admin(first, "status")
        account.closed = True
        await_signed_out(person)


def shard_leader(node):
    return node.site.call("GET", "/status").json()["shards"][1].get("leader")


@pytest.mark.slow
def test_newcomers_get_no_vote_while_a_voter_has_not_heard_of_them(joiners):
    first, second, third = joiners.grow(joiners.server())
    chat = Chat(first.site)
    third.stop()
    newcomers = [joiners.machine(4), joiners.machine(5)]
    for node in newcomers:
        node.begin_join(invite(first)[0])
        await_log(node, "node 3 is away")
    assert voters(first) == {(1, 2, 3)}
    for node in (first, second):
        node.kill()
    third.start()
    wait_until(lambda: "no majority" in third.admin("status").stdout, "node 3 tells what it lacks")
    assert "recover" not in third.admin("status").stdout + admin(third, "plan")

    first.restart()
    second.restart()
    wait_until(lambda: voters(third) == {(1, 2, 3, 4, 5)}, "all vote", 60)
    for node in (first, second, third):
        node.kill()
    third.restart()
    send(chat, third)


def test_added_nodes_serve_with_a_voter_that_crashed_and_whose_file_lacks_them(zones):
    for number in (1, 2, 3):
        zones.enlist(number)
    zones.start()
    first, second, third = zones.nodes
    chat, listed = Chat(first.site), dict(third.settings["cluster"])
    for number in (4, 5):
        node = zones.enlist(number)
        node.start()
        admin(first, "add-node", *node.addresses)
    wait_until(lambda: voters(third) == {(1, 2, 3, 4, 5)}, "all vote", 60)
    for node in (first, second, third):
        node.kill()
    third.settings["cluster"] = listed
    third.restart()
    send(chat, third)


def test_a_new_cluster_that_loses_a_node_at_once_serves_everything(start_nodes):
    nodes = start_nodes(begin=False, backups="off")
    first, second, third = nodes.all
    for node in nodes.all:
        node.start()
    for node in (second, third):
        superblock = node.data / "SUPERBLOCK"
        wait_until(lambda f=superblock: f.exists() and f.read_bytes()[14] == 1, "it is formed")
    first.kill()
    second.restart()
    ada = Member(second.site)
    room = ada.group()
    reply = {"text": "in a thread", "thread": ada.say(room, "a root")}
    ada.change("POST", f"/v1/conversations/{room}/entries", reply)


@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        ({"regstration": "closed"}, "regstration"),
        ({"tlsCertificate": "/no/chat.pem", "tlsKey": "/no/chat.key"}, "/no/chat.pem"),
        ({"listen": "192.0.2.1:8080"}, "192.0.2.1:8080"),
    ],
)
def test_a_server_that_would_not_start_does_not_restart(joiners, mistake, words):
    first = joiners.server()
    first.data.with_suffix(".json").write_text(json.dumps(first.settings | mistake))
    said = magpie("admin", "invite-node", "--data", first.data, "--peer", first.peer, status=1)
    assert words in said and "nothing was changed" in said
    assert first.site.register().status == 201 and not (first.data / "ROSTER").exists()


def test_a_changed_address_reaches_clients(joiners):
    first = joiners.server()
    ada = Member(first.site)
    command, _ = invite(first, "--peer", first.peer)
    first.kill()
    first.port = free_port()
    first.site = ada.site = Site(f"http://127.0.0.1:{first.port}")
    first.settings["listen"] = f"127.0.0.1:{first.port}"
    first.restart()
    wait_until(lambda: f":{first.port}/" in ada.get("/v1/me")["websocketUrl"], "the new port")

    second = joiners.machine(2)
    second.join(command)
    second.kill()
    second.start("--public-url", "http://chat2.example.org")
    second.await_ready()
    wait_until(lambda: "chat2.example.org" in str(ada.get("/v1/me")["nodes"]), "the new URL")


def test_a_changed_address_reaches_the_clients_of_a_hand_made_cluster(zones):
    first, second, _ = zones.found(3)
    ada, cluster = Member(first.site), json.loads(json.dumps(second.settings["cluster"]))
    cluster["nodes"][1]["url"] = "http://chat2.example.org"
    second.settings["cluster"] = cluster
    second.restart()
    wait_until(lambda: "chat2.example.org" in str(ada.get("/v1/me")["nodes"]), "the new URL")


def test_a_url_that_the_operator_has_given_outlasts_a_restart(joiners):
    first = joiners.server()
    invite(first, "--peer", first.peer, "--node-url", "http://proxy.example.org")
    first.restart()
    await_log(first, "clients are sent to http://proxy.example.org")
    assert first.ask("nodes")[0]["url"] == "http://proxy.example.org"


@pytest.mark.slow
def test_a_server_moves_by_a_join_and_a_removal(joiners):
    first = joiners.server()
    chat = Chat(first.site)
    chat.write(first.site, b"A file moves too.")
    _, second = joiners.grow(first, 2)
    wait_until(lambda: first.ask("nodes")[1].get("hasAllFiles"), "node 1 knows of the files")
    admin(first, "remove-node", "--node", "1", "--yes")
    assert first.process.wait(60) == 0
    assert not (first.data / "tree").exists()
    second.restart()
    wait_until(lambda: voters(second) == {(2,)}, "node 2 votes alone")
    send(chat, second)
    chat.check(second.site)


def test_a_lost_roster_and_another_server_are_named(joiners):
    first, second = joiners.grow(joiners.server(), 2)
    first.stop()
    (first.data / "ROSTER").unlink()
    first.start()
    assert first.process.wait(60) == 1
    assert "has lost its file ROSTER" in first.log.read_text()

    shutil.rmtree(first.data)
    first.restart()
    invite(first, "--peer", first.peer)
    await_log(second, "another server runs there")
    assert "BoringSSL" not in second.log.read_text()


def test_the_65th_socket_is_told_the_limit(site):
    ada = Member(site)
    sockets = [ada.connect() for _ in range(64)]
    with closing(JSONSocket(site.socket_url, None)) as last:
        last.send(json.dumps({"id": "1", "auth": {"token": ada.token}}))
        frames = [json.loads(last.receive(10))]
        while "closing" not in frames[-1]:
            frames.append(json.loads(last.receive(10)))
    for live in sockets:
        live.close()
    assert "64 sockets" in frames[-2]["error"]["detail"] and frames[-1]["closing"]["code"] == 4006


@pytest.mark.parametrize("limit", [f"--as={512 * MB}", f"--as={1024 * MB}", f"--data={400 * MB}"])
def test_a_server_says_that_it_lacks_memory(own_folder, limit):
    words = ["serve", "--data", own_folder / "data", "--memory", "64", "--listen", "127.0.0.1:0"]
    done = subprocess.run(
        ["prlimit", limit, BINARIES / "magpie", *words],
        capture_output=True,
        text=True,
        timeout=30,
        check=False,
    )
    assert done.returncode == 1 and "lacks memory" in done.stderr


def test_a_removal_that_needs_an_unknown_heir_is_refused_until_the_lost_voter_goes(zones):
    for number in (1, 2, 3):
        zones.enlist(number)
    zones.start()
    first, _, third = zones.nodes
    third.kill()
    fourth = zones.enlist(4)
    fourth.start()
    admin(first, "add-node", *fourth.addresses)
    fourth.await_ready()
    assert "waits until node 3 is back or gone" in admin(first, "plan")
    assert "remove node 3 first" in admin(first, "remove-node", "--node", "2", "--yes", status=1)
    wait_until(
        lambda: first.admin("remove-node", "--node", "3", "--yes").returncode == 0, "removal"
    )
    wait_until(lambda: voters(first) == {(1, 2, 4)}, "node 4 votes", 60)
