"""Clients use a relay as they do a node, also while relays, links and nodes fail."""

import json
import os
import signal
import socket
import ssl
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from itertools import product
from pathlib import Path

import pytest
from club import a_club_meets
from conftest import Keep, StartNodes, unless_spread
from http_stories import a_message_lives_over_http, sends_right_behind_auth
from json_socket import JSON_FRAMES
from nodes import Node
from old_clients import PROXY, unpack_released_client
from people import PASSWORD, Site, chat
from playwright.sync_api import expect
from ports import free_port
from proxies import Certificate, Nginx
from relays import TOKEN, Relay, Relayed, Upstream, await_log, megabytes, metric, stalled
from rooms import Caller, Member
from servers import BINARIES, ROOT, Program, Service, output, wait_until
from tabs import Tabs, row, sees, write
from uploads import MB, PIECE, begin, create, loaded, offset_of, patch, send_part
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.sync.client import ClientConnection, connect
from websockets.typing import Subprotocol

StartRelay = Callable[..., Relay]
CACHE_MB = 4
FILE_LIMIT_MB = 256
BINARY = "application/octet-stream"
FETCHED = "relay_cache_fetched_bytes_total"
REFUSED = "token is wrong or revoked"


@pytest.fixture(scope="module")
def node(folder: Path, request: pytest.FixtureRequest) -> Service:
    """A node for tests that leave it running."""
    return unless_spread(
        request, lambda: Upstream(folder / "upstream", "--file-limit", str(FILE_LIMIT_MB))
    )


@pytest.fixture(scope="module")
def relay(node: Upstream, folder: Path) -> Iterator[Relay]:
    """A relay of that node, with a small cache."""
    relay = Relay(folder, node.url, "--cache-size", str(CACHE_MB))
    try:
        relay.await_link()
        yield relay
    finally:
        relay.stop()


@pytest.fixture
def own_node(own_folder: Path, keep: Keep) -> Upstream:
    """A node for this test alone."""
    keep(node := Upstream(own_folder))
    return node


@pytest.fixture
def nodes(start_nodes: StartNodes, own_folder: Path) -> list[Node]:
    """A cluster of three that lets relays in."""
    (tokens := own_folder / "tokens").write_text(TOKEN)
    return start_nodes(relayTokenFile=str(tokens), shards=1).all


@pytest.fixture
def start_relay(own_folder: Path, keep: Keep) -> StartRelay:
    """Starts relays, and waits for their links."""

    def start(upstream: str, *options: str, token: bytes = TOKEN.encode()) -> Relay:
        keep(relay := Relay(own_folder, upstream, *options, token=token))
        relay.await_link()
        return relay

    return start


def link_to(node: Upstream, token: str = TOKEN) -> AbstractContextManager[ClientConnection]:
    """A link on which the test plays the relay."""
    return connect(
        f"ws://127.0.0.1:{node.port}/relay",
        subprotocols=[Subprotocol("magpie.relay.1")],
        additional_headers={"Magpie-Relay": token},
        proxy=None,
    )


@contextmanager
def bare_socket(member: Member) -> Iterator[ClientConnection]:
    """A socket that is signed in, and stops reading when the test does."""
    with connect(
        member.site.socket_url,
        subprotocols=JSON_FRAMES,
        proxy=None,
        max_queue=1,
        ping_timeout=None,
        close_timeout=0,
    ) as live:
        live.send(json.dumps({"auth": {"token": member.token}}))
        assert "hello" in json.loads(live.recv(30)) and "ready" in json.loads(live.recv(30))
        yield live


def test_answers_and_the_page_name_only_the_relay(
    nodes: list[Node], start_relay: StartRelay
) -> None:
    """Its clients may be unable to reach a node, and must not move to one."""
    first, second, _ = nodes
    relay = start_relay(first.site.url)
    ada = Member(relay.site)
    signed_in = relay.site.sign_in(ada.name, PASSWORD).json()
    refreshed = ada.device(relay.site).change("POST", "/v1/sessions/current/refresh")
    for answer in (ada.session, signed_in, refreshed, ada.get("/v1/me")):
        assert answer["websocketUrl"] == relay.site.socket_url
        assert [one["url"] for one in answer["nodes"]] == [relay.site.url]
    assert second.site.url in first.site.call("GET", "/").body.decode()
    page = relay.site.call("GET", "/")
    assert page.status == 200
    for text in (page.body.decode(), str(page.headers)):
        assert not [node.site.url for node in nodes if f":{node.port}" in text], text


