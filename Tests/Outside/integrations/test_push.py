"""Web Push, against a push service that checks and decrypts every request."""

import json
import re
import subprocess
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from conftest import Serve, StartNodes, unless_spread
from nodes import Node
from people import PASSWORD, Site
from proxies import Certificate
from push_service import PushService, Reply, decode, encode
from pushes import LOOPBACK, metric, settle
from rooms import HOUR_MS, Caller, Member
from servers import BINARIES, Server, Service, wait_until

SUBSCRIPTIONS, TEST = "/v1/push-subscriptions", "/v1/push-subscriptions/test"


@pytest.fixture(scope="module")
def pusher(folder: Path, request: pytest.FixtureRequest) -> Service:
    return unless_spread(
        request, lambda: Server(folder / "pusher", *LOOPBACK, "--rate-limits", "off")
    )


@pytest.fixture
def site(pusher: Server) -> Site:
    return pusher.sites[0]


@pytest.fixture
def pushes() -> Iterator[PushService]:
    with PushService() as service:
        yield service


def mention(sender: Member, room: str, text: str, other: Member) -> None:
    body = {"cid": str(uuid.uuid4()), "text": text, "mentions": [other.id]}
    sender.change("POST", f"/v1/conversations/{room}/entries", body)


def mute(member: Member, room: str, ms: int = HOUR_MS) -> None:
    until = int(time.time() * 1000) + ms
    member.change("PATCH", f"/v1/conversations/{room}/mine", {"mutedUntilMs": until})


def read(member: Member, room: str, seq: int) -> None:
    with member.connect() as live:
        assert "done" in live.ask({"mark": {"marks": [{"conversation": room, "read": seq}]}})


def test_a_mention_wins_over_the_chatter_of_its_burst(site: Site, pushes: PushService) -> None:
    ben, uma = Member(site), Member(site)
    phone, room = pushes.subscribe(uma), ben.group(uma)
    path = f"/v1/conversations/{room}/entries"
    root = ben.change("POST", path, {"text": "production is down", "mentions": [uma.id]})["seq"]
    ben.change("POST", path, {"text": "a reply that she follows", "thread": root})
    ben.say(room, "lunch anyone?")
    shown = json.loads(phone.next().text)["notification"]
    assert (shown["body"], shown["data"].get("mention")) == ("production is down", True)


def test_a_reply_is_pushed_to_the_followers_of_its_thread(site: Site, pushes: PushService) -> None:
    ada, ben, cleo = Member(site), Member(site), Member(site)
    room = ben.group(ada, cleo)
    path, root = f"/v1/conversations/{room}", ben.say(room, "it crashed")
    ada.change("POST", f"{path}/entries", {"text": "which pod?", "thread": root})
    mute(ada, room)
    read(cleo, room, root)
    follower, other = pushes.subscribe(ada), pushes.subscribe(cleo)
    seq = ben.change("POST", f"{path}/entries", {"text": "the third", "thread": root})["seq"]
    ada.change("PUT", f"{path}/marks", {"read": seq, "keepThreads": True})
    shown = json.loads(follower.next().text)["notification"]
    assert (shown["body"], shown["tag"]) == ("the third", f"{room}/{root}")
    assert shown["navigate"].endswith(f"#{room}/{seq}")
    ben.say(room, "all is well")
    assert json.loads(other.next().text)["notification"]["body"] == "all is well"


def test_a_push_names_the_thread_to_those_who_see_its_root(site: Site, pushes: PushService) -> None:
    ada, ben, late = Member(site), Member(site), Member(site)
    room = ben.group(ada, title="Ops")
    path = f"/v1/conversations/{room}"
    root = ben.say(room, "*Shall* we deploy the new checkout on Friday afternoon?")
    ben.add(room, late)
    read(ada, room, root)
    phones = [pushes.subscribe(ada), pushes.subscribe(late)]

    def titles() -> list[str]:
        reply = {"text": "No!", "thread": root, "mentions": [ada.id, late.id]}
        ben.change("POST", f"{path}/entries", reply)
        return [json.loads(one.next().text)["notification"]["title"] for one in phones]

    assert titles() == ["Ops › Shall we deploy the new checkout on Frid…", "Ops › …"]
    ben.erase(room, root)
    assert titles() == ["Ops › …", "Ops › …"]


