"""Commands, guards and plans go by the copies and votes that exist, and say what is the case."""

import os
import re
import shutil
import uuid

import pytest
from keeping import Chat, access, admin, await_log, begin, hasten
from nodes import Nodes
from people import PASSWORD, Site
from rooms import Member
from servers import wait_until
from sharding import found, group_in, split, spread


def lone_shard(nodes, shards):
    """A shard of conversations, and two of its voters without which the others go on."""
    numbers = {each["shard"] for each in shards}
    everywhere = [each for each in nodes[0].ask("shards") if each["shard"] not in numbers]
    for shard in shards:
        for survivor in shard["voters"]:
            lost = set(shard["voters"]) - {survivor}
            if all(
                2 * len(set(each["voters"]) - lost) > len(each["voters"]) for each in everywhere
            ):
                return shard, [nodes[number - 1] for number in sorted(lost)]
    raise AssertionError(admin(nodes[0], "shards"))


@pytest.fixture
def outage(zones):
    """Six nodes without learners, a user's message in a shard, and that shard without majority."""
    nodes = found(zones, 6, shards=4)
    shard, lost = lone_shard(nodes, spread(nodes))
    asked = next(node for node in nodes if node.number not in shard["voters"])
    ada, ben = Member(asked.site), Member(asked.site)
    ada.say(group_in(shard, ben, ada, "Cellar"), "magpie below")
    wait_until(lambda: len(ben.hits("below")) == 1, "the message is found")
    for node in lost:
        node.kill()
    wait_until(lambda: asked.metric("magpie_shards_down")[0] > 0, "the shard is down")
    return shard, lost, asked, ada, ben


@pytest.mark.slow
def test_a_deletion_that_took_effect_is_not_called_refused(zones, outage):
    _, _, asked, ada, ben = outage
    assert ada.status("DELETE", "/v1/me", {"password": PASSWORD, "eraseMessages": True}) == 202
    assert ada.status("GET", "/v1/me") == 401
    assert "refused:" not in asked.log.read_text()
    zones.start()
    wait_until(lambda: not ben.hits("below"), "the message is erased", 60)


def test_a_rate_limit_amid_the_changes_of_a_group_is_no_refusal(serve):
    ada = Member(Site(serve().url))
    path = f"/v1/conversations/{ada.group()}"

    def is_cut_short():
        before, word = ada.get(path)["title"], uuid.uuid4().hex
        status = ada.status("PATCH", path, {"title": word, "description": word})
        assert (status == 429) == (ada.get(path)["title"] == before), status
        return status == 504

    ada.change("PATCH", path, {"title": "Birds"})
    wait_until(is_cut_short, "the limit falls between title and description", 60)


def test_a_repeat_gives_a_new_group_the_retention_that_a_rate_limit_held_back(serve):
    ada = Member(Site(serve().url))
    week = {"text": {"seconds": 7 * 86_400}}
    body = {"kind": "GROUP", "retention": week}

    def is_cut_short():
        body["cid"] = str(uuid.uuid4())
        return ada.status("POST", "/v1/conversations", body) == 504

    def repeat():
        answers = []

        def is_taken():
            answers.append(ada.call("POST", "/v1/conversations", body))
            return answers[-1].status == 200

        wait_until(is_taken, "the repeat is taken")
        return answers[-1].json()

    wait_until(is_cut_short, "the limit falls between the group and its retention", 60)
    group = repeat()
    assert group["retention"] == week
    path = f"/v1/conversations/{group['id']}"
    wait_until(lambda: ada.status("PATCH", path, {"retention": {}}) == 200, "it is lifted")
    assert not repeat().get("retention")


@pytest.mark.slow
def test_splits_and_backups_name_the_shard_that_is_down(outage, own_folder):
    shard, _, asked, _, _ = outage
    middle = sum(shard["slots"]) // 2
    assert re.search(r"Shard \d+ is down", split(asked, shard["shard"], middle, status=1))
    assert "is down" in admin(asked, "status", "--check", status=1)
    with begin("backup", "--out", own_folder / "place", *access(asked)) as backup:
        said = next(line for line in backup.stdout if "shard" in line)
        backup.kill()
    assert "trying again for a minute: no node of shard" in said


