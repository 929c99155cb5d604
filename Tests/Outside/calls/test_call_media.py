"""Sound and pictures between browsers: by each way, through failing nodes, and only to members."""

import time
from collections.abc import Iterator

import pytest
from calling import Way, ask, await_media, await_state, calling_browser, received, ring, sign_in
from conftest import Serve, StartNodes
from cores import FIND_STORE
from people import Site
from playwright.sync_api import Browser, Page, expect
from proxies import Certificate
from rooms import Caller, Member
from servers import Server, wait_until
from tabs import NO_NODE, Tabs, has_its_files, press, row

PACKETS = """Promise.all(connections.filter((one) => one.signalingState !== "closed")
  .map((one) => one.getStats())).then((reports) => reports.flatMap((one) => [...one.values()])
  .reduce((sum, { type, packetsReceived }) => sum + (type === "inbound-rtp" && packetsReceived), 0))"""
IS_ON_NEW_PATH = """call.stats().then(([report]) => {
  const all = [...report.values()];
  const pair = report.get(all.find(({ type }) => type === "transport").selectedCandidatePairId);
  const { usernameFragment } = report.get(pair?.localCandidateId) ?? {};
  return connections[0].localDescription.sdp.includes(`ice-ufrag:${usernameFragment}`);
})"""
# The page of somebody who does not want to go: it keeps its connections, whatever the server says.
STAY = "void (call.end = call.mesh.drop = () => {})"
# The roster forgets a farewell after ten seconds.
NOTE_FAREWELL = """call.roster.addEventListener("change", () => {
  globalThis.hasFarewell ||= call.roster.wordsIn(call.conversation).some(({ hasLeft }) => hasLeft);
})"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Chromium with fake devices."""
    yield from calling_browser()


class Meeting:
    """People in a group, each in a tab at their own site, who are all in its call."""

    def __init__(self, tabs: Tabs, sites: list[Site], way: Way, *, video: bool = False) -> None:
        self.people = [Member(site) for site in sites]
        self.room = self.people[0].group(*self.people[1:], title="Garden")
        self.pages = []
        for person in self.people:
            person.await_listed(self.room)
            self.pages.append(sign_in(tabs, person, way))
            self.pages[-1].evaluate(FIND_STORE)
        for page in self.pages:
            has_its_files(page)
        begin = "startCall(store, given.room, given).then(({ seq }) => seq)"
        self.seq = ask(self.pages[0], begin, {"room": self.room, "video": video})
        for page in self.pages[1:]:
            self.join(page, video=video)
        self.await_media()

    def join(self, page: Page, *, video: bool = False) -> None:
        """A tab joins the call."""
        given = {"room": self.room, "seq": self.seq, "video": video}
        ask(page, "joinCall(store, given.room, given.seq, given).then(() => {})", given)

    def await_media(self, kind: str = "audio") -> None:
        """Waits until everybody gets more from everybody else."""
        for person, page in zip(self.people, self.pages, strict=True):
            await_media(page, *(other for other in self.people if other is not person), kind=kind)

    def ways(self) -> set[str]:
        """The ways that the media take."""
        return {peer.get("way") for page in self.pages for peer in received(page).values()}


@pytest.mark.slow
def test_two_people_ring_answer_hear_each_other_and_hang_up(site: Site, tabs: Tabs) -> None:
    """By the buttons, and through the relay. The callee has no connection before the answer."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ben.say(room, "Call me")
    ada.await_listed(room)
    caller, callee = sign_in(tabs, ada, "tcp"), sign_in(tabs, ben, "tcp")
    row(caller, ben.name).click()
    ring(caller)
    expect(callee.get_by_role("button", name="Accept")).to_be_visible()
    assert [page.evaluate("connections.length") for page in (caller, callee)] == [0, 0]

    press(callee, "Accept")
    await_media(caller, ben, kind="energy")
    await_media(callee, ada, kind="energy")
    assert received(caller)[ben.id]["way"] == "tcp"

    press(callee, "Hang up")
    await_state(caller, "ended")
    assert [ask(page, "call.reason") for page in (caller, callee)] == ["ended", "hungUp"]
    wait_until(lambda: bool(end_of(ada, room)), "the end of the call")
    assert sorted(end_of(ada, room)["participants"]) == sorted([ada.id, ben.id])


def end_of(reader: Member, room: str) -> dict[str, list[str]]:
    """What the conversation says of the end of its call; nothing before that."""
    entries = reader.get(f"/v1/conversations/{room}/entries")["entries"]
    return next((entry["callEnded"] for entry in entries if "callEnded" in entry), {})


@pytest.mark.slow
@pytest.mark.parametrize("way", ["direct", "udp", "tcp", "tls"])
def test_sound_camera_and_screen_arrive(
    way: Way, serve: Serve, certificate: Certificate, tabs: Tabs
) -> None:
    """Also after a change of network, which restarts ICE on the same connection."""
    if way == "tls":
        files = ["--tls-certificate", str(certificate.chain), "--tls-key", str(certificate.key)]
        site = Site(f"https://127.0.0.1:{serve(*files).port}", certificate.trust)
    else:
        site = Site(serve().url)
    meeting = Meeting(tabs, [site] * 2, way, video=True)
    meeting.await_media("video")
    for page in meeting.pages:
        ask(page, "call.setScreen(true)")
    meeting.await_media("screen")
    assert meeting.ways() == {way}

    for page in meeting.pages:
        password = "connections[0].remoteDescription.sdp.match(/ice-pwd:.*/)[0]"
        before = page.evaluate(password)
        page.evaluate("dispatchEvent(new Event('online'))")
        page.wait_for_function(f"(before) => {password} !== before", arg=before)
        # Chromium may keep a direct path for as long as it works. test_call_networks.py ends one.
        if way != "direct":
            wait_until(lambda: all(ask(one, IS_ON_NEW_PATH) for one in meeting.pages), "a new path")
        meeting.await_media("video")
        assert page.evaluate("connections.length") == 1


def occupy_worker(page: Page) -> None:
    """Keeps the tab's service worker from passing requests on for the next seconds."""
    [worker] = page.context.service_workers
    worker.evaluate(
        "void setTimeout(() => { for (const end = Date.now() + 4000; Date.now() < end; ); })"
    )


