"""A wrong limit, a block or a wrong clock costs nobody their messages or their account."""

import os
import pty
import secrets
import subprocess
import time
import uuid
from pathlib import Path

import pytest
from conftest import StartNodes
from halfway import largest_table
from keeping import ENVIRONMENT, access, admin, magpie, post, texts
from nodes import Node, Nodes
from people import PASSWORD, Site
from playwright.sync_api import expect
from rooms import Caller, Member
from servers import BINARIES, wait_until
from tabs import Tabs, press, row, sees

HOUR, DAY = 3_600, 86_400


def operator_of(node: Node) -> Caller:
    """Calls with a node's token."""
    return Caller(node.site, (node.data / "operator-token").read_text().strip())


def leap(nodes: Nodes) -> None:
    """Sets the clock 15 minutes ahead, and waits until the node sees it."""
    nodes.leap(15)
    operator, soonest = operator_of(nodes.all[0]), time.time() + nodes.minutes * 60

    def is_seen() -> bool:
        invitation = operator.change("POST", "/admin/invites", {"expiresMs": 1_000})
        return int(invitation["expiresMs"]) / 1_000 > soonest

    wait_until(is_seen, "the node sees the new time")


def await_pass(member: Member) -> None:
    """Waits until a node with one shard has looked at all conversations for what is due."""
    watch = member.group()
    member.configure(watch, retention={"text": {"seconds": 1}})
    for _ in range(2):
        post(member, watch, "Tick")
        wait_until(lambda: not texts(member, watch), "a message expires", 60)


def at_terminal(node: Node, *words: str, typed: str) -> subprocess.CompletedProcess[str]:
    """`magpie admin` with somebody at the keyboard."""
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, typed.encode())
        return subprocess.run(
            [BINARIES / "magpie", "admin", *words, *access(node)],
            stdin=terminal,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=ENVIRONMENT,
            timeout=300,
            check=False,
        )
    finally:
        os.close(keyboard)
        os.close(terminal)


def import_old_chat(node: Node, folder: Path, first: Member, second: Member) -> None:
    """Two messages from 2019, one from each."""
    export = folder / "WhatsApp Chat with B.txt"
    export.write_text("23/03/2019, 10:00 - A: old\n23/03/2019, 10:01 - B: older\n")
    owners = ["--as", f"A={first.name}", "--as", f"B={second.name}"]
    magpie("import", export, "--time-zone", "UTC", "--yes", *owners, *access(node))


# ---- direct conversations ----


@pytest.mark.parametrize("closed_by", ["the setter's block", "her own block", "a deleted account"])
def test_a_limit_can_be_lifted_by_somebody_who_may_not_write(site: Site, closed_by: str) -> None:
    """She can lengthen it or end it, but set none."""
    ada, bea = Member(site), Member(site)
    pair = ada.direct(bea)
    post(bea, pair, "Mine")
    ada.configure(pair, retention={"text": {"seconds": HOUR}})
    if closed_by == "a deleted account":
        ada.change("DELETE", "/v1/me", {"password": PASSWORD})
    else:
        blocker, blocked = (bea, ada) if closed_by == "her own block" else (ada, bea)
        blocker.change("PUT", f"/v1/blocks/{blocked.id}")
    path = f"/v1/conversations/{pair}"
    for retention, status in [
        ({"text": {"seconds": HOUR - 1}}, 403),
        ({"text": {"seconds": DAY}, "files": {"seconds": 60}}, 403),
        ({"text": {"seconds": DAY}}, 200),
        ({"text": {}}, 200),
        ({}, 200),
        ({"text": {"seconds": 365 * DAY}}, 403),
    ]:
        assert bea.status("PATCH", path, {"retention": retention}) == status, retention
    assert not bea.get(path).get("retention")


def test_the_page_offers_to_lift_a_limit_after_a_block(site: Site, tabs: Tabs) -> None:
    """It offers nothing shorter."""
    ada, bea = Member(site), Member(site)
    pair = ada.direct(bea)
    post(ada, pair, "Soon gone")
    ada.configure(pair, retention={"text": {"seconds": 30 * DAY}})
    bea.change("PUT", f"/v1/blocks/{ada.id}")
    page = tabs.sign_in(bea)
    page.locator("#list li").first.click()
    sees(page, "You have blocked")
    press(page, "Details")
    page.locator(".kept button").click()
    choice = page.locator("#dialog select").first
    expect(choice.locator("option")).to_have_count(3)
    choice.select_option("No time limit")
    press(page, "Save")
    wait_until(lambda: not bea.get(f"/v1/conversations/{pair}").get("retention"), "it is lifted")


# ---- imports ----