@pytest.mark.slow
def test_lost_votes_are_named_with_the_remedy(outage):
    shard, lost, asked, _, _ = outage
    for node in lost:
        shutil.rmtree(node.data)
        node.start()
    votes = f"Its votes on the nodes {lost[0].number}, {lost[1].number} are lost"
    wait_until(lambda: votes in asked.admin("status").stdout, "status names the votes", 90)
    for command, status in (("status", 1), ("server", 0), ("plan", 0)):
        said = " ".join(admin(asked, command, status=status).split())
        assert votes in said and "magpie recover" in said, said
    plan = asked.plan()
    assert not plan["survives"]
    fetch = f"fetches the rows of shard {shard['shard']}"
    assert not any(step["action"].endswith(fetch) for step in plan["steps"])


def with_spread_files(zones, count, megabytes):
    nodes = found(zones, count, shards=4)
    spread(nodes)
    chat = Chat(nodes[0].site)
    for number in range(megabytes):
        chat.write(nodes[number % count].site, os.urandom(1_000_000))
    return nodes, chat


@pytest.mark.slow
def test_no_node_is_removed_while_it_may_have_the_only_copies(zones):
    nodes, _ = with_spread_files(zones, 6, 120)
    options = ["--replicas", "all", "--learners", "on", "--move-rate", "1"]
    admin(nodes[0], "placement", "set", *options)
    wait_until(
        lambda: all(node.media()["missingFiles"] > 20 for node in nodes), "all nodes lack files"
    )
    nodes[5].kill()
    said = admin(nodes[0], "remove-node", "--node", "6", "--yes", status=1)
    assert "Copies stay on 0 nodes" in said and "may have the only copy" in said, said


@pytest.mark.slow
def test_a_removal_can_be_taken_back(zones):
    nodes, chat = with_spread_files(zones, 4, 40)
    assert "is not leaving" in admin(nodes[0], "remove-node", "--node", "4", "--cancel", status=1)
    admin(nodes[0], "placement", "set", "--move-rate", "1")
    admin(nodes[0], "remove-node", "--node", "4", "--yes")
    await_log(nodes[3], "is leaving the cluster")
    nodes[2].kill()
    wait_until(
        lambda: nodes[0].admin("remove-node", "--node", "4", "--cancel").returncode == 0,
        "the removal is taken back",
    )
    nodes[3].await_ready()
    wait_until(lambda: not nodes[0].metric("magpie_shards_down")[0], "all shards are up")
    chat.check(nodes[3].site)


@pytest.mark.slow
def test_one_node_backs_up_a_cluster_whose_files_are_spread(own_folder):
    cluster = Nodes(own_folder, 4)
    first, second, *rest = cluster.all

    def backups(node):
        return len(re.findall(r"backup \S+ is complete", node.log.read_text()))

    def leaves(node, keeper):
        return f"the nightly backup is left to node {keeper}" in node.log.read_text()

    try:
        cluster.start()
        Chat(first.site)
        admin(first, "placement", "set", "--replicas", "3")
        for node in cluster.all:
            wait_until(lambda node=node: "on nodes" in admin(node, "plan"), "files are spread", 60)
        cluster.leap(24 * 60)
        hasten(
            cluster,
            lambda: backups(first) > 0 and all(leaves(node, 1) for node in [second, *rest]),
            "the first node backs up for all",
        )
        first.kill()
        cluster.leap(24 * 60)
        hasten(
            cluster,
            lambda: backups(second) > 0 and all(leaves(node, 2) for node in rest),
            "the second node takes over",
        )
        assert not any(map(backups, rest))
    finally:
        cluster.stop()


@pytest.mark.slow
def test_a_cluster_shrinks_to_one_node_and_grows_again_as_the_manual_says(zones):
    first, *others = found(zones, 3)
    chat = Chat(first.site)
    for node in others:
        number = str(node.number)
        wait_until(
            lambda number=number: (
                first.admin("remove-node", "--node", number, "--yes").returncode == 0
            ),
            "the removal is accepted",
        )
        wait_until(
            lambda node=node: node.number not in [each["node"] for each in first.ask("nodes")],
            "the node is gone",
            90,
        )
        node.kill()
    zones.delist(*others)
    first.stop()
    del first.settings["cluster"]
    zones.start()
    chat.write(first.site)

    new = [zones.enlist(number) for number in (2, 3)]
    first.stop()
    first.start()
    first.await_ready()
    for node in new:
        node.start()
        admin(first, "add-node", *node.addresses)
    zones.start()
    assert zones.settle() == [1, 2, 3]
    chat.check(new[1].site)
