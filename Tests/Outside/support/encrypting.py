"""What people do on the web client's screens of encryption.

phrase = set_up(ann)
set_up(bob)
open_conversation(ann, "Bob")
turn_on(ann)
write(ann, "Hello")
unlock(tabs.sign_in(bob_again), phrase_of_bob)
"""

import secrets
from pathlib import Path
from urllib.parse import urljoin

from encryption_formats import phrase_positions, phrase_secret
from keeping import magpie
from keyholders import Keyholder
from nodes import Node
from people import Site
from playwright.sync_api import Locator, Page, expect
from servers import ROOT, wait_until
from tabs import Tabs, await_worker, confirm, go_to, press, row, write

SWITCH = "Encrypt this conversation"
WORDLIST = ROOT / "Sources/Clients/WebClient/Web/encryption/wordlist.js"
WORDS = WORDLIST.read_text().split("`")[-2].split()
# How many records each part of the vault has, and whether the tab has secrets.
KEPT = """async (user) => {
  const { Vault } = await import("./encryption/vault.js");
  const vault = new Vault(user);
  const counts = await Promise.all(vault.names.map(async (n) => [n, (await vault.all(n)).length]));
  return { ...Object.fromEntries(counts), tab: Number(vault.name in sessionStorage) };
}"""


def phrase_of(secret: bytes) -> str:
    """A recovery secret as people see it."""
    return " ".join(WORDS[position] for position in phrase_positions(secret))


def secret_of(phrase: str) -> bytes:
    """The recovery secret that a page has shown."""
    return phrase_secret([WORDS.index(word) for word in phrase.split()])


def await_decrypting_worker(page: Page) -> None:
    """Waits until that service worker serves the page.

    Under Playwright, a load that meets the change to it can hang: that of a page, or of the worker
    that makes thumbnails. So setting up and unlocking end with this wait.
    """
    await_worker(page, "/decrypting-worker.js")


def close_dialogs(page: Page) -> None:
    """Leaves all dialogs and pages."""
    while page.locator("dialog[open]").count():
        page.keyboard.press("Escape")


def open_conversation(page: Page, title: str) -> None:
    """From wherever a tab is to a conversation of its list."""
    close_dialogs(page)
    while not page.locator("#list").is_visible():  # A phone shows one column at a time.
        page.keyboard.press("Escape")
    row(page, title).click()
    expect(page.locator("#open-title")).to_contain_text(title)


def open_details(page: Page) -> Locator:
    """The details of the open conversation."""
    if not page.locator("#details").is_visible():
        page.click("#open-head")
    expect(page.locator("#details")).to_be_visible()
    return page.locator("#details")


def close_details(page: Page) -> None:
    """Back to the open conversation."""
    page.locator("#details-close, #details-back").filter(visible=True).first.click()


def open_settings(page: Page) -> None:
    """The page "Encryption", which the settings have once the server has said that it encrypts."""

    def is_there() -> bool:
        go_to(page, "Settings")
        expect(page.locator("#pages nav")).to_be_visible()
        return page.locator("#pages nav a", has_text="Encryption").count() > 0

    wait_until(is_there, "the page of encryption")
    page.locator("#pages nav a", has_text="Encryption").click()


def shown_phrase(page: Page) -> str:
    """The twelve words in front."""
    words = page.locator("dialog[open]").last.locator(".phrase li")
    expect(words).to_have_count(12)
    return " ".join(words.all_inner_texts())


def type_two_words(page: Page, phrase: str) -> None:
    """Fills in the words that the dialog asks for."""
    labels = page.locator(".two-words label")
    expect(labels).to_have_count(2)
    for label in labels.all():
        label.locator("input").fill(phrase.split()[int(label.inner_text().split()[-1]) - 1])


def learn_phrase(page: Page) -> str:
    """From the dialog with a new phrase to the end of the setup; returns the phrase."""
    expect(page.locator("#dialog .phrase")).to_be_visible()
    phrase = shown_phrase(page)
    confirm(page)
    type_two_words(page, phrase)
    confirm(page)
    await_decrypting_worker(page)
    return phrase


def set_up(page: Page) -> str:
    """Sets up encryption in the settings; returns the recovery phrase."""
    open_settings(page)
    press(page, "Set up encryption")
    phrase = learn_phrase(page)
    close_dialogs(page)
    return phrase


def replace_keys(page: Page, *, lost: bool = False) -> str:
    """Replaces the keys in the settings, with `lost` on a locked device; returns the new phrase."""
    open_settings(page)
    press(page, "I lost it" if lost else "Replace keys")
    confirm(page)
    phrase = learn_phrase(page)
    close_dialogs(page)
    return phrase