def test_a_message_reaches_every_device_but_the_senders(site: Site, pushes: PushService) -> None:
    ann, bob = Member(site, site.register(displayName='Ann "A" Ö')), Member(site)
    own = pushes.subscribe(ann.device(site))
    phone = pushes.subscribe(bob, page="https://chat.example.org/talk/?a=1")
    laptop = pushes.subscribe(bob.device(site))
    room = ann.direct(bob)
    text = 'Grüße\n"你好" \\ \x01 🐦'
    before = time.monotonic()
    seq = ann.say(room, text)
    push = phone.next()
    assert push.at - before >= 3
    assert json.loads(push.text) == {
        "web_push": 8030,
        "mutable": True,
        "notification": {
            "mutable": True,
            "title": 'Ann "A" Ö',
            "body": text.replace("\n", " "),
            "navigate": f"https://chat.example.org/talk/?a=1#{room}/{seq}",
            "tag": room,
            "data": {"user": bob.id, "entry": bob.entry(room, seq)},
        },
    }
    assert (push.headers["TTL"], push.headers["Urgency"]) == ("86400", "high")
    assert push.claims["sub"] == "https://chat.example.org"
    other = laptop.next()
    assert other.notification["navigate"] == f"{site.url}/#{room}/{seq}"
    ann.say(room, "again")
    assert phone.next().notification["tag"] == room
    settle(site, pushes)
    assert own.requests == []


def test_what_a_notification_shows_of_groups_files_and_long_texts(
    site: Site, pushes: PushService
) -> None:
    ann, bob = Member(site, site.register(displayName="Ann")), Member(site)
    inbox = pushes.subscribe(bob)
    shown = {}
    for kind, body in (("image/png", "📷"), ("audio/webm", "🎤"), ("text/csv", "📎 a.b")):
        room = ann.group(bob, title="Birds")
        ann.say(room, "", (ann.upload(b"bytes", kind)["blob"], "a.b"))
        shown[room] = f"Ann: {body}"
    middling, long = ann.group(bob, title="Birds"), ann.group(bob, title="Birds")
    ann.say(middling, "m" * 2000)
    shown[middling] = "Ann: " + "m" * 2000
    ann.say(long, '👩‍👩‍👧"' * 800)
    settle(site, pushes)
    got = {push.notification["tag"]: push.notification for push in inbox.pushes}
    assert len(got) == 5
    assert {one["title"] for one in got.values()} == {"Birds"}
    assert {room: got[room]["body"] for room in shown} == shown
    assert re.fullmatch('Ann: (👩‍👩‍👧"?){110,}…', got[long]["body"])
    assert {room for room, one in got.items() if "entry" not in one["data"]} == {middling, long}


def test_only_a_programs_links_show_their_labels_alone(site: Site, pushes: PushService) -> None:
    ann, bob = Member(site, site.register(displayName="Ann")), Member(site)
    inbox = pushes.subscribe(bob)
    alerts, talk = ann.group(bob, title="Alerts"), ann.group(bob, title="Talk")
    url = ann.change("POST", f"/v1/conversations/{alerts}/webhooks", {"name": "CI"})["url"]
    Site(url).call("POST", "", {"text": "Build <https://ci.example.org/7|[7]> passed"})
    ann.say(talk, "[Bank](https://example.org)")
    bodies = {inbox.next().notification["body"] for _ in range(2)}
    assert bodies == {"CI: Build [7] passed", "Ann: Bank (https://example.org)"}


