"""The server takes no message that replaced keys open, whatever the clients do."""

from pathlib import Path

import pytest
from conftest import StartNodes
from encryption_formats import b64
from keeping import back_up, magpie, upgrade
from key_epochs import REPEATED, SENT, STALE, outcome, trio, write_under
from keyholders import IDENTITIES, Keyholder
from people import Site


def test_new_keys_end_the_key_epoch_without_any_renewal(sites: list[Site]) -> None:
    """That holds at every node at once, and also where their owner may not write."""
    ann, bob, carl = trio(sites)
    room, pair = ann.encrypted_group(bob, carl), ann.direct(bob)
    ann.renew(pair)
    ann.configure(room, adminsOnly=True)
    held = [ann.newest(room), ann.newest(pair)]
    stored = held[0].send(ann.keys, "Before")
    seq = int(ann.post(room, stored).json()["seq"])
    # A socket's sends have no read barrier of their own.
    with ann.at(sites[2]).connect() as live:
        assert live.attempt("send", conversation=room, **held[0].send(ann.keys, "Hi")) == "sent"
        bob.set_up()
        for target in ({"conversation": pair}, {"user": bob.id}):
            send = held[1].send(ann.keys, "Secret")
            assert live.attempt("send", **target, **send) == "stale_key_epoch"
    assert {write_under(one, ann.at(site)) for one in held for site in sites} == {STALE}
    assert ann.retell(room, seq, "Secret") == "stale_key_epoch"
    assert outcome(ann.post(room, stored)) == REPEATED
    assert write_under(ann.renew(room), ann) == SENT


def test_a_share_gives_replaced_keys_no_later_key_epoch(sites: list[Site]) -> None:
    """The Swift library of 0.4.0 wraps all keys for its pin, even while a question is open."""
    ann, bob, _ = trio(sites)
    room, stolen = ann.encrypted_group(bob), bob.keys
    bob.set_up().renew(room)
    ann.tell(room, "Secret")
    keys = [
        {"keyEpoch": number, "key": b64(held.epoch.wrap(held.key, bob.id, stolen.identity))}
        for number, held in ann.held(room).items()
    ]
    for some in (keys, keys[1:]):
        ann.change("POST", f"/v1/conversations/{room}/shared-keys", {"user": bob.id, "keys": some})
    assert bob.texts(room) == ["Secret"]
    bob.all_keys = [stolen]
    assert bob.texts(room) == []


@pytest.mark.parametrize("way", ["restore", "rollback"])
def test_going_back_keeps_later_keys(start_nodes: StartNodes, own_folder: Path, way: str) -> None:
    """The key epoch comes back, but nothing is written under it."""
    nodes, place = start_nodes(1, backups="off"), own_folder / "place"
    [node] = nodes.all
    ann, bob = Keyholder(node.site).set_up(), Keyholder(node.site).set_up()
    room = ann.encrypted_group(bob)
    back_up(node, place)
    upgrade(nodes)
    later = bob.set_up().get(IDENTITIES)
    bob.renew(room)
    back_up(node, place)
    node.kill()
    if way == "restore":
        node.data = own_folder / "restored"
        node.settings["data"] = str(node.data)
        said = magpie("restore", "--from", place, "--backup", "1", "--data", node.data)
    else:
        said = magpie("rollback", "--data", node.data, "--yes")
    node.restart()
    assert bob.get(IDENTITIES) == later and "new encryption keys" in said
    assert list(ann.held(room)) == [1]
    assert write_under(ann.newest(room), ann) == STALE
    assert write_under(ann.renew(room), ann) == SENT
