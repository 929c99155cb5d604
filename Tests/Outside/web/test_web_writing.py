"""Writing in the web client: code, styles and links, and the notes on who will not hear a mention.

With --screenshots, each screen is pictured light and dark, wide and narrow.
"""

import re
import secrets
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import pytest
from encrypting import message, open_conversation, set_up, turn_on
from people import Site
from playwright.sync_api import Locator, Page, expect
from rooms import Member
from screens import Screens
from servers import wait_until
from tabs import Tabs, has_its_files, press, row, sees, write
from talks import opened, person, stored

pytestmark = pytest.mark.slow

OUTSIDE = "Cleo is not in this conversation and gets no notification."
NOBODY = "notifies nobody. Type @ and choose a person from the list."


def notes(page: Page) -> Locator:
    """The sentences above the message box, which screen readers say by themselves."""
    return page.locator("#unheard[role=status] .re > span")


def note_button(page: Page, name: str) -> Locator:
    """A button beside them."""
    return page.locator("#unheard").get_by_role("button", name=name, exact=True)


def edit_last(page: Page, old: str, new: str) -> None:
    """Begins to edit the user's last message, and types another text."""
    expect(message(page, old)).to_be_visible()
    page.press("#text", "ArrowUp")
    expect(page.locator("#text")).to_have_value(old)
    page.fill("#text", new)


# ---- markup ----


def test_enter_in_an_open_fence_makes_a_new_line(site: Site, tabs: Tabs) -> None:
    """Nothing is completed in there, and Ctrl+Enter sends all the same."""
    ada = person(site, "Ada")
    room = ada.group(person(site, "Ben"), title="Team")
    page = opened(tabs, ada, "Team")
    code = "```elixir\n@b\nIO.puts(1)\n```"
    page.locator("#text").press_sequentially(code.removesuffix("```"))
    expect(page.locator("#text")).to_have_value(code.removesuffix("```"))
    page.keyboard.type("```\n")
    assert "mentions" not in stored(ada, room, code)
    assert page.text_content(".msg pre") == "@b\nIO.puts(1)"
    expect(page.locator(".msg pre")).to_have_attribute("data-language", "elixir")
    page.keyboard.type("```open")
    page.keyboard.press("Control+Enter")
    stored(ada, room, "```open")
    page.keyboard.type("```py\nf() # :smile:")
    page.keyboard.press("Control+Enter")
    stored(ada, room, "```py\nf() # :smile:\n```")


