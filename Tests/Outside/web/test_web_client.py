"""What the web client makes of messages, names, notes, groups, clocks and lost connections."""

import re
from typing import Any

import pytest
from conftest import StartNodes
from people import Person, Site
from playwright.sync_api import Page, Request, Route, expect
from rooms import Member
from servers import wait_until
from tabs import (
    Tabs,
    begin_with,
    confirm,
    enter,
    go_to,
    has_its_files,
    is_listed,
    press,
    row,
    scroll_until,
    switch,
    write,
)

HERE = r"(, \d here now)?"


def call(person: Person, method: str, path: str, body: object = None) -> Any:
    """A request that is granted; its answer."""
    answer = person.site.call(method, path, body, token=person.token)
    assert answer.status < 300, answer
    return answer.json() if answer.body else None


def group(owner: Person, title: str, *others: Person) -> str:
    """A new group."""
    body = {"kind": "GROUP", "title": title, "members": [other.id for other in others]}
    return str(call(owner, "POST", "/v1/conversations", body)["id"])


def say(person: Person, conversation: str, *texts: str) -> None:
    """Sends messages."""
    live = person.connect()
    for text in texts:
        live.write(conversation, text)
    live.close()


def rename(person: Person, name: str) -> None:
    """Gives somebody another name."""
    call(person, "PATCH", "/v1/me", {"displayName": name})


def test_names_change_while_one_looks(site: Site, tabs: Tabs) -> None:
    """In the list, the header and above messages; also what changed while one was away."""
    ada, ben = Person(site), Person(site)
    say(ben, group(ada, "Walks", ben), "Hello")
    say(ben, ada.direct(ben), "Psst")
    page = tabs.sign_in(ada)
    row(page, "Psst").click()
    rename(ben, "Benjamin")
    expect(row(page, "Psst")).to_contain_text("Benjamin")
    expect(page.locator("#open-title")).to_have_text("Benjamin")
    row(page, "Walks").click()
    expect(page.locator(".msg .who")).to_have_text("Benjamin")

    page.context.set_offline(True)
    expect(page.locator("#banner")).to_be_visible()
    rename(ben, "<b>Big Ben</b>")
    rename(ada, "Ada L.")
    page.context.set_offline(False)
    expect(page.locator(".msg .who")).to_have_text("<b>Big Ben</b>")
    expect(page.locator("#me")).to_have_accessible_name("Ada L.: settings and more")


@pytest.mark.parametrize("way", ["by one's own name", "by the link"])
def test_notes_to_oneself(site: Site, tabs: Tabs, way: str) -> None:
    """They have a title, and nobody whose presence or receipts could be shown."""
    ada = Person(site)
    page = tabs.sign_in(ada)
    if way == "by the link":
        press(page, "New conversation", "Notes to yourself")
    else:
        begin_with(page, ada.name)
    expect(page.locator("#open-title")).to_have_text("Notes to yourself")
    page.fill("#text", "Buy seeds")
    page.press("#text", "Enter")
    expect(page.locator(".msg:not(.wait)")).to_contain_text("Buy seeds")
    say(ada, ada.direct(ada), "From my phone")
    expect(page.locator(".msg")).to_have_count(2)
    expect(row(page, "Notes to yourself").locator(".last")).to_have_text("From my phone")
    expect(page.locator(".msg time svg, .msg .read, #list .count, #chat .here")).to_have_count(0)


@pytest.mark.slow
def test_newcomers_read_an_open_history(site: Site, tabs: Tabs) -> None:
    """An owner opens it, all members see that, and who joins later reads from there on."""
    ada, ben, eve = Person(site), Person(site), Person(site)
    room = group(ada, "Garden", ben)
    say(ada, room, "Before")
    owner, member = tabs.sign_in(ada), tabs.sign_in(ben)
    for page in (owner, member):
        row(page, "Garden").click()
        expect(page.locator("#open-state")).to_have_text(re.compile(f"^2 members{HERE}$"))
        page.click("#people")
    expect(switch(member, "Open history")).to_have_count(0)
    member.click("#details-close")
    switch(owner, "Open history").click()
    owner.click("#dialog-ok")
    for page in (owner, member):
        expect(page.locator("#open-state")).to_contain_text("2 members, open history")
        expect(page.locator(".event").last).to_contain_text("opened the history")
    say(ben, room, "After")
    call(ada, "PUT", f"/v1/conversations/{room}/members/{eve.id}")
    newcomer = tabs.sign_in(eve)
    row(newcomer, "Garden").click()
    expect(newcomer.locator(".msg .body")).to_have_text(["After"])
    call(ada, "PATCH", f"/v1/conversations/{room}", {"openHistory": False})
    for page in (owner, member, newcomer):
        expect(page.locator("#open-state")).to_have_text(re.compile(f"^3 members{HERE}$"))
        expect(page.locator(".event").last).to_contain_text("closed the history")


