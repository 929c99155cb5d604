"""The routes, codes and rules of end-to-end encryption, seen by a client in Python."""

import os
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from conftest import Serve, StartNodes, one_node
from encryption_formats import Keys, b64, flipped, signed_record, unb64
from key_epochs import (
    CONFLICT,
    DONE,
    REPEATED,
    SENT,
    STALE,
    outcome,
    place,
    trio,
    unchanged,
    write_under,
)
from keyholders import IDENTITIES, Body, Keyholder, identity_body, new_cid
from people import PASSWORD, Site
from rooms import Caller, Member
from servers import Server, wait_until

INVALID, DENIED, MISSING = (400, "invalid_argument"), (403, "permission_denied"), (404, "not_found")


# ---- identities ----


def test_identities_are_numbered_and_listed(sites: list[Site]) -> None:
    """Others get only the newest, and never a key backup."""
    ann, bob, plain = Keyholder(sites[0]), Keyholder(sites[1]).set_up(), Member(sites[2])
    assert ann.get("/v1/me")["encryption"] is True
    assert not ann.get(IDENTITIES).get("identities")
    first, second = (identity_body(Keys(ann.id, (bytes(16),) * n), n + 1) for n in range(2))
    for body, expected in [
        (second, CONFLICT),
        (first, DONE),
        (first, DONE),
        (second | {"version": 1}, CONFLICT),
        (second | {"version": 3}, CONFLICT),
        (second | {"version": 2**32 - 1}, CONFLICT),
        (second, DONE),
        (second, DONE),
    ]:
        assert outcome(ann.call("POST", IDENTITIES, body)) == expected, body["version"]
    assert ann.at(sites[2]).get(IDENTITIES)["identities"] == [second, first]
    found = plain.get(f"/v1/identities?users={ann.id},{plain.id},{bob.id},{new_cid()}")
    assert sorted(found["identities"], key=lambda one: one["user"] != ann.id) == [
        {"user": ann.id, "identity": second["identity"]},
        {"user": bob.id, "identity": b64(bob.keys.identity)},
    ]
    for path in (IDENTITIES, f"/v1/identities?users={ann.id}"):
        assert sites[0].call("GET", path).status == 401
    for users in ("ann", ",".join(new_cid() for _ in range(201))):
        assert outcome(plain.call("GET", f"/v1/identities?users={users}")) == INVALID


def test_a_wrong_identity_is_refused(sites: list[Site]) -> None:
    """Lengths and points are checked, and the longest key backup is taken."""
    ann = Keyholder(sites[0])
    keys = Keys(ann.id, (bytes(16),) * 19)
    body, good = identity_body(keys, 1), keys.identity
    identities = [b"", good[:65], good[:-1], good + b"\0", flipped(good, 64), flipped(good, -1)]
    identities += [good[:65] + b"\4" + bytes(64), bytes([6 + good[64] % 2]) + good[1:]]
    identities += [b"\4" + b"\xff" * 64 + good[65:]]
    wrong: list[Body] = [{"identity": b64(one)} for one in identities]
    wrong += [{"backup": b64(bytes(size))} for size in (0, 76, 91, 93, 395, 412)]
    wrong += [{"identity": "no Base64!"}, {"version": -1}, {"version": 2**32}]
    for change in wrong:
        assert outcome(ann.call("POST", IDENTITIES, body | change)) == INVALID, change
    assert outcome(ann.call("POST", IDENTITIES, body | {"version": 0})) in (INVALID, CONFLICT)
    assert not ann.get(IDENTITIES).get("identities") and not ann.identities(ann.id)
    assert outcome(ann.call("POST", IDENTITIES, body)) == DONE


def test_guests_and_deleted_accounts_have_no_identity(sites: list[Site], operator: Caller) -> None:
    """A password reset leaves the identities alone."""
    ann, bob, _ = trio(sites)
    guest = operator.guest(sites[1], ann.group())
    assert outcome(guest.call("POST", IDENTITIES, identity_body(Keys(guest.id), 1))) == DENIED
    stored = ann.get(IDENTITIES)
    reset = ann.device(sites[2], operator.manage(ann, "reset-password")["password"])
    assert reset.get(IDENTITIES) == stored
    bob.change("DELETE", "/v1/me", {"password": PASSWORD})
    found = reset.get(f"/v1/identities?users={ann.id},{bob.id},{guest.id}")["identities"]
    assert [one["user"] for one in found] == [ann.id]