@pytest.mark.slow
def test_a_relay_falls_back_on_its_second_upstream(
    nodes: list[Node], start_relay: StartRelay
) -> None:
    """Its client resumes, and gets what was said after the first node died."""
    first, second, third = nodes
    relay = start_relay(first.site.url, "--upstream", second.site.url)
    ada, ben = Member(relay.site), Member(third.site)
    room = ben.group(ada)
    seq = ben.say(room, "Before")
    with ada.connect() as live:
        first.kill()
        assert live.hears("closing")["resume"]
    wait_until(lambda: third.site.call("GET", "/readyz?writes=1").status == 200, "new leaders")
    ben.say(room, "Meanwhile")
    await_log(relay, f"linked to {second.site.url}")
    wait_until(relay.is_ready, "the link")
    known = {name: live.ready[name] for name in ("epoch", "position")}
    with ada.resume(**known, have={room: str(seq)}) as live:
        assert live.hears("entry")["message"]["text"] == "Meanwhile"


def test_a_relay_names_the_epoch_of_its_node(node: Upstream, relay: Relay) -> None:
    """Clients would otherwise forget what they have when they move, and keep it after a restore."""
    ada = Member(node.site)
    with ada.connect() as near, ada.at(relay.site).connect() as far:
        assert far.ready["epoch"] == near.ready["epoch"] != "0"


def test_frames_equal_those_of_a_direct_socket(node: Upstream, relay: Relay) -> None:
    """Ben listens and asks on both ways at once, while Ada writes through the relay."""
    ada, ben = Member(relay.site), Member(node.site)
    room = ada.group(ben, title="Vögel")
    first = ada.say(room, "A heron")
    ben.await_listed(room)
    blob = ada.upload(b"\x89PNG a bird")["blob"]
    with ada.connect() as writer, ben.connect() as near, ben.at(relay.site).connect() as far:

        def both_hear(kind: str) -> str:
            frame = near.hears(kind)
            assert far.hears(kind) == frame
            return str(frame)

        def both_ask(kind: str, **fields: object) -> str:
            direct, relayed = (live.ask({kind: fields}) | {"id": ""} for live in (near, far))
            assert relayed == direct
            return str(direct)

        assert far.ready["changed"] == near.ready["changed"]
        media = [{"blob": blob, "name": "Elster ä.png"}]
        changes: list[tuple[str, dict[str, object], str]] = [
            ("send", {"text": "🐦", "media": media, "replyTo": first, "mentions": [ben.id]}, "&s="),
            ("edit", {"target": first + 1, "text": "A magpie"}, "A magpie"),
            ("react", {"target": first + 1, "emoji": "👍"}, "👍"),
            ("pin", {"target": first + 1}, "pin"),
            ("erase", {"target": first, "forAll": True}, "erase"),
        ]
        for kind, fields, expected in changes:
            assert writer.attempt(kind, conversation=room, **fields) == "sent"
            assert expected in both_hear("entry")
        assert "reactions" in both_ask("pull", conversation=room)
        assert "highlights" in both_ask("search", q="magpie")
        assert "not_found" in both_ask("pull", conversation=str(uuid.uuid4()))
        writer.ask({"typing": {"conversation": room}})
        assert ada.id in both_hear("typing")
        writer.ask({"typing": {"conversation": room, "thread": first + 1}})
        assert "thread" in both_hear("typing")
        far.ask({"typing": {"conversation": room, "thread": first + 1}})
        assert int(writer.hears("typing")["thread"]) == first + 1
        ada.change("PATCH", "/v1/me", {"avatar": blob})
        assert "avatarUrl" in both_hear("user")
        assert "done" in both_ask("watch", users=[ada.id])
        assert "ONLINE" in both_hear("presence")
        writer.ask({"activity": {"active": False}})
        assert "AWAY" in both_hear("presence")