def test_lists_nest_and_links_show_where_they_lead(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """A label that looks like another address is no link, not even a program's."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Team")
    hook = ada.change("POST", f"/v1/conversations/{room}/webhooks", {"name": "Alerts"})["url"]
    posing = {"text": "Hook <https://example.org/trap|www.example.com>"}
    assert site.call("POST", urlsplit(hook).path, posing).status == 200
    ben.say(room, "Read [the plan](example.org/plan), example.com/a and main.py")
    ben.say(room, "Pay [https://example.com](https://example.org/trap)")
    ada.say(room, "Edit __init__.py, \\*not bold\\*\n```py\nprint(1)\n```")
    ben.say(room, "- fruit\n  - apples\n    1. red\n- bread")
    page = opened(tabs, ada, "Team")
    links = message(page, "Read").get_by_role("link")
    expect(links).to_have_text(["the plan (https://example.org/plan)", "example.com/a"])
    expect(links.last).to_have_attribute("href", "https://example.com/a")
    for word in ("Pay", "Hook"):
        expect(message(page, word).get_by_role("link")).to_have_text(["https://example.org/trap"])
    expect(message(page, "Edit").locator(".body")).to_have_text("Edit __init__.py, *not bold*")
    fruit, apples, red, bread = page.locator(".item-of-text .body").evaluate_all(
        "(items) => items.map((item) => item.getBoundingClientRect().left)"
    )
    assert fruit == bread < apples < red
    screens.look(page, "markup")


# The text with its selection, the key, and the text afterwards.
STYLINGS = [
    ("a «big» dog", "Control+b", "a *big* dog"),
    ("a «big »dog", "Meta+i", "a _big_ dog"),
    ("a b«i»g dog", "Control+i", "a _big_ dog"),
    ("a *«big»* dog", "Control+b", "a big dog"),
    ("a «*_big_*» dog", "Control+i", "a *big* dog"),
    ("a big«» dog", "Control+b", "a *big* dog"),
    ("see «main».py", "Control+b", "see *main.py*"),
    ("run «/deploy»", "Control+b", "run **/deploy**"),
    ("«- one\n\n> two »", "Control+b", "- *one*\n\n> *two* "),
]


def test_ctrl_b_and_ctrl_i_style_the_selection(site: Site, tabs: Tabs) -> None:
    """They also take a style away, Ctrl+Z undoes them, and the list of keys has them."""
    ada = person(site, "Ada")
    ada.group(title="Team")
    page = opened(tabs, ada, "Team")
    box = page.locator("#text")
    for marked, key, styled in STYLINGS:
        text = marked.replace("«", "").replace("»", "")
        box.fill(text)
        selection = [marked.index("«"), marked.index("»") - 1]
        box.evaluate("(box, range) => box.setSelectionRange(...range)", selection)
        page.keyboard.press(key)
        expect(box).to_have_value(styled)
        page.keyboard.press("Control+z")
        expect(box).to_have_value(text)
    box.fill("so ")
    page.keyboard.press("Control+b")
    expect(box).to_have_value("so **")
    page.keyboard.type("very")
    page.keyboard.press("Control+b")
    wait_until(lambda: box.evaluate("(box) => box.selectionStart") == 9, "the end of the style")
    page.keyboard.type(" good\n")
    expect(message(page, "so very good").locator(".body b")).to_have_text("very")
    box.blur()
    page.keyboard.press("?")
    sees(page, "Ctrl B")
    sees(page, "Ctrl I")


def test_undo_stays_in_its_draft_and_covers_what_the_page_inserts(site: Site, tabs: Tabs) -> None:
    """Earlier, it brought deleted words into another conversation, and stopped at a completion."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Team")
    ada.group(title="Private")
    page = opened(tabs, ada, "Private")

    def presses(*steps: tuple[str, str]) -> None:
        for key, text in steps:
            page.keyboard.press(key)
            expect(page.locator("#text")).to_have_value(text)

    page.keyboard.type("I quit")
    presses(("Control+a", "I quit"), ("Backspace", ""))
    row(page, "Team").click()
    page.keyboard.type("ok")
    presses(("Control+z", ""), ("Control+z", ""), ("Control+z", ""))
    page.keyboard.type("hello @be")
    expect(page.locator("#offers b")).to_have_text(["Ben"])
    whole = f"hello @{ben.name} "
    presses(("Enter", whole), ("Control+z", "hello @be"), ("Control+z", "hello"))
    presses(("Control+y", "hello @be"), ("Control+Shift+z", whole), ("Enter", ""))
    stored(ada, room, whole.strip())
    presses(("Control+z", ""))
    row(page, "Private").click()
    presses(("Control+z", "I quit"))


SHARE = """async () => {
  const { action, method, enctype, params } =
    (await (await fetch("app.webmanifest")).json()).share_target;
  const input = (name, more) => Object.assign(document.createElement("input"), { name, ...more });
  const chosen = new DataTransfer();
  chosen.items.add(new File(["Seeds"], "list.txt", { type: "text/plain" }));
  const form = Object.assign(document.createElement("form"), { action, method, enctype });
  form.append(
    input(params.text, { value: "See example.com/a" }),
    input(params.url, { value: "example.com/a" }),
    input(params.files[0].name, { type: "file", files: chosen.files }),
  );
  document.body.append(form);
  form.submit();
}"""