@one_node
def test_each_identity_leaves_an_audit_line(server: Server, sites: list[Site]) -> None:
    """A repeat leaves none."""
    ann = Keyholder(sites[0]).set_up()
    ann.change("POST", IDENTITIES, identity_body(ann.keys, 1))
    ann.set_up()
    last = Keyholder(sites[0]).set_up()

    def lines(person: Member) -> int:
        return sum(person.id in line and "identity" in line for line in server.log.splitlines())

    wait_until(lambda: lines(last) == 1, "the last line")
    assert lines(ann) == 2


def test_an_account_adds_three_identities_a_day(serve: Serve) -> None:
    """A repeat of the third is still answered."""
    ann = Keyholder(serve().sites[0]).set_up().set_up().set_up()
    answer = ann.call("POST", IDENTITIES, identity_body(Keys(ann.id), 4))
    assert outcome(answer) == (429, "rate_limited") and int(answer.json()["retryAfterMs"]) > 0
    assert outcome(ann.call("POST", IDENTITIES, identity_body(ann.keys, 3))) == DONE
    assert ann.identities(ann.id) == {ann.id: ann.keys.identity}


def test_an_account_keeps_twenty_identities(sites: list[Site]) -> None:
    """The oldest go, and the newest secret opens all that stay. These servers limit no rate."""
    ann = Keyholder(sites[0])
    for _ in range(22):
        ann.set_up()
    assert [one["version"] for one in ann.get(IDENTITIES)["identities"]] == [*range(22, 2, -1)]
    assert len(ann.unlock(ann.keys.secret).all_keys) == 20


# ---- key epochs ----


def test_two_people_exchange_an_encrypted_message(sites: list[Site]) -> None:
    """Live, in pages, in the list and after a resume, with a lock for the text."""
    ann, bob, _ = trio(sites)
    room = ann.direct(bob)
    ann.say(room, "Still plain")
    assert "encryption" not in bob.get(place(room)) and not bob.key_epochs(room)
    with bob.connect() as live, ann.connect() as own:
        held = ann.next_epoch(room)
        body = held.body(ann.keys)
        for _ in range(2):
            assert outcome(ann.call("POST", f"{place(room)}/key-epochs", body)) == DONE
        began = live.hears("entry")
        assert (began["from"], began["settings"]) == (ann.id, {"encryption": {"keyEpoch": 1}})
        send = held.send(ann.keys, "Hello, Bob", mentions=[bob.id])
        assert own.attempt("send", conversation=room, **send) == "sent"
        entry = live.hears("entry")
    assert int(entry["seq"]) == int(began["seq"]) + 1, "the repeated record made no entry"
    view = bob.at(sites[2]).get(place(room))
    assert view["encryption"] == {"keyEpoch": 1}
    wait_until(lambda: room in bob.listed(), "the conversation is in the list")
    [listed] = bob.get("/v1/conversations")["conversations"]
    assert listed["encryption"] == view["encryption"]
    with bob.resume(have={room: began["seq"]}) as resumed:
        copies = [entry, view["last"], listed["last"], resumed.hears("entry")]
    for copy in [*copies, bob.entry(room, int(entry["seq"]))]:
        shown = {name: copy["message"][name] for name in ("text", "encrypted", "mentions")}
        assert shown == {"text": "🔒", "encrypted": send["encrypted"], "mentions": [bob.id]}
    own_key = body["keys"][list(held.epoch.members).index(bob.id)]
    page = bob.get(f"{place(room)}/key-epochs")
    assert page == {"keyEpochs": [{"record": body["record"], "keys": [own_key]}], "more": False}
    assert bob.texts(room) == ["Hello, Bob"]


def test_notes_to_oneself_are_encrypted(sites: list[Site]) -> None:
    """Their record has one member."""
    ann = Keyholder(sites[0]).set_up()
    room = ann.direct(ann)
    ann.renew(room)
    ann.tell(room, "Buy milk")
    assert ann.at(sites[1]).texts(room) == ["Buy milk"]