def test_programs_use_a_relay_as_they_do_a_node(node: Upstream, relay: Relay) -> None:
    """The description sends them to the relay, and its calls work there."""
    document = relay.site.call("GET", "/openapi.json").json()
    assert document["servers"] == [{"url": relay.site.url}]
    assert document["paths"] == node.site.call("GET", "/openapi.json").json()["paths"]
    ada = Member(relay.site)
    a_message_lives_over_http(ada, Member(relay.site))
    sends_right_behind_auth(ada)
    form = {"Content-Type": "multipart/form-data; boundary=x"}
    assert ada.call("POST", "/v1/media", b"--x--", form).status == 415


def test_signing_out_ends_the_socket(node: Upstream, relay: Relay) -> None:
    """The relay does not see the request, and the user's other device stays."""
    ada = Member(relay.site)
    with ada.connect() as live, ada.device(relay.site).connect() as other:
        ada.at(node.site).change("DELETE", "/v1/sessions/current")
        assert live.close_code() == 4502
        assert other.attempt("send", user=ada.id, text="Still here") == "sent"
    assert ada.status("GET", "/v1/me") == 401


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_token_file_may_come_from_windows(
    node: Upstream, start_relay: StartRelay, encoding: str
) -> None:
    """It has a byte order mark and CRLF."""
    assert start_relay(node.url, token=f"# Asia\r\n{TOKEN} \r\n".encode(encoding)).is_ready()


def test_a_wrong_token_gets_nothing(node: Upstream, own_folder: Path, keep: Keep) -> None:
    """Both logs say so, without the token. The right one works after a reload."""
    wrong, ada = TOKEN[::-1], Member(node.site)
    keep(relay := Relay(own_folder, node.url, token=wrong.encode()))
    await_log(relay, REFUSED)
    await_log(node, "refused=permission_denied")
    for path in ("/", "/readyz", "/v1/me"):
        assert relay.site.call("GET", path, token=ada.token).status == 503
    with pytest.raises(InvalidStatus, match="503"):
        ada.at(relay.site).connect()
    with pytest.raises(InvalidStatus, match="403"), link_to(node, wrong):
        pass
    assert ada.call("GET", "/v1/me", headers={"Magpie-Relay": wrong}).status == 403
    assert wrong not in relay.log + node.log

    relay.token_file.write_text(TOKEN)
    relay.process.send_signal(signal.SIGHUP)
    relay.await_link()


def test_a_revoked_token_ends_the_link(own_node: Upstream, start_relay: StartRelay) -> None:
    """Clients are sent away, and not even the cache serves them."""
    relay = start_relay(own_node.url)
    ada = Member(relay.site)
    link = ada.upload(b"A bird")["url"]
    assert relay.site.call("GET", link).body == b"A bird"
    with ada.connect() as live:
        own_node.token_file.write_text("")
        own_node.process.send_signal(signal.SIGHUP)
        assert live.hears("closing")["resume"]
    for program in (relay, own_node):
        await_log(program, REFUSED)
    assert relay.site.call("GET", link).status == 503
    wait_until(lambda: metric(own_node.site, "relays") == 0, "the end of the link")


@pytest.mark.parametrize(
    "frame",
    [b"", b"\x01\x01\xff", b"\x01\x01\x07\x00", b"\x07\x41\x05\x01", b"\xff" * 20, "text"],
    ids=["empty", "unknown kind", "cut short", "wrong number", "endless varint", "text"],
)
def test_a_malformed_frame_ends_its_link_alone(
    node: Upstream, relay: Relay, frame: bytes | str
) -> None:
    """The reason names the frame, so the link has not merely timed out."""
    ada = Member(relay.site)
    with ada.connect() as live, link_to(node) as link:
        assert link.recv(30)[:2] == b"\x01\x01"
        link.send(frame)
        with pytest.raises(ConnectionClosed) as closed:
            link.recv(30)
        assert closed.value.rcvd and "frame" in closed.value.rcvd.reason
        assert live.attempt("send", user=ada.id, text="Still here") == "sent"


