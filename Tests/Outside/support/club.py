"""The web client's main scenario: a club meets, from its first invitation until people leave."""

import json
import os
import signal
from typing import Any

from people import PASSWORD
from playwright.sync_api import Page, expect
from rooms import Caller
from servers import Cluster, Service, wait_until
from spread import Spread
from tabs import (
    Tabs,
    confirm,
    enter,
    go_to,
    handed_out,
    has_its_files,
    is_listed,
    press,
    row,
    sees,
    write,
)


def nodes_of(cluster: Cluster) -> Any:
    """The process and the settings file of each node."""
    return json.loads((cluster.data.parent / "cluster.json").read_text())["nodes"]


def a_club_meets(closed: Service, tabs: Tabs) -> Page:
    """The whole story; returns the operator's page."""
    tabs.expected += ["status of 40", "status of 503", "WebSocket connection"]
    # A page whose node is killed tries it again before it moves.
    tabs.expected.append("ERR_CONNECTION_REFUSED")
    first, second, _ = closed.sites
    link = Caller(first, closed.operator_token).change("POST", "/admin/first-account")["url"]
    olga = sign_up(tabs, link, "olga", "Olga Brandt")
    sees(olga, "Conversations appear here")

    go_to(olga, "Server", "Invitations", "Invite people")
    olga.get_by_label("For how many people").fill("2")
    confirm(olga)
    link = handed_out(olga)
    ben = sign_up(tabs, link.replace(first.url, second.url), "ben", "Ben Okri")
    eve = sign_up(tabs, link, "eve", "Ève Marsh")
    for newcomer in (ben, eve):
        expect(newcomer.locator("#open-title")).to_have_text("Olga Brandt")
        press(newcomer, "Back to the list")
    gus = tabs.open(link, phone=True)
    sees(gus, "This invitation no longer works")
    sees(gus, "You need a link that invites you")
    expect(gus.locator("#auth-switch")).to_be_hidden()

    a_guest_visits(olga, gus)
    if isinstance(closed, Cluster | Spread):
        for page in (olga, ben, eve, gus):
            has_its_files(page)
        kill_the_third(closed)
    a_password_is_forgotten(olga, ben)
    somebody_blocks(ben, eve)
    people_leave(olga, ben, eve, gus)
    return olga


def sign_up(tabs: Tabs, link: str, name: str, shown: str) -> Page:
    """Somebody opens an invitation and makes an account."""
    page = tabs.open(link, phone=True)
    page.get_by_label("Your name").fill(shown)
    enter(page, name)
    expect(page.locator("#chat")).to_be_visible()
    return page


def kill_the_third(cluster: Cluster | Spread) -> None:
    """No page came from this node, but it may lead shards and hold sockets."""
    if isinstance(cluster, Spread):
        cluster.nodes[2].kill()
    else:
        os.kill(nodes_of(cluster)[2]["pid"], signal.SIGKILL)
    wait_until(
        lambda: all(s.call("GET", "/readyz?writes=1").status == 200 for s in cluster.sites[:2]),
        "leaders among the two others",
    )


def a_guest_visits(olga: Page, gus: Page) -> None:
    """The guest lands in the one group, and is offered nothing else."""
    press(olga, "Back", "Back", "New conversation", "New group")
    olga.get_by_label("Name of the group").fill("Choir")
    for typed, name in (("okr", "Ben Okri"), ("marsh", "Ève Marsh")):
        olga.get_by_label("Name or user name").fill(typed)
        olga.get_by_role("checkbox", name=name).click()
    confirm(olga)
    press(olga, "Choir", "Invite a guest", "Make link")
    gus.goto(handed_out(olga))
    sees(gus, "Olga Brandt invites you to Choir")
    expect(gus.get_by_label("Password")).to_be_hidden()
    gus.get_by_label("Your name").fill("Gus")
    press(gus, "Join as a guest")
    write(gus, "May I listen?")
    press(olga, "Back")
    sees(olga, "May I listen?")
    go_to(gus)
    offered = ["Your status", "Pause notifications", "Profile", "NotificationsOff"]
    offered += ["Settings", "Sign out"]
    expect(gus.get_by_role("menuitem")).to_have_text(offered)
    expect(gus.locator("#new-direct")).to_be_hidden()
    gus.keyboard.press("Escape")
    row(gus, "Choir").click()