def test_a_malformed_record_is_refused(sites: list[Site]) -> None:
    """Also one whose signature is good but for other bytes or by another key."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob)
    held = ann.next_epoch(room)
    good, body = held.body(ann.keys), held.epoch.body
    record, keys = unb64(good["record"]), [unb64(key) for key in good["keys"]]
    head, first, second = body[:102], body[102:248], body[248:]
    bodies = [b"\2" + body[1:], b"\0" + body[1:], body + b"\0", body[:-1], head[:-1] + b"\0"]
    bodies += [head + second + first, head + first + first, head + first]
    bodies += [held.changed(number=0).epoch.body, held.changed(conversation=new_cid()).epoch.body]
    records = [signed_record(one, ann.keys) for one in bodies]
    records += [b"", record[:101], record[:-1], record + b"\0", flipped(record, -1)]
    records += [flipped(record, 80), body + bytes(64), body + b"\xff" * 64]
    records += [body + ann.keys.sign(body), signed_record(body, bob.keys)]
    records += [signed_record(held.changed(signer=carl.id).epoch.body, carl.keys)]
    lists = [[], keys[:1], [*keys, keys[0]], [keys[0], b""], [keys[0], keys[1][:-1]]]
    lists += [[keys[0] + b"\0", keys[1]], [keys[0], flipped(keys[1], 64)]]
    wrong: list[Body] = [{"record": b64(one)} for one in records]
    wrong += [{"keys": [b64(key) for key in one]} for one in lists]
    with unchanged(bob, room):
        for index, change in enumerate(wrong):
            answer = ann.call("POST", f"{place(room)}/key-epochs", good | change)
            assert outcome(answer) == INVALID, (index, change)
        for after in ("x", "-1"):
            assert outcome(ann.call("GET", f"{place(room)}/key-epochs?after={after}")) == INVALID
    assert outcome(ann.call("POST", f"{place(room)}/key-epochs", good)) == DONE


def test_a_record_follows_the_newest_and_lists_the_members(sites: list[Site]) -> None:
    """With their present identities, and signed by the caller."""
    ann, bob, carl = trio(sites)
    room = ann.group(bob)
    with unchanged(ann, room):
        first = ann.next_epoch(room)
        for held in (first.changed(number=2), first.changed(previous=b"\1" * 32)):
            assert outcome(ann.post_epoch(held)) == STALE
    assert outcome(ann.post_epoch(first)) == DONE
    second, before_bobs_new_keys = bob.renew(room), ann.next_epoch(room)
    bob.set_up()
    third = ann.next_epoch(room)
    own_keys_unknown = Keys(ann.id)
    forged = third.changed(members=third.epoch.members | {ann.id: own_keys_unknown.identity})
    with unchanged(bob, room):
        for index, held in enumerate(
            [
                first,
                third.changed(number=2),
                third.changed(number=4),
                third.changed(number=2**32 - 1),
                third.changed(previous=first.epoch.hash),
                third.changed(number=2, previous=first.epoch.hash),
                ann.next_epoch(room, ann),
                ann.next_epoch(room, ann, carl),
                ann.next_epoch(room, ann, bob, carl),
                before_bobs_new_keys,
            ]
        ):
            assert outcome(ann.post_epoch(held)) == STALE, index
        path = f"{place(room)}/key-epochs"
        assert outcome(ann.call("POST", path, forged.body(own_keys_unknown))) == STALE
        assert outcome(bob.call("POST", path, third.body(ann.keys))) == CONFLICT
        outsider = third.changed(
            signer=carl.id, members=ann.next_epoch(room, ann, bob, carl).epoch.members
        )
        assert outcome(carl.post_epoch(outsider)) == MISSING
        assert outcome(carl.call("GET", path)) == MISSING
    assert outcome(ann.post_epoch(third)) == DONE
    assert third.epoch.previous == second.epoch.hash
    assert sorted(bob.held(room)) == [1, 2, 3], "he gets the keys of both his identities"


def test_of_simultaneous_records_one_is_taken(sites: list[Site]) -> None:
    """All members then hold that one."""
    people = trio(sites)
    room = people[0].encrypted_group(*people[1:])
    with ThreadPoolExecutor(3) as pool:
        for _ in range(5):
            offers = [person.next_epoch(room) for person in people]
            outcomes = [*map(outcome, pool.map(Keyholder.post_epoch, people, offers))]
            assert sorted(outcomes) == [DONE, STALE, STALE]
            assert all(person.newest(room) == offers[outcomes.index(DONE)] for person in people)


def test_who_may_begin_a_key_epoch(sites: list[Site]) -> None:
    """A group's first is for admins. In a pair, it is for those who may write."""
    ann, bob, carl = trio(sites)
    room = ann.group(bob, carl)
    with unchanged(ann, room):
        assert outcome(bob.post_epoch(bob.next_epoch(room))) == CONFLICT
    ann.add(room, bob, "ADMIN")
    bob.renew(room)
    carl.renew(room)

    pair, unwanted = ann.direct(bob), ann.direct(carl)
    ann.say(pair, "Hello")
    held = ann.renew(pair)
    bob.change("PUT", f"/v1/blocks/{ann.id}")
    carl.change("PATCH", "/v1/me", {"whoMayWrite": "NOBODY"})
    for one in (pair, unwanted):
        with unchanged(ann, one):
            assert outcome(ann.post_epoch(ann.next_epoch(one))) == DENIED
    assert write_under(held, ann) == write_under(held, bob) == DENIED
    bob.change("DELETE", f"/v1/blocks/{ann.id}")
    assert write_under(held, ann) == SENT