def test_who_is_passed_over(site: Site, pushes: PushService) -> None:
    ann = Member(site)
    names = ("plain", "reader", "muted", "mentioned", "answered", "unmuted", "left", "unsubscribed")
    people = {name: Member(site) for name in names}
    inboxes = {name: pushes.subscribe(member) for name, member in people.items()}
    room = ann.group(*people.values())
    mute(people["muted"], room)
    mute(people["mentioned"], room)
    mute(people["answered"], room)
    mute(people["unmuted"], room, -1)
    people["unsubscribed"].change("DELETE", SUBSCRIPTIONS)
    question = people["answered"].say(room, "a question")
    ann.change("POST", f"/v1/conversations/{room}/entries", {"text": "yes", "replyTo": question})
    mention(ann, room, "for you", people["mentioned"])
    ann.say(room, "for all")
    mistake = ann.say(room, "a mistake")
    read(people["reader"], room, mistake)
    people["left"].remove(room, people["left"])
    ann.erase(room, mistake)
    settle(site, pushes)
    assert {name: inbox.bodies for name, inbox in inboxes.items() if inbox.requests} == {
        "plain": ["for all"],
        "unmuted": ["for all"],
        "mentioned": ["for you"],
        "answered": ["yes"],
    }


def test_a_blocked_person_rings_no_phone(site: Site, pushes: PushService) -> None:
    ann, bob, cem = Member(site), Member(site), Member(site)
    blocker, blocked = pushes.subscribe(bob), pushes.subscribe(ann)
    plain, muted, mixed = (cem.group(ann, bob) for _ in range(3))
    mute(bob, muted)
    bob.change("PUT", f"/v1/blocks/{ann.id}")
    ann.say(plain, "for all")
    mention(ann, muted, "for you", bob)
    bob.say(plain, "from the blocker")
    cem.say(mixed, "from a third")
    ann.say(mixed, "the newest")
    settle(site, pushes)
    assert [body.split(": ")[-1] for body in blocker.bodies] == ["from a third"]
    assert "from the blocker" in [body.split(": ")[-1] for body in blocked.bodies]


def test_a_device_may_want_only_the_mentions_of_groups(site: Site, pushes: PushService) -> None:
    ann, bob = Member(site), Member(site)
    phone = pushes.subscribe(bob, onlyMentions=True)
    laptop = pushes.subscribe(bob.device(site), onlyMentions=False)
    quiet, calling = ann.group(bob), ann.group(bob)
    ann.say(quiet, "for nobody")
    mention(ann, calling, "for you", bob)
    ann.say(calling, "for all")
    ann.say(ann.direct(bob), "direct")
    settle(site, pushes)
    assert sorted(phone.bodies) == ["direct", "for you"]
    assert sorted(laptop.bodies) == ["direct", "for nobody", "for you"]

    bob.change("POST", SUBSCRIPTIONS, phone.subscription)
    ann.say(quiet, "everything again")
    settle(site, pushes)
    assert phone.bodies[2:] == ["everything again"]


def test_a_burst_becomes_its_newest_message_and_changes_are_not_pushed(
    site: Site, pushes: PushService
) -> None:
    ann, bob = Member(site), Member(site)
    inbox, room = pushes.subscribe(bob), ann.group(bob)
    seqs = [ann.say(room, f"message {number}") for number in range(10)]
    assert inbox.next().notification["body"] == "message 9"
    ann.edit(room, seqs[-1], "edited")
    ann.configure(room, title="Birds")
    settle(site, pushes)
    assert len(inbox.requests) == 1


def test_talk_without_a_pause_is_pushed_too(site: Site, pushes: PushService) -> None:
    ann, bob = Member(site), Member(site)
    inbox, room = pushes.subscribe(bob), ann.direct(bob)
    wait_until(lambda: ann.say(room, "and") > 0 and inbox.pushes != [], "a push amid talk")
    settle(site, pushes)


def test_a_subscription_is_replaced_and_a_repeat_writes_nothing(
    serve: Serve, pushes: PushService
) -> None:
    site = serve(*LOOPBACK).sites[0]
    bob = Member(site)
    assert bob.status("POST", TEST) == 404
    old, new = pushes.subscribe(bob), pushes.subscribe(bob)
    bob.change("POST", TEST)
    assert old.requests == []
    assert new.pushes[0].notification == {
        "mutable": True,
        "title": "Magpie",
        "body": "✓",
        "navigate": f"{site.url}/",
        "tag": "test",
        "data": {"user": bob.id, "test": True},
    }
    before = metric(site, "commands_applied_total")
    for _ in range(40):
        bob.change("POST", SUBSCRIPTIONS, new.subscription)
    # Each of up to 16 shards may still write its first cursor.
    assert metric(site, "commands_applied_total") - before <= 16
    assert [bob.status("POST", TEST) for _ in range(6)] == [204] * 5 + [429]