def test_a_local_relay_opens_no_operator_route(node: Upstream, relay: Relay) -> None:
    """The node trusts programs on its machine, but not the clients of such a program."""
    assert node.site.call("GET", "/status").status == 200
    far = {"X-Forwarded-For": "192.0.2.7"}
    for fields in ({}, far, far | {"Magpie-Relay-For": "127.0.0.1"}):
        for path in ("/status", "/admin/relays", "/admin/users", "/admin/hot"):
            assert relay.site.call("GET", path, headers=fields).status == 401, (path, fields)
    assert relay.site.call("POST", "/admin/first-account").status == 401
    assert relay.site.call("GET", "/admin/relays", token=TOKEN).status == 401
    assert relay.site.call("GET", "/metrics", headers=far).status == 401
    assert b"magpie_disk" not in relay.site.call("GET", "/metrics").body
    access = ["--url", node.url, "--token-file", node.data / "operator-token"]
    assert relay.site.url in output(BINARIES / "magpie", "admin", "relays", *access)


def test_an_upload_resumes_after_its_connection_broke(relay: Relay) -> None:
    """Its location is at the relay, and the bytes of the broken request count."""
    ada, content = Member(relay.site), os.urandom(2 * MB + 7)
    assert create(ada, 1).headers["Location"].startswith(("/", relay.site.url))
    path = begin(ada, len(content))
    fields = {**PIECE, "Upload-Offset": "0", "Content-Length": str(len(content))}
    with send_part(ada, "PATCH", path, fields, content[:MB]) as connection:
        connection.settimeout(30)
        connection.shutdown(socket.SHUT_WR)
        connection.recv(1)
    wait_until(lambda: offset_of(ada, path) > 0, "the first part")
    assert patch(ada, path, 0, b"again").status == 409
    offset = offset_of(ada, path)
    assert patch(ada, path, offset, content[offset:]).status == 204
    assert loaded(ada, path).body == content


def test_uploads_are_refused_before_their_end(node: Upstream, start_relay: StartRelay) -> None:
    """The client gets the node's refusal while the relay still waits for the body."""
    relay = start_relay(node.url)
    ada, too_large = Member(relay.site), {"Content-Length": str((FILE_LIMIT_MB + 1) * MB)}
    refusals = [
        (413, too_large),
        (413, too_large | {"Expect": "100-continue"}),
        (401, {"Content-Length": str(MB), "Authorization": "Bearer wrong"}),
    ]
    for (status, fields), sent in product(refusals, (0, 100_000)):
        with send_part(ada, "POST", "/v1/media", fields, bytes(sent)) as connection:
            connection.settimeout(10)
            with connection.makefile("rb") as lines:
                statuses = (int(line.split()[1]) for line in lines if line.startswith(b"HTTP/"))
                assert next((one for one in statuses if one != 100), 0) == status, relay.log[:999]
            assert ada.upload(b"A bird")["size"] == "6"


def test_bodies_that_never_come_hold_no_other_request_up(
    node: Upstream, start_relay: StartRelay
) -> None:
    """One network may have 512 requests under way to the node."""
    ada = Member(start_relay(node.url).site)
    fields = {"Content-Length": "6", "X-Forwarded-For": "203.0.113.7"}
    with ExitStack() as stack:
        for _ in range(600):
            stack.enter_context(send_part(ada, "POST", "/v1/media", fields, b""))
        whole = stack.enter_context(send_part(ada, "POST", "/v1/media", fields, b"A bird"))
        whole.settimeout(30)
        assert whole.recv(12).startswith(b"HTTP/1.1 20")