def test_key_epochs_come_in_pages_to_those_whom_they_list(sites: list[Site]) -> None:
    """A newcomer also gets the newest, without a key. One who left gets no later one."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob)
    ann.remove(room, bob)
    for _ in range(26):
        ann.renew(room)

    def page(after: int) -> tuple[int, bool]:
        found = ann.get(f"{place(room)}/key-epochs?after={after}")
        return len(found.get("keyEpochs", [])), found["more"]

    pages = [page(after) for after in (0, 1, 2, 25, 27, 2**32 - 1)]
    assert pages == [(25, True), (25, True), (25, False), (2, False), (0, False), (0, False)]
    assert [epoch.number for epoch, _ in ann.key_epochs(room)] == [*range(1, 28)]

    def given(person: Keyholder) -> list[tuple[int, int]]:
        return [(epoch.number, len(keys)) for epoch, keys in person.key_epochs(room)]

    ann.add(room, carl)
    assert (given(bob), given(carl)) == ([(1, 1)], [(27, 0)])
    carl.renew(room)
    ann.add(room, bob)
    assert (given(bob), given(carl)) == ([(1, 1), (28, 0)], [(28, 1)])


# ---- groups ----


def test_what_an_encrypted_group_cannot_be(sites: list[Site], operator: Caller) -> None:
    """Open, with open history, with somebody who has no identity, or with invitations."""
    ann, bob, carl = trio(sites)
    plain = Member(sites[1])
    for setting in ("open", "openHistory"):
        room = ann.group(bob)
        ann.configure(room, **{setting: True})
        with unchanged(ann, room):
            assert outcome(ann.post_epoch(ann.next_epoch(room))) == CONFLICT, setting
    room = ann.group(bob, plain)
    with unchanged(ann, room):
        assert outcome(ann.post_epoch(ann.next_epoch(room))) in (STALE, CONFLICT)
    ann.remove(room, plain)
    earlier = operator.invite(conversation=room, uses=0)
    for_guests = operator.invite(conversation=room, guestUntilMs=3_600_000)
    held = ann.renew(room)
    with unchanged(ann, room):
        for change in ({"open": True}, {"openHistory": True}, {"title": "x", "open": True}):
            assert outcome(ann.call("PATCH", place(room), change)) == CONFLICT, change
        assert outcome(ann.call("PUT", f"{place(room)}/members/{plain.id}")) == CONFLICT
        assert outcome(operator.call("POST", "/admin/invites", {"conversation": room})) == CONFLICT
        assert carl.status("POST", f"/v1/groups/{room}/join") == 404
        assert carl.status("POST", f"/v1/invites/{earlier}/accept") in (404, 409)
        assert sites[2].admit_guest(for_guests).status in (403, 404, 409)
        newcomer = Member(sites[2], sites[2].register(invite=earlier))
        # Invitations are followed in order, so the later one shows that the earlier is done.
        other = ann.group()
        later = Member(sites[2], sites[2].register(invite=operator.invite(conversation=other)))
        later.await_listed(other)
        assert not newcomer.listed()
    assert write_under(held, bob) == SENT, "nothing of that made the key epoch stale"


@pytest.mark.usefixtures("members_invite")
def test_members_cannot_invite_to_an_encrypted_group(sites: list[Site]) -> None:
    """Not even its owner."""
    ann = Keyholder(sites[0]).set_up()
    assert (
        outcome(ann.call("POST", ann.invites, {"conversation": ann.encrypted_group()})) == CONFLICT
    )


def test_an_encrypted_group_has_at_most_a_hundred_members(sites: list[Site]) -> None:
    """The hundredth reads; the next can neither join nor be listed."""
    with ThreadPoolExecutor(4) as pool:
        ann, *others, last = pool.map(lambda n: Keyholder(sites[n % 3]).set_up(), range(101))
    room = ann.group(*others, last)
    with unchanged(ann, room):
        assert outcome(ann.post_epoch(ann.next_epoch(room))) == INVALID
        assert outcome(ann.post_epoch(ann.next_epoch(room, ann, *others))) in (STALE, CONFLICT)
    ann.remove(room, last)
    ann.renew(room)
    with unchanged(ann, room):
        assert outcome(ann.call("PUT", f"{place(room)}/members/{last.id}")) == CONFLICT
    ann.add(room, others[0], "ADMIN")
    ann.tell(room, "A full house")
    assert others[-1].texts(room) == ["A full house"]


@pytest.mark.parametrize(
    "cause", ["added", "removed", "left", "deleted", "deleted by the operator", "out and in"]
)
def test_a_change_of_members_makes_the_key_epoch_stale(
    sites: list[Site], operator: Caller, cause: str
) -> None:
    """Sends and edits wait for the next one. What was written before still verifies."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob, *([] if cause == "added" else [carl]))
    held, seq = ann.newest(room), bob.tell(room, "Before")
    if cause in ("removed", "out and in"):
        ann.remove(room, carl)
    if cause in ("added", "out and in"):
        ann.add(room, carl)
    if cause == "left":
        carl.remove(room, carl)
    if cause == "deleted":
        carl.change("DELETE", "/v1/me", {"password": PASSWORD})
    if cause == "deleted by the operator":
        operator.change("DELETE", f"/admin/users/{carl.name}")
    with unchanged(ann, room):
        assert write_under(held, ann) == STALE
        assert bob.retell(room, seq, "Edited") == "stale_key_epoch"
        ann.post_epoch(held)
        assert write_under(held, ann) == STALE, "posting it again does not revive it"
    bob.renew(room)
    assert write_under(held, ann) == STALE
    bob.tell(room, "After")
    assert ann.texts(room) == ["Before", "After"]
    readable = {"added": ["After"], "removed": ["Before"], "left": ["Before"]}
    if not cause.startswith("deleted"):
        assert carl.texts(room) == readable.get(cause, ["Before", "After"])