def test_a_subscription_ends_with_its_device(serve: Serve, pushes: PushService) -> None:
    server = serve(*LOOPBACK, "--rate-limits", "off")
    site = server.sites[0]
    operator = Caller(site, server.operator_token)
    ann, bob, disabled, deleted = (Member(site) for _ in range(4))
    signed_out, revoked, expired = (bob.device(site) for _ in range(3))
    ended = [pushes.subscribe(one) for one in (signed_out, revoked, disabled, deleted)]
    ended.append(pushes.subscribe(expired, expirationTime=time.time() * 1000 - 1))
    kept, room = pushes.subscribe(bob), ann.group(bob, disabled, deleted)
    signed_out.change("DELETE", "/v1/sessions/current")
    bob.change("DELETE", f"/v1/devices/{revoked.session['device']}")
    operator.manage(disabled, "disable")
    operator.manage(disabled, "enable")
    deleted.change("DELETE", "/v1/me", {"password": PASSWORD})
    ann.say(room, "one")
    settle(site, pushes)
    assert [inbox.requests for inbox in ended] == [[]] * 5
    assert kept.bodies == ["one"]

    operator.change("POST", "/admin/key")
    ann, bob = ann.device(site), bob.device(site)
    again = pushes.subscribe(bob)
    assert again.server_key == kept.server_key
    ann.say(room, "two")
    settle(site, pushes)
    assert (kept.bodies, again.bodies) == (["one"], ["two"])


@pytest.mark.parametrize("status", [404, 410])
def test_a_subscription_that_its_service_has_forgotten_is_deleted(
    site: Site, pushes: PushService, status: int
) -> None:
    ann, bob = Member(site), Member(site)
    before = metric(site, 'push_requests_total{outcome="gone"}')
    pushes.subscribe(bob).replies.append(Reply(status))
    ann.say(ann.direct(bob), "hello")
    settle(site, pushes)
    assert metric(site, 'push_requests_total{outcome="gone"}') == before + 1
    wait_until(lambda: bob.status("POST", TEST) == 404, "the subscription ends")
    pushes.subscribe(bob).replies.append(Reply(status))
    assert [bob.status("POST", TEST) for _ in range(2)] == [410, 404]


def test_a_busy_service_is_tried_again_and_a_refusal_is_final(
    pusher: Server, site: Site, pushes: PushService
) -> None:
    ann, bob, eve, joe = (Member(site) for _ in range(4))
    busy, refusing, moved = (pushes.subscribe(one) for one in (bob, eve, joe))
    elsewhere = pushes.inbox(busy.server_key)
    busy.replies += [Reply(429, retry_after=3), Reply(500)]
    refusing.replies += [Reply(403, f"BadJwtToken for {refusing.path}")] * 2
    moved.replies.append(Reply(307, location=elsewhere.subscription["endpoint"]))
    ann.say(ann.group(bob, eve, joe), "hello")
    busy.next()
    first, second, third = (request.at for request in busy.requests)
    assert second - first >= 3 and third - second >= 2
    assert (len(refusing.requests), len(moved.requests), elsewhere.requests) == (1, 1, [])
    answer = eve.call("POST", TEST)
    assert answer.status == 409 and "answered 403: BadJwtToken" in answer.json()["detail"]
    assert pushes.origin in pusher.log and "/push/" not in pusher.log