def a_password_is_forgotten(olga: Page, ben: Page) -> None:
    """The operator hands a new one out, and its owner replaces it."""
    go_to(olga, "Server", "Accounts", "Ben Okri", "Reset password")
    confirm(olga)
    password = handed_out(olga)
    sees(ben, "Please sign in again")
    sees(ben, "Forgot your password?")
    enter(ben, "ben")
    sees(ben, "do not match")
    enter(ben, "ben", password)
    is_listed(ben)
    go_to(ben, "Settings", "Password")
    ben.get_by_label("Current password").fill(password)
    ben.get_by_label("New password").fill(PASSWORD)
    press(ben, "Change password")
    expect(ben.locator("#toast")).to_have_text("Saved")
    press(ben, "Back", "Back")


def somebody_blocks(ben: Page, eve: Page) -> None:
    """Ben reports a message by a long press, and gets no more from its author."""
    press(eve, "New conversation", "Ben Okri", "Write")
    write(eve, "Buy my tickets")
    row(ben, "Buy my tickets").click()
    box = ben.locator(".bubble").bounding_box()
    assert box
    finger = ben.context.new_cdp_session(ben)
    point = {"x": box["x"] + 20, "y": box["y"] + 10}
    finger.send("Input.dispatchTouchEvent", {"type": "touchStart", "touchPoints": [point]})
    sees(ben, "Copy text")
    finger.send("Input.dispatchTouchEvent", {"type": "touchEnd", "touchPoints": []})
    press(ben, "Report")
    ben.get_by_label("What is wrong?").fill("<b>Spam</b>")
    confirm(ben)
    press(ben, "Ève Marsh", "Block")
    confirm(ben)
    press(ben, "Back")
    sees(ben, "You have blocked Ève Marsh")
    expect(ben.locator("#composer")).to_be_hidden()
    write(eve, "Last chance")
    sees(eve, "Not sent")
    expect(eve.locator(".after button")).to_have_text(["Copy text", "Discard"])
    press(eve, "Discard")
    expect(ben.locator(".msg .body")).to_have_text(["Buy my tickets"])


def people_leave(olga: Page, ben: Page, eve: Page, gus: Page) -> None:
    """One is disabled, one deletes his account, and the guest is shown out."""
    go_to(olga, "Server", "Reports")
    sees(olga, "<b>Spam</b>")
    sees(olga, "Buy my tickets")
    press(olga, "Manage account", "Disable")
    confirm(olga)
    sees(eve, "This account was disabled")
    press(olga, "Close report")
    sees(olga, "no open reports")

    press(ben, "Back to the list")
    row(ben, "Choir").click()
    write(ben, "Farewell")
    author = gus.locator(".msg", has_text="Farewell").locator(".who")
    expect(author).to_have_text("Ben Okri")
    go_to(ben, "Settings", "Your data", "Delete my account")
    ben.get_by_label("Your password").fill(PASSWORD)
    confirm(ben)
    sees(ben, "Your account was deleted")
    expect(author).to_have_text("Deleted account")

    go_to(olga, "Server", "Accounts", "Gus", "Delete")
    olga.get_by_label("Also erase all their messages").check()
    confirm(olga)
    sees(gus, "Your time as a guest is over")
    expect(olga.locator("#pages li b")).to_have_text(["Ève Marsh", "Olga Brandt"])
    press(olga, "Back", "Back")
    row(olga, "Choir").click()
    expect(olga.locator(".msg .text")).to_contain_text(["erased", "Farewell"])
    expect(olga.locator(".msg .body")).to_have_text(["Farewell"])
