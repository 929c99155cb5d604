"""Nothing in a copy of a node's directory opens anything after a removal, or after `new-key`."""

import base64
import hashlib
import hmac
import os
import shutil
import struct
import time
import uuid
from pathlib import Path

import pytest
from joiners import JoinedNode, invite
from keeping import Chat, admin, await_log, back_up, entries, grep, restored
from push_service import PushService
from servers import wait_until
from zones import send


def seal(key: bytes, body: bytes) -> str:
    mac = hmac.digest(key, body, hashlib.sha256)[:16]
    return base64.urlsafe_b64encode(body + mac).decode().rstrip("=")


class Loot:
    """A copy of a node's directory, and all that it lets a thief show."""

    def __init__(self, node: JoinedNode, chat: Chat, folder: Path) -> None:
        self.node = node
        self.code = node.operator.change("POST", "/admin/invites", {})["code"]
        self.command, _ = invite(node)
        chat.write(node.site, b"A file with a link")
        self.link = entries(chat.ada, chat.room)[-1]["message"]["media"][0]["url"]
        node.stop()
        self.data = shutil.copytree(
            node.data, folder / "loot", ignore=shutil.ignore_patterns("ballast*")
        )
        node.restart()
        self.token = (self.data / "operator-token").read_text().strip()
        key = (self.data / "SUPERBLOCK").read_bytes()[48:80]
        ids = uuid.UUID(chat.ada.id).bytes + uuid.UUID(chat.ada.session["device"]).bytes
        claim = ids + struct.pack("<Q", int(time.time() + 3_600) * 1_000)
        self.forged = [seal(key, b"\1" + claim), "mgp_" + seal(key, b"\7" + claim + bytes(16))]

    def opens(self, node: JoinedNode) -> list[str]:
        """What works at a node."""
        site = node.site
        tries = {
            "status": site.call("GET", "/admin/nodes", token=self.token),
            "accounts": site.call("GET", "/admin/users", token=self.token),
            "invitation": site.call("GET", f"/v1/invites/{self.code}"),
            "link": site.call("GET", self.link),
            **{token: site.call("GET", "/v1/me", token=token) for token in self.forged},
        }
        return [name for name, answer in tries.items() if answer.status < 300]

    def assert_no_peer(self, joiners, chat: Chat, other: JoinedNode) -> None:
        """Serves the copy in its node's place, twice, as that once had it rebuilt from its peers."""
        joiners.machine(9).refusal(self.command)
        self.node.kill()
        shutil.rmtree(self.node.data)
        shutil.copytree(self.data, self.node.data)
        send(chat, other)
        for _ in range(2):
            self.node.log.write_text("")
            self.node.start()
            wait_until(lambda: self.is_refused(), "the copy is refused")
            assert self.node.site.call("GET", "/readyz").status == 503
            self.node.kill()
        assert "is connected" not in self.node.log.read_text()
        assert not grep(list(chat.sent)[-1], self.node.data)
        assert (self.node.data / "operator-token").read_text().strip() == self.token

    def is_refused(self) -> bool:
        log = self.node.log.read_text()
        return "refused this node" in log or "do not know each other's keys" in log


def fingerprint(node: JoinedNode) -> str:
    return node.operator.get("/admin/node-invites")["fingerprint"]


@pytest.fixture
def pushes():
    with PushService() as service:
        yield service


def test_a_removed_node_holds_nothing_and_nobody_is_signed_out(joiners, pushes, own_folder):
    first, second, third, fourth = joiners.grow(joiners.server(pushHosts=["127.0.0.1"]), 4)
    chat = Chat(first.site)
    loot = Loot(fourth, chat, own_folder)
    assert loot.opens(first)[:4] == ["status", "accounts", "invitation", "link"]
    phone, live = pushes.subscribe(chat.ben), chat.ada.connect()
    admin(fourth, "flush")
    elsewhere = shutil.move(fourth.data / "blobs", own_folder / "another-disk")
    (fourth.data / "blobs").symlink_to(elsewhere)
    foreign = ["backups/old", "blobs/backups/old", "blobs/cafe.index", "keys/passphrase"]
    for name in foreign:
        (fourth.data / name).parent.mkdir(exist_ok=True)
        (fourth.data / name).write_text("not the node's")

    said = admin(first, "remove-node", "--node", "4", "--yes")
    wait_until(
        lambda: len(first.site.call("GET", "/status").json()["nodes"]) == 3, "node 4 is gone", 60
    )
    for node in (first, second, third):
        assert loot.opens(node) == []
    assert "deletes its secrets and its data" in said and "operator's token changes" in said
    assert fourth.process.wait(60) == 0
    left = {
        str(Path(folder, name).relative_to(fourth.data))
        for folder, _, names in os.walk(fourth.data, followlinks=True)
        for name in names
    }
    assert left == {"LOCK", "REMOVED", "magpie.yaml", *foreign}
    named = fourth.log.read_text().split("are not deleted")[1]
    assert all(f"{fourth.data}/{name.removesuffix('/old')}" in named for name in foreign)
    fourth.start()
    assert fourth.process.wait(60) == 1
    await_log(fourth, "has deleted its data")

    with live:
        assert "sent" in live.ask({"send": {"conversation": chat.room, **message("still here")}})
    while not phone.next().notification["body"].endswith("still here"):
        pass
    chat.sent["still here"] = None
    chat.check(second.site)
    loot.assert_no_peer(joiners, chat, first)