@pytest.mark.slow
def test_a_dead_service_holds_up_nobody_else(serve: Serve, pushes: PushService) -> None:
    site = serve(*LOOPBACK, "--rate-limits", "off").sites[0]
    ann, bob, eve = (Member(site) for _ in range(3))
    with PushService() as dead:
        dead.answering.clear()
        stuck, served = dead.subscribe(eve), pushes.subscribe(bob)
        # More than may be under way in all.
        for number in range(150):
            ann.say(ann.group(eve), f"stuck {number}")
        wait_until(lambda: metric(site, "push_waiting") == 150, "all are owed")
        ann.say(ann.direct(bob), "through")
        served.next()
        assert metric(site, "push_waiting") >= 150
        answer = eve.call("POST", TEST)
        assert answer.json()["detail"] == "the push service did not answer in time"
        dead.answering.set()
        wait_until(lambda: len(set(stuck.bodies)) == 150, "all come in the end", 90)


def test_wrong_subscriptions_are_refused_by_field(site: Site, pushes: PushService) -> None:
    bob = Member(site)
    right = pushes.inbox("").subscription
    keys, endpoint = right["keys"], right["endpoint"]
    off_curve = encode(decode(keys["p256dh"])[:33] + bytes(32))
    wrong: list[tuple[str, dict[str, object]]] = [
        ("endpoint", {"endpoint": ""}),
        ("endpoint", {"endpoint": endpoint.replace("http", "ftp")}),
        ("endpoint", {"endpoint": endpoint + "\r\nX: y"}),
        ("endpoint", {"endpoint": endpoint + "x" * 2048}),
        ("endpoint", {"endpoint": endpoint.replace("127.0.0.1", "localhost")}),
        ("keys.p256dh", {"keys": None}),
        ("keys.p256dh", {"keys": keys | {"p256dh": off_curve}}),
        ("keys.auth", {"keys": keys | {"auth": "AAAA"}}),
        ("expirationTime", {"expirationTime": -5}),
        ("page", {"page": "/here"}),
        ("page", {"page": f"{site.url}/#room"}),
        ("page", {"page": f"{site.url}/{'x' * 512}"}),
    ]
    for field, change in wrong:
        answer = bob.call("POST", SUBSCRIPTIONS, right | change)
        assert (answer.status, answer.json()["detail"].split(":")[0]) == (400, field), change
    assert site.call("POST", SUBSCRIPTIONS, right).status == 401
    assert bob.status("POST", TEST) == 404


def test_this_machine_is_not_reached_unless_the_operator_allows_it(
    serve: Serve, certificate: Certificate
) -> None:
    with PushService(certificate, "localhost") as inside, PushService() as allowed:
        options = ["--push-authority", str(certificate.authority)]
        bob = Member(serve(*options, "--push-host", f"127.0.0.1:{allowed.port}").sites[0])
        # A name is taken, since its addresses may change; they are checked at each push.
        subscription = inside.subscribe(bob).subscription
        answer = bob.call("POST", TEST)
        assert answer.json()["detail"] == "the push service has no public address"
        by_address = {"endpoint": subscription["endpoint"].replace("localhost", "127.0.0.1")}
        assert bob.status("POST", SUBSCRIPTIONS, subscription | by_address) == 400
        assert inside.connections == 0
        allowed.subscribe(bob)
        bob.change("POST", TEST)


@pytest.mark.parametrize("is_trusted", [True, False])
def test_a_service_needs_a_certificate_that_the_server_trusts(
    serve: Serve, certificate: Certificate, is_trusted: bool
) -> None:
    options = ["--push-host", "localhost", "--push-contact", "mailto:admin@example.org"]
    options += ["--push-authority", str(certificate.authority)] * is_trusted
    bob = Member(serve(*options).sites[0])
    with PushService(certificate, "localhost") as service:
        inbox = service.subscribe(bob)
        answer = bob.call("POST", TEST)
    if is_trusted:
        assert inbox.pushes[0].claims["sub"] == "mailto:admin@example.org"
    else:
        assert "no valid certificate" in answer.json()["detail"] and inbox.requests == []


def test_push_can_be_turned_off(serve: Serve, pushes: PushService) -> None:
    bob = Member(serve(*LOOPBACK, "--push", "off").sites[0])
    assert bob.status("GET", "/v1/push-key") == 404
    assert bob.status("POST", SUBSCRIPTIONS, pushes.inbox("").subscription) == 404