@pytest.mark.slow
def test_who_came_back_reads_across_the_hole(site: Site, tabs: Tabs) -> None:
    """What was said while they were away is not there; what lies before it is."""
    ada, ben = Person(site), Person(site)
    room = group(ada, "Harbour", ben)
    place = f"/v1/conversations/{room}/members/{ben.id}"
    say(ada, room, *(f"early {number}" for number in range(70)))
    page = tabs.sign_in(ben)
    row(page, "Harbour").click()
    scroll_until(page, "early 69", up=False)
    call(ada, "DELETE", place)
    expect(page.locator("#composer")).to_be_hidden()
    say(ada, room, *(f"secret {number}" for number in range(70)))
    call(ada, "PUT", place)
    expect(page.locator("#composer")).to_be_visible()
    say(ada, room, *(f"late {number}" for number in range(70)))
    scroll_until(page, "late 69", up=False)

    def reads_all(tab: Page) -> None:
        expect(tab.locator(".msg").last).to_contain_text("late 69")
        texts = [f"{when} {number}" for when in ("early", "late") for number in range(70)]
        assert scroll_until(tab, "early 0", up=True) == texts

    def is_read_at_the_end() -> bool:
        """The last message may be painted below the screen, where it does not count as read."""
        page.locator("#entries").evaluate("(box) => box.lastElementChild.scrollIntoView()")
        return not int(call(ben, "GET", f"/v1/conversations/{room}").get("unread", 0))

    wait_until(is_read_at_the_end, "all to be read")
    reads_all(page)
    page.reload()
    reads_all(page)
    new_device = tabs.sign_in(ben)
    row(new_device, "Harbour").click()
    reads_all(new_device)


def test_who_came_back_sees_what_changed(site: Site, tabs: Tabs) -> None:
    """The open page catches up on edits and erasures from the time between."""
    ada, ben = Member(site), Member(site)
    room = ada.group(ben, title="Garden")
    edited, erased = ada.say(room, "Tulips"), ada.say(room, "Weeds")
    ben.await_listed(room)
    page = tabs.sign_in(ben)
    row(page, "Garden").click()
    expect(page.locator("#entries")).to_contain_text("Weeds")
    ada.remove(room, ben)
    ada.edit(room, edited, "Roses")
    ada.erase(room, erased)
    rename(ada, "Augusta")
    ada.add(room, ben)
    expect(page.locator("#entries")).to_contain_text("Augusta")
    expect(page.locator("#entries")).to_contain_text("Roses")
    expect(page.locator("#entries")).not_to_contain_text("Weeds")


def test_a_name_stays_while_it_is_read_again(site: Site, tabs: Tabs) -> None:
    """Somebody who joins may have a new name; until that is known, the old one is shown."""
    ada, ben = Member(site), Member(site)
    room = ada.group(title="Garden")
    ben.say(ben.direct(ada), "Psst")
    page = tabs.sign_in(ada)
    expect(row(page, "Psst")).to_contain_text(ben.name)
    page.route("**/v1/users?ids=*", lambda _: None)  # never answered
    ada.add(room, ben)
    expect(row(page, "Garden")).to_contain_text(f"added {ben.name}")


def test_who_answers_is_shown_online(site: Site, tabs: Tabs) -> None:
    """Their presence is hidden until their first message, and then needs no reload."""
    ada, ben = Member(site), Member(site)
    room = ada.direct(ben)
    ada.say(room, "Hello?")
    with ben.connect() as live:
        page = tabs.sign_in(ada)
        row(page, "Hello?").click()
        expect(page.locator(".msg")).to_be_visible()
        expect(page.locator("#open-state")).to_be_empty()
        live.write(room, "Hello!")
        expect(page.locator("#open-state")).to_have_text("here now")


@pytest.mark.slow
def test_left_groups_can_be_read(site: Site, tabs: Tabs) -> None:
    """They are listed on request, at the end, and nothing can be written there."""
    ada, ben = Person(site), Person(site)
    expect(tabs.sign_in(ada).locator("#list-left")).to_be_hidden()
    room = group(ada, "Old choir", ben)
    say(ada, room, "La la")
    call(ben, "DELETE", f"/v1/conversations/{room}/members/{ben.id}")
    say(ada, group(ada, "New choir", ben), "Do re mi")
    page = tabs.sign_in(ben)
    expect(row(page, "New choir")).to_be_visible()
    expect(row(page, "Old choir")).to_have_count(0)
    page.click("#list-left")
    expect(page.locator("#list .name")).to_have_text(["New choir", "Old choir"])
    row(page, "Old choir").click()
    expect(page.locator(".msg")).to_contain_text("La la")
    expect(page.locator("#composer")).to_be_hidden()
    page.reload()
    expect(page.locator(".msg")).to_contain_text("La la")