def test_what_another_app_shares_waits_in_the_chosen_conversation(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """The form is posted as the manifest describes it. The question comes once."""
    ada = person(site, "Ada")
    room = ada.group(title="Garden")
    ada.group(title="Team")
    page = tabs.sign_in(ada)
    has_its_files(page)
    page.evaluate(SHARE)
    sees(page, "Share with")
    screens.look(page, "share")
    press(page, "Garden")
    expect(page.locator("#text")).to_have_value("See example.com/a")
    expect(page.locator("#tray")).to_contain_text("list.txt")
    page.click("#send")
    [file] = stored(ada, room, "See example.com/a")["media"]
    assert site.call("GET", file["url"]).body == b"Seeds"
    assert [name for name in page.evaluate("caches.keys()") if name.startswith("shared")] == []


# ---- mentions ----


def test_the_sender_learns_who_will_not_hear_a_mention(
    site: Site, tabs: Tabs, screens: Screens
) -> None:
    """An admin can add them, before the message leaves or afterwards."""
    ada, ben, cleo, dan = (person(site, name) for name in ("Ada", "Ben", "Cleo", "Dan"))
    room = ada.group(ben, title="Team")
    page = opened(tabs, ada, "Team")
    text = f"@here @nobody-has-this @{ben.name} ask @{cleo.name}. `@{dan.name}`"
    page.fill("#text", text)
    alias = "@here notifies nobody. Write @everybody to notify all members."
    expect(notes(page)).to_have_text([alias, OUTSIDE, f"@nobody-has-this {NOBODY}"])
    screens.look(page, "unheard")
    note_button(page, "Close").first.click()
    note_button(page, "Close").last.click()
    note_button(page, "Add").press("Enter")
    expect(notes(page)).to_have_count(0)
    expect(page.locator("#text")).to_be_focused()
    page.keyboard.press("Enter")
    assert set(stored(ada, room, text)["mentions"]) == {ben.id, cleo.id}
    expect(notes(page)).to_have_count(0)

    phone = opened(tabs, ben, "Team", phone=True)
    write(phone, f"and @{dan.name}?")
    outside = OUTSIDE.replace("Cleo", "Dan")
    expect(notes(phone)).to_have_text([f"{outside} An admin can add people."])
    expect(note_button(phone, "Add")).to_have_count(0)
    note_button(phone, "Close").tap()
    expect(notes(phone)).to_have_count(0)

    write(page, f"ask @{dan.name} too")
    expect(notes(page)).to_have_text([outside])
    expect(message(page, "too")).to_be_visible()
    note_button(page, "Add").click()
    expect(notes(page)).to_contain_text(["Your message did not notify Dan."])
    assert dan.id in ada.roles(room)
    write(page, "never mind")
    expect(notes(page)).to_have_count(0)


def test_an_exact_name_comes_first_and_a_shown_name_calls_its_member(
    site: Site, tabs: Tabs
) -> None:
    """Earlier, "@jan" and Enter called Jana, and shown names called nobody without a note."""
    jan = f"jan{secrets.token_hex(3)}"
    names = {
        f"{jan}a": f"{jan.title()}a Holm",
        f"{jan}et": "Janet Holm",
        jan: "Johann Berg",
        f"oma{jan}": "Oma Käthe",
        f"w{jan}": "Dan O'Wells",
    }
    people = {n: Member(site, site.register(username=n, displayName=s)) for n, s in names.items()}
    ada = person(site, "Ada")
    room = ada.group(title="Team")
    for member in people.values():
        ada.add(room, member)
    page = opened(tabs, ada, "Team")
    offers = page.locator("#offers b")
    for typed, first, name in ((jan, "Johann Berg", jan), ("Dan O", "Dan O'Wells", f"w{jan}")):
        page.fill("#text", "")
        page.keyboard.type(f"thanks @{typed}")
        expect(offers.first).to_have_text(first)
        page.keyboard.press("Enter")
        expect(page.locator("#text")).to_have_value(f"thanks @{name} ")
    for typed, sent, name in (
        ("@Käthe kommst du?", "@{} kommst du?", f"oma{jan}"),
        ("`@Käthe` *@oma kathe*!", "`@Käthe` *@{}*!", f"oma{jan}"),
        (f"ask @{jan.title()}a Holm.", "ask @{}.", f"{jan}a"),
        ("@Dan O'Wells's turn", "@{}'s turn", f"w{jan}"),
    ):
        write(page, typed)
        assert stored(ada, room, sent.format(name))["mentions"] == [people[name].id]
    expect(message(page, "ask").locator(".body")).to_have_text(f"ask @{jan.title()}a Holm.")
    expect(notes(page)).to_have_count(0)
    write(page, "@Holm, lunch @12?")
    assert "mentions" not in stored(ada, room, "@Holm, lunch @12?")
    expect(notes(page)).to_have_text([f"@Holm {NOBODY}"])


def test_quotes_and_code_call_nobody(site: Site, tabs: Tabs) -> None:
    """Anywhere else in a text, @everybody calls all."""
    ada, ben = person(site, "Ada"), person(site, "Ben")
    room = ada.group(ben, title="Team")
    page = opened(tabs, ada, "Team")
    for text, called in (
        (f"> @everybody and *@{ben.name}*\nno", set()),
        (f"`@everybody` \\@everybody ```@{ben.name}``` npm i @{ben.name}/tools", set()),
        (f"> @everybody\n_yes @{ben.name}_ indeed", {ben.id}),
        ("lunch, @everybody, now", {ada.id, ben.id}),
    ):
        write(page, text)
        assert set(stored(ada, room, text).get("mentions", [])) == called, text


def test_an_edit_says_whom_it_cannot_notify(site: Site, tabs: Tabs) -> None:
    """Those who have read the message, and not those who read it afterwards."""
    ada, ben, cleo = (person(site, name) for name in ("Ada", "Ben", "Cleo"))
    room = ada.group(ben, cleo, title="Team")
    seq = ada.say(room, "Lunch")
    ben.change("PUT", f"/v1/conversations/{room}/marks", {"read": seq})
    page = opened(tabs, ada, "Team")
    text = f"Lunch @{ben.name} @{cleo.name} ?"
    edit_last(page, "Lunch", text)
    read = "Ben has read this message already, so the edit brings no notification."
    expect(notes(page)).to_contain_text([read])
    page.keyboard.press("Enter")
    assert set(stored(ada, room, text)["mentions"]) == {ben.id, cleo.id}
    expect(page.locator("#about")).to_be_hidden()
    cleo.change("PUT", f"/v1/conversations/{room}/marks", {"read": seq})
    expect(page.get_by_role("img", name=re.compile("Read by .*Cleo"))).to_be_visible()
    expect(notes(page)).to_have_text([f"{read} Write a new message."])


def test_a_large_group_says_what_reaches_whom(site: Site, tabs: Tabs) -> None:
    """The page knows only the first hundred members, and nobody's marks."""
    ada, cleo = person(site, "Ada"), person(site, "Cleo")
    with ThreadPoolExecutor(4) as pool:
        others = list(pool.map(lambda _: Member(site), range(102)))
    room = ada.group(*others, title="Town")
    listed = {member["user"] for member in ada.get(f"/v1/conversations/{room}")["members"]}
    beyond = next(one for one in others if one.id not in listed)
    ada.say(room, "Fair")
    page = opened(tabs, ada, "Town")
    edit_last(page, "Fair", f"Fair @{beyond.name} @{cleo.name} @everybody !")
    expect(notes(page)).to_contain_text(
        [
            "@everybody notifies nobody in a group of more than 100.",
            OUTSIDE,
            f"The edit notifies {beyond.name} only if the message is still unread.",
        ]
    )
    note_button(page, "Add").click()
    expect(notes(page)).to_have_count(2)
    assert cleo.id in ada.roles(room)


def test_no_name_of_an_encrypted_text_goes_to_the_server(site: Site, tabs: Tabs) -> None:
    """The notes there are about people whom the page knows, and adding them renews the keys."""
    ada, ben, cleo = (person(site, name) for name in ("Ada", "Ben", "Cleo"))
    room = ada.group(ben.set_up(), title="Secret")
    ada.group(cleo.set_up(), title="Other")
    asked: list[str] = []
    page = tabs.sign_in(ada, on_request=lambda request: asked.append(request.url))
    set_up(page)
    open_conversation(page, "Secret")
    turn_on(page)
    write(page, f"@canary-name and @{cleo.name} too")
    expect(notes(page)).to_have_text([OUTSIDE, f"@canary-name {NOBODY}"])
    expect(message(page, "canary-name")).to_be_visible()
    note_button(page, "Add").click()
    expect(notes(page)).to_contain_text(["Your message did not notify Cleo."])
    wait_until(lambda: bool(cleo.held(room)), "a key for Cleo")
    assert [url for url in asked if "canary" in url] == []


def test_the_box_grows_when_a_phone_is_turned(site: Site, tabs: Tabs) -> None:
    ada = person(site, "Ada")
    ada.group(title="Team")
    page = opened(tabs, ada, "Team", phone=True)
    page.set_viewport_size({"width": 700, "height": 390})
    page.fill("#text", "One line when wide, but two lines when narrow")
    page.set_viewport_size({"width": 390, "height": 700})
    box = page.locator("#text")
    wait_until(lambda: box.evaluate("(b) => b.scrollHeight <= b.clientHeight"), "all lines", 5)