def phrase_field(page: Page) -> Locator:
    """Where the open dialog takes a recovery phrase."""
    return page.locator("#dialog").get_by_label("Recovery phrase")


def unlock(page: Page, phrase: str) -> None:
    """Unlocks a device in the settings."""
    open_settings(page)
    press(page, "Unlock")
    phrase_field(page).fill(phrase)
    confirm(page)
    await_decrypting_worker(page)
    close_dialogs(page)


def turn_on(page: Page) -> None:
    """Encrypts the open conversation, all of whose members have set up.

    A direct conversation without messages needs none of this: its first message encrypts it.
    """
    open_details(page).get_by_role("switch", name=SWITCH).click()
    expect(page.locator("#dialog-ok")).to_have_text("Encrypt")
    confirm(page)
    is_encrypted(page)
    close_details(page)


def is_encrypted(page: Page) -> None:
    """Waits until the open conversation has its lock."""
    expect(page.locator("#open").get_by_role("img", name="encrypted")).to_be_attached()


def bar(page: Page) -> Locator:
    """What stands above the composer: a question, a notice, or the switch of a new conversation."""
    return page.locator("#guard")


def default_switch(page: Page) -> Locator:
    """The switch of a new direct conversation."""
    return bar(page).get_by_role("switch", name=SWITCH)


def answer(page: Page, question: str, button: str = "Continue") -> None:
    """Waits for words above the composer, and presses one of the buttons beside them."""
    expect(bar(page)).to_contain_text(question)
    bar(page).get_by_role("button", name=button, exact=True).click()


def safety_number(page: Page) -> str:
    """The 60 digits of the open dialog."""
    return "".join(page.inner_text("#dialog .safety").split())


def add_member(page: Page, name: str) -> None:
    """Submits a user name in the open group's dialog for adding people."""
    open_details(page).get_by_label("Add people").click()
    page.get_by_label("Name or user name").fill(name)
    page.click("#dialog-ok")


def message(page: Page, text: str) -> Locator:
    """A message of the open conversation that the server has, by its words or its placeholder."""
    return page.locator("#entries .msg[data-seq]", has=page.locator(".text", has_text=text))


def leave(page: Page) -> None:
    """Goes to a document of the same origin that runs no client."""
    await_worker(page)
    page.context.route("**/favicon.ico", lambda route: route.fulfill(status=204))
    page.goto(urljoin(page.url, "icon.svg"))


def restore(node: Node, backups: Path, *options: str) -> None:
    """Takes a server back to a backup, at the same address."""
    node.kill()
    node.data = backups.with_name("restored")
    node.settings["data"] = str(node.data)
    magpie("restore", "--from", backups, "--data", node.data, *options)
    node.restart()


def person(site: Site, name: str) -> Keyholder:
    """Somebody new, who has not set up encryption."""
    username = f"{name.lower()}.{secrets.token_hex(3)}"
    return Keyholder(site, site.register(username=username, displayName=name))


def holders(site: Site, *names: str) -> list[Keyholder]:
    """New people who have set up encryption on a device that is not in the test."""
    return [person(site, name).set_up() for name in names]


def unlocked(tabs: Tabs, holder: Keyholder) -> Page:
    """A new device on which somebody has typed their phrase."""
    page = tabs.sign_in(holder)
    unlock(page, phrase_of(holder.keys.secret))
    return page


def says(page: Page, text: str) -> None:
    """Writes a message, and waits until the server has it."""
    write(page, text)
    expect(message(page, text)).to_be_visible()


def complains(page: Page, text: str) -> None:
    """Submits the open dialog, which stays with these words."""
    page.click("#dialog-ok")
    expect(page.locator("#dialog-error")).to_contain_text(text)


def sees_toast(page: Page, text: str) -> None:
    """Waits for the words that say what was done."""
    expect(page.locator("#toast")).to_have_text(text)


def kept(page: Page, person: Keyholder) -> set[str]:
    """The places on the device that hold something of encryption."""
    return {name for name, count in page.evaluate(KEPT, person.id).items() if count}


def is_held_back(page: Page, text: str) -> None:
    """Writes a message, which must wait for the answer to a question."""
    write(page, text)
    waiting = page.locator(".msg.wait", has_text="Waits for your answer.")
    expect(waiting.or_(message(page, text))).to_be_visible()
    assert not message(page, text).count(), f"{text!r} was sent without a question"