def test_the_list_is_right_when_a_clock_was_put_right(site: Site, tabs: Tabs) -> None:
    """A conversation that was dated a year ahead goes down with the next message elsewhere."""
    ada, ben, eve = Person(site), Person(site), Person(site)
    wrong, right = ada.direct(ben), ada.direct(eve)
    say(ada, right, "right")
    say(ada, wrong, "wrong")
    page = tabs.sign_in(ada)
    is_wrong = True

    def dated_ahead(route: Route) -> None:
        answer = route.fetch()
        body = answer.json()
        for view in body.get("conversations", []) if is_wrong else []:
            if view["id"] == wrong:
                late = str(int(view["lastAtMs"]) + 400 * 86_400_000)
                view["activeAtMs"] = view["lastAtMs"] = view["last"]["atMs"] = late
        route.fulfill(response=answer, json=body)

    page.route("**/v1/conversations?*", dated_ahead)
    page.reload()
    expect(row(page, "wrong").locator("time")).to_contain_text(re.compile(r"\d{4}"))  # a year
    is_wrong = False
    say(eve, right, "right now")
    expect(page.locator("#list li").first).to_contain_text("right now")
    expect(row(page, "wrong").locator("time")).to_contain_text(":")


def test_search_says_what_it_did_not_understand(site: Site, tabs: Tabs) -> None:
    """With a hint; files are shown by the names that were found, and examples can be clicked."""
    ada = Person(site)
    headers = {"Content-Type": "application/pdf"}
    blob = site.call("POST", "/v1/media", b"%PDF", token=ada.token, headers=headers).json()["blob"]
    live = ada.connect()
    notes = ada.direct(ada)
    live.write(notes, "Here you are", [{"blob": blob, "name": "Invoice <i>12</i>.pdf"}])
    live.write(notes, "on:tomorow we dance")
    live.close()
    page = tabs.sign_in(ada)
    page.click("#search-open")
    page.get_by_role("button", name="on:today").click()
    expect(page.locator("#hits .message")).to_have_count(2)
    page.fill("#query", "invoice")
    expect(page.locator("#hits .found")).to_have_text(["Invoice <i>12</i>.pdf"])
    expect(page.locator("#hits .message b")).to_have_text(["You"])
    expect(page.locator("#search-notes")).to_be_empty()
    page.fill("#query", "dance on:tomorow")
    expect(page.locator("#hits .found")).to_have_text(["on:tomorow we dance"])
    notes_shown = page.locator("#search-notes")
    expect(notes_shown).to_contain_text(
        "“on:tomorow” was not understood and was searched for as words."
    )
    expect(notes_shown).to_contain_text("on:today")


def test_a_huge_picture_is_offered_as_a_file(site: Site, tabs: Tabs) -> None:
    """A small file of 30,000 by 30,000 pixels would take gigabytes in every member's browser."""
    ada = Member(site)
    upload = ada.upload(b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + (30_000).to_bytes(4, "big") * 2)
    ada.say(ada.group(title="Maps"), "Look", (upload["blob"], "map.png"))
    page = tabs.sign_in(ada)
    row(page, "Maps").click()
    button = page.locator(".msg").get_by_role("link", name="map.png")
    expect(button).to_be_visible()
    expect(page.get_by_alt_text("map.png")).to_have_count(0)
    with page.expect_download() as download:
        button.click()
    assert upload["blob"] in download.value.url


def test_an_open_page_renews_its_token(site: Site, tabs: Tabs) -> None:
    """A tab that is never loaded again is in use all the same."""
    page = tabs.sign_in(Person(site))
    page.clock.install()
    page.reload()
    is_listed(page)
    with page.expect_response("**/v1/sessions/current/refresh") as renewal:
        page.clock.fast_forward(5 * 3_600_000)
    assert renewal.value.ok


def test_a_wrong_name_for_a_new_conversation_is_refused_in_words(site: Site, tabs: Tabs) -> None:
    """The right one opens the conversation, ready for typing."""
    ada, ben = Person(site), Person(site)
    page = tabs.sign_in(ada)
    begin_with(page, f"nobody-{ada.name}")
    expect(page.locator("#dialog-error")).to_contain_text("no user")
    page.keyboard.press("Escape")
    begin_with(page, ben.name)
    expect(page.locator("#open-title")).to_have_text(ben.name)
    expect(page.locator("#text")).to_be_focused()