@pytest.mark.parametrize("size", [0, MB + 100])
def test_downloads_equal_those_of_the_node(node: Upstream, relay: Relay, size: int) -> None:
    """Status, fields and bytes agree, also for a range across two pieces of the cache."""
    ada = Member(relay.site)
    room, blob = ada.group(), ada.upload(os.urandom(size))["blob"]
    path = ada.link(room, ada.say(room, "Look", (blob, "ä.png")))
    tag = node.site.call("HEAD", path).headers["ETag"]
    ranges = [f"{MB - 5}-{MB + 5}", "0-0", "-10", "70000-", f"{size}-", "0-1,5-6", "nonsense"]
    asked = [{"Range": f"bytes={part}"} for part in ranges] + [{}, {"If-None-Match": tag}]
    asked += [{"Range": "bytes=3-9", "If-Range": known} for known in (tag, '"other"')]

    def answer(site: Site, method: str, fields: dict[str, str]) -> tuple[int, object, bytes]:
        got = site.call(method, path, headers=fields)
        del got.headers["Date"], got.headers["Cache-Control"]  # Both follow the clock.
        return got.status, sorted((k.lower(), v) for k, v in got.headers.items()), got.body

    statuses = set()
    for fields in asked:
        for method in ("GET", "HEAD"):
            direct = answer(node.site, method, fields)
            assert answer(relay.site, method, fields) == direct, (method, fields)
            statuses.add(direct[0])
    assert statuses >= ({200, 206, 304, 416} if size else {200, 304})
    assert "private" in relay.site.call("GET", path).headers["Cache-Control"]


def test_a_cached_file_is_fetched_once_and_refused_when_erased(
    node: Upstream, relay: Relay
) -> None:
    """The erasure does not pass the relay. Nor does the cache serve anybody without a link."""
    ada, content = Member(node.site), os.urandom(300_000)
    room, blob = ada.group(), ada.upload(content)["blob"]
    seq = ada.say(room, "Look", (blob, "bird.png"))
    link, fetched = ada.link(room, seq), metric(relay.site, FETCHED)
    hits = metric(relay.site, "relay_cache_hit_bytes_total")
    for _ in range(3):
        assert relay.site.call("GET", link).body == content
    assert metric(relay.site, FETCHED) == fetched + len(content)
    assert metric(relay.site, "relay_cache_hit_bytes_total") >= hits + 2 * len(content)
    assert Member(relay.site).status("GET", f"/media/{blob}") == 404

    ada.erase(room, seq)
    for fields in ({}, {"Range": "bytes=0-9"}):
        assert relay.site.call("GET", link, headers=fields).status == 404
    assert ada.at(relay.site).status("GET", f"/media/{blob}") == 404


def test_the_cache_stays_within_its_size(relay: Relay) -> None:
    """Downloads evict each other's pieces, and one file is larger than the whole cache."""
    ada = Member(relay.site)
    files = [os.urandom(size) for size in ((CACHE_MB + 1) * MB, 2 * MB + 1, 70_000)]
    links = [ada.upload(content, BINARY)["url"] for content in files]
    with ThreadPoolExecutor(4) as pool:
        assert list(pool.map(lambda link: ada.call("GET", link).body, links * 2)) == files * 2
    assert 0 < metric(relay.site, "relay_cache_bytes") <= CACHE_MB * MB
    assert 0 < relay.cache_disk_bytes() <= CACHE_MB * MB


def test_tls_on_both_sides(
    certificate: Certificate, start_relay: StartRelay, own_folder: Path, keep: Keep
) -> None:
    """A relay that does not trust the node's authority gets no link, and names the remedy."""
    files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
    keep(node := Upstream(own_folder, *files))
    url = f"https://localhost:{node.port}"
    keep(wary := Relay(own_folder, url))
    relay = start_relay(url, "--upstream-authority", str(certificate.authority), *files)
    site = Site(f"https://localhost:{relay.port}", certificate.trust)
    chat(site)
    assert Member(site).session["websocketUrl"] == site.socket_url
    await_log(wary, "not trusted; see --upstream-authority")
    assert not wary.is_ready()


