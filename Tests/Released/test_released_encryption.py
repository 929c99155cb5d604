"""Released clients and data beside end-to-end encryption."""

from functools import partial
from pathlib import Path

from encryption_formats import KeyEpoch, Keys
from keyholders import IDENTITIES, HeldEpoch, Keyholder, identity_body
from people import Site
from released_client import Session, User, new_cid
from released_processes import require_free_cluster_ports, serve, stored_node, unpack
from servers import wait_until


def test_a_released_client_sees_locks_and_does_all_but_write(tmp_path: Path) -> None:
    """Its user has set up encryption on another device."""
    with serve(tmp_path / "data", "--memory", "64") as server:
        server.await_ready()
        ann, bob, carl = (Keyholder(Site(server.url)).set_up() for _ in range(3))
        old = User(server.url, ann.name, register=False)
        room, plain, session = ann.group(bob), ann.direct(bob), Session(old)
        place = f"/v1/conversations/{room}"
        ann.renew(room)
        own, theirs = ann.tell(room, "Mine"), bob.tell(room, "His", media=[bob.attach(b"x", "x")])
        assert bob.retell(room, theirs, "His, edited") == "sent"

        heard = [session.next_event("entry")]
        while "edit" not in heard[-1]:
            heard.append(session.next_event("entry"))
        for entries in (heard[-4:], old.entries(room)[-4:]):
            began, *messages, edit = entries
            assert set(began["settings"]) == {"encryption"}
            assert [one["message"]["text"] for one in messages] == ["🔒", "🔒"]
            assert edit["edit"]["text"] == "🔒"
        assert int(old.get(place)["unread"]) == 1

        assert session.try_to_send(room, "Plain")["error"]["code"] == "permission_denied"
        assert old.http("POST", f"{place}/entries", {"cid": new_cid(), "text": "x"}).status == 403
        edit = {"conversation": room, "cid": new_cid(), "target": str(own), "text": "Plain"}
        assert session.call({"edit": edit})["error"]["code"] == "permission_denied"
        session.send(plain, "Elsewhere it writes")

        session.change("react", room, target=str(theirs), emoji="👍")
        session.change("erase", room, target=str(own), forAll=True)
        assert "done" in session.mark(room, delivered=theirs, read=theirs)
        old.http("PUT", f"{place}/members/{carl.id}").json(204)
        old.http("DELETE", f"{place}/members/{bob.id}").json(204)
        carl.renew(room)
        carl.tell(room, "Without Bob")
        assert ann.texts(room) == ["His, edited", "Without Bob"]
        assert bob.texts(room) == ["His, edited"]
        assert ann.entry(room, theirs)["message"]["reactions"][0]["emoji"] == "👍"


def test_encryption_waits_until_every_node_is_upgraded(tmp_path: Path) -> None:
    """A cluster of 0.3.0 stays at its level while one node has not shown what it knows."""
    unpack("35c5ef4", "three", tmp_path)
    require_free_cluster_ports()
    with stored_node(tmp_path, 1) as first, stored_node(tmp_path, 2):
        first.await_ready(90)
        site = Site(first.url)
        ann = Keyholder(site, site.sign_in("ada", "correct horse battery"))
        room, keys, key = ann.group(), Keys(ann.id), bytes(32)
        held = HeldEpoch(KeyEpoch.after(None, room, ann.id, {ann.id: keys.identity}, key), key)
        place, record = f"/v1/conversations/{room}", held.body(keys)
        shared = {"user": ann.id, "keys": [{"keyEpoch": 1, "key": record["keys"][0]}]}
        calls = {
            IDENTITIES: identity_body(keys, 1),
            f"{place}/key-epochs": record,
            f"{place}/shared-keys": shared,
            f"{place}/entries": held.send(keys, "Hello"),
        }
        for path, body in calls.items():
            answer = site.call("POST", path, body, token=ann.token)
            assert (answer.status, answer.json()["code"]) == (503, "unavailable"), path
        ann.say(room, "Plain words go on")

        def is_taken(path: str) -> bool:
            return site.call("POST", path, calls[path], token=ann.token).status < 300

        with stored_node(tmp_path, 3) as third:
            third.await_ready(90)
            for path in calls:
                wait_until(partial(is_taken, path), f"{path} is taken")
            assert ann.at(Site(third.url)).unlock(keys.secret).texts(room) == ["Hello"]