def test_roles_and_settings_leave_the_key_epoch_alone(sites: list[Site], operator: Caller) -> None:
    """`adminsOnly` and disabled accounts work as before."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob, carl)
    held = ann.newest(room)
    ann.add(room, bob, "ADMIN")
    ann.configure(room, title="Birds", adminsOnly=True, open=False, openHistory=False)
    assert write_under(held, carl) == DENIED
    operator.manage(carl, "disable")
    assert write_under(held, bob) == SENT
    assert carl.id in ann.renew(room).epoch.members


# ---- messages ----


def test_a_send_is_encrypted_under_the_newest_key_epoch(sites: list[Site]) -> None:
    """Anything else gets its code. The server cannot look further into a message."""
    ann, bob, _ = trio(sites)
    room, plain = ann.encrypted_group(bob), ann.group(bob)
    old, held, elsewhere = ann.newest(room), bob.renew(room), ann.newest(ann.encrypted_group(bob))
    seq, good = ann.tell(room, "Hello"), held.send(ann.keys, "Hello")
    message = unb64(good["encrypted"])
    malformed = [message[:188], message[:33], b"\1", message.ljust(40_961), b"\2" + message[1:]]
    picture = [{"blob": ann.upload(b"A picture")["blob"], "name": "bird.png"}]
    wrong: list[tuple[Body, tuple[int, str]]] = [
        *((good | {"encrypted": b64(one)}, INVALID) for one in malformed),
        (good | {"text": "And in the clear"}, INVALID),
        (good | {"replyTo": seq}, INVALID),
        (good | {"encrypted": b64(flipped(message, 32))}, STALE),
        (old.send(ann.keys, "Hello"), STALE),
        (elsewhere.send(ann.keys, "Hello"), STALE),
        ({"cid": new_cid(), "text": "Plain"}, DENIED),
        ({"cid": new_cid(), "text": "🔒"}, DENIED),
        ({"cid": new_cid(), "media": picture}, DENIED),
    ]
    with unchanged(bob, room), unchanged(bob, plain), ann.connect() as live:
        for index, (send, expected) in enumerate(wrong):
            assert outcome(ann.post(room, send)) == expected, index
            assert live.attempt("send", conversation=room, **send) == expected[1], index
        assert outcome(ann.post(plain, good)) == STALE
    for size in (189, 40_960):
        encrypted = b64(message[:33] + os.urandom(size - 33))
        with ann.connect() as live:
            assert live.attempt("send", conversation=room, encrypted=encrypted) == "sent"
        assert bob.get(place(room))["last"]["message"]["encrypted"] == encrypted


def test_a_send_to_a_user_meets_the_same_rules(sites: list[Site]) -> None:
    """It names no conversation."""
    ann, bob, carl = trio(sites)
    held = ann.renew(ann.direct(bob))
    with ann.connect() as live:
        assert live.attempt("send", user=bob.id, text="Plain") == "permission_denied"
        assert live.attempt("send", user=bob.id, **held.send(ann.keys, "Hello")) == "sent"
        assert live.attempt("send", user=carl.id, **held.send(ann.keys, "Hi")) == "stale_key_epoch"
    bob.await_listed(held.epoch.conversation)
    assert not carl.listed()


def test_any_repeat_of_a_cid_is_a_duplicate(sites: list[Site]) -> None:
    """A retry is encrypted anew, perhaps under another key epoch, or for the first time."""
    ann, bob, carl = trio(sites)
    room = ann.group(bob)
    plain = {"cid": new_cid(), "text": "Plain"}
    plain_seq = ann.post(room, plain).json()["seq"]
    held = ann.renew(room)
    first = held.send(ann.keys, "Once")
    seq = ann.post(room, first).json()["seq"]

    def repeat(send: Body) -> str:
        with unchanged(bob, room):
            answer = ann.at(sites[2]).post(room, send)
        assert outcome(answer) == REPEATED and answer.json()["duplicate"]
        return str(answer.json()["seq"])

    assert repeat(plain) == repeat(held.send(ann.keys, "Plain", plain["cid"])) == plain_seq
    assert repeat(first) == repeat(held.send(ann.keys, "Once", first["cid"])) == seq
    ann.add(room, carl)
    assert repeat(first) == seq
    assert repeat(ann.renew(room).send(ann.keys, "Once", first["cid"], mentions=[bob.id])) == seq
    assert bob.texts(room) == ["Once"]


def test_encrypted_bytes_are_edited_hidden_and_erased_like_text(sites: list[Site]) -> None:
    """Earlier plain messages can only be erased."""
    ann, bob, carl = trio(sites)
    room = ann.group(bob, carl)
    plain = ann.say(room, "Plain")
    ann.renew(room)
    seq = ann.tell(room, "First")
    versions = [ann.entry(room, seq)["message"]["encrypted"]]
    with unchanged(bob, room), ann.connect() as live:
        for target in (plain, seq):
            edit = live.attempt("edit", conversation=room, target=target, text="In the clear")
            assert edit == "permission_denied"
        assert ann.retell(room, plain, "Now encrypted") == "permission_denied"
        assert bob.retell(room, seq, "Not his") == "permission_denied"
    ann.remove(room, carl)
    ann.renew(room)
    bob.entry(room, seq)  # A node that lags would tell of earlier entries first.
    with bob.connect() as live:
        assert ann.retell(room, seq, "Second") == "sent"
        edit = live.hears("entry")["edit"]
    versions.append(edit["encrypted"])
    assert (edit["text"], int(edit["target"])) == ("🔒", seq)
    assert bob.entry(room, seq)["message"]["encrypted"] == edit["encrypted"]
    assert bob.texts(room) == ["Second"]

    def holds(person: Keyholder) -> list[bool]:
        page = person.call("GET", f"{place(room)}/entries?limit=200").body.decode()
        return [version in page.replace("\\/", "/") for version in versions]

    assert (holds(bob), holds(carl)) == ([False, True], [False, False])
    assert carl.entry(room, seq)["message"]["erased"]
    for target in (seq, plain):
        ann.erase(room, target)
        message = bob.entry(room, target)["message"]
        assert message["erased"] and not message.get("text")
    assert holds(bob) == [False, False]
    assert ann.retell(room, seq, "Third") == "gone"


def test_drafts_stay_out(sites: list[Site]) -> None:
    """One from before can be cleared, and other own settings work."""
    ann, bob, _ = trio(sites)
    room = ann.group(bob)
    mine = f"{place(room)}/mine"
    bob.change("PATCH", mine, {"draft": "From before"})
    ann.renew(room)
    assert outcome(bob.call("PATCH", mine, {"draft": "A secret", "pinned": True})) == DENIED
    stored = bob.get(place(room))["mine"]
    assert stored.get("draft") != "A secret" and not stored.get("pinned")
    stored = bob.change("PATCH", mine, {"draft": "", "archived": True})
    assert stored["archived"] and not stored.get("draft")


# ---- shared keys ----


def test_members_share_keys_of_key_epochs_that_list_both(sites: list[Site]) -> None:
    """A shared key replaces only that of the same giver."""
    ann, bob, carl = trio(sites)
    room = ann.encrypted_group(bob)
    first = ann.newest(room)
    ann.add(room, carl)
    second = ann.renew(room)
    ann.tell(room, "Before Bob lost his phrase")
    bob.set_up().all_keys.pop()
    bob.renew(room)
    assert not bob.texts(room)

    def wrapped() -> list[bytes]:
        return bob.key_epochs(room)[1][1]

    [original], head = wrapped(), int(ann.get(place(room))["head"])
    assert outcome(ann.share(room, bob, first, second)) == DONE
    view = bob.get(place(room))
    assert (int(view["head"]), view["last"]["from"]) == (head + 1, ann.id)
    assert view["last"]["settings"] == {"encryption": {"keyEpoch": 3, "sharedWith": bob.id}}
    assert bob.texts(room) == ["Before Bob lost his phrase"]
    from_ann = set(wrapped())
    assert len(from_ann) == 2 and original in from_ann
    for _ in range(2):
        assert outcome(carl.share(room, bob, replace(second, key=bytes(32)))) == DONE
        assert len(wrapped()) == 3 and from_ann < set(wrapped())
    assert [len(keys) for _, keys in carl.key_epochs(room)] == [1, 1]
    assert write_under(ann.newest(room), ann) == SENT


def test_wrong_shared_keys_are_refused(sites: list[Site]) -> None:
    """A call is taken whole or not at all."""
    ann, bob, carl = trio(sites)
    stranger = Keyholder(sites[0]).set_up()
    room = ann.encrypted_group(bob)
    first = ann.newest(room)
    ann.add(room, carl)
    second = ann.renew(room)
    key = second.epoch.wrap(second.key, bob.id, bob.keys.identity)
    malformed = [[{"keyEpoch": 2, "key": b64(one)}] for one in (b"", key[:-1], flipped(key, 64))]
    malformed.append([{"keyEpoch": number + 1, "key": b64(key)} for number in range(201)])
    with unchanged(bob, room), unchanged(carl, room):
        for keys in malformed:
            answer = ann.call("POST", f"{place(room)}/shared-keys", {"user": bob.id, "keys": keys})
            assert outcome(answer) == INVALID, keys[0]
        assert outcome(ann.share(room, carl, second, first)) == CONFLICT
        assert outcome(carl.share(room, bob, first)) == CONFLICT
        assert outcome(ann.share(room, bob, second.changed(number=3))) == CONFLICT
        assert outcome(ann.share(room, stranger, second)) == CONFLICT
        assert outcome(stranger.share(room, bob, second)) == MISSING
    ann.remove(room, bob)
    with unchanged(ann, room):
        assert outcome(ann.share(room, bob, second)) == CONFLICT
        assert outcome(bob.share(room, ann, second)) in (DENIED, MISSING)


# ---- the setting ----


def test_with_the_setting_off_nothing_new_is_encrypted(start_nodes: StartNodes) -> None:
    """What is encrypted goes on, with new keys and new members."""
    [node] = start_nodes(1, backups="off").all
    ann, bob, carl = trio([node.site] * 3)
    room = ann.encrypted_group(bob)
    node.settings["encryption"] = "off"
    node.restart()
    late = Keyholder(node.site)
    assert not late.get("/v1/me").get("encryption")
    assert outcome(late.call("POST", IDENTITIES, identity_body(Keys(late.id), 1))) == DENIED
    for new in (ann.group(bob), ann.direct(bob)):
        assert outcome(ann.post_epoch(ann.next_epoch(new))) == DENIED
        ann.say(new, "Plain")
    ann.tell(room, "Goes on")
    ann.add(room, carl)
    bob.set_up().renew(room)
    carl.tell(room, "With new keys")
    assert bob.texts(room) == ["Goes on", "With new keys"]