@pytest.mark.slow
def test_a_relay_gets_and_keeps_a_certificate(
    node: Upstream, start_relay: StartRelay, own_folder: Path, keep: Keep
) -> None:
    """After a restart it serves the same one, though Pebble is gone."""
    domain, plain = "relay.magpie.test", free_port()
    keep(pebble := Program([str(ROOT / "Tests/Outside/pebble"), str(plain)], own_folder))
    directory = pebble.first_line().split()[1]
    assert pebble.process.stdout
    authority = own_folder / "pebble.pem"
    authority.write_text(Path(pebble.process.stdout.readline().decode().split()[1]).read_text())
    options = ["--domain", domain, "--plain-listen", f"127.0.0.1:{plain}"]
    options += ["--acme-directory", directory, "--acme-authority", str(authority)]

    def served(relay: Relay) -> str:
        with suppress(OSError):
            pem = ssl.get_server_certificate(("127.0.0.1", relay.port), timeout=10)
            return subprocess.check_output(["openssl", "x509", "-text"], input=pem, text=True)
        return ""

    relay = start_relay(node.url, *options)
    wait_until(lambda: "Pebble" in served(relay), "a certificate", 60)
    issued = served(relay)
    assert f"DNS:{domain}" in issued
    # Pebble does not show its root, and the name resolves only there.
    trust = ssl.create_default_context(cadata=issued)
    trust.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    trust.check_hostname = False
    chat(Site(f"https://127.0.0.1:{relay.port}", trust))
    for program in (relay, pebble):
        program.stop()
    assert served(start_relay(node.url, *options, "--cache", str(relay.cache))) == issued


@pytest.mark.slow
def test_clients_of_a_killed_relay_miss_nothing(
    node: Upstream, start_relay: StartRelay, own_folder: Path, keep: Keep
) -> None:
    """Twenty users of the Swift library write throughout, and resume through the other relay."""
    relays = [start_relay(node.url) for _ in range(2)]
    command = [str(BINARIES / "magpie-load"), "chat", "--json"]
    command += ["--url", ",".join(relay.site.url for relay in relays)]
    command += ["--users=20", "--conversations=8", "--members=5", "--rate=40", "--seconds=8"]
    keep(load := Program(command, own_folder))
    wait_until(lambda: sum(metric(r.site, "frames_sent_total") for r in relays) > 300, "load", 60)
    survivor, victim = sorted(relays, key=lambda relay: metric(relay.site, "sockets"))
    victim.process.kill()
    wait_until(lambda: metric(survivor.site, "sockets") == 20, "all at the other relay")
    result = json.loads(load.first_line())
    assert (result["answered"], result["deliveries"]) == (320, 320 * 4), result
    assert load.process.wait(30) == 0


@pytest.mark.slow
def test_large_files_and_stalled_downloads_take_little_memory(
    node: Upstream, start_relay: StartRelay
) -> None:
    """Twenty clients stop reading a file of 128 MiB, while another loads all of it."""
    cached, uncached = (start_relay(node.url, "--cache-size", size) for size in ("16", "0"))
    before = {relay: megabytes(relay, "VmHWM") for relay in (cached, uncached)}
    ada, content = Member(cached.site), os.urandom(128 * MB)
    link = ada.upload(content, BINARY)["url"]
    for relay, start in before.items():
        with ExitStack() as stack:
            for _ in range(20):
                reader = stack.enter_context(send_part(ada.at(relay.site), "GET", link, {}, b""))
                reader.settimeout(30)
                assert reader.recv(12) == b"HTTP/1.1 200"
            is_whole = relay.site.call("GET", link).body == content
            assert is_whole
        assert megabytes(relay, "VmHWM") - start < 96
    assert 0 < cached.cache_disk_bytes() <= 16 * MB


@pytest.mark.slow
def test_stalled_sockets_take_little_memory(own_node: Upstream, start_relay: StartRelay) -> None:
    """Ten sockets read nothing of 30 MB each, and hold up nobody else."""
    relay = start_relay(own_node.url)
    ada, ben = Member(own_node.site), Member(relay.site)
    sleepers = [Member(relay.site) for _ in range(10)]
    room = ada.group(ben, *sleepers)
    with ExitStack() as stack:
        for sleeper in sleepers:
            sleeper.await_listed(room)
            stack.enter_context(bare_socket(sleeper))
        before = megabytes(relay, "VmHWM")
        with ada.connect() as writer:
            for _ in range(500):
                writer.write(room, "\x01" * 10_000)  # Six bytes each in JSON.
        with ben.connect() as live:
            ada.say(room, "Awake?")
            assert live.hears("entry")["message"]["text"] == "Awake?"
        assert megabytes(relay, "VmHWM") - before < 20
    assert "no link" not in relay.log