@pytest.mark.parametrize(
    "option", [("--push-contact", "admin@example.org"), ("--push-host", "https://a.example")]
)
def test_wrong_options_are_refused(own_folder: Path, option: tuple[str, str]) -> None:
    command = [str(BINARIES / "magpie"), "serve", "--data", str(own_folder), *option]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    assert done.returncode == 2 and option[0] in done.stderr


def stop(node: Node) -> None:
    """A graceful stop, after which the log is not applied again."""
    assert node.process
    node.process.terminate()
    assert node.process.wait(60) == 0


def await_rest(site: Site) -> None:
    """Waits until the node has applied nothing for three seconds, so its cursors are written."""
    last = (-1, 0.0)

    def rests() -> bool:
        nonlocal last
        if (count := metric(site, "log_entries_applied_total")) != last[0]:
            last = (count, time.monotonic())
        return time.monotonic() - last[1] > 3

    wait_until(rests, "the node is idle")


@pytest.mark.slow
@pytest.mark.parametrize("is_graceful", [False, True], ids=["kill -9", "SIGTERM"])
def test_a_restart_goes_on_from_the_cursor(
    start_nodes: StartNodes, pushes: PushService, is_graceful: bool
) -> None:
    node = start_nodes(1, pushHosts=["127.0.0.1"]).all[0]
    ann, bob = Member(node.site), Member(node.site)
    inbox = pushes.subscribe(bob)
    early, failed, late = (ann.group(bob) for _ in range(3))
    ann.say(early, "pushed")
    inbox.next()
    await_rest(node.site)
    inbox.replies.append(Reply(503, retry_after=300))
    ann.say(failed, "to be tried again")
    wait_until(lambda: len(inbox.requests) == 2, "the first try")
    await_rest(node.site)
    ann.say(late, "not tried yet")
    if is_graceful:
        stop(node)
    node.restart()
    settle(node.site, pushes)
    owed = {"not tried yet", "to be tried again"}
    wait_until(lambda: owed <= set(inbox.bodies), "both come")
    await_rest(node.site)
    # What lies behind the cursor may come twice.
    assert [body for body in inbox.bodies if body not in owed] == ["pushed"]


def test_messages_from_before_push_began_are_not_pushed(
    start_nodes: StartNodes, pushes: PushService
) -> None:
    node = start_nodes(1, push=False, pushHosts=["127.0.0.1"]).all[0]
    ann, bob = Member(node.site), Member(node.site)
    ann.say(ann.direct(bob), "before")
    node.settings["push"] = True
    node.restart()
    inbox = pushes.subscribe(bob)
    settle(node.site, pushes)
    assert inbox.requests == []


def test_a_cluster_pushes_once_and_goes_on_when_a_leader_dies(
    start_nodes: StartNodes, pushes: PushService
) -> None:
    first, second, third = start_nodes(pushHosts=["127.0.0.1"], shards=16).all
    ann, bob = Member(second.site), Member(third.site)
    inbox = pushes.subscribe(bob.at(first.site))
    rooms = [ann.group(bob) for _ in range(24)]

    def leads() -> int:
        return int(first.site.call("GET", "/status").json()["groupsLed"])

    wait_until(lambda: 4 <= leads() <= 7, "the shards are spread", 90)
    for room in rooms:
        ann.say(room, "all are up")
    wait_until(lambda: len(inbox.pushes) >= 24, "the first round")
    await_rest(second.site)
    assert sorted(push.notification["tag"] for push in inbox.pushes) == sorted(rooms)
    assert metric(first.site, 'push_requests_total{outcome="taken"}') > 0

    for room in rooms:
        ann.say(room, "one goes")
    first.kill()

    def reached() -> set[str]:
        shown = [push.notification for push in inbox.pushes]
        return {one["tag"] for one in shown if one["body"] == "one goes"}

    wait_until(lambda: reached() == set(rooms), "the second round", 90)
    assert inbox.bodies.count("all are up") == 24