def test_imported_messages_expire_behind_newer_ones(
    start_nodes: StartNodes, own_folder: Path
) -> None:
    """They are not unread, and the conversation keeps its place, before and after."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada, ben = Member(node.site), Member(node.site)
    group, pair = ada.group(), ada.direct(ben)
    post(ada, group, "Earlier today")
    today = ada.entry(pair, post(ben, pair, "Today"))
    ada.await_listed(pair)
    import_old_chat(node, own_folder, ada, ben)

    def check(wanted: list[str]) -> None:
        wait_until(lambda: texts(ada, pair) == wanted, f"the messages are {wanted}", 60)
        shown = ada.get(f"/v1/conversations/{pair}")
        assert (shown["unread"], shown["lastAtMs"]) == ("1", today["atMs"])
        assert ada.listed() == [pair, group]

    check(["Today", "old", "older"])
    said = admin(node, "retention", "set", "--max-text", "1y", "--delay", "10min", "--yes")
    nodes.leap(15)
    check(["Today"])
    assert "2 messages" in said
    assert not ada.hits("older")


def test_an_open_page_keeps_its_order_through_an_import(
    start_nodes: StartNodes, own_folder: Path, tabs: Tabs
) -> None:
    """And it counts only today's message as unread."""
    [node] = start_nodes(1, backups="off").all
    ada, ben = Member(node.site), Member(node.site)
    pair = ada.direct(ben)
    post(ada, ada.group(title="Garden"), "Earlier today")
    post(ben, pair, "Today")
    page = tabs.sign_in(ada)
    sees(page, "Today")
    import_old_chat(node, own_folder, ada, ben)
    for _ in range(2):
        first = page.locator("#list li").first
        expect(first).to_contain_text("older")
        expect(first.locator("time")).to_contain_text(":")
        expect(first.locator(".count")).to_have_text("1")
        expect(row(page, "Garden")).to_be_visible()
        page.reload()


# ---- the operator's commands ----


@pytest.mark.slow
def test_keep_undoes_a_wrong_limit_also_after_a_kill(start_nodes: StartNodes) -> None:
    """The command counts first. A second slip within the delay does not carry out the first."""
    nodes = start_nodes(1, backups="off", shards=1)
    [node] = nodes.all
    ada = Member(node.site)
    room, exempt = ada.group(), ada.group()
    post(ada, room, "One")
    post(ada, room, "Two", b"with a file")
    post(ada, exempt, "Not counted")
    admin(node, "retention", "exempt", exempt)
    leap(nodes)
    said = admin(node, "retention", "set", "--max-text", "1min", "--yes")
    admin(node, "retention", "set", "--text", "2min", "--yes")
    node.restart()
    await_pass(ada)
    assert texts(ada, room) == ["One", "Two"]
    assert "2 messages and 1 file in 1 conversation" in said
    assert "magpie admin retention set --max-text keep" in said
    shown = admin(node, "retention")
    assert "The shorter limits wait 30 minutes" in shown
    assert "magpie admin retention set --text keep --max-text keep" in shown
    admin(node, "retention", "set", "--text", "keep", "--max-text", "keep")
    shown = admin(node, "retention")
    assert "erased" not in shown and "wait" not in shown


def test_a_stricter_limit_waits_also_when_it_comes_over_http(start_nodes: StartNodes) -> None:
    """Unless the caller asks for no delay."""
    [node] = start_nodes(1, backups="off").all
    limits = {"standard": {"text": {"seconds": 60}}}
    answer = operator_of(node).change("PUT", "/admin/retention", limits)
    assert 0 < int(answer["delay"]["remainingMs"]) <= 30 * 60_000
    assert "delay" not in operator_of(node).change("PUT", "/admin/retention?delayMs=0", limits)