def message(text: str) -> dict[str, str]:
    return {"cid": str(uuid.uuid4()), "text": text}


@pytest.mark.slow
def test_a_replaced_machine_holds_nothing_and_nobody_is_signed_out(joiners, own_folder):
    first, second, third = joiners.grow(joiners.server())
    chat = Chat(first.site)
    loot = Loot(third, chat, own_folder)
    third.kill()
    wait_until(lambda: not any(n.ask("nodes")[2]["connected"] for n in (first, second)), "away")
    wait_until(
        lambda: first.admin("invite-node", "--replace", "3").returncode == 0, "an invitation"
    )
    heir = joiners.machine(3)
    heir.join(invite(first, "--replace", "3")[0], "--zone", "new", "--region", "east")
    for node in (first, second, heir):
        assert loot.opens(node) == []
    assert [first.ask("nodes")[2][label] for label in ("zone", "region")] == ["new", "east"]
    chat.check(heir.site)
    loot.assert_no_peer(joiners, chat, first)


def test_a_node_of_a_hand_made_cluster_loses_the_token_too(zones):
    first, _, third = zones.found(3)
    chat, token = Chat(first.site), third.operator.token
    first.await_filled()
    third.kill()
    wait_until(
        lambda: first.admin("remove-node", "--node", "3", "--yes").returncode == 0, "removal"
    )
    wait_until(lambda: first.site.call("GET", "/admin/users", token=token).status == 401, "its end")
    send(chat, first)


@pytest.mark.slow
def test_a_new_key_shuts_a_copy_out(joiners, pushes, own_folder):
    nodes = first, second, third = joiners.grow(joiners.server(pushHosts=["127.0.0.1"]))
    chat = Chat(first.site)
    loot = Loot(third, chat, own_folder)
    for node in nodes:
        node.await_acquainted()
    back_up(first, own_folder / "place")
    before, server_key = [fingerprint(node) for node in nodes], chat.ben.get("/v1/push-key")
    secrets = [(third.data / "keys" / name).read_bytes() for name in ("node.pem", "invitations")]

    said = admin(first, "new-key", "--yes")
    for node in nodes:
        node.await_ready()
        assert loot.opens(node) == []
        assert chat.ada.at(node.site).status("GET", "/v1/me") == 401
        assert fingerprint(node) not in before
    assert not {
        (third.data / "keys" / name).read_bytes() for name in ("node.pem", "invitations")
    } & {*secrets}

    assert "2 invitations" in said and "second factors" in said and "not reached" not in said
    chat = chat.signed_in(second.site)
    assert chat.ben.get("/v1/push-key") == server_key
    phone = pushes.subscribe(chat.ben)
    send(chat, first)
    assert phone.next().notification["body"].endswith(list(chat.sent)[-1])
    back_up(first, own_folder / "place")
    with restored(own_folder / "place", own_folder) as (server, _):
        chat.signed_in(server.sites[0]).check(server.sites[0])
    loot.assert_no_peer(joiners, chat, first)


@pytest.mark.slow
def test_a_node_that_missed_a_new_key_is_named_and_follows(joiners):
    first, second, third = joiners.grow(joiners.server())
    chat, before = Chat(first.site), fingerprint(third)
    third.stop()
    assert "Node 3 was not reached" in admin(first, "new-key", "--yes")
    chat = chat.signed_in(first.site)
    second.kill()
    first.kill()
    first.start()
    third.restart()
    send(chat, third)
    wait_until(lambda: fingerprint(third) != before, "node 3 has a new key too")
    second.restart()
    chat.check(second.site)


def test_a_crash_brings_no_former_key_back_while_the_others_are_down(zones):
    first, second, third = zones.found(3)
    token = first.operator.token
    admin(first, "new-key", "--yes")
    wait_until(lambda: any((first.data / "tree").glob("*.sst")), "the key is in a table")
    for node in (second, third, first):
        node.kill()
    first.start()
    wait_until(lambda: "no majority" in first.admin("status").stdout, "node 1 answers alone")
    assert first.site.call("GET", "/admin/nodes", token=token).status == 401