def test_two_people_talk(site: Site, tabs: Tabs) -> None:
    """Each sees what the other has received, read, typed, edited and erased."""
    people = Person(site), Person(site)
    people[0].direct(people[1])
    asked: list[Request] = []
    ada = tabs.sign_in(people[0], on_request=asked.append)
    row(ada, people[1].name).click()
    write(ada, "Are you there?")
    expect(ada.locator(".msg").get_by_label("sent", exact=True)).to_be_visible()
    ben = tabs.sign_in(people[1])
    expect(ben.locator("#list .count")).to_have_text("1")
    expect(ada.locator(".msg").get_by_label("delivered")).to_be_visible()
    expect(ada.locator(".msg .read")).to_have_count(0)
    row(ben, "Are you there?").click()
    expect(ada.get_by_label(f"Read by {people[1].name}")).to_be_visible()
    expect(ben.locator("#list .count")).to_have_count(0)
    ben.fill("#text", "hm")
    expect(ada.locator("#open-state")).to_have_text("typing")

    texts = ["<img src=x onerror=alert(1)><b>bold</b>", "a" * 600, "שלום 🙂", "We meet at sevn."]
    for text in texts:
        write(ada, text)
    write(ben, "Oops, wrong window")
    expect(ada.locator("#list .avatar.here:not(.away)")).to_be_visible()
    expect(ada.locator(".mine[data-seq]")).to_have_count(5)
    ada.press("#text", "ArrowUp")
    expect(ada.locator("#about")).to_contain_text("Editing a message")
    write(ada, "We meet at seven.")
    ben.locator(".mine[data-seq] .bubble").click(button="right")
    press(ben, "Erase for everyone")
    confirm(ben)
    for page, eraser in ((ada, people[1].name), (ben, "You")):
        expect(page.locator(".msg.gone")).to_contain_text(f"{eraser} erased a message")
        expect(page.locator(".msg .body")).to_have_text(
            ["Are you there?", *texts[:3], "We meet at seven."]
        )
        expect(page.locator(".msg", has_text="seven")).to_contain_text("edited")
        assert page.locator("#entries").evaluate("box => box.scrollWidth <= box.clientWidth")
        assert page.evaluate("document.documentElement.scrollWidth <= innerWidth")
    assert all(request.url.startswith((site.url, "blob:", "data:")) for request in asked)


def test_a_crash_in_mid_sentence_loses_and_doubles_nothing(
    start_nodes: StartNodes, tabs: Tabs
) -> None:
    """Some messages have arrived, some are on their way, and some still wait."""
    tabs.expected += ["WebSocket connection", "ERR_CONNECTION", "ERR_EMPTY", "status of 503"]
    node = start_nodes(1).all[0]
    people = Member(node.site), Member(node.site)
    people[0].group(people[1], title="Garden")
    ada, ben = (tabs.sign_in(person) for person in people)
    for page in (ada, ben):
        has_its_files(page)
        row(page, "Garden").click()
    ben.fill("#text", "half a sen")
    words = [f"word {number}" for number in range(30)]
    with people[1].connect() as live:
        ada.locator("#text").evaluate(
            """(box, words) => {
              for (box.value of words) box.form.requestSubmit();
            }""",
            words,
        )
        live.hears("entry")
        node.kill()
    expect(ada.locator("#banner")).to_contain_text("No connection")
    write(ada, "into the dark")
    expect(ada.locator(".msg.wait").last).to_contain_text("into the dark")
    node.restart()
    # They leave one after the other, so each has its own time limit.
    for text in [*words, "into the dark"]:
        expect(ada.locator(".msg.wait").get_by_text(text, exact=True)).to_have_count(0)
    expect(ada.locator(".msg.wait")).to_have_count(0)
    scroll_until(ben, "into the dark", up=False)  # what he has missed begins above the screen
    ben.type("#text", "tence")
    ben.press("#text", "Enter")
    for page in (ada, ben):
        expect(page.locator("#banner")).to_be_hidden()
        expect(page.locator(".msg[data-seq]").last).to_contain_text("half a sentence")
        texts = scroll_until(page, words[0], up=True)
        assert texts == [*words, "into the dark", "half a sentence"]


@pytest.mark.slow
def test_signing_out_ends_the_session_of_one_tab(site: Site, tabs: Tabs) -> None:
    """Somebody else who is signed in in another tab of the browser goes on."""
    ada, ben = Member(site), Member(site)
    ada.group(ben, title="Garden")
    first = tabs.open(site.url)
    first.get_by_label("Stay signed in").uncheck()
    enter(first, ada.name)
    row(first, "Garden").click()
    second = first.context.new_page()
    second.goto(site.url)
    enter(second, ben.name)
    go_to(second, "Sign out")
    confirm(second)
    expect(second.locator("#auth")).to_be_visible()
    second.reload()
    expect(second.locator("#auth")).to_be_visible()
    write(first, "Good night.")
    expect(first.locator(".msg[data-seq]")).to_contain_text("Good night.")
    enter(second, ben.name)
    expect(second.locator("#list .count")).to_have_text("1")