@pytest.mark.slow
def test_a_stalled_upstream_takes_little_memory(
    own_node: Upstream, start_relay: StartRelay
) -> None:
    """Clients push messages and a file until they are stopped, and go on when the node is back."""
    relay = start_relay(own_node.url)
    ada = Member(relay.site)
    before = megabytes(relay, "VmHWM")

    def flood(live: ClientConnection) -> None:
        # The relay refuses quickly, so no fixed number of messages outlasts its wait for the node.
        deadline = time.monotonic() + 180
        with pytest.raises(ConnectionClosed):
            while time.monotonic() < deadline:
                message = {"user": ada.id, "cid": str(uuid.uuid4()), "text": "." * 16_000}
                live.send(json.dumps({"id": "1", "send": message}))
                with suppress(TimeoutError):
                    live.recv(0)

    with ada.connect() as idle, ThreadPoolExecutor(4) as pool, ExitStack() as stack:
        writers = [stack.enter_context(bare_socket(Member(relay.site))) for _ in range(4)]
        stack.enter_context(stalled(own_node))
        with send_part(ada, "POST", "/v1/media", {"Content-Length": str(256 * MB)}, b"") as upload:
            floods = pool.map(flood, writers)
            upload.settimeout(5)
            # The upload is held up. Or the relay, having lost its link, refuses and discards it.
            try:
                upload.sendall(bytes(256 * MB))
            except OSError:
                pass
            else:
                assert upload.recv(12).startswith(b"HTTP/1.1 50")
        list(floods)
        assert idle.hears("closing")["resume"]
        assert not relay.is_ready()
        assert megabytes(relay, "VmHWM") - before < 64
    wait_until(relay.is_ready, "a new link")
    chat(relay.site)


@pytest.mark.slow
def test_a_node_drops_a_stalled_relay(own_node: Upstream, start_relay: StartRelay) -> None:
    """When the relay wakes, it tells its clients to resume, and links again."""
    relay = start_relay(own_node.url)
    operator = Caller(own_node.site, own_node.operator_token)
    with Member(relay.site).connect() as live:
        assert [one["sockets"] for one in operator.get("/admin/relays")["relays"]] == [1]
        with stalled(relay):
            wait_until(lambda: not operator.get("/admin/relays")["relays"], "the end of the link")
        assert live.hears("closing")["resume"]
    wait_until(relay.is_ready, "a new link")
    chat(relay.site)


@pytest.mark.slow
def test_the_released_web_client_uses_a_relay(
    node: Upstream, start_relay: StartRelay, own_folder: Path, keep: Keep, tabs: Tabs
) -> None:
    """The client of 0.5.0 signs in, reads, hears and writes."""
    relay, released, port = start_relay(node.url), own_folder / "released", free_port()
    unpack_released_client(released, "69bca017")
    places = {"files": released, "outage": own_folder / "no", "server": relay.site.url}
    keep(Nginx(own_folder / "nginx", PROXY.format(port=port, **places), port))
    ann, bob = Member(Site(f"http://127.0.0.1:{port}")), Member(node.site)
    room = bob.group(ann, title="Garden")
    bob.say(room, "Before")
    page = tabs.sign_in(ann)
    row(page, "Garden").click()
    sees(page, "Before")
    bob.say(room, "Live", (bob.upload(b"Roses", "text/plain")["blob"], "plan.txt"))
    sees(page, "plan.txt")
    write(page, "Thanks")
    expect(page.locator(".msg[data-seq] .body")).to_have_text(["Before", "Live", "Thanks"])
    assert bob.hits("thanks") == ["Thanks"]
    assert metric(relay.site, "sockets") == 1


@pytest.mark.slow
def test_the_clubs_story_passes_through_a_relay(
    start_relay: StartRelay, own_folder: Path, keep: Keep, tabs: Tabs, screenshots: Path
) -> None:
    """Invitations lead to the relay, and no socket goes to the node."""
    keep(node := Upstream(own_folder, "--registration", "closed", "--rate-limits", "on"))
    relay = start_relay(node.url, "--rate-limits", "on")
    page = a_club_meets(Relayed(node, relay), tabs)
    page.screenshot(path=screenshots / "relay-story.png")
    assert page.url.startswith(relay.site.url)
    assert metric(node.site, "frames_sent_total") == 0 < metric(relay.site, "frames_sent_total")