def test_wrong_arguments_change_no_retention(start_nodes: StartNodes) -> None:
    """Neither do a dry run and a no. Ending an exemption counts and asks, too."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada = Member(node.site)
    room = ada.group()
    post(ada, room, "Held")
    admin(node, "retention", "exempt", room)
    operator_of(node).change(
        "PUT", "/admin/retention?delayMs=0", {"standard": {"text": {"seconds": 60}}}
    )
    leap(nodes)
    before = admin(node, "retention")

    end = ["retention", "exempt", room, "--end"]
    refused = at_terminal(node, *end, typed="no\n")
    assert refused.returncode == 1 and "1 message" in refused.stdout, refused.stdout
    assert "1 message" in admin(node, *end, "--dry-run")
    unknown = admin(node, "retention", "exempt", str(uuid.uuid4()), "--end", "--yes", status=1)
    assert "no such conversation" in unknown
    admin(node, "retention", "set", "--text", "6m", "--yes", status=2)
    admin(node, "retention", "set", "--text", "1s", "--delay", "soon", "--yes", status=2)
    admin(node, "retention", "set", "--text", "1s", "--dry-run")
    assert at_terminal(node, "retention", "set", "--text", "1s", typed="no\n").returncode == 1
    assert (admin(node, "retention"), texts(ada, room)) == (before, ["Held"])

    assert at_terminal(node, *end, typed="yes\n").returncode == 0
    assert room not in admin(node, "retention")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["set", "exempt"])
def test_expiry_goes_on_after_a_kill(start_nodes: StartNodes, command: str) -> None:
    """Only what the command has counted is gone."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada = Member(node.site)
    room = ada.group()
    with ada.connect() as live:
        for number in range(1_000):
            live.write(room, f"Old {number}")
    leap(nodes)
    post(ada, room, "New")
    words = ["retention", "set", "--text", "14min", "--delay", "none", "--yes"]
    if command == "exempt":
        admin(node, "retention", "exempt", room)
        admin(node, *words)
        words = ["retention", "exempt", room, "--end", "--yes"]
    assert "1000 messages" in admin(node, *words).replace(",", "")
    wait_until(lambda: "expiredSeq" in ada.get(f"/v1/conversations/{room}"), "expiry begins", 60)
    node.restart()
    admin(node, *words)
    wait_until(lambda: texts(ada, room) == ["New"], "expiry ends", 60)


@pytest.mark.slow
def test_no_limit_is_set_that_damage_keeps_from_being_counted(start_nodes: StartNodes) -> None:
    """All messages are there once the table is sound again."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    ada = Member(node.site)
    room = ada.group()
    for _ in range(100):
        post(ada, room, secrets.token_hex(2_000))
    admin(node, "retention", "exempt", room)
    operator_of(node).change(
        "PUT", "/admin/retention?delayMs=0", {"standard": {"text": {"seconds": 60}}}
    )
    other = ada.group()
    ada.configure(other, retention={"text": {}})
    for _ in range(100):
        post(ada, other, secrets.token_hex(2_000))
    assert node.process
    node.process.terminate()
    node.process.wait()
    table = largest_table(node.data)
    sound = table.read_bytes()
    damaged = bytearray(sound)
    for quarter in (1, 3):
        damaged[len(sound) * quarter // 4] ^= 0xFF
    table.write_bytes(damaged)
    nodes.leap(15)
    node.restart()
    before = admin(node, "retention")
    admin(node, "retention", "exempt", room, "--end", "--yes", status=1)
    admin(node, "retention", "set", "--max-text", "1min", "--yes", status=1)
    assert admin(node, "retention") == before
    node.kill()
    table.write_bytes(sound)
    node.restart()
    assert len(texts(ada, room)) == len(texts(ada, other)) == 100


# ---- the clock ----


def test_a_clock_years_ahead_ends_no_guest_and_no_invitation(start_nodes: StartNodes) -> None:
    """A guest whose time is over by any measure does go."""
    nodes = start_nodes(1, backups="off", shards=1)
    [node] = nodes.all
    operator, host = operator_of(node), Member(node.site)
    room, code = host.group(), operator.invite()

    def guest(seconds: int) -> Member:
        link = operator.invite(conversation=room, guestUntilMs=seconds * 1_000)
        return Member(node.site, node.site.admit_guest(link))

    staying, passing = guest(30 * DAY), guest(600)
    nodes.leap(2 * 365 * 24 * 60)
    wait_until(lambda: host.status("GET", "/v1/me") == 401, "the node sees the new time")
    operator.invite()
    ahead = host.device(node.site)
    wait_until(lambda: passing.id not in ahead.roles(room), "the short stay ends")
    nodes.leap(-nodes.minutes)
    wait_until(lambda: host.status("GET", "/v1/me") == 200, "the clock is right again")
    is_there = (staying.status("GET", "/v1/me"), staying.id in host.roles(room))
    assert (is_there, node.site.call("GET", f"/v1/invites/{code}").status) == ((200, True), 200)


def test_a_clock_days_ahead_keeps_the_checkpoint(start_nodes: StartNodes) -> None:
    """The leap makes it 20 minutes older."""
    nodes = start_nodes(1, backups="off")
    [node] = nodes.all
    node.kill()
    (node.data / "RELEASE").write_text("0.1.0\n")
    nodes.start()
    checkpoint = node.data / "before-upgrade"
    nodes.leap(2 * 24 * 60)
    age = checkpoint / "AGE"
    wait_until(lambda: age.exists() or not checkpoint.exists(), "the node looks at it", 130)
    assert checkpoint.exists() and int(age.read_text()) < HOUR * 1_000