@pytest.mark.slow
def test_closing_the_page_hangs_up(site: Site, tabs: Tabs) -> None:
    """The others are told, and the last one in a group writes the end."""
    meeting = Meeting(tabs, [site] * 3, "direct")
    first = meeting.pages[0]
    ask(first, NOTE_FAREWELL)
    occupy_worker(meeting.pages[2])
    meeting.pages[2].goto("about:blank")
    wait_until(lambda: first.evaluate("globalThis.hasFarewell"), "the farewell")
    assert list(received(first)) == [meeting.people[1].id]
    meeting.pages[1].goto("about:blank")
    await_state(first, "ended")
    wait_until(lambda: bool(end_of(meeting.people[0], meeting.room)), "the end of the call")


@pytest.mark.slow
def test_a_closing_page_writes_the_end_of_a_direct_call(site: Site, tabs: Tabs) -> None:
    """It does not leave that to the other page, which may be closing too."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ben.say(room, "Call me")
    ada.await_listed(room)
    caller, callee = sign_in(tabs, ada), sign_in(tabs, ben)
    row(caller, ben.name).click()
    ring(caller)
    press(callee, "Accept")
    await_media(callee, ada)
    await_state(callee, "connected")
    ask(caller, STAY)
    callee.goto("about:blank")
    wait_until(lambda: bool(end_of(ada, room)), "the end of the call")


@pytest.mark.slow
def test_a_call_moves_to_the_relay_when_a_guest_joins_the_group(
    server: Server, site: Site, tabs: Tabs
) -> None:
    """Here it is the page that chooses the relay, not the test."""
    meeting = Meeting(tabs, [site] * 2, "direct")
    assert meeting.ways() == {"direct"}
    Caller(site, server.operator_token).guest(site, meeting.room)
    wait_until(lambda: meeting.ways() <= {"udp", "tcp"}, "only the relay is in use")
    meeting.await_media()
    for page in meeting.pages:
        assert page.evaluate("connections[0].signalingState") == "closed"


@pytest.mark.slow
@pytest.mark.timed
@pytest.mark.parametrize("way", ["direct", "udp"])
def test_a_removed_member_gets_nothing_more(way: Way, site: Site, tabs: Tabs) -> None:
    """Within 5 seconds, even if their page does not hang up. The others go on."""
    tabs.expected.append("status of 403")
    meeting = Meeting(tabs, [site] * 3, way)
    removed, page = meeting.people.pop(), meeting.pages.pop()
    ask(page, STAY)
    meeting.people[0].remove(meeting.room, removed)
    page.wait_for_timeout(5000)
    packets = page.evaluate(PACKETS)
    meeting.await_media()
    page.wait_for_timeout(1000)
    assert page.evaluate(PACKETS) <= packets
    assert all(removed.id not in received(other) for other in meeting.pages)


@pytest.mark.slow
@pytest.mark.timed
@pytest.mark.parametrize(
    ("way", "is_relay_killed"),
    [("udp", True), ("tcp", False), ("direct", True)],
    ids=["the node of the relay in use", "another node", "the node of an unused relay"],
)
def test_four_people_are_back_within_10_seconds_after_a_node_is_killed(
    way: Way, is_relay_killed: bool, start_nodes: StartNodes, tabs: Tabs
) -> None:
    """Their pages come from all three nodes."""
    nodes = start_nodes(registration="open").all
    tabs.expected += NO_NODE
    meeting = Meeting(tabs, [node.site for node in [*nodes, nodes[0]]], way)
    seat = f"/v1/conversations/{meeting.room}/entries/{meeting.seq}/call/seat"
    relay = meeting.people[0].change("POST", seat, {})["relay"]["node"].rstrip("/")
    victim = next(node for node in nodes if (node.site.url == relay) == is_relay_killed)

    victim.kill()
    killed = time.monotonic()
    # Packets that were under way must not count.
    meeting.pages[0].wait_for_timeout(1000)
    meeting.await_media()
    seconds = time.monotonic() - killed
    print(f"back after {seconds:.1f} s")
    assert seconds < 10
    assert (meeting.ways() == {"direct"}) == (way == "direct")
    # The signals pass again, too.
    ask(meeting.pages[0], "call.setMicrophone(false)")
    is_told = "call.peers.some(({ isMuted }) => isMuted)"
    wait_until(lambda: all(ask(page, is_told) for page in meeting.pages[1:]), "the muting is told")
